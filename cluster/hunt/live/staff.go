package live

import (
	"context"
	"time"

	"golang.org/x/time/rate"

	"cairn/cluster/delay"
	"cairn/cluster/engine"
)

// The streams of judges and organizers report the changes of all teams. A hunt that has spread over the partitions can
// have as many changes as the whole cluster can judge, which is more than one node can receive. This file bounds them.
//
// If such a hunt exceeds its budget of changes, the node unsubscribes from it for a pause. Its staff then get a reset
// in each standings.Service.RefreshInterval instead of events, and read the state again. A small hunt lives in one
// partition, which bounds its changes, so it never pauses.

const (
	// MaxStaffEvents is the budget, in changes a second. A hunt that was quiet may use that of two seconds at once.
	MaxStaffEvents = 200

	// Only a subscription shows whether the hunt is still busy, and it costs calls to every partition. So a pause lasts
	// up to firstPauseIntervals refresh intervals, and doubles while the hunt stays busy, up to maxPause.
	firstPauseIntervals = 4
	maxPause            = time.Minute

	// A read of the inbox asks every partition too, and seldom differs. So only one in inboxEvery resets names it.
	inboxEvery = 3
)

// staffFeed is the state of a node's subscription to all teams of a hunt. Hub.mu guards it.
type staffFeed struct {
	budget  *rate.Limiter
	paused  bool
	pauses  int       // in a row
	resumed time.Time // when the last pause ended
}

func newStaffFeed() staffFeed {
	return staffFeed{budget: rate.NewLimiter(MaxStaffEvents, 2*MaxStaffEvents)}
}

// following returns the given streams of staff if they get the changes of teams, and nil during a pause.
func (f *staffFeed) following(streams streamSet) streamSet {
	if f.paused {
		return nil
	}
	return streams
}

// subscribeStaff subscribes to all teams of a hunt if a stream needs them now, and otherwise unsubscribes. It requires
// h.mu.
func (h *Hub) subscribeStaff(w *watchedHunt) {
	if allTeams := (engine.Topic{Hunt: w.ref}); len(w.staff.following(w.judges)) > 0 {
		h.sub.Add(allTeams)
	} else {
		h.sub.Remove(allTeams)
	}
}

// chargeStaff counts a change of a team against the hunt's budget, and begins a pause if the change exceeds that. It
// requires h.mu.
func (h *Hub) chargeStaff(w *watchedHunt) {
	f := &w.staff
	if len(f.following(w.judges)) == 0 || f.budget.Allow() || h.meta.State().Layout(w.ref).Small {
		return
	}

	if time.Since(f.resumed) > maxPause {
		f.pauses = 0
	}
	interval := h.standings.RefreshInterval(w.ref)
	end := time.Now().Add(delay.Exponential(firstPauseIntervals*interval, maxPause, f.pauses))
	f.pauses++
	f.paused = true
	h.subscribeStaff(w)
	w.start(func(ctx context.Context) { h.pauseStaff(ctx, w, interval, end) })
}

// pauseStaff sends the resets of a pause, and then subscribes again. A subscription begins with a gap, whose reset
// covers the rest of the pause.
func (h *Hub) pauseStaff(ctx context.Context, w *watchedHunt, interval time.Duration, end time.Time) {
	for n := 1; ctx.Err() == nil && time.Now().Before(end); n++ {
		h.mu.Lock()
		w.judges.omitStaffEvents(n%inboxEvery == 0)
		h.mu.Unlock()
		delay.Sleep(ctx, interval)
	}

	h.mu.Lock()
	defer h.mu.Unlock()
	w.staff.paused = false
	w.staff.resumed = time.Now()
	if h.hunts[w.ref] == w { // otherwise the topic may belong to a later watchedHunt
		h.subscribeStaff(w)
	}
}

// omitStaffEvents makes each stream call Sink.ResetStaff.
func (set streamSet) omitStaffEvents(inbox bool) {
	for s := range set {
		s.mailbox.update(func(d *delivery) {
			d.omittedPlay = true
			d.omittedInbox = d.omittedInbox || inbox
		})
	}
}
