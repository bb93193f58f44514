package state

import (
	"cmp"
	"slices"

	"cairn/fsm"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
)

// Teams are ordered by their rank keys, the least first. A key has the team's placing, and then a value for each
// criterion of the hunt's ranking, such as points or elapsed time. Only ranked solves count, which excludes, for
// example, a solve after the hunt's end.

// Standing is a team's position on the leaderboards; it is zero unless the team has a row.
type Standing struct {
	HasRow   bool
	Listed   bool
	Place    view.Place
	Division string
}

// Standing returns the position under which t is indexed. It does not depend on the current time: play is taken to have
// ended only once the hunt is closed.
func (h *Ruleset) Standing(t *Team) Standing { return h.StandingIf(t, h.Rules.State == rules.Closed) }

// StandingIf returns t's position before the end of play or, if ended is set, after the end, when a team that lacks a
// required finish loses its rank. The team is Listed if it has a ranked solve or a nonzero score.
func (h *Ruleset) StandingIf(t *Team, ended bool) Standing {
	if !t.HasRow() {
		return Standing{}
	}
	listed := t.Solves > 0 || t.Score != 0
	return Standing{true, listed, view.Place{Key: h.rankKey(t, ended), Team: t.ID}, t.Division}
}

// EndedBy reports whether play no longer counts at a time, because the hunt is closed or the grace period after its end
// is over.
func (h *Ruleset) EndedBy(at fsm.Time) bool {
	graceOver := h.Rules.State != rules.Draft && h.Scoring.GraceEnds != 0 && h.Scoring.GraceEnds <= at
	return h.ClosedBy(at) || graceOver
}

// placing returns the class of t, which precedes all criteria in its rank key. Guests, and teams that are over time or
// have not finished, thus follow the ranked teams.
func (h *Ruleset) placing(t *Team, ended bool) view.Placing {
	switch latest := h.Rules.Clock.LateMax; {
	case t.Kind == view.Guest:
		return view.GuestPlacing
	case ended && h.Rules.FinishRequired && !h.finishRanks(t):
		return view.NotFinished
	case latest != 0 && h.lateness(t, &t.Clues) > Micros(latest):
		return view.OverTime
	}
	return view.Ranked
}

func (h *Ruleset) rankKey(t *Team, ended bool) (key view.RankKey) {
	key[0] = int64(h.placing(t, ended))
	for i, by := range h.Rules.Ranking {
		key[1+i] = h.rankValue(t, by)
	}
	return key
}

// rankValue returns the value of t that a criterion compares; less is better. It is Never if t lacks the criterion's
// time, as a team that has not finished lacks an elapsed time. No credit gives a team a time that it lacks.
func (h *Ruleset) rankValue(t *Team, by rules.Criterion) int64 {
	penalty := h.penaltyInAllTimes(t)
	switch {
	case by == rules.ByPoints:
		return -h.Score(t)
	case by == rules.BySolves:
		return -int64(t.Solves)
	case by == rules.ByFinish && h.finishRanks(t):
		return int64(h.truncate(h.finishTime(&t.Clues)-h.Rules.StartsAt) + penalty)
	case by == rules.ByElapsed && h.finishRanks(t):
		return int64(h.elapsed(t))
	case by == rules.ByLastSolve && h.hasTime(t, t.lastTimed):
		return int64(h.sinceStart(t, t.lastTimed) + penalty)
	case by == rules.ByLastScore && h.hasTime(t, t.lastScore):
		return int64(h.sinceStart(t, t.lastScore) + penalty)
	case by == rules.BySolveTime && h.hasAllTimes(t):
		return int64(t.solveTime + t.penalty)
	case by == rules.ByReleaseTime && h.hasAllTimes(t):
		return int64(t.releaseTime + penalty)
	}
	return int64(fsm.Never)
}

// penaltyInAllTimes returns the microseconds that every time of t's rank key includes. A penalty counts whenever the
// team got it, also after its last solve: the price of a hint does not depend on whether the hint has helped.
func (h *Ruleset) penaltyInAllTimes(t *Team) fsm.Time {
	if !h.Rules.PenaltiesInAllTimes {
		return 0
	}
	return t.penalty
}

