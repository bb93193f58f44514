package handlers

// The console's component tests have a fake server, which accepts any document. They therefore record what the console
// sends in testdata/console: each file is a list of the versions of one hunt. The tests in this file send those
// versions to the real server, and play them.

import (
	"crypto/rand"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"cairn/fsm"
	"cairn/httpapi"
	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
)

// consoleHunt is a timedHunt whose document was written by the console.
type consoleHunt struct {
	*timedHunt
	unsaved []map[string]any // the versions that have not been sent yet
}

// withConsoleHunt creates a hunt from the first version in testdata/console/NAME.json.
func withConsoleHunt(t *testing.T, name string, test func(t *testing.T, h *consoleHunt)) {
	data, err := os.ReadFile(filepath.Join("testdata", "console", name+".json"))
	if err != nil {
		t.Fatal(err)
	}
	var versions []map[string]any
	if err := json.Unmarshal(data, &versions); err != nil {
		t.Fatal(err)
	}
	withVersions(t, versions, test)
}

func withVersions(t *testing.T, versions []map[string]any, test func(t *testing.T, h *consoleHunt)) {
	synctest.Test(t, func(t *testing.T) {
		defer time.Sleep(time.Minute) // a shared read continues after its requests have ended

		base := &testHunt{server: newServer(t), t: t, tokens: map[string]string{}}
		h := &consoleHunt{timedHunt: &timedHunt{testHunt: base}, unsaved: versions}
		h.cluster.Clock = func() fsm.Time { return h.now }
		h.at("-1h")

		h.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, h.nextVersion())
		test(t, h)
	})
}

// nextVersion returns the oldest unsaved version, under the id that the harness uses.
func (h *consoleHunt) nextVersion() string {
	h.t.Helper()
	version := h.unsaved[0]
	h.unsaved = h.unsaved[1:]
	version["id"] = "h"

	data, err := json.Marshal(version)
	if err != nil {
		h.t.Fatal(err)
	}
	return string(data)
}

// save stores the next version.
func (h *consoleHunt) save() response {
	h.t.Helper()
	return h.organize("PUT", "", h.nextVersion())
}

// storedDocument has the fields of a document that the server generates, and the solutions.
type storedDocument struct {
	RegistrationCode string `json:"registration_code"`
	Stations         []struct{ ID, Code string }
	Clues            []struct {
		ID       string
		Answers  []any
		Solution any
	}
}

func (h *consoleHunt) stored() storedDocument {
	h.t.Helper()
	var hunt struct{ Document storedDocument }
	h.get(&hunt, "", apitest.Organizer)
	return hunt.Document
}

// codeOf returns the code on the sheet of a shared station, or else of a clue.
func (h *consoleHunt) codeOf(id string) string {
	h.t.Helper()
	stored := h.stored()
	for _, station := range stored.Stations {
		if station.ID == id {
			return station.Code
		}
	}
	for _, clue := range stored.Clues {
		for _, answer := range clue.Answers {
			if fields, _ := answer.(map[string]any); clue.ID == id && fields["kind"] == "code" {
				return fields["value"].(string)
			}
		}
	}
	h.t.Fatalf("%s has no code", id)
	return ""
}

// scan sends the code on a sheet without a clue, as a phone does.
func (h *consoleHunt) scan(team, id string) {
	h.t.Helper()
	h.post(nil, "/teams/"+team+"/submissions", h.tokens[team], fmt.Sprintf(`{"answer":%q}`, h.codeOf(id)))
}

func (h *consoleHunt) wantVerdict(team, clue, answer, want string) {
	h.t.Helper()
	if s := h.guess(team, clue, answer); string(s.Verdict) != want {
		h.t.Errorf("the answer %q of %s to %s is %s, want %s", answer, team, clue, s.Verdict, want)
	}
}

// register creates a team as a phone does that has opened the hunt's invitation.
func (h *consoleHunt) register(name string) (team string) {
	h.t.Helper()
	var created rest.TeamCreated
	body := fmt.Sprintf(`{"name":%q,"registration_code":%q}`, name, h.stored().RegistrationCode)
	h.must(h.t, &created, "POST", "/v1/hunts/h/teams", "", body, "Idempotency-Key", rand.Text())

	team = string(created.Team.ID)
	h.tokens[team] = created.Token
	return team
}

