//go:build full

package e2e

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"cairn/fsm"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

// TestRoutingFollowsSplits reads the routing table before and after splits that leave the
// partitions' numbers out of the order of their slots.
func TestRoutingFollowsSplits(t *testing.T) {
	parallel(t)
	c := start(t, 3, exactly(1)...)
	doc := quiz("routes", 1)
	teams, _ := c.open(doc, 24)
	namesLeaders := func(leaders int) func() error {
		return func() error {
			table, err := client.Call(t.Context(), c.admin(), rest.GetRouting, nil, nil)
			if err != nil {
				return err
			}
			reached := map[string]bool{}
			for _, team := range teams {
				url := c.admin().Base(table.Leader(doc.id(), team))
				if i := c.leader(doc.id(), team); i < 0 || url != c.URLs()[i] {
					return fmt.Errorf("team %s is routed to %q, and its leader is node %d", team, url, i)
				}
				reached[url] = true
			}
			if len(reached) < leaders {
				return fmt.Errorf("%d nodes lead the teams", len(reached))
			}
			return nil
		}
	}
	eventually(t, time.Minute, "the table names the leader", namesLeaders(1))
	for _, at := range []fsm.Slot{2 * fsm.Slots / 3, fsm.Slots / 3} {
		eventually(t, time.Minute, "partition 0 splits", func() error {
			_, err := client.Call(t.Context(), c.admin(), rest.SplitPartition,
				rest.PartitionPath{Partition: 0}, rest.NewSplit{At: at})
			return err
		})
	}
	eventually(t, time.Minute, "the table names the new leaders", namesLeaders(3))

	list, err := client.Call(t.Context(), c.admin(), rest.ListPartitions, rest.Read{}, nil)
	if err != nil {
		t.Fatal(err)
	}
	var ids []fsm.PartitionID
	for _, p := range list.Partitions {
		ids = append(ids, p.ID)
	}
	if want := []fsm.PartitionID{0, 2, 1}; !slices.Equal(ids, want) {
		t.Errorf("the partitions are listed as %v, want %v", ids, want)
	}
}
