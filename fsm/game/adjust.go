package game

import (
	"errors"
	"slices"
	"time"

	"cairn/fsm"
	"cairn/fsm/partition"
)

// Limits of adjustments.
const (
	MaxAdjustments = 10_000 // of one team
	MaxReason      = 1_000  // bytes
)

// AdjustmentKind is the type of an organizer's correction. Values are stored:
// append only.
type AdjustmentKind uint8

const (
	AdjustPoints        AdjustmentKind = iota // adds Value points, which may be negative
	AdjustTime                                // adds the duration Value, which may be negative, to the time penalty
	AdjustAttempts                            // raises the clue's attempt limit by Value
	AdjustCooldownReset                       // clears the strikes of the clue, or of all clues
	AdjustUnlock                              // unlocks the clue regardless of its condition
	AdjustSolve                               // solves the clue now; Conflict if it is solved
	AdjustUnsolve                             // revokes the solve, parts and pending photo; Conflict without any
)

// adjustmentKinds lists each kind's name in the API, whether it requires a clue,
// and the range of its value. A range other than 0..0 excludes 0.
var adjustmentKinds = [...]struct {
	name     string
	needClue bool
	min, max int64
}{
	AdjustPoints:        {"points", false, -MaxPoints, MaxPoints},
	AdjustTime:          {"time", false, -int64(MaxDuration), int64(MaxDuration)},
	AdjustAttempts:      {"attempts", true, 1, MaxSubmissions},
	AdjustCooldownReset: {"cooldown_reset", false, 0, 0},
	AdjustUnlock:        {"unlock", true, 0, 0},
	AdjustSolve:         {"solve", true, 0, 0},
	AdjustUnsolve:       {"unsolve", true, 0, 0},
}

// String returns the kind's name in the API.
func (k AdjustmentKind) String() string { return adjustmentKinds[k].name }

// ParseAdjustmentKind is the inverse of String.
func ParseAdjustmentKind(name string) (AdjustmentKind, bool) {
	for k, kind := range adjustmentKinds {
		if kind.name == name {
			return AdjustmentKind(k), true
		}
	}
	return 0, false
}

func (k AdjustmentKind) known() bool { return int(k) < len(adjustmentKinds) }

// check returns Invalid unless the kind allows the clue and the value.
func (k AdjustmentKind) check(hasClue bool, value int64) *fsm.Error {
	if !k.known() {
		return fsm.Errorf(fsm.Invalid, "unknown adjustment kind %d", k)
	}
	switch kind := adjustmentKinds[k]; {
	case kind.needClue && !hasClue:
		return fsm.Errorf(fsm.Invalid, "an adjustment of kind %s requires a clue", k)
	case kind.max == 0 && value != 0:
		return fsm.Errorf(fsm.Invalid, "an adjustment of kind %s takes no value", k)
	case kind.max != 0 && value == 0:
		return fsm.Errorf(fsm.Invalid, "an adjustment of kind %s requires a nonzero value", k)
	case k == AdjustTime && (value < kind.min || value > kind.max):
		return fsm.Errorf(fsm.Invalid, "the value of a time adjustment must be from -%v to %v",
			MaxDuration, MaxDuration)
	case value < kind.min || value > kind.max:
		return fsm.Errorf(fsm.Invalid, "the value of an adjustment of kind %s must be from %d to %d",
			k, kind.min, kind.max)
	}
	return nil
}

// Adjust records an organizer's correction; its result is an Adjustment. It is
// accepted in every state of the hunt and of the team.
type Adjust struct {
	partition.Envelope
	Kind   AdjustmentKind
	Clue   fsm.ClueID // only informational for AdjustPoints and AdjustTime
	Value  int64
	Reason string // required; shown to the team
}

func (cmd *Adjust) code(c *codec) {
	unsigned(c, &cmd.Kind)
	text(c, &cmd.Clue)
	signed(c, &cmd.Value)
	text(c, &cmd.Reason)
}

func (cmd *Adjust) validate() *fsm.Error {
	if err := cmd.Kind.check(cmd.Clue != "", cmd.Value); err != nil {
		return err
	}
	if blank(cmd.Reason) {
		return fsm.Errorf(fsm.Invalid, "an adjustment requires a reason")
	}
	return checkLengths(field{"reason", cmd.Reason, MaxReason})
}

