//go:build full

package simulation

import (
	"context"
	"fmt"

	"cairn/cluster/clustertest"
	"cairn/cluster/delay"
	"cairn/fsm/partition"
)

// controllerHash is the partition number under which the controller's hashes are reported.
const controllerHash = -1

// hashTries is how often replicas are compared before a difference is reported, since one may lag
// briefly.
const hashTries = 100

// Hashes returns the replicas' state hashes, retrying while they differ.
func (w *faultWorld) Hashes(ctx context.Context, _ int) (out []clustertest.Hash, err error) {
	for try := range hashTries {
		out = w.hashes()
		if same(out) || !delay.Backoff(ctx, try) {
			break
		}
	}
	return out, ctx.Err()
}

func (w *faultWorld) hashes() (out []clustertest.Hash) {
	for _, i := range w.running() {
		n := w.nodeAt(i)
		sum := n.Meta.State().Hash()
		out = append(out, clustertest.Hash{
			Partition: controllerHash, Node: n.Config.Name, Sum: fmt.Sprintf("%x", sum[:8]),
		})
		for _, r := range n.Replicas.All() {
			var sum [32]byte
			r.View(func(m *partition.Machine) { sum = m.Hash() })
			out = append(out, clustertest.Hash{
				Partition: int(r.ID()), Node: n.Config.Name, Sum: fmt.Sprintf("%x", sum[:8]),
			})
		}
	}
	return out
}

func same(hashes []clustertest.Hash) bool {
	first := map[int]string{}
	for _, h := range hashes {
		if first[h.Partition] == "" {
			first[h.Partition] = h.Sum
		}
		if first[h.Partition] != h.Sum {
			return false
		}
	}
	return true
}
