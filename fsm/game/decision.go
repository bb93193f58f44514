package game

import (
	"cmp"
	"errors"
	"slices"

	"cairn/fsm"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
	"cairn/fsm/wire"
)

// Action is what a judge does with an item.
type Action uint8

const (
	ActionAnswer Action = iota // a question
	ActionAccept               // a photo
	ActionReject               // a photo, or a question, which dismisses it
	ActionReopen               // reverses the decision in effect
)

// Decide closes an open item, or reopens a decided one; its result is the Item. It is accepted in
// every state of the hunt. The item need not be claimed. If it is closed, or claimed by another
// judge, the command fails with Conflict, so only one of two concurrent decisions has an effect.
//
// Accepting a photo solves its clue at the time at which the photo was sent. Rejecting one that
// counted already revokes it, and the solve that depended on it. A judge can reopen only its own
// decisions, and an organizer all.
type Decide struct {
	partition.Envelope `cbor:"-"`
	Item               view.ItemRef `cbor:"1,keyasint,omitempty"`
	Action             Action       `cbor:"2,keyasint,omitempty"`
	Judge              view.Judge   `cbor:"3,keyasint,omitempty"`
	Text               string       `cbor:"4,keyasint,omitempty"` // shown to the team; required for ActionAnswer
	Bonus              int64        `cbor:"5,keyasint,omitempty"` // points, for ActionAccept
}

func (cmd *Decide) validate() *fsm.Error {
	switch {
	case cmd.Action > ActionReopen:
		return fsm.Errorf(fsm.Invalid, "unknown action %d", cmd.Action)
	case cmd.Action == ActionAnswer && blank(cmd.Text):
		return fsm.Errorf(fsm.Invalid, "an answer requires a text")
	case cmd.Bonus < 0 || cmd.Bonus > rules.MaxPoints || cmd.Bonus != 0 && cmd.Action != ActionAccept:
		return fsm.Errorf(fsm.Invalid, "only an accepted photo can have a bonus, of 0 to %d points", rules.MaxPoints)
	}
	if err := validateJudge(&cmd.Judge); err != nil {
		return err
	}
	return checkLengths(field{"text", cmd.Text, rules.MaxMessage})
}

// outcome returns the state in which the action leaves an item of the given kind.
func (a Action) outcome(kind view.ItemKind) (view.ItemState, *fsm.Error) {
	switch {
	case a == ActionReopen:
		return view.ItemOpen, nil
	case a == ActionAnswer && kind == view.KindQuestion:
		return view.ItemAnswered, nil
	case a == ActionReject && kind == view.KindQuestion:
		return view.ItemDismissed, nil
	case a == ActionAccept && kind == view.KindPhoto:
		return view.ItemAccepted, nil
	case a == ActionReject:
		return view.ItemRejected, nil
	case kind == view.KindPhoto:
		return 0, fsm.Errorf(fsm.Invalid, "this item is a photo; accept or reject it")
	}
	return 0, fsm.Errorf(fsm.Invalid, "this item is a question; answer it, or reject it to close it without an answer")
}

func (cmd *Decide) decide(h *hunt, t *team, now fsm.Time) (record, *fsm.Error) {
	it, err := t.findItem(cmd.Item)
	if err != nil {
		return record{}, err
	}
	outcome, err := cmd.Action.outcome(it.kind)
	if err != nil {
		return record{}, err
	}
	if cmd.Bonus > 0 && !cmd.Judge.Organizer {
		if limit := h.maxJudgeBonus(it); cmd.Bonus > limit {
			return record{}, fsm.Errorf(fsm.Invalid,
				"a judge can give this photo a bonus of at most %d points; an organizer can give more", limit)
		}
	}
	e := &decided{item: it.seq, outcome: outcome, judge: cmd.Judge, text: cmd.Text, bonus: cmd.Bonus}
	if outcome == view.ItemOpen {
		err = cmd.checkReopen(h, t, it, e)
	} else {
		err = h.checkAvailable(t, it, cmd.Judge, false, now)
	}
	if err != nil {
		return record{}, err
	}
	if it.kind == view.KindQuestion {
		return newRecord(now, e), nil
	}
	return newRecord(now, append([]event{e}, h.photoEffects(t, it, outcome, now)...)...), nil
}

