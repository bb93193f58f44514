package client

import (
	"context"
	"net/http"

	"cairn/fsm"
	"cairn/httpapi/rest"
)

// Inbox sends, lists and decides the questions and photos of one hunt, and manages its judges.
// Where an idempotency key is empty, one is generated. A decision on an item that is closed, or
// claimed by another judge, fails with an *fsm.Error of kind Conflict.
type Inbox struct {
	client *Client
	hunt   string
}

// Inbox returns the client's operations on a hunt's inbox.
func (c *Client) Inbox(hunt fsm.HuntID) Inbox { return Inbox{c, string(hunt)} }

// Ask sends a team's question to the staff.
func (x Inbox) Ask(
	ctx context.Context, team fsm.TeamID, in rest.NewRequest, key string,
) (out *rest.Request, err error) {
	_, err = x.client.do(ctx, call{
		method: http.MethodPost, path: path("hunts", x.hunt, "teams", string(team), "requests"),
		key: orNewKey(key), body: in, safe: true, out: &out,
	})
	return out, err
}

// Questions lists a team's questions with their replies, oldest first.
func (x Inbox) Questions(ctx context.Context, team fsm.TeamID) (out *rest.Requests, err error) {
	return out, x.client.get(ctx, path("hunts", x.hunt, "teams", string(team), "requests"), nil, &out)
}

// List returns a page of the items whose state is "open" or "closed". An empty kind selects both
// questions and photos.
func (x Inbox) List(ctx context.Context, state, kind string, p Page) (out *rest.Inbox, err error) {
	q := p.query()
	q.Set("state", state)
	if kind != "" {
		q.Set("kind", kind)
	}
	return out, x.client.get(ctx, path("hunts", x.hunt, "inbox"), q, &out)
}

// Item returns an item with its clue's text and the team's recent guesses.
func (x Inbox) Item(ctx context.Context, item string) (out *rest.InboxDetail, err error) {
	return out, x.client.get(ctx, path("hunts", x.hunt, "inbox", item), nil, &out)
}

// Claim reserves an open item for this token, or renews the reservation.
func (x Inbox) Claim(ctx context.Context, item string, in rest.NewClaim) (*rest.InboxItem, error) {
	return x.post(ctx, item, "claim", in, "")
}

// Release ends the claim on an item.
func (x Inbox) Release(ctx context.Context, item string, in rest.NewClaim) (*rest.InboxItem, error) {
	return x.post(ctx, item, "release", in, "")
}

// Answer answers a question.
func (x Inbox) Answer(ctx context.Context, item string, in rest.NewReply, key string) (*rest.InboxItem, error) {
	return x.post(ctx, item, "answer", in, orNewKey(key))
}

// Accept accepts a photo.
func (x Inbox) Accept(ctx context.Context, item string, in rest.NewAcceptance, key string) (*rest.InboxItem, error) {
	return x.post(ctx, item, "accept", in, orNewKey(key))
}

// Reject rejects a photo, or closes a question without an answer.
func (x Inbox) Reject(ctx context.Context, item string, in rest.NewRejection, key string) (*rest.InboxItem, error) {
	return x.post(ctx, item, "reject", in, orNewKey(key))
}

// Reopen reverses the decision on an item.
func (x Inbox) Reopen(ctx context.Context, item, key string) (*rest.InboxItem, error) {
	return x.post(ctx, item, "reopen", nil, orNewKey(key))
}

func (x Inbox) post(ctx context.Context, item, action string, in any, key string) (out *rest.InboxItem, err error) {
	_, err = x.client.do(ctx, call{
		method: http.MethodPost, path: path("hunts", x.hunt, "inbox", item, action), key: key, body: in,
		safe: true, out: &out,
	})
	return out, err
}

// CreateJudge creates a judge's token. It is not retried after an unknown outcome, because that
// could create a second token.
func (x Inbox) CreateJudge(ctx context.Context, in rest.NewHuntToken) (out *rest.TokenCreated, err error) {
	_, err = x.client.do(ctx, call{method: http.MethodPost, path: path("hunts", x.hunt, "judges"), body: in, out: &out})
	return out, err
}

// Judges lists the tokens of the hunt's judges.
func (x Inbox) Judges(ctx context.Context) (out *rest.Judges, err error) {
	return out, x.client.get(ctx, path("hunts", x.hunt, "judges"), nil, &out)
}

// RevokeJudge removes a judge's token.
func (x Inbox) RevokeJudge(ctx context.Context, id string) error {
	_, err := x.client.do(ctx, call{method: http.MethodDelete, path: path("hunts", x.hunt, "judges", id)})
	return err
}
