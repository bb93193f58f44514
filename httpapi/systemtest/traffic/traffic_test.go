//go:build full

package traffic

import (
	"fmt"
	"os"
	"runtime/debug"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"text/tabwriter"
	"time"

	"cairn/fsm"
	"cairn/httpapi/rest"
)

const (
	smallCluster = 12
	// maxGrowth limits the ratio of a node's cost in the large cluster to its cost in the small cluster.
	maxGrowth = 1.5
	// maxBesideStreams limits the ratio of the messages of a guess with and without streams of other hunts.
	maxBesideStreams = 1.2
)

// largeCluster is at least three times smallCluster, so that a cost proportional to the nodes far exceeds maxGrowth.
var largeCluster = map[bool]int{true: 48, false: 36}[os.Getenv("CAIRN_LONG") == "1"]

// noise is allowed in each comparison. Raft's heartbeats are randomized, so the idle cost differs between windows.
var noise = cost{messages: 2, bytes: 300}

type result struct {
	name string
	cost
}

// run is a cluster and the results that have been measured in it.
type run struct {
	*sim
	results  []result
	requests []*measuredStep
}

// TestTrafficPerNode compares a small and a large cluster in two ways. It sends the requests of phones to each node,
// for small and for spread hunts, and compares what a node sends to other nodes. It then sends single requests to
// every endpoint, and compares what all nodes send. With -v it prints both tables.
func TestTrafficPerNode(t *testing.T) {
	defer debug.SetGCPercent(debug.SetGCPercent(400))
	small := measureAll(t, smallCluster)
	large := measureAll(t, largeCluster)
	if small.requests == nil || large.requests == nil {
		return // a run has failed
	}
	compareNodes(t, small.results, large.results)
	compareRequests(t, small.requests, large.requests)
}

func compareNodes(t *testing.T, small, large []result) {
	var table strings.Builder
	w := tabwriter.NewWriter(&table, 0, 0, 2, ' ', 0)
	fmt.Fprintf(w, "per node and second, net of idle\tmessages at %d\tat %d\tbytes at %[1]d\tat %[2]d\n",
		smallCluster, largeCluster)
	for i, a := range small {
		b := large[i]
		fmt.Fprintf(w, "%s\t%.1f\t%.1f\t%.0f\t%.0f\n", a.name, a.messages, b.messages, a.bytes, b.bytes)
		if b.messages > maxGrowth*max(a.messages, 0)+noise.messages || b.bytes > maxGrowth*max(a.bytes, 0)+noise.bytes {
			t.Errorf("%s grows from %v on %d nodes to %v on %d", a.name, a.cost, smallCluster, b.cost, largeCluster)
		}
	}
	w.Flush()
	t.Log("\n" + table.String())
}

func measureAll(t *testing.T, nodes int) run {
	var r run
	t.Run(fmt.Sprint(nodes), func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			r.sim = newSim(t, nodes)
			small := r.newCrowd(smallHunts)
			spread := r.newCrowd(spreadHunts)
			longNames := r.newCrowd(longNameHunts)
			r.idle = r.measureIdle()
			t.Logf("an idle node sends %v per second", r.idle)

			r.measureHunts("small", small)
			r.measureHunts("spread", spread)
			r.checkOtherStreams(small, spread)
			r.checkUnchangedLeaderboard(spread, longNames)
			r.record("spread", spread, []operation{register})

			r.requests = r.measureRequests()
			if nodes == smallCluster {
				r.checkOperatorScript()
			}
		})
	})
	return r
}

func (r *run) measureHunts(hunts string, phones crowd) {
	r.record(hunts, phones, writes)
	r.acceptPhotos(phones)
	// More teams of a spread hunt have played in the large cluster, so their rows and scores are fetched first.
	r.send(phones, history)
	r.send(phones, screen)
	r.record(hunts, phones, slices.Concat(reads, unlisted()))
	r.measureStreams(hunts, "streams", phones, r.openStreams)
	r.measureStreams(hunts, "sockets", phones, r.openSockets)
}

func (r *run) send(phones crowd, op operation) cost {
	return r.measure(op.name(), func(node, n int) error { return op.send(r.t.Context(), phones[node], n) })
}

func (r *run) add(hunts, name string, c cost) {
	r.results = append(r.results, result{hunts + ": " + name, c})
}

func (r *run) record(hunts string, phones crowd, ops []operation) {
	for _, op := range ops {
		r.add(hunts, op.name(), r.send(phones, op))
	}
}

