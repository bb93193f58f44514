package game

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strconv"
	"testing"
	"time"

	"cairn/fsm"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

// These properties need no model: they compare the game with itself, as it judges the same guesses when they are made.

// course is a small hunt with its answers. Each clue has one station, or one for each of its parts.
type course struct {
	rules    *rules.Hunt
	stations [][]int // by clue
}

const courseStations = 5

// courseGuess is a scan of a station, or its code sent as the answer to a clue.
type courseGuess struct {
	station int
	clue    fsm.ClueID // empty for a scan
}

func (g *generator) course() course {
	const clues = 6
	r := &rules.Hunt{
		Ranking: []rules.Criterion{rules.ByPoints, rules.ByElapsed, rules.ByLastSolve},
		Divisions: []rules.Division{
			{ID: "north", Rounds: []string{"east"}}, {ID: "south", Rounds: []string{"west"}},
		},
		Clock:        rules.Clock{Enabled: g.one(2)},
		HuntSettings: rules.HuntSettings{FinishClue: "clue-5"},
	}
	for i := range r.Divisions {
		if g.one(4) {
			r.Divisions[i].Limit = 10*time.Second + g.seconds(30)
		}
	}
	for _, round := range []string{"east", "west"} {
		if !g.one(3) {
			r.Routes = append(r.Routes, rules.Route{Round: round, Open: 1 + g.pick(4)/3})
		}
	}

	tr := course{rules: r}
	for i := range clues {
		c := rules.Clue{
			ID: fsm.ClueID("clue-" + strconv.Itoa(i)), ClueSettings: rules.ClueSettings{Points: int64(5 * g.pick(4))},
			Round: [...]string{"", "east", "east", "west"}[g.pick(4)],
		}
		if i > 0 && g.one(2) {
			c.Unlock = g.cond(i, 1)
		}
		if g.one(10) {
			c.ClosesAt = epoch + fsm.Time(g.pick(40))*1_000_000
		}
		stations := g.shuffled(courseStations)[:1+g.pick(5)/4]
		if len(stations) > 1 {
			c.Parts = rules.Parts{Needed: 2, IDs: []uint32{uint32(stations[0] + 1), uint32(stations[1] + 1)}}
			slices.Sort(c.Parts.IDs)
		}
		r.Clues = append(r.Clues, c)
		tr.stations = append(tr.stations, stations)
	}
	return tr
}

// withMistakes returns a course that has some clues of another.
func (g *generator) withMistakes(right course) course {
	other := g.course()
	wrong := course{new(*right.rules), slices.Clone(right.stations)}
	wrong.rules.Clues = slices.Clone(right.rules.Clues)
	for range 1 + g.pick(3) {
		i := g.pick(len(right.stations))
		wrong.rules.Clues[i] = other.rules.Clues[i]
		wrong.stations[i] = other.stations[i]
	}
	if g.one(4) {
		wrong.rules.Routes = other.rules.Routes
	}
	if g.one(4) {
		wrong.rules.Divisions = other.rules.Divisions
	}
	return wrong
}

func (g *generator) courseGuesses() (list []courseGuess) {
	for range 10 + g.pick(30) {
		guess := courseGuess{station: g.pick(courseStations)}
		if g.one(4) {
			guess.clue = fsm.ClueID("clue-" + strconv.Itoa(g.pick(6)))
		}
		list = append(list, guess)
	}
	return list
}

// targets returns the clues that a guess is right for.
func (tr course) targets(guess courseGuess) (list []Target) {
	for i, c := range tr.rules.Clues {
		if slices.Contains(tr.stations[i], guess.station) && (guess.clue == "" || guess.clue == c.ID) {
			target := Target{Clue: c.ID, Match: Correct}
			if c.Parts.Needed > 0 {
				target.Part = uint32(guess.station + 1)
			}
			list = append(list, target)
		}
	}
	return list
}

// walk is one team on a course.
type walk struct {
	t *testing.T
	*machine
	course  course
	version uint64
	keys    int
	now     fsm.Time
}

var walkedHunt = fsm.HuntRef{ID: "h", Incarnation: 1}

