package play

import (
	"context"
	"slices"

	"cairn/cluster/engine"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/document"
	"cairn/fsm"
)

// FileReplacements returns the team's values of the placeholders in a file. They are those of a clue that shows
// the file to the team, so another reference to it reveals no locked clue's answer. If there are several, it selects
// the preferred one, or else an unsolved one. If there is none, it returns nil.
func (s *Service) FileReplacements(
	ctx context.Context, session *access.Session, id string, preferred fsm.ClueID,
) ([]document.Replacement, error) {
	t, values, err := s.readTeam(ctx, session, engine.Default)
	if fsm.KindOf(err) == fsm.Forbidden { // disqualified
		return nil, nil
	}
	if err != nil {
		return nil, err
	}

	h := session.Hunt()

	var selected *document.Clue
	selectedUnsolved := false
	for _, language := range slices.Concat([]string{""}, h.Document.Languages) {
		list, err := s.teams.ShowClues(ctx, session, h.In(language), t, values)
		if err != nil {
			return nil, err
		}

		for _, shown := range list.Clues {
			clue := h.Document.Clue(shown.ID)
			switch {
			case clue.PerTeam() == nil || !shown.RefersTo(id): // it has no values for this file
			case clue.ID == preferred:
				return clue.Replacements(t.ID), nil
			case !selectedUnsolved:
				selected = clue
				selectedUnsolved = shown.SolvedAt == nil
			}
		}
	}
	return selected.Replacements(t.ID), nil
}
