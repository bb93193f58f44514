package game

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"cairn/fsm"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

// chainedRules returns rules that rank by release time. All clues are in a round that opens after some timers, and
// each clue opens a second after the next one.
func chainedRules(clues, timers int) *rules.Hunt {
	round := rules.Cond{Op: rules.All}
	for i := range timers {
		round.Of = append(round.Of, rules.Cond{Op: rules.SinceStart, Delay: time.Duration(i+1) * time.Millisecond})
	}

	r := &rules.Hunt{Ranking: []rules.Criterion{rules.ByPoints, rules.ByReleaseTime}}
	for i := range clues {
		clue := rules.Clue{
			ID:           fsm.ClueID(fmt.Sprint("clue-", i)),
			ClueSettings: rules.ClueSettings{Points: 10},
			Unlock:       round,
		}
		if i+1 < clues {
			afterNext := rules.Cond{Op: rules.SinceUnlock, Clue: uint16(i + 1), Delay: time.Second}
			clue.Unlock = rules.Cond{Op: rules.All, Of: []rules.Cond{round, afterNext}}
		}
		r.Clues = append(r.Clues, clue)
	}
	return r
}

// installNext installs rules as the next version of the hunt that populated creates, and returns the rejection.
func installNext(t testing.TB, m *machine, r *rules.Hunt) *fsm.Error {
	t.Helper()
	version := m.hunt("h", 1).Version + 1
	return applyAt(t, m, epoch+fsm.Time(version), partition.InstallHunt("h", 1, version, fsm.Layout{}, r.Encode())).Err
}

// TestChainedUnlocksTakeLinearWork checks that the work of an edit and of a guess grows with the sum of the clues and
// the timers, and not with their product.
func TestChainedUnlocksTakeLinearWork(t *testing.T) {
	const teams, clues, timers = 10, 200, 150
	const perEvaluation = 15 * (clues + timers)
	m := populated(t, teams, 4)
	draft := tenClues()
	draft.State = rules.Draft
	if err := installNext(t, m, draft); err != nil {
		t.Fatal(err)
	}

	var rejection *fsm.Error
	steps := countSteps(t, func() { rejection = installNext(t, m, chainedRules(clues, timers)) })
	if rejection != nil || steps > teams*perEvaluation {
		t.Errorf("the edit took %d steps for each team: %v", steps/teams, rejection)
	}

	solve := benchSubmit(0, 7)
	solve.Version = 3
	var b batch
	b.Add(epoch+fsm.Time(time.Hour.Microseconds()), solve)
	predicted := m.MaxSteps(Encode(solve))
	steps = countSteps(t, func() { apply(t, m, &b) })
	if steps > 4*perEvaluation || predicted < steps/2 {
		t.Errorf("the guess took %d steps, and %d were predicted", steps, predicted)
	}
}

// A stranger can fill a team's journal, and then name photos that it lacks. If those commands counted as cheap, the
// guesses of other hunts would queue behind them.
func TestWithdrawalCountsItsJournal(t *testing.T) {
	const submissions = 30
	m := populated(t, 1, submissions)

	withdrawal := &WithdrawPhoto{Envelope: to(benchTeam(0), "w"), Clue: "clue-0", Media: "absent"}
	if predicted := m.MaxSteps(Encode(withdrawal)); predicted < submissions*entrySteps {
		t.Errorf("%d steps are predicted for rewriting %d records", predicted, submissions)
	}
}

// wideRules returns tenClues with a last clue that takes about the given steps. Rules with different salts differ.
func wideRules(steps int, salt fsm.Time, ranking ...rules.Criterion) *rules.Hunt {
	r := tenClues()
	r.Ranking = append(r.Ranking, ranking...)
	operands := slices.Repeat([]rules.Cond{{Op: rules.AtTime, At: 2*epoch + salt}}, steps-len(r.Clues))
	r.Clues[9].Unlock = rules.Cond{Op: rules.Any, Of: operands}
	return r
}

