package jepsen

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"cairn/fsm"
)

// Admin is the system under test as RunAdmin uses it, for hunts whose only team is AdminTeam. Client implements it, and
// so does a fake. As in Cluster, each call goes to one node and is not retried.
type Admin interface {
	Nodes() int
	// CreateHunt creates a hunt from a document. DeleteHunt deletes it with all its data.
	CreateHunt(ctx context.Context, node int, document []byte) error
	DeleteHunt(ctx context.Context, node int, hunt fsm.HuntID) error
	// SwitchHunt opens, pauses or closes a hunt.
	SwitchHunt(ctx context.Context, node int, hunt fsm.HuntID, state string) error
	// RegisterTeam creates the team, and RotateToken revokes its earlier tokens. Both return its
	// current token.
	RegisterTeam(ctx context.Context, node int, hunt fsm.HuntID, key string) (token string, err error)
	RotateToken(ctx context.Context, node int, hunt fsm.HuntID, key string) (token string, err error)
	// Disqualify disqualifies or reinstates the team.
	Disqualify(ctx context.Context, node int, hunt fsm.HuntID, on bool) error
	// SubmitAs submits an answer to AdminClue with a team's token.
	SubmitAs(ctx context.Context, node int, hunt fsm.HuntID, token, answer, key string) (Result, error)
	// StartAs starts the team's clock with its token, and returns the time of its start. Starts
	// returns the times of the starts in its timeline.
	StartAs(ctx context.Context, node int, hunt fsm.HuntID, token, key string) (fsm.Time, error)
	Starts(ctx context.Context, node int, hunt fsm.HuntID) ([]fsm.Time, error)
	// CountTeams returns the number of teams on a strong board.
	CountTeams(ctx context.Context, node int, hunt fsm.HuntID) (int, error)
	// CreateToken creates an organizer token for the hunt, RevokeToken revokes it, and ListTeams
	// uses it to read the hunt's teams.
	CreateToken(ctx context.Context, node int, hunt fsm.HuntID) (id, token string, err error)
	RevokeToken(ctx context.Context, node int, id string) error
	ListTeams(ctx context.Context, node int, hunt fsm.HuntID, token string) error
}

// The team and the clue of the hunts that RunAdmin creates.
const (
	AdminTeam fsm.TeamID = "crew"
	AdminClue fsm.ClueID = "only"
)

// lifecycle is the organizer's state for one pass through tasks.
type lifecycle struct {
	hunt           fsm.HuntID
	team, oldTeam  string     // the team's current and previous tokens
	tokenID, token string     // the organizer token
	starts         []fsm.Time // acknowledged to the team
}

// task is an organizer's action and the result that it must have under any fault. want lists the allowed results,
// separated by "|".
//
// An attempt with an unknown outcome may still take effect later. That is harmless if the task is repeatable, such as a
// guess with an idempotency key. Otherwise it can change the results of later tasks: for example, a delayed attempt
// to pause the hunt may arrive after the task that opens it again.
type task struct {
	what       string
	do         func(ctx context.Context, o Admin, node int, c *lifecycle) (got string, err error)
	want       string
	repeatable bool
}

// gone lists the valid responses to the token of a deleted hunt.
const gone = "unauthenticated|not_found"

// tasks is the lifecycle of a hunt. Each task starts after the previous task has returned, on a random node.
var tasks = []task{
	create,
	{"register", register, done, true},
	{"create a token", func(ctx context.Context, o Admin, node int, c *lifecycle) (_ string, err error) {
		c.tokenID, c.token, err = o.CreateToken(ctx, node, c.hunt)
		return done, err
	}, done, true},
	beforeStart,
	startTask("start"),
	submitTask("a wrong answer", "no", "1", "#1 incorrect"),
	switchTask("paused"),
	submitTask("an answer while paused", right, "2", "hunt_paused"),
	submitTask("a retry while paused", "no", "1", "#1 incorrect replayed"),
	switchTask("open"),
	startTask("again"),
	startedOnce,
	submitTask("the same answer after resuming", right, "2", "#2 correct"),
	countTask("1"),
	disqualify(true),
	submitTask("an answer of a disqualified team", "nonsense", "3", "forbidden"),
	countTask("0"),
	disqualify(false),
	countTask("1"),
	{"rotate the team's token", func(ctx context.Context, o Admin, node int, c *lifecycle) (string, error) {
		token, err := o.RotateToken(ctx, node, c.hunt, "renew")
		if err == nil {
			c.oldTeam = c.team
			c.team = token
		}
		return done, err
	}, done, true},
	{"the previous team token", func(ctx context.Context, o Admin, node int, c *lifecycle) (string, error) {
		return describe(o.SubmitAs(ctx, node, c.hunt, c.oldTeam, "no", "1"))
	}, "unauthenticated", true},
	submitTask("the new token", right, "2", "#2 correct replayed"),
	listTask("the organizer's token", done),
	// A retry that gets not_found does not prove that the revocation is complete. Until the first attempt
	// returns, a partitioned node may still accept the token. The task is therefore not repeatable.
	{"revoke the token", func(ctx context.Context, o Admin, node int, c *lifecycle) (string, error) {
		return done, o.RevokeToken(ctx, node, c.tokenID)
	}, done + "|not_found", false},
	listTask("a revoked token", "unauthenticated"),
	end,
	submitTask("an answer to a deleted hunt", "no", "1", gone),
	create,
	submitTask("an answer with a token of the hunt's previous incarnation", "no", "1", gone),
	{"register", register, done, true},
	startTask("start"),
	startedOnce,
	submitTask("the first answer of the new incarnation", right, "1", "#1 correct"),
	countTask("1"),
	end,
}

