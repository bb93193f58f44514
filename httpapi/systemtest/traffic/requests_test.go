//go:build full

package traffic

import (
	"cmp"
	"crypto/sha256"
	_ "embed"
	"fmt"
	"io"
	"maps"
	"path"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"text/tabwriter"
	"time"

	"cairn/cluster"
	"cairn/cluster/hunt/access/permission"
	"cairn/cluster/hunt/archive"
	"cairn/cluster/restore"
	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/httpapi/rest"
)

// This file measures single requests to every endpoint. The network has no latency, so a request takes a few
// milliseconds of virtual time, and fits between two heartbeats. Only Raft's randomized appends and background work can
// fall into that time. They never lower a count, so each request is measured in several rounds, each with a new hunt.
const rounds = 3

// growing has the endpoints whose cost grows with the cluster although they leave the controller's state as it is, with
// the reasons. An endpoint that does not grow must be removed.
var growing = map[*rest.Operation]string{
	rest.FindHunt.Operation:          "it searches all hunts for a join code",
	rest.GetCluster.Operation:        "it reports on every node",
	rest.ListNodes.Operation:         "it reports on every node",
	rest.GetKeys.Operation:           "it reports on every node",
	rest.ListLostFiles.Operation:     "it reports on every node",
	rest.ListPartitions.Operation:    "it reports on every partition",
	rest.RecoverPartitions.Operation: "it reads the report on every node, even if it then changes nothing",
	rest.SplitPartition.Operation:    "it reads the report on every node, even if it then changes nothing",

	// A reset or a team's deletion does the same if it removes a photo. The scripts measure them without photos.
	rest.EraseHunt.Operation:     "any node may have an erased photo in its cache",
	rest.WithdrawPhoto.Operation: "as for an erasure; game.MaxWithdrawals limits how often a team causes it",
}

var (
	//go:embed testdata/hunt.json
	scriptDocument string
	//go:embed testdata/play.txt
	playScript string
	//go:embed testdata/end.txt
	endScript string
	//go:embed testdata/operator.txt
	operatorScript string
)

// A call to each further node or partition of the large cluster would add two messages for each, and a report on each
// far more than 50 bytes. A request may grow by less than that.
var (
	furtherNodes    = largeCluster - smallCluster
	allowedMessages = 3 * furtherNodes / 2
	allowedBytes    = 50 * furtherNodes
)

// samplesScript has a line for each endpoint that no script names, so that a new endpoint is measured too.
func samplesScript() string {
	named := map[*rest.Operation]bool{rest.OpenSocket.Operation: true} // see measureStreams
	for _, st := range parse(playScript + endScript + operatorScript) {
		named[st.op] = named[st.op] || st.status == "2" || onlyRejected[st.op]
	}

	var script strings.Builder
	for _, op := range rest.Operations() {
		if !named[op] {
			fmt.Fprintln(&script, "admin", op.ID)
		}
	}
	return script.String()
}

// onlyRejected has the endpoints that cannot succeed without an identity provider.
var onlyRejected = map[*rest.Operation]bool{
	rest.StartSignIn.Operation:  true,
	rest.FinishSignIn.Operation: true,
}

// missing has well-formed values that name nothing, for the parameters that reject the word "missing".
var missing = map[string]string{"media": "$missing_file", "item": "red.999", "adjustment": "999", "partition": "999"}

// otherStatus has the failed lookups whose status is not 404.
var otherStatus = map[string]string{
	"findRun hunt=missing":          "200", // it does not reveal whether a hunt exists
	"downloadPackFile team=missing": "200", // all teams have the same files
	"openSocket team=missing":       "400", // a step has no handshake
}

// failedLookupsScript calls each endpoint with an unknown token and with an unknown value of each parameter of its
// path. Where a token is optional, a stranger also asks for a hunt that is private, and for one that does not exist.
func failedLookupsScript() string {
	var script strings.Builder
	for _, op := range rest.Operations() {
		if op.Access != permission.Open {
			fmt.Fprintln(&script, "forger", op.ID, "-> 401")
		}
		if slices.Contains([]permission.Level{permission.Read, permission.Preview, permission.Register}, op.Access) {
			fmt.Fprintln(&script, "stranger", op.ID, "-> 4")
			fmt.Fprintln(&script, "stranger", op.ID, "hunt=missing -> 4")
		}

		for _, p := range op.Params {
			if p.InPath {
				lookup := fmt.Sprintf("%s %s=%s", op.ID, p.Name, cmp.Or(missing[p.Name], "missing"))
				fmt.Fprintln(&script, "admin", lookup, "->", cmp.Or(otherStatus[lookup], "404"))
			}
		}
	}
	return script.String()
}

