package simulated

import (
	"context"
	"math/rand/v2"
	"net/http"
	"os"
	"runtime/debug"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster/clustertest/simulation"
	"cairn/cluster/hunt"
	"cairn/fsm"
	"cairn/httpapi"
	"cairn/httpapi/client"
	"cairn/httpapi/systemtest/jepsen"
)

// TestMain reduces the frequency of garbage collection, because simulations allocate much and retain little.
func TestMain(m *testing.M) {
	debug.SetGCPercent(400)
	m.Run()
}

// long reports whether the tests run in their long form, as in "make test-extended".
func long() bool { return os.Getenv("CAIRN_LONG") == "1" }

const (
	// callTimeout is how long a client waits for a response. nodeTimeout is the deadline that it sends to the node,
	// which is shorter so that the node's response to a timeout arrives.
	callTimeout = 8 * time.Second
	nodeTimeout = 7500 * time.Millisecond
)

// rig is a simulated cluster whose nodes serve the REST API, with a client and a history.
type rig struct {
	*simulation.Cluster
	t      *testing.T
	client *jepsen.Client
	log    *jepsen.Log
}

// newRig bootstraps a cluster. It must be called in a bubble, and the caller must close the rig.
func newRig(t *testing.T, conf simulation.Config, rng *rand.Rand) *rig {
	t.Helper()
	conf.Handler = newAPI
	c := simulation.NewCluster(t, conf, rng)
	return &rig{
		Cluster: c,
		t:       t,
		client:  clientOf(c, jepsen.Target{Admin: c.AdminToken()}),
		log:     jepsen.NewLog(time.Now(), nil),
	}
}

// runDirected calls script in a bubble, with a cluster that has a fixed number of partitions and spreads its hunts.
func runDirected(t *testing.T, nodes, partitions int, script func(t *testing.T, r *rig)) {
	synctest.Test(t, func(t *testing.T) {
		conf := simulation.Config{Nodes: nodes, Partitions: partitions, SpreadHunts: true}
		r := newRig(t, conf, rand.New(rand.NewPCG(1, 1)))
		defer r.Close()
		script(t, r)
	})
}

// newAPI returns the REST API of a node, without rate limits.
func newAPI(ctx context.Context, n *simulation.Node, game *hunt.Service) http.Handler {
	return httpapi.New(httpapi.Config{
		Cluster:  httpapi.Node{Node: n.Node, Service: n.Auth(), Hunts: game},
		Logger:   n.Config.Logger,
		Stopping: ctx,
	})
}

// clientOf returns a client of a cluster, with the tokens of target.
func clientOf(c *simulation.Cluster, target jepsen.Target) *jepsen.Client {
	target.URLs = c.URLs()
	return &jepsen.Client{Target: target, HTTP: c.HTTPClient(), Timeout: nodeTimeout, Life: c.Life, Joined: c.Nodes}
}

// admin returns a client of one node with the admin's token. Unlike the client of the workloads, it retries.
func (r *rig) admin(node int) *client.Client {
	return &client.Client{Addrs: r.client.URLs[node : node+1], Token: r.client.Admin, HTTP: r.client.HTTP}
}

// check ends the test at an error.
func (r *rig) check(err error) {
	r.t.Helper()
	if err != nil {
		r.t.Fatal(err)
	}
}

// history returns the operations so far.
func (r *rig) history() []jepsen.Op {
	ops, err := r.log.Ops()
	if err != nil {
		r.t.Error(err)
	}
	return ops
}

// inspectedClient is the client of the quiz, with the two checks that only a simulation can make: it knows the true
// time, and it can read the state of each replica.
type inspectedClient struct {
	*jepsen.Client
	rig *rig
	// checksTimes is false under faults that keep nodes from comparing their clocks.
	checksTimes bool
}

// Submit also verifies the submission's timestamp, while some clocks may be wrong. A timestamp that is an hour late
// would end a hunt early for all teams of a partition.
func (c inspectedClient) Submit(
	ctx context.Context, node int, team fsm.TeamID, clue fsm.ClueID, answer, key string,
) (jepsen.Result, error) {
	sent := time.Now()
	result, err := c.Client.Submit(ctx, node, team, clue, answer, key)
	if err != nil || !c.checksTimes || !c.rig.TimesAreReliable() {
		return result, err
	}

	// A replayed result has the time of an earlier attempt.
	at := result.At.Std()
	early := !result.Replayed && at.Before(sent.Add(-simulation.TimeTolerance))
	late := at.After(time.Now().Add(simulation.TimeTolerance))
	if early || late {
		c.rig.t.Errorf("times: %s, sent at %v and acknowledged at %v, has the timestamp %v",
			key, sent.UTC(), time.Now().UTC(), at)
	}
	return result, nil
}

// Hashes reads the running replicas directly. Unlike the API's consistency check, that includes the replicas of the
// controller, and works after nodes were lost for good.
func (c inspectedClient) Hashes(ctx context.Context, _ int) (hashes []jepsen.Hash, err error) {
	replicas, _ := c.rig.Hashes(ctx) // the checker compares them
	for _, h := range replicas {
		hashes = append(hashes, jepsen.Hash(h))
	}
	return hashes, ctx.Err()
}
