package wire

import (
	"bytes"
	"errors"
	"strings"
	"testing"
)

// evolving is a type to which each release adds a field.
type evolving struct {
	name string
	keys uint32
	note string
}

func (v *evolving) code(c *Codec, release int) {
	String(c, &v.name)
	if release >= 1 {
		Added(c, 1, &v.keys, Unsigned)
	}
	if release >= 2 {
		Added(c, 2, &v.note, String)
	}
}

// TestAdded codes pairs as a record codes two events: the first in a frame, and the last without.
func TestAdded(t *testing.T) {
	code := func(c *Codec, pair *[2]evolving, release int) {
		c.Frame(func() { pair[0].code(c, release) })
		pair[1].code(c, release)
	}
	encode := func(pair [2]evolving, release int) []byte {
		var c Codec
		c.StartEncoding(nil)
		code(&c, &pair, release)
		return c.Encoded()
	}
	// Each value needs the release of its index. A name of one byte begins like the first added field.
	values := []evolving{{name: "a"}, {name: "b", keys: 300}, {name: "c", note: strings.Repeat("n", 200)}}
	for i, first := range values {
		for j, last := range values {
			pair := [2]evolving{first, last}
			data := encode(pair, 2)
			for release := range 3 {
				var got [2]evolving
				var c Codec
				c.StartDecoding(data)
				code(&c, &got, release)
				if release >= i && (c.Err() != nil || got[1].name != last.name) {
					t.Errorf("release %d does not ignore the end of the result %v: %v", release, pair, c.Err())
				}
				switch err := c.Done(); {
				case release < max(i, j):
					if !errors.Is(err, ErrUnknownField) {
						t.Errorf("release %d does not stop at %v: %v", release, pair, err)
					}
				case err != nil || got != pair:
					t.Errorf("release %d reads %v as %v: %v", release, pair, got, err)
				case !bytes.Equal(encode(pair, release), data):
					t.Errorf("release %d encodes %v differently", release, pair)
				}
			}
		}
	}
}

func TestAddedIsCanonical(t *testing.T) {
	for name, data := range map[string][]byte{
		"zero": {0, 1, 0}, "repeated": {0, 1, 5, 1, 5}, "out of order": {0, 2, 1, 'n', 1, 5}, "truncated": {0, 1},
	} {
		var c Codec
		c.StartDecoding(data)
		new(evolving).code(&c, 2)
		if !errors.Is(c.Done(), ErrMalformed) {
			t.Errorf("%s was accepted", name)
		}
	}
}
