package prizes

import (
	"context"
	"encoding/binary"
	"fmt"
	"slices"
	"time"

	"cairn/cluster/admission"
	"cairn/cluster/engine"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/call"
	"cairn/cluster/hunt/compiled"
	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
)

const (
	// settleTimeout bounds how long the response to a solve waits for its prizes.
	settleTimeout = 2 * time.Second
	// stepTimeout bounds a wait for teams' partitions, so that a partition without a quorum does not hold up the rest.
	stepTimeout = 1500 * time.Millisecond
)

// HashAddress returns the hash that is stored in place of the network address of a guess, or 0 if the hunt needs no
// address. The hash is keyed, because there are few enough addresses to try them all. It differs between hunts.
func (s *Service) HashAddress(session *access.Session, address string) uint64 {
	st := s.engine.Metadata().State()
	if entry, _ := st.Hunt(session.Ref().ID); !entry.HasPrizes || address == "" || session.IsStaff() {
		return 0
	}
	sum := s.engine.Keyring().KeyedHash(fmt.Appendf(nil, "prize address %d %s", session.Ref().Incarnation, address))
	return binary.BigEndian.Uint64(sum) | 1
}

// Settle claims the pending prizes in the result of a guess, replaces them with their outcomes, and calls Complete. A
// prize that is not decided in time remains pending, and Maintain settles it later. address is a result of HashAddress.
// Settle authorizes nothing.
func (s *Service) Settle(ctx context.Context, session *access.Session, address uint64, result *view.Submission) error {
	if result == nil {
		return nil
	}
	if slices.ContainsFunc(result.Prizes, isReady) {
		s.claimAll(ctx, session.Ref(), session.Team(), address, result.Prizes)
	}
	return s.Complete(ctx, session.Language(), session.Ref(), session.Team(), result)
}

// isReady reports whether a prize is pending, and waits for no decision of staff.
func isReady(p view.TeamPrize) bool { return p.State == view.PrizePending && p.Wait == view.NoWait }

// SettleClue is called after a judge's decision about a clue. It settles the claims to the clue's prizes that have
// waited for that decision. If it fails, Maintain settles them later. It authorizes nothing.
func (s *Service) SettleClue(ctx context.Context, h *compiled.Hunt, clue fsm.ClueID) {
	ctx, cancel := withinResponse(ctx)
	defer cancel()
	for i := range h.Document.Prizes {
		if p := &h.Document.Prizes[i]; p.Clue == clue && p.Rule().Count > 0 {
			_, _ = s.callSweep(ctx, h, p.ID)
		}
	}
}

// keepsTurns reports whether a claim to a prize may have to wait behind an earlier submission that awaits a judge. That
// submission may be in any partition, so only a sweep of all partitions can decide the claim.
func (s *Service) keepsTurns(h *compiled.Hunt, prize string) bool {
	p := h.Document.Prize(prize)
	return p != nil && h.Document.NeedsJudge(p)
}

// withinResponse returns the context for settling prizes after a request's own command.
func withinResponse(ctx context.Context) (context.Context, context.CancelFunc) {
	// The command is committed, so its response must not time out. Settling takes at most half of the time
	// that remains.
	timeout := settleTimeout
	if deadline, ok := ctx.Deadline(); ok {
		timeout = min(timeout, time.Until(deadline)/2)
	}

	// This request may send a batch with other teams' claims, so it continues if its own client
	// disconnects.
	return context.WithTimeout(context.WithoutCancel(ctx), timeout)
}

// claimAll replaces each pending prize with its outcome, if that is recorded in time.
func (s *Service) claimAll(
	ctx context.Context, hunt fsm.HuntRef, team fsm.TeamID, address uint64, prizes []view.TeamPrize,
) {
	ctx, cancel := withinResponse(ctx)
	defer cancel()

	for i, p := range prizes {
		if !isReady(p) || ctx.Err() != nil {
			continue
		}
		h, err := s.huntCache.LoadVersion(ctx, hunt, p.Version)
		if err != nil || s.keepsTurns(h, p.ID) {
			continue
		}

		claim := view.PendingClaim{Claimant: view.Claimant{Team: team, Generation: p.Generation}}
		if declared := h.Document.Prize(p.ID); declared != nil && declared.PerAddress != 0 {
			claim.Address = address
		}
		if outcome, ok := s.claim(ctx, batchKey{hunt, p.ID, p.Version}, claim); ok {
			prizes[i] = outcome
		}
	}
}

// Complete applies Present to a submission. Titles suit language, an Accept-Language header. It returns OutcomeUnknown
// if this node cannot load the code of a win.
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
	h, err := s.huntCache.LoadVersion(ctx, hunt, version)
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

// batch holds the claims that arrive while the previous batch is at the ledger, as in a group commit.
type batch struct {
	claims   []view.PendingClaim // guarded by Service.mu until closed is set
	closed   bool
	claimed  chan struct{} // closed once the next batch may be sent
	done     chan struct{} // closed once outcomes is set
	outcomes map[view.Claimant]view.TeamPrize
}

