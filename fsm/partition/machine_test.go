package partition

import (
	"bytes"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/feature"
	"cairn/fsm/wire"
)

// The tests in package game exercise the machine with the real rules. Those here
// use echo to cover what is independent of any rules.

// echo is a game that records the body of each command and responds with it.
type echo struct{ rules []byte }

func newEcho([]byte) (Hunt, error) { return &echo{}, nil }

func (e *echo) Install(_ fsm.Time, _ uint64, rules []byte) (*fsm.Error, error) {
	if len(rules) == 0 {
		return fsm.Errorf(fsm.Invalid, "no rules"), nil
	}
	e.rules = bytes.Clone(rules)
	return nil, nil
}

func (*echo) Execute(_ fsm.Time, c *Command, tx *Tx) (Result, error) {
	if err := tx.Append(c.Body, 0); err != nil {
		return Result{Err: err}, nil
	}
	return Result{Body: bytes.Clone(c.Body)}, nil
}

func (*echo) Replay(_ *Command, rec Record) (Result, error) { return Result{Body: rec.Data}, nil }
func (*echo) Fold(fsm.Time, fsm.TeamID, *Journal) error     { return nil }
func (*echo) Forget(fsm.TeamID)                             {}
func (e *echo) Split(func(fsm.TeamID) bool) Hunt            { return &echo{e.rules} }
func (*echo) MaxSteps(*Command, *Journal) int               { return 0 }
func (*echo) LookupKeys() []uint64                          { return []uint64{7, 3} }
func (e *echo) ForQueries() Hunt                            { return e }
func (*echo) Deleted(fsm.TeamID) bool                       { return false }
func (*echo) Memory() (used, budget int64)                  { return 0, 0 }
func (e *echo) State() []byte                               { return e.rules }
func (*echo) Verify(Hunt) error                             { return nil }

func (*echo) LastRewind() fsm.Rewind                                    { return fsm.Rewind{} }
func (e *echo) RetimeState(func(fsm.Time) fsm.Time) []byte              { return e.rules }
func (*echo) RetimeRecord(rec Record, _ func(fsm.Time) fsm.Time) []byte { return rec.Data }

func say(team fsm.TeamID, key, body string) *Command {
	return &Command{
		Kind: FirstGameKind, Envelope: Envelope{Hunt: "h", Incarnation: 1, Team: team, Key: key}, Body: []byte(body),
	}
}

func do(t testing.TB, m *Machine, c *Command) Result {
	t.Helper()
	var b Batch
	if !b.Add(1, c) {
		t.Fatal("the command does not fit in an entry")
	}
	results, err := m.Apply(b.Bytes())
	if err != nil {
		t.Fatal(err)
	}
	return results[0]
}

// populated returns a machine with hunt h and teams that each have one record.
func populated(t testing.TB, teams int) *Machine {
	m := New(newEcho)
	do(t, m, Init(0, fsm.Range{Last: fsm.Slots - 1}, 1))
	do(t, m, InstallHunt("h", 1, 1, fsm.Layout{}, []byte("rules")))
	for i := range teams {
		do(t, m, say(fsm.TeamID(fmt.Sprint("t", i)), "k", "hello"))
	}
	return m
}

func snapshot(t testing.TB, f *Frozen) []byte {
	t.Helper()
	var buf bytes.Buffer
	if _, err := f.WriteTo(&buf); err != nil {
		t.Fatal(err)
	}
	return buf.Bytes()
}

func TestDeduplication(t *testing.T) {
	byHash := map[uint8]string{}
	var one, two string // keys with equal hashes
	for i := 0; one == ""; i++ {
		two = fmt.Sprint("key-", i)
		one, byHash[hashKey(two)] = byHash[hashKey(two)], two
	}
	otherKind, otherVersion := say("a", one, "5"), say("a", one, "6")
	otherKind.Kind++
	otherVersion.Version = 9
	m := populated(t, 0)
	for i, step := range []struct {
		c        *Command
		want     string
		replayed bool
	}{
		{say("a", one, "1"), "1", false},
		{say("a", one, "2"), "1", true},
		{say("a", two, "3"), "3", false},
		{say("b", one, "4"), "4", false},
		{otherKind, "5", false},
		{otherVersion, "1", true},
		{say("a", "", "7"), "7", false},
		{say("a", "", "8"), "8", false},
	} {
		if r := do(t, m, step.c); r.Err != nil || string(r.Body) != step.want || r.Replayed != step.replayed {
			t.Errorf("step %d: %+v", i, r)
		}
		var err error
		if m, err = Restore(newEcho, bytes.NewReader(snapshot(t, m.Freeze()))); err != nil {
			t.Fatal(err)
		}
	}
	otherVersion.Key = "new"
	if r := do(t, m, otherVersion); r.Err == nil || r.Err.Kind != fsm.Stale {
		t.Errorf("a new key under another version: %+v", r)
	}
}

