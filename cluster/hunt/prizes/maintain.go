package prizes

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"cairn/cluster/admission"
	"cairn/cluster/engine"
	"cairn/cluster/hunt/call"
	"cairn/cluster/hunt/compiled"
	"cairn/fsm"
	"cairn/fsm/controller/catalog"
	"cairn/fsm/game"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

const (
	// fenceTimeout is how long an edit has to commit after its fence.
	fenceTimeout = 10 * time.Second
	// reconcileTimeout allows for a scan of rules.MaxWinners.
	reconcileTimeout = 30 * time.Second
	// maxSweepPause is the longest time between two sweeps for claims that wait behind an unjudged submission.
	maxSweepPause = 10 * time.Minute
)

// Maintain finishes what requests have left undone in the partitions that this node leads: pending claims, undelivered
// entries, expired fences and reconciliations. It looks for that work in its local replicas, so it sends nothing while
// there is no work. The next call retries what fails.
func (s *Service) Maintain(ctx context.Context) {
	now := s.engine.Metadata().Now()

	// Start with an empty map, so that a stall is forgotten once its work no longer exists.
	s.mu.Lock()
	stalls := s.stalls
	s.stalls = map[stallKey]stall{}
	s.mu.Unlock()

	for _, r := range s.engine.Replicas() {
		if !r.Leads() {
			continue
		}

		for ref, entry := range compiled.LoadedHunts(r, s.engine.Metadata().State()) {
			var list []game.PrizeWork
			if entry.HasPrizes {
				engine.Completes(s.log, ref.ID, func() { list = s.workOf(r, ref) })
			}

			for _, work := range list {
				key := stallKey{ref, r.ID(), work.Prize}
				last := stalls[key]
				s.setStall(key, last)
				if last.pauses(work, now) {
					continue
				}

				s.engine.Delegate(ctx, ref.ID, key, func(ctx context.Context) {
					mayWait, err := s.finish(ctx, r, ref, work)
					if mayWait && err == nil {
						s.setStall(key, last.next(work, now))
					} else {
						s.setStall(key, stall{})
					}

					// A deleted hunt, a partition without a quorum and a shutdown are expected, and not logged.
					unexpected := call.IgnoreNotFound(err) != nil && !call.Unconfirmed(err) && ctx.Err() == nil
					if unexpected {
						s.log.Warn("failed to settle a prize; will retry",
							"hunt", ref.ID, "prize", work.Prize, "err", err)
					}
				})
			}
		}
	}
}

// workOf returns the unfinished work of a hunt in a replica. That includes erasing the winners' addresses, which cannot
// be undone, and so must not follow from a clock that is briefly ahead.
func (s *Service) workOf(r engine.Replica, ref fsm.HuntRef) (list []game.PrizeWork) {
	var retain time.Duration
	r.View(func(m *partition.Machine) { retain = game.NewReader(m, ref).Retain() })

	now := s.engine.Metadata().ConfirmedNow(retain)
	start := s.engine.Metadata().State().RetentionStart(ref.ID, now)
	r.View(func(m *partition.Machine) { list = game.NewReader(m, ref).PrizeWork(now, start) })
	return list
}

type stallKey struct {
	hunt      fsm.HuntRef
	partition fsm.PartitionID
	prize     string
}

// stall is work that was tried without an error, and has remained the same. That happens to claims that wait behind an
// unjudged submission. In an abandoned hunt no judge will ever decide it, and the hunt must not be swept every two
// seconds forever. Sweeps therefore become rarer as the stall ages. That delays few claims, because a judge's decision
// starts a sweep of its own.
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

