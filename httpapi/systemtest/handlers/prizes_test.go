package handlers

import (
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"cairn/fsm"
	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
)

const twoVouchers = `"codes":["SECRET-1","SECRET-2"]`

// withPrize returns the fields of a hunt in which the clue "a" wins the prize "mug".
func withPrize(stock string) string {
	return `"clues":[{"id":"a","answers":["yes"]}],"prizes":[{"id":"mug","title":"A mug","clue":"a",` + stock + `}]`
}

type prizeHunt struct{ *testHunt }

func newPrizeHunt(t *testing.T, stock string) prizeHunt {
	return prizeHunt{newTestHunt(t, withPrize(stock), "red", "blue", "green", "pink", "gray")}
}

func describePrizes(list []rest.TeamPrize) (text string) {
	for _, p := range list {
		text += strings.TrimSpace(p.State + " " + p.Code)
	}
	return text
}

func (h prizeHunt) solve(team, want string) {
	h.t.Helper()
	if got := describePrizes(h.guess(team, "a", "yes").Prizes); got != want {
		h.t.Errorf("the solve of %s has %q, want %q", team, got, want)
	}
	h.want(team, want)
}

func (h prizeHunt) want(id, want string) []rest.TeamPrize {
	h.t.Helper()
	var team rest.Team
	h.get(&team, "/teams/"+id, h.tokens[id])
	if got := describePrizes(team.Prizes); got != want {
		h.t.Errorf("%s has %q, want %q", id, got, want)
	}
	return team.Prizes
}

func (h prizeHunt) status(token string) rest.Prize {
	var list rest.Prizes
	h.get(&list, "/prizes", token)
	return list.Prizes[0]
}

func (h prizeHunt) expect(status int, method, path, body string) {
	h.t.Helper()
	a := h.doConfirming(h.t, method, "/v1/hunts/h"+path, apitest.Organizer, body, "If-Match", "*")
	if a.status != status {
		h.t.Errorf("%s %s %s: %d %s, want %d", method, path, body, a.status, a.body, status)
	}
}

// fail makes an operation of the engine fail until heal.
func (h prizeHunt) fail(failing string) {
	h.cluster.Fault = func(op string) error {
		if op == failing {
			return fsm.Errorf(fsm.Unavailable, "injected")
		}
		return nil
	}
}

func (h prizeHunt) heal() {
	h.cluster.Fault = nil
	h.cluster.Game().Prizes.Maintain(h.t.Context())
}

func TestPrizeVouchers(t *testing.T) {
	h := newPrizeHunt(t, twoVouchers)
	h.solve("red", "won SECRET-1")
	h.solve("red", "won SECRET-1")
	h.solve("blue", "won SECRET-2")
	h.solve("green", "missed")
	h.solve("pink", "missed")
	h.heal()
	h.cluster.Fault = func(op string) error {
		t.Errorf("maintenance without work sent %s", op)
		return nil
	}
	h.cluster.Game().Prizes.Maintain(t.Context())
	h.heal()
	if n := h.cluster.Calls("ClaimPrize"); n != 3 {
		t.Errorf("%d claims reached the owner, want 3", n)
	}
	h.expect(200, "POST", "/prizes/mug/winners/red/revoke", "")
	h.solve("red", "missed")
	h.solve("gray", "missed")
	if red, gray := h.want("red", "missed")[0], h.want("gray", "missed")[0]; !red.Revoked || gray.Revoked {
		t.Errorf("the teams see %+v and %+v, want only the first marked as taken back", red, gray)
	}

	h.edit(withPrize(`"codes":["SECRET-1","SECRET-2","SECRET-3"]`))
	h.want("green", "missed")
	h.expect(200, "POST", "/teams/green/reset", "")
	h.solve("green", "won SECRET-3")

	var page rest.Winners
	h.get(&page, "/prizes/mug/winners?page_size=2", apitest.Organizer)
	h.get(&page, "/prizes/mug/winners?page_token="+page.NextPageToken, apitest.Organizer)
	if w := page.Winners; len(w) != 1 || w[0].Code != "SECRET-3" || w[0].TeamName != "Team green" {
		t.Errorf("the second page is %+v", w)
	}
}

