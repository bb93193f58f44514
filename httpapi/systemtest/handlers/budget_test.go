package handlers

import (
	"fmt"
	"strings"
	"testing"

	"cairn/fsm/controller/catalog"
	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
)

const budgetPath = "/v1/hunts/maze/budget"

func (s *server) budget(t *testing.T) (b rest.Budget) {
	t.Helper()
	s.must(t, &b, "GET", budgetPath, apitest.Organizer, "")
	return b
}

func (s *server) setBudget(t *testing.T, bytes int) {
	t.Helper()
	s.must(t, nil, "PUT", budgetPath, apitest.Admin, fmt.Sprintf(`{"bytes":%d}`, bytes))
}

// untilBudgetExceeded repeats a request until it fails, and returns how often it succeeded.
func untilBudgetExceeded(t *testing.T, send func(i int) response) int {
	t.Helper()
	for i := range 1_000 {
		if a := send(i); a.status >= 300 {
			if a.code(t) != "budget_exceeded" || !strings.Contains(a.body, "admin") {
				t.Fatal(a.body)
			}
			return i
		}
	}
	t.Fatal("there is no limit")
	return 0
}

func TestBudgetWarnsAndIsRaised(t *testing.T) {
	s := newServer(t)
	red, blue := s.withMaze(t)
	s.setBudget(t, catalog.MinBudget)
	guess := func(team, token string) response {
		body := `{"clue":"gate","answer":"` + strings.Repeat("語", 1_000) + `"}`
		return s.do(t, "POST", teamsPath+"/"+team+"/submissions", token, body)
	}
	warned := 0
	accepted := untilBudgetExceeded(t, func(int) response {
		if s.budget(t).Low {
			warned++
		}
		return guess("red", red)
	})
	if a := guess("blue", blue); a.status >= 300 || warned < accepted/4 || warned > accepted/2 {
		t.Errorf("%d of %d guesses followed the warning, and another team got %s", warned, accepted, a.body)
	}
	s.setBudget(t, 2*catalog.MinBudget)
	if a := guess("red", red); a.status >= 300 || s.budget(t).Low {
		t.Errorf("after raising the budget: %s", a.body)
	}
	untilBudgetExceeded(t, func(int) response {
		return s.do(t, "PATCH", teamsPath+"/red", apitest.Organizer, `{"meta":{"a":"`+strings.Repeat("x", 4_000)+`"}}`)
	})
	s.setBudget(t, catalog.MinBudget)
	s.must(t, nil, "POST", "/v1/hunts/maze/erase", apitest.Organizer, `{"photos":true,"positions":true}`)
	s.must(t, nil, "POST", teamsPath+"/blue/reset", apitest.Organizer, "")
	s.must(t, nil, "DELETE", teamsPath+"/red", apitest.Organizer, "")
	if b := s.budget(t); b.Percent != 0 {
		t.Errorf("after a deletion: %+v", b)
	}
}

func TestBudgetCoversTheCatalog(t *testing.T) {
	s := newServer(t)
	s.withMaze(t)
	create := func(i int) response {
		return s.do(t, "POST", "/v1/hunts", apitest.Organizer, strings.Replace(secret, "secret", fmt.Sprint("h", i), 1))
	}
	if n := untilBudgetExceeded(t, create); n != catalog.MaxCreatedHunts-1 {
		t.Errorf("an organizer created %d more hunts", n)
	}
	s.setBudget(t, catalog.MinBudget)
	if a := create(99); a.status != 201 {
		t.Errorf("a hunt whose budget an admin has set still counts: %s", a.body)
	}
	untilBudgetExceeded(t, func(int) response {
		return s.do(t, "POST", "/v1/hunts/maze/notices", apitest.Organizer, `{"text":"`+strings.Repeat("x", 1_000)+`"}`)
	})
	clues := `"clues": [`
	untilBudgetExceeded(t, func(i int) response {
		clues += fmt.Sprintf(`{"id":"c%d","answers":["a"],"prompt":"%s"},`, i, strings.Repeat("x", 60_000))
		a := s.do(t, "PUT", "/v1/hunts/maze", apitest.Organizer, strings.Replace(maze, `"clues": [`, clues, 1), "If-Match", "*")
		if !strings.Contains(a.body, "storage budget") {
			t.Error("no warning that 500 teams will not fit")
		}
		return a
	})
}

func TestOnlyAnAdminsImportRaisesTheBudget(t *testing.T) {
	for token, want := range map[string]int64{apitest.Organizer: 64 << 20, apitest.Admin: 128 << 20} {
		s := newServer(t)
		s.withMaze(t)
		s.must(t, nil, "POST", teamsPath+":batch", token, strings.Repeat(`{"name":"T"}`+"\n", 1_600))
		if b := s.budget(t); b.Bytes != want {
			t.Errorf("%s: %+v, want %d bytes", token, b, want)
		}
	}
}
