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

	h.Teams.Scan(func(_ fsm.TeamID, t *state.Team) bool {
		if t.Retention.Expired && q.Until == 0 {
			x.Expired++
		} else if at := h.ExpiresAt(t, q.Restored); at != fsm.Never && (q.Until == 0 || at <= q.Until) {
			x.Add(view.Expiries{Scheduled: 1, First: at, Last: at})
		}
		return true
	})
	return x, nil
}

// Retain returns that field of a hunt's rules, or 0 if they are not installed.
func (r Reader) Retain() time.Duration {
	if h := r.hunt; h != nil {
		return h.Rules.Retain
	}
	return 0
}

// DueTeams returns up to limit teams on which an Expire with these times would have an effect.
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

// NextWork returns the earliest time at which DueTeams or PrizeWork returns something if the hunt does not change, or
// fsm.Never. It is not after now if there is such work already.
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
	return next
}
