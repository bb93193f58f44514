package game

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"sync"
	"testing"

	"pgregory.net/rapid"

	"cairn/fsm"
	"cairn/fsm/game/internal/state"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

// TestModel runs random histories against the model. Every result, and finally every query, must
// agree.
func TestModel(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		gen := newGenerator(func(n int) int { return rapid.IntRange(0, n-1).Draw(t, "pick") }, 2, 5, 12, 1)
		m, naive := newMachine(), &model{}
		for range rapid.IntRange(1, 12).Draw(t, "entries") {
			var b batch
			for range rapid.IntRange(0, 12).Draw(t, "commands") {
				b.Add(gen.next())
			}
			cmds, err := partition.Decode(b.Bytes())
			if err != nil {
				t.Fatal(err)
			}
			results, err := m.run(b.Bytes())
			if err != nil || len(results) != len(cmds) {
				t.Fatalf("%d results of %d commands, %v", len(results), len(cmds), err)
			}
			for i, c := range cmds {
				if want := naive.apply(c.Now, decode(&c.Command)); !same(results[i], want) {
					t.Fatalf("%T %+v:\n got %s want %s",
						decode(&c.Command), decode(&c.Command), describe(&results[i]), describe(&want))
				}
			}
			if rapid.IntRange(0, 3).Draw(t, "freeze") == 0 {
				m.Freeze() // exercises copy-on-write
			}
			if naive.started && rapid.IntRange(0, 7).Draw(t, "split") == 7 {
				m = splitWithModel(t, m, naive, gen.pick)
			}
		}
		if err := m.Check(); err != nil {
			t.Fatal(err)
		}
		compareQueries(t, m, naive)
	})
}

// TestEntriesAreStable checks what lets a phone receive its timeline in parts: a record changes no earlier entry
// unless it has the type "updated". The last entry has the team's score, and so has the response.
//
// If points fall with time, a record can also change the points of earlier entries, and streams read them again.
// TestDeltas checks that a record with a delta does not.
func TestEntriesAreStable(t *testing.T) {
	for seed := range uint64(15) {
		h := newHistory(seed)
		for range 700 {
			now, op := h.next()
			id := op.Header().Team
			before, _ := h.Timeline(h.ref.ID, h.ref.Incarnation, id, 0, partition.MaxRecords)
			got := applyAt(t, h.machine, now, op)
			after, _ := h.Timeline(h.ref.ID, h.ref.Incarnation, id, 0, partition.MaxRecords)
			_, rewrites := op.(interface{ rewrites() })
			if rewrites || len(after) <= len(before) {
				continue
			}
			last := after[len(after)-1]
			updated := slices.ContainsFunc(after[len(before):], func(e view.Entry) bool { return e.Type == "updated" })
			if NewReader(h.Machine, h.ref).hunt.HasTimeDecay {
				for i := range before {
					e := &before[i]
					e.Points, e.LatePoints, e.Score = after[i].Points, after[i].LatePoints, after[i].Score
				}
			}
			if !updated && !slices.Equal(after[:len(before)], before) {
				t.Fatalf("seed %d: %+v changed the entries\n%+v to\n%+v", seed, last, before, after)
			}
			pushed, _ := h.Timeline(h.ref.ID, h.ref.Incarnation, id, last.Seq-1, 1)
			score := teamOf(h, id).Score
			if pushed[0] != last || last.Score != score || (got.Submission != nil && got.Submission.Score != score) {
				t.Fatalf("seed %d: the entry is %+v, and alone %+v; the score is %d", seed, last, pushed, score)
			}
		}
	}
}

// same compares two results; for rejections, only their kinds.
func same(got, want outcome) bool {
	if got.Err != nil && want.Err != nil {
		return got.Err.Kind == want.Err.Kind
	}
	return reflect.DeepEqual(got, want)
}

func compareQueries(t rapid.TB, m *machine, naive *model) {
	for id, h := range naive.hunts {
		if h.inc == 0 {
			continue
		}
		if got := m.HuntTime(id); got != *h.now {
			t.Fatalf("log time %v, want %v", got, *h.now)
		}
		if got, want := m.Stats(id, h.inc), h.stats(); !reflect.DeepEqual(got, want) {
			t.Fatalf("stats %+v, want %+v", got, want)
		}
		if got := must(m.of(id, h.inc).GetStarts(view.GetStarts{})); got != h.starts() {
			t.Fatalf("starts %+v, want %+v", got, h.starts())
		}
		compareInbox(t, m, fsm.HuntRef{ID: id, Incarnation: h.inc}, h)
		compareOutcomes(t, m.of(id, h.inc), h)
		var teams []view.Team
		for _, team := range h.sorted() {
			teams = append(teams, h.view(team))
			compareTeam(t, m, id, h, team)
		}
		if got := m.Teams(id, h.inc, "", len(teams)+1); !reflect.DeepEqual(got, teams) {
			t.Fatalf("teams %+v, want %+v", got, teams)
		}
		for _, division := range []string{"", "north", "south"} {
			compareBoard(t, m.reader, id, h, division)
		}
		if h.rules.FinishRequired && h.rules.EndsAt > *h.now { // a read needs no command to see the end
			later := *h
			later.now = new(h.rules.EndsAt + state.Micros(h.rules.Clock.Grace))
			compareBoard(t, m.At(*later.now), id, &later, "")
		}
	}
}

