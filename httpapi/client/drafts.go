package client

import (
	"context"
	"net/http"

	"cairn/httpapi/rest"
)

// Drafts has the operations of an editor, which store nothing.
type Drafts struct{ client *Client }

// Drafts returns the client's operations on documents that are not stored.
func (c *Client) Drafts() Drafts { return Drafts{c} }

// Validate returns the errors and warnings of a JSON document. An invalid document is not an error.
func (d Drafts) Validate(ctx context.Context, document []byte) (out *rest.Validation, err error) {
	_, err = d.client.do(ctx, call{
		method: http.MethodPost, path: "/v1/hunts:validate", raw: document, safe: true, out: &out,
	})
	return out, err
}

// Try judges a guess against a document.
func (d Drafts) Try(ctx context.Context, in rest.NewTrial) (out *rest.Trial, err error) {
	_, err = d.client.do(ctx, call{method: http.MethodPost, path: "/v1/hunts:try", body: in, safe: true, out: &out})
	return out, err
}

// Preview returns a clue of a document as a team would see it.
func (d Drafts) Preview(ctx context.Context, in rest.NewPreview) (out *rest.Clue, err error) {
	_, err = d.client.do(ctx, call{method: http.MethodPost, path: "/v1/hunts:preview", body: in, safe: true, out: &out})
	return out, err
}

// Templates lists the templates of new hunts.
func (d Drafts) Templates(ctx context.Context) (out *rest.Templates, err error) {
	return out, d.client.get(ctx, path("templates"), nil, &out)
}
