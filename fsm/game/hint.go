package game

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"cairn/fsm"
	"cairn/fsm/partition"
)

// Limits of hints.
const (
	MaxHints      = 100    // of one clue
	MaxHintsTaken = 10_000 // by one team
)

// HintRule holds the rules of one hint. Its text is only in the hunt's document.
type HintRule struct {
	ID      string
	Cost    int64         // points
	Penalty time.Duration // added to the team's elapsed time
	After   time.Duration // from the team's unlock of the clue until the hint is available
}

func (r *HintRule) code(c *codec) {
	text(c, &r.ID)
	signed(c, &r.Cost)
	signed(c, &r.Penalty)
	signed(c, &r.After)
}

func validateHints(hints []HintRule) error {
	if len(hints) > MaxHints {
		return fmt.Errorf("more than %d hints", MaxHints)
	}
	for i, r := range hints {
		switch {
		case !fsm.ValidID(r.ID) || findHint(hints[:i], r.ID) != nil:
			return fmt.Errorf("the id of hint %d is invalid or repeated", i+1)
		case r.Cost < 0 || r.Cost > MaxPoints || min(r.Penalty, r.After) < 0 || max(r.Penalty, r.After) > MaxDuration:
			return fmt.Errorf("hint %s: cost, penalty or after is out of range", r.ID)
		}
	}
	return nil
}

func findHint(hints []HintRule, id string) *HintRule {
	if i := slices.IndexFunc(hints, func(r HintRule) bool { return r.ID == id }); i >= 0 {
		return &hints[i]
	}
	return nil
}

// TakeHint reveals a hint of an unlocked clue; its result is a HintResult. A team
// pays for a hint once, and its score may become negative. Before the hint is
// available, the command fails with HintNotAvailable.
//
// Once the clue is solved or skipped, or it or the hunt has closed and the grace period
// is over, every hint is available and free.
// Hints also cost nothing while solves would earn nothing: for test teams, and in
// unranked play after the end.
type TakeHint struct {
	partition.Envelope
	Clue   fsm.ClueID
	Hint   string
	Player string
}

func (cmd *TakeHint) code(c *codec) {
	text(c, &cmd.Clue)
	text(c, &cmd.Hint)
	text(c, &cmd.Player)
}

func (cmd *TakeHint) validate() *fsm.Error { return checkLengths(field{"player", cmd.Player, MaxName}) }

func (cmd *TakeHint) decide(h *hunt, t *team, now fsm.Time) (record, *fsm.Error) {
	over := h.checkPlay(t, now, now)
	if over != nil && (over.Kind != fsm.HuntOver || h.start(t) == never || now < t.startsAt) {
		return record{}, over
	}
	i, err := h.playable(t, cmd.Clue, cmd.Generation, now)
	if err != nil {
		return record{}, err
	}
	rule := findHint(h.rules.Clues[i].Hints, cmd.Hint)
	p := t.progress(h.numbers[i])
	switch {
	case rule == nil:
		return record{}, fsm.Errorf(fsm.NotFound, "clue %s has no hint %.64q", cmd.Clue, cmd.Hint)
	case t.hasHint(p.clue, rule.ID):
		return newRecord(now), nil
	case over != nil && !p.solved && !h.rules.over(now): // other teams are still playing
		return record{}, over
	case len(t.hints) >= MaxHintsTaken:
		return record{}, fsm.Errorf(fsm.AttemptsExhausted, "a team can take at most %d hints", MaxHintsTaken)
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

func (cmd *TakeHint) result(_ *hunt, _ *team, rec *record) Value {
	r := &HintResult{Clue: cmd.Clue, Hint: cmd.Hint, Score: rec.score, At: rec.at, Replayed: rec.replayed}
	if e := find[*hintTaken](rec); e != nil {
		r.Cost = e.cost
		r.Penalty = e.penalty
	}
	return r
}

// HintResult is the result of TakeHint. Cost and Penalty are what this request
// was charged, so they are zero if the team already had the hint.
type HintResult struct {
	Clue     fsm.ClueID
	Hint     string
	Cost     int64
	Penalty  time.Duration
	Score    int64 // of the team afterwards
	At       fsm.Time
	Replayed bool // this is the response to a retry
}

func (r *HintResult) code(c *codec) {
	text(c, &r.Clue)
	text(c, &r.Hint)
	signed(c, &r.Cost)
	signed(c, &r.Penalty)
	signed(c, &r.Score)
	signed(c, &r.At)
	boolean(c, &r.Replayed)
}

type hintTaken struct {
	clue    uint32
	hint    string
	cost    int64
	penalty time.Duration
	player  string
}

func (e *hintTaken) code(c *codec) {
	unsigned(c, &e.clue)
	text(c, &e.hint)
	signed(c, &e.cost)
	signed(c, &e.penalty)
	text(c, &e.player)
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

func (e *hintTaken) describe(h *hunt, _ *team, entry *Entry) {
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

// Hint is a team's view of one hint of an unlocked clue.
type Hint struct {
	ID          string
	Cost        int64 // the current price, not what the team may have paid
	Penalty     time.Duration
	AvailableAt fsm.Time
	Taken       bool
}

func (v *Hint) code(c *codec) {
	text(c, &v.ID)
	signed(c, &v.Cost)
	signed(c, &v.Penalty)
	signed(c, &v.AvailableAt)
	boolean(c, &v.Taken)
}

// offerHint returns the terms of a hint at the given time.
func (h *ruleset) offerHint(clue *ClueRule, p progress, rule *HintRule, unlockedAt, now fsm.Time) Hint {
	r := h.rules
	if p.solved || p.skipped || now >= h.lastAnswer(clue) || r.State == Closed {
		return Hint{ID: rule.ID, AvailableAt: min(unlockedAt, now)}
	}
	offer := Hint{ID: rule.ID, AvailableAt: h.estimate(unlockedAt, rule.After, now)}
	if !r.ended(now) {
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
