package game

import (
	"slices"
	"time"

	"cairn/fsm"
	"cairn/fsm/game/internal/state"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
)

// Losses counts what teams would lose through a change, such as an edit of the hunt, apart from its effect on their
// leaderboard rows. It is part of the preview that an organizer sees before the change is made. Test teams are left
// out.
type Losses struct {
	Clues     int `cbor:"1,keyasint,omitempty"` // teams that lose a clue which they can answer now
	Division  int `cbor:"2,keyasint,omitempty"` // teams that are left in no division of the hunt
	Waiting   int `cbor:"3,keyasint,omitempty"` // teams with answers that wait for a judge, and become worthless
	Answers   int `cbor:"4,keyasint,omitempty"` // the number of those answers
	Solutions int `cbor:"5,keyasint,omitempty"` // teams that can read solutions, and for which the hunt reopens
}

// Add adds the counts of other teams.
func (l *Losses) Add(other Losses) {
	l.Clues += other.Clues
	l.Division += other.Division
	l.Waiting += other.Waiting
	l.Answers += other.Answers
	l.Solutions += other.Solutions
}

// teamSide is a team and its hunt, either before or after a change.
type teamSide struct {
	*hunt
	team    *state.Team
	unlocks state.Unlocks
	now     fsm.Time
}

func (h *hunt) sideOf(t *state.Team, now fsm.Time) *teamSide {
	return &teamSide{hunt: h, team: t, unlocks: state.Unlocks{H: &h.Ruleset, T: t}, now: now}
}

// lossesOf returns the Losses of one team. solutions is when teams see the solutions: on_close, on_finish or on_solve,
// or empty if no clue has a solution.
func lossesOf(before, after *teamSide, kept []keptClue, solutions string) (l Losses) {
	if losesClue(before, after, kept) {
		l.Clues = 1
	}
	if after.LacksDivision(after.team) && !before.LacksDivision(before.team) {
		l.Division = 1
	}
	if solutions != "" && reopensSolutions(before, after, solutions) {
		l.Solutions = 1
	}

	for i := range before.team.Items {
		it := &before.team.Items[i]
		waits := it.Kind == view.KindPhoto && !it.Counted && before.team.ItemState(it) == view.ItemOpen
		if !waits {
			continue
		}
		was, is := before.ifAccepted(it), after.ifAccepted(it)
		losesPoints := was.Award > 0 && is.Award <= 0 && !after.hasBonuses(it.Clue)
		if (was.Ranked && !is.Ranked) || losesPoints {
			l.Waiting = 1
			l.Answers++
		}
	}
	return l
}

// closingWindow is how far in the past a new end of the hunt may lie, and still mean "end now". The organizer needs
// some time to enter it.
const closingWindow = 60 * time.Second

// losesClue reports whether there is a clue that a team can answer before a change, but not afterwards. A clue that the
// change deletes or closes is no loss, because that is what the organizer has asked for. The same holds for all clues
// if the change ends the hunt now.
func losesClue(before, after *teamSide, kept []keptClue) bool {
	now := before.now
	endsNow := after.Rules.Ended(now) && !after.Rules.Ended(now-state.Micros(closingWindow))
	// As with ShiftStart, a team that has yet to play only gets its clues later.
	startsLater := !before.team.Retention.Played && after.team.StartsAt > max(before.team.StartsAt, now)
	if !before.Playing(before.team, now) || (endsNow && after.Rules.Over(now)) || startsLater {
		return false
	}

	playsOn := after.Playing(after.team, now)
	touched := after.NewClueSet()
	touched.AddTouched(before.team)
	touched.AddTouched(after.team)

	checked := -1 // the last kind of which an untouched clue was checked
	for _, c := range kept {
		if !touched.Has(c.number) {
			if c.kind == checked {
				continue
			}
			checked = c.kind
		}

		state.CountSteps(1)
		if !before.isOpen(c.before) || (playsOn && after.isOpen(c.after)) {
			continue
		}
		// An earlier start can make a void solve count.
		if !after.hasClosed(c.after) && !after.progress(c.after).Solved {
			return true
		}
	}
	return false
}

