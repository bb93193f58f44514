package membership

import (
	"context"
	"crypto/ecdsa"
	"log/slog"
	"net"
	"net/netip"
	"slices"
	"time"

	"cairn/cluster/auth"
	"cairn/cluster/internal/clock"
	"cairn/cluster/internal/identity"
	"cairn/cluster/internal/rpc"
	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/controller"
	"cairn/fsm/controller/catalog"
	"cairn/fsm/controller/table"
	"cairn/fsm/feature"
	"cairn/fsm/wire"
)

const (
	// maxJoinSkew is how far a joining node's clock may be off. A larger difference indicates a clock that was never
	// set.
	maxJoinSkew = time.Minute
	// dialBackTimeout is how long a joining node has to accept a connection at its address.
	dialBackTimeout = 3 * time.Second
)

// HandleJoin admits a node to the cluster, and returns the cluster's keys and the member list. It is the transport's
// join handler, and runs on whichever member the joining node has called. remote is the peer's address, pub the key
// that it presented, and raw a JoinRequest with a join token.
func (s *Service) HandleJoin(ctx context.Context, remote string, pub *ecdsa.PublicKey, raw []byte) ([]byte, error) {
	var req JoinRequest
	if err := wire.Unmarshal(raw, &req); err != nil {
		return nil, fsm.Errorf(fsm.Internal, "malformed join request")
	}
	return s.admit(ctx, remote, pub, &req, false)
}

// admit adds a node to the cluster, and returns the join response. provedSecret means that the node has
// proved the shared secret, and needs no token.
func (s *Service) admit(
	ctx context.Context, remote string, pub *ecdsa.PublicKey, req *JoinRequest, provedSecret bool,
) ([]byte, error) {
	if !s.meta.State().Bootstrapped() {
		return nil, fsm.Errorf(fsm.Unavailable, "member %s is starting: %s", s.id.Name, s.meta.DescribeOutage())
	}

	// Authorization comes first, because the other checks dial addresses that the request names.
	var replaces fsm.NodeID
	token, err := s.authorizeJoin(ctx, pub, req, provedSecret)
	if err == nil && req.Member.Level < feature.OldestPeer {
		err = feature.PeerTooOld(req.Member.Name, req.Member.Version)
	}
	if err == nil {
		err = s.CheckJoiner(ctx, remote, req)
	}
	if err == nil {
		replaces, err = s.predecessor(ctx, req.Member)
	}
	if err != nil {
		// In these cases the joining node logs the error itself, and retries several times a second.
		level := slog.LevelWarn
		if provedSecret || fsm.KindOf(err) == fsm.Unavailable {
			level = slog.LevelDebug
		}
		s.conf.Log.Log(ctx, level, "rejected a join", "remote", remote, "err", err)
		return nil, err
	}

	res, err := s.meta.Propose(ctx, audited(&controller.AdmitMember{
		Now:      s.conf.Clock.Time(),
		Member:   req.Member,
		Token:    token.ID,
		Replaces: replaces,
	}))
	if err != nil {
		return nil, err
	}

	// A key rotation encrypts the new keys for each member, in an envelope. A rotation that began before the admission
	// has no envelope for the new member, which can get the new keys only from this response. This node must therefore
	// have adopted them.
	if err := s.id.Keys.Adopt(s.meta.State().Keys()); err != nil {
		return nil, err
	}
	resp := joinResponse{
		Cluster:     s.id.Cluster,
		Incarnation: res.Incarnation,
		Keys:        s.id.Keys.Load().Export(),
		Members:     identity.MemberListOf(s.meta.State()),
	}

	// The new node connects as soon as it has the response, so it must be on the allow-list by then.
	s.UpdateMembers(s.meta.State())
	s.conf.Log.Info("a node joined", "member", req.Member.ID, "name", req.Member.Name, "address", req.Member.Address)
	if replaces != "" {
		s.conf.Log.Warn("the new node replaces a member of the same name that is down", "member", req.Member.ID,
			"replaced", replaces)
	}
	return wire.Marshal(resp), nil
}

