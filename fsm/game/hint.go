package game

import (
	"errors"
	"strings"
	"time"

	"cairn/fsm"
	"cairn/fsm/game/field"
	"cairn/fsm/game/internal/state"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
	"cairn/fsm/wire"
)

func init() {
	registerCommand[TakeHint](commandKind{number: 20, player: true})
	registerEvent[hintTaken](eventKind{number: 8, name: "hint_taken", command: new(TakeHint)})
}

// TakeHint reveals a hint of an unlocked clue; its result is a HintResult. A team
// pays for a hint once, and its score may become negative. Before the hint is
// available, the command fails with HintNotAvailable.
//
// Once the clue is solved or skipped, or it or the hunt has closed and the grace period
// is over, every hint is available and free.
// Hints also cost nothing while solves would earn nothing: for test teams, and in
// unranked play after the end. What the team pays follows later edits; see state.Scoring.Due.
type TakeHint struct {
	partition.Envelope `cbor:"-"`
	Clue               fsm.ClueID `cbor:"1,keyasint,omitempty"`
	Hint               string     `cbor:"2,keyasint,omitempty"`
	Player             string     `cbor:"3,keyasint,omitempty"`
}

func (cmd *TakeHint) validate() *fsm.Error {
	return checkLengths(textLimit{"player", cmd.Player, rules.MaxName})
}

func (cmd *TakeHint) decide(h *hunt, t *state.Team, now fsm.Time) (record, *fsm.Error) {
	over := h.CheckPlay(t, now, now)
	if over != nil && (over.Kind != fsm.HuntOver || h.Start(t) == fsm.Never || now < t.StartsAt) {
		return record{}, over
	}
	i, err := h.Playable(t, cmd.Clue, cmd.Generation, now)
	if err != nil {
		return record{}, err
	}
	rule := rules.FindHint(h.Rules.Clues[i].Hints, cmd.Hint)
	p := t.Progress(h.Numbers[i])
	if err := t.CheckArrived(&h.Rules.Clues[i], &p); err != nil {
		return record{}, err
	}
	switch {
	case rule == nil:
		return record{}, fsm.Errorf(fsm.NotFound, "clue %s has no hint %.64q", cmd.Clue, cmd.Hint)
	case t.HasHint(p.Clue, rule.ID):
		return newRecord(now), nil
	case over != nil && !p.Solved && !h.Rules.Over(now): // other teams are still playing
		return record{}, over
	case len(t.Hints) >= rules.MaxHintsTaken:
		return record{}, fsm.Errorf(fsm.AttemptsExhausted, "a team can take at most %d hints", rules.MaxHintsTaken)
	}
	if err := t.CheckQuota(cmd.Generation); err != nil {
		return record{}, err
	}
	offer := h.OfferHint(t, &h.Rules.Clues[i], p, rule, h.UnlockedAt(t, i), now)
	if now < offer.AvailableAt {
		return record{}, state.WaitUntil(fsm.HintNotAvailable, "the hint is not available", offer.AvailableAt, now)
	}
	if offer.Requires != "" {
		return record{}, fsm.Errorf(fsm.HintNotAvailable,
			"the hint is not available until hint %s is taken", offer.Requires)
	}
	e := &hintTaken{
		clue: p.Clue, hint: rule.ID, player: cmd.Player, free: p.Solved || p.Skipped || t.Kind == view.Test,
		whileClosed: h.Rules.State == rules.Closed,
	}
	if h.Ranked(t, now) {
		e.cost = offer.Cost
		e.penalty = offer.Penalty
	}
	return newRecord(now, e), nil
}

func (cmd *TakeHint) matches(h *hunt, rec *record) bool {
	e := find[*hintTaken](rec)
	return h.ClueID(e.clue) == cmd.Clue && e.hint == cmd.Hint
}

func (cmd *TakeHint) result(_ *hunt, _ *state.Team, rec *record) any {
	r := &view.HintResult{Clue: cmd.Clue, Hint: cmd.Hint, Score: rec.score, At: rec.at, Replayed: rec.replayed}
	if e := find[*hintTaken](rec); e != nil {
		r.Cost = e.cost
		r.Penalty = e.penalty
	}
	return r
}

type hintTaken struct {
	clue    uint32
	hint    string
	cost    int64         // under the rules of that time
	penalty time.Duration // likewise
	player  string

	free        bool // under any rules
	whileClosed bool // see state.Charge.IfSolved
}

func (e *hintTaken) charge(at fsm.Time) (state.Charge, bool) {
	return state.Charge{
		Kind: state.ChargeHint, At: at, Clue: e.clue, Hint: e.hint, Paid: state.PriceOf(e.cost, e.penalty),
		IfSolved: e.whileClosed,
	}, !e.free
}

func (e *hintTaken) rescore(l *ledger, at fsm.Time) {
	if c, due := e.charge(at); due {
		l.charge(c)
	}
}

func (e *hintTaken) code(c *wire.Codec) {
	wire.Unsigned(c, &e.clue)
	wire.String(c, &e.hint)
	wire.Signed(c, &e.cost)
	wire.Signed(c, &e.penalty)
	wire.String(c, &e.player)
	wire.Bool(c, &e.free)
	wire.Bool(c, &e.whileClosed)
}

func (e *hintTaken) points() int64 { return -e.cost }

func (e *hintTaken) fold(h *hunt, t *state.Team, at fsm.Time) error {
	t.Retention.Play(at)
	if err := h.CheckClues(e.clue); err != nil {
		return err
	}
	if err := t.Advance(at); err != nil {
		return err
	}
	if t.HasHint(e.clue, e.hint) {
		return errors.New("the hint is already taken")
	}
	if t.Hints == nil {
		t.Hints = map[state.HintKey]struct{}{}
	}
	e.hint = strings.Clone(e.hint)
	t.Hints[state.HintKey{Clue: e.clue, ID: e.hint}] = struct{}{}
	t.Retained += int32(len(e.hint))
	if c, due := e.charge(at); due {
		t.Charges = append(t.Charges, c)
		t.HintWhileClosed = t.HintWhileClosed || c.IfSolved
	}
	return nil
}

func (e *hintTaken) describe(h *hunt, _ *state.Team, entry *view.Entry) {
	entry.Type = "hint"
	entry.Detail = e.hint
	entry.Clue = h.ClueID(e.clue)
	entry.Player = abbreviate(e.player)
}

func (e *hintTaken) fields(f *field.Walker) {
	f.Clue("clue", &e.clue)
	field.Bounded(f, "hint", &e.hint, fsm.MaxID)
	f.Points("cost", &e.cost)
	f.Duration("penalty", &e.penalty)
	f.Label("player", &e.player, rules.MaxName)
	f.Visit("free", &e.free)
	f.Visit("while_closed", &e.whileClosed)
}

func (e *hintTaken) erase(cmd *Erase, _ *hunt, _ *state.Team) { cmd.eraseNickname(&e.player) }

func (*hintTaken) checkImported(t *state.Team, c consequences) *fsm.Error {
	if len(t.Hints) >= rules.MaxHintsTaken {
		return tooMany(rules.MaxHintsTaken, "hints")
	}
	return c.requireNone()
}
