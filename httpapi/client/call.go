package client

import (
	"cmp"
	"context"
	"crypto/rand"
	"io"
	"iter"
	"net/http"
	"reflect"
	"strings"

	"cairn/httpapi/rest"
)

// Call sends a request to an endpoint and returns the response's body, which is nil for [rest.None]. Pass
// nil for parameters or a body of that type.
func Call[Params, In, Out any](
	ctx context.Context, c *Client, e rest.Endpoint[Params, In, Out], params Params, in In, options ...Option,
) (*Out, error) {
	var out *Out
	if e.Out != nil {
		out = new(Out)
	}
	if err := c.Do(ctx, e.Operation, params, in, out, options...); err != nil {
		return nil, err
	}
	return out, nil
}

// Do is [Call] without the compiler's check of the types. params and in are the endpoint's Params and In, and
// out points to an Out, which receives the response's body if the operation has one.
//
// The compiler generates a generic function again for each endpoint, so the work is done here and not in Call.
func (c *Client) Do(ctx context.Context, op *rest.Operation, params, in, out any, options ...Option) error {
	k := newCall(op, params, in)
	if op.Out != nil {
		k.out = out
	}
	for _, apply := range options {
		apply(&k)
	}

	r, err := c.do(ctx, k)
	if err != nil {
		return err
	}

	if k.etag != nil {
		*k.etag = r.header.Get("ETag")
	}
	if k.created != nil {
		*k.created = r.status == http.StatusCreated
	}
	return nil
}

// Pages returns the pages of a list, from the one that params selects to the last, or to the first error.
// A page may be empty although more follow. An endpoint without page tokens has one page.
func Pages[Params, Out any](
	ctx context.Context, c *Client, e rest.Endpoint[Params, rest.None, Out], params Params,
) iter.Seq2[*Out, error] {
	return func(yield func(*Out, error) bool) {
		next := params
		for {
			page, err := Call(ctx, c, e, next, nil)
			if !yield(page, err) || page == nil || !selectNextPage(&next, page) {
				return
			}
		}
	}
}

// selectNextPage copies the NextPageToken of *page to the PageToken of *params. It reports false after the last page.
func selectNextPage(params, page any) bool {
	token := reflect.ValueOf(page).Elem().FieldByName("NextPageToken")
	timeline, isTimeline := page.(*rest.HuntTimeline) // its last page has a token too
	if !token.IsValid() || token.IsZero() || (isTimeline && !timeline.HasMore) {
		return false
	}
	reflect.ValueOf(params).Elem().FieldByName("PageToken").Set(token)
	return true
}

// Download writes the body of a response to w, such as an archive or a leaderboard in CSV. It retries only
// until the first byte has been written. After an error, w may have received a part of the body.
func Download[Params, Out any](
	ctx context.Context, c *Client, e rest.Endpoint[Params, rest.None, Out], params Params, w io.Writer,
) error {
	return c.download(ctx, e.Operation, params, w)
}

func (c *Client) download(ctx context.Context, op *rest.Operation, params any, w io.Writer) error {
	k := newCall(op, params, nil)
	k.download = &download{w: w, generated: true}
	_, err := c.do(ctx, k)
	return err
}

// Option changes one call.
type Option func(*call)

// WithKey replaces the generated idempotency key, unless key is empty. With a stored key, a program can
// repeat a request after it has restarted.
func WithKey(key string) Option { return func(k *call) { k.key = cmp.Or(key, k.key) } }

// IfMatch makes the call fail with PreconditionFailed unless etag is current.
func IfMatch(etag string) Option { return func(k *call) { k.ifMatch = etag } }

// Confirm applies a change even if it alters recorded results; see [ResultsChangeOf].
//
// After an edit of answers it means that the key has changed, so past verdicts stay.
func Confirm() Option { return func(k *call) { k.setFlag(rest.ConfirmParam) } }

// Revoke says that an edited key was wrong: past guesses are judged again, which gives solves and takes solves away.
// Only a repetition completes an interrupted correction, so a call with [IfMatch] is retried after an unknown outcome.
func Revoke() Option {
	return func(k *call) {
		k.setFlag(rest.RevokeParam)
		k.revokes = true
		if k.onRevoke != nil {
			k.onRevoke()
		}
	}
}

// setFlag sets a parameter of the query to true.
func (k *call) setFlag(name string) {
	separator := "?"
	if strings.Contains(k.path, "?") {
		separator = "&"
	}
	k.path += separator + name + "=true"
}

// takesSteps reports whether the node may work on k for longer than its timeout. An edit does so only to revoke.
func (k *call) takesSteps() bool {
	return k.op != nil && k.op.Stepwise && (!k.op.Revocable || strings.Contains(k.path, rest.RevokeParam+"=true"))
}

// SaveETag stores the ETag of a successful response, for IfMatch.
func SaveETag(etag *string) Option { return func(k *call) { k.etag = etag } }

// SaveCreated stores whether a successful call created its object, rather than an earlier request.
func SaveCreated(created *bool) Option { return func(k *call) { k.created = created } }

// call describes a request independently of the node it is sent to.
type call struct {
	op      *rest.Operation
	method  string
	path    string // escaped, with the query
	key     string // Idempotency-Key
	ifMatch string
	header  http.Header // further headers, which replace the client's own

	idempotent bool // it can be retried after an unknown outcome
	patient    bool // an attempt waits for all steps; see doWithRetries
	longPoll   bool // the node delays its response until something changes

	revokes  bool   // see Revoke
	onRevoke func() // is called by Revoke, unless it is nil

	body any               // encoded as JSON, or
	raw  []byte            // sent unchanged, or
	file *io.SectionReader // sent unchanged, as a transfer

	// These receive a successful response, unless they are nil.
	out      any
	download *download
	stream   func(*http.Response) // reads the body itself, without a limit on its size
	etag     *string
	created  *bool
}

// newCall describes a request to op. in is nil, or a value of the endpoint's In.
func newCall(op *rest.Operation, params, in any) call {
	k := newCallAt(op, rest.URL(op, params))
	switch in := in.(type) {
	case nil, rest.None:
	case rest.Document:
		k.raw = in
	case *io.SectionReader:
		k.file = in
	default:
		k.body = in
	}
	return k
}

// newCallAt describes a request to op without a body. path is escaped, and includes the query.
func newCallAt(op *rest.Operation, path string) call {
	k := call{op: op, method: op.Method, path: path, idempotent: op.Idempotent}
	if op.Keyed {
		k.key = rand.Text() // unguessable, because replaying the key can return a team's token
	}
	return k
}
