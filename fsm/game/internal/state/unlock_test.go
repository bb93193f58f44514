package state

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"cairn/fsm"
	"cairn/fsm/game/rules"
)

// TestUnlocksMatchRelaxation compares Unlocks with a naive algorithm. The rules are full of cycles and shared
// conditions, and have been edited and paused.
func TestUnlocksMatchRelaxation(t *testing.T) {
	throughAnchor := 0
	for seed := range uint64(3_000) {
		r := randomRules{rand.New(rand.NewPCG(seed, 0))}
		h := r.ruleset()
		team := r.team()
		steps := 0
		h.UnlockSteps = &steps

		u := &Unlocks{H: h, T: team, CurrentOnly: r.IntN(4) == 0}
		got := make([]fsm.Time, randomClues)
		for _, clue := range r.Perm(randomClues) {
			got[clue] = u.earliest(uint16(clue))
		}

		// The gates of an anchor are evaluated once more by settle.
		if limit := 2 * h.Gates.Cost.StepsFor(team); steps > limit {
			t.Fatalf("seed %d: %d steps, but the cost allows %d", seed, steps, limit)
		}
		want, passes := relax(&Unlocks{H: h, T: team, CurrentOnly: u.CurrentOnly})
		if !slices.Equal(got, want) {
			t.Fatalf("seed %d: the clues unlock at %d, want %d", seed, got, want)
		}
		if passes > 2 {
			throughAnchor++
		}
	}
	if throughAnchor < 500 {
		t.Errorf("only %d hunts unlock a clue through a later one", throughAnchor)
	}
}

// relax evaluates all gates again and again, until no clue unlocks earlier. It uses neither the graph nor the index
// of the pauses.
func relax(u *Unlocks) (times []fsm.Time, passes int) {
	times = slices.Repeat([]fsm.Time{fsm.Never}, randomClues)
	for changed := true; changed; passes++ {
		changed = false
		for clue := range uint16(randomClues) {
			at := max(u.T.doneAt(uint32(clue)), u.H.firstPlay(u.T))
			var from fsm.Time
			for _, g := range u.gates(clue) {
				opens := max(holdsGiven(u, &g.Cond, g, times), u.start(g), u.T.Admitted(u.H), from)
				if g.route != nil {
					opens = max(opens, g.route.releaseTimes(u)[g.stop])
				}
				if !g.Priced && opens <= g.revision.Until {
					at = min(at, opens)
					break
				}
				from = g.revision.Until
			}

			changed = changed || at < times[clue]
			times[clue] = min(times[clue], at)
		}
	}
	return times, passes
}

func holdsGiven(u *Unlocks, cond *rules.Cond, g *gateRef, unlocked []fsm.Time) fsm.Time {
	pauses := u.H.Rules.Pauses[:g.Pauses]
	switch cond.Op {
	case rules.Solved:
		return u.T.doneAt(uint32(cond.Clue))
	case rules.SinceStart:
		return u.T.Timer(pauses, u.start(g), cond.Delay)
	case rules.SinceUnlock:
		return u.T.Timer(pauses, unlocked[cond.Clue], cond.Delay)
	case rules.MinScore:
		return u.scored(&g.revision.Scoring, int64(cond.K))
	}

	times := []fsm.Time{0, fsm.Never}
	for i := range cond.Of {
		times = append(times, holdsGiven(u, &cond.Of[i], g, unlocked))
	}
	slices.Sort(times)
	return times[cond.Required()]
}

const randomClues = 8

// randomRules draws times from a small range, so that many are equal.
type randomRules struct{ *rand.Rand }

func (r randomRules) time(limit int) fsm.Time { return fsm.Time(1 + r.IntN(limit)) }

func (r randomRules) ruleset() *Ruleset {
	h := &Ruleset{Number: map[fsm.ClueID]uint32{}}
	for n := range uint32(randomClues) {
		id := fsm.ClueID(fmt.Sprint("c", n))
		h.Number[id] = n
		h.Durable.Dict = append(h.Durable.Dict, id)
	}

	var current *revision
	var pauses fsm.Pauses
	var now fsm.Time
	for range 1 + r.IntN(3) {
		now += r.time(15)
		if pauses = pauses.End(now); r.IntN(4) == 0 {
			pauses = pauses.Begin(now)
		}
		h.Rules = r.version(h.Durable.Dict, pauses)
		h.IndexRules()

		next := h.CompileGates()
		if current != nil {
			h.Durable.Revisions = append(h.Durable.Revisions, current.ReplacedBy(next, false, now))
		}
		current = next
	}
	h.Gates = h.IndexGates(h.Durable.Revisions, current)
	return h
}

func (r randomRules) version(ids []fsm.ClueID, pauses fsm.Pauses) *rules.Hunt {
	version := &rules.Hunt{
		HuntSettings: rules.HuntSettings{StartsAt: r.time(3)},
		Pauses:       pauses,
		Routes:       []rules.Route{{Round: "route", Open: 1, Spread: r.IntN(2) == 0}},
	}
	round := r.cond(2)
	for _, id := range ids {
		clue := rules.Clue{ID: id, ClueSettings: rules.ClueSettings{Points: r.Int64N(3)}, Unlock: r.cond(2)}
		switch r.IntN(8) {
		case 0:
			clue.KeyCost = 1
		case 1, 2:
			clue.Round = "route"
		case 3, 4, 5:
			clue.Unlock = rules.Cond{Op: rules.All, Of: []rules.Cond{round, clue.Unlock}}
		}
		version.Clues = append(version.Clues, clue)
	}
	return version
}

func (r randomRules) cond(depth int) rules.Cond {
	if depth == 0 || r.IntN(2) == 0 {
		op := []rules.CondOp{rules.Solved, rules.SinceStart, rules.MinScore, rules.SinceUnlock}[min(r.IntN(8), 3)]
		return rules.Cond{Op: op, Clue: uint16(r.IntN(randomClues)), K: 1, Delay: Duration(r.time(4))}
	}

	cond := rules.Cond{Op: []rules.CondOp{rules.All, rules.Any, rules.AtLeast}[r.IntN(3)]}
	for range r.IntN(5) {
		cond.Of = append(cond.Of, r.cond(depth-1))
	}
	cond.K = r.IntN(len(cond.Of) + 1)
	return cond
}

func (r randomRules) team() *Team {
	t := &Team{ID: "owls", Created: r.time(10)}
	for range r.IntN(3) {
		t.Clues.Set(Progress{Clue: r.Uint32N(randomClues), Solved: true, SolvedAt: r.time(40)})
	}
	for range r.IntN(3) {
		t.FastForward(r.time(30), 2*time.Microsecond)
	}
	return t
}