func TestConsoleDocumentsAreAccepted(t *testing.T) {
	files, err := filepath.Glob(filepath.Join("testdata", "console", "*.json"))
	if err != nil || len(files) == 0 {
		t.Fatalf("found the files %q: %v", files, err)
	}

	for _, file := range files {
		name := strings.TrimSuffix(filepath.Base(file), ".json")
		t.Run(name, func(t *testing.T) {
			withConsoleHunt(t, name, func(_ *testing.T, h *consoleHunt) {
				for len(h.unsaved) > 0 {
					h.save()
				}
			})
		})
	}
}

// Each clue's solution is what a solver read from a generated puzzle, such as KUEHLSCHRANK for "Kühlschrank".
func TestConsolePuzzles(t *testing.T) {
	withConsoleHunt(t, "puzzles", func(_ *testing.T, h *consoleHunt) {
		team := h.register("Owls")
		for _, clue := range h.stored().Clues {
			h.wantVerdict(team, clue.ID, clue.Solution.(string), "correct")
		}
	})
}

// The component tests of the page "New hunt" continue with the recorded responses, and write quiz-sheet.json and
// outdoor-rally.json.
func TestConsoleImports(t *testing.T) {
	// In the second row, the number of the right option is also the text of a wrong option.
	const sheet = "Question,Option 1,Option 2,Option 3,Option 4,Correct\n" +
		"What is the capital of Australia?,Sydney,Canberra,Perth,Melbourne,2\n" +
		"How many legs has a spider?,3,6,8,10,3\n" +
		"Which planet is the largest?,Mars,Venus,Earth,Jupiter,4\n"
	const rally = "When was the hall built? | 1887\n" +
		"Find the fountain https://www.google.com/maps/place/F/@47.3,8.6,17z/data=!3m1!4b1!8m2!3d47.201!4d8.501\n" +
		"Cross the old bridge | geo:47.202,8.502;u=35\n" +
		"Meet us at the boathouse: N 47° 12.180' E 8° 30.180'\n"

	for _, tt := range []struct{ name, query, list string }{
		{"quiz", "name=Science.csv&making=quiz", sheet},
		{"rally", "making=walk&occasion=walk", rally},
	} {
		s := newServer(t)
		var first, second rest.Import
		response := s.must(t, &first, "POST", "/v1/imports?"+tt.query, apitest.Organizer, tt.list)
		golden(t, "import_"+tt.name, response.body)

		// The page makes the hunt from the rows, which it sends back.
		rows, err := json.Marshal(map[string]any{"rows": first.Rows})
		if err != nil {
			t.Fatal(err)
		}
		s.must(t, &second, "POST", "/v1/imports?"+tt.query, apitest.Organizer, string(rows))
		if second.YAML != first.YAML {
			t.Errorf("the rows of the %s become\n%s\nwant\n%s", tt.name, second.YAML, first.YAML)
		}
	}
}

func TestConsoleQuizSheet(t *testing.T) {
	withConsoleHunt(t, "quiz-sheet", func(_ *testing.T, h *consoleHunt) {
		h.add("foxes", "owls")

		// The organizer confirms the row whose key could name two options.
		var hunt struct{ Document map[string]any }
		h.get(&hunt, "", apitest.Organizer)
		spider := hunt.Document["clues"].([]any)[1].(map[string]any)
		if spider["review"] != "guessed_answer" {
			h.t.Fatalf("the ambiguous row is not marked: %v", spider)
		}
		delete(spider, "review")
		h.unsaved = append(h.unsaved, hunt.Document)
		h.save()
		h.setState("open")

		clues := h.stored().Clues
		pick := func(team string, row int, option, verdict string) {
			h.wantVerdict(team, clues[row].ID, h.choice(team, clues[row].ID, option), verdict)
		}

		// The Foxes are done first, so they would win if every option counted.
		pick("foxes", 0, "Sydney", "incorrect")
		again := fmt.Sprintf(`{"clue":%q,"answer":%q}`, clues[0].ID, h.choice("foxes", clues[0].ID, "Canberra"))
		h.wantText(h.play("foxes", "/submissions", again), "attempts_exhausted")
		pick("foxes", 1, "3", "incorrect")
		pick("foxes", 2, "Jupiter", "correct")

		h.at("1m")
		pick("owls", 0, "Canberra", "correct")
		pick("owls", 1, "8", "correct")
		pick("owls", 2, "Mars", "incorrect")

		h.wantBoard("1 owls 20", "2 foxes 10")
		h.wantText(h.organize("GET", "/teams/foxes", ""), `"complete":true`)
		h.wantText(h.organize("GET", "", ""), `"ends_with_clues":true`)
	})
}

