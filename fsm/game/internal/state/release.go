package state

import (
	"cmp"
	"slices"

	"cairn/fsm"
	"cairn/fsm/game/rules"
	"cairn/fsm/partition"
)

// A clue's release is the moment at which a team got the clue. Points that fall with time and the criterion
// ByReleaseTime count from the release. It is recorded in the team's journal, at the latest with the clue's solve, so
// scoring evaluates no unlock condition. Package game decides when to record it; see rule_release.go.
//
// A release is an instant or AtStart, and never a duration, because staff may still correct the team's start or declare
// a pause. It is recorded in every hunt, because an edit may turn on the settings that need it. An organizer's unlock
// of the clue is a separate fact, so that the unlock can be backdated and undone.
//
// A clue is released at the played time of the action that unlocks it, but is solved at a counted time; see
// fsm/game/DESIGN.md. Unless the hunt ranks by claims, a team that was offline is thus timed until the server
// receives its solve, and is never faster than it would have been with a signal.

// AtStart is the release of a clue that a team has had from its start, wherever the start is moved.
const AtStart fsm.Time = 0

// Release says when a team got a clue through a gate or a purchase. At is Never if the team has not got the clue.
type Release struct {
	Clue uint32
	At   fsm.Time
}

// replacedRelease is the release that a solved clue had until a record of offline play corrected it.
type replacedRelease struct {
	Release
	until fsm.Time
}

func (t *Team) searchRelease(clue uint32) (int, bool) {
	return slices.BinarySearchFunc(t.releases, clue, func(r Release, n uint32) int { return cmp.Compare(r.Clue, n) })
}

func (t *Team) hasSolved(clue uint32) bool {
	i, played := t.Clues.Search(clue)
	return played && t.Clues.Rows[i].Solved
}

// SolveRelease returns the recorded release of a clue that t has solved.
func (t *Team) SolveRelease(clue uint32) fsm.Time {
	if i, found := t.searchRelease(clue); found {
		return t.releases[i].At
	}
	return AtStart // this usual case takes no memory
}

// RecordedRelease returns the release of a clue that t's journal states. It returns Never if the journal states no
// release, or if the clue is unsolved and the start has since been postponed past the release.
func (h *Ruleset) RecordedRelease(t *Team, clue uint32) fsm.Time {
	if h.hasSolve(t, clue) {
		return t.SolveRelease(clue)
	}
	if _, found := t.searchRelease(clue); !found && !t.hasSolved(clue) {
		return fsm.Never
	}

	// If the start was postponed past the release, the team's timers begin again, and it gets the clue anew.
	at := t.SolveRelease(clue)
	if at != AtStart && at < h.notBefore(t) {
		return fsm.Never
	}
	return at
}

// SetRelease stores a release.
func (t *Team) SetRelease(r Release) {
	i, found := t.searchRelease(r.Clue)
	if found {
		t.releases[i] = r
		return
	}
	t.AddWork(releaseMemory * (len(t.releases) - i) / BytesPerWork)
	t.releases = slices.Insert(partition.Grow(t.releases, 1), i, r)
}

// CorrectRelease is SetRelease for a record of time at. If the clue is solved, it also keeps the previous release,
// because a freeze may have to hide the correction's effect on the solve's points; see WithFrozenAwards.
func (t *Team) CorrectRelease(r Release, at fsm.Time) {
	if t.hasSolved(r.Clue) {
		rare := t.editRare()
		rare.replaced = append(rare.replaced, replacedRelease{Release{r.Clue, t.SolveRelease(r.Clue)}, at})
		t.Retained += 2 * releaseMemory
	}
	t.SetRelease(r)
}

// HasReleaseFrom reports whether a recorded release of t is at or after a time. If not, an action that was played at
// that time, and is received only now, has no release to correct.
func (t *Team) HasReleaseFrom(at fsm.Time) bool {
	return slices.ContainsFunc(t.releases, func(r Release) bool { return r.At >= at })
}

