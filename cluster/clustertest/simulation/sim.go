package simulation

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"cairn/cluster"
	"cairn/cluster/admin"
	_ "cairn/cluster/admission/admissiontest" // checks what work holds
	"cairn/cluster/internal/membership"
	"cairn/cluster/internal/placement"
	"cairn/cluster/internal/replica"
	"cairn/cluster/restore"
	"cairn/fsm"
	"cairn/fsm/feature"
	"cairn/fsm/game"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
	"cairn/store"
)

// sim is a cluster of complete nodes with real data directories and an in-memory network. It runs
// in a synctest bubble, so timeouts take no real time.
type sim struct {
	t      *testing.T
	net    *memNet
	nodes  []*simNode
	tokens membership.InitialTokens

	// partitions is both the minimum and the maximum number of partitions, so that only a manual split changes the
	// table. With 0, the nodes have the default settings.
	partitions int
	stored     func(*simNode) store.Options    // the options of a node's data directory; nil uses the real disk
	tune       func(*simNode, *cluster.Config) // if set, it adjusts a node's configuration at every start

	heldLogs nodeLogs // see logOutput
	holdLogs sync.Once
}

// Node is a running node with access to its parts.
type Node struct {
	*cluster.Node
	cluster.Internals
}

func openNode(ctx context.Context, conf cluster.Config, deliver func(cluster.InitialTokens) error) (*Node, error) {
	n, err := cluster.Open(ctx, conf, deliver)
	if err != nil {
		return nil, err
	}
	return &Node{n, cluster.InternalsOf(n)}, nil
}

// simNode is a node and the state that survives its crash.
type simNode struct {
	name         string
	data         string
	dir          *store.Dir
	node         *Node
	id           fsm.NodeID  // set at the first start
	left         atomic.Bool // Config.Left was called
	restartAsked atomic.Bool // Config.Restart was called

	*machine // nil unless the node belongs to a Cluster

	called   string      // member name; defaults to name
	via      string      // node to join through; defaults to the first
	replaced bool        // the node has lost its disk
	bare     bool        // start without a join token
	fatal    func(error) // Config.Fatal; nil fails the test

	starting atomic.Bool // Cluster.Start is running
}

const simPartitions = 4

// newSim bootstraps a cluster of n nodes and waits until its placement is stable.
func newSim(t *testing.T, n int) *sim {
	t.Helper()
	return newSimOf(t, n, simPartitions)
}

// newSimOf is newSim with a number of partitions.
func newSimOf(t *testing.T, n, partitions int) *sim {
	t.Helper()
	return newSimTuned(t, n, partitions, nil)
}

// newSimTuned is newSimOf with a function that adjusts each node's configuration at every start.
func newSimTuned(t *testing.T, n, partitions int, tune func(*simNode, *cluster.Config)) *sim {
	t.Helper()
	s := &sim{t: t, partitions: partitions, net: newMemNet(), tune: tune}
	for i := range n {
		s.nodes = append(s.nodes, &simNode{name: fmt.Sprintf("n%d", i), data: filepath.Join(scratch(t), "data")})
		s.start(i)
	}
	s.settle()
	return s
}

// start starts node i. The first node bootstraps the cluster, and the others join through it.
func (s *sim) start(i int) {
	s.t.Helper()
	if err := s.tryStart(i); err != nil {
		s.t.Fatalf("start %s: %v", s.nodes[i].name, err)
	}
}

func (s *sim) tryStart(i int) (err error) {
	sn := s.nodes[i]
	sn.node, sn.dir, err = s.open(i, sn)
	if err == nil {
		sn.id = sn.node.ID()
	}
	return err
}

