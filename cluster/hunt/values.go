package hunt

import (
	"context"
	"slices"
	"time"

	"cairn/cluster/engine"
	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/query"
	"cairn/fsm"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
)

// A team's read waits this long for new counts. Then it uses the last known ones, because a
// partition without a leader must not stop the teams of the others.
const (
	valuesWait = 1500 * time.Millisecond // if scores depend on the counts
	countsWait = 200 * time.Millisecond  // if they do not, or if the previous wait has failed
)

// Limits of the cache of the last known values.
const (
	maxKnownValues     = 4096
	maxKnownValueBytes = 32 << 20
)

// values holds the solves of a hunt's clues in all partitions, and what they make each clue worth.
// It is immutable.
type values struct {
	solves    map[fsm.ClueID]view.ClueSolves
	valuation *view.Valuation  // nil if each partition can compute its scores alone
	version   uint64           // of the hunt
	began     time.Time        // when the reads began
	age       engine.Staleness // of the reads
}

// newValues applies a version of the hunt to the solves before a cutoff.
func newValues(h *Hunt, cutoff fsm.Time, solves map[fsm.ClueID]view.ClueSolves) *values {
	v := &values{solves: solves, version: h.Version}
	if !h.summary.Dynamic && cutoff == 0 {
		return v
	}
	v.valuation = &view.Valuation{Cutoff: cutoff}
	for i := range h.Document.Clues {
		if c := &h.Document.Clues[i]; c.Dynamic() {
			s := solves[c.ID]
			value := view.ClueValue{ID: c.ID, Value: c.Value(s.Count)}
			for j, first := range s.First[:min(len(s.First), len(c.FirstSolves))] {
				value.Bonuses = append(value.Bonuses, view.Bonus{Team: first.Team, Points: c.FirstSolves[j]})
			}
			v.valuation.Clues = append(v.valuation.Clues, value)
		}
	}
	return v
}

// apply sets a clue's count and value in a team's view of it, and the team's bonus.
func (v *values) apply(shown *ClueView, c *document.Clue, team fsm.TeamID) {
	s := v.solves[c.ID]
	shown.Solved = s.Count
	shown.Value = c.Value(s.Count)
	i := slices.IndexFunc(s.First, func(f view.FirstSolve) bool { return f.Team == team })
	if 0 <= i && i < len(c.FirstSolves) && shown.Ranked {
		shown.Bonus = c.FirstSolves[i]
	}
}

func (v *values) size() int {
	n := 128
	for _, s := range v.solves {
		n += 192 + 96*len(s.First)
	}
	return n
}

// valuesKey identifies cached values. A client can choose none of its fields freely.
type valuesKey struct {
	incarnation fsm.Incarnation
	cutoff      fsm.Time
	stale       bool
}

// valueCache provides the values of hunts. Reads that teams cause share one read of all
// partitions per hunt and second.
type valueCache struct {
	store   *Store
	fetches *recent[valuesKey, *values]
	known   *sizedLRU[valuesKey, knownValues]
}

type knownValues struct {
	*values
	failed time.Time // when a wait for newer ones last failed; zero if none has
}

func newValueCache(store *Store, conf Config) *valueCache {
	return &valueCache{
		store: store, fetches: newRecent[valuesKey, *values](conf.Rejected),
		known: newSizedLRU[valuesKey](maxKnownValues, maxKnownValueBytes, knownValues.size),
	}
}

// read merges the solves of all partitions. It bypasses the cache, and updates it.
func (c *valueCache) read(ctx context.Context, h *Hunt, cutoff fsm.Time, cons engine.Consistency) (*values, error) {
	began := time.Now()
	parts, age, err := query.All(ctx, c.store.engine, view.Scope{Hunt: h.Ref()}, cons,
		view.ListSolves{Cutoff: cutoff})
	if err != nil {
		return nil, err
	}
	solves := map[fsm.ClueID]view.ClueSolves{}
	for _, part := range slices.Concat(parts...) {
		s := solves[part.ID]
		s.Count = s.Count + part.Count
		s.First = append(s.First, part.First...)
		slices.SortFunc(s.First, view.FirstSolve.Compare)
		s.First = s.First[:min(len(s.First), rules.MaxBonuses)]
		solves[part.ID] = s
	}
	v := newValues(h, cutoff, solves)
	v.began = began
	v.age = age
	c.known.put(valuesKey{h.Incarnation, cutoff, cons == engine.Stale},
		knownValues{values: v}, func(old knownValues) bool {
			return old.began.After(began)
		})
	return v, nil
}

