package prizes

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"cairn/cluster/engine"
	"cairn/cluster/hunt/call"
	"cairn/cluster/hunt/catalog"
	"cairn/fsm"
	"cairn/fsm/controller"
	"cairn/fsm/game"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

const (
	// maxJobs bounds the concurrent jobs of Maintain.
	maxJobs = 64
	// fenceTimeout is how long an edit has to commit after its fence.
	fenceTimeout = 10 * time.Second
	// reconcileTimeout allows for a scan of rules.MaxWinners.
	reconcileTimeout = 30 * time.Second
)

// Maintain finishes the prize work that requests have left in the partitions that this node leads. It finds that
// work in its local replicas, so it sends nothing unless there is some. The next call retries what fails.
func (s *Service) Maintain(ctx context.Context) {
	var jobs errgroup.Group
	jobs.SetLimit(maxJobs)
	for _, entry := range s.engine.Metadata().State().Hunts() {
		if !entry.HasPrizes {
			continue
		}

		ref := fsm.HuntRef{ID: entry.ID, Incarnation: entry.Incarnation}
		for _, r := range s.engine.Replicas() {
			var list []game.PrizeWork
			if r.Leads() {
				r.View(func(m *partition.Machine) { list = game.NewReader(m, ref).PrizeWork() })
			}

			for _, work := range list {
				jobs.Go(func() error {
					err := s.finish(ctx, r, ref, work)
					// A deleted hunt, a partition without a quorum and a shutdown are expected, and not logged.
					unexpected := call.IgnoreNotFound(err) != nil && !call.Unconfirmed(err) && ctx.Err() == nil
					if unexpected {
						s.log.Warn("failed to settle a prize; will retry",
							"hunt", ref.ID, "prize", work.Prize, "err", err)
					}
					return nil
				})
			}
		}
	}

	_ = jobs.Wait() // the errors are logged
}

// finish does the work that the replica r has left for one prize.
func (s *Service) finish(ctx context.Context, r engine.Replica, ref fsm.HuntRef, work game.PrizeWork) error {
	var h *catalog.Hunt
	err := withTimeout(ctx, stepTimeout, func(ctx context.Context) (err error) {
		h, err = s.catalog.LoadVersion(ctx, ref, work.Version)
		return err
	})
	if err != nil {
		return err
	}

	// After a recovery the ledger may lack wins, and nothing can be decided until it has them.
	o := s.owner(ref, work.Prize)
	if work.Unreconciled {
		return withTimeout(ctx, reconcileTimeout, func(ctx context.Context) error { return s.reconcile(ctx, h, o) })
	}

	// The remaining steps are independent, so each is tried even if another fails.
	var errs []error
	step := func(f func(context.Context) error) { errs = append(errs, withTimeout(ctx, catalog.MaintainTimeout, f)) }

	// A fence should be followed by a new version of the hunt. If the node that set it has crashed, or its edit was
	// rejected, none comes, and the owner would never decide a claim again.
	fenceExpired := work.FencedAt != 0 &&
		s.engine.Metadata().Now().Std().Sub(work.FencedAt.Std()).Abs() > fenceTimeout
	if fenceExpired {
		step(func(ctx context.Context) error { return s.liftFence(ctx, ref, work.Version) })
	}

	if work.Undelivered {
		step(func(ctx context.Context) error { return s.deliverAll(ctx, o) })
	}

	if work.Pending {
		err := withTimeout(ctx, catalog.MaintainTimeout, func(ctx context.Context) error {
			_, err := s.callSweep(ctx, h, work.Prize)
			return err
		})
		// The aggregator's sweep needs every partition of the hunt. This partition's teams must depend only on
		// its own quorum and the owner's, so after a failure their claims are sent from here.
		if err != nil {
			step(func(ctx context.Context) error { return o.sweepReplica(ctx, h, r) })
		}
	}
	return errors.Join(errs...)
}

func withTimeout(ctx context.Context, timeout time.Duration, f func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	return f(ctx)
}

// liftFence gives the hunt a version after a fenced one. An edit of the fenced version then fails.
func (s *Service) liftFence(ctx context.Context, ref fsm.HuntRef, fenced uint64) error {
	if _, err := s.engine.Metadata().Propose(ctx, &controller.AdvanceHunt{Hunt: ref, Past: fenced}); err != nil {
		return err
	}
	h, err := s.catalog.LoadVersion(ctx, ref, fenced+1)
	if err == nil {
		_, err = s.catalog.Publish(ctx, h)
	}
	return err
}

// serveSweep settles the pending claims of all partitions in the order of their solves. It runs on the hunt's
// aggregator, so that the partitions' leaders share one sweep.
func (s *Service) serveSweep(ctx context.Context, h *catalog.Hunt, prize string) (struct{}, error) {
	listAll := func(q view.ListPendingClaims) ([]view.PendingClaim, error) {
		ctx, cancel := context.WithTimeout(ctx, stepTimeout)
		defer cancel()
		lists, _, err := call.ReadAll(ctx, s.engine, view.Scope{Hunt: h.Ref()}, engine.Default, q)
		return slices.Concat(lists...), err
	}

	_, err, _ := s.sweeps.Do(fmt.Sprint(h.Incarnation, " ", prize), func() (any, error) {
		return nil, s.owner(h.Ref(), prize).sweep(ctx, h, listAll)
	})
	return struct{}{}, err
}