func TestPrizeOutlastsCorrections(t *testing.T) {
	h := newPrizeHunt(t, twoVouchers)
	h.expect(200, "PATCH", "/teams/gray", `{"kind":"test"}`)
	h.solve("gray", "")
	h.solve("red", "won SECRET-1")
	h.expect(200, "POST", "/teams/red/reset", "")
	h.solve("red", "won SECRET-1")
	h.post(nil, "/teams/red/adjustments", apitest.Organizer, `{"kind":"unsolve","clue":"a","reason":"r"}`)
	h.expect(200, "PATCH", "/teams/red", `{"status":"disqualified"}`)
	h.want("red", "won SECRET-1")

	h.expect(204, "DELETE", "/teams/red", "")
	var again rest.TeamCreated
	h.post(&again, "/teams", apitest.Organizer, `{"id":"red","name":"Another"}`)
	h.tokens["red"] = again.Token
	h.heal()
	h.want("red", "")
	h.post(nil, "/teams/red/adjustments", apitest.Organizer, `{"kind":"solve","clue":"a","reason":"r"}`)
	h.want("red", "pending")
	h.heal()
	h.expect(200, "POST", "/prizes/mug/winners/red/revoke?number=1", "")
	h.want("red", "won SECRET-2")
}

func TestPrizeAfterInterruption(t *testing.T) {
	for _, step := range []string{"ClaimPrize", "RecordPrize"} {
		h := newPrizeHunt(t, `"count":1`)
		h.fail(step)
		h.solve("red", "pending")
		h.solve("blue", "pending")
		h.heal()
		h.want("red", "won")
		h.want("blue", "missed")
	}
	for _, step := range []string{"RecordPrize", "AckWinners", "AdvanceHunt"} {
		h := newPrizeHunt(t, `"count":1`)
		h.solve("red", "won")
		h.solve("blue", "missed")
		h.fail(step)
		h.expect(504, "POST", "/prizes/mug/winners/red/revoke", "")
		h.solve("green", "missed")
		h.advance(time.Minute)
		h.heal()
		h.want("red", "missed")
		h.solve("pink", "won")
		h.solve("gray", "missed")
	}
}

func TestPrizeClaimsAreBatched(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newPrizeHunt(t, `"count":3`)
		release := make(chan struct{})
		h.cluster.Fault = func(op string) error {
			if op == "ClaimPrize" {
				<-release
			}
			return nil
		}
		var solves sync.WaitGroup
		for team, token := range h.tokens {
			solves.Go(func() {
				a := h.do(t, "POST", "/v1/hunts/h/teams/"+team+"/submissions", token, `{"clue":"a","answer":"yes"}`)
				if strings.Contains(a.body, "pending") {
					t.Error(a.body)
				}
			})
			synctest.Wait()
		}
		close(release)
		solves.Wait()
		if n, p := h.cluster.Calls("ClaimPrize"), h.status(apitest.Organizer); n != 2 || p.Won != 3 {
			t.Errorf("after %d claims: %+v", n, p)
		}
	})
}

func TestPrizeEdits(t *testing.T) {
	h := newPrizeHunt(t, twoVouchers)
	h.solve("red", "won SECRET-1")
	for _, stock := range []string{`"codes":["SECRET-2","SECRET-1"]`, `"codes":["SECRET-2"]`, `"count":2`, `"codes":[]`} {
		h.expect(409, "PUT", "", testDocument(withPrize(stock)))
	}
	h.expect(409, "PUT", "", testDocument(`"clues":[{"id":"a","answers":["yes"]}]`))
	for _, stock := range []string{`"codes":["SECRET-1","SECRET-1"]`, `"codes":["SECRET-1",""]`, twoVouchers + `,"count":2`} {
		h.expect(400, "PUT", "", testDocument(withPrize(stock)))
	}

	// A solve between the check of an edit and its commit must not get the code that it replaces.
	h.cluster.Fault = func(op string) error {
		if op == "PutHunt" {
			h.solve("blue", "pending")
		}
		return nil
	}
	h.edit(withPrize(`"codes":["SECRET-1","OTHER","SECRET-2"]`))
	h.heal()
	h.want("blue", "won OTHER")

	h.fail("PutHunt")
	h.expect(503, "PUT", "", testDocument(withPrize(`"codes":["SECRET-1","OTHER"]`)))
	h.solve("green", "pending")
	h.advance(time.Minute)
	h.heal()
	h.heal()
	h.want("green", "won SECRET-2")

	h = newPrizeHunt(t, `"count":3`)
	h.solve("red", "won")
	h.solve("blue", "won")
	h.expect(409, "PUT", "", testDocument(withPrize(`"count":1`)))
	h.edit(withPrize(`"count":2`))
	h.solve("green", "missed")
}

