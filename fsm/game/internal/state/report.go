package state

import (
	"cmp"
	"time"

	"cairn/fsm"
	"cairn/fsm/game/view"
)

// ScanTeam adds a team to the organizers' overview of progress. It counts the team in the totals of s, and appends a
// sort key that puts the team that has been stuck longest first. With onlyNotBack, only a team that is NotBack gets a
// key, and the earliest deadline comes first.
func ScanTeam(s *view.ProgressScan, u *Unlocks, onlyNotBack bool, now fsm.Time) {
	clock := u.H.clock(u.T, now)
	notBack := u.NotBack(clock)

	for _, at := range [...]fsm.Time{u.H.notBefore(u.T), u.H.limitAt(u.T), u.H.Rules.EndsAt} {
		s.NextChange = view.Sooner(s.NextChange, at, now)
	}

	s.Totals.AddTeam(clock, notBack)
	switch {
	case u.T.Kind == view.Test:
		s.Test.AddTeam(clock, notBack)
	case u.T.Absent():
		s.Absent.AddTeam(clock, notBack)
	case u.Done(clock):
		s.Done++
	}

	switch {
	case !onlyNotBack:
		s.Keys = append(s.Keys, view.ProgressKey{Order: -int64(u.Stuck(clock, now)), Team: u.T.ID})
	case notBack:
		s.Keys = append(s.Keys, view.ProgressKey{Order: int64(cmp.Or(clock.Deadline, fsm.Never)), Team: u.T.ID})
	}
}

// NotBack reports whether the team has started and has yet to solve the finish clue. It is
// false for a test team, and in a hunt without a finish clue.
func (u *Unlocks) NotBack(k *view.Clock) bool {
	ranOut := k.State == view.ClockOver && u.H.Start(u.T) != fsm.Never
	started := k.Playing() || ranOut
	return started && !k.Finished && u.H.Rules.FinishClue != "" && u.T.Kind != view.Test
}

// Done reports whether the team's clock runs although it has nothing left to answer, as at the end of a quiz. It is
// false in a hunt with a finish clue.
func (u *Unlocks) Done(k *view.Clock) bool {
	playing := k.State == view.ClockRunning || k.State == view.ClockPaused
	if u.H.Rules.FinishClue != "" || !playing || u.T.Clues.Len() == 0 {
		return false
	}
	for i, n := range u.H.Numbers {
		p := u.H.EffectiveProgress(u.T, n)
		answered := p.Solved || p.Pending != 0 // a teacher may mark open answers only after the lesson
		if u.H.Rules.VerdictsAfterEnd {
			// The class sees how many have finished, so that must not depend on the marks.
			answered = u.H.Rules.Clues[i].Staff || u.H.hasAnswered(u.T, &p)
		}
		if u.H.DivisionHas(u.T, uint16(n)) && !answered && !p.Skipped && !Exhausted(&u.H.Rules.Clues[i], p) {
			return false
		}
	}
	return true
}

func (u *Unlocks) state(i int, p Progress, now fsm.Time) view.ClueState {
	switch {
	case p.Solved:
		return view.ClueSolved
	case p.Skipped:
		return view.ClueSkipped
	case p.Pending != 0:
		return view.CluePending
	case p.Spent != 0 && Exhausted(&u.H.Rules.Clues[i], p):
		return view.ClueSpent
	case u.H.Missed(u.H.Rules.Clues[i].ClosesAt, 0, now):
		return view.ClueClosed
	}
	return view.ClueOpen
}

// Stuck returns the unpaused time for which the team has made no progress. The time runs from when the team last got
// past a clue, or from when it first had one of its open clues if that is later. It is 0 unless the team can play a
// clue now.
func (u *Unlocks) Stuck(k *view.Clock, now fsm.Time) time.Duration {
	if !k.Playing() || k.Finished || u.T.Status == view.Disqualified {
		return 0
	}
	advanced := u.H.firstPlay(u.T)
	since := fsm.Never
	for p := range u.T.Clues.All() {
		if at := p.passedAt(u.T); at != fsm.Never {
			advanced = max(advanced, at)
		}
	}
	for i := 0; i < len(u.H.Numbers) && since > advanced; i++ {
		if u.state(i, u.H.EffectiveProgress(u.T, u.H.Numbers[i]), now) == view.ClueOpen {
			since = min(since, u.At(i))
		}
	}
	return Duration(u.H.Rules.Pauses.Between(max(since, advanced), now))
}

// ReportClue returns what organizers see of the team's progress on clue i of the rules.
func (u *Unlocks) ReportClue(i int, unlockedAt fsm.Time, playing bool, now fsm.Time) view.ClueProgress {
	rule := &u.H.Rules.Clues[i]
	p := u.H.EffectiveProgress(u.T, u.H.Numbers[i])
	c := view.ClueProgress{ID: rule.ID, State: u.state(i, p, now), UnlockedAt: unlockedAt, Attempts: p.Attempts}
	c.Excused = u.T.excusedAttempts(&p)
	c.Away = u.T.Away(rule, &p)
	if p.Arrival != 0 {
		c.ArrivedAt = u.T.PlayedTime(p.Arrival)
	}

	switch c.State {
	case view.ClueSolved:
		c.DoneAt = p.SolvedAt
		c.Guessed = p.Accepted.Len() > 0
	case view.ClueSkipped:
		c.DoneAt = p.SkippedAt
	case view.ClueSpent:
		c.DoneAt = u.T.PlayedTime(p.Spent)
		c.Exhausted = true
	case view.ClueOpen:
		c.Exhausted = Exhausted(rule, p)
		if playing {
			c.OpenFor = Duration(u.H.Rules.Pauses.Between(unlockedAt, now))
		}
	case view.CluePending, view.ClueClosed:
	}

	for j := range rule.Hints {
		if u.T.HasHint(p.Clue, rule.Hints[j].ID) {
			c.Hints++
		}
	}
	return c
}

// ZeroMarkedClues returns the numbers of the clues for which a judge has given t no points. In a test, that includes a
// rejected answer, because the pupil does not learn of the rejection, and cannot answer again.
func (h *Ruleset) ZeroMarkedClues(t *Team) map[uint32]bool {
	clues := map[uint32]bool{}
	for clue, withheld := range t.Withheld() {
		clues[clue] = withheld == view.WholeFraction
	}
	if !h.Rules.VerdictsAfterEnd {
		return clues
	}

	for i := range t.Items {
		if it := &t.Items[i]; it.Kind == view.KindPhoto && it.Outcome == view.ItemRejected {
			if p := t.Progress(it.Clue); !p.Solved && p.Pending == 0 {
				clues[it.Clue] = true
			}
		}
	}
	return clues
}
