package standings

import (
	"context"
	"maps"
	"reflect"
	"slices"
	"sync"
	"time"

	"cairn/cluster/delay"
	"cairn/cluster/engine"
	"cairn/cluster/hunt/call"
	"cairn/cluster/hunt/compiled"
	"cairn/fsm"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
)

// standingsRequest asks the aggregator for the changes of a hunt's rows after a position in its log.
type standingsRequest struct {
	Cutoff fsm.Time `cbor:"1,keyasint,omitempty"`
	From   position `cbor:"2,keyasint,omitempty"`
}

type standingsResponse struct {
	Delta delta         `cbor:"1,keyasint,omitempty"`
	Age   time.Duration `cbor:"2,keyasint,omitempty"` // see cache.Recent.Serve
	Mark  changeMark    `cbor:"3,keyasint,omitempty"`

	staleness engine.Staleness `cbor:"-"` // of the partitions' replicas
}

// merged is the result of one round of reads. Later rounds continue its log.
type merged struct {
	log       *rowLog
	mark      changeMark // when the round began
	staleness engine.Staleness
}

// serve responds to a standingsRequest from the last round, or from a new one if that is too old. It runs on the
// aggregator. For a stale read, it also runs on a node that cannot reach the aggregator.
func (s *Snapshots) serve(
	ctx context.Context, h *compiled.Hunt, req standingsRequest, c engine.Consistency,
) (standingsResponse, error) {
	key := stateKey{h.Incarnation, req.Cutoff, c == engine.Stale}
	round := func(ctx context.Context) (m merged, _ error) {
		err := s.aggregations.Update(ctx, h.Incarnation, req.Cutoff, key.stale, func(a *aggregation) (int, error) {
			// The hunt may have been edited while this round waited for another one. Rounds of all versions write the
			// same log, so the old version's clue values would replace those that a later request has been promised.
			h, err := s.huntCache.Load(ctx, h.Ref())
			if err != nil {
				return a.size(), err
			}

			s.computations.Add(1)
			mark := s.watches.mark()
			staleness, err := a.update(ctx, s.engine, h, req.Cutoff, c)
			m = merged{log: &a.log, mark: mark, staleness: staleness}
			return a.size(), err
		})
		return m, err
	}

	m, age, err := s.rounds.Serve(ctx, s.huntCache.Holder(h.ID), fetchKey{key, h.Version}, round)
	if err != nil {
		return standingsResponse{}, err
	}

	return standingsResponse{Delta: m.log.since(req.From), Age: age, Mark: m.mark, staleness: m.staleness}, nil
}

// aggregation merges the standings of a hunt's partitions, as of one cutoff.
type aggregation struct {
	parts  map[fsm.Range]*mirror
	solves []view.ClueSolves // of all partitions

	log    rowLog
	logged map[fsm.Range]position // of the parts, when log was last replaced
}

// update reads all partitions, and replaces the log with their rows. Rank keys of two versions of the hunt are not
// comparable, so it retries while an edit is being installed. A stale read does not wait for that.
func (a *aggregation) update(
	ctx context.Context, e engine.Engine, h *compiled.Hunt, cutoff fsm.Time, c engine.Consistency,
) (engine.Staleness, error) {
	scope := func() view.Scope { return newValues(h, cutoff, a.solves).Scope(h.Ref()) }
	for attempt := 0; ; attempt++ {
		// The rows depend on the clues' values, which depend on the solves in all partitions. Usually the last
		// round's values still apply, so one read gets the rows under those values together with the solves.
		assumed := scope()
		staleness, err := a.read(ctx, e, assumed, c)
		if err != nil {
			return 0, err
		}

		// If the solves give other values, the scores that were just read are outdated.
		var solves [][]view.ClueSolves
		for _, part := range a.parts {
			solves = append(solves, part.summary.Solves)
		}
		a.solves = sumSolves(solves)
		if actual := scope(); !reflect.DeepEqual(actual, assumed) {
			second, err := a.read(ctx, e, actual, c)
			if err != nil {
				return 0, err
			}
			staleness = max(staleness, second)
		}

		if c == engine.Stale || oneVersion(a.pages(), h.Version) {
			a.publish()
			return staleness, nil
		}
		if !delay.Backoff(ctx, attempt) {
			return 0, errMixedVersions
		}
	}
}

// read brings a mirror of each partition up to date.
func (a *aggregation) read(
	ctx context.Context, e engine.Engine, scope view.Scope, c engine.Consistency,
) (oldest engine.Staleness, _ error) {
	scope.Now = e.Metadata().Now()

	var mu sync.Mutex
	parts := map[fsm.Range]*mirror{} // a new map, so that the mirror of a partition that has split is dropped
	err := e.Scatter(ctx, scope.Hunt, c, func(slots fsm.Range, read engine.ReadFunc) error {
		part := a.parts[slots]
		if part == nil {
			part = new(mirror)
		}

		var staleness engine.Staleness
		err := part.sync(func(from position) (delta, error) {
			d, age, err := call.Read(read, scope, RowsQuery{From: from})
			staleness = max(staleness, age)
			return d, err
		})
		if err != nil {
			return err
		}

		mu.Lock()
		defer mu.Unlock()
		parts[slots] = part
		oldest = max(oldest, staleness)
		return nil
	})

	if err == nil {
		a.parts = parts
	}
	return oldest, err
}

func (a *aggregation) size() int {
	size := a.log.size()
	for _, part := range a.parts {
		size += part.size()
	}
	return size
}

// pages describes the parts for oneVersion.
func (a *aggregation) pages() (pages []view.Page) {
	for _, part := range a.parts {
		pages = append(pages, view.Page{Total: len(part.byTeam), Version: part.summary.Version})
	}
	return pages
}

// publish replaces the log with the rows of all parts, unless nothing has changed.
func (a *aggregation) publish() {
	positions := map[fsm.Range]position{}
	s := &summary{Solves: a.solves}
	for slots, part := range a.parts {
		positions[slots] = part.at
		s.include(part.summary.Version, part.summary.AsOf, part.summary.Divisions)
	}

	// Equal positions are not enough. A round that reads twice keeps the solves of its first read, so the next round
	// can find other solves in the same parts.
	if maps.Equal(positions, a.logged) && reflect.DeepEqual(s, a.log.summary) {
		return
	}

	a.logged = positions
	a.log.replace(s, func(yield func(*view.Row) bool) {
		for _, part := range a.parts {
			for _, row := range part.byTeam {
				if !yield(row) {
					return
				}
			}
		}
	})
}

// sumSolves merges the solves of several partitions, and orders them by clue.
func sumSolves(parts [][]view.ClueSolves) (all []view.ClueSolves) {
	byClue := map[fsm.ClueID]view.ClueSolves{}
	for _, part := range slices.Concat(parts...) {
		s := byClue[part.ID]
		s.ID = part.ID
		s.Count += part.Count
		s.First = append(s.First, part.First...)
		slices.SortFunc(s.First, view.FirstSolve.Compare)
		s.First = s.First[:min(len(s.First), rules.MaxBonuses)]
		byClue[part.ID] = s
	}

	for _, id := range slices.Sorted(maps.Keys(byClue)) {
		all = append(all, byClue[id])
	}
	return all
}