// keptClue is a clue that a hunt has both before and after a change.
type keptClue struct {
	number        uint32
	before, after int // its positions in the rules
	kind          int // equal only for clues that are of one state.Ruleset.ClueKind on each side
}

// keptClues returns the clues that a change does not delete, in their old order.
func keptClues(before, after *hunt) []keptClue {
	kept := make([]keptClue, 0, len(before.Numbers))
	for i, n := range before.Numbers {
		if j, exists := after.Index[before.ClueID(n)]; exists {
			kind := before.ClueKind(i)*rules.MaxClues + after.ClueKind(j)
			kept = append(kept, keptClue{number: n, before: i, after: j, kind: kind})
		}
	}
	return kept
}

func (s *teamSide) progress(i int) state.Progress { return s.EffectiveProgress(s.team, s.Numbers[i]) }

func (s *teamSide) hasClosed(i int) bool { return s.Missed(s.Rules.Clues[i].ClosesAt, 0, s.now) }

// hasBonuses reports whether the first solves of a clue earn a bonus, which Progress.Award does not include.
func (s *teamSide) hasBonuses(clue uint32) bool {
	i, exists := s.Index[s.ClueID(clue)]
	return exists && s.Rules.Clues[i].Bonuses > 0
}

// isOpen reports whether clue i of the rules takes the team's answers, provided that the team is playing.
func (s *teamSide) isOpen(i int) bool {
	return s.unlocks.At(i) <= s.now && !s.hasClosed(i) && !s.isDone(i)
}

// isDone reports whether the team's own play has ended its work on clue i of the rules.
func (s *teamSide) isDone(i int) bool {
	p := s.progress(i)
	return p.Solved || p.Skipped || state.Exhausted(&s.Rules.Clues[i], p) || s.FinishedPlay(s.team)
}

// reopensSolutions reports whether a change gives a team clues back although it could already read solutions. For
// example, a closed hunt shows its solutions, and the change opens it again.
//
// It does not matter whether the team could answer at once. A hunt forgets that it was closed, so an organizer could
// otherwise reopen it without a warning in two steps: through a draft, a pause or an end in the past. The first step
// must therefore be confirmed.
func reopensSolutions(before, after *teamSide, solutions string) bool {
	closed := before.showsAllSolutions()
	if after.showsAllSolutions() || (!closed && solutions == "on_close") {
		return false
	}

	// Before the closing, a team reads the solutions of the clues that it is done with. It can get such a clue back,
	// for example through more attempts or another finish.
	var regained []state.Progress
	*before.UnlockSteps += 2 * len(before.Numbers) // the page's work
	for i := range before.Rules.Clues {
		j, kept := after.Index[before.Rules.Clues[i].ID]
		if (closed || (kept && before.isDone(i) && !after.isDone(j))) && before.unlocks.At(i) <= before.now {
			regained = append(regained, before.progress(i))
		}
	}
	if closed || len(regained) == 0 {
		return len(regained) > 0
	}
	shownAtOnce := func(p state.Progress) bool { return solutions == "on_solve" && (p.Solved || p.Spent != 0) }
	return slices.ContainsFunc(regained, shownAtOnce) ||
		viewTeam(before.hunt, before.team, nil, before.now, before.now).Complete
}

// showsAllSolutions reports whether the hunt is closed, or is a test that has reached its end.
func (s *teamSide) showsAllSolutions() bool {
	return s.Rules.State == rules.Closed || s.TestEnded(s.now)
}

// ifAccepted returns the progress that the team would have at an item's clue if a judge accepted the item now, with the
// points of that solve. It changes nothing, and returns zero for a test team.
func (s *teamSide) ifAccepted(it *state.Item) state.Progress {
	if s.team.Kind == view.Test {
		return state.Progress{}
	}
	rec := recordAt(s.team, it.Seq)
	solve := find[*submitted](rec).solve(it.Clue, rec.at, s.now)
	p := solve.apply(s.team.Progress(it.Clue), s.now)
	s.ScoreSolve(s.team, &p, s.unlocks.Release(it.Clue, s.now))
	return p
}
