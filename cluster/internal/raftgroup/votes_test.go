package raftgroup

import (
	"context"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"cairn/fsm"
	"cairn/fsm/wire"
	"cairn/store"
	"cairn/store/storetest/crashfs"
)

// cutVotes is a stable store that simulates a power loss right after the first write to a key with
// the armed prefix. That splits the two writes of a vote or a bootstrap.
type cutVotes struct {
	raft.StableStore
	cut   func()
	armed *string
}

func (c cutVotes) SetUint64(key []byte, v uint64) error {
	defer c.wrote(key)
	return c.StableStore.SetUint64(key, v)
}

func (c cutVotes) Set(key, v []byte) error {
	defer c.wrote(key)
	return c.StableStore.Set(key, v)
}

func (c cutVotes) wrote(key []byte) {
	if *c.armed != "" && strings.HasPrefix(string(key), *c.armed) {
		*c.armed = ""
		c.cut()
	}
}

// voter is a replica on a crashable disk, driven by handwritten messages.
type voter struct {
	t     *testing.T
	path  string
	disk  *crashfs.FS
	armed string
	sums  counter
	*Group
}

var voterSelf = fsm.Replica{Node: "n0", Incarnation: 1}

func (v *voter) must(err error) {
	v.t.Helper()
	if err != nil {
		v.t.Fatal(err)
	}
}

// start opens the replica, after the begin functions have written to its store, and returns a
// function that stops it.
func (v *voter) start(begin ...func(*store.GroupLog, *store.Snapshots)) (stop func()) {
	d, err := store.Open(v.path, store.Options{FS: v.disk, Segment: 1 << 20})
	v.must(err)
	l, err := d.Logs()
	v.must(err)
	log, err := l.Open(1, voterSelf.String())
	if err != nil {
		log, err = l.Create(1, voterSelf.String())
	}
	v.must(err)
	snaps, err := d.Snapshots("p0000")
	v.must(err)
	for _, write := range begin {
		write(log, snaps)
	}
	v.Group, err = Open(Config{
		ID: 1, Name: "g", Replica: voterSelf, Machine: &v.sums, Logs: log, Stable: cutVotes{log, v.disk.Cut, &v.armed},
		Snapshots: snaps,
		Link:      &end{newWorld(), voterSelf.Node}, Unsent: errUnsent, Logger: discard,
		Fatal: func(err error) { v.t.Error(err) },
	})
	v.must(err)
	return func() { v.must(v.Close()); v.must(d.Close()) }
}

// restart stops the replica after a power loss and reopens it from what is durable.
func (v *voter) restart(stop func()) func() {
	v.t.Helper()
	stop()
	_, err := v.disk.Restore(false, nil)
	v.must(err)
	return v.start()
}

func (v *voter) send(by fsm.Replica, kind Kind, write func(*wire.Writer)) []byte {
	v.t.Helper()
	var w wire.Writer
	envelope{to: voterSelf.String(), from: by.String()}.append(&w)
	write(&w)
	resp, err := v.Serve(context.Background(), by.Node, kind, w.B)
	v.must(err)
	return resp
}

// votes requests a vote and reports whether it was granted.
func (v *voter) votes(by fsm.Replica, q raft.RequestVoteRequest) bool {
	v.t.Helper()
	r := wire.NewReader(v.send(by, KindVote, func(w *wire.Writer) { appendVote(w, &q) }))
	readEnvelope(r)
	r.Uvarint()
	return r.Bool()
}

