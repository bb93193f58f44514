package httpapi

import (
	"cmp"
	"context"
	"encoding/json"
	"strconv"
	"strings"
	"time"

	"cairn/cluster/game"
	"cairn/fsm"
	fsmgame "cairn/fsm/game"
	"cairn/httpapi/rest"
)

// batchSubmissions imports a stream of submissions.
func (a *api) batchSubmissions(c *call) error {
	im, err := c.session.Play().Import(c.ctx)
	// The client of a streamed batch retries lines on the same stream. A replay
	// instead makes many short requests, and should not pay for this check on each.
	if err == nil && streamed(c.r) {
		err = im.CheckCurrent()
	}
	if err != nil {
		return err
	}
	return a.stream(c, func(_ int, line []byte, err error) task {
		t := &submissionTask{metrics: a.metrics, call: c, im: im, err: err}
		if err == nil {
			t.parse(line)
		}
		return t
	})
}

// submissionTask is one line of submissions:batch.
type submissionTask struct {
	metrics *metrics
	call    *call
	im      *game.Import
	in      game.ImportedSubmission
	out     *fsmgame.Submission
	err     error
}

// maxEchoedKey is how many bytes of an invalid line's key are echoed in its result.
const maxEchoedKey = 256

func (t *submissionTask) parse(line []byte) {
	in, err := decodeBatchLine(line)
	t.in = game.ImportedSubmission{Key: in.Key, Team: in.Team, At: in.At, Guess: game.Guess{
		Clue: in.Clue, Answer: in.Answer, Position: (*game.Position)(in.Position), Media: in.Media,
	}}
	if t.err = cmp.Or(err, checkKey("key", in.Key), t.in.Validate()); t.err != nil {
		// Release the line's text, which may be long, while its result waits in the queue.
		t.in = game.ImportedSubmission{Key: strings.Clone(in.Key[:min(len(in.Key), maxEchoedKey)])}
	}
}

func (t *submissionTask) chain() (fsm.TeamID, bool) { return t.in.Team, t.err == nil }

func (t *submissionTask) fail(err error) {
	t.err = err
	t.im.Record(&t.in, err)
}

func (t *submissionTask) run(ctx context.Context) {
	begin := time.Now()
	t.out, t.err = t.im.Submit(ctx, &t.in)
	t.metrics.submitted(t.call, t.out, t.err, time.Since(begin))
}

func (t *submissionTask) append(b []byte) []byte {
	if t.err != nil {
		return appendJSON(b, rest.BatchError{Key: t.in.Key, Error: *t.call.problem(t.err)})
	}
	out := restSubmission(t.out)
	return rest.AppendSubmission(b, &out)
}

// batchTeams imports a stream of teams.
func (a *api) batchTeams(c *call) error {
	key, err := c.idempotencyKey()
	if err != nil {
		return err
	}
	im, err := c.session.Play().Import(c.ctx)
	if err != nil {
		return err
	}
	return a.stream(c, func(number int, line []byte, err error) task {
		t := &teamTask{call: c, im: im, err: err}
		if err == nil {
			t.err = t.parse(line, key, number)
		}
		return t
	})
}

// teamTask is one line of teams:batch.
type teamTask struct {
	call *call
	im   *game.Import
	in   game.ImportedTeam
	out  *game.TeamWithToken
	err  error
}

func (t *teamTask) parse(line []byte, key string, number int) error {
	var in rest.NewTeam
	if err := decodeStrict(line, &in); err != nil {
		return err
	}
	in.Position = cmp.Or(in.Position, uint32(number))
	team, err := newTeam(&in)
	if err == nil {
		t.in, err = t.im.PrepareTeam(context.WithoutCancel(t.call.ctx), team, key+"#"+strconv.Itoa(number))
	}
	return err
}

func (t *teamTask) chain() (team fsm.TeamID, run bool) {
	if t.err != nil {
		return "", false
	}
	return t.in.ID(), true
}

func (t *teamTask) fail(err error) { t.err = err }

func (t *teamTask) run(ctx context.Context) { t.out, t.err = t.im.CreateTeam(ctx, t.in) }

func (t *teamTask) append(b []byte) []byte {
	if t.err != nil {
		return appendJSON(b, rest.TeamLine{Error: t.call.problem(t.err)})
	}
	status := "exists"
	if t.out.New {
		status = "created"
	}
	return appendJSON(b, rest.TeamLine{Team: new(restTeam(t.out.Team)), Token: t.out.Token, Status: status})
}

func appendJSON(b []byte, v any) []byte {
	out, err := json.Marshal(v)
	if err != nil {
		panic(err) // the types of package rest always encode
	}
	return append(b, out...)
}
