//go:build full

package simulation

import (
	"context"
	"errors"
	"math/rand/v2"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster"
	"cairn/cluster/clustertest"
	"cairn/cluster/hunt/teams"
	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/fsm/game/view"
)

func (w *faultWorld) JoinRace(ctx context.Context, i int, team fsm.TeamID, guest bool, start fsm.Time) error {
	r := teams.Registration{NewTeam: teams.NewTeam{ID: team, Name: string(team), StartsAt: start}, Key: string(team)}
	if guest {
		r.Kind = view.Guest
	}
	return w.organize(ctx, i, clustertest.RaceID, "", func(ctx context.Context, s *gameSession) error {
		return onlyErr(s.game.Teams.Register(ctx, s.Session, r))
	})
}

func (w *faultWorld) ShiftStarts(ctx context.Context, i int, by time.Duration, key string) (moved int, err error) {
	defer w.inFlight()()
	err = w.organize(ctx, i, clustertest.RaceID, "", func(ctx context.Context, s *gameSession) error {
		moved, err = s.game.Teams.Shift(ctx, s.Session, key, by)
		return err
	})
	return moved, err
}

func (w *faultWorld) SolveAt(
	ctx context.Context, i int, team fsm.TeamID, clue fsm.ClueID, at fsm.Time, key string,
) error {
	return w.organize(ctx, i, clustertest.RaceID, team, func(ctx context.Context, s *gameSession) error {
		solve := game.Adjust{Kind: view.AdjustSolve, Clue: clue, At: at, Reason: "On paper"}
		return onlyErr(s.game.Teams.Adjust(ctx, s.Session, key, solve))
	})
}

func (w *faultWorld) AddPause(ctx context.Context, i int, pause fsm.Pause) error {
	return w.organize(ctx, i, clustertest.RaceID, "", func(ctx context.Context, s *gameSession) error {
		return onlyErr(s.game.Hunts.EditPauses(ctx, s.Session, pause, false))
	})
}

func (w *faultWorld) RaceResults(ctx context.Context, i int) (rows []clustertest.RaceRow, err error) {
	err = w.organize(ctx, i, clustertest.RaceID, "", func(ctx context.Context, s *gameSession) error {
		page, err := s.game.Standings.Leaderboard(ctx, s.Session, BoardQuery{Consistency: Strong})
		if err != nil {
			return err
		}
		for _, r := range page.Rows {
			rows = append(rows, clustertest.RaceRow{
				Team: r.Team, Rank: r.Rank, Status: r.Key.Placing().String(), Score: r.Score, Elapsed: r.Elapsed,
			})
		}
		return nil
	})
	return rows, err
}

// startScripts plays the race, the forest, the giveaway and the gala during a run with random faults. await waits for
// the steps that they have delayed.
func (w *faultWorld) startScripts(ctx context.Context, group *sync.WaitGroup, s faultSize) (await func()) {
	if s.script != nil { // its preconditions do not allow for another hunt
		return func() {}
	}
	w.openGiveaway(s.play)
	w.openGala(s.play)
	ctx, stop := context.WithCancel(ctx)
	played := make(chan error, 4)
	group.Go(func() { played <- w.gala.Play(ctx, s.play.Duration()*9/10) })
	group.Go(func() { played <- w.giveaway.Play(ctx, s.play.Duration()*9/10) })
	group.Go(func() { played <- clustertest.PlayRace(ctx, w, s.play.Timeout, s.play.Duration()*9/10) })
	group.Go(func() { played <- clustertest.PlayForest(ctx, w, s.play.Timeout, s.play.Duration()*9/10) })
	return func() {
		defer stop()
		defer time.AfterFunc(healTime, stop).Stop()
		if err := errors.Join(<-played, <-played, <-played, <-played); err != nil {
			w.t.Error(err)
		}
	}
}

// interruptedShifts gives each attempt of a shift a little more time, so that some end between its commands.
type interruptedShifts struct {
	*faultWorld
	timeout time.Duration
	unknown int // attempts that may have moved starts
}

func (w *interruptedShifts) ShiftStarts(ctx context.Context, i int, by time.Duration, key string) (int, error) {
	w.timeout += time.Millisecond
	ctx, cancel := context.WithTimeout(ctx, w.timeout)
	defer cancel()
	moved, err := w.faultWorld.ShiftStarts(ctx, i, by, key)
	if fsm.KindOf(err) == fsm.OutcomeUnknown {
		w.unknown++
	}
	return moved, err
}

// TestInterruptedShift checks that each start moves once, however many attempts the shift takes.
func TestInterruptedShift(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := &interruptedShifts{
			faultWorld: newFaultWorld(t, 3, 3, 0, cluster.DefaultReassignAfter, rand.New(rand.NewPCG(1, 1))),
		}
		defer w.close()
		for _, sn := range w.nodes {
			sn.disk.Slow(10 * time.Millisecond)
		}
		ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
		defer cancel()
		if err := clustertest.PlayRace(ctx, w, 8*time.Second, 0); err != nil {
			t.Fatal(err)
		}
		if w.unknown == 0 {
			t.Error("precondition failed: no shift was interrupted after it had proposed a command")
		}
	})
}
