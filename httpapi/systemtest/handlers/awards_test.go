package handlers

import (
	"fmt"
	"net/http/httptest"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"cairn/fsm"
	"cairn/fsm/controller/catalog"
	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
)

// wantAll compares the prizes of all teams, each as "team prize state code wait".
func (h prizeHunt) wantAll(want ...string) {
	h.t.Helper()
	var got []string
	for id, token := range h.tokens {
		var team rest.Team
		h.get(&team, "/teams/"+id, token)
		for _, p := range team.Prizes {
			got = append(got, strings.Join(strings.Fields(fmt.Sprintln(id, p.ID, p.State, p.Code, p.WaitsFor)), " "))
		}
	}
	slices.Sort(got)
	slices.Sort(want)
	if !slices.Equal(got, want) {
		h.t.Errorf("the teams have %q, want %q", got, want)
	}
}

func (h prizeHunt) wantCandidates(prize, want string) {
	h.t.Helper()
	var list rest.Candidates
	h.get(&list, "/prizes/"+prize+"/candidates", apitest.Organizer)
	if got := teamsOf(list.Candidates); got != want {
		h.t.Errorf("the candidates for %s are %q, want %q", prize, got, want)
	}
}

func teamsOf(list []rest.Candidate) string {
	var ids []string
	for _, c := range list {
		ids = append(ids, string(c.Team))
	}
	return strings.Join(ids, " ")
}

func TestPrizeWithoutClue(t *testing.T) {
	const fields = `"finish_clue":"a","clues":[{"id":"a","answers":["yes"]}],
		"prizes":[{"id":"dinner","codes":["A","B","C"]}]`
	h := prizeHunt{newTestHunt(t, fields, "red", "blue", "green")}
	give := func(status int, team string) {
		t.Helper()
		h.expect(status, "POST", "/prizes/dinner/awards", `{"team":"`+team+`"}`)
	}

	// No solver wins it.
	h.guess("blue", "a", "yes")
	h.guess("red", "a", "yes")
	h.expect(200, "POST", "/state", `{"state":"closed"}`)
	h.heal()
	h.wantAll()
	h.wantCandidates("dinner", "")
	if p := h.status(h.tokens["red"]); !p.ByStaff || *p.Left != 3 {
		t.Errorf("a team sees %+v", p)
	}

	// A gift reaches the team although its request is interrupted, and a retry uses no further code.
	h.fail("RecordPrize")
	give(504, "red")
	h.heal()
	h.wantAll("red dinner won A")
	give(200, "red")

	// A disqualification moves the prize to blue.
	h.expect(200, "PATCH", "/teams/red", `{"status":"disqualified"}`)
	h.expect(200, "POST", "/prizes/dinner/winners/red/revoke", "")
	give(409, "red")
	give(200, "blue")
	h.wantAll("red dinner missed", "blue dinner won B")

	// After an appeal it returns, with the last code.
	h.expect(200, "PATCH", "/teams/red", `{"status":"active"}`)
	h.expect(200, "POST", "/prizes/dinner/winners/blue/revoke", "")
	give(200, "red")
	give(200, "red")
	give(409, "green")
	h.wantAll("red dinner won C", "blue dinner missed")
}

// TestArchiveWithPrizesByRank imports an archive that version 1.2.0 wrote, with the results that it showed. Its voucher
// "dinner" went to red, to blue and back to red, which collected it. Red won "pin" in two categories, and afterwards
// sent a poem, to whose line a judge's decision refers.
func TestArchiveWithPrizesByRank(t *testing.T) {
	read := func(extension string) string {
		data, err := os.ReadFile("testdata/prizes-by-rank-1.2.0" + extension)
		if err != nil {
			t.Fatal(err)
		}
		return string(data)
	}
	h := prizeHunt{&testHunt{server: newServer(t), t: t}}
	h.advance(2 * 365 * 24 * time.Hour) // events must not lie in the future

	// Both steps of an import name what they drop, in the caller's language.
	for _, path := range []string{"/v1/archives", "/v1/hunts/h/results"} {
		a := h.do(t, "POST", path, apitest.Organizer, read(".zip"), rest.LanguageHeader, "de")
		for _, want := range []string{"one_prize_per_team", "dinner", "medal", "pin", "entfällt"} {
			if a.status >= 300 || !strings.Contains(a.body, want) || strings.Contains(a.body, "mug") {
				t.Fatalf("%s: got %d %s, want a warning with %q", path, a.status, a.body, want)
			}
		}
	}
	h.heal()

	if got, want := h.get(nil, "/results", apitest.Organizer).body, read(".csv"); got != want {
		t.Errorf("the results are\n%s\nwant\n%s", got, want)
	}
	h.tokens = map[string]string{"red": apitest.Organizer, "blue": apitest.Organizer, "green": apitest.Organizer}
	h.wantAll("red dinner won", "blue dinner missed", "blue medal won", "green medal won", "red mug won")
	if p := h.status(apitest.Organizer); !p.ByStaff || p.Title != "Dinner" || p.Collected != 1 || *p.Left != 0 {
		t.Errorf("the dinner is %+v", p)
	}

	// A converted prize is like any other.
	h.expect(200, "POST", "/prizes/medal/resume", `{"skip":0}`)
	h.expect(409, "POST", "/prizes/medal/awards", `{"team":"red"}`)
	h.expect(200, "POST", "/prizes/medal/winners/green/revoke", "")
	h.expect(200, "POST", "/prizes/medal/awards", `{"team":"red"}`)
}

