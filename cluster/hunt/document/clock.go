package document

import (
	"slices"
	"time"

	"cairn/fsm/game/rules"
)

// Clock is a time limit for each team.
type Clock struct {
	// With team, each team presses Start. With hunt, clocks run from starts_at, or else from when a team can play.
	TeamStart bool `field:"start" enum:"hunt team"`
	// From the team's start. The default is none.
	Limit time.Duration `field:"limit" min:"1s"`
	// How long after a deadline or the finish a guess that was queued offline is accepted. At most 1h.
	// The default is 30m in a hunt that is played offline, and otherwise none.
	Grace time.Duration `field:"grace" max:"MaxGrace" advice:"a team can use all of it as extra time"`
	// Lets teams play on past the limit, at a cost.
	Late LatePenalty `field:"late_penalty"`
	// When play without a signal counts: at its received time (arrival, the default), or at its claimed time.
	ClaimedTimes bool `field:"offline_times" enum:"arrival claimed"`

	Enabled bool // the document has a clock, even an empty one

	noGrace bool // the document turns OfflineGrace off
}

// OfflineGrace is the default grace period of a hunt that is played offline. Without one, a phone that returns
// just after a deadline or a teammate's finish would lose all of its play.
const OfflineGrace = 30 * time.Minute

// Grace returns the grace period that applies, with or without a clock.
func (d *Document) Grace() time.Duration {
	if d.Offline != "" && d.Clock.Grace == 0 && !d.Clock.noGrace {
		return OfflineGrace
	}
	return d.Clock.Grace
}

// LatePenalty is the cost of playing past the time limit.
type LatePenalty struct {
	// Deducted for each period, or part of one.
	Points int64 `field:"points,always" max:"MaxPoints"`
	// The period.
	Per time.Duration `field:"per" min:"1s"`
	// A team that is later than this has no place. The default is no limit.
	Max time.Duration `field:"max" min:"1s"`
}

// ClockRule returns the compiled form of the clock.
func (d *Document) ClockRule() rules.Clock {
	c := &d.Clock
	return rules.Clock{
		Enabled:    c.Enabled,
		TeamStart:  c.TeamStart,
		Limit:      c.Limit,
		Grace:      d.Grace(),
		LatePoints: c.Late.Points,
		LatePer:    c.Late.Per,
		LateMax:    c.Late.Max,

		ClaimedTimes: c.ClaimedTimes,
	}
}

func init() {
	define(format[Clock]{read: readClock, write: writeClock})
	define(format[LatePenalty]{read: readLatePenalty})
}

func readClock(in inputValue, c *Clock) {
	c.Enabled = true
	in.object(c)
	c.noGrace = in.has("grace") && c.Grace == 0
}

func writeClock(w *writer, c *Clock) node {
	if c.noGrace {
		return w.object(c, "grace")
	}
	return w.object(c)
}

func readLatePenalty(in inputValue, p *LatePenalty) {
	in.object(p)
	if in.kind == objectNode && (!in.has("points") || !in.has("per")) {
		in.problem("needs both the points and the time per which they are charged")
	}
}

// DefaultSwitchesStart reports whether an edit of previous, which may be nil, changes who starts the teams' clocks,
// although the document does not say so. That happens, for example, if the edit adds a time limit, or starts_at.
func (d *Document) DefaultSwitchesStart(previous *Document) bool {
	if previous == nil || previous.Clock.TeamStart == d.Clock.TeamStart || d.DefaultsInForce() == FirstDefaults {
		return false
	}
	if i := slices.IndexFunc(d.settings, isStart); i >= 0 {
		return d.settings[i].filled != ""
	}
	return !d.Clock.TeamStart && d.timesTeams()
}

// WriteStart states who starts the teams' clocks, in place of the default. It must be called before the document is
// shared between goroutines.
func (d *Document) WriteStart(byTeam bool) {
	d.Clock.TeamStart = byTeam
	d.Clock.Enabled = d.Clock.Enabled || byTeam
	if d.DefaultsInForce() > FirstDefaults {
		d.settings = append(slices.DeleteFunc(d.settings, isStart), setting{path: "clock.start"})
	}
}

// timesTeams reports whether it matters when a team's clock starts.
func (d *Document) timesTeams() bool {
	return d.HasTimeLimit() || slices.Contains(d.Ranking, "elapsed")
}

func isStart(s setting) bool { return s.path == "clock.start" }

// HasTimeLimit reports whether the hunt or one of its divisions limits the time of teams.
func (d *Document) HasTimeLimit() bool {
	return d.Clock.Limit != 0 || slices.ContainsFunc(d.Divisions, func(v Division) bool { return v.Limit != 0 })
}
