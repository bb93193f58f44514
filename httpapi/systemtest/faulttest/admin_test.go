//go:build full && linux

package faulttest

import (
	"context"

	"cairn/cluster/clustertest"
	"cairn/fsm"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

var _ clustertest.Admin = (*remote)(nil)

func (r *remote) organizer(node int) *client.Client { return r.at(node, r.Admin) }

func (r *remote) CreateHunt(ctx context.Context, node int, document []byte) error {
	_, err := client.Call(ctx, r.organizer(node), rest.CreateHunt, nil, document)
	return err
}

func (r *remote) DeleteHunt(ctx context.Context, node int, hunt fsm.HuntID) error {
	_, err := client.Call(ctx, r.organizer(node), rest.DeleteHunt, rest.HuntPath{Hunt: hunt}, nil)
	return err
}

func (r *remote) SwitchHunt(ctx context.Context, node int, hunt fsm.HuntID, state string) error {
	_, err := client.Call(ctx, r.organizer(node), rest.SetHuntState, rest.HuntPath{Hunt: hunt},
		rest.HuntState{State: state, Reason: "the weather"})
	return err
}

func (r *remote) RegisterTeam(ctx context.Context, node int, hunt fsm.HuntID, key string) (token string, err error) {
	t, err := client.Call(ctx, r.organizer(node), rest.CreateTeam, rest.HuntPath{Hunt: hunt},
		rest.NewTeam{ID: clustertest.AdminTeam, Name: "The crew"}, client.WithKey(key))
	if err != nil {
		return "", err
	}
	return t.Token, nil
}

func (r *remote) RotateToken(ctx context.Context, node int, hunt fsm.HuntID, key string) (token string, err error) {
	t, err := client.Call(ctx, r.organizer(node), rest.RotateTeamToken,
		rest.TeamPath{Hunt: hunt, Team: clustertest.AdminTeam}, nil, client.WithKey(key))
	if err != nil {
		return "", err
	}
	return t.Token, nil
}

func (r *remote) Disqualify(ctx context.Context, node int, hunt fsm.HuntID, on bool) error {
	status := "active"
	if on {
		status = "disqualified"
	}
	_, err := client.Call(ctx, r.organizer(node), rest.UpdateTeam,
		rest.TeamPath{Hunt: hunt, Team: clustertest.AdminTeam}, rest.TeamPatch{Status: &status})
	return err
}

func (r *remote) SubmitAs(
	ctx context.Context, node int, hunt fsm.HuntID, token, answer, key string,
) (clustertest.Result, error) {
	s, err := client.Call(ctx, r.at(node, token), rest.SubmitGuess,
		rest.TeamPath{Hunt: hunt, Team: clustertest.AdminTeam}, rest.NewSubmission{
			Clue: clustertest.AdminClue, Answer: answer,
		}, client.WithKey(key))
	if err != nil {
		return clustertest.Result{}, err
	}
	return resultOf(s)
}

func (r *remote) StartAs(ctx context.Context, node int, hunt fsm.HuntID, token, key string) (fsm.Time, error) {
	t, err := client.Call(ctx, r.at(node, token), rest.StartClock,
		rest.TeamPath{Hunt: hunt, Team: clustertest.AdminTeam}, rest.NewStart{}, client.WithKey(key))
	if err != nil || t.StartsAt == nil { // the check reports a start of 0
		return 0, err
	}
	return *t.StartsAt, nil
}

func (r *remote) Starts(ctx context.Context, node int, hunt fsm.HuntID) (starts []fsm.Time, err error) {
	timeline, err := client.Call(ctx, r.organizer(node), rest.GetTimeline,
		rest.TeamPage{Hunt: hunt, Team: clustertest.AdminTeam, PageSize: pageSize}, nil)
	if err != nil {
		return nil, err
	}
	for _, e := range timeline.Events {
		if e.Type == "started" {
			starts = append(starts, e.At)
		}
	}
	return starts, nil
}

func (r *remote) CountTeams(ctx context.Context, node int, hunt fsm.HuntID) (int, error) {
	b, err := client.Call(ctx, r.organizer(node), rest.GetLeaderboard,
		rest.LeaderboardParams{Hunt: hunt, Consistency: rest.Strong}, nil)
	if err != nil {
		return 0, err
	}
	return len(b.Leaderboard), nil
}

func (r *remote) CreateToken(ctx context.Context, node int, hunt fsm.HuntID) (id, token string, err error) {
	t, err := client.Call(ctx, r.organizer(node), rest.CreateToken, nil,
		rest.NewToken{Role: "organizer", Hunt: hunt})
	if err != nil {
		return "", "", err
	}
	return t.ID, t.Secret, nil
}

func (r *remote) RevokeToken(ctx context.Context, node int, id string) error {
	_, err := client.Call(ctx, r.organizer(node), rest.RevokeToken, rest.TokenPath{ID: id}, nil)
	return err
}

func (r *remote) ListTeams(ctx context.Context, node int, hunt fsm.HuntID, token string) error {
	_, err := client.Call(ctx, r.at(node, token), rest.ListTeams, rest.TeamsParams{Hunt: hunt}, nil)
	return err
}

// stream sends a submission twice in one organizer batch. Both lines must get the same result; if
// one fails, the other's result is used.
func (r *remote) stream(ctx context.Context, node int, line rest.BatchLine) (out clustertest.Result, err error) {
	var results []clustertest.Result
	var rejected error
	_, lost := r.organizer(node).SubmitBatch(ctx, clustertest.HuntID,
		[]rest.BatchLine{line, line}, func(_ int, b rest.BatchResult) error {
			if b.Error != nil {
				rejected = worse(rejected, client.ProblemError(b.Error))
				return nil
			}
			one, err := resultOf(b.Submission)
			results = append(results, one)
			return err
		})
	switch {
	case len(results) == 2 && (results[0].Number != results[1].Number || results[0].Verdict != results[1].Verdict):
		return out, fsm.Errorf(fsm.Invalid, "one batch returned %+v and %+v for the same submission",
			results[0], results[1])
	case len(results) > 0:
		return results[0], nil
	case lost != nil:
		return out, worse(rejected, lost)
	}
	return out, rejected
}

// worse returns the error with the less certain outcome.
func worse(a, b error) error {
	if o, _ := clustertest.OutcomeOf(a); a != nil && (b == nil || o == clustertest.Unknown) {
		return a
	}
	return b
}
