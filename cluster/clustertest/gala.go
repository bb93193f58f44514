package clustertest

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"time"

	"cairn/cluster/delay"
	"cairn/fsm"
)

// GalaID is the hunt whose prizes staff decide: by judging, by awarding them by rank, and by giving them to a team.
// It needs feature level 3, so a run that starts from version 1.0.0 leaves it out.
const GalaID fsm.HuntID = "gala"

// galaTeams are in the order of their ranks. Each solves the clue with its own id.
var galaTeams = []fsm.TeamID{"ann", "bob", "cat", "dan", "eve"}

const galaDocument = `{"id": "gala", "ranking": ["points"], "attempts": {"cooldown": "none"},
	"privacy": {"retain": "forever"},
	"clues": [
		{"id": "ann", "points": 50, "answers": ["x"]}, {"id": "bob", "points": 40, "answers": ["x"]},
		{"id": "cat", "points": 30, "answers": ["x"]}, {"id": "dan", "points": 20, "answers": ["x"]},
		{"id": "eve", "points": 10, "answers": ["x"]},
		{"id": "poem", "points": 1, "answers": [{"kind": "open", "review": "after"}]}],
	"prizes": [
		{"id": "book", "clue": "poem", "count": 2},
		{"id": "cup", "rank": 1, "codes": ["cup-1", "cup-2"]},
		{"id": "medal", "rank": [2, 3]}]}`

// GalaCluster runs the gala. Like Cluster, it calls one node, once.
type GalaCluster interface {
	Nodes() int
	CreateHunt(ctx context.Context, node int, document []byte) error
	SwitchHunt(ctx context.Context, node int, hunt fsm.HuntID, state string) error
	// JoinGala registers a team, always with the same key.
	JoinGala(ctx context.Context, node int, team fsm.TeamID) error
	GuessInGala(ctx context.Context, node int, team fsm.TeamID, clue fsm.ClueID, answer, key string) error
	// JudgeInGala accepts or rejects the submission with the given text, if that is still open.
	JudgeInGala(ctx context.Context, node int, text string, accept bool) error
	DisqualifyInGala(ctx context.Context, node int, team fsm.TeamID) error
	AwardGala(ctx context.Context, node int) error
	GiveInGala(ctx context.Context, node int, prize string, team fsm.TeamID) error
	RevokeInGala(ctx context.Context, node int, prize string, team fsm.TeamID) error
	// GalaPrizes reads a team with default consistency.
	GalaPrizes(ctx context.Context, node int, team fsm.TeamID) ([]Award, error)
}

// galaScript is played in order, and each step is repeated until it is acknowledged. The first word of a step is what
// it does, and what follows a comma is a remark. "try" is a later step that the rules must still reject, and "await"
// waits until a team has no pending prize.
var galaScript = []string{
	// Two books are kept for ann and bob. Once ann's poem is rejected, one is free for cat. Her second comes too late.
	"write ann junk", "write bob roses", "write cat violets", "write dan sugar",
	"accept violets", "accept sugar", "try award, before the end",
	"reject junk", "write ann lilies", "accept lilies",
	"close", "try award, with a poem unjudged", "accept roses",
	"await bob", "await cat", "await dan", "await ann",

	"try give book dan", "revoke book cat", "give book dan",

	// A change of the ranks moves no prize.
	"award", "disqualify ann", "award, again", "try give cup bob",
	"revoke cup ann", "award, once more", "give cup bob",
}

// Gala plays the gala and records it for the checker "prizes".
type Gala struct {
	client  *client
	cluster GalaCluster
}

// NewGala returns a gala with the times of w.
func NewGala(w Workload, c GalaCluster, log *Log) *Gala {
	return &Gala{newClient(w, nil, nil, log, -1), c}
}

