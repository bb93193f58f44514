package handlers

import (
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"

	"cairn/httpapi/internal/apitest"
)

// tale is a hunt in which each <name> is a secret text with a file of its own.
const tale = `{"id":"out","on_typo":"accept","intro":"<intro>","ending":"<ending>","solutions":"on_solve",
	"stations":[{"id":"oak","code":"GREAT-OAK-77"}],"clues":[
	{"id":"tree","directions":"<way>","arrive":{"station":"oak"},"prompt":"<tree>","after":"<after>","skip":{},
	 "solution":"<solution>","hints":[{"id":"h","text":"<hint>"}],"attempts":{"limit":1},
	 "answers":[{"value":"Eiche","typos":1,"ignore":["eine"]}],"nudges":["Eichel"]},
	{"id":"bark","arrive":{"station":"oak"},"prompt":"<bark>","tags":["TASK"],"meta":"TASK",
	 "choices":[{"id":"a","text":"TASK"}],"answers":[{"kind":"choice","value":"a"}]},
	{"id":"pond","unlock":"tree","location":{"lat":47.2,"lon":8.5},"arrive":{"within_m":30},"prompt":"<pond>",
	 "answers":[{"kind":"continue"}]}]}`

const scanOak = `{"answer":"https://example.org/h/out/c#GREAT-OAK-77"}`

var taleSecret = regexp.MustCompile(`<[a-z]+>`)

func taleSecrets() []string { return append(taleSecret.FindAllString(tale, -1), "<notice>") }

func withTaleFiles(text string, replacements ...string) string {
	text = strings.NewReplacer(replacements...).Replace(text)
	return taleSecret.ReplaceAllStringFunc(text, func(name string) string {
		return "[](media:" + mediaID(name) + ")"
	})
}

func tellTale(t *testing.T, replacements ...string) walker {
	s := newServer(t)
	s.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, withTaleFiles(tale, replacements...))
	for _, name := range taleSecrets() {
		s.must(t, nil, "POST", "/v1/hunts/out/media", apitest.Organizer, name)
	}
	s.must(t, nil, "POST", "/v1/hunts/out/notices", apitest.Organizer, withTaleFiles(`{"clue":"tree","text":"<notice>"}`))
	return newWalker(t, s, "red")
}

// knows requires that reads, pushed changes and downloads give the team exactly these secrets of the tale.
func (w walker) knows(names string) {
	w.t.Helper()
	get := func(path string) string { return w.must(w.t, nil, "GET", path, w.token, "").body }
	read := get("/v1/hunts/out") + get("/v1/hunts/out/notices") + get(w.path) + get(w.path+"/clues")
	pushed := get(w.path + "/changes")
	for _, name := range taleSecrets() {
		id := mediaID(name)
		downloads := w.do(w.t, "GET", "/v1/hunts/out/media/"+id, w.token, "").status == http.StatusOK
		got := [...]bool{strings.Contains(read, id), strings.Contains(pushed, id), downloads}
		want := slices.Contains(strings.Fields(names), strings.Trim(name, "<>"))
		if got != [...]bool{want, want, want} {
			w.t.Errorf("%s is read, pushed and downloaded: %v, want %t", name, got, want)
		}
	}
	if strings.Contains(read+pushed, "TASK") != strings.Contains(names, "bark") {
		w.t.Errorf("the choices, tags and meta do not follow the task: %s", pushed)
	}
}

func checkInAtPond(lat, accuracy float64) string {
	return `{"clue":"pond",` + positionAt(lat, 8.5, accuracy) + `}`
}

func TestStoryUnfolds(t *testing.T) {
	w := tellTale(t)
	w.send(`{"clue":"tree","answer":"Eiche"}`, "not_arrived")
	w.send(`{"clue":"bark","answer":"no such choice"}`, "not_arrived")
	if code := w.do(t, "POST", w.path+"/hints", w.token, `{"clue":"tree","hint":"h"}`).code(t); code != "not_arrived" {
		t.Errorf("a hint before the arrival: %s", code)
	}
	w.knows("intro way")

	w.send(scanOak, "arrived")
	w.knows("intro way tree bark notice")
	w.send(`{"clue":"tree","answer":"great oak 77"}`, "arrived") // it does not spend the only attempt
	w.send(`{"clue":"tree","answer":"Eichel"}`, "nudge")
	w.send(`{"clue":"tree","answer":"eine Eihce"}`, "correct")
	if again, _ := w.send(scanOak, "arrived"); again.Clue != "bark" {
		t.Errorf("another scan leads to %s, not to the open task", again.Clue)
	}
	w.send(`{"clue":"bark","answer":"a"}`, "correct")

	w.send(`{"clue":"pond","answer":"continue"}`, "not_arrived")
	w.send(checkInAtPond(47.2, 80), "poor_fix")
	w.send(checkInAtPond(47.3, 5), "not_there")
	w.knows("intro way tree bark notice after solution")
	w.send(checkInAtPond(47.2001, 5), "arrived")
	w.send(`{"clue":"pond","answer":"continue"}`, "correct")
	w.knows("intro way tree bark notice after solution pond ending")
}

