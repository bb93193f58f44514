package handlers

import (
	"net/http"
	"strings"
	"testing"

	"cairn/fsm"
	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
)

// TestConsistencyCheck checks that the response has the replicas' hashes, and that they change with the
// state.
func TestConsistencyCheck(t *testing.T) {
	s := newServer(t)
	ask := func(body string) rest.PartitionConsistency {
		t.Helper()
		var out rest.ConsistencyCheck
		s.must(t, &out, "POST", "/v1/cluster/consistency-checks", apitest.Admin, body)
		if len(out.Partitions) != 1 || !out.Partitions[0].Agree || len(out.Partitions[0].Replicas) != 1 {
			t.Fatalf("%+v", out)
		}
		return out.Partitions[0]
	}
	// Compare before a hunt exists, because compressed rules differ between Go releases.
	golden(t, "consistency", s.must(t, nil, "POST", "/v1/cluster/consistency-checks", apitest.Admin, `{}`).body)
	before := ask(`{}`)
	if again := ask(`{"partitions":[0]}`); again.Replicas[0] != before.Replicas[0] || len(before.Replicas[0].Hash) != 64 {
		t.Errorf("%+v, then %+v", before, again)
	}
	s.withMaze(t)
	if after := ask(`{}`); after.Replicas[0].Hash == before.Replicas[0].Hash {
		t.Errorf("a hunt and two teams left the hash as it was: %+v", after)
	}
	for body, want := range map[string]int{`{"partitions":[9]}`: 404, `{"partitions":["x"]}`: 400, `{"partition":1}`: 400, "": 400} {
		if a := s.do(t, "POST", "/v1/cluster/consistency-checks", apitest.Admin, body); a.status != want {
			t.Errorf("%s: %d %s", body, a.status, a.body)
		}
	}
	s.cluster.Fault = func(method string) error {
		if method == "CheckConsistency" {
			return fsm.Errorf(fsm.Conflict, "injected")
		}
		return nil
	}
	if a := s.do(t, "POST", "/v1/cluster/consistency-checks", apitest.Admin, `{}`); a.status != http.StatusConflict || a.code(t) != "conflict" || !strings.Contains(a.body, "injected") {
		t.Errorf("a rejected check: %d %s", a.status, a.body)
	}
}
