//go:build full

package traffic

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster"
	"cairn/cluster/engine"
	"cairn/cluster/hunt"
	"cairn/fsm"
	"cairn/fsm/controller/table"
	"cairn/fsm/feature"
	"cairn/httpapi"
	"cairn/httpapi/client"
	"cairn/store"
)

const (
	// A measurement lasts for window. Each node sends perNode requests in it, at even intervals and never
	// together with another node. The last tenth of the window has no requests, so that deferred messages count too.
	window  = time.Second
	sending = window - 100*time.Millisecond
	perNode = 3
)

var loopback = []netip.Prefix{netip.MustParsePrefix("127.0.0.0/8")}

// sim is a cluster with one partition per node, as the default settings have it.
type sim struct {
	t      *testing.T
	net    network
	http   *http.Client
	nodes  []*cluster.Node
	work   []*watchWork // of each node
	tokens cluster.InitialTokens
	idle   cost      // what a node sends in a window without requests
	tick   time.Time // of one round of heartbeats

	deferAllEdits bool          // see deferringEngine
	unloadAfter   time.Duration // 0 keeps all hunts in memory
}

// cost is what a node sends to other nodes in a window, on average.
type cost struct{ messages, bytes float64 }

func (c cost) String() string {
	return fmt.Sprintf("%.1f messages and %.0f bytes", c.messages, c.bytes)
}

func (c cost) minus(d cost) cost { return cost{c.messages - d.messages, c.bytes - d.bytes} }

func (c cost) over(n int) cost { return cost{c.messages / float64(n), c.bytes / float64(n)} }

func newSim(t *testing.T, nodes int) *sim { return newUnloadingSim(t, nodes, 0) }

func newUnloadingSim(t *testing.T, nodes int, unloadAfter time.Duration) *sim {
	s := &sim{t: t, unloadAfter: unloadAfter}
	s.http = &http.Client{Transport: &http.Transport{
		DialContext: func(ctx context.Context, _, addr string) (net.Conn, error) { return s.net.dial(ctx, addr) },
	}}
	t.Cleanup(func() { time.Sleep(time.Minute) }) // the timers of caches and connections
	root, err := os.MkdirTemp("/dev/shm", "cairn-traffic")
	if err != nil {
		root = t.TempDir()
	}
	t.Cleanup(func() { os.RemoveAll(root) })
	for i := range nodes {
		s.start(i, nodes, root)
	}
	t.Cleanup(s.http.CloseIdleConnections)
	s.place()
	s.tick = <-cluster.InternalsOf(s.nodes[0]).Clock.Tick(cluster.DefaultHeartbeatInterval)
	return s
}

