package simtest

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"cairn/fsm"
)

// Office is what an organizer asks of a cluster that has a hunt with one team, Crew: one
// node, once, as in Cluster.
type Admin interface {
	Nodes() int
	// CreateHunt makes a hunt of a document, DeleteHunt ends it with all that is in it.
	CreateHunt(ctx context.Context, node int, document []byte) error
	DeleteHunt(ctx context.Context, node int, hunt fsm.HuntID) error
	// SwitchHunt opens or pauses it.
	SwitchHunt(ctx context.Context, node int, hunt fsm.HuntID, state string) error
	// Enrol creates the team and Renew makes its older tokens void; both return its token.
	RegisterTeam(ctx context.Context, node int, hunt fsm.HuntID, key string) (token string, err error)
	RotateToken(ctx context.Context, node int, hunt fsm.HuntID, key string) (token string, err error)
	// Disqualify does so, or forgives.
	Disqualify(ctx context.Context, node int, hunt fsm.HuntID, on bool) error
	// Say submits an answer to the hunt's clue with a team's token.
	SubmitAs(ctx context.Context, node int, hunt fsm.HuntID, token, answer, key string) (Result, error)
	// Listed is how many teams a strong board has.
	CountTeams(ctx context.Context, node int, hunt fsm.HuntID) (int, error)
	// Hire makes an organizer's token for the hunt, Dismiss revokes it, and Inspect reads the
	// hunt's teams with it.
	CreateToken(ctx context.Context, node int, hunt fsm.HuntID) (id, token string, err error)
	RevokeToken(ctx context.Context, node int, id string) error
	ListTeams(ctx context.Context, node int, hunt fsm.HuntID, token string) error
}

// Crew is the team of an organizer's hunt, and Only its clue.
const (
	AdminTeam fsm.TeamID = "crew"
	AdminClue fsm.ClueID = "only"
)

// career is one hunt from its creation to its second end, with what its organizer holds.
type career struct {
	hunt         fsm.HuntID
	team, void   string // tokens: the newest, and the one before
	staff, badge string // the organizer's token, by id and text
}

// task is something that an organizer does, and what must come of it, whatever befalls nodes:
// answers by "|". A task that is not repeatable may take effect again later if nobody could tell
// whether it had.
type task struct {
	what       string
	do         func(ctx context.Context, o Admin, node int, c *career) (got string, err error)
	want       string
	repeatable bool
}

const gone = "unauthenticated|not_found"

// tasks are a hunt's life: each comes after the one before was answered, through any node.
var tasks = []task{
	create,
	{"enrol", enrol, done, true},
	{"hire", func(ctx context.Context, o Admin, node int, c *career) (_ string, err error) {
		c.staff, c.badge, err = o.CreateToken(ctx, node, c.hunt)
		return done, err
	}, done, true},
	say("a wrong answer", "no", "1", "#1 incorrect"),
	turn("paused"),
	say("an answer in the pause", right, "2", "hunt_paused"),
	say("an old answer in the pause", "no", "1", "#1 incorrect again"),
	turn("open"),
	say("the same answer after the pause", right, "2", "#2 correct"),
	listed("1"),
	disqualify(true),
	say("an answer of a disqualified team", "nonsense", "3", "forbidden"),
	listed("0"),
	disqualify(false),
	listed("1"),
	{"renew the team's token", func(ctx context.Context, o Admin, node int, c *career) (string, error) {
		token, err := o.RotateToken(ctx, node, c.hunt, "renew")
		if err == nil {
			c.void, c.team = c.team, token
		}
		return done, err
	}, done, true},
	{"a void token", func(ctx context.Context, o Admin, node int, c *career) (string, error) {
		return told(o.SubmitAs(ctx, node, c.hunt, c.void, "no", "1"))
	}, "unauthenticated", true},
	say("the new token", right, "2", "#2 correct again"),
	inspect("the organizer's token", done),
	{"dismiss", func(ctx context.Context, o Admin, node int, c *career) (string, error) {
		return done, o.RevokeToken(ctx, node, c.staff)
	}, done + "|not_found", false}, // until the first try is answered a node that is cut off may honor it
	inspect("a revoked token", "unauthenticated"),
	end,
	say("an answer to a hunt that is no more", "no", "1", gone),
	create,
	say("an answer with a token of the hunt's first life", "no", "1", gone),
	{"enrol", enrol, done, true},
	say("the first answer of its second life", right, "1", "#1 correct"),
	listed("1"),
	end,
}

// done is what came of a task that tells nothing.
const done = "done"

