package httpapi

import (
	"bytes"
	"cmp"
	"slices"
	"time"
	_ "time/tzdata" // a container may have no time zone database

	"cairn/fsm"
	"cairn/httpapi/internal/sheets"
	"cairn/httpapi/rest"
)

// maxCards bounds the cards of one response: 50 printed pages. A card takes about 4 KiB.
const maxCards = 300

func sheetRoutes(a *api) []route {
	return []route{
		{Operation: rest.PrintStations.Operation, handle: a.getStationSheets},
		{Operation: rest.PrintCards.Operation, handle: a.getCards},
	}
}

func (a *api) getStationSheets(c *call) error {
	set, err := a.newSheets(c, nil, time.UTC)
	if err != nil {
		return err
	}
	set.Poster = nil
	if clue := c.r.URL.Query().Get("clue"); clue != "" {
		set.Stations = slices.DeleteFunc(set.Stations, func(s sheets.Station) bool { return s.Clue != clue })
	}
	return writeSheets(c, set)
}

func (a *api) getCards(c *call) error {
	q := c.r.URL.Query()
	zone, err := time.LoadLocation(q.Get("time_zone"))
	if err != nil {
		return invalid("time_zone", "must be an IANA time zone, such as Europe/Zurich")
	}
	teams, next, err := cardTeams(c)
	if err != nil {
		return err
	}
	set, err := a.newSheets(c, teams, zone)
	if err != nil {
		return err
	}
	set.Stations = nil
	if cmp.Or(q.Get("team"), q.Get("search"), q.Get("page_token")) != "" {
		set.Poster = nil
	}
	if next != "" {
		q.Set("page_token", next)
		set.Next = "?" + q.Encode()
	}
	return writeSheets(c, set)
}

// cardTeams returns the teams that a request for cards selects, and the token of the next page.
func cardTeams(c *call) (teams []rest.Team, next string, err error) {
	q := c.r.URL.Query()
	if id := fsm.TeamID(q.Get("team")); id != "" {
		team, err := c.game.Teams.Find(c.ctx, c.session, id)
		if err != nil {
			return nil, "", err
		}
		return []rest.Team{restTeam(team)}, "", nil
	}
	l := listing{route: c.route.Path, hunt: c.session.Ref()}
	from, err := l.idPosition(q.Get("page_token"))
	if err != nil {
		return nil, "", err
	}
	page, err := c.game.Teams.List(c.ctx, c.session, q.Get("search"), fsm.TeamID(from), maxCards+1, Default)
	if len(page) > maxCards {
		page = page[:maxCards]
		next = l.idToken(string(page[maxCards-1].ID))
	}
	return convert(page, restTeam), next, err
}

func (a *api) newSheets(c *call, teams []rest.Team, zone *time.Location) (*sheets.Set, error) {
	h := a.restHunt(c.game.Hunts.Get(c.session))
	scheme := "http://"
	if a.site.secure(c.r) {
		scheme = "https://"
	}
	return sheets.New(&h, teams, cmp.Or(h.URL, scheme+c.r.Host+"/h/"+string(h.ID)), zone)
}

func writeSheets(c *call, set *sheets.Set) error {
	var page bytes.Buffer
	if err := set.Write(&page); err != nil {
		return err
	}
	if err := c.reserveResponse(page.Len()); err != nil {
		return err
	}
	h := c.w.Header()
	h.Set("Content-Type", "text/html; charset=utf-8")
	h.Set("Content-Security-Policy", "default-src 'none'; style-src 'unsafe-inline'; frame-ancestors 'none'")
	h.Set("Cache-Control", "no-store")
	_, err := page.WriteTo(c.w)
	return err
}