// authorizeJoin checks that the joining node owns the id that it claims and that its token admits it now, and returns
// the token. If provedSecret is set, the node needs no token, and the result is the zero Token.
//
// It must precede every action on the request, including dialing the joining node. AdmitMember checks the token again,
// because several joins may race for the token's last use.
func (s *Service) authorizeJoin(
	ctx context.Context, pub *ecdsa.PublicKey, req *JoinRequest, provedSecret bool,
) (catalog.Token, error) {
	if !identity.OwnsID(pub, req.Member.ID) {
		return catalog.Token{}, fsm.Errorf(fsm.Forbidden,
			"node id %.80q does not belong to the key of the joining node", req.Member.ID)
	}

	// The token's last use may have been spent through another node, so the state must be current. Without a quorum,
	// the read would block until the joining node times out, which would then never learn the reason.
	ctx, cancel := context.WithTimeout(ctx, rpc.AttemptTimeout)
	defer cancel()
	if err := s.meta.ReadIndex(ctx); err != nil {
		return catalog.Token{}, fsm.Errorf(fsm.Unavailable, "member %s cannot admit nodes: %s",
			s.id.Name, s.meta.DescribeOutage())
	}

	if provedSecret {
		return catalog.Token{}, nil
	}
	t, err := s.auth.Lookup(ctx, req.Token)
	if err != nil {
		return t, err
	}
	if err := s.meta.State().CheckJoinToken(t.ID, req.Member.ID, s.conf.Clock.Time()); err != nil {
		return t, err
	}
	return t, nil
}

// CheckJoiner returns Invalid if a joining node's clock is wrong, or if the members could not
// reach it at its advertised address. It dials that address, so the request must be authorized.
func (s *Service) CheckJoiner(ctx context.Context, remote string, req *JoinRequest) error {
	if now := s.conf.Clock.Wall(); now.Sub(req.Clock.Std()).Abs() > maxJoinSkew {
		return fsm.Errorf(fsm.Invalid,
			"the joining node's clock reads %s and this member's %s: synchronize them with NTP; they may differ by %v to join, and by %v in operation",
			req.Clock, fsm.TimeOf(now), maxJoinSkew, clock.MaxSkew)
	}

	// A successful dial proves nothing if another member listens there. The address of a member
	// that no longer responds may be reused.
	for _, m := range s.meta.State().Members() {
		taken := m.State != table.Left && m.ID != req.Member.ID && m.Address == req.Member.Address
		if taken && (m.ID == s.id.Node || s.router.Ping(ctx, m.ID) == nil) {
			return fsm.Errorf(fsm.Invalid,
				"%q is the address of member %s (%s), which is running: use --advertise to give the joining node its own address, reachable by all members",
				m.Address, m.Name, m.ID)
		}
	}

	ctx, cancel := context.WithTimeout(ctx, dialBackTimeout)
	defer cancel()
	conn, err := s.conf.Dial(ctx, req.Member.Address)
	if err != nil {
		return fsm.Errorf(fsm.Invalid,
			"the joining node cannot be reached at %q (%v): use --advertise to give it an address that all "+
				"members can reach", req.Member.Address, err)
	}
	defer conn.Close()

	// If the joining node is on another host and advertises a loopback address, the dial has reached some process on
	// this host instead.
	if isLoopback(conn.RemoteAddr().String()) && isOtherHost(remote) {
		return fsm.Errorf(fsm.Invalid,
			"%q is a loopback address: use --advertise to give the joining node an address that all members can reach",
			req.Member.Address)
	}
	return nil
}

func isLoopback(addr string) bool {
	ip, err := netip.ParseAddrPort(addr)
	return err == nil && ip.Addr().Unmap().IsLoopback()
}

// isOtherHost reports whether addr is known not to be an address of this machine.
func isOtherHost(addr string) bool {
	ip, err := netip.ParseAddrPort(addr)
	if err != nil || isLoopback(addr) {
		return false
	}
	own, err := net.InterfaceAddrs()
	return err == nil && !slices.ContainsFunc(own, func(a net.Addr) bool {
		n, ok := a.(*net.IPNet)
		return ok && n.IP.Equal(ip.Addr().Unmap().AsSlice())
	})
}

// audited wraps the command that admits a member with its audit record. The record has no token if the node proved the
// shared secret.
func audited(join *controller.AdmitMember) *controller.Audited {
	m := join.Member
	detail := m.Name + " at " + m.Address
	if join.Replaces != "" {
		detail += ", replaces " + string(join.Replaces)
	}
	act := auth.NewAct(join.Now, audit.Actor{Role: audit.RoleNode, Token: join.Token, Node: m.ID})
	return &controller.Audited{Act: act.Describe("node.join", "node/"+string(m.ID), detail), Command: join}
}
