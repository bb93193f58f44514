package game

import (
	"cmp"
	"errors"
	"slices"

	"cairn/fsm"
	"cairn/fsm/game/field"
	"cairn/fsm/game/internal/state"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
	"cairn/fsm/wire"
)

// An item of the inbox is a question or a photo, named by its team and its position in the journal. Videos and open
// answers are photos with another Form. Depending on its clue, a photo counts at once and is reviewed later
// (Item.Counted), or is pending until a judge accepts it. A clue can need several answers, its parts, and a photo that
// counts at once may be just one part. A clue's accepted guesses are the guesses that count toward its solve.

func init() {
	registerCommand[Decide](commandKind{number: 29, staffDecision: true})
	registerEvent[decided](eventKind{number: 13, name: "decided", command: new(Decide), repair: true, inbox: true})
}

// MaxDecisions limits the decisions and reversals of one item. The two alternate, and the limit is odd, so an item that
// has reached it is decided rather than open.
const MaxDecisions = 21

// Action is what a judge does with an item.
type Action uint8

const (
	ActionAnswer Action = iota // a question
	ActionAccept               // a photo
	ActionReject               // a photo, or a question, which dismisses it
	ActionReopen               // reverses the decision in effect
)

// Decide closes an open item, or reopens a decided item; its result is the Item. It is accepted in every state of the
// hunt. The item need not be claimed. If the item is closed, or claimed by another judge, the command fails with
// Conflict, so only one of two concurrent decisions has an effect.
//
// Accepting a photo solves its clue at the time at which the photo was sent. Rejecting a photo that already counted
// revokes the photo, and the solve that depended on it. A judge can reverse only the judge's own decisions, and an
// organizer can reverse any decision.
type Decide struct {
	partition.Envelope `cbor:"-"`
	Item               view.ItemRef `cbor:"1,keyasint,omitempty"`
	Action             Action       `cbor:"2,keyasint,omitempty"`
	Judge              view.Judge   `cbor:"3,keyasint,omitempty"`
	Text               string       `cbor:"4,keyasint,omitempty"` // shown to the team; required for ActionAnswer
	Bonus              int64        `cbor:"5,keyasint,omitempty"` // points, for ActionAccept

	// Points is the part of the clue's points that ActionAccept gives. 0 gives all of them, unless NoPoints is set.
	Points int64 `cbor:"240,keyasint,omitempty"`
	// NoPoints makes ActionAccept give 0 points. As with any part, the clue is solved and takes no further answer.
	NoPoints bool `cbor:"241,keyasint,omitempty" level:"6"`
	// Replaces is the time of a decision. If that decision is still in effect, the command first reverses it.
	Replaces fsm.Time `cbor:"242,keyasint,omitempty" level:"7"`
}

func (cmd *Decide) validate() *fsm.Error {
	unexpectedBonus := cmd.Bonus != 0 && cmd.Action != ActionAccept
	unexpectedPoints := (cmd.Points != 0 || cmd.NoPoints) && cmd.Action != ActionAccept
	switch {
	case cmd.Action > ActionReopen:
		return fsm.Errorf(fsm.Invalid, "unknown action %d", cmd.Action)
	case cmd.Action == ActionAnswer && blank(cmd.Text):
		return fsm.Errorf(fsm.Invalid, "an answer requires a text")
	case cmd.Bonus < 0 || cmd.Bonus > rules.MaxPoints || unexpectedBonus:
		return fsm.Errorf(fsm.Invalid, "only an accepted photo can have a bonus, of 0 to %d points", rules.MaxPoints)
	case cmd.Points < 0 || unexpectedPoints || (cmd.NoPoints && cmd.Points != 0):
		return fsm.Errorf(fsm.Invalid, "only an accepted answer can get part of the points")
	}
	if err := validateJudge(&cmd.Judge); err != nil {
		return err
	}
	return checkLengths(textLimit{"text", cmd.Text, rules.MaxMessage})
}

// outcome returns the state in which the action leaves an item of the given kind. It returns Invalid for answering a
// photo and for accepting a question.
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

