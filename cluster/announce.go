package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"cairn/cluster/rpc"
	"cairn/cluster/transport"
	"cairn/fsm"
	"cairn/fsm/controller"
)

// alone refuses to start from a copy of a data directory whose node runs elsewhere: the two
// would vote twice under one name. Whoever answers as this node at the address that it had
// last is another process, for this one does not answer yet.
func (n *Node) alone() error {
	was, known := n.book.Resolve(n.id.Node)
	if !known || was == n.conf.Advertise {
		return nil
	}
	defer n.link.Drop(n.id.Node) // an address of before may still lead here
	if n.router.Ping(n.ctx, n.id.Node) != nil {
		return nil
	}
	return fmt.Errorf("node %s runs already, at %s, and this data directory is a copy of its own: stop it first, and never start it again; "+
		"or join as another node, with an empty directory", n.id.Node, was)
}

// announce tells the cluster this node's present name, addresses and build. It
// comes first: the others reach a node that came back elsewhere only after it.
// False: the node stops, or is no longer wanted.
//
// A refusal may come from a leader of the past: one of a history that was given
// up, which does not know of this node, or whose list of names is old. So no single
// one counts. Everybody else is told as well, and only when all who answer have
// refused for strangerFor is there no current leader that would not.
func (n *Node) announce() bool {
	var since time.Time // when they began to refuse
	for attempt := 0; ; attempt++ {
		n.keepMembers(n.meta.State()) // the others' appends may know addresses that the book has lost
		err := n.tellLeader()
		if err != nil && !refusal(err) && n.discovery.failedWith(transport.ErrUnlisted) {
			err = fsm.Errorf(fsm.NotFound, "node %s is not in the cluster's member list", n.id.Node)
		}
		if refusal(err) && n.tellAll() {
			err = nil
		}
		switch {
		case err == nil:
			return true
		case !refusal(err):
			since = time.Time{}
		case since.IsZero():
			since = time.Now()
		case time.Since(since) >= strangerFor:
			return n.unwanted(err)
		}
		if attempt > 0 { // the first one is early where the cluster is being founded, or has just begun
			n.log.Warn("telling the cluster this node's addresses failed, trying again", "err", err)
		}
		if !rpc.Backoff(n.ctx, 4+attempt) {
			return false
		}
	}
}

// lookAround identifies the nodes at the --join addresses and at hints, and records the
// addresses of members that have moved there. An unknown node at a --join address is asked
// for its member list, as all known members may have been replaced. It returns the errors
// of those calls.
func (n *Node) lookAround(hints ...string) error {
	type move struct {
		id  fsm.NodeID
		was string
	}
	addrs := slices.Concat(n.conf.Join, hints)
	moves, errs := make([]move, len(addrs)), make([]error, len(addrs))
	var all sync.WaitGroup
	for i, addr := range addrs {
		all.Go(func() {
			id := n.whoIsAt(addr)
			if id == "" || id == n.id.Node || n.book.List().Left[id] {
				return
			}
			if i < len(n.conf.Join) && !n.book.Allows(id) {
				errs[i] = n.refreshAt(id, addr)
			}
			was, _ := n.book.Resolve(id)
			if was == addr || !n.book.Allows(id) {
				return
			}
			if n.whoIsAt(was) != id { // else the other is a name for several
				moves[i] = move{id, was}
			}
		})
	}
	all.Wait()
	moved := map[fsm.NodeID]string{}
	for i, m := range moves {
		// Asking takes seconds, and it may have told everybody meanwhile.
		if now, _ := n.book.Resolve(m.id); m.id != "" && now == m.was {
			moved[m.id] = addrs[i]
		}
	}
	if len(moved) > 0 {
		n.learnAddresses(moved)
	}
	return errors.Join(errs...)
}

// whoIsAt returns the member that answers at an address; empty if none does.
func (n *Node) whoIsAt(addr string) fsm.NodeID {
	fingerprint, err := transport.Fingerprint(n.id.CA)
	if err != nil || addr == "" {
		return ""
	}
	ctx, cancel := context.WithTimeout(n.ctx, recognizeTimeout)
	defer cancel()
	id, _ := transport.Identify(ctx, n.conf.Dial, addr, fingerprint)
	return id
}