// The console sends the organizer's choices in the query, and creates the hunt from the response.
func TestConsoleImportsWithChoices(t *testing.T) {
	const table = "Frage;Antwort 1;Antwort 2;Antwort 3;Tipp\n" +
		"Hauptstadt von Frankreich?;Paris;Lyon;Nizza;An der Seine\n" +
		"Was ist 2*3*4?;24;9;234;\n"
	const walk = `<gpx version="1.1" xmlns="http://www.topografix.com/GPX/1/1">
		<wpt lat="47.2" lon="8.5"><name>Oak</name></wpt>
		<trk><trkseg><trkpt lat="47.2" lon="8.5"/><trkpt lat="47.21" lon="8.5"/></trkseg></trk></gpx>`
	const courses = `<CourseData xmlns="http://www.orienteering.org/datastandard/3.0" iofVersion="3.0"><RaceCourseData>
		<Control><Id>S</Id><Position lat="47.20" lng="8.5"/></Control>
		<Control><Id>31</Id><Position lat="47.21" lng="8.5"/></Control>
		<Control><Id>32</Id><Position lat="47.22" lng="8.5"/></Control>
		<Control><Id>F</Id><Position lat="47.23" lng="8.5"/></Control>
		<Course><Name>Short</Name>
			<CourseControl type="Start"><Control>S</Control></CourseControl>
			<CourseControl type="Control"><Control>31</Control></CourseControl>
			<CourseControl type="Finish"><Control>F</Control></CourseControl></Course>
		<Course><Name>Long</Name>
			<CourseControl type="Start"><Control>S</Control></CourseControl>
			<CourseControl type="Control"><Control>32</Control></CourseControl>
			<CourseControl type="Finish"><Control>F</Control></CourseControl></Course>
		</RaceCourseData></CourseData>`

	for _, tt := range []struct {
		query, file   string
		clues, unsure int
		texts         []string // of the response
	}{
		{query: "name=erdkunde.csv", file: table, clues: 2, unsure: 3},
		{
			query: "name=erdkunde.csv&columns=B%3Danswer,C%3Dwrong_option,D%3Dwrong_option",
			file:  table,
			clues: 2,
			texts: []string{
				`"choices":[{"id":"a","text":"Lyon"},{"id":"b","text":"Nizza"},{"id":"c","text":"Paris"}]`,
				`"answers":[{"kind":"choice","value":"c"}]`,
			},
		},
		{query: "name=walk.gpx", file: walk, clues: 1, texts: []string{`"location":{"lat":47.2,`, "tracks were not"}},
		{
			query: "name=park.xml&course=Short",
			file:  courses,
			clues: 3,
			texts: []string{`"courses":["Short","Long"]`, `"finish_clue":`},
		},
	} {
		s := newServer(t)
		var imported rest.Import
		body := s.must(t, &imported, "POST", "/v1/imports?"+tt.query, apitest.Organizer, tt.file).body
		var created struct{ Document storedDocument }
		s.must(t, &created, "POST", "/v1/hunts", apitest.Organizer, string(imported.Document))

		clues, unsure := len(created.Document.Clues), strings.Count(body, `"unsure":true`)
		if clues != tt.clues || unsure != tt.unsure {
			t.Errorf("%s has %d clues and %d unsure columns, want %d and %d",
				tt.query, clues, unsure, tt.clues, tt.unsure)
		}
		for _, text := range tt.texts {
			if !strings.Contains(body, text) {
				t.Errorf("%s lacks %s: %s", tt.query, text, body)
			}
		}
	}
}

