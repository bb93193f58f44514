package game

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"cairn/fsm"
	"cairn/fsm/game/internal/state"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

// These properties compare two runs of the machine, so they also hold if the model shares a mistake with it.

const (
	raceTeams  = 4
	raceLength = 4 * time.Hour // all play precedes it
	raceFinish = fsm.ClueID("home")
)

var raceClues = []fsm.ClueID{"a", "b", "c", raceFinish}

// race is a random hunt with its play. Its times are relative, so that it can be run at any time.
type race struct {
	rules   func(origin fsm.Time) *rules.Hunt
	starts  [raceTeams]time.Duration // assigned, or taken if the rules have a TeamStart; 0 for none
	actions []raceAction
}

type raceAction struct {
	team  int
	after time.Duration // from the team's start, or from the origin
	kind  string        // right, wrong, hint, skip or time
	clue  fsm.ClueID
}

func drawMinutes(t *rapid.T, label string, most int) time.Duration {
	return time.Duration(rapid.IntRange(0, most).Draw(t, label)) * time.Minute
}

// drawRules returns rules in which a place requires what it does by default. With dates, some of them depend on
// the time of day.
func drawRules(t *rapid.T, ranking []rules.Criterion, dates bool) func(fsm.Time) *rules.Hunt {
	flip := func(label string) bool { return rapid.Bool().Draw(t, label) }
	date := func(label string, earliest time.Duration) fsm.Time {
		if !dates || !flip("has "+label) {
			return 0
		}
		return state.Micros(earliest + drawMinutes(t, label, 60))
	}
	r := rules.Hunt{
		Ranking: ranking,
		HuntSettings: rules.HuntSettings{
			FinishClue: raceFinish,
			StartsAt:   date("start", time.Second),
			EndsAt:     date("end", 2*time.Hour),
		},
	}
	r.UnrankedAfterEnd = flip("unranked")
	r.TimePrecision = rapid.SampledFrom([]time.Duration{0, time.Second, 7 * time.Minute}).Draw(t, "precision")
	if r.StartsAt == 0 && r.Ranks(rules.ByFinish) { // without a start, the time of day is truncated
		r.TimePrecision = min(r.TimePrecision, time.Second)
	}
	if !flip("no clock") {
		r.Clock = rules.Clock{Enabled: true, TeamStart: flip("team start"), Limit: drawMinutes(t, "limit", 90)}
		if !flip("no late penalty") {
			r.Clock.LatePoints = 2
			r.Clock.LatePer = time.Minute
			r.Clock.LateMax = drawMinutes(t, "latest", 60)
			r.FinishRequired = true
		}
	}
	pause := date("pause", time.Minute)
	for i, id := range raceClues {
		c := rules.Clue{
			ID:           id,
			ClueSettings: rules.ClueSettings{Points: rapid.SampledFrom([]int64{50, 0, 100}).Draw(t, "points")},
			Bonuses:      raceTeams,
		}
		cost := rapid.Int64Range(0, 20).Draw(t, "cost")
		penalty := drawMinutes(t, "penalty", 5)
		c.Hints = []rules.Hint{{ID: "h", Cost: 20 - cost, Penalty: penalty, At: date("hint", time.Minute)}}
		c.Skip = &rules.Skip{Cost: cost, Penalty: penalty}
		// A cost that is due only with the finish is a reason not to finish, and the organizer has asked for it.
		c.Wrong = rules.WrongAnswer{Cost: cost, Penalty: penalty, IfSolved: id != raceFinish && flip("if solved")}
		c.ClosesAt = date("closing", time.Hour)
		if i > 0 && flip("gated") {
			c.Unlock = rapid.SampledFrom([]rules.Cond{
				{Op: rules.Solved, Clue: uint16(i - 1)},
				{Op: rules.MinScore, K: 40},
				{Op: rules.SinceStart, Delay: 10 * time.Minute},
			}).Draw(t, "unlock")
		}
		r.Clues = append(r.Clues, c)
	}
	return func(origin fsm.Time) *rules.Hunt {
		moved := must(rules.Decode(uncompressed(&r)))
		moved.Opened = origin
		times := []*fsm.Time{&moved.StartsAt, &moved.EndsAt}
		for i := range moved.Clues {
			times = append(times, &moved.Clues[i].ClosesAt, &moved.Clues[i].Hints[0].At)
		}
		for _, at := range times {
			if *at != 0 {
				*at += origin
			}
		}
		if pause != 0 {
			moved.Pauses = fsm.Pauses{{From: origin + pause, Until: origin + pause + state.Micros(10*time.Minute)}}
		}
		return moved
	}
}

