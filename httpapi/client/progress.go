package client

import (
	"context"
	"net/url"
	"strconv"

	"cairn/fsm"
	"cairn/httpapi/rest"
)

// ProgressQuery selects the teams of a progress report. The zero value selects the first 100 of all teams.
type ProgressQuery struct {
	Division string
	NotBack  bool // only teams that have started and have not solved the finish clue
	Limit    int  // at most 500
}

// Progress returns each team's state of each clue, the longest stuck first.
func (s Standings) Progress(ctx context.Context, hunt fsm.HuntID, in ProgressQuery) (out *rest.Progress, err error) {
	q := url.Values{}
	if in.Division != "" {
		q.Set("division", in.Division)
	}
	if in.NotBack {
		q.Set("not_back", "true")
	}
	if in.Limit != 0 {
		q.Set("limit", strconv.Itoa(in.Limit))
	}
	return out, s.client.get(ctx, path("hunts", string(hunt), "progress"), q, &out)
}
