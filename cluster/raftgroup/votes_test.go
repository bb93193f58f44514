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
	"cairn/store/crashfs"
)

// cutVotes is a stable store on a machine whose power goes, once armed with the beginning of a
// key, right after the first write to such a one: raft makes two of a vote, and of a bootstrap.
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

// voter is a replica on a disk that can be cut, and what its peers say to it.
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

// start opens the replica, after begin has written to its store, and returns what ends it.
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
		ID: 1, Name: "g", Replica: voterSelf, Machine: &v.sums, Logs: log, Stable: cutVotes{log, v.disk.Cut, &v.armed}, Snapshots: snaps,
		Link: &end{newWorld(), voterSelf.Node}, Unsent: errUnsent, Logger: discard, Fatal: func(err error) { v.t.Error(err) },
	})
	v.must(err)
	return func() { v.must(v.Close()); v.must(d.Close()) }
}

// restart ends the replica, whose power went before, and opens what that left on the disk.
func (v *voter) restart(stop func()) func() {
	v.t.Helper()
	stop()
	_, err := v.disk.Restore(false, nil)
	v.must(err)
	return v.start()
}

func (v *voter) ask(by fsm.Replica, kind Kind, write func(*wire.Writer)) []byte {
	v.t.Helper()
	var w wire.Writer
	envelope{to: voterSelf.String(), from: by.String()}.append(&w)
	write(&w)
	answer, err := v.Serve(context.Background(), by.Node, kind, w.B)
	v.must(err)
	return answer
}

// votes asks for a vote.
func (v *voter) votes(by fsm.Replica, q raft.RequestVoteRequest) bool {
	v.t.Helper()
	r := wire.NewReader(v.ask(by, KindVote, func(w *wire.Writer) { appendVote(w, &q) }))
	readEnvelope(r)
	r.Uvarint()
	return r.Bool()
}

// TestVoteCutInHalf: a voter whose power went while it voted must not give that vote to a
// candidate that lacks what it has acknowledged.
func TestVoteCutInHalf(t *testing.T) {
	v := &voter{t: t, path: t.TempDir(), disk: crashfs.New(t.TempDir())}
	old, leader := fsm.Replica{Node: "n2", Incarnation: 1}, fsm.Replica{Node: "n1", Incarnation: 1}
	var conf raft.Configuration
	for _, r := range []fsm.Replica{voterSelf, leader, old} {
		conf.Servers = append(conf.Servers, raft.Server{ID: raft.ServerID(r.String()), Address: raft.ServerAddress(r.String())})
	}

	stop := v.start()
	if !v.votes(old, raft.RequestVoteRequest{Term: 1}) { // n2 led once, with this one's vote
		t.Fatal("no vote in term 1")
	}
	// n1 leads term 2. An answer is committed by n0 and n1; n2 was away.
	v.ask(leader, KindAppend, func(w *wire.Writer) {
		appendAppend(w, &raft.AppendEntriesRequest{Term: 2, LeaderCommitIndex: 2, Entries: []*raft.Log{
			{Index: 1, Term: 1, Type: raft.LogConfiguration, Data: raft.EncodeConfiguration(conf)},
			{Index: 2, Term: 2, Type: raft.LogCommand, Data: number(7)},
		}})
	})
	// n1 stands again, in term 3, and the power of n0 goes while it votes.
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

// TestTailBehindSnapshot: a replica was filled by a snapshot and got entries behind it that
// another leader never had. That leader's take their place, and nothing else is applied.
func TestTailBehindSnapshot(t *testing.T) {
	v := &voter{t: t, path: t.TempDir(), disk: crashfs.New(t.TempDir())}
	leader := fsm.Replica{Node: "n1", Incarnation: 1}
	var conf raft.Configuration
	for _, r := range []fsm.Replica{voterSelf, leader, {Node: "n2", Incarnation: 1}} {
		conf.Servers = append(conf.Servers, raft.Server{ID: raft.ServerID(r.String()), Address: raft.ServerAddress(r.String())})
	}
	const end = 37 // of the snapshot
	defer v.start(func(log *store.GroupLog, snaps *store.Snapshots) {
		sink, err := snaps.Create(raft.SnapshotVersionMax, end, 3, conf, 1, nil)
		v.must(err)
		v.must((&frozen{end, (&counter{sum: 100, n: 1}).Freeze()}).Persist(sink)) // and closes it
		for i := range uint64(9) {
			v.must(log.StoreLog(&raft.Log{Index: end + 1 + i, Term: 3, Type: raft.LogCommand, Data: number(1000)}))
		}
	})()
	// Its first entry is the new leader's too. They come one by one, though all four are committed.
	terms, numbers := []uint64{3, 3, 4, 4, 4}, []uint64{1000, 1, 1, 1}
	for i, n := range numbers {
		at := end + uint64(i)
		answer := wire.NewReader(v.ask(leader, KindAppend, func(w *wire.Writer) {
			appendAppend(w, &raft.AppendEntriesRequest{
				Term: 4, PrevLogEntry: at, PrevLogTerm: terms[i], LeaderCommitIndex: end + 4,
				Entries: []*raft.Log{{Index: at + 1, Term: terms[i+1], Type: raft.LogCommand, Data: number(n)}},
			})
		}))
		var p raft.AppendEntriesResponse
		if readAppendResponse(answer, readEnvelope(answer), &p); !p.Success {
			t.Fatalf("entry %d is refused: a snapshot would be sent for it, again and again", at+1)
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

// TestBootstrapCutInHalf: a founder whose power went while it bootstrapped a group does it when it
// is back.
func TestBootstrapCutInHalf(t *testing.T) {
	v := &voter{t: t, path: t.TempDir(), disk: crashfs.New(t.TempDir())}
	stop := v.start()
	v.armed = "CurrentTerm"
	v.must(v.Bootstrap())

	defer v.restart(stop)()
	if last := v.Last(); last != 0 {
		t.Fatalf("its log ends at %d: the power did not go in between", last)
	}
	v.must(v.Bootstrap())
	for begun := time.Now(); !v.Leads(); time.Sleep(time.Millisecond) {
		if time.Since(begun) > 30*time.Second {
			t.Fatal("it leads nothing")
		}
	}
}
