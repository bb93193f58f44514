package httpapi

import (
	"cmp"
	"context"
	"encoding/json"
	"strconv"
	"strings"
	"sync"
	"time"

	"cairn/cluster/admission"
	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/httpapi/rest"
)

// batchSubmissions judges the lines of a stream, each team's in their order.
func (a *api) batchSubmissions(c *call) error {
	open := &unsettled{keys: map[fsm.TeamID]string{}}
	// A replay makes many short requests, so the controller is asked whether this node's copy
	// of the hunt is outdated only once a line is NotFound. A streamed batch asks first: its
	// client may send a line again on the same stream, where it could never succeed.
	outdated := sync.OnceValue(func() error {
		err := a.lookAgain(context.WithoutCancel(c.ctx), c.hunt, fsm.Errorf(fsm.NotFound, "there is no hunt %q", c.hunt.ID))
		if fsm.KindOf(err) == fsm.NotFound {
			return nil
		}
		return err
	})
	if streamed(c.r) && outdated() != nil {
		return outdated()
	}
	return a.stream(c, func(_ int, line []byte, err error) task {
		t := &submissionTask{api: a, call: c, open: open, outdated: outdated, err: err}
		if err == nil {
			t.parse(c.hunt, line)
		}
		return t
	})
}

// unsettled are the lines of a stream that got no definite result, one a team. What an import
// has behind one waits until that was sent again: a team's time never runs back, so it could
// not be judged in its place any more.
type unsettled struct {
	mu   sync.Mutex
	keys map[fsm.TeamID]string
}

// blocks returns the key of the line that another one has to wait for; empty: none.
func (u *unsettled) blocks(in *Submission) string {
	u.mu.Lock()
	defer u.mu.Unlock()
	if key := u.keys[in.Team]; in.At != 0 && key != in.Key {
		return key
	}
	return ""
}

// note keeps what came of a line.
func (u *unsettled) note(in *Submission, err error) {
	u.mu.Lock()
	defer u.mu.Unlock()
	switch {
	case err != nil && sentAgain(fsm.KindOf(err)):
		if u.keys[in.Team] == "" {
			u.keys[in.Team] = in.Key
		}
	case u.keys[in.Team] == in.Key:
		delete(u.keys, in.Team)
	}
}

// sentAgain reports whether a line that failed so is to be sent again.
func sentAgain(k fsm.Kind) bool {
	switch k {
	case fsm.Overloaded, fsm.Unavailable, fsm.OutcomeUnknown:
		return true
	}
	return false
}

// submissionTask is one line of submissions:batch.
type submissionTask struct {
	api  *api
	call *call
	open *unsettled
	in   Submission
	out  *game.Submission
	err  error
	// outdated returns Unavailable if the request is bound to a hunt that was deleted and created again.
	outdated func() error
}

func (t *submissionTask) parse(h HuntRef, line []byte) {
	in, err := decodeBatchLine(line)
	t.in = Submission{Hunt: h, Team: in.Team, Clue: in.Clue, Answer: in.Answer, Key: in.Key, Class: admission.Bulk}
	if in.At != nil {
		t.in.At = *in.At
	}
	switch t.err = err; {
	case err != nil:
	case in.At != nil && *in.At <= 0: // 0 would be now
		t.err = invalid("at", "must be after 1970-01-01T00:00:00Z")
	default:
		t.err = t.check()
	}
	if t.err != nil { // a line may be long, and its answer waits for those of others
		t.in = Submission{Key: strings.Clone(in.Key[:min(len(in.Key), maxToldKey)])}
	}
}

// maxToldKey is how many bytes of a refused line's key are told: those of one that is too long
// say which it was.
const maxToldKey = 256

func (t *submissionTask) check() error {
	if err := checkKey("key", t.in.Key); err != nil {
		return err
	}
	if !fsm.ValidID(string(t.in.Team)) {
		return invalid("team", "must be the id of a team")
	}
	return checkSubmission(t.in.Clue, t.in.Answer)
}

