package membership

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"sync"

	"cairn/cluster/internal/rpc"
	"cairn/fsm"
	"cairn/fsm/controller/table"
)

// Two processes that run on copies of one data directory would vote twice under one name. A node
// therefore calls every other address at which the cluster has known it. A response there proves a
// copy, because it needs this node's key. Both processes then apply the same rule, process.yieldsTo,
// so exactly one of them stops.

// maxAddressQueries limits the members that a starting node asks for its address.
const maxAddressQueries = 8

// notStarted is the start time of a process that is still starting. It is later than any real start time.
const notStarted = math.MaxInt64

var (
	// addressMethod returns the address that a member has for the caller.
	addressMethod = rpc.Method[struct{}, nodeAddress]{ID: rpc.IDAddress}
	// processMethod exchanges the descriptions of two processes of one node.
	processMethod = rpc.Method[process, process]{ID: rpc.IDProcess}
)

// nodeAddress is a host:port for peer traffic.
type nodeAddress struct {
	Address string `cbor:"1,keyasint,omitempty"`
}

// process describes one run of a node.
type process struct {
	Nonce   string `cbor:"1,keyasint,omitempty"`
	Started int64  `cbor:"2,keyasint,omitempty"` // in Unix nanoseconds; notStarted until it accepts connections
	Address string `cbor:"3,keyasint,omitempty"`
}

// yieldsTo reports whether p must stop because q runs as the same node. The process that started later stops, and the
// nonce breaks a tie.
func (p process) yieldsTo(q process) bool {
	return cmp.Or(cmp.Compare(p.Started, q.Started), cmp.Compare(p.Nonce, q.Nonce)) > 0
}

// CheckNotRunning returns an error if another process runs as this node. It looks at this node's previous address, and
// at the addresses that some other members have for it. It must be called before this node accepts connections.
func (s *Service) CheckNotRunning(ctx context.Context) error {
	// A copy that is running has announced its address, which only the other members know.
	peers := s.peers() // in random order
	peers = peers[:min(len(peers), maxAddressQueries)]
	addrs := make([]string, len(peers))
	var wg sync.WaitGroup
	for i, id := range peers {
		wg.Go(func() {
			addr, _ := s.conf.Book.Resolve(id)
			ctx, cancel := context.WithTimeout(ctx, identifyTimeout)
			defer cancel()
			resp, _ := addressMethod.SendAt(ctx, s.link, id, addr, struct{}{})
			addrs[i] = resp.Address
		})
	}
	wg.Wait()

	// This process yields to any running copy, whatever the two clocks read.
	starting := s.process
	starting.Started = notStarted
	s.probeCopies(ctx, starting, addrs...)
	return s.copyError()
}

// AwaitCopy keeps looking for a copy of this node that CheckNotRunning could not find, because the two processes
// started at the same time, or while the network was partitioned. It blocks until this process must stop, and returns
// an error then. It returns nil when ctx ends.
func (s *Service) AwaitCopy(ctx context.Context) error {
	for s.copyError() == nil {
		if !s.conf.Clock.AwaitTick(ctx, refreshInterval) {
			return nil
		}

		var addrs []string
		if reported := s.reportedAddresses.Swap(nil); reported != nil {
			addrs = *reported
		}
		s.probeCopies(ctx, s.process, addrs...)
		if s.copyError() == nil {
			s.restoreAddress(ctx)
		}
	}
	return s.copyError()
}

// restoreAddress announces this node again if the controller has another address for it. Announcing once after finding
// a copy is not enough: the copy's announcement may commit later, or the copy may stop before it is found. It does
// nothing while this node is still catching up with the controller after its start.
func (s *Service) restoreAddress(ctx context.Context) {
	if !s.meta.Synced() {
		return
	}
	m, ok := s.meta.State().Member(s.id.Node)
	if !ok || m.State == table.Left || m.Address == s.conf.Advertise {
		return
	}
	s.conf.Log.Warn("a copy of this node has announced another address; restoring this one", "address", m.Address)
	_ = s.announceToLeader(ctx) // the next round retries
}

// probeCopies looks for another process of this node at addrs and at the node's address in the member list, and passes
// each process that responds to compareProcesses. own describes this process, whose address is skipped.
func (s *Service) probeCopies(ctx context.Context, own process, addrs ...string) {
	listed, _ := s.conf.Book.Resolve(s.id.Node)
	addrs = slices.DeleteFunc(append(addrs, listed), func(addr string) bool {
		return addr == "" || addr == own.Address
	})
	slices.Sort(addrs)

	var wg sync.WaitGroup
	for _, addr := range slices.Compact(addrs) {
		wg.Go(func() {
			ctx, cancel := context.WithTimeout(ctx, identifyTimeout)
			defer cancel()
			if other, err := processMethod.SendAt(ctx, s.link, s.id.Node, addr, own); err == nil {
				s.compareProcesses(own, other)
			}
		})
	}
	wg.Wait()
}

// compareProcesses decides whether this process, own, or the other process of this node must stop. If this process
// must, it records the other process, so that copyError returns an error. Otherwise it only logs.
func (s *Service) compareProcesses(own, other process) {
	switch {
	case own.Nonce == other.Nonce: // another address of this process
	case own.yieldsTo(other):
		s.earlierCopy.Store(&other)
	case other.Started == notStarted:
		s.conf.Log.Error("a copy of this node's data directory was started; that process stops",
			"address", other.Address)
	default:
		s.conf.Log.Error("a copy of this node's data directory has been running; that process stops",
			"address", other.Address)
	}
}

// copyError returns the error with which this process must stop, or nil if it has found no earlier copy.
func (s *Service) copyError() error {
	other := s.earlierCopy.Load()
	if other == nil {
		return nil
	}
	return Permanent(fmt.Errorf(
		"node %s is already running at %s, on a copy of this data directory: never start this directory again; "+
			"to add a node, use a new directory and another name", s.id.Node, other.Address,
	))
}

func (s *Service) serveAddress(_ context.Context, from fsm.NodeID, _ uint32, _ struct{}) (nodeAddress, error) {
	addr, _ := s.conf.Book.Resolve(from)
	return nodeAddress{addr}, nil
}

func (s *Service) serveProcess(_ context.Context, from fsm.NodeID, _ uint32, other process) (process, error) {
	if from != s.id.Node {
		return process{}, fsm.Errorf(fsm.Forbidden, "node %s is not a copy of node %s", from, s.id.Node)
	}
	s.compareProcesses(s.process, other)
	return s.process, nil
}
