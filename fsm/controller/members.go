package controller

import "cairn/fsm"

// addMember requires no token for a new member if proved is set.
func (t *tx) addMember(c *AddMember, proved bool) Result {
	if c.Now <= 0 {
		return rejected(errNoTime)
	}
	m := c.Member
	if err := m.validate(); err != nil {
		return rejected(err)
	}
	m.Level = max(m.Level, 1)
	if m.Level < t.level {
		return reject(fsm.Conflict, "node %s supports only feature level %d, but the cluster is at %d: upgrade it",
			m.Name, m.Level, t.level)
	}
	old := t.members.get(m.ID)
	if old != nil && old.State == Left {
		return reject(fsm.Conflict, "node %s has left the cluster: join again with a new data directory", m.ID)
	}
	if old != nil && old.Name == ReplacedName(m.Name, m.ID) {
		// It has returned, and must be able to hand over its replicas.
		m.Name = old.Name
	}
	if err := checkNameFree(&t.State, &m); err != nil {
		return rejected(err)
	}
	if old == nil && !proved || c.Token != "" {
		if err := t.CheckJoinToken(c.Token, m.ID, c.Now); err != nil {
			return rejected(err)
		}
	}
	if old != nil {
		return t.updateMember(old, &m)
	}
	if k := t.tokens.get(c.Token); k != nil && k.Limited {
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
	m.Incarnation = t.replica()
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
	k := s.tokens.get(id)
	m := s.members.get(node)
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
	if t.members.len() < MaxMembers {
		return nil
	}
	var first *Member
	for _, m := range t.members.all() {
		if m.State == Left && (first == nil || m.Since < first.Since) {
			first = m
		}
	}
	if first == nil {
		return fsm.Errorf(fsm.TooLarge, "the cluster has reached the limit of %d members: remove one first", MaxMembers)
	}
	t.members = t.members.without(first.ID)
	return nil
}

func (t *tx) removeMember(c *RemoveMember) Result {
	if c.Now <= 0 {
		return rejected(errNoTime)
	}
	old := t.members.get(c.Node)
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

func (t *tx) renewMember(c *RenewMember) Result {
	if c.Now <= 0 {
		return rejected(errNoTime)
	}
	old, err := t.currentMember(c.Node)
	if err != nil {
		return rejected(err)
	}
	m := *old
	m.Incarnation = t.replica()
	t.putMember(&m)
	return Result{Incarnation: m.Incarnation, Changed: true}
}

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
		old := t.members.get(id)
		if old == nil {
			return rejected(errNoMember(id))
		}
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

func (t *tx) setAdminState(c *SetAdminState) Result {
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
	t.members = t.members.with(m.ID, m)
	t.membersVersion = t.version
}

// currentMember returns a member that has not left.
func (t *tx) currentMember(id fsm.NodeID) (*Member, *fsm.Error) {
	m := t.members.get(id)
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