func compareTeam(t rapid.TB, m *machine, id fsm.HuntID, h *modelHunt, team *modelTeam) {
	want, timeline := h.viewAt(team, *h.now), h.timeline(team)
	h.listClues(team, &want)
	if last := timeline[len(timeline)-1]; last.Score != want.Score {
		t.Fatalf("the timeline ends with %+v, but the score is %d", last, want.Score)
	}
	for _, after := range []int{0, 1, len(timeline) * 3 / 4} {
		got, err := m.Timeline(id, h.inc, team.ID, uint32(after), len(timeline))
		if err != nil || !slices.Equal(got, timeline[after:]) {
			t.Fatalf("timeline %+v, %v, want %+v", got, err, timeline[after:])
		}
	}
	shown, err := m.Team(id, h.inc, team.ID)
	if err == nil && team.Kind == view.Test {
		// The model forgets what was free, so TestTrialHasTheScoreOfAnOrdinaryTeam checks the score.
		want.Trial = &view.Trial{Score: deref(shown.Trial).Score, Solves: team.trialSolves()}
	}
	if err != nil || !reflect.DeepEqual(*shown, want) {
		t.Fatalf("team %+v, %v, want %+v", shown, err, want)
	}
	history := slices.Clone(team.subs)
	slices.Reverse(history)
	got, err := m.Submissions(id, h.inc, team.ID, 0, len(history)+1)
	for i := range got {
		// The model has the responses, which lack these marks. TestListsAfterCorrection checks the marks.
		got[i].Accepted, got[i].Revoked = false, false
	}
	if err != nil || (!reflect.DeepEqual(got, history) && len(got)+len(history) > 0) {
		t.Fatalf("history %+v, %v, want %+v", got, err, history)
	}
}

// compareBoard reads the board in pages of every size up to 3.
func compareBoard(t rapid.TB, m reader, id fsm.HuntID, h *modelHunt, division string) {
	want := h.board(division)
	for limit := 1; limit <= 3; limit++ {
		var after *view.Place
		for at := 0; ; {
			got := m.Board(id, h.inc, division, after, limit)
			rows := want.Rows[at:min(at+limit, len(want.Rows))]
			better := 0
			for _, r := range want.Rows {
				if after != nil && r.Key.Less(after.Key) {
					better++
				}
			}
			if got.Total != want.Total || got.AsOf != want.AsOf || got.Before != at || got.Better != better ||
				!slices.Equal(got.Rows, rows) {
				t.Fatalf("division %q after %v: %+v, want %+v", division, after, got, rows)
			}
			if len(rows) == 0 {
				break
			}
			at += len(rows)
			after = &rows[len(rows)-1].Place
		}
	}
	if division != "" {
		return
	}
	for i, row := range want.Rows {
		then := view.Place{Key: want.Rows[(i+1)%len(want.Rows)].Key, Team: row.Team} // an earlier position of the team
		better := 0
		for _, r := range want.Rows {
			if r.Key.Less(then.Key) && r.Team != row.Team {
				better++
			}
		}
		if got := m.Better(id, h.inc, then); got != better {
			t.Fatalf("better than %v: %d, want %d", then, got, better)
		}
	}
}

// TestFreezeWhileApplying hashes frozen states concurrently with Apply. A write to shared memory
// changes the hash or triggers the race detector.
func TestFreezeWhileApplying(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	m := newMachine()
	h := &history{machine: m, gen: newGenerator(rng.IntN, 2, 50, 500, 5)}
	var wg sync.WaitGroup
	errs := make(chan error, 1000)
	for range 60 {
		var b batch
		for b.Len() < 100 && b.Add(h.nextOfAnyKind()) {
			continue
		}
		if _, err := m.Apply(b.Bytes()); err != nil {
			t.Fatal(err)
		}
		frozen, want := m.Freeze(), m.Hash()
		for range 2 { // concurrent readers of one Frozen
			wg.Go(func() {
				if frozen.Hash() != want {
					errs <- fmt.Errorf("a frozen state changed")
				}
			})
		}
	}
	wg.Wait()
	close(errs)
	for err := range errs {
		t.Fatal(err)
	}
}
