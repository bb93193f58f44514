package httpapi

import (
	"net/http"
	"time"

	"cairn/cluster/hunt/privacy"
	"cairn/fsm"
	"cairn/httpapi/rest"
)

func discardRoutes() []route {
	return []route{
		{Operation: rest.DeleteTeam.Operation, handle: deleteTeam},
		{Operation: rest.ResetTeam.Operation, handle: resetTeam},
		{Operation: rest.EraseHunt.Operation, handle: eraseHunt},
		{Operation: rest.GetRetention.Operation, handle: getRetention},
	}
}

func deleteTeam(c *call) error {
	key, err := c.idempotencyKey()
	if err != nil {
		return err
	}
	if err := c.game.Teams.Delete(c.ctx, c.session, key); err != nil {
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
	t, err := c.game.Teams.Reset(c.ctx, c.session, key)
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
	list := listing{route: c.route.Path, hunt: c.session.Ref(), filter: e.Kinds()}
	after, err := list.idPosition(in.PageToken)
	if err != nil {
		return err
	}
	e.After = fsm.TeamID(after)
	for more := true; more; more = !e.Done && time.Since(c.began) < c.budget/2 {
		if err := c.game.Privacy.Erase(c.ctx, c.session, &e); err != nil {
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

func erasureOf(in *rest.NewErasure) privacy.Erasure {
	all := in.Teams != nil && in.Photos == nil && in.Positions == nil && in.Nicknames == nil && in.Questions == nil
	chosen := func(kind *bool) bool { return all || kind != nil && *kind }
	return privacy.Erasure{
		Photos: chosen(in.Photos), Positions: chosen(in.Positions),
		Nicknames: chosen(in.Nicknames), Questions: chosen(in.Questions), Only: in.Teams,
	}
}

func getRetention(c *call) error {
	x, err := c.game.Privacy.Expiries(c.ctx, c.session)
	if err != nil {
		return err
	}
	return c.write(http.StatusOK, rest.Retention{
		Scheduled: x.Scheduled, Expired: x.Expired, FirstAt: optionalTime(x.First), LastAt: optionalTime(x.Last),
	})
}
