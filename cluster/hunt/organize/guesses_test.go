package organize

import (
	"fmt"
	"testing"
)

func TestCounterIsBounded(t *testing.T) {
	const teams, limit = 10_000, 200 * groupOverhead
	c := wrongCounter{groups: map[groupKey]*wrongGroup{}, limit: limit}
	for c.team = 1; c.team <= teams; c.team++ {
		c.add(groupKey{"a", uint64(c.team)}, fmt.Sprint("unique ", c.team), 0)
		if c.team > teams/2 && c.team%10 == 0 { // it becomes common only after the counter is full
			c.add(groupKey{"a", 0}, "common", 0)
		}
		if len(c.groups) > limit/groupOverhead {
			t.Fatalf("%d groups after %d teams", len(c.groups), c.team)
		}
	}
	top := c.top(1)
	got := top.List[0]
	if !top.Approximate || got.Answer != "common" || got.Teams < teams/20-1 || got.Teams > teams/20 {
		t.Errorf("got %+v, want about %d teams", top, teams/20)
	}
}
