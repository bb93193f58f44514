package game

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"cairn/fsm"
	"cairn/fsm/game/internal/state"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

// within fails if f takes more than a budget of steps; see countSteps.
func within(t *testing.T, budget int, what string, f func()) {
	t.Helper()
	if steps := countSteps(t, f); steps > budget {
		t.Fatalf("%s took %d steps, and the budget is %d", what, steps, budget)
	}
}

// stepBudget is what one operation on an imported team may take. It is linear in the records.
func stepBudget(x *Excerpt) int { return 10_000 + 50*len(x.Records) }

// forged builds the archive of one team for the hunt of populated.
type forged struct {
	Excerpt
	guesses uint32
}

func newForged() *forged {
	x := &forged{Excerpt: Excerpt{Clues: []ExcerptClue{{ID: "clue-0"}, {ID: "clue-1"}}}}
	x.add(&registered{name: "Forged"})
	return x
}

func (x *forged) add(events ...event) {
	rec := ExcerptRecord{At: epoch}
	for _, e := range events {
		rec.Events = append(rec.Events, Event{e})
	}
	x.Records = append(x.Records, rec)
}

func (x *forged) guess(e submitted, consequences ...event) {
	x.guesses++
	e.number = x.guesses
	x.add(append([]event{&e}, consequences...)...)
}

func (x *forged) importAs(t *testing.T, m *machine, id fsm.TeamID) *fsm.Error {
	cmd := &ImportTeam{Envelope: to(id, ""), Excerpt: x.Excerpt}
	for records := range slices.Chunk(x.Records, 4_000) {
		cmd.Records = records
		if err := applyOne(t, m, cmd).Err; err != nil {
			return err
		}
		cmd.Offset += uint32(len(records))
	}
	return nil
}

func TestImportRejectsImpossibleEvents(t *testing.T) {
	grant := state.Change{Kind: view.AdjustSolve, HasClue: true}
	for _, tt := range []struct {
		want   string
		events []event
	}{
		{"without repetitions", []event{&rejudged{accepted: slices.Repeat([]state.Acceptance{{Seq: 2}}, 5_000)}}},
		{"for another clue", []event{&rejudged{clue: 1, accepted: []state.Acceptance{{Seq: 2}}}}},
		{"cannot accept a photo", []event{&rejudged{accepted: []state.Acceptance{{Seq: 3}}}}},
		{"is play", []event{&rejudged{after: view.CompletionSolved}, &solved{grant: state.GrantCorrection}}},
		{"played time", []event{&adjusted{id: 2, Change: grant, playedAt: epoch + 1}, &solved{adjustment: 2}}},
		{"played time", []event{&adjusted{id: 2, Change: state.Change{Value: 1}, playedAt: epoch}}},
		{"did not grant", []event{&rejudged{after: view.CompletionSolved}, &solved{adjustment: 1}}},
		{"do not match", []event{&submitted{number: 3, verdict: view.VerdictCorrect}}},
		{"do not match", []event{&patched{}, &solved{}}},
		{"do not match", []event{&adjusted{id: 2, Change: grant}}},
		{"do not match", []event{&undone{id: 1}, &solved{}}},
		{"contradicts", []event{&submitted{number: 3, verdict: view.VerdictAlreadySolved}}},
		{"different clues", []event{&decided{item: 3, outcome: view.ItemAccepted}, &solved{clue: 1}}},
		{"revoke one solve", []event{&decided{item: 3, outcome: view.ItemAccepted}, &solved{}, &unsolved{}}},
		{"has a bonus", []event{&decided{item: 3, outcome: view.ItemRejected, bonus: 1}}},
		{"cannot follow play", []event{&reset{}}},
	} {
		x := newForged()
		x.guess(submitted{verdict: view.VerdictNudge})
		x.guess(submitted{verdict: view.VerdictPending, details: details{media: "photo"}})
		x.add(&hintTaken{hint: "h", cost: 1})
		x.add(&adjusted{id: 1, Change: state.Change{Kind: view.AdjustCooldownReset}})
		x.add(tt.events...)
		if err := x.importAs(t, populated(t, 0, 0), "a"); err == nil || !strings.Contains(err.Msg, tt.want) {
			t.Errorf("%T: got %v, want %q", tt.events[0], err, tt.want)
		}
	}
}

