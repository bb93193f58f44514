package standings

import (
	"context"
	"math/rand/v2"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"cairn/cluster/admission"
	"cairn/cluster/engine"
	"cairn/cluster/hunt/compiled"
	"cairn/fsm"
	"cairn/fsm/game"
)

const (
	// changeWait is how long an aggregator holds a request for the next change.
	changeWait = 30 * time.Second
	// watchLinger is how long it remains subscribed after the last such request.
	watchLinger = 10 * time.Second

	// A hunt with more changes than partitionsPerSecond, after a burst of watchBurst, costs less to poll than to
	// subscribe to. The aggregator then unsubscribes for watchPause.
	watchBurst = 64
	watchPause = 10 * time.Second
)

// changeMark is a point in the changes that one process has seen.
type changeMark struct {
	Process uint64 `cbor:"1,keyasint,omitempty"` // random
	Count   uint64 `cbor:"2,keyasint,omitempty"`
}

type changeResponse struct {
	Changed bool `cbor:"1,keyasint,omitempty"`
}

// watches lets the nodes that stream a quiet hunt wait on its aggregator, which waits on the partitions. While
// the standings keep changing, the nodes poll instead, and nothing is subscribed. They also poll a hunt whose
// busy play changes no row, as during a freeze.
type watches struct {
	sub engine.Subscription

	mu    sync.Mutex
	now   changeMark
	hunts map[fsm.HuntRef]*watch
}

// watch is the state of one subscribed hunt.
type watch struct {
	last    uint64        // the count of the hunt's last change or gap
	changed chan struct{} // closed at the next
	holds   int           // requests that wait, or did within watchLinger

	budget      *rate.Limiter // of changes
	pausedUntil time.Time     // zero while the hunt is subscribed
}

func newWatches(e engine.Engine) *watches {
	w := &watches{now: changeMark{Process: rand.Uint64()}, hunts: map[fsm.HuntRef]*watch{}}
	w.sub = e.Subscribe(game.TagProgress, w.handle)
	return w
}

func (ws *watches) mark() changeMark {
	ws.mu.Lock()
	defer ws.mu.Unlock()
	return ws.now
}

// handle wakes the requests that wait for the hunts in a partition's report. A gap may hide a change, so it counts
// as one.
func (ws *watches) handle(c engine.Changes) {
	ws.mu.Lock()
	defer ws.mu.Unlock()

	ws.now.Count++
	notify := func(ref fsm.HuntRef) {
		if w := ws.hunts[ref]; w != nil && w.last != ws.now.Count {
			w.last = ws.now.Count
			close(w.changed)
			w.changed = make(chan struct{})
		}
	}

	for _, change := range c.List {
		notify(change.Hunt)
		if w := ws.hunts[change.Hunt]; w != nil && w.pausedUntil.IsZero() && !w.budget.Allow() {
			w.pausedUntil = time.Now().Add(watchPause)
			ws.sub.Remove(engine.Topic{Hunt: change.Hunt})
		}
	}
	for _, topic := range c.Gaps {
		notify(topic.Hunt)
	}
}

// await reports whether a hunt's teams may have made progress since a mark. It waits up to changeWait for that.
func (ws *watches) await(ctx context.Context, h *compiled.Hunt, since changeMark) (changeResponse, error) {
	ws.mu.Lock()
	w := ws.hunts[h.Ref()]
	if w == nil {
		w = &watch{changed: make(chan struct{}), budget: rate.NewLimiter(partitionsPerSecond, watchBurst)}
		ws.hunts[h.Ref()] = w
	}
	w.holds++

	// Changes between the mark and the subscription are not lost: a new topic begins with a gap.
	paused := time.Now().Before(w.pausedUntil)
	if isNew := w.holds == 1; !paused && (isNew || !w.pausedUntil.IsZero()) {
		w.pausedUntil = time.Time{}
		ws.sub.Add(engine.Topic{Hunt: h.Ref()})
	}

	// A mark from another process, as after a failover, cannot be compared with this one's count.
	missed := paused || since.Process != ws.now.Process || w.last > since.Count
	changed := w.changed
	ws.mu.Unlock()

	// The subscription outlives the request, because the node usually sends its next one at once.
	ref := h.Ref()
	defer func() { time.AfterFunc(watchLinger, func() { ws.release(ref) }) }()

	if missed {
		return changeResponse{Changed: true}, nil
	}

	defer admission.Pause(ctx).Resume()
	select {
	case <-changed:
		return changeResponse{Changed: true}, nil
	case <-time.After(changeWait):
		return changeResponse{}, nil
	case <-ctx.Done():
		return changeResponse{}, ctx.Err()
	}
}

func (ws *watches) release(ref fsm.HuntRef) {
	ws.mu.Lock()
	defer ws.mu.Unlock()
	w := ws.hunts[ref]
	w.holds--
	if w.holds == 0 {
		delete(ws.hunts, ref)
		ws.sub.Remove(engine.Topic{Hunt: ref})
	}
}
