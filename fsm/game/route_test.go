package game

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"cairn/fsm"
	"cairn/fsm/game/internal/state"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
	"cairn/fsm/wire"
)

// route reads a script's options for closing, skipping and routes.
func (s *script) route(r *rules.Hunt, c *rules.Clue, w words) {
	if v, ok := w.opt["closes"]; ok {
		c.Closes = epoch + s.span(v)
	}
	if f := strings.Split(w.opt["skip"], "/"); len(f) == 3 {
		c.Skip = &rules.Skip{After: s.duration(f[0]), Cost: int64(s.number(f[1])), Penalty: s.duration(f[2])}
	}
	f := strings.Split(w.opt["route"], "/")
	c.Round = f[0]
	if len(f) == 3 {
		r.Routes = append(r.Routes, rules.Route{Round: f[0], Spread: f[1] == "spread", Open: int(s.number(f[2]))})
	}
}

// threshold reads after:DELAY, since:DELAY:ID, since_unlock:DELAY:ID, at:TIME, score:N or solves:N.
func (s *script) threshold(f []string, number map[string]uint16) rules.Cond {
	switch f[0] {
	case "after":
		return rules.Cond{Op: rules.SinceStart, Delay: s.duration(f[1])}
	case "since":
		return rules.Cond{Op: rules.SinceSolve, Delay: s.duration(f[1]), Clue: number[f[2]]}
	case "since_unlock":
		return rules.Cond{Op: rules.SinceUnlock, Delay: s.duration(f[1]), Clue: number[f[2]]}
	case "at":
		return rules.Cond{Op: rules.AtTime, At: epoch + s.span(f[1])}
	case "score":
		return rules.Cond{Op: rules.MinScore, K: int(s.number(f[1]))}
	}
	return rules.Cond{Op: rules.MinSolves, K: int(s.number(f[1]))}
}

// sharing returns the most teams that have the same station at the same step, and the same leg.
func sharing[T comparable](orders [][]T) (station, leg int) {
	stations, legs := map[[2]any]int{}, map[[2]T]int{}
	for _, order := range orders {
		for step, at := range order {
			stations[[2]any{step, at}]++
			if step > 0 {
				legs[[2]T{order[step-1], at}]++
			}
		}
	}
	return slices.Max(slices.Collect(maps.Values(stations))), slices.Max(slices.Collect(maps.Values(legs)))
}

// TestWilliamsIsBalanced compares the design with the lower bound of ceil(teams/stations) for
// both measures. With an odd number of stations, a leg can have one team more.
func TestWilliamsIsBalanced(t *testing.T) {
	for n := 2; n <= 25; n++ {
		var orders [][]int
		for teams := 1; teams <= 5*n; teams++ {
			order := state.Williams(n, uint32(teams-1))
			if sorted := slices.Compact(slices.Sorted(slices.Values(order))); len(sorted) != n {
				t.Fatalf("%v is not an order of %d stations", order, n)
			}
			orders = append(orders, order)
			bound := (teams + n - 1) / n
			if station, leg := sharing(orders); station > bound || leg > bound+n%2 {
				t.Fatalf("%d teams on %d stations: %d share a station and %d a leg; the bound is %d",
					teams, n, station, leg, bound)
			}
		}
	}
}

func spreadRules(stations ...int) *rules.Hunt {
	r := &rules.Hunt{
		Finish: "finish", Routes: []rules.Route{{Round: "r", Open: 1, Spread: true}},
		Clues: []rules.Clue{{ID: "finish", Round: "r"}},
	}
	for _, n := range stations {
		r.Clues = append(r.Clues, rules.Clue{ID: fsm.ClueID(fmt.Sprintf("station-%d", n)), Round: "r"})
	}
	return r
}

func upTo(n int) (list []int) {
	for i := range n {
		list = append(list, i)
	}
	return list
}

func spreadHunt(t testing.TB, stations, teams int, numbered bool) *machine {
	m := populated(t, 0, 0)
	applyOne(t, m, partition.InstallHunt("h", 1, 2, fsm.Layout{}, spreadRules(upTo(stations)...).Encode()))
	for i := range teams {
		c := &CreateTeam{Envelope: to(benchTeam(i), "k")}
		if numbered {
			c.Position = uint32(i + 1)
		}
		applyOne(t, m, c)
	}
	return m
}

