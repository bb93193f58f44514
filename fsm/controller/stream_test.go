package controller

import (
	"bytes"
	"io"
	"sync"
	"testing"

	"cairn/fsm"
)

// stream generates n entries against a private machine and calls each with the entry's index and
// bytes.
func stream(t testing.TB, seed uint64, n int, each func(i int, entry []byte)) {
	t.Helper()
	guide, r := New(), &random{now: 1}
	r.src.Seed(seed, 0)
	for i := range n {
		c := Command(randomBootstrap(r.now))
		if i > 0 {
			c = r.command(guide.State())
		}
		entry := Encode(c)
		if _, err := guide.Apply(entry); err != nil {
			t.Fatal(err)
		}
		each(i, entry)
	}
}

func snapshotOf(t testing.TB, s *State) []byte {
	t.Helper()
	var b bytes.Buffer
	n, err := s.WriteTo(&b)
	if err != nil || n != int64(b.Len()) {
		t.Fatalf("WriteTo says %d bytes of %d: %v", n, b.Len(), err)
	}
	return b.Bytes()
}

// TestStateNeverChanges reads States from other goroutines during Apply and again at the end, and
// checks that they are unchanged. The race detector reports any write to shared data.
func TestStateNeverChanges(t *testing.T) {
	type taken struct {
		state *State
		bytes []byte
	}
	const entries, every = 6000, 20
	m := New()
	work := make(chan *State, entries/every)
	var mu sync.Mutex
	var all []taken
	var readers sync.WaitGroup
	for range 2 {
		readers.Go(func() {
			for s := range work {
				got := taken{s, snapshotOf(t, s)}
				readAll(s)
				mu.Lock()
				all = append(all, got)
				mu.Unlock()
			}
		})
	}
	stream(t, 11, entries, func(i int, entry []byte) {
		if _, err := m.Apply(entry); err != nil {
			t.Error(err)
		}
		if i%every == 0 {
			was := m.State().Hash()
			clear(entry)
			if m.State().Hash() != was {
				t.Errorf("entry %d is retained", i)
			}
			work <- m.State()
		}
	})
	close(work)
	readers.Wait()
	for _, v := range all {
		if !bytes.Equal(snapshotOf(t, v.state), v.bytes) {
			t.Fatalf("%v changed after it was taken", v.state)
		}
		if err := v.state.check(); err != nil {
			t.Fatalf("%v: %v", v.state, err)
		}
	}
}

// readAll calls every accessor of s.
func readAll(s *State) {
	s.WriteTo(io.Discard)
	for _, p := range s.Partitions() {
		s.Partition(p.ID)
		s.PartitionOf(p.Range.First)
	}
	for _, h := range s.Hunts() {
		s.FileOf(&h)
		s.HuntByIncarnation(h.Incarnation)
		s.Hunt(h.ID)
	}
	for _, k := range s.Tokens() {
		s.TokenByHash(k.Hash)
	}
	for _, m := range s.Members() {
		s.Member(m.ID)
	}
	s.Deleted()
	s.Snapshots()
	s.Partition(fsm.PartitionID(9))
}
