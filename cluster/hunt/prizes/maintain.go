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
	"cairn/cluster/hunt/catalog"
	"cairn/cluster/hunt/command"
	"cairn/cluster/hunt/query"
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

// Maintain finishes the work of the partitions that this node leads. It reads only local replicas unless there is
// some. The next call retries what fails.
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
					if query.IgnoreNotFound(err) != nil && !command.Unconfirmed(err) && ctx.Err() == nil {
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

func (s *Service) finish(ctx context.Context, r engine.Replica, ref fsm.HuntRef, work game.PrizeWork) error {
	var h *catalog.Hunt
	err := within(ctx, stepTimeout, func(ctx context.Context) (err error) {
		h, err = s.catalog.LoadVersion(ctx, ref, work.Version)
		return err
	})
	if err != nil {
		return err
	}
	o := s.owner(ref, work.Prize)
	if work.Unreconciled {
		return within(ctx, reconcileTimeout, func(ctx context.Context) error { return s.reconcile(ctx, h, o) })
	}
	var errs []error
	step := func(f func(context.Context) error) { errs = append(errs, within(ctx, catalog.MaintainTimeout, f)) }
	if work.FencedAt != 0 && s.engine.Metadata().Now().Std().Sub(work.FencedAt.Std()).Abs() > fenceTimeout {
		step(func(ctx context.Context) error { return s.liftFence(ctx, ref, work.Version) })
	}
	if work.Undelivered {
		step(func(ctx context.Context) error { return s.deliverAll(ctx, o) })
	}
	if work.Pending {
		err := within(ctx, catalog.MaintainTimeout, func(ctx context.Context) error {
			_, err := s.callSweep(ctx, h, work.Prize)
			return err
		})
		if err != nil { // this partition's teams must not depend on the quorum of a third
			step(func(ctx context.Context) error { return o.sweepReplica(ctx, h, r) })
		}
	}
	return errors.Join(errs...)
}

func within(ctx context.Context, timeout time.Duration, f func(context.Context) error) error {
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
// aggregator, so that their leaders share one sweep.
func (s *Service) serveSweep(ctx context.Context, h *catalog.Hunt, prize string) (struct{}, error) {
	_, err, _ := s.sweeps.Do(fmt.Sprint(h.Incarnation, " ", prize), func() (any, error) {
		return nil, s.owner(h.Ref(), prize).sweep(ctx, h, func(q view.ListPendingClaims) ([]view.PendingClaim, error) {
			ctx, cancel := context.WithTimeout(ctx, stepTimeout)
			defer cancel()
			lists, _, err := query.All(ctx, s.engine, view.Scope{Hunt: h.Ref()}, engine.Default, q)
			return slices.Concat(lists...), err
		})
	})
	return struct{}{}, err
}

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
	l, err := o.read(ctx, view.GetLedger{})
	if err != nil || l.Resumed < h.Recovered || l.Fenced >= h.Version {
		return err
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
		l, err := o.propose(ctx, &game.ClaimPrize{Teams: teams, PendingUnder: h.Version})
		if err != nil {
			return err
		}
		if settled := o.recordClaim(ctx, teams, l); len(settled) == 0 || len(teams) < rules.MaxPrizeBatch {
			break
		}
	}
	return nil
}

// deliverAll delivers the entries that the owner has not seen acknowledged.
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
	after, err := o.propose(ctx, ack)
	revoked := slices.ContainsFunc(ack.Winners, func(w view.Winner) bool { return w.Revoked })
	if err == nil && revoked && after.Fenced != 0 {
		err = s.liftFence(ctx, o.hunt, after.Fenced)
	}
	return cmp.Or(failed, err)
}

// reconcile adds the wins in the teams' journals to the ledger.
func (s *Service) reconcile(ctx context.Context, h *catalog.Hunt, o owner) error {
	// Afterwards no partition records a decision from before the recovery.
	err := within(ctx, catalog.MaintainTimeout, func(ctx context.Context) error {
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

func (o owner) recordedWinners(read engine.ReadFunc) (all []view.Winner, _ error) {
	q := view.ListRecordedWinners{Prize: o.prize}
	for {
		page, _, err := query.Read(read, view.Scope{Hunt: o.hunt}, q)
		all = append(all, page...)
		if err != nil || len(page) < rules.MaxPrizeBatch {
			return all, err
		}
		q.After = page[len(page)-1].Team
	}
}
