package hunts

import (
	"context"

	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/access/permission"
	"cairn/cluster/hunt/compiled"
	"cairn/cluster/hunt/editor"
	"cairn/cluster/hunt/input"
	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/controller/catalog"
)

// Freeze hides all play from a time on from everyone but organizers. If at is nil that time is
// now, and a hunt that is frozen already remains as it is. It needs permission.Organize.
func (s *Service) Freeze(ctx context.Context, session *access.Session, at *fsm.Time) (*View, error) {
	if err := session.Require(permission.Organize); err != nil {
		return nil, err
	}
	if at != nil && *at <= 0 {
		return nil, input.Invalid("at", "must be after 1970-01-01T00:00:00Z")
	}
	return s.SetFreeze(ctx, session, func(current compiled.Freeze) (fsm.Time, bool) {
		switch now := s.meta.Now(); {
		case at != nil:
			return *at, false
		case current.At(now).Frozen:
			return current.From, session.Hunt().Freeze.Immediate
		default:
			return now, true
		}
	})
}

// Reveal ends the freeze, or cancels one that has not begun. It needs permission.Organize.
func (s *Service) Reveal(ctx context.Context, session *access.Session) (*View, error) {
	return s.SetFreeze(ctx, session, func(compiled.Freeze) (fsm.Time, bool) { return 0, false })
}

// RestoreFreeze undoes Freeze and Reveal, so that the document's freeze_at applies again. It needs permission.Organize.
func (s *Service) RestoreFreeze(ctx context.Context, session *access.Session) error {
	if !session.Hunt().Freeze.Set {
		return session.Require(permission.Organize)
	}
	_, err := s.SetFreeze(ctx, session, func(compiled.Freeze) (fsm.Time, bool) {
		return session.Hunt().Document.FreezeAt, false
	})
	return err
}

// SetFreeze changes the hunt's freeze. choose is given the current one, and returns the At and Immediate of the new
// catalog.Freeze. It may be called several times. It needs permission.Organize.
func (s *Service) SetFreeze(
	ctx context.Context, session *access.Session, choose func(current compiled.Freeze) (fsm.Time, bool),
) (*View, error) {
	if err := session.Require(permission.Organize); err != nil {
		return nil, err
	}

	var h *compiled.Hunt
	err := editor.Replan(ctx, func() (err error) { // the new freeze depends on the current version
		if err := session.Refresh(ctx); err != nil {
			return err
		}
		h = session.Hunt()
		set := catalog.Freeze{Set: true, Replaces: h.Document.FreezeAt}
		set.At, set.Immediate = choose(h.FreezeInterval())

		action := "hunt.reveal"
		detail := audit.Labeled("at", set.At)
		if set.At != 0 {
			action = "hunt.freeze"
		}
		if set.At == set.Replaces { // the document says the same, so there is nothing to override
			set = catalog.Freeze{}
		}

		h, err = s.editor.SetFreeze(ctx, session.Act().Describe(action, "", detail), h, set)
		return err
	})
	if err != nil {
		return nil, err
	}
	return s.fullView(session, h), nil
}
