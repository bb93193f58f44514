// Package record stores a part of the controller's state as records of a snapshot, each in the canonical tagged
// encoding. Package controller frames the records.
package record

import (
	"bytes"
	"cmp"
	"fmt"

	"cairn/fsm/controller/internal/sorted"
	"cairn/fsm/wire"
)

// Section is a part of the state that is stored in the records of one tag.
type Section struct {
	Write func(emit func(body []byte))
	Read  func(body []byte) error
}

// ErrEmptyOrRepeated rejects a record that a canonical snapshot would not have.
var ErrEmptyOrRepeated = fmt.Errorf("%w: the record is empty or repeated", wire.ErrMalformed)

// Single stores a value in one record, unless it is empty.
func Single[V any](v *V, empty func() bool) Section {
	return Section{
		Write: func(emit func([]byte)) {
			if !empty() {
				emit(wire.Marshal(v))
			}
		},
		Read: func(body []byte) error {
			if !empty() {
				return ErrEmptyOrRepeated
			}
			err := Unmarshal(body, v)
			if err == nil && empty() {
				return ErrEmptyOrRepeated
			}
			return err
		},
	}
}

// List stores each element in a record.
func List[V any](elements *[]V) Section {
	return Section{
		Write: func(emit func([]byte)) {
			for _, v := range *elements {
				emit(wire.Marshal(&v))
			}
		},
		Read: func(body []byte) error {
			var v V
			err := Unmarshal(body, &v)
			*elements = append(*elements, v)
			return err
		},
	}
}

// Rows stores each row in a record.
func Rows[K cmp.Ordered, V any](rows *sorted.Map[K, V], key func(*V) K) Section {
	return Section{
		Write: func(emit func([]byte)) {
			for _, v := range sorted.All(*rows) {
				emit(wire.Marshal(v))
			}
		},
		Read: func(body []byte) error {
			v := new(V)
			if err := Unmarshal(body, v); err != nil {
				return err
			}
			return Push(rows, key(v), v)
		},
	}
}

// Push appends a row that has been read.
func Push[K cmp.Ordered, V any](rows *sorted.Map[K, V], key K, row *V) error {
	if !sorted.Push(rows, key, row) {
		return fmt.Errorf("%w: key out of order", wire.ErrMalformed)
	}
	return nil
}

// Unmarshal accepts only the bytes that wire.Marshal writes for the decoded value.
func Unmarshal(data []byte, v any) error {
	if err := wire.UnmarshalStrict(data, v); err != nil {
		return err
	}
	if !bytes.Equal(wire.Marshal(v), data) {
		return fmt.Errorf("%w: %T is not in its canonical encoding", wire.ErrMalformed, v)
	}
	return nil
}
