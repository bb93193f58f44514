package game

import (
	"math"
	"reflect"
	"time"

	"cairn/fsm"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

// archivedEvent describes a type of event for archives.
type archivedEvent struct {
	name    string
	command Command // whose records begin with it; nil if it is the consequence of another event
	new     func() event
	fields  func(*fields, event)
}

func archived[T any, E interface {
	*T
	event
}](name string, command Command, visit func(E, *fields)) archivedEvent {
	return archivedEvent{name, command, func() event { return E(new(T)) }, func(f *fields, e event) { visit(e.(E), f) }}
}

// archivedEvents has a row for each type of event but the tombstone. The names of types and fields
// are the archive format: once released they do not change, and a new field must default to zero.
var archivedEvents = []archivedEvent{
	archived("registered", new(CreateTeam), (*registered).fields),
	archived("updated", new(PatchTeam), (*patched).fields),
	archived("token_rotated", new(RotateToken), func(*tokenRotated, *fields) {}),
	archived("join_code_replaced", new(ReplaceJoinCode), func(*joinCodeReplaced, *fields) {}),
	archived("reset", new(ResetTeam), func(e *reset, f *fields) { f.time("opened_at", &e.opened) }),
	archived("started", new(Start), func(e *started, f *fields) { f.label("player", &e.player, rules.MaxName) }),
	archived("submitted", new(Submit), (*submitted).fields),
	archived("hint_taken", new(TakeHint), (*hintTaken).fields),
	archived("skipped", new(SkipClue), (*skipped).fields),
	archived("adjusted", new(Adjust), (*adjusted).fields),
	archived("undone", new(Undo), (*undone).fields),
	archived("asked", new(Ask), (*asked).fields),
	archived("decided", new(Decide), (*decided).fields),
	archived("rejudged", new(Rejudge), (*rejudged).fields),
	archived("erased", new(Erase), func(*erased, *fields) {}),
	archived("solved", nil, (*solved).fields),
	archived("unsolved", nil, (*unsolved).fields),
}

var archivedIndex = indexTypes(archivedEvents, func(row archivedEvent) any { return row.new() })

// archivedEventOf returns nil for an event that has no row.
func archivedEventOf(e event) *archivedEvent {
	if i, ok := archivedIndex[reflect.TypeOf(e)]; ok {
		return &archivedEvents[i]
	}
	return nil
}

var (
	teamKindNames       = names[view.TeamKind]{"normal", "test"}
	teamStatusNames     = names[view.TeamStatus]{"active", "hidden", "disqualified"}
	outcomeNames        = namesOf(view.ItemObsolete)
	completionNames     = namesOf(view.CompletionSolved + 1)
	verdictNames        = namesOf(view.Verdict(view.Verdicts))
	adjustmentKindNames = namesOf(view.AdjustmentKind(len(adjustmentKinds)))
)

func (e *registered) fields(f *fields) {
	f.label("name", &e.name, rules.MaxName)
	teamKindNames.field(f, "kind", &e.kind)
	f.label("division", &e.division, fsm.MaxID)
	f.count("position", &e.position)
	f.visit("self_registered", &e.public)
	f.time("starts_at", &e.startsAt)
	f.duration("time_limit", &e.timeLimit)
	f.time("opened_at", &e.opened)
}

func (e *patched) fields(f *fields) {
	changedText[Label](f, "name", &e.name, rules.MaxName)
	changed(f, "kind", &e.kind, teamKindNames.name, teamKindNames.parse)
	changed(f, "status", &e.status, teamStatusNames.name, teamStatusNames.parse)
	changedText[Label](f, "division", &e.division, fsm.MaxID)
	changedText[Meta](f, "meta", &e.meta, rules.MaxMeta)
	changedRange(f, "starts_at", &e.startsAt, maxTime)
	changedRange(f, "time_limit", &e.timeLimit, rules.MaxDuration)
}

func (e *submitted) fields(f *fields) {
	f.count("number", &e.number)
	f.optionalClue("clue", &e.clue)
	verdictNames.field(f, "verdict", &e.verdict)
	bounded(f, "answer", &e.answer, rules.MaxAnswer)
	f.visit("position", &e.position)
	f.require("position", e.position.InRange())
	bounded(f, "media", (*MediaID)(&e.media), rules.MaxMediaID)
	f.label("player", &e.player, rules.MaxName)
	bounded(f, "reply", &e.reply, rules.MaxReply)
	f.time("claimed_at", &e.claimedAt)
	f.visit("ranked", &e.ranked)
	f.visit("practice", &e.practice)
	f.visit("without_clue", &e.implicit)
	f.visit("erased", &e.erased)
	f.visit("photo_erased", &e.photoErased)
	f.visit("hunt_version", &e.version)
	f.count("solves_before", &e.solves)
	f.count("attempts", &e.attempts)
	f.count("attempt_limit", &e.limit)
	f.visit("strike", &e.strike)
	f.micros("cooldown_us", &e.wait)
	ranged(f, "distance_mm", &e.distance, 0, math.MaxInt64)
	f.count("part", &e.part)
	f.count("parts_found", &e.found)
	f.count("parts_needed", &e.needed)
	digest := Digest(e.digest)
	f.visit("digest", &digest)
	e.digest = uint64(digest)
}

// Digest is the hash by which guesses are recognized as duplicates.
type Digest uint64

func (e *hintTaken) fields(f *fields) {
	f.clue("clue", &e.clue)
	bounded(f, "hint", &e.hint, fsm.MaxID)
	f.points("cost", &e.cost)
	f.duration("penalty", &e.penalty)
	f.label("player", &e.player, rules.MaxName)
}

func (e *skipped) fields(f *fields) {
	f.clue("clue", &e.clue)
	f.points("cost", &e.cost)
	f.duration("penalty", &e.penalty)
	f.clues("unlocked", &e.unlocked)
	f.label("player", &e.player, rules.MaxName)
}

func (e *adjusted) fields(f *fields) {
	f.count("id", &e.id)
	adjustmentKindNames.field(f, "kind", &e.kind)
	if !e.hasClue {
		e.clue = noClue
	}
	f.optionalClue("clue", &e.clue)
	e.hasClue = e.clue != noClue
	if !e.hasClue {
		e.clue = 0
	}
	if e.kind == view.AdjustTime {
		f.visit("value", (*time.Duration)(&e.value))
	} else {
		f.visit("value", &e.value)
	}
	f.require("value", checkAdjustment(e.kind, e.hasClue, e.value) == nil)
	bounded(f, "reason", &e.reason, rules.MaxReason)
}

func (e *undone) fields(f *fields) {
	f.count("id", &e.id)
	ranged(f, "points", &e.refund, -rules.MaxPoints, rules.MaxPoints)
	bounded(f, "reason", &e.reason, rules.MaxReason)
}

func (e *asked) fields(f *fields) {
	f.count("item", &e.seq)
	f.optionalClue("clue", &e.clue)
	bounded(f, "text", &e.text, rules.MaxMessage)
	f.label("player", &e.player, rules.MaxName)
}

func (e *decided) fields(f *fields) {
	f.count("item", &e.item)
	outcomeNames.field(f, "outcome", &e.outcome)
	f.label("judge", &e.judge.Name, rules.MaxName)
	f.visit("organizer", &e.judge.Organizer)
	bounded(f, "text", &e.text, rules.MaxMessage)
	f.visit("erased", &e.erased)
	ranged(f, "bonus", &e.bonus, -rules.MaxPoints, rules.MaxPoints)
}

func (e *rejudged) fields(f *fields) {
	type acceptedGuess struct {
		Seq  uint32 `json:"seq"`
		Part uint32 `json:"part,omitempty"`
	}
	type refundedCharge struct {
		Charge   uint32 `json:"charge"`
		Reversed bool   `json:"reversed,omitempty"`
	}
	f.clue("clue", &e.clue)
	completionNames.field(f, "before", &e.before)
	completionNames.field(f, "after", &e.after)
	f.count("guess", &e.guess)
	elements(f, "accepted", &e.accepted,
		func(a acceptance) acceptedGuess { return acceptedGuess{a.seq, a.part} },
		func(a acceptedGuess) acceptance { return acceptance{a.Seq, a.Part} })
	elements(f, "refunds", &e.charges,
		func(r refund) refundedCharge { return refundedCharge{r.charge, r.reversed} },
		func(r refundedCharge) refund { return refund{r.Charge, r.Reversed} })
	ranged(f, "points", &e.refund, -rules.MaxPoints*partition.MaxRecords, rules.MaxPoints*partition.MaxRecords)
}

func (e *solved) fields(f *fields) {
	f.clue("clue", &e.clue)
	f.points("points", &e.award)
	f.visit("ranked", &e.ranked)
	f.visit("practice", &e.practice)
	f.count("adjustment", &e.adjustment)
	f.micros("age_us", &e.age)
	f.time("claimed_at", &e.claimedAt)
	f.clues("unlocked", &e.unlocked)
}

func (e *unsolved) fields(f *fields) {
	f.clue("clue", &e.clue)
	f.points("points", &e.award)
}
