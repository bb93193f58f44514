package access

import (
	"context"
	"iter"

	"cairn/cluster/hunt/compiled"
	"cairn/fsm"
	"cairn/fsm/controller"
	"cairn/fsm/controller/catalog"
)

// A creator's token names no hunt, and by itself it opens none. For each request, the Authorizer replaces its
// principal with what the creator is in the request's hunt:
//
//   - In a hunt that it owns, it is the same principal with Hunt set, which Can treats as that hunt's organizer.
//   - In a hunt that it was invited to, it is the holder of that invitation. It thus has an invited colleague's limits,
//     and what it creates there ends with the invitation.
//   - In any other hunt, and in one that does not exist, it stays as it is, and has the rights of a stranger.
//
// The reader of an owner's hunts is treated likewise, except that the owner's invitations give it nothing.

// In returns the principal as which a caller acts in a hunt. It differs from who only if that is OfOwner.
func (a *Authorizer) In(who *Principal, hunt fsm.HuntID) *Principal {
	if !who.OfOwner() {
		return who
	}
	st := a.meta.State()
	in := *who
	in.Hunt = fsm.HuntRef{}

	h, exists := st.Hunt(hunt)
	if !exists || who.Owner == "" || st.Suspended(h.Owner) {
		return &in
	}
	ref := fsm.HuntRef{ID: h.ID, Incarnation: h.Incarnation}
	if h.Owner == who.Owner {
		in.Hunt = ref
		return &in
	}
	if who.IsReader() {
		return &in
	}

	for t := range a.invitations(st, who.Owner) {
		if t.Hunt == hunt && in.Role != RoleOrganizer { // of two invitations, the organizer's counts
			in.Role = t.Role
			in.Hunt = ref
			in.Owner = ""
			in.Token = t.ID
			in.Name = t.Name
			in.Invited = true
		}
	}
	return &in
}

// invitations yields the valid invitations to hunts that an owner has accepted, as itself or with its account.
func (a *Authorizer) invitations(st *controller.State, owner string) iter.Seq[catalog.Token] {
	o, _ := st.Owner(owner)
	now := a.meta.Now()
	return func(yield func(catalog.Token) bool) {
		for _, account := range []string{o.ID, o.Account} {
			for _, t := range st.Invitations(account) {
				if t.Hunt != "" && !t.Expired(now) && !yield(t) {
					return
				}
			}
		}
	}
}

// enterHunt replaces a principal that is OfOwner with what it is in the session's hunt.
func (s *Session) enterHunt(ctx context.Context) error {
	creator := s.req.Who
	if !creator.OfOwner() || s.ref.ID == "" {
		return nil
	}
	if creator.IsCreator() {
		s.creator = creator
	}
	s.req.Who = s.authorizer.In(creator, s.ref.ID)
	if s.req.Who.Hunt.ID != "" {
		return nil
	}

	// The creator may just have got the hunt through another node. This node catches up whether or not it knows the
	// id, so that the latency does not reveal another's hunt.
	if err := s.authorizer.meta.ReadIndex(ctx); err != nil {
		return err
	}
	s.req.Who = s.authorizer.In(creator, s.ref.ID)
	return nil
}

// ActAsCreator makes a creator who was invited to the session's hunt act as itself again, so that what it creates next
// is its own. It then has no rights in this hunt. Any other caller stays as it is.
func (s *Session) ActAsCreator() {
	if s.creator != nil && !s.req.Who.IsCreator() {
		s.req.Who = s.creator
	}
}

// WhoIn returns the principal as which the caller acts in a hunt other than the request's, such as one in a list.
func (s *Session) WhoIn(hunt fsm.HuntID) *Principal {
	if hunt == s.ref.ID {
		return s.req.Who
	}
	return s.authorizer.In(s.req.Who, hunt)
}

// CreatorHunts yields the hunts that the caller, a creator, owns or was invited to, and that follow after in an order.
func (s *Session) CreatorHunts(st *controller.State, order compiled.Order, after fsm.HuntRef) iter.Seq[catalog.Hunt] {
	owner := s.req.Who.Owner
	hunts := func(yield func(catalog.Hunt) bool) {
		visit := func(h catalog.Hunt) bool { return st.Suspended(h.Owner) || yield(h) }
		for h := range st.HuntsOwnedBy(owner, "") {
			if !visit(h) {
				return
			}
		}
		for t := range s.authorizer.invitations(st, owner) {
			if h, _ := st.Hunt(t.Hunt); !visit(h) {
				return
			}
		}
	}
	return compiled.InOrder(st, hunts, order, after)
}

// errTeamSuspended has the kind of errTeamInTrash, for the same reason.
var errTeamSuspended = fsm.Errorf(fsm.HuntPaused, "an admin has suspended this hunt; play continues if that ends")

// Watch returns a function that fails once the caller has lost the session's hunt although its token is still valid:
// after a transfer, the end of a creator's invitation, or a suspension. A request that lasts must call it again and
// again. The function does not retain the session. token is the principal that Request.Who had.
func (s *Session) Watch(token *Principal) func() error {
	a := s.authorizer
	hunt := s.req.Hunt
	was := s.req.Who
	organizes := s.Organizes()

	return func() error {
		if token.OfOwner() && hunt != "" && was.Hunt.ID != "" {
			if now := a.In(token, hunt); now.Hunt != was.Hunt || now.Token != was.Token {
				return errForbidden
			}
		}
		switch {
		case organizes || !a.meta.State().HuntSuspended(hunt):
			return nil
		case was.IsTeam() && was.Hunt.ID == hunt:
			return errTeamSuspended
		}
		return HiddenHunt(hunt)
	}
}
