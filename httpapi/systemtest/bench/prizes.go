package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"cairn/cluster/delay"
	"cairn/fsm"
	"cairn/fsm/game/rules"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
	"cairn/httpapi/systemtest/bench/load"
)

const (
	prizeID = "voucher"
	// rushTimeout bounds one measurement, with its setup and its verification.
	rushTimeout = 5 * time.Minute
)

type prizeBench struct {
	*options
	teams, vouchers, clients, rounds int

	bed *testbed
}

func prizesCommand(o *options) *cobra.Command {
	p := &prizeBench{options: o}
	cmd := o.command("prizes", "Measure many teams that solve one clue for few vouchers",
		`Every team of a new hunt solves the same clue on three nodes, alternately without and with
a prize. That is repeated while the leader of the prize's partition is killed, once half as
many solves as there are vouchers have been sent. "pending" counts the responses that left
the outcome open. The benchmark fails unless each voucher ends up with exactly one team, the
list of winners agrees with the teams, and no solve wins that was sent after a miss.`, p.run)
	f := cmd.Flags()
	f.IntVar(&p.teams, "teams", 10_000, "`N` teams")
	f.IntVar(&p.vouchers, "vouchers", 1000, "`N` vouchers")
	f.IntVar(&p.clients, "clients", capacityClients, "`N` concurrent requests")
	f.IntVar(&p.rounds, "rounds", 5, "`N` pairs of measurements, with and without the crash")
	return cmd
}

// rush is one measurement.
type rush struct {
	elapsed                   time.Duration // from the first request to the last response
	winners, pending, retries int
}

func (p *prizeBench) run(ctx context.Context) (t *table, err error) {
	if min(p.vouchers, p.clients, p.rounds) < 1 || p.teams < p.vouchers {
		return nil, errors.New("--vouchers, --clients and --rounds must be at least 1, and --teams at least --vouchers")
	}
	if p.bed, err = p.start(ctx, replicas, nil); err != nil {
		return nil, err
	}
	defer p.bed.close()
	if _, err := p.measure(ctx, true, false); err != nil { // a warm-up
		return nil, err
	}
	t = newTable(chart{x: "round", panels: [][]string{{"ratio"}}},
		"round", "plain_solves/s", "prize_solves/s", "ratio", "winners", "pending", "retries")
	if err := p.compare(ctx, t, "healthy", false); err != nil {
		return t, err
	}
	return t, p.compare(ctx, t, "leader killed", true)
}

// compare adds a row for each round, and one for their total.
func (p *prizeBench) compare(ctx context.Context, t *table, label string, kill bool) error {
	var plainTotal, prizeTotal float64 // seconds
	for round := range p.rounds {
		results := map[bool]rush{}
		for _, withPrize := range []bool{round%2 == 1, round%2 == 0} {
			r, err := p.measure(ctx, withPrize, kill)
			if err != nil {
				return err
			}
			results[withPrize] = r
		}
		r := results[true]
		plain := results[false].elapsed.Seconds()
		prize := r.elapsed.Seconds()
		plainTotal += plain
		prizeTotal += prize
		solves := float64(p.teams)
		name := fmt.Sprint(label, " ", round+1)
		t.add(name, solves/plain, solves/prize, plain/prize, r.winners, r.pending, r.retries)
		progress("%s: %.2f s without a prize, %.2f s with one.", name, plain, prize)
	}
	solves := float64(p.teams * p.rounds)
	t.add(label+", all", solves/plainTotal, solves/prizeTotal, plainTotal/prizeTotal, nil, nil, nil)
	return nil
}

func (p *prizeBench) measure(ctx context.Context, withPrize, kill bool) (r rush, err error) {
	ctx, cancel := context.WithTimeout(ctx, rushTimeout)
	defer cancel()
	hunt, err := p.createHunt(ctx, withPrize)
	if err != nil {
		return r, err
	}
	victim, err := p.ownerNode(ctx, hunt.ID)
	if err != nil {
		return r, err
	}
	solves, err := load.SolveAll(ctx, p.bed.URLs(), hunt, p.clients, func(team int) {
		if kill && team == p.vouchers/2 {
			p.bed.Kill(victim)
		}
	})
	if err != nil {
		return r, err
	}
	first := slices.MinFunc(solves, func(a, b load.Solve) int { return a.Sent.Compare(b.Sent) })
	for _, s := range solves {
		r.elapsed = max(r.elapsed, s.Acked.Sub(first.Sent))
		r.retries += s.Retries
	}
	if withPrize {
		if err := p.verify(ctx, hunt, solves, &r); err != nil {
			return r, err
		}
	}
	if kill {
		if err := p.bed.Restart(ctx, victim); err != nil {
			return r, err
		}
		if err := p.bed.settle(ctx); err != nil {
			return r, err
		}
	}
	_, err = client.Call(ctx, p.bed.client, rest.DeleteHunt, rest.HuntPath{Hunt: hunt.ID}, nil)
	return r, err
}

