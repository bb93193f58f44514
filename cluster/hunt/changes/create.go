package changes

import (
	"context"
	"fmt"
	"slices"

	"cairn/cluster/engine"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/hunts"
	"cairn/cluster/hunt/input"
	"cairn/cluster/hunt/teams"
	"cairn/fsm"
)

// MaxFirstTeams limits the teams with which a hunt is created.
const MaxFirstTeams = 100

// Create is hunts.Service.Create for a hunt that has teams with the given names, and the ids team-1, team-2 and so on.
// Repeating it adds the teams that are missing, unless the hunt has been changed or has got other teams since.
func (s *Service) Create(
	ctx context.Context, session *access.Session, req Request, source []byte, names []string,
) (view *hunts.View, created bool, err error) {
	if len(names) == 0 {
		return s.Hunts.Create(ctx, session, source)
	} else if len(names) > MaxFirstTeams {
		return nil, false, input.Invalid("teams", "has more than %d teams", MaxFirstTeams)
	}

	first := make([]teams.NewTeam, len(names))
	for i, name := range names {
		if err := input.CleanName("teams", &name); err != nil {
			return nil, false, err
		}
		first[i] = teams.NewTeam{ID: fsm.TeamID(fmt.Sprint("team-", i+1)), Name: name}
	}
	doc, err := s.Hunts.Parse(ctx, session, source)
	if err == nil {
		err = teams.CheckNew(doc, first)
	}
	if err != nil {
		return nil, false, err
	}

	run := &steps{Request: req}
	run.step(ctx, func(ctx context.Context) error {
		view, created, err = s.Hunts.Create(ctx, session, source)
		return err
	})

	var isUntouched bool
	run.step(ctx, func(ctx context.Context) (err error) {
		if err := session.BindCreated(ctx, fsm.HuntRef{ID: view.ID, Incarnation: view.Incarnation}); err != nil {
			return err
		}
		if isUntouched = created; !created && view.Version == 1 {
			isUntouched, err = s.hasOnly(ctx, session, first)
		}
		return err
	})
	if isUntouched {
		s.addTeams(ctx, run, session, first)
	}
	return view, created, run.err
}

// hasOnly reports whether each team of the session's hunt is among the given ones.
func (s *Service) hasOnly(ctx context.Context, session *access.Session, first []teams.NewTeam) (bool, error) {
	existing, err := s.Teams.List(ctx, session, "", "", len(first)+1, engine.Default)
	for _, t := range existing {
		isSame := func(wanted teams.NewTeam) bool { return wanted.ID == t.ID && wanted.Name == t.Name }
		if !slices.ContainsFunc(first, isSame) {
			return false, nil
		}
	}
	return err == nil, err
}
