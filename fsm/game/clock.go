package game

import (
	"cmp"
	"math"
	"time"

	"cairn/fsm"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
)

// after returns when d of unpaused time has passed since from. It returns never if
// from is never, or while a pause stops the timer; see estimate.
func (h *ruleset) after(from fsm.Time, d time.Duration) fsm.Time { return h.rules.Pauses.Add(from, d) }

// estimate is like after, but assumes that a pause in progress ends now. It gives
// the time to show to a team.
func (h *ruleset) estimate(from fsm.Time, d time.Duration, now fsm.Time) fsm.Time {
	return h.rules.Pauses.End(now).Add(from, d)
}

// start returns when t's clock starts, which may be in the future, or never if the
// team has yet to start it. The team sees no clue before that time.
func (h *ruleset) start(t *team) fsm.Time {
	return h.startUnder(t, h.rules.Starts, h.rules.Clock.TeamStart)
}

// startUnder is start for the given Rules.Starts and ClockRule.TeamStart.
func (h *ruleset) startUnder(t *team, starts fsm.Time, teamStart bool) fsm.Time {
	switch {
	case t.startsAt != 0:
		return t.startsAt
	case teamStart:
		return never
	case starts != 0 && t.kind != view.Test:
		return starts
	}
	return t.admitted(h)
}

// admitted returns when t was registered or last reset, or when the hunt left draft if that is later.
func (t *team) admitted(h *ruleset) fsm.Time {
	return max(t.created, t.resetAt, cmp.Or(t.opened, h.durable.Opened))
}

// firstPlay returns when t could first play. It is later than start for a team that
// registered late, and for a hunt that was a draft until then.
func (h *ruleset) firstPlay(t *team) fsm.Time { return max(h.start(t), t.admitted(h)) }

// duration converts microseconds to a Duration, saturating at about 292 years. A sum
// of time penalties can exceed that, so sums are kept in microseconds.
func duration(us fsm.Time) time.Duration {
	const limit = math.MaxInt64 / fsm.Time(time.Microsecond)
	return time.Duration(min(max(us, -limit), limit)) * time.Microsecond
}

// notBefore returns the time before which t may not play, or 0. Unlike start it does
// not depend on when the team was registered, so that an import may predate that.
func (h *ruleset) notBefore(t *team) fsm.Time {
	if t.startsAt != 0 || t.kind == view.Test {
		return t.startsAt
	}
	return h.rules.Starts
}

// timeLimit returns the unpaused time that t may play, or 0 if it is unlimited. The
// hunt's limit does not apply to a test team without a start of its own, whose time
// would otherwise run out some hours after its registration.
func (h *ruleset) timeLimit(t *team) time.Duration {
	if t.timeLimit != 0 || t.kind == view.Test && t.startsAt == 0 {
		return t.timeLimit
	}
	return h.rules.Clock.Limit
}

// limitAt returns when t reaches its time limit, or never.
func (h *ruleset) limitAt(t *team) fsm.Time {
	if limit := h.timeLimit(t); limit != 0 {
		return h.after(h.start(t), limit)
	}
	return never
}

// finish returns t's progress on the finish clue, which is unsolved if there is none.
func (h *ruleset) finish(t *team) progress {
	if h.finishClue == noClue {
		return progress{}
	}
	return t.progress(h.finishClue)
}

// finishedPlay reports whether t has ended its play by finishing.
func (h *ruleset) finishedPlay(t *team) bool { return h.rules.Clock.Enabled && h.finish(t).solved }

// elapsed returns the microseconds of unpaused time from t's start to its finish, plus
// its time penalties. It is 0 if the team has not finished.
func (h *ruleset) elapsed(t *team) fsm.Time {
	finish := h.finish(t)
	start := h.start(t)
	if !finish.solved {
		return 0
	}
	if start == never { // an organizer granted the finish, or cleared the start
		start = max(t.created, t.resetAt)
	}
	return h.rules.Pauses.Between(start, finish.solvedAt) + t.penalty
}

func (h *ruleset) clock(t *team, now fsm.Time) *view.Clock {
	r := h.rules
	k := &view.Clock{State: h.clockState(t, now), Finished: h.finish(t).solved}
	deadline := never
	if r.Ends != 0 && !(r.Unranked && r.Ended(now)) {
		deadline = r.Ends
	}
	if start := h.start(t); start != never && (k.State != view.ClockWaiting || h.notBefore(t) != 0) {
		k.Start = start
		if limit := h.timeLimit(t); limit != 0 {
			deadline = min(deadline, h.estimate(start, limit, now))
		}
	}
	if deadline != never {
		k.Deadline = deadline
		if k.State == view.ClockPaused {
			k.Remaining = duration(max(deadline-now, 0))
		}
	}
	return k
}

func (h *ruleset) clockState(t *team, now fsm.Time) view.ClockState {
	started := h.start(t) != never
	expired := now >= h.limitAt(t)
	switch r := h.rules; {
	case r.State == rules.Draft:
		return view.ClockWaiting
	case h.finishedPlay(t):
		return view.ClockFinished
	case r.Over(now) || expired && r.Clock.LatePer == 0:
		return view.ClockOver
	case now < h.notBefore(t) || !started && r.State == rules.Paused:
		return view.ClockWaiting
	case !started:
		return view.ClockReady
	case r.State == rules.Paused:
		return view.ClockPaused
	case expired:
		return view.ClockLate
	}
	return view.ClockRunning
}

// viewAt is view plus the team's clock.
func (h *ruleset) viewAt(t *team, now fsm.Time) *view.Team {
	shown := h.view(t)
	shown.Clock = h.clock(t, now)
	return shown
}