// done is the result of a task that returns no value.
const done = "done"

var (
	create = task{"create", func(ctx context.Context, o Admin, node int, c *lifecycle) (string, error) {
		return done, o.CreateHunt(ctx, node, smallHunt(c.hunt))
	}, done, false}
	end = task{"delete", func(ctx context.Context, o Admin, node int, c *lifecycle) (string, error) {
		return done, o.DeleteHunt(ctx, node, c.hunt)
	}, done + "|not_found", false} // an attempt with an unknown outcome may have deleted it
)

func register(ctx context.Context, o Admin, node int, c *lifecycle) (_ string, err error) {
	c.starts = nil
	c.team, err = o.RegisterTeam(ctx, node, c.hunt, "register")
	return done, err
}

func submitTask(what, answer, key, want string) task {
	return task{what, func(ctx context.Context, o Admin, node int, c *lifecycle) (string, error) {
		return describe(o.SubmitAs(ctx, node, c.hunt, c.team, answer, key))
	}, want, true}
}

// describe formats a submission's result for comparison with task.want.
func describe(r Result, err error) (string, error) {
	text := fmt.Sprintf("#%d %s", r.Number, r.Verdict)
	if r.Replayed {
		text += replayed
	}
	return text, err
}

const replayed = " replayed"

func switchTask(state string) task {
	return task{"switch to " + state, func(ctx context.Context, o Admin, node int, c *lifecycle) (string, error) {
		return done, o.SwitchHunt(ctx, node, c.hunt, state)
	}, done, false}
}

func disqualify(on bool) task {
	return task{
		fmt.Sprint("disqualify ", on), func(ctx context.Context, o Admin, node int, c *lifecycle) (string, error) {
			return done, o.Disqualify(ctx, node, c.hunt, on)
		}, done, false,
	}
}

func countTask(want string) task {
	return task{"the board", func(ctx context.Context, o Admin, node int, c *lifecycle) (string, error) {
		n, err := o.CountTeams(ctx, node, c.hunt)
		return fmt.Sprint(n), err
	}, want, true}
}

func listTask(what, want string) task {
	return task{what, func(ctx context.Context, o Admin, node int, c *lifecycle) (string, error) {
		return done, o.ListTeams(ctx, node, c.hunt, c.token)
	}, want, true}
}

func smallHunt(id fsm.HuntID) []byte {
	doc, err := json.Marshal(map[string]any{
		"id":       id,
		"title":    "Small",
		"attempts": map[string]any{"cooldown": "none"},
		"clock":    map[string]any{"start": "team"},
		"clues":    []any{map[string]any{"id": AdminClue, "title": "A clue", "points": 5, "answers": []string{right}}},
	})
	if err != nil {
		panic(err) // unreachable for maps and strings
	}
	return doc
}

// RunAdmin takes one small hunt after another through its lifecycle until the workload ends. Each
// task's result is checked immediately and recorded as an AdminTask.
func (w Workload) RunAdmin(ctx context.Context, o Admin, log *Log) {
	ctx, cancel := context.WithTimeout(ctx, w.Duration())
	defer cancel()
	c := newWorker(w, nil, nil, log, w.Clients+w.Editors+2)
	for n := 0; ctx.Err() == nil; n++ {
		c.runLifecycle(ctx, o, fsm.HuntID(fmt.Sprintf("small-%d", n)))
	}
}

// runLifecycle runs the tasks until a task has an unexpected result. That result is a finding, unless an earlier task
// that is not repeatable had an attempt with an unknown outcome.
func (c *worker) runLifecycle(ctx context.Context, o Admin, hunt fsm.HuntID) {
	state := &lifecycle{hunt: hunt}
	uncertain := false // an earlier attempt may still take effect
	for i := range tasks {
		t := &tasks[i]
		op := Op{Kind: AdminTask, Text: string(hunt) + ": " + t.what, Call: c.log.Now(), Client: c.id}
		got, unknown := c.retry(ctx, o, t, state, &op)
		if got == "" {
			return
		}

		uncertain = uncertain || (unknown && !t.repeatable)
		wanted := slices.Contains(strings.Split(t.want, "|"), got) ||
			got == t.want+replayed // an earlier attempt was applied, possibly a node's internal retry
		switch {
		case wanted:
			op.Outcome = OK
		case uncertain:
			op.Outcome = Unknown
		default:
			op.Outcome = Unexpected
		}

		op.Return = c.log.Now()
		op.Code = got
		c.log.Add(op)

		// The remaining tasks assume this task's effect, so the hunt is abandoned.
		if !wanted {
			return
		}
	}
}

// retry repeats a task on random nodes until it has a definite result, and returns "" if ctx ends
// first. unknown reports whether any attempt had an unknown outcome.
func (c *worker) retry(ctx context.Context, o Admin, t *task, state *lifecycle, op *Op) (got string, unknown bool) {
	for c.wait(ctx, c.Pause) {
		op.Node = c.rng.IntN(o.Nodes())
		call, cancel := context.WithTimeout(context.Background(), c.Timeout)
		got, err := t.do(call, o, op.Node, state)
		cancel()

		switch outcome, code := OutcomeOf(err); outcome {
		case OK:
			return got, unknown
		case Unknown:
			unknown = true
		case Rejected, Unexpected:
			return code, unknown
		}
	}
	return "", unknown
}
