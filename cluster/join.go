package cluster

import (
	"context"
	"crypto/ecdsa"
	"crypto/sha256"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"slices"
	"time"

	"github.com/oklog/ulid/v2"

	"cairn/cluster/clock"
	"cairn/cluster/identity"
	"cairn/cluster/rpc"
	"cairn/cluster/transport"
	"cairn/fsm"
	"cairn/fsm/controller"
)

// joinRequest is what a joining node sends over the join protocol. Its public key is
// not part of it: that comes from the TLS handshake, which proves possession.
type joinRequest struct {
	Token  string            `json:"token"`
	Member controller.Member `json:"member"`
	Clock  fsm.Time          `json:"clock"` // when it was sent
}

// joinResponse makes it a member.
type joinResponse struct {
	Cluster     string              `json:"cluster"`
	Incarnation uint64              `json:"incarnation"`
	CA          []byte              `json:"ca"`
	Cert        []byte              `json:"cert"`
	ClusterKey  [32]byte            `json:"cluster_key"`
	Members     identity.MemberList `json:"members"`
}

// joinTold is how often, at most, the log has that an address admits nobody: it may be a
// wrong one, and a node asks several times a second until somebody looks.
const joinTold = 10 * time.Second

// join asks the members in turn until one admits this node, all refuse it, or ctx ends.
// The node's id and key are chosen once and kept before anybody is asked (asked is what an
// earlier start left, or nil): whenever an answer is lost, the next try is the same member.
func (n *Node) join(ctx context.Context, asked *identity.Identity) (*identity.Identity, error) {
	if n.conf.JoinToken == "" {
		return nil, fsm.Errorf(fsm.Unauthenticated, "to join a cluster needs a join token")
	}
	_, fingerprint, err := transport.ParseJoinToken(n.conf.JoinToken)
	if err != nil {
		return nil, err
	}
	id, err := n.candidate(asked)
	if err != nil {
		return nil, err
	}
	n.id = id
	foreign := map[string]error{}  // addresses of other clusters
	told := map[string]time.Time{} // by address: when the log had a failure of it
	for attempt := 0; ; attempt++ {
		addr := n.conf.Join[attempt%len(n.conf.Join)]
		if foreign[addr] != nil {
			continue
		}
		req, err := n.joinRequest()
		if err != nil {
			return nil, err
		}
		raw, err := transport.Join(ctx, n.conf.Dial, addr, fingerprint, id.Key, req)
		if err == nil {
			return id, n.admitted(id, raw)
		}
		err = fmt.Errorf("join at %s: %w", addr, err)
		switch fsm.KindOf(err) {
		case fsm.Forbidden:
			if !errors.Is(err, transport.ErrUnsent) {
				return nil, err
			}
			foreign[addr] = err
			if !slices.ContainsFunc(n.conf.Join, func(addr string) bool { return foreign[addr] == nil }) {
				return nil, errors.Join(slices.Collect(maps.Values(foreign))...)
			}
		case fsm.Conflict:
			if asked != nil { // who it was to be has left, or was removed, before it ran
				return n.join(ctx, nil)
			}
			return nil, err
		case fsm.Unauthenticated, fsm.Invalid: // the others will say so too
			return nil, err
		}
		if time.Since(told[addr]) >= joinTold {
			told[addr] = time.Now()
			n.log.Warn("joining failed, trying again", "err", err)
		}
		if !rpc.Backoff(ctx, 4+attempt) {
			return nil, errors.Join(append(slices.Collect(maps.Values(foreign)), err)...)
		}
	}
}

// candidate is who this node will be.
func (n *Node) candidate(asked *identity.Identity) (*identity.Identity, error) {
	if asked == nil {
		node, key, _, err := newNode()
		if err != nil {
			return nil, err
		}
		asked = &identity.Identity{Node: node, Key: key}
	}
	asked.Name, asked.Zone = n.conf.Name, n.conf.Zone
	return asked, asked.Save(n.conf.Dir)
}

// newNode makes a node's key and the id that goes with it.
func newNode() (id fsm.NodeID, key []byte, pub *ecdsa.PublicKey, err error) {
	if key, pub, err = transport.NewKey(); err != nil {
		return "", nil, nil, err
	}
	der, err := x509.MarshalPKIXPublicKey(pub)
	return nodeIDOf(der, ulid.Now()), key, pub, err
}

// nodeIDOf is the id of a new node: a ULID whose random part is a digest of its
// public key (PKIX). So it can ask again for what it was given, and nobody else can.
func nodeIDOf(public []byte, ms uint64) fsm.NodeID {
	var id ulid.ULID
	_ = id.SetTime(ms) // fails in the year 10889
	sum := sha256.Sum256(public)
	copy(id[6:], sum[:])
	return fsm.NodeID(id.String())
}

