package raftgroup

import (
	"errors"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"cairn/fsm"
)

// slowLog is a log whose writes can be blocked.
type slowLog struct {
	*raft.InmemCommitTrackingStore
	mu   sync.Mutex
	held chan struct{} // nil unless blocked
}

func (s *slowLog) hold() (release func()) {
	held := make(chan struct{})
	s.mu.Lock()
	defer s.mu.Unlock()
	s.held = held
	return func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.held = nil
		close(held)
	}
}

func (s *slowLog) StoreLog(l *raft.Log) error { return s.StoreLogs([]*raft.Log{l}) }

func (s *slowLog) StoreLogs(logs []*raft.Log) error {
	s.mu.Lock()
	held := s.held
	s.mu.Unlock()
	if held != nil {
		<-held
	}
	return s.InmemCommitTrackingStore.StoreLogs(logs)
}

// TestReplicatesDuringLocalWrite checks that followers receive an entry while the leader is still
// writing it, and that it is not committed before that write completes.
func TestReplicatesDuringLocalWrite(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		all := newWorld().three(t)
		defer closeAll(t, all)
		time.Sleep(5 * time.Second)
		lead := all[0]
		before := lead.group.Commit()
		release := lead.disk.hold()
		done := make(chan error, 1)
		go func() {
			_, _, err := lead.group.Propose(number(7))
			done <- err
		}()
		time.Sleep(time.Second) // far longer than replication takes
		for _, m := range all[1:] {
			if last, _ := m.logs.LastIndex(); last != before+1 {
				t.Errorf("%s has entries up to %d while the leader writes %d", m.node, last, before+1)
			}
		}
		if last, _ := lead.logs.LastIndex(); last != before {
			t.Fatalf("precondition failed: the leader has already written %d", last)
		}
		if got := lead.group.Commit(); got != before || len(done) > 0 {
			t.Errorf("entries up to %d are committed, and %d is not on the leader's disk", got, before+1)
		}
		release()
		if err := <-done; err != nil {
			t.Error(err)
		}
	})
}

// TestSingleVoterWritesFirst checks that a single voter commits nothing before it is durable.
func TestSingleVoterWritesFirst(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, m := newWorld(), newMember(0)
		w.start(t, m)
		defer closeAll(t, []*member{m})
		if err := m.group.Bootstrap(); err != nil {
			t.Fatal(err)
		}
		until(t, m.group.Leads)
		time.Sleep(time.Second)
		release := m.disk.hold()
		done := make(chan error, 1)
		go func() {
			_, _, err := m.group.Propose(number(7))
			done <- err
		}()
		time.Sleep(time.Second)
		if len(done) > 0 {
			t.Error("an entry was committed before it was durable")
		}
		release()
		if err := <-done; err != nil {
			t.Error(err)
		}
	})
}

// TestAcknowledgesWhenDurable checks that a follower acknowledges entries only once they are
// durable, including those that it stored as the previous leader.
func TestAcknowledgesWhenDurable(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		local, leader := fsm.Replica{Node: "n0", Incarnation: 1}, fsm.Replica{Node: "n1", Incarnation: 1}
		tr := NewTransport(1, local, nil, errUnsent, 0)
		defer tr.Close()
		durable := make(chan struct{})
		tr.waitDurable = func(index uint64) error {
			if index != 5 {
				t.Errorf("waits for entry %d, want 5", index)
			}
			<-durable
			return nil
		}
		go func() { // Raft acknowledges entries that it already has without writing them
			rpc := <-tr.rpcs
			rpc.Respond(&raft.AppendEntriesResponse{Success: true}, nil)
		}()
		other := NewTransport(1, leader, &end{
			&world{nodes: map[fsm.NodeID]*Transport{"n0": tr, "n1": nil}}, "n1",
		}, errUnsent, 0)
		defer other.Close()
		done := make(chan error, 1)
		go func() {
			q := &raft.AppendEntriesRequest{Term: 2, PrevLogEntry: 4, Entries: []*raft.Log{{Index: 5, Term: 1}}}
			done <- other.AppendEntries("", tr.LocalAddr(), q, new(raft.AppendEntriesResponse))
		}()
		synctest.Wait()
		if len(done) > 0 {
			t.Error("the entry was acknowledged before it was durable")
		}
		close(durable)
		<-done
	})
}

// TestAsyncLog checks that pending entries are readable and that every operation other than an
// asynchronous append waits for them.
func TestAsyncLog(t *testing.T) {
	entries := func(from, to uint64) (logs []*raft.Log) {
		for i := from; i <= to; i++ {
			logs = append(logs, &raft.Log{Index: i, Term: 1})
		}
		return logs
	}
	for name, then := range map[string]func(a *asyncLog) error{
		"delete": func(a *asyncLog) error { return a.DeleteRange(3, 4) },
		"configuration change": func(a *asyncLog) error {
			return a.StoreLog(&raft.Log{Index: 5, Term: 1, Type: raft.LogConfiguration})
		},
		"after a snapshot": func(a *asyncLog) error { return a.StoreLogs(entries(101, 101)) },
		"as a follower": func(a *asyncLog) error {
			a.allowed = func() bool { return false }
			return a.StoreLogs(entries(5, 5))
		},
	} {
		synctest.Test(t, func(t *testing.T) {
			disk := &slowLog{InmemCommitTrackingStore: raft.NewInmemCommitTrackingStore()}
			a := newAsyncLog(disk, func() bool { return true }, func(err error) { t.Error(err) })
			release := disk.hold()
			for _, logs := range [][]*raft.Log{entries(1, 2), entries(3, 4)} {
				if err := a.StoreLogs(logs); err != nil {
					t.Fatal(err)
				}
			}
			var l raft.Log
			last, _ := a.LastIndex()
			if err := a.GetLog(3, &l); err != nil || l.Index != 3 || last != 4 ||
				!errors.Is(a.GetLog(5, &l), raft.ErrLogNotFound) {
				t.Errorf("%s: entry 3 is %+v (%v), the last one %d", name, l, err, last)
			}
			done := make(chan error, 1)
			go func() { done <- then(a) }()
			synctest.Wait()
			if len(done) > 0 {
				t.Errorf("%s did not wait for what is being written", name)
			}
			if last := a.waitDurable(0); last != nil {
				t.Errorf("%s: %v before anything failed", name, last)
			}
			release()
			if err := <-done; err != nil {
				t.Errorf("%s: %v", name, err)
			}
			if err := disk.GetLog(2, &l); err != nil {
				t.Errorf("%s: entry 2 was not written: %v", name, err)
			}
		})
	}
}

// brokenLog fails every write.
type brokenLog struct{ raft.LogStore }

func (brokenLog) StoreLogs([]*raft.Log) error { return errors.New("disk full") }

// TestAsyncLogFails checks that a failed write is reported once and fails all later writes.
func TestAsyncLogFails(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var reported []string
		a := newAsyncLog(brokenLog{raft.NewInmemStore()}, func() bool { return true }, func(err error) {
			reported = append(reported, err.Error())
		})
		if err := a.StoreLog(&raft.Log{Index: 1}); err != nil {
			t.Errorf("the asynchronous write returned %v", err)
		}
		synctest.Wait()
		if a.waitDurable(allEntries) == nil || a.StoreLog(&raft.Log{Index: 2}) == nil {
			t.Error("the log accepts writes after a failure")
		}
		if !slices.Equal(reported, []string{"disk full"}) {
			t.Errorf("reported errors: %q", reported)
		}
	})
}
