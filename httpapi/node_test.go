package httpapi

import (
	"encoding/json"
	"errors"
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

// TestRestPartitionConsistency checks the conversion of a consistency check to its REST form.
func TestRestPartitionConsistency(t *testing.T) {
	for _, tt := range []struct {
		in   clusteradmin.Comparison
		want string
	}{
		{
			clusteradmin.Comparison{
				Partition: 3, Index: 8,
				Replicas: []clusteradmin.ReplicaHash{{Node: "a", Hash: "1"}, {Node: "b", Missing: "away"}},
			},
			`{"id":3,"index":8,"agree":true,"replicas":[{"node":"a","hash":"1"},{"node":"b","missing":"away"}]}`,
		},
		{
			clusteradmin.Comparison{
				Partition: 3, Index: 8, Replicas: []clusteradmin.ReplicaHash{
					{Node: "a", Hash: "1", Differs: true}, {Node: "b", Hash: "2", Differs: true},
				},
			},
			`{"id":3,"index":8,"agree":false,"replicas":[{"node":"a","hash":"1","differs":true},{"node":"b","hash":"2","differs":true}]}`,
		},
		{clusteradmin.Comparison{Partition: 3, Err: errors.New("no leader")}, `{"id":3,"agree":false,"detail":"no leader","replicas":[]}`},
	} {
		got, err := json.Marshal(restPartitionConsistency(&tt.in))
		if err != nil || string(got) != tt.want {
			t.Errorf("got  %s, %v\nwant %s", got, err, tt.want)
		}
	}
}