func TestPrizeCollection(t *testing.T) {
	h := newPrizeHunt(t, twoVouchers)
	h.solve("red", "won SECRET-1")
	body := fmt.Sprintf(`{"ticket":%q}`, h.want("red", "won SECRET-1")[0].Ticket)
	judge := h.judge(t, "h", "Ada").Secret
	for _, key := range []string{"first", "second", "first"} {
		var c rest.Collection
		h.must(t, &c, "POST", "/v1/hunts/h/prizes:redeem", judge, body, "Idempotency-Key", key)
		if c.AlreadyCollected != (key == "second") || c.Winner.TeamName != "Team red" || c.Winner.Code != "" {
			t.Errorf("%s: %+v", key, c)
		}
	}
	if !h.want("red", "won SECRET-1")[0].Collected || h.status(apitest.Organizer).Collected != 1 {
		t.Error("the prize is not shown as collected")
	}
	h.expect(404, "POST", "/prizes:redeem", body[:15]+"AAAA"+body[19:])
	run := h.runAgain(t, "h", "{}")
	h.wantStatus(t, 404, "POST", "/v1/hunts/"+string(run.ID)+"/prizes:redeem", apitest.Organizer, body)
	h.expect(404, "POST", "/prizes/mug/winners/blue/collect", "")
	h.expect(200, "POST", "/prizes/mug/winners/red/revoke", "")
	h.expect(409, "POST", "/prizes:redeem", body)
}

func TestPrizeSecrets(t *testing.T) {
	h := newPrizeHunt(t, twoVouchers)
	h.solve("red", "won SECRET-1")
	if p := h.status(""); *p.Left != 1 || p.Winners != nil || p.Clue != "" {
		t.Errorf("the public sees %+v", p)
	}
	h.post(nil, "/freeze", apitest.Organizer, "{}")
	h.advance(time.Minute)
	if p := h.status(h.tokens["red"]); p.Left != nil || p.Won != 0 || *h.status(apitest.Organizer).Left != 1 {
		t.Errorf("during a freeze a team sees %+v", p)
	}
	for name, text := range map[string]string{
		"hunt":     h.get(nil, "", h.tokens["red"]).body,
		"timeline": h.get(nil, "/teams/red/timeline", apitest.Organizer).body,
		"teams":    h.get(nil, "/teams", apitest.Organizer).body,
		"archive":  fmt.Sprint(unzip(t, h.get(nil, "/export?results=true", apitest.Organizer).body)),
		"run":      h.must(t, nil, "GET", "/v1/hunts/"+string(h.runAgain(t, "h", "{}").ID), apitest.Organizer, "").body,
		"audit":    fmt.Sprint(h.audit(t, apitest.Admin, "")),
	} {
		if strings.Contains(text, "SECRET") {
			t.Errorf("the %s has a code: %s", name, text)
		}
	}
}

func TestImportedPrizeIsSuspended(t *testing.T) {
	h := newPrizeHunt(t, `"count":3`)
	h.solve("red", "won")
	archive := h.get(nil, "/export?results=true", apitest.Organizer).body
	h.expect(204, "DELETE", "", "")
	h.must(t, nil, "POST", "/v1/archives?results=true", apitest.Organizer, archive)
	for team := range h.tokens {
		h.tokens[team] = apitest.Organizer
	}
	h.solve("pink", "pending")
	h.solve("blue", "pending")
	h.heal()
	h.heal()
	h.want("red", "won")
	h.want("pink", "pending")
	if p := h.status(apitest.Organizer); !p.Suspended || p.Won != 1 {
		t.Errorf("after the import: %+v", p)
	}
	h.expect(200, "POST", "/prizes/mug/resume", `{"skip":1}`)
	h.want("pink", "won")
	h.want("blue", "missed")
}