// smallBonus is the bonus that a judge can give even if the clue has fewer points.
const smallBonus = 10

// maxJudgeBonus returns the most that a judge can add to a photo: as much as its clue is worth. It does
// not apply to organizers, who can adjust any score.
func (h *hunt) maxJudgeBonus(it *item) int64 {
	if i, ok := h.index[h.clueID(it.clue)]; ok {
		return max(h.rules.Clues[i].Points, smallBonus)
	}
	return smallBonus
}

// checkReopen returns an error unless the item's decision can be reversed, and sets e to refund
// its bonus.
func (cmd *Decide) checkReopen(h *hunt, t *team, it *item, e *decided) *fsm.Error {
	if it.outcome == view.ItemOpen {
		return fsm.Errorf(fsm.Conflict, "this %s has no decision to reverse", it.kind)
	}
	was := find[*decided](t.record(it.decision))
	e.bonus = -was.bonus
	switch p := t.progress(it.clue); {
	case was.judge.Token != cmd.Judge.Token && !cmd.Judge.Organizer:
		return fsm.Errorf(fsm.Forbidden, "only %s or an organizer can reverse this decision", was.judge.Name)
	case it.decisions >= rules.MaxDecisions:
		return fsm.Errorf(fsm.TooLarge, "this %s has been reopened too often; use an adjustment", it.kind)
	case it.outcome == view.ItemRejected && p.solved && !(it.counted && h.partsOf(it.clue).Needed > 0):
		return fsm.Errorf(fsm.Conflict, "the team has solved clue %s since this photo was rejected", h.clueID(it.clue))
	case it.outcome == view.ItemRejected && p.pending != 0:
		return fsm.Errorf(fsm.Conflict, "the team has sent another photo since this one was rejected; decide that one")
	}
	return nil
}

// photoEffects returns the change of the solve, if any, that follows from a photo's new outcome.
func (h *hunt) photoEffects(t *team, it *item, outcome view.ItemState, now fsm.Time) []event {
	before := t.progress(it.clue)
	after := t.withOutcome(before, it, outcome)
	var solver uint32
	if it.counted {
		solver = completingGuess(h.partsOf(it.clue), after)
	} else if outcome == view.ItemAccepted { // the decision solves the whole clue
		solver = it.seq
	} else if before.solvedAt != it.at { // a rejudge has found an earlier guess that solves it
		return nil
	}
	switch {
	case after.accepted.len() > before.accepted.len() && solver != 0 && !before.solved:
		return solveAtGuess(h, t, it.clue, solver, now)
	case after.accepted.len() < before.accepted.len() && solver == 0 && before.solved && before.solvedBy == 0:
		return []event{&unsolved{clue: it.clue, award: before.award}}
	}
	return nil
}

// withOutcome returns the progress of a photo's clue once the photo has the given outcome.
func (t *team) withOutcome(p progress, it *item, outcome view.ItemState) progress {
	counts := outcome == view.ItemAccepted || outcome == view.ItemOpen && it.counted
	accepted := p.accepted.list()
	i, listed := slices.BinarySearchFunc(accepted, it.seq, func(a acceptance, seq uint32) int {
		return int(a.seq) - int(seq)
	})
	switch {
	case counts && !listed && !(it.counted && it.outcome == view.ItemAccepted):
		// not if an adjustment has revoked it since
		p.accepted = acceptancesOf(slices.Insert(slices.Clone(accepted), i, acceptance{
			seq: it.seq, part: find[*submitted](t.record(it.seq)).part,
		}))
	case !counts && listed:
		p.accepted = acceptancesOf(slices.Concat(accepted[:i], accepted[i+1:]))
	}
	switch {
	case it.counted:
	case outcome == view.ItemOpen:
		p.pending = max(p.pending, it.seq)
	default:
		p.pending = 0
	}
	return p
}

// partsOf returns the parts of a clue, which are none if the clue has been removed.
func (h *hunt) partsOf(clue uint32) rules.Parts {
	if i, ok := h.index[h.clueID(clue)]; ok {
		return h.rules.Clues[i].Parts
	}
	return rules.Parts{}
}

