package handlers

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
)

const feedClues = `"attempts":{"cooldown":"none"},"clues":[{"id":"a","answers":["apple"]},{"id":"b","answers":["f{x}"]}]`

// feed returns all pages of the feed, as "team answer", and their number.
func (h *testHunt) feed(query string) (rows []string, pages int) {
	h.t.Helper()
	for token := ""; pages == 0 || token != ""; pages++ {
		var page rest.HuntSubmissions
		h.must(h.t, &page, "GET", "/v1/hunts/h/submissions?page_token="+token+"&"+query, apitest.Organizer, "")
		for _, s := range page.Submissions {
			rows = append(rows, string(s.Team)+" "+s.Answer)
		}
		token = page.NextPageToken
	}
	return rows, pages
}

func TestFeedFilters(t *testing.T) {
	h := newTestHunt(t, feedClues, "red", "blue")
	h.guess("red", "a", "Äpfel")
	second := h.guess("blue", "a", "apple")
	h.post(nil, "/teams/red/adjustments", apitest.Organizer, `{"kind":"points","value":1,"reason":"not a submission"}`)
	h.guess("red", "b", "apple")
	for query, want := range map[string]string{
		"page_size=1":                  "red apple, blue apple, red Äpfel",
		"clue=a":                       "blue apple, red Äpfel",
		"team=red&page_size=1":         "red apple, red Äpfel",
		"verdict=correct":              "blue apple",
		"answer=äPF":                   "red Äpfel",
		"since=" + second.At.String():  "red apple, blue apple",
		"clue=b&verdict=correct":       "",
		"clue=b&answer=apple&team=red": "red apple",
	} {
		if rows, _ := h.feed(query); strings.Join(rows, ", ") != want {
			t.Errorf("%s: got %q, want %s", query, rows, want)
		}
	}
	var first rest.HuntSubmissions
	h.must(t, &first, "GET", "/v1/hunts/h/submissions?page_size=1", apitest.Organizer, "")
	s := first.Submissions[0]
	if s.TeamName != "Team red" || s.Submission.Submission != "2" || s.Verdict != "incorrect" {
		t.Errorf("the newest submission is %+v", s)
	}
	for query, want := range map[string]int{
		"verdict=right": 400, "since=today": 400, "clue=A": 400, "team=A": 400, "team=ghost": 404,
		"clue=a&page_token=" + first.NextPageToken: 400,
	} {
		if r := h.do(t, "GET", "/v1/hunts/h/submissions?"+query, apitest.Organizer, ""); r.status != want {
			t.Errorf("%s: %d %s, want %d", query, r.status, r.body, want)
		}
	}
}

// TestLongJournal covers a team whose guesses take several queries.
func TestLongJournal(t *testing.T) {
	h := newTestHunt(t, feedClues, "red")
	var lines strings.Builder
	for i := range 5_000 {
		lines.WriteString(batchLine(fmt.Sprint("k", i), "red", "a", fmt.Sprint("guess ", i, ".")))
	}
	h.post(nil, "/submissions:batch", apitest.Organizer, lines.String())
	if rows, pages := h.feed("answer=guess+0."); !slices.Equal(rows, []string{"red guess 0."}) || pages != 1 {
		t.Errorf("searching for the oldest guess gave %q in %d pages", rows, pages)
	}
	h.wantRejudge(`{"clue":"a","accept":"guess 4999"}`, "red a unsolved solved guess 4999. 0")
	h.wantRejudge(`{"clue":"a","accept":"guess 1022"}`, "red a solved solved guess 1022. 0")
}

func TestWrongAnswers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newTestHunt(t, feedClues, "red", "blue", "green")
		want := func(query string, want ...string) {
			t.Helper()
			var list rest.WrongAnswers
			h.must(t, &list, "GET", "/v1/hunts/h/wrong_answers?"+query, apitest.Organizer, "")
			var got []string
			for _, w := range list.WrongAnswers {
				got = append(got, fmt.Sprintf("%s %s %d/%d", w.Clue, w.Answer, w.Teams, w.Count))
			}
			if !slices.Equal(got, want) {
				t.Errorf("%s: got %q, want %q", query, got, want)
			}
		}
		for _, g := range [][3]string{
			{"red", "a", "Pear!"},
			{"red", "a", "PEAR"},
			{"blue", "a", "pear"},
			{"green", "a", "plum"},
			{"green", "a", "apple"},
			{"green", "a", "after the solve"},
			{"red", "b", "f{X}"},
			{"blue", "b", "F{x}"},
		} {
			h.guess(g[0], g[1], g[2])
		}
		want("", "a pear 2/3", "a plum 1/1", "b F{x} 1/1", "b f{X} 1/1")

		h.guess("blue", "a", "plum")
		scatters := h.cluster.Calls("Scatter")
		want("page_size=2", "a pear 2/3", "a plum 1/1")
		if h.cluster.Calls("Scatter") != scatters {
			t.Error("a repeated request read the partitions")
		}
		time.Sleep(2 * time.Second)
		want("page_size=2", "a pear 2/3", "a plum 2/2")
		h.guess("red", "a", "plum")
		want("page_size=1&consistency=strong", "a plum 3/3")
		want("clue=b", "b F{x} 1/1", "b f{X} 1/1")

		h.edit(`"clues":[{"id":"a","answers":["plum"],"nudges":[{"value":"pear","reply":"No."}]},{"id":"b","answers":[{"value":"f{y}","normalize":"case"}]}]`)
		want("", "b f{X} 2/2")
		r := h.do(t, "GET", "/v1/hunts/h/wrong_answers?clue=c", apitest.Organizer, "")
		if r.status != http.StatusNotFound {
			t.Errorf("an unknown clue: %d %s", r.status, r.body)
		}
	})
}
