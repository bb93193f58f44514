package httpapi

import (
	"slices"

	"cairn/cluster/hunt/timeline"
	"cairn/httpapi/internal/pipeline"
	"cairn/httpapi/rest"
)

func getHuntTimeline(c *call, p rest.HuntTimelineParams, _ rest.None) (*rest.HuntTimeline, error) {
	if err := c.session.Load(c.Ctx); err != nil {
		return nil, err
	}

	// A client keeps its token for good, so the token outlives a restore. It has a cursor for each partition.
	l := c.listing(string(p.Team))
	l.hunt = timeline.Identity(c.session.Hunt())
	l.maxLength = pipeline.MaxHeader
	r, err := l.position(p.PageToken)
	if err != nil {
		return nil, err
	}
	q := timeline.Request{Team: p.Team, Limit: p.PageSize}
	if r != nil {
		var ok bool
		if q.After, ok = timeline.DecodePosition(r.B); !ok {
			return nil, errCursor
		}
	}

	page, err := c.game.Timeline.Read(c.Ctx, c.session, q, c.consistency)
	if err == nil && len(page.Events) == 0 && !page.More && p.PageToken == "" {
		err = c.session.CheckFilters(c.Ctx, p.Team, "")
	}
	if err != nil {
		return nil, err
	}

	out := rest.HuntTimeline{
		Events:        make([]rest.TimelineEvent, len(page.Events)),
		NextPageToken: l.token(page.Next.Encode()),
		HasMore:       page.More,
		Restarted:     page.Restarted,
		ScoresChanged: page.ScoresChanged,
	}
	for i := range page.Events {
		e := &page.Events[i]
		out.Events[i] = rest.TimelineEvent{ID: timeline.EventID(l.hunt, e), Team: e.Team, Event: c.restEvent(&e.Entry)}
		if e.Revises && !slices.Contains(out.ChangedTeams, e.Team) {
			out.ChangedTeams = append(out.ChangedTeams, e.Team)
		}
	}
	return &out, nil
}
