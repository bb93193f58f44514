//go:build full

package handlers

import (
	"fmt"
	"runtime"
	"strings"
	"testing"

	"cairn/fsm/controller/catalog"
	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
)

// inflatingArchive returns a small archive with 200 kB of answers for each team.
func inflatingArchive(t *testing.T, teams int) string {
	const line = `{"team":"t%d","at":"2021-01-01T00:00:00Z","events":[{%s}]}` + "\n"
	const guess = `"type":"submitted","number":%d,"clue":"gate","verdict":"nudge","answer":"%s"`
	var events strings.Builder
	for team := range teams {
		fmt.Fprintf(&events, line, team, `"type":"registered","name":"T","kind":"normal"`)
		for n := range 50 {
			fmt.Fprintf(&events, line, team, fmt.Sprintf(guess, n+1, strings.Repeat("x", 4_000)))
		}
	}
	files := unzip(t, mazeArchive(t))
	files["events.ndjson"] = events.String()
	return rezip(files)
}

func TestDefaultBudgetStopsAnArchive(t *testing.T) {
	heap := func() int64 {
		var m runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&m)
		return int64(m.HeapAlloc)
	}
	s := newServer(t)
	s.must(t, nil, "POST", "/v1/hunts", apitest.Admin, maze)
	archive := inflatingArchive(t, 500)
	before := heap()
	if a := s.do(t, "POST", "/v1/hunts/maze/results", apitest.Organizer, archive); a.code(t) != "budget_exceeded" {
		t.Fatal(a.body)
	}
	grown := heap() - before
	b := s.budget(t)
	t.Logf("an archive of %d KiB took %d MiB of heap, and %d MiB of the budget",
		len(archive)>>10, grown>>20, b.UsedBytes>>20)
	if grown > catalog.DefaultBudget || !b.Low {
		t.Errorf("the budget is %+v", b)
	}
}

// The hunts are created while they are all empty, so each has the largest budget. Maintain never runs.
func TestImportsIntoManyHuntsShareTheQuota(t *testing.T) {
	s := newServer(t)
	ada := s.creator(t, "Ada")
	hunts := make([]string, 12)
	for i := range hunts {
		hunts[i] = s.ownHunt(t, ada.Secret, strings.Replace(maze, "maze", fmt.Sprint("maze", i), 1))
	}

	archive := inflatingArchive(t, 50)
	var stored int64
	var last response
	for _, hunt := range hunts {
		last = s.do(t, "POST", hunt+"/results", ada.Secret, archive)
		var b rest.Budget
		s.must(t, &b, "GET", hunt+"/budget", ada.Secret, "")
		stored += b.UsedBytes
	}

	t.Logf("%d hunts store %d bytes", len(hunts), stored)
	if quota := catalog.DefaultQuota.StateBytes; stored < quota*9/10 || stored > quota*5/4 {
		t.Errorf("the hunts store %d MiB under a quota of %d", stored>>20, quota>>20)
	}
	last.exceeds(t, "64 MiB for the teams")
	s.must(t, nil, "POST", hunts[len(hunts)-1]+"/teams", ada.Secret, `{"name":"A class"}`)
}
