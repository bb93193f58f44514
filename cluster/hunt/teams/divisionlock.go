package teams

import (
	"context"
	"math/rand/v2"
	"time"

	"cairn/cluster/admission"
	"cairn/cluster/hunt/call"
	"cairn/fsm"
	"cairn/fsm/controller/catalog"
)

const (
	// divisionLease is the age at which a division lock is taken over. It exceeds the default timeout of a request.
	divisionLease = 15 * time.Second
	// divisionUnlockTimeout bounds the release of a division lock, after which its lease must run out.
	divisionUnlockTimeout = 2 * time.Second
)

var errDivisionsLocked = &fsm.Error{
	Kind: fsm.Unavailable, After: time.Second,
	Msg: "the name of a new division cannot be reserved at the moment; the request was not applied, so try again",
}

// lockDivisionsUnless takes a hunt's catalog.DivisionLock unless needless returns true, which it asks again after a
// wait. The caller then has the lock until it calls release.
func (s *Service) lockDivisionsUnless(
	ctx context.Context, h fsm.HuntRef, needless func() bool,
) (release func(), locked bool, err error) {
	if needless() {
		return func() {}, false, nil
	}

	// Until an upgrade is finalized, a node of version 2.1 may store any spelling, and cannot read a lock.
	err = s.meta.CheckLevel(ctx, &catalog.SwapDivisionLock{})
	if fsm.KindOf(err) == fsm.Conflict {
		return func() {}, true, nil
	} else if err != nil {
		return nil, false, err
	}

	leave, waited, err := s.queueForDivisions(ctx, h.Incarnation)
	if err != nil {
		return nil, false, err
	}
	if waited && needless() {
		leave()
		return func() {}, false, nil
	}

	lock, err := s.lockDivisions(ctx, h.Incarnation)
	if err != nil {
		leave()
		return nil, false, err
	}
	return func() {
		defer leave()
		if ctx.Err() == nil { // otherwise the holder's teams may still be stored, so its lease must run out
			s.unlockDivisions(ctx, h.Incarnation, lock)
		}
	}, true, nil
}

// queueForDivisions waits until no other request on this node has or seeks the hunt's lock. Without this, all waiting
// requests would send the controller a command whenever the lock is released.
func (s *Service) queueForDivisions(ctx context.Context, hunt fsm.Incarnation) (leave func(), waited bool, err error) {
	defer admission.Pause(ctx).Resume()

	left := make(chan struct{})
	for ; ; waited = true {
		other, isTaken := s.divisionQueues.LoadOrStore(hunt, left)
		if !isTaken {
			break
		}
		select {
		case <-other.(chan struct{}):
		case <-ctx.Done():
			return nil, true, errDivisionsLocked
		}
	}
	return func() {
		s.divisionQueues.Delete(hunt)
		close(left)
	}, waited, nil
}

// lockDivisions waits until the lock is free or its lease has run out, and takes it.
func (s *Service) lockDivisions(ctx context.Context, hunt fsm.Incarnation) (own catalog.DivisionLock, _ error) {
	for ctx.Err() == nil {
		state := s.meta.State()
		entry, exists := state.HuntByIncarnation(hunt)
		if !exists {
			return own, fsm.Errorf(fsm.NotFound, "the hunt has been deleted")
		}

		// A lock from the future, which a wrong clock has dated, runs out too.
		held, now := entry.DivisionLock, s.meta.Now()
		if left := divisionLease - now.Std().Sub(held.Since.Std()).Abs(); held.Holder != 0 && left > 0 {
			wait, cancel := context.WithTimeout(ctx, left)
			s.meta.AwaitChange(wait, state)
			cancel()
			continue
		}

		own = catalog.DivisionLock{Holder: rand.Uint64() | 1, Since: now}
		result, err := s.meta.Propose(ctx, &catalog.SwapDivisionLock{Hunt: hunt, From: held, To: own})
		if fsm.KindOf(err) == fsm.OutcomeUnknown {
			s.unlockDivisions(ctx, hunt, own)
		}
		if call.Unconfirmed(err) {
			break
		}
		if err != nil || result.Changed {
			return own, err
		}
	}
	return own, errDivisionsLocked
}

func (s *Service) unlockDivisions(ctx context.Context, hunt fsm.Incarnation, own catalog.DivisionLock) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), divisionUnlockTimeout)
	defer cancel()
	if _, err := s.meta.Propose(ctx, &catalog.SwapDivisionLock{Hunt: hunt, From: own}); err != nil {
		s.log.Warn("cannot release a hunt's division lock; its lease will run out", "err", err)
	}
}