func TestStaffGivePrize(t *testing.T) {
	h := newPrizeHunt(t, `"count":1`)
	for _, team := range []string{"red", "pink", "blue"} {
		h.guess(team, "a", "yes")
		h.advance(time.Second)
	}
	h.expect(409, "POST", "/prizes/mug/awards", `{"team":"pink"}`)
	h.expect(200, "POST", "/prizes/mug/winners/red/revoke", "")
	h.wantCandidates("mug", "pink blue")

	h.expect(200, "PATCH", "/teams/gray", `{"kind":"test"}`)
	for team, status := range map[string]int{"red": 409, "gray": 409, "ghost": 404, "": 400} {
		h.expect(status, "POST", "/prizes/mug/awards", `{"team":"`+team+`"}`)
	}
	for range 2 {
		h.expect(200, "POST", "/prizes/mug/awards", `{"team":"pink"}`)
	}
	h.solve("green", "missed")
	h.wantAll("red mug missed", "pink mug won", "blue mug missed", "green mug missed")
}

func newPoetryHunt(t *testing.T, review, stock string) prizeHunt {
	return prizeHunt{newTestHunt(t, `"clues":[{"id":"a","answers":[{"kind":"open","review":"`+review+`"}]}],
		"prizes":[{"id":"mug","clue":"a",`+stock+`}]`, "red", "blue", "green", "pink")}
}

// write submits an open answer, whose prize must wait for a judge. It returns the id of the inbox item.
func (h prizeHunt) write(team, text string) string {
	h.t.Helper()
	h.advance(time.Second)
	if s := h.guess(team, "a", text); len(s.Prizes) != 1 || s.Prizes[0].WaitsFor != "judge" {
		h.t.Errorf("%s has the prizes %+v", team, s.Prizes)
	}
	return h.lastEvent(team).Item
}

func TestPrizeWaitsForJudge(t *testing.T) {
	for _, review := range []string{"before", "after"} {
		h := newPoetryHunt(t, review, twoVouchers)
		junk := h.write("red", "junk")
		blue, green, pink := h.write("blue", "Roses"), h.write("green", "Violets"), h.write("pink", "Sugar")
		h.heal()
		h.expect(409, "POST", "/prizes/mug/awards", `{"team":"red"}`)

		// Two are kept for red and blue, then one for red, whose next answer has a new turn.
		h.decide(green, "accept")
		h.decide(pink, "accept")
		h.heal()
		h.wantAll("red mug pending judge", "blue mug pending judge", "green mug pending", "pink mug pending")
		h.decide(blue, "accept")
		h.wantAll("red mug pending judge", "blue mug won SECRET-1", "green mug pending", "pink mug pending")
		h.fail("ClaimPrize")
		h.decide(junk, "reject")
		h.wantAll("blue mug won SECRET-1", "green mug pending", "pink mug pending")
		h.decide(h.write("red", "Lilies"), "accept")
		h.heal()
		h.wantAll("red mug missed", "blue mug won SECRET-1", "green mug won SECRET-2", "pink mug missed")
	}
}

func TestAbandonedClaimsAreRarelySwept(t *testing.T) {
	h := newPoetryHunt(t, "after", `"count":1`)
	h.write("red", "junk")
	h.decide(h.write("blue", "Roses"), "accept")
	h.heal()
	h.advance(time.Hour)
	h.heal()

	h.advance(time.Minute)
	h.cluster.Fault = func(op string) error {
		t.Errorf("maintenance sent %s a minute after a sweep that followed an hour without a change", op)
		return nil
	}
	h.cluster.Game().Prizes.Maintain(t.Context())
	h.cluster.Fault = nil
	if n := h.cluster.Calls("ClaimPrize"); n != 0 {
		t.Errorf("%d claims that had to wait reached the owner", n)
	}

	h.expect(204, "DELETE", "/teams/red", "")
	h.advance(10 * time.Minute)
	h.heal()
	h.want("blue", "won")
}

func TestFeedWaitsForJudge(t *testing.T) { synctest.Test(t, testFeedWaitsForJudge) }

