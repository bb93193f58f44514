package jepsen

import (
	"slices"
	"testing"
)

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
