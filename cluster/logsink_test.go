package cluster

import (
	"io"
	"strings"
	"testing"
	"testing/synctest"
)

// TestLogSink checks that Close flushes the queue, and that it returns even if the writer blocks.
// A process whose disk has failed must exit, and its log may be on that disk.
func TestLogSink(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var b strings.Builder
		s := NewLogSink(&b, nil)
		for range 3 {
			io.WriteString(s, "line\n")
		}
		s.Close()
		s.Close()
		if b.String() != strings.Repeat("line\n", 3) {
			t.Errorf("written: %q", b.String())
		}
		read, stuck := io.Pipe()
		s = NewLogSink(stuck, nil)
		io.WriteString(s, "line\n")
		s.Close()
		read.Close() // unblocks the sink's goroutine
		synctest.Wait()
	})
}
