package jepsen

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
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

const (
	// StaffPrizesID is the id of the hunt of StaffPrizes.
	StaffPrizesID fsm.HuntID = "staff-prizes"
)

// staffTeams are in the order of their ranks. Each team solves the clue that has the team's id.
var staffTeams = []fsm.TeamID{"ann", "bob", "cat", "dan", "eve"}

const staffDocument = `{"id": "staff-prizes", "ranking": ["points"], "attempts": {"cooldown": "none"},
	"privacy": {"retain": "forever"},
	"clues": [
		{"id": "ann", "points": 50, "answers": ["x"]}, {"id": "bob", "points": 40, "answers": ["x"]},
		{"id": "cat", "points": 30, "answers": ["x"]}, {"id": "dan", "points": 20, "answers": ["x"]},
		{"id": "eve", "points": 10, "answers": ["x"]},
		{"id": "poem", "points": 1, "answers": [{"kind": "open", "review": "after"}]}],
	"prizes": [
		{"id": "book", "clue": "poem", "count": 2},
		{"id": "cup", "codes": ["cup-1", "cup-2"]},
		{"id": "medal", "count": 2}]}`

// staffScript is played in order, and each step is repeated until it is acknowledged. The first word of a step is its
// action, and what follows a comma is a remark:
//
//   - "write ann junk" submits the poem "junk" for the team ann, and "accept junk" or "reject junk" judges it.
//   - "close" ends the hunt, and "disqualify ann" disqualifies a team.
//   - "give book dan" gives a prize to a team, and "revoke book dan" takes it back.
//   - "try" sends a later step too early, so the rules must reject it.
//   - "await ann" waits until the team has no pending prize.
var staffScript = []string{
	// The two books are reserved for ann and bob, whose poems came first. Once ann's poem is rejected, a book is
	// free for cat. Ann's second poem then has its turn after all other poems, so it wins nothing.
	"write ann junk", "write bob roses", "write cat violets", "write dan sugar",
	"accept violets", "accept sugar",
	"reject junk", "write ann lilies", "accept lilies",
	"close", "accept roses",
	"await bob", "await cat", "await dan", "await ann",

	// Staff can give dan a book only after they have taken one back.
	"try give book dan", "revoke book cat", "give book dan",

	// The cup and the medals have no clue. A repeated gift uses up no second medal, and the cup's second winner gets
	// a new code.
	"give cup ann", "give medal bob", "give medal bob, again", "give medal cat",
	"disqualify ann", "revoke cup ann", "give cup bob",
}

// StaffPrizes plays a hunt whose prizes depend on staff, who judge open answers and give prizes to teams. It records
// its calls for the checker "prizes".
type StaffPrizes struct {
	worker *worker
	client *Client
	// written is closed once the last poem is acknowledged.
	written chan struct{}
}

// NewStaffPrizes returns the workload, with the timeout and the pause of w.
func NewStaffPrizes(w Workload, c *Client, log *Log) *StaffPrizes {
	return &StaffPrizes{newWorker(w, nil, nil, log, -1), c, make(chan struct{})}
}

