//go:build full

package e2e

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"

	"cairn/cluster/delay"
	"cairn/fsm"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

const (
	// players of one team send requests concurrently for playFor or playForLong. They pause after
	// each, to keep the history small enough to check.
	players              = 6
	playFor, playForLong = 7 * time.Second, 15 * time.Second
	playPause            = 20 * time.Millisecond
	// minOps is the smallest meaningful history. Players continue for up to playOn to reach it.
	minOps = 500
	playOn = time.Minute
	// checkWithin bounds the linearizability check.
	checkWithin = time.Minute
	linearClues = 3
)

// teamState is the model's state: the number of recorded submissions and, for each clue, the wrong
// answers and whether it is solved.
type teamState struct {
	recorded int
	wrong    [linearClues]int
	solved   [linearClues]bool
}

// move is an operation's input: a read of the team, or a submission. Wrong answers never repeat.
type move struct {
	player int
	read   bool
	clue   int
	right  bool
}

// seen is an operation's output: a submission's number, verdict and count of wrong answers, or the
// state that a read returned. It is empty if the outcome is unknown.
type seen struct {
	unknown bool
	number  string
	verdict string
	wrong   int
	state   teamState // for a read; the API does not return recorded
}

// teamModel is the sequential specification of a team.
var teamModel = porcupine.Model{
	Init: func() any { return teamState{} },
	Step: func(state, input, output any) (bool, any) {
		return step(state.(teamState), input.(move), output.(seen))
	},
	DescribeOperation: func(input, output any) string { return fmt.Sprintf("%+v -> %+v", input, output) },
	DescribeState:     func(state any) string { return fmt.Sprintf("%+v", state) },
}

func step(s teamState, m move, o seen) (bool, teamState) {
	if m.read {
		o.state.recorded = s.recorded
		return o.unknown || o.state == s, s
	}
	s.recorded++
	verdict := "incorrect"
	switch {
	case s.solved[m.clue]:
		verdict = "already_solved"
	case m.right:
		verdict = "correct"
		s.solved[m.clue] = true
	default:
		s.wrong[m.clue]++
	}
	result := seen{number: fmt.Sprint(s.recorded), verdict: verdict, wrong: s.wrong[m.clue]}
	return o.unknown || o == result, s
}

// TestModel checks that the checker rejects histories that are not linearizable.
func TestModel(t *testing.T) {
	first := seen{number: "1", verdict: "incorrect", wrong: 1}
	second := seen{number: "2", verdict: "incorrect", wrong: 2}
	one := seen{state: teamState{wrong: [linearClues]int{1}}}
	op := func(from, to int64, m move, o seen) porcupine.Operation {
		return porcupine.Operation{Call: from, Return: to, Input: m, Output: o}
	}
	for name, c := range map[string]struct {
		ops  []porcupine.Operation
		want bool
	}{
		"in order":         {[]porcupine.Operation{op(1, 2, move{}, first), op(3, 4, move{}, second)}, true},
		"at once":          {[]porcupine.Operation{op(1, 4, move{}, second), op(2, 3, move{}, first)}, true},
		"one number twice": {[]porcupine.Operation{op(1, 2, move{}, first), op(3, 4, move{}, first)}, false},
		"backwards":        {[]porcupine.Operation{op(1, 2, move{}, second), op(3, 4, move{}, first)}, false},
		"a read of the past": {
			[]porcupine.Operation{op(1, 2, move{}, first), op(3, 4, move{read: true}, seen{})}, false,
		},
		"lost, and never seen": {
			[]porcupine.Operation{op(1, 9, move{}, seen{unknown: true}), op(2, 3, move{read: true}, seen{})}, true,
		},
		"lost, and seen": {
			[]porcupine.Operation{op(1, 9, move{}, seen{unknown: true}), op(2, 3, move{read: true}, one)}, true,
		},
		"lost, seen and unseen": {
			[]porcupine.Operation{
				op(1, 9, move{}, seen{unknown: true}), op(2, 3, move{read: true}, one),
				op(4, 5, move{read: true}, seen{}),
			}, false,
		},
		"solved and not noticed": {
			[]porcupine.Operation{
				op(1, 2, move{right: true}, seen{number: "1", verdict: "correct"}), op(3, 4, move{}, second),
			}, false,
		},
	} {
		if got := porcupine.CheckOperations(teamModel, c.ops); got != c.want {
			t.Errorf("%s: linearizable %v, want %v", name, got, c.want)
		}
	}
}

