package bootstrap

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"strings"
	"testing"

	"cairn/fsm"
)

// world runs elections under an adversarial scheduler. The responses of a poll are collected one
// at a time, between the steps of other nodes.
type world struct {
	rng      *rand.Rand
	hosts    []*host
	expect   int
	partial  bool // a poll may omit any host
	clusters int
}

type host struct {
	name     string
	election Election // State is the disk, with cluster
	cluster  string
	up       bool
	poll     *poll
}

type poll struct {
	view    View
	pending []*host
	join    string // the cluster that this host joins next
}

func newWorld(seed uint64, hosts, expect int, partial bool) *world {
	w := &world{rng: rand.New(rand.NewPCG(seed, 0)), expect: expect, partial: partial}
	for i := range hosts {
		w.hosts = append(w.hosts, &host{name: fmt.Sprint("n", i)})
		w.wipe(w.hosts[i])
	}
	return w
}

func (w *world) wipe(h *host) {
	*h = host{
		name: h.name, election: Election{
			Self: Status{Node: fsm.NodeID(fmt.Sprint(w.rng.Uint64())), Name: h.name, Address: h.name, Expect: w.expect},
		},
	}
}

func (h *host) crash() {
	h.up, h.poll, h.election = false, nil, Election{Self: h.election.Self, State: h.election.State}
}

// step lets a host make one move. With faults, messages are lost and the host may crash at any point.
func (w *world) step(h *host, faults bool) (bootstrapped bool) {
	fault := func(oneIn int) bool { return faults && w.rng.IntN(oneIn) == 0 }
	switch {
	case fault(200):
		h.crash()
	case !h.up:
		h.up = true
	case h.cluster != "":
	case h.poll == nil:
		h.poll = &poll{}
		for _, i := range w.rng.Perm(len(w.hosts)) {
			if !w.partial || !fault(3) {
				h.poll.pending = append(h.poll.pending, w.hosts[i])
			}
		}
	case h.poll.join != "":
		if w.members(h.poll.join) > 0 && !fault(2) {
			h.cluster = h.poll.join
		}
		h.poll = nil
	case len(h.poll.pending) > 0:
		peer := h.poll.pending[0]
		h.poll.pending = h.poll.pending[1:]
		// Members are often unreachable, which is when a second cluster could form.
		if !peer.up || fault(8) || (peer.cluster != "" && faults && !fault(30)) {
			h.poll.view.Silent = append(h.poll.view.Silent, errors.New("unreachable"))
			break
		}
		status := peer.election.Status()
		if peer.cluster != "" {
			status = Status{Node: status.Node, Name: status.Name, Address: status.Address, Cluster: peer.cluster}
		}
		h.poll.view.Peers = append(h.poll.view.Peers, Peer{Status: status})
	default:
		return w.decide(h, fault)
	}
	return false
}

func (w *world) decide(h *host, fault func(int) bool) (bootstrapped bool) {
	disk := h.election.State
	d := h.election.Step(h.poll.view)
	h.poll = nil
	switch {
	case fault(20): // before the state is durable
		h.election.State = disk
		h.crash()
	case fault(20): // before it acts
		h.crash()
	case d.Bootstrap:
		w.clusters++
		h.cluster = fmt.Sprint("c", w.clusters)
		return true
	case len(d.Join) > 0:
		h.poll = &poll{join: d.Join[0].Cluster}
	}
	return false
}

func (w *world) members(cluster string) (n int) {
	for _, h := range w.hosts {
		if h.cluster == cluster {
			n++
		}
	}
	return n
}

// run schedules hosts in bursts, so that some fall far behind, and then without faults. It returns an
// error if a cluster forms while a member of another has its disk, or if the hosts do not all join one.
func (w *world) run(wipes bool) error {
	for i := range 1200 {
		faults := i < 600
		h := w.hosts[w.rng.IntN(len(w.hosts))]
		if faults && wipes && w.rng.IntN(40) == 0 {
			w.wipe(h)
		}
		for range 1 + w.rng.IntN(2*len(w.hosts)) {
			if w.step(h, faults) && w.members("") < len(w.hosts)-1 {
				return errors.New("a second cluster formed")
			}
		}
	}
	if n := w.members(fmt.Sprint("c", w.clusters)); n < len(w.hosts) {
		return fmt.Errorf("only %d hosts joined the cluster", n)
	}
	return nil
}