// Release returns when the team got a clue: as recorded, or else as Evaluate finds.
func (u *Unlocks) Release(clue uint32, now fsm.Time) fsm.Time {
	if at := u.H.RecordedRelease(u.T, clue); at != fsm.Never || u.H.hasSolve(u.T, clue) {
		return at
	}
	return u.Evaluate(clue, now)
}

// Evaluate returns the release that follows from a clue's gates (its past and current unlock rules), its purchase and
// the team's present state, without regard to a recorded release. It returns Never unless the team has the clue by now.
func (u *Unlocks) Evaluate(clue uint32, now fsm.Time) fsm.Time {
	at, g := u.firstOpenGate(uint16(clue), false)
	switch {
	case at > now:
		at = fsm.Never
	case at == max(u.start(g), u.T.Admitted(u.H)):
		// The gate was open as soon as the team could play, so the clue counts from when its condition began to hold.
		// If it counted from the team's registration, a team could get the answers from other teams and register
		// afterwards; and imported play, which precedes the registration, would take no time. A partition has no gates
		// from before its first team, so the rules themselves state when an edit released the clue.
		firstPlay := at
		at = u.opensFrom(g, AtStart)
		if edit := rules.ReleasedFor(g.Released, u.T.Division); edit <= firstPlay {
			at = max(at, edit)
		}
	}

	if purchase, bought := u.T.Purchases()[clue]; bought {
		at = min(at, purchase.At)
	}
	return at
}

// ShownUnlock returns the time that a team's view shows for the unlock of a clue. That is the recorded release, or an
// earlier unlock by staff or solve, but not before the team could play. Without a recorded release it is evaluated,
// which must be the result of Unlocks.At.
func (h *Ruleset) ShownUnlock(t *Team, p *Progress, evaluated fsm.Time) fsm.Time {
	released := h.RecordedRelease(t, p.Clue)
	if released == fsm.Never {
		return evaluated
	}
	return max(min(released, t.forcedAt(p.Clue), p.DoneAt(t)), h.firstPlay(t))
}

// forcedAt returns when an organizer unlocked a clue for t, or never.
func (t *Team) forcedAt(clue uint32) fsm.Time {
	if i, found := t.Clues.searchOverflow(clue); found && t.Clues.overflow[i].Forced {
		return t.Clues.overflow[i].ForcedAt
	}
	return fsm.Never
}

// timeToSolve returns the unpaused microseconds from a clue's release, or from an earlier unlock by staff, to
// p.SolvedAt. The caller rounds them to the hunt's precision. They are negative only for imported play that precedes
// the hunt's opening.
func (h *Ruleset) timeToSolve(t *Team, p *Progress, released fsm.Time) fsm.Time {
	from := min(released, t.forcedAt(p.Clue))
	if from > p.SolvedAt {
		from = p.AssumedRelease
	}

	// A clue counts from the team's start at the earliest. If staff have put that start after the solve, a time of 0
	// would be unearned. The clue then counts from its release. If the release is AtStart, the solve gets a time so
	// long that its points are lowest.
	us := h.exactSolveTime(t, p.SolvedAt)
	if p.Ranked && p.Grant == GrantPlay && p.SolvedAt < t.StartsAt {
		us = 2 * Micros(rules.MaxDuration)
	}
	if from != AtStart && from <= p.SolvedAt {
		us = min(us, h.Rules.Pauses.Between(from, p.SolvedAt))
	}
	return us
}

// releaseTime returns the microseconds that t's solve of a clue adds to ByReleaseTime.
func (h *Ruleset) releaseTime(t *Team, clue uint32) fsm.Time {
	p := t.Progress(clue)
	us := h.timeToSolve(t, &p, t.SolveRelease(clue))

	// Without a ReleaseGrace, imported play keeps its negative times; see solveTime.
	if grace := Micros(h.Rules.ReleaseGrace); grace != 0 {
		us = max(us-grace, 0)
	}
	return h.truncate(us)
}
