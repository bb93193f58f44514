package handlers

import (
	"fmt"
	"net/http/httptest"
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

// podium has clues whose ids are their points, and ranks by those alone.
const podium = `"ranking":["points"],"clues":[{"id":"30","points":30,"answers":["yes"]},
	{"id":"20","points":20,"answers":["yes"]},{"id":"10","points":10,"answers":["yes"]},
	{"id":"poem","points":1,"answers":[{"kind":"open","review":"after"}]}],`

const medals = `"prizes":[{"id":"gold","rank":1,"codes":["SECRET-1","SECRET-2"]},{"id":"silver","rank":2},
	{"id":"bronze","rank":3}]`

// newPodium returns a hunt in which red, blue, green and pink have solved the given clues. gray has not played.
func newPodium(t *testing.T, fields string, clues ...string) prizeHunt {
	teams := []string{"red", "blue", "green", "pink", "gray"}
	h := finalized(newTestHunt(t, podium+fields, teams...))
	for i, clue := range clues {
		h.guess(teams[i], clue, "yes")
	}
	return h
}

func (h prizeHunt) setState(state string) {
	h.t.Helper()
	h.must(h.t, nil, rest.SetHuntState.Method, strings.Replace(rest.SetHuntState.Path, "{hunt}", "h", 1),
		apitest.Organizer, `{"state":"`+state+`"}`)
}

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

func (h prizeHunt) preview() (a rest.Awarding) {
	h.t.Helper()
	h.get(&a, "/prizes:preview", apitest.Organizer)
	return a
}

func (h prizeHunt) wantObstacle(want string) {
	h.t.Helper()
	if got := h.preview().Obstacle; got != want {
		h.t.Errorf("the obstacle is %q, want %q", got, want)
	}
	h.expect(409, "POST", "/prizes:award", "")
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

func (h prizeHunt) wantAnnounced(token, want string) {
	h.t.Helper()
	expire()
	var screen rest.Screen
	body := h.get(&screen, "/screen", token).body
	var got []string
	for _, a := range screen.Awards {
		got = append(got, fmt.Sprint(a.Rank, " ", a.TeamName))
	}
	if strings.Join(got, ", ") != want || strings.Contains(body, "SECRET") {
		h.t.Errorf("the screen is %s, want the awards %q", body, want)
	}
}

func TestPrizesByRank(t *testing.T) { synctest.Test(t, testPrizesByRank) }

func testPrizesByRank(t *testing.T) {
	h := newPodium(t, medals, "10", "30", "20")
	h.guess("red", "poem", "Roses")
	h.wantObstacle("not_over")
	h.expect(409, "POST", "/prizes/gold/awards", `{"team":"blue"}`)
	h.post(nil, "/freeze", apitest.Organizer, "{}")
	h.advance(time.Minute)
	h.setState("closed")
	h.wantObstacle("unjudged")
	h.decide("red.3", "accept")
	h.wantObstacle("frozen")
	h.wantAll()
	h.wantAnnounced("", "")

	for range 2 {
		h.expect(200, "POST", "/prizes:award", `{"while_frozen":true}`)
		h.wantAll("blue gold won SECRET-1", "green silver won", "red bronze won")
	}
	h.wantAnnounced("", "1 Team blue, 2 Team green, 3 Team red")
	if p := h.status(""); p.Count != 1 || p.Ranks.First != 1 || h.want("green", "won")[0].Rank != 2 {
		t.Errorf("the public sees %+v", p)
	}
	h.expect(409, "POST", "/prizes/gold/awards", `{"team":"red","while_frozen":true}`) // a spare code is no further prize
	h.expect(409, "PUT", "", testDocument(podium+`"prizes":[{"id":"gold","rank":1,"codes":["SECRET-1"]}]`))

	// A change of the ranks warns, and moves no prize, even after it was taken back.
	if h.preview().Prizes[0].RanksChanged {
		t.Error("the ranks are reported as changed")
	}
	h.expect(200, "PATCH", "/teams/blue", `{"status":"disqualified"}`)
	h.expect(200, "POST", "/prizes:award", `{"while_frozen":true}`)
	if p := h.preview().Prizes[1]; !p.RanksChanged || p.Holders[0].Rank != 2 || p.Holders[0].CurrentRank != 1 {
		t.Errorf("after a disqualification: %+v", p)
	}
	if got := h.preview().Prizes[0].Holders[0]; got != (rest.Holder{Team: "blue", TeamName: "Team blue", Rank: 1}) {
		t.Errorf("the disqualified winner is %+v", got)
	}
	h.wantAnnounced("", "2 Team green, 3 Team red")
	h.expect(200, "POST", "/prizes/gold/winners/blue/revoke", "")
	h.expect(200, "POST", "/prizes:award", `{"while_frozen":true}`)
	h.wantAll("blue gold missed", "green silver won", "red bronze won")

	h.wantCandidates("gold", "green red")
	h.expect(409, "POST", "/prizes/gold/awards", `{"team":"green"}`) // it would reveal a rank
	h.expect(200, "POST", "/prizes/gold/awards", `{"team":"green","while_frozen":true}`)
	h.wantAll("blue gold missed", "green gold won SECRET-2", "green silver won", "red bronze won")
}

// The ranks change, the prize follows them, and they change back.
func TestPrizeByRankReturns(t *testing.T) {
	h := newPodium(t, `"prizes":[{"id":"gold","rank":1,"codes":["A","B","C"]}]`, "20", "10")
	h.setState("closed")
	h.expect(200, "POST", "/prizes:award", "")

	h.expect(200, "POST", "/prizes/gold/winners/red/revoke", "")
	h.expect(200, "POST", "/prizes/gold/awards", `{"team":"blue"}`)
	h.expect(409, "POST", "/prizes/gold/awards", `{"team":"red"}`)
	h.expect(200, "POST", "/prizes/gold/winners/blue/revoke", "")
	for range 2 {
		h.expect(200, "POST", "/prizes/gold/awards", `{"team":"red"}`)
		h.heal()
		h.wantAll("red gold won C", "blue gold missed")
	}
}

// TestFirstPlaceWins has a team that walks straight to the finish, and one that reports a better game later.
func TestFirstPlaceWins(t *testing.T) {
	h := newPodium(t, `"prizes":[{"id":"dinner","rank":1}]`)
	end := h.guess("red", "10", "yes").At + fsm.Time(time.Hour.Microseconds())
	h.edit(podium + `"finish_clue":"10","offline":"all","ends_at":"` + end.String() + `","clock":{"grace":"10m"},
		"prizes":[{"id":"dinner","rank":1}]`)
	h.guess("blue", "30", "yes")
	h.guess("blue", "10", "yes")
	h.advance(65 * time.Minute)
	h.wantObstacle("not_over")
	h.advance(10 * time.Minute)
	h.expect(200, "POST", "/prizes:award", "")
	h.wantAll("blue dinner won")
}

func TestTiedTeamsOutnumberPrizes(t *testing.T) {
	h := newPodium(t, medals, "30", "30", "20")
	h.setState("closed")
	var a rest.Awarding
	h.post(&a, "/prizes:award", apitest.Organizer, "")
	for _, p := range a.Prizes[:2] {
		if teamsOf(p.Tied) != "blue red" || p.Choices != 1 {
			t.Errorf("two teams share rank 1: %+v", p)
		}
	}
	h.wantAll("green bronze won")
	h.expect(200, "POST", "/prizes/gold/awards", `{"team":"red"}`)
	h.expect(200, "POST", "/prizes:award", "")
	h.wantAll("red gold won SECRET-1", "blue silver won", "green bronze won")

	// A tie within the ranks needs no choice, and a team that has not played gets nothing.
	h = newPodium(t, `"prizes":[{"id":"two","rank":[1,2]},{"id":"three","rank":[1,3]},{"id":"nine","rank":[4,9]}]`,
		"30", "30", "20", "20")
	h.setState("closed")
	h.post(&a, "/prizes:award", apitest.Organizer, "")
	h.wantAll("red two won", "blue two won", "red three won", "blue three won")
	if p := a.Prizes[1]; teamsOf(p.Tied) != "green pink" || p.Choices != 1 {
		t.Errorf("two teams share rank 3: %+v", p)
	}
}

func TestPrizesOfDivisionsAndCategories(t *testing.T) {
	synctest.Test(t, testPrizesOfDivisionsAndCategories)
}

func testPrizesOfDivisionsAndCategories(t *testing.T) {
	h := newPodium(t, `"leaderboard":"none","categories":[{"id":"old"}],"prizes":[{"id":"all","rank":1},
		{"id":"junior","rank":1,"division":"junior"},{"id":"old","rank":2,"category":"old"}]`, "30", "20", "10", "30")
	h.expect(200, "PATCH", "/teams/pink", `{"kind":"guest"}`)
	h.expect(200, "PATCH", "/teams/red", `{"categories":["old"]}`)
	h.expect(200, "PATCH", "/teams/blue", `{"division":"junior"}`)
	h.expect(200, "PATCH", "/teams/green", `{"division":"junior","categories":["old"]}`)
	h.setState("closed")
	h.expect(200, "POST", "/prizes:award", "")
	h.wantAll("red all won", "blue junior won", "green old won")

	h.wantAnnounced("", "")
	h.expect(200, "PATCH", "/teams/red", `{"status":"hidden"}`)
	h.wantAnnounced(apitest.Organizer, "1 Team blue, 2 Team green")
	h.setState("open")
	h.wantAnnounced(apitest.Organizer, "")
}

// wantTitles compares the titles of the prizes that a team holds, and returns those prizes.
func (h prizeHunt) wantTitles(team string, want ...string) (won []rest.TeamPrize) {
	h.t.Helper()
	var state rest.Team
	h.get(&state, "/teams/"+team, h.tokens[team])

	var titles []string
	for _, p := range state.Prizes {
		if p.State == "won" {
			won = append(won, p)
			titles = append(titles, p.Title)
		}
	}
	if !slices.Equal(titles, want) {
		h.t.Fatalf("%s has won %q, want %q", team, titles, want)
	}
	return won
}

func TestPrizeForEachDivision(t *testing.T) { synctest.Test(t, testPrizeForEachDivision) }

func testPrizeForEachDivision(t *testing.T) {
	prizes := func(gold, codes string) string {
		return `"prizes":[{"id":"gold","title":"Gold",` + gold + `,"codes":[` + codes + `]},
			{"id":"rest","title":"Medal","rank":[2,3],"each":"division"}]`
	}
	const each = `"rank":1,"each":"division"`
	h := newPodium(t, prizes(each, `"A"`), "30", "20", "10", "10")
	for team, division := range map[string]string{"red": "W21", "blue": "M 21", "green": "W21", "pink": "W21"} {
		h.expect(200, "PATCH", "/teams/"+team, `{"division":"`+division+`"}`)
	}
	h.setState("closed")

	// Gold waits until there is a code for each division.
	var a rest.Awarding
	h.post(&a, "/prizes:award", apitest.Organizer, "")
	if p := a.Prizes[1]; p.MissingCodes != 1 || p.Ranks.Division != "W21" {
		t.Errorf("with one code for two divisions: %+v", p)
	}
	h.wantAll("green rest won", "pink rest won")
	h.edit(podium + prizes(each, `"A","B","C"`))
	h.setState("closed")
	h.expect(200, "POST", "/prizes:award", "")
	h.wantAll("blue gold won A", "red gold won B", "green rest won", "pink rest won")
	h.wantAnnounced("", "1 Team blue, 1 Team red, 2 Team green, 2 Team pink")

	var c rest.Collection
	ticket := h.wantTitles("red", "Gold, W21")[0].Ticket
	h.post(&c, "/prizes:redeem", apitest.Organizer, fmt.Sprintf(`{"ticket":%q}`, ticket))
	if c.Title != "Gold, W21" || c.Winner.List != "W21" {
		t.Errorf("the desk sees %+v", c)
	}

	// A full list takes no further winner, although a code is left, and its winners limit an edit.
	h.expect(409, "POST", "/prizes/gold/awards", `{"team":"green"}`)
	h.expect(400, "POST", "/prizes/gold/awards", `{"team":"green","list":"W70"}`)
	h.expect(409, "PUT", "", testDocument(podium+prizes(`"rank":1`, `"A","B","C"`)))
	h.expect(409, "PUT", "", testDocument(podium+strings.Replace(prizes(each, `"A","B","C"`), "[2,3]", "2", 1)))

	// A winner that moves keeps its prize until staff take that back.
	h.expect(200, "PATCH", "/teams/blue", `{"division":"M35"}`)
	h.post(&a, "/prizes:award", apitest.Organizer, "")
	if p := a.Prizes[2]; p.Ranks.Division != "M 21" || !p.RanksChanged {
		t.Errorf("the former division is %+v", p)
	}
	h.wantTitles("blue", "Gold, M 21")
	h.expect(200, "POST", "/prizes/gold/winners/blue/revoke", "")
	h.wantCandidates("gold", "blue")
	h.expect(200, "POST", "/prizes:award", "")
	h.wantTitles("blue", "Gold, M35")
}

func TestPrizeInSeveralCategories(t *testing.T) {
	h := newPodium(t, `"categories":[{"id":"old","title":"Veterans"},{"id":"mixed"}],
		"prizes":[{"id":"gold","title":"Gold","rank":1,"each":"category"}]`, "30", "20")
	for _, team := range []string{"red", "blue"} {
		h.expect(200, "PATCH", "/teams/"+team, `{"categories":["old","mixed"]}`)
	}
	h.setState("closed")
	h.expect(200, "POST", "/prizes:award", "")

	// Each win is collected by itself.
	h.expect(409, "POST", "/prizes/gold/winners/red/collect", "")
	h.expect(200, "POST", "/prizes/gold/winners/red/collect?number=1", "")
	if won := h.wantTitles("red", "Gold, mixed", "Gold, Veterans"); won[0].Collected || !won[1].Collected {
		t.Errorf("after one collection: %+v", won)
	}

	// An archive keeps both wins.
	archive := h.get(nil, "/export?results=true", apitest.Organizer).body
	h.expect(204, "DELETE", "", "")
	h.must(t, nil, "POST", "/v1/archives?results=true", apitest.Organizer, archive)
	h.heal()
	h.expect(200, "POST", "/prizes/gold/resume", "")
	h.setState("closed")
	h.expect(409, "POST", "/prizes/gold/awards", `{"team":"blue","list":"mixed"}`)

	h.expect(200, "POST", "/prizes/gold/winners/red/revoke?number=2", "")
	h.expect(400, "POST", "/prizes/gold/awards", `{"team":"blue"}`)
	h.expect(200, "POST", "/prizes/gold/awards", `{"team":"blue","list":"mixed"}`)
	var got []string
	for _, w := range h.status(apitest.Organizer).Winners {
		got = append(got, fmt.Sprint(w.Team, " ", w.List, " ", w.Revoked))
	}
	if want := []string{"red old false", "red mixed true", "blue mixed false"}; !slices.Equal(got, want) {
		t.Errorf("the winners are %q, want %q", got, want)
	}
}

func TestOnePrizePerTeam(t *testing.T) {
	h := newPodium(t, `"one_prize_per_team":true,"categories":[{"id":"kids"}],
		"prizes":[{"id":"kid","rank":1,"category":"kids"},{"id":"cup","rank":1}]`, "30", "30", "20")
	for _, team := range []string{"red", "green"} {
		h.expect(200, "PATCH", "/teams/"+team, `{"categories":["kids"]}`)
	}
	h.setState("closed")

	// The best child is tied for the cup.
	var a rest.Awarding
	h.post(&a, "/prizes:award", apitest.Organizer, "")
	if a.Prizes[0].Waiting != 1 || teamsOf(a.Prizes[1].Tied) != "blue red" {
		t.Errorf("before the tie is decided: %+v", a)
	}
	h.wantAll()

	for range 2 {
		h.expect(200, "POST", "/prizes/cup/awards", `{"team":"red"}`)
	}
	h.expect(409, "POST", "/prizes/kid/awards", `{"team":"red"}`)
	h.wantCandidates("kid", "green")
	h.expect(200, "POST", "/prizes:award", "")
	h.wantAll("red cup won", "green kid won")
}

func TestInterruptedAwarding(t *testing.T) {
	h := newPodium(t, medals, "30", "20", "10")
	h.setState("closed")
	awarded := 0
	h.cluster.Fault = func(op string) error {
		if op == "AwardPrize" {
			if awarded++; awarded > 1 {
				return fsm.Errorf(fsm.Unavailable, "injected")
			}
		}
		return nil
	}
	h.expect(504, "POST", "/prizes:award", "")
	h.heal()
	h.wantAll("red gold won SECRET-1")
	h.expect(200, "POST", "/prizes:award", "")
	h.wantAll("red gold won SECRET-1", "blue silver won", "green bronze won")

	// An archive keeps the winners and their ranks.
	archive := h.get(nil, "/export?results=true", apitest.Organizer).body
	h.expect(204, "DELETE", "", "")
	h.must(t, nil, "POST", "/v1/archives?results=true", apitest.Organizer, archive)
	h.heal()
	if w := h.status(apitest.Organizer).Winners; len(w) != 1 || w[0].Team != "red" || w[0].Rank != 1 || !w[0].Awarded {
		t.Errorf("after an import the winners are %+v", w)
	}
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
	return finalized(newTestHunt(t, `"clues":[{"id":"a","answers":[{"kind":"open","review":"`+review+`"}]}],
		"prizes":[{"id":"mug","clue":"a",`+stock+`}]`, "red", "blue", "green", "pink"))
}

// finalized raises the feature level that the services find in the metadata.
func finalized(h *testHunt) prizeHunt {
	h.cluster.Finalize()
	return prizeHunt{h}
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
	h := finalized(newTestHunt(t, withPrize(`"count":12,"per_address":5`)))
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
		finalized(newTestHunt(t, withPrize(settings))).get(&hunt, "", apitest.Organizer)
		if hunt.Privacy.Address != want {
			t.Errorf("with %s, privacy.address is %t", settings, hunt.Privacy.Address)
		}
	}
}

func TestLimitPerAddressChanges(t *testing.T) {
	h := finalized(newTestHunt(t, withPrize(`"count":9,"per_address":1`)))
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
		h := finalized(newTestHunt(t, `"privacy":{"retain":"24h"},`+withPrize(`"count":9,"per_address":1`)))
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

func TestAwardingWaitsForLatePlay(t *testing.T) {
	fields := offlineRace("all", "claimed") + `,"prizes":[{"id":"cup","rank":1}]`
	withTimedHunt(t, fields, func(t *testing.T, h *timedHunt) {
		h.add("red", "blue")
		phone := h.at("1m").disconnect("red", "a")
		h.at("10m").solve("gate", "blue")
		prizes := prizeHunt{h.testHunt}
		prizes.setState("closed")

		h.at("3h")
		phone.guess("gate", "x", "@5m", "hunt_over")
		phone.guess("oak", "x", "@6m", `"late":true`)
		prizes.wantObstacle("late_play")
		h.decideLate("red", "accept", h.wantLate("red guess gate after solutions", "red guess oak after solutions"))
		prizes.expect(200, "POST", "/prizes:award", "")
		prizes.wantAll("red cup won")
	})
}

func TestLatePlayCannotBlockTheAwarding(t *testing.T) {
	withTimedHunt(t, offlineRace("all", "claimed")+`,"prizes":[{"id":"cup","rank":1}]`, func(_ *testing.T, h *timedHunt) {
		h.add("red", "blue")
		phone := h.at("1m").disconnect("red", "a")
		h.at("10m").solve("gate", "blue")
		prizes := prizeHunt{h.testHunt}
		prizes.setState("closed")

		phone.guess("gate", "junk", "@5m", `"late":true`)
		prizes.expect(409, "POST", "/prizes:award", "")
		prizes.expect(200, "POST", "/prizes:award", `{"despite_late_play":true}`)
		prizes.wantAll("blue cup won")
	})
}

func TestLatePlayIsLimitedPerAddress(t *testing.T) {
	fields := offlineRace("all", "claimed") + `,"prizes":[{"id":"mug","clue":"gate","count":9,"per_address":1}]`
	withTimedHunt(t, fields, func(_ *testing.T, h *timedHunt) {
		prizes := finalized(h.testHunt)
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