func TestImportHasTheLimitsOfPlay(t *testing.T) {
	for want, add := range map[string]func(x *forged, i uint32){
		"submissions": func(x *forged, _ uint32) { x.guess(submitted{verdict: view.VerdictNudge}) },
		"hints":       func(x *forged, i uint32) { x.add(&hintTaken{hint: fmt.Sprint(i)}) },
		"questions":   func(x *forged, i uint32) { x.add(&asked{seq: i + 2}) },
		"adjustments": func(x *forged, i uint32) { x.add(&adjusted{id: i + 1, Change: state.Change{Value: 1}}) },
		"corrections": func(x *forged, i uint32) {
			x.add(&adjusted{id: i + 1, Change: state.Change{Kind: view.AdjustUnlock, HasClue: true}})
			x.add(&undone{id: i + 1})
		},
	} {
		x := newForged()
		for i := range uint32(10_001) {
			add(x, i)
		}
		if err := x.importAs(t, populated(t, 0, 0), "a"); err == nil || !strings.Contains(err.Msg, want) {
			t.Errorf("too many %s: %v", want, err)
		}
	}
}

// TestManyAcceptedGuessesAreCheap uses a history that edits of a clue's parts can also produce.
func TestManyAcceptedGuessesAreCheap(t *testing.T) {
	m := populated(t, 0, 0)
	compiled := tenClues()
	compiled.Clues[0].Parts = rules.Parts{IDs: []uint32{1, 2}, Needed: 2}
	applyOne(t, m, partition.InstallHunt("h", 1, 2, fsm.Layout{}, compiled.Encode()))
	x := newForged()
	for i := range uint32(500) {
		x.guess(submitted{verdict: view.VerdictPartial, details: details{media: "photo", part: i + 2}})
	}
	if err := x.importAs(t, m, "a"); err != nil {
		t.Fatal(err)
	}
	budget := stepBudget(&x.Excerpt)
	within(t, budget, "the queries", func() { readEverything(m, fsm.HuntRef{ID: "h", Incarnation: 1}, "a") })
	within(t, budget, "a decision", func() {
		cmd := &Decide{
			Envelope: to("a", "k"), Item: view.ItemRef{Seq: 2}, Action: ActionReject,
			Judge: view.Judge{Token: "j", Name: "J"},
		}
		if err := applyOne(t, m, cmd).Err; err != nil {
			t.Fatal(err)
		}
	})
}

