package document

import (
	"time"

	"cairn/fsm/game/rules"
)

// Clock is a time limit for each team.
type Clock struct {
	// With team, each team presses Start. The default is hunt.
	TeamStart bool `field:"start" enum:"hunt team"`
	// From the team's start. The default is none.
	Limit time.Duration `field:"limit" min:"1s"`
	// How long after a deadline or the finish a guess that was queued offline is accepted. At most 1h.
	Grace time.Duration `field:"grace" max:"MaxGrace" advice:"a team can use all of it as extra time"`
	// Lets teams play on past the limit, at a cost.
	Late LatePenalty `field:"late_penalty"`
	// When play without a signal counts: at its arrival, which is the default, or at the time that the phone claims.
	ClaimedTimes bool `field:"offline_times" enum:"arrival claimed" level:"2"`

	Enabled bool // the document has a clock, even an empty one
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

// Rule returns the compiled form.
func (c *Clock) Rule() rules.Clock {
	return rules.Clock{
		Enabled:    c.Enabled,
		TeamStart:  c.TeamStart,
		Limit:      c.Limit,
		Grace:      c.Grace,
		LatePoints: c.Late.Points,
		LatePer:    c.Late.Per,
		LateMax:    c.Late.Max,

		ClaimedTimes: c.ClaimedTimes,
	}
}

func init() {
	define(format[Clock]{read: readClock})
	define(format[LatePenalty]{read: readLatePenalty})
}

func readClock(in input, c *Clock) {
	c.Enabled = true
	in.object(c)
}

func readLatePenalty(in input, p *LatePenalty) {
	in.object(p)
	if in.kind == objectNode && (!in.has("points") || !in.has("per")) {
		in.problem("needs both the points and the time per which they are charged")
	}
}

func (d *Document) warnClock(w *Problems) {
	c := &d.Clock
	if c.Limit != 0 && !c.TeamStart && d.StartsAt == 0 && d.State == states[rules.Open] {
		w.add(0,
			"clock.limit", "counts from the moment that each team is added; "+
				"set a start time, let teams start their own clocks, or keep the hunt a draft")
	}
	if c.Limit != 0 && d.StartsAt != 0 && d.EndsAt != 0 {
		switch window := d.EndsAt.Std().Sub(d.StartsAt.Std()); {
		case c.Limit > window:
			w.add(0, "clock.limit", "is longer than the %s from the hunt's start to its end, when all play ends",
				formatDuration(window))
		case c.Limit == window && c.Late.Per != 0:
			w.add(0, "clock.late_penalty",
				"never applies, because all play ends with the limit; let the hunt end later")
		}
	}
}
