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

func TestCheckBackups(t *testing.T) {
	ops := []Op{
		{Kind: Submit, Key: "before", Outcome: OK, Return: 1},
		{Kind: Upload, Key: "photo", Outcome: OK, Return: 1},
		{Kind: Submit, Key: "unknown", Outcome: Unknown, Return: 1},
		{Kind: Submit, Key: "during", Outcome: OK, Call: 1, Return: 3},
		{Kind: Backup, Outcome: NotApplied, Call: 2, Return: 4},
	}
	for findings, holds := range [][]string{{"photo", "before"}, {"before", "during"}, nil} {
		backup := Op{Kind: Backup, Outcome: OK, Call: 2, Return: 4, Holds: holds}
		if got := checkBackups(newHistory(append(slices.Clone(ops), backup))); len(got) != findings {
			t.Errorf("a backup with %q: %q", holds, got)
		}
	}
}
