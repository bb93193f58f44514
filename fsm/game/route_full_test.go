//go:build full

package game

import (
	"slices"
	"testing"

	"pgregory.net/rapid"

	"cairn/fsm"
	"cairn/fsm/game/internal/state"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
	"cairn/fsm/wire"
)

// TestSpreadOrderSurvivesEdits adds, removes and reorders stations. Two stations that a team
// had in some order must never swap.
func TestSpreadOrderSurvivesEdits(t *testing.T) {
	const teams = 4
	rapid.Check(t, func(r *rapid.T) {
		m := spreadHunt(t, rapid.IntRange(0, 8).Draw(r, "stations"), teams, rapid.Bool().Draw(r, "numbered"))
		precedes := map[[3]any]bool{}
		for version := range uint64(5) {
			for team, order := range routes(r, restored(t, m), teams) {
				for i, first := range order {
					for _, second := range order[i+1:] {
						if precedes[[3]any{team, first, second}] = true; precedes[[3]any{team, second, first}] {
							r.Fatalf("team %d: %s and %s were swapped in %v", team, first, second, order)
						}
					}
				}
			}
			stations := rapid.SliceOfDistinct(rapid.IntRange(0, 12), rapid.ID).Draw(r, "edit")
			applyAt(t, m, epoch+fsm.Time(version),
				partition.InstallHunt("h", 1, 3+version, fsm.Layout{}, spreadRules(stations...).Encode()))
		}
	})
}

// TestUnlocksAreKept checks the guarantee without the model: in random histories, a clue that a
// read showed is shown by every later read, and no submission finds it locked. Exempt are the
// organizer's corrections of the team, divisions, and taking the hunt back to before its start.
func TestUnlocksAreKept(t *testing.T) {
	checked := 0
	for seed := range uint64(20) {
		gen, m := newGenerator(seeded(seed), 1, 3, 400, 1_000), newMachine()
		shown := map[fsm.TeamID][]view.UnlockedClue{}
		for range 600 {
			now, op := gen.next()
			if c, ok := op.(*partition.Command); ok && c.Kind == partition.KindInstallHunt {
				compiled, _ := rules.Decode(installedRules(c))
				compiled.State = rules.Open
				compiled.StartsAt = min(compiled.StartsAt, m.LogTime())
				compiled.Clock.TeamStart = false
				compiled.Divisions = nil
				c.Body = wire.Marshal(partition.Installation{Rules: compiled.Encode()})
			}
			got, e := applyAt(t, m, now, op), op.Header()
			switch c := op.(type) {
			case *Undo, *PatchTeam, *ShiftStart:
				delete(shown, e.Team)
			case *Adjust:
				if c.Kind == view.AdjustUnsolve || (c.Kind == view.AdjustSolve && c.At != 0) {
					delete(shown, e.Team)
				}
			case *Submit:
				if got.Err != nil && got.Err.Kind == fsm.ClueLocked && lists(shown[e.Team], c.Clue) &&
					hasClue(m, e, c.Clue) {
					t.Fatalf("seed %d: %s was shown to %s, but is locked", seed, c.Clue, e.Team)
				}
			}
			in, _ := m.Installed(gen.hunts[0])
			for _, id := range []fsm.TeamID{"team-0", "team-1", "team-2"} {
				team, err := m.Team(gen.hunts[0], in.Incarnation, id)
				if err != nil {
					delete(shown, id)
					continue
				}
				for _, c := range shown[id] {
					checked++
					if !lists(team.Clues, c.ID) && hasClue(m, &partition.Envelope{
						Hunt: gen.hunts[0], Incarnation: in.Incarnation,
					}, c.ID) {
						t.Fatalf("seed %d: %T locked %s for %s", seed, op, c.ID, id)
					}
				}
				shown[id] = append(shown[id], slices.DeleteFunc(team.Clues, func(c view.UnlockedClue) bool {
					return lists(shown[id], c.ID)
				})...)
			}
		}
	}
	if checked < 10_000 {
		t.Errorf("only %d clues were checked", checked)
	}
}

func lists(clues []view.UnlockedClue, id fsm.ClueID) bool {
	return slices.ContainsFunc(clues, func(c view.UnlockedClue) bool { return c.ID == id })
}

func hasClue(m *machine, e *partition.Envelope, id fsm.ClueID) bool {
	_, ok := m.hunt(e.Hunt, e.Incarnation).Index[id]
	return ok
}

// TestRevisionsAreBounded edits a hunt more often, and more widely, than it retains.
func TestRevisionsAreBounded(t *testing.T) {
	for _, c := range []struct{ edits, conds int }{{state.MaxRevisions + 5, 1}, {12, 20_000}} {
		m, compiled := populated(t, 1, 0), tenClues()
		for n := range c.edits {
			compiled.Clues[0].Unlock = rules.Cond{
				Op: rules.Any, Of: slices.Repeat([]rules.Cond{{Op: rules.AtTime, At: 2*epoch + fsm.Time(n)}}, c.conds),
			}
			applyAt(t, m, epoch+fsm.Time(n),
				partition.InstallHunt("h", 1, uint64(n+2), fsm.Layout{}, compiled.Encode()))
		}
		h := restored(t, m).hunt("h", 1)
		n := len(h.Durable.Revisions)
		if n == 0 || n >= c.edits || n > state.MaxRevisions || len(h.State()) > state.MaxRevisionBytes+1_000 {
			t.Errorf("%+v: %d revisions in %d bytes", c, n, len(h.State()))
		}
	}
}
