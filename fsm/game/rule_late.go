package game

import (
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

// A phone may find a signal only after the grace period, or after the hunt was closed. The actions that it has queued
// are then rejected, although they may have been played in time. They are called late play. Nothing can prove when they
// were played, so staff decide:
//
//  1. The node that gets the rejection proposes RecordLate, which stores the action without judging it.
//  2. To accept such actions, a node gets their commands from PlanLatePlay and proposes them. They are the ordinary
//     Submit, TakeHint and SkipClue, with the phone's idempotency keys and with Accepted set. So they are judged by
//     all the usual rules, at their claimed times, and count once even if the phone sends them again.
//  3. DecideLate then records that the actions were accepted, or instead of step 2 that they were dismissed.
//
// Accepted play ranks as the play of all other teams does: at its received time, which is the time of step 1, unless
// the hunt ranks by claims. fsm/game/DESIGN.md has an example.

func init() {
	registerCommand[RecordLate](commandKind{number: kindRecordLate, player: true})
	registerEvent[lateRecorded](eventKind{number: 60, name: "late", command: new(RecordLate)})

	registerCommand[DecideLate](commandKind{number: 151, optionalKey: true})
	registerEvent[lateDecided](eventKind{number: 61, name: "late_decided", command: new(DecideLate)})
}

const kindRecordLate partition.Kind = 150

// Limits of the late actions of one team. Further actions are rejected without a record.
const (
	MaxLateActions = 1_000
	MaxLateBytes   = 256 << 10 // of their records, so that the commands that accept them fit into one plan
)

// maxLateIDs limits the ids in one request: a team may also have a solve of each clue to decide on.
const maxLateIDs = MaxLateActions + rules.MaxClues

// LateKind is the kind of command that a late action would have been. Values are stored: append only.
type LateKind uint8

const (
	LateGuess LateKind = iota
	LateHint
	LateSkip
	lateKinds
)

// String returns the kind's name in the API and in archives.
func (k LateKind) String() string { return [...]string{"guess", "hint", "skip"}[k] }

var lateKindNames = field.NamesOf(lateKinds)

// RecordLate stores an action that was rejected, if it claims to precede the deadline that it has missed. Its result is
// a bool, which says whether the action is stored. Its idempotency key is that of the rejected command.
//
// The action earns nothing, is not play for the retention period, and reveals nothing about the hunt: its clue need
// not exist.
type RecordLate struct {
	partition.Envelope `cbor:"-"`
	Kind               LateKind      `cbor:"1,keyasint,omitempty"`
	Clue               fsm.ClueID    `cbor:"2,keyasint,omitempty"`
	Hint               string        `cbor:"3,keyasint,omitempty"`
	Answer             string        `cbor:"4,keyasint,omitempty"`
	Position           view.Position `cbor:"5,keyasint,omitempty"`
	Media              string        `cbor:"6,keyasint,omitempty"`
	Form               view.Form     `cbor:"7,keyasint,omitempty"`
	Player             string        `cbor:"8,keyasint,omitempty"`
	ClaimedAt          fsm.Time      `cbor:"9,keyasint,omitempty"`
	Contact            Contact       `cbor:"10,keyasint,omitempty"`
	Address            uint64        `cbor:"13,keyasint,omitempty"`
	Album              bool          `cbor:"14,keyasint,omitempty"`
	Shared             bool          `cbor:"15,keyasint,omitempty"`

	// Locked means that the action was rejected because the team lacked the clue or its task. The action is then stored
	// only if the team has an earlier late action that is undecided, which may have led to that clue.
	Locked bool `cbor:"11,keyasint,omitempty"`
	// SolutionsAtFinish means that the hunt shows its solutions to a team that has finished.
	SolutionsAtFinish bool `cbor:"12,keyasint,omitempty"`
}

// NewRecordLate returns the command that follows the rejection of a Submit, a TakeHint or a SkipClue. It returns nil
// if the action cannot be late, because it claims no time or was rejected for another reason.
func NewRecordLate(rejected Command, reason fsm.Kind) *RecordLate {
	var late RecordLate
	switch cmd := rejected.(type) {
	case *Submit:
		late = RecordLate{
			Kind: LateGuess, Clue: cmd.Clue, Player: cmd.Player, ClaimedAt: cmd.ClaimedAt, Contact: cmd.Contact,
			Answer: cmd.Answer, Position: cmd.Position, Media: cmd.Media, Form: cmd.Form, Address: cmd.Address,
			Album: cmd.Album, Shared: cmd.Shared,
		}
	case *TakeHint:
		late = RecordLate{
			Kind: LateHint, Clue: cmd.Clue, Player: cmd.Player, ClaimedAt: cmd.VerifiedAt, Contact: cmd.VerifiedContact,
			Hint: cmd.Hint,
		}
	case *SkipClue:
		late = RecordLate{
			Kind: LateSkip, Clue: cmd.Clue, Player: cmd.Player, ClaimedAt: cmd.VerifiedAt, Contact: cmd.VerifiedContact,
		}
	}

	late.Locked = reason == fsm.ClueLocked || reason == fsm.NotArrived
	mayBeLate := late.Locked || reason == fsm.HuntOver || reason == fsm.ClueClosed
	if late.ClaimedAt <= 0 || !mayBeLate {
		return nil
	}
	late.Envelope = *rejected.Header()
	late.Version = 0 // it is not matched
	return &late
}

func (cmd *RecordLate) validate() *fsm.Error {
	if cmd.Kind >= lateKinds || cmd.Form >= view.Forms || !cmd.Position.InRange() {
		return fsm.Errorf(fsm.Invalid, "the kind, the form or the position of the late action is out of range")
	}
	return checkLengths(
		textLimit{"clue", string(cmd.Clue), fsm.MaxID},
		textLimit{"hint", cmd.Hint, fsm.MaxID},
		textLimit{"answer", cmd.Answer, rules.MaxAnswer},
		textLimit{"media", cmd.Media, rules.MaxMediaID},
		textLimit{"player", cmd.Player, rules.MaxName},
	)
}

func (cmd *RecordLate) decide(h *hunt, t *state.Team, now fsm.Time) (record, *fsm.Error) {
	claimed := timeClaim{at: cmd.ClaimedAt, contact: cmd.Contact}.earliest()
	if !h.isLate(t, cmd.Clue, claimed, cmd.Locked, now) {
		return newRecord(now), nil
	}
	if err := t.CheckQuota(cmd.Generation); err != nil {
		return record{}, err
	}

	shownAtFinish := cmd.SolutionsAtFinish && h.FinishedPlay(t)
	seesSolutions := h.Rules.State == rules.Closed || h.TestEnded(now) || shownAtFinish
	return newRecord(now, &lateRecorded{
		kind:           cmd.Kind,
		clue:           cmd.Clue,
		hint:           cmd.Hint,
		answer:         cmd.Answer,
		position:       cmd.Position,
		media:          cmd.Media,
		form:           cmd.Form,
		album:          cmd.Album,
		shared:         cmd.Shared,
		player:         cmd.Player,
		claimedAt:      claimed,
		phone:          cmd.Contact.Phone,
		address:        h.addressToKeep(cmd.Address, cmd.Clue),
		afterSolutions: seesSolutions || (&state.Unlocks{H: &h.Ruleset, T: t}).TookLateHint(cmd.Clue, now),
	}), nil
}

// isLate reports whether a rejected action is to be recorded as late play. It is if the action claims a time within the
// team's play, and the deadline has passed. The deadline is the earliest of the hunt's end, the team's time limit, its
// finish and the clue's closing. locked means that the team lacked the clue, and such an action instead needs an
// earlier late action that is undecided.
func (h *hunt) isLate(t *state.Team, clue fsm.ClueID, claimed fsm.Time, locked bool, now fsm.Time) bool {
	// No staff watch the visitors of a trail, and data that is added after the expiry would never be erased.
	if t.IsVisitor() || t.Retention.Expired || len(t.Late()) >= MaxLateActions || lateBytes(t) >= MaxLateBytes {
		return false
	}

	// An action from outside the team's play would have been rejected with a signal too.
	deadline := h.Deadline(t, clue, now)
	if claimed <= 0 || claimed < t.ResetAt || max(claimed, h.Start(t)) >= deadline {
		return false
	}
	if locked {
		return slices.ContainsFunc(t.Late(), func(a state.LateAction) bool { return a.Decision == state.LateUndecided })
	}
	return deadline <= now
}

// lateReceivedTime returns the received time of t's late action with an idempotency key, which is the time of its
// RecordLate. It returns now if t has no such action. In a hunt that ranks by received time, the action counts at this
// time once staff accept it.
func lateReceivedTime(t *state.Team, key string, now fsm.Time) fsm.Time {
	for _, a := range t.Late() {
		if isLateRecord(t, a.Seq) && string(t.Journal.At(int(a.Seq-1)).Key) == key {
			return t.RecordTime(a.Seq)
		}
	}
	return now
}

func lateBytes(t *state.Team) (n int) {
	for _, a := range t.Late() {
		n += len(t.Journal.At(int(a.Seq - 1)).Data)
	}
	return n
}

func (cmd *RecordLate) matches(_ *hunt, rec *record) bool {
	e := find[*lateRecorded](rec)
	return e.kind == cmd.Kind && e.clue == cmd.Clue && e.hint == cmd.Hint
}

func (*RecordLate) result(_ *hunt, _ *state.Team, rec *record) any { return len(rec.events) > 0 }

// lateRecorded is the event of a late action. It has what the phone sent, and nothing that was found by matching.
type lateRecorded struct {
	kind     LateKind
	clue     fsm.ClueID // not a number, because it may not exist
	hint     string
	answer   string
	position view.Position
	media    string
	form     view.Form
	album    bool
	shared   bool
	player   string

	claimedAt      fsm.Time // moved forward to the phone's contact
	phone          uint32   // 0 without a contact
	address        uint64   // see Submit.Address
	afterSolutions bool     // see view.LateAction
}

func (e *lateRecorded) code(c *wire.Codec) {
	wire.Unsigned(c, &e.kind)
	c.Require(e.kind < lateKinds, "unknown kind of late action")
	wire.String(c, &e.clue)
	wire.String(c, &e.hint)
	wire.String(c, &e.answer)
	codePosition(c, &e.position)
	wire.String(c, &e.media)
	codeForm(c, &e.form)
	wire.String(c, &e.player)
	wire.Signed(c, &e.claimedAt)
	wire.Unsigned(c, &e.phone)
	wire.Bool(c, &e.afterSolutions)
	wire.Unsigned(c, &e.address)
	wire.Added(c, 1, &e.album, wire.Bool)
	wire.Added(c, 2, &e.shared, wire.Bool)
}

func (*lateRecorded) points() int64 { return 0 }

func (*lateRecorded) fold(_ *hunt, t *state.Team, _ fsm.Time) error {
	t.SetLateDecision(uint32(t.Journal.Len()), state.LateUndecided)
	return nil
}

func (e *lateRecorded) describe(_ *hunt, _ *state.Team, entry *view.Entry) {
	entry.Type = view.EntryLate
	entry.Detail = e.kind.String()
	entry.Text = view.Abbreviate(e.answer)
	entry.Media = e.media
	entry.Player = view.Abbreviate(e.player)
	entry.ClaimedAt = e.claimedAt
	// The clue is left out. A checkpoint reveals the ids in the timeline, so a team could test whether a clue exists.
}

func (e *lateRecorded) retime(_ fsm.Time, move func(fsm.Time) fsm.Time) {
	retimeOptional(&e.claimedAt, move)
}

func (e *lateRecorded) fields(f *field.Walker) {
	lateKindNames.Field(f, "kind", &e.kind)
	field.Bounded(f, "named_clue", (*string)(&e.clue), fsm.MaxID)
	field.Bounded(f, "hint", &e.hint, fsm.MaxID)
	field.Bounded(f, "answer", &e.answer, rules.MaxAnswer)
	f.Visit("position", &e.position)
	f.Require("position", e.position.InRange())
	field.Bounded(f, "media", (*field.MediaID)(&e.media), rules.MaxMediaID)
	formNames.Field(f, "form", &e.form)
	f.Visit("album", &e.album)
	f.Visit("shared", &e.shared)
	f.Label("player", &e.player, rules.MaxName)
	f.Time("claimed_at", &e.claimedAt)
	f.Count("phone", &e.phone)
	f.Visit("after_solutions", &e.afterSolutions)
}

func (*lateRecorded) checkImported(t *state.Team, c consequences) *fsm.Error {
	if len(t.Late()) >= MaxLateActions {
		return tooMany(MaxLateActions, "late actions")
	}
	return c.requireNone()
}

// erase removes the personal data that an erasure would remove from the same guess if it had been judged.
func (e *lateRecorded) erase(cmd *Erase, h *hunt, _ *state.Team) {
	guess := submitted{answer: e.answer, form: e.form, details: details{position: e.position, media: e.media}}
	cmd.eraseGuess(&guess, cmd.isTyped(h, e.clue))
	e.answer = guess.answer
	e.position = guess.position
	e.media = guess.media
	cmd.eraseNickname(&e.player)
	if cmd.Nicknames {
		e.address = 0
	}
}

// detach prepares the event for an export to an archive. It removes the hash of the network address, which is personal
// data.
func (e *lateRecorded) detach(*hunt, *state.Team) { e.address = 0 }

func (*lateRecorded) attach(*hunt, *state.Team, *ImportTeam, fsm.Time) {}

// command returns the command that plays the action as accepted late play, with the claimed time at. It returns nil for
// a guess of which an erasure has left nothing. The caller sets the command's envelope, and has a guess matched against
// the answers.
func (e *lateRecorded) command(at fsm.Time) Command {
	// Staff vouch for the time, so the action needs no real contact. All actions that came without a contact are
	// treated as coming from the same phone.
	contact := Contact{At: at, Phone: max(e.phone, 1)}
	switch {
	case e.kind == LateHint:
		return &TakeHint{
			Clue: e.clue, Hint: e.hint, Player: e.player, VerifiedAt: at, VerifiedContact: contact, Accepted: true,
		}
	case e.kind == LateSkip:
		return &SkipClue{Clue: e.clue, Player: e.player, VerifiedAt: at, VerifiedContact: contact, Accepted: true}
	case e.answer == "" && e.media == "" && !e.position.Valid:
		return nil
	}

	return &Submit{
		Clue: e.clue, Answer: e.answer, Position: e.position, Media: e.media, Form: e.form, Player: e.player,
		ClaimedAt: at, Contact: contact, Address: e.address, Album: e.album, Shared: e.shared, Accepted: true,
	}
}

// DecideLate records that staff have accepted or dismissed some of a team's late actions; its result is a Team. It
// does not judge them. Ids that name nothing to decide are ignored, so repeating it has no effect. An action that was
// dismissed can still be accepted.
type DecideLate struct {
	partition.Envelope `cbor:"-"`
	IDs                []uint32 `cbor:"1,keyasint,omitempty"` // of view.LateAction
	Accepted           bool     `cbor:"2,keyasint,omitempty"`
}

func (cmd *DecideLate) validate() *fsm.Error { return checkLateIDs(cmd.IDs) }

func checkLateIDs(ids []uint32) *fsm.Error {
	if len(ids) > maxLateIDs {
		return fsm.Errorf(fsm.TooLarge, "a request can name at most %d late actions", maxLateIDs)
	}
	return nil
}

func (cmd *DecideLate) decide(_ *hunt, t *state.Team, now fsm.Time) (record, *fsm.Error) {
	e := &lateDecided{accepted: cmd.Accepted}
	for _, id := range slices.Compact(slices.Sorted(slices.Values(cmd.IDs))) {
		if hasClaim(t, id) && t.LateDecision(id) < e.decision() {
			e.ids = append(e.ids, id)
		}
	}
	if len(e.ids) == 0 {
		return newRecord(now), nil
	}
	return newRecord(now, e), nil
}

// hasClaim reports whether the record at a journal position is of a kind whose time staff can accept: a late action or
// a guess.
func hasClaim(t *state.Team, seq uint32) bool { return isLateRecord(t, seq) || t.IsSubmission(seq) }

func isLateRecord(t *state.Team, seq uint32) bool {
	return seq > 0 && int64(seq) <= int64(t.Journal.Len()) && t.Journal.At(int(seq-1)).Kind == kindRecordLate
}

func (*DecideLate) matches(*hunt, *record) bool { return true }

func (*DecideLate) result(h *hunt, t *state.Team, rec *record) any { return h.ViewAt(t, rec.at) }

// lateDecided is the event of a DecideLate.
type lateDecided struct {
	ids      []uint32 // journal positions
	accepted bool
}

func (e *lateDecided) decision() state.LateDecision {
	if e.accepted {
		return state.LateAccepted
	}
	return state.LateDismissed
}

func (e *lateDecided) code(c *wire.Codec) {
	wire.List(c, &e.ids, maxLateIDs, wire.Unsigned)
	wire.Bool(c, &e.accepted)
}

func (*lateDecided) points() int64 { return 0 }

func (e *lateDecided) fold(_ *hunt, t *state.Team, _ fsm.Time) error {
	for _, id := range e.ids {
		if !hasClaim(t, id) || t.LateDecision(id) >= e.decision() {
			return errors.New("the decision names no late action, or repeats an earlier decision")
		}
		t.SetLateDecision(id, e.decision())
	}
	return nil
}

func (e *lateDecided) describe(_ *hunt, _ *state.Team, entry *view.Entry) {
	entry.Type = view.EntryLateDismissed
	if e.accepted {
		entry.Type = view.EntryLateAccepted
	}
}

func (e *lateDecided) fields(f *field.Walker) {
	type action struct {
		Seq uint32 `json:"seq"`
	}
	field.Elements(f, "actions", &e.ids,
		func(id uint32) action { return action{id} },
		func(a action) uint32 { return a.Seq })
	f.Require("actions", len(e.ids) <= maxLateIDs)
	f.Visit("is_accepted", &e.accepted)
}
