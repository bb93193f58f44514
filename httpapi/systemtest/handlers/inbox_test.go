package handlers

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"cairn/fsm"
	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
)

func (s *server) judge(t *testing.T, hunt, name string) rest.TokenCreated {
	t.Helper()
	var made rest.TokenCreated
	s.must(t, &made, "POST", "/v1/hunts/"+hunt+"/judges", apitest.Organizer, fmt.Sprintf(`{"name":%q}`, name))
	return made
}

// sendPhoto uploads and submits photo(n), and returns the id of its inbox item.
func (h *testHunt) sendPhoto(team, clue string, n int) string {
	h.t.Helper()
	h.post(nil, "/media", h.tokens[team], photo(n))
	h.post(nil, "/teams/"+team+"/submissions", h.tokens[team],
		fmt.Sprintf(`{"clue":%q,"media":%q,"shared":true}`, clue, mediaID(photo(n))))
	return h.lastEvent(team).Item
}

func (h *testHunt) lastEvent(team string) rest.Event {
	h.t.Helper()
	var timeline rest.Timeline
	h.must(h.t, &timeline, "GET", "/v1/hunts/h/teams/"+team+"/timeline", h.tokens[team], "")
	return timeline.Events[len(timeline.Events)-1]
}

// wantInbox reads a list one item at a time, and compares it as "id state" per item.
func (h *testHunt) wantInbox(query string, open int, want ...string) {
	h.t.Helper()
	var got []string
	for token, more := "", true; more; more = token != "" {
		var page rest.Inbox
		h.must(h.t, &page, "GET", "/v1/hunts/h/inbox?page_size=1&page_token="+token+"&"+query, apitest.Organizer, "")
		for _, item := range page.Inbox {
			got = append(got, item.ID+" "+item.State)
		}
		token = page.NextPageToken
		if page.Open != open {
			h.t.Errorf("?%s: %d items are open, want %d", query, page.Open, open)
		}
	}
	if !slices.Equal(got, want) {
		h.t.Errorf("?%s: the inbox is %q, want %q", query, got, want)
	}
}

const photoClues = `"clues":[{"id":"pose","points":10,"answers":[{"kind":"photo"}]},{"id":"word","points":1,"answers":["kelp"]},
	{"id":"locked","answers":["x"],"unlock":"pose"}]`

func TestQuestions(t *testing.T) {
	h := newTestHunt(t, photoClues, "red", "blue")
	ada := h.judge(t, "h", "Ada").Secret
	const requests = "/v1/hunts/h/teams/red/requests"
	for body, want := range map[string]string{
		`{"text":" \n"}`:    "invalid",
		`{"text":"\u0007"}`: "invalid",
		`{"text":"` + strings.Repeat("é", 1001) + `"}`: "invalid",
		`{"text":"?","clue":"locked"}`:                 "clue_locked",
		`{"text":"?","clue":"missing"}`:                "clue_locked",
	} {
		if a := h.do(t, "POST", requests, h.tokens["red"], body); a.code(t) != want {
			t.Errorf("%.40s: %s, want %s", body, a.body, want)
		}
	}
	h.must(t, nil, "POST", "/v1/hunts/h/state", apitest.Organizer, `{"state":"paused"}`)
	var asked rest.Request
	for _, status := range []int{201, 200} {
		if a := h.must(t, &asked, "POST", requests, h.tokens["red"], `{"text":" Where?\r\nPlease. "}`, "Idempotency-Key", "q"); a.status != status {
			t.Errorf("status %d, want %d", a.status, status)
		}
	}
	h.post(nil, "/teams/blue/requests", h.tokens["blue"], `{"text":"When?"}`)
	h.wantInbox("", 2, "red.2 open", "blue.2 open")
	h.wantInbox("kind=photo", 0)

	h.post(nil, "/inbox/"+asked.ID+"/answer", ada, `{"text":"North."}`)
	var list rest.Requests
	a := h.must(t, &list, "GET", requests, h.tokens["red"], "")
	q := list.Requests
	if len(q) != 1 || q[0].Text != "Where?\nPlease." || q[0].State != "answered" || q[0].Reply != "North." ||
		strings.Contains(a.body, "Ada") {
		t.Errorf("the team's questions are %s", a.body)
	}
	if e := h.lastEvent("red"); e.Type != "question_answered" || e.Item != asked.ID || e.Text != "North." {
		t.Errorf("the last event is %+v", e)
	}
	h.wantInbox("state=closed", 1, "red.2 answered")
	for _, path := range []string{"?state=all", "?kind=video", "?page_token=x"} {
		if a := h.do(t, "GET", "/v1/hunts/h/inbox"+path, ada, ""); a.code(t) != "invalid" {
			t.Errorf("%s: %s", path, a.body)
		}
	}
	for _, id := range []string{
		"red", "2", ".2", "red.", "red.1", "red.02", "red.2-0", "red.2-1", "red.99999999999999999999", "ghost.2",
	} {
		if a := h.do(t, "POST", "/v1/hunts/h/inbox/"+id+"/claim", ada, ""); a.code(t) != "not_found" {
			t.Errorf("item %s: %s", id, a.body)
		}
	}
}