func TestConsolePhoneQuiz(t *testing.T) {
	withConsoleHunt(t, "phone-quiz", func(_ *testing.T, h *consoleHunt) {
		h.save()
		const team = "sales"
		h.add(team)
		h.setState("open")

		h.wantVerdict(team, "clue-2", h.choice(team, "clue-2", "The moon"), "incorrect")
		right := h.choice(team, "clue-2", "The sun")
		h.wantText(h.play(team, "/submissions", `{"clue":"clue-2","answer":"`+right+`"}`), "attempts_exhausted")
		h.wantVerdict(team, "clue-1", "moon", "incorrect")
		h.wantVerdict(team, "clue-1", "a star", "correct")
	})
}

func TestConsolePubQuiz(t *testing.T) {
	withConsoleHunt(t, "pub-quiz", func(_ *testing.T, h *consoleHunt) {
		h.save()
		sales, research := h.register("Sales"), h.register("Research")
		h.at("0s").setState("open")
		h.start(sales, research)

		h.wantText(h.organize("GET", "/screen", ""), `"deadline":"@20m"`)
		h.wantClues(sales, "clue-1", "clue-2", "clue-3")

		h.wantVerdict(research, "clue-1", h.choice(research, "clue-1", "Sydney"), "incorrect")
		h.wantVerdict(research, "clue-3", "beatles", "correct")
		h.wantVerdict(sales, "clue-1", h.choice(sales, "clue-1", "Canberra"), "correct")
		h.wantVerdict(sales, "clue-2", "1989", "correct")
		h.wantVerdict(sales, "clue-3", "the beatles", "correct")
		h.wantBoard("1 "+sales+" 30", "2 "+research+" 10")
	})
}

// A teacher has placed five stations on the map, runs the hunt, and exports the results.
func TestConsoleSchoolTrail(t *testing.T) {
	const gate, pond, statue, tower, tree = "clue-1", "clue-2", "clue-3", "clue-4", "clue-5"
	withConsoleHunt(t, "school-trail", func(t *testing.T, h *consoleHunt) {
		h.save()
		h.add("foxes", "owls", "hares")
		h.wantText(h.organize("GET", "/sheets/stations", ""), h.codeOf(gate), h.codeOf(pond), h.codeOf(tower))
		h.at("0s").setState("open")

		// The teams check in, scan a sheet and send a photo.
		checkIn := `{"clue":"` + gate + `","position":{"lat":47.2,"lon":8.5,"accuracy_m":8}}`
		h.wantText(h.play("foxes", "/submissions", checkIn), `"verdict":"correct"`)
		h.scan("owls", pond)
		h.decide(h.sendPhoto("owls", statue, 1), "accept")

		// The teacher accepts an answer that the hunt had missed. The preview of that changes nothing.
		h.wantVerdict("foxes", tree, "Linden", "incorrect")
		accept := `"clue":"` + tree + `","accept":"Linden"`
		h.wantText(h.organize("POST", "/rejudge", `{`+accept+`,"dry_run":true}`), `"team":"foxes"`, `"points":8`)
		h.wantBoard("1 owls 6", "2 foxes 1")
		h.organize("POST", "/rejudge", `{`+accept+`}`)
		h.wantText(h.organize("GET", "/wrong_answers", ""), `"wrong_answers":[]`)

		// The Owls take the lead behind a freeze, which outlasts the end.
		h.at("10m").organize("POST", "/freeze", `{}`)
		h.at("11m")
		h.scan("owls", tower)
		h.at("12m").setState("closed")
		h.wantRows(apitest.Organizer, "view=public", "1 foxes 9", "2 owls 6")
		h.organize("POST", "/reveal", "")
		final := []string{"1 owls 22 11m0s 11m0s", "2 foxes 9"}
		h.wantRows(apitest.Organizer, "view=public", final...)

		h.wantText(h.organize("GET", "/results?format=csv", ""), "\n1,owls,owls,,22,", "\n2,foxes,foxes,,9,", "hares")
		h.wantText(h.organize("GET", "/leaderboard?format=ctftime", ""),
			`[{"pos":1,"team":"owls","score":22},{"pos":2,"team":"foxes","score":9}]`)

		// The archive is complete if a copy has the same standings.
		archive := h.organize("GET", "/export?results=true", "").body
		h.must(t, nil, "POST", "/v1/archives?id=copy&results=true", apitest.Organizer, archive)
		var copied rest.Leaderboard
		h.must(t, &copied, "GET", "/v1/hunts/copy/leaderboard?consistency=strong", apitest.Organizer, "")
		if got := places(copied.Leaderboard); !slices.Equal(got, final) {
			t.Errorf("the copy has the standings %q", got)
		}
	})
}

