package handlers

import (
	"encoding/xml"
	"fmt"
	"slices"
	"strings"
	"testing"

	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
)

// wantInCopy imports the hunt's archive into another cluster, and compares a leaderboard there.
func (h *timedHunt) wantInCopy(query string, want ...string) {
	h.t.Helper()
	var copied rest.Leaderboard
	other := newServerFrom(h.t, timeAt("480h"))
	other.cluster.Tick()
	other.must(h.t, nil, "POST", "/v1/archives?results=true", apitest.Organizer,
		h.organize("GET", "/export?results=true", "").body)
	other.must(h.t, &copied, "GET", "/v1/hunts/h/leaderboard?consistency=strong&"+query, apitest.Organizer, "")
	if got := places(copied.Leaderboard); !slices.Equal(got, want) {
		h.t.Errorf("with %q the copy has %q, want %q", query, got, want)
	}
}

func (h *timedHunt) wantStatus(status int, a response, text string) {
	h.t.Helper()
	if a.status != status || !strings.Contains(a.body, text) {
		h.t.Errorf("got %d %s, want %d with %q", a.status, a.body, status, text)
	}
}

func TestSurveyBreaksNoTie(t *testing.T) {
	const (
		survey = `,{"id":"survey","points":1,"tie_break":false,"answers":["x"]}`
		ctf    = `"public":true,"starts_at":"@0m","ranking":["points","last_score","solve_time"],"clues":[
			{"id":"pwn","points":100,"scoring":{"values":[100,80]},"answers":["x"]}` + survey + `]`
	)
	withTimedHunt(t, ctf, func(t *testing.T, h *timedHunt) {
		h.add("fast", "slow", "polite")
		h.at("10m").solve("pwn", "fast")
		h.at("20m").solve("pwn", "slow")
		h.at("30m").solve("survey", "slow", "polite")
		h.at("50m").solve("survey", "fast")
		want := []string{"1 fast 81 10m0s 10m0s", "2 slow 81 20m0s 20m0s", "3 polite 1"}
		h.wantPlaces(want...)

		h.organize("POST", "/freeze", `{"at":"@40m"}`)
		h.wantRows(h.tokens["fast"], "", "1 slow 81 20m0s 20m0s", "2 fast 80 10m0s 10m0s", "3 polite 1")
		h.organize("POST", "/reveal", "")

		// The setting applies to the past, and a deleted clue keeps it with its points.
		h.update(strings.Replace(ctf, "false", "true", 1))
		h.wantPlaces("1 slow 81 50m0s 30m0s", "2 fast 81 1h0m0s 50m0s", "3 polite 1 30m0s 30m0s")
		h.update(ctf)
		h.update(strings.Replace(ctf, survey, "", 1))
		h.wantPlaces(want...)
		h.wantInCopy("", want...)

		h.wantStatus(400, h.try("PUT", "", testDocument(`"finish_clue":"survey",`+ctf)), "clues[1].tie_break")
	})
}

const dailyReleases = `"public":true,"starts_at":"@0m","ranking":["solves","release_time"],"clues":[
	{"id":"monday","answers":["x"]},
	{"id":"tuesday","unlock":{"at":"@24h"},"answers":["x"]},
	{"id":"meta","unlock":"tuesday","answers":["x"]}]`

func TestReleaseTime(t *testing.T) {
	withTimedHunt(t, dailyReleases, func(t *testing.T, h *timedHunt) {
		h.add("first", "second")
		h.at("2h").solve("monday", "first")
		h.at("24h10m").solve("tuesday", "second")

		// A team that registers after a release gains nothing by it.
		h.at("25h").add("late")
		h.at("25h1m").solve("tuesday", "late")
		h.wantPlaces("1 second 0 10m0s", "2 late 0 1h1m0s", "3 first 0 2h0m0s")

		h.at("26h").solve("meta", "late")
		h.at("27h").solve("tuesday", "first")
		want := []string{"1 late 0 2h0m0s", "2 first 0 5h0m0s", "3 second 0 10m0s"}
		h.wantPlaces(want...)
		h.wantText(h.try("GET", "/results", ""), ",solve_time,release_time\r\n", ",2:00:00\r\n")
		h.wantInCopy("", want...)

		h.organize("POST", "/freeze", `{"at":"@25h30m"}`)
		h.wantRows(h.tokens["late"], "", "1 second 0 10m0s", "2 late 0 1h1m0s", "3 first 0 2h0m0s")
		h.organize("POST", "/reveal", "")

		// A clue whose unlock was taken back keeps its time.
		h.adjust("late", `"kind":"unsolve","clue":"tuesday"`)
		h.wantPlaces("1 first 0 5h0m0s", "2 second 0 10m0s", "3 late 0 59m0s")
	})
}

