package clustertest

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"cairn/cluster/delay"
	"cairn/fsm"
)

// The giveaway is a fifth hunt, in which teams compete for one prize after another. Each prize has a clue with the
// same id. It needs feature level 2.
const (
	GiveawayID fsm.HuntID = "giveaway"

	GiveawayAnswer = "x"
	// PrizeCount is the count of every prize, until the organizer raises it by one.
	PrizeCount = 3

	giveawayTeams = 11
	// resetTeam plays only for the prize with ResetWinner, because a reset also discards its other solves.
	resetTeam = giveawayTeams - 1
	// earlyTeams are registered before the run, and the others at their first solve.
	earlyTeams = 3
)

// prizeSpec is a prize of the giveaway.
type prizeSpec struct {
	id     string
	codes  bool
	change Kind // what the organizer does once it has run out, if anything
}

var prizeSpecs = []prizeSpec{
	{"tea", true, ""},
	{"mug", false, RevokePrize},
	{"pie", true, RaisePrize},
	{"hat", false, RevokePrize},
	{"jam", true, RevokePrize},
	{"pen", false, RaisePrize},
	{"bun", true, ResetWinner},
	{"map", false, ""},
}

// PrizeIDs returns the ids of the giveaway's prizes. Those at even positions have codes.
func PrizeIDs() (ids []string) {
	for _, p := range prizeSpecs {
		ids = append(ids, p.id)
	}
	return ids
}

// vouchers returns the first n codes of the prize.
func (p prizeSpec) vouchers(n int) (codes []string) {
	for i := 1; p.codes && i <= n; i++ {
		codes = append(codes, fmt.Sprintf("voucher-%s-%d", p.id, i))
	}
	return codes
}

// giveawayDocument returns the document in which the given prizes are raised.
func giveawayDocument(raised map[string]bool) []byte {
	type object = map[string]any
	var clues, prizes []object
	for _, p := range prizeSpecs {
		count := PrizeCount
		if raised[p.id] {
			count++
		}

		prize := object{"id": p.id, "title": p.id, "clue": p.id}
		if p.codes {
			prize["codes"] = p.vouchers(count)
		} else {
			prize["count"] = count
		}
		prizes = append(prizes, prize)
		clues = append(clues, object{"id": p.id, "points": 1, "answers": []string{GiveawayAnswer}})
	}

	document, err := json.Marshal(object{
		"id":       GiveawayID,
		"clues":    clues,
		"prizes":   prizes,
		"attempts": object{"cooldown": "none"},
		"privacy":  object{"retain": "forever"},
	})
	if err != nil {
		panic(err)
	}
	return document
}

// PrizeCluster runs the giveaway. Like Cluster, it calls one node, once.
type PrizeCluster interface {
	Nodes() int
	CreateHunt(ctx context.Context, node int, document []byte) error
	// EditGiveaway replaces the current document.
	EditGiveaway(ctx context.Context, node int, document []byte) error
	// JoinGiveaway registers a team, always with the same key.
	JoinGiveaway(ctx context.Context, node int, team fsm.TeamID) error
	// SolveForPrize submits GiveawayAnswer, and returns the prizes of the result.
	SolveForPrize(ctx context.Context, node int, team fsm.TeamID, prize, key string) ([]Award, error)
	// TeamPrizes reads a team with default consistency.
	TeamPrizes(ctx context.Context, node int, team fsm.TeamID) ([]Award, error)
	// Winners reads the organizer's list; see ListedAward.
	Winners(ctx context.Context, node int, prize string) ([]Award, error)
	RevokePrize(ctx context.Context, node int, team fsm.TeamID, prize string) error
	ResetWinner(ctx context.Context, node int, team fsm.TeamID, key string) error
	// ResumePrize ends a suspension without writing anything off.
	ResumePrize(ctx context.Context, node int, prize string) error
}

// The states of an Award.
const (
	Won     = "won"
	Missed  = "missed"
	Pending = "pending"
)

// Award is a team's outcome for a prize.
type Award struct {
	Prize   string     `json:"prize"`
	Team    fsm.TeamID `json:"team"`
	State   string     `json:"state"`
	Code    string     `json:"code,omitempty"`
	Revoked bool       `json:"revoked,omitempty"`
}

// ListedAward returns the award that a team must have if it is in the list of winners.
func ListedAward(prize string, team fsm.TeamID, code string, revoked bool) Award {
	if revoked {
		return Award{Prize: prize, Team: team, State: Missed, Revoked: true}
	}
	return Award{Prize: prize, Team: team, State: Won, Code: code}
}

// Entrant returns the id of the giveaway's nth team.
func Entrant(n int) fsm.TeamID { return fsm.TeamID(fmt.Sprint("entrant-", n)) }