// newRound returns a run with the values that the scripts and the samples need from the start.
func (s *sim) newRound(hunt string) *scriptRun {
	picture, err := io.ReadAll(photo(0))
	s.check(err)

	r := s.newScriptRun(hunt)
	maps.Copy(r.values, map[string]string{
		"team": "red", "open_clue": "gate", "answer": "iron", "hint": "rust", "prize": "mug", "clue": "dial",
		"offered_clue": "crypt", "skippable_clue": "crypt", "photo": string(picture),
		"media": clueFileID, "logo": fmt.Sprintf("%x", sha256.Sum256(logoFile)), "force": "true",

		// Only failed lookups use these.
		"forger":       s.tokens.AdminToken[:len(s.tokens.AdminToken)-8] + "AAAAAAAA",
		"missing_file": strings.Repeat("a", 64),
		"node":         "n01", "partition": "0", "webhook": "missing", "extract": "none", "hunt_owner": "missing",
	})
	r.values["title"] = "The old town"
	r.values["document"] = r.expand(scriptDocument)
	r.values["title"] = "The new town"
	r.values["edited"] = r.expand(scriptDocument)
	return r
}

// derive sets the values that a client computes from the response to a step.
func (r *scriptRun) derive(st step) {
	r.values["picture"] = path.Base(r.values["logo_url"])

	if slices.Contains(st.save, "backup") {
		source := restore.Source{Archive: strings.NewReader(r.values["backup"]), Game: game.NewHunt}
		hunt, _, err := restore.ReadHunt(r.t.Context(), source, fsm.HuntID(r.values["hunt"]))
		r.check(err)
		var extract strings.Builder
		r.check(archive.WriteExtract(&extract, hunt, false))
		r.values["extract"] = extract.String()
		r.values["stored_document"] = string(hunt.Document)
	}
}

// measuredStep has what a step has cost the whole cluster in each round. The lists are sorted.
type measuredStep struct {
	step
	optional        bool // no later step depends on it, so a round may omit it
	messages, bytes []int
	entries         []int // of the controller's log
	partitions      []int // whose logs have grown
}

// isCheap reports whether a round has cost so little that the step passes, whatever the other cluster measures.
func (m *measuredStep) isCheap() bool {
	return len(m.messages) > 0 && m.messages[0] <= allowedMessages && m.bytes[0] <= allowedBytes && m.entries[0] == 0
}

// exceeds reports whether m has cost more than allowed beyond base. The two functions select a round of each.
func (m *measuredStep) exceeds(own func([]int) int, base *measuredStep, other func([]int) int) bool {
	return own(m.messages) > other(base.messages)+allowedMessages ||
		own(m.bytes) > int(maxGrowth*float64(other(base.bytes)))+allowedBytes
}

func median(sorted []int) int { return sorted[len(sorted)/2] }

// measureRequests runs the scripts.
func (s *sim) measureRequests() (measured []*measuredStep) {
	add := func(script string, optional bool) {
		for _, st := range parse(script) {
			measured = append(measured, &measuredStep{step: st, optional: optional})
		}
	}
	add(playScript+samplesScript(), false)
	add(failedLookupsScript(), true)
	add(endScript, false)

	// A node fetches a hunt's document when it first lists the hunt, and the large cluster has more hunts by now.
	for node := range s.nodes {
		s.newScriptRun("").send(node, parse("stranger listHunts")[0])
	}

	for round := range rounds {
		r := s.newRound(fmt.Sprint("town", round))
		for i, m := range measured {
			if !m.optional || !m.isCheap() {
				r.measureStep(i, m)
			}
		}
		if s.t.Failed() {
			s.t.FailNow() // the other rounds would repeat the errors
		}
	}
	return measured
}

// checkOperatorScript requires that each of the operator's steps changes the controller's state. They may therefore
// grow, and need not run on the large cluster.
func (s *sim) checkOperatorScript() {
	r := s.newRound("town0")
	for _, st := range parse(operatorScript) {
		if st.op == rest.RemoveNode.Operation { // only a node that is down can be removed
			cluster.InternalsOf(s.nodes[len(s.nodes)-1]).Stop()
			time.Sleep(2 * cluster.DefaultNodeTimeout)
		}

		before := s.controllerLeader().Meta.State()
		r.send(0, st)
		r.derive(st)
		if s.controllerLeader().Meta.State() == before || st.op.Method == "GET" {
			s.t.Errorf("%s does not change the controller's state, so it belongs in another script", st.line)
		}
	}
}

// measureStep sends step number i, through another node than the step before, and adds its cost to m.
func (r *scriptRun) measureStep(i int, m *measuredStep) {
	node := r.remoteNodes(r.expand(cmp.Or(m.with["hunt"], "$hunt")))[i%2]
	r.avoidHeartbeat(100 * time.Millisecond)

	log := r.controllerLeader().Meta.Raft()
	sentBefore, lastBefore, indexesBefore := r.sent(), log.Last(), r.partitionIndexes()
	r.send(node, m.step)
	r.awaitFollowers()
	sent, entries, grown := r.sent().minus(sentBefore), log.Last()-lastBefore, r.partitionIndexes()
	maps.DeleteFunc(grown, func(id fsm.PartitionID, index uint64) bool { return index == indexesBefore[id] })

	insert := func(list []int, n int) []int { return slices.Sorted(slices.Values(append(list, n))) }
	total := func(mean float64) int { return int(mean*float64(len(r.nodes)) + 0.5) }
	m.messages = insert(m.messages, total(sent.messages))
	m.bytes = insert(m.bytes, total(sent.bytes))
	m.entries = insert(m.entries, int(entries))
	m.partitions = insert(m.partitions, len(grown))

	r.derive(m.step)
	if entries > 0 {
		r.catchUp() // or the next step would pay for the delivery of these entries
	}
}

