package httpapi

import (
	"errors"
	"net/http"
	"sync"
	"time"

	"cairn/cluster/hunt/input"
	"cairn/cluster/hunt/play"
	"cairn/fsm/game/view"
	"cairn/httpapi/rest"
)

// submissionBuffers holds buffers for encoding the results of submissions.
var submissionBuffers = sync.Pool{New: func() any { return new([]byte) }}

func (a *api) postSubmission(c *call) error {
	key, err := c.idempotencyKey()
	if err != nil {
		return err
	}
	var in rest.NewSubmission
	err = c.withBody(func(b []byte) (err error) {
		in, err = decodeSubmission(b)
		return err
	})
	if err != nil {
		return err
	}
	begin := time.Now() // excludes the upload of the body
	s, err := c.game.Play.Submit(c.ctx, c.session, key, play.Guess{
		Clue: in.Clue, Answer: in.Answer, Position: (*play.Position)(in.Position), Media: in.Media, Player: in.Player,
		ClaimedAt: in.ClaimedAt, NoFinish: in.NoFinish,
	})
	if _, malformed := errors.AsType[*input.FieldError](err); !malformed {
		a.metrics.submitted(c, s, err, time.Since(begin))
		c.counted = true
	}
	if err != nil {
		return err
	}
	out := restSubmission(s)
	buf := submissionBuffers.Get().(*[]byte)
	defer submissionBuffers.Put(buf)
	*buf = append(rest.AppendSubmission((*buf)[:0], &out), '\n')
	return c.writeBody(http.StatusOK, *buf)
}

func (a *api) getSubmissions(c *call) error {
	p, cons, err := pagedReadOf(c.r.URL.Query())
	if err != nil {
		return err
	}
	l := listing{route: c.route.Path, hunt: c.session.Ref(), filter: string(c.team)}
	below, err := l.numberPosition(p.token)
	if err != nil {
		return err
	}
	rows, err := c.game.Play.Submissions(c.ctx, c.session, below, p.size, cons)
	if err != nil {
		return err
	}
	out := rest.Submissions{Submissions: convert(rows, restRecorded)}
	if n := len(rows); n > 0 && rows[n-1].Number > 1 { // numbers have no gaps
		out.NextPageToken = l.numberToken(rows[n-1].Number)
	}
	return c.writeRead(cons, &out)
}

// restRecorded is restSubmission plus what the team sent.
func restRecorded(row *view.Submission) rest.Submission {
	s := restSubmission(row)
	s.Answer = row.Answer
	s.Player = row.Player
	s.Position = restPosition(row.Position)
	s.Media = row.Media
	return s
}
