//go:build full

package faulttest

import (
	"context"

	"cairn/cluster/clustertest"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

var forestPath = rest.TeamPath{Hunt: clustertest.ForestID, Team: clustertest.ForestTeam}

func (r *remote) JoinForest(ctx context.Context, node int) error {
	_, err := client.Call(ctx, r.organizer(node), rest.CreateTeam, rest.HuntPath{Hunt: forestPath.Hunt},
		rest.NewTeam{ID: forestPath.Team, Name: "Owls"}, client.WithKey("owls"))
	return err
}

func (r *remote) Checkpoint(ctx context.Context, node int) (pack, contact string, err error) {
	checkpoint, err := client.Call(ctx, r.organizer(node), rest.GetCheckpoint, forestPath, nil)
	if err != nil {
		return "", "", err
	}
	return checkpoint.Pack, checkpoint.Contact, nil
}

func (r *remote) ConfirmPack(ctx context.Context, node int, pack string) error {
	_, err := client.Call(ctx, r.organizer(node), rest.ConfirmPack, forestPath, rest.PackReceipt{Pack: pack})
	return err
}

func (r *remote) SendQueued(ctx context.Context, node int, a clustertest.QueuedAction, key string) (err error) {
	switch {
	case a.Answer != "":
		_, err = client.Call(ctx, r.organizer(node), rest.SubmitGuess, forestPath, rest.NewSubmission{
			Clue: a.Clue, Answer: a.Answer, ClaimedAt: &a.ClaimedAt, Contact: a.Contact, Phone: a.Phone,
		}, client.WithKey(key))
	case a.Hint != "":
		_, err = client.Call(ctx, r.organizer(node), rest.TakeHint, forestPath, rest.NewHint{
			Clue: a.Clue, Hint: a.Hint,
			Offline: rest.Offline{ClaimedAt: &a.ClaimedAt, Contact: a.Contact, Phone: a.Phone},
		}, client.WithKey(key))
	default:
		_, err = client.Call(ctx, r.organizer(node), rest.SkipClue, forestPath, rest.NewSkip{
			Clue: a.Clue, Offline: rest.Offline{ClaimedAt: &a.ClaimedAt, Contact: a.Contact, Phone: a.Phone},
		}, client.WithKey(key))
	}
	return err
}

func (r *remote) ForestTimeline(ctx context.Context, node int) (out []clustertest.ForestEntry, err error) {
	page, err := client.Call(ctx, r.organizer(node), rest.GetTimeline,
		rest.TeamPage{Hunt: forestPath.Hunt, Team: forestPath.Team}, nil)
	if err != nil {
		return nil, err
	}
	for _, e := range page.Events {
		out = append(out, clustertest.ForestEntry{
			Type: string(e.Type), Clue: e.Clue, Score: e.Score, Claimed: e.ClaimedAt != nil,
		})
	}
	return out, nil
}
