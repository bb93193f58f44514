package game

import (
	"math"
	"slices"
	"time"

	"cairn/fsm"
	"cairn/fsm/game/rules"
	"cairn/fsm/partition"
)

// Event is an event of an Excerpt. Its type and fields have the names of the archive format.
type Event struct {
	event event `cbor:"-"`
}

// MarshalBinary returns the compact encoding of a record that has only this event.
func (e Event) MarshalBinary() ([]byte, error) { return marshal(new(newRecord(0, e.event))), nil }

// UnmarshalBinary is the inverse of MarshalBinary.
func (e *Event) UnmarshalBinary(data []byte) error {
	var rec record
	if err := unmarshal(data, &rec); err != nil {
		return err
	}
	e.event = rec.events[0]
	return nil
}

// NewEvent returns an event whose fields are zero, or false if there is no such type.
func NewEvent(typ string) (Event, bool) {
	for i := range archivedEvents {
		if archivedEvents[i].name == typ {
			return Event{archivedEvents[i].new()}, true
		}
	}
	return Event{}, false
}

// EventTypes returns the names of all types of events.
func EventTypes() (types []string) {
	for i := range archivedEvents {
		types = append(types, archivedEvents[i].name)
	}
	return types
}

// Type returns the name of the event's type.
func (e Event) Type() string { return archivedEvents[archivedIndex.of(e.event)].name }

// Strings that a Visitor should validate further, which takes Unicode tables or a parser.
type (
	// Label is the name of a team, a division or a person.
	Label string
	// Meta is a JSON object.
	Meta string
	// MediaID is the id of an upload.
	MediaID string
)

// Visitor is called with the name of each field of an event and a pointer to its value, which it may
// replace. The value is a bool, an integer, a string, a Label, a Meta, a MediaID, a Digest, a fsm.Time, a
// time.Duration or a Position; or a pointer to one of these; or a slice that has JSON tags.
type Visitor func(name string, value any)

// Visit passes the fields of an event of x to visit. It returns Invalid if one is then out of range.
func (x *Excerpt) Visit(e Event, visit Visitor) error {
	f := fields{visitor: visit, clueID: x.clueID, number: x.number}
	if err := f.of(e.event); err != nil {
		return err
	}
	return nil
}

// kind returns the kind of the command that produces r's events. A retry is answered from the record
// of its kind, so the kind must not be taken from the archive.
func (r *ExcerptRecord) kind() (kind partition.Kind, _ *fsm.Error) {
	if len(r.Events) == 0 || len(r.Events) > MaxRecordEvents {
		return 0, fsm.Errorf(fsm.Invalid, "a line must have 1 to %d events", MaxRecordEvents)
	}
	for i, e := range r.Events {
		row := archivedEventOf(e.event)
		switch {
		case row == nil || (row.command != nil) != (i == 0):
			return 0, fsm.Errorf(fsm.Invalid, "the events of the line are not in a possible order")
		case i == 0:
			kind = kindOf(row.command)
		}
	}
	return kind, nil
}

// fields visits and validates the fields of events, and changes the numbers of their clues.
type fields struct {
	visitor Visitor                 // may be nil
	clueID  func(uint32) fsm.ClueID // of the present numbers; empty for an unknown one
	number  func(fsm.ClueID) uint32 // the new number
	invalid string                  // the first field that is out of range
}

func (f *fields) of(e event) *fsm.Error {
	row := archivedEventOf(e)
	if row == nil {
		return fsm.Errorf(fsm.Invalid, "an event of this type cannot be archived")
	}
	f.invalid = ""
	row.fields(f, e)
	if f.invalid != "" {
		return fsm.Errorf(fsm.Invalid, "the field %s of the event %s is missing or out of range", f.invalid, row.name)
	}
	return nil
}

func (f *fields) visit(name string, value any) {
	if f.visitor != nil {
		f.visitor(name, value)
	}
}

func (f *fields) require(name string, ok bool) {
	if !ok && f.invalid == "" {
		f.invalid = name
	}
}

// maxTime is the end of the year 9999. It keeps sums of imported times far from overflow.
const maxTime fsm.Time = 253_402_300_799_999_999