func TestFullJournal(t *testing.T) {
	if invariants {
		t.Skip("too slow with a check after every entry")
	}
	const records = MaxRecords - reservedRecords
	for body, want := range map[string]int{"": records, strings.Repeat("x", 200<<10): MaxJournal / (200 << 10)} {
		m, n := populated(t, 0), 0
		for ; do(t, m, say("a", "", body)).Err == nil; n++ {
		}
		if err := m.Check(); n != want || err != nil {
			t.Errorf("%d records fit, want %d; %v", n, want, err)
		}
	}
}

func TestBatchLimits(t *testing.T) {
	var b Batch
	for b.Add(1, ConsistencyCheck()) {
		continue
	}
	if b.Len() != MaxBatch {
		t.Errorf("%d commands fit, want %d", b.Len(), MaxBatch)
	}
	b.Reset()
	big := InstallHunt(fsm.HuntID(strings.Repeat("h", fsm.MaxID)), 1, 1, fsm.Layout{}, make([]byte, MaxRules))
	if !b.Add(1, big) {
		t.Error("the largest rules do not fit in an entry")
	}
	kept, before := b.Bytes(), bytes.Clone(b.Bytes())
	if b.Add(1, big) || b.Len() != 1 || !bytes.Equal(b.Bytes(), before) {
		t.Error("a command that does not fit changed the entry")
	}
	b.Reset()
	for _, now := range []fsm.Time{-5, 7, 3, 9} {
		b.Add(now, ConsistencyCheck())
	}
	if !bytes.Equal(kept, before) {
		t.Error("Reset reused the buffer")
	}
	cmds, err := Decode(b.Bytes())
	if err != nil || cmds[0].Now != 0 || cmds[1].Now != 7 || cmds[2].Now != 7 || cmds[3].Now != 9 {
		t.Errorf("timestamps: %v, %v", cmds, err)
	}
	if cmds, err := Decode(new(Batch).Bytes()); err != nil || len(cmds) != 0 {
		t.Errorf("the empty entry decodes to %v, %v", cmds, err)
	}
}

// TestUndecodableEntry checks that such an entry is fatal and changes nothing.
// TestSharedAct checks that an entry stores a repeated act once, and that the audit log is the same
// as if each command had an entry of its own.
func TestSharedAct(t *testing.T) {
	together, apart := populated(t, 1), populated(t, 1)
	var all Batch
	for i, id := range []string{"import", "import", "", "import", "other", "import", "import", "import"} {
		c := say("t0", fmt.Sprint(min(i, 6)), "hello") // the last one is a retry, which is not counted
		if id != "" {
			c.Act = &audit.Act{Key: audit.Key{At: 1, ID: id}}
		}
		var one Batch
		all.Add(fsm.Time(2+i), c)
		one.Add(fsm.Time(2+i), c)
		if _, err := apart.Apply(one.Bytes()); err != nil {
			t.Fatal(err)
		}
	}
	if n := bytes.Count(all.Bytes(), []byte("import")); n != 2 {
		t.Errorf("the entry has the act %d times, want once per run", n)
	}
	if _, err := together.Apply(all.Bytes()); err != nil {
		t.Fatal(err)
	}
	if !bytes.Equal(snapshot(t, together.Freeze()), snapshot(t, apart.Freeze())) {
		t.Error("the states differ")
	}
	got := together.Audit(&audit.Query{Limit: 10}).Records
	if len(got) != 2 || got[0].Count+got[1].Count != 6 {
		t.Errorf("the audit log is %+v", got)
	}
	var plain Batch
	plain.Add(0, ConsistencyCheck())
	// after the version and the time
	if _, err := Decode(slices.Insert(plain.Bytes(), 2, byte(prefixSameAct))); err == nil {
		t.Error("an entry that refers to a missing act was decoded")
	}
}

