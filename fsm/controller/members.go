package controller

import (
	"bytes"

	"cairn/fsm"
	"cairn/fsm/controller/internal/sorted"
)

// AddMember admits a node, or updates the addresses, name, zone, version and level of the member
// with the same ID. Result.Incarnation is the incarnation of the member's controller replica,
// which is allocated on admission.
//
// A new member needs a join token; the same command checks the token and consumes one use. An
// existing member needs no token and consumes no use, so a join can be retried after a lost
// response, but a token that it does present must pass [State.CheckJoinToken].
//
// Errors:
//   - NotFound: the node is not a member and Token is empty.
//   - Unauthenticated: the token is unknown or expired.
//   - Forbidden: the token has another role or no uses left.
//   - TooLarge: the cluster has MaxMembers members.
//   - Conflict: a current member has the same name, the node has left the
//     cluster, or it does not support the cluster's feature level.
type AddMember struct {
	Now    fsm.Time `cbor:"1,keyasint,omitempty"`
	Member Member   `cbor:"2,keyasint,omitzero"`  // as in Bootstrap
	Token  string   `cbor:"3,keyasint,omitempty"` // token ID
}

func (c *AddMember) apply(t *tx) Result { return t.addMember(c, false) }

// addMember implements AddMember. If secretProved is set, a new member needs no token.
func (t *tx) addMember(c *AddMember, secretProved bool) Result {
	if c.Now <= 0 {
		return rejected(errNoTime)
	}
	m := c.Member
	if err := m.validate(); err != nil {
		return rejected(err)
	}
	m.Level = max(m.Level, 1)
	if m.Level < t.meta.Level {
		return reject(fsm.Conflict, "node %s supports only feature level %d, but the cluster is at %d: upgrade it",
			m.Name, m.Level, t.meta.Level)
	}

	old := sorted.Get(t.members, m.ID)
	if old != nil && old.State == Left {
		return reject(fsm.Conflict, "node %s has left the cluster: join again with a new data directory", m.ID)
	}
	if old != nil && old.Name == ReplacedName(m.Name, m.ID) {
		// Another node took this member's name while it was down; see AdmitMember. It has returned under its
		// former name, and must not be rejected for that, because it may have replicas to transfer.
		m.Name = old.Name
	}
	if err := checkNameFree(&t.State, &m); err != nil {
		return rejected(err)
	}

	needsToken := old == nil && !secretProved
	if needsToken || c.Token != "" {
		if err := t.CheckJoinToken(c.Token, m.ID, c.Now); err != nil {
			return rejected(err)
		}
	}

	if old != nil {
		return t.updateMember(old, &m)
	}

	// The node is new. If it is rejected below, the token keeps its use, because the whole tx is discarded.
	if k := sorted.Get(t.tokens, c.Token); k != nil && k.Limited {
		used := *k
		used.Uses--
		t.putToken(&used)
	}
	if err := t.makeRoomForMember(); err != nil {
		return rejected(err)
	}

	m.State = Alive
	m.Since = c.Now
	m.Joined = c.Now
	m.Incarnation = t.allocateIncarnation()
	m.AdminState = Serving
	t.putMember(&m)
	return Result{Incarnation: m.Incarnation, Changed: true}
}

// updateMember stores the fields that a member reports about itself and keeps the rest.
func (t *tx) updateMember(old, m *Member) Result {
	m.State = old.State
	m.Since = old.Since
	m.Joined = old.Joined
	m.Incarnation = old.Incarnation
	m.AdminState = old.AdminState
	m.PublicKey = old.PublicKey

	if *m == *old {
		return Result{Incarnation: m.Incarnation}
	}
	t.putMember(m)
	return Result{Incarnation: m.Incarnation, Changed: true}
}