func ranged[T ~int64 | ~uint32 | ~uint64](f *fields, name string, v *T, lowest, highest T) {
	f.visit(name, v)
	f.require(name, lowest <= *v && *v <= highest)
}

func (f *fields) time(name string, v *fsm.Time) { ranged(f, name, v, 0, maxTime) }

// micros is a span of time in microseconds. It is visited as an integer, because it can exceed a Duration.
func (f *fields) micros(name string, v *fsm.Time) {
	ranged(f, name, (*int64)(v), 0, int64(maxTime))
}

func (f *fields) duration(name string, v *time.Duration) { ranged(f, name, v, 0, rules.MaxDuration) }

func (f *fields) points(name string, v *int64) { ranged(f, name, v, 0, rules.MaxPoints) }

func (f *fields) count(name string, v *uint32) { ranged(f, name, v, 0, math.MaxUint32) }

func bounded[T ~string](f *fields, name string, v *T, limit int) {
	f.visit(name, v)
	f.require(name, len(*v) <= limit)
}

func (f *fields) label(name string, v *string, limit int) { bounded(f, name, (*Label)(v), limit) }

// changed visits a field of a patch as a *V, which is nil unless the field is set.
func changed[V, T any](f *fields, name string, v **T, show func(T) V, store func(V) (T, bool)) {
	var shown *V
	if *v != nil {
		shown = new(show(**v))
	}
	f.visit(name, &shown)
	if shown == nil {
		*v = nil
		return
	}
	value, ok := store(*shown)
	*v = &value
	f.require(name, ok)
}

func changedText[V ~string](f *fields, name string, v **string, limit int) {
	changed(f, name, v, func(s string) V { return V(s) }, func(s V) (string, bool) {
		return string(s), len(s) <= limit
	})
}

func changedRange[T ~int64](f *fields, name string, v **T, highest T) {
	changed(f, name, v, func(n T) T { return n }, func(n T) (T, bool) { return n, 0 <= n && n <= highest })
}

// elements visits a list as a []V.
func elements[V, T any](f *fields, name string, list *[]T, show func(T) V, store func(V) T) {
	var shown []V
	for _, v := range *list {
		shown = append(shown, show(v))
	}
	f.visit(name, &shown)
	*list = nil
	for _, v := range shown {
		*list = append(*list, store(v))
	}
}

// names lists the names of an enumeration's values.
type names[T ~uint8] []string

// namesOf returns the names of the values below end.
func namesOf[T interface {
	~uint8
	String() string
}](end T) (list names[T]) {
	for v := T(0); v < end; v++ {
		list = append(list, v.String())
	}
	return list
}

func (list names[T]) name(v T) string {
	if int(v) >= len(list) {
		return ""
	}
	return list[v]
}

func (list names[T]) parse(name string) (T, bool) {
	i := slices.Index(list, name)
	return T(max(i, 0)), i >= 0
}

func (list names[T]) field(f *fields, name string, v *T) {
	shown := list.name(*v)
	ok := false
	f.visit(name, &shown)
	*v, ok = list.parse(shown)
	f.require(name, ok)
}

// optionalClue visits the id of a clue, which is empty for noClue.
func (f *fields) optionalClue(name string, n *uint32) {
	id := f.clueID(*n)
	f.visit(name, &id)
	if id == "" {
		*n = noClue
		return
	}
	*n = f.number(id)
	f.require(name, fsm.ValidID(string(id)))
}

func (f *fields) clue(name string, n *uint32) {
	f.optionalClue(name, n)
	f.require(name, *n != noClue)
}

func (f *fields) clues(name string, numbers *[]uint32) {
	var ids []fsm.ClueID
	for _, n := range *numbers {
		ids = append(ids, f.clueID(n))
	}
	f.visit(name, &ids)
	f.require(name, len(ids) <= rules.MaxClues)
	*numbers = nil
	for _, id := range ids[:min(len(ids), rules.MaxClues)] {
		f.require(name, fsm.ValidID(string(id)))
		*numbers = append(*numbers, f.number(id))
	}
}
