package client

import (
	"context"
	"io"
	"net/http"
	"net/url"
	"strconv"

	"cairn/fsm"
	"cairn/httpapi/rest"
)

// Data deletes, erases, exports and imports the data of hunts.
type Data struct{ client *Client }

// Data returns the client's operations on a hunt's data as a whole.
func (c *Client) Data() Data { return Data{c} }

// DeleteTeam deletes a team with its events and photos. If the idempotency key is empty, one is generated.
func (d Data) DeleteTeam(ctx context.Context, hunt fsm.HuntID, team fsm.TeamID, key string) error {
	_, err := d.client.do(ctx, call{
		method: http.MethodDelete, path: path("hunts", string(hunt), "teams", string(team)),
		key: orNewKey(key), safe: true,
	})
	return err
}

// ResetTeam deletes a team's play and photos. If the idempotency key is empty, one is generated.
func (d Data) ResetTeam(ctx context.Context, hunt fsm.HuntID, team fsm.TeamID, key string) (out *rest.Team, err error) {
	_, err = d.client.do(ctx, call{
		method: http.MethodPost, path: path("hunts", string(hunt), "teams", string(team), "reset"), key: orNewKey(key),
		safe: true, out: &out,
	})
	return out, err
}

// Erase erases personal data of teams, and returns the totals. It passes the totals so
// far to progress after each request.
func (d Data) Erase(
	ctx context.Context, hunt fsm.HuntID, in rest.NewErasure, progress func(*rest.Erasure),
) (*rest.Erasure, error) {
	total := &rest.Erasure{}
	for !total.Done {
		var step rest.Erasure
		_, err := d.client.do(ctx, call{
			method: http.MethodPost, path: path("hunts", string(hunt), "erase"), body: in, safe: true, out: &step,
		})
		if err != nil {
			return total, err
		}
		total.Teams = total.Teams + step.Teams
		total.Submissions = total.Submissions + step.Submissions
		total.Photos = total.Photos + step.Photos
		total.Delayed = total.Delayed || step.Delayed
		total.Done = step.Done
		in.PageToken = step.NextPageToken
		progress(total)
	}
	return total, nil
}

// Retention returns when the personal data of a hunt's teams expires.
func (d Data) Retention(ctx context.Context, hunt fsm.HuntID) (*rest.Retention, error) {
	out := &rest.Retention{}
	_, err := d.client.do(ctx, call{
		method: http.MethodGet, path: path("hunts", string(hunt), "retention"), safe: true, out: out,
	})
	return out, err
}

// Export writes a hunt's archive to w. After an error, w may have received a part of it.
func (d Data) Export(ctx context.Context, hunt fsm.HuntID, results bool, w io.Writer) error {
	_, err := d.client.do(ctx, call{
		method: http.MethodGet, path: path("hunts", string(hunt), "export"),
		query: url.Values{"results": {strconv.FormatBool(results)}},
		safe:  true, download: &download{w: w, generated: true},
	})
	return err
}

// ImportArchive creates the hunt of an archive, under id unless that is empty. Repeating it completes
// an interrupted call.
func (d Data) ImportArchive(
	ctx context.Context, archive *io.SectionReader, id fsm.HuntID, results bool,
) (out *rest.ArchiveImport, err error) {
	q := url.Values{"results": {strconv.FormatBool(results)}}
	if id != "" {
		q.Set("id", string(id))
	}
	_, err = d.client.do(ctx, call{
		method: http.MethodPost, path: path("archives"), query: q, file: archive, safe: true, out: &out,
	})
	return out, err
}

// ImportResults adds the results of an archive to a hunt. Repeating it completes an interrupted call.
func (d Data) ImportResults(
	ctx context.Context, hunt fsm.HuntID, archive *io.SectionReader,
) (out *rest.ArchiveImport, err error) {
	_, err = d.client.do(ctx, call{
		method: http.MethodPost, path: path("hunts", string(hunt), "results"), file: archive, safe: true, out: &out,
	})
	return out, err
}

// WriteLeaderboard writes a whole leaderboard to w in a format: csv or ctftime.
func (s Standings) WriteLeaderboard(
	ctx context.Context, hunt fsm.HuntID, b Board, cons Consistency, format string, w io.Writer,
) error {
	_, err := s.client.do(ctx, call{
		method: http.MethodGet, path: path("hunts", string(hunt), "leaderboard"),
		query: b.in(cons.in(url.Values{"format": {format}})),
		safe:  true, download: &download{w: w, generated: true},
	})
	return err
}
