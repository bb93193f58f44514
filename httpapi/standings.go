package httpapi

import (
	"cmp"
	"sync"

	"cairn/cluster/hunt/input"
	"cairn/cluster/hunt/show"
	"cairn/cluster/hunt/standings"
	"cairn/fsm/game/view"
	"cairn/httpapi/internal/pipeline"
	"cairn/httpapi/internal/problem"
	"cairn/httpapi/rest"
)

var standingsRoutes = []route{
	bind(rest.FreezeHunt, freezeHunt),
	bind(rest.RevealHunt, revealHunt),
	bindWriter(rest.GetLeaderboardHistory, getLeaderboardHistory),
	bind(rest.GetStats, getStats),
	bindWriter(rest.GetLeaderboard, getLeaderboard),
	bindWriter(rest.GetCTFtimeFeed, getCTFtimeFeed),
	bindWriter(rest.GetResults, getResults),
	bind(rest.GetReport, getReport),
}

func freezeHunt(c *call, _ rest.HuntPath, in rest.Freeze) (*rest.Hunt, error) {
	return c.changedHunt(c.game.Hunts.Freeze(c.Ctx, c.session, in.At))
}

func revealHunt(c *call, _ rest.HuntPath, _ rest.None) (*rest.Hunt, error) {
	return c.changedHunt(c.game.Hunts.Reveal(c.Ctx, c.session))
}

func getLeaderboardHistory(c *call, p rest.HistoryParams, _ rest.None) error {
	if err := input.CleanDivision(&p.Division); err != nil {
		return err
	}
	of := standings.Selection{Division: p.Division, Category: p.Category}
	h, err := c.game.Standings.History(c.Ctx, c.session, of)
	if err != nil {
		return err
	}
	pages := h.Rendering(func() any { return historyPages(h) }).([]func() *boardPage)
	return c.writePage(pages[min(p.Top, len(h.Teams))]())
}

// historyPages returns, for each number of teams, a function that encodes the response once.
func historyPages(h *standings.History) []func() *boardPage {
	pages := make([]func() *boardPage, len(h.Teams)+1)
	for n := range pages {
		pages[n] = sync.OnceValue(func() *boardPage {
			out := rest.History{
				AsOf:        show.Time(h.AsOf),
				Frozen:      h.Frozen,
				History:     show.List(h.Teams[:n], restTeamHistory),
				Approximate: h.Approximate,
			}
			p := newBoardPage(append(appendJSON(nil, out), '\n'))
			if len(p.plain) >= pipeline.MinGzip {
				p.gzipped = sync.OnceValue(func() []byte { return pipeline.Gzip(p.plain) })
			}
			return p
		})
	}
	return pages
}

func restTeamHistory(t *standings.TeamHistory) rest.TeamHistory {
	return rest.TeamHistory{
		Team: t.Team, Name: t.Name, Points: show.List(t.Points, func(p *view.ScorePoint) rest.ScorePoint {
			return rest.ScorePoint{At: p.At, Score: p.Score}
		}),
	}
}

func getStats(c *call, _ rest.HuntRead, _ rest.None) (*rest.Stats, error) {
	stats, err := c.game.Standings.Stats(c.Ctx, c.session, c.consistency)
	if err != nil {
		return nil, err
	}
	return new(restStats(stats)), nil
}

// boardQuery parses the query parameters of a leaderboard request, except for the page token.
func boardQuery(c *call, p rest.LeaderboardParams) (query standings.BoardQuery, err error) {
	query = standings.BoardQuery{
		Division: p.Division, Category: p.Category, Limit: p.PageSize, Consistency: c.consistency,
	}
	query.Unlisted = p.Include == "all"
	if !query.Unlisted && p.Include != "" {
		return query, problem.Invalid("include", "must be all, or left out")
	}

	switch {
	case p.Paginate == nil || *p.Paginate:
	case c.asksForPage():
		return query, problem.Invalid("paginate", "false cannot be combined with page_size or page_token")
	default:
		query.Limit = 0
	}

	err = input.CleanDivision(&query.Division)
	return query, err
}

// asksForPage reports whether the request itself, rather than a default, selects a page.
func (c *call) asksForPage() bool {
	query := c.R.URL.Query()
	return query.Get("page_size") != "" || query.Get("page_token") != ""
}

