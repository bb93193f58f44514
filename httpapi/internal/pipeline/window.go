package pipeline

import (
	"bytes"
	"slices"

	"cairn/fsm"
)

// window executes the lines of a batch in rounds. It holds a bounded number of consecutive lines,
// from the oldest one whose result has not been written. A round passes the first unfinished line of
// every team to the handler in one call, so those lines share one check of the token, one deadline
// and few log entries.
//
// The cost is that a round ends with its slowest partition, and that each line of one team takes a round of its own.
type window[In, T any] struct {
	lines Lines[In, T]
	size  int

	slots []*slot[T]              // in the order of the lines; at most size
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

// fill decodes lines until the window is full or the body has ended.
func (w *window[In, T]) fill(body *batchBody) {
	in := new(In)
	for len(w.slots) < w.size && body.more() {
		text, err := body.next()
		if err == nil && len(text) == 0 {
			continue
		}

		var zero In
		*in = zero
		if err == nil {
			err = DecodeStrict(text, in)
		}

		line, team := w.lines.Prepare(body.number, in, err)
		w.add(&slot[T]{line: line, team: team, done: team == ""})
	}
}

// add appends a line. It is ready at once, unless it has to wait for an unfinished line of its team.
func (w *window[In, T]) add(sl *slot[T]) {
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
func (w *window[In, T]) runRound(run func([]T) (done int)) {
	if len(w.ready) == 0 {
		return
	}

	w.round = w.round[:0]
	for _, sl := range w.ready {
		w.round = append(w.round, sl.line)
	}
	done := run(w.round)

	// next overwrites w.ready in place. It gains at most one line for each that has been read.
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

// write removes the finished lines from the start of the window, and buffers their results.
func (w *window[In, T]) write(out *bytes.Buffer) {
	// Growing by doubling would allocate several times the size of the results.
	const usualResult = 256 // bytes
	out.Grow(len(w.round) * usualResult)

	for len(w.slots) > 0 && w.slots[0].done {
		out.Write(append(w.lines.Append(out.AvailableBuffer(), w.slots[0].line), '\n'))
		w.slots[0] = nil
		w.slots = w.slots[1:]
	}
}