// The console relies on this to offer another name for the hunt.
func TestUnchangedExportCreatesNoHunt(t *testing.T) {
	withTimedHunt(t, `"clues":[{"id":"door","answers":["sesame"]}]`, func(t *testing.T, h *timedHunt) {
		h.setState("closed")
		archive := h.organize("GET", "/export", "").body

		h.wantText(h.must(t, nil, "POST", "/v1/archives", apitest.Organizer, archive), `"hunt":"h","created":false`)
		h.wantText(h.must(t, nil, "POST", "/v1/archives?id=h-2", apitest.Organizer, archive), `"created":true`)
	})
}

func TestConsoleDeletesASolvedClue(t *testing.T) {
	withConsoleHunt(t, "deleted-clue", func(_ *testing.T, h *consoleHunt) {
		h.add("red")
		h.wantVerdict("red", "gate", "friend", "correct")

		h.save()
		h.wantText(h.organize("GET", "/teams/red", ""), `"score":0`)

		h.save() // after Undo
		h.wantText(h.organize("GET", "/teams/red", ""), `"score":10`)
	})
}

func TestConsoleNumbers(t *testing.T) {
	withConsoleHunt(t, "numbers", func(_ *testing.T, h *consoleHunt) {
		h.wantText(h.save(), `"points":1000`, `"value":3.5`, `"penalty":"1m30s"`)
	})
}

func TestConsoleSharedStation(t *testing.T) {
	withConsoleHunt(t, "shared-station", func(_ *testing.T, h *consoleHunt) {
		h.save()
		h.add("red")

		h.wantVerdict("red", "again", h.codeOf("clue-0"), "correct")
		h.wantVerdict("red", "clue-0", h.codeOf("clue-0"), "correct")
	})
}

func TestConsoleRemovesAShortcut(t *testing.T) {
	withConsoleHunt(t, "shortcut", func(t *testing.T, h *consoleHunt) {
		rehearse := func() response {
			var hunt rest.Hunt
			h.get(&hunt, "", apitest.Organizer)
			return h.must(t, nil, "POST", "/v1/hunts:rehearse", apitest.Organizer,
				`{"document":`+string(hunt.Document)+`}`)
		}
		h.wantText(rehearse(), `"code":"shortcut_wins","clue":"gate","path":"clues[0].skip"`)

		h.save()
		h.wantText(rehearse(), `"findings":[{"code":"no_way_on","clue":"gate","path":"skip"`)
		if body := rehearse().body; strings.Contains(body, "shortcut_wins") {
			t.Errorf("the shortcut remains: %s", body)
		}
	})
}

func TestConsoleRemovesOfflineObstacles(t *testing.T) {
	withConsoleHunt(t, "offline-trail", func(t *testing.T, h *consoleHunt) {
		obstaclesOf := func(document string) (obstacles []string) {
			var validation rest.Validation
			h.must(t, &validation, "POST", "/v1/hunts:validate", apitest.Organizer, document)
			for _, clue := range validation.Offline {
				for _, obstacle := range clue.Obstacles {
					obstacles = append(obstacles, fmt.Sprint(clue.Clue, " ", obstacle.Code))
				}
			}
			return obstacles
		}

		var hunt rest.Hunt
		h.get(&hunt, "", apitest.Organizer)
		before := obstaclesOf(`{"offline":"sealed",` + string(hunt.Document[1:]))
		want := []string{"gate chosen_code", "oak clue", "oak check_in", "riddle guessable"}
		if !slices.Equal(before, want) {
			t.Errorf("before the edit, the obstacles are %q, want %q", before, want)
		}

		h.save().decode(t, &hunt)
		if after := obstaclesOf(string(hunt.Document)); !slices.Equal(after, []string{"riddle guessable"}) {
			t.Errorf("after the edit, the obstacles are %q, want only that of the riddle", after)
		}
	})
}

