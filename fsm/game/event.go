package game

import (
	"errors"

	"cairn/fsm"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
	"cairn/fsm/wire"
)

// event is a fact about one team. Events name clues by their number in the
// hunt's dictionary, and their meaning does not depend on the installed rules.
type event interface {
	compact
	// points returns the change of the team's score under the rules of that time.
	points() int64
	// fold updates the team's state, except for its totals and leaderboard row.
	// It returns an error if the event contradicts the preceding ones.
	fold(h *hunt, t *team, at fsm.Time) error
	// describe adds the event to its record's entry in the timeline.
	describe(h *hunt, t *team, entry *view.Entry)
}

// events is the registry of event types. A row's index is the type's tag in
// journals, so rows are only ever appended.
var events = []func() event{
	func() event { return new(registered) },
	func() event { return new(patched) },
	func() event { return new(tokenRotated) },
	func() event { return new(submitted) },
	func() event { return new(solved) },
	func() event { return new(unsolved) },
	func() event { return new(hintTaken) },
	func() event { return new(adjusted) },
	func() event { return new(undone) },
	func() event { return new(joinCodeReplaced) },
	func() event { return new(started) },
	func() event { return new(skipped) },
	func() event { return new(asked) },
	func() event { return new(decided) },
	func() event { return new(rejudged) },
	func() event { return new(deleted) },
	func() event { return new(reset) },
	func() event { return new(erased) },
}

var eventIndex = indexTypes(events, func(create func() event) any { return create() })

// record holds the events of one command. The first identifies the command, and
// the others are its consequences.
type record struct {
	at     fsm.Time
	score  int64 // after the events, under the rules of that time; set by Execute for retries
	events []event

	replayed bool     // read from the journal for a retry; not stored
	rewrite  *rewrite // set by a command that replaces the journal; not stored
}

func newRecord(at fsm.Time, events ...event) record { return record{at: at, events: events} }

func (rec *record) codeHeader(c *wire.Codec) {
	wire.Signed(c, &rec.at)
	wire.Signed(c, &rec.score)
}

// code codes the header, followed by each event with a tag: twice the number of its kind, plus 1 if
// another event follows. All but the last are in frames, so that each can have added fields.
func (rec *record) code(c *wire.Codec) {
	if c.Decoding() {
		rec.decode(c, nil)
		return
	}
	rec.codeHeader(c)
	for i, e := range rec.events {
		tag := eventIndex.of(e) << 1
		if i < len(rec.events)-1 {
			tag |= moreEvents
		}
		wire.Unsigned(c, &tag)
		codeEvent(c, tag, e)
	}
}

const moreEvents = 1

// decode takes the memory of the events from s, which may be nil.
func (rec *record) decode(c *wire.Codec, s *foldScratch) {
	rec.codeHeader(c)
	for tag := uint8(moreEvents); tag&moreEvents != 0; {
		wire.Unsigned(c, &tag)
		if int(tag>>1) >= len(events) {
			c.Unknown("kind of event", tag>>1)
			return
		}
		e := s.newEvent(tag >> 1)
		codeEvent(c, tag, e)
		rec.events = append(rec.events, e)
	}
}

func codeEvent(c *wire.Codec, tag uint8, e event) {
	if tag&moreEvents != 0 {
		c.Frame(func() { e.code(c) })
	} else {
		e.code(c)
	}
}

func (rec *record) points() (sum int64) {
	for _, e := range rec.events {
		sum += e.points()
	}
	return sum
}

// find returns the first event of type E in rec, or nil.
func find[E event](rec *record) (found E) {
	for _, e := range rec.events {
		if e, ok := e.(E); ok {
			return e
		}
	}
	return found
}

// mustDecode decodes a record that Fold has accepted.
func mustDecode(stored partition.Record) *record {
	countSteps(1)
	rec := new(record)
	if err := unmarshal(stored.Data, rec); err != nil {
		panic("game: decoding a folded record: " + err.Error())
	}
	return rec
}

// Fold implements partition.Hunt. It is the only function that changes a team.
// It works from the stored bytes even during Apply, so a field that is missing
// from an event's encoding has no effect from the start, not just after a restore.
func (h *hunt) Fold(now fsm.Time, id fsm.TeamID, j *partition.Journal) error {
	return h.fold(now, id, j, j.Incomplete())
}

// fold folds the last record of j. If a whole journal is folded, the totals, statistics, leaderboards
// and inbox are derived once, at its end. An update for each record would take quadratic time, and
// could scan the other teams each time.
func (h *hunt) fold(now fsm.Time, id fsm.TeamID, j *partition.Journal, incomplete bool) error {
	defer func() { h.foldScratch = foldScratch{} }()
	stored := j.At(j.Len() - 1)
	spec, err := specOf(stored.Kind)
	if err != nil {
		return err
	}
	rec, err := h.foldScratch.decode(stored.Data)
	if err != nil {
		return err
	}
	if gone, ok := rec.events[0].(*deleted); ok && j.Len() == 1 && len(rec.events) == 1 {
		h.deleted.Set(id, gone)
		h.teamsMemory += gone.estimateMemory()
		return nil
	}
	t, exists := j.Derived.(*team)
	switch _, registers := rec.events[0].(*registered); {
	case exists == registers || !exists && j.Len() > 1:
		return errors.New("the first record, and no other, must register the team")
	case rec.at > now:
		return errTimeOrder
	case !exists:
		t = &team{id: id, journal: j, unindexed: incomplete}
		h.teams.Set(id, t)
		j.Derived = t
	}
	before := h.standing(t)
	for _, e := range rec.events {
		if err := e.fold(h, t, rec.at); err != nil {
			return err
		}
	}
	if rec.changesScore() {
		t.markLast(markScore)
	}
	if spec.player {
		t.stored += int32(len(stored.Key) + len(stored.Data) + bytesPerRecord)
	}
	t.retention.update(rec)
	t.indexMilestone(rec)
	h.teamsMemory -= t.memory
	t.memory = t.estimateMemory()
	h.teamsMemory += t.memory
	switch {
	case incomplete:
		return nil
	case t.unindexed:
		t.unindexed = false
		h.rescoreTeam(t, standing{})
	default:
		h.updateTotals(t, rec)
		h.move(before, h.standing(t))
	}
	h.inbox.update(t)
	return nil
}

var errTimeOrder = errors.New("the event's time is before the team's last event or after the log time")

// advance records the time of an event of play. Registration and profile changes
// do not call it, so that an import may predate them.
func (t *team) advance(at fsm.Time) error {
	if t.precedes(at) {
		return errTimeOrder
	}
	t.lastEvent = at
	return nil
}

// precedes reports whether at is earlier than the team's last event of play.
func (t *team) precedes(at fsm.Time) bool { return at < t.lastEvent }
