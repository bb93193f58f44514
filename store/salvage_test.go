package store

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"testing"

	"github.com/hashicorp/raft"
)

// TestSalvage checks that the intact entries and the newest intact snapshot of a corrupt replica
// stay readable across restarts.
func TestSalvage(t *testing.T) {
	const last, older, newer, hit = 20, 8, 12, 15
	for name, test := range map[string]struct{ entry, snapshot bool }{
		"an entry": {entry: true}, "the newest snapshot": {snapshot: true}, "both": {true, true},
	} {
		t.Run(name, func(t *testing.T) {
			path := ramDir(t)
			o := Options{SnapshotsOf: func(uint32) string { return "p0001" }}
			d := open(t, path, o)
			l, err := d.Logs()
			must(t, err)
			g, err := l.Create(1, "node.1")
			must(t, err)
			for i := uint64(1); i <= last; i++ {
				must(t, g.StoreLog(logEntry(i, 1)))
			}
			s, err := d.Snapshots("p0001")
			must(t, err)
			newest := ""
			for _, index := range []uint64{older, newer} {
				sink, err := s.Create(1, index, 1, raft.Configuration{}, 0, nil)
				must(t, err)
				_, err = io.WriteString(sink, "the state")
				must(t, errors.Join(err, sink.Close()))
				newest = filepath.Join(path, snapshotsDir, "p0001", sink.ID()+snapshotSuffix)
			}
			at, _ := g.index.location(hit)
			must(t, d.Close())
			if test.entry {
				flipAt(t, path, at)
			}
			whole := uint64(newer)
			if test.snapshot {
				whole = older
				b, err := os.ReadFile(newest)
				must(t, err)
				b[len(b)-20] ^= 1
				must(t, os.WriteFile(newest, b, 0o600))
			}
			for range 3 {
				d = open(t, path, o)
				l, err = d.Logs()
				must(t, err)
				if test.snapshot { // the log's user detects this, not the log
					must(t, l.Quarantine(1))
				}
				if _, err := l.Open(1, "node.1"); !errors.Is(err, ErrCorrupt) {
					t.Errorf("it opens: %v", err)
				}
				wantSalvage(t, d, whole, last, map[bool]uint64{true: hit}[test.entry])
				must(t, d.Close())
			}
			d = open(t, path, o)
			left, err := d.Salvage(1)
			must(t, err)
			must(t, left.QuarantineCorruptSnapshots())
			sink, err := left.Create(1, last, 1, raft.Configuration{}, 0, nil) // a crash may interrupt it
			must(t, err)
			wantSalvage(t, d, whole, last, map[bool]uint64{true: hit}[test.entry])
			must(t, errors.Join(sink.Cancel(), left.Close(), d.Close()))
		})
	}
}

// wantSalvage checks that the newest intact snapshot has index whole, and that all entries up to
// last are present except missing (0 for none).
func wantSalvage(t *testing.T, d *Dir, whole, last, missing uint64) {
	t.Helper()
	left, err := d.Salvage(1)
	must(t, err)
	defer left.Close()
	list, err := left.List()
	if err != nil || len(list) != 1 || list[0].Index != whole {
		t.Errorf("the snapshots that are left are %v, %v; want the one of entry %d", list, err, whole)
	}
	if first, end := left.Entries(); first != 1 || end != last {
		t.Errorf("the entries %d to %d are left, want 1 to %d", first, end, last)
	}
	for i := uint64(1); i <= last; i++ {
		var got raft.Log
		err := left.GetLog(i, &got)
		gone := i == missing
		if gone != errors.Is(err, raft.ErrLogNotFound) ||
			(!gone && (err != nil || string(got.Data) != string(logEntry(i, 1).Data))) {
			t.Errorf("entry %d: %v, %v", i, got, err)
		}
	}
}

// TestZeroFilledHoleIsCorrupt loses a sector in which an entry had only zeros. The zero-filled
// entry passes its checksum but cannot be read again, so the group must still be corrupt.
func TestZeroFilledHoleIsCorrupt(t *testing.T) {
	path := ramDir(t)
	d := open(t, path, Options{})
	_, groups := newLogs(t, d, 1)
	g := groups[0]
	must(t, g.StoreLog(&raft.Log{Index: 1, Term: 1, Data: make([]byte, 4096)}))
	at, _ := g.index.location(1)
	must(t, g.StoreLog(logEntry(2, 1))) // writes an intact record
	must(t, d.Close())
	flipAt(t, path, at) // corrupts the sector of its last byte
	d = open(t, path, Options{})
	l, err := d.Logs()
	must(t, err)
	if _, err := l.Open(0, "node.1"); !errors.Is(err, ErrCorrupt) {
		t.Errorf("it opens: %v", err)
	}
}
