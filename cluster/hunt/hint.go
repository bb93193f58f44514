package hunt

import (
	"cmp"
	"context"

	"cairn/cluster/admission"
	"cairn/cluster/engine"
	"cairn/cluster/hunt/document"
	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/fsm/game/view"
)

// HintView is a hint as a team may see it.
type HintView struct {
	view.Hint
	Text string // empty until the team has taken the hint
}

// hintText returns the text of a clue's hint, or "" if the clue is nil or lacks the hint.
func hintText(clue *document.Clue, id string) string {
	if clue != nil {
		for i := range clue.Hints {
			if clue.Hints[i].ID == id {
				return clue.Hints[i].Text
			}
		}
	}
	return ""
}

func hintViews(clue *document.Clue, hints []view.Hint) []HintView {
	views := make([]HintView, len(hints))
	for i, h := range hints {
		views[i].Hint = h
		if h.Taken {
			views[i].Text = hintText(clue, h.ID)
		}
	}
	return views
}

// TakenHint is the result of taking a hint.
type TakenHint struct {
	*view.HintResult
	Text string // empty only if an edit has removed the hint since it was taken
}

// TakeHint reveals a hint of an unlocked clue, and charges the team for it once.
// Before the hint is available the error is HintNotAvailable. The player's name is
// optional. It needs AccessTeam.
func (s Play) TakeHint(ctx context.Context, key string, clue fsm.ClueID, hint, player string) (*TakenHint, error) {
	if !fsm.ValidID(hint) {
		return nil, invalid("hint", "must be the id of a hint")
	}
	if err := cmp.Or(checkClue(clue), s.resolvePlayer(&player), s.requireTeam(AccessTeam)); err != nil {
		return nil, err
	}
	if err := s.requireBegun(ctx); err != nil {
		return nil, err
	}
	res, err := s.store.TakeHint(ctx, &game.TakeHint{
		Envelope: s.envelope(key), Clue: clue, Hint: hint, Player: player,
	})
	if err != nil {
		return nil, err
	}
	text := hintText(s.hunt.Document.Clue(clue), hint)
	if text == "" { // this node's catalog may lag behind the partition
		h, err := s.store.FreshHunt(ctx, s.ref.ID)
		if err != nil { // the team has been charged, so no error may claim otherwise
			return nil, fsm.Errorf(fsm.OutcomeUnknown,
				"the hint was taken, but its text is not available on this node yet; retry, which costs nothing")
		}
		if h.Ref() == s.ref {
			text = hintText(h.Document.Clue(clue), hint)
		}
	}
	return &TakenHint{res, text}, nil
}

// requireBegun returns HuntNotOpen if the hunt's clues are still hidden from the
// team. The partition alone would give away the hints of a hunt that was closed
// before it began, because hints are free once a hunt is closed.
func (s *Session) requireBegun(ctx context.Context) error {
	if err := s.load(ctx); err != nil {
		return err
	}
	if started(&s.hunt.Hunt, s.hunt.Document.StartsAt, s.service.meta.Now(), false) {
		return nil
	}
	t, err := s.Teams().Team(ctx, engine.Default)
	if err == nil && !begun(s.hunt, t, s.service.meta.Now()) {
		return fsm.Errorf(fsm.HuntNotOpen, "the hunt has not started")
	}
	return err
}

// TakeHint records that a team took a hint.
func (s *Store) TakeHint(ctx context.Context, cmd *game.TakeHint) (*view.HintResult, error) {
	res, _, err := propose[view.HintResult](ctx, s.engine, admission.Player, cmd)
	return res, err
}
