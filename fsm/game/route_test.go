package game

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"cairn/fsm"
	"cairn/fsm/game/rules"
	"cairn/fsm/partition"
)

// route reads a script's options for closing, skipping and routes.
func (s *script) route(r *rules.Hunt, c *rules.Clue, w words) {
	if v, ok := w.opt["closes"]; ok {
		c.ClosesAt = epoch + s.span(v)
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

// williams is the plain definition of a row of the design that spread routes follow.
func williams(n int, row uint32) []int {
	if n == 0 {
		return nil
	}

	units := []int{1, n - 1}
	for u := 2; u < n-u; u++ {
		if gcd(u, n) == 1 {
			units = append(units, u, n-u)
		}
	}

	first := int(row % uint32(n))
	u := units[row/uint32(n)%uint32(len(units))]
	order := make([]int, n)
	for step := range order {
		offset := (step + 1) / 2
		if step%2 == 0 {
			offset = n - offset
		}
		order[step] = (first + u*offset) % n
	}
	return order
}

func gcd(a, b int) int {
	for b != 0 {
		rest := a % b
		a = b
		b = rest
	}
	return a
}

// TestWilliamsIsBalanced compares the design with the lower bound of ceil(teams/stations) for
// both measures. With an odd number of stations, a leg can have one team more.
func TestWilliamsIsBalanced(t *testing.T) {
	for n := 2; n <= 25; n++ {
		var orders [][]int
		for teams := 1; teams <= 5*n; teams++ {
			order := williams(n, uint32(teams-1))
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
		HuntSettings: rules.HuntSettings{FinishClue: "finish"},
		Routes:       []rules.Route{{Round: "r", Open: 1, Spread: true}},
		Clues:        []rules.Clue{{ID: "finish", Round: "r"}},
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
