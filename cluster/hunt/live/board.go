package live

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"cairn/cluster/admission"
	"cairn/cluster/delay"
	"cairn/cluster/hunt/compiled"
	"cairn/cluster/hunt/internal/cache"
	"cairn/cluster/hunt/standings"
	"cairn/fsm"
)

// During a freeze, a hunt has two leaderboards. The public leaderboard omits the play from the freeze's start (its
// cutoff) on, and the live leaderboard, which only organizers see, has all play. Otherwise the two are the same.

const (
	// A new leaderboard wakes fanOutBatch streams every fanOutStep, which is 10,000
	// in 300 ms. Waking all at once would queue submissions behind their writes.
	fanOutBatch = 100
	fanOutStep  = 3 * time.Millisecond
	// streamRows is the length of the leaderboard in a stream.
	streamRows = 10
	// outdatedAfter is how long reads of a leaderboard may fail before its streams report that. It allows
	// for an election.
	outdatedAfter = 4 * time.Second
)

// followBoard publishes the hunt's leaderboards in w until ctx ends. While they change, it reads them once in each
// refresh interval. Otherwise it waits for the hunt's aggregator (the node that merges the standings) to report play,
// for an edit, or for a freeze to begin or end. While no stream needs the leaderboards, it reads nothing.
func (h *Hub) followBoard(ctx context.Context, w *watchedHunt) {
	var failing time.Time // since when no read has succeeded
	for ctx.Err() == nil {
		// The interrupt is installed under the same lock under which the streams are counted, so a stream that joins
		// or leaves afterwards always ends this round's wait.
		wait, interrupt := context.WithCancel(ctx)
		h.mu.Lock()
		w.interrupt = interrupt
		organizers := len(w.organizers) > 0
		needed := len(w.boardStreams) > 0
		h.mu.Unlock()

		// The boards are not kept current while no stream needs them, so a later stream must not find them.
		if !needed {
			w.public.Store(nil)
			w.live.Store(nil)
			w.head.Store(nil)
			w.outdated.Store(0)
			failing = time.Time{}
			admission.Await(ctx, wait.Done())
			interrupt()
			continue
		}

		if failing.IsZero() {
			failing = time.Now()
		}
		read, err := h.readBoardsInTime(ctx, w, organizers, failing)
		if err != nil {
			delay.Sleep(wait, cache.MaxAge)
		} else {
			failing = time.Time{}
			changing := h.publish(ctx, w, read)
			h.awaitNext(wait, read, changing)
		}
		interrupt()
	}
}

// boards are the leaderboards of one version of a hunt.
type boards struct {
	hunt         *compiled.Hunt
	public, live standings.Head // live is zero during a freeze that no organizer watches
	next         fsm.Time       // when the freeze next begins or ends, or ranks become final
}

// readBoardsInTime calls readBoards. since is when the first read after the last success began. If the read is still
// failing or running outdatedAfter later than since, it marks the leaderboards as outdated, and wakes the streams.
func (h *Hub) readBoardsInTime(ctx context.Context, w *watchedHunt, organizers bool, since time.Time) (boards, error) {
	// A read can block for longer than outdatedAfter, so a timer does the marking.
	late := make(chan struct{})
	timer := time.AfterFunc(outdatedAfter-time.Since(since), func() {
		defer close(late)
		if w.outdated.CompareAndSwap(0, int64(h.meta.Now())-time.Since(since).Microseconds()) {
			h.wake(ctx, w, true)
		}
	})

	r, err := h.readBoards(ctx, w, organizers)
	if !timer.Stop() { // it must not set the mark after publish has cleared it
		<-late
	}
	return r, err
}

var errFreezeChanged = errors.New("the leaderboard was computed for an earlier freeze")

