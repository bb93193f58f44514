package client

import (
	"context"

	"cairn/fsm"
	"cairn/httpapi/rest"
)

// Erase erases personal data of teams, and returns the totals. It passes the totals so
// far to progress after each request.
func (c *Client) Erase(
	ctx context.Context, hunt fsm.HuntID, in rest.NewErasure, progress func(*rest.Erasure),
) (*rest.Erasure, error) {
	total := &rest.Erasure{}
	for !total.Done {
		step, err := Call(ctx, c, rest.EraseHunt, rest.HuntPath{Hunt: hunt}, in)
		if err != nil {
			return total, err
		}
		total.Teams += step.Teams
		total.Submissions += step.Submissions
		total.Photos += step.Photos
		total.Delayed = total.Delayed || step.Delayed
		total.Done = step.Done
		in.PageToken = step.NextPageToken
		progress(total)
	}
	return total, nil
}

// Rejudge runs a rejudge to its end, starting at in.PageToken, and calls each after every step.
// If the hunt is edited in between, the error is an *fsm.Error of kind Conflict.
//
// If a wrong answer would keep its points, a rejudge without in.Revoke needs a confirmation; see Client.Confirming.
func (c *Client) Rejudge(ctx context.Context, hunt fsm.HuntID, in rest.NewRejudge, each func(*rest.Rejudge)) error {
	// A decision to revoke holds for the later steps too.
	remember := func(k *call) { k.onRevoke = func() { in.Revoke = true } }
	for {
		step, err := Call(ctx, c, rest.RejudgeHunt, rest.HuntPath{Hunt: hunt}, in, remember)
		if err != nil {
			return err
		}
		each(step)
		if step.Done {
			return nil
		}
		in.PageToken = step.NextPageToken
	}
}