// ownsID reports whether a node id was derived from the public key.
func ownsID(pub *ecdsa.PublicKey, id fsm.NodeID) bool {
	der, err := x509.MarshalPKIXPublicKey(pub)
	if err != nil {
		return false
	}
	u, err := ulid.ParseStrict(string(id))
	return err == nil && nodeIDOf(der, u.Time()) == id
}

// joinRequest encodes this node's request to join.
func (n *Node) joinRequest() ([]byte, error) {
	return json.Marshal(joinRequest{Token: n.conf.JoinToken, Member: n.self(), Clock: fsm.TimeOf(n.clock.Wall())})
}

func readJoined(raw []byte) (resp joinResponse, err error) {
	if err = json.Unmarshal(raw, &resp); err != nil {
		err = fmt.Errorf("the answer to the join cannot be read: %w", err)
	}
	return resp, err
}

func (n *Node) admitted(id *identity.Identity, raw []byte) error {
	resp, err := readJoined(raw)
	if err != nil {
		return err
	}
	id.Cluster, id.Incarnation = resp.Cluster, resp.Incarnation
	id.CA, id.Cert, id.ClusterKey = resp.CA, resp.Cert, resp.ClusterKey
	if _, err := n.book.Update(resp.Members, true); err != nil {
		return err
	}
	return id.Save(n.conf.Dir)
}

// handleJoin admits a node on behalf of the cluster.
func (n *Node) handleJoin(ctx context.Context, remote string, pub *ecdsa.PublicKey, raw []byte) ([]byte, error) {
	if !n.meta.State().Bootstrapped() {
		return nil, fsm.Errorf(fsm.Unavailable, "this node is starting; try again")
	}
	var req joinRequest
	if err := json.Unmarshal(raw, &req); err != nil {
		return nil, fsm.Errorf(fsm.Invalid, "the join request cannot be read")
	}
	token, err := n.authorizeJoin(ctx, pub, &req)
	if err == nil {
		err = n.welcome(ctx, remote, &req)
	}
	if err != nil {
		n.log.Warn("a join was refused", "remote", remote, "err", err)
		return nil, err
	}
	res, err := n.meta.Propose(ctx, &controller.AddMember{Now: n.clock.Time(), Member: req.Member, Token: token.ID})
	if err != nil {
		return nil, err
	}
	keys, err := n.secrets(ctx)
	if err != nil {
		return nil, err
	}
	ca, err := transport.LoadAuthority(n.id.CA, keys.CAKey)
	if err != nil {
		return nil, err
	}
	resp := joinResponse{
		Cluster: n.id.Cluster, Incarnation: res.Incarnation, CA: n.id.CA, ClusterKey: n.id.ClusterKey,
		Members: identity.MemberListOf(n.meta.State()),
	}
	if resp.Cert, err = ca.Issue(pub, n.id.Cluster, req.Member.ID); err != nil {
		return nil, err
	}
	n.keepMembers(n.meta.State()) // the joiner connects next
	n.log.Info("a node joined", "member", req.Member.ID, "name", req.Member.Name, "address", req.Member.Address)
	return json.Marshal(resp)
}

const (
	// maxJoinSkew is how far a joiner's clock may be off: beyond it this is no
	// drift but a clock that nobody set.
	maxJoinSkew = time.Minute
	// callBack is how long a joiner has to accept a connection at its address.
	callBack = 3 * time.Second
)

// welcome refuses a joiner that could not take part: its clock is wrong, or
// nobody can reach it where it says that it is.
func (n *Node) welcome(ctx context.Context, remote string, req *joinRequest) error {
	if off := n.conf.Now().Sub(req.Clock.Std()); off.Abs() > maxJoinSkew {
		return fsm.Errorf(fsm.Invalid, "the clock of the node that joins says %s and ours %s: set one of them (NTP), they may be %v apart at most to join, and %v in operation",
			req.Clock, fsm.TimeOf(n.clock.Wall()), maxJoinSkew, clock.MaxSkew)
	}
	// Who listens there may be another member: then the address is wrong, or good only
	// on the joiner's own machine. A member that has gone has left its address to others.
	for _, m := range n.meta.State().Members() {
		taken := m.State != controller.Left && m.ID != req.Member.ID && m.Address == req.Member.Address
		if taken && (m.ID == n.id.Node || n.router.Ping(n.ctx, m.ID) == nil) {
			return fsm.Errorf(fsm.Invalid, "%q is the address of member %s (%s), who answers there: give the node that joins one of its own, which all members can reach, with --advertise",
				m.Address, m.Name, m.ID)
		}
	}
	ctx, cancel := context.WithTimeout(ctx, callBack)
	defer cancel()
	conn, err := n.conf.Dial(ctx, req.Member.Address)
	if err != nil {
		return fsm.Errorf(fsm.Invalid, "the node that joins cannot be reached from here at %q (%v): give it an address that all members can reach with --advertise", req.Member.Address, err)
	}
	defer conn.Close()
	if loopback(conn.RemoteAddr().String()) && elsewhere(remote) {
		return fsm.Errorf(fsm.Invalid, "%q is good on each machine for itself only: give the node that joins an address that all members can reach with --advertise", req.Member.Address)
	}
	return nil
}