// TestRepricingIsBounded revokes the solve of a clue with many charges, which a timeline visits each time.
func TestRepricingIsBounded(t *testing.T) {
	for name, charge := range map[string]func(x *forged, i uint32){
		"hints":   func(x *forged, i uint32) { x.add(&hintTaken{hint: fmt.Sprint(i), cost: 1}) },
		"answers": func(x *forged, i uint32) { x.guess(submitted{attempts: i + 1}) },
	} {
		x := newForged()
		for i := range uint32(3_000) {
			charge(x, i)
		}
		for i := range uint32(2_000) {
			grant := &adjusted{id: i + 1, Change: state.Change{Kind: view.AdjustSolve, HasClue: true}}
			x.add(grant, &solved{adjustment: grant.id})
			x.add(&undone{id: grant.id}, &unsolved{})
		}
		if err := x.importAs(t, populated(t, 0, 0), "a"); err == nil || !strings.Contains(err.Msg, "corrections") {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// TestManyPricedAnswersAreCheap requires that each operation is linear in the wrong answers.
func TestManyPricedAnswersAreCheap(t *testing.T) {
	m := populated(t, 0, 0)
	compiled := tenClues()
	compiled.Clues[0].Wrong = rules.WrongAnswer{Cost: 1, IfSolved: true}
	compiled.Clues[1].Unlock = rules.Cond{Op: rules.MinScore, K: 5}
	applyOne(t, m, partition.InstallHunt("h", 1, 2, fsm.Layout{}, compiled.Encode()))
	x := newForged()
	for i := range uint32(2_000) {
		x.guess(submitted{attempts: i + 1, price: state.Terms{Price: state.Price{Cost: 1}, IfSolved: true}})
	}
	within(t, stepBudget(&x.Excerpt), "an import, a solve, the queries and a restore", func() {
		if err := x.importAs(t, m, benchTeam(0)); err != nil {
			t.Fatal(err)
		}
		right := benchSubmit(0, 3)
		right.Version = 2
		if got := applyOne(t, m, right); got.Err != nil || got.Submission.Score != 10-2_000 {
			t.Fatal(describe(&got))
		}
		readEverything(m, fsm.HuntRef{ID: "h", Incarnation: 1}, benchTeam(0))
		must(m.Timeline("h", 1, benchTeam(0), 0, partition.MaxRecords))
		restored(t, m)
	})
}

// TestFoldingAJournalScansNoOtherTeam hides and shows the first solver of a clue many times.
func TestFoldingAJournalScansNoOtherTeam(t *testing.T) {
	m := populated(t, 500, 0)
	x := newForged()
	x.guess(submitted{verdict: view.VerdictCorrect}, &solved{})
	for range 1_000 {
		x.add(&patched{status: new(view.Hidden)})
		x.add(&patched{status: new(view.Active)})
	}
	within(t, stepBudget(&x.Excerpt), "an import and a restore", func() {
		if err := x.importAs(t, m, "z"); err != nil {
			t.Fatal(err)
		}
		restored(t, m)
	})
}

// An archive may have events that only earlier versions recorded. Their teams must keep their scores.
func TestImportKeepsScoresOfEarlierVersions(t *testing.T) {
	worth := func(points int64) rules.ClueSettings { return rules.ClueSettings{Points: points} }
	r := &rules.Hunt{
		Divisions: []rules.Division{{ID: "long"}, {ID: "short", Rounds: []string{"one"}}},
		Clues: []rules.Clue{
			{ID: "a", Round: "one", ClueSettings: worth(10), Hints: []rules.Hint{{ID: "h", Cost: 3}}},
			{ID: "b", Round: "two", ClueSettings: worth(100)},
		},
	}
	installed := func() *machine {
		m := newMachine()
		applyOne(t, m, partition.Init(0, fsm.Range{Last: fsm.Slots - 1}, 0))
		applyOne(t, m, partition.InstallHunt("h", 1, 1, fsm.Layout{}, uncompressed(r)))
		return m
	}

	// Today the hint is free, because it follows the solve, and the move takes away the points of clue b.
	played := installed()
	for i, cmd := range []Command{
		&CreateTeam{Envelope: to("red", "k"), Name: "Red", Division: "long"},
		&TakeHint{Envelope: to("red", "k"), Clue: "a", Hint: "h"},
		&Adjust{Envelope: to("red", "a"), Kind: view.AdjustSolve, Clue: "a", At: epoch + 5, Reason: "late"},
		&Adjust{Envelope: to("red", "b"), Kind: view.AdjustSolve, Clue: "b", Reason: "broken"},
		&PatchTeam{Envelope: to("red", "k"), Division: new("short")},
	} {
		if err := applyAt(t, played, epoch+10*fsm.Time(i), cmd).Err; err != nil {
			t.Fatalf("%T: %v", cmd, err)
		}
	}

	for _, tt := range []struct {
		name                       string
		keepsCharges, divisionOnly bool
		score                      int64
	}{
		{name: "as recorded today", divisionOnly: true, score: 10},
		{name: "a late solve that version 1.1 accepted", keepsCharges: true, divisionOnly: true, score: 7},
		{name: "a move under version 1.0", score: 110},
	} {
		cmd := exportAll(t, played, fsm.HuntRef{ID: "h", Incarnation: 1}, 100)[0]
		for _, rec := range cmd.Records {
			switch e := rec.Events[0].event.(type) {
			case *adjusted:
				e.keepsCharges = tt.keepsCharges
			case *registered:
				e.divisionOnly = tt.divisionOnly
			case *patched:
				e.divisionOnly = tt.divisionOnly
			}
		}

		m := installed()
		if err := applyAt(t, m, epoch+100, cmd).Err; err != nil {
			t.Fatalf("%s: %v", tt.name, err)
		}
		if team := must(m.Team("h", 1, "red")); team.Score != tt.score {
			t.Errorf("%s: the score is %d, want %d", tt.name, team.Score, tt.score)
		}
	}
}
