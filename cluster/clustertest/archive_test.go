package clustertest

import (
	"slices"
	"testing"
)

func TestArchiveKeys(t *testing.T) {
	a := Archive{Partitions: [][]byte{[]byte("\x10\x04c1-27 data\x10\x06c12-34\x02"), []byte("\x09c1-3")}}
	if keys := a.Keys(); !slices.Equal(keys, []string{"c1-2", "c12-34"}) {
		t.Errorf("%q", keys)
	}
}