func TestCheckUnlockCost(t *testing.T) {
	anchored := wideRules(MaxUnlockSteps/3, 0)
	anchored.Clues[9].Unlock.Of[0] = rules.Cond{Op: rules.SinceUnlock, Delay: time.Second}

	for name, c := range map[string]struct {
		next   *rules.Hunt
		advice string // empty if the rules are accepted
	}{
		"at the limit":                    {next: wideRules(MaxUnlockSteps, 0)},
		"a round's condition counts once": {next: chainedRules(200, 1_000)},
		"over the limit":                  {next: wideRules(MaxUnlockSteps+1, 0), advice: "shorten"},
		"since_unlock":                    {next: anchored, advice: "since_unlock"},
	} {
		err := CheckUnlockCost(c.next)
		if (err == nil) != (c.advice == "") || (err != nil && !strings.Contains(err.Error(), c.advice)) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// TestPastUnlocksAreLimited makes edits that are each within the limits, but whose revisions add up.
func TestPastUnlocksAreLimited(t *testing.T) {
	const teams, steps = 400, 40_000
	m := populated(t, teams, 0)
	for salt := range fsm.Time(6) {
		if err := installNext(t, m, wideRules(steps, salt, rules.ByReleaseTime)); err != nil {
			t.Fatal(err)
		}
	}

	if got, want := len(m.hunt("h", 1).Durable.Revisions), MaxPastUnlockSteps/steps; got != want {
		t.Errorf("%d revisions are left, want %d", got, want)
	}
	if err := m.Check(); err != nil {
		t.Error(err)
	}
}

// TestCalendarKeepsItsRevisions adds a clue on each of 24 days. The hunt has a condition on the score, so each edit
// leaves a revision that values the teams' play again.
func TestCalendarKeepsItsRevisions(t *testing.T) {
	const teams, days = 200, 24
	m := populated(t, teams, 4)
	r := tenClues()
	r.Ranking = []rules.Criterion{rules.ByPoints, rules.ByReleaseTime}
	r.Clues[9].Unlock = rules.Cond{Op: rules.MinScore, K: 20}
	for day := range days {
		r.Clues = append(r.Clues, rules.Clue{
			ID:           fsm.ClueID(fmt.Sprint("day-", day)),
			ClueSettings: rules.ClueSettings{Points: 10},
		})
		if err := installNext(t, m, r); err != nil {
			t.Fatal(err)
		}
	}

	if got := len(m.hunt("h", 1).Durable.Revisions); got != days {
		t.Errorf("%d revisions are left, want %d", got, days)
	}
	for i := range 50 {
		if err := applyOne(t, m, &CreateTeam{Envelope: to(benchTeam(teams+i), "k"), Name: "A"}).Err; err != nil {
			t.Fatalf("team %d: %v", teams+i+1, err)
		}
	}
}

// TestPastScoreConditionsAreLimited lets a team's history grow after many edits of a condition on the score, each of
// which values that history again.
func TestPastScoreConditionsAreLimited(t *testing.T) {
	const edits = 100
	m := populated(t, 2, 0)
	bonus := func(id fsm.TeamID, key int) {
		t.Helper()
		cmd := &Adjust{Envelope: to(id, fmt.Sprint(key)), Kind: view.AdjustPoints, Value: 1, Reason: "bonus"}
		if err := applyOne(t, m, cmd).Err; err != nil {
			t.Fatalf("bonus %d: %v", key, err)
		}
	}

	// Both teams get the last clue through the first condition, and reach none of the later conditions.
	busy, quiet := benchTeam(0), benchTeam(1)
	bonus(busy, -1)
	bonus(quiet, -1)
	r := tenClues()
	r.Clues = append(r.Clues, rules.Clue{ID: "last"})
	for k := range edits {
		r.Clues[10].Unlock = rules.Cond{Op: rules.MinScore, K: 1 + k*10_000}
		if err := installNext(t, m, r); err != nil {
			t.Fatal(err)
		}
	}
	wantLastClue := func(id fsm.TeamID, want bool) {
		t.Helper()
		steps := 0
		h := m.hunt("h", 1).countingUnlocks(&steps)
		team, _ := h.Teams.Get(id)
		has := h.UnlockedAt(team, 10) != fsm.Never
		if has != want || max(steps, h.unlockSteps(team)) > 3*MaxPastUnlockSteps {
			t.Errorf("%s has the clue: %v, after %d of %d steps", id, has, steps, h.unlockSteps(team))
		}
	}
	wantLastClue(busy, true)

	// The busy team can go on, at a bounded cost, and keeps the clue.
	for key := range 2_000 {
		bonus(busy, key)
	}
	wantLastClue(busy, true)

	// Its history takes nothing from the other team, also in the next version.
	if err := installNext(t, m, r); err != nil {
		t.Fatal(err)
	}
	wantLastClue(quiet, true)

	// The busy team would lose a clue whose condition on the score is replaced now, so that edit needs a confirmation.
	r.Clues = append(r.Clues, rules.Clue{ID: "later", Unlock: rules.Cond{Op: rules.MinScore, K: 1_000}})
	if err := installNext(t, m, r); err != nil {
		t.Fatal(err)
	}
	for threshold, want := range map[int]bool{1_500: false, 3_000: true} {
		r.Clues[11].Unlock.K = threshold
		q := CompareResults{Version: m.hunt("h", 1).Version, Rules: r.Encode(), Only: busy}
		if got := must(m.of("h", 1).CompareResults(q)).DropsUnlocks; got != want {
			t.Errorf("with the threshold %d, DropsUnlocks is %v", threshold, got)
		}
	}
}

// A later unlock would raise a clue's falling points, so a team must not get one by making its history long.
func TestLongHistoryDelaysNoUnlock(t *testing.T) {
	m := populated(t, 1, 0)
	bonus := func(key int) {
		t.Helper()
		cmd := &Adjust{Envelope: to(benchTeam(0), fmt.Sprint(key)), Kind: view.AdjustPoints, Value: 1, Reason: "bonus"}
		if err := applyOne(t, m, cmd).Err; err != nil {
			t.Fatalf("bonus %d: %v", key, err)
		}
	}
	unlock := func() (at fsm.Time, forgets bool) {
		h := m.hunt("h", 1)
		team, _ := h.Teams.Get(benchTeam(0))
		return h.UnlockedAt(team, 10), h.ForgetsPastScores(team)
	}

	// The condition stays the same, but each edit of points is a new revision of it.
	bonus(-1)
	r := tenClues()
	r.Clues = append(r.Clues, rules.Clue{ID: "last", Unlock: rules.Cond{Op: rules.MinScore, K: 1}})
	for range 100 {
		r.Clues[0].Points++
		if err := installNext(t, m, r); err != nil {
			t.Fatal(err)
		}
	}
	before, _ := unlock()

	for key := range 2_000 {
		bonus(key)
	}
	if after, forgets := unlock(); after > before || !forgets {
		t.Errorf("the unlock has moved from %v to %v; the team forgets past scores: %v", before, after, forgets)
	}
}

// withPastUnlock returns a machine whose team has clue-0 only through the first version, and the last of some costly
// versions that have followed.
func withPastUnlock(t *testing.T, edits fsm.Time) (m *machine, r *rules.Hunt) {
	m = populated(t, 1, 0)
	for salt := range edits {
		r = wideRules(40_000, salt)
		timer := rules.Cond{Op: rules.SinceStart, Delay: time.Hour}
		for i := range r.Clues {
			r.Clues[i].Unlock = rules.Cond{Op: rules.All, Of: []rules.Cond{r.Clues[i].Unlock, timer}}
		}
		if err := installNext(t, m, r); err != nil {
			t.Fatal(err)
		}
	}
	wantPastUnlock(t, m)
	return m, r
}

func wantPastUnlock(t *testing.T, m *machine) {
	t.Helper()
	h := m.hunt("h", 1)
	team, _ := h.Teams.Get(benchTeam(0))
	if h.UnlockedAt(team, h.Index["clue-0"]) > m.LogTime() {
		t.Fatalf("with %d revisions, the team has lost its clue", len(h.Durable.Revisions))
	}
}

func TestPauseDropsNoRevision(t *testing.T) {
	m, r := withPastUnlock(t, 1)
	for range 5 {
		r.State, r.Pauses = rules.Paused, r.Pauses.Begin(m.LogTime()+1)
		if err := installNext(t, m, r); err != nil {
			t.Fatal(err)
		}
		r.State, r.Pauses = rules.Open, r.Pauses.End(m.LogTime()+1)
		if err := installNext(t, m, r); err != nil {
			t.Fatal(err)
		}
	}

	wantPastUnlock(t, restored(t, m))
	if steps := m.hunt("h", 1).Gates.Cost.Steps(); steps > MaxUnlockSteps+MaxPastUnlockSteps {
		t.Errorf("the unlocks take %d steps", steps)
	}
}

// An archive has no past revisions, and the restore of one hunt has only those that fit in a command.
func TestCopiesKeepPastUnlocks(t *testing.T) {
	ref := fsm.HuntRef{ID: "h", Incarnation: 1}
	m, r := withPastUnlock(t, 3)

	t.Run("import", func(t *testing.T) {
		imported := newMachine()
		applyAt(t, imported, m.LogTime(), partition.Init(0, fsm.Range{Last: fsm.Slots - 1}, 0))
		applyAt(t, imported, m.LogTime(), partition.InstallHunt("h", 1, 1, fsm.Layout{}, r.Encode()))
		for _, cmd := range exportAll(t, m, ref, 10) {
			if err := applyAt(t, imported, m.LogTime(), cmd).Err; err != nil {
				t.Fatal(err)
			}
		}
		wantPastUnlock(t, imported)
	})

	t.Run("restore", func(t *testing.T) {
		back := restoreInto(t, m.LogTime(), ref, m.hunt("h", 1))
		if len(back.hunt("h", 1).Durable.Revisions) == len(m.hunt("h", 1).Durable.Revisions) {
			t.Fatal("the restore has dropped no revision")
		}
		wantPastUnlock(t, back)
	})
}

// TestProgressQueriesAreLimited checks that no query evaluates the unlocks of many expensive teams at once.
func TestProgressQueriesAreLimited(t *testing.T) {
	m := populated(t, 200, 0)
	if err := installNext(t, m, wideRules(10_000, 0)); err != nil {
		t.Fatal(err)
	}
	r := NewReader(m.Machine, fsm.HuntRef{ID: "h", Incarnation: 1})

	scan, err := r.ScanProgress(view.ScanProgress{Teams: 200, Limit: 200})
	if err != nil || len(scan.Keys) > 10 || scan.Next == "" {
		t.Errorf("a scan read %d teams: %v", len(scan.Keys), err)
	}
	if _, err := r.ListProgress(view.ListProgress{Teams: m.hunt("h", 1).Teams.Keys()}); err == nil {
		t.Error("one query listed all teams")
	}
}

// BenchmarkLongestInstallation installs edits with expensive conditions for 1,000 teams.
func BenchmarkLongestInstallation(b *testing.B) {
	for name, r := range map[string]*rules.Hunt{"teams": chainedRules(200, 150), "conditions": chainedRules(200, 1_240)} {
		b.Run(name, func(b *testing.B) {
			m := populated(b, 1_000, 4)
			draft := tenClues()
			draft.State = rules.Draft
			_ = installNext(b, m, draft)

			// Another start replaces every gate.
			var versions [2][]byte
			for i := range versions {
				r.StartsAt = fsm.Time(1 + i)
				versions[i] = r.Encode()
			}
			for version := uint64(3); b.Loop(); version++ {
				cmd := partition.InstallHunt("h", 1, version, fsm.Layout{}, versions[version%2])
				if err := applyOne(b, m, cmd).Err; err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
