package jepsen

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
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

const (
	// PrizeClaimsID is the id of the hunt of PrizeClaims. Each of its prizes has a clue with the prize's id.
	PrizeClaimsID fsm.HuntID = "prize-claims"

	// claimAnswer solves every clue.
	claimAnswer = "x"
	// PrizeCount is the count of every prize, until the organizer raises it by one.
	PrizeCount = 3

	claimTeams = 11
	// resetTeam plays only for the prize with ResetWinner, because a reset also discards its other solves.
	resetTeam = claimTeams - 1
	// earlyTeams are registered before the run, and the other teams at their first solve.
	earlyTeams = 3
)

// prizeSpec is a prize of PrizeClaims.
type prizeSpec struct {
	id     string
	codes  bool
	change Kind // what the organizer does once the prize has run out, if anything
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

// PrizeIDs returns the ids of the prizes of PrizeClaims. The prizes at even positions have codes.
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

// claimsDocument returns the document in which the given prizes are raised.
func claimsDocument(raised map[string]bool) []byte {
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
		clues = append(clues, object{"id": p.id, "points": 1, "answers": []string{claimAnswer}})
	}

	document, err := json.Marshal(object{
		"id":       PrizeClaimsID,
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

// listedAward returns the award that a team must have if the organizer's list of winners includes the team.
func listedAward(prize string, team fsm.TeamID, code string, revoked bool) Award {
	if revoked {
		return Award{Prize: prize, Team: team, State: Missed, Revoked: true}
	}
	return Award{Prize: prize, Team: team, State: Won, Code: code}
}

// awards reads the prizes of a team with default consistency.
func (c *Client) awards(ctx context.Context, node int, hunt fsm.HuntID, team fsm.TeamID) ([]Award, error) {
	t, err := c.getTeam(ctx, node, hunt, team)
	if err != nil {
		return nil, err
	}
	return awardsOf(team, t.Prizes), nil
}

func awardsOf(team fsm.TeamID, prizes []rest.TeamPrize) (awards []Award) {
	for _, p := range prizes {
		awards = append(awards, Award{Prize: p.ID, Team: team, State: p.State, Code: p.Code, Revoked: p.Revoked})
	}
	return awards
}

// Entrant returns the id of the nth team of PrizeClaims.
func Entrant(n int) fsm.TeamID { return fsm.TeamID(fmt.Sprint("entrant-", n)) }

// PrizeClaims lets teams compete for one prize after another, such that each prize runs out during a fault. It records
// its calls for the checker "prizes". It is safe for concurrent use.
type PrizeClaims struct {
	worker *worker
	client *Client
	rush   chan struct{} // see Rush

	// editing guards raised. It is a channel, because virtual time does not advance while a goroutine
	// waits for a sync.Mutex.
	editing chan struct{}
	raised  map[string]bool
}

// NewPrizeClaims returns the workload, with the seed, the layout, the timeout and the pause of w.
func NewPrizeClaims(w Workload, c *Client, log *Log) *PrizeClaims {
	return &PrizeClaims{
		worker:  newWorker(w, nil, nil, log, -1),
		client:  c,
		rush:    make(chan struct{}, 1),
		editing: make(chan struct{}, 1),
		raised:  map[string]bool{},
	}
}

// Open creates the hunt and its early teams. For Spreading, it adds as many idle teams as make the hunt spread
// while its first prize runs out.
func (pc *PrizeClaims) Open(ctx context.Context) error {
	steps := script{pc.client.createStep(string(claimsDocument(nil)))}

	// A hunt spreads once its teams have fsm.HomeTeams distinct hashes, and two teams may share a hash. The ledger of
	// the first prize counts as a team too.
	hashes := map[fsm.Slot]bool{}
	add := func(team fsm.TeamID) {
		hashes[fsm.SlotOf(PrizeClaimsID, team)] = true
		steps = append(steps, pc.client.registerStep(PrizeClaimsID, rest.NewTeam{ID: team}))
	}
	for n := range earlyTeams {
		add(Entrant(n))
	}
	for n := 0; pc.worker.Layout == Spreading && len(hashes) < fsm.HomeTeams-2; n++ {
		add(fsm.TeamID(fmt.Sprint("idle-", n)))
	}

	return steps.play(ctx, pc.client.Nodes, pc.worker.Timeout, func(string) {})
}

// Join registers a team, unless its registration has already been acknowledged.
func (pc *PrizeClaims) Join(ctx context.Context, node int, team fsm.TeamID) error {
	if pc.client.Token(PrizeClaimsID, team) != "" {
		return nil
	}
	return onlyErr(pc.client.register(ctx, node, PrizeClaimsID, rest.NewTeam{ID: team}))
}

// Rush makes the current prize run out now. A suite calls it when it injects a fault.
func (pc *PrizeClaims) Rush() {
	select {
	case pc.rush <- struct{}{}:
	default:
	}
}

// Play gives each prize an equal part of d. One team solves the prize's clue at the start of that part. Five teams
// solve it concurrently at the end of the part, or earlier at a Rush, and compete for the two prizes that are left.
// One more team follows before the organizer's change, and three after it. Requests that fail are retried beyond d,
// and Play returns an error if ctx ends first.
func (pc *PrizeClaims) Play(ctx context.Context, d time.Duration) error {
	var all sync.WaitGroup
	begin := time.Now()
	part := d / time.Duration(len(prizeSpecs))
	for i, p := range prizeSpecs {
		teams := pc.worker.rng.Perm(resetTeam)
		if i == 0 {
			slices.Sort(teams) // the early teams first
		}
		if p.change == ResetWinner {
			teams[0] = resetTeam
		}

		delay.Sleep(ctx, time.Until(begin.Add(time.Duration(i)*part)))
		var first sync.WaitGroup
		first.Go(func() { pc.enter(ctx, p, teams[:1]) })

		select {
		case <-pc.rush:
		case <-time.After(part):
		case <-ctx.Done():
		}

		// Under a fault these requests can take long, so the next prize does not wait for them.
		all.Go(func() {
			pc.enter(ctx, p, teams[1:6])
			pc.enter(ctx, p, teams[6:7])
			first.Wait()
			pc.change(ctx, p)
			pc.enter(ctx, p, teams[7:])
		})
	}

	all.Wait()
	if err := ctx.Err(); err != nil {
		return fmt.Errorf("prize claims: %w", err)
	}
	return nil
}

// enter lets teams solve a prize's clue concurrently. A third of the teams do not retry after an unknown outcome, so
// the cluster must settle their claims by itself. Another third repeat their request after its acknowledgement.
func (pc *PrizeClaims) enter(ctx context.Context, p prizeSpec, teams []int) {
	var all sync.WaitGroup
	for _, n := range teams {
		all.Go(func() {
			team := Entrant(n)
			pc.retry(ctx, func(node int) bool {
				outcome := pc.Solve(node, team, p.id, p.id).Outcome
				return outcome == OK || (outcome == Unknown && n%3 == 0)
			})
			if ctx.Err() != nil {
				return
			}

			pc.Read(pc.node(), team)
			if n%3 == 1 {
				pc.Solve(pc.node(), team, p.id, p.id)
			}
		})
	}
	all.Wait()
}

// change makes the organizer's change of a prize, and retries it until it is acknowledged.
func (pc *PrizeClaims) change(ctx context.Context, p prizeSpec) {
	switch p.change {
	case RaisePrize:
		pc.retry(ctx, func(node int) bool { return pc.Raise(node, p.id).Outcome == OK })
	case RevokePrize:
		team := pc.firstWinner(ctx, p)
		pc.retry(ctx, func(node int) bool { return pc.Revoke(node, team, p.id).Outcome == OK })
	case ResetWinner:
		team := Entrant(resetTeam)
		pc.retry(ctx, func(node int) bool { return pc.Reset(node, team, p.id).Outcome == OK })
		pc.Read(pc.node(), team)
		pc.retry(ctx, func(node int) bool { return pc.Solve(node, team, p.id, p.id+"-again").Outcome == OK })
	}
}

// firstWinner waits until a prize has a winner, or ctx ends.
func (pc *PrizeClaims) firstWinner(ctx context.Context, p prizeSpec) (team fsm.TeamID) {
	pc.retry(ctx, func(node int) bool {
		if op := pc.call(Op{Kind: ReadWinners, Node: node, Prize: p.id}, pc.winners); len(op.Awards) > 0 {
			team = op.Awards[0].Team
		}
		return team != ""
	})
	return team
}

func (pc *PrizeClaims) node() int { return rand.IntN(pc.client.Nodes()) }

// retry calls done with random nodes until it returns true or ctx ends.
func (pc *PrizeClaims) retry(ctx context.Context, done func(node int) bool) {
	for ctx.Err() == nil && !done(pc.node()) {
		delay.Sleep(ctx, pc.worker.Pause)
	}
}

// call makes and records one call, and returns it with its outcome.
func (pc *PrizeClaims) call(op Op, do func(context.Context, *Op) error) Op {
	defer time.Sleep(time.Microsecond) // in virtual time, the next call would otherwise be concurrent with it

	var awards []Award
	op.Outcome = pc.worker.call(op, func(ctx context.Context, op *Op) error {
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
func (pc *PrizeClaims) Solve(node int, team fsm.TeamID, prize, key string) Op {
	return pc.call(Op{Kind: SolvePrize, Node: node, Entrant: team, Prize: prize, Key: key}, pc.solve)
}

// Read makes one attempt to read a team's prizes.
func (pc *PrizeClaims) Read(node int, team fsm.TeamID) Op {
	return pc.call(Op{Kind: ReadPrizes, Node: node, Entrant: team}, pc.read)
}

// Raise makes one attempt to raise a prize's count to PrizeCount+1.
func (pc *PrizeClaims) Raise(node int, prize string) Op {
	pc.editing <- struct{}{}
	defer func() { <-pc.editing }()
	return pc.call(Op{Kind: RaisePrize, Node: node, Prize: prize}, func(ctx context.Context, _ *Op) error {
		pc.raised[prize] = true
		return pc.client.replaceDocument(ctx, node, PrizeClaimsID, claimsDocument(pc.raised))
	})
}

// Revoke makes one attempt to take a prize back.
func (pc *PrizeClaims) Revoke(node int, team fsm.TeamID, prize string) Op {
	op := Op{Kind: RevokePrize, Node: node, Entrant: team, Prize: prize}
	return pc.call(op, func(ctx context.Context, _ *Op) error {
		winner := rest.WinnerPath{Hunt: PrizeClaimsID, Prize: prize, Team: team}
		return onlyErr(client.Call(ctx, pc.client.asAdmin(node), rest.RevokePrize, winner, nil))
	})
}

// Reset makes one attempt to reset the winner of a prize.
func (pc *PrizeClaims) Reset(node int, team fsm.TeamID, prize string) Op {
	op := Op{Kind: ResetWinner, Node: node, Entrant: team, Key: "reset-" + prize}
	return pc.call(op, func(ctx context.Context, _ *Op) error {
		path := rest.TeamPath{Hunt: PrizeClaimsID, Team: team}
		return onlyErr(client.Call(ctx, pc.client.asAdmin(node), rest.ResetTeam, path, nil, client.WithKey(op.Key)))
	})
}

func (pc *PrizeClaims) solve(ctx context.Context, op *Op) (err error) {
	if err := pc.Join(ctx, op.Node, op.Entrant); err != nil {
		return fsm.Errorf(fsm.Unavailable, "register the team: %v", err)
	}

	player := pc.client.asTeam(op.Node, PrizeClaimsID, op.Entrant)
	path := rest.TeamPath{Hunt: PrizeClaimsID, Team: op.Entrant}
	guess := rest.NewSubmission{Clue: fsm.ClueID(op.Prize), Answer: claimAnswer}
	result, err := client.Call(ctx, player, rest.SubmitGuess, path, guess, client.WithKey(op.Key))
	if err == nil {
		op.Awards = awardsOf(op.Entrant, result.Prizes)
	}
	return err
}

func (pc *PrizeClaims) read(ctx context.Context, op *Op) (err error) {
	if err := pc.Join(ctx, op.Node, op.Entrant); err != nil {
		return err
	}
	op.Awards, err = pc.client.awards(ctx, op.Node, PrizeClaimsID, op.Entrant)
	return err
}

func (pc *PrizeClaims) winners(ctx context.Context, op *Op) (err error) {
	op.Awards, err = pc.client.Winners(ctx, op.Node, op.Prize)
	return err
}

// Winners reads the organizer's list of the winners of a prize of PrizeClaims.
func (c *Client) Winners(ctx context.Context, node int, prize string) (awards []Award, err error) {
	params := rest.WinnersParams{Hunt: PrizeClaimsID, Prize: prize}
	page, err := client.Call(ctx, c.asAdmin(node), rest.ListPrizeWinners, params, nil)
	if err != nil {
		return nil, err
	}

	for _, w := range page.Winners {
		awards = append(awards, listedAward(prize, w.Team, w.Code, w.Revoked))
	}
	return awards, nil
}