func TestArrivalSurvivesErasureAndArchives(t *testing.T) {
	w := tellTale(t)
	w.adjust("unlock", "pond")
	w.send(checkInAtPond(47.2001, 5), "arrived")
	w.adjust("arrive", "bark")
	w.must(t, nil, "POST", "/v1/hunts/out/erase", apitest.Organizer, `{"positions":true}`)
	if list := w.must(t, nil, "GET", w.path+"/submissions", w.token, "").body; strings.Contains(list, "47.2") {
		t.Errorf("the position remains: %s", list)
	}
	w.knows("intro way bark pond")

	archive := w.must(t, nil, "GET", "/v1/hunts/out/export?results=true", apitest.Organizer, "").body
	w.must(t, nil, "DELETE", "/v1/hunts/out", apitest.Organizer, "")
	w.token = apitest.Organizer
	w.must(t, nil, "POST", "/v1/archives", apitest.Organizer, archive)
	w.must(t, nil, "POST", "/v1/hunts/out/results", apitest.Organizer, archive)
	for id, away := range map[string]bool{"tree": true, "bark": false, "pond": false} {
		if got := w.clue(id).Arrive; (got != nil) != away {
			t.Errorf("after the import, %s has the arrival %v", id, got)
		}
	}
}

func TestSkipAndCloseRevealNoTask(t *testing.T) {
	w := tellTale(t)
	w.must(t, nil, "POST", w.path+"/skips", w.token, `{"clue":"tree"}`)
	w.knows("intro way")
	w.must(t, nil, "POST", "/v1/hunts/out/state", apitest.Organizer, `{"state":"closed"}`)
	w.knows("intro way ending")
}

func TestPendingAnswerRevealsNoEnding(t *testing.T) {
	h := newTestHunt(t, `"ending":"Under the oak","clues":[{"id":"motto","answers":[{"kind":"open"}]}]`, "red")
	wantEnding := func(want bool) {
		t.Helper()
		for _, path := range []string{"/teams/red/clues", "/teams/red/changes"} {
			if got := strings.Contains(h.get(nil, path, h.tokens["red"]).body, "Under the oak"); got != want {
				t.Errorf("%s has the ending: %t, want %t", path, got, want)
			}
		}
	}
	h.guess("red", "motto", "junk")
	wantEnding(false)
	h.decide("red.2", "accept")
	wantEnding(true)
}

func TestShortArrivalCodeCannotBeSearched(t *testing.T) {
	w := tellTale(t, "GREAT-OAK-77", "77")
	w.send(`{"clue":"tree","answer":"77"}`, "not_arrived")
	w.send(`{"answer":"77"}`, "arrived")
}

func TestSolutionsOnFinish(t *testing.T) {
	w := tellTale(t, `"on_solve"`, `"on_finish","finish_clue":"bark"`)
	w.send(scanOak, "arrived")
	w.send(`{"clue":"bark","answer":"a"}`, "correct")
	w.knows("intro way tree bark notice ending") // it can still answer
	w.send(`{"clue":"tree","answer":"Buche"}`, "incorrect")
	w.knows("intro way tree bark notice ending solution")

	w = newWalker(t, w.server, "blue")
	w.adjust("solve", "tree")
	w.knows("intro way tree notice after")
}

func TestIntroPrecedesTheClock(t *testing.T) {
	for fields, want := range map[string]string{`"state":"draft"`: "", `"clock":{"start":"team"}`: "intro"} {
		tellTale(t, `"solutions"`, fmt.Sprint(fields, `,"solutions"`)).knows(want)
	}
}
