package backup

import (
	"context"
	"fmt"
	"io/fs"
	"os"
	"sync/atomic"
	"time"
)

// A system call on a network share whose server has gone may never return, and cannot be interrupted. This file keeps
// such a call from blocking the checks of the destination, and the node's shutdown.

const (
	// stallTimeout is how long a directory may take for a call that transfers no object. Those that do have
	// destinationTimeout.
	stallTimeout = 45 * time.Second
	// cancelGrace lets a call that is only slow finish after its context has ended.
	cancelGrace = time.Second
	// maxDirectoryCalls limits the calls in progress, because each that hangs holds a thread. Further calls fail.
	maxDirectoryCalls = 256
)

var (
	directoryCalls atomic.Int64 // of the whole process, like its threads
	errNoResponse  = fmt.Errorf("the directory does not respond: %w", os.ErrDeadlineExceeded)
)

// unlessStalled returns the result of call, or abandons the call. After an error, the call may still be running, so the
// caller must not read what it writes.
func unlessStalled(ctx context.Context, timeout time.Duration, call func() error) error {
	if directoryCalls.Add(1) > maxDirectoryCalls {
		directoryCalls.Add(-1)
		return errNoResponse
	}
	result := make(chan error, 1)
	go func() {
		defer directoryCalls.Add(-1)
		result <- call()
	}()

	timer := time.NewTimer(timeout)
	defer timer.Stop()
	defer context.AfterFunc(ctx, func() { timer.Reset(cancelGrace) })()
	select {
	case err := <-result:
		return err
	case <-timer.C:
		return errNoResponse
	}
}

// stallingFS applies unlessStalled to each step of [fs.WalkDir].
type stallingFS struct {
	fs.FS
	ctx context.Context
}

func (s stallingFS) Stat(name string) (fs.FileInfo, error) {
	return valueUnlessStalled(s.ctx, stallTimeout, func() (fs.FileInfo, error) { return fs.Stat(s.FS, name) })
}

func (s stallingFS) ReadDir(name string) ([]fs.DirEntry, error) {
	return valueUnlessStalled(s.ctx, stallTimeout, func() ([]fs.DirEntry, error) { return fs.ReadDir(s.FS, name) })
}

func valueUnlessStalled[T any](ctx context.Context, timeout time.Duration, call func() (T, error)) (none T, _ error) {
	var value T
	err := unlessStalled(ctx, timeout, func() (err error) {
		value, err = call()
		return err
	})
	if err != nil {
		return none, err
	}
	return value, nil
}
