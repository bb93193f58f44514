//go:build full

package e2e

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"cairn/cluster/clustertest"
	"cairn/fsm"
	"cairn/httpapi/cli/demo/load"
	"cairn/httpapi/cli/demo/local"
	"cairn/httpapi/cli/demo/play"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

func (c *cluster) partitionTable() []rest.Partition {
	c.t.Helper()
	list, err := client.Call(c.t.Context(), c.admin(), rest.ListPartitions, rest.Read{}, nil)
	if err != nil {
		c.t.Fatal(err)
	}
	return list.Partitions
}

// awaitSplit waits until a node has counted one split for the reason.
func (c *cluster) awaitSplit(reason string, within time.Duration, meanwhile func()) {
	c.t.Helper()
	line := fmt.Sprintf("cairn_partition_splits_total{reason=%q} 1\n", reason)
	eventually(c.t, within, "a split for "+reason, func() error {
		meanwhile()
		for i := range c.Nodes() {
			if _, _, body := c.get(i, "/metrics"); strings.Contains(string(body), line) {
				return nil
			}
		}
		return fmt.Errorf("no node has the metric %s", line)
	})
	c.settle()
}

// TestSplitBySize registers one team more than a partition may have, and then splits by hand.
func TestSplitBySize(t *testing.T) {
	parallel(t)
	c := start(t, 1, local.NoRateLimits()...)
	if _, err := load.CreateHunt(t.Context(), c.admin(), "large", clustertest.SplitTeams+1); err != nil {
		t.Fatal(err)
	}
	c.awaitSplit("size", settleWithin, func() {})
	c.mustCLI("partitions", "split", "0", "--at", "100")
	c.mustCLI("partitions", "split", "0", "--at", "100") // a retry
	c.awaitSplit("manual", settleWithin, func() {})
	c.mustCLI("partitions", "split", "1")
	parts, teams := c.partitionTable(), 0
	for _, p := range parts {
		teams += p.Teams
	}
	if len(parts) != 4 || parts[3].Slots[0] < fsm.Slots*74/100 || parts[3].Slots[0] > fsm.Slots*76/100 ||
		teams != clustertest.SplitTeams+1 {
		t.Errorf("%d teams in %+v", teams, parts)
	}
}

// TestSplitByLoad sends all submissions to teams in the lowest tenth of the slots. Their partition
// must be cut among them, and not in the middle of its range.
func TestSplitByLoad(t *testing.T) {
	onlyLongForm(t, "it needs most of the machine")
	t.Setenv("GOMAXPROCS", "1") // a split needs a leader that uses a quarter of its cores, and the nodes share them
	const hotSlots = fsm.Slots / 10
	c := start(t, 3, local.NoRateLimits()...)
	hunt, err := load.CreateHunt(t.Context(), c.admin(), "hot", 10_000)
	if err != nil {
		t.Fatal(err)
	}
	hot := slices.DeleteFunc(hunt.Teams, func(team play.Team) bool { return fsm.SlotOf(hunt.ID, team.ID) >= hotSlots })
	runs := 0
	c.awaitSplit("load", 10*time.Minute, func() {
		runs++

		// The leader must be clearly busier than another node. With batches it is not, because most of their cost is
		// that of applying them on all replicas. The partition would then split for its size instead.
		leader := c.URLs()[c.leader(hunt.ID, hot[0].ID)]
		r, err := load.Single(t.Context(), load.Config{
			Addrs: []string{leader}, Hunt: hunt.ID, Clue: load.Clue, Teams: hot,
			Concurrency: 64, For: 2 * time.Second, Run: fmt.Sprint("run", runs),
		})
		if err != nil || len(r.Errors) > 0 {
			t.Fatalf("%v, %+v", err, r)
		}
	})
	parts := c.partitionTable()
	if len(parts) != 4 || parts[1].Slots[0] < hotSlots/4 || parts[1].Slots[0] > hotSlots*3/4 {
		t.Errorf("want four partitions, of which the second begins near slot %d: %+v", hotSlots/2, parts)
	}
}
