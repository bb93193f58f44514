package raftgroup

import (
	"bytes"
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	"pgregory.net/rapid"

	"cairn/fsm"
	"cairn/fsm/controller/table"
	"cairn/fsm/wire"
	"cairn/store"
)

func TestAppendRoundTrip(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		q := &raft.AppendEntriesRequest{
			Term: rapid.Uint64().Draw(t, "term"), PrevLogEntry: rapid.Uint64().Draw(t, "prev"),
			PrevLogTerm: rapid.Uint64().Draw(t, "prevterm"), LeaderCommitIndex: rapid.Uint64().Draw(t, "commit"),
		}
		for range rapid.IntRange(0, maxEntries).Draw(t, "n") {
			q.Entries = append(q.Entries, &raft.Log{
				Index: rapid.Uint64().Draw(t, "index"), Term: rapid.Uint64().Draw(t, "t"),
				Type: raft.LogType(rapid.Uint8().Draw(t, "type")), Data: rapid.SliceOf(rapid.Byte()).Draw(t, "data"),
				AppendedAt: time.Unix(0, rapid.Int64Range(1, 1<<62).Draw(t, "at")),
			})
		}
		var w wire.Writer
		envelope{"a.1", "b.2", 7}.append(&w)
		appendAppend(&w, q)
		r := wire.NewReader(w.B)
		e := readEnvelope(r)
		got := readAppend(r, e)
		if err := r.Done(); err != nil {
			t.Fatal(err)
		}
		if e != (envelope{"a.1", "b.2", 7}) || string(got.ID) != "b.2" || len(got.Entries) != len(q.Entries) {
			t.Fatalf("%+v %+v", e, got)
		}
		for i, l := range q.Entries {
			g := got.Entries[i]
			if g.Index != l.Index || g.Term != l.Term || g.Type != l.Type || !bytes.Equal(g.Data, l.Data) ||
				!g.AppendedAt.Equal(l.AppendedAt) {
				t.Fatalf("entry %d: %+v, want %+v", i, g, l)
			}
		}
	})
}

// TestLargestConfiguration checks that a snapshot can carry the largest configuration: the
// controller group with the maximum number of members and the long incarnations of a recovery.
func TestLargestConfiguration(t *testing.T) {
	var conf raft.Configuration
	for i := range table.MaxMembers {
		name := fsm.Replica{
			Node: fsm.NodeID(fmt.Sprintf("01HZZZZZZZZZZZZZZZZZZZ%04d", i)), Incarnation: 1<<44 + uint64(i),
		}.String()
		conf.Servers = append(conf.Servers, raft.Server{
			ID: raft.ServerID(name), Address: raft.ServerAddress(name), Suffrage: raft.Nonvoter,
		})
	}
	q := &raft.InstallSnapshotRequest{
		Term: 1, LastLogIndex: 2, LastLogTerm: 1, Configuration: raft.EncodeConfiguration(conf),
		ConfigurationIndex: 1, Size: 3,
	}
	var w wire.Writer
	envelope{"a.1", "b.2", 7}.append(&w)
	appendSnapshotRequest(&w, q)
	var sent bytes.Buffer
	if err := writeHeader(&sent, w.B); err != nil {
		t.Fatal(err)
	}
	head, err := readHeader(&sent)
	if err != nil {
		t.Fatal(err)
	}
	r := wire.NewReader(head)
	got := readSnapshotRequest(r, readEnvelope(r))
	if err := r.Done(); err != nil || !bytes.Equal(got.Configuration, q.Configuration) {
		t.Errorf("a configuration of %d bytes: %v", len(q.Configuration), err)
	}
	dir, err := store.Open(t.TempDir(), store.Options{NoSync: true})
	if err != nil {
		t.Fatal(err)
	}
	defer dir.Close()
	snaps, err := dir.Snapshots("controller")
	if err != nil {
		t.Fatal(err)
	}
	sink, err := snaps.Create(raft.SnapshotVersionMax, 2, 1, conf, 1, nil)
	if err != nil {
		t.Fatal(err)
	}
	if err := sink.Close(); err != nil {
		t.Fatal(err)
	}
	if list, err := snaps.List(); err != nil || len(list) != 1 ||
		len(list[0].Configuration.Servers) != len(conf.Servers) {
		t.Errorf("%v, %v", list, err)
	}
}

// FuzzServe checks that no message from a peer causes a panic.
func FuzzServe(f *testing.F) {
	var w wire.Writer
	envelope{"a.1", "b.2", 7}.append(&w)
	appendAppend(&w, &raft.AppendEntriesRequest{Term: 3, Entries: []*raft.Log{{Index: 1, Data: []byte("x")}}})
	f.Add(uint8(KindAppend), w.B)
	f.Add(uint8(KindVote), []byte{})
	f.Fuzz(func(t *testing.T, kind uint8, body []byte) {
		tr := NewTransport(1, mustReplica("a.1"), nil, errUnsent, 0)
		tr.Close() // so that valid messages do not block
		ctx, cancel := context.WithCancel(context.Background())
		cancel()
		tr.Serve(ctx, "b", Kind(kind), body)
	})
}

func mustReplica(s string) fsm.Replica {
	r, err := fsm.ParseReplica(s)
	if err != nil {
		panic(err)
	}
	return r
}