// readBoards reads the public leaderboard. During a freeze, if organizers is true, it also reads the leaderboard
// without the freeze. It returns errFreezeChanged if an edit has changed the freeze that the read assumed.
func (h *Hub) readBoards(ctx context.Context, w *watchedHunt, organizers bool) (r boards, err error) {
	ctx, cancel := context.WithTimeout(ctx, cache.FetchTimeout)
	defer cancel()

	if r.hunt, err = h.huntCache.Load(ctx, w.ref); err != nil {
		return r, err
	}
	now := h.meta.Now()
	if r.public, err = h.standings.Head(ctx, r.hunt, r.hunt.FreezeInterval().At(now)); err != nil {
		return r, err
	}

	// If the partitions have a later version of the hunt than this node, that version may set a freeze that the read
	// ignored.
	if r.public.Version > r.hunt.Version {
		if r.hunt, err = h.huntCache.LoadVersion(ctx, w.ref, r.public.Version); err != nil {
			return r, err
		}
		if r.hunt.FreezeInterval().At(now) != r.public.Visibility {
			return r, errFreezeChanged
		}
	}

	// Ranks can become final by the passage of time, without any play. A cached board from before that moment is still
	// served for a refresh interval, so the next read is scheduled for when that board has expired.
	// A slow round is shared for even longer, so a board that may be from before that moment is read again too.
	r.next = r.hunt.FreezeInterval().Next(now)
	if final := r.hunt.RanksFinalAt(); final != fsm.Never {
		interval := h.standings.RefreshInterval(w.ref)
		began := h.meta.Now() - fsm.Time((interval - time.Until(r.public.Expires)).Microseconds())
		if expired := final + fsm.Time(2*interval.Microseconds()); now < expired || began < final {
			r.next = min(r.next, expired)
		}
	}

	if r.public.Visibility.Cutoff == 0 {
		r.live = r.public
	} else if organizers {
		r.live, err = h.standings.Head(ctx, r.hunt, compiled.Visibility{})
	}
	return r, err
}

// publish stores new leaderboards in w, and wakes the streams whose leaderboard has changed. It reports whether a
// leaderboard has changed since the previous call, and so returns false for the first leaderboards.
func (h *Hub) publish(ctx context.Context, w *watchedHunt, r boards) (replaced bool) {
	recovered := w.outdated.Swap(0) != 0

	// During a freeze, hidden play yields new boards with the same rows. Sending such a board would show that a team
	// has scored, so the last board is kept.
	last := w.public.Load()
	public := r.public.Leaderboard
	if last != nil && public.Visibility.Cutoff != 0 && public.Equal(last.Board) {
		public = last.Board
	}
	publicChanged := replace(&w.public, public)
	liveChanged := replace(&w.live, r.live.Leaderboard)

	// Rows beyond the head may have changed even during a freeze, as when a team is renamed.
	previous := w.head.Swap(&r.public)
	rowsChanged := previous == nil || previous.Leaderboard != r.public.Leaderboard

	if wakeAll := rowsChanged || publicChanged || recovered; wakeAll || liveChanged {
		h.wake(ctx, w, wakeAll)
	}
	return last != nil && (publicChanged || liveChanged)
}

// replace stores the first streamRows rows of b in page, and reports whether b is a new leaderboard. If b is nil, it
// clears page and returns false, because there is nothing to send.
func replace(page *atomic.Pointer[standings.LeaderboardPage], b *standings.Leaderboard) bool {
	switch last := page.Load(); {
	case b == nil:
		page.Store(nil)
		return false
	case last != nil && last.Board == b:
		return false
	}
	top := b.Top(streamRows)
	top.More = false // an event has no next page
	page.Store(top)
	return true
}

// awaitNext blocks until it is worth reading the leaderboards again. It always waits for the cached leaderboards r to
// expire. If the last read found no change, it also waits for the aggregator to report play. It returns earlier at
// r.next, or when ctx ends.
func (h *Hub) awaitNext(ctx context.Context, r boards, changing bool) {
	if r.next != fsm.Never {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, r.next.Std().Sub(h.meta.Now().Std()))
		defer cancel()
	}

	oldest := r.public
	if r.live.Leaderboard != nil && r.live.Expires.Before(oldest.Expires) {
		oldest = r.live
	}
	if !changing {
		h.standings.AwaitChange(ctx, r.hunt, oldest)
	}
	delay.Sleep(ctx, time.Until(oldest.Expires))
}

// wake wakes the streams of a hunt that need the standings or, if all is false, only the streams of organizers. It
// wakes them in batches, and blocks until the last batch; see fanOutBatch.
func (h *Hub) wake(ctx context.Context, w *watchedHunt, all bool) {
	h.mu.Lock()
	set := w.organizers
	if all {
		set = w.boardStreams
	}
	streams := slices.AppendSeq(make([]*subscriber, 0, len(set)), maps.Keys(set))
	h.mu.Unlock()

	next := time.Now()
	for batch := range slices.Chunk(streams, fanOutBatch) {
		if !delay.Sleep(ctx, time.Until(next)) {
			return
		}
		for _, s := range batch {
			s.mailbox.wake()
		}
		next = next.Add(fanOutStep)
	}
}
