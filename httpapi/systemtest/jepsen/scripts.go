package jepsen

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strconv"
	"sync"
	"time"

	"cairn/cluster/delay"
	"cairn/fsm"
	"cairn/httpapi/rest"
)

// Scripts are the five workloads that play beside the quiz, each in a hunt of its own. They have the rules that the
// quiz's model lacks: LiveUpdates, PrizeClaims, StaffPrizes, PlayTiming and PlayOffline. A Warehouse follows the quiz,
// and each of their hunts that has no prizes.
type Scripts struct {
	Live   *LiveUpdates
	Claims *PrizeClaims
	Staff  *StaffPrizes

	client  *Client
	timeout time.Duration
	stop    context.CancelFunc
	playing sync.WaitGroup
	errs    [5]error // of each script

	warehouses []*Warehouse
	following  sync.WaitGroup
}

// OpenScripts creates the hunts that must exist before the faults begin.
func OpenScripts(ctx context.Context, w Workload, c *Client, log *Log) (*Scripts, error) {
	s := &Scripts{Live: NewLiveUpdates(c, w.Seed), Claims: NewPrizeClaims(w, c, log), client: c, timeout: w.Timeout}
	if err := s.Claims.Open(ctx); err != nil {
		return s, err
	}

	s.Staff = NewStaffPrizes(w, c, log)
	return s, s.Staff.Open(ctx)
}

// Start plays all scripts in the background, with their steps spread over d. The prizes of PrizeClaims must run out
// during faults, so that script is spread over the time for which faults are injected.
func (s *Scripts) Start(ctx context.Context, d, faults time.Duration) {
	ctx, s.stop = context.WithCancel(ctx)
	s.playing.Go(func() { s.errs[0] = s.Live.PlayWithin(ctx, s.timeout, d) })
	s.playing.Go(func() { s.errs[1] = PlayTiming(ctx, s.client, s.timeout, d) })
	s.playing.Go(func() { s.errs[2] = PlayOffline(ctx, s.client, s.timeout, d) })
	s.playing.Go(func() { s.errs[3] = s.Claims.Play(ctx, faults) })
	s.playing.Go(func() { s.errs[4] = s.Staff.Play(ctx, d) })

	for _, hunt := range []fsm.HuntID{HuntID, LiveID, timingHunt.Hunt, offlineTeam.Hunt} {
		w := &Warehouse{Client: s.client, Hunt: hunt, Timeout: s.timeout}
		s.warehouses = append(s.warehouses, w)
		s.following.Go(func() { w.Follow(ctx, d/20) })
	}
}

// Await waits for the steps that the faults have delayed, and stops the scripts after the given time. It returns an
// error if a script did not finish, or got a wrong response.
func (s *Scripts) Await(within time.Duration) error {
	defer s.following.Wait()
	defer s.stop()
	defer time.AfterFunc(within, s.stop).Stop()
	s.playing.Wait()
	return errors.Join(s.errs[:]...)
}

// Audit reads the final state of the prizes, through the given nodes in turn. The cluster must be healthy.
func (s *Scripts) Audit(ctx context.Context, nodes []int) {
	s.Claims.Audit(ctx, nodes)
	s.Staff.Audit(ctx, nodes)
}

// CheckWarehouses returns the first finding of Warehouse.Check. Await must have returned, and the cluster must be
// healthy. timeout applies to each call.
func (s *Scripts) CheckWarehouses(ctx context.Context, nodes []int, timeout time.Duration) error {
	ctx, cancel := context.WithTimeout(ctx, 3*time.Minute) // well above fsm.MaxLead
	defer cancel()
	for _, w := range s.warehouses {
		w.Timeout = timeout
		if err := w.Check(ctx, nodes); err != nil {
			return err
		}
	}
	return nil
}

// script is a sequence of changes to a hunt that has no other client.
type script []scriptStep

// scriptStep is one request of a script. prepare runs once, and call runs until it succeeds.
type scriptStep struct {
	name    string
	prepare func() // may be nil
	call    func(ctx context.Context, node int, key string) error
}

// play retries each step on random nodes until the step is acknowledged, and then calls after with the step's name. It
// returns an error if ctx ends first. The idempotency key of a step is its position in the script.
func (s script) play(ctx context.Context, nodes func() int, timeout time.Duration, after func(step string)) error {
	for i, step := range s {
		if step.prepare != nil {
			step.prepare()
		}

		for {
			call, cancel := context.WithTimeout(ctx, timeout)
			err := step.call(call, rand.IntN(nodes()), strconv.Itoa(i))
			cancel()
			if err == nil {
				break
			}
			if !delay.Sleep(ctx, timeout/32) {
				return fmt.Errorf("step %d, %s: %w", i, step.name, err)
			}
		}

		after(step.name)
	}
	return nil
}

// pace returns a function for play that spreads the steps evenly over d. After a fault has delayed a step, the next
// steps follow without a pause until the script is on time again.
func (s script) pace(ctx context.Context, d time.Duration) func(step string) {
	pause := d / time.Duration(len(s))
	next := time.Now()
	return func(string) {
		next = next.Add(pause)
		delay.Sleep(ctx, time.Until(next))
	}
}

// createStep returns the step that creates a hunt.
func (c *Client) createStep(document string) scriptStep {
	return scriptStep{"create the hunt", nil, func(ctx context.Context, node int, _ string) error {
		return c.CreateHunt(ctx, node, []byte(document))
	}}
}

// registerStep returns the step that registers a team.
func (c *Client) registerStep(hunt fsm.HuntID, team rest.NewTeam) scriptStep {
	return scriptStep{"register " + string(team.ID), nil, func(ctx context.Context, node int, _ string) error {
		return onlyErr(c.register(ctx, node, hunt, team))
	}}
}