// finish does the work that the replica r has reported for one prize. mayWait is true if that work consists only of
// claims that may have to wait for a judge, so that the same work may well be reported again.
func (s *Service) finish(
	ctx context.Context, r engine.Replica, ref fsm.HuntRef, work game.PrizeWork,
) (mayWait bool, _ error) {
	var h *compiled.Hunt
	err := withTimeout(ctx, stepTimeout, func(ctx context.Context) (err error) {
		h, err = s.huntCache.LoadVersion(ctx, ref, work.Version)
		return err
	})
	if err != nil {
		return false, err
	}

	// After a recovery the ledger may lack wins, and no claim can be decided until they are restored.
	ledger := s.ledgerOf(ref, work.Prize)
	if work.Unreconciled {
		reconcile := func(ctx context.Context) error { return s.reconcile(ctx, h, ledger) }
		return false, withTimeout(ctx, reconcileTimeout, reconcile)
	}

	// The remaining steps are independent, so each is tried even if another fails.
	var errs []error
	step := func(f func(context.Context) error) {
		errs = append(errs, withTimeout(ctx, compiled.MaintainTimeout, f))
	}

	// A fence should be followed by a new version of the hunt. If the node that set the fence has crashed, or its edit
	// was rejected, no version follows, and the ledger would never decide a claim again.
	fenceExpired := work.FencedAt != 0 &&
		s.engine.Metadata().Now().Std().Sub(work.FencedAt.Std()).Abs() > fenceTimeout
	if fenceExpired {
		step(func(ctx context.Context) error { return s.liftFence(ctx, ref, work.Version) })
	}

	if work.Undelivered {
		step(func(ctx context.Context) error { return s.deliverAll(ctx, ledger) })
	}

	if work.ForgetBefore != 0 {
		step(func(ctx context.Context) error {
			return s.editor.ForgetAddresses(ctx, ref, work.Prize, game.ForgetAddresses{Before: work.ForgetBefore})
		})
	}

	keepsTurns := s.keepsTurns(h, work.Prize)
	if work.Ready > 0 {
		err := withTimeout(ctx, compiled.MaintainTimeout, func(ctx context.Context) error {
			_, err := s.callSweep(ctx, h, work.Prize)
			return err
		})

		// The aggregator's sweep fails if any partition of the hunt lacks a quorum. This partition's teams should
		// depend only on their own partition and the ledger's, so after a failure their claims are sent from here. That
		// is not possible for a prize that keeps turns: the partition that failed may have an earlier submission that
		// awaits a judge.
		if keepsTurns {
			errs = append(errs, err)
		} else if err != nil {
			step(func(ctx context.Context) error { return ledger.sweepReplica(ctx, h, r) })
		}
	}

	onlyClaims := !work.Undelivered && work.FencedAt == 0
	return keepsTurns && onlyClaims, errors.Join(errs...)
}

func withTimeout(ctx context.Context, timeout time.Duration, f func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	return f(ctx)
}

// liftFence advances the hunt past a fenced version, so that the ledger decides claims again. If the edit that set the
// fence is still under way, it then fails, because it is based on the fenced version.
func (s *Service) liftFence(ctx context.Context, ref fsm.HuntRef, fenced uint64) error {
	if _, err := s.engine.Metadata().Propose(ctx, &catalog.AdvanceHunt{Hunt: ref, Past: fenced}); err != nil {
		return err
	}
	h, err := s.huntCache.LoadVersion(ctx, ref, fenced+1)
	if err == nil {
		_, err = s.editor.Publish(ctx, h)
	}
	return err
}

// serveSweep settles the pending claims of all partitions in the order of their solves. It runs on the hunt's
// aggregator, so that the partitions' leaders share one sweep.
func (s *Service) serveSweep(ctx context.Context, h *compiled.Hunt, prize string) (struct{}, error) {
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

	// Concurrent callers share a sweep. But a sweep that is already under way may have read the claims before this
	// caller's change. A caller that has only joined a sweep therefore runs or joins the next sweep as well.
	var err error
	work := admission.Pause(ctx)
	defer work.Resume()
	for attempt, ran := 0, false; attempt < 2 && !ran && err == nil; attempt++ {
		_, err, _ = s.sweeps.Do(fmt.Sprint(h.Incarnation, " ", prize), func() (any, error) {
			defer work.Resume().Pause()
			ran = true
			return nil, s.ledgerOf(h.Ref(), prize).sweep(ctx, h, list)
		})
	}
	return struct{}{}, err
}

// listTurns returns the claims to a prize that keeps turns.
//
// Partitions are not read at one instant. A list can therefore have blue's claim, and lack the photo that red sent to
// another partition just before. A second list, read afterwards, has every submission that preceded a claim of the
// first list. The claims that are new in the second list have no such guarantee, so they are marked as waiting: they
// keep their turns, but are not decided yet.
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
func (ledger ledgerClient) sweepReplica(ctx context.Context, h *compiled.Hunt, r engine.Replica) error {
	return ledger.sweep(ctx, h, func(q view.ListPendingClaims) (list []view.PendingClaim, err error) {
		r.View(func(m *partition.Machine) { list, err = game.NewReader(m, ledger.hunt).ListPendingClaims(q) })
		return list, err
	})
}

