package game

import (
	"slices"

	"cairn/fsm"
	"cairn/fsm/game/internal/state"
	"cairn/fsm/partition"
	"cairn/fsm/wire"
)

// A leader whose clock is ahead records times that lie in the future. A rewind repairs that, and arrives with a new
// version of the rules. The partition then discards the hunt, and builds another from the results of RetimeState and
// RetimeRecord. Their argument move maps a recorded time to its corrected time.

// LastRewind implements partition.Hunt. It returns the rewind that the installed rules carry, or zero.
func (h *hunt) LastRewind() fsm.Rewind {
	if h.Rules == nil {
		return fsm.Rewind{}
	}
	return h.Rules.Rewind
}

// RetimeRecord implements partition.Hunt. It returns the record's data with its own time and its events' log times
// moved.
func (*hunt) RetimeRecord(stored partition.Record, move func(fsm.Time) fsm.Time) []byte {
	rec := mustDecode(stored)
	for _, e := range rec.events {
		if e, ok := e.(timedEvent); ok {
			e.retime(rec.at, move)
		}
	}
	rec.at = move(rec.at)
	return marshal(rec)
}

// RetimeState implements partition.Hunt. It returns the result of State with its times moved, and does not change h.
func (h *hunt) RetimeState(move func(fsm.Time) fsm.Time) []byte {
	durable := h.Durable
	durable.Opened = move(durable.Opened)
	durable.Closed = move(durable.Closed)
	durable.Prices = slices.Clone(durable.Prices)
	for i := range durable.Prices {
		durable.Prices[i].Until = move(durable.Prices[i].Until)
	}
	durable.Revisions = slices.Clone(durable.Revisions)
	for i := range durable.Revisions {
		rev := &durable.Revisions[i]
		rev.Until = move(rev.Until)
		rev.Pauses = slices.Clone(rev.Pauses)
		for j, p := range rev.Pauses {
			rev.Pauses[j] = fsm.Pause{From: move(p.From), Until: p.Until}
			if p.Until != fsm.Never {
				rev.Pauses[j].Until = move(p.Until)
			}
		}
	}

	// A judge's claim on an inbox item expires ClaimTTL after the log time at which it was taken. That time moves, and
	// the claim's duration stays the same.
	moved := storedState{Durable: wire.Marshal(&durable), Claims: slices.Clone(h.Claims), PastVisits: h.PastVisits}
	moved.RewrittenAt = move(h.rewrittenAt)
	for i := range moved.Claims {
		c := &moved.Claims[i]
		c.Expires = move(c.Expires-state.Micros(ClaimTTL)) + state.Micros(ClaimTTL)
	}
	return wire.Marshal(moved)
}
