package httpapi

import (
	"context"
	"io"
	"slices"

	"cairn/fsm"
)

// window executes the lines of a stream in rounds. It holds a bounded number of consecutive lines,
// from the oldest one whose result has not been written. A round passes the first unfinished line of
// every team to the handler in one call, so those lines share one check of the token, one deadline
// and few log entries.
type window[T any] struct {
	stream  *stream
	handler lineHandler[T]

	queue chan *slot[T] // lines that were read ahead; closed at the end of the body
	// queued is signaled when the reader pauses, and closed after queue. Waiting for it, rather than
	// for the queue, keeps a round from starting with only the first of the lines that have arrived.
	queued chan struct{}

	// Only process uses these.
	slots []*slot[T]              // in the order of the lines; at most cap(queue)
	ready []*slot[T]              // the next round
	last  map[fsm.TeamID]*slot[T] // the last line of each team that has an unfinished one
	round []T                     // reused by runRound
}

// slot is a line in progress.
type slot[T any] struct {
	line T
	team fsm.TeamID
	done bool
	next *slot[T] // of the same team
}

func newWindow[T any](s *stream, h lineHandler[T], size int) *window[T] {
	return &window[T]{stream: s, handler: h, queue: make(chan *slot[T], size), queued: make(chan struct{}, 1)}
}

// read parses and queues the lines of the body, until it ends or the stream is canceled.
func (w *window[T]) read(body io.Reader) {
	defer close(w.queued)
	defer close(w.queue)
	w.stream.scan(body, func(number int, text []byte, err error) {
		line, team := w.handler.parse(number, text, err)
		sl := &slot[T]{line: line, team: team, done: team == ""}
		select {
		case w.queue <- sl:
			return
		default:
			w.signal()
		}
		select {
		case w.queue <- sl:
		case <-w.stream.ctx.Done():
		}
	}, w.signal)
}

func (w *window[T]) signal() {
	select {
	case w.queued <- struct{}{}:
	default:
	}
}

// process executes the queued lines and writes their results, until the last one or a failed write.
func (w *window[T]) process(out *resultWriter) error {
	out.idle() // sends the header
	<-w.queued
	n := len(w.queue)
	w.slots = make([]*slot[T], 0, n)
	w.ready = make([]*slot[T], 0, n)
	w.round = make([]T, 0, n)
	w.last = make(map[fsm.TeamID]*slot[T], n)
	for out.err == nil {
		more := w.fill()
		w.write(out) // invalid lines need not wait for the round
		switch {
		case len(w.ready) > 0:
			out.idle()
			if out.err == nil {
				w.runRound()
				w.write(out)
			}
		case !more:
			out.flush()
			return out.err
		case len(w.queue) == 0:
			out.idle()
			if out.err == nil {
				<-w.queued
			}
		}
	}
	return out.err
}

// fill moves lines from the queue into the window without blocking. It returns false once it has
// reached the end of the body.
func (w *window[T]) fill() (more bool) {
	for len(w.slots) < cap(w.queue) {
		select {
		case sl, ok := <-w.queue:
			if !ok {
				return false
			}
			w.add(sl)
		default:
			return true
		}
	}
	return true
}

func (w *window[T]) add(sl *slot[T]) {
	w.slots = append(w.slots, sl)
	if sl.done {
		return
	}
	if before := w.last[sl.team]; before != nil {
		before.next = sl
	} else {
		w.ready = append(w.ready, sl)
	}
	w.last[sl.team] = sl
}

// runRound executes ready lines, and makes their teams' next lines ready. Lines that the handler
// leaves are first in the next round.
func (w *window[T]) runRound() {
	w.round = w.round[:0]
	for _, sl := range w.ready {
		w.round = append(w.round, sl.line)
	}
	done := w.run(w.round)
	next := w.ready[:0]
	for _, sl := range w.ready[:done] {
		sl.done = true
		if sl.next != nil {
			next = append(next, sl.next)
		} else {
			delete(w.last, sl.team)
		}
	}
	if left := w.ready[done:]; len(left) > 0 {
		next = slices.Concat(left, next)
	}
	w.ready = next
}

// run passes lines to the handler with a deadline of their own, and returns how many have a result.
func (w *window[T]) run(lines []T) (done int) {
	ctx, cancel := context.WithTimeout(w.stream.ctx, w.stream.timeout)
	defer cancel()
	if err := w.stream.authorize(ctx); err != nil {
		w.handler.fail(lines, err)
		return len(lines)
	}
	return w.handler.run(ctx, lines)
}

// write removes the finished lines from the start of the window, and buffers their results.
func (w *window[T]) write(out *resultWriter) {
	for len(w.slots) > 0 && w.slots[0].done {
		out.buf = append(w.handler.append(out.buf, w.slots[0].line), '\n')
		if len(out.buf) >= flushBytes {
			out.flush()
		}
		w.slots[0] = nil
		w.slots = w.slots[1:]
	}
}
