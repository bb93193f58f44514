package game

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
	"time"

	"cairn/fsm"
	"cairn/fsm/game/internal/state"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

func pageOf(m *machine, team int, clue fsm.ClueID) view.PageState {
	r := NewReader(m.Machine, fsm.HuntRef{ID: "h", Incarnation: 1})
	s, _ := r.GetPageState(view.GetPageState{Team: benchTeam(team), Clue: clue})
	return s
}

// nextPage returns a write that follows the current state.
func nextPage(m *machine, team int, clue fsm.ClueID, data string) *SetPageState {
	version := pageOf(m, team, clue).Version
	cmd := &SetPageState{Clue: clue, IfVersion: version, Data: []byte(data)}
	cmd.Envelope = to(benchTeam(team), fmt.Sprint("after ", version))
	cmd.Generation = 1
	return cmd
}

func (tr *trail) reject(op operation, want fsm.Kind) {
	tr.t.Helper()
	if err := applyAt(tr.t, tr.machine, tr.now, op).Err; err == nil || err.Kind != want {
		tr.t.Fatalf("%T: %v, want %v", op, err, want)
	}
}

func TestPageStateIsComparedAndSet(t *testing.T) {
	tr := newTrail(t, 0)
	tr.visit(0, 0)
	first := nextPage(tr.machine, 0, "clue-0", "first")
	rival := *first
	rival.Key = "rival"
	tr.do(first)
	tr.reject(&rival, fsm.Conflict)
	size := tr.Size()
	frozen := tr.Freeze()
	hash := frozen.Hash()
	for range partition.MaxCellWrites {
		tr.do(first) // a retry
		tr.do(nextPage(tr.machine, 0, "clue-0", "later"))
	}
	tr.reject(first, fsm.Conflict)
	if tr.Size() != size || frozen.Hash() != hash {
		t.Errorf("overwriting has changed a snapshot, or the size from %v to %v", size, tr.Size())
	}
	if got := pageOf(restored(t, tr.machine), 0, "clue-0"); string(got.Data) != "later" {
		t.Errorf("the restored state is %q", got.Data)
	}
	delayed := nextPage(tr.machine, 0, "clue-0", "delayed")
	tr.do(&ResetTeam{Envelope: to(benchTeam(0), "reset")})
	for range 2 * partition.MaxCellWrites {
		tr.reject(delayed, fsm.Conflict)
		tr.do(nextPage(tr.machine, 0, "clue-0", "again"))
	}
}

func TestPageStateLimits(t *testing.T) {
	tr := newTrail(t, 0)
	tr.visit(0, 0)
	full := strings.Repeat("x", MaxPageState)
	tr.reject(nextPage(tr.machine, 0, "clue-0", full+"x"), fsm.TooLarge)
	tr.reject(nextPage(tr.machine, 0, "unknown", "1"), fsm.ClueLocked)
	for _, clue := range tenClues().Clues[:7] {
		tr.do(nextPage(tr.machine, 0, clue.ID, full))
	}
	tr.reject(nextPage(tr.machine, 0, "clue-7", full), fsm.TooLarge)
	tr.install(100 << 10)
	tr.reject(nextPage(tr.machine, 0, "clue-7", "1"), fsm.BudgetExceeded)
	tr.do(nextPage(tr.machine, 0, "clue-0", "smaller"))
	if err := tr.Check(); err != nil {
		t.Error(err)
	}
	paused := tenClues()
	paused.State = rules.Paused
	tr.do(partition.InstallHunt("h", 1, tr.version+1, fsm.Layout{}, paused.Encode()))
	tr.reject(nextPage(tr.machine, 0, "clue-0", "1"), fsm.HuntPaused)
}

func TestPageStateIsErased(t *testing.T) {
	e := to(benchTeam(0), "remove")
	due := epoch + state.Micros(2000*time.Hour)
	for name, c := range map[string]struct {
		cmd  Command
		day  view.Day
		kept bool
	}{
		"reset":     {cmd: &ResetTeam{Envelope: e}},
		"delete":    {cmd: &DeleteTeam{Envelope: e}},
		"nicknames": {cmd: &Erase{Envelope: e, Nicknames: true}},
		"questions": {cmd: &Erase{Envelope: e, Questions: true}},
		"expiry":    {cmd: &Expire{Envelope: e, Now: due}},
		"visitor":   {cmd: &Expire{Envelope: e, Now: due}, day: 20_000},
		"positions": {cmd: &Erase{Envelope: e, Positions: true, Typed: []fsm.ClueID{"clue-0"}}, kept: true},
	} {
		tr := newTrail(t, 0)
		tr.do(&CreateTeam{Envelope: to(benchTeam(0), "k"), Public: c.day != 0, VisitDay: c.day})
		tr.do(tr.guess(0, 0))
		tr.do(nextPage(tr.machine, 0, "clue-0", "personal"))
		tr.do(c.cmd)
		if kept := bytes.Contains(snapshot(t, tr.Freeze()), []byte("personal")); kept != c.kept {
			t.Errorf("%s: the state is kept: %t", name, kept)
		}
		if err := tr.Check(); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestPageStateMovesWithItsTeam(t *testing.T) {
	const teams = 20
	m := populated(t, teams, 1)
	for i := range teams {
		applyOne(t, m, nextPage(m, i, "clue-0", fmt.Sprint(i)))
	}
	child := m.split(t, fsm.Slots/2, true)
	for i := range teams {
		if got := string(pageOf(m, i, "clue-0").Data) + string(pageOf(child, i, "clue-0").Data); got != fmt.Sprint(i) {
			t.Errorf("the halves have %q for team %d", got, i)
		}
	}
}