var (
	create = task{"create", func(ctx context.Context, o Admin, node int, c *career) (string, error) {
		return done, o.CreateHunt(ctx, node, smallHunt(c.hunt))
	}, done, false}
	end = task{"delete", func(ctx context.Context, o Admin, node int, c *career) (string, error) {
		return done, o.DeleteHunt(ctx, node, c.hunt)
	}, done + "|not_found", false} // it may be deleted, and nobody heard of it
)

func enrol(ctx context.Context, o Admin, node int, c *career) (_ string, err error) {
	c.team, err = o.RegisterTeam(ctx, node, c.hunt, "enrol")
	return done, err
}

func say(what, answer, key, want string) task {
	return task{what, func(ctx context.Context, o Admin, node int, c *career) (string, error) {
		return told(o.SubmitAs(ctx, node, c.hunt, c.team, answer, key))
	}, want, true}
}

// told is an answer as tasks want it.
func told(r Result, err error) (string, error) {
	text := fmt.Sprintf("#%d %s", r.Number, r.Verdict)
	if r.Replayed {
		text += again
	}
	return text, err
}

const again = " again"

func turn(state string) task {
	return task{"turn to " + state, func(ctx context.Context, o Admin, node int, c *career) (string, error) {
		return done, o.SwitchHunt(ctx, node, c.hunt, state)
	}, done, false}
}

func disqualify(on bool) task {
	return task{fmt.Sprint("disqualify ", on), func(ctx context.Context, o Admin, node int, c *career) (string, error) {
		return done, o.Disqualify(ctx, node, c.hunt, on)
	}, done, false}
}

func listed(want string) task {
	return task{"the board", func(ctx context.Context, o Admin, node int, c *career) (string, error) {
		n, err := o.CountTeams(ctx, node, c.hunt)
		return fmt.Sprint(n), err
	}, want, true}
}

func inspect(what, want string) task {
	return task{what, func(ctx context.Context, o Admin, node int, c *career) (string, error) {
		return done, o.ListTeams(ctx, node, c.hunt, c.badge)
	}, want, true}
}

func smallHunt(id fsm.HuntID) []byte {
	doc, err := json.Marshal(map[string]any{"id": id, "title": "Small", "clues": []any{
		map[string]any{"id": AdminClue, "title": "A clue", "points": 5, "answers": []string{right}},
	}})
	if err != nil {
		panic(err) // of plain maps and texts
	}
	return doc
}

// Organise runs one small hunt after another through its whole life until the workload's time
// is over. What came of each task is judged at once and written down, as an Errand.
func (w Workload) RunAdmin(ctx context.Context, o Admin, log *Log) {
	ctx, cancel := context.WithTimeout(ctx, w.Duration())
	defer cancel()
	c := newClient(w, nil, nil, log, w.Clients+w.Editors+2)
	for n := 0; ctx.Err() == nil; n++ {
		c.career(ctx, o, fsm.HuntID(fmt.Sprintf("small-%d", n)))
	}
}

// career does all tasks, until one has come to something else than it must. If that may be of a
// repetition which nobody heard of it is no finding: another hunt begins.
func (c *client) career(ctx context.Context, o Admin, hunt fsm.HuntID) {
	mine := &career{hunt: hunt}
	doubt := false
	for i := range tasks {
		t := &tasks[i]
		op := Op{Kind: AdminTask, Text: string(hunt) + ": " + t.what, Call: c.log.Now(), Client: c.id}
		got, unheard := c.settle(ctx, o, t, mine, &op)
		if got == "" {
			return
		}
		doubt = doubt || unheard && !t.repeatable
		wanted := slices.Contains(strings.Split(t.want, "|"), got) ||
			got == t.want+again // a try before it has come after all, a node's own among them
		switch {
		case wanted:
			op.Outcome = OK
		case doubt:
			op.Outcome = Unknown
		default:
			op.Outcome = Unexpected
		}
		op.Return, op.Code = c.log.Now(), got
		if c.log.Add(op); !wanted {
			return
		}
	}
}

// settle does a task, again and again through any node, until somebody says what came of it, or
// ctx ends: then it is empty. unheard: there was a try of which nobody knows.
func (c *client) settle(ctx context.Context, o Admin, t *task, mine *career, op *Op) (got string, unheard bool) {
	for c.wait(ctx, c.Pause) {
		op.Node = c.rng.IntN(o.Nodes())
		call, cancel := context.WithTimeout(context.Background(), c.Timeout)
		got, err := t.do(call, o, op.Node, mine)
		cancel()
		switch outcome, code := OutcomeOf(err); outcome {
		case OK:
			return got, unheard
		case Unknown:
			unheard = true
		case Rejected, Unexpected:
			return code, unheard
		}
	}
	return "", unheard
}