func TestReleaseTimeCountsFromTheUnlockThatTheTeamHad(t *testing.T) {
	withTimedHunt(t, dailyReleases, func(t *testing.T, h *timedHunt) {
		h.add("red", "blue")
		h.at("20h").update(strings.Replace(dailyReleases, "@24h", "@1h", 1))
		h.at("20h5m").solve("tuesday", "red")
		h.at("21h").update(strings.Replace(dailyReleases, "@24h", "@48h", 1))
		h.at("22h").solve("tuesday", "blue")
		h.wantPlaces("1 red 0 5m0s", "2 blue 0 2h0m0s")
		h.wantInCopy("", "1 red 0 5m0s", "2 blue 0 2h0m0s")
	})
}

func TestReleaseTimeWithoutASignal(t *testing.T) {
	hunt := func(mode, times string) string {
		return strings.Replace(offlineRace(mode, times), `"elapsed"`, `"release_time"`, 1)
	}
	for times, want := range map[string][]string{
		"claimed": {"1 away 60 40m0s", "1 online 60 40m0s"},
		"arrival": {"1 online 60 40m0s", "2 away 60 1h40m0s"},
	} {
		withTimedHunt(t, hunt("all", times), func(t *testing.T, h *timedHunt) {
			h.add("online", "away")
			phone := h.at("5m").disconnect("away", "a")
			h.at("10m").solve("gate", "online")
			h.at("20m").solve("oak", "online")
			h.at("30m").solve("well", "online")

			h.at("40m")
			phone.guess("gate", "x", "@10m", `"correct"`)
			phone.guess("oak", "x", "@20m", `"correct"`)
			phone.guess("well", "x", "@30m", `"correct"`)
			h.wantPlaces(want...)

			h.wantStatus(400, h.try("PUT", "", testDocument(withTimes(hunt("sealed", "arrival")))), "ranking[1]")
		})
	}
}

func TestCategories(t *testing.T) {
	const (
		veterans = `{"id":"vet","title":"Veterans"},`
		rogaine  = `"public":true,"registration":"open","ranking":["points"],
			"categories":[` + veterans + `{"id":"mixed"}],"clues":[{"id":"a","points":50,"answers":["x"]}]`
	)
	withTimedHunt(t, rogaine, func(t *testing.T, h *timedHunt) {
		h.add(`a,"division":"long"`, `b,"division":"long","categories":["vet","mixed","vet"]`,
			`c,"division":"short","categories":["vet"]`, `d,"division":"long","categories":["vet"]`,
			`e,"division":"long","categories":["vet"]`, `tester,"kind":"test","categories":["mixed"]`)
		for team, points := range map[string]int{"a": 40, "b": 30, "c": 20, "d": 20, "e": 10} {
			h.adjust(team, fmt.Sprintf(`"kind":"points","value":%d`, points))
		}

		want := []string{"1 b 30", "2 c 20", "2 d 20", "4 e 10"}
		for _, token := range []string{apitest.Organizer, h.tokens["a"]} {
			h.wantRows(token, "category=vet", want...)
			h.wantRows(token, "category=mixed", "1 b 30")
			h.wantRows(token, "category=vet&division=long", "1 b 30", "2 d 20", "3 e 10")
		}
		h.wantInCopy("category=vet", want...)
		h.wantText(h.try("GET", "/teams/b", ""), `"categories":["mixed","vet"]`)
		h.wantText(h.try("GET", "/leaderboard/history?category=vet&top=1", ""), `"history":[{"team":"b"`)
		h.wantText(h.try("GET", "/leaderboard?category=vet&format=csv", ""), "\r\n4,e,e,long,10,0,,,,,4,,,,vet\r\n")
		csv := "solve_time,categories\r\n1,b,b,long,30,0,,,,,2,,,,mixed vet\r\n" +
			",tester,tester,,0,0,,,,test,,,,,mixed\r\n"
		if a := h.try("GET", "/results?category=mixed", ""); !strings.HasSuffix(a.body, csv) {
			t.Errorf("the results are %q", a.body)
		}

		h.at("10m").organize("POST", "/freeze", "")
		h.at("20m").solve("a", "e")
		h.wantRows(h.tokens["a"], "category=vet", want...)
		h.wantRows(apitest.Organizer, "category=vet", "1 e 60", "2 b 30", "3 c 20", "3 d 20")
		h.organize("POST", "/reveal", "")

		h.organize("PATCH", "/teams/e", `{"categories":[]}`)
		h.organize("PATCH", "/teams/a", `{"categories":["vet"]}`)
		h.organize("PATCH", "/teams/a", `{"name":"A"}`)
		want = []string{"1 a 40", "2 b 30", "3 c 20", "3 d 20"}
		h.wantRows(apitest.Organizer, "category=vet", want...)
		h.wantInCopy("category=vet", want...)

		// A category that is removed disappears, and returns with its teams.
		h.update(strings.Replace(rogaine, veterans, "", 1))
		h.wantStatus(400, h.try("GET", "/leaderboard?category=vet", ""), "category")
		h.wantStatus(400, h.try("PATCH", "/teams/e", `{"categories":["vet"]}`), "categories: mixed")
		h.wantText(h.try("GET", "/teams/b", ""), `"categories":["mixed"]`)
		h.update(rogaine)
		h.wantRows(apitest.Organizer, "category=vet", want...)

		h.wantStatus(400, h.try("POST", "/teams", `{"name":"F","categories":["vet mixed"]}`), "at most 10")
		h.wantStatus(400, h.try("POST", "/teams", `{"name":"F","categories":["junior"]}`), "mixed, vet")
		h.wantStatus(403, h.do(t, "POST", "/v1/hunts/h/teams", "", `{"name":"F","categories":["vet"]}`), "organizer")
	})
}