// refusal reports whether an error is a member's definite no.
func refusal(err error) bool {
	switch fsm.KindOf(err) {
	case fsm.Conflict, fsm.NotFound, fsm.Invalid:
		return true
	}
	return false
}

// tellLeader announces this node to whoever leads the controller as far as is
// known here.
func (n *Node) tellLeader() error {
	ctx, cancel := context.WithTimeout(n.ctx, rpc.AttemptTimeout)
	defer cancel()
	_, _, err := n.meta.Commit(ctx, &controller.AddMember{Now: n.clock.Time(), Member: n.self()})
	return err
}

// tellAll announces this node to each of the others: of two who believe to lead
// both are asked. It reports whether one took it.
func (n *Node) tellAll() bool {
	cmd := &controller.AddMember{Now: n.clock.Time(), Member: n.self()}
	for _, id := range n.book.Peers(n.id.Node) {
		ctx, cancel := context.WithTimeout(n.ctx, rpc.PingTimeout)
		err := n.meta.ProposeTo(ctx, id, cmd)
		cancel()
		if err == nil {
			return true
		}
	}
	return false
}

// errForgotten is what a node is told that no current log knows.
var errForgotten = errors.New("the cluster does not know this node any more: it joined in entries of the controller's log that were lost when " +
	"the controller was recovered from another node's copy, or it was removed long ago. What it has is kept. To have it back, make a join token " +
	"(cairn token create --role join) and start it with --join and --token on this same directory: it joins again as the node that it is. " +
	"Otherwise delete the directory")

// unwanted ends what every member that answers has refused for long enough. A node
// that the log does not know joins again if whoever started it gave it a token:
// its certificate alone does not let it in, for a node that was removed has one too.
func (n *Node) unwanted(refused error) bool {
	if n.id.Bootstrapping || n.ctx.Err() != nil {
		return false
	}
	if fsm.KindOf(refused) != fsm.NotFound {
		n.conf.Fatal(fmt.Errorf("the cluster does not take this node back: %w", refused))
		return false
	}
	if n.conf.JoinToken == "" {
		n.conf.Fatal(fmt.Errorf("%w (%w)", errForgotten, refused))
		return false
	}
	if err := n.rejoin(); err != nil {
		n.conf.Fatal(fmt.Errorf("%w (joining again with the token it was given: %w)", errForgotten, err))
	}
	return false
}

// rejoin joins again under the id that this node has. The log gives it a name for
// its replica of the controller that is new, so the copy it has does not count any
// more, and it starts again as one that was succeeded. Its partitions' replicas
// are treated as those of any node that comes back: they stay as long as their
// groups have them.
func (n *Node) rejoin() error {
	_, fingerprint, err := transport.ParseJoinToken(n.conf.JoinToken)
	if err != nil {
		return err
	}
	req, err := n.joinRequest()
	if err != nil {
		return err
	}
	n.log.Warn("no member knows this node: it joins again")
	addresses := n.conf.Join
	for _, id := range n.book.Peers(n.id.Node) {
		if a, ok := n.book.Resolve(id); ok {
			addresses = append(addresses[:len(addresses):len(addresses)], a)
		}
	}
	err = errors.New("no member's address is known")
	for _, a := range addresses {
		var raw []byte
		if raw, err = transport.Join(n.ctx, n.conf.Dial, a, fingerprint, n.id.Key, req); err != nil {
			continue
		}
		var resp joinResponse
		if resp, err = readJoined(raw); err != nil {
			continue
		}
		as := fsm.Replica{Node: n.id.Node, Incarnation: resp.Incarnation}
		if as.Incarnation <= n.id.Incarnation {
			err = fmt.Errorf("the member at %s is of the history that was given up", a)
			continue
		}
		n.setMembers(resp.Members, true)
		n.meta.Supersede(as, "")
		return nil
	}
	return err
}
