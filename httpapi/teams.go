package httpapi

import (
	"maps"
	"net/http"

	"cairn/cluster/hunt/teams"
	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/httpapi/rest"
)

func (a *api) postTeam(c *call) error {
	key, err := c.idempotencyKey()
	if err != nil {
		return err
	}
	var in rest.NewTeam
	if err := c.decodeBody(&in); err != nil {
		return err
	}
	team, err := newTeam(&in)
	if err != nil {
		return err
	}
	header := c.w.Header().Clone()
	out, err := c.game.Teams.Register(c.ctx, c.session, teams.Registration{
		NewTeam: team, Code: in.RegistrationCode, Key: key, Replayable: c.r.Header.Get(rest.KeyHeader) != "",
		Address: c.holder.Address,
		Charge:  func() (func(), error) { return a.limits.Load().register(c) },
	})
	if err != nil {
		if fsm.KindOf(err) == fsm.NotFound { // the rate limit's headers would reveal a hidden hunt
			clear(c.w.Header())
			maps.Copy(c.w.Header(), header)
		}
		return err
	}
	status := http.StatusOK
	if out.New {
		status = http.StatusCreated
		c.w.Header().Set("Location",
			a.site.prefix+rest.GetTeam.URL(rest.TeamParams{Hunt: c.session.Ref().ID, Team: out.ID}))
	}
	return c.write(status, rest.TeamCreated{Team: restTeam(out.Team), Token: out.Token})
}

func newTeam(in *rest.NewTeam) (team teams.NewTeam, err error) {
	team = teams.NewTeam{ID: in.ID, Name: in.Name, Division: in.Division, Position: in.Position}
	if in.StartsAt != nil {
		team.StartsAt = *in.StartsAt
		if team.StartsAt <= 0 {
			return team, errStartsAt
		}
	}
	if team.TimeLimit, err = parseTimeLimit(in.TimeLimit); err == nil && in.Kind != "" {
		team.Kind, err = teamKind(in.Kind)
	}
	return team, err
}

func (a *api) getTeams(c *call) error {
	p, cons, err := pagedReadOf(c.r.URL.Query())
	if err != nil {
		return err
	}
	l := listing{route: c.route.Path, hunt: c.session.Ref()}
	from, err := l.idPosition(p.token)
	if err != nil {
		return err
	}
	teams, err := c.game.Teams.List(c.ctx, c.session, c.r.URL.Query().Get("search"), fsm.TeamID(from), p.size+1, cons)
	if err != nil {
		return err
	}
	out := rest.Teams{Teams: convert(teams[:min(len(teams), p.size)], restTeam)}
	if len(teams) > p.size {
		out.NextPageToken = l.idToken(string(teams[p.size-1].ID))
	}
	return c.writeRead(cons, &out)
}

func (a *api) getTeam(c *call) error {
	q := c.r.URL.Query()
	withRank, err := boolParam(q, "rank")
	if err != nil {
		return err
	}
	cons, err := consistencyOf(q)
	if err != nil {
		return err
	}
	t, values, err := c.game.Teams.Get(c.ctx, c.session, cons)
	if err != nil {
		return err
	}
	out := restTeam(t)
	out.Clues = convert(t.Clues, restTeamClue)
	out.Route = t.Route
	if withRank {
		if out.Rank, out.DivisionRank, err = c.game.Standings.Rank(c.ctx, c.session, t, values, cons); err != nil {
			return err
		}
	}
	return c.writeRead(cons, &out)
}

func (a *api) getClues(c *call) error {
	cons, err := consistencyOf(c.r.URL.Query())
	if err != nil {
		return err
	}
	list, err := c.game.Play.Clues(c.ctx, c.session, cons)
	if err != nil {
		return err
	}
	return c.writeRead(cons, &rest.Clues{
		Clues: convert(list.Clues, restClue), Rounds: convert(list.Rounds, restRoundProgress),
		NextChangeAt: optionalTime(list.NextChange),
	})
}

func (a *api) patchTeam(c *call) error {
	var in rest.TeamPatch
	if err := c.decodeBody(&in); err != nil {
		return err
	}
	patch, err := teamPatch(&in)
	if err != nil {
		return err
	}
	t, err := c.game.Teams.Patch(c.ctx, c.session, patch)
	if err != nil {
		return err
	}
	if in.Reason != "" {
		c.log().Info("team changed", "hunt", c.session.Ref().ID, "team", c.team, "reason", in.Reason)
	}
	return c.write(http.StatusOK, restTeam(t))
}

func teamPatch(in *rest.TeamPatch) (game.PatchTeam, error) {
	patch := game.PatchTeam{Name: in.Name, Division: in.Division, Reason: in.Reason}
	if in.Kind != nil {
		kind, err := teamKind(*in.Kind)
		if err != nil {
			return patch, err
		}
		patch.Kind = &kind
	}
	if in.Status != nil {
		status, err := teamStatus(*in.Status)
		if err != nil {
			return patch, err
		}
		patch.Status = &status
	}
	if in.Meta != nil {
		patch.Meta = new(string(*in.Meta))
	}
	err := patchClock(&patch, in)
	return patch, err
}

func (a *api) postTeamToken(c *call) error {
	key, err := c.idempotencyKey()
	if err != nil {
		return err
	}
	out, err := c.game.Teams.RotateToken(c.ctx, c.session, key)
	if err != nil {
		return err
	}
	return c.write(http.StatusOK, rest.TeamCreated{Team: restTeam(out.Team), Token: out.Token})
}
