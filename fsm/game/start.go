package game

import (
	"errors"
	"time"

	"cairn/fsm"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
	"cairn/fsm/wire"
)

// Start starts a team's clock; its result is a Team. It has no effect if the clock
// has started, so teammates who send it under different keys cause one start.
type Start struct {
	partition.Envelope `cbor:"-"`
	Player             string `cbor:"1,keyasint,omitempty"`
}

func (cmd *Start) validate() *fsm.Error {
	return checkLengths(field{"player", cmd.Player, rules.MaxName})
}

func (cmd *Start) decide(h *hunt, t *team, now fsm.Time) (record, *fsm.Error) {
	if h.start(t) <= now && h.rules.State != rules.Draft {
		return newRecord(now), nil
	}
	if err := h.checkOpen(t, now, now); err != nil {
		return record{}, err
	}
	if h.rules.Over(now) {
		return record{}, errEnded(h.rules)
	}
	return newRecord(now, &started{player: cmd.Player}), nil
}

func (*Start) matches(*hunt, *record) bool { return true }

func (*Start) result(h *hunt, t *team, rec *record) any { return h.viewAt(t, rec.at) }

// started is the event of a team starting its own clock.
type started struct{ player string }

func (e *started) code(c *wire.Codec) { wire.String(c, &e.player) }

func (*started) points() int64 { return 0 }

func (*started) fold(h *hunt, t *team, at fsm.Time) error {
	if t.startsAt != 0 {
		return errors.New("the team already has a start")
	}
	t.startsAt = at
	t.startedAt = at
	h.revalue(t)
	return t.advance(at)
}

func (e *started) describe(_ *hunt, _ *team, entry *view.Entry) {
	entry.Type = "started"
	entry.Player = abbreviate(e.player)
}

// checkOwnClock validates the start and the time limit that an organizer gives a
// team. Zero stands for none.
func checkOwnClock(startsAt fsm.Time, limit time.Duration) *fsm.Error {
	switch {
	case startsAt < 0 || startsAt == never:
		return fsm.Errorf(fsm.Invalid, "starts_at must be after 1970")
	case limit < 0 || limit > rules.MaxDuration:
		return fsm.Errorf(fsm.Invalid, "time_limit must be positive and at most %v", rules.MaxDuration)
	}
	return nil
}
