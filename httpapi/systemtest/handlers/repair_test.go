package handlers

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
)

// The tests in this file make the mistakes that organizers make, and repair them.

// testHunt is hunt "h" on a server, with the tokens of its teams.
type testHunt struct {
	*server
	t      testing.TB
	tokens map[string]string
	keys   int
}

// newTestHunt creates hunt "h" from the fields of a document.
func newTestHunt(t testing.TB, fields string, teams ...string) *testHunt {
	t.Helper()
	h := &testHunt{server: newServer(t), t: t, tokens: map[string]string{}}
	h.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, testDocument(fields))
	for _, id := range teams {
		h.tokens[id] = h.team(t, "h", id)
	}
	return h
}

// testDocument returns the hunt "h", which is public unless the fields say otherwise.
func testDocument(fields string) string {
	if !strings.Contains(fields, `"public"`) {
		fields = `"public":true,` + fields
	}
	return `{"id":"h",` + fields + `}`
}

func (h *testHunt) edit(fields string) {
	h.t.Helper()
	h.must(h.t, nil, "PUT", "/v1/hunts/h", apitest.Organizer, testDocument(fields), "If-Match", "*")
}

// post sends a request under a new key.
func (h *testHunt) post(out any, path, token, body string) {
	h.t.Helper()
	h.keys++
	h.must(h.t, out, "POST", "/v1/hunts/h"+path, token, body, "Idempotency-Key", fmt.Sprint("key-", h.keys))
}

func (h *testHunt) guess(team, clue, answer string) (s rest.Submission) {
	h.t.Helper()
	h.post(&s, "/teams/"+team+"/submissions", h.tokens[team], fmt.Sprintf(`{"clue":%q,"answer":%q}`, clue, answer))
	return s
}

// wantBoard compares the organizers' leaderboard, as "rank team score" per row. The team and
// the end of its timeline must have the same score.
func (h *testHunt) wantBoard(want ...string) {
	h.t.Helper()
	var board rest.Leaderboard
	h.must(h.t, &board, "GET", "/v1/hunts/h/leaderboard?consistency=strong", apitest.Organizer, "")
	var got []string
	for _, row := range board.Leaderboard {
		got = append(got, fmt.Sprint(row.Rank, " ", row.Team, " ", row.Score))
		var team rest.Team
		var timeline rest.Timeline
		h.must(h.t, &team, "GET", "/v1/hunts/h/teams/"+string(row.Team)+"?consistency=strong", apitest.Organizer, "")
		h.must(h.t, &timeline, "GET", "/v1/hunts/h/teams/"+string(row.Team)+"/timeline?consistency=strong",
			apitest.Organizer, "")
		if last := timeline.Events[len(timeline.Events)-1]; team.Score != row.Score || last.Score != row.Score {
			h.t.Errorf("%s has %d points on the leaderboard, %d as a team and %d in its timeline",
				row.Team, row.Score, team.Score, last.Score)
		}
	}
	if !slices.Equal(got, want) {
		h.t.Errorf("the leaderboard is %q, want %q", got, want)
	}
}

func (h *testHunt) wantClues(team string, want ...string) {
	h.t.Helper()
	var clues rest.Clues
	h.must(h.t, &clues, "GET", "/v1/hunts/h/teams/"+team+"/clues", h.tokens[team], "")
	var got []string
	for _, c := range clues.Clues {
		got = append(got, string(c.ID))
	}
	if !slices.Equal(got, want) {
		h.t.Errorf("%s has the clues %q, want %q", team, got, want)
	}
}

func TestRepairEndsAt(t *testing.T) {
	schedule := func(times string) string {
		return times + `,"after_end":"unranked","clues":[{"id":"a","points":10,"answers":["apple"]}]`
	}
	h := newTestHunt(t, schedule(`"ends_at":"2001-01-01T00:00:00Z"`), "red")
	if s := h.guess("red", "a", "apple"); s.Ranked || s.Score != 0 {
		t.Fatalf("a solve after the end: %+v", s)
	}
	h.wantBoard()

	h.edit(schedule(`"ends_at":"2999-01-01T00:00:00Z"`))
	h.wantBoard("1 red 10")
	h.edit(schedule(`"starts_at":"2998-01-01T00:00:00Z"`))
	h.wantBoard()
}

