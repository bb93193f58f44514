package membership

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"cairn/cluster/delay"
	"cairn/cluster/internal/rpc"
	"cairn/cluster/internal/transport"
	"cairn/fsm"
	"cairn/fsm/controller"
)

// A member announces itself at every start, and the controller may reject it. For example, an unsafe recovery continues
// the controller from one node's copy, and so loses the entries that this copy lacked. They are a superseded history,
// and may include the entry that added this node.

// Announce commits this node's current name, addresses and version to the controller, and retries until it succeeds. It
// is the first step after a restart, because peers cannot reach a node that has moved until then.
//
// It returns false if the node must not proceed. If the cluster rejects the node, err says why. err is nil if ctx has
// ended, or if the node has rejoined and is restarting.
//
// A rejection may come from a leader whose state is stale, or whose history was superseded by an unsafe recovery. After
// a rejection the announcement is therefore sent to every member, and Announce gives up only after RejectionTimeout.
func (s *Service) Announce(ctx context.Context) (ok bool, err error) {
	var rejectedSince time.Time
	for attempt := 0; ; attempt++ {
		s.UpdateMembers(s.meta.State()) // replicated entries may have addresses that the address book lacks
		err := s.announceToLeader(ctx)

		// Members that have no record of this node close its connections, so the announcement never reaches
		// a leader that could reject it. Their reason counts as that rejection.
		if err != nil && !isRejection(err) && s.RefreshFailedWith(transport.ErrUnlisted) {
			err = fsm.Errorf(fsm.NotFound, "node %s is not in the cluster's member list", s.id.Node)
		}

		// Only an uninterrupted series of rejections counts toward RejectionTimeout.
		switch {
		case err == nil || (isRejection(err) && s.announceToAll(ctx)):
			return true, nil
		case !isRejection(err):
			rejectedSince = time.Time{}
		case rejectedSince.IsZero():
			rejectedSince = time.Now()
		case time.Since(rejectedSince) >= RejectionTimeout:
			return false, s.handleRejection(ctx, err)
		}

		if attempt > 0 { // the first attempt usually precedes the bootstrap or the first election
			s.conf.Log.Warn("failed to announce this node's addresses; retrying", "err", err)
		}
		if !delay.Backoff(ctx, 4+attempt) {
			return false, nil
		}
	}
}

// isRejection reports whether the controller has rejected an announcement, as opposed to being unavailable.
func isRejection(err error) bool {
	switch fsm.KindOf(err) {
	case fsm.Conflict, fsm.NotFound, fsm.Invalid:
		return true
	}
	return false
}

func (s *Service) announcement() controller.Command {
	return &controller.AddMember{Now: s.conf.Clock.Time(), Member: s.Self()}
}

func (s *Service) announceToLeader(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, rpc.AttemptTimeout)
	defer cancel()
	_, _, err := s.meta.Commit(ctx, s.announcement())
	return err
}

// announceToAll offers the announcement to each other member in turn, so that it reaches every node that claims
// leadership. It reports whether any member accepted it.
func (s *Service) announceToAll(ctx context.Context) bool {
	cmd := s.announcement()
	return slices.ContainsFunc(s.peers(), func(id fsm.NodeID) bool {
		ctx, cancel := context.WithTimeout(ctx, rpc.PingTimeout)
		defer cancel()
		return s.meta.ProposeTo(ctx, id, cmd) == nil
	})
}

var errUnknownNode = errors.New("the cluster has no record of this node: the entry that added it was lost when " +
	"the controller was recovered from another node's copy, or it was removed long ago. Its data is intact. To readmit it, create a join token " +
	"(cairn token create --role join) and start it with --join and --token on the same directory; it keeps its identity. " +
	"Keep the directory: it may hold the last copy of some partitions")

// handleRejection returns the error with which this node stops after the cluster has rejected it for RejectionTimeout.
// If the controller has no record of the node and the node has a join token, it rejoins instead, and the result is nil
// if that succeeds. The result is also nil if the node is still bootstrapping or ctx has ended.
func (s *Service) handleRejection(ctx context.Context, rejection error) error {
	switch {
	case s.id.Bootstrapping || ctx.Err() != nil:
		return nil
	case fsm.KindOf(rejection) != fsm.NotFound:
		return Permanent(fmt.Errorf("the cluster rejects this node: %w", rejection))
	case s.conf.JoinToken == "":
		return Permanent(fmt.Errorf("%w (%w)", errUnknownNode, rejection))
	}
	if err := s.rejoin(ctx); err != nil {
		return fmt.Errorf("%w (rejoining with the given token failed: %w)", errUnknownNode, err)
	}
	return nil
}

// rejoin joins the cluster again under this node's existing id, with the join token. The node's controller replica gets
// a new incarnation, so the node restarts with an empty controller replica. As after any restart, its partition
// replicas remain for as long as their groups include them.
func (s *Service) rejoin(ctx context.Context) error {
	_, fingerprint, err := transport.ParseJoinToken(s.conf.JoinToken)
	if err != nil {
		return err
	}

	s.conf.Log.Warn("no member has a record of this node; rejoining")
	addrs := slices.Clone(s.conf.Join)
	for _, id := range s.peers() {
		if addr, ok := s.conf.Book.Resolve(id); ok {
			addrs = append(addrs, addr)
		}
	}

	// Try each address. If no member admits this node, the last error is returned.
	err = errors.New("no member's address is known")
	for _, addr := range addrs {
		var raw []byte
		if raw, err = s.conf.requestJoin(ctx, s.id, addr, fingerprint); err != nil {
			continue
		}
		var resp joinResponse
		if resp, err = decodeJoinResponse(raw); err != nil {
			continue
		}
		if resp.Incarnation <= s.id.Incarnation {
			err = fmt.Errorf("the member at %s belongs to a superseded history", addr)
			continue
		}

		if err := s.id.SetKeys(s.conf.Dir, resp.Keys); err != nil {
			return err
		}
		s.setMembers(resp.Members, true)
		s.meta.Supersede(fsm.Replica{Node: s.id.Node, Incarnation: resp.Incarnation}, "")
		return nil
	}
	return err
}
