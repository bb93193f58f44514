package game

import (
	"cmp"
	"errors"
	"strings"
	"time"

	"cairn/fsm"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
	"cairn/fsm/wire"
)

// TakeHint reveals a hint of an unlocked clue; its result is a HintResult. A team
// pays for a hint once, and its score may become negative. Before the hint is
// available, the command fails with HintNotAvailable.
//
// Once the clue is solved or skipped, or it or the hunt has closed and the grace period
// is over, every hint is available and free.
// Hints also cost nothing while solves would earn nothing: for test teams, and in
// unranked play after the end.
type TakeHint struct {
	partition.Envelope `cbor:"-"`
	Clue               fsm.ClueID `cbor:"1,keyasint,omitempty"`
	Hint               string     `cbor:"2,keyasint,omitempty"`
	Player             string     `cbor:"3,keyasint,omitempty"`
}

func (cmd *TakeHint) validate() *fsm.Error {
	return checkLengths(field{"player", cmd.Player, rules.MaxName})
}

func (cmd *TakeHint) decide(h *hunt, t *team, now fsm.Time) (record, *fsm.Error) {
	over := h.checkPlay(t, now, now)
	if over != nil && (over.Kind != fsm.HuntOver || h.start(t) == never || now < t.startsAt) {
		return record{}, over
	}
	i, err := h.playable(t, cmd.Clue, cmd.Generation, now)
	if err != nil {
		return record{}, err
	}
	rule := rules.FindHint(h.rules.Clues[i].Hints, cmd.Hint)
	p := t.progress(h.numbers[i])
	switch {
	case rule == nil:
		return record{}, fsm.Errorf(fsm.NotFound, "clue %s has no hint %.64q", cmd.Clue, cmd.Hint)
	case t.hasHint(p.clue, rule.ID):
		return newRecord(now), nil
	case over != nil && !p.solved && !h.rules.Over(now): // other teams are still playing
		return record{}, over
	case len(t.hints) >= rules.MaxHintsTaken:
		return record{}, fsm.Errorf(fsm.AttemptsExhausted, "a team can take at most %d hints", rules.MaxHintsTaken)
	}
	if err := t.checkQuota(cmd.Generation); err != nil {
		return record{}, err
	}
	offer := h.offerHint(&h.rules.Clues[i], p, rule, h.unlockedAt(t, i), now)
	if now < offer.AvailableAt {
		return record{}, waitUntil(fsm.HintNotAvailable, "the hint is not available", offer.AvailableAt, now)
	}
	e := &hintTaken{clue: p.clue, hint: rule.ID, player: cmd.Player}
	if h.ranked(t, now) {
		e.cost = offer.Cost
		e.penalty = offer.Penalty
	}
	return newRecord(now, e), nil
}

func (cmd *TakeHint) matches(h *hunt, rec *record) bool {
	e := find[*hintTaken](rec)
	return h.clueID(e.clue) == cmd.Clue && e.hint == cmd.Hint
}

func (cmd *TakeHint) result(_ *hunt, _ *team, rec *record) any {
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
	cost    int64
	penalty time.Duration
	player  string
}

func (e *hintTaken) code(c *wire.Codec) {
	wire.Unsigned(c, &e.clue)
	wire.String(c, &e.hint)
	wire.Signed(c, &e.cost)
	wire.Signed(c, &e.penalty)
	wire.String(c, &e.player)
}

func (e *hintTaken) points() int64 { return -e.cost }

func (e *hintTaken) fold(h *hunt, t *team, at fsm.Time) error {
	if err := cmp.Or(h.checkClues(e.clue), t.advance(at)); err != nil {
		return err
	}
	if t.hasHint(e.clue, e.hint) {
		return errors.New("the hint is already taken")
	}
	if t.hints == nil {
		t.hints = map[hintKey]struct{}{}
	}
	t.hints[hintKey{e.clue, strings.Clone(e.hint)}] = struct{}{}
	t.retained += int32(len(e.hint))
	t.charge(e.clue, at, e.cost, e.penalty)
	return nil
}

func (e *hintTaken) describe(h *hunt, _ *team, entry *view.Entry) {
	entry.Type = "hint"
	entry.Detail = e.hint
	entry.Clue = h.clueID(e.clue)
	entry.Player = abbreviate(e.player)
	entry.Penalty = e.penalty
}

type hintKey struct {
	clue uint32
	id   string
}

func (t *team) hasHint(clue uint32, id string) bool {
	_, taken := t.hints[hintKey{clue, id}]
	return taken
}

// offerHint returns the terms of a hint at the given time.
func (h *ruleset) offerHint(clue *rules.Clue, p progress, rule *rules.Hint, unlockedAt, now fsm.Time) view.Hint {
	r := h.rules
	if p.solved || p.skipped || now >= h.lastAnswer(clue) || r.State == rules.Closed {
		return view.Hint{ID: rule.ID, AvailableAt: min(unlockedAt, now)}
	}
	offer := view.Hint{ID: rule.ID, AvailableAt: h.estimate(unlockedAt, rule.After, now)}
	if !r.Ended(now) {
		offer.Cost = rule.Cost
		offer.Penalty = rule.Penalty
		return offer
	}
	if !r.Unranked {
		offer.AvailableAt = min(unlockedAt, now)
	}
	if graceEnd := h.estimate(r.Ends, r.Clock.Grace, now); now < graceEnd { // an answer can still count
		offer.AvailableAt = max(offer.AvailableAt, graceEnd)
	}
	return offer
}