// TestCrashDuringVote checks that a crash between the writes of a vote does not give the vote to a
// candidate that lacks acknowledged entries.
func TestCrashDuringVote(t *testing.T) {
	v := &voter{t: t, path: t.TempDir(), disk: crashfs.New(t.TempDir())}
	old, leader := fsm.Replica{Node: "n2", Incarnation: 1}, fsm.Replica{Node: "n1", Incarnation: 1}
	var conf raft.Configuration
	for _, r := range []fsm.Replica{voterSelf, leader, old} {
		conf.Servers = append(conf.Servers, raft.Server{
			ID: raft.ServerID(r.String()), Address: raft.ServerAddress(r.String()),
		})
	}

	stop := v.start()
	if !v.votes(old, raft.RequestVoteRequest{Term: 1}) { // n2 leads term 1 with this vote
		t.Fatal("no vote in term 1")
	}
	// n1 leads term 2 and commits an entry with n0, while n2 is down.
	v.send(leader, KindAppend, func(w *wire.Writer) {
		appendAppend(w, &raft.AppendEntriesRequest{Term: 2, LeaderCommitIndex: 2, Entries: []*raft.Log{
			{Index: 1, Term: 1, Type: raft.LogConfiguration, Data: raft.EncodeConfiguration(conf)},
			{Index: 2, Term: 2, Type: raft.LogCommand, Data: number(7)},
		}})
	})
	// n1 campaigns in term 3, and n0 loses power while voting.
	v.armed = "LastVote"
	v.votes(leader, raft.RequestVoteRequest{Term: 3, LastLogIndex: 2, LastLogTerm: 2, LeadershipTransfer: true})

	defer v.restart(stop)()
	if last := v.Last(); last != 2 {
		t.Fatalf("its log ends at %d", last)
	}
	if v.votes(old, raft.RequestVoteRequest{Term: 3, LastLogIndex: 1, LastLogTerm: 1, LeadershipTransfer: true}) {
		t.Error("it voted for a candidate without entry 2, which it acknowledged: with that vote the entry is lost")
	}
}

// TestTailBehindSnapshot checks that uncommitted entries after an installed snapshot are replaced
// by the next leader's, and are never applied.
func TestTailBehindSnapshot(t *testing.T) {
	v := &voter{t: t, path: t.TempDir(), disk: crashfs.New(t.TempDir())}
	leader := fsm.Replica{Node: "n1", Incarnation: 1}
	var conf raft.Configuration
	for _, r := range []fsm.Replica{voterSelf, leader, {Node: "n2", Incarnation: 1}} {
		conf.Servers = append(conf.Servers, raft.Server{
			ID: raft.ServerID(r.String()), Address: raft.ServerAddress(r.String()),
		})
	}
	const end = 37 // last index of the snapshot
	defer v.start(func(log *store.GroupLog, snaps *store.Snapshots) {
		sink, err := snaps.Create(raft.SnapshotVersionMax, end, 3, conf, 1, nil)
		v.must(err)
		v.must((&frozen{end, (&counter{sum: 100, n: 1}).Freeze()}).Persist(sink)) // closes sink
		for i := range uint64(9) {
			v.must(log.StoreLog(&raft.Log{Index: end + 1 + i, Term: 3, Type: raft.LogCommand, Data: number(1000)}))
		}
	})()
	// The new leader shares the first entry. It sends its four committed entries one at a time.
	terms, numbers := []uint64{3, 3, 4, 4, 4}, []uint64{1000, 1, 1, 1}
	for i, n := range numbers {
		at := end + uint64(i)
		resp := wire.NewReader(v.send(leader, KindAppend, func(w *wire.Writer) {
			appendAppend(w, &raft.AppendEntriesRequest{
				Term: 4, PrevLogEntry: at, PrevLogTerm: terms[i], LeaderCommitIndex: end + 4,
				Entries: []*raft.Log{{Index: at + 1, Term: terms[i+1], Type: raft.LogCommand, Data: number(n)}},
			})
		}))
		var p raft.AppendEntriesResponse
		readAppendResponse(resp, readEnvelope(resp), &p)
		if !p.Success {
			t.Fatalf("entry %d was rejected, which would cause an endless series of snapshots", at+1)
		}
	}
	if last := v.Last(); last != end+4 {
		t.Errorf("the log ends at %d, want %d", last, end+4)
	}
	for deadline := time.Now().Add(10 * time.Second); v.Applied() < end+4 && time.Now().Before(deadline); {
		runtime.Gosched()
	}
	if sum, _ := v.sums.total(); sum != 1103 {
		t.Errorf("the sum is %d, want 1103: entries were applied that no leader committed", sum)
	}
}

// TestCrashDuringBootstrap checks that a bootstrap interrupted by a power loss can be repeated.
func TestCrashDuringBootstrap(t *testing.T) {
	v := &voter{t: t, path: t.TempDir(), disk: crashfs.New(t.TempDir())}
	stop := v.start()
	v.armed = "CurrentTerm"
	v.must(v.Bootstrap())

	defer v.restart(stop)()
	if last := v.Last(); last != 0 {
		t.Fatalf("precondition failed: the log ends at %d, so the bootstrap was not interrupted", last)
	}
	v.must(v.Bootstrap())
	for begun := time.Now(); !v.Leads(); time.Sleep(time.Millisecond) {
		if time.Since(begun) > 30*time.Second {
			t.Fatal("the replica did not become leader")
		}
	}
}