// TestLinearizability reads and submits for one team through all nodes, while its partition's
// leader is killed and restarted.
func TestLinearizability(t *testing.T) {
	parallel(t)
	c := start(t, 3, "--team-rate", "0")
	rng := random(t)
	doc := quiz("linear", linearClues)
	teams, tokens := c.open(doc, 1)
	team := teams[0]
	r := &recorder{c: c, hunt: doc.id(), team: team, token: tokens[team], begin: time.Now()}

	duration := form(playFor, playForLong)
	ctx, cancel := context.WithTimeout(t.Context(), duration+playOn)
	defer cancel()
	var all sync.WaitGroup
	for p := range players {
		seed := rng.Uint64()
		all.Go(func() { r.play(ctx, p, seed) })
	}
	delay.Sleep(ctx, duration/3)
	leader := max(c.leader(doc.id(), team), 0)
	c.Kill(leader)
	delay.Sleep(ctx, duration/4)
	c.restart(leader)
	delay.Sleep(ctx, time.Until(r.begin.Add(duration)))
	for r.size() < minOps && delay.Sleep(ctx, playPause) { // a busy machine needs more time
	}
	cancel()
	all.Wait()

	unknown := 0
	for i := range r.ops {
		if r.ops[i].Output.(seen).unknown {
			r.ops[i].Return = int64(time.Since(r.begin)) // an unknown outcome can take effect at any later time
			unknown++
		}
	}
	t.Logf("%d operations, %d without a definite result", len(r.ops), unknown)
	if len(r.ops) < minOps {
		t.Errorf("only %d operations, too few for a meaningful check", len(r.ops))
	}
	result, info := porcupine.CheckOperationsVerbose(teamModel, r.ops, checkWithin)
	if result != porcupine.Ok {
		path := filepath.Join(os.TempDir(), "cairn-not-linearizable.html")
		if err := porcupine.VisualizePath(teamModel, info, path); err != nil {
			t.Error(err)
		}
		t.Errorf("the history is not linearizable (%v): see %s", result, path)
	}
}

// recorder records the history.
type recorder struct {
	c     *cluster
	hunt  fsm.HuntID
	team  fsm.TeamID
	token string
	begin time.Time

	mu  sync.Mutex
	ops []porcupine.Operation
}

func (r *recorder) size() int {
	r.mu.Lock()
	defer r.mu.Unlock()
	return len(r.ops)
}

// play runs one player. Its operations are derived from the seed, and each is sent once, to a
// random node.
func (r *recorder) play(ctx context.Context, player int, seed uint64) {
	rng := rand.New(rand.NewPCG(seed, 0))
	for n := 0; delay.Sleep(ctx, playPause); n++ {
		m := move{player: player, read: rng.IntN(3) == 0, clue: rng.IntN(linearClues), right: rng.IntN(100) == 0}
		cl := r.c.at(rng.IntN(r.c.Nodes()), r.token)
		cl.Timeout = shortTimeout
		call := int64(time.Since(r.begin))
		out, happened := r.act(cl, m, fmt.Sprintf("p%d-%d", player, n))
		if !happened {
			continue
		}
		op := porcupine.Operation{
			ClientId: player, Input: m, Call: call, Output: out, Return: int64(time.Since(r.begin)),
		}
		r.mu.Lock()
		r.ops = append(r.ops, op)
		r.mu.Unlock()
	}
}

// act performs one operation. It returns false if a submission was not applied or a read failed.
func (r *recorder) act(cl *client.Client, m move, key string) (out seen, happened bool) {
	ctx := r.c.t.Context()
	if m.read {
		team, err := client.Call(ctx, cl, rest.GetTeam, rest.TeamParams{Hunt: r.hunt, Team: r.team}, nil)
		if err != nil {
			return out, false
		}
		for _, clue := range team.Clues {
			i := int(clue.ID[1] - '1')
			out.state.wrong[i], out.state.solved[i] = int(clue.Attempts), clue.State == "solved"
		}
		return out, true
	}
	in := rest.NewSubmission{Clue: fsm.ClueID(fmt.Sprintf("c%d", m.clue+1)), Answer: "wrong " + key}
	if m.right {
		in.Answer = right
	}
	s, err := client.Call(ctx, cl, rest.SubmitGuess, rest.TeamPath{Hunt: r.hunt, Team: r.team},
		in, client.WithKey(key))
	switch {
	case fsm.KindOf(err) == fsm.OutcomeUnknown && err != nil:
		return seen{unknown: true}, true
	case err != nil:
		if fsm.KindOf(err) != fsm.Unavailable {
			r.c.t.Errorf("a submission: %v", err)
		}
		return out, false
	}
	return seen{number: s.Submission, verdict: s.Verdict, wrong: int(s.Attempts)}, true
}