// completingGuess returns the journal position of the accepted guess that completes the clue, or 0.
func completingGuess(r rules.Parts, p progress) uint32 {
	var found []uint32
	for _, a := range p.accepted.list() {
		if slices.Contains(r.IDs, a.part) && !slices.Contains(found, a.part) {
			found = append(found, a.part)
		}
		if len(found) >= int(r.Needed) {
			return a.seq
		}
	}
	return 0
}

func (cmd *Decide) matches(_ *hunt, rec *record) bool {
	e := find[*decided](rec)
	question, _ := cmd.Action.outcome(view.KindQuestion)
	photo, _ := cmd.Action.outcome(view.KindPhoto)
	sameAction := (cmd.Action == ActionReopen) == (e.outcome == view.ItemOpen) &&
		(e.outcome == question || e.outcome == photo)
	sameText := e.erased || e.text == cmd.Text
	return sameAction && e.item == cmd.Item.Seq && e.judge.Token == cmd.Judge.Token && sameText &&
		max(e.bonus, 0) == cmd.Bonus
}

// result is the item as it is now, so a retry may find the decision reversed.
func (cmd *Decide) result(h *hunt, t *team, rec *record) any {
	return h.viewItem(t, t.item(cmd.Item.Seq), rec.at)
}

// decided is the event of a decision or of its reversal. A change of the clue's solve follows it.
type decided struct {
	item    uint32
	outcome view.ItemState // ItemOpen for a reversal
	judge   view.Judge
	text    string
	bonus   int64 // negative if a reversal takes it back
	erased  bool  // Erase has removed the text
}

func (e *decided) code(c *wire.Codec) {
	wire.Unsigned(c, &e.item)
	wire.Unsigned(c, &e.outcome)
	c.Require(e.outcome < view.ItemObsolete, "unknown outcome")
	codeJudge(c, &e.judge)
	wire.String(c, &e.text)
	wire.Signed(c, &e.bonus)
	wire.Bool(c, &e.erased)
}

func (e *decided) points() int64 { return e.bonus }

func (e *decided) fold(h *hunt, t *team, at fsm.Time) error {
	it := t.item(e.item)
	switch {
	case it == nil || it.decisions >= rules.MaxDecisions ||
		(it.outcome == view.ItemOpen) == (e.outcome == view.ItemOpen):
		return errors.New("the decision matches no open item, or the reversal no decided one")
	case e.outcome != view.ItemOpen && (it.kind == view.KindPhoto) != (e.outcome >= view.ItemAccepted),
		e.bonus != 0 && it.kind != view.KindPhoto:
		return errors.New("the decision is not one for this kind of item")
	}
	if it.kind == view.KindPhoto {
		h.setProgress(t, t.withOutcome(t.progress(it.clue), it, e.outcome))
	}
	if e.bonus != 0 {
		t.charges = append(t.charges, charge{at: t.earnedAt(it.seq), cost: -e.bonus, clue: noClue})
	}
	it.outcome = e.outcome
	it.decision = uint32(t.journal.Len())
	it.decidedAt = at
	it.decisions++
	if e.outcome == view.ItemOpen {
		it.decision = 0
		it.decidedAt = 0
	}
	return t.advance(at)
}

// earnedAt returns the time of a photo's bonus. It is that of the photo, so that the bonus counts
// only if the photo was sent during the hunt, and a freeze hides it along with the solve.
func (t *team) earnedAt(photo uint32) fsm.Time {
	rec := t.record(photo)
	return cmp.Or(find[*submitted](rec).claimedAt, rec.at)
}

// describe omits the judge, whom only the staff see.
func (e *decided) describe(h *hunt, t *team, entry *view.Entry) {
	it := t.item(e.item)
	entry.Item = t.itemID(e.item)
	entry.Clue = h.clueID(it.clue)
	entry.Text = e.text
	entry.Value = e.bonus
	entry.Type = it.kind.String() + "_" + e.outcome.String()
	if e.outcome == view.ItemOpen {
		entry.Type = it.kind.String() + "_reopened"
	}
	if photo := find[*submitted](t.record(it.seq)); photo != nil {
		entry.Media = photo.media
	}
}