func (cmd *Decide) decide(h *hunt, t *state.Team, now fsm.Time) (record, *fsm.Error) {
	it, err := t.FindItem(cmd.Item)
	if err != nil {
		return record{}, err
	}
	if cmd.replaces(it) {
		return cmd.decideReversal(h, t, now)
	}

	outcome, err := cmd.Action.outcome(it.Kind)
	if err != nil {
		return record{}, err
	}
	if cmd.Bonus > 0 && !cmd.Judge.Organizer {
		if limit := h.maxJudgeBonus(it); cmd.Bonus > limit {
			return record{}, fsm.Errorf(fsm.Invalid,
				"a judge can give this photo a bonus of at most %d points; an organizer can give more", limit)
		}
	}

	e := &decided{item: it.Seq, outcome: outcome, judge: cmd.Judge, text: cmd.Text, bonus: cmd.Bonus}
	if cmd.Points != 0 || cmd.NoPoints {
		e.noPoints = cmd.NoPoints
		if e.credit, err = h.creditFor(t, it, cmd.Points); err != nil {
			return record{}, err
		}
	}
	if outcome == view.ItemOpen {
		err = cmd.checkReopen(h, t, it, e)
	} else {
		err = h.checkAvailable(t, it, cmd.Judge, false, now)
	}
	if err != nil {
		return record{}, err
	}

	if it.Kind == view.KindQuestion {
		return newRecord(now, e), nil
	}
	rec := newRecord(now, append([]event{e}, h.photoEffects(t, it, outcome, now)...)...)
	if it.Counted && find[*unsolved](&rec) != nil && latePlayNeeds(t, it.Clue) {
		return record{}, fsm.Errorf(fsm.Conflict, "a rejection would lock clues at which the team may have late play; "+
			"an organizer must first accept or dismiss that play under Results")
	}
	return rec, nil
}

// latePlayNeeds reports whether t's late play may depend on its solve of the given clue, which must then not be revoked
// yet. Late play is what a phone sent after the grace period, and counts only if staff accept it. The result is true if
// t has undecided late play, and the solve has unlocked a clue that t has not solved. A late scan names no clue, so any
// late action may be for that unlocked clue.
//
// Once an organizer has dismissed any late action of t, the result is false. A team could otherwise keep a false
// photo's points by sending more late play after each decision.
func latePlayNeeds(t *state.Team, clue uint32) bool {
	actions := unjudgedActions(t, new(int))
	isDismissed := func(seq uint32) bool { return t.LateDecision(seq) == state.LateDismissed }
	if len(actions) == 0 || slices.ContainsFunc(actions, isDismissed) {
		return false
	}
	solve := find[*solved](recordAt(t, t.Progress(clue).Accepted.Last()))
	return solve != nil && slices.ContainsFunc(solve.unlocked, func(n uint32) bool { return !t.Progress(n).Solved })
}

// creditFor returns the credit of a photo to which a judge gives only some of its clue's points, such as 3 out of 5.
// The clue may have been deleted. It returns Invalid if the photo counts as one of several parts, or if the clue has no
// points or fewer than the given points. Below feature level 6, it also returns Invalid for a deleted clue.
func (h *hunt) creditFor(t *state.Team, it *state.Item, points int64) (view.Credit, *fsm.Error) {
	_, exists := h.Index[h.ClueID(it.Clue)]
	hasParts := h.partsOf(it.Clue).Needed > 0
	if !exists { // the rules keep no parts of a deleted clue
		hasParts = find[*submitted](recordAt(t, it.Seq)).needed > 0
	}
	if (it.Counted && hasParts) || (!exists && h.level() < 6) {
		return view.Credit{}, fsm.Errorf(fsm.Invalid,
			"only an answer that solves a clue by itself can get part of the points")
	}

	// If clues have no points, a team's grade counts its solves. Giving 0 points would then count as a right answer.
	outOf := h.Scored(it.Clue).Points
	if points == 0 && outOf == 0 {
		return view.Credit{}, fsm.Errorf(fsm.Invalid, "the clue has no points; give it some, or reject the answer")
	}
	if points > outOf {
		return view.Credit{}, fsm.Errorf(fsm.Invalid, "the clue has only %d points; give more as a bonus", outOf)
	}
	return view.Credit{Points: points, OutOf: outOf}, nil
}

// smallBonus is the bonus that a judge can give even if the clue has fewer points.
const smallBonus = 10

// maxJudgeBonus returns the largest bonus that a judge can add to a photo: the points of its clue, but at least
// smallBonus. The limit does not apply to organizers, who can adjust any score.
func (h *hunt) maxJudgeBonus(it *state.Item) int64 {
	if i, ok := h.Index[h.ClueID(it.Clue)]; ok {
		return max(h.Rules.Clues[i].Points, smallBonus)
	}
	return smallBonus
}

