package httpapi

import (
	"maps"
	"time"

	"cairn/cluster/hunt/offline"
	"cairn/cluster/hunt/show"
	"cairn/cluster/hunt/teams"
	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
	"cairn/httpapi/internal/problem"
	"cairn/httpapi/rest"
)

var teamRoutes = []route{
	bind(rest.CreateTeam, createTeam),
	bind(rest.ListTeams, listTeams),
	bind(rest.GetStarts, getStarts),
	bind(rest.ShiftTeams, shiftTeams),
	bind(rest.GetTeam, getTeam),
	bind(rest.UpdateTeam, updateTeam),
	bind(rest.RotateTeamToken, rotateTeamToken),
	bind(rest.DeleteTeam, deleteTeam),
	bind(rest.ResetTeam, resetTeam),
}

func createTeam(c *call, p rest.HuntPath, in rest.NewTeam) (*rest.TeamCreated, error) {
	team, err := newTeam(&in)
	if err != nil {
		return nil, err
	}
	join, err := requestedJoin(c)
	if err != nil {
		return nil, err
	}
	if _, err := requestedStart(c); err != nil { // the join would fail only after the team exists
		return nil, err
	}

	header := c.W.Header().Clone()
	out, err := c.game.Teams.Register(c.Ctx, c.session, teams.Registration{
		NewTeam:    team,
		Code:       in.RegistrationCode,
		CheckName:  in.CheckName,
		Key:        c.key,
		Replayable: c.R.Header.Get(rest.KeyHeader) != "",
		Address:    c.Holder.Address,
		Charge:     func() (func(), error) { return c.ChargeRegistration() },
	})
	if err != nil {
		if fsm.KindOf(err) == fsm.NotFound { // the rate limit's headers would reveal a hidden hunt
			clear(c.W.Header())
			maps.Copy(c.W.Header(), header)
		}
		return nil, err
	}

	c.existed = !out.New
	if out.New {
		path := rest.GetTeam.URL(rest.TeamParams{Hunt: c.session.Ref().ID, Team: out.ID})
		c.W.Header().Set("Location", c.api.site.Prefix+path)
	}

	created := &rest.TeamCreated{Team: c.profile(out.Team), Token: out.Token}
	created.Team.Warnings = c.game.Teams.WarnSchedule(c.Ctx, c.session, out.Team)
	if join != nil {
		created.Joined = joinCreated(c, p, &created.Team, *join)
	}
	return created, nil
}

