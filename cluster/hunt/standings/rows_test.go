package standings

import (
	"errors"
	"fmt"
	"iter"
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"cairn/fsm"
	"cairn/fsm/game/view"
	"cairn/fsm/wire"
)

func testRow(team, score int, name string) *view.Row {
	place := view.Place{Key: view.RankKey{1: -int64(score)}, Team: fsm.TeamID(fmt.Sprint("t", team))}
	return &view.Row{Place: place, Score: int64(score), Name: name}
}

func allRows(rows iter.Seq[*view.Row]) rowChanges {
	return func(yield func(fsm.TeamID, *view.Row) bool) {
		rows(func(row *view.Row) bool { return yield(row.Team, row) })
	}
}

// TestMirrorFollowsLog changes rows between and during syncs, some of which fail, with deltas of a few rows.
func TestMirrorFollowsLog(t *testing.T) {
	name := strings.Repeat("x", maxDeltaBytes/4)
	rapid.Check(t, func(t *rapid.T) {
		log := new(rowLog)
		var m mirror
		var order rowOrder
		rows := map[int]*view.Row{}
		var s summary
		change := func() {
			changed := map[fsm.TeamID]*view.Row{}
			for range rapid.IntRange(0, 6).Draw(t, "changes") {
				team := rapid.IntRange(0, 9).Draw(t, "team")
				rows[team] = testRow(team, rapid.IntRange(0, 3).Draw(t, "score"), name)
				id := rows[team].Team
				if rows[team].Score == 0 {
					delete(rows, team)
				}
				changed[id] = rows[team]
			}
			s.Version = rapid.Uint64Range(1, 2).Draw(t, "version")
			if rapid.IntRange(0, 9).Draw(t, "failover") == 0 {
				log = new(rowLog)
			}
			if log.byTeam == nil || rapid.Bool().Draw(t, "scan") {
				log.replace(new(s), allRows(maps.Values(rows)))
			} else {
				log.update(new(s), maps.All(changed))
			}
		}
		for range 10 {
			change()
			disturbances := 2
			err := m.sync(func(from position) (delta, error) {
				disturbances--
				switch rapid.IntRange(0, 4).Draw(t, "during") {
				case 0:
					return delta{}, errors.New("lost")
				case 1:
					if disturbances >= 0 {
						change()
					}
				}
				return log.since(from), nil
			}, order.move)
			if err != nil {
				continue
			}
			want := slices.SortedFunc(maps.Values(rows), func(a, b *view.Row) int { return a.Compare(b.Place) })
			got := (&Leaderboard{rows: order.freeze(m.byTeam)}).page(BoardQuery{}).Rows
			equal := slices.EqualFunc(got, want, func(a RankedRow, b *view.Row) bool { return *a.Row == *b })
			if !equal || m.summary.Version != s.Version {
				t.Fatalf("the mirror has %d rows of version %d, want %d of %d",
					len(got), m.summary.Version, len(want), s.Version)
			}
		}
	})
}

func TestOnlyChangedRowsTravel(t *testing.T) {
	var log rowLog
	var rows []*view.Row
	for team := range 3 * minRemoved {
		rows = append(rows, testRow(team, 1, ""))
	}
	var at position
	next := func() delta {
		log.replace(&summary{Version: 1}, allRows(slices.Values(rows)))
		d := log.since(at)
		at = d.End
		return d
	}
	next()
	if d := next(); len(d.Rows)+len(d.Removed) > 0 || d.Summary != nil {
		t.Errorf("without a change: %+v", d)
	}
	rows[5] = testRow(5, 2, "")
	rows = rows[1:]
	if d := next(); len(d.Rows) != 1 || len(d.Removed) != 1 || d.Summary != nil {
		t.Errorf("after a solve and a deletion: %+v", d)
	}
	before := at
	rows = rows[:10]
	if d := next(); d.End.Log == before.Log || len(d.Rows) != 10 || d.Summary == nil || len(log.byTeam) != 10 {
		t.Errorf("after most teams were deleted, the log has %d entries", len(log.byTeam))
	}
}

// TestDeltaIsEncodedOnce checks that mirrors at one position share an encoding, and only until the log changes.
func TestDeltaIsEncodedOnce(t *testing.T) {
	log := new(rowLog)
	for score := 1; score <= 2; score++ {
		log.replace(new(summary), allRows(slices.Values([]*view.Row{testRow(1, score, "Red")})))

		first, second := log.encodedSince(position{}), log.encodedSince(position{})
		if &first.encoded[0] != &second.encoded[0] {
			t.Error("the delta was encoded twice")
		}
		var relayed, got standingsResponse
		err := errors.Join(
			wire.Unmarshal(wire.Marshal(&standingsResponse{Delta: second}), &relayed),
			wire.Unmarshal(wire.Marshal(relayed.WithAge(1)), &got),
			got.Delta.decode(),
		)
		if want := log.since(position{}); err != nil || !reflect.DeepEqual(got.Delta, want) {
			t.Errorf("got %+v, %v; want %+v", got.Delta, err, want)
		}
	}
}