func TestConcurrentDecisions(t *testing.T) {
	h := newTestHunt(t, photoClues, "red")
	item := h.sendPhoto("red", "pose", 1)
	statuses := make([]int, 8)
	var wg sync.WaitGroup
	for i := range statuses {
		token := h.judge(t, "h", fmt.Sprint("Judge ", i)).Secret
		wg.Go(func() {
			statuses[i] = h.do(t, "POST", "/v1/hunts/h/inbox/"+item+"/accept", token, `{"bonus":3}`).status
		})
	}
	wg.Wait()
	slices.Sort(statuses)
	if statuses[0] != 200 || statuses[1] != 409 || statuses[7] != 409 {
		t.Errorf("the statuses are %v", statuses)
	}
	h.wantBoard("1 red 13")
	h.wantClues("red", "pose", "word", "locked")
	if e := h.lastEvent("red"); e.Type != "photo_accepted" || e.Item != item {
		t.Errorf("the last event is %+v", e)
	}

	h.post(nil, "/inbox/"+item+"/reopen", apitest.Organizer, "")
	h.wantBoard()
	h.post(nil, "/inbox/"+item+"/reject", apitest.Organizer, `{"reason":"Too dark"}`)
	if e := h.lastEvent("red"); e.Type != "photo_rejected" || e.Reason != "Too dark" || e.Media != mediaID(photo(1)) {
		t.Errorf("the last event is %+v", e)
	}
	h.wantInbox("", 1, h.sendPhoto("red", "pose", 2)+" open")
}

// TestInboxFollowsResets: positions in a team's journal are reused after a reset or deletion, but
// the ids of items and their claims are not.
func TestInboxFollowsResets(t *testing.T) {
	h := newTestHunt(t, photoClues, "red")
	ada := h.judge(t, "h", "Ada").Secret
	h.guess("red", "word", "coral")
	old := h.sendPhoto("red", "pose", 1)
	h.post(nil, "/inbox/"+old+"/claim", ada, "")
	h.post(nil, "/teams/red/reset", apitest.Organizer, "")
	h.wantInbox("", 0)

	item := h.sendPhoto("red", "pose", 2)
	if item != old+"-1" {
		t.Errorf("item %s follows %s", item, old)
	}
	if a := h.do(t, "POST", "/v1/hunts/h/inbox/"+old+"/accept", ada, ""); a.status != 404 {
		t.Errorf("accepting the discarded photo: %d %s", a.status, a.body)
	}
	h.post(nil, "/inbox/"+item+"/reject", apitest.Organizer, "")
	h.wantInbox("", 1, h.sendPhoto("red", "pose", 3)+" open")
	h.must(t, nil, "DELETE", "/v1/hunts/h/teams/red", apitest.Organizer, "")
	h.wantInbox("", 0)
	h.wantInbox("state=closed", 0)
}

