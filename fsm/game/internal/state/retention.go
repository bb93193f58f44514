package state

import (
	"time"

	"cairn/fsm"
	"cairn/fsm/game/rules"
)

// retention is what the expiry of a team's personal data depends on.
type retention struct {
	since   fsm.Time // the latest of the team's registration, import, reset, play and use after an expiry
	Asked   fsm.Time // of the latest question
	Played  bool
	Expired bool // the team has no personal data, join code or issued token
}

// Extend restarts the retention period at the given time, unless the period began later. It does not undo an expiry.
func (r *retention) Extend(at fsm.Time) { r.since = max(r.since, at) }

// Play is called for each event of the team's own play. It restarts the retention period, even after an expiry.
func (r *retention) Play(at fsm.Time) {
	r.Played = true
	r.Expired = false
	r.Extend(at)
}

// Use is called for any other event that gives a team personal data or a credential. It restarts the retention period
// only if the team's data has expired.
func (r *retention) Use(at fsm.Time) {
	if r.Expired {
		r.Expired = false
		r.Extend(at)
	}
}

// OverdueGrace is how long personal data is kept that an import or a restore has brought back after its date.
const OverdueGrace = 7 * 24 * time.Hour

// ClosedAt returns when the hunt was closed, or 0 if it is not closed.
func (h *Ruleset) ClosedAt() fsm.Time {
	if h.Rules.Closed != 0 {
		return min(h.Rules.Closed, h.Durable.Closed)
	}
	return h.Durable.Closed
}

// end returns when the hunt has ended or will end, or 0 if that is not known.
func (h *Ruleset) end() fsm.Time {
	if closed := h.ClosedAt(); closed != 0 && (h.Rules.EndsAt == 0 || closed < h.Rules.EndsAt) {
		return closed
	}
	return h.Rules.EndsAt
}

// ExpiresAt returns when t's personal data is to be erased if nothing changes, or Never. That is the end of its
// retention period, or of OverdueGrace.
//
// restored is when the period last started again, as after the correction of a clock, or 0.
func (h *Ruleset) ExpiresAt(t *Team, restored fsm.Time) fsm.Time {
	if h.IsOverdue(t, restored) {
		return min(h.Rules.Returned, rules.MaxTime) + Micros(OverdueGrace)
	}
	return h.periodEnd(t, restored)
}

// IsOverdue reports whether an import or a restore has brought t's personal data back after the end of its period.
func (h *Ruleset) IsOverdue(t *Team, restored fsm.Time) bool {
	return h.Rules.Returned > 0 && h.periodEnd(t, restored) <= h.Rules.Returned
}

// periodEnd returns the end of t's retention period. The period runs from the hunt's end, or from the team's last play
// if that is later or the team is a visitor. It returns Never if the hunt keeps data forever, or the data has expired
// already. While the hunt is a draft or has no end, it also returns Never for a team that has yet to play and is not a
// visitor.
func (h *Ruleset) periodEnd(t *Team, restored fsm.Time) fsm.Time {
	// Only a prize keeps a visitor beyond its period. The visitor is deleted one period after it has collected that.
	awaitsDeletion := t.Retention.Expired && t.IsVisitor() && !t.HasUncollectedPrize()
	if h.Rules.Retain == 0 || (t.Retention.Expired && !awaitsDeletion) {
		return fsm.Never
	}
	if !t.IsVisitor() && !t.Retention.Played && (h.end() == 0 || h.Rules.State == rules.Draft) {
		return fsm.Never
	}
	// A question restarts the period only in a hunt without an end. Questions are also accepted after the end, where
	// they would let any holder of the team's card postpone the expiry.
	end := h.end()
	switch {
	case awaitsDeletion:
		end = t.lastCollection()
	case t.IsVisitor(): // a trail may be open for years
		end = 0
	case end == 0:
		end = t.Retention.Asked
	}
	since := min(max(end, t.Retention.since, restored), rules.MaxTime)
	return min(since+fsm.Time(h.Rules.Retain.Microseconds()), rules.MaxTime)
}
