//go:build full

package simulation

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster/hunt/show"
	"cairn/fsm"
	"cairn/fsm/audit"
)

// dynamicHunt returns a document in which every solve changes the scores in all partitions.
func dynamicHunt(id fsm.HuntID, bonus, endYear int) string {
	return fmt.Sprintf(`{"id":%q,"ends_at":"%d-01-01T00:00:00Z","clues":[{"id":"a","answers":["yes"],"points":500,
		"scoring":{"minimum":100,"decay":10},"first_solves":[%d]}]}`, id, endYear, bonus)
}

// editUnconfirmed replaces a document, and returns the effect for which that was rejected, or else its error.
func (s *sim) editUnconfirmed(id fsm.HuntID, document string) (*show.ResultsChange, error) {
	ctx, cancel := context.WithTimeout(s.t.Context(), 10*time.Second)
	defer cancel()

	h, err := s.live(0).FreshHunt(ctx, id)
	if err == nil {
		_, err = s.live(0).game().Editor.Put(ctx, audit.Act{}, id, h.Version, []byte(document))
	}
	if rejection, ok := errors.AsType[*show.ResultsChangeError](err); ok {
		return rejection.Change, nil
	}
	return nil, err
}

// TestComparisonAcrossPartitions sleeps in virtual time.
func TestComparisonAcrossPartitions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const teams = 24
		s := newSimOf(t, 5, 4)
		defer s.close()
		time.Sleep(time.Minute) // until all five vote in the controller
		h := s.createFrom(dynamicHunt("h", 7, 2100), teams)
		s.createFrom(dynamicHunt("unplayed", 7, 2100), teams)

		// Each team plays during an edit that has no effect.
		for i := range teams {
			var play sync.WaitGroup
			play.Go(func() {
				s.do("solve", func(context.Context) error { return onlyErr(s.submit(i, h, team(i), "a", "yes", "k")) })
			})
			if effect, err := s.editUnconfirmed("h", dynamicHunt("h", 7, 2101+i)); effect != nil || err != nil {
				t.Errorf("edit %d: %+v, %v", i, effect, err)
			}
			play.Wait()
			time.Sleep(time.Second)
		}

		// Each partition has a first solve, but only one of them has the bonus.
		effect, err := s.editUnconfirmed("h", dynamicHunt("h", 9, 2100))
		if effect == nil || effect.Teams != 1 {
			t.Fatalf("another bonus: %+v, %v", effect, err)
		}
		if first := effect.Places[0]; first.Team != team(0) || first.Before.Score != 107 || first.After.Score != 109 {
			t.Errorf("another bonus changes %+v", first)
		}

		s.stopPartition(s.of(h, 0))
		time.Sleep(10 * time.Second)
		if effect, err := s.editUnconfirmed("h", dynamicHunt("h", 7, 2100)); effect == nil || !effect.Unknown {
			t.Errorf("without a partition: %+v, %v", effect, err)
		}

		// The replicas that are left show no play, but they may lag.
		effect, err = s.editUnconfirmed("unplayed", dynamicHunt("unplayed", 9, 2100))
		if effect == nil || !effect.Unknown {
			t.Errorf("without a partition and without play: %+v, %v", effect, err)
		}
	})
}
