package desktop

import (
	"context"
	"encoding/json"
	"os"
	"slices"
	"time"

	"cairn/cluster/delay"
	"cairn/fsm"
	"cairn/fsm/controller/catalog"
	"cairn/httpapi/rest"
)

const (
	// minOutage is the shortest outage that is reported. A busy computer or a quick restart causes shorter ones.
	minOutage = 20 * time.Second
	// maxBriefWake is the longest time between two outages that count as one. A sleeping Mac wakes briefly for
	// maintenance, many times in a night.
	maxBriefWake = time.Minute
	// maxOutages limits the outages that are kept. Beyond it, the oldest are dropped.
	maxOutages = 50
)

// gap is an interval in which the node did not run.
type gap struct {
	from, until fsm.Time
	slept       bool // otherwise the program was stopped
}

func (g gap) length() time.Duration { return g.until.Std().Sub(g.from.Std()) }

// detectSleep sends the intervals in which this process stood still, until ctx ends. It needs its own goroutine, since
// anything that blocks would look like sleep. For example, Windows blocks a window's output while text is selected.
//
// It reads the wall clock, which the teams' clocks follow too. Whether the monotonic clock counts sleep depends on
// the system.
func detectSleep(ctx context.Context, now func() fsm.Time, gaps chan<- gap) {
	for last := now(); delay.Sleep(ctx, watchInterval); {
		g := gap{from: last, until: now(), slept: true}
		last = g.until
		if g.length() >= minOutage {
			select {
			case gaps <- g:
			default: // the watcher is maxOutages behind
			}
		}
	}
}

// openHunt is a hunt in the state open. Its scheduled start may be ahead, and its scheduled end may have passed.
type openHunt struct {
	id     fsm.HuntID
	title  string
	starts fsm.Time // its scheduled start, or when it was last opened if that is later
	ends   fsm.Time // zero without a scheduled end
}

func (h openHunt) endedBy(t fsm.Time) bool { return h.ends != 0 && h.ends <= t }

// outageLog is the content of outagesFile.
type outageLog struct {
	// Running is when the node was last known to run, or zero if no hunt was on then. It gives the start of the outage
	// after a closed window or an empty battery.
	Running fsm.Time      `json:"running,omitzero"`
	Outages []rest.Outage `json:"outages,omitempty"`
}

// readOutageLog returns the zero value if the file is missing or invalid.
func readOutageLog(path string) (log outageLog) {
	text, err := os.ReadFile(path)
	if err != nil || json.Unmarshal(text, &log) != nil {
		return outageLog{}
	}
	return log
}

// add records the part of a gap in which a hunt's clocks ran, and reports whether there is such a part. It includes the
// time after a scheduled end, which counts again if the organizer extends the hunt.
func (l *outageLog) add(g gap, h openHunt) bool {
	g.from = max(g.from, h.starts)
	if g.length() < minOutage || h.endedBy(g.from) {
		return false
	}

	continued := slices.IndexFunc(l.Outages, func(o rest.Outage) bool {
		awake := g.from.Std().Sub(o.Until.Std())
		return o.Hunt == h.id && o.Slept == g.slept && awake.Abs() <= maxBriefWake
	})
	if continued >= 0 {
		g.from = l.Outages[continued].From
		l.Outages = slices.Delete(l.Outages, continued, continued+1)
	}

	l.Outages = append(l.Outages, rest.Outage{Hunt: h.id, Title: h.title, From: g.from, Until: g.until, Slept: g.slept})
	l.Outages = l.Outages[max(0, len(l.Outages)-maxOutages):]
	return true
}

// prune drops the outages whose time was given back, or whose play was discarded. It reports whether it dropped any.
func (l *outageLog) prune(lookup func(fsm.HuntID) (catalog.Hunt, bool)) bool {
	before := len(l.Outages)
	l.Outages = slices.DeleteFunc(l.Outages, func(o rest.Outage) bool {
		h, exists := lookup(o.Hunt)
		discarded := !exists || h.InTrash() || h.State == "draft" || h.Opened >= o.Until
		covers := func(p fsm.Pause) bool { return p.From <= o.From && (p.Until == 0 || p.Until >= o.Until) }
		return discarded || slices.ContainsFunc(h.Pauses, covers)
	})
	return len(l.Outages) < before
}
