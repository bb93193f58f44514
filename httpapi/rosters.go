package httpapi

import (
	"cmp"
	"context"
	"errors"
	"io"
	"time"

	"cairn/cluster/engine"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/access/permission"
	"cairn/cluster/hunt/input"
	"cairn/cluster/hunt/teams"
	"cairn/cluster/worker"
	"cairn/fsm"
	"cairn/fsm/message"
	"cairn/httpapi/internal/authoring/importer/roster"
	"cairn/httpapi/internal/authoring/importer/schema"
	"cairn/httpapi/internal/pipeline"
	"cairn/httpapi/rest"
)

// Limits of a list of entrants. The command line reads longer lists by itself.
const (
	maxRoster        = 16 << 20 // bytes
	maxRosterTeams   = 50_000
	maxComparedTeams = 10_000 // of the hunt; a note says if it has more
)

func readRoster(c *call, p rest.ReadRosterParams, in io.Reader) (*rest.TeamImport, error) {
	request, err := newRosterRequest(c, p)
	if err != nil {
		return nil, err
	}
	file, err := c.receive(in, maxRoster, pipeline.TooLarge(maxRoster))
	if err != nil {
		return nil, err
	}
	defer file.Close()

	ctx, cancel := c.afterUpload(c.Timeout)
	defer cancel()
	out, err := rosterTask.Run(ctx, c.game.Workers, request, worker.Options{File: file})
	if errors.Is(err, worker.ErrTimeout) && errors.Is(ctx.Err(), context.DeadlineExceeded) {
		return nil, errLongRoster
	}
	return out, err
}

var errLongRoster = fsm.Errorf(fsm.TooLarge, "the list is too long; split it, or use cairn team import")

// rosterRequest is the argument of rosterTask. A time loses its zone on the way to a worker, so that is sent by name.
type rosterRequest struct {
	Options roster.Options
	Now     fsm.Time
	Zone    string
	Hunt    fsm.HuntID
	Solo    bool           // each team is one person
	Teams   []rest.NewTeam // that the hunt has
}

func newRosterRequest(c *call, p rest.ReadRosterParams) (*rosterRequest, error) {
	written := schema.WrittenChoices{Columns: p.Columns, Sheet: p.Sheet, HeaderRow: p.HeaderRow, Skip: p.Skip}
	choices, err := written.Parse(schema.RosterMeanings)
	if err != nil {
		return nil, err
	}
	if _, err := time.LoadLocation(p.TimeZone); err != nil || p.TimeZone == "Local" {
		return nil, input.Invalid("time_zone",
			"must be the name of a time zone, such as Europe/Berlin, America/New_York or UTC")
	}
	request := &rosterRequest{
		Options: roster.Options{Choices: choices, FirstStart: p.FirstStart, MonthFirst: p.MonthFirst},
		Now:     c.session.ScopeNow().Now,
		Zone:    p.TimeZone,
	}
	if p.Hunt == "" {
		return request, nil
	}

	// The hunt is not in the path, so the request's own session is not for it.
	session, err := c.game.Access.Authorize(c.Ctx, access.Request{
		Who: c.Principal, Level: permission.Organize, Hunt: p.Hunt, Fresh: true,
	})
	if err != nil {
		return nil, err
	}
	doc := session.Hunt().Document
	request.Hunt = p.Hunt
	request.Solo = doc.Solo
	request.Options.Hunt = roster.HuntOf(doc)
	request.Zone = cmp.Or(p.TimeZone, doc.Zone().String())
	request.Teams, err = registeredTeams(c, session)
	return request, err
}

// registeredTeams returns the teams with which a list of entrants is compared.
func registeredTeams(c *call, session *access.Session) (entries []rest.NewTeam, _ error) {
	const pageSize = 1000
	var after fsm.TeamID
	for len(entries) < maxComparedTeams {
		page, err := c.game.Teams.List(c.Ctx, session, "", after, pageSize, engine.Strong)
		if err != nil {
			return nil, err
		}
		for i := range page {
			entries = append(entries, roster.Entry(new(teams.ShowProfile(session, &page[i]))))
			after = page[i].ID
		}
		if len(page) < pageSize {
			break
		}
	}
	return entries, nil
}

var rosterTask = worker.Define("roster", convertRoster)

func convertRoster(ctx context.Context, request *rosterRequest, s worker.Streams) (*rest.TeamImport, error) {
	zone, err := time.LoadLocation(request.Zone)
	if err != nil {
		return nil, err
	}
	request.Options.Now = request.Now.Std().In(zone)
	request.Options.Teams = request.Teams

	list, err := roster.Read(ctx, s.File, s.File.Size(), request.Options)
	if err != nil {
		return nil, err
	}
	if len(list.Rows) > maxRosterTeams {
		return nil, fsm.Errorf(fsm.TooLarge, "the list has more than %d teams; split it, or use cairn team import",
			maxRosterTeams)
	}

	if len(request.Teams) >= maxComparedTeams {
		note := message.New("the list was compared with only %d of the hunt's teams; cairn team import compares all",
			maxComparedTeams)
		list.Notes = append(list.Notes, rest.ImportNote{Detail: note.Text, DetailSpans: note.Spans})
	}
	roster.Compare(list, request.Hunt, request.Teams)
	roster.HideIDs(list, request.Hunt, request.Teams, request.Solo)
	return list, nil
}
