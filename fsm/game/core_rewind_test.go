package game

import (
	"reflect"
	"testing"
	"time"

	"cairn/fsm"
	"cairn/fsm/game/internal/state"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

// rewind repairs a hunt as the service does. It returns the command that it applied to all halves.
func (hs halves) rewind(t *testing.T, ref fsm.HuntRef, now fsm.Time) *partition.Command {
	t.Helper()
	var all view.TimeSurvey
	for _, m := range hs {
		s := m.SurveyTimes(ref, now)
		for _, at := range append(s.Future, s.Floor, s.Log) {
			all.AddRecorded(at, now)
		}
	}
	h := hs[0].hunt(ref.ID, ref.Incarnation)
	rules := *h.Rules
	rules.Rewind = fsm.Rewind{Number: rules.Rewind.Number + 1, Moves: fsm.PlanMoves(all.Future, all.Floor, now)}
	install := partition.InstallHunt(ref.ID, ref.Incarnation, h.Version+1, fsm.Layout{}, rules.Encode())
	for i, res := range hs.apply(t, now, install) {
		if err := hs[i].Check(); err != nil || res.Err != nil {
			t.Fatalf("after the rewind: %v, %v", err, res.Err)
		}
	}
	return install
}

func TestMilestonesAcrossRewind(t *testing.T) {
	m := populated(t, 3, 0)
	lagging := restored(t, m)
	cursor := view.RangeCursor{Slots: m.Info().Range}
	var got []fsm.TeamID
	solve := func(m *machine, team int, now fsm.Time) {
		right := benchSubmit(team, 3)
		right.Version = m.hunt("h", 1).Version
		applyAt(t, m, now, right)
		applyAt(t, m, now+1, &Tick{Envelope: to(benchTeam(team), "")})
	}
	read := func(m *machine) {
		page := m.Milestones("h", 1, []view.RangeCursor{cursor}, 10)[0]
		cursor.After = page.Next
		for _, each := range page.List {
			got = append(got, each.Team)
		}
	}
	solve(lagging, 2, epoch+state.Micros(3*time.Hour))
	solve(m, 2, epoch+state.Micros(3*time.Hour))
	read(m)
	solve(m, 1, epoch+100)
	halves{m}.rewind(t, fsm.HuntRef{ID: "h", Incarnation: 1}, epoch+200)
	read(m)
	read(lagging)
	solve(m, 0, epoch+300)
	read(m)
	if want := []fsm.TeamID{benchTeam(2), benchTeam(1), benchTeam(0)}; !reflect.DeepEqual(got, want) {
		t.Errorf("milestones of %v, want %v", got, want)
	}
}

func TestOrderWhileTimeStandsStill(t *testing.T) {
	m := populated(t, 2, 0)
	first := applyAt(t, m, epoch+state.Micros(3*time.Hour), benchSubmit(1, 3)).Submission
	second := applyAt(t, m, epoch, benchSubmit(0, 3)).Submission
	if second.At != first.At+1 {
		t.Errorf("a solve at %v is followed by one at %v", first.At, second.At)
	}
}

func TestRewindMovesRepairsAndPastPauses(t *testing.T) {
	play := func(ahead fsm.Time) *machine {
		m := populated(t, 0, 0)
		compiled := tenClues()
		compiled.Clues[1].Unlock = rules.Cond{Op: rules.SinceStart, Delay: time.Second}
		at := func(seconds fsm.Time) fsm.Time { return epoch + ahead + seconds*1_000_000 }
		install := func(version uint64, now fsm.Time, pause fsm.Pause) {
			compiled.Pauses = fsm.Pauses{pause}
			applyAt(t, m, now, partition.InstallHunt("h", 1, version, fsm.Layout{}, compiled.Encode()))
		}
		install(2, at(1), fsm.Pause{From: at(1), Until: at(2)})
		applyAt(t, m, at(2), &CreateTeam{Envelope: to("red", "k")})
		applyAt(t, m, at(5), &Adjust{
			Envelope: to("red", "k"), Kind: view.AdjustSolve, Clue: "clue-0", Reason: "r", At: at(3),
		})
		install(3, at(6), fsm.Pause{From: 1, Until: 2})
		return m
	}
	right := play(0)
	wrong := play(state.Micros(time.Hour))
	install := halves{wrong}.rewind(t, fsm.HuntRef{ID: "h", Incarnation: 1}, right.LogTime())
	applyAt(t, right, right.LogTime()+1, install)
	if wrong.Hash() != right.Hash() {
		t.Error("the rewound state differs from that under the right clock")
	}
}
