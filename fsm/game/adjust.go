package game

import (
	"errors"
	"slices"
	"time"

	"cairn/fsm"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
	"cairn/fsm/wire"
)

// adjustmentKinds lists for each kind whether it requires a clue,
// and the range of its value. A range other than 0..0 excludes 0.
var adjustmentKinds = [...]struct {
	needClue bool
	min, max int64
}{
	view.AdjustPoints:        {false, -rules.MaxPoints, rules.MaxPoints},
	view.AdjustTime:          {false, -int64(rules.MaxDuration), int64(rules.MaxDuration)},
	view.AdjustAttempts:      {true, 1, rules.MaxSubmissions},
	view.AdjustCooldownReset: {false, 0, 0},
	view.AdjustUnlock:        {true, 0, 0},
	view.AdjustSolve:         {true, 0, 0},
	view.AdjustUnsolve:       {true, 0, 0},
}

// checkAdjustment returns Invalid unless the kind allows the clue and the value.
func checkAdjustment(k view.AdjustmentKind, hasClue bool, value int64) *fsm.Error {
	if k >= view.AdjustmentKinds {
		return fsm.Errorf(fsm.Invalid, "unknown adjustment kind %d", k)
	}
	switch kind := adjustmentKinds[k]; {
	case kind.needClue && !hasClue:
		return fsm.Errorf(fsm.Invalid, "an adjustment of kind %s requires a clue", k)
	case kind.max == 0 && value != 0:
		return fsm.Errorf(fsm.Invalid, "an adjustment of kind %s takes no value", k)
	case kind.max != 0 && value == 0:
		return fsm.Errorf(fsm.Invalid, "an adjustment of kind %s requires a nonzero value", k)
	case k == view.AdjustTime && (value < kind.min || value > kind.max):
		return fsm.Errorf(fsm.Invalid, "the value of a time adjustment must be from -%v to %v",
			rules.MaxDuration, rules.MaxDuration)
	case value < kind.min || value > kind.max:
		return fsm.Errorf(fsm.Invalid, "the value of an adjustment of kind %s must be from %d to %d",
			k, kind.min, kind.max)
	}
	return nil
}

// Adjust records an organizer's correction; its result is an Adjustment. It is
// accepted in every state of the hunt and of the team.
type Adjust struct {
	partition.Envelope `cbor:"-"`
	Kind               view.AdjustmentKind `cbor:"1,keyasint,omitempty"`
	// Clue: only informational for AdjustPoints and AdjustTime.
	Clue   fsm.ClueID `cbor:"2,keyasint,omitempty"`
	Value  int64      `cbor:"3,keyasint,omitempty"`
	Reason string     `cbor:"4,keyasint,omitempty"` // required; shown to the team
}

func (cmd *Adjust) validate() *fsm.Error {
	if err := checkAdjustment(cmd.Kind, cmd.Clue != "", cmd.Value); err != nil {
		return err
	}
	if blank(cmd.Reason) {
		return fsm.Errorf(fsm.Invalid, "an adjustment requires a reason")
	}
	return checkLengths(field{"reason", cmd.Reason, rules.MaxReason})
}

func (cmd *Adjust) decide(h *hunt, t *team, now fsm.Time) (record, *fsm.Error) {
	if len(t.adjustments) >= rules.MaxAdjustments {
		return record{}, fsm.Errorf(fsm.TooLarge, "a team can have at most %d adjustments", rules.MaxAdjustments)
	}
	e := &adjusted{
		id: uint32(len(t.adjustments) + 1), change: change{kind: cmd.Kind, value: cmd.Value}, reason: cmd.Reason,
	}
	i, exists := h.index[cmd.Clue]
	if cmd.Kind == view.AdjustUnsolve { // also for a clue that was removed from the hunt
		_, exists = h.number[cmd.Clue]
	}
	if exists {
		e.hasClue = true
		e.clue = h.number[cmd.Clue]
	} else if cmd.Clue != "" {
		return record{}, fsm.Errorf(fsm.NotFound, "the hunt has no clue %.64q", cmd.Clue)
	}
	switch p := t.progress(e.clue); {
	case cmd.Kind == view.AdjustAttempts && h.rules.Clues[i].Limit == 0:
		return record{}, fsm.Errorf(fsm.Conflict,
			"clue %s has no attempt limit to raise; cooldown_reset ends a cooldown", cmd.Clue)
	case cmd.Kind == view.AdjustSolve && p.solved:
		return record{}, fsm.Errorf(fsm.Conflict, "the team has already solved clue %s", cmd.Clue)
	case cmd.Kind == view.AdjustSolve:
		return newRecord(now, e, h.solve(t, solved{
			clue: p.clue, practice: t.kind == view.Test, adjustment: e.id,
		}, now, now)), nil
	case cmd.Kind == view.AdjustUnsolve && !p.solved && p.pending == 0 && p.accepted.len() == 0:
		return record{}, fsm.Errorf(fsm.Conflict, "the team has not solved clue %s", cmd.Clue)
	case cmd.Kind == view.AdjustUnsolve && p.solved:
		return newRecord(now, e, &unsolved{clue: p.clue, award: p.award}), nil
	}
	return newRecord(now, e), nil
}

