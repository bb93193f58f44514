package teams

import (
	"context"
	"maps"
	"slices"

	"cairn/cluster/engine"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/call"
	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/input"
	"cairn/fsm/game/view"
)

// Unless a hunt declares its divisions, a division exists as soon as a team names it. The rules compare names by their
// bytes, so "5A" beside "5a" would be a second division with a winner of its own. Each name therefore gets the spelling
// that the hunt already has before it is proposed.
//
// A request can introduce a spelling only for a division that has no team, or whose only team it changes. Requests for
// such divisions hold the hunt's division lock from their read of the spellings until their teams are stored.

// divisionSizes has the number of teams in each division.
type divisionSizes map[string]int

// spellings returns the divisions. Their order is fixed, because a stored hunt may have two spellings of a name.
func (sizes divisionSizes) spellings() *input.Divisions {
	divisions := new(input.Divisions)
	for _, name := range slices.Sorted(maps.Keys(sizes)) {
		divisions.Add(name)
	}
	return divisions
}

// spellDivisions replaces each name with the spelling of the hunt's division, or else with the first spelling among
// the names. If the request is for the only team of a division, it may change the spelling. Unless there is an error,
// the caller must call release once its teams are stored or rejected.
func (s *Service) spellDivisions(
	ctx context.Context, session *access.Session, names ...*string,
) (release func(), err error) {
	names = slices.DeleteFunc(slices.Clone(names), func(name *string) bool { return *name == "" })
	if len(names) == 0 {
		return func() {}, nil
	}
	if err := session.Load(ctx); err != nil {
		return nil, err
	}

	// Only organizers can create a division, so only their requests read those of the teams.
	if doc := session.Hunt().Document; len(doc.Divisions) > 0 || !session.Organizes() {
		spell(declaredDivisions(doc), names)
		return func() {}, nil
	}

	release, locked, err := s.lockDivisionsUnless(ctx, session.Ref(), func() bool {
		return s.spellEstablished(ctx, session, names)
	})
	if err != nil || !locked {
		return release, err
	}
	if err := s.spellLocked(ctx, session, names); err != nil {
		release()
		return nil, err
	}
	return release, nil
}

// spellEstablished spells the names if each refers to a division with several teams, and reports whether it did.
// A partition that cannot be read must not stop a registration for such a division, so the node's own copies are used
// then, if it has them.
func (s *Service) spellEstablished(ctx context.Context, session *access.Session, names []*string) bool {
	read := func(c engine.Consistency) (divisionSizes, error) {
		ctx, cancel := context.WithTimeout(ctx, teamCountTimeout)
		defer cancel()
		return s.countDivisions(ctx, session, c, view.CountRows)
	}
	sizes, err := read(engine.Default)
	if err != nil {
		sizes, _ = read(engine.Stale)
	}

	divisions := sizes.spellings()
	if slices.ContainsFunc(names, func(name *string) bool { return sizes[divisions.Spell(*name)] < 2 }) {
		return false
	}
	spell(divisions, names)
	return true
}

// spellLocked spells the names for the holder of the division lock. It heeds the teams without a row too, because a
// test team or a hidden team can get one later.
func (s *Service) spellLocked(ctx context.Context, session *access.Session, names []*string) error {
	sizes, err := s.countDivisions(ctx, session, engine.Default, view.CountTeams)
	if err != nil {
		return err
	}

	if id := session.Team(); id != "" {
		team, _, err := Read(ctx, s.engine, session.Scope(), id, engine.Default)
		if err != nil {
			return err
		}
		if sizes[team.Division] == 1 && input.DivisionKey(team.Division) == input.DivisionKey(*names[0]) {
			delete(sizes, team.Division)
		}
	}
	spell(sizes.spellings(), names)
	return nil
}

func (s *Service) countDivisions(
	ctx context.Context, session *access.Session, c engine.Consistency, count view.DivisionCount,
) (divisionSizes, error) {
	parts, _, err := call.ReadAll(ctx, s.engine, session.ScopeNow(), c, view.GetBoard{Count: count})
	sizes := divisionSizes{}
	for _, page := range slices.Concat(parts...) {
		for _, name := range page.Divisions { // a node of version 2.1 reports no sizes
			sizes[name] += 0
		}
		for _, division := range page.Sizes {
			sizes[division.Name] += division.Teams
		}
	}
	return sizes, err
}

func declaredDivisions(doc *document.Document) *input.Divisions {
	divisions := new(input.Divisions)
	for i := range doc.Divisions {
		divisions.Add(doc.Divisions[i].ID)
	}
	return divisions
}

func spell(divisions *input.Divisions, names []*string) {
	for _, name := range names {
		*name = divisions.Spell(*name)
	}
}
