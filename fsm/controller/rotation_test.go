package controller

import (
	"bytes"
	"fmt"
	"testing"

	"cairn/fsm"
	"cairn/fsm/controller/catalog"
	"cairn/fsm/controller/table"
)

func TestRotation(t *testing.T) {
	node := func(id fsm.NodeID, key byte) table.Member {
		return table.Member{ID: id, Name: string(id), Address: string(id), PublicKey: [32]byte{key}}
	}
	next := func(number uint64, ca string, nodes ...fsm.NodeID) table.Generation {
		g := table.Generation{Number: number, Created: 1, CA: []byte(ca)}
		for _, n := range nodes {
			g.Envelopes = append(g.Envelopes, table.Envelope{Node: n, Sealed: []byte("key")})
		}
		return g
	}
	join := func(id string) catalog.Token { return catalog.Token{ID: id, Role: "join", Hash: [32]byte{id[1]}} }
	first, second := next(1, "ca"), next(2, "ca2", "a", "b")
	switching := table.Keys{Phase: table.Switching, Latest: second, Previous: &first}
	m := New()
	for i, tt := range []struct {
		command Command
		want    string // an error's kind, or the generation, phase and number of tokens afterwards
	}{
		{
			&Bootstrap{
				Cluster: "c", Now: 1, Member: node("a", 1), Partitions: 1,
				Settings: table.Settings{NodeTimeout: 1, ReassignAfter: 1}, CA: first.CA,
				Tokens: []catalog.Token{join("j1")},
			}, "1 complete 1",
		},
		{&AddMember{1, node("b", 2), "j1"}, "1 complete 1"},
		{&AddMember{1, node("b", 9), ""}, "1 complete 1"}, // must not change the key
		{&AddMember{1, node("c", 3), "j1"}, "1 complete 1"},
		{&table.SetAdminState{Now: 1, Node: "c", AdminState: table.Leaving}, "1 complete 1"},
		{&table.BeginRotation{Next: next(2, "ca2", "a", "b", "c")}, fmt.Sprint(fsm.Conflict)},
		{&table.RemoveMember{Now: 1, Node: "c"}, "1 complete 1"},
		{&table.BeginRotation{Next: next(2, "ca2", "a", "b", "c")}, fmt.Sprint(fsm.PreconditionFailed)},
		{&table.BeginRotation{Next: next(2, "ca2", "a", "c")}, fmt.Sprint(fsm.PreconditionFailed)},
		{&table.BeginRotation{Next: next(2, "ca2", "a")}, fmt.Sprint(fsm.PreconditionFailed)},
		{&table.BeginRotation{Next: next(3, "ca2", "a", "b")}, fmt.Sprint(fsm.PreconditionFailed)},
		{&table.BeginRotation{Next: second}, "2 distributing 0"},
		{&table.BeginRotation{Next: next(2, "other", "a", "b")}, fmt.Sprint(fsm.Conflict)},
		{&catalog.CreateToken{Now: 1, Token: join("j2")}, fmt.Sprint(fsm.Conflict)},
		{&table.SetKeys{Keys: table.Keys{Phase: table.Switching, Latest: second}}, fmt.Sprint(fsm.Invalid)},
		{&table.SetKeys{Keys: switching}, "2 switching 0"},
		{&table.SetKeys{Keys: switching.Advance()}, "2 complete 0"},
		{&catalog.CreateToken{Now: 1, Token: join("j2")}, "2 complete 1"},
		{&table.SetKeys{Keys: switching}, "2 complete 1"}, // delayed retries
		{&table.BeginRotation{Next: second}, "2 complete 1"},
		{
			&table.SetKeys{Keys: table.Keys{Phase: table.Complete, Latest: next(5, "ca5")}}, "5 complete 0",
		}, // after an unsafe recovery
	} {
		entry := Encode(tt.command)
		res, err := m.Apply(entry)
		if err != nil {
			t.Fatal(err)
		}
		clear(entry) // Apply must not retain it
		k := m.State().Keys()
		got := fmt.Sprint(k.Latest.Number, " ", k.Phase, " ", len(m.State().Tokens()))
		if res.Err != nil {
			got = fmt.Sprint(res.Err.Kind)
		}
		if got != tt.want {
			t.Fatalf("step %d, %T: got %s, want %s (%v)", i, tt.command, got, tt.want, res.Err)
		}
		restored, err := Restore(bytes.NewReader(snapshotOf(t, m.State())))
		if err != nil || restored.State().Hash() != m.State().Hash() || k.Latest.CA[0] != 'c' {
			t.Fatalf("step %d: the state is not restored, or aliases the entry: %v", i, err)
		}
	}
	if b, _ := m.State().Member("b"); b.PublicKey[0] != 2 {
		t.Error("an announcement changed a member's public key")
	}
}

func TestLargestKeysFitInAnEntry(t *testing.T) {
	g := table.Generation{
		Number: 1 << 60, Created: 1 << 60, CA: make([]byte, table.MaxSecret), Secrets: make([]byte, table.MaxSecret),
	}
	for i := range table.MaxMembers {
		// the length of a ULID
		g.Envelopes = append(g.Envelopes, table.Envelope{
			Node: fsm.NodeID(fmt.Sprintf("%026d", i)), Sealed: make([]byte, table.MaxEnvelope),
		})
	}
	if size := len(Encode(&table.SetKeys{
		Keys: table.Keys{Phase: table.Switching, Latest: g, Previous: &g},
	})); size > MaxEntry {
		t.Errorf("the entry has %d bytes", size)
	}
}
