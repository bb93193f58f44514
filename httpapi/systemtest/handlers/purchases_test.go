package handlers

import (
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
)

// manor has "secret" in everything that a team must not see of a clue that it has not bought.
var manor = `{"id":"out","keys":{"start":1},"intro":"Welcome.","languages":["en","de"],
	"rounds":[{"id":"wing","description":"secret"}],"clues":[
	{"id":"hall","title":"Hall","teaser":{"en":"Echoes.","de":"Hallt."},"key_cost":1,"gives_keys":2,"round":"wing",
	 "prompt":"[secret](media:` + mediaID("plan") + `)","directions":"secret","tags":["secret"],"solution":"secret",
	 "hints":[{"id":"secret","text":"secret"}],"answers":["a",{"kind":"code","value":"GREAT-HALL-77"}]},
	{"id":"attic","key_cost":1,"answers":["a"]},
	{"id":"secret-cellar","key_cost":1,"unlock":{"after":"5m"},"answers":["a"]}]}`

func enterManor(t *testing.T, s *server) walker {
	s.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, manor)
	s.must(t, nil, "POST", "/v1/hunts/out/media", apitest.Organizer, "plan")
	return newWalker(t, s, "red")
}

func (w walker) buy(clue string) response {
	return w.do(w.t, "POST", w.path+"/purchases", w.token, `{"clue":"`+clue+`"}`, "Idempotency-Key", clue)
}

func TestOfferShowsOnlyTitleTeaserAndPrice(t *testing.T) {
	w := enterManor(t, newServer(t))
	w.must(t, nil, "POST", "/v1/hunts/out/notices", apitest.Organizer, `{"clue":"hall","text":"secret"}`)
	w.send(`{"clue":"hall","answer":"a"}`, "clue_locked")
	w.send(`{"answer":"GREAT-HALL-77"}`, "incorrect")
	for _, clue := range []string{"secret-cellar", "missing"} {
		if code := w.buy(clue).code(t); code != "clue_locked" {
			t.Errorf("buying %s: %s", clue, code)
		}
	}
	for _, state := range []string{"open", "draft", "open", "closed"} {
		w.must(t, nil, "POST", "/v1/hunts/out/state", apitest.Organizer, `{"state":"`+state+`"}`)
		var seen string
		for _, path := range []string{w.path, w.path + "/clues", w.path + "/changes", "/v1/hunts/out/notices"} {
			seen += w.do(t, "GET", path, w.token, "", "Accept-Language", "de").body
		}
		offered := strings.Contains(seen, `{"id":"hall","title":"Hall","teaser":"Hallt.","key_cost":1}`)
		if strings.Contains(seen, "secret") || offered != (state != "draft") ||
			offered != strings.Contains(seen, "Welcome.") {
			t.Errorf("%s: the team sees %s", state, seen)
		}
		if w.do(t, "GET", "/v1/hunts/out/media/"+mediaID("plan"), w.token, "").status == http.StatusOK {
			t.Errorf("%s: the team can download a file of the clue", state)
		}
	}
}

func TestLastKeyBuysOneClue(t *testing.T) {
	w := enterManor(t, newServer(t))
	statuses := make([]int, 2)
	var phones sync.WaitGroup
	for i, clue := range []string{"hall", "attic"} {
		phones.Go(func() { statuses[i] = w.buy(clue).status })
	}
	phones.Wait()
	slices.Sort(statuses)
	var list rest.Clues
	w.must(t, &list, "GET", w.path+"/clues", w.token, "")
	if !slices.Equal(statuses, []int{200, 409}) || len(list.Clues) != 1 || len(list.Offers) != 1 || *list.Keys != 0 {
		t.Fatalf("got %v and %s", statuses, asJSON(list))
	}
	if code := w.buy(string(list.Offers[0].ID)).code(t); code != "not_enough_keys" {
		t.Errorf("buying the other clue: %s", code)
	}
}

func TestPhoneFollowsKeys(t *testing.T) {
	withStreams(t, 1, func(t *testing.T, s *pipeServer, _, _ string) {
		s.useBubbleTime()
		w := enterManor(t, s.server)
		f := s.phone("out", "red", w.token).connect()
		expect := func(when string, keys int64, offers int) {
			t.Helper()
			s.requireFresh(f, when)
			if got := s.freshState(f); *got.Team.Keys != keys || len(got.Offers) != offers {
				t.Fatalf("%s, the team has %d keys and the offers %v", when, *got.Team.Keys, got.Offers)
			}
		}
		expect("at the start", 1, 2)
		w.buy("hall")
		expect("after a purchase", 0, 1)
		w.send(`{"clue":"hall","answer":"a"}`, "correct")
		expect("after a solve", 2, 1)
		w.buy("attic")
		expect("after the last offer", 1, 0)
		s.elapse(6 * time.Minute)
		expect("after a timed offer", 1, 1)
		edited := strings.Replace(manor, `["a",`, `["b",`, 1)
		w.must(t, nil, "PUT", "/v1/hunts/out", apitest.Organizer, edited, "If-Match", "*")
		w.must(t, nil, "POST", "/v1/hunts/out/rejudge", apitest.Organizer, `{"revoke":true}`)
		expect("after a rejudge", -1, 1)
		w.must(t, nil, "POST", w.path+"/adjustments", apitest.Organizer, `{"kind":"keys","value":4,"reason":"r"}`)
		expect("after an adjustment", 3, 1)
	})
}

func TestPurchasesAreArchived(t *testing.T) {
	w := enterManor(t, newServer(t))
	w.must(t, nil, "POST", w.path+"/adjustments", apitest.Organizer, `{"kind":"keys","value":4,"reason":"r"}`)
	w.buy("hall")
	archive := w.must(t, nil, "GET", "/v1/hunts/out/export?results=true", apitest.Organizer, "").body
	to := newServerFrom(t, nextDay)
	to.must(t, nil, "POST", "/v1/archives?results=true", apitest.Organizer, archive)
	var team rest.Team
	to.must(t, &team, "GET", w.path, apitest.Organizer, "")
	if *team.Keys != 4 || len(team.Clues) != 1 {
		t.Errorf("the imported team is %s", asJSON(team))
	}
}
