package coordinator

import (
	"slices"
	"testing"
	"time"

	"cairn/cluster/internal/health"
	"cairn/fsm"
)

// TestPrune checks that nodes that are down or have left are no baseline for the others.
func TestPrune(t *testing.T) {
	o := &observations{
		samples: map[fsm.NodeID]health.Sample{"up": {}, "down": {}, "left": {}},
		offsets: map[fsm.NodeID]time.Duration{"up": 0, "down": 0, "left": 0},
		pending: []fsm.NodeID{"down", "up", "left"},
	}
	o.prune([]health.Member{{ID: "up"}, {ID: "down", Down: true}})
	if len(o.samples) != 1 || len(o.offsets) != 1 || !slices.Equal(o.pending, []fsm.NodeID{"up"}) {
		t.Errorf("kept %v, %v, %v", o.samples, o.offsets, o.pending)
	}
}
