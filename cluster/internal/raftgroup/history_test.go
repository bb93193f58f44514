package raftgroup

import (
	"bytes"
	"encoding/binary"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"cairn/fsm"
)

// TestSnapshotDropsConflictingEntries checks that a deposed leader deletes its uncommitted entries
// when it installs a snapshot that replaces them. Otherwise it could replicate them as the next
// leader.
func TestSnapshotDropsConflictingEntries(t *testing.T) {
	for _, beyond := range []int{1, 5000} { // the conflicting entries end before or after the snapshot
		synctest.Test(t, func(t *testing.T) {
			w := newWorld()
			all := w.three(t)
			defer closeAll(t, all)
			old := all[0]
			until(t, func() bool { return all[2].group.Applied() == old.group.Applied() })
			agreed := old.group.Applied()

			w.isolate(old.node, true)
			for range beyond {
				old.group.raft.Apply(number(1_000_000), 0)
			}
			var next *member
			until(t, func() bool { next = leaderOf(all, old); return next != nil })
			const decided = 2 * DefaultTrailing
			for range decided {
				if _, _, err := next.group.Propose(number(1)); err != nil {
					t.Fatal(err)
				}
			}
			if err := next.group.raft.Snapshot().Error(); err != nil {
				t.Fatal(err)
			}
			w.isolate(old.node, false)
			until(t, func() bool { sum, _ := old.sums.total(); return sum == decided })
			for i := agreed + 1; i <= next.group.Applied(); i++ {
				var here, there raft.Log
				if old.logs.GetLog(i, &here) == nil && (next.logs.GetLog(i, &there) != nil || here.Term != there.Term) {
					t.Fatalf("entry %d of term %d is still here", i, here.Term)
				}
			}
			if _, _, err := next.group.Propose(number(1)); err != nil {
				t.Fatal(err)
			}
			until(t, func() bool { sum, _ := old.sums.total(); return sum == decided+1 })
			time.Sleep(time.Second)
		})
	}
}

// follower starts a replica with the given snapshot and the log entries first to last of a term.
// It also returns its leader's transport.
func follower(t *testing.T, w *world, first, last, term uint64, snapshot raft.SnapshotMeta) (*member, *Transport) {
	m, leader := newMember(0), fsm.Replica{Node: "n1", Incarnation: 1}
	var conf raft.Configuration
	for _, name := range []string{"n0.1", leader.String()} {
		conf.Servers = append(conf.Servers, raft.Server{ID: raft.ServerID(name), Address: raft.ServerAddress(name)})
	}
	for i := first; i <= last; i++ {
		if err := m.logs.StoreLog(&raft.Log{Index: i, Term: term, Data: number(1_000_000)}); err != nil {
			t.Fatal(err)
		}
	}
	sink, err := m.snaps.Create(raft.SnapshotVersionMax, snapshot.Index, snapshot.Term, conf, 1, &Transport{})
	if err == nil {
		err = (&frozen{snapshot.Index, (&counter{}).Freeze()}).Persist(sink)
	}
	if err != nil {
		t.Fatal(err)
	}
	w.start(t, m)
	w.nodes["n1"] = NewTransport(1, leader, &end{w, "n1"}, errUnsent, 0)
	return m, w.nodes["n1"]
}

// appends sends the entries after prev up to last, each with the value 1.
func appends(leader *Transport, prev, last, term uint64) (ok bool, err error) {
	return sends(leader, entries(leader, prev, last, term))
}

func entries(leader *Transport, prev, last, term uint64) *raft.AppendEntriesRequest {
	header := raft.RPCHeader{
		ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(leader.LocalAddr()), Addr: []byte(leader.LocalAddr()),
	}
	q := &raft.AppendEntriesRequest{
		RPCHeader: header, Term: term, PrevLogEntry: prev, PrevLogTerm: term, LeaderCommitIndex: last,
	}
	for i := prev + 1; i <= last; i++ {
		q.Entries = append(q.Entries, &raft.Log{Index: i, Term: term, Data: number(1)})
	}
	return q
}

func sends(leader *Transport, q *raft.AppendEntriesRequest) (ok bool, err error) {
	var p raft.AppendEntriesResponse
	err = leader.AppendEntries("", "n0.1", q, &p)
	return p.Success, err
}

// TestConflictEndsAtSnapshot checks that the next append is accepted when conflicting entries end
// exactly at the snapshot's index.
func TestConflictEndsAtSnapshot(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m, leader := follower(t, newWorld(), 1, 5, 2, raft.SnapshotMeta{Index: 5, Term: 3})
		defer m.group.Close()
		defer leader.Close()
		if ok, err := appends(leader, 5, 6, 3); err != nil || !ok {
			t.Errorf("got %v, %v", ok, err)
		}
	})
}

// older returns a snapshot of term 3 that ends at the given index and has the sum 10.
func older(end uint64) (*raft.InstallSnapshotRequest, []byte) {
	content := append(binary.LittleEndian.AppendUint64(nil, end), make([]byte, len(frozenCounter{}))...)
	content[8] = 10
	return &raft.InstallSnapshotRequest{
		RPCHeader: raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax}, SnapshotVersion: raft.SnapshotVersionMax,
		Term: 3, LastLogIndex: end, LastLogTerm: 3, Configuration: raft.EncodeConfiguration(raft.Configuration{}),
		ConfigurationIndex: 1, Size: int64(len(content)),
	}, content
}