// claim returns a team's recorded outcome, if it gets one in time. The caller that starts a batch sends it, and
// the callers that join the batch wait.
func (s *Service) claim(ctx context.Context, key batchKey, claim view.PendingClaim) (view.TeamPrize, bool) {
	s.mu.Lock()
	previous := s.batches[key]
	b := previous
	if b == nil || b.closed || len(b.claims) == rules.MaxPrizeBatch {
		b = &batch{claimed: make(chan struct{}), done: make(chan struct{})}
		s.batches[key] = b
	}
	b.claims = append(b.claims, claim)
	s.mu.Unlock()

	if b != previous {
		s.send(ctx, key, b, previous)
		outcome, ok := b.outcomes[claim.Claimant]
		return outcome, ok
	}
	if !admission.Await(ctx, b.done) {
		return view.TeamPrize{}, false
	}
	outcome, ok := b.outcomes[claim.Claimant]
	return outcome, ok
}

// send waits for the previous batch, claims the prize for b's teams, and records the outcomes. While it waits,
// further teams join b.
func (s *Service) send(ctx context.Context, key batchKey, b, previous *batch) {
	defer close(b.done)

	if previous != nil {
		admission.Await(ctx, previous.claimed)
	}
	s.mu.Lock()
	b.closed = true
	s.mu.Unlock()

	ledger := s.ledgerOf(key.hunt, key.prize)
	cmd := newClaim(key.version, b.claims, 0)
	var l *view.Ledger
	err := engine.Contain(s.log, key.hunt.ID, func() (err error) { // the next batch is waiting
		l, err = ledger.propose(ctx, cmd)
		return err
	})

	// The next batch may go to the ledger while this batch is recorded in the teams' partitions.
	s.mu.Lock()
	if s.batches[key] == b {
		delete(s.batches, key)
	}
	s.mu.Unlock()
	close(b.claimed)

	if err == nil {
		b.outcomes = ledger.recordClaim(ctx, cmd.Teams, l)
	}
}

// newClaim returns the command for a list of claims, which are in the order of their turns. A claim that waits for a
// judge is left out, but reserves a unit of the prize ahead of all later claims. For example, if red waits for a judge
// and blue follows, the command names only blue, with PendingBefore = 1.
//
// Unless perAddress is 0, one network address reserves at most that many units. Otherwise a player could block the
// prize by sending photos from many teams.
func newClaim(version uint64, claims []view.PendingClaim, perAddress int) *game.ClaimPrize {
	cmd := &game.ClaimPrize{PendingUnder: version}
	var reserved uint32
	unjudged := map[uint64]int{} // by address
	for _, c := range claims {
		if c.Wait != view.WaitForJudge {
			cmd.Teams = append(cmd.Teams, c.Claimant)
			cmd.Addresses = append(cmd.Addresses, c.Address)
			cmd.PendingBefore = append(cmd.PendingBefore, reserved)
			continue
		}

		unjudged[c.Address]++
		beyondLimit := perAddress != 0 && c.Address != 0 && unjudged[c.Address] > perAddress
		if !beyondLimit {
			reserved++
		}
	}

	// Usually all elements are zero, and the log need not hold them.
	cmd.Addresses = unlessZero(cmd.Addresses)
	cmd.PendingBefore = unlessZero(cmd.PendingBefore)
	return cmd
}

func unlessZero[T uint32 | uint64](list []T) []T {
	if len(list) == 0 || slices.Max(list) == 0 {
		return nil
	}
	return list
}

// recordClaim records the ledger's response to a claim, and returns the outcomes that the teams then have.
func (ledger ledgerClient) recordClaim(
	ctx context.Context, teams []view.Claimant, l *view.Ledger,
) map[view.Claimant]view.TeamPrize {
	// The response lists only the winners. The other teams have missed the prize if it is gone, and otherwise stay
	// pending. A miss is a decision without a number, and so is a hold for approval.
	decisions := l.Winners
	won := map[view.Claimant]bool{}
	for _, w := range l.Winners {
		won[w.Claimant] = true
	}
	for _, team := range l.Held {
		decisions = append(decisions, view.Winner{Claimant: team})
	}
	for _, team := range teams {
		if l.Gone && !won[team] {
			decisions = append(decisions, view.Winner{Claimant: team})
		}
	}

	// An outcome is reported only as the team's journal has it. A team whose command failed stays pending.
	outcomes := map[view.Claimant]view.TeamPrize{}
	for i, res := range ledger.record(ctx, l, decisions) {
		list, err := call.Result[[]view.TeamPrize](&res)
		if err != nil {
			continue
		}
		for _, p := range *list {
			if p.ID == ledger.prize && !isReady(p) {
				outcomes[decisions[i].Claimant] = p
			}
		}
	}
	return outcomes
}
