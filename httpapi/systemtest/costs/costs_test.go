//go:build full && !race

package costs

import (
	"flag"
	"fmt"
	"net/http"
	"os"
	"runtime"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"cairn/cluster/hunt/access/permission"
	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/internal/pipeline"
	"cairn/httpapi/rest"
)

// connectionBytes is the memory of both ends of a connection, which the limit on connections bounds.
const connectionBytes = 16 << 10

var (
	only = flag.String("operations", "", "call only the operations with these `ids`, separated by |")
	// There are thousands of measurements, among which a failure would be hard to find.
	printAll = flag.Bool("measurements", false, "with -v, also print the measurements that are within their limits")
)

// longForm selects the longest texts, the fullest cluster and every role, as "make test-extended" does.
var longForm = os.Getenv("CAIRN_LONG") == "1"

// roles are the keys of hunt.tokens, and "stranger", who has no token.
var roles = []string{"stranger", "team", "display", "judge", "creator", "organizer", "admin"}

// TestCosts is described in the package's comment.
func TestCosts(t *testing.T) {
	// A sync.Pool keeps an item for each CPU. With several CPUs, the scheduler would decide whether a request has to
	// allocate an item.
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))

	// The limits cannot all be reached in one hunt. Each state also has a node of its own, to keep the heap small.
	states := []struct {
		name  string
		build func(*node) *hunt
	}{
		{"texts", (*node).textsHunt},
		{"play", (*node).playHunt},
		{"cluster", (*node).huntInFullCluster},
	}

	succeeded := map[*rest.Operation]bool{}
	completed := 0
	for _, state := range states {
		t.Run(state.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				const rate = pipeline.MaxRate // it is never reached
				n := newNode(t, pipeline.Limits{Team: rate, Staff: rate, Address: rate})
				h := state.build(n)
				h.values["archive"] = string(n.must("GET", h.path("/export?results=true"), apitest.Organizer, ""))
				for _, op := range operations() {
					if *only == "" || slices.Contains(strings.Split(*only, "|"), op.ID) {
						succeeded[op] = n.checkOperation(h, op) || succeeded[op]
					}
				}
				completed++
			})
		})
	}

	if completed < len(states) || *only != "" {
		return
	}
	for _, op := range rest.Operations() {
		if _, excused := neverSucceed[op]; succeeded[op] == excused {
			t.Errorf("%s: succeeded is %t; give it what it needs, or correct neverSucceed; -measurements shows why",
				op.ID, succeeded[op])
		}
	}
}

// checkOperation calls an operation with each of its URLs and as each role, and reports whether a call has succeeded.
func (n *node) checkOperation(h *hunt, op *rest.Operation) (succeeded bool) {
	body := n.bodyOf(op)
	unread := map[int64]bool{} // the sizes of the responses whose memory has been checked
	for i, url := range n.urlsOf(op) {
		servedOrganizer := false
		for _, role := range roles {
			if role == "admin" && servedOrganizer && !longForm { // both roles take the same path through the handler
				continue
			}
			if i > 0 && role == "admin" && op.Access != permission.Admin { // the organizer has tried this variant
				continue
			}
			if role == "creator" && h.tokens[role] == "" { // it differs from an organizer only in a full cluster
				continue
			}
			next := func() request {
				return request{op.Method, n.expand(h, url), h.tokens[role], n.expand(h, body)}
			}
			name := fmt.Sprintf("%s %.120s as %s", op.Method, n.expand(h, url), role)

			_, exempt := wholeNode[op]
			w := n.call(name, next())
			succeeded = succeeded || w.status < http.StatusMultipleChoices
			servedOrganizer = role == "organizer" && w.status < http.StatusMultipleChoices
			if exempt && role != "admin" && w.status < http.StatusMultipleChoices {
				n.t.Errorf("%s: only an operator's requests can be in wholeNode", name)
			}

			// net/http buffers a small response, whose request then ends whether or not its client reads.
			isStream := w.status == http.StatusSwitchingProtocols || op.Media == "text/event-stream"
			lasts := w.received > 4<<10 || (isStream && w.status < http.StatusMultipleChoices) || w.status == 0

			// Printing takes seconds, so the short form checks the memory only of the first URL, which has every sheet.
			repeatsPrinting := i > 0 && strings.Contains(op.Path, "/sheets/") && !longForm
			if lasts && !exempt && !unread[w.received] && !repeatsPrinting {
				unread[w.received] = true
				n.checkMemory(name, next)
			}
		}
	}
	return succeeded
}

// outcome is what a client that reads has received.
type outcome struct {
	status   int64 // 0 if the request is still waiting, as a long poll may
	received int64 // bytes in the body
}

// call sends a request with a client that reads.
func (n *node) call(name string, r request) outcome {
	clients := n.openAll(r, 1, true)
	closeAll(clients)

	c := clients[0]
	n.log(fmt.Sprintf("%s: %d", name, c.status.Load()))
	if problem := c.problem.Load(); problem != nil {
		n.log(problem)
	}
	return outcome{status: c.status.Load(), received: c.received.Load()}
}

// checkMemory fails the test if requests whose clients do not read hold memory without a lease.
func (n *node) checkMemory(name string, next func() request) {
	r := next()
	count := 4 // several requests outweigh the noise of the heap
	if r.method != "GET" || strings.Contains(r.url, "/export") {
		count = 1
	}

	before := liveHeap()
	clients := n.openAll(r, count, false)
	reserved := n.api.Reserved()
	during := liveHeap()
	closeAll(clients)

	heap := during - before
	if heap > reserved {
		// What is still in use afterwards is the hunt's own state, or is in a cache, and both have limits.
		heap = during - max(before, liveHeap())
	}

	report := fmt.Sprintf("%s: %d unread hold %d KiB, and have reserved %d", name, count, heap>>10, reserved>>10)
	if heap <= reserved+count*connectionBytes {
		n.log(report)
	} else {
		n.t.Errorf("%s; reserve it with admission.Reserve", report)
	}
	if left := n.api.Reserved(); left != 0 {
		n.t.Fatalf("%s: %d bytes stay reserved after the clients have gone", name, left)
	}
}

func (n *node) log(measurement any) {
	n.t.Helper()
	if *printAll {
		n.t.Log(measurement)
	}
}

func liveHeap() int {
	runtime.GC()
	runtime.GC() // the second collection empties every sync.Pool
	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	return int(stats.HeapAlloc)
}
