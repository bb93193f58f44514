package httpapi

import (
	"time"

	"cairn/cluster/hunt/input"
	"cairn/cluster/hunt/show"
	"cairn/cluster/hunt/standings"
	"cairn/fsm/game/view"
	"cairn/httpapi/rest"
)

var progressRoutes = []route{
	bind(rest.GetProgress, getProgress),
}

func getProgress(c *call, p rest.ProgressParams, _ rest.None) (*rest.Progress, error) {
	f := view.ProgressFilter{Division: p.Division, NotBack: p.NotBack}
	if err := input.CleanDivision(&f.Division); err != nil {
		return nil, err
	}
	report, err := c.game.Standings.Progress(c.Ctx, c.session, f, p.Limit, c.consistency)
	if err == nil {
		err = c.game.Standings.CheckProgressDivision(c.Ctx, c.session, report, f.Division, c.consistency)
	}
	if err != nil {
		return nil, err
	}
	return &rest.Progress{
		At:       report.At,
		Totals:   restProgressTotals(&report.Totals),
		Test:     restProgressTotals(&report.Test),
		Absent:   restProgressTotals(&report.Absent),
		Done:     report.Done,
		Progress: show.List(report.Teams, c.restTeamProgress),
		More:     report.More,

		NextChange: show.Time(report.NextChange),
	}, nil
}

func restProgressTotals(t *view.ProgressTotals) rest.ProgressTotals {
	n := &t.Clocks
	out := rest.ProgressTotals{
		Waiting:  n[view.ClockWaiting] + n[view.ClockReady],
		Playing:  n[view.ClockRunning] + n[view.ClockPaused],
		Late:     n[view.ClockLate],
		Finished: n[view.ClockFinished],
		Over:     n[view.ClockOver],
		NotBack:  t.NotBack,
	}
	for _, count := range n {
		out.Teams += count
	}
	return out
}

func (c *call) restTeamProgress(p *standings.TeamProgress) rest.TeamProgress {
	t := c.profile(&p.Team)
	return rest.TeamProgress{
		Team:     t.ID,
		Name:     t.Name,
		Division: t.Division,
		Kind:     t.Kind,
		Status:   t.Status,
		Clock:    *t.Clock,
		Stuck:    wholeSeconds(p.Stuck),
		NotBack:  p.NotBack,
		Absent:   p.Absent,
		Done:     p.Done,
		JoinedAt: t.JoinedAt,
		CheckIn:  restCheckIn(p.CheckIn),
		Clues:    show.List(p.Clues, restClueProgress),
	}
}

func restClueProgress(c *view.ClueProgress) rest.ClueProgress {
	return rest.ClueProgress{
		Clue:       c.ID,
		State:      c.State.String(),
		UnlockedAt: c.UnlockedAt,
		DoneAt:     show.Time(c.DoneAt),
		OpenFor:    wholeSeconds(c.OpenFor),
		Attempts:   c.Attempts,
		Excused:    c.Excused,
		ZeroMark:   c.ZeroMark,
		Exhausted:  c.Exhausted,
		Spent:      c.State == view.ClueSpent,
		Hints:      c.Hints,
		Away:       c.Away,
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
	out := &rest.CheckIn{Source: "station", At: c.At, Clue: c.Clue, Missed: c.Missed}
	if p := input.PositionOf(c.Position); p != nil {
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
