package teams

import (
	"cmp"
	"context"
	"slices"

	"cairn/cluster/admission"
	"cairn/cluster/engine"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/compiled"
	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/document/content"
	"cairn/cluster/hunt/show"
	"cairn/cluster/hunt/standings"
	"cairn/fsm"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
)

// This file collects the arguments of show.Show on a node. It decides nothing about what is visible.

// ShowProfile returns a team without its clues. The team may come from a list or from a command's result.
func ShowProfile(session *access.Session, t *view.Team) show.Team {
	return show.Show(nil, t, viewer(session), show.Profile, 0).Team
}

// Show returns a result of Get with the state of each clue, and without texts.
func (s *Service) Show(session *access.Session, t *view.Team) *show.State {
	now := s.meta.Now()
	return show.Show(shownHunt(session.Hunt(), t, now), t, viewer(session), show.Progress, now)
}

// GetShown is a linearizable Get followed by Show.
func (s *Service) GetShown(ctx context.Context, session *access.Session) (*show.State, error) {
	t, _, err := s.Get(ctx, session, engine.Default)
	if err != nil {
		return nil, err
	}
	return s.Show(session, t), nil
}

// ShowClues returns a result of Get with the texts of h, which is the session's hunt in some language. It reserves
// the state's memory, or returns Overloaded.
func (s *Service) ShowClues(
	ctx context.Context, session *access.Session, h *compiled.Hunt, t *view.Team, values *standings.Values,
) (*show.State, error) {
	now := s.meta.Now()
	hunt := shownHunt(h, t, now)

	// Hidden clues take no memory, and a reservation for them could tell the caller how many there are.
	if hunt.ShowsClues(t, viewer(session)) {
		if err := admission.Reserve(ctx, ShownSize(h, t)); err != nil {
			return nil, err
		}
	}

	hunt.Closed = Closed(h, t) || testEnded(h, t)
	hunt.Texts = h.Document.Content()
	hunt.Clue = func(progress *view.UnlockedClue) (content.Clue, bool) {
		declared := h.Document.Clue(progress.ID)
		if declared == nil {
			return content.Clue{}, false
		}
		c := h.Document.TeamContent(declared, t.ID)
		c.Solved = values.Solves(declared.ID)
		c.Value = declared.Value(c.Solved)
		c.Bonus = values.Bonus(declared, t.ID)
		if t.Trial != nil {
			c.Bonus = values.NextBonus(declared)
		}
		return c, true
	}
	hunt.Teaser = func(id fsm.ClueID) (title, teaser string, ok bool) {
		declared := h.Document.Clue(id)
		if declared == nil {
			return "", "", false
		}
		return h.Document.NeutralTitle(declared), declared.Teaser, true
	}

	return show.Show(hunt, t, viewer(session), show.Full, now), nil
}

// viewer takes a reader for an organizer, so that it sees the verdicts of a test. show.Team.ForReader limits the rest.
func viewer(session *access.Session) show.Viewer {
	if session.SeesResults() {
		return show.Organizer
	}
	return show.Player
}

func shownHunt(h *compiled.Hunt, t *view.Team, now fsm.Time) *show.Hunt {
	state, _ := document.ParseState(h.State)
	return &show.Hunt{Begun: begun(h, t, now), Open: state == rules.Open}
}

// Barred reports whether the caller is the team itself, and it is disqualified.
func Barred(session *access.Session, t *view.Team) bool { return show.Barred(t, viewer(session)) }

// ShownSize estimates the bytes of a result of ShowClues. Most texts are shared with the hunt, and do not count.
func ShownSize(h *compiled.Hunt, t *view.Team) (bytes int) {
	const perClue, perHint, perRound = 768, 160, 96
	for i := range t.Clues {
		if c := h.Document.Clue(t.Clues[i].ID); c != nil {
			bytes += perClue + perHint*len(c.Hints) + perHint/3*(len(c.Choices)+len(c.Files)) + c.PersonalizedSize()
		}
	}
	return bytes + perClue/8*len(t.Offers()) + perRound*len(h.Document.Rounds)
}

// Closed reports whether a hunt is closed for a team. Its partition must have applied the closing too, or an answer
// could still count.
func Closed(h *compiled.Hunt, t *view.Team) bool {
	state, _ := document.ParseState(h.State)
	return state == rules.Closed && t.Version >= h.Version
}

// testEnded reports whether a hunt withholds its verdicts until its end, and the team's partition has released them. A
// test team always has its verdicts, so its view says nothing about the end.
func testEnded(h *compiled.Hunt, t *view.Team) bool {
	return h.Document.VerdictsAfterEnd && t.Version == h.Version && t.Kind != view.Test && !t.VerdictsWithheld
}

// begun reports whether clues may be shown to a team.
func begun(h *compiled.Hunt, t *view.Team, now fsm.Time) bool {
	switch {
	case t.StartsAt == 0 && h.Document.Clock.TeamStart: // the team must start its own clock first
		return false
	case now < t.StartsAt: // the team may just have started, at a leader whose clock is ahead
		return t.Clock.State == view.ClockRunning
	}

	// Test teams play before the hunt's start. In a draft, only the partition knows whether this one may.
	if t.Kind == view.Test {
		clockStarted := t.Clock != nil && t.Clock.State != view.ClockWaiting
		return !compiled.IsDraft(&h.Hunt) || clockStarted
	}
	played := slices.ContainsFunc(t.Clues, func(c view.UnlockedClue) bool { return c.Attempts > 0 || c.SolvedAt != 0 })
	return compiled.Started(&h.Hunt, cmp.Or(t.StartsAt, h.Document.StartsAt), now, played)
}

// RequireBegun returns HuntNotOpen if the hunt's clues are still hidden from the
// team. The partition alone would give away the hints of a hunt that was closed
// before it began, because hints are free once a hunt is closed.
func (s *Service) RequireBegun(ctx context.Context, session *access.Session) error {
	if err := session.Load(ctx); err != nil {
		return err
	}
	if compiled.Started(&session.Hunt().Hunt, session.Hunt().Document.StartsAt, s.meta.Now(), false) {
		return nil
	}

	// The hunt as a whole has not begun, but this team may have: it may be a test team, or have a start of its own.
	t, _, err := s.Get(ctx, session, engine.Default)
	if err == nil && !begun(session.Hunt(), t, s.meta.Now()) {
		return fsm.Errorf(fsm.HuntNotOpen, "the hunt has not started")
	}
	return err
}
