package standings

import (
	"context"
	"slices"
	"strings"

	"cairn/cluster/engine"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/call"
	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/input"
	"cairn/fsm/game/view"
)

// Selection names the teams that are ranked among themselves: those that are in both a division and a category.
// An empty field admits all teams.
type Selection struct{ Division, Category string }

// The estimated memory of an entry in a map by Selection, of a RankedRow, and of a view.ScorePoint.
const selectionBytes, rankedRowBytes, scorePointBytes = 256, 16, 16

// maxNamedDivisions is how many divisions an error lists.
const maxNamedDivisions = 10

func (q BoardQuery) selection() Selection { return Selection{q.Division, q.Category} }

// checkCategory returns Invalid unless id is empty or a category of the hunt.
func checkCategory(doc *document.Document, id string) error {
	if id != "" && doc.Category(id) == nil {
		return input.Invalid("category", "must be the id of one of the hunt's categories")
	}
	return nil
}

// checkDivision is for a read whose division has selected no team. It returns Invalid if the name is not empty, the
// hunt does not declare it, and no team that the caller may know of has it. A hunt without divisions and rows accepts
// any name, because a screen or a feed may be set up before the teams are added.
func (s *Service) checkDivision(ctx context.Context, session *access.Session, name string, c engine.Consistency) error {
	if name == "" {
		return nil
	}

	// The caches may predate the division, so only a strong read proves that it is missing.
	known, exists, err := s.findDivision(ctx, session, name, c)
	if err == nil && !exists && c != engine.Stale {
		if err := session.Refresh(ctx); err != nil {
			return err
		}
		known, exists, err = s.findDivision(ctx, session, name, engine.Strong)
	}

	switch {
	case err != nil || exists:
		return err
	case len(known) == 0:
		return input.Invalid("division", "must be left out, because the hunt declares no divisions")
	case len(known) > maxNamedDivisions:
		known = append(known[:maxNamedDivisions], "…")
	}
	return input.Invalid("division", "the hunt has no division %.64q; it has %s", name, strings.Join(known, ", "))
}

// findDivision reports whether checkDivision accepts a name. If not, it returns names that it would accept.
func (s *Service) findDivision(
	ctx context.Context, session *access.Session, name string, c engine.Consistency,
) (known []string, exists bool, _ error) {
	for _, declared := range session.Hunt().Document.Divisions {
		known = append(known, declared.ID)
	}
	if slices.Contains(known, name) {
		return nil, true, nil
	}

	board, _, err := s.cachedBoard(ctx, session, boardKey{unlisted: true}, c, 0)
	if err != nil {
		return nil, false, err
	}
	isEmpty := len(known) == 0 && board.selected(Selection{}).length == 0
	if isEmpty || board.selected(Selection{Division: name}).length > 0 {
		return nil, true, nil
	}

	exists, err = s.hasTeamWithoutRow(ctx, session, name, c)
	return view.FirstDivisions(append(known, board.Divisions...)), exists, err
}

// hasTeamWithoutRow reports whether a division has a test team, or a team that is hidden or disqualified. Only staff
// and that team itself may learn of it.
func (s *Service) hasTeamWithoutRow(
	ctx context.Context, session *access.Session, division string, c engine.Consistency,
) (bool, error) {
	if who := session.Who(); who.IsTeam() && who.Hunt == session.Ref() {
		team, _, err := call.ReadTeam(ctx, s.engine, session.Scope(), who.Team, c, view.GetTeam{Team: who.Team})
		return err == nil && team.Division == division, call.IgnoreNotFound(err)
	}
	if !session.SeesResults() {
		return false, nil
	}

	parts, _, err := call.ReadAll(ctx, s.engine, session.ScopeNow(), c, view.GetBoard{Count: view.CountTeams})
	hasDivision := func(page view.Page) bool {
		return slices.ContainsFunc(page.Sizes, func(size view.DivisionSize) bool { return size.Name == division })
	}
	return slices.ContainsFunc(slices.Concat(parts...), hasDivision), err
}

// CheckProgressDivision returns Invalid if a report of Progress has no team because its division does not exist.
func (s *Service) CheckProgressDivision(
	ctx context.Context, session *access.Session, report *Progress, division string, c engine.Consistency,
) error {
	if len(report.Teams) > 0 {
		return nil
	}
	return s.checkDivision(ctx, session, division, c)
}
