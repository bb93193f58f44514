//go:build full && linux

package store

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"syscall"
	"testing"

	"cairn/store/storetest/lazyfs"
)

// TestDiskErrors checks that disk faults end the process without losing acknowledged writes.
func TestDiskErrors(t *testing.T) {
	tests := []struct {
		name  string
		fault func(*lazyfs.FS)
		says  string
	}{
		{"sync fails", func(l *lazyfs.FS) { l.FailSyncs(syscall.EIO) }, "input/output error"},
		{"disk full", func(l *lazyfs.FS) { l.FailWrites(syscall.ENOSPC) }, "no space left"},
		{"disk hangs", func(l *lazyfs.FS) { l.DelaySyncs(3 * childHung) }, "the disk is hung"},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			r := newRig(t)
			known, state, stderr := r.run(200, func(*os.Process) { test.fault(r.fs) })
			if state.ExitCode() != childFatal || !strings.Contains(stderr, test.says) {
				t.Fatalf("the child ended with %v and said %q, want %d and %q", state, stderr, childFatal, test.says)
			}
			_, _, err := r.fs.Crash(false)
			must(t, err)
			must(t, r.lost(known))
		})
	}
}

func TestPowerCut(t *testing.T) {
	for _, tear := range []bool{false, true} {
		t.Run(fmt.Sprintf("tear=%v", tear), func(t *testing.T) {
			if lost := cuts(t, cutsPerTest(), tear); len(lost) > 0 {
				t.Fatal(errors.Join(lost...))
			}
		})
	}
}
