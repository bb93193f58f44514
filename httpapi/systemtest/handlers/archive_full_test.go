//go:build full

package handlers

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"cairn/fsm"
	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
)

// festival has a clue for each kind of event. Its verbs are a file, further fields, offline_times, the points of
// pier, the answer of word, the condition of home, and further clues.
const festival = `{"id":"fest","public":true,"description":"![map](media:%s)","finish_clue":"home",%s
	"clock":{"offline_times":%q,"late_penalty":{"points":1,"per":"1m","max":"2m"}},"time_zone":"Asia/Tokyo",
	"ranking":["points","solve_time","elapsed","last_score"],"time_precision":"2s","reveal":"manual",
	"divisions":[{"id":"north","limit":"2m"},{"id":"south"}],"stations":[{"id":"s","code":"STATION-ONE"}],"clues":[
	{"id":"out","points":3,"answers":[{"kind":"code","station":"s"}]},
	{"id":"back","points":3,"answers":[{"kind":"code","station":"s"}]},
	{"id":"song","points":6,"answers":[{"kind":"staff"}]},
	{"id":"pier","points":%d,"location":{},"answers":[{"kind":"geo","lat":47.2,"lon":8.5}],"first_solves":[3,1]},
	{"id":"word","points":50,"scoring":{"curve":"linear","minimum":10,"decay":7},"answers":[%q],
	 "hints":[{"id":"h","text":"?","cost":2,"penalty":"1m"}]},
	{"id":"flag","points":2,"require":"all","answers":["a","b"],"skip":{"cost":1,"penalty":"5s"}},
	{"id":"pose","points":4,"answers":[{"kind":"photo"}]},
	{"id":"home","points":1,"answers":["c"],"unlock":%q}%s]}`

// festivalPlay makes random requests, of which some are rejected.
type festivalPlay struct {
	*server
	t *testing.T
	*rand.Rand
	contacts map[string]string // by team
}

func pick[T any](p festivalPlay, of ...T) T { return of[p.IntN(len(of))] }

func (p festivalPlay) document() string {
	fields := fmt.Sprintf(`"attempts":{"cooldown":"none","cost":%d,"penalty":"9s","only_if_solved":%t},`,
		p.IntN(3), p.IntN(2) == 0)
	extra := pick(p, "", `,{"id":"extra","points":9,"answers":["a"]}`)
	if extra == "" {
		fields += pick(p, "", `"revoked_clues":["extra"],`)
	}
	offline, times := pick(p, "", `"offline":"sealed",`, `"offline":"all",`), pick(p, "arrival", "claimed")
	if offline == "" {
		times = "arrival"
	}
	return fmt.Sprintf(festival, mediaID("a map"), fields+offline, times, 1+p.IntN(20),
		pick(p, "a", "b"), pick(p, "word", "flag"), extra)
}

