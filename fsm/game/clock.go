package game

import (
	"math"
	"time"

	"cairn/fsm"
)

// ClockRule holds the rules of the teams' clocks. Durations are unpaused time.
type ClockRule struct {
	Enabled   bool          // the hunt has a clock, so solving the finish clue ends a team's play
	TeamStart bool          // a team without an assigned start starts its own clock
	Limit     time.Duration // from a team's start; 0 means unlimited
	Grace     time.Duration // after a deadline, for answers that claim to precede it

	// If LatePer is not 0, a team plays on past its limit, and each LatePer or part
	// of one costs LatePoints.
	LatePoints int64
	LatePer    time.Duration
}

// MaxGrace limits ClockRule.Grace, which is the extra time that a false claim can gain.
const MaxGrace = time.Hour

func (r *ClockRule) code(c *codec) {
	boolean(c, &r.Enabled)
	boolean(c, &r.TeamStart)
	signed(c, &r.Limit)
	signed(c, &r.Grace)
	signed(c, &r.LatePoints)
	signed(c, &r.LatePer)
}

func (r *ClockRule) valid() bool {
	return min(r.Limit, r.Grace, r.LatePer) >= 0 && max(r.Limit, r.LatePer) <= MaxDuration && r.Grace <= MaxGrace &&
		r.LatePoints >= 0 && r.LatePoints <= MaxPoints && (r.LatePer == 0 || r.LatePer >= time.Second)
}

func codePause(c *codec, p *fsm.Pause) {
	signed(c, &p.From)
	signed(c, &p.Until)
}

// after returns when d of unpaused time has passed since from. It returns never if
// from is never, or while a pause stops the timer; see estimate.
func (h *hunt) after(from fsm.Time, d time.Duration) fsm.Time { return h.rules.Pauses.Add(from, d) }

// estimate is like after, but assumes that a pause in progress ends now. It gives
// the time to show to a team.
func (h *hunt) estimate(from fsm.Time, d time.Duration, now fsm.Time) fsm.Time {
	return h.rules.Pauses.End(now).Add(from, d)
}

// start returns when t's clock starts, which may be in the future, or never if the
// team has yet to start it. The team sees no clue before that time.
func (h *hunt) start(t *team) fsm.Time {
	switch r := h.rules; {
	case t.startsAt != 0:
		return t.startsAt
	case r.Clock.TeamStart:
		return never
	case r.Starts != 0 && t.kind != Test:
		return r.Starts
	}
	return max(t.created, h.durable.opened)
}

// firstPlay returns when t could first play. It is later than start for a team that
// registered late, and for a hunt that was a draft until then.
func (h *hunt) firstPlay(t *team) fsm.Time { return max(h.start(t), t.created, h.durable.opened) }

// duration converts microseconds to a Duration, saturating at about 292 years. A sum
// of time penalties can exceed that, so sums are kept in microseconds.
func duration(us fsm.Time) time.Duration {
	const limit = math.MaxInt64 / fsm.Time(time.Microsecond)
	return time.Duration(min(max(us, -limit), limit)) * time.Microsecond
}
