package game

import (
	"cairn/fsm"
	"cairn/fsm/game/internal/state"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
)

func (r Reader) GetLedger(q view.GetLedger) (*view.Ledger, error) {
	owner := rules.PrizeOwner(q.Prize)
	if err := r.m.CheckOwner(r.scope.Hunt, owner); err != nil {
		return nil, err
	}
	if r.hunt == nil {
		return new(view.Ledger), nil
	}

	l := r.hunt.ledgerOf(owner)
	out := r.hunt.viewLedger(owner)
	add := func(number uint32) bool {
		if number != q.After && len(out.Winners) < q.Limit {
			w, _ := l.winners.Get(number)
			out.Winners = append(out.Winners, w)
		}
		return len(out.Winners) < q.Limit
	}
	if q.Undelivered {
		l.undelivered.Ascend(q.After, add)
	} else {
		l.winners.Ascend(q.After, func(number uint32, _ view.Winner) bool { return add(number) })
	}
	return out, nil
}

func (r Reader) ListPendingClaims(q view.ListPendingClaims) ([]view.PendingClaim, error) {
	switch {
	case r.hunt == nil:
		return nil, nil
	case r.hunt.Version != q.Version:
		return nil, fsm.Errorf(fsm.Unavailable, "the hunt is being changed")
	}
	return r.hunt.PendingClaims(q.Prize, rules.MaxPrizeBatch), nil
}

func (r Reader) ListRecordedWinners(q view.ListRecordedWinners) (list []view.Winner, _ error) {
	if r.hunt == nil {
		return nil, nil
	}
	r.hunt.Teams.Ascend(q.After, func(id fsm.TeamID, t *state.Team) bool {
		if o := t.Outcome(q.Prize); o.Number != 0 && id != q.After {
			list = append(list, view.Winner{
				Claimant: t.Claimant(), Number: o.Number, At: o.At, CollectedAt: o.CollectedAt, Revoked: o.Revoked,
			})
		}
		return len(list) < rules.MaxPrizeBatch
	})
	return list, nil
}

func (r Reader) GetTeamNames(q view.GetTeamNames) ([]string, error) {
	names := make([]string, len(q.Teams))
	if r.hunt == nil {
		return names, nil
	}
	for i, c := range q.Teams {
		if t, ok := r.hunt.Teams.Get(c.Team); ok && t.Claimant() == c {
			names[i] = t.Name
		}
	}
	return names, nil
}

// PrizeWork is what a partition's leader has to finish for one prize.
type PrizeWork struct {
	Prize   string
	Version uint64 // of the installed rules
	Pending bool   // for some of the partition's teams

	// These are set only in the owner's partition.
	Undelivered  bool
	Unreconciled bool
	FencedAt     fsm.Time // 0 unless Version is fenced
}

// PrizeWork returns the prizes that have unfinished work. It takes constant time for each prize.
func (r Reader) PrizeWork() (list []PrizeWork) {
	h := r.hunt
	if h == nil {
		return nil
	}

	for _, p := range h.Rules.Prizes {
		work := PrizeWork{Pending: len(h.PendingClaims(p.ID, 1)) > 0}
		if owner := rules.PrizeOwner(p.ID); r.m.CheckOwner(r.scope.Hunt, owner) == nil {
			l := h.ledgerOf(owner)
			work.Undelivered = l.undelivered.Len() > 0
			work.Unreconciled = l.Reconciled < h.Rules.Recovered
			if l.Fenced >= h.Version {
				work.FencedAt = l.fencedAt
			}
		}
		if work != (PrizeWork{}) {
			work.Prize = p.ID
			work.Version = h.Version
			list = append(list, work)
		}
	}
	return list
}
