//go:build full

package handlers

import (
	"compress/gzip"
	"encoding/csv"
	"fmt"
	"net/http"
	"net/http/httptest"
	"reflect"
	"strings"
	"testing"

	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
)

// largestWrite records the size of the largest write.
type largestWrite struct {
	*httptest.ResponseRecorder
	size int
}

func (w *largestWrite) Write(p []byte) (int, error) {
	w.size = max(w.size, len(p))
	return w.ResponseRecorder.Write(p)
}

// TestLongLeaderboardsAreStreamed compares each form of a whole leaderboard with its pages.
func TestLongLeaderboardsAreStreamed(t *testing.T) {
	const teams, batch = 60_000, 10_000
	h := newTestHunt(t, `"clues":[{"id":"a","points":5,"answers":["a"]}]`, "winner")
	h.guess("winner", "a", "a")
	h.must(t, nil, "PUT", "/v1/hunts/h/budget", apitest.Admin, `{"bytes":1073741824}`)
	for first := 1; first < teams; first += batch {
		var lines strings.Builder
		for i := first; i < min(first+batch, teams); i++ {
			fmt.Fprintf(&lines, `{"id":"t%d","name":"Team %d"}`+"\n", i, i)
		}
		h.must(t, nil, "POST", "/v1/hunts/h/teams:batch", apitest.Organizer, lines.String())
	}

	var rows []rest.Row
	for token := ""; rows == nil || token != ""; {
		var page rest.Leaderboard
		h.get(&page, "/leaderboard?include=all&page_size=1000&page_token="+token, apitest.Organizer)
		rows, token = append(rows, page.Leaderboard...), page.NextPageToken
	}
	if len(rows) != teams {
		t.Fatalf("the pages have %d rows", len(rows))
	}

	read := func(query string, headers ...string) response {
		t.Helper()
		r := httptest.NewRequest(http.MethodGet, "/v1/hunts/h/leaderboard?include=all&"+query, nil)
		for i := 0; i < len(headers); i += 2 {
			r.Header.Set(headers[i], headers[i+1])
		}
		w := &largestWrite{ResponseRecorder: httptest.NewRecorder()}
		h.ServeHTTP(w, r)
		if w.size > 128<<10 || w.Header().Get("Content-Length") != "" {
			t.Errorf("%s was built whole: one write has %d bytes", query, w.size)
		}
		return response{w.Code, w.Header(), w.Body.String()}
	}

	var whole rest.Leaderboard
	read("paginate=false").decode(t, &whole)
	if !reflect.DeepEqual(whole.Leaderboard, rows) {
		t.Errorf("the %d rows of paginate=false differ from the pages", len(whole.Leaderboard))
	}

	var feed rest.CTFtimeFeed
	read("format=ctftime").decode(t, &feed)
	winner := rest.CTFtimeStanding{Pos: 1, Team: "Team winner", Score: 5}
	if len(feed.Standings) != teams || feed.Standings[0] != winner {
		t.Errorf("the feed has %d rows, beginning with %v", len(feed.Standings), feed.Standings[:1])
	}

	table := read("format=csv", "Accept-Encoding", "gzip")
	plain, err := gzip.NewReader(strings.NewReader(table.body))
	if err != nil {
		t.Fatal(err)
	}
	lines, err := csv.NewReader(plain).ReadAll()
	if err != nil || len(lines) != 1+teams {
		t.Fatalf("%d lines: %v", len(lines), err)
	}
	for i, row := range rows {
		if lines[1+i][1] != string(row.Team) {
			t.Fatalf("line %d is %q, want team %s", 1+i, lines[1+i], row.Team)
		}
	}

	tag := table.header.Get("ETag")
	if again := read("format=csv", "If-None-Match", tag); again.status != http.StatusNotModified {
		t.Errorf("an unchanged leaderboard gives %d", again.status)
	}
	h.team(t, "h", "late")
	expire()
	if changed := read("format=csv", "If-None-Match", tag); changed.status != http.StatusOK {
		t.Errorf("a changed leaderboard gives %d", changed.status)
	}
}