// CheckJoinToken returns nil if the token with the given id admits node at time now.
// Otherwise the error is NotFound (no token given), Unauthenticated (unknown or
// expired) or Forbidden (another role, or no use left). A present member needs no
// remaining use: it may have spent the last one and lost the response.
func (s *State) CheckJoinToken(id string, node fsm.NodeID, now fsm.Time) *fsm.Error {
	if id == "" {
		return fsm.Errorf(fsm.NotFound, "node %s is not a member: join with a token", node)
	}

	k := sorted.Get(s.tokens, id)
	m := sorted.Get(s.members, node)
	switch {
	case k == nil:
		return fsm.Errorf(fsm.Unauthenticated, "unknown join token: it was revoked or belongs to another cluster")
	case k.Role != "join":
		return fsm.Errorf(fsm.Forbidden, "this is an %s token: create a join token", k.Role)
	case k.Expires != 0 && k.Expires <= now:
		return fsm.Errorf(fsm.Unauthenticated, "the join token expired at %s: create a new one", k.Expires)
	case k.Limited && k.Uses == 0 && (m == nil || m.State == Left):
		return fsm.Errorf(fsm.Forbidden, "the join token has no uses left: create a new one")
	}
	return nil
}

// makeRoomForMember evicts the member that left earliest if the list is full. Eviction does not
// revive its certificate or incarnations: to rejoin under the same ID it needs a join token, and
// it gets new incarnations.
func (t *tx) makeRoomForMember() *fsm.Error {
	if sorted.Len(t.members) < MaxMembers {
		return nil
	}

	var earliest *Member
	for _, m := range sorted.All(t.members) {
		if m.State == Left && (earliest == nil || m.Since < earliest.Since) {
			earliest = m
		}
	}
	if earliest == nil {
		return fsm.Errorf(fsm.TooLarge, "the cluster has reached the limit of %d members: remove one first", MaxMembers)
	}
	t.members = sorted.Without(t.members, earliest.ID)
	return nil
}

// RemoveMember marks a member as Left. It returns Conflict while any partition's target includes
// the node. It is idempotent.
type RemoveMember struct {
	Now  fsm.Time   `cbor:"1,keyasint,omitempty"`
	Node fsm.NodeID `cbor:"2,keyasint,omitempty"`
}

func (c *RemoveMember) apply(t *tx) Result {
	if c.Now <= 0 {
		return rejected(errNoTime)
	}
	old := sorted.Get(t.members, c.Node)
	if old == nil {
		return rejected(errNoMember(c.Node))
	}
	if old.State == Left {
		return Result{}
	}

	for _, p := range t.partitions {
		if p.HasTarget(c.Node) {
			return reject(fsm.Conflict,
				"partition %d has a replica assigned to node %s: move the node's replicas first", p.ID, c.Node)
		}
	}

	m := *old
	m.State = Left
	m.Since = c.Now
	t.putMember(&m)
	return Result{Changed: true}
}

// RenewMember allocates a new incarnation for a member's controller replica whose log was
// corrupted or lost, and returns it in Result.Incarnation.
type RenewMember struct {
	Now  fsm.Time   `cbor:"1,keyasint,omitempty"`
	Node fsm.NodeID `cbor:"2,keyasint,omitempty"`
}

func (c *RenewMember) apply(t *tx) Result {
	if c.Now <= 0 {
		return rejected(errNoTime)
	}
	old, err := t.currentMember(c.Node)
	if err != nil {
		return rejected(err)
	}

	m := *old
	m.Incarnation = t.allocateIncarnation()
	t.putMember(&m)
	return Result{Incarnation: m.Incarnation, Changed: true}
}

// NodeDown records that members failed their heartbeat checks. Simultaneous failures share one
// entry, and downtime is measured from Now. Members that are already down or have left are
// unchanged. An unknown node returns NotFound.
type NodeDown struct {
	Now   fsm.Time     `cbor:"1,keyasint,omitempty"`
	Nodes []fsm.NodeID `cbor:"2,keyasint,omitempty"`
}

func (c *NodeDown) apply(t *tx) Result { return t.setStates(c.Now, c.Nodes, Down) }

// NodeUp is the inverse of NodeDown.
type NodeUp struct {
	Now   fsm.Time     `cbor:"1,keyasint,omitempty"`
	Nodes []fsm.NodeID `cbor:"2,keyasint,omitempty"`
}

func (c *NodeUp) apply(t *tx) Result { return t.setStates(c.Now, c.Nodes, Alive) }

// setStates implements NodeDown and NodeUp.
func (t *tx) setStates(now fsm.Time, nodes []fsm.NodeID, state MemberState) Result {
	if now <= 0 {
		return rejected(errNoTime)
	}
	if len(nodes) == 0 || len(nodes) > MaxMembers {
		return reject(fsm.Invalid, "the command lists %d nodes; it must list 1 to %d", len(nodes), MaxMembers)
	}

	changed := false
	for _, id := range nodes {
		old := sorted.Get(t.members, id)
		if old == nil {
			return rejected(errNoMember(id))
		}
		// The wait before a node's replicas are reassigned is measured from Since, so a repeated NodeDown must
		// not restart it.
		if old.State == Left || old.State == state {
			continue
		}

		m := *old
		m.State = state
		m.Since = now
		t.putMember(&m)
		changed = true
	}
	return Result{Changed: changed}
}

