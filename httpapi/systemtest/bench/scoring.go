package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/sync/errgroup"

	"cairn/fsm"
	"cairn/httpapi/cli/load"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

// boardPoll is the time between two reads of the leaderboard from one node.
const boardPoll = 50 * time.Millisecond

type scoring struct {
	*options
	teams, clues int
	allRows      bool
}

func scoringCommand(o *options) *cobra.Command {
	p := &scoring{options: o}
	cmd := o.command("scoring", "Measure a solve with dynamic values and bonuses against one with fixed points",
		`Creates two equal hunts, one of them dynamic. In turns, all teams of a hunt solve the next clue
through the batch endpoint, where a solve is cheapest, while its leaderboard is read continuously
from every node. cpu_us/solve includes those reads, and the target for cpu/fixed is at most 1.5.
The age of a leaderboard is the time from its newest solve to its arrival, and the target is at
most 2 s. The defaults take about two minutes.`, p.run)
	f := cmd.Flags()
	f.IntVar(&p.teams, "teams", 100_000, "`N` teams in each hunt")
	f.IntVar(&p.clues, "clues", 10, "`N` clues, which is the number of turns")
	f.BoolVar(&p.allRows, "all-rows", false,
		"read a page of 200 rows, for which each node merges the rows of all teams, as it does for ranks")
	return cmd
}

// scoredHunt is a hunt with its measurements.
type scoredHunt struct {
	load.Hunt
	name         string
	cpu, elapsed time.Duration
	ages         []float64 // seconds
}

func (p *scoring) run(ctx context.Context) (*table, error) {
	if p.teams < 1 || p.clues < 1 {
		return nil, errors.New("need at least one team and one clue")
	}
	b, err := p.start(ctx, replicas, nil)
	if err != nil {
		return nil, err
	}
	defer b.close()
	hunts := []*scoredHunt{{name: "fixed"}, {name: "dynamic"}}
	for _, h := range hunts {
		progress("Creating the %s hunt ...", h.name)
		if h.Hunt, err = load.CreateHunt(ctx, b.client, fsm.HuntID(b.newID()), p.teams); err != nil {
			return nil, err
		}
		if _, _, err := b.client.PutHunt(ctx, h.ID, "*", p.document(h.ID, h.name == "dynamic")); err != nil {
			return nil, err
		}
	}
	for clue := range p.clues {
		progress("Turn %d of %d ...", clue+1, p.clues)
		for i := range hunts { // the order alternates
			if err := p.turn(ctx, b, hunts[(clue+i)%len(hunts)], clue); err != nil {
				return nil, err
			}
		}
	}
	t := newTable(chart{x: "hunt", panels: [][]string{{"cpu_us/solve"}}},
		"hunt", "solves/s", "cpu_us/solve", "cpu/fixed", "age_p50_s", "age_max_s")
	for _, h := range hunts {
		if len(h.ages) == 0 {
			return nil, errors.New("the turns ended before a leaderboard showed them; use more --teams")
		}
		slices.Sort(h.ages)
		solves := float64(p.teams * p.clues)
		t.add(h.name, solves/h.elapsed.Seconds(), float64(h.cpu.Microseconds())/solves,
			float64(h.cpu)/float64(hunts[0].cpu),
			h.ages[len(h.ages)/2], slices.Max(h.ages))
	}
	return t, nil
}

func (p *scoring) document(id fsm.HuntID, dynamic bool) []byte {
	var clues []any
	for i := range p.clues {
		clue := map[string]any{"id": "c" + strconv.Itoa(i), "points": 500, "answers": []string{"flag"}}
		if dynamic {
			clue["scoring"] = map[string]any{"minimum": 100, "decay": p.teams}
			clue["first_solves"] = []int{30, 20, 10}
		}
		clues = append(clues, clue)
	}
	doc, _ := json.Marshal(map[string]any{"id": id, "public": true, "clues": clues}) // these types always encode
	return doc
}

// turn has every team solve a clue while the leaderboard is read.
func (p *scoring) turn(ctx context.Context, b *testbed, h *scoredHunt, clue int) error {
	before, err := load.CPU(b.PIDs())
	if err != nil {
		return err
	}
	began := time.Now()
	done := make(chan struct{})
	ages := make([][]float64, len(b.URLs()))
	var readers errgroup.Group
	for i, url := range b.URLs() {
		readers.Go(func() (err error) {
			ages[i], err = p.readBoard(ctx, url, h.ID, began, done)
			return err
		})
	}
	err = solveAll(ctx, b.client, h.Hunt, fsm.ClueID("c"+strconv.Itoa(clue)))
	h.elapsed += time.Since(began)
	close(done)
	err = errors.Join(err, readers.Wait())
	after, cpuErr := load.CPU(b.PIDs())
	h.cpu = h.cpu + after - before
	h.ages = append(h.ages, slices.Concat(ages...)...)
	return errors.Join(err, cpuErr)
}

// readBoard reads the leaderboard from one node until done is closed, and returns its ages. The
// solves of the turn arrive continuously, so none is older than the turn.
func (p *scoring) readBoard(
	ctx context.Context, url string, hunt fsm.HuntID, began time.Time, done <-chan struct{},
) (ages []float64, err error) {
	c, err := client.New([]string{url}, "")
	if err != nil {
		return nil, err
	}
	page := client.Page{Size: 100}
	if p.allRows {
		page.Size = 200
	}
	for {
		board, err := c.Standings().Leaderboard(ctx, hunt, client.Board{}, page)
		if err != nil {
			return nil, fmt.Errorf("read the leaderboard: %w", err)
		}
		age := time.Since(began)
		if board.AsOf != nil {
			age = min(age, time.Since(board.AsOf.Std()))
		}
		select {
		case <-done: // the solves have ended, so this sample may overstate the age
			return ages, nil
		case <-time.After(boardPoll):
			ages = append(ages, age.Seconds())
		}
	}
}

func solveAll(ctx context.Context, c *client.Client, hunt load.Hunt, clue fsm.ClueID) error {
	var streams errgroup.Group
	for teams := range slices.Chunk(hunt.Teams, (len(hunt.Teams)+importStreams-1)/importStreams) {
		lines := func(yield func(rest.BatchLine) bool) {
			for _, team := range teams {
				if !yield(rest.BatchLine{
					Key: string(clue) + "-" + string(team.ID), Team: team.ID, Clue: clue, Answer: "flag",
				}) {
					return
				}
			}
		}
		streams.Go(func() error {
			return c.SubmitBatch(ctx, hunt.ID, lines, func(r rest.BatchResult) error {
				if r.Error != nil {
					return client.ProblemError(r.Error)
				}
				return nil
			})
		})
	}
	return streams.Wait()
}
