package game

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"math"
	"os"
	"reflect"
	"slices"
	"testing"

	"cairn/fsm"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

// allTeams subscribes to the deltas of every team.
type allTeams struct{}

func (allTeams) WantDelta(fsm.Incarnation, fsm.TeamID) bool { return true }

// applyDelta returns a team after a delta, as the comments of view.Delta describe it.
func applyDelta(before *view.Team, d *view.Delta) *view.Team {
	after := *cmp.Or(d.Team, before)
	after.Route, after.Meta = before.Route, before.Meta
	after.Clues = slices.Clone(before.Clues)
	for _, changed := range d.Clues {
		find := func(id fsm.ClueID) int {
			return slices.IndexFunc(after.Clues, func(c view.UnlockedClue) bool { return c.ID == id })
		}
		if i := find(changed.ID); i >= 0 {
			after.Clues[i] = changed.UnlockedClue
		} else {
			after.Clues = slices.Insert(after.Clues, find(changed.Follows)+1, changed.UnlockedClue)
		}
	}
	return &after
}

// firstDifference returns the part of two values, as JSON, in which they first differ.
func firstDifference(got, want any) string {
	a, b := must(json.Marshal(got)), must(json.Marshal(want))
	at := 0
	for at < min(len(a), len(b)) && a[at] == b[at] {
		at++
	}
	at = max(0, at-300)
	return fmt.Sprintf("the copy has\n%.400s\nand a read has\n%.400s", a[at:], b[at:])
}

// TestDeltas checks what spares phones and consoles a query. A team and its timeline, with a delta applied, equal what
// a read returns afterwards. The comparison covers every field, also one that is added later.
func TestDeltas(t *testing.T) {
	seeds := uint64(100)
	if os.Getenv("CAIRN_LONG") != "" {
		seeds = 3000
	}

	seen := map[string]int{}
	for seed := range seeds {
		h := newHistory(seed)
		h.SetSubscribers(allTeams{})
		for range 500 {
			now, op := h.nextOfAnyKind()
			id := op.Header().Team
			_, isGuess := op.(*Submit)
			if _, isMove := op.(Move); !isGuess && !isMove {
				applyAt(t, h.machine, now, op)
				continue
			}

			// A stream reads the team again after each change by time.
			applyAt(t, h.machine, now, &Tick{Envelope: *op.Header()})
			before, _ := h.reader.Team(h.ref.ID, h.ref.Incarnation, id)
			entries, _ := h.Timeline(h.ref.ID, h.ref.Incarnation, id, 0, partition.MaxRecords)
			applyAt(t, h.machine, now, op)
			changes := h.Changes()
			if len(changes) == 0 || changes[len(changes)-1].Delta == nil {
				seen["without a delta"] += len(changes)
				continue
			}
			d := must(DecodeDelta(changes[len(changes)-1].Delta))

			got := applyDelta(before, d)
			want := must(h.reader.Team(h.ref.ID, h.ref.Incarnation, id))

			// The earlier of the two times may be too early, which only causes a read.
			next := min(cmp.Or(before.NextChange, fsm.Never), cmp.Or(got.NextChange, fsm.Never))
			if next > cmp.Or(want.NextChange, fsm.Never) {
				t.Fatalf("seed %d: after %+v, the change at %v is not expected", seed, d.Entry, want.NextChange)
			}
			got.NextChange = want.NextChange
			if d.Team == nil { // no phone sees these
				got.Submitted, got.Listed, got.Rank = want.Submitted, want.Listed, want.Rank
			}
			if !reflect.DeepEqual(got, want) {
				t.Fatalf("seed %d: after %+v, %s", seed, d.Entry, firstDifference(got, want))
			}

			tail := must(h.reader.Tail(h.ref.ID, h.ref.Incarnation, id, 0, partition.MaxRecords))
			if entries = append(entries, d.Entry); !slices.Equal(tail.Entries, entries) || tail.Epoch != d.Epoch {
				t.Fatalf("seed %d: after %+v, %s", seed, d.Entry, firstDifference(entries, tail.Entries))
			}

			seen[string(d.Entry.Type)]++
			for kind, is := range map[string]bool{
				d.Entry.Detail:    d.Entry.Type == view.EntrySubmission,
				"priced":          d.Entry.Points < 0,
				"penalized":       d.Entry.Penalty != 0,
				"offline":         d.Entry.PlayedAt != 0,
				"an unlock":       len(got.Clues) > len(before.Clues),
				"a route's stop":  len(got.Clues) > len(before.Clues) && got.Route != nil,
				"a timer":         d.Team != nil && d.Team.NextChange != 0,
				"another offer":   len(got.Offers()) > len(before.Offers()),
				"with a cooldown": len(d.Clues) == 1 && d.Clues[0].NextAttemptAt != 0,
			} {
				if is {
					seen[kind]++
				}
			}
		}
	}

	for _, kind := range []string{
		"incorrect", "duplicate", "nudge", "correct", "partial", "pending", "hint", "skip", "purchase", "priced",
		"penalized", "offline", "an unlock", "a route's stop", "a timer", "another offer", "with a cooldown",
	} {
		if seen[kind] == 0 {
			t.Errorf("no delta had this case: %s", kind)
		}
	}
	t.Log(seen)
}

