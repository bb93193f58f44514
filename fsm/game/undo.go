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

// Undo reverses an adjustment with a compensating event; its result is an
// Adjustment. Undoing an adjustment again has no effect.
//
// A solve or unsolve can be undone only while the clue is in the state that it
// produced; otherwise the command is a Conflict. Undoing an unsolve restores the
// original solve with its time. What the team did in the meantime,
// such as solving a clue that was unlocked for it, is not reversed.
type Undo struct {
	partition.Envelope `cbor:"-"`
	ID                 uint32 `cbor:"1,keyasint,omitempty"`
	Reason             string `cbor:"2,keyasint,omitempty"` // optional; shown to the team
}

func (cmd *Undo) validate() *fsm.Error {
	return checkLengths(field{"reason", cmd.Reason, rules.MaxReason})
}

func (cmd *Undo) decide(h *hunt, t *team, now fsm.Time) (record, *fsm.Error) {
	a := t.adjustment(cmd.ID)
	if a == nil {
		return record{}, fsm.Errorf(fsm.NotFound, "team %s has no adjustment %d", t.id, cmd.ID)
	}
	e := &undone{id: cmd.ID, refund: -a.valueIf(view.AdjustPoints), reason: cmd.Reason}
	switch p := t.progress(a.clue); {
	case a.undone:
		return newRecord(now), nil
	case a.kind == view.AdjustSolve && p.solvedBy != cmd.ID:
		return record{}, fsm.Errorf(fsm.Conflict,
			"a later adjustment or rejudge has already replaced this solve of clue %s", a.clueID(h))
	case a.kind == view.AdjustSolve:
		return newRecord(now, e, &unsolved{clue: p.clue, award: p.award}), nil
	case a.kind == view.AdjustUnsolve && p.solved:
		return record{}, fsm.Errorf(fsm.Conflict, "clue %s has been solved again since this adjustment", a.clueID(h))
	case a.kind == view.AdjustUnsolve && a.before[0].solved:
		was := a.before[0]
		restored := solved{
			clue: was.clue, practice: was.practice, adjustment: was.solvedBy, age: now - was.solvedAt,
			claimedAt: was.claimedAt,
		}
		return newRecord(now, e, h.solve(t, restored, now, now)), nil
	}
	return newRecord(now, e), nil
}

func (cmd *Undo) matches(_ *hunt, rec *record) bool {
	e := find[*undone](rec)
	return e.id == cmd.ID && e.reason == cmd.Reason
}

func (cmd *Undo) result(h *hunt, t *team, rec *record) any {
	view := t.adjustment(cmd.ID).view(h, cmd.ID, cmd.Reason, rec)
	view.Undone = true
	return view
}

// adjustment returns the team's adjustment with this id, or nil.
func (t *team) adjustment(id uint32) *adjustment {
	if id == 0 || int64(id) > int64(len(t.adjustments)) {
		return nil
	}
	return &t.adjustments[id-1]
}

// undone compensates for an adjusted event.
type undone struct {
	id     uint32
	refund int64 // reverses an AdjustPoints
	reason string
}

func (e *undone) code(c *wire.Codec) {
	wire.Unsigned(c, &e.id)
	wire.Signed(c, &e.refund)
	wire.String(c, &e.reason)
}

func (e *undone) points() int64 { return e.refund }

func (e *undone) fold(h *hunt, t *team, at fsm.Time) error {
	a := t.adjustment(e.id)
	if a == nil || a.undone || e.refund != -a.valueIf(view.AdjustPoints) {
		return errors.New("the undo matches no adjustment in effect")
	}
	a.undone = true
	switch p := t.progress(a.clue); a.kind {
	case view.AdjustSolve:
	case view.AdjustPoints:
		t.adjustedPoints = t.adjustedPoints - a.value
		t.correctedAt = at
	case view.AdjustUnsolve:
		p.restoreGuesses(a.before[0])
		t.addWork(p.accepted.len())
		h.setProgress(t, p)
	case view.AdjustTime:
		t.adjustedTime -= micros(time.Duration(a.value))
	case view.AdjustAttempts:
		p.granted -= a.value
		h.setProgress(t, p)
	case view.AdjustCooldownReset:
		for _, was := range a.before {
			p := t.progress(was.clue)
			p.strikes += was.strikes
			h.setProgress(t, p)
		}
	case view.AdjustUnlock:
		t.addWork(len(t.adjustments) / 4)
		p.forced = false
		p.forcedAt = 0
		for _, other := range t.adjustments {
			if other.kind == view.AdjustUnlock && other.clue == a.clue && !other.undone && !p.forced {
				p.forced = true
				p.forcedAt = other.at
			}
		}
		h.setProgress(t, p)
	}
	a.before = nil
	return t.advance(at)
}

func (e *undone) describe(h *hunt, t *team, entry *view.Entry) {
	a := t.adjustment(e.id)
	entry.Type = "undo"
	entry.Detail = a.kind.String()
	entry.Clue = a.clueID(h)
	entry.Text = e.reason
	entry.Adjustment = e.id
	entry.Value = a.value
	entry.Penalty = -time.Duration(a.valueIf(view.AdjustTime))
}
