package coordinator

import (
	"slices"
	"testing"
	"time"

	"cairn/cluster/internal/health"
	"cairn/fsm"
	"cairn/fsm/controller"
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

// TestCommonLevel follows a rolling upgrade from feature level 1 to 2.
func TestCommonLevel(t *testing.T) {
	old := controller.Member{State: controller.Alive, Level: 1}
	upgraded := controller.Member{State: controller.Alive, Level: 2}
	for _, tt := range []struct {
		name            string
		members         []controller.Member
		supported, want uint32
	}{
		{"one old node", []controller.Member{upgraded, old, upgraded}, 2, 1},
		{"all upgraded", []controller.Member{upgraded, upgraded}, 2, 2},
		{"leader rolled back", []controller.Member{upgraded, upgraded}, 1, 1},
		{"upgraded node down", []controller.Member{upgraded, {State: controller.Down, Level: 2}}, 2, 0},
		{"old node removed", []controller.Member{upgraded, {State: controller.Left, Level: 1}}, 2, 2},
	} {
		if got := commonLevel(tt.members, tt.supported); got != tt.want {
			t.Errorf("%s: got level %d, want %d", tt.name, got, tt.want)
		}
	}
}
