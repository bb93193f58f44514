package heartbeat

import (
	"fmt"
	"testing"

	"cairn/fsm"
	"cairn/fsm/controller/table"
)

func TestNeighbors(t *testing.T) {
	members := []table.Member{
		{ID: "a", Zone: "x", State: table.Alive},
		{ID: "b", Zone: "y", State: table.Alive},
		{ID: "c", Zone: "x", State: table.Down},
		{ID: "d", Zone: "y", State: table.Alive},
		{ID: "e", Zone: "x", State: table.Alive},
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
