package handlers

import (
	"fmt"
	"os"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	ranking "cairn/cluster/hunt/standings"
	"cairn/fsm"
	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
)

// wantEffect compares the changed places, as "team rank>rank score>score".
func (h *testHunt) wantEffect(effect *rest.ResultsChange, want ...string) {
	h.t.Helper()
	var got []string
	for _, c := range effect.Places {
		got = append(got,
			fmt.Sprintf("%s %d>%d %d>%d", c.Team, c.Before.Rank, c.After.Rank, c.Before.Score, c.After.Score))
	}
	if !slices.Equal(got, want) || effect.Teams != len(want) || effect.Unknown {
		h.t.Fatalf("the effect is %q (%+v), want %q", got, effect, want)
	}
}

func TestRepairsReportTheirWholeEffect(t *testing.T) {
	synctest.Test(t, testRepairsReportTheirWholeEffect)
}

func testRepairsReportTheirWholeEffect(t *testing.T) {
	const hunt = `"ranking":["points"],"clues":[{"id":"a","points":100,"first_solves":[30],"answers":[%q],
		"attempts":{"cost":5,"only_if_solved":true}}]`
	h := newTestHunt(t, fmt.Sprintf(hunt, "oxygen"), "ada", "ben")
	h.guess("ada", "a", "nitrogen")
	h.guess("ada", "a", "oxygen")
	h.guess("ben", "a", "oxygen")

	// Ada loses the clue and its bonus, which goes to Ben. Her wrong answer is no longer due.
	const adjustments, unsolve = "/v1/hunts/h/teams/ada/adjustments", `{"kind":"unsolve","clue":"a","reason":"Copied"}`
	var made, retried, undone rest.Adjustment
	h.must(t, &made, "POST", adjustments, apitest.Organizer, unsolve, "Idempotency-Key", "once")
	h.wantEffect(made.Results, "ben 2>1 100>130", "ada 1>2 125>0")
	h.must(t, &retried, "POST", adjustments, apitest.Organizer, unsolve, "Idempotency-Key", "once")
	h.must(t, &undone, "DELETE", adjustments+"/1", apitest.Organizer, "")
	h.wantEffect(undone.Results, "ada 2>1 0>125", "ben 1>2 130>100")
	if made.Points != -95 || retried.Points != -95 || undone.Points != 95 || retried.Results != nil {
		t.Errorf("made %+v, retried %+v, undone %+v", made, retried, undone)
	}

	// The corrected key refunds Ada's first answer. Ben's answer is now wrong, and is taken away only on request.
	h.edit(fmt.Sprintf(hunt, "nitrogen"))
	h.wantEffect(h.rejudge(`{}`).Results, "ada 1>1 125>130")
	h.wantEffect(h.rejudge(`{}`).Results)
	revoked := h.rejudge(`{"revoke":true}`)
	h.wantEffect(revoked.Results, "ben 2>2 100>0")
	if got := revoked.Changes[0].WrongAnswer; got != "oxygen" {
		t.Errorf("the answer that is now wrong is %q", got)
	}
}

func TestReportOfAnAdjustmentIsBounded(t *testing.T) {
	synctest.Test(t, testReportOfAnAdjustmentIsBounded)
}

func testReportOfAnAdjustmentIsBounded(t *testing.T) {
	h := newTestHunt(t, `"ranking":["points"],"clues":[{"id":"a","points":10,"answers":["x"]}]`)
	adjust := func(points int) (a rest.Adjustment) {
		h.post(&a, "/teams/t0/adjustments", apitest.Organizer,
			fmt.Sprintf(`{"kind":"points","value":%d,"reason":"Fair play"}`, points))
		return a
	}
	const scored = 30
	for i := range scored {
		team := fmt.Sprint("t", i)
		h.tokens[team] = h.team(t, "h", team)
		h.guess(team, "a", "x")
	}

	adjust(1)
	fall := adjust(-5).Results
	if n := len(fall.Places); fall.Teams != scored || n != 20 || fall.Places[n-1].Team != "t0" {
		t.Errorf("a fall from first to last place: %+v", fall)
	}

	for i := scored; i <= ranking.MaxReportedTeams; i++ {
		h.team(t, "h", fmt.Sprint("t", i))
	}
	if a := adjust(2); !a.Results.Unknown || a.Points != 2 || a.Score != 8 {
		t.Errorf("in a large hunt: %+v", a)
	}
}

// importedHunt returns the hunt "h" of an archive, on a server whose clock is later than any of its events.
func importedHunt(t *testing.T, archive string) *testHunt {
	later := fsm.Time(time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC).UnixMicro())
	h := &testHunt{server: newServerFrom(t, later), t: t}
	h.must(t, nil, "POST", "/v1/archives?results=true", apitest.Organizer, archive)
	return h
}

func TestArchivesCarryPrices(t *testing.T) {
	const hunt = `"ranking":["points"],"clues":[{"id":"a","answers":["x"],"attempts":{"cost":%d},"hints":[%s]}]`
	const hints = `{"id":"raised","text":"T","cost":%d},{"id":"deleted","text":"T","cost":%d}`
	h := newTestHunt(t, fmt.Sprintf(hunt, 1, fmt.Sprintf(hints, 0, 40)), "red")
	h.guess("red", "a", "no")
	h.post(nil, "/teams/red/hints", h.tokens["red"], `{"clue":"a","hint":"raised"}`)
	h.post(nil, "/teams/red/hints", h.tokens["red"], `{"clue":"a","hint":"deleted"}`)

	// Only the lower price changes a result, so only that edit needs a confirmation.
	edit := func(query, hints string) {
		document := testDocument(fmt.Sprintf(hunt, 9, hints))
		h.must(t, nil, "PUT", "/v1/hunts/h"+query, apitest.Organizer, document, "If-Match", "*")
	}
	edit("", fmt.Sprintf(hints, 50, 40))
	edit("?confirm=true", fmt.Sprintf(hints, 50, 4))
	edit("", `{"id":"raised","text":"T","cost":50}`)
	h.wantBoard("1 red -5")

	archive := h.must(t, nil, "GET", "/v1/hunts/h/export?results=true", apitest.Organizer, "").body
	importedHunt(t, archive).wantBoard("1 red -5")
}

// TestOldArchiveKeepsRaisedPrices imports an archive that Cairn 1.2.0 wrote after every price had been raised and a
// hint deleted. It expects the leaderboard that 1.2.0 showed, also after a further export.
func TestOldArchiveKeepsRaisedPrices(t *testing.T) {
	file, err := os.ReadFile("testdata/prices-1.2.0.zip")
	if err != nil {
		t.Fatal(err)
	}
	archive := string(file)
	for range 2 {
		h := importedHunt(t, archive)
		h.wantBoard("1 waiting 100", "2 guesser -3", "3 deleted -8", "4 skipper -20", "5 raised -50")
		archive = h.must(t, nil, "GET", "/v1/hunts/h/export?results=true", apitest.Organizer, "").body
	}
}
