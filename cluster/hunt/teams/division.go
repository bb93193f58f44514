package teams

import (
	"context"
	"slices"

	"cairn/cluster/engine"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/call"
	"cairn/cluster/hunt/input"
	"cairn/fsm/game/view"
)

// Unless a hunt declares its divisions, a division exists as soon as a team names it. The rules compare names by their
// bytes, so "5A" beside "5a" would be a second division with a winner of its own. Each name therefore gets the spelling
// that the hunt already has before it is proposed.

// spellDivisions replaces each name with the spelling of the hunt's division, or else with the first spelling among
// the names. Only organizers can create a division, so only their requests read those of the teams.
func (s *Service) spellDivisions(ctx context.Context, session *access.Session, names ...*string) {
	isSet := func(name *string) bool { return *name != "" }
	if !slices.ContainsFunc(names, isSet) || session.Load(ctx) != nil { // the proposal reports a missing hunt
		return
	}

	var divisions input.Divisions
	declared := session.Hunt().Document.Divisions
	for i := range declared {
		divisions.Add(declared[i].ID)
	}
	if len(declared) == 0 && session.Organizes() {
		for _, page := range s.readBoards(ctx, session, view.GetBoard{}) {
			for _, name := range page.Divisions {
				divisions.Add(name)
			}
		}
	}

	for _, name := range names {
		*name = divisions.Spell(*name)
	}
}

// spellNewDivision is spellDivisions for the request's team. The only team of a division may change its spelling.
func (s *Service) spellNewDivision(ctx context.Context, session *access.Session, name *string) {
	typed := *name
	s.spellDivisions(ctx, session, name)
	if *name == typed || len(session.Hunt().Document.Divisions) > 0 {
		return
	}

	var members []view.Row
	for _, page := range s.readBoards(ctx, session, view.GetBoard{Division: *name, Limit: 2, Unlisted: true}) {
		members = append(members, page.Rows...)
	}
	if len(members) == 1 && members[0].Team == session.Team() {
		*name = typed
	}
}

// readBoards returns the pages of all partitions. A partition that cannot be read must not stop a registration, so the
// node's own copies are used then, if it has them.
func (s *Service) readBoards(ctx context.Context, session *access.Session, query view.GetBoard) []view.Page {
	read := func(c engine.Consistency) ([][]view.Page, error) {
		ctx, cancel := context.WithTimeout(ctx, teamCountTimeout)
		defer cancel()
		pages, _, err := call.ReadAll(ctx, s.engine, session.ScopeNow(), c, query)
		return pages, err
	}
	pages, err := read(engine.Default)
	if err != nil {
		pages, _ = read(engine.Stale)
	}
	return slices.Concat(pages...)
}