// setEveryField gives each field that v can reach a value of its own, except for those that are named in omitted.
func setEveryField(v reflect.Value, omitted []string, last *int) {
	*last++
	switch v.Kind() {
	case reflect.Struct:
		for field, value := range v.Fields() {
			if !slices.Contains(omitted, v.Type().Name()+"."+field.Name) {
				setEveryField(value, omitted, last)
			}
		}
	case reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		setEveryField(v.Elem(), omitted, last)
	case reflect.Slice, reflect.Array:
		if v.Kind() == reflect.Slice {
			v.Set(reflect.MakeSlice(v.Type(), 1, 1))
		}
		for i := range v.Len() {
			setEveryField(v.Index(i), omitted, last)
		}
	case reflect.String:
		v.SetString(fmt.Sprint(*last))
	case reflect.Bool:
		v.SetBool(true)
	default:
		v.Set(reflect.ValueOf(*last).Convert(v.Type()))
	}
}

// completeDelta returns a delta in which every field is set that a partition can set.
func completeDelta() *view.Delta {
	omitted := []string{
		"Team.Clues", "Team.Route", "Team.Meta", // see view.Delta
		"Entry.Adjustment", "Entry.Before", "Entry.GuessedAt", // of the records of staff
		"Team.VerdictsWithheld", "UnlockedClue.Saved", "Team.Trial", // such a team has no deltas

		// The serving node sets these.
		"Team.JoinCode", "Hint.Text", "TeamPrize.Title", "TeamPrize.Clue", "TeamPrize.Code", "TeamPrize.Ticket",
	}
	d := new(view.Delta)
	setEveryField(reflect.ValueOf(d).Elem(), omitted, new(0))
	return d
}

// TestDeltaEncodingIsComplete fails for a new field of a team, a clue or an entry that a delta would lose.
func TestDeltaEncodingIsComplete(t *testing.T) {
	want := completeDelta()
	encoded := encodeDelta(want)

	if got := must(DecodeDelta(encoded)); !reflect.DeepEqual(got, want) {
		t.Errorf("add the field to query_delta_codec.go: %s", firstDifference(got, want))
	}
	if epoch, seq := DeltaPosition(encoded); epoch != want.Epoch || seq != want.Entry.Seq {
		t.Errorf("the position is %d, %d", epoch, seq)
	}
}

func FuzzDecodeDelta(f *testing.F) {
	f.Add(encodeDelta(completeDelta()))
	f.Fuzz(func(t *testing.T, data []byte) {
		if d, err := DecodeDelta(data); err == nil && !bytes.Equal(encodeDelta(d), data) {
			t.Errorf("%x was accepted, but is not the encoding of %+v", data, d)
		}
	})
}

// A delta is built while the partition's other hunts wait, so no hunt may make that expensive. Allocations stand in for
// the work, because each shown clue, hint and offer has some.
func TestDeltaWorkIsBounded(t *testing.T) {
	hints := make([]rules.Hint, 100)
	for i := range hints {
		hints[i].ID = fmt.Sprint("h", i)
	}

	for name, edit := range map[string]func(*rules.Clue){
		"closed clues precede the next open clue": func(c *rules.Clue) { c.ClosesAt, c.Hints = 1, hints },
		"all other clues are for sale":            func(c *rules.Clue) { c.KeyCost = 1 },
	} {
		r := &rules.Hunt{State: rules.Open, Clues: make([]rules.Clue, 300)}
		for i := range r.Clues {
			r.Clues[i].ID = fsm.ClueID(fmt.Sprint("c", i))
			if i > 0 && i < len(r.Clues)-1 {
				edit(&r.Clues[i])
			}
		}
		r.Clues[0].ClosesAt, r.Clues[0].Hints = 1, hints[:1] // the hint of a closed clue is free

		m := newMachine()
		red := partition.Envelope{Hunt: "h", Incarnation: 1, Team: "red", Key: "k"}
		for _, op := range []operation{
			partition.Init(0, fsm.Range{Last: math.MaxUint16}, 1),
			partition.InstallHunt("h", 1, 1, fsm.Layout{}, r.Encode()),
			&CreateTeam{Envelope: red, Name: "Red"},
			&TakeHint{Envelope: red, Clue: "c0", Hint: "h0"},
		} {
			if err := applyAt(t, m, 1e15, op).Err; err != nil {
				t.Fatal(err)
			}
		}

		h := m.Hunt("h", 1).(*hunt)
		team, _ := h.Teams.Get("red")
		rec := recordAt(team, 2)
		var d *view.Delta
		allocations := testing.AllocsPerRun(1, func() { d = h.deltaOf(team, rec, &team.Totals, 1e15) })
		if d != nil || allocations > 50 {
			t.Errorf("%s: %.0f allocations, and the delta %+v", name, allocations, d)
		}
	}
}