// Giveaway plays the giveaway and records it for the checker "prizes". It is safe for concurrent use.
type Giveaway struct {
	client  *client
	cluster PrizeCluster
	rush    chan struct{} // see Rush
	joined  sync.Map      // the teams whose registration was acknowledged

	// editing guards raised. It is a channel, because virtual time does not advance while a goroutine
	// waits for a sync.Mutex.
	editing chan struct{}
	raised  map[string]bool
}

// NewGiveaway returns a giveaway with the seed, layout and times of w.
func NewGiveaway(w Workload, c PrizeCluster, log *Log) *Giveaway {
	return &Giveaway{
		client:  newClient(w, nil, nil, log, -1),
		cluster: c,
		rush:    make(chan struct{}, 1),
		editing: make(chan struct{}, 1),
		raised:  map[string]bool{},
	}
}

// Open creates the hunt and its early teams. For Spreading, it adds as many idle teams as make the hunt spread
// while its first prize runs out.
func (g *Giveaway) Open(ctx context.Context) error {
	steps := script{{"create the giveaway", nil, func(ctx context.Context, node int, _ string) error {
		return g.cluster.CreateHunt(ctx, node, giveawayDocument(nil))
	}}}

	// A hunt spreads by the number of distinct hashes, which two teams may share.
	hashes := map[fsm.Slot]bool{}
	add := func(team fsm.TeamID) {
		hashes[fsm.SlotOf(GiveawayID, team)] = true
		join := func(ctx context.Context, node int, _ string) error { return g.Join(ctx, node, team) }
		steps = append(steps, scriptStep{"register " + string(team), nil, join})
	}
	for n := range earlyTeams {
		add(Entrant(n))
	}
	for n := 0; g.client.Layout == Spreading && len(hashes) < fsm.HomeTeams-2; n++ { // the prize's owner counts too
		add(fsm.TeamID(fmt.Sprint("idle-", n)))
	}

	return steps.play(ctx, g.cluster.Nodes, g.client.Timeout, func(string) {})
}

// Join registers a team, unless that has been acknowledged.
func (g *Giveaway) Join(ctx context.Context, node int, team fsm.TeamID) error {
	if _, ok := g.joined.Load(team); ok {
		return nil
	}
	if err := g.cluster.JoinGiveaway(ctx, node, team); err != nil {
		return err
	}
	g.joined.Store(team, true)
	return nil
}

// Rush makes the current prize run out now. A suite calls it when it injects a fault. g may be nil.
func (g *Giveaway) Rush() {
	if g == nil {
		return
	}
	select {
	case g.rush <- struct{}{}:
	default:
	}
}

// Play gives each prize an equal part of d. One team solves its clue at the start of that part, and five at once
// at its end or at a Rush. The others follow before and after the organizer's change. Requests that fail are
// retried beyond d, and Play returns an error if ctx ends first.
func (g *Giveaway) Play(ctx context.Context, d time.Duration) error {
	var all sync.WaitGroup
	begin := time.Now()
	part := d / time.Duration(len(prizeSpecs))
	for i, p := range prizeSpecs {
		teams := g.client.rng.Perm(resetTeam)
		if i == 0 {
			slices.Sort(teams) // the early teams first
		}
		if p.change == ResetWinner {
			teams[0] = resetTeam
		}

		delay.Sleep(ctx, time.Until(begin.Add(time.Duration(i)*part)))
		var first sync.WaitGroup
		first.Go(func() { g.enter(ctx, p, teams[:1]) })

		select {
		case <-g.rush:
		case <-time.After(part):
		case <-ctx.Done():
		}

		// Under a fault these requests can take long, so the next prize does not wait for them.
		all.Go(func() {
			g.enter(ctx, p, teams[1:6])
			g.enter(ctx, p, teams[6:7])
			first.Wait()
			g.change(ctx, p)
			g.enter(ctx, p, teams[7:])
		})
	}

	all.Wait()
	if err := ctx.Err(); err != nil {
		return fmt.Errorf("the giveaway: %w", err)
	}
	return nil
}

// enter has teams solve a prize's clue concurrently. A third of them do not retry an unknown outcome, which leaves
// it to the cluster. A third repeat the request after its acknowledgement.
func (g *Giveaway) enter(ctx context.Context, p prizeSpec, teams []int) {
	var all sync.WaitGroup
	for _, n := range teams {
		all.Go(func() {
			team := Entrant(n)
			g.retry(ctx, func(node int) bool {
				outcome := g.Solve(node, team, p.id, p.id).Outcome
				return outcome == OK || outcome == Unknown && n%3 == 0
			})
			if ctx.Err() != nil {
				return
			}

			g.Read(g.node(), team)
			if n%3 == 1 {
				g.Solve(g.node(), team, p.id, p.id)
			}
		})
	}
	all.Wait()
}