func testFeedWaitsForJudge(t *testing.T) {
	h := newTestHunt(t, `"photos":{"feed":true},"clues":[{"id":"a","answers":[{"kind":"photo","review":"after"}]}]`,
		"red", "stranger")
	h.sendPhoto("red", "a", 1)
	h.decide("red.2", "accept")
	h.sendPhoto("stranger", "a", 2)
	for _, want := range []int{404, 200} {
		expire()
		var feed rest.PhotoFeed
		h.get(&feed, "/teams/stranger/feed", h.tokens["stranger"])
		path := strings.NewReplacer("{hunt}", "h", "{media}", mediaID(photo(1))).Replace(rest.DownloadSharedPhoto.Path)
		a := h.do(t, "GET", path, h.tokens["stranger"], "")
		if a.status != want || (len(feed.Photos) > 0) != (want == 200) {
			t.Errorf("the download is %d, want %d; the feed is %+v", a.status, want, feed)
		}
		if want == 404 {
			h.decide("stranger.2", "accept")
		}
	}
}

// solveFrom has a new team solve the clue from an address.
func (h prizeHunt) solveFrom(address, team, want string) {
	h.t.Helper()
	h.advance(time.Second)
	h.tokens[team] = h.team(h.t, "h", team)
	body := strings.NewReader(`{"clue":"a","answer":"yes"}`)
	r := httptest.NewRequest("POST", "/v1/hunts/h/teams/"+team+"/submissions", body)
	r.Header.Set("Authorization", "Bearer "+h.tokens[team])
	r.RemoteAddr = address + ":1"
	h.ServeHTTP(httptest.NewRecorder(), r)
	h.want(team, want)
}

func TestPrizePerAddress(t *testing.T) {
	h := prizeHunt{newTestHunt(t, withPrize(`"count":12,"per_address":5`))}
	for i := range 20 {
		want := "won"
		if i >= 5 {
			want = "pending"
		}
		h.solveFrom(fmt.Sprintf("[2001:db8::%x]", i+1), fmt.Sprint("cheat-", i), want)
	}
	for i := range 5 {
		h.solveFrom("[2001:db8:0:1::1]", fmt.Sprint("pupil-", i), "won")
	}

	// A claim that the request could not finish is subject to the limit too.
	h.fail("ClaimPrize")
	h.solveFrom("[2001:db8:0:1::1]", "pupil-5", "pending")
	h.heal()
	claims := h.cluster.Calls("ClaimPrize")
	h.heal()
	if p := h.want("pupil-5", "pending")[0]; p.WaitsFor != "approval" || h.cluster.Calls("ClaimPrize") != claims {
		t.Errorf("a held win is %+v, or is claimed again", p)
	}

	var held rest.Held
	h.get(&held, "/prizes/mug/held", apitest.Organizer)
	if a := held.Addresses; held.Teams != 16 || len(a) != 2 || a[0].Teams != 15 || a[1].First.Team != "pupil-5" {
		t.Errorf("the held wins are %+v", held)
	}
	var got rest.Approval
	for _, want := range []rest.Approval{{Won: 1}, {}} {
		if h.post(&got, "/prizes/mug/approve", apitest.Organizer, `{"team":"pupil-5"}`); got != want {
			t.Errorf("approving the school gives %+v, want %+v", got, want)
		}
	}
	if h.post(&got, "/prizes/mug/approve", apitest.Organizer, ""); got != (rest.Approval{Won: 1, Missed: 14}) {
		t.Errorf("approving all gives %+v", got)
	}
	if log := h.audit(t, apitest.Admin, "action=prize.approve"); len(log.Records) != 2 {
		t.Errorf("the audit log has %+v", log.Records)
	}
	h.want("cheat-5", "won")
	h.want("cheat-6", "missed")
}

func TestPrivacyNoticeMentionsAddress(t *testing.T) {
	for settings, want := range map[string]bool{`"count":9`: false, `"count":9,"per_address":1`: true} {
		var hunt rest.Hunt
		prizeHunt{newTestHunt(t, withPrize(settings))}.get(&hunt, "", apitest.Organizer)
		if hunt.Privacy.Address != want {
			t.Errorf("with %s, privacy.address is %t", settings, hunt.Privacy.Address)
		}
	}
}

func TestLimitPerAddressChanges(t *testing.T) {
	h := prizeHunt{newTestHunt(t, withPrize(`"count":9,"per_address":1`))}
	h.solveFrom("192.0.2.7", "red", "won")
	h.solveFrom("192.0.2.7", "blue", "pending")
	h.solveFrom("192.0.2.7", "green", "pending")
	h.edit(withPrize(`"count":9,"per_address":2`))
	h.heal()
	h.wantAll("red mug won", "blue mug won", "green mug pending approval")

	// A win that is taken back still counts, but an erased address does not.
	h.expect(200, "POST", "/prizes/mug/winners/red/revoke", "")
	h.solveFrom("192.0.2.7", "pink", "pending")
	h.post(nil, "/erase", apitest.Organizer, `{"nicknames":true}`)
	h.solveFrom("192.0.2.7", "gray", "won")
}