func getLeaderboard(c *call, p rest.LeaderboardParams, _ rest.None) error {
	query, err := boardQuery(c, p)
	if err != nil {
		return err
	}
	format, err := boardFormatOf(p.Format, c.asksForPage())
	if err != nil {
		return err
	} else if format != nil {
		query.Limit = 0
		query.Unlisted = query.Unlisted || format.unlisted
	}

	// A token holds a rank key, which has no meaning under another ranking.
	fresh := p.PageToken != "" && query.Consistency != Stale
	ranking, err := c.game.Standings.Ranking(c.Ctx, c.session, fresh)
	if err != nil {
		return err
	}
	filter := ranking + " " + query.Division
	if query.Category != "" {
		filter += "\n" + query.Category // no division has a line break
	}
	list := c.listing(filter)
	if query.After, err = list.rankPosition(p.PageToken); err != nil {
		return err
	}

	page, err := c.game.Standings.Leaderboard(c.Ctx, c.session, query)
	if err != nil {
		return err
	}
	switch page.Cache {
	case standings.CacheHit:
		c.api.metrics.boards.WithLabelValues(boardHit).Inc()
	case standings.CacheMiss:
		c.api.metrics.boards.WithLabelValues(boardMiss).Inc()
	}

	c.setStaleness()

	// The public's view is open to scripts that poll it, and a stale read must work without a quorum.
	if format != nil && c.session.SeesLive() && c.consistency != Stale {
		if err := c.game.Archives.AuditExport(c.Ctx, c.session, "leaderboard as "+p.Format); err != nil {
			return err
		}
	}

	encoded := encodedBoardOf(page.Board)
	of := standings.Selection{Division: query.Division, Category: query.Category}
	switch {
	case len(page.Rows) > maxBuiltRows:
		return encoded.stream(c, page.Board, of, cmp.Or(format, wholeJSON))
	case format != nil:
		return c.writePage(encoded.formatted(c.session.Hunt().Document, page.Board, of, format))
	}
	return c.writePage(encoded.page(page, list))
}

// getCTFtimeFeed is getLeaderboard with format=ctftime. It has a route of its own because OpenAPI cannot say that a
// parameter selects the type of a response, and a union of both types would burden every reader of a leaderboard.
func getCTFtimeFeed(c *call, p rest.CTFtimeParams, _ rest.None) error {
	return getLeaderboard(c, rest.LeaderboardParams{
		Hunt:        p.Hunt,
		Division:    p.Division,
		Category:    p.Category,
		Include:     p.Include,
		View:        p.View,
		Consistency: p.Consistency,
		Format:      "ctftime",
	}, nil)
}

func restStats(s *standings.Stats) rest.Stats {
	out := rest.Stats{Teams: s.Teams, Submissions: map[string]int{}, Clues: make([]rest.ClueStats, len(s.Clues))}
	for v, n := range s.Submissions {
		out.Submissions[view.Verdict(v).String()] = n
	}

	for i, clue := range s.Clues {
		out.Clues[i] = rest.ClueStats{
			ID: clue.ID, Value: s.Values[clue.ID], Solved: clue.Ranked, Attempts: clue.Attempts,
		}
		if clue.FirstSolve != 0 {
			out.Clues[i].FirstSolve = &rest.FirstSolve{Team: clue.FirstTeam, At: clue.FirstSolve}
		}
	}
	return out
}

func restRow(r *view.Row, rank int) rest.Row {
	row := rest.Row{
		Rank:            rank,
		Team:            r.Team,
		Name:            r.Name,
		Score:           r.Score,
		Solves:          r.Solves,
		ZeroMarks:       r.ZeroMarks,
		FinishedAt:      show.Time(r.FinishedAt),
		LastSolve:       show.Time(r.LastSolve),
		Division:        r.Division,
		Elapsed:         show.Elapsed(r.Elapsed, r.FinishedAt != 0),
		Status:          r.Key.Placing().String(),
		SolveTime:       show.Elapsed(r.SolveTime, r.RanksSolveTime),
		TimeToLastScore: show.Duration(r.Shown(r.ToLastScore)),
		TimeToLastSolve: show.Duration(r.Shown(r.ToLastSolve)),
		ReleaseTime:     show.Elapsed(r.ReleaseTime, r.HasReleaseTime),
		Penalty:         show.Duration(r.Penalty),
	}
	if r.Categories != "" {
		row.Categories = r.Categories.IDs()
	}
	return row
}