// hasAllTimes reports whether t has a sum of solve times. It has no sum if staff have put its start after any of its
// play, because that play would take no time.
func (h *Ruleset) hasAllTimes(t *Team) bool {
	precedesStart := func(solve ProgressRow) bool {
		played := solve.Ranked && solve.Grant == GrantPlay
		return played && solve.SolvedAt < t.StartsAt && h.BreaksTies(uint32(solve.Clue))
	}
	return h.hasTime(t, t.lastTimed) && (t.StartsAt == 0 || !slices.ContainsFunc(t.Clues.Rows, precedesStart))
}

// sinceStart returns the microseconds of unpaused time from t's start to a time, truncated to the hunt's precision. The
// result is negative for imported play that precedes the start. A team without a clock or a start of its own is timed
// from the hunt's start, so that registering late gains nothing.
func (h *Ruleset) sinceStart(t *Team, at fsm.Time) fsm.Time {
	return h.truncate(h.exactSinceStart(t, at))
}

func (h *Ruleset) exactSinceStart(t *Team, at fsm.Time) fsm.Time {
	start := h.timedStart(t)
	if h.sharesStart(t) {
		start = cmp.Or(h.Rules.StartsAt, h.Rules.Opened)
	}
	if at < start {
		return at - start
	}
	return h.Rules.Pauses.Between(start, at)
}

func (h *Ruleset) sharesStart(t *Team) bool {
	return t.StartsAt == 0 && !h.Rules.Clock.TeamStart && h.timeLimit(t) == 0
}

// solveTime returns what a solve at the given time adds to BySolveTime, which is the time since t's start. A solve that
// staff granted before the start adds nothing. A hunt without a scheduled start is the exception: its teams may be
// timed from its opening, which follows all imported play. Those times stay negative, so that they keep the order of
// the teams.
func (h *Ruleset) solveTime(t *Team, at fsm.Time) fsm.Time {
	return h.truncate(h.exactSolveTime(t, at))
}

func (h *Ruleset) exactSolveTime(t *Team, at fsm.Time) fsm.Time {
	us := h.exactSinceStart(t, at)
	if h.Rules.StartsAt == 0 && h.sharesStart(t) {
		return us
	}
	return max(us, 0)
}

// truncate rounds microseconds down to the hunt's precision.
func (h *Ruleset) truncate(us fsm.Time) fsm.Time {
	unit := Micros(h.Rules.TimePrecision)
	if unit == 0 {
		return us
	}
	return us - (us%unit+unit)%unit
}

// finishedAt returns the time of the team's ranked solve of the finish clue, or 0.
func (h *Ruleset) finishedAt(t *Team) fsm.Time {
	if h.finishRanks(t) {
		return h.finishTime(&t.Clues)
	}
	return 0
}

// NewRow returns the leaderboard row of a team with the given rank key.
func NewRow(h *Ruleset, t *Team, place view.Place) view.Row {
	row := view.Row{
		Place:         place,
		Name:          t.Name,
		Division:      t.Division,
		Categories:    h.Rules.DeclaredCategories(t.Categories()),
		Score:         h.Score(t),
		Solves:        t.Solves,
		FinishedAt:    h.finishedAt(t),
		LastSolve:     t.lastSolve,
		Elapsed:       Duration(h.elapsed(t)),
		ClaimedSolves: t.claimedSolves(),
		ZeroMarks:     t.zeroMarks(),
	}

	// A team whose only solves break no tie ranks last by solve time, so it must not be shown with a time of 0.
	row.RanksSolveTime = h.ranksSolveTime && (t.Solves == 0 || h.hasAllTimes(t))
	row.Penalty = Duration(h.penaltyInAllTimes(t))

	for i, by := range h.Rules.Ranking {
		switch us := fsm.Time(place.Key[1+i]); {
		case us == fsm.Never:
		case by == rules.ByLastScore:
			row.ToLastScore = Duration(us)
		case by == rules.ByLastSolve:
			row.ToLastSolve = Duration(us)
		case by == rules.BySolveTime:
			row.SolveTime = Duration(us)
		case by == rules.ByReleaseTime:
			row.ReleaseTime = Duration(us)
			row.HasReleaseTime = true
		}
	}
	return row
}
