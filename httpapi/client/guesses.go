package client

import (
	"context"
	"net/http"
	"time"

	"cairn/fsm"
	"cairn/httpapi/rest"
)

// Guesses rejudges, lists and counts the guesses of all teams of a hunt.
type Guesses struct{ client *Client }

// Guesses returns the client's operations on the guesses of all teams.
func (c *Client) Guesses() Guesses { return Guesses{c} }

// Rejudge runs a rejudge to its end, starting at in.PageToken, and calls each after every step.
// If the hunt is edited in between, the error is an *fsm.Error of kind Conflict.
func (g Guesses) Rejudge(ctx context.Context, hunt fsm.HuntID, in rest.NewRejudge, each func(*rest.Rejudge)) error {
	for {
		var step *rest.Rejudge
		_, err := g.client.do(ctx, call{
			method: http.MethodPost, path: path("hunts", string(hunt), "rejudge"), body: in, safe: true, out: &step,
		})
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

// SubmissionFilter selects submissions. Zero fields select all.
type SubmissionFilter struct {
	Clue    fsm.ClueID
	Team    fsm.TeamID
	Verdict string
	Answer  string // a part of the answer, in any case
	Since   time.Time
}

// Submissions lists the submissions of all teams, newest first. A page may be short, or empty, and
// still have a NextPageToken.
func (g Guesses) Submissions(
	ctx context.Context, hunt fsm.HuntID, f SubmissionFilter, p Page,
) (out *rest.HuntSubmissions, err error) {
	q := p.query()
	for name, value := range map[string]string{
		"clue": string(f.Clue), "team": string(f.Team), "verdict": f.Verdict, "answer": f.Answer,
	} {
		if value != "" {
			q.Set(name, value)
		}
	}
	if !f.Since.IsZero() {
		q.Set("since", f.Since.UTC().Format(time.RFC3339Nano))
	}
	return out, g.client.get(ctx, path("hunts", string(hunt), "submissions"), q, &out)
}

// WrongAnswers lists the most common wrong answers of a clue, or of all clues if it is empty. The
// list has one page.
func (g Guesses) WrongAnswers(
	ctx context.Context, hunt fsm.HuntID, clue fsm.ClueID, p Page,
) (out *rest.WrongAnswers, err error) {
	q := p.query()
	if clue != "" {
		q.Set("clue", string(clue))
	}
	return out, g.client.get(ctx, path("hunts", string(hunt), "wrong_answers"), q, &out)
}
