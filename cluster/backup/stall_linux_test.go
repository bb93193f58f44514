package backup

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"syscall"
	"testing"
)

// TestHangingDirectory uses a named pipe, which blocks its reader as a dead network share does.
func TestHangingDirectory(t *testing.T) {
	d := Directory(t.TempDir())
	pipe := filepath.Join(string(d), "object")
	if err := syscall.Mkfifo(pipe, 0o600); err != nil {
		t.Fatal(err)
	}
	defer os.WriteFile(pipe, nil, 0o600) // ends the abandoned call

	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if err := d.Get(ctx, "object", io.Discard); !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Errorf("got %v", err)
	}
}