func drawRanking(t *rapid.T) []rules.Criterion {
	return rapid.SampledFrom([][]rules.Criterion{
		{rules.ByPoints, rules.ByLastScore},
		{rules.BySolves, rules.BySolveTime},
		{rules.ByLastSolve},
		{rules.ByPoints, rules.ByElapsed},
		{rules.ByFinish, rules.BySolveTime},
	}).Draw(t, "ranking")
}

// drawRace returns a race in which each team ends with an answer to the finish clue.
func drawRace(t *rapid.T, ranking []rules.Criterion, dates bool) race {
	r := race{rules: drawRules(t, ranking, dates)}
	staggered := r.rules(epoch).Clock.TeamStart || !dates || rapid.Bool().Draw(t, "staggered")
	kinds := rapid.SampledFrom([]string{"right", "wrong", "right", "hint", "right", "skip", "time"})
	for team := range raceTeams {
		if staggered {
			r.starts[team] = time.Minute + drawMinutes(t, "start", 60)
		}
		var after time.Duration
		add := func(kind string, clue fsm.ClueID) {
			after += time.Second + drawMinutes(t, "wait", 10)
			r.actions = append(r.actions, raceAction{team, after, kind, clue})
		}
		for range rapid.IntRange(2, 8).Draw(t, "actions") {
			add(kinds.Draw(t, "kind"), rapid.SampledFrom(raceClues[:3]).Draw(t, "clue"))
		}
		add(rapid.SampledFrom([]string{"wrong", "hint"}).Draw(t, "before the finish"), raceFinish)
		add("right", raceFinish)
	}
	return r
}

// raceRun is a race that has been played.
type raceRun struct {
	*machine
	t       *testing.T
	rules   *rules.Hunt
	now     fsm.Time
	version uint64
	solves  map[int]fsm.Time // of the actions that were ranked solves, by index
}

// play ignores the actions that the rules reject.
func (r race) play(t *testing.T, origin fsm.Time) *raceRun {
	run := &raceRun{machine: newMachine(), t: t, rules: r.rules(origin), now: origin, solves: map[int]fsm.Time{}}
	applyAt(t, run.machine, origin, partition.Init(0, fsm.Range{Last: fsm.Slots - 1}, 0))
	run.install(*run.rules)
	type step struct {
		at     fsm.Time
		op     Command
		action int
	}
	var steps []step
	for team, start := range r.starts {
		create := &CreateTeam{Envelope: to(benchTeam(team), "k")}
		if run.rules.Clock.TeamStart {
			steps = append(steps, step{at: origin + state.Micros(start), op: &Start{Envelope: create.Envelope}})
		} else if start != 0 {
			create.StartsAt = origin + state.Micros(start)
		}
		applyAt(t, run.machine, origin, create)
	}
	for i, a := range r.actions {
		steps = append(steps, step{origin + state.Micros(r.starts[a.team]+a.after), a.command(), i})
	}
	slices.SortStableFunc(steps, func(a, b step) int { return cmp.Compare(a.at, b.at) })
	for _, s := range steps {
		got := applyAt(t, run.machine, s.at, s.op).Submission
		if got != nil && got.Verdict == view.VerdictCorrect && got.Ranked {
			run.solves[s.action] = s.at
		}
	}
	run.now = origin + state.Micros(raceLength)
	return run
}

func (a raceAction) command() Command {
	e := to(benchTeam(a.team), a.after.String())
	e.Version = 1
	switch a.kind {
	case "hint":
		return &TakeHint{Envelope: e, Clue: a.clue, Hint: "h"}
	case "skip":
		return &SkipClue{Envelope: e, Clue: a.clue}
	case "time":
		return &Adjust{Envelope: e, Kind: view.AdjustTime, Value: int64(5 * time.Minute), Reason: "penalty"}
	case "wrong":
		return &Submit{Envelope: e, Clue: a.clue, Answer: e.Key, Digest: digest(e.Key)}
	}
	return &Submit{Envelope: e, Clue: a.clue, Match: Correct}
}

func (run *raceRun) install(compiled rules.Hunt) {
	run.version++
	install := partition.InstallHunt("h", 1, run.version, fsm.Layout{}, uncompressed(&compiled))
	if err := applyAt(run.t, run.machine, run.now, install).Err; err != nil {
		run.t.Fatal(err)
	}
}

// raceResult is a team's line in the results.
type raceResult struct {
	Score   int64
	Place   int // math.MaxInt if it has none
	Placing view.Placing
	Times   view.Times
	Elapsed time.Duration
}

