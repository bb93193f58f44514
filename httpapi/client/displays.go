package client

import (
	"context"
	"net/http"

	"cairn/fsm"
	"cairn/httpapi/rest"
)

// Displays manages the tokens that show a hunt's big screen.
type Displays struct {
	client *Client
	hunt   string
}

// Displays returns the operations on a hunt's display tokens.
func (c *Client) Displays(hunt fsm.HuntID) Displays { return Displays{c, string(hunt)} }

// Create creates a token. It is not retried after an unknown outcome, because that could create a second one.
func (d Displays) Create(ctx context.Context, in rest.NewHuntToken) (out *rest.TokenCreated, err error) {
	post := call{method: http.MethodPost, path: path("hunts", d.hunt, "displays"), body: in, out: &out}
	_, err = d.client.do(ctx, post)
	return out, err
}

// List lists the tokens, oldest first.
func (d Displays) List(ctx context.Context) (out *rest.Displays, err error) {
	err = d.client.get(ctx, path("hunts", d.hunt, "displays"), nil, &out)
	return out, err
}

// Revoke removes a token.
func (d Displays) Revoke(ctx context.Context, id string) error {
	_, err := d.client.do(ctx, call{method: http.MethodDelete, path: path("hunts", d.hunt, "displays", id)})
	return err
}