func TestUndecodableEntry(t *testing.T) {
	var unknown, huge, more Batch
	unknown.Add(1, &Command{Kind: KindAddNotice + 1})
	huge.Add(1, InstallHunt("h", 1, 2, fsm.Layout{}, make([]byte, MaxEntry-30)))
	more.Add(0, InstallHunt("h", 1, 2, fsm.Layout{}, []byte("more than twenty bytes")))
	overflow := []byte{byte(feature.Oldest), 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 1}
	for name, entry := range map[string][]byte{
		"empty": nil, "later version": {byte(feature.Latest + 1)}, "unknown kind": unknown.Bytes(),
		"version 1.2":   append([]byte{byte(feature.Oldest - 1)}, more.Bytes()[1:]...),
		"truncated":     more.Bytes()[:4],
		"too large":     append(huge.Bytes(), more.Bytes()[1:]...),
		"time overflow": append(overflow, more.Bytes()[2:]...),
	} {
		m := populated(t, 1)
		before := m.Hash()
		if results, err := m.Apply(entry); err == nil || m.Hash() != before {
			t.Errorf("%s: %+v, %v", name, results, err)
		}
	}
}

// TestResultOfLaterRelease checks that an unknown error kind does not corrupt the
// other results in the same response.
func TestResultOfLaterRelease(t *testing.T) {
	var w wire.Writer
	AppendResult(&w, &Result{Err: &fsm.Error{Kind: fsm.Kind(255), At: 7}})
	AppendResult(&w, &Result{Replayed: true})
	r := wire.NewReader(w.B)
	first, second := ReadResult(r), ReadResult(r)
	if err := r.Done(); err != nil || !second.Replayed || fsm.KindOf(first.Err) != fsm.Internal || first.Err.At != 7 {
		t.Errorf("%+v, %+v, %v", first, second, err)
	}
}

func TestFreezeDoesNotCopyTeams(t *testing.T) {
	m := populated(t, 300)
	if n := testing.AllocsPerRun(10, func() { m.Freeze() }); n > 20 {
		t.Errorf("Freeze allocates %v times", n)
	}
}

// TestRestoreRejects covers snapshots that a faulty release could write.
func TestRestoreRejects(t *testing.T) {
	for _, tc := range []struct {
		want   string
		change func(*Frozen, *frozenHunt)
	}{
		{"another partition", func(f *Frozen, _ *frozenHunt) { f.info.Range = fsm.Range{First: 1, Last: 1} }},
		{"slot range", func(f *Frozen, _ *frozenHunt) { f.info.Range = fsm.Range{First: 2, Last: 1} }},
		{"slot range", func(f *Frozen, _ *frozenHunt) { f.level = 0 }},
		{"out of order", func(f *Frozen, _ *frozenHunt) { slices.Reverse(f.hunts) }},
		{"out of order", func(_ *Frozen, h *frozenHunt) { h.teams = append(h.teams, h.teams[0]) }},
		{"no records", func(_ *Frozen, h *frozenHunt) { h.teams = append(h.teams, frozenTeam{id: "z"}) }},
		{"of kind 1", func(_ *Frozen, h *frozenHunt) {
			h.teams = append(h.teams, frozenTeam{id: "z", log: []byte{1, 0, 0}})
		}},
		{"was deleted", func(_ *Frozen, h *frozenHunt) { h.deleted = 1 }},
		{"neither", func(f *Frozen, _ *frozenHunt) { f.hunts[1].deleted = 0 }},
		{"no rules", func(_ *Frozen, h *frozenHunt) { h.rules = nil }},
		{"does not match", func(_ *Frozen, h *frozenHunt) { h.state = nil }},
	} {
		m := populated(t, 1)
		do(t, m, DeleteHunt("i", 1))
		f := m.Freeze()
		tc.change(f, &f.hunts[0])
		_, err := Restore(newEcho, bytes.NewReader(snapshot(t, f)))
		if !errors.Is(err, wire.ErrMalformed) || !strings.Contains(err.Error(), tc.want) {
			t.Errorf("got %v, want %q", err, tc.want)
		}
	}
}

