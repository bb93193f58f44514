package desktop

import (
	"context"
	"fmt"
	"io"
)

// wakeLock keeps the computer awake while it is held. No system lets a program overrule a closed lid.
type wakeLock struct {
	out     io.Writer
	release func() // nil unless it is held
}

// set acquires or releases the lock, unless it is already in that state.
func (l *wakeLock) set(held bool) {
	switch {
	case held && l.release == nil:
		l.acquire()
	case !held && l.release != nil:
		l.release()
		l.release = nil
	}
}

func (l *wakeLock) acquire() {
	fmt.Fprintln(l.out, "\nA hunt is on, so Cairn asks this computer to stay awake.\n"+
		"Keep it plugged in, with the lid open.")
	l.release = background(func(ctx context.Context) {
		stayAwake(ctx)
		if ctx.Err() == nil {
			fmt.Fprintln(l.out, "\nCairn cannot keep this computer awake. Turn off sleep in its power settings.")
		}
	})
}

// background runs work in a goroutine. stop cancels its context, and waits for it.
func background(work func(context.Context)) (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() {
		defer close(done)
		work(ctx)
	}()

	return func() {
		cancel()
		<-done
	}
}