// close closes the hunt, and returns the results of all teams.
func (run *raceRun) close() map[fsm.TeamID]raceResult {
	closed := *run.rules
	closed.State = rules.Closed
	run.install(closed)
	results := map[fsm.TeamID]raceResult{}
	for team := range raceTeams {
		results[benchTeam(team)] = raceResult{Place: math.MaxInt}
	}
	for _, row := range run.Board("h", 1, "", nil, raceTeams).Rows {
		place := cmp.Or(row.Key.Rank(run.Better("h", 1, row.Place)), math.MaxInt)
		results[row.Team] = raceResult{row.Score, place, row.Key.Placing(), row.Times, row.Elapsed}
	}
	return results
}

func requireSameResults(t *rapid.T, got, want map[fsm.TeamID]raceResult) {
	if !maps.Equal(got, want) {
		t.Fatalf("the results are\n%+v, want\n%+v", got, want)
	}
}

func TestLeavingOutTheFinishGainsNothing(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		r := drawRace(rt, rapid.SampledFrom([][]rules.Criterion{
			{rules.ByPoints, rules.ByLastScore},
			{rules.ByPoints, rules.ByElapsed},
			{rules.ByPoints, rules.ByLastScore, rules.BySolves, rules.ByLastSolve}, // the default without points
		}).Draw(rt, "ranking"), true)
		finished := r.play(t, epoch).close()
		for team := range raceTeams {
			without := r
			without.actions = slices.DeleteFunc(slices.Clone(r.actions), func(a raceAction) bool {
				return a.team == team && a.clue == raceFinish && a.kind == "right"
			})
			id := benchTeam(team)
			if got := without.play(t, epoch).close()[id]; got.Place < finished[id].Place {
				rt.Fatalf("%s has %+v with its finish, and %+v without", id, finished[id], got)
			}
		}
	})
}

func TestMovingAllTimesChangesNoRank(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		r := drawRace(rt, drawRanking(rt), true)
		requireSameResults(rt, r.play(t, epoch+state.Micros(time.Hour)).close(), r.play(t, epoch).close())
	})
}

// TestMovingOneTeamChangesNoRank holds if neither the rules nor the ranking depend on the time of day.
func TestMovingOneTeamChangesNoRank(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		ranking := slices.DeleteFunc(drawRanking(rt), func(by rules.Criterion) bool { return by == rules.ByFinish })
		r := drawRace(rt, ranking, false)
		moved := r
		moved.starts[0] += time.Hour
		requireSameResults(rt, moved.play(t, epoch).close(), r.play(t, epoch).close())
	})
}

func TestEditAndReverseChangeNothing(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		r := drawRace(rt, drawRanking(rt), true)
		edited := drawRules(rt, drawRanking(rt), true)(epoch)
		edited.Clues = edited.Clues[:rapid.IntRange(1, len(raceClues)).Draw(rt, "remaining clues")]
		edited.Revoked = rapid.SliceOfN(rapid.SampledFrom(raceClues), 0, 3).Draw(rt, "revoked")
		if rapid.Bool().Draw(rt, "without prices") {
			edited.Clues[0] = rules.Clue{ID: edited.Clues[0].ID}
		}
		run := r.play(t, epoch)
		run.install(*edited)
		run.install(*run.rules)
		requireSameResults(rt, run.close(), r.play(t, epoch).close())
	})
}

func TestRepairEqualsPlay(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		r := drawRace(rt, drawRanking(rt), true)
		solves := r.play(t, epoch).solves
		if len(solves) == 0 {
			return
		}
		i := rapid.SampledFrom(slices.Sorted(maps.Keys(solves))).Draw(rt, "lost solve")
		lost := r.actions[i]
		// Both runs omit the later play that the lost solve may have unlocked.
		clues := r.rules(epoch).Clues
		r.actions = slices.DeleteFunc(r.actions, func(a raceAction) bool {
			gate := clues[slices.Index(raceClues, a.clue)].Unlock.Op
			dependent := gate == rules.Solved || gate == rules.MinScore
			return a.team == lost.team && a.after > lost.after && a.clue != lost.clue && dependent
		})
		onTime := r.play(t, epoch)
		r.actions = slices.Delete(r.actions, i, i+1)
		repaired := r.play(t, epoch)
		if rapid.Bool().Draw(rt, "after closing") {
			repaired.close()
		}
		repair := &Adjust{
			Envelope: to(benchTeam(lost.team), "repair"), Kind: view.AdjustSolve, Clue: lost.clue, Reason: "battery",
			At: solves[i],
		}
		if err := applyAt(t, repaired.machine, repaired.now, repair).Err; err != nil {
			rt.Fatal(err)
		}
		requireSameResults(rt, repaired.close(), onTime.close())
		got := fmt.Sprint(repaired.Solves("h", 1, 0))
		if want := fmt.Sprint(onTime.Solves("h", 1, 0)); got != want {
			rt.Fatalf("the first solves are %s, want %s", got, want)
		}
	})
}
