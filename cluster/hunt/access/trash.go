package access

import (
	"cairn/fsm"
)

// errTeamInTrash is the error for the teams of a hunt in the trash. The hunt may return, and their tokens are then
// valid again. NotFound or Unauthenticated would make a phone end its session, whereas with HuntPaused it keeps its
// queued guesses, and tries again.
var errTeamInTrash = fsm.Errorf(fsm.HuntPaused,
	"the organizers have moved the hunt to the trash; play continues if they restore it")

// InTrash returns the error for a call that concerns a hunt in the trash. To anyone but its teams and organizers,
// the hunt does not exist.
func (s *Session) InTrash() error {
	switch who := s.req.Who; {
	case who.IsTeam() && who.Hunt.ID == s.ref.ID:
		return errTeamInTrash
	case s.Organizes():
		err := fsm.Errorf(fsm.NotFound, "hunt %s is in the trash; restore it first", s.ref.ID)
		err.Reason = fsm.ReasonInTrash
		return err
	}
	return HiddenHunt(s.ref.ID)
}

// checkTeamsHunt rejects a team whose hunt is in the trash, or has a suspended owner. A team's call need not load the
// hunt, so the check in bind is not enough.
func (s *Session) checkTeamsHunt() error {
	if who := s.req.Who; who.IsTeam() {
		st := s.authorizer.meta.State()
		switch h, _ := st.HuntByIncarnation(who.Hunt.Incarnation); {
		case h.InTrash():
			return errTeamInTrash
		case st.Suspended(h.Owner):
			return errTeamSuspended
		}
	}
	return nil
}
