package httpapi_test

import (
	"archive/zip"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"math/rand/v2"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster/hunt/hunttest"
	"cairn/fsm"
	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
)

// newServerFrom returns a server whose clock starts at a time, and follows that of the test.
func newServerFrom(t testing.TB, start fsm.Time) *server {
	s, began := newServer(t), time.Now()
	s.cluster.Clock = func() fsm.Time { return start + fsm.Time(time.Since(began).Microseconds()) }
	return s
}

// nextDay is later than the events of a server with the default clock.
var nextDay = hunttest.Start + fsm.Time((24 * time.Hour).Microseconds())

// mazeArchive returns an archive of maze with the results of one team, gray.
func mazeArchive(t testing.TB) string {
	s := newServer(t)
	s.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, maze)
	s.must(t, nil, "POST", "/v1/hunts/maze/teams/gray/submissions", s.team(t, "maze", "gray"), `{"clue":"gate","answer":"friend"}`)
	return s.must(t, nil, "GET", "/v1/hunts/maze/export?results=true", apitest.Organizer, "").body
}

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
	fields += pick(p, "", `"offline":"sealed",`, `"offline":"all",`)
	return fmt.Sprintf(festival, mediaID("a map"), fields, pick(p, "arrival", "claimed"), 1+p.IntN(20),
		pick(p, "a", "b"), pick(p, "word", "flag"), extra)
}

