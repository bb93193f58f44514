//go:build full

package simulation

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster"
	"cairn/cluster/auth"
	"cairn/cluster/internal/identity"
	"cairn/cluster/internal/membership"
	"cairn/cluster/internal/replica"
	"cairn/fsm/feature"
	"cairn/store"
	"cairn/store/storetest/crashfs"
)

const simAdminToken = "cairn_a_fedcba9876543210fedcba9876543210"

// fleet is a sim whose nodes have the same configuration and start in the background.
type fleet struct {
	*sim
	resolve func() []string // the DNS response for the name that all nodes join

	procs    map[*simNode]*fleetProcess
	clusters map[string]bool // all that were ever bootstrapped
}

// fleetProcess is a node whose Open may not have returned yet.
type fleetProcess struct {
	cancel context.CancelFunc
	done   chan struct{} // closed when Open has returned node and err
	dir    *store.Dir
	node   *Node
	err    error

	mu     sync.Mutex
	reason string
	log    bytes.Buffer
}

func (p *fleetProcess) Write(b []byte) (int, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.log.Write(b)
}

func newFleet(t *testing.T, n int) *fleet {
	f := &fleet{
		sim: &sim{t: t, partitions: 2, net: newMemNet()}, procs: map[*simNode]*fleetProcess{},
		clusters: map[string]bool{},
	}
	var names []string
	for i := range n {
		names = append(names, fmt.Sprintf("n%d", i))
		f.nodes = append(f.nodes, &simNode{
			name: names[i], data: filepath.Join(scratch(t), "data"), machine: &machine{disk: crashfs.New(scratch(t))},
		})
	}
	f.resolve = func() []string { return names }
	return f
}

// launch starts nodes, and does not wait for them.
func (f *fleet) launch(which ...int) {
	for _, i := range which {
		sn := f.nodes[i]
		ctx, cancel := context.WithCancel(f.t.Context())
		p := &fleetProcess{cancel: cancel, done: make(chan struct{})}
		fatal := func(err error) {
			if ctx.Err() == nil {
				f.t.Errorf("%s: fatal: %v", sn.name, err)
			}
		}
		p.dir, p.err = store.Open(sn.data, store.Options{
			Level: uint32(feature.Latest),
			FS:    sn.disk, Segment: 64 << 10, SnapshotsOf: replica.SnapshotsOf, OnFatal: fatal,
		})
		if p.err != nil {
			f.t.Fatal(p.err)
		}
		conf := cluster.Config{
			Dir: p.dir, Listener: f.net.listen(sn.name), Dial: f.net.dialer(sn.name), Advertise: sn.name,
			HTTP: sn.name + ":80", Name: sn.name,
			Partitions: f.partitions, MaxPartitions: f.partitions, Attach: attachGame, Phase: rand.N(time.Second),
			Fatal: fatal, Logger: slog.New(slog.NewTextHandler(p, nil)),
			Join: []string{"all"}, Secret: simSecret, BootstrapExpect: 3, InitialAdminToken: simAdminToken,
			Resolve: func(context.Context, string) ([]string, error) { return f.resolve(), nil },
			Waiting: func(reason string) { p.mu.Lock(); p.reason = reason; p.mu.Unlock() },
			Left:    func() { sn.left.Store(true) },
		}
		if f.tune != nil {
			f.tune(sn, &conf)
		}
		f.procs[sn] = p
		go func() {
			defer close(p.done)
			p.node, p.err = openNode(ctx, conf, func(membership.InitialTokens) error { return nil })
		}()
	}
}

// started reports whether a node's Open has succeeded, and then registers it with the sim.
func (f *fleet) started(i int) bool {
	sn := f.nodes[i]
	select {
	case <-f.procs[sn].done:
	default:
		return false
	}
	p := f.procs[sn]
	if p.err != nil {
		f.t.Fatalf("%s failed to start: %v", sn.name, p.err)
	}
	sn.node, sn.dir, sn.id = p.node, p.dir, p.node.ID()
	f.clusters[p.node.Cluster()] = true
	return true
}

// kill cuts the power of nodes, at whatever step they are.
func (f *fleet) kill(rng *rand.Rand, which ...int) {
	for _, i := range which {
		sn := f.nodes[i]
		p := f.procs[sn]
		if p == nil {
			continue
		}
		rollBackController := saveControllerLog(sn)
		p.cancel()
		f.net.kill(sn.name, false)
		sn.disk.Cut()
		<-p.done
		if p.node != nil {
			p.node.Stop()
		}
		closeErr := errors.Join(p.dir.Close(), rollBackController())
		_, err := sn.disk.Restore(rng.IntN(2) == 0, rng)
		if err = errors.Join(closeErr, err); err != nil {
			f.t.Fatal(err)
		}
		sn.node, sn.dir = nil, nil
		delete(f.procs, sn)
		dir, err := f.openDir(sn)
		if err != nil {
			f.t.Fatal(err)
		}
		if id, err := identity.Load(dir); err == nil {
			f.clusters[id.Cluster] = true
		}
		dir.Close()
	}
}