func (p festivalPlay) step() {
	const hunt = "/v1/hunts/fest"
	id := fmt.Sprint("t", p.IntN(6))
	team := hunt + "/teams/" + id
	send := func(method, path, body string) response {
		p.cluster.Tick()
		a := p.doConfirming(p.t, method, path, apitest.Organizer, body, "If-Match", "*")
		if a.status >= 500 {
			p.t.Fatalf("%s %s: %d %s", method, path, a.status, a.body)
		}
		return a
	}
	switch n := p.IntN(120); {
	case n >= 106:
		move := pick(p,
			[2]string{"/hints", `"clue":"word","hint":"h"`}, [2]string{"/skips", `"clue":"flag"`},
			[2]string{"/submissions", `"clue":"word","answer":"a"`}, [2]string{"/submissions", `"clue":"word","answer":"b"`},
			[2]string{"/submissions", `"clue":"flag","answer":"a"`}, [2]string{"/submissions", `"clue":"home","answer":"c"`},
		)
		send("POST", team+move[0], fmt.Sprintf(`{%s,"claimed_at":%q,"contact":%q,"phone":%q}`,
			move[1], p.cluster.Now()-fsm.Time(p.IntN(200))*1e6, p.contacts[id], pick(p, "a", "b")))
	case n >= 100:
		if a := send("GET", team+"/checkpoint", ""); a.status == http.StatusOK {
			var checkpoint rest.Checkpoint
			a.decode(p.t, &checkpoint)
			p.contacts[id] = checkpoint.Contact
			send("PUT", team+"/pack/receipt", fmt.Sprintf(`{"pack":%q}`, checkpoint.Pack))
		}
	case n < 12:
		send("POST", hunt+"/teams", fmt.Sprintf(`{"id":%q,"name":"<Tëam %s>","division":%q%s}`, id, id,
			pick(p, "south", "north"), pick(p, "", fmt.Sprintf(`,"starts_at":%q`, p.cluster.Now()+9e6))))
	case n < 24:
		past := p.cluster.Now() - fsm.Time(5+p.IntN(30))*1e6
		r := pick(p,
			[3]string{"POST", team + "/submissions", fmt.Sprintf(`{"answer":"STATION-ONE","claimed_at":%q}`, past)},
			[3]string{"POST", team + "/submissions", `{"clue":"pier",` + positionAt(47.2003, 8.5, 30) + `}`},
			[3]string{"POST", team + "/adjustments", `{"reason":"r","kind":"solve","clue":"song"}`},
			[3]string{"POST", team + "/adjustments", fmt.Sprintf(`{"reason":"r","kind":%q,"clue":%q,"at":%q}`,
				pick(p, "solve", "solve", "unlock"), pick(p, "word", "home"), past)},
			[3]string{"PATCH", team, pick(p, `{"kind":"guest"}`, fmt.Sprintf(`{"starts_at":%q}`, past))},
			[3]string{"POST", hunt + "/teams:shift", `{"by":"3s"}`},
			[3]string{"POST", hunt + "/pauses", fmt.Sprintf(`{"from":%q,"until":%q}`, past, past+4e6)},
		)
		send(r[0], r[1], r[2])
	case n < 50:
		send("POST", team+"/submissions", fmt.Sprintf(`{"clue":%q,"answer":%q,"player":"Ann"}`, pick(p, "word", "flag", "extra", "word", "flag", "home"), pick(p, "a", "b", "c")))
	case n < 56:
		send("POST", team+"/submissions", `{"clue":"pier",`+positionAt(pick(p, 47.2, 47.212345678), 8.5, 3.5)+`}`)
	case n < 61:
		content := photo(1 + p.IntN(9))
		send("POST", hunt+"/media?team="+id, content)
		send("POST", team+"/submissions", `{"clue":"pose","media":"`+mediaID(content)+`"}`)
	case n < 67:
		var inbox struct{ Inbox []rest.InboxItem }
		send("GET", hunt+"/inbox", "").decode(p.t, &inbox)
		if len(inbox.Inbox) > 0 {
			send("POST", hunt+"/inbox/"+pick(p, inbox.Inbox...).ID+"/"+pick(p, "accept", "accept", "reject"), "{}")
		}
	case n < 75:
		move := pick(p, [2]string{"/hints", `{"clue":"word","hint":"h"}`}, [2]string{"/skips", `{"clue":"flag"}`}, [2]string{"/requests", `{"text":"Why?"}`}, [2]string{"/token"})
		send("POST", team+move[0], move[1])
	case n < 81:
		send("POST", team+"/adjustments", `{"reason":"r",`+pick(p, `"kind":"points","value":-3`, `"kind":"time","value":"90s"`, `"kind":"solve","clue":"word"`, `"kind":"unsolve","clue":"word"`)+`}`)
	case n < 84:
		send("DELETE", team+"/adjustments/1", "")
	case n < 86:
		send("PATCH", team, pick(p, `{"status":"hidden"}`, `{"status":"active","meta":{"a":"<b>"}}`, `{"division":"south"}`))
	case n < 91:
		send("PUT", hunt, p.document())
		send("POST", hunt+"/rejudge", fmt.Sprintf(`{"revoke":%v}`, p.IntN(2) == 0))
	case n < 95:
		send("POST", hunt+"/state", `{"state":"`+pick(p, "paused", "draft")+`"}`)
		time.Sleep(time.Minute)
		send("POST", hunt+"/state", `{"state":"open"}`)
	case n < 97:
		send("POST", hunt+pick(p, "/freeze", "/reveal"), "")
	case n < 98:
		send("POST", hunt+"/erase", pick(p, `{"photos":true}`, `{"positions":true,"nicknames":true,"questions":true}`))
	case n < 99:
		send("POST", team+"/reset", "")
	default:
		send("DELETE", team, "")
	}
}

