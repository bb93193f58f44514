package client_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httptrace"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"cairn/fsm"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

// fakeNode serves submissions and a routing table.
type fakeNode struct {
	table               atomic.Pointer[rest.Routing]
	submissions, tables atomic.Int64
	down                atomic.Bool
}

func (j *fakeNode) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	switch {
	case strings.HasSuffix(r.URL.Path, "/routing"):
		j.tables.Add(1)
		json.NewEncoder(w).Encode(j.table.Load())
	case j.down.Load():
		w.Header().Set("Content-Type", "application/problem+json")
		w.WriteHeader(http.StatusServiceUnavailable)
		json.NewEncoder(w).Encode(rest.Problem{
			Code: "unavailable", Title: "unavailable", Status: http.StatusServiceUnavailable,
		})
	default:
		j.submissions.Add(1)
		json.NewEncoder(w).Encode(rest.Submission{Verdict: "incorrect"})
	}
}

// TestDirect checks that submissions go to the known leader, and that a failure there falls back
// to another node and refreshes the table.
func TestDirect(t *testing.T) {
	var entry, leader fakeNode
	at := serve(t, &entry)
	split := fsm.SplitSlots(4)
	table := func(addr string) *rest.Routing {
		r := &rest.Routing{SlotFunction: fsm.SlotVersion}
		for i, s := range split {
			p := rest.RoutePartition{ID: fsm.PartitionID(i), Slots: [2]fsm.Slot{s.First, s.Last}}
			if s.Contains(fsm.SlotOf("maze", "ours")) {
				p.Leader = strings.TrimPrefix(addr, "http://")
			}
			r.Partitions = append(r.Partitions, p)
		}
		return r
	}
	entry.table.Store(table(serve(t, &leader)))
	c := dial(t, at)
	c.Direct = true
	submit := func(team fsm.TeamID, entries, leaders, tables int64) {
		t.Helper()
		_, err := c.Submit(t.Context(), "maze", team, rest.NewSubmission{Clue: "gate", Answer: "x"}, "")
		if err != nil {
			t.Fatal(err)
		}
		e, l, n := entry.submissions.Load(), leader.submissions.Load(), entry.tables.Load()
		if e != entries || l != leaders || n != tables {
			t.Fatalf("%d at the entry, %d at the leader, %d tables; want %d, %d, %d", e, l, n, entries, leaders, tables)
		}
	}
	submit("ours", 0, 1, 1)
	submit("ours", 0, 2, 1)
	other := fsm.TeamID("other")
	for i := 0; table("x").Leader("maze", other) != ""; i++ {
		other = fsm.TeamID("other-" + string(rune('a'+i)))
	}
	submit(other, 1, 2, 1) // no known leader: any node
	leader.down.Store(true)
	entry.table.Store(table(at))
	submit("ours", 2, 2, 1)
	submit("ours", 3, 2, 2) // the refreshed table names another leader
	entry.table.Store(&rest.Routing{SlotFunction: fsm.SlotVersion + 1, Partitions: table(at).Partitions})
	if got := entry.table.Load().Leader("maze", "ours"); got != "" {
		t.Errorf("a slot function that is not known leads to %q", got)
	}
}

// freezing is a cluster whose first node freezes after serving the routing table once.
type freezing struct{ asked map[string]int }

func (f *freezing) RoundTrip(r *http.Request) (*http.Response, error) {
	httptrace.ContextClientTrace(r.Context()).GotConn(httptrace.GotConnInfo{})
	f.asked[r.URL.Host]++
	if r.URL.Host == "one" && f.asked["one"] > 1 {
		<-r.Context().Done()
		return nil, r.Context().Err()
	}
	w := httptest.NewRecorder()
	if strings.HasSuffix(r.URL.Path, "/routing") {
		fmt.Fprintf(w, `{"slot_function":%d,"partitions":[{"slots":[0,65535],"leader":"leader"}]}`, fsm.SlotVersion)
	} else {
		fmt.Fprint(w, `{"verdict":"incorrect"}`)
	}
	answer := w.Result()
	answer.Request = r
	return answer, nil
}

// TestDirectFrozen checks that a frozen node delays one submission, not one per table refresh.
func TestDirectFrozen(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := &freezing{asked: map[string]int{}}
		c := &client.Client{Addrs: []string{"http://one", "http://two"}, HTTP: &http.Client{Transport: f}, Direct: true}
		for range 5 {
			_, err := c.Submit(t.Context(), "maze", "red", rest.NewSubmission{Clue: "gate", Answer: "x"}, "")
			if err != nil {
				t.Error(err)
			}
			time.Sleep(10 * time.Second)
		}
		if f.asked["leader"] != 5 || f.asked["one"] != 2 || f.asked["two"] != 3 {
			t.Errorf("asked %v", f.asked)
		}
	})
}