// saveControllerLog returns a function that rolls the controller's log of a node back to this moment.
//
// That log is not on the simulated disk. After a power cut the process runs on for a moment, and its syncs seem to
// succeed. The initial node needs no other node to commit, so it could record in the controller that its partitions are
// initialized, although the cut has undone that. A real machine writes nothing without power.
func saveControllerLog(sn *simNode) (rollBack func() error) {
	synctest.Wait()
	paths, err := filepath.Glob(filepath.Join(sn.data, "controller", "*"))
	saved := make([][]byte, len(paths))
	for i := 0; i < len(paths) && err == nil; i++ {
		saved[i], err = os.ReadFile(paths[i])
	}

	return func() error {
		for i := 0; i < len(paths) && err == nil; i++ {
			err = os.WriteFile(paths[i], saved[i], 0o600)
		}
		return err
	}
}

// wipe kills nodes and gives them empty disks.
func (f *fleet) wipe(which ...int) {
	f.kill(rand.New(rand.NewPCG(0, 0)), which...)
	for _, i := range which {
		f.nodes[i].data = filepath.Join(scratch(f.t), "data")
	}
}

// close stops all nodes, and checks how many clusters they formed.
func (f *fleet) close(clusters int) {
	for i := range f.nodes {
		if p := f.procs[f.nodes[i]]; p != nil && f.t.Failed() {
			f.t.Logf("the log of %s:\n%s", f.nodes[i].name, f.logOf(i))
		}
		f.kill(rand.New(rand.NewPCG(0, 0)), i)
	}
	f.net.close()
	if len(f.clusters) != clusters {
		f.t.Errorf("the nodes formed %d clusters, want %d", len(f.clusters), clusters)
	}
}

func (f *fleet) logOf(i int) string {
	p := f.procs[f.nodes[i]]
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.log.String()
}

// converge waits until the nodes are ready, and the only members of a fully replicated cluster.
func (f *fleet) converge(which ...int) {
	f.t.Helper()
	f.until("the nodes are ready", func() bool {
		return !slices.ContainsFunc(which, func(i int) bool {
			return !f.started(i) ||
				slices.ContainsFunc(f.nodes[i].node.Ready(), func(c cluster.Check) bool { return !c.OK })
		})
	})
	defer func() {
		if f.t.Failed() {
			f.t.Logf("the cluster's status: %+v", f.view())
		}
	}()
	f.until("the cluster is healthy", func() bool {
		return newChurn(f.sim, nil).IsHealthy() && hasThreeVoters(f.live(0))
	})
}

// waits checks that nodes are still waiting after a while, for the given reason.
func (f *fleet) waits(reason string, which ...int) {
	f.t.Helper()
	time.Sleep(20 * time.Second)
	for _, i := range which {
		p := f.procs[f.nodes[i]]
		p.mu.Lock()
		got := p.reason
		p.mu.Unlock()
		if f.started(i) || !strings.Contains(got, reason) || !strings.Contains(f.logOf(i), strings.Trim(strconv.Quote(reason), `"`)) {
			f.t.Fatalf("%s: started %t, with the reason %q; want it to wait and log %q",
				f.nodes[i].name, f.started(i), got, reason)
		}
	}
}

// solve creates a hunt in which every team has a solve, and returns a check that none is lost.
func (f *fleet) solve() (check func()) {
	const teams = 6
	h := f.create(teams)
	submit := func(replayed bool) {
		f.t.Helper()
		for i := range teams {
			if sub, err := f.submit(i, h, team(i), "a", "yes", "k"); err != nil || sub.Replayed != replayed {
				f.t.Errorf("team %d: %+v, %v; want replayed: %t", i, sub, err, replayed)
			}
		}
	}
	submit(false)
	return func() { submit(true) }
}

func TestBootstrapExpect(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFleet(t, 4)
		defer f.close(1)
		f.launch(2, 0)
		f.waits("found 2 of 3 nodes", 2, 0)
		f.launch(1)
		f.converge(0, 1, 2)
		f.launch(3)
		f.converge(0, 1, 2, 3)
		for i, sn := range f.nodes {
			if p, err := sn.node.Auth().Authenticate(t.Context(), simAdminToken); err != nil ||
				p.Role != auth.RoleAdmin {
				t.Errorf("the supplied token on %s: %+v, %v", sn.name, p, err)
			}
			if log := f.logOf(i); strings.Contains(log, simSecret) || strings.Contains(log, "cairn_") {
				t.Errorf("%s logged a secret:\n%s", sn.name, log)
			}
			err := filepath.WalkDir(sn.data, func(path string, _ fs.DirEntry, _ error) error {
				raw, _ := os.ReadFile(path)
				if bytes.Contains(raw, []byte(simSecret)) || bytes.Contains(raw, []byte(simAdminToken)) {
					return fmt.Errorf("%s contains a secret", path)
				}
				return nil
			})
			if err != nil {
				t.Error(err)
			}
		}
	})
}

