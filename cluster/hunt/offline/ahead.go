package offline

import (
	"cmp"
	"context"
	"slices"
	"sync/atomic"
	"time"

	"cairn/cluster/engine"
	"cairn/cluster/hunt/compiled"
	"cairn/cluster/hunt/document"
	"cairn/fsm"
	"cairn/fsm/game/rules"
)

// derivationJob is the job of Engine.Delegate. A tenant has one at a time, because each derivation takes the tenant's
// lease for compiling. With a job for each of a thousand new runs, the tenant's requests would wait behind them all.
type derivationJob struct{ tenant string }

// deriveAhead derives the keys of the hunts whose aggregator is this node, while their organizers are still preparing
// them. It considers only the hunts that the node has compiled, so a hunt that is not in use costs nothing.
func (s *Service) deriveAhead(ctx context.Context) {
	st := s.engine.Metadata().State()
	replicas := s.engine.Replicas()
	versions := map[fsm.Incarnation]*atomic.Uint64{} // a new map, which drops the hunts that are no longer considered

	for _, h := range slices.Backward(s.huntCache.InUse()) {
		if h.Document.Offline == "" {
			continue
		}
		entry, exists := st.HuntByIncarnation(h.Incarnation)
		state, _ := document.ParseState(entry.State)
		home := st.PartitionOf(entry.Layout.Home)
		leadsHome := func(r engine.Replica) bool { return r.ID() == home && r.Leads() }
		if !exists || state == rules.Closed || !slices.ContainsFunc(replicas, leadsHome) {
			continue
		}

		done := cmp.Or(s.derivedAhead[h.Incarnation], new(atomic.Uint64))
		versions[h.Incarnation] = done
		if done.Load() != documentVersion(h) {
			s.engine.Delegate(ctx, h.ID, derivationJob{h.Tenant()}, func(ctx context.Context) {
				if s.deriveAll(ctx, h) {
					done.Store(documentVersion(h))
				}
			})
		}
	}
	s.derivedAhead = versions
}

// deriveAll repeats deriveKeys until no key is missing. It returns false if a later round should continue.
func (s *Service) deriveAll(ctx context.Context, h *compiled.Hunt) (finished bool) {
	for s.huntCache.Exists(h.Incarnation) {
		began := time.Now()
		_, err := s.deriveKeys(ctx, h, struct{}{})
		if fsm.KindOf(err) != fsm.Overloaded {
			return true // another error, such as too many codes, would only recur for this document
		}
		if time.Since(began) < deriveTimeout { // it has not run out of time, but was rejected or canceled
			return false
		}
	}
	return false
}
