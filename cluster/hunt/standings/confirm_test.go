package standings

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster/engine"
	"cairn/cluster/hunt/show"
	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/fsm/game/view"
	"cairn/fsm/wire"
)

func TestLeadingPlaces(t *testing.T) {
	// The winner drops to the end, and the team that becomes 70th wins its division.
	places := make([]show.PlaceChange, 100)
	for i := range places {
		places[i].Team = fsm.TeamID(strconv.Itoa(i + 1))
		places[i].Before.Rank = (i+1)%100 + 1
		places[i].After.Rank = i + 1
	}
	places[69].After.DivisionRank = 1

	got := show.List(leadingPlaces(places, "50"), func(p *show.PlaceChange) int { return p.After.Rank })

	if len(got) != show.MaxChangedPlaces || !slices.Equal(got[16:], []int{17, 50, 70, 100}) {
		t.Errorf("got the ranks %v", got)
	}
}

// slowPartition is an engine with one partition, which returns some pages of a comparison and then stops responding.
type slowPartition struct {
	engine.Engine
	pages int
}

func (p *slowPartition) Scatter(
	ctx context.Context, _ fsm.HuntRef, _ engine.Consistency, each func(fsm.Range, engine.ReadFunc) error,
) error {
	return each(fsm.Range{}, func([]byte) ([]byte, engine.Staleness, error) {
		var page <-chan time.Time
		if p.pages--; p.pages >= 0 {
			page = time.After(30 * time.Millisecond)
		}
		select {
		case <-page:
			return wire.Marshal(game.Comparison{Next: "more"}), 0, nil
		case <-ctx.Done():
			return nil, 0, fsm.Errorf(fsm.Unavailable, "no response")
		}
	})
}

// A retry helps only if a partition was at fault.
func TestComparisonOutOfTimeNamesItsCause(t *testing.T) {
	for pages, want := range map[int]error{0: errNotCompared, 3: errNotCompared, 1_000: errTooLargeToCompare} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := limitComparison(t.Context())
			defer cancel()

			_, err := compareAll(ctx, &slowPartition{pages: pages}, view.Scope{}, game.CompareResults{})

			if got := afterFailedRead(err); !errors.Is(got, want) {
				t.Errorf("after %d pages: %v", pages, got)
			}
		})
	}
}