func TestAddressesExpireByAConfirmedClock(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := prizeHunt{newTestHunt(t, `"privacy":{"retain":"24h"},`+withPrize(`"count":9,"per_address":1`))}
		h.solveFrom("192.0.2.7", "red", "won")

		h.advance(48 * time.Hour)
		for _, want := range []int{0, 1} {
			h.cluster.Game().Prizes.Maintain(t.Context())
			if got := h.cluster.Calls("ForgetAddresses"); got != want {
				t.Errorf("addresses were erased %d times, want %d", got, want)
			}
			time.Sleep(time.Hour)
		}
	})
}

func TestCollectionIsUndone(t *testing.T) {
	h := newPrizeHunt(t, `"count":1`)
	h.solve("red", "won")
	ticket := fmt.Sprintf(`{"ticket":%q}`, h.want("red", "won")[0].Ticket)
	judge := h.judge(t, "h", "Ada").Secret
	for i, step := range []struct {
		action, key string
		status      int
		collected   bool
	}{
		{"unredeem", "early", 200, false},
		{"redeem", "a", 200, true},
		{"unredeem", "early", 200, true},
		{"unredeem", "b", 200, false},
		{"redeem", "a", 409, false}, // a late retry
		{"redeem", "c", 200, true},
		{"unredeem", "b", 200, true}, // likewise
	} {
		a := h.do(t, "POST", "/v1/hunts/h/prizes:"+step.action, judge, ticket, "Idempotency-Key", step.key)
		collected := h.want("red", "won")[0].Collected
		if a.status != step.status || collected != step.collected || strings.Contains(a.body, "already") {
			t.Errorf("step %d: %d %s; collected is %t", i, a.status, a.body, collected)
		}
	}
	h.expect(200, "POST", "/prizes/mug/winners/red/uncollect", "")
	if h.status(apitest.Organizer).Collected != 0 || h.lastEvent("red").Type != "prize_uncollected" {
		t.Error("the prize is still collected")
	}
}

func TestDeskIsWarned(t *testing.T) {
	h := newPoetryHunt(t, "after", `"count":9`)
	items := map[string]string{}
	for _, team := range []string{"red", "blue", "green"} {
		items[team] = h.write(team, "Roses")
		h.decide(items[team], "accept")
	}
	h.expect(200, "POST", "/prizes/mug/awards", `{"team":"pink"}`)
	h.expect(200, "PATCH", "/teams/red", `{"status":"disqualified"}`)
	h.decide(items["blue"], "reopen", "reject")

	warnings := map[string]string{"red": "disqualified", "blue": "solve_rejected", "green": "", "pink": ""}
	for team, want := range warnings {
		var c rest.Collection
		h.post(&c, "/prizes:redeem", apitest.Organizer, fmt.Sprintf(`{"ticket":%q}`, h.want(team, "won")[0].Ticket))
		if got := strings.Join(c.Winner.Warnings, " "); got != want {
			t.Errorf("the desk is warned of %q for %s, want %q", got, team, want)
		}
	}

	h.advance(time.Minute)
	suspend := &catalog.AdvanceHunt{Hunt: h.ref(), Suspend: true} // as a restore does
	if _, err := h.cluster.Metadata().Propose(t.Context(), suspend); err != nil {
		t.Fatal(err)
	}
	if w := h.status(apitest.Organizer).Winners[2]; !slices.Equal(w.Warnings, []string{"restored"}) {
		t.Errorf("after a restore the winner is %+v", w)
	}
}

func (h prizeHunt) ref() fsm.HuntRef {
	entry, _ := h.cluster.Metadata().State().Hunt("h")
	return fsm.HuntRef{ID: "h", Incarnation: entry.Incarnation}
}

func TestLatePlayIsLimitedPerAddress(t *testing.T) {
	fields := offlineRace("all", "claimed") + `,"prizes":[{"id":"mug","clue":"gate","count":9,"per_address":1}]`
	withTimedHunt(t, fields, func(_ *testing.T, h *timedHunt) {
		prizes := prizeHunt{h.testHunt}
		h.add("red", "blue")
		phone := h.at("1m").disconnect("red", "a")
		h.at("10m").wantText(h.play("blue", "/submissions", `{"clue":"gate","answer":"x"}`), `"won"`)

		h.at("3h")
		phone.guess("gate", "x", "@5m", `"late":true`)
		h.decideLate("red", "accept", h.wantLate("red guess gate"))
		prizes.heal()
		prizes.wantAll("red mug pending approval", "blue mug won")
	})
}
