package play

import (
	"context"
	"slices"
	"time"

	"cairn/cluster/admission"
	"cairn/cluster/engine"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/catalog"
	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/document/content"
	"cairn/cluster/hunt/standings"
	"cairn/cluster/hunt/teams"
	"cairn/fsm"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
)

// Clues returns the team's unlocked clues and the rounds that contain them. It
// needs access.Team, and is Forbidden to a disqualified team.
func (s *Service) Clues(ctx context.Context, session *access.Session, c engine.Consistency) (*content.ClueList, error) {
	t, values, err := s.readTeam(ctx, session, c)
	if err != nil {
		return nil, err
	}
	return ListClues(ctx, session.Hunt(), t, values)
}

// ShowsFile reports whether the result of Clues links to a media id in any language.
func (s *Service) ShowsFile(ctx context.Context, session *access.Session, id string) (bool, error) {
	t, values, err := s.readTeam(ctx, session, engine.Default)
	if err != nil {
		return false, err
	}
	h := session.Hunt()
	chargeSearch(ctx, h)
	for _, language := range slices.Concat([]string{""}, h.Document.Languages) {
		list, err := ListClues(ctx, h.In(language), t, values)
		if err != nil {
			return false, err
		}
		if list.RefersTo(id) {
			return true, nil
		}
	}
	return false, nil
}

// chargeSearch charges for searching the texts of a hunt, in all of its languages.
func chargeSearch(ctx context.Context, h *catalog.Hunt) {
	const bytesPerNanosecond = 2
	admission.Spend(ctx, admission.Work(len(h.JSON)/bytesPerNanosecond))
}

// readTeam returns the arguments of ListClues.
func (s *Service) readTeam(
	ctx context.Context, session *access.Session, c engine.Consistency,
) (*view.Team, *standings.Values, error) {
	t, values, err := s.teams.Get(ctx, session, c)
	if err != nil {
		return nil, nil, err
	}
	if teams.Barred(session, t) {
		return nil, nil, fsm.Errorf(fsm.Forbidden, "team %s is disqualified; ask the organizers", t.ID)
	}
	if !session.Hunt().Summary.Dynamic { // otherwise Get has read the counts
		if values, err = s.values.WithCounts(ctx, session, c); err != nil {
			return nil, nil, err
		}
	}
	return t, values, nil
}

// listByteWork is the work of building a byte of a content.ClueList, and of comparing it with an earlier one.
const listByteWork admission.Work = 4 * time.Nanosecond

// ListSize estimates the bytes of a result of ListClues. Most texts are shared with the hunt, and do not count.
func ListSize(h *catalog.Hunt, t *view.Team) (bytes int) {
	const perClue, perHint, perRound = 768, 160, 96
	for i := range t.Clues {
		if c := h.Document.Clue(t.Clues[i].ID); c != nil {
			bytes += perClue + perHint*len(c.Hints) + perHint/4*(len(c.Choices)+len(c.Files)) + c.PersonalizedSize()
		}
	}
	return bytes + perClue/8*len(t.Offers()) + perRound*len(h.Document.Rounds)
}

// ListClues adds texts and values to the clues of a team that teams.Service has returned. It charges the caller
// for that and reserves the list's memory, or returns Overloaded.
func ListClues(
	ctx context.Context, h *catalog.Hunt, t *view.Team, values *standings.Values,
) (*content.ClueList, error) {
	size := ListSize(h, t)
	if err := admission.Reserve(ctx, size); err != nil {
		return nil, err
	}
	admission.Spend(ctx, listByteWork*admission.Work(size))

	texts := h.Document.Content()
	texts.Closed = Closed(h, t)
	list := texts.List(t, func(progress *view.Clue) (content.Clue, bool) {
		d := h.Document.Clue(progress.ID)
		if d == nil { // it belongs to another version
			return content.Clue{}, false
		}
		c := h.Document.TeamContent(d, t.ID)
		c.Solved = values.Solves(d.ID)
		c.Value = d.Value(c.Solved)
		c.Bonus = values.Bonus(d, t.ID)
		return c, true
	})
	for _, offer := range t.Offers() {
		if c := h.Document.Clue(offer.Clue); c != nil {
			list.Offers = append(list.Offers, content.Offer{
				ID: c.ID, Title: c.DisplayTitle(), Teaser: c.Teaser, KeyCost: offer.Cost,
			})
		}
	}
	return list, nil
}

// Closed reports whether a hunt is closed for a team. Its partition must have applied the closing too, or an answer
// could still count.
func Closed(h *catalog.Hunt, t *view.Team) bool {
	state, _ := document.ParseState(h.State)
	return state == rules.Closed && t.Version >= h.Version
}

// HintText returns a team's text of a clue's hint, or "" if the clue is nil or lacks the hint.
func HintText(clue *document.Clue, id string, team fsm.TeamID) string {
	if clue != nil {
		for i := range clue.Hints {
			if clue.Hints[i].ID == id {
				return clue.Personalize(clue.Hints[i].Text, team)
			}
		}
	}
	return ""
}
