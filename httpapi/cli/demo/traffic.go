package demo

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"cairn/cluster/delay"
	"cairn/fsm"
	"cairn/httpapi/cli/demo/load"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

const (
	// teamsPerHunt is below fsm.HomeTeams, so that a background hunt stays in one partition.
	teamsPerHunt = 48
	// guessesPerClient is the most that one connection sends in a second. A client waits for each response, so at
	// a higher rate it would fall behind its schedule.
	guessesPerClient = 4
	// retryFor is how long a team repeats a guess that has no verdict.
	retryFor = 15 * time.Second
	// pollEvery is the interval at which the cluster's status is read while the story waits for a change.
	pollEvery = 200 * time.Millisecond
)

// backgroundHunt is a hunt whose teams only generate load.
type backgroundHunt struct {
	load.Hunt
	partition fsm.PartitionID
}

// createBackground returns one hunt for each partition of a cluster that has no teams yet.
//
// The cluster chooses a new hunt's partition, and the API does not name it. So the hunts are created one by one, and
// each is in the partition that has gained its teams. A second hunt in the same partition is left unused.
func createBackground(ctx context.Context, c *client.Client) ([]backgroundHunt, error) {
	var hunts []backgroundHunt
	teams := map[fsm.PartitionID]int{}
	for number := 1; ; number++ {
		hunt, err := createBackgroundHunt(ctx, c, number)
		if err != nil {
			return nil, err
		}

		var all []rest.Partition
		hasGrown := func(p rest.Partition) bool { return p.Teams >= teams[p.ID]+teamsPerHunt }
		err = await(ctx, func() bool {
			if list, err := client.Call(ctx, c, rest.ListPartitions, rest.Read{}, nil); err == nil {
				all = list.Partitions
			}
			return slices.ContainsFunc(all, hasGrown)
		})
		if err != nil {
			return nil, err
		}

		home := all[slices.IndexFunc(all, hasGrown)].ID
		if teams[home] == 0 {
			hunts = append(hunts, backgroundHunt{hunt, home})
		}
		teams[home] += teamsPerHunt
		if len(hunts) == len(all) {
			return hunts, nil
		}
	}
}

func createBackgroundHunt(ctx context.Context, c *client.Client, number int) (load.Hunt, error) {
	id := fsm.HuntID(fmt.Sprintf("traffic-%02d", number))
	doc, err := json.Marshal(map[string]any{
		"id":       id,
		"title":    fmt.Sprint("Simulated traffic ", number),
		"attempts": map[string]any{"cooldown": "none"}, // the load consists of wrong answers
		"clues":    []any{map[string]any{"id": load.Clue, "title": "Never solved", "answers": []string{"unguessed"}}},
	})
	if err != nil {
		return load.Hunt{}, err
	}
	if _, err := client.Call(ctx, c, rest.CreateHunt, nil, doc); err != nil {
		return load.Hunt{}, err
	}
	return load.Register(ctx, c, id, teamsPerHunt)
}

// await polls until a condition holds. Its error is the cause of the end of ctx.
func await(ctx context.Context, holds func() bool) error {
	for !holds() {
		if err := sleep(ctx, pollEvery); err != nil {
			return err
		}
	}
	return nil
}

// sleep waits for a duration. Its error is the cause of the end of ctx.
func sleep(ctx context.Context, d time.Duration) error {
	if !delay.Sleep(ctx, d) {
		return context.Cause(ctx)
	}
	return nil
}

// stream is a rate of guesses per second, which some hunts share evenly.
type stream struct {
	hunts []backgroundHunt
	rate  float64
}

// measurement is what the teams have observed during some time.
type measurement struct {
	*load.Tally
	elapsed time.Duration
	byHunt  map[fsm.HuntID]int // acknowledged guesses
}

func newMeasurement() *measurement {
	return &measurement{Tally: load.NewTally(), byHunt: map[fsm.HuntID]int{}}
}

func (m *measurement) perSecond() float64 {
	return float64(m.Accepted) / max(m.elapsed.Seconds(), 1e-3)
}

// percentile returns a latency in milliseconds.
func (m *measurement) percentile(p float64) float64 {
	return float64(m.Latency.ValueAtQuantile(p)) / 1e3
}

func (m *measurement) String() string {
	return fmt.Sprintf("%.0f guesses a second, half within %s and 99 %% within %s",
		m.perSecond(), milliseconds(m.percentile(50)), milliseconds(m.percentile(99)))
}

// plan returns a load on some hunts, without its clients and phases. The ledger gets each acknowledged guess.
func (s *story) plan(hunts []backgroundHunt) load.Plan {
	p := load.Plan{
		Addrs:    s.client.Addrs,
		Clue:     load.Clue,
		Run:      fmt.Sprint("run", s.runs.Add(1)),
		RetryFor: retryFor,
		OnAccept: func(hunt fsm.HuntID, team fsm.TeamID, key string) {
			s.ledger.Acknowledge(hunt, team, key, "incorrect")
		},
	}
	for _, h := range hunts {
		p.Hunts = append(p.Hunts, h.Hunt)
	}
	return p
}

// measure sends the streams for as long as during runs, and adds the figures to those of the current step.
func (s *story) measure(ctx context.Context, streams []stream, during func() error) (*measurement, error) {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	m := newMeasurement()
	var mu sync.Mutex // guards m and failures
	var failures []error

	var running sync.WaitGroup
	for _, stream := range streams {
		// Each hunt has clients of its own, so that a partition without a leader delays only its own teams.
		p := s.plan(stream.hunts)
		clientsPerHunt := min(1+int(stream.rate/guessesPerClient)/len(stream.hunts), teamsPerHunt)
		p.Clients = clientsPerHunt * len(stream.hunts)
		p.Phases = []load.Phase{{For: stepTimeout, Rate: stream.rate}}
		acknowledge := p.OnAccept
		p.OnAccept = func(hunt fsm.HuntID, team fsm.TeamID, key string) {
			acknowledge(hunt, team, key)
			mu.Lock()
			defer mu.Unlock()
			m.byHunt[hunt]++
		}

		running.Go(func() {
			report, err := load.Run(ctx, p)
			mu.Lock()
			defer mu.Unlock()
			if report == nil {
				failures = append(failures, err)
				return
			}
			m.Add(report.Phases[0])
			m.elapsed = max(m.elapsed, report.Elapsed)
		})
	}

	err := during()
	stop()
	running.Wait()
	s.total.Add(m.Tally)
	s.total.elapsed += m.elapsed
	return m, errors.Join(append(failures, err)...)
}
