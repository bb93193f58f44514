package game

import (
	"bytes"
	"reflect"
	"testing"

	"cairn/fsm"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
	"cairn/fsm/wire"
)

// The fuzzers check that no decoder panics, and that whatever the compact codec accepts is encoded
// to the same bytes again.

func FuzzDecode(f *testing.F) {
	var b batch
	f.Add(b.Bytes())
	for _, c := range goldenCommands(goldenRules().Encode()) {
		b.Add(c.Now, c.Command)
		f.Add(b.Bytes())
	}
	seed := bytes.Clone(b.Bytes())
	b.Reset()
	for _, c := range []*partition.Command{
		partition.Split(1, goldenMachine(f).Info().Range, fsm.Slots/2), partition.FinishSplit(1),
	} {
		b.Add(epoch, c)
		f.Add(bytes.Clone(b.Bytes()))
	}
	f.Fuzz(func(t *testing.T, entry []byte) {
		cmds, err := partition.Decode(entry)
		if err != nil {
			return
		}
		var again partition.Batch
		for _, c := range cmds {
			if !again.Add(c.Now, &c.Command) {
				t.Fatal("the decoded commands do not fit in an entry")
			}
			cmd, err := Decode(&c.Command)
			if err == nil && c.Command.Kind == kindSubmit && !bytes.Equal(Encode(cmd).Body, c.Command.Body) {
				t.Fatalf("body %x is encoded again as %x", c.Command.Body, Encode(cmd).Body)
			}
		}
		if len(cmds) > 0 && !bytes.Equal(again.Bytes(), entry) { // only commands carry the level
			t.Fatalf("%x is encoded again as %x", entry, again.Bytes())
		}
		m := newMachine()
		if _, err := m.Apply(seed); err != nil {
			t.Fatal(err)
		}
		if _, err := m.Apply(entry); err == nil {
			if err := m.Check(); err != nil {
				t.Fatal(err)
			}
		}
	})
}

// FuzzDecodeRules compares the uncompressed bytes, because deflate is not canonical.
func FuzzDecodeRules(f *testing.F) {
	f.Add(goldenRules().Encode())
	f.Add(tenClues().Encode())
	f.Add((&rules.Hunt{}).Encode())
	f.Fuzz(func(t *testing.T, b []byte) {
		compiled, err := rules.Decode(b)
		if err != nil {
			return
		}
		again, err := rules.Decode(compiled.Encode())
		if err != nil {
			t.Fatal(err)
		}
		if !bytes.Equal(marshal(compiled), marshal(again)) {
			t.Fatal("the rules change when they are encoded again")
		}
	})
}

// FuzzReadRules is FuzzDecodeRules without the compression, which hides the bytes
// from the fuzzer.
func FuzzReadRules(f *testing.F) {
	f.Add(marshal(goldenRules()))
	f.Fuzz(func(t *testing.T, b []byte) {
		compiled, err := DecodeResult[rules.Hunt](b)
		if err != nil {
			return
		}
		if compiled.Validate() != nil {
			return
		}
		m := populated(t, 1, 0)
		applyOne(t, m, partition.InstallHunt("h", 1, 2, fsm.Layout{}, compiled.Encode()))
		h := m.hunt("h", 1)
		team, _ := h.Teams.Get(benchTeam(0))
		for i := range h.Rules.Clues {
			h.completeSolve(team, solved{clue: h.Numbers[i]}, epoch, epoch)
		}
		_, _ = m.Team("h", 1, team.ID)
	})
}

// FuzzReadAnswers covers every type of result and query response.
func FuzzReadAnswers(f *testing.F) {
	samples := goldenValues(f, goldenMachine(f))
	for i, v := range samples {
		f.Add(uint8(i), marshal(v))
	}
	f.Fuzz(func(t *testing.T, which uint8, b []byte) {
		v := reflect.New(reflect.TypeOf(samples[int(which)%len(samples)]).Elem()).Interface()
		_, _ = DecodeResult[view.Submission](b)
		if wire.Unmarshal(b, v) == nil {
			wire.Marshal(v)
		}
	})
}

func FuzzRestore(f *testing.F) {
	f.Add(snapshot(f, newMachine().Freeze()))
	f.Add(snapshot(f, goldenMachine(f).Freeze()))
	for _, m := range []*machine{goldenMachine(f), populated(f, 4, 4)} {
		applyOne(f, m, partition.Split(1, m.Info().Range, fsm.Slots/2))
		f.Add(snapshot(f, m.Freeze()))
	}
	f.Fuzz(func(t *testing.T, image []byte) {
		m, err := restore(bytes.NewReader(image))
		if err != nil {
			return
		}
		if again := snapshot(t, m.Freeze()); !bytes.Equal(again, image) {
			t.Fatalf("%x is encoded again as %x", image, again)
		}
		m.Board("h", 300, "", nil, 10)
		m.Stats("h", 300)
		_, _ = m.Team("h", 300, "red")
		_, _ = m.Submissions("h", 300, "red", 0, 10)
		if out, splitting := m.Outgoing(); splitting {
			applyOne(t, m, partition.FinishSplit(out.Split))
		}
		applyOne(t, m, partition.Split(2, m.Info().Range, m.Info().Range.Last/2))
		if again, err := restore(bytes.NewReader(snapshot(t, m.Freeze()))); err != nil || again.Hash() != m.Hash() {
			t.Fatalf("after a split, the snapshot restores to a different state (%v)", err)
		}
	})
}