// Open creates the hunt, and has its teams score. g may be nil.
func (g *Gala) Open(ctx context.Context) error {
	if g == nil {
		return nil
	}

	steps := script{{"create the gala", nil, func(ctx context.Context, node int, _ string) error {
		return g.cluster.CreateHunt(ctx, node, []byte(galaDocument))
	}}}
	for _, team := range galaTeams {
		enter := func(ctx context.Context, node int, _ string) error {
			if err := g.cluster.JoinGala(ctx, node, team); err != nil {
				return err
			}
			return g.cluster.GuessInGala(ctx, node, team, fsm.ClueID(team), "x", "score")
		}
		steps = append(steps, scriptStep{"enter " + string(team), nil, enter})
	}
	return steps.play(ctx, g.cluster.Nodes, g.client.Timeout, func(string) {})
}

// Play spreads the script over d, and reads all teams after each step. Requests that fail are retried beyond d, and
// Play returns an error if ctx ends first. g may be nil.
func (g *Gala) Play(ctx context.Context, d time.Duration) error {
	if g == nil {
		return nil
	}

	var reads sync.WaitGroup
	defer reads.Wait()

	begin := time.Now()
	for i, step := range galaScript {
		due := begin.Add(d * time.Duration(i) / time.Duration(len(galaScript)))
		delay.Sleep(ctx, max(time.Until(due), time.Millisecond))

		op := Op{Kind: GalaStep, Prize: string(GalaID), Key: step}
		do := func(ctx context.Context, op *Op) error {
			return g.do(ctx, op.Node, strings.Fields(withoutRemark(step)))
		}
		for op.Node = g.node(); g.client.call(op, do) != OK; op.Node = g.node() {
			if !delay.Sleep(ctx, g.client.Pause) {
				return fmt.Errorf("the gala, at %q: %w", step, ctx.Err())
			}
		}

		// Under a fault a read can take long, so the next step does not wait for it.
		for _, team := range galaTeams {
			read := Op{Kind: ReadGala, Node: g.node(), Prize: string(GalaID), Entrant: team}
			reads.Go(func() { g.client.call(read, g.read) })
		}
	}
	return nil
}

func withoutRemark(step string) string {
	action, _, _ := strings.Cut(step, ",")
	return action
}

func (g *Gala) node() int { return rand.IntN(g.cluster.Nodes()) }

// do makes one attempt at a step.
func (g *Gala) do(ctx context.Context, node int, words []string) error {
	c := g.cluster
	switch words[0] {
	case "write":
		return c.GuessInGala(ctx, node, fsm.TeamID(words[1]), "poem", words[2], words[2])
	case "accept", "reject":
		return c.JudgeInGala(ctx, node, words[1], words[0] == "accept")
	case "close":
		return c.SwitchHunt(ctx, node, GalaID, "closed")
	case "award":
		return c.AwardGala(ctx, node)
	case "disqualify":
		return c.DisqualifyInGala(ctx, node, fsm.TeamID(words[1]))
	case "give":
		return c.GiveInGala(ctx, node, words[1], fsm.TeamID(words[2]))
	case "revoke":
		return c.RevokeInGala(ctx, node, words[1], fsm.TeamID(words[2]))
	case "try": // if it succeeds, the checker finds a prize that is not due
		if err := g.do(ctx, node, words[1:]); fsm.KindOf(err) != fsm.Conflict {
			return err
		}
		return nil
	case "await":
		awards, err := c.GalaPrizes(ctx, node, fsm.TeamID(words[1]))
		if err == nil && slices.ContainsFunc(awards, func(a Award) bool { return a.State == Pending }) {
			return fsm.Errorf(fsm.Unavailable, "a prize is still pending")
		}
		return err
	}
	panic("clustertest: unknown step " + words[0])
}

func (g *Gala) read(ctx context.Context, op *Op) (err error) {
	op.Awards, err = g.cluster.GalaPrizes(ctx, op.Node, op.Entrant)
	return err
}

// Audit reads every team, through the given nodes in turn. The cluster must be healthy. g may be nil.
func (g *Gala) Audit(ctx context.Context, nodes []int) {
	for i := 0; g != nil && i < len(galaTeams); i++ {
		op := Op{Kind: FinalGala, Node: nodes[i%len(nodes)], Prize: string(GalaID), Entrant: galaTeams[i]}
		g.client.callUntilOK(ctx, op, g.read)
	}
}
