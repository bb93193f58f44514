package wire

import (
	"bytes"
	"errors"
	"reflect"
	"testing"
	"time"
)

type olderRecord struct {
	Name string `cbor:"1,keyasint,omitempty"`
}

type newerRecord struct {
	Name   string         `cbor:"1,keyasint,omitempty"`
	Count  *int           `cbor:"2,keyasint,omitempty"`
	Hash   [4]byte        `cbor:"3,keyasint,omitzero"`
	List   []olderRecord  `cbor:"4,keyasint,omitempty"`
	Nested nestedRecord   `cbor:"5,keyasint,omitzero"`
	At     time.Time      `cbor:"6,keyasint,omitzero"`
	Scores map[string]int `cbor:"7,keyasint,omitempty"`
}

type nestedRecord struct {
	Hash [4]byte `cbor:"1,keyasint,omitzero"`
	List []int   `cbor:"2,keyasint,omitempty"`
}

func TestUnsetFieldsTakeNoBytes(t *testing.T) {
	older := Marshal(olderRecord{Name: "a"})
	newer := Marshal(newerRecord{Name: "a", List: []olderRecord{}})
	if !bytes.Equal(older, newer) {
		t.Errorf("encoded %x, want %x", newer, older)
	}
}

func TestUnknownFields(t *testing.T) {
	data := Marshal(newerRecord{Name: "a", Count: new(0)})
	var got olderRecord
	if err := Unmarshal(data, &got); err != nil || got.Name != "a" {
		t.Errorf("Unmarshal: %+v, %v", got, err)
	}
	if err := UnmarshalStrict(data, new(olderRecord)); !errors.Is(err, ErrMalformed) {
		t.Errorf("UnmarshalStrict: %v, want ErrMalformed", err)
	}
}

func TestTaggedRoundTrip(t *testing.T) {
	want := newerRecord{
		Name: "\xff", Count: new(0), Hash: [4]byte{1}, List: make([]olderRecord, 200_000),
		Nested: nestedRecord{Hash: [4]byte{2}}, At: time.Unix(1, 1).UTC(),
		Scores: map[string]int{"a": 1, "b": 2, "c": 0},
	}
	data := Marshal(want)
	var got newerRecord
	if err := UnmarshalStrict(data, &got); err != nil {
		t.Fatal(err)
	}
	if !reflect.DeepEqual(got, want) || !bytes.Equal(Marshal(got), data) {
		t.Error("the value changed in a round trip")
	}
}

// Settings is embedded without a tag.
type Settings struct {
	B int `cbor:"2,keyasint,omitempty"`
}

func TestEmbeddedFieldsAreEncodedInPlace(t *testing.T) {
	type flat struct {
		A int `cbor:"1,keyasint,omitempty"`
		B int `cbor:"2,keyasint,omitempty"`
	}
	type embedding struct {
		Settings
		A int `cbor:"1,keyasint,omitempty"`
	}

	got, want := Marshal(&embedding{Settings{B: 7}, 5}), Marshal(&flat{A: 5, B: 7})
	if string(got) != string(want) {
		t.Errorf("got %x, want %x", got, want)
	}
}

func TestCheckTags(t *testing.T) {
	for name, v := range map[string]any{
		"no tag":     []struct{ A int }{},
		"unexported": struct{ a int }{},
		"always encoded": struct {
			A int `cbor:"1,keyasint"`
		}{},
		"array": struct {
			A [2]int `cbor:"1,keyasint,omitempty"`
		}{},
		"key of an embedded struct": struct {
			Settings
			A int `cbor:"2,keyasint,omitempty"`
		}{},
		"reused key": struct {
			A, B int `cbor:"1,keyasint,omitempty"`
		}{},
	} {
		if checkTags(reflect.TypeOf(v), map[reflect.Type]bool{}) == nil {
			t.Errorf("%s: accepted", name)
		}
	}
}

// Views count by enumerations, which later releases extend.
func TestCountsOfAnotherLength(t *testing.T) {
	type older struct {
		Counts [2]int `cbor:"1,keyasint,omitzero"`
	}
	type newer struct {
		Counts [3]int `cbor:"1,keyasint,omitzero"`
	}
	var truncated older
	if err := Unmarshal(Marshal(newer{[3]int{1, 2, 3}}), &truncated); err != nil || truncated.Counts != [2]int{1, 2} {
		t.Errorf("got %v, %v", truncated, err)
	}
	var padded newer
	if err := Unmarshal(Marshal(truncated), &padded); err != nil || padded.Counts != [3]int{1, 2} {
		t.Errorf("got %v, %v", padded, err)
	}
}
