package standings

import (
	"cmp"
	"context"
	"reflect"
	"slices"
	"time"

	"cairn/cluster/admission"
	"cairn/cluster/engine"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/call"
	"cairn/cluster/hunt/compiled"
	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/internal/cache"
	"cairn/fsm"
	"cairn/fsm/game/view"
)

// A team's read waits this long for new counts. Then it uses the last known ones, because a
// partition without a leader must not stop the teams of the others.
const (
	valuesWait = 1500 * time.Millisecond // if scores depend on the counts
	countsWait = 200 * time.Millisecond  // if they do not, or if the previous wait has failed
)

// maxKnownValues bounds the cache of the last known values.
const maxKnownValues = 16_384

// Values holds the solves of a hunt's clues in all partitions, and what they make each clue worth.
// It is immutable.
type Values struct {
	solves    []view.ClueSolves // by clue
	Valuation *view.Valuation   // nil if each partition can compute its scores alone
	Outdated  bool              // they are the last known ones, because a read of newer ones has failed
	version   uint64            // of the hunt
}

// newValues applies a version of the hunt to the solves before a cutoff.
func newValues(h *compiled.Hunt, cutoff fsm.Time, solves []view.ClueSolves) *Values {
	v := &Values{solves: solves, version: h.Version}
	if h.Summary.Dynamic || cutoff != 0 {
		v.Valuation = v.computeValuation(h.Document, cutoff)
	}
	return v
}

// FinalValuation returns what the clues are worth after some solves, among which a clue may appear several times.
func FinalValuation(doc *document.Document, solves []view.ClueSolves) *view.Valuation {
	v := Values{solves: sumSolves([][]view.ClueSolves{solves})}
	return v.computeValuation(doc, 0)
}

// SameValues reports whether two versions of a hunt value any solves of their dynamic clues alike.
func SameValues(a, b *document.Document) bool {
	return reflect.DeepEqual(dynamicScoring(a), dynamicScoring(b))
}

// dynamicScoring returns the dynamic clues with only the fields that their values depend on. A valuation sees nothing
// else of a document, so SameValues cannot overlook a field.
func dynamicScoring(doc *document.Document) (clues []*document.Clue) {
	for _, c := range doc.DynamicClues() {
		clues = append(clues,
			&document.Clue{ID: c.ID, ClueSettings: c.ClueSettings, Scoring: c.Scoring, FirstSolves: c.FirstSolves})
	}
	return clues
}

// computeValuation computes the value and the bonuses of each dynamic clue.
func (v *Values) computeValuation(doc *document.Document, cutoff fsm.Time) *view.Valuation {
	out := &view.Valuation{Cutoff: cutoff}
	for _, c := range dynamicScoring(doc) {
		s := v.solvesOf(c.ID)
		value := view.ClueValue{ID: c.ID, Value: c.Value(s.Count)}
		for j, first := range s.First[:min(len(s.First), len(c.FirstSolves))] {
			value.Bonuses = append(value.Bonuses, view.Bonus{Team: first.Team, Points: c.FirstSolves[j]})
		}
		out.Clues = append(out.Clues, value)

		if bonus := v.NextBonus(c); bonus != 0 {
			out.NextBonuses = append(out.NextBonuses, view.ClueValue{ID: c.ID, Value: bonus})
		}
	}
	return out
}

func (v *Values) solvesOf(clue fsm.ClueID) view.ClueSolves {
	i, found := slices.BinarySearchFunc(v.solves, clue, func(s view.ClueSolves, id fsm.ClueID) int {
		return cmp.Compare(s.ID, id)
	})
	if !found {
		return view.ClueSolves{}
	}
	return v.solves[i]
}

// Scope returns the scope of a query whose scores follow v.
func (v *Values) Scope(h fsm.HuntRef) view.Scope { return view.Scope{Hunt: h, Valuation: v.Valuation} }

// Solves returns the number of ranked solves of a clue by competing teams.
func (v *Values) Solves(clue fsm.ClueID) int { return v.solvesOf(clue).Count }

// Bonus returns the points that a team has for being among the first to solve a clue.
func (v *Values) Bonus(c *document.Clue, team fsm.TeamID) int64 {
	i := slices.IndexFunc(v.solvesOf(c.ID).First, func(f view.FirstSolve) bool { return f.Team == team })
	if i < 0 || i >= len(c.FirstSolves) {
		return 0
	}
	return c.FirstSolves[i]
}

// NextBonus returns the bonus that the next solve of a clue earns.
func (v *Values) NextBonus(c *document.Clue) int64 {
	if taken := len(v.solvesOf(c.ID).First); taken < len(c.FirstSolves) {
		return c.FirstSolves[taken]
	}
	return 0
}

func (v *Values) size() int {
	n := 128
	for _, s := range v.solves {
		n += 192 + 96*len(s.First)
	}
	return n
}

// ValueCache provides the values of hunts. Reads that teams cause share the hunt's snapshots.
type ValueCache struct {
	engine    engine.Engine
	snapshots *Snapshots
	known     cache.LRU[stateKey, knownValues]
}

type knownValues struct {
	*Values
	began  time.Time // when their read began
	failed time.Time // when a wait for newer ones last failed; zero if none has
}

// NewValueCache returns an empty cache.
func NewValueCache(e engine.Engine, snapshots *Snapshots) *ValueCache {
	memory := snapshots.huntCache.Memory()
	return &ValueCache{
		engine: e, snapshots: snapshots,
		known: cache.NewLRU[stateKey](
			memory.Scale(maxKnownValues), memory.Scale(admission.ClueValueBytes), knownValues.size,
		),
	}
}