// SetAdminState sets a member's admin state. Leaving can be canceled until the member has left;
// after that the command returns Conflict.
type SetAdminState struct {
	Now        fsm.Time   `cbor:"1,keyasint,omitempty"`
	Node       fsm.NodeID `cbor:"2,keyasint,omitempty"`
	AdminState AdminState `cbor:"3,keyasint,omitempty"`
}

func (c *SetAdminState) apply(t *tx) Result {
	if c.Now <= 0 {
		return rejected(errNoTime)
	}
	if c.AdminState > Leaving {
		return reject(fsm.Invalid, "invalid admin state: %s", c.AdminState)
	}

	old, err := t.currentMember(c.Node)
	if err != nil {
		return rejected(err)
	}
	if old.AdminState == c.AdminState {
		return Result{}
	}

	m := *old
	m.AdminState = c.AdminState
	t.putMember(&m)
	return Result{Changed: true}
}

func (t *tx) putMember(m *Member) {
	t.members = sorted.With(t.members, m.ID, m)
	t.meta.MembersVersion = t.meta.Version
}

// currentMember returns a member that has not left.
func (t *tx) currentMember(id fsm.NodeID) (*Member, *fsm.Error) {
	m := sorted.Get(t.members, id)
	if m == nil {
		return nil, errNoMember(id)
	}
	if m.State == Left {
		return nil, fsm.Errorf(fsm.Conflict, "node %s has left the cluster", id)
	}
	return m, nil
}

func errNoMember(id fsm.NodeID) *fsm.Error {
	return fsm.Errorf(fsm.NotFound, "there is no node %.80q", id)
}

// AdmitMember is AddMember with two additions. An empty Token means that the proposer has verified
// the node's proof of the shared secret. And the node may take the name of a member that is down,
// which is renamed (see [ReplacedName]) and set to Leaving. That member is then decommissioned like
// any other, so it stays until its replicas have been rebuilt.
//
// Besides the errors of AddMember, it returns Unavailable if Replaces is not down.
type AdmitMember struct {
	Now      fsm.Time   `cbor:"1,keyasint,omitempty"`
	Member   Member     `cbor:"2,keyasint,omitzero"`
	Token    string     `cbor:"3,keyasint,omitempty"`
	Replaces fsm.NodeID `cbor:"4,keyasint,omitempty"` // ignored unless it is another current member with the same name
}

func (a *AdmitMember) apply(t *tx) Result {
	old := sorted.Get(t.members, a.Replaces)
	takesName := old != nil && old.State != Left && old.ID != a.Member.ID && old.Name == a.Member.Name
	if takesName {
		if old.State != Down {
			return reject(fsm.Unavailable, "the name %q is taken by node %s, which is not down", old.Name, old.ID)
		}

		former := *old
		former.Name = ReplacedName(old.Name, old.ID)
		former.AdminState = Leaving
		if err := checkNameFree(&t.State, &former); err != nil {
			return rejected(err)
		}
		t.putMember(&former)
	}

	return t.addMember(&AddMember{Now: a.Now, Member: a.Member, Token: a.Token}, true)
}

// ReplacedName returns the name of a member after another node has taken its own.
func ReplacedName(name string, id fsm.NodeID) string {
	suffix := "~" + string(id)
	if len(name)+len(suffix) > MaxAddress {
		return suffix
	}
	return name + suffix
}

// Replaced reports whether another node has taken the member's name.
func (m *Member) Replaced() bool { return bytes.HasSuffix([]byte(m.Name), []byte("~"+m.ID)) }

// checkNameFree returns Conflict if another current member has m's name.
func checkNameFree(s *State, m *Member) *fsm.Error {
	for id, other := range sorted.All(s.members) {
		if id != m.ID && other.State != Left && other.Name == m.Name {
			return fsm.Errorf(fsm.Conflict, "the name %q is taken by node %s: choose another name", m.Name, id)
		}
	}
	return nil
}