func (t *submissionTask) chain() (fsm.TeamID, bool) { return t.in.Team, t.err == nil }

func (t *submissionTask) fail(err error) {
	t.err = err
	t.open.note(&t.in, err)
}

func (t *submissionTask) run(ctx context.Context) {
	if key := t.open.blocks(&t.in); key != "" {
		t.err = fsm.Errorf(fsm.Unavailable, "the team's line with the key %s has no result yet: send that one again, and then this; nothing was done", key)
		return
	}
	begin := time.Now()
	t.out, t.err = t.api.Cluster.Submit(ctx, t.in)
	if t.err != nil && fsm.KindOf(t.err) == fsm.NotFound {
		t.err = cmp.Or(t.outdated(), t.err)
	}
	t.open.note(&t.in, t.err)
	t.api.metrics.submitted(t.call, t.out, t.err, time.Since(begin))
}

func (t *submissionTask) append(b []byte) []byte {
	if t.err != nil {
		return appendJSON(b, rest.BatchError{Key: t.in.Key, Error: *t.call.problem(t.err)})
	}
	out := restSubmission(t.out)
	return rest.AppendSubmission(b, &out)
}

// batchTeams registers the lines of a stream. An import does not know the keys
// of an earlier one, so a team's key is made from its id: importing a team again
// answers with the team and the token that it has now.
func (a *api) batchTeams(c *call) error {
	key, err := c.idempotencyKey()
	if err != nil {
		return err
	}
	return a.stream(c, func(number int, line []byte, err error) task {
		t := &teamTask{api: a, call: c, err: err}
		if err == nil {
			t.parse(c.hunt, line, key+"#"+strconv.Itoa(number))
		}
		return t
	})
}

// teamTask is one line of teams:batch.
type teamTask struct {
	api     *api
	call    *call
	hunt    HuntRef
	cmd     *game.CreateTeam
	out     *rest.TeamCreated
	created bool
	err     error
}

// parse reads a line; key stands for the id of a team that has none.
func (t *teamTask) parse(h HuntRef, line []byte, key string) {
	var in rest.NewTeam
	if t.err = decodeStrict(line, &in); t.err != nil {
		return
	}
	if in.ID != "" {
		key = string(in.ID)
	}
	t.hunt = h
	if t.cmd, t.err = newTeam(byImport, &in); t.err == nil {
		t.err = t.api.identify(context.WithoutCancel(t.call.ctx), t.cmd, h, byImport, key)
	}
}

func (t *teamTask) chain() (team fsm.TeamID, run bool) {
	if t.err != nil {
		return "", false
	}
	return t.cmd.Team, true
}

func (t *teamTask) fail(err error) { t.err = err }

func (t *teamTask) run(ctx context.Context) {
	t.out, t.created, t.err = t.api.createTeam(ctx, t.hunt, t.cmd)
	if t.err == nil && !t.created {
		t.err = t.renewToken(ctx)
	}
}

// renewToken puts the team's present token in place of its first, which creating a team again
// answers with: that may be void, and an import is what an organizer sends tokens out from.
func (t *teamTask) renewToken(ctx context.Context) error {
	now, _, err := t.api.Cluster.Team(ctx, t.hunt, t.cmd.Team, Default)
	if err == nil {
		t.out, err = t.api.withToken(t.hunt, now)
	}
	return err
}

func (t *teamTask) append(b []byte) []byte {
	if t.err != nil {
		return appendJSON(b, rest.TeamLine{Error: t.call.problem(t.err)})
	}
	status := "exists"
	if t.created {
		status = "created"
	}
	return appendJSON(b, rest.TeamLine{Team: &t.out.Team, Token: t.out.Token, Status: status})
}

func appendJSON(b []byte, v any) []byte {
	out, err := json.Marshal(v)
	if err != nil {
		panic(err) // the types of package rest always encode
	}
	return append(b, out...)
}
