package desktop

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// After the data directory was moved, one write creates a new one, and another fails.
func TestFailedWriteNamesMissingFiles(t *testing.T) {
	for cause, isMissing := range map[error]bool{fs.ErrNotExist: true, fs.ErrPermission: false} {
		var window strings.Builder
		s := &session{out: &window, folder: t.TempDir()}
		if err := os.MkdirAll(filepath.Join(s.data(), "cache", "00"), 0o700); err != nil {
			t.Fatal(err)
		}

		s.BeforeFatalExit(fmt.Errorf("write clock: %w", cause), 1)

		if strings.Contains(window.String(), cannotPlay) != isMissing {
			t.Errorf("after %v, the window has:\n%s", cause, &window)
		}
	}
}