func TestConsoleTranslates(t *testing.T) {
	withConsoleHunt(t, "translated", func(_ *testing.T, h *consoleHunt) {
		h.save()
		texts := h.organize("GET", "/texts", "")
		h.wantText(texts, "Which tree is it?,Welcher Baum ist es?", "oak,Eiche")

		completed := strings.Replace(texts.body, "Tree,", "Tree,Baum", 1)
		h.wantText(h.organize("POST", "/texts", completed), `"changed":1`)
		h.wantText(h.organize("GET", "", ""), `"title":{"en":"Tree","de":"Baum"}`)
	})
}

func TestConsoleUpdatesOutdatedTranslations(t *testing.T) {
	withConsoleHunt(t, "outdated-translations", func(t *testing.T, h *consoleHunt) {
		// The originals change. The next version stands for the server's response, so it must have the same marks.
		marked := h.save()
		for _, mark := range h.unsaved[0]["outdated_translations"].([]any) {
			h.wantText(marked, mark.(map[string]any)["id"].(string))
		}
		h.save()

		// One translation is confirmed, and the other is changed.
		if saved := h.save(); strings.Contains(saved.body, "outdated_translations") {
			t.Errorf("a mark remains: %s", saved.body)
		}
	})
}

// withTemplate creates a hunt from a template, in all of its languages.
func withTemplate(t *testing.T, name string, test func(t *testing.T, h *consoleHunt)) {
	var list rest.Templates
	s := newServer(t, func(c *httpapi.Config) { c.Templates = os.DirFS(repository + "/docs/examples") })
	s.must(t, &list, "GET", "/v1/templates", apitest.Organizer, "")
	isNamed := func(template rest.Template) bool { return template.Name == name }
	template := list.Templates[slices.IndexFunc(list.Templates, isNamed)]

	var document map[string]any
	if err := json.Unmarshal(template.Document, &document); err != nil {
		t.Fatal(err)
	}
	withVersions(t, []map[string]any{document}, func(t *testing.T, h *consoleHunt) {
		for _, file := range template.Files {
			h.must(t, nil, "POST", "/v1/hunts/h/media", apitest.Organizer, string(file.Data))
		}
		test(t, h)
	})
}

func TestSchoolTemplateIsPlayedByTwoClasses(t *testing.T) {
	// What a German or a Spanish child might type at each station.
	answers := map[string]string{
		"tree":   "eine Eiche",
		"bench":  "Schaten", // a typo counts
		"gate":   "el bosque",
		"fence":  "8",
		"field":  "22",
		"bin":    "11",
		"door":   "una regla",
		"window": "14",
	}
	withTemplate(t, "school-yard", func(t *testing.T, h *consoleHunt) {
		h.add("foxes", "owls")
		seen := func(language string) response {
			return h.get(nil, "/teams/foxes/changes?lang="+language, h.tokens["foxes"])
		}
		h.wantText(seen("de"), "die Schulglocke verschwunden")
		h.wantText(seen("es"), "desapareció la campana")

		// solveNext finds a team's next station, scans the sheet that was printed for the first run, and answers.
		solveNext := func(hunt, team, token string) {
			path := "/v1/hunts/" + hunt + "/teams/" + team
			var list rest.Clues
			h.must(t, &list, "GET", path+"/clues", token, "")
			next := list.Clues[slices.IndexFunc(list.Clues, func(c rest.Clue) bool { return c.State == "open" })].ID

			scan := fmt.Sprintf(`{"answer":%q}`, h.codeOf(string(next)))
			h.wantText(h.must(t, nil, "POST", path+"/submissions", token, scan), `"verdict":"arrived"`)
			if next == "bench" && hunt == "h" { // wrong answers have a price
				wrong := `{"clue":"bench","answer":"Regenwurm"}`
				h.wantText(h.must(t, nil, "POST", path+"/submissions", token, wrong), `"points":-1`)
			}
			guess := fmt.Sprintf(`{"clue":%q,"answer":%q}`, next, answers[string(next)])
			h.wantText(h.must(t, nil, "POST", path+"/submissions", token, guess), `"verdict":"correct"`)
		}
		for range answers {
			solveNext("h", "foxes", h.tokens["foxes"])
		}
		h.wantVerdict("foxes", "thief", "der Igel", "correct")
		h.wantText(seen("de"), "Ihr habt die Pause gerettet!")
		h.wantText(seen("es"), "es inocente", "¡Habéis salvado el recreo!")

		// The next class uses the same sheets in a run of its own, which leaves the first results as they are.
		h.runAgain(t, "h", "")
		badgers := h.team(t, "h-2", "badgers")
		h.must(t, nil, "POST", "/v1/hunts/h-2/state", apitest.Organizer, `{"state":"open"}`)
		solveNext("h-2", "badgers", badgers)
		h.wantText(h.must(t, nil, "GET", "/v1/hunts/h-2/teams/badgers", badgers, ""), `"score":10`)
		h.wantBoard("1 foxes 99")
	})
}