func loopback(addr string) bool {
	ip, err := netip.ParseAddrPort(addr)
	return err == nil && ip.Addr().Unmap().IsLoopback()
}

// elsewhere reports whether an address is another machine's.
func elsewhere(addr string) bool {
	ip, err := netip.ParseAddrPort(addr)
	if err != nil || loopback(addr) {
		return false
	}
	own, err := net.InterfaceAddrs()
	return err == nil && !slices.ContainsFunc(own, func(a net.Addr) bool {
		n, ok := a.(*net.IPNet)
		return ok && n.IP.Equal(ip.Addr().Unmap().AsSlice())
	})
}

// authorizeJoin checks that the joiner owns the id it claims and that its token admits
// it now. It must precede every action on the request, including dialing the joiner.
// AddMember checks the token again, because joins may race for its last use.
func (n *Node) authorizeJoin(ctx context.Context, pub *ecdsa.PublicKey, req *joinRequest) (controller.Token, error) {
	if !ownsID(pub, req.Member.ID) {
		return controller.Token{}, fsm.Errorf(fsm.Forbidden, "node id %.80q does not belong to the key of the joining node", req.Member.ID)
	}
	if err := n.meta.ReadIndex(ctx); err != nil { // the last use may have been spent on another node
		return controller.Token{}, err
	}
	t, err := n.token(ctx, req.Token)
	if err != nil {
		return t, err
	}
	if err := n.meta.State().CheckJoinToken(t.ID, req.Member.ID, n.clock.Time()); err != nil {
		return t, err
	}
	return t, nil
}

// secrets opens the cluster's sealed secrets once.
func (n *Node) secrets(ctx context.Context) (*identity.Secrets, error) {
	if s := n.keys.Load(); s != nil {
		return s, nil
	}
	st, err := n.meta.Table(ctx)
	if err != nil {
		return nil, err
	}
	s, err := identity.OpenSecrets(n.id.ClusterKey, n.id.Cluster, st.Secrets())
	if err != nil {
		return nil, err
	}
	n.keys.Store(s)
	return s, nil
}

// renewController obtains a new incarnation for a corrupt or superseded controller replica.
func (n *Node) renewController(ctx context.Context, damage error) (uint64, error) {
	n.refreshMembers() // the book may be damaged too
	if len(n.book.Peers(n.id.Node)) == 0 {
		return 0, fmt.Errorf("%w; and no other member is known that could fill it again: if this is the cluster's only node, restore its directory from a copy; otherwise never do that, but move the directory away and join again with an empty one", damage)
	}
	n.log.Error("this node's copy of the controller is of no use; asking the other members for a new replica", "err", damage)
	incarnation, err := n.askRenew(ctx)
	if err != nil {
		return 0, fmt.Errorf("%w; and the other members could not give this node a new replica: %w", damage, err)
	}
	return incarnation, nil
}

func (n *Node) askRenew(ctx context.Context) (uint64, error) {
	for attempt := 0; ; attempt++ {
		others := n.book.Peers(n.id.Node)
		if len(others) == 0 {
			return 0, errors.New("no other member is left")
		}
		ask, cancel := context.WithTimeout(ctx, rpc.AttemptTimeout) // one without a leader would take all the time
		raw, err := n.link.Call(ask, others[attempt%len(others)], uint8(rpc.IDRenew), rpc.ControllerGroup, nil)
		cancel()
		if err == nil {
			var incarnation uint64
			err = json.Unmarshal(raw, &incarnation)
			if err != nil || incarnation > n.id.Renew {
				return incarnation, err
			}
			err = errors.New("a member of the old history answered")
		}
		if k := fsm.KindOf(err); k == fsm.NotFound || k == fsm.Conflict {
			return 0, err
		}
		n.log.Warn("asking for a new replica failed, trying again", "err", err)
		if !rpc.Backoff(ctx, 6+attempt) {
			return 0, errors.Join(ctx.Err(), err)
		}
		n.refreshMembers() // the members may have moved, or been replaced
	}
}

// serveRenew gives the calling node's controller replica a new incarnation.
func (n *Node) serveRenew(ctx context.Context, from fsm.NodeID) ([]byte, error) {
	res, err := n.meta.Propose(ctx, &controller.RenewMember{Node: from, Now: n.clock.Time()})
	if err != nil {
		return nil, err
	}
	n.log.Warn("a member's controller replica is of no use and is renewed", "member", from)
	return json.Marshal(res.Incarnation)
}
