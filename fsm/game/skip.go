package game

import (
	"cmp"
	"errors"
	"time"

	"cairn/fsm"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
	"cairn/fsm/wire"
)

// SkipClue gives up an unlocked clue; its result is a SkipResult. The clue earns no points
// and accepts no more answers, but counts as solved for unlock conditions and routes.
// Skipping a clue that is solved or skipped has no effect. As with hints, the score may
// become negative, and nothing is charged while solves would earn nothing.
//
// The command fails with SkipNotAvailable if the clue has no SkipRule or it is too early,
// and with ClueClosed if the clue has closed.
type SkipClue struct {
	partition.Envelope `cbor:"-"`
	Clue               fsm.ClueID `cbor:"1,keyasint,omitempty"`
	Player             string     `cbor:"2,keyasint,omitempty"`
}

func (cmd *SkipClue) validate() *fsm.Error {
	return checkLengths(field{"player", cmd.Player, rules.MaxName})
}

func (cmd *SkipClue) decide(h *hunt, t *team, now fsm.Time) (record, *fsm.Error) {
	if err := h.checkPlay(t, now, now); err != nil {
		return record{}, err
	}
	i, err := h.playable(t, cmd.Clue, cmd.Generation, now)
	if err != nil {
		return record{}, err
	}
	rule := &h.rules.Clues[i]
	p := t.progress(h.numbers[i])
	if p.solved || p.skipped {
		return newRecord(now), nil
	}
	if err := cmp.Or(h.checkClueOpen(rule, p, 0, now), t.checkQuota(cmd.Generation)); err != nil {
		return record{}, err
	}
	if rule.Skip == nil {
		return record{}, fsm.Errorf(fsm.SkipNotAvailable, "clue %s cannot be skipped", cmd.Clue)
	}
	if at := h.estimate(h.unlockedAt(t, i), rule.Skip.After, now); now < at {
		return record{}, waitUntil(fsm.SkipNotAvailable, "the clue cannot be skipped", at, now)
	}
	p.skipped = true
	p.skippedAt = now
	e := &skipped{clue: p.clue, unlocked: h.unlockedBy(t, p, now), player: cmd.Player}
	if h.ranked(t, now) {
		e.cost = rule.Skip.Cost
		e.penalty = rule.Skip.Penalty
	}
	return newRecord(now, e), nil
}

func (cmd *SkipClue) matches(h *hunt, rec *record) bool {
	return h.clueID(find[*skipped](rec).clue) == cmd.Clue
}

func (cmd *SkipClue) result(h *hunt, _ *team, rec *record) any {
	r := &view.SkipResult{Clue: cmd.Clue, Score: rec.score, Replayed: rec.replayed}
	if e := find[*skipped](rec); e != nil {
		r.Cost = e.cost
		r.Penalty = e.penalty
		for _, n := range e.unlocked {
			r.Unlocked = append(r.Unlocked, h.clueID(n))
		}
	}
	return r
}

type skipped struct {
	clue     uint32
	cost     int64
	penalty  time.Duration
	unlocked []uint32 // clues that the skip unlocked under the rules of that time
	player   string
}

func (e *skipped) code(c *wire.Codec) {
	wire.Unsigned(c, &e.clue)
	wire.Signed(c, &e.cost)
	wire.Signed(c, &e.penalty)
	wire.List(c, &e.unlocked, rules.MaxClues, wire.Unsigned)
	wire.String(c, &e.player)
}

func (e *skipped) points() int64 { return -e.cost }

func (e *skipped) fold(h *hunt, t *team, at fsm.Time) error {
	if err := cmp.Or(h.checkClues(e.clue), h.checkClues(e.unlocked...), t.advance(at)); err != nil {
		return err
	}
	p := t.progress(e.clue)
	if p.solved || p.skipped {
		return errors.New("the clue is already solved or skipped")
	}
	p.skipped = true
	p.skippedAt = at
	h.setProgress(t, p)
	t.charge(e.clue, at, e.cost, e.penalty)
	return nil
}

func (e *skipped) describe(h *hunt, _ *team, entry *view.Entry) {
	entry.Type = "skip"
	entry.Clue = h.clueID(e.clue)
	entry.Player = abbreviate(e.player)
	entry.Penalty = e.penalty
}

// charge records the price of a hint or a skip.
func (t *team) charge(clue uint32, at fsm.Time, cost int64, penalty time.Duration) {
	if cost != 0 || penalty != 0 {
		t.charges = append(t.charges, charge{at: at, cost: cost, penalty: micros(penalty), clue: clue})
	}
}

// lastAnswer returns the end of the grace period that follows a clue's closing, or never.
func (h *ruleset) lastAnswer(r *rules.Clue) fsm.Time {
	return h.after(cmp.Or(r.Closes, never), h.rules.Clock.Grace)
}

// checkClueOpen returns ClueClosed if an unsolved clue is skipped or has closed. claimed is
// the result of acceptClaim.
func (h *ruleset) checkClueOpen(r *rules.Clue, p progress, claimed, at fsm.Time) *fsm.Error {
	switch {
	case p.solved:
	case p.skipped:
		return fsm.Errorf(fsm.ClueClosed, "the team has skipped clue %s", r.ID)
	case h.missed(r.Closes, claimed, at):
		return fsm.Errorf(fsm.ClueClosed, "clue %s closed at %v", r.ID, r.Closes)
	}
	return nil
}