func TestRallyTemplateIsDecidedByAJudge(t *testing.T) {
	withTemplate(t, "company-rally", func(t *testing.T, h *consoleHunt) {
		h.add("sales", "research")
		h.organize("PATCH", "/teams/research", `{"name":"R/D","reason":"a name that no file can have"}`)
		h.start("sales", "research")
		seen := func() response { return h.get(nil, "/teams/sales/changes", h.tokens["sales"]) }
		h.wantText(seen(), "You are the new editors.", `"slideshow":true`)

		// Photos and open answers count at once, but are shown to others only after a judge has accepted them.
		deal := h.sendPhoto("research", "deal", 1)
		waiting := []string{
			deal,
			h.sendPhoto("research", "cover", 2),
			h.sendPhoto("research", "growth", 3),
			h.sendPhoto("sales", "cover", 4),
			h.sendPhoto("sales", "logo", 5),
		}
		h.wantVerdict("sales", "slogan", "Open daily. No parking.", "correct")
		waiting = append(waiting, h.lastEvent("sales").Item)
		h.wantBoard("1 research 120", "2 sales 80")
		h.tokens["display"] = h.newToken(t, "/v1/hunts/h/displays", apitest.Organizer, `{"name":"Hall"}`).Secret
		h.wantShared("display", "")

		for _, item := range waiting {
			h.decide(item, "accept")
		}
		h.decide(deal, "reopen", "reject")
		h.wantBoard("1 sales 80", "2 research 70")
		h.wantShared("display", "2345")
		h.wantShared("sales", "245")

		h.play("sales", "/submissions", `{"clue":"print","answer":"continue"}`).is(t, http.StatusOK, "the finish")
		h.wantText(seen(), "Thank you, editors!")

		h.setState("closed")
		names := slices.Sorted(maps.Keys(unzip(t, h.organize("GET", "/photos.zip", "").body)))
		want := []string{
			"R D - Enormous growth.png",
			"R D - The cover.png",
			"sales - The cover.png",
			"sales - The green logo.png",
			"sales - The slogan.txt",
		}
		if !slices.Equal(names, want) {
			t.Errorf("photos.zip has %q, want %q", names, want)
		}

		h.runAgain(t, "h", "")
		h.wantText(h.must(t, nil, "GET", "/v1/hunts/h-2/gallery", apitest.Organizer, ""), `"gallery":[]`)
	})
}

// A clue whose task shows the team's own answer needs no further settings.
func TestConsoleAnswerForEachTeam(t *testing.T) {
	withConsoleHunt(t, "per-team", func(t *testing.T, h *consoleHunt) {
		var saved rest.Hunt
		h.save().decode(t, &saved)
		if len(saved.Warnings) > 0 {
			t.Errorf("the hunt has the warnings %+v", saved.Warnings)
		}

		h.add("otters", "magpies")
		var list rest.Clues
		h.get(&list, "/teams/otters/clues", h.tokens["otters"])
		flag := strings.Trim(list.Clues[0].Prompt, "`")

		h.wantVerdict("magpies", "rsa", flag, "incorrect")
		h.wantVerdict("otters", "rsa", flag, "correct")
		h.wantText(h.organize("GET", "/shared_answers", ""), `"team":"magpies"`, `"owner":"otters"`)
	})
}