// AwaitTurns waits until all poems have their turns, or ctx ends. A fault that sets all clocks back must call it
// first: turns in different partitions are ordered by their timestamps, so the script's outcomes would change.
// p may be nil.
func (p *StaffPrizes) AwaitTurns(ctx context.Context) error {
	if p == nil {
		return nil
	}
	select {
	case <-p.written:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// Open creates the hunt and its teams, and lets each team score the points that decide its rank.
func (p *StaffPrizes) Open(ctx context.Context) error {
	steps := script{p.client.createStep(staffDocument)}
	for _, team := range staffTeams {
		score := func(ctx context.Context, node int, _ string) error {
			return p.guess(ctx, node, team, fsm.ClueID(team), "x", "score")
		}
		register := p.client.registerStep(StaffPrizesID, rest.NewTeam{ID: team})
		steps = append(steps, register, scriptStep{string(team) + " scores", nil, score})
	}
	return steps.play(ctx, p.client.Nodes, p.worker.Timeout, func(string) {})
}

// Play spreads the script over d, and reads all teams after each step. Requests that fail are retried beyond d, and
// Play returns an error if ctx ends first.
func (p *StaffPrizes) Play(ctx context.Context, d time.Duration) error {
	var reads sync.WaitGroup
	defer reads.Wait()

	begin := time.Now()
	for i, step := range staffScript {
		due := begin.Add(d * time.Duration(i) / time.Duration(len(staffScript)))
		delay.Sleep(ctx, max(time.Until(due), time.Millisecond))

		op := Op{Kind: StaffStep, Prize: string(StaffPrizesID), Key: step}
		do := func(ctx context.Context, op *Op) error {
			return p.do(ctx, op.Node, strings.Fields(withoutRemark(step)))
		}
		for op.Node = p.node(); p.worker.call(op, do) != OK; op.Node = p.node() {
			if !delay.Sleep(ctx, p.worker.Pause) {
				return fmt.Errorf("staff prizes, at %q: %w", step, ctx.Err())
			}
		}
		if step == "write ann lilies" {
			close(p.written)
		}

		// Under a fault a read can take long, so the next step does not wait for it.
		for _, team := range staffTeams {
			read := Op{Kind: ReadStaffPrizes, Node: p.node(), Prize: string(StaffPrizesID), Entrant: team}
			reads.Go(func() { p.worker.call(read, p.read) })
		}
	}
	return nil
}

func withoutRemark(step string) string {
	action, _, _ := strings.Cut(step, ",")
	return action
}

func (p *StaffPrizes) node() int { return rand.IntN(p.client.Nodes()) }

// do makes one attempt at a step of staffScript.
func (p *StaffPrizes) do(ctx context.Context, node int, words []string) error {
	admin := p.client.asAdmin(node)
	switch words[0] {
	case "write":
		return p.guess(ctx, node, fsm.TeamID(words[1]), "poem", words[2], words[2])
	case "accept", "reject":
		return p.judge(ctx, node, words[1], words[0] == "accept")
	case "close":
		return p.client.SwitchHunt(ctx, node, StaffPrizesID, "closed")
	case "disqualify":
		team := rest.TeamPath{Hunt: StaffPrizesID, Team: fsm.TeamID(words[1])}
		return p.client.setStatus(ctx, node, team, "disqualified")
	case "give":
		prize := rest.PrizePath{Hunt: StaffPrizesID, Prize: words[1]}
		return onlyErr(client.Call(ctx, admin, rest.GivePrize, prize, rest.NewAward{Team: fsm.TeamID(words[2])}))
	case "revoke":
		winner := rest.WinnerPath{Hunt: StaffPrizesID, Prize: words[1], Team: fsm.TeamID(words[2])}
		return onlyErr(client.Call(ctx, admin, rest.RevokePrize, winner, nil))
	case "try":
		// A success is no error here, because the checker then finds a prize that is not due.
		if err := p.do(ctx, node, words[1:]); fsm.KindOf(err) != fsm.Conflict {
			return err
		}
		return nil
	case "await":
		awards, err := p.client.awards(ctx, node, StaffPrizesID, fsm.TeamID(words[1]))
		if err == nil && slices.ContainsFunc(awards, func(a Award) bool { return a.State == Pending }) {
			return fsm.Errorf(fsm.Unavailable, "a prize is still pending")
		}
		return err
	}
	panic("jepsen: unknown step " + words[0])
}

func (p *StaffPrizes) guess(ctx context.Context, node int, team fsm.TeamID, clue fsm.ClueID, answer, key string) error {
	path, in := rest.TeamPath{Hunt: StaffPrizesID, Team: team}, rest.NewSubmission{Clue: clue, Answer: answer}
	player := p.client.asTeam(node, StaffPrizesID, team)
	return onlyErr(client.Call(ctx, player, rest.SubmitGuess, path, in, client.WithKey(key)))
}

// judge accepts or rejects the poem with the given text. If an earlier attempt has judged the poem, the inbox no longer
// lists it, and judge does nothing.
func (p *StaffPrizes) judge(ctx context.Context, node int, text string, accept bool) error {
	admin, key := p.client.asAdmin(node), client.WithKey(text)
	inbox, err := client.Call(ctx, admin, rest.ListInbox, rest.InboxParams{Hunt: StaffPrizesID}, nil)
	if err != nil {
		return err
	}

	for _, item := range inbox.Inbox {
		path := rest.ItemPath{Hunt: StaffPrizesID, Item: item.ID}
		switch {
		case item.Text != text:
		case accept:
			return onlyErr(client.Call(ctx, admin, rest.AcceptPhoto, path, rest.NewAcceptance{}, key))
		default:
			return onlyErr(client.Call(ctx, admin, rest.RejectInboxItem, path, rest.NewRejection{}, key))
		}
	}
	return nil
}

func (p *StaffPrizes) read(ctx context.Context, op *Op) (err error) {
	op.Awards, err = p.client.awards(ctx, op.Node, StaffPrizesID, op.Entrant)
	return err
}

// Audit reads every team, through the given nodes in turn. The cluster must be healthy.
func (p *StaffPrizes) Audit(ctx context.Context, nodes []int) {
	for i, team := range staffTeams {
		op := Op{Kind: FinalStaffPrizes, Node: nodes[i%len(nodes)], Prize: string(StaffPrizesID), Entrant: team}
		p.worker.callUntilOK(ctx, op, p.read)
	}
}