func (cmd *Adjust) matches(h *hunt, rec *record) bool {
	e := find[*adjusted](rec)
	return e.kind == cmd.Kind && e.clueID(h) == cmd.Clue && e.value == cmd.Value && e.reason == cmd.Reason
}

func (cmd *Adjust) result(h *hunt, _ *team, rec *record) any {
	e := find[*adjusted](rec)
	return e.view(h, e.id, cmd.Reason, rec)
}

// change is what an adjustment does.
type change struct {
	kind    view.AdjustmentKind
	hasClue bool
	clue    uint32
	value   int64
}

func (c change) clueID(h *hunt) fsm.ClueID {
	if !c.hasClue {
		return ""
	}
	return h.clueID(c.clue)
}

// valueIf returns the value if c has the given kind, and 0 otherwise.
func (c change) valueIf(kind view.AdjustmentKind) int64 {
	if c.kind != kind {
		return 0
	}
	return c.value
}

// adjustment is the folded state of an adjustment, with what Undo needs.
type adjustment struct {
	change
	at     fsm.Time
	seq    uint32 // position in the journal, from 1
	undone bool
	before []progress // for AdjustCooldownReset and AdjustUnsolve: the affected clues as they were
}

// adjusted is the event of an adjustment. For AdjustSolve and AdjustUnsolve, a
// change of the solve is a separate event that follows it.
type adjusted struct {
	id uint32 // position among the team's adjustments, from 1
	change
	reason string
}

func (e *adjusted) code(c *wire.Codec) {
	wire.Unsigned(c, &e.id)
	wire.Unsigned(c, &e.kind)
	wire.Bool(c, &e.hasClue)
	if e.hasClue {
		wire.Unsigned(c, &e.clue)
	}
	wire.Signed(c, &e.value)
	c.Require(checkAdjustment(e.kind, e.hasClue, e.value) == nil, "invalid adjustment")
	wire.String(c, &e.reason)
}

func (e *adjusted) points() int64 { return e.valueIf(view.AdjustPoints) }

func (e *adjusted) fold(h *hunt, t *team, at fsm.Time) error {
	if int(e.id) != len(t.adjustments)+1 {
		return errors.New("adjustment ids are not consecutive")
	}
	if e.hasClue {
		if err := h.checkClues(e.clue); err != nil {
			return err
		}
	}
	a := adjustment{change: e.change, at: at, seq: uint32(t.journal.Len())}
	p := t.progress(e.clue)
	switch e.kind {
	case view.AdjustSolve:
	case view.AdjustPoints:
		t.adjustedPoints = t.adjustedPoints + e.value
		t.correctedAt = at
	case view.AdjustTime:
		t.adjustedTime += micros(time.Duration(e.value))
	case view.AdjustAttempts:
		p.granted += e.value
		h.setProgress(t, p)
	case view.AdjustCooldownReset:
		t.addWork(8 * t.clues.len())
		for _, p := range append(slices.Collect(t.clues.all()), t.progress(noClue)) {
			if p.strikes > 0 && (!e.hasClue || p.clue == e.clue) {
				a.before = append(a.before, p.recorded())
				p.strikes = 0
				h.setProgress(t, p)
			}
		}
	case view.AdjustUnlock:
		if !p.forced {
			p.forced = true
			p.forcedAt = at
			h.setProgress(t, p)
		}
	case view.AdjustUnsolve:
		a.before = []progress{p.recorded()}
		p.accepted = acceptances{}
		p.pending = 0
		h.setProgress(t, p)
	}
	t.retained += int32(progressSize * len(a.before) * 3 / 2)
	t.adjustments = append(t.adjustments, a)
	return t.advance(at)
}

func (e *adjusted) describe(h *hunt, _ *team, entry *view.Entry) {
	entry.Type = "adjustment"
	entry.Detail = e.kind.String()
	entry.Clue = e.clueID(h)
	entry.Text = e.reason
	entry.Adjustment = e.id
	entry.Value = e.value
	entry.Penalty = time.Duration(e.valueIf(view.AdjustTime))
}

func (c change) view(h *hunt, id uint32, reason string, rec *record) *view.Adjustment {
	return &view.Adjustment{
		ID: id, Kind: c.kind, Clue: c.clueID(h), Value: c.value, Reason: reason,
		At: rec.at, Points: rec.points(), Score: rec.score, Replayed: rec.replayed,
	}
}
