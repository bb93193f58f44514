package heartbeat

import (
	"fmt"
	"testing"

	"cairn/fsm"
	"cairn/fsm/controller"
)

func TestNeighbors(t *testing.T) {
	members := []controller.Member{
		{ID: "a", Zone: "x", State: controller.Alive},
		{ID: "b", Zone: "y", State: controller.Alive},
		{ID: "c", Zone: "x", State: controller.Down},
		{ID: "d", Zone: "y", State: controller.Alive},
		{ID: "e", Zone: "x", State: controller.Alive},
	}
	for _, tt := range []struct {
		members int
		self    fsm.NodeID
		want    string
	}{
		{5, "a", "[e d]"},
		{5, "b", "[d e]"},
		{5, "c", "[e a]"},
		{5, "unknown", "[]"},
		{2, "a", "[b]"},
		{1, "a", "[]"},
	} {
		if got := fmt.Sprint(neighbors(members[:tt.members], tt.self)); got != tt.want {
			t.Errorf("the neighbors of %s among %d are %s, want %s", tt.self, tt.members, got, tt.want)
		}
	}
}