// checkReopen returns an error unless the judge may reverse the item's decision now. It also sets the fields of e that
// take back the decision's bonus and credit.
func (cmd *Decide) checkReopen(h *hunt, t *state.Team, it *state.Item, e *decided) *fsm.Error {
	if it.Outcome == view.ItemOpen || it.Withdrawn() {
		return fsm.Errorf(fsm.Conflict, "this %s has no decision to reverse", it.Kind)
	}
	was := find[*decided](recordAt(t, it.Decision))
	e.bonus = -was.bonus
	e.credit, e.noPoints = was.credit, was.noPoints
	switch p := t.Progress(it.Clue); {
	case was.judge.Token != cmd.Judge.Token && !cmd.Judge.Organizer:
		return fsm.Errorf(fsm.Forbidden, "only %s or an organizer can reverse this decision", was.judge.Name)
	case it.Decisions >= MaxDecisions:
		return fsm.Errorf(fsm.TooLarge, "this %s has been reopened too often; use an adjustment", it.Kind)
	case it.Outcome == view.ItemRejected && p.Solved && !(it.Counted && h.partsOf(it.Clue).Needed > 0):
		return fsm.Errorf(fsm.Conflict, "the team has solved clue %s since this photo was rejected", h.ClueID(it.Clue))
	case it.Outcome == view.ItemRejected && p.Pending != 0:
		return fsm.Errorf(fsm.Conflict, "the team has sent another photo since this one was rejected; decide that one")
	}
	return nil
}

// photoEffects returns the events that change the solve of a photo's clue when the photo gets a new outcome. They solve
// the clue at the time of the completing guess if the photo starts to count and the clue is then complete. They revoke
// the team's own solve if the photo stops counting and the clue is then incomplete. Otherwise the result is nil. It is
// called before the outcome is folded into t, for a decision, its reversal, or the team's withdrawal of the photo.
func (h *hunt) photoEffects(t *state.Team, it *state.Item, outcome view.ItemState, now fsm.Time) []event {
	before := t.Progress(it.Clue)
	after := progressAfterDecision(t, before, it, outcome)

	var solver uint32 // the position of the guess that solves the clue afterwards, or 0
	if it.Counted {
		solver = state.CompletingGuess(h.partsOf(it.Clue), after)
	} else if outcome == view.ItemAccepted { // the decision solves the whole clue
		solver = it.Seq
	} else if before.SolvedAt != t.CountedTime(it.Seq) { // a rejudge has found an earlier guess that solves it
		return nil
	}

	switch {
	case after.Accepted.Len() > before.Accepted.Len() && solver != 0 && !before.Solved:
		return solveAtGuess(h, t, it.Clue, solver, now)
	case after.Accepted.Len() < before.Accepted.Len() && solver == 0 && before.Solved && before.SolvedBy == 0:
		return []event{&unsolved{clue: it.Clue, award: before.Award}}
	}
	return nil
}

// progressAfterDecision returns p, the progress of a photo's clue, as it is once the photo has the given outcome. It
// updates the accepted guesses and the pending photo, but leaves the solve to photoEffects.
func progressAfterDecision(t *state.Team, p state.Progress, it *state.Item, outcome view.ItemState) state.Progress {
	countsUntilJudged := outcome == view.ItemOpen && it.Counted
	counts := outcome == view.ItemAccepted || countsUntilJudged
	accepted := p.Accepted.List()
	i, listed := slices.BinarySearchFunc(accepted, it.Seq, func(a state.Acceptance, seq uint32) int {
		return int(a.Seq) - int(seq)
	})
	// A photo that counted from the start and was accepted is missing from the list only if an adjustment has
	// revoked it since. Reopening it must not bring it back.
	countedBefore := it.Counted && it.Outcome == view.ItemAccepted
	switch {
	case counts && !listed && !countedBefore:
		photo := state.Acceptance{Seq: it.Seq, Part: find[*submitted](recordAt(t, it.Seq)).part}
		p.Accepted = state.AcceptancesOf(slices.Insert(slices.Clone(accepted), i, photo))
	case !counts && listed:
		p.Accepted = state.AcceptancesOf(slices.Concat(accepted[:i], accepted[i+1:]))
	}

	switch {
	case it.Counted: // it is never pending
	case outcome == view.ItemOpen:
		p.Pending = max(p.Pending, it.Seq)
	default:
		p.Pending = 0
	}
	return p
}

// partsOf returns the parts that a clue needs. They are zero if the clue has no parts or has been removed.
func (h *hunt) partsOf(clue uint32) rules.Parts {
	if i, ok := h.Index[h.ClueID(clue)]; ok {
		return h.Rules.Clues[i].Parts
	}
	return rules.Parts{}
}