func newTeam(in *rest.NewTeam) (team teams.NewTeam, err error) {
	team = teams.NewTeam{ID: in.ID, Name: in.Name, Division: in.Division, Position: in.Position}
	if in.Meta != nil {
		team.Meta = string(*in.Meta)
	}
	if team.Categories, err = categorySet(in.Categories); err != nil {
		return team, err
	}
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

func listTeams(c *call, p rest.TeamsParams, _ rest.None) (*rest.Teams, error) {
	l := c.listing("")
	from, err := l.idPosition(p.PageToken)
	if err != nil {
		return nil, err
	}
	teams, err := c.game.Teams.List(c.Ctx, c.session, p.Search, fsm.TeamID(from), p.PageSize+1, c.consistency)
	if err != nil {
		return nil, err
	}

	out := rest.Teams{Teams: show.List(teams[:min(len(teams), p.PageSize)], c.profile)}
	for i := range out.Teams {
		out.Teams[i].Pack = offline.Status(c.session, &teams[i])
	}
	if len(teams) > p.PageSize {
		out.NextPageToken = l.idToken(string(teams[p.PageSize-1].ID))
	}
	return &out, nil
}

func getStarts(c *call, _ rest.HuntPath, _ rest.None) (*rest.Starts, error) {
	starts, err := c.game.Hunts.Starts(c.Ctx, c.session)
	if err != nil {
		return nil, err
	}
	return &starts, nil
}

func shiftTeams(c *call, _ rest.HuntPath, in rest.Shift) (*rest.Shifted, error) {
	by, err := teams.ParseShift("by", in.By)
	if err != nil {
		return nil, err
	}
	moved, err := c.game.Teams.Shift(c.Ctx, c.session, c.key, by)
	if err != nil {
		return nil, err
	}
	return &rest.Shifted{Teams: moved, Warnings: c.game.Teams.WarnStarts(c.Ctx, c.session)}, nil
}

func getTeam(c *call, p rest.TeamParams, _ rest.None) (*rest.Team, error) {
	t, values, err := c.game.Teams.GetResult(c.Ctx, c.session, c.consistency)
	if err != nil {
		return nil, err
	}
	out := c.game.Teams.Show(c.session, t).Team
	out.Pack = offline.Status(c.session, t)

	if p.Rank {
		ranks, err := c.game.Standings.Rank(c.Ctx, c.session, t, values, c.consistency)
		if err != nil {
			return nil, err
		}
		out.Rank = ranks.Overall
		out.DivisionRank = ranks.Division
		out.RankUnavailable = ranks.Unavailable
	}
	return &out, nil
}

func updateTeam(c *call, p rest.TeamPath, in rest.TeamPatch) (*rest.Team, error) {
	patch, err := teamPatch(&in)
	if err != nil {
		return nil, err
	}
	t, err := c.game.Teams.Patch(c.Ctx, c.session, patch)
	if err != nil {
		return nil, err
	}
	if in.Reason != "" {
		c.Log().Info("team changed", "hunt", c.session.Ref().ID, "team", p.Team, "reason", in.Reason)
	}

	out := c.profile(t)
	if in.StartsAt != nil || in.TimeLimit != nil {
		out.Warnings = c.game.Teams.WarnSchedule(c.Ctx, c.session, t)
	}
	return &out, nil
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
	if in.Categories != nil {
		set, err := categorySet(*in.Categories)
		if err != nil {
			return patch, err
		}
		patch.Categories = &set
	}
	if in.Meta != nil {
		patch.Meta = new(string(*in.Meta))
	}

	err := patchClock(&patch, in)
	return patch, err
}

func rotateTeamToken(c *call, _ rest.TeamPath, _ rest.None) (*rest.TeamCreated, error) {
	out, err := c.game.Teams.RotateToken(c.Ctx, c.session, c.key)
	if err != nil {
		return nil, err
	}
	return &rest.TeamCreated{Team: c.profile(out.Team), Token: out.Token}, nil
}

func deleteTeam(c *call, p rest.TeamPath, _ rest.None) (*rest.None, error) {
	if err := c.game.Teams.Delete(c.Ctx, c.session, c.key); err != nil {
		return nil, err
	}
	c.Log().Info("team deleted", "hunt", c.session.Ref().ID, "team", p.Team)
	return nil, nil
}

func resetTeam(c *call, p rest.TeamPath, _ rest.None) (*rest.Team, error) {
	t, err := c.game.Teams.Reset(c.Ctx, c.session, c.key)
	if err != nil {
		return nil, err
	}
	c.Log().Info("team reset", "hunt", c.session.Ref().ID, "team", p.Team)
	return new(c.profile(t)), nil
}

func categorySet(ids []string) (rules.CategorySet, error) {
	set, valid := rules.NewCategorySet(ids)
	if !valid {
		return "", problem.Invalid("categories",
			"must be the ids of at most %d of the hunt's categories", rules.MaxTeamCategories)
	}
	return set, nil
}

func teamKind(word string) (view.TeamKind, error) {
	for kind := range view.TeamKinds {
		if kind.Name() == word {
			return kind, nil
		}
	}
	return 0, problem.Invalid("kind", "must be normal, test or guest")
}

func teamStatus(word string) (view.TeamStatus, error) {
	for status := range view.Disqualified + 1 {
		if status.Name() == word {
			return status, nil
		}
	}
	return 0, problem.Invalid("status", "must be active, hidden or disqualified")
}

var errStartsAt = problem.Invalid("starts_at", "must be a time after 1970 in RFC 3339, as in 2026-05-01T18:00:00Z")

// parseTimeLimit returns 0 for the empty string.
func parseTimeLimit(text string) (time.Duration, error) {
	if text == "" {
		return 0, nil
	}
	d, err := time.ParseDuration(text)
	if err != nil || d < time.Second || d > rules.MaxDuration {
		return 0, problem.Invalid("time_limit",
			"must be a duration with a unit, as in 90m or 2h, from 1s to %.0fh",
			rules.MaxDuration.Hours())
	}
	return d, nil
}

// patchClock copies the team's own start and limit from a request.
func patchClock(patch *game.PatchTeam, in *rest.TeamPatch) error {
	if in.StartsAt != nil {
		at := new(fsm.Time)
		if *in.StartsAt != "" && (at.UnmarshalText([]byte(*in.StartsAt)) != nil || *at <= 0) {
			return errStartsAt
		}
		patch.StartsAt = at
	}
	if in.TimeLimit != nil {
		limit, err := parseTimeLimit(*in.TimeLimit)
		if err != nil {
			return err
		}
		patch.TimeLimit = &limit
	}
	return nil
}