// valuation returns a valuation from new counts, which it reads only if scores depend on them.
func (c *valueCache) valuation(
	ctx context.Context, h *Hunt, cutoff fsm.Time, cons engine.Consistency,
) (*view.Valuation, error) {
	if !h.summary.Dynamic {
		return newValues(h, cutoff, nil).valuation, nil
	}
	v, err := c.read(ctx, h, cutoff, cons)
	if err != nil {
		return nil, err
	}
	return v.valuation, nil
}

// shared returns values whose read began at most a second before the call, or for a strong read
// after it. Only a strong read fails: any other falls back to the last known values, or else to
// those of a hunt without solves.
func (c *valueCache) shared(ctx context.Context, h *Hunt, cutoff fsm.Time, cons engine.Consistency) (*values, error) {
	key := valuesKey{h.Incarnation, cutoff, cons == engine.Stale}
	fetch := func(ctx context.Context) (*values, error) {
		f, _, err := c.fetches.get(ctx, c.store.huntHolder(h.ID), key, func(ctx context.Context) (*values, error) {
			return c.read(ctx, h, cutoff, cons)
		})
		if err != nil {
			return nil, err
		}
		return f.value.under(h, cutoff), nil
	}
	if cons == engine.Strong {
		if err := c.fetches.awaitExpiry(ctx, key); err != nil {
			return nil, err
		}
		return fetch(ctx)
	}
	last, ok := c.known.get(key)
	if !ok {
		last.values = newValues(h, cutoff, nil)
	}
	if time.Since(last.began) < recentAge || time.Since(last.failed) < recentAge {
		return last.under(h, cutoff), nil
	}
	wait := countsWait
	if h.summary.Dynamic && time.Since(last.failed) > fetchTimeout {
		wait = valuesWait
	}
	short, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	if v, err := fetch(short); err == nil {
		return v, nil
	}
	if ctx.Err() == nil {
		c.known.put(key, knownValues{last.values, time.Now()}, func(old knownValues) bool {
			return old.began.After(last.began)
		})
	}
	return last.under(h, cutoff), nil
}

// under returns the values of the same solves under another version of the hunt.
func (v *values) under(h *Hunt, cutoff fsm.Time) *values {
	if v.version == h.Version {
		return v
	}
	edited := newValues(h, cutoff, v.solves)
	edited.began = v.began
	edited.age = v.age
	return edited
}

// readValues sets s.values to those that the caller may see. Unless counts is set, it reads the
// partitions only if scores depend on them.
func (s *Session) readValues(ctx context.Context, c engine.Consistency, counts bool) (err error) {
	if err := s.load(ctx); err != nil {
		return err
	}
	switch cutoff := s.visibility().cutoff; {
	case !counts && !s.hunt.summary.Dynamic:
		s.values = newValues(s.hunt, cutoff, nil)
	case c == engine.Strong && s.organizes():
		s.values, err = s.service.values.read(ctx, s.hunt, cutoff, c)
	default:
		s.values, err = s.service.values.shared(ctx, s.hunt, cutoff, c)
	}
	return err
}

// valued returns a store whose reads of scores follow the values that the caller may see.
func (s *Session) valued(ctx context.Context, c engine.Consistency) (*Store, error) {
	if err := s.readValues(ctx, c, false); err != nil {
		return nil, err
	}
	return s.store.under(s.values.valuation), nil
}

// revalue applies dynamic values to the score in a command's result. The command has taken
// effect, so if that fails the score remains provisional.
func (s *Session) revalue(ctx context.Context, t *view.Team) {
	if t.Solves == 0 || s.load(ctx) != nil || !s.hunt.summary.Dynamic {
		return
	}
	if store, err := s.valued(ctx, engine.Default); err == nil {
		if valued, _, err := store.Team(ctx, s.ref, t.ID, engine.Default); err == nil {
			t.Score = valued.Score
			t.LatePoints = valued.LatePoints
		}
	}
}

// under returns a store whose queries for scores carry a valuation, which may be nil.
func (s *Store) under(v *view.Valuation) *Store { return &Store{s.Catalog, v} }

// scope returns the scope of a query whose result has scores.
func (s *Store) scope(h fsm.HuntRef) view.Scope { return view.Scope{Hunt: h, Valuation: s.valuation} }
