package webhook

import (
	"context"
	"fmt"
	"hash/fnv"
	"slices"
	"time"

	"cairn/cluster/engine"
	"cairn/cluster/hunt/compiled"
	"cairn/fsm"
	"cairn/fsm/controller"
	"cairn/fsm/controller/catalog"
	"cairn/fsm/game"
	"cairn/fsm/partition"
)

// This file is the part of a partition's leader: it reports to the controller which hunts have new events.

const (
	// A delivery that is awake is polled, so waking it again is not urgent, and waits for rewakeDelay. A busy hunt thus
	// costs the controller few commands.
	rewakeDelay = 2 * time.Second
	// maxWakes limits the hunts of one command. The others wait for the next.
	maxWakes = 1000
)

// waker follows the changes of this node's partitions. Only one goroutine uses it.
type waker struct {
	*Service
	seen    *catalog.Catalog       // at the previous call of report
	changed map[huntPart]time.Time // the hunts whose changes are yet to be reported, with the time of the first
}

// huntPart is what one replica holds of a hunt.
type huntPart struct {
	replica engine.Replica
	hunt    fsm.HuntRef
}

// report wakes the deliveries of the hunts that have changed. After a failure, the next call tries again.
func (k *waker) report(ctx context.Context) {
	st := k.meta.State()
	if st.Level() < catalog.DeliveriesLevel {
		return
	}
	k.collect(st)

	now := k.meta.Now()
	var cmd catalog.WakeWebhooks
	var reported []huntPart
	for part, since := range k.changed {
		var need wakeNeed
		if entry, exists := st.HuntByIncarnation(part.hunt.Incarnation); exists {
			engine.Completes(k.log, entry.ID, func() {
				part.replica.View(func(m *partition.Machine) { need = k.needOf(st, m, &entry, now) })
			})
		}

		due := need.resting || time.Since(since) >= rewakeDelay
		if !need.resting && !need.awake {
			delete(k.changed, part)
		} else if due && len(reported) < maxWakes {
			cmd.Hunts = append(cmd.Hunts, catalog.Wake{Hunt: part.hunt.Incarnation, Mark: need.mark})
			reported = append(reported, part)
		}
	}
	if len(reported) == 0 {
		return
	}

	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	if _, err := k.meta.Propose(ctx, &cmd); err == nil {
		for _, part := range reported {
			delete(k.changed, part)
		}
	}
}

// collect adds to k.changed what has changed since the previous call, in the partitions that this node leads.
func (k *waker) collect(st *controller.State) {
	// This node may learn of a new webhook only after the hunt's first event, which it has then ignored.
	added := st.WebhooksAddedSince(k.seen)
	isAdded := func(w catalog.Webhook) bool { return added[w.ID] }
	k.seen = st.Catalog

	var overlooked []fsm.HuntRef
	for hunt := range k.overlooked.Range {
		k.overlooked.Delete(hunt)
		overlooked = append(overlooked, hunt.(fsm.HuntRef))
	}

	for _, r := range k.engine.Replicas() {
		if !r.Leads() {
			continue
		}
		hunts := append(r.TakeChanged(), overlooked...)
		if len(added) > 0 {
			for hunt, entry := range compiled.LoadedHunts(r, st) {
				if slices.ContainsFunc(st.WebhooksOf(&entry), isAdded) {
					hunts = append(hunts, hunt)
				}
			}
		}

		for _, hunt := range hunts {
			if part := (huntPart{r, hunt}); k.changed[part].IsZero() {
				k.changed[part] = time.Now()
			}
		}
	}
}

// wakeNeed says which deliveries of a hunt have not been told of its present state in a partition.
type wakeNeed struct {
	resting bool   // a resting delivery has events to send
	awake   bool   // a delivery that is awake could come to rest without having read this state
	mark    uint64 // identifies the state
}

// needOf compares a hunt in m with its deliveries. The result is zero if the hunt is not loaded.
func (s *Service) needOf(st *controller.State, m *partition.Machine, entry *catalog.Hunt, now fsm.Time) wakeNeed {
	ref := compiled.RefOf(entry)
	webhooks := st.WebhooksOf(entry)
	if len(webhooks) == 0 || m.Hunt(ref.ID, ref.Incarnation) == nil {
		return wakeNeed{}
	}

	// Two commands can have the same log time, but a new record also changes the hunt's size.
	hash := fnv.New64a()
	fmt.Fprintln(hash, m.Info().Range.First, int64(m.HuntTime(ref.ID)), m.Usage(ref).Used)
	need := wakeNeed{mark: hash.Sum64()}

	for _, stored := range webhooks {
		switch d := st.Delivery(stored.ID, ref.Incarnation); {
		case d.Mark == need.mark:
		case d.Woken != 0:
			need.awake = true
		default:
			need.resting = need.resting || s.hasEvents(m, stored, entry, d, now)
		}
	}
	return need
}

// hasEvents reports whether m has events after the stored cursors of a delivery. It also returns true if it cannot
// tell, so that the node that delivers the webhook finds out, or logs the error.
func (s *Service) hasEvents(
	m *partition.Machine, stored catalog.Webhook, entry *catalog.Hunt, d catalog.Delivery, now fsm.Time,
) bool {
	w, err := Decode(s.cipher, stored)
	if err != nil {
		return true
	}
	after, err := w.cursorsIn(entry, d)
	if err != nil {
		return true
	}
	return game.NewReader(m, compiled.RefOf(entry)).HasEventsAfter(w.startBy(after, now))
}

// Unreported reports whether a hunt in m has changed without its webhooks having been woken. It must then stay in
// memory, because nothing examines an unloaded hunt.
func (s *Service) Unreported(m *partition.Machine, entry *catalog.Hunt) bool {
	st := s.meta.State()
	if st.Level() < catalog.DeliveriesLevel {
		return false
	}

	// The change is usually about to be reported. But a recovery of the controller can lose a report.
	need := s.needOf(st, m, entry, s.meta.Now())
	if need.resting || need.awake {
		s.overlooked.Store(compiled.RefOf(entry), true)
	}
	return need.resting || need.awake
}
