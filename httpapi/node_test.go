package httpapi

import (
	"testing"

	clusteradmin "cairn/cluster/admin"
	"cairn/fsm"
)

// TestOnlyNamedBeginEmpty checks that recovering all partitions does not recreate any of them
// empty.
func TestOnlyNamedBeginEmpty(t *testing.T) {
	lasting, empty := clusteradmin.Recovery{Partition: 3}, clusteradmin.Recovery{Partition: 7, RecreateOn: "n"}
	if plan, err := withoutRecreated([]clusteradmin.Recovery{lasting, empty}); err != nil || len(plan) != 1 ||
		plan[0].Partition != 3 {
		t.Errorf("%+v, %v", plan, err)
	}
	if _, err := withoutRecreated([]clusteradmin.Recovery{empty}); fsm.KindOf(err) != fsm.Conflict {
		t.Errorf("nothing else is lost: %v", err)
	}
	if plan, err := withoutRecreated(nil); err != nil || len(plan) != 0 {
		t.Errorf("nothing is lost: %+v, %v", plan, err)
	}
}
