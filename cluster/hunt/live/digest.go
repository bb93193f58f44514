package live

import (
	"encoding/binary"
	"math"
	"reflect"
	"slices"

	"github.com/cespare/xxhash/v2"

	"cairn/cluster/hunt/show"
	"cairn/fsm"
)

// digests stand for the parts of a show.State that are sent separately. A stream finds what has changed by comparing
// them with those of its last state, so it needs neither to keep that state's texts nor to know its fields.
//
// They are computed from what is shown and from nothing else. A client receives a hash of them in its version, and
// could otherwise test guesses about hidden clues against it.
type digests struct {
	all      uint64
	story    uint64
	sections []uint64 // by field of show.Sections
	clues    []clueDigest
}

type clueDigest struct {
	value show.ClueValue
	rest  uint64 // of the other fields
}

// digestsOf also returns the number of bytes that it has hashed. pausedNow is the time of the state if its hunt is
// paused, and otherwise 0.
func digestsOf(shown *show.State, pausedNow fsm.Time) (d digests, bytes int) {
	h := hasher{pausedNow: pausedNow}

	d.story = h.sum(reflect.ValueOf(&shown.Story))
	all := []uint64{d.story, h.sum(reflect.ValueOf(&shown.Team))}

	sections := reflect.ValueOf(&shown.Sections).Elem()
	for i := range sections.NumField() {
		d.sections = append(d.sections, h.sum(sections.Field(i)))
	}
	all = append(all, d.sections...)

	d.clues = make([]clueDigest, len(shown.Clues))
	clue := new(show.Clue)
	for i := range shown.Clues {
		*clue = shown.Clues[i]
		d.clues[i].value = show.ClueValue{ID: clue.ID, Value: clue.Value, Solved: clue.Solved}
		clue.Value = 0
		clue.Solved = 0
		d.clues[i].rest = h.sum(reflect.ValueOf(clue))
	}

	d.all = h.sum(reflect.ValueOf([]any{all, d.clues}))
	return d, h.bytes
}

// hasher hashes values by their content. The result is the same on every node that runs the same build.
type hasher struct {
	pausedNow fsm.Time // see digestsOf
	buf       []byte
	bytes     int // hashed so far
}

func (h *hasher) sum(v reflect.Value) uint64 {
	h.buf = h.buf[:0]
	h.add(v)
	h.bytes += len(h.buf)
	return xxhash.Sum64(h.buf)
}

// add appends an encoding of v that no other value of its type has, except that nil and empty slices are the same.
func (h *hasher) add(v reflect.Value) {
	switch kind := v.Kind(); {
	case kind == reflect.String:
		h.addNumber(uint64(v.Len()))
		if v.Len() > 0 {
			h.addText(xxhash.Sum64String(v.String()), v.Len())
		}
	case kind == reflect.Slice && v.Type().Elem().Kind() == reflect.Uint8:
		h.addText(xxhash.Sum64(v.Bytes()), v.Len())
	case kind == reflect.Slice:
		h.addNumber(uint64(v.Len()))
		for i := range v.Len() {
			h.add(v.Index(i))
		}
	case kind == reflect.Struct:
		for i := range v.NumField() {
			if h.isPostponed(v, i) {
				h.addNumber(math.MaxUint64)
			} else {
				h.add(v.Field(i))
			}
		}
	case kind == reflect.Pointer || kind == reflect.Interface:
		h.addBool(!v.IsNil())
		if !v.IsNil() {
			h.add(v.Elem())
		}
	case kind == reflect.Bool:
		h.addBool(v.Bool())
	case v.CanInt():
		h.addNumber(uint64(v.Int()))
	case v.CanUint():
		h.addNumber(v.Uint())
	case v.CanFloat():
		h.addNumber(math.Float64bits(v.Float()))
	default:
		panic("live: cannot hash a " + v.Type().String())
	}
}

// isPostponed reports whether field i of a struct is the end of a wait that a pause holds up. Such a time moves with
// the clock. If it counted as a change, every long poll would return at once for as long as the pause lasts.
func (h *hasher) isPostponed(parent reflect.Value, i int) bool {
	if h.pausedNow == 0 {
		return false
	}

	field := reflect.Indirect(parent.Field(i))
	isFuture := field.IsValid() && field.Type() == reflect.TypeFor[fsm.Time]() && fsm.Time(field.Int()) > h.pausedNow
	return isFuture && slices.Contains(endsOfWaits, parent.Type().Field(i).Name)
}

var endsOfWaits = []string{"Deadline", "AvailableAt", "NextAttemptAt"}

// addText takes the hash of a text, which may have megabytes and is therefore not copied.
func (h *hasher) addText(sum uint64, length int) {
	h.buf = binary.LittleEndian.AppendUint64(h.buf, sum)
	h.bytes += length
}

func (h *hasher) addNumber(n uint64) { h.buf = binary.AppendUvarint(h.buf, n) }

func (h *hasher) addBool(b bool) {
	if b {
		h.addNumber(1)
	} else {
		h.addNumber(0)
	}
}
