package jepsen

import (
	"context"

	"cairn/fsm"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

var _ Admin = (*Client)(nil)

func adminTeamOf(hunt fsm.HuntID) rest.TeamPath { return rest.TeamPath{Hunt: hunt, Team: AdminTeam} }

// CreateHunt implements Admin.
func (c *Client) CreateHunt(ctx context.Context, node int, document []byte) error {
	return onlyErr(client.Call(ctx, c.asAdmin(node), rest.CreateHunt, nil, document))
}

// DeleteHunt implements Admin.
func (c *Client) DeleteHunt(ctx context.Context, node int, hunt fsm.HuntID) error {
	return onlyErr(client.Call(ctx, c.asAdmin(node), rest.DeleteHunt, rest.HuntPath{Hunt: hunt}, nil))
}

// SwitchHunt implements Admin.
func (c *Client) SwitchHunt(ctx context.Context, node int, hunt fsm.HuntID, state string) error {
	in := rest.HuntState{State: state, Reason: "the weather"}
	return onlyErr(client.Call(ctx, c.asAdmin(node), rest.SetHuntState, rest.HuntPath{Hunt: hunt}, in,
		client.Confirm()))
}

// RegisterTeam implements Admin.
func (c *Client) RegisterTeam(ctx context.Context, node int, hunt fsm.HuntID, key string) (token string, err error) {
	in := rest.NewTeam{ID: AdminTeam, Name: "The crew"}
	t, err := client.Call(ctx, c.asAdmin(node), rest.CreateTeam, rest.HuntPath{Hunt: hunt}, in, client.WithKey(key))
	if err != nil {
		return "", err
	}
	return t.Token, nil
}

// RotateToken implements Admin.
func (c *Client) RotateToken(ctx context.Context, node int, hunt fsm.HuntID, key string) (token string, err error) {
	t, err := client.Call(ctx, c.asAdmin(node), rest.RotateTeamToken, adminTeamOf(hunt), nil, client.WithKey(key))
	if err != nil {
		return "", err
	}
	return t.Token, nil
}

// Disqualify implements Admin.
func (c *Client) Disqualify(ctx context.Context, node int, hunt fsm.HuntID, on bool) error {
	if on {
		return c.setStatus(ctx, node, adminTeamOf(hunt), "disqualified")
	}
	return c.setStatus(ctx, node, adminTeamOf(hunt), "active")
}

func (c *Client) setStatus(ctx context.Context, node int, team rest.TeamPath, status string) error {
	return onlyErr(client.Call(ctx, c.asAdmin(node), rest.UpdateTeam, team, rest.TeamPatch{Status: &status}))
}

// SubmitAs implements Admin.
func (c *Client) SubmitAs(ctx context.Context, node int, hunt fsm.HuntID, token, answer, key string) (Result, error) {
	guess := rest.NewSubmission{Clue: AdminClue, Answer: answer}
	s, err := client.Call(ctx, c.as(node, token), rest.SubmitGuess, adminTeamOf(hunt), guess, client.WithKey(key))
	if err != nil {
		return Result{}, err
	}
	return resultOf(s)
}

// StartAs implements Admin.
func (c *Client) StartAs(ctx context.Context, node int, hunt fsm.HuntID, token, key string) (fsm.Time, error) {
	player := c.as(node, token)
	t, err := client.Call(ctx, player, rest.StartClock, adminTeamOf(hunt), rest.NewStart{}, client.WithKey(key))
	if err != nil || t.StartsAt == nil { // startedOnce reports a start of 0
		return 0, err
	}
	return *t.StartsAt, nil
}

// Starts implements Admin.
func (c *Client) Starts(ctx context.Context, node int, hunt fsm.HuntID) (starts []fsm.Time, err error) {
	events, err := ReadTimeline(ctx, c.asAdmin(node), adminTeamOf(hunt))
	for _, e := range events {
		if e.Type == "started" {
			starts = append(starts, e.At)
		}
	}
	return starts, err
}

// CountTeams implements Admin.
func (c *Client) CountTeams(ctx context.Context, node int, hunt fsm.HuntID) (int, error) {
	params := rest.LeaderboardParams{Hunt: hunt, Consistency: rest.Strong}
	rows, err := rowsOf(client.Call(ctx, c.asAdmin(node), rest.GetLeaderboard, params, nil))
	return len(rows), err
}

// CreateToken implements Admin.
func (c *Client) CreateToken(ctx context.Context, node int, hunt fsm.HuntID) (id, token string, err error) {
	t, err := client.Call(ctx, c.asAdmin(node), rest.CreateToken, nil, rest.NewToken{Role: "organizer", Hunt: hunt})
	if err != nil {
		return "", "", err
	}
	return t.ID, t.Secret, nil
}

// RevokeToken implements Admin.
func (c *Client) RevokeToken(ctx context.Context, node int, id string) error {
	return onlyErr(client.Call(ctx, c.asAdmin(node), rest.RevokeToken, rest.TokenPath{ID: id}, nil))
}

// ListTeams implements Admin.
func (c *Client) ListTeams(ctx context.Context, node int, hunt fsm.HuntID, token string) error {
	return onlyErr(client.Call(ctx, c.as(node, token), rest.ListTeams, rest.TeamsParams{Hunt: hunt}, nil))
}
