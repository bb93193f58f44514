package command

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"sync"

	"cairn/fsm"
)

// input makes reads of standard input cancelable. A read of a terminal or a pipe cannot be
// interrupted, so it runs in a goroutine that is abandoned when ctx is done.
type input struct {
	ctx   context.Context
	from  io.Reader
	start sync.Once // started lazily, because few commands read it
	r     *io.PipeReader
}

func (in *input) Read(p []byte) (int, error) {
	in.start.Do(func() {
		r, w := io.Pipe()
		in.r = r
		go func() {
			_, err := io.Copy(w, in.from)
			w.CloseWithError(err)
		}()
		context.AfterFunc(in.ctx, func() { r.CloseWithError(in.ctx.Err()) })
	})
	return in.r.Read(p)
}

// Interruptible returns a reader of r whose reads end when ctx is done.
func Interruptible(ctx context.Context, r io.Reader) io.Reader { return &input{ctx: ctx, from: r} }

// ReadFile reads a file, or standard input for "-", of at most limit bytes.
func (a *App) ReadFile(path string, limit int64) ([]byte, error) {
	in := a.Stdin
	if path != "-" {
		f, err := os.Open(path)
		if err != nil {
			return nil, err
		}
		defer f.Close()
		in = f
	}

	data, err := io.ReadAll(io.LimitReader(in, limit+1))
	if err != nil {
		return nil, err
	}
	if int64(len(data)) > limit {
		return nil, fsm.Errorf(fsm.TooLarge, "%s is larger than %d bytes", path, limit)
	}
	return data, nil
}

// ReplaceFile writes a file that other users cannot read. A failure leaves an existing file as it was.
func ReplaceFile(path string, write func(io.Writer) error) error {
	if info, err := os.Stat(path); err == nil && !info.Mode().IsRegular() {
		return Usagef("%s is not a regular file; for standard output, use -f -", path)
	}
	return ReplaceFileWith(path, func(f *os.File) error { return write(f) })
}

// ReplaceFileWith is ReplaceFile for a caller that also reads the new file.
func ReplaceFileWith(path string, write func(*os.File) error) error {
	f, err := os.CreateTemp(filepath.Dir(path), filepath.Base(path)+".*.tmp")
	if err != nil {
		return err
	}
	defer os.Remove(f.Name())
	if err := errors.Join(write(f), f.Sync(), f.Close()); err != nil {
		return err
	}
	return os.Rename(f.Name(), path)
}

// CountingWriter reports the bytes written so far after each write.
type CountingWriter struct {
	io.Writer
	N        int64
	Progress func(written int64)
}

func (w *CountingWriter) Write(p []byte) (int, error) {
	n, err := w.Writer.Write(p)
	w.N += int64(n)
	w.Progress(w.N)
	return n, err
}
