package prizes

import (
	"context"
	"slices"
	"time"

	"cairn/cluster/hunt/call"
	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
)

const (
	// settleTimeout bounds how long the response to a solve waits for its prizes.
	settleTimeout = 2 * time.Second
	// stepTimeout bounds a wait for teams' partitions, so that one without a quorum does not stop the others.
	stepTimeout = 1500 * time.Millisecond
)

// Settle decides the pending prizes of a submission, and calls Complete. What it cannot decide in time remains
// pending, and Maintain finishes it. Titles suit language, an Accept-Language header. It authorizes nothing.
func (s *Service) Settle(
	ctx context.Context, language string, hunt fsm.HuntRef, team fsm.TeamID, result *view.Submission,
) error {
	if result == nil {
		return nil
	}
	if slices.ContainsFunc(result.Prizes, func(p view.TeamPrize) bool { return p.State == view.PrizePending }) {
		s.claimAll(ctx, hunt, team, result.Prizes)
	}
	return s.Complete(ctx, language, hunt, team, result)
}

// claimAll replaces each pending prize with its outcome, if that is recorded in time.
func (s *Service) claimAll(ctx context.Context, hunt fsm.HuntRef, team fsm.TeamID, prizes []view.TeamPrize) {
	// The solve is committed, so its response must not time out. Half of the remaining time is left for it.
	timeout := settleTimeout
	if deadline, ok := ctx.Deadline(); ok {
		timeout = min(timeout, time.Until(deadline)/2)
	}

	// This request may be the one that sends a batch with other teams' claims, so it continues if its own client
	// disconnects.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), timeout)
	defer cancel()

	for i, p := range prizes {
		if p.State != view.PrizePending || ctx.Err() != nil {
			continue
		}
		claimant := view.Claimant{Team: team, Generation: p.Generation}
		if outcome, ok := s.claim(ctx, batchKey{hunt, p.ID, p.Version}, claimant); ok {
			prizes[i] = outcome
		}
	}
}

// Complete applies Present to a submission. It returns OutcomeUnknown if this node cannot load the code of a win.
func (s *Service) Complete(
	ctx context.Context, language string, hunt fsm.HuntRef, team fsm.TeamID, result *view.Submission,
) error {
	if len(result.Prizes) == 0 {
		return nil
	}

	// The code of a win must be looked up in a document that is at least as new as the win.
	var version uint64
	for _, p := range result.Prizes {
		if p.State == view.PrizeWon {
			version = max(version, p.Version)
		}
	}
	h, err := s.catalog.LoadVersion(ctx, hunt, version)
	if err != nil {
		return fsm.Errorf(fsm.OutcomeUnknown, "cannot load the hunt's prizes; repeat the request with the same key")
	}
	result.Prizes = Present(s.engine, h.In(language), team, result.Prizes)
	return nil
}

type batchKey struct {
	hunt    fsm.HuntRef
	prize   string
	version uint64
}

// batch holds the claims that arrive while the previous batch is at the owner, as in a group commit.
type batch struct {
	teams    []view.Claimant // guarded by Service.mu until closed is set
	closed   bool
	claimed  chan struct{} // closed once the next batch may be sent
	done     chan struct{} // closed once outcomes is set
	outcomes map[view.Claimant]view.TeamPrize
}

// claim returns a team's recorded outcome, if it gets one in time. The caller that starts a batch sends it, and
// the others wait.
func (s *Service) claim(ctx context.Context, key batchKey, team view.Claimant) (view.TeamPrize, bool) {
	s.mu.Lock()
	previous := s.batches[key]
	b := previous
	if b == nil || b.closed || len(b.teams) == rules.MaxPrizeBatch {
		b = &batch{claimed: make(chan struct{}), done: make(chan struct{})}
		s.batches[key] = b
	}
	b.teams = append(b.teams, team)
	s.mu.Unlock()

	if b != previous {
		s.send(ctx, key, b, previous)
		outcome, ok := b.outcomes[team]
		return outcome, ok
	}
	select {
	case <-b.done:
		outcome, ok := b.outcomes[team]
		return outcome, ok
	case <-ctx.Done():
		return view.TeamPrize{}, false
	}
}

// send waits for the previous batch, claims the prize for b's teams, and records the outcomes. While it waits,
// further teams join b.
func (s *Service) send(ctx context.Context, key batchKey, b, previous *batch) {
	defer close(b.done)

	if previous != nil {
		select {
		case <-previous.claimed:
		case <-ctx.Done():
		}
	}
	s.mu.Lock()
	b.closed = true
	s.mu.Unlock()

	o := s.owner(key.hunt, key.prize)
	l, err := o.propose(ctx, &game.ClaimPrize{Teams: b.teams, PendingUnder: key.version})

	// The next batch may go to the owner while this one is recorded in the teams' partitions.
	s.mu.Lock()
	if s.batches[key] == b {
		delete(s.batches, key)
	}
	s.mu.Unlock()
	close(b.claimed)

	if err == nil {
		b.outcomes = o.recordClaim(ctx, b.teams, l)
	}
}

// recordClaim records the owner's response to a claim, and returns the outcomes that the teams then have.
func (o owner) recordClaim(
	ctx context.Context, teams []view.Claimant, l *view.Ledger,
) map[view.Claimant]view.TeamPrize {
	// The response lists only the winners. The other teams have missed the prize if it is gone, and otherwise stay
	// pending. A miss is a decision without a number.
	decisions := l.Winners
	won := map[view.Claimant]bool{}
	for _, w := range l.Winners {
		won[w.Claimant] = true
	}
	for _, team := range teams {
		if l.Gone && !won[team] {
			decisions = append(decisions, view.Winner{Claimant: team})
		}
	}

	// An outcome is reported only as the team's journal has it. A team whose command failed stays pending.
	outcomes := map[view.Claimant]view.TeamPrize{}
	for i, res := range o.record(ctx, l.Version, decisions) {
		list, err := call.Result[[]view.TeamPrize](ctx, &res)
		if err != nil {
			continue
		}
		for _, p := range *list {
			if p.ID == o.prize && p.State != view.PrizePending {
				outcomes[decisions[i].Claimant] = p
			}
		}
	}
	return outcomes
}
