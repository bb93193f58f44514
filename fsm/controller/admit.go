package controller

import (
	"bytes"

	"cairn/fsm"
)

// AdmitMember is AddMember with two additions. An empty Token means that the proposer has verified
// the node's proof of the shared secret. And the node may take the name of a member that is down,
// which is renamed (see [ReplacedName]) and set to Leaving. That member is then decommissioned like
// any other, so it stays until its replicas have been rebuilt.
//
// Besides the errors of AddMember, it returns Unavailable if Replaces is not down.
type AdmitMember struct {
	Now      fsm.Time
	Member   Member
	Token    string
	Replaces fsm.NodeID // ignored unless it is another current member with the same name
}

func (*AdmitMember) kind() kind { return kindAdmitMember }

func (a *AdmitMember) fields(c *codec) {
	c.time(&a.Now)
	c.member(&a.Member)
	c.string(&a.Token)
	c.node(&a.Replaces)
}

func (a *AdmitMember) apply(t *tx) Result {
	old := t.members.get(a.Replaces)
	if old != nil && old.State != Left && old.ID != a.Member.ID && old.Name == a.Member.Name {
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
	for id, other := range s.members.all() {
		if id != m.ID && other.State != Left && other.Name == m.Name {
			return fsm.Errorf(fsm.Conflict, "the name %q is taken by node %s: choose another name", m.Name, id)
		}
	}
	return nil
}
