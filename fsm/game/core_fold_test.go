package game

import (
	"bytes"
	"reflect"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"cairn/fsm"
	"cairn/fsm/feature"
	"cairn/fsm/game/internal/state"
	"cairn/fsm/game/joincode"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
	"cairn/fsm/wire"
)

// forger commits the body of each command as a record and does not fold it,
// like a faulty release whose snapshot a correct one has to reject.
type forger struct{ partition.Hunt }

func (forger) Execute(_ fsm.Time, c *partition.Command, tx *partition.Tx) (partition.Result, error) {
	return partition.Result{Err: tx.Append(c.Body, 0)}, nil
}

func (forger) Fold(fsm.Time, fsm.TeamID, *partition.Journal) error { return nil }

func (forger) Verify(partition.Hunt) error { return nil }

func TestFoldRejectsContradictions(t *testing.T) {
	base := snapshot(t, populated(t, 1, 4).Freeze()) // three wrong answers and a right one
	wrong := func(change func(*record, *submitted)) record {
		e := &submitted{number: 5, clue: 9, solves: 1, attempts: 1}
		rec := record{at: epoch, score: 10, events: []event{e}}
		change(&rec, e)
		return rec
	}
	only := func(score int64, e event) record { return record{at: epoch, score: score, events: []event{e}} }
	for _, tc := range []struct {
		want string // in the error; empty if the record is valid
		rec  record
	}{
		{"", wrong(func(*record, *submitted) {})},
		{"event's time", wrong(func(r *record, _ *submitted) { r.at-- })},
		{"event's time", wrong(func(r *record, _ *submitted) { r.at++ })},
		{"malformed", wrong(func(r *record, _ *submitted) { r.events = nil })},
		{"add up to 5, 1", wrong(func(_ *record, e *submitted) { e.number++ })},
		{"add up to 5, 1", wrong(func(_ *record, e *submitted) { e.attempts++ })},
		{"unknown clue", wrong(func(_ *record, e *submitted) { e.clue++ })},
		{"unknown verdict", wrong(func(_ *record, e *submitted) { e.verdict = view.Verdict(view.Verdicts) })},
		{"already solved", only(10, &solved{clue: 0})},
		{"unranked solve has points", only(15, &solved{clue: 1, award: 5})},
		{"unknown clue", only(10, &solved{clue: 1, unlocked: []uint32{10}})},
		{"matches no solve", only(10, &unsolved{clue: 1})},
		{"already taken", record{at: epoch, score: 10, events: []event{&hintTaken{hint: "h"}, &hintTaken{hint: "h"}}}},
		{"unknown clue", only(10, &hintTaken{clue: 10})},
		{"not consecutive", only(10, &adjusted{id: 2, Change: state.Change{Kind: view.AdjustCooldownReset}})},
		{"invalid adjustment", only(10, &adjusted{id: 1, Change: state.Change{Kind: view.AdjustUnlock}})},
		{"matches no adjustment", only(10, &undone{id: 1})},
		{"must register", only(10, &registered{})},
		{"unknown team kind", only(10, &patched{kind: new(view.TeamKinds)})},
		{"do not increase", only(10, &tokenRotated{generation: 1})},
	} {
		m, err := partition.Restore(func(current []byte) (partition.Hunt, error) {
			h, err := NewHunt(current)
			return forger{h}, err
		}, bytes.NewReader(base))
		if err != nil {
			t.Fatal(err)
		}
		var b batch
		b.Add(epoch, &partition.Command{
			Kind: kindOf(&Submit{}).number, Envelope: to(benchTeam(0), "new"), Body: marshal(&tc.rec),
		})
		apply(t, &machine{Machine: m}, &b)
		_, err = restore(bytes.NewReader(snapshot(t, m.Freeze())))
		if (err == nil) != (tc.want == "") || (err != nil && !strings.Contains(err.Error(), tc.want)) {
			t.Errorf("got %v, want %q", err, tc.want)
		}
	}
	duplicate := marshal(&state.History{Dict: []fsm.ClueID{"a", "a"}})
	if _, err := NewHunt(marshal(storedState{Durable: duplicate})); err == nil {
		t.Error("a dictionary with a duplicate was accepted")
	}
}

