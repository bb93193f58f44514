package controller

import (
	"bytes"
	"testing"

	"cairn/fsm/controller/internal/record"
	"cairn/fsm/controller/table"
	"cairn/fsm/wire"
)

// FuzzDecode checks that a decoded entry re-encodes to the same bytes, and that applying it
// neither panics nor violates an invariant.
func FuzzDecode(f *testing.F) {
	for _, c := range goldenCommands() {
		f.Add(Encode(c))
	}
	stream(f, 3, 200, func(_ int, entry []byte) { f.Add(entry) })
	f.Fuzz(func(t *testing.T, entry []byte) {
		c, err := Decode(entry)
		if err != nil {
			return
		}
		if again := Encode(c); !bytes.Equal(again, entry) {
			t.Fatalf("%T has two encodings:\n%x\n%x", c, entry, again)
		}
		for _, m := range []*Machine{New(), bootstrapped(t)} {
			if _, err := m.Apply(entry); err != nil {
				continue // a feature level beyond this build's
			}
			if err := m.State().check(); err != nil {
				t.Fatalf("after %T %+v: %v", c, c, err)
			}
		}
	})
}

// FuzzRestore checks that a restored state is valid and re-encodes to the same bytes.
func FuzzRestore(f *testing.F) {
	f.Add(snapshotOf(f, New().State()))
	f.Add(snapshotOf(f, bootstrapped(f).State()))
	f.Add(snapshotOf(f, goldenState(f)))
	f.Fuzz(func(t *testing.T, b []byte) {
		m, err := Restore(bytes.NewReader(b))
		if err != nil {
			return
		}
		if again := snapshotOf(t, m.State()); !bytes.Equal(again, b) {
			t.Fatalf("one state has two snapshots:\n%x\n%x", b, again)
		}
		m.Apply(Encode(randomBootstrap(5)))
		m.Apply(Encode(&table.SetTargets{
			Changes: []table.TargetChange{
				{Partition: 0, Epoch: 1, Target: []table.DesiredReplica{{Node: "n0", Voter: true}}, Preferred: "n0"},
			},
		}))
		if err := m.State().check(); err != nil {
			t.Fatal(err)
		}
	})
}

func FuzzResult(f *testing.F) {
	for _, r := range goldenResults() {
		f.Add(wire.Marshal(r))
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		var r Result
		if wire.Unmarshal(b, &r) != nil {
			return
		}
		if err := record.Unmarshal(wire.Marshal(r), new(Result)); err != nil {
			t.Fatal(err)
		}
	})
}