// EvictObsolete evicts the values of deleted hunts.
func (c *ValueCache) EvictObsolete() {
	c.known.RemoveFunc(func(key stateKey) bool { return !c.snapshots.huntCache.Exists(key.incarnation) })
}

func (c *ValueCache) remember(key stateKey, v knownValues) {
	c.known.Put(key, v, func(old knownValues) bool { return old.began.After(v.began) })
}

// read merges the solves of all partitions. It bypasses the cache, and updates it.
func (c *ValueCache) read(
	ctx context.Context, h *compiled.Hunt, cutoff fsm.Time, cons engine.Consistency,
) (*Values, error) {
	began := time.Now()
	parts, _, err := call.ReadAll(ctx, c.engine, view.Scope{Hunt: h.Ref()}, cons, view.ListSolves{Cutoff: cutoff})
	if err != nil {
		return nil, err
	}
	v := newValues(h, cutoff, sumSolves(parts))
	c.remember(stateKey{h.Incarnation, cutoff, cons == engine.Stale}, knownValues{Values: v, began: began})
	return v, nil
}

// valuation returns a valuation from new counts, which it reads only if scores depend on them.
func (c *ValueCache) valuation(
	ctx context.Context, h *compiled.Hunt, cutoff fsm.Time, cons engine.Consistency,
) (*view.Valuation, error) {
	if !h.Summary.Dynamic {
		return newValues(h, cutoff, nil).Valuation, nil
	}
	v, err := c.read(ctx, h, cutoff, cons)
	if err != nil {
		return nil, err
	}
	return v.Valuation, nil
}

// Current returns the valuation that staff see, from new counts. It is nil unless scores depend on the counts.
func (c *ValueCache) Current(ctx context.Context, h *compiled.Hunt, cons engine.Consistency) (*view.Valuation, error) {
	return c.valuation(ctx, h, 0, cons)
}

// Shared returns values whose read began at most a second before the call, or for a strong read
// after it. Only a strong read fails: any other falls back to the last known values, or else to
// those of a hunt without solves.
func (c *ValueCache) Shared(
	ctx context.Context, h *compiled.Hunt, cutoff fsm.Time, cons engine.Consistency,
) (*Values, error) {
	key := stateKey{h.Incarnation, cutoff, cons == engine.Stale}
	fetch := func(ctx context.Context) (*Values, error) {
		f, _, err := c.snapshots.get(ctx, h, cutoff, cons)
		if err != nil {
			return nil, err
		}
		c.remember(key, knownValues{Values: f.Value.values, began: f.Began})
		return f.Value.values, nil
	}

	if cons == engine.Strong {
		return fetch(ctx)
	}

	last, ok := c.known.Get(key)
	if !ok {
		last.Values = newValues(h, cutoff, nil)
	}

	// An edit can change which solves count, for example by an earlier end. A stream reads its team only once for an
	// edit, so it would keep the counts of the previous version.
	if time.Since(last.began) < cache.MaxAge && last.version == h.Version {
		return last.Values, nil
	}

	// While a partition has no leader, every fetch fails. So that not every request waits for that, none waits just
	// after a failure, and the wait stays short for some time.
	fallback := *last.forVersion(h, cutoff)
	fallback.Outdated = true
	if time.Since(last.failed) < cache.MaxAge {
		return &fallback, nil
	}
	wait := countsWait
	if h.Summary.Dynamic && time.Since(last.failed) > cache.FetchTimeout {
		wait = valuesWait
	}
	short, cancel := context.WithTimeout(ctx, wait)
	defer cancel()

	if v, err := fetch(short); err == nil {
		return v, nil
	}

	// A caller that has given up says nothing about the partitions.
	if ctx.Err() == nil {
		last.failed = time.Now()
		c.remember(key, last)
	}
	return &fallback, nil
}

// forVersion returns the values of the same solves under another version of the hunt.
func (v *Values) forVersion(h *compiled.Hunt, cutoff fsm.Time) *Values {
	if v.version == h.Version {
		return v
	}
	return newValues(h, cutoff, v.solves)
}

// WithCounts returns the values that the caller may see, with each clue's number of solves.
func (c *ValueCache) WithCounts(
	ctx context.Context, session *access.Session, cons engine.Consistency,
) (*Values, error) {
	if err := session.Load(ctx); err != nil {
		return nil, err
	}
	cutoff := session.Visibility().Cutoff
	if cons == engine.Strong && session.SeesResults() {
		return c.read(ctx, session.Hunt(), cutoff, cons)
	}
	return c.Shared(ctx, session.Hunt(), cutoff, cons)
}

// ForScores is like WithCounts, but counts the solves only if scores depend on them.
func (c *ValueCache) ForScores(ctx context.Context, session *access.Session, cons engine.Consistency) (*Values, error) {
	if err := session.Load(ctx); err != nil {
		return nil, err
	}
	if !session.Hunt().Summary.Dynamic {
		return newValues(session.Hunt(), session.Visibility().Cutoff, nil), nil
	}
	return c.WithCounts(ctx, session, cons)
}

// Scope returns the scope of a query whose scores follow the values that the caller may see.
func (c *ValueCache) Scope(ctx context.Context, session *access.Session, cons engine.Consistency) (view.Scope, error) {
	v, err := c.ForScores(ctx, session, cons)
	if err != nil {
		return view.Scope{}, err
	}
	return v.Scope(session.Ref()), nil
}