// TestApplyDoesNotRetainEntry checks that the log may reuse an entry's memory.
func TestApplyDoesNotRetainEntry(t *testing.T) {
	m, entry := newMachine(), goldenBatch(goldenRules().Encode()).Bytes()
	if _, err := m.Apply(entry); err != nil {
		t.Fatal(err)
	}
	clear(entry)
	if err := m.Check(); err != nil || m.Hash() != goldenMachine(t).Hash() {
		t.Errorf("the state changed with the entry: %v", err)
	}
}

// TestLaterRelease checks that input which a later release may accept stops the
// replica, whereas input which no release accepts is only rejected.
func TestLaterRelease(t *testing.T) {
	unknown := &partition.Command{
		Kind: 255, Envelope: to(benchTeam(0), "x"),
	}
	addedField := Encode(benchSubmit(0, 1))
	addedField.Body = append(addedField.Body, 100, 1)
	taggedField := Encode(&Start{Envelope: to(benchTeam(0), "x")})
	taggedField.Body = wire.Marshal(map[int]int{100: 1})
	operator := tenClues()
	operator.Clues[0].Unlock.Op = 100
	for _, c := range []*partition.Command{
		unknown, addedField, taggedField, partition.InstallHunt("h", 1, 2, fsm.Layout{}, operator.Encode()),
	} {
		var b batch
		b.Add(epoch, c)
		if results, err := populated(t, 1, 1).Apply(b.Bytes()); err == nil {
			t.Errorf("kind %d: %+v", c.Kind, results)
		}
	}
	if _, err := Decode(unknown); err == nil {
		t.Error("an unknown kind was decoded")
	}
	malformed := Encode(benchSubmit(0, 1))
	malformed.Body = malformed.Body[:3]
	if r := applyOne(t, populated(t, 1, 1), malformed); r.Err == nil || r.Err.Kind != fsm.Internal {
		t.Errorf("malformed body: %+v", r)
	}
}

// TestNoCommandStops checks that no values in a command's fields can stop a
// replica or break an invariant.
func TestNoCommandStops(t *testing.T) {
	base := snapshot(t, populated(t, 3, 2).Freeze())
	rapid.Check(t, func(t *rapid.T) {
		m, err := restore(bytes.NewReader(base))
		if err != nil {
			t.Fatal(err)
		}
		for _, c := range rapid.SliceOfN(rapid.OneOf(arbitraryCommands()...), 1, 20).Draw(t, "commands") {
			var b batch
			if !b.Add(fsm.Time(rapid.Int64().Draw(t, "now")), c) {
				t.Skip("too long")
			}
			if _, err := m.run(b.Bytes()); err != nil {
				t.Fatalf("%+v: %v", c, err)
			}
		}
		if err := m.Check(); err != nil {
			t.Fatal(err)
		}
	})
}

// arbitraryCommands has a generator for each command. It is a function, because commands register in init.
func arbitraryCommands() (all []*rapid.Generator[Command]) {
	for _, kind := range allKinds(commands[:]) {
		if _, isMove := kind.new().(Move); isMove {
			all = append(all, arbitraryMove(kind))
		}
	}
	return append(all, arbitraryOthers...)
}

// arbitraryMove is like arbitrary, and aims at the clue and the hint that exist.
func arbitraryMove(kind *commandKind) *rapid.Generator[Command] {
	return rapid.Custom(func(t *rapid.T) Command {
		move := kind.new().(Move)
		for _, field := range reflect.ValueOf(move).Elem().Fields() {
			drawField(t, field)
		}
		if !rapid.Bool().Draw(t, "aimed") {
			return move
		}

		aimAtTeam(t, move.Header())
		in := move.Inputs()
		if in.Clue != nil {
			*in.Clue = "clue-1"
		}
		if in.Hint != nil {
			*in.Hint = "h"
		}
		return move
	})
}

