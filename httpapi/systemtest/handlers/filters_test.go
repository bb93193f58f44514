package handlers

import (
	"net/http"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"cairn/httpapi/internal/apitest"
)

const filteredHunt = `"state":"open","public":true,"photos":{"album":true},"stations":[{"id":"gate"}],"revoked_clues":["gone"],
	"clues":[{"id":"a","answers":["x"]},{"id":"b","answers":[{"kind":"photo"}]}]`

// wantFilter requires the status of a list with a filter, and a text in its body.
func (h *timedHunt) wantFilter(token, path string, status int, text string) {
	h.t.Helper()
	if !strings.HasPrefix(path, "/v1") {
		path = "/v1/hunts/h" + path
	}
	if a := h.do(h.t, "GET", path, token, ""); a.status != status || !strings.Contains(a.body, text) {
		h.t.Errorf("%s: got %d %.300s, want %d with %q", path, a.status, a.body, status, text)
	}
}

var listsByDivision = []string{
	"/leaderboard?", "/leaderboard?consistency=strong&", "/leaderboard?consistency=stale&", "/leaderboard?format=csv&",
	"/leaderboard?format=ctftime&", "/leaderboard/history?", "/results?", "/results?format=iof&", "/progress?",
}

func TestMisspelledDivisionIsAnError(t *testing.T) {
	withTimedHunt(t, filteredHunt, func(_ *testing.T, h *timedHunt) {
		h.wantFilter("", "/leaderboard?division=Juniors", http.StatusOK, "") // it has no teams yet

		h.add(`a,"division":"Juniors"`, `b,"division":"Staff","kind":"test"`)
		time.Sleep(2 * time.Second) // until the empty leaderboard has left the cache
		for _, list := range listsByDivision {
			h.wantFilter(apitest.Organizer, list+"division=Juniors", http.StatusOK, "")
			h.wantFilter(apitest.Organizer, list+"division=Staff", http.StatusOK, "")
			h.wantFilter(apitest.Organizer, list+"division=Juniros", http.StatusBadRequest, "it has Juniors")
		}

		// The cached leaderboard lacks this division.
		h.add(`c,"division":"Seniors"`)
		h.wantFilter("", "/leaderboard?division=Seniors", http.StatusOK, "")

		// The division of a test team is known only to staff, and to that team.
		h.wantFilter(h.tokens["b"], "/leaderboard?division=Staff", http.StatusOK, "")
		for _, token := range []string{"", h.tokens["a"]} {
			h.wantFilter(token, "/leaderboard?division=Staff", http.StatusBadRequest, `it has Juniors, Seniors"`)
		}
	})

	withTimedHunt(t, filteredHunt+`,"divisions":[{"id":"w21"}]`, func(_ *testing.T, h *timedHunt) {
		for _, list := range listsByDivision {
			h.wantFilter(apitest.Organizer, list+"division=w21", http.StatusOK, "")
			h.wantFilter(apitest.Organizer, list+"division=w12", http.StatusBadRequest, "it has w21")
		}
		h.wantFilter("", "/leaderboard?division=w21", http.StatusOK, `"leaderboard":[]`)
		h.wantFilter("", "/leaderboard/history?division=w21", http.StatusOK, `"history":[]`)
		h.wantFilter("", "/leaderboard/ctftime?division=w21", http.StatusOK, `{"standings":[]}`)
	})
}

func TestMisspelledFilterIsAnError(t *testing.T) {
	withTimedHunt(t, filteredHunt, func(_ *testing.T, h *timedHunt) {
		h.add("owls")

		// Each list is empty for most of its valid values too.
		for list, valid := range map[string][]string{
			"/submissions?clue=":          {"a", "gone"},
			"/submissions?team=":          {"owls"},
			"/wrong_answers?clue=":        {"a"},
			"/gallery?clue=":              {"b", "gone"},
			"/gallery?team=":              {"owls"},
			"/photos.zip?clue=":           {"b"},
			"/photos.zip?team=":           {"owls"},
			"/teams/owls/album?clue=":     {"b"},
			"/teams/owls/album.zip?clue=": {"b"},
			"/timeline?team=":             {"owls"},
			"/sheets/stations?clue=":      {"a", "gate"},
			"/sheets/cards?team=":         {"owls"},
		} {
			for _, value := range valid {
				h.wantFilter(apitest.Admin, list+value, http.StatusOK, "")
			}
			h.wantFilter(apitest.Admin, list+"typo", http.StatusNotFound, "typo")
		}

		h.wantFilter(apitest.Admin, "/sheets/stations?clue=a", http.StatusOK, "nothing to print")
		h.wantFilter(apitest.Admin, "/v1/hunts?state=draft&series=h", http.StatusOK, "")
		h.wantFilter(apitest.Admin, "/v1/audit?action=prize&hunt=h", http.StatusOK, "")
		for _, list := range []string{"/v1/hunts?series=", "/v1/hunts?owner=", "/v1/audit?hunt="} {
			h.wantFilter(apitest.Admin, list+"typo", http.StatusBadRequest, "typo")
		}

		// A team cannot search for the ids of clues.
		h.wantFilter(h.tokens["owls"], "/teams/owls/album?clue=typo", http.StatusOK, "")
	})
}

func TestSeriesFilterHidesPrivateHunts(t *testing.T) {
	withTimedHunt(t, `"public":false,`+sheetsHunt, func(_ *testing.T, h *timedHunt) {
		h.wantFilter("", "/v1/hunts?series=h", http.StatusBadRequest, "there is no series")
		h.wantFilter("", "/v1/hunts?series=typo", http.StatusBadRequest, "there is no series")
	})
}

func TestAuditFilterTakesDocumentedActions(t *testing.T) {
	manual, err := os.ReadFile(repository + "/docs/operate/security.md")
	if err != nil {
		t.Fatal(err)
	}
	_, table, found := strings.Cut(string(manual), "| subject | actions |")
	if !found {
		t.Fatal("the manual has no table of actions")
	}
	table, _, _ = strings.Cut(table, "\n\n")

	withTimedHunt(t, filteredHunt, func(_ *testing.T, h *timedHunt) {
		for _, action := range regexp.MustCompile("[|,] `(\\w+\\.\\w+)`").FindAllStringSubmatch(table, -1) {
			h.wantFilter(apitest.Admin, "/v1/audit?action="+action[1], http.StatusOK, "")
		}
		h.wantFilter(apitest.Admin, "/v1/audit?action=teams", http.StatusBadRequest, "team, token")
		h.wantFilter(apitest.Admin, "/v1/audit?action=team.remove", http.StatusBadRequest, "delete")
	})
}

func TestMisspelledEnumeratedFilterIsAnError(t *testing.T) {
	withTimedHunt(t, filteredHunt, func(_ *testing.T, h *timedHunt) {
		for _, list := range []string{
			"/submissions?verdict=", "/inbox?state=", "/inbox?kind=", "/leaderboard?include=", "/leaderboard?view=",
			"/leaderboard?category=", "/leaderboard/history?category=", "/results?category=", "/v1/hunts?state=",
		} {
			h.wantFilter(apitest.Admin, list+"typo", http.StatusBadRequest, "must")
		}
	})
}