// TestBootstrapSchedules starts three or five nodes in a random order, with slow links and disks,
// partial DNS responses and power cuts. Package bootstrap explores many more schedules of the election.
func TestBootstrapSchedules(t *testing.T) {
	seed, runs := rand.Uint64()>>32, 8
	if s, err := strconv.ParseUint(os.Getenv("CAIRN_SEED"), 10, 64); err == nil {
		seed, runs = s, 1
	} else if os.Getenv("CAIRN_LONG") == "1" {
		runs = 500
	}
	for ; runs > 0; runs, seed = runs-1, seed+1 {
		t.Run(fmt.Sprint("CAIRN_SEED=", seed), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { runBootstrapSchedule(t, rand.New(rand.NewPCG(seed, 0))) })
		})
	}
}

func runBootstrapSchedule(t *testing.T, rng *rand.Rand) {
	f := newFleet(t, 3+2*rng.IntN(2))
	defer f.close(1)
	all := f.resolve()
	f.resolve = func() []string {
		return slices.DeleteFunc(slices.Clone(all), func(string) bool { return rand.N(2) == 0 })
	}
	calm := time.Now().Add(15 * time.Second)
	f.net.addJitter(rng, Span(rng, time.Millisecond, 100*time.Millisecond), calm)
	order := rng.Perm(len(f.nodes))
	for _, i := range order {
		f.nodes[i].disk.Lag(Span(rng, time.Millisecond, 100*time.Millisecond), calm)
		f.launch(i)
		time.Sleep(Span(rng, 0, time.Second))
	}
	for time.Now().Before(calm) {
		time.Sleep(Span(rng, 0, 3*time.Second))
		i := rng.IntN(len(f.nodes))
		f.kill(rng, i)
		time.Sleep(Span(rng, 0, time.Second))
		f.launch(i)
	}
	f.converge(order...)
	f.solve()()
}

// TestOnlyVoterLosesPowerTwice cuts the power of the initial node while it is the only voter, and again while it
// restarts. No quorum could replace its replica, so the cluster is lost if the node takes its disk for an old image.
func TestOnlyVoterLosesPowerTwice(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		rng := rand.New(rand.NewPCG(0, 0))
		f := newFleet(t, 3)
		defer f.close(1)
		f.launch(0, 1, 2)
		for !f.started(0) || !f.started(1) || !f.started(2) {
			time.Sleep(time.Millisecond)
		}
		voter := slices.IndexFunc(f.nodes, func(sn *simNode) bool { return sn.node.Meta.Raft().Leads() })
		if hasThreeVoters(f.nodes[voter].node) {
			t.Fatal("the other nodes already vote")
		}
		f.kill(rng, voter)

		// A silent peer keeps the restarting node waiting for watermarks.
		silent := f.nodes[(voter+1)%3].name
		f.net.silence(silent, true)
		f.launch(voter)
		time.Sleep(100 * time.Millisecond)
		f.kill(rng, voter)

		f.net.silence(silent, false)
		f.launch(voter)
		f.converge(0, 1, 2)
	})
}

func TestWrongSecret(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFleet(t, 4)
		defer f.close(1)
		f.tune = func(sn *simNode, c *cluster.Config) {
			if sn == f.nodes[3] {
				c.Secret = strings.ToUpper(simSecret)
			}
		}
		f.launch(0, 1, 3)
		f.waits("a peer has a different secret", 0, 1, 3)
		f.launch(2)
		f.converge(0, 1, 2)
		f.waits("a peer has a different secret", 3)
		for i := range f.nodes {
			if log := f.logOf(i); !strings.Contains(log, `msg="connection rejected"`) || !strings.Contains(log, "do not have the same secret") {
				t.Errorf("%s did not log the wrong secret", f.nodes[i].name)
			}
		}
	})
}

// TestReadyOnceComplete checks that the initial node takes no traffic while it has the only copy.
func TestReadyOnceComplete(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFleet(t, 3)
		defer f.close(1)
		f.tune = func(_ *simNode, c *cluster.Config) {
			// joins are rejected
			c.Now = func() time.Time { return time.Now().Add(time.Duration(c.Name[1]-'0') * time.Hour) }
		}
		f.launch(0, 1, 2)
		f.until("a node has started", func() bool { return f.started(0) || f.started(1) || f.started(2) })
		time.Sleep(10 * time.Second)
		checks := f.live(0).Ready()
		if !slices.Contains(checks, cluster.Check{Name: "members", Detail: "1 of 3 expected nodes have joined"}) {
			t.Errorf("checks: %+v", checks)
		}
	})
}
