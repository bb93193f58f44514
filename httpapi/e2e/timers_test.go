package e2e

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"
	"testing"
)

// TestTimers: a node's threads may all be woken late, Go's own watcher included, which
// runs before main does.
func TestTimers(t *testing.T) {
	besideAnother(t)
	c := start(t, 1)
	tasks, err := os.ReadDir(fmt.Sprintf("/proc/%d/task", c.pid(0)))
	if err != nil {
		t.Fatal(err)
	}
	for _, task := range tasks {
		slack, err := os.ReadFile("/proc/" + task.Name() + "/timerslack_ns")
		if errors.Is(err, fs.ErrPermission) {
			t.Skip("SKIPPED: to see how late a thread may be woken takes CAP_SYS_NICE")
		}
		if err != nil && !errors.Is(err, fs.ErrNotExist) { // a thread may have ended
			t.Fatal(err)
		}
		if got := strings.TrimSpace(string(slack)); err == nil && got != "1000000" {
			t.Errorf("thread %s may be woken %s ns late, want 1000000", task.Name(), got)
		}
	}
}
