package store

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"cairn/store/internal/wal"
)

// compact deletes all but the newest entries.
func compact(t testing.TB, g *GroupLog, keep uint64) {
	t.Helper()
	first, err := g.FirstIndex()
	must(t, err)
	if last, err := g.LastIndex(); err == nil && last >= first+keep {
		must(t, g.DeleteRange(first, last-keep))
	}
}

// wantLog checks that a log is first..last with logEntry's content of term 1.
func wantLog(t testing.TB, g *GroupLog, first, last uint64) {
	t.Helper()
	gotFirst, err := g.FirstIndex()
	must(t, err)
	gotLast, err := g.LastIndex()
	must(t, err)
	if gotFirst != first || gotLast != last {
		t.Fatalf("group %d is %d..%d, want %d..%d", g.group, gotFirst, gotLast, first, last)
	}
	for i := first; i <= last && i > 0; i++ {
		var got raft.Log
		if err := g.GetLog(i, &got); err != nil || !bytes.Equal(got.Data, logEntry(i, 1).Data) {
			t.Fatalf("entry %d of group %d reads %q, %v", i, g.group, got.Data, err)
		}
	}
}

// awaitCompaction waits until compaction is idle.
func awaitCompaction(t testing.TB, l *Logs) {
	t.Helper()
	eventually(t, "compaction ends", func() bool {
		l.mu.Lock()
		defer l.mu.Unlock()
		return !l.compacting
	})
}

// TestVictims checks that the emptiest old segments are chosen once utilization falls below half.
func TestVictims(t *testing.T) {
	for _, test := range []struct {
		name string
		used []int64 // live bytes per 1,000-byte segment, oldest first
		want []uint32
	}{
		{"one", []int64{10}, nil},
		{"few", []int64{10, 20, 0}, nil},
		{"one too many", []int64{30, 10, 20, 0}, []uint32{2, 3}},
		{"the newest is not one", []int64{30, 40, 50, 0}, []uint32{1, 2}},
		{"the oldest of equals", []int64{10, 10, 10, 10, 10}, []uint32{1, 2}},
		{"in use", []int64{500, 500, 500, 500, 500, 500}, nil},
		{"half in use", []int64{200, 200, 100, 200, 200, 200}, []uint32{3, 1}},
		{"nothing in use", []int64{0, 0, 0, 0}, []uint32{1, 2}},
	} {
		l := &Logs{liveBytes: usage{}}
		var segments []wal.Segment
		for i, n := range test.used {
			segments = append(segments, wal.Segment{Number: uint32(i + 1), Size: 1000})
			l.liveBytes[uint32(i+1)] = n
		}
		if got := l.chooseVictims(segments, SpaceOK); !slices.Equal(got, test.want) {
			t.Errorf("%s: %v, want %v", test.name, got, test.want)
		}
	}
}

// TestMoved checks that relocated entries read the same before and after a restart, and that
// deleted ones do not reappear.
func TestMoved(t *testing.T) {
	path := ramDir(t)
	o := Options{Segment: tinySegment}
	d := open(t, path, o)
	l, err := d.Logs()
	must(t, err)
	quiet, err := l.Create(1, "node.1")
	must(t, err)
	dropped, err := l.Create(2, "node.1")
	must(t, err)
	busy, err := l.Create(3, "node.1")
	must(t, err)
	turn := func(from, to uint64) {
		for i := from; i < to; i += 5 {
			must(t, busy.StoreLogs(logEntries(i, i+4, 1)))
			compact(t, busy, 10)
			awaitCompaction(t, l)
		}
	}
	var written []location
	for i := uint64(1); i <= 30; i++ { // one entry per segment, plus an overwritten one
		for _, g := range []*GroupLog{quiet, dropped} {
			must(t, g.StoreLogs(logEntries(i, i+1, 2)))
			must(t, g.StoreLog(logEntry(i, 1)))
		}
		written = append(written, quiet.index.locations[i-1])
		turn(25*i, 25*i+25)
	}
	must(t, quiet.SetUint64([]byte("CurrentTerm"), 7))
	turn(775, 1500)
	must(t, l.Drop(2))
	must(t, quiet.DeleteRange(1, 5))
	must(t, quiet.DeleteRange(26, 30))
	turn(1500, 2000)
	moved := 0
	for i := uint64(6); i <= 25; i++ {
		if at, _ := quiet.index.location(i); at != written[i-1] {
			moved++
		}
	}
	if segments := l.wal.Segments(); moved < 15 || len(segments) > 7 {
		t.Fatalf("%d entries were moved, segments %v", moved, segments)
	}
	for range 3 {
		wantLog(t, quiet, 6, 25)
		quiet.index.recent.keep(1, 0) // bypass the cache
		wantLog(t, quiet, 6, 25)
		if term, err := quiet.GetUint64([]byte("CurrentTerm")); err != nil || term != 7 {
			t.Fatalf("the term became %d, %v", term, err)
		}
		must(t, d.Close())
		d = open(t, path, o)
		l, err = d.Logs()
		must(t, err)
		quiet, err = l.Open(1, "node.1")
		must(t, err)
		if len(l.Groups()) != 2 {
			t.Fatalf("groups %v", l.Groups())
		}
	}
}