func (p *prizeBench) createHunt(ctx context.Context, withPrize bool) (load.Hunt, error) {
	id := fsm.HuntID(p.bed.newID())
	doc := map[string]any{
		"id":    id,
		"clues": []any{map[string]any{"id": load.FirstClue, "points": 1, "answers": []string{load.FirstAnswer}}},
	}
	if withPrize {
		codes := make([]string, p.vouchers)
		for i := range codes {
			codes[i] = fmt.Sprintf("VOUCHER-%06d", i)
		}
		doc["prizes"] = []any{map[string]any{"id": prizeID, "title": "Voucher", "clue": load.FirstClue, "codes": codes}}
	}
	text, err := json.Marshal(doc)
	if err != nil {
		return load.Hunt{}, err
	}
	if _, err := client.Call(ctx, p.bed.client, rest.CreateHunt, nil, text); err != nil {
		return load.Hunt{}, fmt.Errorf("create the benchmark's hunt: %w", err)
	}
	return load.Register(ctx, p.bed.client, id, p.teams)
}

// ownerNode returns the node that leads the partition of a hunt's prize.
func (p *prizeBench) ownerNode(ctx context.Context, hunt fsm.HuntID) (int, error) {
	leader, err := load.Leaders(ctx, p.bed.client)
	if err != nil {
		return 0, err
	}
	return slices.Index(p.bed.URLs(), leader(hunt, rules.PrizeOwner(prizeID))), nil
}

// verify compares the outcome of every solve with the list of winners, and counts them in r.
func (p *prizeBench) verify(ctx context.Context, hunt load.Hunt, solves []load.Solve, r *rush) error {
	holders := map[string]fsm.TeamID{} // by code
	firstMiss := time.Now()
	var lastWin time.Time // when its solve was sent
	for i, s := range solves {
		team := hunt.Teams[i].ID
		var result rest.Submission
		err := json.Unmarshal(s.Response, &result)
		if err != nil || len(result.Prizes) != 1 {
			return fmt.Errorf("the response to %s has no prize: %s", team, s.Response)
		}
		prize := result.Prizes[0]
		if prize.State == "missed" && s.Acked.Before(firstMiss) {
			firstMiss = s.Acked
		}
		if prize.State == "pending" {
			r.pending++
			if prize, err = p.awaitOutcome(ctx, hunt.ID, team); err != nil {
				return err
			}
		}
		if prize.State == "won" {
			r.winners++
			holders[prize.Code] = team
			if s.Sent.After(lastWin) {
				lastWin = s.Sent
			}
		}
	}
	if r.winners != p.vouchers || len(holders) != p.vouchers {
		return fmt.Errorf("%d teams have won %d distinct codes, want %d", r.winners, len(holders), p.vouchers)
	}
	if lastWin.After(firstMiss) {
		return fmt.Errorf("a solve has won that was sent %v after a miss", lastWin.Sub(firstMiss))
	}
	return p.verifyList(ctx, hunt.ID, holders)
}

func (p *prizeBench) awaitOutcome(ctx context.Context, hunt fsm.HuntID, team fsm.TeamID) (rest.TeamPrize, error) {
	for {
		t, err := client.Call(ctx, p.bed.client, rest.GetTeam, rest.TeamParams{Hunt: hunt, Team: team}, nil)
		if err != nil {
			return rest.TeamPrize{}, fmt.Errorf("wait for the outcome of %s: %w", team, err)
		}
		if len(t.Prizes) == 1 && t.Prizes[0].State != "pending" {
			return t.Prizes[0], nil
		}
		delay.Sleep(ctx, pollInterval)
	}
}

// verifyList requires that the list of winners equals holders, which it empties.
func (p *prizeBench) verifyList(ctx context.Context, hunt fsm.HuntID, holders map[string]fsm.TeamID) error {
	params := rest.WinnersParams{Hunt: hunt, Prize: prizeID}
	for more := true; more; more = params.PageToken != "" {
		page, err := client.Call(ctx, p.bed.client, rest.ListPrizeWinners, params, nil)
		if err != nil {
			return err
		}
		for _, w := range page.Winners {
			if holders[w.Code] != w.Team {
				return fmt.Errorf("%s is listed with %s, which was shown to %q", w.Team, w.Code, holders[w.Code])
			}
			delete(holders, w.Code)
		}
		params.PageToken = page.NextPageToken
	}
	if len(holders) > 0 {
		return fmt.Errorf("%d winners are not listed", len(holders))
	}
	return nil
}
