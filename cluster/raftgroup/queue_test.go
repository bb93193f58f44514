package raftgroup

import (
	"context"
	"errors"
	"io"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"cairn/fsm"
	fsmgame "cairn/fsm/game"
	"cairn/fsm/partition"
)

// game is a partition's machine behind a group.
type game struct {
	mu          sync.Mutex
	m           *partition.Machine
	entries     int
	checkpoints map[uint64]int // by index
}

func (g *game) Apply(index uint64, entry []byte) (any, error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.entries++
	results, err := g.m.Apply(entry)
	for _, r := range results {
		if r.Checkpoint {
			g.checkpoints[index]++
		}
	}
	return results, err
}

func (g *game) Freeze() io.WriterTo       { return g.m.Freeze() }
func (g *game) Restore(r io.Reader) error { return errors.New("not in this test") }
func (g *game) count() int                { g.mu.Lock(); defer g.mu.Unlock(); return g.entries }

// queued is a group of three whose leader has a queue.
type queued struct {
	w   *world
	all []*member
	g   *game
	q   *Queue
	ev  struct {
		sync.Mutex
		sizes   []int
		waited  time.Duration // of the newest entry
		refused []string
	}
}

func newQueued(t *testing.T, p *Pacer) *queued {
	t.Helper()
	s := &queued{w: newWorld(), g: &game{m: partition.New(fsmgame.NewHunt), checkpoints: map[uint64]int{}}}
	lead := newMember(0)
	conf := Config{
		ID: 1, Name: "p", Replica: fsm.Replica{Node: lead.node, Incarnation: 1}, Machine: s.g,
		Logs: lead.logs, Stable: lead.logs, Snapshots: lead.snaps, Link: &end{s.w, lead.node}, Unsent: errUnsent,
		Logger: discard, Fatal: func(err error) { t.Errorf("fatal: %v", err) },
	}
	var err error
	if lead.group, err = Open(conf); err != nil {
		t.Fatal(err)
	}
	s.w.nodes[lead.node] = lead.group.trans
	s.all = []*member{lead}
	if err := lead.group.Bootstrap(); err != nil {
		t.Fatal(err)
	}
	until(t, lead.group.Leads)
	s.q = NewQueue(lead.group, p, QueueEvents{
		Committed: func(n int, waited time.Duration) {
			s.ev.Lock()
			defer s.ev.Unlock()
			s.ev.sizes, s.ev.waited = append(s.ev.sizes, n), waited
		},
		Refused: func(r string) { s.ev.Lock(); defer s.ev.Unlock(); s.ev.refused = append(s.ev.refused, r) },
	})
	if _, err := s.q.Do(t.Context(), partition.Init(0, fsm.SplitSlots(1)[0], 0)); err != nil {
		t.Fatal(err)
	}
	return s
}

func (s *queued) close(t *testing.T) {
	s.q.Close()
	closeAll(t, s.all)
}

// joined adds two followers that hold a counter, which is enough to acknowledge.
func (s *queued) joined(t *testing.T) {
	t.Helper()
	for i := range 2 {
		m := newMember(i + 1)
		conf := Config{
			ID: 1, Name: "p", Replica: fsm.Replica{Node: m.node, Incarnation: 1}, Machine: &game{m: partition.New(fsmgame.NewHunt)},
			Logs: m.logs, Stable: m.logs, Snapshots: m.snaps, Link: &end{s.w, m.node}, Unsent: errUnsent,
			Logger: discard, Fatal: func(err error) { t.Errorf("fatal: %v", err) },
		}
		var err error
		if m.group, err = Open(conf); err != nil {
			t.Fatal(err)
		}
		s.w.mu.Lock()
		s.w.nodes[m.node] = m.group.trans
		s.w.mu.Unlock()
		s.all = append(s.all, m)
		if err := s.all[0].group.AddVoter(m.group.Replica(), 0); err != nil {
			t.Fatal(err)
		}
	}
}

func submit(key string) *partition.Command {
	return fsmgame.Encode(&fsmgame.Submit{
		Envelope: partition.Envelope{Hunt: "h", Incarnation: 1, Version: 1, Team: "t", Key: key},
		Clue:     "c", Answer: "x",
	})
}

// TestQueueBatches: what queues while an entry is being committed becomes one
// entry, in order, and everybody gets the answer to their own.
func TestQueueBatches(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newQueued(t, NewPacer())
		defer s.close(t)
		s.joined(t)
		before := s.g.count()
		var all sync.WaitGroup
		for range 1000 {
			all.Go(func() {
				res, err := s.q.Do(t.Context(), submit("k"))
				if err != nil || res.Err == nil || res.Err.Kind != fsm.Stale {
					t.Errorf("an answer is lost or somebody else's: %+v, %v", res, err)
				}
			})
		}
		all.Wait()
		if entries := s.g.count() - before; entries > 20 {
			t.Errorf("1,000 commands at once became %d entries", entries)
		}
	})
}

// TestQueuedAlone: who finds the queue empty has not queued, however long the followers take.
func TestQueuedAlone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newQueued(t, NewPacer())
		defer s.close(t)
		s.joined(t)
		s.w.isolate("n0", true)
		time.AfterFunc(500*time.Millisecond, func() { s.w.isolate("n0", false) })
		began := time.Now()
		if _, err := s.q.Do(t.Context(), submit("k")); err != nil {
			t.Fatal(err)
		}
		s.ev.Lock()
		defer s.ev.Unlock()
		if took := time.Since(began); took < 500*time.Millisecond || s.ev.waited != 0 {
			t.Errorf("of %v it queued %v", took, s.ev.waited)
		}
	})
}

