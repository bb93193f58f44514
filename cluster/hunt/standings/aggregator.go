package standings

import (
	"cmp"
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
	"cairn/cluster/hunt/internal/aggregate"
	"cairn/cluster/hunt/internal/cache"
	"cairn/fsm"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
)

// standingsRequest asks the aggregator for the changes of a hunt's rows after a position in its log.
type standingsRequest struct {
	Cutoff fsm.Time `cbor:"1,keyasint,omitempty"`
	From   position `cbor:"2,keyasint,omitempty"`

	ExtraAge time.Duration `cbor:"3,keyasint,omitempty"` // by which the round may be older than cache.MaxAge
}

func (r standingsRequest) maxAge() time.Duration { return cache.MaxAge + r.ExtraAge }

type standingsResponse struct {
	Delta delta         `cbor:"1,keyasint,omitempty"`
	Age   time.Duration `cbor:"2,keyasint,omitempty"` // see cache.Recent.Serve
	Mark  changeMark    `cbor:"3,keyasint,omitempty"`

	staleness engine.Staleness `cbor:"-"` // of the partitions' replicas
}

// ContentAge and WithAge implement aggregate.Aged.
func (r standingsResponse) ContentAge() time.Duration { return r.Age }

func (r standingsResponse) WithAge(age time.Duration) aggregate.Aged {
	r.Age = age
	return r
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
	round := func(ctx context.Context) (m merged, _ time.Duration, _ error) {
		asked := time.Now()
		err := s.aggregations.Update(ctx, h.Incarnation, req.Cutoff, key.stale, func(a *aggregation) (int, error) {
			// A round can be requested each second, and rounds run one at a time. If they take longer than a second,
			// their queue would grow until requests time out. So those that wait when a round begins share its result.
			if a.lastBegan.After(asked) {
				m = a.last
				return a.size(), nil
			}
			began := time.Now()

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
			if err == nil {
				a.last, a.lastBegan = m, began
			}
			return a.size(), err
		})
		return m, 0, err
	}

	m, age, err := s.rounds.Serve(ctx, s.huntCache.Holder(h.ID), fetchKey{key, h.Version, req.ExtraAge}, round)
	if err != nil {
		return standingsResponse{}, err
	}

	return standingsResponse{Delta: m.log.encodedSince(req.From), Age: age, Mark: m.mark, staleness: m.staleness}, nil
}

// aggregation merges the standings of a hunt's partitions, as of one cutoff.
type aggregation struct {
	parts  map[fsm.Range]*partMirror
	solves []view.ClueSolves // of all partitions

	log    rowLog
	logged map[fsm.Range]*partMirror // the parts from which log was last updated

	last      merged // the result of the last successful round
	lastBegan time.Time
}

// partMirror is the aggregator's mirror of one partition.
type partMirror struct {
	mirror
	unlogged map[fsm.TeamID]*view.Row // the changes that the aggregation's log lacks; nil for a removed row
}

func (p *partMirror) observe(before, after *view.Row) {
	if p.unlogged == nil {
		p.unlogged = map[fsm.TeamID]*view.Row{}
	}
	p.unlogged[cmp.Or(after, before).Team] = after
}

// update reads all partitions, and brings the log up to date. Rank keys of two versions of the hunt are not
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
	parts := map[fsm.Range]*partMirror{} // a new map, so that the mirror of a partition that has split is dropped
	begun := map[fsm.Range]*partMirror{}
	err := e.Scatter(ctx, scope.Hunt, c, func(slots fsm.Range, read engine.ReadFunc) error {
		part := cmp.Or(a.parts[slots], new(partMirror))
		mu.Lock()
		begun[slots] = part
		mu.Unlock()

		var staleness engine.Staleness
		err := part.sync(func(from position) (delta, error) {
			d, age, err := call.Read(read, scope, RowsQuery{From: from})
			staleness = max(staleness, age)
			return d, err
		}, part.observe)
		if err != nil {
			return err
		}

		mu.Lock()
		defer mu.Unlock()
		parts[slots] = part
		oldest = max(oldest, staleness)
		return nil
	})
	if err != nil { // the next round continues these mirrors, which may have read many rows
		maps.Copy(parts, a.parts)
		maps.Copy(parts, begun)
	}
	a.parts = parts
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
		pages = append(pages, view.Page{Total: part.byTeam.Len(), Version: part.summary.Version})
	}
	return pages
}

// publish adds the changes of all parts to the log.
func (a *aggregation) publish() {
	s := &summary{Solves: a.solves}
	for _, part := range a.parts {
		s.Version = max(s.Version, part.summary.Version)
		s.AsOf = max(s.AsOf, part.summary.AsOf)
	}

	// After a split, no part names the rows that were removed from the partition that it replaces.
	if maps.Equal(a.parts, a.logged) {
		a.log.update(s, a.rows(func(part *partMirror) rowChanges { return maps.All(part.unlogged) }))
	} else {
		a.log.replace(s, a.rows(func(part *partMirror) rowChanges { return part.byTeam.Scan }))
	}

	a.logged = a.parts
	for _, part := range a.parts {
		part.unlogged = nil
	}
}

// rows joins the rows that a function selects from each part.
func (a *aggregation) rows(of func(*partMirror) rowChanges) rowChanges {
	return func(yield func(fsm.TeamID, *view.Row) bool) {
		for _, part := range a.parts {
			for team, row := range of(part) {
				if !yield(team, row) {
					return
				}
			}
		}
	}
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