func (p festivalPlay) step() {
	const hunt = "/v1/hunts/fest"
	id := fmt.Sprint("t", p.IntN(6))
	team := hunt + "/teams/" + id
	send := func(method, path, body string) response {
		p.cluster.Tick()
		a := p.do(p.t, method, path, apitest.Organizer, body, "If-Match", "*")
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

// itemEpoch matches an item's id with the count of its team's resets and deletions, which archives omit.
var itemEpoch = regexp.MustCompile(`("item":"t\d\.\d+)-\d+"`)

// standings returns everything that an import must reproduce.
func standings(t *testing.T, s *server) (out []string) {
	time.Sleep(2 * time.Second) // for the cache
	s.cluster.Tick()
	const board = "/v1/hunts/fest/leaderboard"
	for _, path := range []string{
		board + "?include=all", board + "?view=public", board + "?division=north&format=csv", board + "/history",
	} {
		out = append(out, s.must(t, nil, "GET", path, apitest.Organizer, "").body)
	}
	for i := range 6 {
		a := s.do(t, "GET", fmt.Sprintf("/v1/hunts/fest/teams/t%d/timeline?page_size=1000", i), apitest.Organizer, "")
		if a.status == http.StatusOK {
			out = append(out, itemEpoch.ReplaceAllString(a.body, `$1"`))
		}
	}
	return out
}

// unzip returns the files of an archive.
func unzip(t *testing.T, archive string) map[string]string {
	z, err := zip.NewReader(strings.NewReader(archive), int64(len(archive)))
	if err != nil {
		t.Fatal(err)
	}
	files := map[string]string{}
	for _, f := range z.File {
		content, err := fs.ReadFile(z, f.Name)
		files[f.Name] = string(content)
		if err != nil {
			t.Fatal(err)
		}
	}
	return files
}

func rezip(files map[string]string) string {
	var out strings.Builder
	z := zip.NewWriter(&out)
	for name, content := range files {
		w, _ := z.Create(name)
		_, _ = io.WriteString(w, content)
	}
	_ = z.Close()
	return out.String()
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

// TestLongHistoryIsImported needs several pages in the export, and several commands in the import.
func TestLongHistoryIsImported(t *testing.T) {
	from, to := newServer(t), newServerFrom(t, nextDay)
	red, _ := from.withMaze(t)
	for i := range 300 {
		from.answer(t, "red", red, "gate", fmt.Sprint(i, strings.Repeat("x", 990)))
	}
	archive := from.must(t, nil, "GET", "/v1/hunts/maze/export?results=true", apitest.Organizer, "").body
	var got rest.ArchiveImport
	var old, copied rest.Team
	to.must(t, &got, "POST", "/v1/archives?results=true&id=copy", apitest.Organizer, archive)
	from.must(t, &old, "GET", teamsPath+"/red", apitest.Organizer, "")
	to.must(t, &copied, "GET", "/v1/hunts/copy/teams/red", apitest.Organizer, "")
	if want := (rest.ArchiveImport{Hunt: "copy", Created: true, HasResults: true, Teams: 2, Events: 302}); got != want {
		t.Errorf("imported %+v, want %+v", got, want)
	}
	if copied.JoinCode == "" || copied.JoinCode == old.JoinCode ||
		strings.Contains(fmt.Sprint(unzip(t, archive)), old.JoinCode) {
		t.Errorf("the join code %s became %s", old.JoinCode, copied.JoinCode)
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

func TestArchiveSentAsHuntFile(t *testing.T) {
	a := newServer(t).do(t, "POST", "/v1/hunts", apitest.Organizer, mazeArchive(t))
	if !strings.Contains(a.body, "/v1/archives") {
		t.Errorf("the response does not name the right route: %d %s", a.status, a.body)
	}
}

func TestBadArchives(t *testing.T) {
	good := unzip(t, mazeArchive(t))
	registration, _, _ := strings.Cut(good["events.ndjson"], "\n")
	for _, c := range []struct{ file, old, new, want string }{
		{"manifest.json", `"version": 1`, `"version": 2`, "upgrade"},
		{"manifest.json", `"open"`, `"ajar"`, "state is unknown"},
		{"hunt.yaml", "clues:", "cloos:", "cloos"},
		{"hunt.yaml", "\n", "\n" + strings.Repeat("#\n", 1<<20), "exceeds 2 MiB"},
		{"hunt.json", "", maze, "both"},
		{"../x", "", "x", "outside the archive"},
		{"media/" + mediaID("one"), "", "another", "has been changed"},
		{"photos/gray/" + mediaID("text"), "", "text", "not a photo"},
		{"events.ndjson", `"submitted"`, `"teleported"`, "line 2: unknown type"},
		{"events.ndjson", `"answer"`, `"guess"`, "unknown field"},
		{"events.ndjson", `"number":1`, `"number":7`, "event 2 of team gray"},
		{"events.ndjson", `"points":10`, `"points":-10`, "out of range"},
		{"events.ndjson", `"clue":"gate"`, `"clue":"moat"`, "no clue moat"},
		{"events.ndjson", `"at":"2`, `"at":"9`, "log time"},
		{"events.ndjson", "Team gray", `a\u0000b`, "field name"},
		{"events.ndjson", registration, "", "must register"},
		{"events.ndjson", "\n", "\n" + strings.Replace(registration, "gray", "teal", 1) + "\n", "consecutive"},
		{"events.ndjson", "\n", strings.Repeat(" ", 1<<20), "exceeds 256 KiB"},
	} {
		files := maps.Clone(good)
		files[c.file] = strings.Replace(files[c.file], c.old, c.new, 1)
		a := newServerFrom(t, nextDay).do(t, "POST", "/v1/archives?results=true", apitest.Organizer, rezip(files))
		if a.status/100 != 4 || !strings.Contains(a.body, c.want) {
			t.Errorf("%.40s in %s: %d %s", c.new, c.file, a.status, a.body)
		}
	}
	s := newServer(t)
	s.withMaze(t)
	s.team(t, "maze", "gray")
	if a := s.do(t, "POST", "/v1/hunts/maze/results", apitest.Organizer, rezip(good)); a.status != http.StatusConflict {
		t.Errorf("an import over another team: %d %s", a.status, a.body)
	}
}

func TestLeaderboardFormats(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newServerFrom(t, nextDay)
		red, blue := s.withMaze(t)
		s.must(t, nil, "PATCH", teamsPath+"/red", apitest.Organizer, `{"name":"=SUM(A1), \"x\"; @y","division":"north"}`)
		s.answer(t, "red", red, "gate", "friend")
		s.must(t, nil, "POST", teamsPath+"/blue/hints", blue, `{"clue":"gate","hint":"h1"}`)
		time.Sleep(time.Second)
		s.cluster.Tick()
		s.must(t, nil, "POST", "/v1/hunts/maze/freeze", apitest.Organizer, "")
		time.Sleep(time.Second)
		s.answer(t, "blue", blue, "door", "open")
		const header = "rank,team,name,division,score,solves,elapsed,finished_at,last_solve_at," +
			"status,division_rank,time_to_last_score,time_to_last_solve,solve_time\r\n"
		played := nextDay.Std().Sub(time.Date(2020, 1, 1, 0, 0, 0, 0, time.UTC))
		first := fmt.Sprintf(`1,red,"'=SUM(A1), ""x"";' @y",north,10,1,,,%s,,1,%d:%s,,`+"\r\n",
			nextDay.Std().UTC().Format(time.DateTime), played/time.Hour, nextDay.Std().UTC().Format("04:05"))
		for query, want := range map[string]string{
			"csv":                   header + first + "2,blue,Team blue,,-2,0,,,,,,,,\r\n",
			"csv&division=north":    header + first,
			"ctftime":               `{"standings":[{"pos":1,"team":"=SUM(A1), \"x\"; @y","score":10},{"pos":2,"team":"Team blue","score":-2}]}` + "\n",
			"ctftime&division=none": `{"standings":[]}` + "\n",
		} {
			a := s.must(t, nil, "GET", "/v1/hunts/maze/leaderboard?format="+query, "", "")
			if a.body != want ||
				strings.HasPrefix(a.header.Get("Content-Type"), "text/csv") != strings.HasPrefix(query, "csv") {
				t.Errorf("%s is %s:\n%s\nwant\n%s", query, a.header.Get("Content-Type"), a.body, want)
			}
		}
		for _, query := range []string{"xml", "csv&page_size=1"} {
			a := s.do(t, "GET", "/v1/hunts/maze/leaderboard?format="+query, "", "")
			if a.status != http.StatusBadRequest {
				t.Errorf("%s: %d", query, a.status)
			}
		}
	})
}
