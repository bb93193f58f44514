package httpapi

import (
	"fmt"
	"strconv"
	"sync"

	"cairn/cluster/hunt/input"
	"cairn/cluster/hunt/standings"
	"cairn/fsm/game/view"
	"cairn/httpapi/rest"
)

// defaultTop is the number of teams in a history, if the request names none.
const defaultTop = 10

func getHistory(c *call) error {
	q := c.r.URL.Query()
	top := defaultTop
	division := q.Get("division")
	if v := q.Get("top"); v != "" {
		var err error
		if top, err = strconv.Atoi(v); err != nil || top < 1 || top > standings.MaxHistoryTeams {
			return invalid("top", fmt.Sprintf("must be 1 to %d", standings.MaxHistoryTeams))
		}
	}
	if err := input.CleanDivision(&division); err != nil {
		return err
	}
	h, err := c.game.Standings.History(c.ctx, c.session, division)
	if err != nil {
		return err
	}
	pages := h.Rendering(func() any { return historyPages(h) }).([]func() *boardPage)
	return c.writePage(pages[min(top, len(h.Teams))]())
}

// historyPages returns, for each number of teams, a function that encodes the response once.
func historyPages(h *standings.History) []func() *boardPage {
	pages := make([]func() *boardPage, len(h.Teams)+1)
	for n := range pages {
		pages[n] = sync.OnceValue(func() *boardPage {
			out := rest.History{
				AsOf: optionalTime(h.AsOf), Frozen: h.Frozen, History: convert(h.Teams[:n], restTeamHistory),
			}
			p := newBoardPage(append(appendJSON(nil, out), '\n'))
			if len(p.plain) >= minGzip {
				p.gzipped = sync.OnceValue(func() []byte { return gzipped(p.plain) })
			}
			return p
		})
	}
	return pages
}

func restTeamHistory(t *standings.TeamHistory) rest.TeamHistory {
	return rest.TeamHistory{
		Team: t.Team, Name: t.Name, Points: convert(t.Points, func(p *view.ScorePoint) rest.ScorePoint {
			return rest.ScorePoint{At: p.At, Score: p.Score}
		}),
	}
}