// model pairs a group's log with its expected content: entries from logEntry with the listed
// terms.
type model struct {
	log   *GroupLog
	first uint64
	terms []uint64 // of the entries from first on
	term  uint64   // the latest term, also stored as CurrentTerm
}

func (w *model) last() uint64 { return w.first + uint64(len(w.terms)) - 1 }

// act performs a random Raft operation on the log.
func (w *model) act(rng *rand.Rand, keep int) error {
	if len(w.terms) == 0 {
		w.first = max(w.first, 1)
	}
	switch n := rng.IntN(20); {
	case n < 14 || len(w.terms) < 5: // append
		var logs []*raft.Log
		for range 1 + rng.IntN(6) {
			logs = append(logs, logEntry(w.last()+1, w.term))
			w.terms = append(w.terms, w.term)
		}
		return w.log.StoreLogs(logs)
	case n < 17: // compact
		if cut := len(w.terms) - keep; cut > 0 {
			err := w.log.DeleteRange(w.first, w.first+uint64(cut)-1)
			w.first, w.terms = w.first+uint64(cut), w.terms[cut:]
			return err
		}
		return nil
	case n < 19: // a new leader overwrites
		cut := 1 + rng.IntN(4)
		w.terms = w.terms[:len(w.terms)-cut]
		w.term++
		w.terms = append(w.terms, w.term)
		return w.log.StoreLog(logEntry(w.last(), w.term))
	default:
		w.term++
		return w.log.SetUint64([]byte("CurrentTerm"), w.term)
	}
}

// read reads an uncached entry from the middle of the log.
func (w *model) read(rng *rand.Rand) error {
	if len(w.terms) == 0 {
		return nil
	}
	at := rng.IntN(len(w.terms))
	var got raft.Log
	index, term := w.first+uint64(at), w.terms[at]
	if err := w.log.GetLog(index, &got); err != nil {
		return err
	}
	if got.Term != term || !bytes.Equal(got.Data, logEntry(index, term).Data) {
		return fmt.Errorf("entry %d reads %q of term %d, want term %d", index, got.Data, got.Term, term)
	}
	return nil
}

// check compares the whole log.
func (w *model) check(t testing.TB) {
	t.Helper()
	first, err := w.log.FirstIndex()
	must(t, err)
	last, err := w.log.LastIndex()
	must(t, err)
	if len(w.terms) > 0 && (first != w.first || last != w.last()) {
		t.Fatalf("group %d is %d..%d, want %d..%d", w.log.group, first, last, w.first, w.last())
	}
	for i, term := range w.terms {
		var got raft.Log
		index := w.first + uint64(i)
		err := w.log.GetLog(index, &got)
		if err != nil || got.Term != term || !bytes.Equal(got.Data, logEntry(index, term).Data) {
			t.Fatalf("entry %d of group %d reads %q of term %d, %v, want term %d",
				index, w.log.group, got.Data, got.Term, err, term)
		}
	}
}

// TestCompactionModel appends, truncates, creates and drops groups concurrently while segments
// roll and compact. Every log must match its model, also after a restart.
func TestCompactionModel(t *testing.T) {
	seed := uint64(time.Now().UnixNano())
	t.Logf("seed %d", seed)
	path := ramDir(t)
	o := Options{Segment: tinySegment}
	const groups, rounds, acts = 6, 4, 400
	var twins []*model
	for round := range rounds {
		d := open(t, path, o)
		l, err := d.Logs()
		must(t, err)
		for i := range uint32(groups) {
			if round == 0 {
				g, err := l.Create(i, "node.1")
				must(t, err)
				twins = append(twins, &model{log: g, first: 1, term: 1})
				continue
			}
			twins[i].log, err = l.Open(i, "node.1")
			must(t, err)
			twins[i].check(t)
		}
		var wg sync.WaitGroup
		for i, w := range twins {
			wg.Go(func() {
				rng := rand.New(rand.NewPCG(seed, uint64(round*groups+i)))
				n := acts / (1 + 10*(i%2)) // every second one is quiet
				for range n {
					if err := w.act(rng, 10+10*i); err != nil {
						t.Error(err)
						return
					}
					if err := w.read(rng); err != nil {
						t.Error(err)
						return
					}
				}
			})
		}
		wg.Go(func() {
			for i := range uint32(20) {
				err := createAndDrop(l, groups+i%3)
				if err == nil && round%2 == 1 {
					err = l.Purge()
				}
				if err != nil {
					t.Error(err)
					return
				}
			}
		})
		wg.Wait()
		for _, w := range twins {
			w.check(t)
		}
		t.Logf("segments %v", l.wal.Segments())
		must(t, d.Close())
	}
}

// createAndDrop creates a group, appends to it and drops it.
func createAndDrop(l *Logs, group uint32) error {
	g, err := l.Create(group, "node.1")
	if err != nil {
		return err
	}
	for i := uint64(1); i < 30; i += 3 {
		if err := g.StoreLogs(logEntries(i, i+2, 1)); err != nil {
			return err
		}
	}
	return l.Drop(group)
}
