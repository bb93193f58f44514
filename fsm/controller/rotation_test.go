package controller

import (
	"bytes"
	"fmt"
	"testing"

	"cairn/fsm"
)

func TestRotation(t *testing.T) {
	node := func(id fsm.NodeID, key byte) Member {
		return Member{ID: id, Name: string(id), Address: string(id), PublicKey: [32]byte{key}}
	}
	next := func(number uint64, ca string, nodes ...fsm.NodeID) Generation {
		g := Generation{Number: number, Created: 1, CA: []byte(ca)}
		for _, n := range nodes {
			g.Envelopes = append(g.Envelopes, Envelope{n, []byte("key")})
		}
		return g
	}
	join := func(id string) Token { return Token{ID: id, Role: "join", Hash: [32]byte{id[1]}} }
	first, second := next(1, "ca"), next(2, "ca2", "a", "b")
	switching := Keys{Switching, second, &first}
	m := New()
	for i, tt := range []struct {
		command Command
		want    string // an error's kind, or the generation, phase and number of tokens afterwards
	}{
		{
			&Bootstrap{
				Cluster: "c", Now: 1, Member: node("a", 1), Partitions: 1, Settings: Settings{1, 1}, CA: first.CA,
				Tokens: []Token{join("j1")},
			}, "1 complete 1",
		},
		{&AddMember{1, node("b", 2), "j1"}, "1 complete 1"},
		{&AddMember{1, node("b", 9), ""}, "1 complete 1"}, // must not change the key
		{&AddMember{1, node("c", 3), "j1"}, "1 complete 1"},
		{&SetAdminState{1, "c", Leaving}, "1 complete 1"},
		{&BeginRotation{next(2, "ca2", "a", "b", "c")}, fmt.Sprint(fsm.Conflict)},
		{&RemoveMember{1, "c"}, "1 complete 1"},
		{&BeginRotation{next(2, "ca2", "a", "b", "c")}, fmt.Sprint(fsm.PreconditionFailed)},
		{&BeginRotation{next(2, "ca2", "a", "c")}, fmt.Sprint(fsm.PreconditionFailed)},
		{&BeginRotation{next(2, "ca2", "a")}, fmt.Sprint(fsm.PreconditionFailed)},
		{&BeginRotation{next(3, "ca2", "a", "b")}, fmt.Sprint(fsm.PreconditionFailed)},
		{&BeginRotation{second}, "2 distributing 0"},
		{&BeginRotation{next(2, "other", "a", "b")}, fmt.Sprint(fsm.Conflict)},
		{&CreateToken{1, join("j2"), false}, fmt.Sprint(fsm.Conflict)},
		{&SetKeys{Keys{Switching, second, nil}}, fmt.Sprint(fsm.Invalid)},
		{&SetKeys{switching}, "2 switching 0"},
		{&SetKeys{switching.Advance()}, "2 complete 0"},
		{&CreateToken{1, join("j2"), false}, "2 complete 1"},
		{&SetKeys{switching}, "2 complete 1"}, // delayed retries
		{&BeginRotation{second}, "2 complete 1"},
		{&SetKeys{Keys{Complete, next(5, "ca5"), nil}}, "5 complete 0"}, // after an unsafe recovery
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
	g := Generation{Number: 1 << 60, Created: 1 << 60, CA: make([]byte, MaxSecret), Secrets: make([]byte, MaxSecret)}
	for i := range MaxMembers {
		// the length of a ULID
		g.Envelopes = append(g.Envelopes, Envelope{fsm.NodeID(fmt.Sprintf("%026d", i)), make([]byte, MaxEnvelope)})
	}
	if size := len(Encode(&SetKeys{Keys{Switching, g, &g}})); size > MaxEntry {
		t.Errorf("the entry has %d bytes", size)
	}
}