// routes returns each team's stations.
func routes(t rapid.TB, m *machine, teams int) (orders [][]fsm.ClueID) {
	for i := range teams {
		team, err := m.Team("h", 1, benchTeam(i))
		if err != nil || team.Route[len(team.Route)-1] != "finish" {
			t.Fatalf("team %d: %+v, %v", i, team, err)
		}
		orders = append(orders, team.Route[:len(team.Route)-1])
	}
	return orders
}

// TestSpreadRoutes measures how many teams share a station or a leg. Run it with -v for the table.
func TestSpreadRoutes(t *testing.T) {
	for _, c := range []struct {
		stations, added, teams int
		numbered               bool
		station, leg           int // the most that may share one
	}{
		{10, 0, 10, true, 1, 1},
		{9, 0, 9, true, 1, 2},
		{12, 0, 40, true, 4, 4},
		{15, 0, 150, true, 10, 10},
		{12, 2, 40, true, 9, 8},
		{12, 0, 40, false, 7, 7},
		{20, 0, 2000, false, 130, 130},
	} {
		m := spreadHunt(t, c.stations, c.teams, c.numbered)
		applyOne(t, m, partition.InstallHunt("h", 1, 3, fsm.Layout{},
			spreadRules(upTo(c.stations+c.added)...).Encode()))
		station, leg := sharing(routes(t, m, c.teams))
		t.Logf("%d+%d stations, %d teams, numbered %v: at most %d at a station and %d on a leg",
			c.stations, c.added, c.teams, c.numbered, station, leg)
		if station > c.station || leg > c.leg {
			t.Errorf("%+v: %d share a station and %d a leg", c, station, leg)
		}
	}
}

// TestSpreadOrderSurvivesEdits adds, removes and reorders stations. Two stations that a team
// had in some order must never swap.
func TestSpreadOrderSurvivesEdits(t *testing.T) {
	const teams = 4
	rapid.Check(t, func(r *rapid.T) {
		m := spreadHunt(t, rapid.IntRange(0, 8).Draw(r, "stations"), teams, rapid.Bool().Draw(r, "numbered"))
		precedes := map[[3]any]bool{}
		for version := range uint64(5) {
			for team, order := range routes(r, restored(t, m), teams) {
				for i, first := range order {
					for _, second := range order[i+1:] {
						if precedes[[3]any{team, first, second}] = true; precedes[[3]any{team, second, first}] {
							r.Fatalf("team %d: %s and %s were swapped in %v", team, first, second, order)
						}
					}
				}
			}
			stations := rapid.SliceOfDistinct(rapid.IntRange(0, 12), rapid.ID).Draw(r, "edit")
			applyAt(t, m, epoch+fsm.Time(version),
				partition.InstallHunt("h", 1, 3+version, fsm.Layout{}, spreadRules(stations...).Encode()))
		}
	})
}

// TestUnlocksAreKept checks the guarantee without the model: in random histories, a clue that a
// read showed is shown by every later read, and no submission finds it locked. Exempt are the
// organizer's corrections of the team, divisions, and taking the hunt back to before its start.
func TestUnlocksAreKept(t *testing.T) {
	checked := 0
	for seed := range uint64(20) {
		gen, m := newGenerator(seeded(seed), 1, 3, 400, 1_000), newMachine()
		shown := map[fsm.TeamID][]view.Clue{}
		for range 600 {
			now, op := gen.next()
			if c, ok := op.(*partition.Command); ok && c.Kind == partition.KindInstallHunt {
				compiled, _ := rules.Decode(installedRules(c))
				compiled.State = rules.Open
				compiled.Starts = min(compiled.Starts, m.LogTime())
				compiled.Clock.TeamStart = false
				compiled.Divisions = nil
				c.Body = wire.Marshal(partition.Installation{Rules: compiled.Encode()})
			}
			got, e := applyAt(t, m, now, op), op.Header()
			switch c := op.(type) {
			case *Undo, *PatchTeam, *ShiftStart:
				delete(shown, e.Team)
			case *Adjust:
				if c.Kind == view.AdjustUnsolve || c.Kind == view.AdjustSolve && c.At != 0 {
					delete(shown, e.Team)
				}
			case *Submit:
				if got.Err != nil && got.Err.Kind == fsm.ClueLocked && lists(shown[e.Team], c.Clue) &&
					hasClue(m, e, c.Clue) {
					t.Fatalf("seed %d: %s was shown to %s, but is locked", seed, c.Clue, e.Team)
				}
			}
			in, _ := m.Installed(gen.hunts[0])
			for _, id := range []fsm.TeamID{"team-0", "team-1", "team-2"} {
				team, err := m.Team(gen.hunts[0], in.Incarnation, id)
				if err != nil {
					delete(shown, id)
					continue
				}
				for _, c := range shown[id] {
					checked++
					if !lists(team.Clues, c.ID) && hasClue(m, &partition.Envelope{
						Hunt: gen.hunts[0], Incarnation: in.Incarnation,
					}, c.ID) {
						t.Fatalf("seed %d: %T locked %s for %s", seed, op, c.ID, id)
					}
				}
				shown[id] = append(shown[id], slices.DeleteFunc(team.Clues, func(c view.Clue) bool {
					return lists(shown[id], c.ID)
				})...)
			}
		}
	}
	if checked < 10_000 {
		t.Errorf("only %d clues were checked", checked)
	}
}