// open opens a node on its data directory. It blocks for up to a minute while the node bootstraps or joins.
func (s *sim) open(i int, sn *simNode) (*Node, *store.Dir, error) {
	dir, err := s.openDir(sn)
	if err != nil {
		return nil, nil, err
	}

	conf := cluster.Config{
		Dir:           dir,
		Listener:      s.net.listen(sn.name),
		Dial:          s.net.dialer(sn.name),
		Advertise:     sn.name,
		HTTP:          sn.name + ":80",
		Name:          cmp.Or(sn.called, sn.name),
		Version:       "test",
		Partitions:    s.partitions,
		MaxPartitions: s.partitions,
		Logger:        slog.New(slog.DiscardHandler),
		Attach:        attachGame,
		Phase:         rand.N(time.Second), // all bubbles begin at the same time, and periodic work should not
		Fatal:         sn.fatal,
		Left:          func() { sn.left.Store(true) },
		Restart:       func() { sn.restartAsked.Store(true) },
	}
	if conf.Fatal == nil {
		conf.Fatal = func(err error) { s.t.Errorf("%s: fatal: %v", sn.name, err) }
	}
	if testing.Verbose() && os.Getenv("CAIRN_LONG") != "1" { // long runs would log gigabytes
		conf.Logger = slog.New(slog.NewTextHandler(s.logOutput(), &slog.HandlerOptions{Level: slog.LevelDebug}))
	}
	if i > 0 && !sn.bare {
		conf.Join, conf.JoinToken = []string{cmp.Or(sn.via, s.nodes[0].name)}, s.tokens.JoinToken
	}
	if s.tune != nil {
		s.tune(sn, &conf)
	}
	conf.Logger = slog.New(slog.NewMultiHandler(conf.Logger.Handler(), realPanics{}))

	ctx, cancel := context.WithTimeout(s.t.Context(), time.Minute)
	defer cancel()
	node, err := openNode(ctx, conf, func(f membership.InitialTokens) error { s.tokens = f; return nil })
	if err != nil {
		return nil, nil, errors.Join(err, dir.Close())
	}
	return node, dir, nil
}

func (s *sim) openDir(sn *simNode) (*store.Dir, error) {
	if s.stored != nil {
		o := s.stored(sn)
		o.Level = uint32(feature.Latest)
		return store.Open(sn.data, o)
	}
	return store.Open(sn.data, store.Options{
		Level:   uint32(feature.Latest),
		OnFatal: func(err error) { s.t.Errorf("%s: disk: %v", sn.name, err) },
		NoSync:  true, // these tests do not cut the power
		Segment: 1 << 20, SnapshotsOf: replica.SnapshotsOf,
	})
}

// crash stops node i without transferring its leaderships. All of its writes reach the disk; a Cluster can also cut
// the power.
func (s *sim) crash(i int) {
	s.t.Helper()
	sn := s.nodes[i]
	sn.node.Stop()
	if err := sn.dir.Close(); err != nil {
		s.t.Error(err)
	}
	sn.node, sn.dir = nil, nil
}

func (s *sim) close() {
	s.stopNodes()
	s.net.close()
}

func (s *sim) stopNodes() {
	for i, sn := range s.nodes {
		if sn.node != nil {
			s.crash(i)
		}
	}
}

// settle waits until every running node reports all members, and each partition with all of its replicas.
func (s *sim) settle() {
	s.t.Helper()
	largestOdd := (len(s.nodes)-1)/2*2 + 1
	allRunning := !slices.ContainsFunc(s.nodes, func(sn *simNode) bool { return sn.node == nil })
	s.until("every partition matches its target", func() bool {
		for _, sn := range s.nodes {
			if sn.node == nil {
				continue
			}
			ctx, cancel := context.WithTimeout(s.t.Context(), 5*time.Second)
			v, err := sn.node.Admin().View(ctx)
			cancel()
			if err != nil || len(v.Nodes) != len(s.nodes) {
				return false
			}

			// The controller gains its voters at about the same time as the partitions, but not in step with them.
			voters := slices.DeleteFunc(v.Nodes, func(n admin.NodeView) bool { return n.Controller == "non_voter" })
			if allRunning && len(voters) < min(largestOdd, placement.MaxControllerVoters) {
				return false
			}

			for _, p := range v.Partitions {
				if p.State != "ok" || len(p.Members) != replicasOf(v, len(s.nodes)) {
					return false
				}
			}
		}
		return true
	})
}