func (cmd *Adjust) decide(h *hunt, t *team, now fsm.Time) (record, *fsm.Error) {
	if len(t.adjustments) >= MaxAdjustments {
		return record{}, fsm.Errorf(fsm.TooLarge, "a team can have at most %d adjustments", MaxAdjustments)
	}
	e := &adjusted{
		id: uint32(len(t.adjustments) + 1), change: change{kind: cmd.Kind, value: cmd.Value}, reason: cmd.Reason,
	}
	i, exists := h.index[cmd.Clue]
	if cmd.Kind == AdjustUnsolve { // also for a clue that was removed from the hunt
		_, exists = h.number[cmd.Clue]
	}
	if exists {
		e.hasClue = true
		e.clue = h.number[cmd.Clue]
	} else if cmd.Clue != "" {
		return record{}, fsm.Errorf(fsm.NotFound, "the hunt has no clue %.64q", cmd.Clue)
	}
	switch p := t.progress(e.clue); {
	case cmd.Kind == AdjustAttempts && h.rules.Clues[i].Limit == 0:
		return record{}, fsm.Errorf(fsm.Conflict,
			"clue %s has no attempt limit to raise; cooldown_reset ends a cooldown", cmd.Clue)
	case cmd.Kind == AdjustSolve && p.solved:
		return record{}, fsm.Errorf(fsm.Conflict, "the team has already solved clue %s", cmd.Clue)
	case cmd.Kind == AdjustSolve:
		return newRecord(now, e, h.solve(t, solved{
			clue: p.clue, practice: t.kind == Test, adjustment: e.id,
		}, now, now)), nil
	case cmd.Kind == AdjustUnsolve && !p.solved && p.pending == 0 && p.accepted.len() == 0:
		return record{}, fsm.Errorf(fsm.Conflict, "the team has not solved clue %s", cmd.Clue)
	case cmd.Kind == AdjustUnsolve && p.solved:
		return newRecord(now, e, &unsolved{clue: p.clue, award: p.award}), nil
	}
	return newRecord(now, e), nil
}

func (cmd *Adjust) matches(h *hunt, rec *record) bool {
	e := find[*adjusted](rec)
	return e.kind == cmd.Kind && e.clueID(h) == cmd.Clue && e.value == cmd.Value && e.reason == cmd.Reason
}

func (cmd *Adjust) result(h *hunt, _ *team, rec *record) Value {
	e := find[*adjusted](rec)
	return e.view(h, e.id, cmd.Reason, rec)
}

// change is what an adjustment does.
type change struct {
	kind    AdjustmentKind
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
func (c change) valueIf(kind AdjustmentKind) int64 {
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

func (e *adjusted) code(c *codec) {
	unsigned(c, &e.id)
	unsigned(c, &e.kind)
	boolean(c, &e.hasClue)
	if e.hasClue {
		unsigned(c, &e.clue)
	}
	signed(c, &e.value)
	c.require(e.kind.check(e.hasClue, e.value) == nil, "invalid adjustment")
	text(c, &e.reason)
}

func (e *adjusted) points() int64 { return e.valueIf(AdjustPoints) }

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
	case AdjustSolve:
	case AdjustPoints:
		t.adjustedPoints = t.adjustedPoints + e.value
		t.correctedAt = at
	case AdjustTime:
		t.adjustedTime += micros(time.Duration(e.value))
	case AdjustAttempts:
		p.granted += e.value
		h.setProgress(t, p)
	case AdjustCooldownReset:
		t.addWork(8 * t.clues.len())
		for _, p := range append(slices.Collect(t.clues.all()), t.progress(noClue)) {
			if p.strikes > 0 && (!e.hasClue || p.clue == e.clue) {
				a.before = append(a.before, p.recorded())
				p.strikes = 0
				h.setProgress(t, p)
			}
		}
	case AdjustUnlock:
		if !p.forced {
			p.forced = true
			p.forcedAt = at
			h.setProgress(t, p)
		}
	case AdjustUnsolve:
		a.before = []progress{p.recorded()}
		p.accepted = acceptances{}
		p.pending = 0
		h.setProgress(t, p)
	}
	t.retained += int32(progressSize * len(a.before) * 3 / 2)
	t.adjustments = append(t.adjustments, a)
	return t.advance(at)
}

func (e *adjusted) describe(h *hunt, _ *team, entry *Entry) {
	entry.Type = "adjustment"
	entry.Detail = e.kind.String()
	entry.Clue = e.clueID(h)
	entry.Text = e.reason
	entry.Adjustment = e.id
	entry.Value = e.value
	entry.Penalty = time.Duration(e.valueIf(AdjustTime))
}

// Adjustment is the result of Adjust and Undo. Reason, At, Points and Score are
// those of the request, so for Undo they describe the reversal.
type Adjustment struct {
	ID       uint32 // unique within the team, from 1
	Kind     AdjustmentKind
	Clue     fsm.ClueID
	Value    int64
	Reason   string
	At       fsm.Time
	Points   int64 // change of the score
	Score    int64 // of the team afterwards
	Undone   bool  // this is the result of Undo
	Replayed bool  // this is the response to a retry
}

func (a *Adjustment) code(c *codec) {
	unsigned(c, &a.ID)
	unsigned(c, &a.Kind)
	c.require(a.Kind.known(), "unknown adjustment kind")
	text(c, &a.Clue)
	signed(c, &a.Value)
	text(c, &a.Reason)
	signed(c, &a.At)
	signed(c, &a.Points)
	signed(c, &a.Score)
	boolean(c, &a.Undone)
	boolean(c, &a.Replayed)
}

func (c change) view(h *hunt, id uint32, reason string, rec *record) *Adjustment {
	return &Adjustment{
		ID: id, Kind: c.kind, Clue: c.clueID(h), Value: c.value, Reason: reason,
		At: rec.at, Points: rec.points(), Score: rec.score, Replayed: rec.replayed,
	}
}