func newWalk(t *testing.T, tr course, division string) *walk {
	w := &walk{t: t, machine: newMachine(), now: epoch}
	w.must(partition.Init(0, fsm.Range{Last: fsm.Slots - 1}, 0))
	w.install(tr)
	w.must(&CreateTeam{Envelope: w.envelope(), Division: division})
	return w
}

func (w *walk) must(op operation) outcome {
	w.t.Helper()
	got := applyAt(w.t, w.machine, w.now, op)
	if got.Err != nil {
		w.t.Fatalf("%T: %v", op, got.Err)
	}
	return got
}

func (w *walk) envelope() partition.Envelope {
	w.keys++
	e := to("red", strconv.Itoa(w.keys))
	e.Version = w.version
	return e
}

func (w *walk) install(tr course) {
	w.course = tr
	w.version++
	w.must(partition.InstallHunt("h", 1, w.version, fsm.Layout{}, uncompressed(tr.rules)))
}

// guess makes a guess at a second of the hunt, and reports whether it was recorded.
func (w *walk) guess(second int, guess courseGuess) bool {
	w.now = epoch + fsm.Time(second)*1_000_000
	answer := strconv.Itoa(guess.station)
	cmd := &Submit{Envelope: w.envelope(), Clue: guess.clue, Answer: answer, Digest: digest(answer)}
	if targets := w.course.targets(guess); len(targets) > 0 {
		cmd.Match, cmd.Part = Correct, targets[0].Part
		if guess.clue == "" {
			cmd.Target, cmd.Others = targets[0].Clue, targets[1:]
		}
	}
	return applyAt(w.t, w.machine, w.now, cmd).Err == nil
}

// rejudge does what the service does, and returns the number of changes.
func (w *walk) rejudge(revoke bool) int {
	scanned := w.Guesses(walkedHunt, view.ScanGuesses{}).Teams[0]
	team := TeamRejudges{Team: "red"}
	for _, c := range w.course.rules.Clues {
		cmd := Rejudge{Clue: c.ID, Mark: scanned.Mark, Revoke: revoke}
		for _, g := range scanned.Guesses {
			station, _ := strconv.Atoi(g.Answer)
			targets := w.course.targets(courseGuess{station, g.Clue})
			if i := slices.IndexFunc(targets, func(t Target) bool { return t.Clue == c.ID }); i >= 0 {
				cmd.Right = append(cmd.Right, RightGuess{g.Seq, targets[i].Part})
			} else if revoke && slices.Contains(g.AcceptedFor, c.ID) {
				cmd.Wrong = append(cmd.Wrong, g.Seq)
			}
		}
		team.Clues = append(team.Clues, cmd)
	}

	query := PlanRejudges{Version: w.version, Teams: []TeamRejudges{team}, Revoke: revoke}
	plan := must(w.of("h", 1).PlanRejudges(query))
	for _, planned := range slices.Backward(plan) { // any order will do
		planned.Command.Envelope = w.envelope()
		if got := w.must(&planned.Command); *got.Change != planned.Change {
			w.t.Fatalf("the preview is %+v, but the change %+v", planned.Change, *got.Change)
		}
	}
	return len(plan)
}

func (w *walk) moveTo(division string) {
	w.must(&PatchTeam{Envelope: w.envelope(), Division: &division})
}

// walkResult is what decides a team's rank.
type walkResult struct {
	Solves map[fsm.ClueID]fsm.Time // that count
	Score  int64
	Rank   view.RankKey
}

func (w *walk) result() walkResult {
	if err := w.Check(); err != nil {
		w.t.Fatal(err)
	}
	shown, _ := w.Team("h", 1, "red")
	r := walkResult{map[fsm.ClueID]fsm.Time{}, shown.Score, shown.Rank}
	for _, c := range shown.Clues {
		if c.Ranked {
			r.Solves[c.ID] = c.SolvedAt
		}
	}
	return r
}

// eachWalk runs a property on random courses. The property reports whether its case had anything to correct.
func eachWalk(t *testing.T, property func(t *testing.T, g *generator) bool) {
	const seeds = 300
	corrected := 0
	for seed := range uint64(seeds) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			if property(t, newGenerator(seeded(seed), 1, 1, 1, 1)) {
				corrected++
			}
		})
		if t.Failed() {
			return
		}
	}
	if corrected < seeds/10 {
		t.Errorf("only %d of %d cases had anything to correct", corrected, seeds)
	}
}