func TestRepairPoints(t *testing.T) {
	clues := `"clues":[{"id":"a","points":1000,"answers":["apple"]},{"id":"b","points":20,"answers":["pear"]},
		{"id":"c","answers":["plum"],"unlock":{"score":500}},{"id":"d","points":500,"answers":["fig"]}]`
	h := newTestHunt(t, clues, "red", "blue", "green")
	h.guess("red", "a", "apple")
	h.guess("blue", "b", "pear")
	h.wantBoard("1 red 1000", "2 blue 20")

	h.edit(strings.Replace(clues, "1000", "10", 1))
	h.wantBoard("1 blue 20", "2 red 10")
	h.guess("green", "a", "apple")
	h.wantClues("red", "a", "b", "c", "d")
	h.wantClues("green", "a", "b", "d")

	var retry rest.Submission
	h.must(t, &retry, "POST", "/v1/hunts/h/teams/red/submissions", h.tokens["red"], `{"clue":"a","answer":"apple"}`, "Idempotency-Key", "key-1")
	if !retry.Replayed || retry.Points != 1000 || retry.Score != 1000 {
		t.Errorf("a retry did not get the original response: %+v", retry)
	}
}

func TestRepairRemovedClue(t *testing.T) {
	h := newTestHunt(t, `"clues":[{"id":"a","points":10,"answers":["apple"]},{"id":"b","answers":["pear"]},
		{"id":"c","answers":["plum"],"unlock":{"any":["a","b"]}}]`, "red", "blue")
	h.guess("red", "a", "apple")

	h.edit(`"clues":[{"id":"b","answers":["pear"]},{"id":"c","answers":["plum"],"unlock":"b"}]`)
	h.wantClues("red", "b", "c")
	h.wantClues("blue", "b")
	h.wantBoard("1 red 10")
}

func TestRepairMissedAnswer(t *testing.T) {
	const clues = `"matching":"strict",
		"clues":[{"id":"a","points":10,"answers":["color"],"hints":[{"id":"h","text":"US","cost":3}]},
		{"id":"b","answers":["pear"],"unlock":"a"}]`
	h := newTestHunt(t, clues, "red", "blue", "green")
	missed := h.guess("red", "a", "Colour!")
	h.guess("blue", "a", "color")
	h.guess("green", "a", "hue")
	h.post(nil, "/teams/red/hints", h.tokens["red"], `{"clue":"a","hint":"h"}`)

	h.wantRejudge(`{"clue":"a","accept":"colour","dry_run":true}`, "red a unsolved solved Colour! 13")
	h.wantBoard("1 blue 10", "2 red -3")
	if s := h.guess("green", "a", "colour"); s.Verdict != "incorrect" {
		t.Errorf("a dry run added the answer: %+v", s)
	}

	changes := h.wantRejudge(`{"clue":"a","accept":"colour"}`, "green a unsolved solved colour 10", "red a unsolved solved Colour! 13")
	if at := changes[1].At; at == nil || *at != missed.At {
		t.Errorf("the solve is at %v, the guess at %v", at, missed.At)
	}
	h.wantBoard("1 red 10", "2 blue 10", "3 green 10")
	h.wantClues("red", "a", "b")
	h.wantRejudge(`{"clue":"a","accept":"colour"}`)

	h.edit(clues)
	h.wantRejudge(`{}`)
	h.wantRejudge(`{"revoke":true}`, "green a solved unsolved  -10", "red a solved unsolved  -13")
	h.wantBoard("1 blue 10", "2 red -3")
	h.wantClues("red", "a")
}