// openStreams opens the stream of each phone and big screen, and returns the cost of opening them.
func (r *run) openStreams(all *streams, phones crowd) cost {
	return r.measure("open streams", func(node, n int) error {
		switch p := phones[node]; n {
		case 0:
			r.follow(all, p.player, p.Hunt, rest.EventTeam, &p.received)
		case 1:
			r.follow(all, p.screen, p.Hunt, rest.EventLeaderboard, &p.boards)
		}
		return nil
	})
}

// openSockets opens the socket of each phone, and returns the cost of opening them.
func (r *run) openSockets(all *streams, phones crowd) cost {
	return r.measure("open sockets", func(node, n int) error {
		if n > 0 {
			return nil
		}
		return r.followSocket(all, phones[node])
	})
}

// measureStreams measures one kind of connection, "streams" or "sockets". The hunt has a group of clues with the same
// name, which the phones solve while their connections are open.
func (r *run) measureStreams(hunts, kind string, phones crowd, open func(*streams, crowd) cost) {
	for _, p := range phones {
		p.received.Store(0)
		p.boards.Store(0)
	}
	all := r.newStreams()
	opening := open(all, phones)

	// A new stream's leaderboard is read again until it has stopped changing, and a large cluster reads less often.
	const settling = 6
	tail := r.wait(settling)
	r.add(hunts, kind+", opening", cost{opening.messages + settling*tail.messages, opening.bytes + settling*tail.bytes})
	r.add(hunts, kind+", idle", r.wait(2))
	r.add(hunts, kind+", wrong guesses", r.send(phones, wrongGuess))

	// A changed row goes to each node that serves the hunt. The size of a hunt is fixed, and so is the number of its
	// solves: the phones that only the large cluster adds to a spread hunt guess wrong.
	solvers := map[fsm.HuntID]int{}
	solves := make([]bool, len(phones))
	for node, p := range phones {
		solvers[p.Hunt]++
		solves[node] = solvers[p.Hunt] <= smallCluster/spreadHunts.hunts(smallCluster)
	}
	watched := solve(kind)
	c := r.measure("watched solves", func(node, n int) error {
		if !solves[node] {
			return wrongGuess.send(r.t.Context(), phones[node], n)
		}
		return watched.send(r.t.Context(), phones[node], n)
	})
	late := r.wait(1) // the last leaderboards
	r.add(hunts, kind+", solves", cost{c.messages + late.messages, c.bytes + late.bytes})

	for node, p := range phones {
		if p.received.Load() < 2*perNode || p.boards.Load() < 2 {
			r.t.Errorf("%s: the %s of node %d have only %d changes of the team and %d of the leaderboard",
				hunts, kind, node, p.received.Load(), p.boards.Load())
		}
	}
	all.close()
	time.Sleep(window)
}

// checkOtherStreams requires that streams and sockets on every node do not raise the cost of a guess in another hunt.
func (r *run) checkOtherStreams(phones, others crowd) {
	alone := r.send(phones, wrongGuess)
	all := r.newStreams()
	defer time.Sleep(window)
	defer all.close()
	r.openStreams(all, others)
	r.openSockets(all, others)
	time.Sleep(window)
	beside := r.send(phones, wrongGuess)
	r.add("small", "wrong guesses beside the streams of others", beside)
	if beside.messages > maxBesideStreams*alone.messages+noise.messages {
		r.t.Errorf("on %d nodes, the streams of other hunts raise the cost of guesses from %v to %v",
			len(r.nodes), alone, beside)
	}
}

// longNameHunts differ from spreadHunts only in the size of their rows.
var longNameHunts = layout{
	name: "long", teams: spreadHunts.teams, hunts: spreadHunts.hunts, teamName: strings.Repeat("\U0001F5FA", 200),
}

// checkUnchangedLeaderboard requires that reading an unchanged leaderboard again costs the same, however large its rows
// are.
func (r *run) checkUnchangedLeaderboard(shortNames, longNames crowd) {
	row := float64(len(longNameHunts.teamName))
	if first := r.send(longNames, leaderboard); first.bytes < row*float64(longNameHunts.teams)/2 {
		r.t.Errorf("the first read of a leaderboard costs only %v, so its rows are not counted", first)
	}
	short := r.send(shortNames, leaderboard) // its streams have fetched every change
	long := r.send(longNames, leaderboard)
	r.add("spread", "unchanged leaderboard with long names", long)
	if long.bytes-short.bytes >= row {
		r.t.Errorf("an unchanged leaderboard costs %v with short names, and %v with names of %.0f bytes",
			short, long, row)
	}
}
