package httpapi

import (
	"cmp"
	"context"
	"encoding/json"
	"strconv"
	"strings"
	"time"

	"cairn/cluster/hunt/play"
	"cairn/cluster/hunt/teams"
	"cairn/fsm"
	"cairn/httpapi/rest"
)

// batchSubmissions imports a stream of submissions.
func (a *api) batchSubmissions(c *call) error {
	im, err := c.game.Play.Import(c.ctx, c.session)
	// The client of a streamed batch retries lines on the same stream. A replay
	// instead makes many short requests, and should not pay for this check on each.
	if err == nil && streamed(c.r) {
		err = im.CheckCurrent()
	}
	if err != nil {
		return err
	}
	return serveStream(a, c, submissionLines{a.metrics, c, im})
}

// submissionLines is the lineHandler of submissions:batch.
type submissionLines struct {
	metrics *metrics
	call    *call
	im      *play.Import
}

// maxEchoedKey is how many bytes of an invalid line's key are echoed in its result.
const maxEchoedKey = 256

func (submissionLines) parse(_ int, text []byte, err error) (*play.ImportedSubmission, fsm.TeamID) {
	if err != nil {
		return &play.ImportedSubmission{Err: err}, ""
	}
	in, err := decodeBatchLine(text)
	l := &play.ImportedSubmission{Key: in.Key, Team: in.Team, At: in.At, Guess: play.Guess{
		Clue: in.Clue, Answer: in.Answer, Position: (*play.Position)(in.Position), Media: in.Media,
	}}
	if err := cmp.Or(err, checkKey("key", in.Key), l.Validate()); err != nil {
		// Release the line's text, which may be long, while its result waits in the window.
		*l = play.ImportedSubmission{Key: strings.Clone(in.Key[:min(len(in.Key), maxEchoedKey)]), Err: err}
	}
	return l, l.Team
}

func (h submissionLines) run(ctx context.Context, lines []*play.ImportedSubmission) int {
	begin := time.Now()
	done := h.im.Submit(ctx, lines)
	took := time.Since(begin)
	for _, l := range lines[:done] {
		h.metrics.submitted(h.call, l.Result, l.Err, took)
	}
	return done
}

func (h submissionLines) fail(lines []*play.ImportedSubmission, err error) { h.im.Fail(lines, err) }

func (h submissionLines) append(b []byte, l *play.ImportedSubmission) []byte {
	if l.Err != nil {
		return appendJSON(b, rest.BatchError{Key: l.Key, Error: *h.call.problem(l.Err)})
	}
	out := restSubmission(l.Result)
	return rest.AppendSubmission(b, &out)
}

// batchTeams imports a stream of teams.
func (a *api) batchTeams(c *call) error {
	key, err := c.idempotencyKey()
	if err != nil {
		return err
	}
	im, err := c.game.Teams.Import(c.session)
	if err != nil {
		return err
	}
	return serveStream(a, c, teamLines{c, im, key})
}

// teamLines is the lineHandler of teams:batch.
type teamLines struct {
	call *call
	im   *teams.Import
	key  string // of the request
}

func (h teamLines) parse(number int, text []byte, err error) (*teams.ImportedTeam, fsm.TeamID) {
	var l *teams.ImportedTeam
	if err == nil {
		l, err = h.prepare(number, text)
	}
	if err != nil {
		return &teams.ImportedTeam{Err: err}, ""
	}
	return l, l.ID()
}

func (h teamLines) prepare(number int, text []byte) (*teams.ImportedTeam, error) {
	in, err := decodeTeamLine(text)
	if err != nil {
		return nil, err
	}
	in.Position = cmp.Or(in.Position, uint32(number))
	team, err := newTeam(&in)
	if err != nil {
		return nil, err
	}
	return h.im.PrepareTeam(context.WithoutCancel(h.call.ctx), team, h.key+"#"+strconv.Itoa(number))
}

func (h teamLines) run(ctx context.Context, lines []*teams.ImportedTeam) int {
	h.im.CreateTeams(ctx, lines)
	return len(lines)
}

func (teamLines) fail(lines []*teams.ImportedTeam, err error) {
	for _, l := range lines {
		l.Err = err
	}
}

func (h teamLines) append(b []byte, l *teams.ImportedTeam) []byte {
	if l.Err != nil {
		return appendJSON(b, rest.TeamLine{Error: h.call.problem(l.Err)})
	}
	status := "exists"
	if l.Result.New {
		status = "created"
	}
	return appendJSON(b, rest.TeamLine{Team: new(restTeam(l.Result.Team)), Token: l.Result.Token, Status: status})
}

func appendJSON(b []byte, v any) []byte {
	out, err := json.Marshal(v)
	if err != nil {
		panic(err) // the types of package rest always encode
	}
	return append(b, out...)
}