// TestReplacingADecision: one request reverses a decision and makes another, or changes nothing.
func TestReplacingADecision(t *testing.T) {
	h := newTestHunt(t, photoClues, "red")
	ada := h.judge(t, "h", "Ada").Secret
	path := "/v1/hunts/h/inbox/" + h.sendPhoto("red", "pose", 1)
	var first, second rest.InboxItem
	h.must(t, &first, "POST", path+"/accept", ada, `{"bonus":1}`)
	later := h.cluster.Now() + fsm.Time(time.Minute.Microseconds())
	h.cluster.Clock = func() fsm.Time { return later }
	replacing := func(item rest.InboxItem, fields string) string {
		return fmt.Sprintf(`{"replaces":"%v"%s}`, item.Decision.At, fields)
	}

	for _, rejected := range []string{`,"bonus":-2`, `,"bonus":2.5`, `,"bonus":999`, `,"points":11`} {
		if a := h.do(t, "POST", path+"/accept", ada, replacing(first, rejected)); a.status/100 != 4 {
			t.Errorf("%s: %d %s", rejected, a.status, a.body)
		}
		h.wantBoard("1 red 11")
	}

	for range 2 { // the second request is a retry
		h.must(t, &second, "POST", path+"/accept", ada, replacing(first, `,"bonus":3`), "Idempotency-Key", "k")
		h.wantBoard("1 red 13")
	}
	if a := h.do(t, "POST", path+"/accept", ada, replacing(first, `,"bonus":4`), "Idempotency-Key", "k"); a.status < 400 {
		t.Errorf("another bonus under the same key: %d %s", a.status, a.body)
	}
	if a := h.do(t, "POST", path+"/reject", apitest.Organizer, replacing(first, "")); a.status != 409 {
		t.Errorf("replacing a decision that is no longer in effect: %d %s", a.status, a.body)
	}
	h.wantBoard("1 red 13")

	h.must(t, nil, "POST", path+"/reject", apitest.Organizer, replacing(second, ""))
	h.wantInbox("state=closed", 0, first.ID+" rejected")
	if score := h.lastEvent("red").Score; score != 0 {
		t.Errorf("the score after the rejection is %d", score)
	}
}

// TestFreezeHidesBonus: the bonus of a photo that was sent during the freeze is hidden with its solve.
func TestFreezeHidesBonus(t *testing.T) {
	h := newTestHunt(t, photoClues, "red", "blue")
	before := h.sendPhoto("red", "pose", 1)
	h.guess("blue", "word", "kelp")
	h.cluster.Tick()
	h.post(nil, "/freeze", apitest.Organizer, "")
	for _, item := range []string{before, h.sendPhoto("blue", "pose", 2)} {
		h.post(nil, "/inbox/"+item+"/accept", apitest.Organizer, `{"bonus":5}`)
	}
	h.wantBoard("1 blue 16", "2 red 15")
	var board rest.Leaderboard
	h.must(t, &board, "GET", "/v1/hunts/h/leaderboard?consistency=strong", h.judge(t, "h", "Ada").Secret, "")
	if rows := board.Leaderboard; !board.Frozen || len(rows) != 2 || rows[0].Score != 15 || rows[1].Score != 1 {
		t.Errorf("a judge's leaderboard is %+v", board)
	}
}

// TestLatePhoto: the time of the photo decides the late penalty, not the time of the decision.
func TestLatePhoto(t *testing.T) {
	h := newTestHunt(t, `"clock":{"start":"team","limit":"1h","late_penalty":{"points":4,"per":"24h"}},`+photoClues, "early", "late")
	items := map[string]string{}
	for _, team := range []string{"early", "late"} {
		h.post(nil, "/teams/"+team+"/start", h.tokens[team], "")
	}
	items["early"] = h.sendPhoto("early", "pose", 1)
	later := h.cluster.Now() + fsm.Time((2 * time.Hour).Microseconds())
	h.cluster.Clock = func() fsm.Time { return later }
	items["late"] = h.sendPhoto("late", "pose", 2)
	for _, item := range items {
		h.post(nil, "/inbox/"+item+"/accept", apitest.Organizer, "")
	}
	h.wantBoard("1 early 10", "2 late 6")
}

