package httpapi

import (
	"context"
	"io"
	"slices"
	"time"
	_ "time/tzdata" // a container may have no time zone database

	"cairn/cluster/admission"
	"cairn/cluster/hunt/show"
	"cairn/cluster/worker"
	"cairn/fsm"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
	"cairn/httpapi/internal/pipeline"
	"cairn/httpapi/internal/problem"
	"cairn/httpapi/internal/sheets"
	"cairn/httpapi/rest"
)

var sheetRoutes = []route{
	bindWriter(rest.PrintStations, printStations),
	bindWriter(rest.PrintCards, printCards),
}

// maxCards bounds the cards of one response: 50 printed pages. A card takes about 4 KiB.
const maxCards = 300

// MaxSheets bounds the station sheets of one response. That is one for each clue and each station of the largest hunt.
const MaxSheets = 2 * rules.MaxClues

func printStations(c *call, p rest.PrintStationsParams, _ rest.None) error {
	if doc := c.session.Hunt().Document; p.Clue != "" && doc.Clue(p.Clue) == nil && doc.Station(string(p.Clue)) == nil {
		return fsm.Errorf(fsm.NotFound, "the hunt has no clue or station %.64q", p.Clue)
	}
	return c.print(&printout{
		Language: p.Lang,
		Stations: true,
		Clue:     string(p.Clue),
		Poster:   c.session.Hunt().Document.HasVisitors() && p.Clue == "", // a trail has no cards to print it with
	})
}

func printCards(c *call, p rest.PrintCardsParams, _ rest.None) error {
	if _, err := time.LoadLocation(p.TimeZone); err != nil {
		return problem.Invalid("time_zone", "must be an IANA time zone, such as Europe/Zurich")
	}
	if p.Poster {
		return c.print(&printout{Language: p.Lang, Poster: true})
	}
	if err := c.BeginTransfer(); err != nil { // a request that waits must not hold its teams
		return err
	}
	teams, next, err := cardTeams(c, p)
	if err != nil {
		return err
	}
	if err := c.game.Archives.AuditExport(c.Ctx, c.session, "cards"); err != nil {
		return err
	}

	page := &printout{
		Language: p.Lang,
		Teams:    teams,
		TimeZone: p.TimeZone,
		Poster:   p.Team == "" && p.Search == "" && p.PageToken == "",
	}
	if next != "" {
		query := c.R.URL.Query()
		query.Set("page_token", next)
		page.Next = "?" + query.Encode()
	}
	return c.print(page)
}

// cardTeams returns the teams that a request for cards selects, and the token of the next page.
func cardTeams(c *call, p rest.PrintCardsParams) (teams []rest.Team, next string, err error) {
	if id := p.Team; id != "" {
		team, err := c.game.Teams.Find(c.Ctx, c.session, id)
		if err != nil {
			return nil, "", err
		}
		return []rest.Team{c.profile(team)}, "", nil
	}

	l := c.listing("")
	from, err := l.idPosition(p.PageToken)
	if err != nil {
		return nil, "", err
	}
	page, err := c.game.Teams.List(c.Ctx, c.session, p.Search, fsm.TeamID(from), maxCards+1, Default)
	if len(page) > maxCards {
		page = page[:maxCards]
		next = l.idToken(string(page[maxCards-1].ID))
	}

	// A test team's card must not be handed out with the others, because it shows the clues before the start.
	if p.Search == "" {
		page = slices.DeleteFunc(page, func(t view.Team) bool { return t.Kind == view.Test })
	}
	return show.List(page, c.profile), next, err
}

// printout describes a page of sheets.
type printout struct {
	Language string
	Poster   bool // if teams register themselves
	Stations bool
	Clue     string // selects the sheets of one clue or station, unless it is empty
	Teams    []rest.Team
	TimeZone string // empty for UTC
	Next     string // see sheets.Set

	// call.print sets the rest.
	Hunt     rest.Hunt
	App      string // the URL of the player app
	Pictures sheets.Pictures
}

var printTask = worker.Define("print", renderPrintout)

func renderPrintout(_ context.Context, p *printout, s worker.Streams) (*rest.None, error) {
	zone, err := time.LoadLocation(p.TimeZone)
	if err != nil {
		return nil, err
	}
	set, err := sheets.New(&p.Hunt, p.Teams, p.App, zone, p.Language)
	if err != nil {
		return nil, err
	}
	set.Pictures = p.Pictures
	set.Next = p.Next

	if !p.Poster {
		set.Poster = nil
	}
	set.Stations = slices.DeleteFunc(set.Stations, func(sheet sheets.Station) bool {
		return !p.Stations || (p.Clue != "" && !sheet.Matches(p.Clue))
	})
	if len(set.Stations) > MaxSheets {
		return nil, fsm.Errorf(fsm.TooLarge,
			"at most %d sheets can be printed at once; print one clue at a time, or use cairn hunt print", MaxSheets)
	}
	for _, station := range set.Stations {
		if len(sheets.StationLink(set.PostedURL(), station.Code)) > sheets.MaxQRBytes {
			return nil, fsm.Errorf(fsm.Invalid, "the code of %s is too long for a QR code; shorten it", station.ID)
		}
	}
	return nil, set.Write(s.Output)
}

// print responds with a page of sheets of the session's hunt.
func (c *call) print(p *printout) (err error) {
	if err := c.BeginTransfer(); err != nil {
		return err
	}
	ctx := c.R.Context() // a browser cannot ask for a longer timeout, which many sheets need
	c.Extend(worker.DefaultTimeout + pipeline.TransferIdle)

	p.Hunt = c.api.restHunt(c.game.Hunts.Get(c.session))
	p.App = c.api.site.BaseURL(c.R) + "/h/" + string(p.Hunt.ID)
	hasPoster := p.Poster && p.Hunt.Registration != "closed"
	if p.Pictures, err = sheets.LoadPictures(p.Hunt.Brand, hasPoster, c.copyFile); err != nil {
		return err
	}
	if err := admission.Hold(ctx, len(p.Pictures.Logo)+len(p.Pictures.Cover)); err != nil {
		return err
	}

	page := worker.NewBuffer(ctx, worker.MaxResult)
	if _, err := printTask.Run(ctx, c.game.Workers, p, worker.Options{Output: page}); err != nil {
		return err
	}
	c.unload()
	if err := c.ReserveResponse(page.Size()); err != nil {
		return err
	}

	h := c.W.Header()
	h.Set("Content-Type", "text/html; charset=utf-8")
	h.Set("Content-Security-Policy", sheets.Policy+"; frame-ancestors 'none'")
	h.Set("Cache-Control", "no-store")
	_, err = io.Copy(c.W, page)
	return err
}
