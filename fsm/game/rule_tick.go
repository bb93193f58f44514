package game

import (
	"cairn/fsm"
	"cairn/fsm/game/internal/state"
	"cairn/fsm/partition"
)

func init() {
	registerCommand[Tick](commandKind{number: 26, player: true, optionalKey: true, essential: true})
}

// Tick advances the hunt's log time in its team's partition, and has no other effect; its
// result is empty. Queries evaluate unlocks at the log time, which no later command can
// precede, so a reader sends a Tick when Team.NextChange is due.
type Tick struct {
	partition.Envelope `cbor:"-"`
}

func (*Tick) validate() *fsm.Error { return nil }

func (*Tick) decide(_ *hunt, _ *state.Team, now fsm.Time) (record, *fsm.Error) {
	return newRecord(now), nil
}

func (*Tick) matches(*hunt, *record) bool { return true }

func (cmd *Tick) result(*hunt, *state.Team, *record) any { return cmd }