// TestReadsShareABarrier: reads alone cost one empty entry together, change
// nothing, and a leader that was cut off answers none of them.
func TestReadsShareABarrier(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newQueued(t, NewPacer())
		defer s.close(t)
		s.joined(t)
		last := s.all[0].group.Last()
		var all sync.WaitGroup
		for range 500 {
			all.Go(func() {
				if err := s.q.Read(t.Context()); err != nil {
					t.Error(err)
				}
			})
		}
		all.Wait()
		if n := s.all[0].group.Last() - last; n == 0 || n > 20 {
			t.Errorf("500 reads at once took %d entries", n)
		}
		s.w.isolate("n0", true)
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
		defer cancel()
		if err := s.q.Read(ctx); err == nil {
			t.Error("a leader that is cut off answered a default read")
		}
		s.w.isolate("n0", false)
		time.Sleep(10 * time.Second)
	})
}

// TestQueueIsBounded fills the queue of a leader that cannot commit: what does
// not fit is refused at once, what waited past its deadline was never proposed.
func TestQueueIsBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		got, refused := fill(t)
		if got[fsm.OutcomeUnknown] > partition.MaxBatch || got[fsm.Overloaded]+got[fsm.OutcomeUnknown] != moreThanWait {
			t.Errorf("outcomes: %v", got)
		}
		if refused["queue_full"] < partition.MaxBatch || refused["deadline"] < MaxQueued/2 || refused["queue_full"]+refused["deadline"] != got[fsm.Overloaded] {
			t.Errorf("refused or dropped: %v", refused)
		}
	})
}

// moreThanWait is what fill asks: one entry's worth is under way, a queue's worth waits,
// and as much as an entry more comes.
const moreThanWait = MaxQueued + 2*partition.MaxBatch

// fill asks a leader that cannot commit, for a second, and returns how many got each answer
// and how many the queue refused or dropped, by reason.
func fill(t *testing.T) (got map[fsm.Kind]int, refused map[string]int) {
	s := newQueued(t, NewPacer())
	defer s.close(t)
	s.joined(t)
	s.w.isolate("n0", true)
	ctx, cancel := context.WithTimeout(t.Context(), time.Second)
	defer cancel()
	kinds := make(chan fsm.Kind, moreThanWait)
	var all sync.WaitGroup
	for range moreThanWait {
		all.Go(func() {
			_, err := s.q.Do(ctx, submit("k"))
			kinds <- fsm.KindOf(err)
		})
	}
	all.Wait()
	close(kinds)
	got = map[fsm.Kind]int{}
	for k := range kinds {
		got[k]++
	}
	time.Sleep(20 * time.Second)
	s.ev.Lock()
	defer s.ev.Unlock()
	refused = map[string]int{}
	for _, reason := range s.ev.refused {
		refused[reason]++
	}
	return got, refused
}

// TestTooLargeCommand: one command that no entry can hold is refused, and those
// behind it go on.
func TestTooLargeCommand(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newQueued(t, NewPacer())
		defer s.close(t)
		big := submit("k")
		big.Body = []byte(strings.Repeat("x", partition.MaxEntry))
		if _, err := s.q.Do(t.Context(), big); fsm.KindOf(err) != fsm.TooLarge {
			t.Errorf("got %v, want too_large", err)
		}
		if _, err := s.q.Do(t.Context(), submit("k")); err != nil {
			t.Error(err)
		}
	})
}

// TestDoAt: the index is of the entry that held the command, for each of those who
// shared it.
func TestDoAt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newQueued(t, NewPacer())
		defer s.close(t)
		var all sync.WaitGroup
		for range 5 {
			all.Go(func() {
				index, res, err := s.q.DoAt(t.Context(), partition.Checkpoint())
				if err != nil || !res.Checkpoint || index == 0 || index > s.all[0].group.Applied() {
					t.Errorf("entry %d of %d: %+v, %v", index, s.all[0].group.Applied(), res, err)
				}
				s.g.mu.Lock()
				defer s.g.mu.Unlock()
				if s.g.checkpoints[index] == 0 {
					t.Errorf("entry %d holds no checkpoint: %v do", index, s.g.checkpoints)
				}
				s.g.checkpoints[index]--
			})
		}
		all.Wait()
	})
}

// TestQueueLeft: what its sender gave up for other reasons than its deadline is not done, and was not refused.
func TestQueueLeft(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newQueued(t, NewPacer())
		defer s.close(t)
		s.joined(t)
		s.w.isolate("n0", true)
		var all sync.WaitGroup
		all.Go(func() { _, _ = s.q.Do(t.Context(), submit("first")) }) // is on its way
		synctest.Wait()
		ctx, leave := context.WithCancel(t.Context())
		all.Go(func() {
			if _, err := s.q.Do(ctx, submit("second")); fsm.KindOf(err) != fsm.Overloaded {
				t.Error(err)
			}
		})
		synctest.Wait()
		leave()
		s.w.isolate("n0", false)
		all.Wait()
		if _, err := s.q.Do(t.Context(), submit("third")); err != nil || len(s.ev.refused) > 0 {
			t.Errorf("%v, refused: %v", err, s.ev.refused)
		}
	})
}
