package game

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"cairn/fsm"
	"cairn/fsm/game/internal/state"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

// sides returns the leaderboard rows that a comparison has before and after its change.
func (c Comparison) sides() (before, after []view.Row) {
	for _, team := range c.Teams {
		if team.Before.Excluded == "" {
			before = append(before, team.Before.Row)
		}
		if result := cmp.Or(team.After, &team.Before); result.Excluded == "" {
			after = append(after, result.Row)
		}
	}
	return before, after
}

// A comparison shares most of each team with the partition. It must change none of that, and predict the rows exactly.
func TestComparisonPredictsTheChange(t *testing.T) {
	differences := map[string]int{}
	for seed := range uint64(12) {
		h := newHistory(seed)
		for range 400 {
			now, op := h.next()
			installed := h.hunt(h.ref.ID, h.ref.Incarnation)
			patch, isPatch := op.(*PatchTeam)
			if installed == nil || !encode(op).ForTeam() || (!isPatch && !h.gen.one(15)) {
				applyAt(t, h.machine, now, op)
				continue
			}

			q := CompareResults{Version: installed.Version}
			if isPatch {
				patch.Key = "" // so that it is no retry
				q.Plans = []PreviewTeam{{Team: patch.Team, Commands: []PlannedCommand{Plan(patch)}}}
			} else {
				q.Rules = uncompressed(h.gen.rules())
				op = partition.InstallHunt(h.ref.ID, h.ref.Incarnation, q.Version+1, fsm.Layout{}, q.Rules)
			}

			// The change is applied to a second machine, so that the history keeps rules that fit its commands.
			now = max(now, h.LogTime()+1)
			changed := restored(t, h.machine)
			if applyAt(t, changed, now, op).Err != nil {
				continue
			}
			rowsOf := func(m *machine) []view.Row {
				r := m.At(now).of(h.ref.ID, h.ref.Incarnation)
				return must(r.ScanBoard(view.ScanBoard{Unlisted: true, Limit: view.MaxPage})).Rows
			}

			before, after := must(h.At(now).of(h.ref.ID, h.ref.Incarnation).CompareResults(q)).sides()
			if err := h.Check(); err != nil || !slices.Equal(before, rowsOf(h.machine)) {
				t.Fatalf("seed %d: the rows are %+v (%v), but were compared as %+v",
					seed, rowsOf(h.machine), err, before)
			}
			if !slices.Equal(after, rowsOf(changed)) {
				t.Fatalf("seed %d, %T:\n      got %+v\npredicted %+v", seed, op, rowsOf(changed), after)
			}
			if !slices.Equal(before, after) {
				differences[fmt.Sprintf("%T", op)]++
			}
		}
	}
	if min(differences["*game.PatchTeam"], differences["*partition.Command"]) < 20 {
		t.Errorf("too few changes had an effect: %v", differences)
	}
}

func TestComparisonReportsDroppedUnlocks(t *testing.T) {
	version := func(n uint64) *rules.Hunt {
		r := &rules.Hunt{State: rules.Open, Ranking: []rules.Criterion{rules.ByPoints}, Clues: []rules.Clue{{ID: "a"}}}
		r.StartsAt = fsm.Time(n) // the start is part of every gate
		return r
	}
	m := machineWithTeam(t, version(1))

	for n := uint64(1); n <= state.MaxRevisions+1; n++ {
		next := uncompressed(version(n + 1))
		if n >= state.MaxRevisions {
			compared := must(m.of("h", 1).CompareResults(CompareResults{Version: n, Rules: next}))
			if compared.DropsUnlocks != (n > state.MaxRevisions) {
				t.Errorf("at edit %d, DropsUnlocks is %v", n, compared.DropsUnlocks)
			}
		}
		applyAt(t, m, m.LogTime()+1, partition.InstallHunt("h", 1, n+1, fsm.Layout{}, next))
	}
}

// staffCommands says why each command that only staff or a node can send cannot alter results unseen.
var staffCommands = map[string]string{
	"it passes standings.CheckCommand":           "PatchTeam",
	"it adds recorded play":                      "ImportTeam RestoreTeam ImportVisits",
	"it leaves the teams alone that have played": "ShiftStart",
	"it concerns access or personal data":        "RotateToken ReplaceJoinCode Erase Expire HidePhoto Claim",
	"it concerns events that no longer count":    "ExpireVoided",
	"it is meant to change a result": `Adjust Undo Rejudge Decide DecideLate AcceptClaims ResetTeam
		DeleteTeam`,
	"it concerns prizes": `ClaimPrize AckWinners MarkWinner ReconcilePrize ResumePrize AwardPrize ForgetAddresses
		FencePrize RecordPrize`,
}

func TestEveryStaffCommandIsComparedOrExempt(t *testing.T) {
	var declared []string
	for _, names := range staffCommands {
		declared = append(declared, strings.Fields(names)...)
	}
	for _, kind := range allKinds(commands[:]) {
		if name := reflect.TypeOf(kind.new()).Elem().Name(); !kind.player && !slices.Contains(declared, name) {
			t.Errorf("pass %s to standings.CheckCommand unless it is exempt, and add it to staffCommands", name)
		}
	}
}