// sweep settles the claims that list returns, for at most about stepTimeout.
func (ledger ledgerClient) sweep(
	ctx context.Context, h *compiled.Hunt, list func(view.ListPendingClaims) ([]view.PendingClaim, error),
) error {
	status, err := ledger.read(ctx, view.GetLedger{})
	if err != nil {
		return err
	}
	suspended := status.Resumed < h.Recovered
	fenced := status.Fenced >= h.Version
	declared := h.Document.Prize(ledger.prize)
	if suspended || fenced || declared == nil {
		return nil // the ledger would decide no claim
	}

	for began := time.Now(); time.Since(began) < stepTimeout; {
		pending, err := list(view.ListPendingClaims{Prize: ledger.prize, Version: h.Version})
		if err != nil || len(pending) == 0 {
			return err
		}

		// Each partition returns at most one batch, so beyond one batch the merged list may have gaps.
		slices.SortFunc(pending, view.PendingClaim.Compare)
		pending = pending[:min(len(pending), rules.MaxPrizeBatch)]
		cmd := newClaim(h.Version, pending, declared.PerAddress)
		if len(cmd.Teams) == 0 {
			return nil
		}

		// If all remaining units are reserved ahead of even the first claim, the command would have no effect. It is
		// not sent, so that a stalled prize does not fill the log of the ledger's partition.
		left := status.Left(declared.Rule())
		mustWait := left > 0 && len(cmd.PendingBefore) > 0 && cmd.PendingBefore[0] >= left
		if mustWait && status.Undelivered == 0 {
			return nil
		}

		status, err = ledger.propose(ctx, cmd)
		if err != nil {
			return err
		}

		// Further claims can remain only after a full batch. If no claim was settled, the next batch would be the same.
		settled := ledger.recordClaim(ctx, cmd.Teams, status)
		if len(settled) == 0 || len(pending) < rules.MaxPrizeBatch {
			break
		}
	}
	return nil
}

// deliverAll delivers the ledger's undelivered entries. It continues after a failure, so that a partition without
// a quorum does not hold up the winners in other partitions.
func (s *Service) deliverAll(ctx context.Context, ledger ledgerClient) (failed error) {
	q := view.GetLedger{Undelivered: true, Limit: rules.MaxPrizeBatch}
	for {
		l, err := ledger.read(ctx, q)
		if err != nil || len(l.Winners) == 0 {
			return cmp.Or(failed, err)
		}
		if err := s.deliver(ctx, ledger, l); err != nil {
			failed = err
		}
		if len(l.Winners) < q.Limit {
			return failed
		}
		q.After = l.Winners[q.Limit-1].Number
	}
}

// deliver records the entries of l in their teams' journals. It then acknowledges each entry that was recorded, or
// whose team has been deleted.
func (s *Service) deliver(ctx context.Context, ledger ledgerClient, l *view.Ledger) (failed error) {
	ack := &game.AckWinners{ReadUnder: l.Version}
	for i, res := range ledger.record(ctx, l, l.Winners) {
		if res.Err == nil || res.Err.Kind == fsm.NotFound {
			ack.Winners = append(ack.Winners, l.Winners[i])
		} else {
			failed = res.Err
		}
	}
	if len(ack.Winners) == 0 {
		return failed
	}

	// Acknowledging a revocation frees its unit. If the prize was gone, the ledger then fences the hunt's version,
	// because partitions rely on a prize staying gone within a version. Lifting the fence lets a team win the unit.
	after, err := ledger.propose(ctx, ack)
	revoked := slices.ContainsFunc(ack.Winners, func(w view.Winner) bool { return w.Revoked })
	if err == nil && revoked && after.Fenced != 0 {
		err = s.liftFence(ctx, ledger.hunt, after.Fenced)
	}
	return cmp.Or(failed, err)
}

// reconcile adds the wins in the teams' journals to the ledger.
func (s *Service) reconcile(ctx context.Context, h *compiled.Hunt, ledger ledgerClient) error {
	// A decision from before the recovery may still be on its way to a team. A partition rejects such a decision once
	// it has the new version. The version is therefore installed everywhere first, so that no old win can be recorded
	// after the scan below.
	err := withTimeout(ctx, compiled.MaintainTimeout, func(ctx context.Context) error {
		_, err := s.editor.Publish(ctx, h)
		return err
	})
	if err != nil {
		return err
	}

	lists, _, err := engine.Gather(ctx, s.engine, ledger.hunt, engine.Default, ledger.recordedWinners)
	if err != nil {
		return err
	}
	for winners := range slices.Chunk(slices.Concat(lists...), rules.MaxPrizeBatch) {
		if _, err := ledger.propose(ctx, &game.ReconcilePrize{Recovered: h.Recovered, Winners: winners}); err != nil {
			return err
		}
	}

	if _, err := ledger.propose(ctx, &game.ReconcilePrize{Recovered: h.Recovered, Done: true}); err != nil {
		return err
	}
	return s.deliverAll(ctx, ledger)
}

// recordedWinners returns the wins in the journals of one partition's teams.
func (ledger ledgerClient) recordedWinners(read engine.ReadFunc) (all []view.Winner, _ error) {
	q := view.ListRecordedWinners{Prize: ledger.prize}
	for {
		page, _, err := call.Read(read, view.Scope{Hunt: ledger.hunt}, q)
		all = append(all, page...)
		if err != nil || len(page) < rules.MaxPrizeBatch {
			return all, err
		}
		q.After = page[len(page)-1].Team
	}
}
