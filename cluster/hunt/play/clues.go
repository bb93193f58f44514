package play

import (
	"context"
	"slices"

	"cairn/cluster/engine"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/show"
	"cairn/cluster/hunt/standings"
	"cairn/cluster/hunt/teams"
	"cairn/fsm"
	"cairn/fsm/game/view"
)

// Clues returns the team's unlocked clues and the rounds that contain them. It
// needs permission.Team, and is Forbidden to a disqualified team.
func (s *Service) Clues(ctx context.Context, session *access.Session, c engine.Consistency) (*show.Clues, error) {
	t, values, err := s.readTeam(ctx, session, c)
	if err != nil {
		return nil, err
	}
	shown, err := s.teams.ShowClues(ctx, session, session.Hunt(), t, values)
	if err != nil {
		return nil, err
	}
	return shown.ClueList(), nil
}

// ShowsFile reports whether the result of Clues links to a media id in any language.
func (s *Service) ShowsFile(ctx context.Context, session *access.Session, id string) (bool, error) {
	t, values, err := s.readTeam(ctx, session, engine.Default)
	if err != nil {
		return false, err
	}

	h := session.Hunt()
	for _, language := range slices.Concat([]string{""}, h.Document.Languages) {
		list, err := s.teams.ShowClues(ctx, session, h.In(language), t, values)
		if err != nil {
			return false, err
		}
		if list.RefersTo(id) {
			return true, nil
		}
	}
	return false, nil
}

// readTeam returns the arguments of teams.Service.ShowClues.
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

	// The list shows how many teams have solved each clue. Get reads those counts only if scores depend on them.
	if !session.Hunt().Summary.Dynamic {
		if values, err = s.values.WithCounts(ctx, session, c); err != nil {
			return nil, nil, err
		}
	}
	return t, values, nil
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
