package game

import (
	"cairn/fsm"
	"cairn/fsm/game/internal/state"
	"cairn/fsm/partition"
)

func init() {
	registerCommand[Expire](commandKind{number: 35, optionalKey: true, essential: true})
}

// Expire erases all personal data of a team whose retention period is over, and revokes its tokens and join code; its
// result is a Rewritten. A visitor, which is a team of a self-guided trail, is deleted instead, unless it has an
// uncollected prize. It then loses its personal data, and keeps its token.
//
// The command has no effect if the team's period is not over, so it may safely race with play, with edits and with
// another Expire.
type Expire struct {
	partition.Envelope `cbor:"-"`
	rewriting          `cbor:"-"`
	// Now is a time that has certainly passed. The log time is not used, because a single command from a leader with a
	// wrong clock can push the log time far ahead.
	Now           fsm.Time     `cbor:"1,keyasint,omitempty"`
	Restored      fsm.Time     `cbor:"2,keyasint,omitempty"` // no period begins earlier; see Catalog.RetentionStart
	Typed         []fsm.ClueID `cbor:"3,keyasint,omitempty"` // see Erase
	MinGeneration uint32       `cbor:"4,keyasint,omitempty"` // see CreateTeam
	Name          bool         `cbor:"5,keyasint,omitempty"` // see Erase
}

func (cmd *Expire) validate() *fsm.Error { return checkClueCount(len(cmd.Typed)) }

func (cmd *Expire) decide(h *hunt, t *state.Team, now fsm.Time) (record, *fsm.Error) {
	if at := h.ExpiresAt(t, cmd.Restored); at == fsm.Never || cmd.Now < at {
		return record{}, nil
	}
	isWinner := t.IsVisitor() && t.HasUncollectedPrize() && h.keepsWinners()
	if t.IsVisitor() && !isWinner {
		return record{rewrite: &rewrite{visitor: t}}, nil
	}
	all := Erase{Photos: true, Positions: true, Nicknames: true, Questions: true, Name: cmd.Name, Typed: cmd.Typed}
	w, err := all.rewriteJournal(h, t)
	if err != nil {
		return record{}, err
	}

	e := &tokenRotated{generation: max(t.Generation+1, cmd.MinGeneration), expired: true}
	if isWinner {
		e = &tokenRotated{expired: true, keepsToken: true}
	}
	rec := newRecord(now, e)
	w.useReserve = true
	rec.rewrite = w
	return rec, nil
}
