package httpapi

import (
	"context"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/editor"
	"cairn/cluster/hunt/input"
	"cairn/cluster/hunt/show"
	"cairn/fsm"
	"cairn/fsm/game/view"
	"cairn/httpapi/internal/pipeline"
	"cairn/httpapi/rest"
)

var runRoutes = []route{
	bind(rest.CreateRun, createRun),
	bind(rest.CreateCopy, createCopy),
	bind(rest.FindRun, findRun).after(checkJoinOrigin),
	bind(rest.GetVisits, getVisits),
}

func createRun(c *call, _ rest.HuntPath, in rest.NewRun) (*rest.Hunt, error) {
	startsAt, err := optionalStart(in.StartsAt)
	if err != nil {
		return nil, err
	}
	run := editor.NewRun{ID: in.ID, Name: in.Name, State: in.State, StartsAt: startsAt, Key: c.key}
	run.OpenRegistration = in.OpenRegistration
	if in.Meta != nil {
		run.Meta = string(*in.Meta)
		if err := input.CompactMeta(&run.Meta); err != nil {
			return nil, err
		}
	}
	return c.createFromHunt(func(ctx context.Context) (bool, error) {
		return c.game.Archives.CreateRun(ctx, c.session, run)
	})
}

func createCopy(c *call, _ rest.HuntPath, in rest.NewCopy) (*rest.Hunt, error) {
	startsAt, err := optionalStart(in.StartsAt)
	if err != nil {
		return nil, err
	}
	newCopy := editor.NewCopy{ID: in.ID, Title: in.Title, StartsAt: startsAt, Key: c.key}
	return c.createFromHunt(func(ctx context.Context) (bool, error) {
		return c.game.Archives.CreateCopy(ctx, c.session, newCopy)
	})
}

// optionalStart returns the start of a run or a copy, or 0 if the request has none.
func optionalStart(at *fsm.Time) (fsm.Time, error) {
	switch {
	case at == nil:
		return 0, nil
	case *at <= 0:
		return 0, errStartsAt
	}
	return *at, nil
}

// createFromHunt responds to a request for a run or a copy. create binds the session to the new hunt.
func (c *call) createFromHunt(create func(context.Context) (created bool, _ error)) (*rest.Hunt, error) {
	// Copying the files costs as much as importing them.
	if err := c.BeginTransfer(); err != nil {
		return nil, err
	}
	c.Extend(archiveTimeout + pipeline.TransferIdle)
	ctx, cancel := context.WithTimeout(c.R.Context(), archiveTimeout)
	defer cancel()
	created, err := create(ctx)
	if err != nil {
		return nil, err
	}

	c.existed = !created
	if created {
		c.W.Header().Set("Location", c.api.site.Prefix+rest.GetHunt.URL(rest.HuntPath{Hunt: c.session.Ref().ID}))
	}
	out := c.presentHunt(c.game.Hunts.Get(c.session))
	if out.Run != 0 { // a copy has new codes
		out.Warnings = c.warnOfColleagues(fsm.HuntID(c.Param("hunt")))
	}
	return out, nil
}

func findRun(c *call, p rest.HuntPath, in rest.RunSearch) (*rest.FoundRun, error) {
	if in.JoinCode != "" {
		id, err := c.game.Teams.FindTeamRun(c.Ctx, p.Hunt, in.JoinCode)
		err = c.ChargeJoin(err)
		if fsm.KindOf(err) == fsm.NotFound {
			// The response must not reveal which runs exist, so a wrong code leads to the hunt of the path.
			return &rest.FoundRun{Hunt: p.Hunt}, nil
		}
		return &rest.FoundRun{Hunt: id}, err
	}

	id, err := c.game.Teams.FindRun(c.Ctx, p.Hunt, in.StationCode, in.RegistrationCode)
	return &rest.FoundRun{Hunt: id}, err
}

func getVisits(c *call, _ rest.HuntRead, _ rest.None) (*rest.Visits, error) {
	v, today, err := c.game.Standings.Visits(c.Ctx, c.session, c.consistency)
	if err != nil {
		return nil, err
	}

	out := &rest.Visits{
		Visitors: v.Visitors,
		Finished: v.Finished,
		NoSolve:  v.Visitors - v.Finished,
		Today:    document.FormatDay(today),
		Days:     show.List(v.Days, restDayVisits),
		Clues:    []rest.ClueVisits{},
	}

	// The document's clues come first, in its order. Clues that an edit has removed follow.
	doc := c.session.Hunt().Document
	for i := range doc.Clues {
		out.Clues = append(out.Clues, v.Clue(doc.Clues[i].ID))
	}
	for _, clue := range v.Clues {
		out.NoSolve -= clue.Stopped
		if doc.Clue(clue.ID) == nil {
			out.Clues = append(out.Clues, clue)
		}
	}
	return out, nil
}

func restDayVisits(d *view.DayVisits) rest.DayVisits {
	return rest.DayVisits{Date: document.FormatDay(d.Day), Visitors: d.Visitors, Finished: d.Finished}
}