func (s *sim) check(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

func (s *sim) start(i, partitions int, root string) {
	name := fmt.Sprintf("n%02d", i)
	fatal := func(err error) { s.t.Errorf("%s: %v", name, err) }
	dir, err := store.Open(filepath.Join(root, name), store.Options{
		Level: uint32(feature.Latest), OnFatal: fatal, SnapshotsOf: cluster.SnapshotsOf, NoSync: true, Segment: 1 << 20,
	})
	s.check(err)
	s.t.Cleanup(func() { dir.Close() })
	var service *hunt.Service
	work := new(watchWork)
	s.work = append(s.work, work)
	conf := cluster.Config{
		Dir: dir, Name: name, Version: "test", Fatal: fatal, Partitions: partitions, UnloadAfter: s.unloadAfter,
		Listener: s.net.listen(name + ":81"), Dial: s.net.dial, Advertise: name + ":81", HTTP: name + ":80",
		Attach: func(e engine.Engine) engine.Hooks {
			service = hunt.New(deferringEngine{countingEngine{e, work}, s}, hunt.Config{WebhookNetworks: loopback})
			return countingHooks{service.Hooks(), work}
		},
	}
	if i > 0 {
		conf.Join, conf.JoinToken = []string{"n00:81"}, s.tokens.JoinToken
	}
	node, err := cluster.Open(s.t.Context(), conf, func(tokens cluster.InitialTokens) error {
		s.tokens = tokens
		return nil
	})
	s.check(err)
	s.t.Cleanup(cluster.InternalsOf(node).Stop)
	s.nodes = append(s.nodes, node)
	adapter := httpapi.Node{Node: node, Service: node.Auth(), Hunts: service}
	server := &http.Server{Handler: httpapi.New(httpapi.Config{Cluster: adapter})}
	go server.Serve(s.net.listen(conf.HTTP))
	s.t.Cleanup(func() { server.Close() })
}

// place gives each node three replicas and one leadership, and waits for that. The cluster would arrive at such a
// placement itself, but four moves at a time, which takes longer than all measurements.
func (s *sim) place() {
	meta := cluster.InternalsOf(s.nodes[0]).Meta
	for placed := false; !placed; {
		var changes []table.TargetChange
		for i, row := range meta.State().Partitions() {
			c := table.TargetChange{Partition: row.ID, Epoch: row.Epoch, Preferred: s.nodes[i].ID()}
			for j := range 3 {
				node := s.nodes[(i+j)%len(s.nodes)]
				c.Target = append(c.Target, table.DesiredReplica{Node: node.ID(), Voter: true})
			}
			changes = append(changes, c)
		}
		_, err := meta.Propose(s.t.Context(), &table.SetTargets{Changes: changes})
		// A conflict means that the coordinator has moved a replica in the meantime.
		if placed = err == nil; !placed && fsm.KindOf(err) != fsm.Conflict {
			s.t.Fatal(err)
		}
	}
	for range 120 {
		time.Sleep(time.Second)
		if !slices.ContainsFunc(s.nodes, isUnbalanced) {
			return
		}
	}
	s.t.Fatal("the placement does not settle")
}

func isUnbalanced(n *cluster.Node) bool {
	replicas := n.Gauges().Replicas
	return len(replicas) != 3 || !slices.ContainsFunc(replicas, func(r cluster.ReplicaGauges) bool { return r.Leads })
}

// client returns a client of one node. The client never retries, because a retry would distort the counts.
func (s *sim) client(node int, token string) *client.Client {
	addr := fmt.Sprintf("http://n%02d:80", node)
	return &client.Client{Addrs: []string{addr}, Token: token, HTTP: s.http, Attempts: 1}
}

// sent returns what a node has sent since it started, on average. It omits keepalives, which belong to the
// idle cost, but vary with the connections that earlier requests have opened.
func (s *sim) sent() (total cost) {
	synctest.Wait()
	for _, n := range s.nodes {
		link := cluster.InternalsOf(n).Link
		messages, bytes := link.Sent()
		pings, pingBytes := link.Keepalives()
		total.messages += float64(messages - pings)
		total.bytes += float64(bytes - pingBytes)
	}
	return total.over(len(s.nodes))
}

// wait returns the mean cost of the next windows, net of idle.
func (s *sim) wait(windows int) cost {
	before := s.sent()
	time.Sleep(time.Duration(windows) * window)
	return s.sent().minus(before).over(windows).minus(s.idle)
}

// measureIdle returns the cost of a window without requests.
//
// It first waits for an after-effect of place. Raft sends a last append to each replica that it removes. If that
// replica has already closed, the transport retries for 30 s, which would make every later measurement too low.
func (s *sim) measureIdle() cost {
	time.Sleep(30 * time.Second)
	return s.wait(8)
}

// measure calls send perNode times for each node, with n counting from 0. It returns the cost net of idle.
func (s *sim) measure(name string, send func(node, n int) error) cost {
	var requests sync.WaitGroup
	var failed sync.Once
	total := perNode * len(s.nodes)
	for i := range total {
		requests.Go(func() {
			time.Sleep(sending * time.Duration(i+1) / time.Duration(total))
			if err := send(i%len(s.nodes), i/len(s.nodes)); err != nil {
				failed.Do(func() { s.t.Errorf("%s, on %d nodes: %v", name, len(s.nodes), err) })
			}
		})
	}
	c := s.wait(1)
	requests.Wait()
	return c
}