// drawField sets a field of a move to any value. rapid.Make would need the type at compile time.
func drawField(t *rapid.T, field reflect.Value) {
	switch v := field.Addr().Interface().(type) {
	case *partition.Envelope:
		*v = rapid.Make[partition.Envelope]().Draw(t, "envelope")
	case *Contact:
		*v = rapid.Make[Contact]().Draw(t, "contact")
	case *Resent:
		drawField(t, reflect.ValueOf(&v.ProvenAt).Elem())
	case *Offline: // it is not encoded
	case *bool:
		*v = rapid.Bool().Draw(t, "flag")
	default:
		if field.Kind() == reflect.String {
			field.SetString(rapid.String().Draw(t, "text"))
		} else {
			field.Set(reflect.ValueOf(rapid.Int64().Draw(t, "number")).Convert(field.Type()))
		}
	}
}

func aimAtTeam(t *rapid.T, e *partition.Envelope) {
	*e = to(benchTeam(rapid.IntRange(0, 2).Draw(t, "team")), e.Key)
	e.Version = 1
}

var arbitraryOthers = []*rapid.Generator[Command]{
	arbitrary(func(c *CreateTeam) {
		c.Team = c.Team + "x"
		c.VisitDay = 0
		c.JoinCode = ""
	}),
	arbitrary(func(*PatchTeam) {}),
	arbitrary(func(*ImportVisits) {}),
	arbitrary(func(c *RestoreTeam) {
		c.IfVersion = 1
		c.Part.Offset %= 4
	}),
	arbitrary(func(*SetPageState) {}),
	arbitrary(func(c *RotateToken) { c.JoinCode = "" }),
	arbitrary(func(*ConfirmPack) {}),
	arbitrary(func(*RecordJoin) {}),
	arbitrary(func(c *ReplaceJoinCode) { c.JoinCode = c.JoinCode[:min(len(c.JoinCode), joincode.MaxSealed)] }),
	arbitrary(func(c *Submit) { c.Clue = "clue-1" }),
	arbitrary(func(c *Adjust) {
		c.Clue = "clue-1"
		c.Kind = c.Kind % (view.AdjustUnsolve + 1)
	}),
	arbitrary(func(*Tick) {}),
	arbitrary(func(c *RecordLate) {
		c.Kind %= lateKinds
		c.Form %= view.Forms
	}),
	arbitrary(func(c *DecideLate) { c.IDs = append(c.IDs, 2, 3) }),
	arbitrary(func(c *AcceptClaims) { c.Guesses = []uint32{2, 3} }),
	arbitrary(func(c *RecordPrize) { c.Prize = "mug" }),
	arbitrary(func(c *ClaimPrize) { c.Team = mugLedger.Team }),
	arbitrary(func(c *AwardPrize) { c.Team = mugLedger.Team }),
	arbitrary(func(c *ForgetAddresses) { c.Team = mugLedger.Team }),
	arbitrary(func(c *AckWinners) { c.Team = mugLedger.Team }),
	arbitrary(func(c *MarkWinner) { c.Team = mugLedger.Team }),
	arbitrary(func(c *FencePrize) { c.Team = mugLedger.Team }),
	arbitrary(func(c *ReconcilePrize) { c.Team = mugLedger.Team }),
	arbitrary(func(c *ResumePrize) { c.Team = mugLedger.Team }),
	arbitrary(func(c *Undo) { c.ID %= 3 }),
	arbitrary(func(c *ShiftStart) { c.By %= MaxShift }),
	arbitrary(func(*DeleteTeam) {}),
	arbitrary(func(*ResetTeam) {}),
	arbitrary(func(*Erase) {}),
	arbitrary(func(*Expire) {}),
	rapid.Custom(func(t *rapid.T) Command { // FuzzImport covers the events
		return &ImportTeam{Envelope: rapid.Make[partition.Envelope]().Draw(t, "envelope"), Excerpt: Excerpt{
			Offset: rapid.Uint32().Draw(t, "offset"), Clues: rapid.Make[[]ExcerptClue]().Draw(t, "clues"),
		}}
	}),
	arbitrary(func(c *Ask) { c.Clue = "" }),
	arbitrary(func(c *HidePhoto) { c.Item = view.ItemRef{Seq: c.Item.Seq % 8} }),
	arbitrary(func(*WithdrawPhoto) {}),
	arbitrary(func(*ExpireVoided) {}),
	arbitrary(func(c *Claim) { c.Item = view.ItemRef{Seq: c.Item.Seq % 8} }),
	arbitrary(func(c *Decide) {
		c.Item, c.Action, c.Bonus = view.ItemRef{Seq: c.Item.Seq % 8}, c.Action%(ActionReopen+1), 0
		c.Points = 0
	}),
	arbitrary(func(c *Rejudge) {
		c.Clue = "clue-1"
		c.Mark = view.Mark{Seq: 1, At: epoch}
	}),
}

