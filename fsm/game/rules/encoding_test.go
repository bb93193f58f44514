package rules

import (
	"bytes"
	"compress/flate"
	"errors"
	"testing"

	"cairn/fsm/partition"
	"cairn/fsm/wire"
)

// TestRulesBomb checks that rules are rejected if they inflate beyond the limit or have trailing
// bytes.
func TestRulesBomb(t *testing.T) {
	bomb := new(bytes.Buffer)
	z, err := flate.NewWriter(bomb, flate.BestCompression)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := z.Write(make([]byte, MaxInflated+1)); err != nil {
		t.Fatal(err)
	}
	if err := z.Close(); err != nil {
		t.Fatal(err)
	}
	for name, encoded := range map[string][]byte{
		"bomb": bomb.Bytes(), "tail": append(new(Hunt).Encode(), 0),
		"too long": make([]byte, partition.MaxRules+1),
	} {
		if _, err := Decode(encoded); !errors.Is(err, wire.ErrMalformed) {
			t.Errorf("%s: %v", name, err)
		}
	}
}
