package simulation

import (
	"context"
	"math/rand/v2"
	"time"

	"cairn/fsm"
	"cairn/fsm/partition"
)

// unloadNow unloads a hunt, even if the hunt is in use, provided that this node leads its partition. It calls meanwhile
// after the hunt's state file is stored and before the unloading is proposed.
func (n *Node) unloadNow(ctx context.Context, h HuntRef, meanwhile func()) error {
	for _, r := range n.Replicas.All() {
		var (
			due     fsm.Time
			file    partition.Blob
			content []byte
		)
		r.View(func(m *partition.Machine) {
			if file, content = m.StateFile(h); content != nil {
				due = n.Hooks.NextWork(m, h)
			}
		})

		if content != nil && r.Leads() && due > n.Clock.Time() {
			return n.Blobs.StoreState(ctx, r, h, file, content, func() error {
				meanwhile()
				return onlyErr(r.Propose(ctx, partition.Unload(h, file, due)))
			})
		}
	}
	return nil
}

// UnloadConstantly unloads all small hunts in the middle of their use, at least once a second, until ctx ends. It does
// nothing without Config.UnloadEagerly.
func (c *Cluster) UnloadConstantly(ctx context.Context, rng *rand.Rand) {
	for c.conf.UnloadEagerly {
		select {
		case <-ctx.Done():
			return
		case <-time.After(Span(rng, 50*time.Millisecond, time.Second)):
		}

		for i := range c.Nodes() {
			short, cancel := context.WithTimeout(ctx, time.Second)
			_ = c.Call(short, i, func(ctx context.Context, n *Node) error {
				for _, entry := range n.Meta.State().Hunts() {
					delay := func() { time.Sleep(Span(rng, time.Microsecond, 20*time.Millisecond)) }
					_ = n.unloadNow(ctx, HuntRef{ID: entry.ID, Incarnation: entry.Incarnation}, delay)
				}
				return nil
			})
			cancel()
		}
	}
}