// TestOneCluster checks each condition under which cluster/DESIGN.md promises a single cluster.
func TestOneCluster(t *testing.T) {
	seeds := uint64(60)
	if os.Getenv("CAIRN_LONG") == "1" {
		seeds = 300
	}

	for _, tt := range []struct {
		hosts, expect  int
		partial, wipes bool
	}{
		{2, 2, true, true}, {3, 3, true, true}, {5, 5, true, true}, // exactly the expected nodes
		{3, 2, true, false}, {4, 3, true, false}, {5, 3, true, false}, // fewer than twice as many
		{6, 3, false, false}, {9, 3, false, false}, // complete views
	} {
		for seed := range seeds {
			if err := newWorld(seed, tt.hosts, tt.expect, tt.partial).run(tt.wipes); err != nil {
				t.Fatalf("%+v, seed %d: %v", tt, seed, err)
			}
		}
	}
}

// TestConditionsAreNeeded shows that the scheduler finds a second cluster where one is possible.
func TestConditionsAreNeeded(t *testing.T) {
	for _, tt := range []struct {
		hosts, expect int
		wipes         bool
	}{{4, 2, false}, {5, 3, true}} {
		found := false
		for seed := uint64(0); seed < 5000 && !found; seed++ {
			err := newWorld(seed, tt.hosts, tt.expect, true).run(tt.wipes)
			found = err != nil && strings.Contains(err.Error(), "second cluster")
		}
		if !found {
			t.Errorf("%+v: no schedule formed a second cluster", tt)
		}
	}
}

func TestReasons(t *testing.T) {
	waiting := func(node fsm.NodeID, name string, expect int) Peer {
		return Peer{Status: Status{Node: node, Name: name, Address: name, Expect: expect}}
	}
	member := func(name, cluster string) Peer {
		return Peer{Status: Status{Node: fsm.NodeID(name), Name: name, Cluster: cluster}}
	}
	self, b, c := waiting("A", "a", 3), waiting("B", "b", 3), waiting("C", "c", 3)
	for want, view := range map[string]View{
		"found 2 of 3 nodes":                         {Peers: []Peer{self, b, b}},
		"and 1 with another --bootstrap-expect":      {Peers: []Peer{b, waiting("C", "c", 2)}},
		"found 3 of 4 nodes, a majority":             {Peers: []Peer{b, c}, Silent: make([]error, 3)},
		`two nodes have the name "b"`:                {Peers: []Peer{b, waiting("C", "b", 3)}},
		"a and c have copies of one data directory":  {Peers: []Peer{b, waiting("A", "c", 3)}},
		"b and c belong to different clusters":       {Peers: []Peer{member("b", "x"), member("c", "y")}},
		"waiting for votes to bootstrap the cluster": {Peers: []Peer{b, c}},
	} {
		e := Election{Self: self.Status}
		if d := e.Step(view); !strings.Contains(d.Reason, want) || d.Bootstrap || d.Join != nil {
			t.Errorf("got %+v, want the reason %q", d, want)
		}
	}
}

// TestVotesMustOverlap checks that votes seen in separate polls do not add up to a quorum.
func TestVotesMustOverlap(t *testing.T) {
	vote := Vote{Node: "A", Name: "a", Round: 1}
	e := Election{Self: Status{Node: "A", Name: "a", Expect: 3}, State: State{Round: 1, Vote: vote}}
	voter := func(name string) Peer {
		return Peer{Status: Status{Node: fsm.NodeID(name), Name: name, Expect: 3, Vote: vote}}
	}
	for i, peers := range [][]Peer{{voter("b")}, {voter("c")}, {voter("b"), voter("c")}, {voter("b"), voter("c")}} {
		if d := e.Step(View{Peers: peers}); d.Bootstrap != (i == 3) {
			t.Errorf("poll %d: %+v", i, d)
		}
	}
}
