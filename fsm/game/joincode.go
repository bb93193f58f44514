package game

import (
	"strings"

	"github.com/tidwall/btree"

	"cairn/fsm"
	"cairn/fsm/partition"
)

// JoinCode lets a player join a team. It has 60 bits: the team's slot, which
// locates its partition, followed by 44 secret bits. Zero means no code.
type JoinCode uint64

const (
	joinCodeLength = 12 // characters of 5 bits
	joinSecretBits = 44

	// joinAlphabet is Crockford's Base32 (https://www.crockford.com/base32.html).
	joinAlphabet = "0123456789ABCDEFGHJKMNPQRSTVWXYZ"
)

// NewJoinCode returns a team's code with the low 44 bits of secret.
func NewJoinCode(hunt fsm.HuntID, team fsm.TeamID, secret uint64) JoinCode {
	return JoinCode(uint64(fsm.SlotOf(hunt, team))<<joinSecretBits | secret&(1<<joinSecretBits-1))
}

// ParseJoinCode is the inverse of String. It ignores case, spaces and hyphens, and
// reads O as 0, and I and L as 1.
func ParseJoinCode(s string) (code JoinCode, ok bool) {
	n := 0
	for _, r := range s {
		if 'a' <= r && r <= 'z' {
			r -= 'a' - 'A'
		}
		switch r {
		// Phones replace hyphens with dashes.
		case ' ', '\t', '\r', '\n', '\u00a0', '-', '\u2010', '\u2011', '\u2013', '\u2014':
			continue
		case 'O':
			r = '0'
		case 'I', 'L':
			r = '1'
		}
		digit := strings.IndexRune(joinAlphabet, r)
		n++
		if digit < 0 || n > joinCodeLength {
			return 0, false
		}
		code = code<<5 | JoinCode(digit)
	}
	return code, n == joinCodeLength
}

// String returns the code in three groups, such as 7KQ2-M9XD-40TB, or "" for zero.
func (c JoinCode) String() string {
	if c == 0 {
		return ""
	}
	out := make([]byte, 0, joinCodeLength+2)
	for i := range joinCodeLength {
		if i > 0 && i%4 == 0 {
			out = append(out, '-')
		}
		out = append(out, joinAlphabet[c>>(5*(joinCodeLength-1-i))&31])
	}
	return string(out)
}

// Slot returns the slot of the code's team.
func (c JoinCode) Slot() fsm.Slot { return fsm.Slot(c >> joinSecretBits) }

// SealedCode is a JoinCode that the caller has encrypted deterministically, so that the state holds no
// usable code. It is empty if there is no code.
type SealedCode string

// MaxSealedCode is the maximum length of a SealedCode in bytes.
const MaxSealedCode = 64

func (c SealedCode) validate() *fsm.Error {
	if len(c) > MaxSealedCode {
		return fsm.Errorf(fsm.Invalid, "the encrypted join code exceeds %d bytes", MaxSealedCode)
	}
	return nil
}

// newJoinIndex returns an index of teams by join code. The id is part of the key, so that the index
// does not depend on the order of folding if codes collide.
func newJoinIndex() *btree.BTreeG[*team] {
	less := func(a, b *team) bool { return a.joinCode < b.joinCode || a.joinCode == b.joinCode && a.id < b.id }
	return btree.NewBTreeGOptions(less, btree.Options{NoLocks: true})
}

func (h *hunt) setJoinCode(t *team, code SealedCode) {
	h.joinCodes.Delete(t)
	t.joinCode = SealedCode(strings.Clone(string(code)))
	if code != "" {
		h.joinCodes.Set(t)
	}
}

// issued returns the view of t in the result of a command that issued code. A
// retry of that command does not reveal a later code.
func (h *ruleset) issued(t *team, code SealedCode, at fsm.Time) *Team {
	view := h.viewAt(t, at)
	if view.SealedCode != code {
		view.SealedCode = ""
	}
	return view
}

// TeamByJoinCode returns the team whose current code is code, or NotFound. slot is that of the JoinCode.
func (q Reader) TeamByJoinCode(hunt fsm.HuntRef, slot fsm.Slot, code SealedCode) (id fsm.TeamID, err error) {
	if err := q.m.CheckSlot(slot); err != nil {
		return "", err
	}
	if h := q.hunt(hunt.ID, hunt.Incarnation); h != nil {
		h.joinCodes.Ascend(&team{joinCode: code}, func(t *team) bool {
			if t.joinCode == code {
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
	partition.Envelope
	JoinCode SealedCode
}

func (cmd *ReplaceJoinCode) code(c *codec) { text(c, &cmd.JoinCode) }

func (cmd *ReplaceJoinCode) validate() *fsm.Error { return cmd.JoinCode.validate() }

func (cmd *ReplaceJoinCode) decide(_ *hunt, _ *team, now fsm.Time) (record, *fsm.Error) {
	return newRecord(now, &joinCodeReplaced{cmd.JoinCode}), nil
}

func (*ReplaceJoinCode) matches(*hunt, *record) bool { return true }

func (*ReplaceJoinCode) result(h *hunt, t *team, rec *record) Value {
	return h.issued(t, find[*joinCodeReplaced](rec).joinCode, rec.at)
}

type joinCodeReplaced struct{ joinCode SealedCode }

func (e *joinCodeReplaced) code(c *codec) { text(c, &e.joinCode) }

func (*joinCodeReplaced) points() int64 { return 0 }

func (e *joinCodeReplaced) fold(h *hunt, t *team, _ fsm.Time) error {
	h.setJoinCode(t, e.joinCode)
	return nil
}

func (*joinCodeReplaced) describe(_ *hunt, _ *team, entry *Entry) { entry.Type = "join_code_replaced" }