// awaitFollowers returns when all replicas of each partition have the same log. A busy leader defers the append to its
// slower follower, which would otherwise count for a later step.
func (s *sim) awaitFollowers() {
	synctest.Wait()
	indexes, start := s.partitionIndexes(), time.Now()
	for _, n := range s.nodes {
		for _, r := range cluster.InternalsOf(n).Replicas.All() {
			for r.Raft().Last() < indexes[r.ID()] {
				if time.Since(start) > 10*time.Second {
					s.t.Fatalf("a replica of partition %d does not catch up", r.ID())
				}
				time.Sleep(5 * time.Millisecond)
			}
		}
	}
}

// avoidHeartbeat returns when the next heartbeat is at least d away. All periodic work is aligned to the heartbeats.
func (s *sim) avoidHeartbeat(d time.Duration) {
	const interval = cluster.DefaultHeartbeatInterval
	if left := interval - time.Since(s.tick)%interval; left < d || left == interval {
		time.Sleep(left%interval + time.Millisecond)
	}
}

// catchUp returns when every node has the controller's current state.
func (s *sim) catchUp() {
	var reads sync.WaitGroup
	for _, n := range s.nodes {
		reads.Go(func() {
			if err := cluster.InternalsOf(n).Meta.ReadIndex(s.t.Context()); err != nil {
				s.t.Error(err)
			}
		})
	}
	reads.Wait()
}

func (s *sim) controllerLeader() cluster.Internals {
	at := slices.IndexFunc(s.nodes, func(n *cluster.Node) bool { return cluster.InternalsOf(n).Meta.Raft().Leads() })
	if at < 0 {
		s.t.Fatal("the controller has no leader")
	}
	return cluster.InternalsOf(s.nodes[at])
}

// partitionIndexes returns the last index of each partition's log.
func (s *sim) partitionIndexes() map[fsm.PartitionID]uint64 {
	indexes := map[fsm.PartitionID]uint64{}
	for _, n := range s.nodes {
		for _, r := range cluster.InternalsOf(n).Replicas.All() {
			indexes[r.ID()] = max(indexes[r.ID()], r.Raft().Last())
		}
	}
	return indexes
}

// compareRequests checks each step's cost in the large cluster against its cost in the small cluster.
func compareRequests(t *testing.T, small, large []*measuredStep) {
	var table strings.Builder
	w := tabwriter.NewWriter(&table, 0, 0, 2, ' ', 0)
	fmt.Fprintf(w, "per request, in each round\tmessages at %d\tat %d\tbytes at %[1]d\tat %[2]d\n",
		smallCluster, largeCluster)

	grown := map[*rest.Operation]bool{}
	for i, a := range small {
		b := large[i]
		fmt.Fprintf(w, "%.60s\t%v\t%v\t%v\t%v\n", a.line, a.messages, b.messages, a.bytes, b.bytes)
		checkControllerLog(t, b)

		// The cheapest round has the least noise. It is compared with the median, so that a round in which the small
		// cluster happened to find something in a cache does not fail the test.
		scatters := b.partitions[0] > median(a.partitions)+furtherNodes/2
		sendsMore := b.exceeds(slices.Min, a, median)

		switch {
		case growing[a.op] != "" && a.caller != "forger" && a.with["hunt"] != "missing":
			grown[a.op] = grown[a.op] || b.exceeds(median, a, slices.Min)
		case scatters:
			t.Errorf("%s: appends to %v of %d partitions", a.line, b.partitions, largeCluster)
		case sendsMore && !a.changesController:
			t.Errorf("%s: grows from %v messages and %v bytes on %d nodes to %v and %v on %d",
				a.line, a.messages, a.bytes, smallCluster, b.messages, b.bytes, largeCluster)
		}
	}
	for op, reason := range growing {
		if !grown[op] {
			t.Errorf("%s may grow because %s, but does not: remove it from the list", op.ID, reason)
		}
	}

	w.Flush()
	if testing.Verbose() {
		t.Log("\n" + table.String())
	}
}

// checkControllerLog requires that exactly the steps with a star append to the controller's log, and no read does.
func checkControllerLog(t *testing.T, m *measuredStep) {
	switch appends := m.entries[0] > 0; {
	case appends && (m.op.Method == "GET" || m.status[0] != '2'):
		t.Errorf("%s: a read or a rejected request appends to the controller's log", m.line)
	case appends && !m.changesController:
		t.Errorf("%s: appends to the controller's log, which every node stores; if it must, give it a line with a star",
			m.line)
	case !appends && m.changesController:
		t.Errorf("%s: appends nothing to the controller's log, so remove its star", m.line)
	}
}
