package httpapi

import (
	"bytes"
	"slices"
	"time"
	_ "time/tzdata" // a container may have no time zone database

	"cairn/cluster/admission"
	"cairn/cluster/hunt/show"
	"cairn/fsm"
	"cairn/fsm/game/view"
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

// sheetByteWork is the work for a byte of a page, most of which is QR codes.
const sheetByteWork admission.Work = 300 * time.Nanosecond

func printStations(c *call, p rest.PrintStationsParams, _ rest.None) error {
	set, err := c.api.newSheets(c, nil, time.UTC, p.Lang)
	if err != nil {
		return err
	}
	if !c.session.Hunt().Document.HasVisitors() || p.Clue != "" { // a trail has no cards to print it with
		set.Poster = nil
	}
	if clue := string(p.Clue); clue != "" {
		set.Stations = slices.DeleteFunc(set.Stations, func(s sheets.Station) bool { return !s.Matches(clue) })
	}
	return writeSheets(c, set)
}

func printCards(c *call, p rest.PrintCardsParams, _ rest.None) error {
	zone, err := time.LoadLocation(p.TimeZone)
	if err != nil {
		return problem.Invalid("time_zone", "must be an IANA time zone, such as Europe/Zurich")
	}
	teams, next, err := cardTeams(c, p)
	if err != nil {
		return err
	}

	set, err := c.api.newSheets(c, teams, zone, p.Lang)
	if err != nil {
		return err
	}
	set.Stations = nil
	if p.Team != "" || p.Search != "" || p.PageToken != "" {
		set.Poster = nil
	}

	if next != "" {
		query := c.R.URL.Query()
		query.Set("page_token", next)
		set.Next = "?" + query.Encode()
	}
	return writeSheets(c, set)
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

func (a *api) newSheets(c *call, teams []rest.Team, zone *time.Location, language string) (*sheets.Set, error) {
	// A page is built in one piece, from a copy of the document and with the brand's pictures.
	if err := c.Acquire(c.Pools.Archives); err != nil {
		return nil, err
	}
	c.Account().Spend(c.session.Hunt().Work())
	h := a.restHunt(c.game.Hunts.Get(c.session))
	return sheets.New(&h, teams, a.site.BaseURL(c.R)+"/h/"+string(h.ID), zone, language)
}

func writeSheets(c *call, set *sheets.Set) error {
	if err := set.LoadPictures(c.copyFile); err != nil {
		return err
	}
	var page bytes.Buffer
	if err := set.Write(&page); err != nil {
		return err
	}
	c.Account().Spend(sheetByteWork * admission.Work(page.Len()))

	h := c.W.Header()
	h.Set("Content-Type", "text/html; charset=utf-8")
	h.Set("Content-Security-Policy", sheets.Policy+"; frame-ancestors 'none'")
	h.Set("Cache-Control", "no-store")
	_, err := page.WriteTo(c.W)
	return err
}
