package httpapi

import (
	"cmp"
	"fmt"
	"strconv"
	"time"

	"cairn/cluster/hunt/input"
	"cairn/cluster/hunt/standings"
	"cairn/fsm/game/view"
	"cairn/httpapi/rest"
)

func progressRoutes() []route {
	return []route{
		{Operation: rest.GetProgress.Operation, handle: getProgress},
	}
}

func getProgress(c *call) error {
	q := c.r.URL.Query()
	limit, err := strconv.Atoi(cmp.Or(q.Get("limit"), strconv.Itoa(rest.DefaultPage)))
	if err != nil || limit < 1 || limit > standings.MaxProgressTeams {
		return invalid("limit", fmt.Sprintf("must be 1 to %d", standings.MaxProgressTeams))
	}
	f := view.ProgressFilter{Division: q.Get("division")}
	if f.NotBack, err = boolParam(q, "not_back"); err != nil {
		return err
	}
	if err := input.CleanDivision(&f.Division); err != nil {
		return err
	}
	cons, err := consistencyOf(q)
	if err != nil {
		return err
	}
	p, err := c.game.Standings.Progress(c.ctx, c.session, f, limit, cons)
	if err != nil {
		return err
	}
	return c.writeRead(cons, rest.Progress{
		At: p.At, Totals: restProgressTotals(&p.Totals), Progress: convert(p.Teams, restTeamProgress), More: p.More,
	})
}

func restProgressTotals(t *view.ProgressTotals) rest.ProgressTotals {
	n := &t.Clocks
	out := rest.ProgressTotals{
		Waiting: n[view.ClockWaiting] + n[view.ClockReady],
		Playing: n[view.ClockRunning] + n[view.ClockPaused],
		Late:    n[view.ClockLate], Finished: n[view.ClockFinished], Over: n[view.ClockOver],
		NotBack: t.NotBack,
	}
	for _, count := range n {
		out.Teams += count
	}
	return out
}

func restTeamProgress(p *standings.TeamProgress) rest.TeamProgress {
	t := restTeam(&p.Team)
	return rest.TeamProgress{
		Team: t.ID, Name: t.Name, Division: t.Division, Kind: t.Kind, Status: t.Status, Clock: *restTeamClock(&p.Team),
		Stuck: wholeSeconds(p.Stuck), NotBack: p.NotBack, CheckIn: restCheckIn(p.CheckIn),
		Clues: convert(p.Clues, restClueProgress),
	}
}

func restClueProgress(c *view.ClueProgress) rest.ClueProgress {
	return rest.ClueProgress{
		Clue: c.ID, State: c.State.String(), UnlockedAt: c.UnlockedAt, DoneAt: optionalTime(c.DoneAt),
		OpenFor: wholeSeconds(c.OpenFor), Attempts: c.Attempts, Exhausted: c.Exhausted, Hints: c.Hints,
	}
}

// wholeSeconds formats a duration without its fraction of a second, and returns "" for 0.
func wholeSeconds(d time.Duration) string {
	if d == 0 {
		return ""
	}
	return d.Truncate(time.Second).String()
}

func restCheckIn(c *standings.CheckIn) *rest.CheckIn {
	if c == nil {
		return nil
	}
	out := &rest.CheckIn{Source: "station", At: c.At, Clue: c.Clue}
	if p := restPosition(c.Position); p != nil {
		out.Source = "position"
		out.Lat = &p.Lat
		out.Lon = &p.Lon
		out.AccuracyM = p.AccuracyM
	} else if c.Station != nil {
		out.Lat = &c.Station.Lat
		out.Lon = &c.Station.Lon
	}
	return out
}
