package cluster

import (
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	"cairn/cluster/condition"
	"cairn/cluster/internal/replica"
	"cairn/fsm"
	"cairn/fsm/partition"
)

const (
	// maxTimeWarnings limits the hunts that a node names. Others appear once those are repaired.
	maxTimeWarnings = 10
	// timeLogInterval is how often the log repeats that a hunt is ahead.
	timeLogInterval = 10 * time.Minute
)

// logTimeMonitor reports the hunts whose log time in a local replica is ahead of the node's clock.
//
// A hunt's log time is the latest timestamp of its commands. After one command from a leader with a fast clock,
// it stands still until the real time catches up or an operator repairs it.
//
// The monitor is safe for concurrent use.
type logTimeMonitor struct {
	replicas *replica.Set
	log      *slog.Logger

	mu     sync.Mutex
	ahead  []fsm.HuntID // sorted
	logged time.Time
}

// update finds the hunts that are ahead, and logs them if they have changed or timeLogInterval has passed.
func (t *logTimeMonitor) update(now fsm.Time) {
	times := map[fsm.HuntID]fsm.Time{}
	for _, r := range t.replicas.All() {
		r.View(func(m *partition.Machine) {
			for _, h := range m.HuntsAhead(now) {
				times[h.ID] = max(times[h.ID], m.HuntTime(h.ID))
			}
		})
	}
	ahead := slices.Sorted(maps.Keys(times))

	t.mu.Lock()
	defer t.mu.Unlock()
	if slices.Equal(ahead, t.ahead) && time.Since(t.logged) < timeLogInterval {
		return
	}

	if len(ahead) == 0 && len(t.ahead) > 0 {
		t.log.Info("no hunt's time is ahead of the clock any more")
	}
	for _, id := range ahead[:min(len(ahead), maxTimeWarnings)] {
		t.log.Error(
			`a hunt's time is ahead of the clock and stands still: if the clock is right, run "cairn hunt repair-time"`,
			"hunt", id, "log_time", times[id], "ahead", times[id].Std().Sub(now.Std()).Round(time.Second),
		)
	}
	t.ahead = ahead
	t.logged = time.Now()
}

func (t *logTimeMonitor) hunts() []fsm.HuntID {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.ahead
}

func (t *logTimeMonitor) warnings() (all []condition.Warning) {
	ahead := t.hunts()
	for _, id := range ahead[:min(len(ahead), maxTimeWarnings)] {
		all = append(all, condition.HuntTimeAhead.WarnOfHunt(id,
			"The time of hunt %s is ahead of the clock, so its timers stand still and it may end early. "+
				`If the clock is right, run "cairn hunt repair-time %[1]s".`, id))
	}
	return all
}