// TestSentAgain resends entries that the follower has applied and compacted, and then an older
// snapshot. The follower must accept both, or the leader would keep sending snapshots, and must
// not roll back, or it would lack the compacted entries.
func TestSentAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m, leader := follower(t, newWorld(), 15, 20, 3, raft.SnapshotMeta{Index: 20, Term: 3})
		defer m.group.Close()
		defer leader.Close()
		for _, a := range []struct{ prev, last, sum uint64 }{
			{0, 3, 0}, {10, 12, 0}, {10, 20, 0}, {10, 22, 2}, {10, 11, 2}, {21, 23, 3},
		} {
			if ok, err := appends(leader, a.prev, a.last, 3); err != nil || !ok {
				t.Fatalf("entries %d to %d: got %v, %v", a.prev+1, a.last, ok, err)
			}
			synctest.Wait()
			if sum, _ := m.sums.total(); sum != a.sum {
				t.Fatalf("entries %d to %d: the sum is %d, want %d", a.prev+1, a.last, sum, a.sum)
			}
		}
		q, content := older(12)
		var p raft.InstallSnapshotResponse
		if err := leader.InstallSnapshot("", "n0.1", q, &p, bytes.NewReader(content)); err != nil || !p.Success {
			t.Fatalf("an older snapshot: got %+v, %v", p, err)
		}
		q.Term = 2
		if err := leader.InstallSnapshot("", "n0.1", q, &p, bytes.NewReader(content)); err != nil ||
			p.Success || p.Term != 3 {
			t.Fatalf("a snapshot from a deposed leader: got %+v, %v", p, err)
		}
		if ok, err := appends(leader, 12, 24, 3); err != nil || !ok {
			t.Fatalf("entries after the older snapshot: got %v, %v", ok, err)
		}
		synctest.Wait()
		if sum, _ := m.sums.total(); sum != 4 {
			t.Errorf("the sum is %d, want 4: it went back to the older snapshot", sum)
		}
	})
}

// TestSnapshotBehindAnAppend stalls an append until the leader times out and sends a snapshot that
// ends before that append does.
func TestSnapshotBehindAnAppend(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m, leader := follower(t, newWorld(), 15, 20, 3, raft.SnapshotMeta{Index: 20, Term: 3})
		defer m.group.Close()
		defer leader.Close()
		release := m.disk.hold()
		go appends(leader, 20, 40, 3)
		time.Sleep(appendTimeout + time.Second)
		time.AfterFunc(time.Second, release)
		q, content := older(30)
		var p raft.InstallSnapshotResponse
		if err := leader.InstallSnapshot("", "n0.1", q, &p, bytes.NewReader(content)); err != nil || !p.Success {
			t.Fatalf("got %+v, %v", p, err)
		}
		if ok, err := appends(leader, 30, 40, 3); err != nil || !ok {
			t.Fatalf("entries after the snapshot: got %v, %v", ok, err)
		}
		synctest.Wait()
		if sum, _ := m.sums.total(); sum != 20 {
			t.Errorf("the sum is %d, want 20; applied %d of %d", sum, m.group.Applied(), m.group.Commit())
		}
	})
}

// TestConfigurationBehindSnapshot is the same with a configuration change in the append, which
// must remain in effect.
func TestConfigurationBehindSnapshot(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m, leader := follower(t, newWorld(), 15, 20, 3, raft.SnapshotMeta{Index: 20, Term: 3})
		defer m.group.Close()
		defer leader.Close()
		conf := raft.Configuration{
			Servers: []raft.Server{
				{ID: "n0.1", Address: "n0.1"}, {ID: "n1.1", Address: "n1.1"}, {ID: "n2.1", Address: "n2.1"},
			},
		}
		append40 := entries(leader, 20, 40, 3)
		append40.Entries[14] = &raft.Log{
			Index: 35, Term: 3, Type: raft.LogConfiguration, Data: raft.EncodeConfiguration(conf),
		}
		append40.LeaderCommitIndex = 20
		release := m.disk.hold()
		go sends(leader, append40)
		time.Sleep(appendTimeout + time.Second)
		time.AfterFunc(time.Second, release)
		q, content := older(30)
		q.Configuration = raft.EncodeConfiguration(raft.Configuration{Servers: conf.Servers[:2]})
		var p raft.InstallSnapshotResponse
		if err := leader.InstallSnapshot("", "n0.1", q, &p, bytes.NewReader(content)); err != nil || !p.Success {
			t.Fatalf("got %+v, %v", p, err)
		}
		again := *append40
		again.LeaderCommitIndex = 40
		if ok, err := sends(leader, &again); err != nil || !ok {
			t.Fatalf("resent entries: got %v, %v", ok, err)
		}
		if now := m.group.raft.GetConfiguration().Configuration(); len(now.Servers) != 3 {
			t.Errorf("the configuration is %+v", now)
		}
	})
}