func lists(clues []view.Clue, id fsm.ClueID) bool {
	return slices.ContainsFunc(clues, func(c view.Clue) bool { return c.ID == id })
}

func hasClue(m *machine, e *partition.Envelope, id fsm.ClueID) bool {
	_, ok := m.hunt(e.Hunt, e.Incarnation).Index[id]
	return ok
}

// TestRevisionsAreBounded edits a hunt more often, and more widely, than it retains.
func TestRevisionsAreBounded(t *testing.T) {
	for _, c := range []struct{ edits, conds int }{{state.MaxRevisions + 5, 1}, {12, 20_000}} {
		m, compiled := populated(t, 1, 0), tenClues()
		for n := range c.edits {
			compiled.Clues[0].Unlock = rules.Cond{
				Op: rules.Any, Of: slices.Repeat([]rules.Cond{{Op: rules.AtTime, At: 2*epoch + fsm.Time(n)}}, c.conds),
			}
			applyAt(t, m, epoch+fsm.Time(n),
				partition.InstallHunt("h", 1, uint64(n+2), fsm.Layout{}, compiled.Encode()))
		}
		h := restored(t, m).hunt("h", 1)
		n := len(h.Durable.Revisions)
		if n == 0 || n >= c.edits || n > state.MaxRevisions || len(h.State()) > state.MaxRevisionBytes+1_000 {
			t.Errorf("%+v: %d revisions in %d bytes", c, n, len(h.State()))
		}
	}
}

// BenchmarkUnlock reports the cost of checking that a clue is unlocked, which every submission pays.
func BenchmarkUnlock(b *testing.B) {
	chain := spreadRules(upTo(20)...)
	chain.Routes = nil
	for i := 1; i < len(chain.Clues); i++ {
		chain.Clues[i].Unlock = rules.Cond{Op: rules.SinceUnlock, Clue: uint16(i - 1), Delay: time.Minute}
	}
	for name, compiled := range map[string]*rules.Hunt{
		"plain": tenClues(), "spread": spreadRules(upTo(20)...), "since_unlock": chain,
	} {
		b.Run(name, func(b *testing.B) {
			m := populated(b, 0, 0)
			applyOne(b, m, partition.InstallHunt("h", 1, 2, fsm.Layout{}, compiled.Encode()))
			applyOne(b, m, &CreateTeam{Envelope: to("red", "k")})
			h := m.hunt("h", 1)
			team, _ := h.Teams.Get("red")
			b.ReportAllocs()
			for b.Loop() {
				h.UnlockedAt(team, len(compiled.Clues)-1)
			}
		})
	}
}

// BenchmarkInstall installs versions that change every gate, in a partition with 100,000 ranked teams.
func BenchmarkInstall(b *testing.B) {
	m, versions := populated(b, 100_000, 4), [][]byte{spreadRules(upTo(20)...).Encode(), tenClues().Encode()}
	for n := uint64(2); b.Loop(); n++ {
		applyOne(b, m, partition.InstallHunt("h", 1, n, fsm.Layout{}, versions[n%2]))
	}
}
