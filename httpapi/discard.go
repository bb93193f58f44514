package httpapi

import (
	"net/http"
	"time"

	"cairn/cluster/hunt"
	"cairn/fsm"
	"cairn/httpapi/rest"
)

func discardRoutes() []route {
	return []route{
		{
			id: "deleteTeam", method: "DELETE", path: "/v1/hunts/{hunt}/teams/{team}", access: organize,
			summary: "Delete a team",
			doc: "Its events and photos are deleted, and its tokens and join code are revoked. The id may be used again, for a team that " +
				"shares nothing with this one. A retry with the same `Idempotency-Key` does not delete that new team.",
			headers: keyed, status: deleted, handle: deleteTeam,
		},
		{
			id: "resetTeam", method: "POST", path: "/v1/hunts/{hunt}/teams/{team}/reset", access: organize,
			summary: "Clear a team's play",
			doc: "Its guesses, solves, hints, skips, adjustments, questions and photos are deleted, and so is a start that it took itself. " +
				"It keeps its profile, token and join code. A retry of a request that preceded the reset is a conflict.",
			headers: keyed, out: rest.Team{}, status: ok200, handle: resetTeam,
		},
		{
			id: "eraseHunt", method: "POST", path: "/v1/hunts/{hunt}/erase", access: organize,
			summary: "Erase the teams' personal data",
			doc: "It is gone from the API at once, and from the data directories of running nodes within 10 minutes. " +
				"Team names and scores stay, and teams stay signed in. A timeline from which something was erased " +
				"gets the event `erased`, on which an app must discard its copy. " +
				"One request works for at most half of its timeout; repeat it with `page_token` until `done` is true.",
			errors: []fsm.Kind{fsm.Invalid}, in: rest.NewErasure{}, out: rest.Erasure{}, status: ok200, fresh: true,
			handle: eraseHunt,
		},
		{
			id: "getRetention", method: "GET", path: "/v1/hunts/{hunt}/retention", access: organize,
			summary: "Get the dates on which personal data expires",
			doc:     "They follow from `privacy.retain` in the hunt's document.",
			out:     rest.Retention{}, status: ok200, handle: getRetention,
		},
	}
}

func deleteTeam(c *call) error {
	key, err := c.idempotencyKey()
	if err != nil {
		return err
	}
	if err := c.session.Teams().Delete(c.ctx, key); err != nil {
		return err
	}
	c.log().Info("team deleted", "hunt", c.session.Ref().ID, "team", c.team)
	c.w.WriteHeader(http.StatusNoContent)
	return nil
}

func resetTeam(c *call) error {
	key, err := c.idempotencyKey()
	if err != nil {
		return err
	}
	t, err := c.session.Teams().Reset(c.ctx, key)
	if err != nil {
		return err
	}
	c.log().Info("team reset", "hunt", c.session.Ref().ID, "team", c.team)
	return c.write(http.StatusOK, restTeam(t))
}

func eraseHunt(c *call) error {
	var in rest.NewErasure
	if err := c.decodeBody(&in); err != nil {
		return err
	}
	e := erasureOf(&in)
	list := listing{route: c.route.path, hunt: c.session.Ref(), filter: e.Kinds()}
	after, err := list.idPosition(in.PageToken)
	if err != nil {
		return err
	}
	e.After = fsm.TeamID(after)
	for more := true; more; more = !e.Done && time.Since(c.began) < c.budget/2 {
		if err := c.session.Hunts().Erase(c.ctx, &e); err != nil {
			return err
		}
	}
	c.log().Info("hunt erased", "hunt", c.session.Ref().ID, "submissions", e.Submissions, "photos", e.Files,
		"done", e.Done)
	out := rest.Erasure{Teams: e.Teams, Submissions: e.Submissions, Photos: e.Files, Delayed: e.Delayed, Done: e.Done}
	if !e.Done {
		out.NextPageToken = list.idToken(string(e.After))
	}
	return c.write(http.StatusOK, out)
}

func erasureOf(in *rest.NewErasure) hunt.Erasure {
	all := in.Teams != nil && in.Photos == nil && in.Positions == nil && in.Nicknames == nil && in.Questions == nil
	chosen := func(kind *bool) bool { return all || kind != nil && *kind }
	return hunt.Erasure{
		Photos: chosen(in.Photos), Positions: chosen(in.Positions),
		Nicknames: chosen(in.Nicknames), Questions: chosen(in.Questions), Only: in.Teams,
	}
}

func getRetention(c *call) error {
	x, err := c.session.Hunts().Expiries(c.ctx)
	if err != nil {
		return err
	}
	return c.write(http.StatusOK, rest.Retention{
		Scheduled: x.Scheduled, Expired: x.Expired, FirstAt: optionalTime(x.First), LastAt: optionalTime(x.Last),
	})
}
