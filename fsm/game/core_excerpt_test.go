package game

import (
	"reflect"
	"slices"
	"testing"
	"time"
	"unsafe"

	"cairn/fsm"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

// localFields are the fields of events that archives leave out on purpose; see hunt.detach.
var localFields = map[string][]string{
	"registered":         {"joinCode", "predecessor", "imported", "deletedAt"},
	"token_rotated":      {"generation", "expired", "joinCode", "keepsToken"},
	"join_code_replaced": {"joinCode"},
	"pack_stored":        {"version"},
	"submitted":          {"address", "importedAt"},
	"late":               {"address"},
	"prize":              {"version"},
	"reset":              {"Lineage"},
	"decided":            {"Token"},
}

// fill gives every field of v a value other than zero, except for the named ones.
func fill(v reflect.Value, except []string) {
	v = reflect.NewAt(v.Type(), unsafe.Pointer(v.UnsafeAddr())).Elem() // the fields are not exported
	switch {
	case v.Kind() == reflect.Struct:
		for i := range v.NumField() {
			if !slices.Contains(except, v.Type().Field(i).Name) {
				fill(v.Field(i), except)
			}
		}
	case v.Kind() == reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		fill(v.Elem(), except)
	case v.Kind() == reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
		fill(v.Index(0), except)
	case v.Kind() == reflect.String:
		v.SetString("a")
	case v.Kind() == reflect.Bool:
		v.SetBool(true)
	case v.CanInt():
		v.SetInt(1)
	default:
		v.SetUint(1)
	}
}

// TestEventsAreArchived fails if a type of event, or one of its fields, is missing from archives.
func TestEventsAreArchived(t *testing.T) {
	for _, kind := range allKinds(events[:]) {
		e := kind.new()
		switch e.(type) {
		case *deleted, *ledgerChanged: // not events of a team
			continue
		}
		if kind.name == "" {
			t.Errorf("%T has no name", e)
			continue
		}
		fill(reflect.ValueOf(e).Elem(), localFields[kind.name])
		x, values := &Excerpt{Clues: []ExcerptClue{{ID: "zero"}, {ID: "one"}}}, map[string]reflect.Value{}
		err := x.Visit(Event{e}, func(name string, value any) {
			if values[name].IsValid() || name == "type" {
				t.Errorf("%s: the name %s is taken", kind.name, name)
			}
			values[name] = reflect.ValueOf(value).Elem()
		})
		copied, _ := NewEvent(kind.name)
		_ = x.Visit(copied, func(name string, value any) { reflect.ValueOf(value).Elem().Set(values[name]) })
		if err != nil || !reflect.DeepEqual(copied.event, e) {
			t.Errorf("%s: %+v is archived as %+v (%v)", kind.name, e, copied.event, err)
		}
	}
}

// exportAll returns the commands that import every team of a history, in batches of a few records.
func exportAll(t testing.TB, m *machine, ref fsm.HuntRef, batch int) (cmds []*ImportTeam) {
	for _, team := range m.Teams(ref.ID, ref.Incarnation, "", 100) {
		for offset, end := uint32(0), uint32(1); offset < end; {
			x, err := m.Export(ref, team.ID, offset)
			if err != nil {
				t.Fatal(err)
			}
			x.Records = x.Records[:min(len(x.Records), batch)]
			cmds = append(cmds, &ImportTeam{
				Envelope: partition.Envelope{Hunt: ref.ID, Incarnation: ref.Incarnation, Team: team.ID},
				Excerpt:  x.Excerpt,
			})
			offset, end = offset+uint32(len(x.Records)), x.Len
		}
	}
	return cmds
}

// emptyCopy returns a machine with the last rules of a history, and nothing of its past.
func (h *history) emptyCopy(t testing.TB) *machine {
	m := newMachine()
	applyAt(t, m, h.LogTime(), partition.Init(0, generatedRange, 0))
	applyAt(t, m, h.LogTime(),
		partition.InstallHunt(h.ref.ID, h.ref.Incarnation, 1, fsm.Layout{},
			h.hunt(h.ref.ID, h.ref.Incarnation).Rules.Encode()))
	return m
}

func TestExportAndImport(t *testing.T) {
	removed, types := 0, map[string]bool{}
	for seed := range uint64(30) {
		h := newHistory(seed).play(t, 1_000)
		if h.hunt(h.ref.ID, h.ref.Incarnation) == nil {
			continue
		}
		for team := range h.hunt(h.ref.ID, h.ref.Incarnation).AllTeams() {
			applyAt(t, h.machine, h.LogTime(), &RecordPrize{
				Envelope: partition.Envelope{Hunt: h.ref.ID, Incarnation: h.ref.Incarnation, Team: team.ID},
				Prize:    "mug", DecidedUnder: 1, Winner: view.Winner{Claimant: team.Claimant(), Number: 1},
			})
			applyAt(t, h.machine, h.LogTime(), &ShiftStart{ // a generated shift rarely finds a team that it can move
				Envelope: partition.Envelope{Hunt: h.ref.ID, Incarnation: h.ref.Incarnation, Team: team.ID, Key: "s"},
				By:       -time.Second,
			})
		}
		m, cmds := h.emptyCopy(t), exportAll(t, h.machine, h.ref, 40)
		for _, cmd := range slices.Concat(cmds[:len(cmds)/2], cmds) { // interrupted, then repeated
			if o := applyAt(t, m, h.LogTime(), cmd); o.Err != nil {
				t.Fatalf("seed %d: %v", seed, o.Err)
			}
			isDeleted := func(c ExcerptClue) bool {
				_, present := m.hunt(h.ref.ID, h.ref.Incarnation).Index[c.ID]
				return !present
			}
			if slices.ContainsFunc(cmd.Clues, isDeleted) {
				removed++
			}
			for _, rec := range cmd.Records {
				types[rec.Events[0].Type()] = true
			}
		}
		if got, want := resultsOf(m, h.ref), resultsOf(h.machine, h.ref); !reflect.DeepEqual(got, want) {
			t.Fatalf("seed %d: the results are\n%+v, want\n%+v", seed, got, want)
		}
		if again := exportAll(t, m, h.ref, 40); !reflect.DeepEqual(again, cmds) {
			t.Fatalf("seed %d: the export of the import differs", seed)
		}
		if err := m.Check(); err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
	}
	for _, kind := range allKinds(events[:]) {
		if kind.name != "" && kind.command != nil && !types[kind.name] {
			t.Errorf("the histories have no event %s", kind.name)
		}
	}
	if removed < 10 {
		t.Errorf("only %d batches name a removed clue", removed)
	}
}

// FuzzImport requires that whatever ImportTeam accepts can be restored, read, retried and played on,
// each within a budget of steps.
func FuzzImport(f *testing.F) {
	h := newHistory(3).play(f, 600)
	for i, cmd := range exportAll(f, h.machine, h.ref, 150) {
		f.Add(marshal(&cmd.Excerpt), uint64(i))
	}
	f.Fuzz(func(t *testing.T, excerpt []byte, seed uint64) {
		if x, err := DecodeResult[Excerpt](excerpt); err == nil {
			if seed%2 == 1 && len(x.Records) > 0 {
				amplify(x, seeded(seed))
			}
			importAndUse(t, h, x, seed)
		}
	})
}

// amplify repeats a record or its lists, which a compressed archive does for free and a fuzzer rarely tries.
func amplify(x *Excerpt, pick func(int) int) {
	const times = 2_000
	i := pick(len(x.Records))
	rec := x.Records[i]
	if pick(2) == 0 {
		rec.Key = ""
		x.Records = append(x.Records[:i], slices.Repeat([]ExcerptRecord{rec}, times)...)
		return
	}
	for _, e := range rec.Events {
		_ = x.Visit(e, func(_ string, value any) {
			for v := reflect.ValueOf(value).Elem(); v.Kind() == reflect.Slice && v.Len() > 0 && v.Len() < times; {
				v.Set(reflect.AppendSlice(v, v))
			}
		})
	}
}

func importAndUse(t *testing.T, h *history, x *Excerpt, seed uint64) (accepted bool) {
	m, envelope := h.emptyCopy(t), partition.Envelope{Hunt: h.ref.ID, Incarnation: h.ref.Incarnation, Team: "team-0"}
	var b batch
	if !b.Add(h.LogTime(), &ImportTeam{Envelope: envelope, Excerpt: *x}) {
		return false
	}
	before := m.Hash()
	if results, err := m.Apply(b.Bytes()); err != nil {
		t.Fatal(err)
	} else if results[0].Err != nil {
		if m.Hash() != before {
			t.Fatalf("the state changed although the import was rejected: %v", results[0].Err)
		}
		return false
	}
	gen := newGenerator(seeded(seed), 1, 1, 400, 1_000)
	gen.init, gen.now, gen.states[h.ref.ID] = true, h.LogTime(), &generatedHunt{inc: h.ref.Incarnation, version: 1}
	budget := stepBudget(x)
	within(t, budget, "a restore", func() { restored(t, m) })
	for n := range 120 {
		if n%60 == 0 {
			resultsOf(m, h.ref)
			within(t, budget, "the queries", func() { readEverything(m, h.ref, "team-0") })
		}
		now, op := gen.nextOrRewrite()
		if len(x.Records) > 0 && encode(op).ForTeam() && n%2 == 0 {
			op.Header().Key = x.Records[gen.pick(len(x.Records))].Key
		}
		within(t, budget, reflect.TypeOf(op).String(), func() { applyAt(t, m, now, op) })
	}
	if err := m.Check(); err != nil {
		t.Fatal(err)
	}
	return true
}

func readEverything(m *machine, ref fsm.HuntRef, id fsm.TeamID) {
	_, _ = m.Team(ref.ID, ref.Incarnation, id)
	_, _ = m.Submissions(ref.ID, ref.Incarnation, id, 0, 1_000)
	_, _ = m.Scores(ref.ID, ref.Incarnation, id, 10)
	_, _ = m.Export(ref, id, 0)
	m.Milestones(ref.ID, ref.Incarnation, []view.RangeCursor{{Slots: fsm.Range{Last: fsm.Slots - 1}}}, 1_000)
	m.Guesses(ref, view.ScanGuesses{})
	for seq := range uint32(200) {
		_, _ = m.Item(ref, id, view.ItemRef{Seq: seq})
	}
}
