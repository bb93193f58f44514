package live

import (
	"context"
	"sync/atomic"
	"time"

	"cairn/cluster/admission"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/compiled"
	"cairn/cluster/hunt/internal/cache"
	"cairn/cluster/hunt/standings"
	"cairn/fsm"
	"cairn/fsm/game/view"
)

var errNotInstalled = fsm.Errorf(fsm.Unavailable, "the team's partition does not have the hunt's latest version yet")

// teamRead is a team with a range of its timeline. It is immutable.
type teamRead struct {
	hunt   *compiled.Hunt
	values *standings.Values
	tail   *view.Tail // with the team, from teams.Service
	at     fsm.Time   // it includes the changes by time up to this

	// These decide whether another stream may use the result; see serves.
	began      time.Time
	want       view.TailRange
	generation uint32 // of the token that the read has checked
}

// serves reports whether r can take the place of a read that a session asked for at a time. Only a read that began
// later is sure to include every write that was acknowledged by then.
func (r *teamRead) serves(session *access.Session, want view.TailRange, asked time.Time) bool {
	return r.began.After(asked) && r.want == want && r.generation == session.Generation() &&
		r.hunt.Version >= session.Version()
}

// sharedReads makes the reads of one team's streams, one at a time. The streams usually need the same at the
// same moment, so they share the result.
type sharedReads struct {
	lock    admission.Mutex
	waiting atomic.Int32 // callers of get
	last    *teamRead    // nil unless one of them may use it
}

// get returns the result of a linearizable read that began after the call.
func (s *sharedReads) get(
	ctx context.Context, h *Hub, session *access.Session, want view.TailRange,
) (*teamRead, error) {
	called := time.Now()
	ctx, cancel := context.WithTimeout(ctx, cache.FetchTimeout)
	defer cancel()

	s.waiting.Add(1)
	if !s.lock.Lock(ctx) {
		s.waiting.Add(-1)
		return nil, ctx.Err()
	}
	defer func() {
		if s.waiting.Add(-1) == 0 {
			s.last = nil
		}
		s.lock.Unlock()
	}()

	if s.last != nil && s.last.serves(session, want, called) {
		return s.last, nil
	}

	release, err := h.teamReads.Acquire(ctx, admission.HolderOf(ctx))
	if err != nil {
		return nil, err
	}
	defer release()

	r := &teamRead{at: h.meta.Now(), began: time.Now(), want: want, generation: session.Generation()}
	if r.tail, r.values, err = h.teams.GetTail(ctx, session, want); err != nil {
		return nil, err
	}

	// Until the partition has installed an edit, its team still has clues that the edit locks. They would be shown
	// with their new texts. The error makes the stream read again.
	r.hunt = session.Hunt()
	if r.tail.Team.Version != r.hunt.Version {
		return nil, errNotInstalled
	}

	// Showing the team costs more than reading it, and after the loss of a node thousands of streams do both at once.
	// They give way to guesses. The lease is held meanwhile, so the next reads begin only as fast as these end.
	admission.Pace(ctx)
	s.last = r
	return r, nil
}
