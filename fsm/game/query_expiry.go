package game

import (
	"time"

	"cairn/fsm"
	"cairn/fsm/game/internal/state"
	"cairn/fsm/game/view"
)

func (r Reader) GetExpiries(q view.GetExpiries) (x view.Expiries, _ error) {
	h := r.hunt
	if h == nil {
		return x, nil
	}
	if q.Retain != 0 {
		h = new(*h)
		h.Rules = new(*h.Rules)
		h.Rules.Retain, h.Rules.EndsAt = q.Retain, q.EndsAt
	}

	x.Closed = h.ClosedAt()
	h.Teams.Scan(func(_ fsm.TeamID, t *state.Team) bool {
		if t.Retention.Expired && q.Until == 0 {
			x.Expired++
		} else if at := h.ExpiresAt(t, q.Restored); at != fsm.Never && (q.Until == 0 || at <= q.Until) {
			x.Add(view.Expiries{Scheduled: 1, First: at, Last: at})
			if h.IsOverdue(t, q.Restored) {
				x.Overdue++
			}
		}
		return true
	})
	return x, nil
}

// Retain returns the hunt's retention period, after which teams' personal data is erased. It returns 0 if the hunt is
// not installed.
func (r Reader) Retain() time.Duration {
	if h := r.hunt; h != nil {
		return h.Rules.Retain
	}
	return 0
}

// DueTeams returns up to limit teams whose retention period is over by now, so that an Expire would erase their data.
// No period begins before restored, because periods start again after the correction of a clock. restored is 0 if
// nothing delays them.
func (r Reader) DueTeams(now, restored fsm.Time, limit int) (due []fsm.TeamID) {
	h := r.hunt
	if h == nil {
		return nil
	}
	h.Teams.Scan(func(id fsm.TeamID, t *state.Team) bool {
		if h.ExpiresAt(t, restored) <= now {
			due = append(due, id)
		}
		return len(due) < limit
	})
	return due
}

// VoidedPeriod returns how long the hunt keeps the events that a reset or a deletion has voided, or 0 if it has none.
func (r Reader) VoidedPeriod() time.Duration {
	if h := r.hunt; h != nil && h.mayHaveVoided {
		return h.voidedPeriod()
	}
	return 0
}

// DueVoided returns up to limit ids of teams and tombstones for which an ExpireVoided would remove events at now.
func (r Reader) DueVoided(now fsm.Time, limit int) (due []fsm.TeamID) {
	if r.hunt == nil {
		return nil
	}
	for id, at := range r.hunt.voidedExpiries {
		if at <= now {
			due = append(due, id)
		}
		if len(due) == limit {
			break
		}
	}
	return due
}

// NextWork returns when the hunt next needs its periodic work, if it does not change: the earliest time at which
// DueTeams, DueVoided or PrizeWork returns something, or fsm.Never. The result is not after now if there is such work
// already, or if the hunt is not installed. A hunt is unloaded from memory only if that time is not near.
func (r Reader) NextWork(now, restored fsm.Time) fsm.Time {
	h := r.hunt
	if h == nil || len(r.PrizeWork(now, restored)) > 0 {
		return now
	}

	next := fsm.Never
	h.Teams.Scan(func(_ fsm.TeamID, t *state.Team) bool {
		next = min(next, h.ExpiresAt(t, restored))
		return true
	})
	h.ledgers.Scan(func(_ fsm.TeamID, l *prizeLedger) bool {
		next = min(next, l.addressesExpireAt(h.Rules.Retain, restored))
		return true
	})
	for _, at := range h.voidedExpiries {
		next = min(next, at)
	}
	return next
}
