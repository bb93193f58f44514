//go:build full

package httpapi_test

import (
	"fmt"
	"runtime"
	"strings"
	"testing"

	"cairn/fsm/controller"
	"cairn/httpapi/internal/apitest"
)

// inflatingArchive returns a small archive with 100 MB of answers.
func inflatingArchive(t *testing.T) string {
	const line = `{"team":"t%d","at":"2021-01-01T00:00:00Z","events":[{%s}]}` + "\n"
	const guess = `"type":"submitted","number":%d,"clue":"gate","verdict":"nudge","answer":"%s"`
	var events strings.Builder
	for team := range 500 {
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
	archive := inflatingArchive(t)
	before := heap()
	if a := s.do(t, "POST", "/v1/hunts/maze/results", apitest.Organizer, archive); a.code(t) != "budget_exceeded" {
		t.Fatal(a.body)
	}
	grown := heap() - before
	b := s.budget(t)
	t.Logf("an archive of %d KiB took %d MiB of heap, and %d MiB of the budget",
		len(archive)>>10, grown>>20, b.UsedBytes>>20)
	if grown > controller.DefaultBudget || !b.Low {
		t.Errorf("the budget is %+v", b)
	}
}