// Play under wrong rules, a correction and a rejudge with Revoke give the result of the same guesses under the right
// rules.
func TestRejudgeEqualsPlayUnderTheRightRules(t *testing.T) {
	eachWalk(t, func(t *testing.T, g *generator) bool {
		right := g.course()
		corrected, original := newWalk(t, g.withMistakes(right), "north"), newWalk(t, right, "north")
		for i, guess := range g.courseGuesses() {
			if corrected.guess(i+1, guess) { // a rejected guess has left nothing to judge again
				original.guess(i+1, guess)
			}
		}

		corrected.install(right)
		if g.one(2) { // the order of corrections does not matter
			corrected.rejudge(false)
		}
		changes := corrected.rejudge(true)
		if got, want := corrected.result(), original.result(); !reflect.DeepEqual(got, want) {
			t.Errorf("after the rejudge: %+v, but under the right rules: %+v", got, want)
		}
		if again := corrected.rejudge(true) + original.rejudge(true); again > 0 {
			t.Errorf("a rejudge makes %d changes to a result that is right", again)
		}
		return changes > 0
	})
}

func TestRejudgeWithoutRevokeOnlyGives(t *testing.T) {
	eachWalk(t, func(t *testing.T, g *generator) bool {
		right := g.course()
		w := newWalk(t, g.withMistakes(right), "north")
		for i, guess := range g.courseGuesses() {
			w.guess(i+1, guess)
		}
		if changes := w.rejudge(false); changes > 0 {
			t.Errorf("%d changes without a correction", changes)
		}

		w.install(right)
		before := w.result()
		changes := w.rejudge(false)
		after := w.result()
		for _, clue := range slices.Sorted(maps.Keys(before.Solves)) {
			if at, solved := after.Solves[clue]; !solved || at > before.Solves[clue] {
				t.Errorf("%s was solved at %v, and is now at %v", clue, before.Solves[clue], at)
			}
		}
		if again := w.rejudge(false); again > 0 {
			t.Errorf("a second rejudge makes %d changes", again)
		}
		return changes > 0
	})
}

// A team that is moved has no more than if it had always been in its new division, and has exactly that after a
// rejudge with Revoke. Moving it back changes nothing.
func TestMoveToAnotherDivision(t *testing.T) {
	eachWalk(t, func(t *testing.T, g *generator) bool {
		tr := g.course()
		finish := &tr.rules.Clues[5] // both divisions have it, and reach it in different ways
		finish.Round = ""
		finish.Unlock = rules.Cond{Op: rules.Any}
		for _, i := range g.shuffled(5)[:2] {
			finish.Unlock.Of = append(finish.Unlock.Of, rules.Cond{Op: rules.Solved, Clue: uint16(i)})
		}

		moved, native := newWalk(t, tr, "north"), newWalk(t, tr, "south")
		guesses := g.courseGuesses()
		for i, guess := range guesses {
			if moved.guess(i+1, guess) {
				native.guess(i+1, guess)
			}
		}

		before := moved.result()
		moved.moveTo("south")
		after := moved.result()
		for clue := range after.Solves {
			if !moved.hadUnlocked(clue, after.Solves[clue]) {
				t.Errorf("the team keeps %s, which it could not have reached", clue)
			}
		}
		moved.moveTo("north")
		if back := moved.result(); !reflect.DeepEqual(back, before) {
			t.Errorf("after moving back: %+v, but before: %+v", back, before)
		}

		moved.moveTo("south")
		moved.rejudge(true)
		if got, want := moved.result(), native.result(); !reflect.DeepEqual(got, want) {
			t.Errorf("after the move and a rejudge: %+v, but a team of that division has %+v", got, want)
		}
		return len(moved.hunt("h", 1).Teams.Values()[0].Suspended()) > 0
	})
}

// hadUnlocked reports whether the team's other solves unlock a clue by a time, in its division.
func (w *walk) hadUnlocked(clue fsm.ClueID, at fsm.Time) bool {
	h := w.hunt("h", 1)
	t := *h.Teams.Values()[0]
	t.Clues = t.Clues.Clone()
	p := t.Progress(h.Number[clue])
	p.Solved = false
	t.Clues.Set(p)
	return h.UnlockedAt(&t, h.Index[clue]) <= at
}