// sweepReplica settles the pending claims of one local replica.
func (o owner) sweepReplica(ctx context.Context, h *catalog.Hunt, r engine.Replica) error {
	return o.sweep(ctx, h, func(q view.ListPendingClaims) (list []view.PendingClaim, err error) {
		r.View(func(m *partition.Machine) { list, err = game.NewReader(m, o.hunt).ListPendingClaims(q) })
		return list, err
	})
}

// sweep settles the claims that list returns, for at most about stepTimeout.
func (o owner) sweep(
	ctx context.Context, h *catalog.Hunt, list func(view.ListPendingClaims) ([]view.PendingClaim, error),
) error {
	status, err := o.read(ctx, view.GetLedger{})
	if err != nil {
		return err
	}
	suspended := status.Resumed < h.Recovered
	fenced := status.Fenced >= h.Version
	if suspended || fenced {
		return nil // the owner would decide no claim
	}

	for began := time.Now(); time.Since(began) < stepTimeout; {
		pending, err := list(view.ListPendingClaims{Prize: o.prize, Version: h.Version})
		if err != nil || len(pending) == 0 {
			return err
		}
		slices.SortFunc(pending, view.PendingClaim.Compare)
		teams := make([]view.Claimant, min(len(pending), rules.MaxPrizeBatch))
		for i := range teams {
			teams[i] = pending[i].Claimant
		}

		ledger, err := o.propose(ctx, &game.ClaimPrize{Teams: teams, PendingUnder: h.Version})
		if err != nil {
			return err
		}

		// Only a full batch can have left claims over. If none was settled, the next batch would be the same.
		settled := o.recordClaim(ctx, teams, ledger)
		if len(settled) == 0 || len(teams) < rules.MaxPrizeBatch {
			break
		}
	}
	return nil
}

// deliverAll delivers the ledger's undelivered entries. It continues after a failure, so that a partition without
// a quorum does not hold up the winners in the others.
func (s *Service) deliverAll(ctx context.Context, o owner) (failed error) {
	q := view.GetLedger{Undelivered: true, Limit: rules.MaxPrizeBatch}
	for {
		l, err := o.read(ctx, q)
		if err != nil || len(l.Winners) == 0 {
			return cmp.Or(failed, err)
		}
		if err := s.deliver(ctx, o, l); err != nil {
			failed = err
		}
		if len(l.Winners) < q.Limit {
			return failed
		}
		q.After = l.Winners[q.Limit-1].Number
	}
}

// deliver records entries in their teams' journals, and acknowledges those that arrive or whose team is deleted.
func (s *Service) deliver(ctx context.Context, o owner, l *view.Ledger) (failed error) {
	ack := &game.AckWinners{ReadUnder: l.Version}
	for i, res := range o.record(ctx, l.Version, l.Winners) {
		if res.Err == nil || res.Err.Kind == fsm.NotFound {
			ack.Winners = append(ack.Winners, l.Winners[i])
		} else {
			failed = res.Err
		}
	}
	if len(ack.Winners) == 0 {
		return failed
	}

	// Acknowledging a revocation frees its place. If the prize was gone, the owner then fences its version, because
	// partitions rely on a prize staying gone within a version. No team can win the place until the next one.
	after, err := o.propose(ctx, ack)
	revoked := slices.ContainsFunc(ack.Winners, func(w view.Winner) bool { return w.Revoked })
	if err == nil && revoked && after.Fenced != 0 {
		err = s.liftFence(ctx, o.hunt, after.Fenced)
	}
	return cmp.Or(failed, err)
}

// reconcile adds the wins in the teams' journals to the ledger.
func (s *Service) reconcile(ctx context.Context, h *catalog.Hunt, o owner) error {
	// A decision from before the recovery may still be in flight. Once every partition has the new version, none
	// records it, so the scan below sees every win that a journal will ever have from that time.
	err := withTimeout(ctx, catalog.MaintainTimeout, func(ctx context.Context) error {
		_, err := s.catalog.Publish(ctx, h)
		return err
	})
	if err != nil {
		return err
	}

	lists, _, err := engine.Gather(ctx, s.engine, o.hunt, engine.Default, o.recordedWinners)
	if err != nil {
		return err
	}
	for winners := range slices.Chunk(slices.Concat(lists...), rules.MaxPrizeBatch) {
		if _, err := o.propose(ctx, &game.ReconcilePrize{Recovered: h.Recovered, Winners: winners}); err != nil {
			return err
		}
	}

	if _, err := o.propose(ctx, &game.ReconcilePrize{Recovered: h.Recovered, Done: true}); err != nil {
		return err
	}
	return s.deliverAll(ctx, o)
}

// recordedWinners returns the wins in the journals of one partition's teams.
func (o owner) recordedWinners(read engine.ReadFunc) (all []view.Winner, _ error) {
	q := view.ListRecordedWinners{Prize: o.prize}
	for {
		page, _, err := call.Read(read, view.Scope{Hunt: o.hunt}, q)
		all = append(all, page...)
		if err != nil || len(page) < rules.MaxPrizeBatch {
			return all, err
		}
		q.After = page[len(page)-1].Team
	}
}