// arbitrary generates commands with arbitrary fields. Half of them are addressed
// to an existing team and passed to aim.
func arbitrary[T any, P interface {
	*T
	Command
}](aim func(P)) *rapid.Generator[Command] {
	return rapid.Custom(func(t *rapid.T) Command {
		c := P(new(rapid.Make[T]().Draw(t, "command")))
		if rapid.Bool().Draw(t, "aimed") {
			aimAtTeam(t, c.Header())
			aim(c)
		}
		return c
	})
}

// TestRegistriesAreCovered fails if a new command or event is missing from the
// golden files, which also seed the fuzzers, or from TestNoCommandStops.
func TestRegistriesAreCovered(t *testing.T) {
	// these leave no record
	kinds := map[partition.Kind]bool{kindOf(new(Tick)).number: true, kindOf(new(Claim)).number: true}
	kinds[kindOf(new(ImportVisits)).number] = true
	kinds[kindOf(new(SetPageState)).number] = true
	kinds[kindOf(new(ReportPhone)).number] = true
	tags := map[uint8]bool{}
	h := goldenMachine(t).hunt("h", 300)
	for _, team := range h.Teams.Values() {
		for i := range team.Journal.Len() {
			stored := team.Journal.At(i)
			kinds[stored.Kind] = true
			for _, e := range mustDecode(stored).events {
				tags[kindOfEvent(e).number] = true
			}
		}
	}
	if h.ledgers.Len() > 0 {
		tags[kindOfEvent(new(ledgerChanged)).number] = true
	}
	for _, tombstone := range h.deleted.Values() {
		tags[kindOfEvent(tombstone.deleted).number] = true
	}
	for _, c := range goldenCommands(nil) {
		if _, rewrites := c.Command.(interface{ rewrites() }); rewrites || c.Command.Header().Team == mugLedger.Team {
			kinds[encode(c.Command).Kind] = true
		}
	}

	// The golden files belong to a release. What a later level adds is pinned by the fixtures of its own release,
	// which Unused checks.
	for _, kind := range allKinds(commands[:]) {
		if cmd := kind.new(); !kinds[kind.number] && feature.Check(cmd, goldenLevel) == nil {
			t.Errorf("goldenCommands lacks %T; a new command needs a FeatureLevel", cmd)
		}
	}
	for _, kind := range allKinds(events[:]) {
		if e := kind.new(); !tags[kind.number] && feature.Check(e, goldenLevel) == nil {
			t.Errorf("goldenCommands causes no %T; a new event needs a FeatureLevel", e)
		}
	}
	if len(arbitraryCommands()) != len(commandsByType) {
		t.Errorf("arbitraryOthers lacks a command: there are generators for %d of %d",
			len(arbitraryCommands()), len(commandsByType))
	}
}

func TestDigestHashCollision(t *testing.T) {
	if state.AnswerMark(0, 1<<32) != state.AnswerMark(0, 1) {
		t.Fatal("the digests do not collide")
	}
	m := populated(t, 1, 0)
	for n, step := range []struct {
		digest uint64
		want   view.Verdict
	}{{1 << 32, view.VerdictIncorrect}, {1, view.VerdictIncorrect}, {1 << 32, view.VerdictDuplicate}} {
		c := benchSubmit(0, n)
		c.Digest = step.digest
		if r := applyOne(t, m, c); r.Err != nil || r.Submission.Verdict != step.want {
			t.Errorf("submission %d: %s", n, describe(&r))
		}
	}
}