// replicasOf returns the number of replicas that each partition should have with so many members.
func replicasOf(v *admin.View, members int) int {
	if v.State.Replicas() == 5 && members >= 5 {
		return 5
	}
	return min(3, members)
}

// until polls a condition in virtual time, and ends the test if the condition does not hold within two minutes.
func (s *sim) until(what string, cond func() bool) {
	s.t.Helper()
	for range 1200 {
		if cond() {
			return
		}
		time.Sleep(100 * time.Millisecond)
	}
	s.t.Fatalf("timed out after two minutes waiting until %s", what)
}

// live returns node i if it is running, or else the next running node.
func (s *sim) live(i int) *Node {
	for {
		if n := s.nodes[i%len(s.nodes)].node; n != nil {
			return n
		}
		i++
	}
}

const simHunt = `{"id":"h","title":"H","public":true,"attempts":{"cooldown":"none"},"clues":[
 {"id":"a","title":"A","points":5,"answers":["yes"],"attempts":{"limit":3}},
 {"id":"b","title":"B","points":7,"answers":["yes"],"unlock":{"solved":"a"}},
 {"id":"free","title":"F","points":9,"answers":["yes"]}]}`

// create creates the hunt and its teams t0, t1, and so on.
func (s *sim) create(teams int) HuntRef {
	s.t.Helper()
	return s.createFrom(simHunt, teams)
}

// createFrom is create with another document.
func (s *sim) createFrom(document string, teams int) HuntRef {
	s.t.Helper()
	ctx, cancel := context.WithTimeout(s.t.Context(), 30*time.Second)
	defer cancel()
	info, _, err := s.live(0).CreateHunt(ctx, []byte(document))
	if err != nil {
		s.t.Fatal(err)
	}

	h := HuntRef{ID: info.ID, Incarnation: info.Incarnation}
	for i := range teams {
		_, _, err := s.live(i).CreateTeam(ctx, &game.CreateTeam{
			Envelope: partition.Envelope{Hunt: h.ID, Incarnation: h.Incarnation, Team: team(i), Key: "create"},
			Name:     "T",
		})
		if err != nil {
			s.t.Fatal(err)
		}
	}
	return h
}

func team(i int) fsm.TeamID { return fsm.TeamID(fmt.Sprintf("t%d", i)) }

// submit sends one answer through node i.
func (s *sim) submit(i int, h HuntRef, t fsm.TeamID, clue, answer, key string) (*view.Submission, error) {
	ctx, cancel := context.WithTimeout(s.t.Context(), 10*time.Second)
	defer cancel()
	return s.live(i).Submit(ctx, Submission{Hunt: h, Team: t, Clue: fsm.ClueID(clue), Answer: answer, Key: key})
}

// view returns the state of the cluster as an operator sees it, or nil if no quorum responds.
func (s *sim) view() *admin.View {
	ctx, cancel := context.WithTimeout(s.t.Context(), 5*time.Second)
	defer cancel()
	v, err := s.live(0).Admin().View(ctx)
	if err != nil {
		return nil
	}
	return v
}

func (s *sim) awaitReplicas(n int) {
	s.t.Helper()
	s.until(fmt.Sprint("the number of replicas is ", n), func() bool { return s.live(0).Meta.State().Replicas() == n })
}

func (s *sim) awaitTolerance(failures int) {
	s.t.Helper()
	s.until(fmt.Sprint("the failure tolerance is ", failures), func() bool {
		v := s.view()
		return v != nil && v.FailureTolerance() == failures
	})
}

// restoreArchive restores a backup into the data directory at path.
func restoreArchive(t *testing.T, archive []byte, path string) (*restore.Result, error) {
	return restore.Restore(t.Context(), restore.Source{Archive: bytes.NewReader(archive), Game: game.NewHunt},
		restore.Target{
			Path: path, Now: time.Now(), Store: store.Options{Segment: 64 << 10, SnapshotsOf: replica.SnapshotsOf},
		})
}