func (cmd *Decide) matches(h *hunt, rec *record) bool {
	if cmd.isReversal(rec) {
		rec = cmd.replacement(h)
	}
	if rec == nil || find[*decided](rec) == nil { // the key is that of a plain reversal
		return false
	}

	e := find[*decided](rec)
	question, _ := cmd.Action.outcome(view.KindQuestion)
	photo, _ := cmd.Action.outcome(view.KindPhoto)
	sameAction := (cmd.Action == ActionReopen) == (e.outcome == view.ItemOpen) &&
		(e.outcome == question || e.outcome == photo)
	sameText := e.erased || e.text == cmd.Text
	samePoints := e.outcome == view.ItemOpen || (e.credit.Points == cmd.Points && e.noPoints == cmd.NoPoints)
	return sameAction && e.item == cmd.Item.Seq && e.judge.Token == cmd.Judge.Token && sameText &&
		max(e.bonus, 0) == cmd.Bonus && samePoints
}

// result returns the item as it is now, so a retry may find the decision reversed.
func (cmd *Decide) result(h *hunt, t *state.Team, rec *record) any {
	return h.viewItem(t, t.Item(cmd.Item.Seq), rec.at)
}

// decided is the event of a decision or of its reversal. A change of the clue's solve follows it.
type decided struct {
	item    uint32
	outcome view.ItemState // ItemOpen for a reversal
	judge   view.Judge
	text    string
	bonus   int64 // negative if a reversal takes it back
	erased  bool  // Erase has removed the text

	credit   view.Credit // a reversal repeats the credit of the decision
	noPoints bool        `level:"6"` // the credit is 0 points, which version 2.0 cannot decode
}

func (e *decided) code(c *wire.Codec) {
	wire.Unsigned(c, &e.item)
	wire.Unsigned(c, &e.outcome)
	c.Require(e.outcome < view.ItemObsolete, "unknown outcome")
	codeJudge(c, &e.judge)
	wire.String(c, &e.text)
	wire.Signed(c, &e.bonus)
	wire.Bool(c, &e.erased)
	wire.Added(c, 1, &e.credit.Points, wire.Signed)
	wire.Added(c, 2, &e.credit.OutOf, wire.Signed)
	wire.Added(c, 3, &e.noPoints, wire.Bool)
	c.Require(e.validCredit(), "invalid credit")
}

func (e *decided) validCredit() bool {
	c := e.credit
	inRange := 0 <= c.Points && c.Points <= c.OutOf && c.OutOf <= rules.MaxPoints
	return c == view.Credit{} || (inRange && (c.Points > 0 || e.noPoints))
}

func (e *decided) points() int64 { return e.bonus }

func (e *decided) fold(h *hunt, t *state.Team, at fsm.Time) error {
	t.Retention.Use(at)
	it := t.Item(e.item)
	switch {
	case it == nil || it.Withdrawn() || it.Decisions >= MaxDecisions ||
		(it.Outcome == view.ItemOpen) == (e.outcome == view.ItemOpen):
		return errors.New("the decision matches no open item, or the reversal no decided one")
	case e.outcome != view.ItemOpen && (it.Kind == view.KindPhoto) != (e.outcome >= view.ItemAccepted),
		(e.bonus != 0 || e.credit.OutOf != 0) && it.Kind != view.KindPhoto:
		return errors.New("the decision is not one for this kind of item")
	}

	if it.Kind == view.KindPhoto {
		h.SetProgress(t, progressAfterDecision(t, t.Progress(it.Clue), it, e.outcome))
	}
	t.Charges = append(t.Charges, e.charges(t)...)
	t.ChargeNeedsSolve = t.ChargeNeedsSolve || e.credit.Withheld() != 0

	it.Outcome = e.outcome
	it.Decision = uint32(t.Journal.Len())
	it.DecidedAt = at
	it.Decisions++
	if e.outcome == view.ItemOpen {
		it.Decision = 0
		it.DecidedAt = 0
	}
	return t.Advance(at)
}