// change makes the organizer's change of a prize, and retries it until it is acknowledged.
func (g *Giveaway) change(ctx context.Context, p prizeSpec) {
	switch p.change {
	case RaisePrize:
		g.retry(ctx, func(node int) bool { return g.Raise(node, p.id).Outcome == OK })
	case RevokePrize:
		team := g.firstWinner(ctx, p)
		g.retry(ctx, func(node int) bool { return g.Revoke(node, team, p.id).Outcome == OK })
	case ResetWinner:
		team := Entrant(resetTeam)
		g.retry(ctx, func(node int) bool { return g.Reset(node, team, p.id).Outcome == OK })
		g.Read(g.node(), team)
		g.retry(ctx, func(node int) bool { return g.Solve(node, team, p.id, p.id+"-again").Outcome == OK })
	}
}

// firstWinner waits until a prize has a winner, or ctx ends.
func (g *Giveaway) firstWinner(ctx context.Context, p prizeSpec) (team fsm.TeamID) {
	g.retry(ctx, func(node int) bool {
		if op := g.call(Op{Kind: ReadWinners, Node: node, Prize: p.id}, g.winners); len(op.Awards) > 0 {
			team = op.Awards[0].Team
		}
		return team != ""
	})
	return team
}

func (g *Giveaway) node() int { return rand.IntN(g.cluster.Nodes()) }

// retry calls done with random nodes until it returns true or ctx ends.
func (g *Giveaway) retry(ctx context.Context, done func(node int) bool) {
	for ctx.Err() == nil && !done(g.node()) {
		delay.Sleep(ctx, g.client.Pause)
	}
}

// call makes and records one call, and returns it with its outcome.
func (g *Giveaway) call(op Op, do func(context.Context, *Op) error) Op {
	defer time.Sleep(time.Microsecond) // in virtual time, the next call would otherwise be concurrent with it

	var awards []Award
	op.Outcome = g.client.call(op, func(ctx context.Context, op *Op) error {
		err := do(ctx, op)
		if err == nil {
			awards = op.Awards
		}
		return err
	})
	op.Awards = awards
	return op
}

// Solve makes one attempt to solve a prize's clue, after registering the team if necessary.
func (g *Giveaway) Solve(node int, team fsm.TeamID, prize, key string) Op {
	return g.call(Op{Kind: SolvePrize, Node: node, Entrant: team, Prize: prize, Key: key}, g.solve)
}

// Read makes one attempt to read a team's prizes.
func (g *Giveaway) Read(node int, team fsm.TeamID) Op {
	return g.call(Op{Kind: ReadPrizes, Node: node, Entrant: team}, g.read)
}

// Raise makes one attempt to raise a prize's count to PrizeCount+1.
func (g *Giveaway) Raise(node int, prize string) Op {
	g.editing <- struct{}{}
	defer func() { <-g.editing }()
	return g.call(Op{Kind: RaisePrize, Node: node, Prize: prize}, func(ctx context.Context, _ *Op) error {
		g.raised[prize] = true
		return g.cluster.EditGiveaway(ctx, node, giveawayDocument(g.raised))
	})
}

// Revoke makes one attempt to take a prize back.
func (g *Giveaway) Revoke(node int, team fsm.TeamID, prize string) Op {
	op := Op{Kind: RevokePrize, Node: node, Entrant: team, Prize: prize}
	return g.call(op, func(ctx context.Context, _ *Op) error { return g.cluster.RevokePrize(ctx, node, team, prize) })
}

// Reset makes one attempt to reset the winner of a prize.
func (g *Giveaway) Reset(node int, team fsm.TeamID, prize string) Op {
	op := Op{Kind: ResetWinner, Node: node, Entrant: team, Key: "reset-" + prize}
	return g.call(op, func(ctx context.Context, _ *Op) error { return g.cluster.ResetWinner(ctx, node, team, op.Key) })
}

func (g *Giveaway) solve(ctx context.Context, op *Op) (err error) {
	if err := g.Join(ctx, op.Node, op.Entrant); err != nil {
		return fsm.Errorf(fsm.Unavailable, "register the team: %v", err)
	}
	op.Awards, err = g.cluster.SolveForPrize(ctx, op.Node, op.Entrant, op.Prize, op.Key)
	return err
}

func (g *Giveaway) read(ctx context.Context, op *Op) (err error) {
	if err := g.Join(ctx, op.Node, op.Entrant); err != nil {
		return err
	}
	op.Awards, err = g.cluster.TeamPrizes(ctx, op.Node, op.Entrant)
	return err
}

func (g *Giveaway) winners(ctx context.Context, op *Op) (err error) {
	op.Awards, err = g.cluster.Winners(ctx, op.Node, op.Prize)
	return err
}
