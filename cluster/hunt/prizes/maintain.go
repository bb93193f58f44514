package prizes

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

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
	// maxSweepPause is the longest time between two sweeps for claims that wait behind an unjudged submission.
	maxSweepPause = 10 * time.Minute
)

// Maintain finishes the prize work that requests have left in the partitions that this node leads. It finds that
// work in its local replicas, so it sends nothing unless there is some. The next call retries what fails.
func (s *Service) Maintain(ctx context.Context) {
	var jobs engine.Group
	jobs.SetLimit(maxJobs)
	now := s.engine.Metadata().Now()

	// Only the stalls of work that still exists are carried over.
	s.mu.Lock()
	stalls := s.stalls
	s.stalls = map[stallKey]stall{}
	s.mu.Unlock()

	for _, r := range s.engine.Replicas() {
		if !r.Leads() {
			continue
		}

		for ref, entry := range catalog.LoadedHunts(r, s.engine.Metadata().State()) {
			var list []game.PrizeWork
			if entry.HasPrizes {
				engine.Completes(s.log, ref.ID, func() {
					r.View(func(m *partition.Machine) { list = game.NewReader(m, ref).PrizeWork(now) })
				})
			}

			for _, work := range list {
				key := stallKey{ref, r.ID(), work.Prize}
				last := stalls[key]
				if last.pauses(work, now) {
					s.setStall(key, last)
					continue
				}

				jobs.Go(func() error {
					var mayWait bool
					err := engine.Contain(s.log, ref.ID, func() (err error) {
						mayWait, err = s.finish(ctx, r, ref, work)
						return err
					})
					if mayWait && err == nil {
						s.setStall(key, last.next(work, now))
					}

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

type stallKey struct {
	hunt      fsm.HuntRef
	partition fsm.PartitionID
	prize     string
}

// stall is work that was tried without an error, and has remained the same. Such claims wait behind a submission
// that no judge may ever decide, so an abandoned hunt must not be swept every two seconds forever. The pause delays
// few claims, because a judge's decision causes a sweep of its own.
type stall struct {
	work         game.PrizeWork
	since, tried fsm.Time
}

// pauses reports whether it is too early to try the work again. The pause is an eighth of the stall's age.
func (s stall) pauses(work game.PrizeWork, now fsm.Time) bool {
	pause := min((s.tried-s.since)/8, fsm.Time(maxSweepPause.Microseconds()))
	return work == s.work && s.tried <= now && now < s.tried+pause
}

func (s stall) next(work game.PrizeWork, now fsm.Time) stall {
	if work != s.work {
		return stall{work, now, now}
	}
	return stall{work, s.since, now}
}

func (s *Service) setStall(key stallKey, value stall) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.stalls[key] = value
}

// finish does the work that the replica r has left for one prize. mayWait reports whether all of it is claims that
// can remain because of a judge.
func (s *Service) finish(
	ctx context.Context, r engine.Replica, ref fsm.HuntRef, work game.PrizeWork,
) (mayWait bool, _ error) {
	var h *catalog.Hunt
	err := withTimeout(ctx, stepTimeout, func(ctx context.Context) (err error) {
		h, err = s.catalog.LoadVersion(ctx, ref, work.Version)
		return err
	})
	if err != nil {
		return false, err
	}

	// After a recovery the ledger may lack wins, and nothing can be decided until it has them.
	o := s.owner(ref, work.Prize)
	if work.Unreconciled {
		reconcile := func(ctx context.Context) error { return s.reconcile(ctx, h, o) }
		return false, withTimeout(ctx, reconcileTimeout, reconcile)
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

	if work.ForgetBefore != 0 {
		step(func(ctx context.Context) error {
			return s.catalog.ForgetAddresses(ctx, ref, work.Prize, game.ForgetAddresses{Before: work.ForgetBefore})
		})
	}

	keepsTurns := s.keepsTurns(h, work.Prize)
	if work.Ready > 0 {
		err := withTimeout(ctx, catalog.MaintainTimeout, func(ctx context.Context) error {
			_, err := s.callSweep(ctx, h, work.Prize)
			return err
		})
		// The aggregator's sweep needs every partition of the hunt. This partition's teams must depend only on
		// its own quorum and the owner's, so after a failure their claims are sent from here. But if an
		// earlier submission may await a judge in the partition that failed, they must wait for it.
		if keepsTurns {
			errs = append(errs, err)
		} else if err != nil {
			step(func(ctx context.Context) error { return o.sweepReplica(ctx, h, r) })
		}
	}
	return keepsTurns && !work.Undelivered && work.FencedAt == 0, errors.Join(errs...)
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

	list := listAll
	if s.keepsTurns(h, prize) {
		list = func(q view.ListPendingClaims) ([]view.PendingClaim, error) { return listTurns(q, listAll) }
	}

	// A sweep that is under way may have read the claims before the caller's change, so a caller that has only
	// joined one runs or joins the next as well.
	var err error
	for attempt, ran := 0, false; attempt < 2 && !ran && err == nil; attempt++ {
		_, err, _ = s.sweeps.Do(fmt.Sprint(h.Incarnation, " ", prize), func() (any, error) {
			ran = true
			return nil, s.owner(h.Ref(), prize).sweep(ctx, h, list)
		})
	}
	return struct{}{}, err
}

// listTurns returns the claims to a prize that keeps turns. Partitions are not read at one instant, so one list can
// have a claim and lack an earlier submission of another partition. A second list has every submission that
// preceded a claim of the first. Its other claims only keep their turns for now.
func listTurns(
	q view.ListPendingClaims, list func(view.ListPendingClaims) ([]view.PendingClaim, error),
) ([]view.PendingClaim, error) {
	first, err := list(q)
	if err != nil || len(first) == 0 {
		return nil, err
	}
	known := map[view.PendingClaim]bool{}
	for _, c := range first {
		known[c] = true
	}

	second, err := list(q)
	for i, c := range second {
		if !known[c] {
			second[i].Wait = view.WaitForJudge
		}
	}
	return second, err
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
	declared := h.Document.Prize(o.prize)
	if suspended || fenced || declared == nil {
		return nil // the owner would decide no claim
	}

	for began := time.Now(); time.Since(began) < stepTimeout; {
		pending, err := list(view.ListPendingClaims{Prize: o.prize, Version: h.Version})
		if err != nil || len(pending) == 0 {
			return err
		}
		slices.SortFunc(pending, view.PendingClaim.Compare)
		pending = pending[:min(len(pending), rules.MaxPrizeBatch)] // beyond that, a partition's list may have gaps
		cmd := newClaim(h.Version, pending, declared.PerAddress)
		if len(cmd.Teams) == 0 {
			return nil
		}

		// If even the first claim must wait for earlier turns, the owner's log need not have the command.
		left := status.Left(declared.Rule())
		mustWait := left > 0 && len(cmd.Ahead) > 0 && cmd.Ahead[0] >= left
		if mustWait && status.Undelivered == 0 {
			return nil
		}

		status, err = o.propose(ctx, cmd)
		if err != nil {
			return err
		}

		// Only a full batch can have left claims over. If none was settled, the next batch would be the same.
		settled := o.recordClaim(ctx, cmd.Teams, status)
		if len(settled) == 0 || len(pending) < rules.MaxPrizeBatch {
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
	for i, res := range o.record(ctx, l, l.Winners) {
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