// charges returns the decision's effects on the score: a negative charge for the photo's bonus, and a charge for the
// share of the clue's points that the judge has withheld. A reversal returns the opposite charges.
//
// The charges have the time of the photo and not of the decision. They thus count only if the photo was sent during the
// hunt, and a freeze of the leaderboard hides them along with the solve.
func (e *decided) charges(t *state.Team) (list []state.Charge) {
	if e.bonus != 0 {
		list = append(list, e.charge(t, state.ChargeBonus, -e.bonus))
	}

	withheld := e.credit.Withheld()
	if e.outcome == view.ItemOpen {
		withheld = -withheld
	}
	if withheld != 0 {
		list = append(list, e.charge(t, state.ChargeWithheld, int64(withheld)))
	}
	return list
}

func (e *decided) charge(t *state.Team, kind state.ChargeKind, cost int64) state.Charge {
	rec := recordAt(t, e.item)
	photo := find[*submitted](rec)
	at := cmp.Or(photo.graceClaim, photo.queued.CountedTime(rec.at))
	return state.Charge{Kind: kind, At: at, Clue: photo.clue, Source: e.item, Paid: state.Price{Cost: cost}}
}

// describe fills in the timeline's entry for the decision. It omits the judge, whose name only staff may see.
func (e *decided) describe(h *hunt, t *state.Team, entry *view.Entry) {
	it := t.Item(e.item)
	entry.Item = t.ItemID(e.item)
	entry.Clue = h.ClueID(it.Clue)
	entry.Text = e.text
	entry.Value = e.bonus
	entry.Type = e.entryType(it.Kind)
	if photo := find[*submitted](recordAt(t, it.Seq)); photo != nil {
		entry.Media = photo.media
		entry.Form = photo.form
	}
}

func (e *decided) entryType(kind view.ItemKind) view.EntryType {
	switch {
	case e.outcome == view.ItemAnswered:
		return view.EntryQuestionAnswered
	case e.outcome == view.ItemDismissed:
		return view.EntryQuestionDismissed
	case e.outcome == view.ItemAccepted:
		return view.EntryPhotoAccepted
	case e.outcome == view.ItemRejected:
		return view.EntryPhotoRejected
	case kind == view.KindQuestion:
		return view.EntryQuestionReopened
	}
	return view.EntryPhotoReopened
}

func (e *decided) fields(f *field.Walker) {
	f.Count("item", &e.item)
	outcomeNames.Field(f, "outcome", &e.outcome)
	f.Label("judge", &e.judge.Name, rules.MaxName)
	f.Visit("organizer", &e.judge.Organizer)
	field.Bounded(f, "text", &e.text, rules.MaxMessage)
	f.Visit("erased", &e.erased)
	field.Ranged(f, "bonus", &e.bonus, -rules.MaxPoints, rules.MaxPoints)
	field.Ranged(f, "given", &e.credit.Points, 0, rules.MaxPoints)
	field.Ranged(f, "out_of", &e.credit.OutOf, 0, rules.MaxPoints)
	f.Visit("no_points", &e.noPoints)
	f.Require("given", e.validCredit())
}

func (e *decided) checkImported(t *state.Team, c consequences) *fsm.Error {
	it := t.Item(e.item)
	unexpectedBonus := e.bonus > 0 && e.outcome != view.ItemAccepted
	switch {
	case it == nil || it.Withdrawn():
		return impossible("the decision matches no item")
	case it.Kind == view.KindQuestion:
		return c.requireNone()
	case e.outcome == view.ItemOpen && it.Outcome != view.ItemOpen:
		was := find[*decided](recordAt(t, it.Decision))
		if e.bonus != -was.bonus {
			return impossible("a reversal must take back the bonus of the decision")
		}
		if e.credit != was.credit {
			return impossible("a reversal must repeat the points of the decision")
		}
	case e.credit.OutOf != 0 && e.outcome != view.ItemAccepted:
		return impossible("only an accepted answer can get part of the points")
	case e.bonus < 0 || unexpectedBonus:
		return impossible("only an accepted photo has a bonus")
	}
	return c.requireClue(it.Clue)
}

func (e *decided) erase(cmd *Erase, _ *hunt, t *state.Team) {
	kind := t.Item(e.item).Kind
	erasesQuestion := kind == view.KindQuestion && cmd.Questions
	erasesPhoto := kind == view.KindPhoto && cmd.Photos
	if e.text != "" && (erasesQuestion || erasesPhoto) {
		e.text = ""
		e.erased = true
	}
}

func (e *decided) detach(*hunt, *state.Team) { e.judge.Token = "" }

func (*decided) attach(*hunt, *state.Team, *ImportTeam, fsm.Time) {}

func (e *decided) rescore(l *scoreLedger, _ fsm.Time) {
	for _, c := range e.charges(&l.t) {
		l.charge(c)
	}
}