func TestForkedCoursesAreOneClass(t *testing.T) {
	const forks = `"starts_at":"@0m","ranking":["elapsed"],"finish_clue":"home","place_requires":"finish",
		"categories":[{"id":"elite","title":"Elite"}],
		"divisions":[{"id":"left","rounds":["left"]},{"id":"right","rounds":["right"]}],
		"rounds":[{"id":"left","order":"fixed"},{"id":"right","order":"fixed"}],
		"clues":[{"id":"l","round":"left","answers":["x"]},{"id":"r","round":"right","answers":["x"]},
			{"id":"home","unlock":{"any":["l","r"]},"answers":["x"]}]`
	withTimedHunt(t, forks, func(t *testing.T, h *timedHunt) {
		h.add(`ann,"division":"right","categories":["elite"]`, `bob,"division":"left","categories":["elite"]`,
			`cem,"division":"right","categories":["elite"]`, `kid,"division":"left"`)
		h.at("1m").solve("l", "bob", "kid")
		h.solve("r", "ann", "cem")
		for i, team := range []string{"kid", "ann", "bob", "cem"} {
			h.at(fmt.Sprint(2+i, "m")).solve("home", team)
		}

		var root iofElement
		results := h.organize("GET", "/results?format=iof&category=elite", "").body
		if err := xml.Unmarshal([]byte(results), &root); err != nil {
			t.Fatal(err)
		}
		const want = `elite Elite
ann 10:00:00+00:00 10:03:00+00:00 180 #1 OK right right [r 60]
bob 10:00:00+00:00 10:04:00+00:00 240 #2 OK left left [l 60]
cem 10:00:00+00:00 10:05:00+00:00 300 #3 OK right right [r 60]`
		_, got, _ := strings.Cut(strings.ReplaceAll(root.flatten(t), "2026-06-01T", ""), "\n")
		if got != want {
			t.Errorf("the list is\n%s\nwant\n%s", got, want)
		}
	})
}

func TestByteOrderMark(t *testing.T) {
	withTimedHunt(t, race, func(t *testing.T, h *timedHunt) {
		for query, want := range map[string]string{
			"": "rank,", "bom=true": "\ufeffrank,", "bom=true&format=clues": "\ufeffrank,",
			"bom=true&format=iof": "<?xml",
		} {
			if a := h.organize("GET", "/results?"+query, ""); !strings.HasPrefix(a.body, want) {
				t.Errorf("with %q the results begin with %.20q", query, a.body)
			}
		}
	})
}