// TestJudgeSeesOnlyWhatItemsNeed uses a private hunt, of which a judge knows no more than a
// spectator of a public one.
func TestJudgeSeesOnlyWhatItemsNeed(t *testing.T) {
	h := newTestHunt(t, `"public":false,`+photoClues, "red")
	reference, other := mediaID("REFERENCE"), mediaID("OTHER")
	h.post(nil, "/media", apitest.Organizer, "REFERENCE")
	h.post(nil, "/media", apitest.Organizer, "OTHER")
	h.edit(`"public":false,"clues":[{"id":"pose","solution":"![](media:` + reference + `)","answers":[{"kind":"photo"}]},
		{"id":"word","solution":"kelp ![](media:` + other + `)","answers":["kelp"]},{"id":"far","unlock":"pose","answers":[{"kind":"code","value":"SECRET77"}]}]`)
	ada := h.judge(t, "h", "Ada").Secret
	h.guess("red", "word", "coral")
	h.guess("red", "word", "kelp")
	h.post(nil, "/teams/red/submissions", h.tokens["red"], `{"answer":"SECRET77"}`)
	item := h.sendPhoto("red", "pose", 1)
	var general rest.Request
	h.post(&general, "/teams/red/requests", h.tokens["red"], `{"text":"Help"}`)

	for _, path := range []string{"", "/inbox", "/inbox/" + item, "/inbox/" + general.ID, "/notices"} {
		a := h.must(t, nil, "GET", "/v1/hunts/h"+path, ada, "")
		if strings.Contains(a.body, "kelp") || strings.Contains(a.body, "SECRET77") {
			t.Errorf("GET %s reveals an answer: %s", path, a.body)
		}
	}
	var detail rest.InboxDetail
	h.must(t, &detail, "GET", "/v1/hunts/h/inbox/"+general.ID, ada, "")
	if len(detail.Guesses) != 1 || detail.Guesses[0].Answer != "coral" {
		t.Errorf("the guesses are %+v", detail.Guesses)
	}
	for path, want := range map[string]int{
		"/media/" + mediaID(photo(1)): 200, "/media/" + reference: 404, "/media/" + other: 404,
		"/inbox/" + item + "/media/" + mediaID(photo(1)): 200, "/inbox/" + item + "/media/" + reference: 200,
		"/inbox/" + item + "/media/" + other: 404, "/inbox/" + general.ID + "/media/" + reference: 404,
	} {
		if a := h.do(t, "GET", "/v1/hunts/h"+path, ada, ""); a.status != want {
			t.Errorf("GET %s: %d, want %d", path, a.status, want)
		}
	}
}

func TestInboxEvents(t *testing.T) {
	withStreams(t, 1, func(t *testing.T, s *pipeServer, red, blue string) {
		ada := s.judge(t, "maze", "Ada")
		judge, organizer, team := s.subscribe(ada.Secret, ""), s.subscribe(apitest.Organizer, ""), s.subscribe(red, "")
		for _, sub := range []*subscriber{judge, organizer, team} {
			sub.expect("hunt open")
		}
		s.must(t, nil, "POST", "/v1/hunts/maze/teams/red/requests", red, `{"text":"Where?"}`)
		judge.expect("inbox red")
		organizer.expect("inbox red")
		team.expect("team 2 Where?")

		s.answer(t, "red", red, "gate", "wrong")
		judge.expect()
		organizer.expect("submission red 3 incorrect")
		team.expect("team 3 incorrect")

		for _, want := range [][]string{{"inbox red"}, nil} { // a renewal is not reported
			s.must(t, nil, "POST", "/v1/hunts/maze/inbox/red.2/claim", ada.Secret, "")
			judge.expect(want...)
			organizer.expect(want...)
			team.expect()
		}
		s.must(t, nil, "POST", "/v1/hunts/maze/inbox/red.2/answer", ada.Secret, `{"text":"North."}`)
		judge.expect("inbox red")
		team.expect("team 4 North.")

		s.must(t, nil, "DELETE", "/v1/hunts/maze/judges/"+ada.ID, apitest.Organizer, "")
		s.must(t, nil, "POST", "/v1/hunts/maze/teams/blue/requests", blue, `{"text":"When?"}`)
		judge.expect()
		organizer.expect("inbox red", "inbox blue")
		for _, sub := range []*subscriber{judge, organizer, team} {
			sub.close()
		}
	})
}

// TestErasedPhotoIsDecided checks that a photo stays in the inbox if it is erased while it waits for a judge.
func TestErasedPhotoIsDecided(t *testing.T) {
	h := newTestHunt(t, photoClues, "red")
	item := h.sendPhoto("red", "pose", 1)

	h.post(nil, "/erase", apitest.Organizer, `{"photos":true}`)
	h.wantInbox("", 1, item+" open")
	var detail rest.InboxDetail
	if h.get(&detail, "/inbox/"+item, apitest.Organizer); detail.Media != "" {
		t.Errorf("the item still has the photo %s", detail.Media)
	}

	h.post(nil, "/inbox/"+item+"/reject", apitest.Organizer, "{}")
	h.wantInbox("", 0)
}
