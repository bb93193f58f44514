package cli

import (
	"context"
	"io"
	"sync"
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