func TestRestoreTruncated(t *testing.T) {
	m := populated(t, 4)
	if r := do(t, m, Split(1, m.Info().Range, fsm.Slots/2)); r.Err != nil {
		t.Fatal(r.Err)
	}
	image := snapshot(t, m.Freeze())
	for n := range image {
		if _, err := Restore(newEcho, bytes.NewReader(image[:n])); err == nil {
			t.Errorf("%d of %d bytes were restored", n, len(image))
		}
	}
	if _, err := Restore(newEcho, bytes.NewReader(append(image, 0))); !errors.Is(err, wire.ErrMalformed) {
		t.Errorf("trailing byte: %v", err)
	}
}

type failingWriter struct{ err error }

func (w failingWriter) Write([]byte) (int, error) { return 0, w.err }

func TestWriteToReturnsError(t *testing.T) {
	full := errors.New("disk full")
	if _, err := populated(t, 10).Freeze().WriteTo(failingWriter{full}); !errors.Is(err, full) {
		t.Errorf("got %v", err)
	}
}

func FuzzDecode(f *testing.F) {
	encode := func(cmds ...Timed) []byte {
		var b Batch
		for _, c := range cmds {
			b.Add(c.Now, &c.Command)
		}
		return b.Bytes()
	}
	for _, c := range []*Command{
		Init(1, fsm.Range{Last: 9}, 2), InstallHunt("h", 1, 2, fsm.Layout{}, []byte("r")), ConsistencyCheck(),
		say("a", "k", "b"),
	} {
		f.Add(encode(Timed{Command: *c}))
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		// Only commands carry the level.
		if cmds, err := Decode(b); err == nil && len(cmds) > 0 && !bytes.Equal(encode(cmds...), b) {
			t.Fatalf("%x is encoded again as %x", b, encode(cmds...))
		}
	})
}

func FuzzReadResult(f *testing.F) {
	var w wire.Writer
	AppendResult(&w, &Result{Err: &fsm.Error{Kind: fsm.Cooldown, Msg: "wait", After: 5, At: 6}, Body: []byte("b")})
	f.Add(w.B)
	f.Fuzz(func(t *testing.T, b []byte) {
		r, again := wire.NewReader(b), &wire.Writer{}
		res := ReadResult(r)
		AppendResult(again, &res)
		if r.Done() == nil && !reflect.DeepEqual(ReadResult(wire.NewReader(again.B)), res) {
			t.Fatalf("%x is encoded again as %x", b, again.B)
		}
	})
}

func TestDeletedHuntsAreBounded(t *testing.T) {
	m := populated(t, 0)
	var b Batch
	for i := range maxDeleted {
		b.Add(1, DeleteHunt(fsm.HuntID(fmt.Sprint("x", i)), fsm.Incarnation(i+2)))
	}
	if _, err := m.Apply(b.Bytes()); err != nil {
		t.Fatal(err)
	}
	do(t, m, DeleteHunt("h", 1))
	do(t, m, DeleteHunt("last", maxDeleted+2))
	if _, known := m.Installed("x1"); known || m.hunts.Len() != maxDeleted {
		t.Errorf("%d hunts are remembered, and the second oldest: %v", m.hunts.Len(), known)
	}
	if do(t, m, InstallHunt("h", 1, 2, fsm.Layout{}, []byte("rules"))).Err == nil {
		t.Error("a delayed installation revived an old hunt that was deleted recently")
	}
}

// TestLevel checks that the level survives a snapshot, and that a replica stops at one beyond its build.
func TestLevel(t *testing.T) {
	m := populated(t, 1)
	cmd := ConsistencyCheck()
	cmd.Level = feature.Latest
	do(t, m, cmd)
	do(t, m, ConsistencyCheck()) // from a node that lags
	f := m.Freeze()
	restored, err := Restore(newEcho, bytes.NewReader(snapshot(t, f)))
	if err != nil || restored.level != feature.Latest {
		t.Fatalf("the level was lost: %v", err)
	}
	f.level++
	_, restoreErr := Restore(newEcho, bytes.NewReader(snapshot(t, f)))
	cmd.Level++
	var b Batch
	b.Add(0, ConsistencyCheck())
	b.Add(0, cmd)
	_, applyErr := m.Apply(b.Bytes())
	for _, err := range []error{restoreErr, applyErr} {
		if err == nil || errors.Is(err, wire.ErrMalformed) || !strings.Contains(err.Error(), "upgrade this node") {
			t.Errorf("got %v", err)
		}
	}
}
