package controller

import (
	"bytes"
	"encoding/binary"
	"slices"
	"strings"
	"testing"
)

// records splits a snapshot into its records.
func records(t *testing.T, snapshot []byte) (out [][]byte) {
	t.Helper()
	for rest := snapshot[len(snapshotHeader):]; len(rest) > 0; {
		n := recordHeader + int(binary.LittleEndian.Uint32(rest[1:]))
		out = append(out, bytes.Clone(rest[:n]))
		rest = rest[n:]
	}
	return out
}

// TestRestoreRejects recombines the valid records of a snapshot into sequences that are not
// canonical or violate an invariant.
func TestRestoreRejects(t *testing.T) {
	whole := records(t, snapshotOf(t, goldenState(t)))
	first := func(rs [][]byte, tag uint8) int {
		return slices.IndexFunc(rs, func(r []byte) bool { return r[0] == tag })
	}
	without := func(tag uint8) func([][]byte) [][]byte {
		return func(rs [][]byte) [][]byte { i := first(rs, tag); return slices.Delete(rs, i, i+1) }
	}
	twice := func(tag uint8) func([][]byte) [][]byte {
		return func(rs [][]byte) [][]byte { i := first(rs, tag); return slices.Insert(rs, i, rs[i]) }
	}
	for name, tc := range map[string]struct {
		change func([][]byte) [][]byte
		says   string
	}{
		"nothing changed":      {func(rs [][]byte) [][]byte { return rs }, ""},
		"no cluster":           {without(tagCluster), "tag 2 after one of tag 0"},
		"two clusters":         {twice(tagCluster), "tag 1 after one of tag 1"},
		"a member missing":     {without(tagMember), "the table violates invariant 4"},
		"a member twice":       {twice(tagMember), "key out of order"},
		"a partition missing":  {without(tagPartition), "the table violates invariant 3"},
		"a partition twice":    {twice(tagPartition), "the table violates invariant 3"},
		"a hunt twice":         {twice(tagHunt), "key out of order"},
		"a deleted hunt twice": {twice(tagDeleted), "key out of order"},
		"a hunt missing":       {without(tagHunt), "the catalog violates invariant 5"},
		"a document missing":   {without(tagDocument), "the catalog violates invariant 4"},
		"a document twice":     {twice(tagDocument), "key out of order"},
		"a token twice":        {twice(tagToken), "key out of order"},
		"a snapshot twice":     {twice(tagSnapshot), "key out of order"},
		"no end":               {without(tagEnd), "read record header: EOF"},
		"two ends":             {twice(tagEnd), "bytes after the last record"},
		"an unknown record": {
			func(rs [][]byte) [][]byte { return slices.Insert(rs, len(rs)-1, []byte{77, 0, 0, 0, 0}) }, "tag 77",
		},
		"a token before the members": {func(rs [][]byte) [][]byte {
			token := rs[first(rs, tagToken)]
			return slices.Insert(without(tagToken)(rs), 1, token)
		}, "tag 2 after one of tag 7"},
		"an unused tag": {
			func(rs [][]byte) [][]byte { return slices.Insert(rs, first(rs, tagWebhook), []byte{9, 0, 0, 0, 0}) },
			"tag 9",
		},
		"a record too long": {func(rs [][]byte) [][]byte {
			binary.LittleEndian.PutUint32(rs[0][1:], maxRecord+1)
			return rs
		}, "over the limit"},
	} {
		t.Run(name, func(t *testing.T) {
			var copies [][]byte
			for _, r := range whole {
				copies = append(copies, bytes.Clone(r))
			}
			b := append([]byte(snapshotHeader), bytes.Join(tc.change(copies), nil)...)
			_, err := Restore(bytes.NewReader(b))
			if (err == nil) != (tc.says == "") || (err != nil && !strings.Contains(err.Error(), tc.says)) {
				t.Errorf("%v, want %q", err, tc.says)
			}
		})
	}
	_, err := Restore(strings.NewReader(strings.Replace(snapshotHeader, "1", "2", 1)))
	if err == nil || !strings.Contains(err.Error(), "unsupported version") {
		t.Errorf("a snapshot of version 2: %v", err)
	}
}
