package game

import (
	"maps"
	"slices"
	"time"

	"cairn/fsm"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
)

// The model of scores. It values every solve again whenever it is asked.

// modelAccount is what a team's score depends on, apart from the rules.
type modelAccount struct {
	solved  map[fsm.ClueID]*modelSolve
	charges []view.HintResult // of hints and skips
	points  int64             // adjusted
	time    time.Duration
}

func (t *modelTeam) account() modelAccount {
	a := modelAccount{
		maps.Clone(t.solved), slices.Concat(t.hints, t.bonuses), t.sum(view.AdjustPoints, ""),
		time.Duration(t.sum(view.AdjustTime, "")),
	}
	for clue, skip := range t.skips {
		a.charges = append(a.charges, view.HintResult{Clue: clue, At: skip.at, Cost: skip.Cost, Penalty: skip.Penalty})
	}
	a.charges = slices.DeleteFunc(a.charges, t.refunded)
	return a
}

// within reports whether an event of t lies within the schedule of r.
func (t *modelTeam) within(r *rules.Hunt, claimed, at fsm.Time) bool {
	started := at >= r.Starts || t.StartsAt != 0 && at >= t.StartsAt
	return started && (&modelHunt{rules: r}).meets(r.Ends, claimed, at)
}

func (t *modelTeam) valuedSolve(id fsm.ClueID, s modelSolve, v modelVersion) *modelSolve {
	if s.Ranked = !s.practice && (s.by != 0 || t.within(v.Hunt, s.claimed, s.At)); s.Ranked {
		s.Points = v.points[id]
	}
	return &s
}

// valued returns the account under one version, without the charges that do not count.
func (t *modelTeam) valued(a modelAccount, v modelVersion) modelAccount {
	solved := map[fsm.ClueID]*modelSolve{}
	for id, s := range a.solved {
		solved[id] = t.valuedSolve(id, *s, v)
	}
	a.solved = solved
	a.charges = slices.DeleteFunc(slices.Clone(a.charges), func(c view.HintResult) bool {
		return !t.within(v.Hunt, 0, c.At)
	})
	return a
}

func (h *modelHunt) current() modelVersion { return h.versions[len(h.versions)-1] }

// now returns the team's account under the installed rules.
func (t *modelTeam) now() modelAccount { return t.valued(t.account(), t.hunt.current()) }

func (a modelAccount) score() int64 {
	for _, s := range a.solved {
		a.points += s.Points
	}
	for _, c := range a.charges {
		a.points -= c.Cost
	}
	return a.points
}

func (a modelAccount) penalty() time.Duration {
	for _, c := range a.charges {
		a.time += c.Penalty
	}
	return a.time
}

func (a modelAccount) changedAt() (at fsm.Time) {
	for _, s := range a.solved {
		if s.Ranked {
			at = max(at, s.At)
		}
	}
	for _, c := range a.charges {
		if c.Cost != 0 || c.Penalty != 0 {
			at = max(at, c.At)
		}
	}
	return at
}

// pointsAfter returns the points of every clue that has existed, once rules are installed.
func (h *modelHunt) pointsAfter(compiled *rules.Hunt) map[fsm.ClueID]int64 {
	points := map[fsm.ClueID]int64{}
	if h.rules != nil {
		maps.Copy(points, h.current().points)
		for _, c := range h.rules.Clues {
			points[c.ID] = c.Points - c.MaxDecay
		}
	}
	for _, c := range compiled.Clues {
		points[c.ID] = c.Points
	}
	return points
}

// timeline values the team's entries under the installed rules.
func (h *modelHunt) timeline(t *modelTeam) []view.Entry {
	entries := slices.Clone(t.timeline)
	var score, late int64
	var penalty time.Duration
	for i := range entries {
		e, a := &entries[i], t.valued(t.accounts[i], h.current())
		nowLate := h.late(t, a.score(), a.solved)
		e.Score, e.LatePoints, e.Penalty = a.score()-nowLate, nowLate-late, a.penalty()-penalty
		e.Points, score, late, penalty = e.Score-score, e.Score, nowLate, a.penalty()
	}
	return entries
}

func (h *modelHunt) stats() view.Stats {
	competing := slices.DeleteFunc(h.sorted(), func(t *modelTeam) bool {
		return t.Kind != view.Normal || t.Status != view.Active
	})
	s := view.Stats{Registered: len(h.teams), Teams: len(competing)}
	var ids []fsm.ClueID
	for _, c := range h.rules.Clues {
		ids = append(ids, c.ID)
	}
	for _, id := range h.seen {
		if !slices.Contains(ids, id) {
			ids = append(ids, id)
		}
	}
	for _, id := range ids {
		c := view.ClueStats{ID: id}
		for _, t := range competing {
			c.Attempts += int(t.attempts(id))
			if solve := t.solve(id); solve != nil {
				c.Solved++
				if solve.Ranked {
					c.Ranked++
				}
				if solve.Ranked && (c.FirstTeam == "" || solve.At < c.FirstSolve) {
					c.FirstSolve, c.FirstTeam = solve.At, t.ID
				}
			}
		}
		present := slices.ContainsFunc(h.rules.Clues, func(r rules.Clue) bool { return r.ID == id })
		if present || c.Solved > 0 || c.Attempts > 0 {
			s.Clues = append(s.Clues, c)
		}
	}
	for _, t := range competing {
		for _, sub := range t.subs {
			s.Submissions[sub.Verdict]++
		}
	}
	return s
}
