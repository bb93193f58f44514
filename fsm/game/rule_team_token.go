package game

import (
	"errors"

	"cairn/fsm"
	"cairn/fsm/game/field"
	"cairn/fsm/game/internal/state"
	"cairn/fsm/game/joincode"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
	"cairn/fsm/wire"
)

func init() {
	registerCommand[RotateToken](commandKind{number: 18, optionalKey: true, essential: true})
	registerEvent[tokenRotated](eventKind{number: 3, name: "token_rotated", command: new(RotateToken), profile: true})
}

// RotateToken revokes a team's tokens by raising its generation, and replaces
// its join code; its result is a Team.
// A retry reports the generation that the first attempt issued.
type RotateToken struct {
	partition.Envelope `cbor:"-"`
	JoinCode           joincode.Sealed `cbor:"1,keyasint,omitempty"`
	MinGeneration      uint32          `cbor:"2,keyasint,omitempty"` // see CreateTeam
}

func (cmd *RotateToken) validate() *fsm.Error { return cmd.JoinCode.Validate() }

func (cmd *RotateToken) decide(_ *hunt, t *state.Team, now fsm.Time) (record, *fsm.Error) {
	return newRecord(now, &tokenRotated{
		generation: max(t.Generation+1, cmd.MinGeneration), joinCode: cmd.JoinCode,
	}), nil
}

func (*RotateToken) matches(*hunt, *record) bool { return true }

func (*RotateToken) result(h *hunt, t *state.Team, rec *record) any {
	e := find[*tokenRotated](rec)
	view := h.viewWithCode(t, e.joinCode, rec.at)
	view.Generation = e.generation
	return view
}

// tokenRotated is the event of a RotateToken or an Expire.
type tokenRotated struct {
	generation uint32
	joinCode   joincode.Sealed
	expired    bool // by an Expire, which issues no token and no code
	keepsToken bool `level:"7"` // by the Expire of a visitor with an uncollected prize; only expired is set too
}

func (e *tokenRotated) code(c *wire.Codec) {
	wire.Bool(c, &e.expired)
	wire.Unsigned(c, &e.generation)
	wire.String(c, &e.joinCode)
	wire.Added(c, 1, &e.keepsToken, wire.Bool)
}

func (*tokenRotated) points() int64 { return 0 }

func (e *tokenRotated) fold(h *hunt, t *state.Team, at fsm.Time) error {
	if e.keepsToken {
		t.Retention.Expired = true
		return nil
	}

	if e.generation <= t.Generation {
		return errors.New("token generations do not increase")
	}
	t.Generation = e.generation
	if e.expired {
		t.Retention.Expired = true
	} else {
		t.Retention.Use(at)
	}
	h.SetJoinCode(t, e.joinCode)
	return nil
}

func (e *tokenRotated) describe(_ *hunt, _ *state.Team, entry *view.Entry) {
	switch {
	case e.keepsToken:
		entry.Type = view.EntryErased
	case e.expired:
		entry.Type = view.EntryExpired
	default:
		entry.Type = view.EntryTokenRotated
	}
}

func (*tokenRotated) fields(*field.Walker) {}

func (e *tokenRotated) detach(*hunt, *state.Team) { *e = tokenRotated{} }

func (e *tokenRotated) attach(_ *hunt, t *state.Team, cmd *ImportTeam, _ fsm.Time) {
	*e = tokenRotated{generation: deref(t).Generation + 1, joinCode: cmd.JoinCode}
}