func TestArchiveRoundTrip(t *testing.T) {
	const export = "/v1/hunts/fest/export?results=true"
	var events string
	for seed := range uint64(12) {
		synctest.Test(t, func(t *testing.T) {
			from, to := newServerFrom(t, nextDay), newServerFrom(t, nextDay)
			p := festivalPlay{from, t, rand.New(rand.NewPCG(seed, 0)), map[string]string{}}
			from.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, p.document())
			from.must(t, nil, "POST", "/v1/hunts/fest/media", apitest.Organizer, "a map")
			for range 300 {
				p.step()
				time.Sleep(time.Duration(p.IntN(3)) * time.Second)
			}
			from.must(t, nil, "POST", "/v1/hunts/fest/state", apitest.Organizer, `{"state":"`+pick(p, "open", "paused", "closed")+`"}`)
			archive := from.must(t, nil, "GET", export, apitest.Organizer, "").body
			var first, second rest.ArchiveImport
			if seed%2 == 0 { // in two steps, as the command line does it
				to.must(t, nil, "POST", "/v1/archives", apitest.Organizer, archive)
				to.must(t, &first, "POST", "/v1/hunts/fest/results", apitest.Organizer, archive)
			} else {
				to.must(t, &first, "POST", "/v1/archives?results=true", apitest.Organizer, archive)
			}
			to.must(t, &second, "POST", "/v1/archives?results=true", apitest.Organizer, archive)
			if first.Replayed != 0 || second.Created || second.Replayed != first.Events {
				t.Errorf("seed %d: imported %+v, and then %+v", seed, first, second)
			}
			if got, want := standings(t, to), standings(t, from); !slices.Equal(got, want) {
				t.Fatalf("seed %d: the import has\n%s\nwant\n%s", seed, got, want)
			}
			got, want := unzip(t, to.must(t, nil, "GET", export, apitest.Organizer, "").body), unzip(t, archive)
			events += want["events.ndjson"]
			got["manifest.json"], want["manifest.json"] = "", ""
			if !maps.Equal(got, want) || want["media/"+mediaID("a map")+".txt"] != "a map" {
				t.Errorf("seed %d: the export of the import has\n%v\nwant\n%v", seed, got, want)
			}
			restored := newServer(t)
			restored.cluster.Clock = from.cluster.Clock
			restored.must(t, nil, "POST", restores, apitest.Admin, from.extract(t, "fest"))
			if got, want := standings(t, restored), standings(t, from); !slices.Equal(got, want) {
				t.Fatalf("seed %d: the restore has\n%s\nwant\n%s", seed, got, want)
			}
		})
	}
	for _, part := range strings.Fields(`"rejudged" "decided" "asked" "undone" "unsolved" "skipped" "hint_taken" "reset" "token_rotated" "erased" "position" "meta"
		"shifted" "played_at" "poor_fix" "guest" "claimed_at" "cost" "pack_stored" "phone" "counts_as_played" "offline" "after_finish"`) {
		if !strings.Contains(events, part) {
			t.Errorf("no archive has %s", part)
		}
	}
}

func TestHuntTooLargeForYAMLIsArchived(t *testing.T) {
	clues := make([]string, 40)
	for i := range clues {
		clues[i] = fmt.Sprintf(`{"id":"c%d","prompt":%q,"answers":["x"]}`, i, strings.Repeat("a", 60_000))
	}
	const org = apitest.Organizer
	s, to := newServer(t), newServer(t)
	s.must(t, nil, "POST", "/v1/hunts", org, `{"id":"big","clues":[`+strings.Join(clues, ",")+`]}`, "Cairn-Timeout", "60s")
	want := s.must(t, nil, "GET", "/v1/hunts/big", org, "").body
	to.must(t, nil, "POST", "/v1/archives", org, s.must(t, nil, "GET", "/v1/hunts/big/export", org, "").body)
	if to.must(t, nil, "GET", "/v1/hunts/big", org, "").body != want {
		t.Error("the imported hunt differs")
	}
}