// The places of this rally were pasted as links to maps. The team that reaches the last place first wins.
func TestConsoleOutdoorRally(t *testing.T) {
	withConsoleHunt(t, "outdoor-rally", func(_ *testing.T, h *consoleHunt) {
		checkIn := func(team string, leg int) {
			position := positionAt(47.2+float64(leg)/1000, 8.5+float64(leg)/1000, 8)
			guess := fmt.Sprintf(`{"clue":%q,%s}`, h.stored().Clues[leg].ID, position)
			h.wantText(h.play(team, "/submissions", guess), `"verdict":"correct"`)
		}
		h.save()
		h.add("ants", "bees", "crows")
		h.at("0s").setState("open")
		h.start("ants", "bees", "crows")
		h.wantText(h.organize("GET", "/screen", ""), `"deadline":"@90m"`)
		h.wantText(h.get(nil, "/teams/ants/changes", h.tokens["ants"]), `"ordered_clues":4`)

		// The Crows look the year up and stay where they are. The Bees overtake the Ants on the last leg.
		for _, team := range []string{"crows", "ants", "bees"} {
			h.wantVerdict(team, h.stored().Clues[0].ID, "1887", "correct")
		}
		for leg := 1; leg <= 2; leg++ {
			checkIn("ants", leg)
			checkIn("bees", leg)
		}
		h.at("30m")
		checkIn("bees", 3)
		h.at("31m")
		checkIn("ants", 3)

		h.wantText(h.organize("GET", "/progress", ""), `"done":2`)
		h.wantBoard("1 bees 40", "2 ants 40", "3 crows 10")
	})
}

func TestMuseumTemplateIsPlayedByVisitors(t *testing.T) {
	withTemplate(t, "museum", func(t *testing.T, h *consoleHunt) {
		h.wantText(h.organize("GET", "/sheets/stations", ""), `class="poster"`, h.codeOf("red"))
		seen := func(visitor, language string) response {
			return h.get(nil, "/teams/"+visitor+"/changes?lang="+language, h.tokens[visitor])
		}

		// The first visitor begins at the poster, and plays to the ending.
		ann := h.register("")
		h.wantText(seen(ann, "en"), "Ida Morel left us a locked box", "What did medieval painters take")
		h.wantVerdict(ann, "recipe", h.choice(ann, "recipe", "Egg yolk"), "correct")
		h.wantText(seen(ann, "en"), "is called tempera")
		h.scan(ann, "blue")
		h.wantVerdict(ann, "blue", h.choice(ann, "blue", "A stone"), "correct")
		for jar, answer := range map[string]string{"purple": "sea snails", "red": "5", "yellow": "34"} {
			h.scan(ann, jar)
			h.wantVerdict(ann, jar, answer, "correct")
		}
		h.wantVerdict(ann, "box", "9274", "correct")
		h.wantText(seen(ann, "en"), "only a small mirror", `"leaderboard":"none"`)

		// The app would show a place if it got a rank.
		var visitor rest.Team
		if h.get(&visitor, "/teams/"+ann+"?rank=true", h.tokens[ann]); visitor.Rank != 0 {
			t.Errorf("the visitor has rank %d", visitor.Rank)
		}

		// The second visitor begins at a station, in French, and leaves after its task.
		bea := h.register("")
		h.scan(bea, "red")
		h.wantText(seen(bea, "fr"), "Combien de mains **gauches**")
		h.wantVerdict(bea, "red", "5", "correct")
		h.wantText(seen(bea, "fr"), "Ce rouge est de l’ocre")

		var visits rest.Visits
		h.get(&visits, "/visits", apitest.Organizer)
		red := visits.Clues[1]
		if visits.Visitors != 2 || visits.Finished != 1 || red.Solved != 2 || red.Stopped != 1 {
			t.Errorf("the visits are %+v", visits)
		}
	})
}
