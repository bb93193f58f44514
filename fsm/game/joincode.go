package game

import (
	"strings"

	"github.com/tidwall/btree"

	"cairn/fsm"
	"cairn/fsm/game/joincode"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
	"cairn/fsm/wire"
)

// newJoinIndex returns an index of teams by join code. The id is part of the key, so that the index
// does not depend on the order of folding if codes collide.
func newJoinIndex() *btree.BTreeG[*team] {
	less := func(a, b *team) bool { return a.joinCode < b.joinCode || a.joinCode == b.joinCode && a.id < b.id }
	return btree.NewBTreeGOptions(less, btree.Options{NoLocks: true})
}

func (h *hunt) setJoinCode(t *team, code joincode.Sealed) {
	h.joinCodes.Delete(t)
	t.joinCode = joincode.Sealed(strings.Clone(string(code)))
	if code != "" {
		h.joinCodes.Set(t)
	}
}

// issued returns the view of t in the result of a command that issued code. A
// retry of that command does not reveal a later code.
func (h *ruleset) issued(t *team, code joincode.Sealed, at fsm.Time) *view.Team {
	shown := h.viewAt(t, at)
	if shown.SealedCode != code {
		shown.SealedCode = ""
	}
	return shown
}

func (r Reader) FindJoinCode(q view.FindJoinCode) (id fsm.TeamID, err error) {
	if err := r.m.CheckSlot(q.Slot); err != nil {
		return "", err
	}
	if h := r.hunt; h != nil {
		h.joinCodes.Ascend(&team{joinCode: q.Code}, func(t *team) bool {
			if t.joinCode == q.Code {
				id = t.id
			}
			return false
		})
	}
	if id == "" {
		return "", fsm.Errorf(fsm.NotFound, "no team has this join code")
	}
	return id, nil
}

// ReplaceJoinCode replaces a team's join code and leaves its tokens valid; its
// result is a Team.
type ReplaceJoinCode struct {
	partition.Envelope `cbor:"-"`
	JoinCode           joincode.Sealed `cbor:"1,keyasint,omitempty"`
}

func (cmd *ReplaceJoinCode) validate() *fsm.Error { return cmd.JoinCode.Validate() }

func (cmd *ReplaceJoinCode) decide(_ *hunt, _ *team, now fsm.Time) (record, *fsm.Error) {
	return newRecord(now, &joinCodeReplaced{cmd.JoinCode}), nil
}

func (*ReplaceJoinCode) matches(*hunt, *record) bool { return true }

func (*ReplaceJoinCode) result(h *hunt, t *team, rec *record) any {
	return h.issued(t, find[*joinCodeReplaced](rec).joinCode, rec.at)
}

type joinCodeReplaced struct{ joinCode joincode.Sealed }

func (e *joinCodeReplaced) code(c *wire.Codec) { wire.String(c, &e.joinCode) }

func (*joinCodeReplaced) points() int64 { return 0 }

func (e *joinCodeReplaced) fold(h *hunt, t *team, _ fsm.Time) error {
	h.setJoinCode(t, e.joinCode)
	return nil
}

func (*joinCodeReplaced) describe(_ *hunt, _ *team, entry *view.Entry) {
	entry.Type = "join_code_replaced"
}
