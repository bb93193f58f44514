package handlers

import (
	"archive/zip"
	"fmt"
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
)

// wantReport compares the report's rows, as "team status percent: outcome points, ...", and returns the report.
func (h *timedHunt) wantReport(want ...string) (report rest.Report) {
	h.t.Helper()
	h.get(&report, "/report", apitest.Organizer)

	var got []string
	for _, team := range report.Teams {
		var cells []string
		for _, c := range team.Clues {
			cells = append(cells, fmt.Sprint(c.Outcome, " ", c.Points))
		}
		name := strings.TrimSpace(string(team.Team) + " " + team.Status)
		got = append(got, fmt.Sprintf("%s %d%%: %s", name, team.Percent, strings.Join(cells, ", ")))
	}
	if !slices.Equal(got, want) {
		h.t.Errorf("the report has\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
	return report
}

func TestReport(t *testing.T) {
	const lesson = `"order":"fixed","skip":{},"matching":"strict","clues":[
		{"id":"legs","title":"Legs","points":6,"answers":["8"]},
		{"id":"why","title":"Why","points":4,"answers":[{"kind":"open","review":"before"}]}]`
	withTimedHunt(t, lesson, func(t *testing.T, h *timedHunt) {
		h.add("ada", "ben", "cem", "dan", "eve", "fay", `teacher,"kind":"test"`)
		h.organize("POST", "/freeze", "")
		for _, team := range []string{"ben", "cem", "fay", "teacher"} {
			h.guess(team, "legs", "eight")
		}
		h.at("1m").guess("ada", "legs", "8")
		h.guess("ada", "why", "Because")
		h.guess("ben", "legs", "6")
		h.guess("ben", "legs", "8")
		h.play("dan", "/skips", `{"clue":"legs"}`)
		h.organize("PATCH", "/teams/fay", `{"status":"disqualified"}`)

		report := h.wantReport(
			"ada 60%: first 6, pending 0",
			"ben 60%: later 6, unanswered 0",
			"cem 0%: wrong 0, unreached 0",
			"dan 0%: skipped 0, unanswered 0",
			"eve absent 0%: unanswered 0, unreached 0",
			"fay disqualified 0%: wrong 0, unreached 0",
		)
		legs := report.Clues[0]
		common := []rest.ReportAnswer{{Answer: "eight", Teams: 2}, {Answer: "6", Teams: 1}}
		if report.Percent != 30 || legs.Teams != 4 || legs.Wrong != 1 || !slices.Equal(legs.WrongAnswers, common) {
			t.Errorf("the mean is %d%%, and the first clue has %+v", report.Percent, legs)
		}

		// Ben's first answer becomes right, so his second no longer matters. An erasure changes no grade.
		h.organize("POST", "/rejudge", `{"clue":"legs","accept":"eight"}`)
		h.organize("POST", "/erase", `{"teams":["ben"]}`)
		h.wantText(h.organize("GET", "/results?format=report", ""),
			"name,percent,score,possible,status,division,team,Legs,Why,Legs (outcome),Why (outcome)\r\n",
			",60,6,10,,,ben,6,0,first,unanswered\r\n", ",60,6,10,,,cem,6,0,first,unanswered\r\n",
			",60,6,10,pending,,ada,6,,first,pending\r\n", ",,,,absent,,eve,,,,\r\n")

		h.wantText(h.organize("GET", "/results?format=report&labels=de", ""),
			"Name,Prozent,Punkte,Mögliche Punkte,Status,Kategorie,Team-ID,Legs,Why,Legs (Ergebnis),Why (Ergebnis)\r\n",
			",Noch nicht bewertet,,ada,6,,Sofort richtig,Noch nicht bewertet\r\n", ",Abwesend,,eve,")
		h.wantText(h.organize("GET", "/results?format=report&labels=en", ""), "Team name,", ",Right at first,")
		h.wantText(h.try("GET", "/results?format=report&labels=tlh", ""), "must be a language")
		h.wantText(h.try("GET", "/results?labels=de", ""), "needs format=report")
	})
}

func TestUndoneGrantIsNoWrongAnswer(t *testing.T) {
	withTimedHunt(t, `"clues":[{"id":"a","points":1,"answers":["x"]},{"id":"b","points":1,"answers":["x"]}]`,
		func(t *testing.T, h *timedHunt) {
			h.add("ada")
			h.solve("a", "ada")
			h.adjust("ada", `"kind":"solve","clue":"b"`)
			h.wantReport("ada 100%: first 1, first 1")

			h.organize("DELETE", "/teams/ada/adjustments/1", "")
			h.wantReport("ada 50%: first 1, unanswered 0")
		})
}

func TestPartialAnswerOutlastsAnEditOfTheParts(t *testing.T) {
	const clue = `"clues":[{"id":"a","points":1,"require":"all","answers":[{"value":"x","part":"p"},{"value":"y","part":"%s"}]}]`
	withTimedHunt(t, fmt.Sprintf(clue, "q"), func(t *testing.T, h *timedHunt) {
		h.add("ada")
		h.play("ada", "/submissions", `{"clue":"a","answer":"y"}`)
		h.wantReport("ada 0%: partial 0")

		h.update(fmt.Sprintf(clue, "p"))
		h.wantReport("ada 0%: partial 0")
	})
}

func TestSuspendedSolveIsNoPartialAnswer(t *testing.T) {
	const courses = `"rounds":[{"id":"near"},{"id":"far"}],"divisions":[{"id":"short","rounds":["near"]},{"id":"long","rounds":["far"]}],
		"clues":[{"id":"a","round":"near","answers":["x"]},{"id":"b","round":"far","answers":["x"]},
		{"id":"home","unlock":{"any":["a","b"]},"answers":["x"]}]`
	withTimedHunt(t, courses, func(_ *testing.T, h *timedHunt) {
		h.add(`red,"division":"short"`)
		h.solve("a", "red")
		h.solve("home", "red")
		h.organize("PATCH", "/teams/red?confirm=true", `{"division":"long"}`)
		h.wantReport("red 0%: unanswered 0, wrong 0")
	})
}

func TestNearMissesInTheReport(t *testing.T) {
	const quiz = `"matching":"forgiving","on_typo":"ask","clues":[{"id":"free","points":1,"answers":["Jupiter"]},
		{"id":"once","points":1,"answers":["Nile"],"attempts":{"limit":1,"then":"continue"}}]`
	withTimedHunt(t, quiz, func(t *testing.T, h *timedHunt) {
		h.add("ada", "ben", "cy")
		h.guess("ada", "free", "planet Jupiter")
		h.guess("ben", "free", "Jupitre")
		h.guess("ada", "once", "Nile river")
		h.guess("ben", "once", "Congo")
		h.guess("cy", "once", "Congo")
		h.at("1m")
		for _, team := range []string{"ada", "ben", "cy"} {
			h.guess(team, "free", "Jupiter")
		}

		const ben, cy = "ben 50%: later 1, wrong 0", "cy 50%: first 1, wrong 0"
		report := h.wantReport("ada 50%: later 1, wrong 0", ben, cy)
		want := []rest.ReportAnswer{{Answer: "Nile river", Teams: 1, NearMiss: true}, {Answer: "Congo", Teams: 2}}
		if got := report.Clues[1].WrongAnswers; !slices.Equal(got, want) || report.NearMisses != 3 {
			t.Errorf("got %d near misses, and the wrong answers %+v", report.NearMisses, got)
		}

		h.organize("POST", "/rejudge", `{"clue":"free","accept":"planet Jupiter"}`)
		h.organize("POST", "/rejudge", `{"clue":"once","accept":"Nile river"}`)
		if n := h.wantReport("ada 100%: first 1, first 1", ben, cy).NearMisses; n != 1 {
			t.Errorf("%d near misses are left, want 1", n)
		}

		h.organize("POST", "/erase", `{"teams":["ben"]}`)
		h.wantReport("ada 100%: first 1, first 1", ben, cy)
	})
}

func TestAcceptAChoiceFromTheReport(t *testing.T) {
	const quiz = `"shuffle":true,"attempts":{"limit":1,"then":"continue"},"clues":[{"id":"fruit","points":1,
		"choices":[{"id":"a","text":"Apple"},{"id":"b","text":"Tomato"}],"answers":[{"kind":"choice","value":"a"}]}]`
	withTimedHunt(t, quiz, func(t *testing.T, h *timedHunt) {
		h.add("ada", "ben")
		h.guess("ada", "fruit", h.choice("ada", "fruit", "Apple"))
		h.guess("ben", "fruit", h.choice("ben", "fruit", "Tomato"))
		wrong := h.wantReport("ada 100%: first 1", "ben 0%: wrong 0").Clues[0].WrongAnswers
		if len(wrong) != 1 || wrong[0].AnswerText != "Tomato" {
			t.Fatalf("the wrong answers are %+v", wrong)
		}

		h.organize("POST", "/rejudge", `{"clue":"fruit","accept":"`+wrong[0].Answer+`"}`)
		h.wantReport("ada 100%: first 1", "ben 100%: first 1")
	})
}

func TestReportOfCoursesWithoutPoints(t *testing.T) {
	courses := func(answer string) string {
		return `"rounds":[{"id":"near"},{"id":"far"}],"divisions":[{"id":"short","rounds":["near"]},{"id":"long"}],
			"clues":[{"id":"b","round":"far","answers":["x"]},{"id":"a","round":"near","answers":["` + answer + `"]}]`
	}
	withTimedHunt(t, courses("x"), func(t *testing.T, h *timedHunt) {
		h.add(`blue,"division":"long"`, `red,"division":"short"`)
		h.solve("a", "red", "blue")
		if report := h.wantReport("blue 50%: unanswered 0, first 0", "red 100%: first 0"); report.Clues[0].Teams != 1 {
			t.Errorf("the clue of the long course has %+v", report.Clues[0])
		}

		h.update(courses("y"))
		h.organize("POST", "/rejudge", `{"revoke":true}`)
		h.wantReport("blue 0%: unanswered 0, wrong 0", "red 0%: wrong 0")
	})
}

// The teams are in several partitions, each of which needs several steps for its scan.
func TestReportOfManyTeams(t *testing.T) {
	const teams, clues = 200, 500
	list := []string{`{"id":"a","points":100,"first_solves":[50],"answers":["x"]}`}
	for i := 1; i < clues; i++ {
		list = append(list, fmt.Sprintf(`{"id":"c%d","answers":["x"]}`, i))
	}
	withTimedHunt(t, `"clues":[`+strings.Join(list, ",")+`]`, func(t *testing.T, h *timedHunt) {
		for i := range teams {
			id := fmt.Sprintf("t%03d", i)
			h.add(id)
			h.solve("a", id)
		}

		var report rest.Report
		h.get(&report, "/report?limit=500", apitest.Organizer)
		if report.Counted != teams || report.Clues[0].First != teams || len(report.Teams) != 40 || !report.More {
			t.Fatalf("%d teams count and %d are listed: %+v", report.Counted, len(report.Teams), report.Clues[0])
		}
		if first, last := report.Teams[0], report.Teams[39]; first.Percent != 150 || last.Team != "t039" {
			t.Errorf("the first solver has %d%%, and the last row is %s", first.Percent, last.Team)
		}
		if n := strings.Count(h.organize("GET", "/results?format=report", "").body, ",first,"); n != teams {
			t.Errorf("the file has %d solves", n)
		}
	})
}

func TestPartOfThePoints(t *testing.T) {
	for _, review := range []string{"before", "after"} {
		essay := func(points int) string {
			return fmt.Sprintf(`"clues":[{"id":"why","points":%d,"answers":[{"kind":"open","review":%q}]}]`,
				points, review)
		}
		withTimedHunt(t, essay(3), func(t *testing.T, h *timedHunt) {
			h.add("ada")
			h.guess("ada", "why", "Because")
			var inbox rest.Inbox
			h.get(&inbox, "/inbox", apitest.Organizer)
			item := "/inbox/" + inbox.Inbox[0].ID

			h.wantText(h.try("POST", item+"/accept", `{"points":-1}`), "must be at least 0")
			h.wantText(h.try("POST", item+"/accept", `{"points":4}`), "has only 3 points")
			h.wantText(h.organize("POST", item+"/accept", `{"points":2}`), `"points":2,"out_of":3`)
			h.wantReport("ada 67%: partial 2")

			// The share outlasts an edit, a rejudge and an export.
			h.update(essay(30))
			h.organize("POST", "/rejudge", `{"revoke":true}`)
			h.wantReport("ada 67%: partial 20")
			h.wantText(h.organize("GET", "/teams/ada/clues", ""), `"value":20`)
			archive := h.organize("GET", "/export?results=true", "").body
			h.must(t, nil, "POST", "/v1/archives?id=copy&results=true", apitest.Organizer, archive)
			h.wantText(h.must(t, nil, "GET", "/v1/hunts/copy/teams/ada", apitest.Organizer, ""), `"score":20`)

			h.organize("POST", item+"/reopen", "")
			h.organize("POST", item+"/accept", "{}")
			h.wantReport("ada 100%: first 30")
		})
	}
}

func TestReportNamesOtherRuns(t *testing.T) {
	withTimedHunt(t, `"run_name":"Class 7a","clues":[{"id":"a","answers":["x"]}]`, func(t *testing.T, h *timedHunt) {
		h.add("ada")
		h.wantText(h.organize("POST", "/runs", `{"name":"Class 7b"}`), `"run_name":"Class 7b"`)
		h.must(t, nil, "POST", "/v1/hunts/h-2/state", apitest.Organizer, `{"state":"open"}`)
		draft := h.organize("POST", "/runs", "{}")
		h.wantText(h.organize("GET", "/report", ""), `"run_name":"Class 7a","other_runs":["h-2"]`)

		forPlayer := h.must(t, nil, "GET", "/v1/hunts/h", h.tokens["ada"], "")
		if strings.Contains(draft.body+forPlayer.body, "Class 7") {
			t.Errorf("the name is in the next run %s, or in a player's view %s", draft.body, forPlayer.body)
		}

		var colleague rest.TokenCreated
		h.must(t, &colleague, "POST", "/v1/tokens", apitest.Admin, `{"role":"organizer","hunt":"h"}`)
		if r := h.must(t, nil, "GET", "/v1/hunts/h/report", colleague.Secret, ""); strings.Contains(r.body, "h-2") {
			t.Errorf("the organizer of one run gets %s", r.body)
		}
	})
}

func TestExportAsCopy(t *testing.T) {
	const hunt = `"run_name":"Class 7a","registration":"open","registration_code":"open-sesame",
		"stations":[{"id":"oak"}],"prizes":[{"id":"mug","title":"Mug","clue":"a","codes":["VOUCHER-1"]}],"clues":[
		{"id":"a","answers":[{"kind":"code"}]},{"id":"b","answers":[{"kind":"code","station":"oak"}]},
		{"id":"c","answers":[{"kind":"per_team","template":"flag{%s}"}]},{"id":"d","answers":["piano"]}]`
	withTimedHunt(t, hunt, func(t *testing.T, h *timedHunt) {
		h.add("lovelace")
		secrets := []string{"Class 7a", "open-sesame", "VOUCHER-1", "lovelace"}
		generated := regexp.MustCompile(`"(?:code|value|secret)":"([^"]{8,})"`)
		for _, match := range generated.FindAllStringSubmatch(h.organize("GET", "", "").body, -1) {
			secrets = append(secrets, match[1])
		}

		file := h.organize("GET", "/export?copy=true", "").body
		entries, err := zip.NewReader(strings.NewReader(file), int64(len(file)))
		if err != nil || len(entries.File) != 2 || len(secrets) != 7 {
			t.Fatalf("want a manifest and a hunt file, and 7 secrets to look for: %v, %q", err, secrets)
		}
		for _, entry := range entries.File {
			text, err := fs.ReadFile(entries, entry.Name)
			has := func(secret string) bool { return strings.Contains(string(text), secret) }
			if err != nil || slices.ContainsFunc(secrets, has) {
				t.Errorf("%s has one of %q: %v\n%s", entry.Name, secrets, err, text)
			}
		}

		var imported rest.ArchiveImport
		h.must(t, &imported, "POST", "/v1/archives", apitest.Organizer, file)
		given := h.must(t, nil, "GET", "/v1/hunts/"+string(imported.Hunt), apitest.Organizer, "")
		h.wantText(given, `"state":"draft"`, `"registration":"code"`, "piano", `"secret":"`)
		h.wantText(h.try("GET", "/export?copy=true&results=true", ""), "cannot be combined")
	})
}

// TestCopyDoesNotLeadToTheOriginal gives away the second run of a hunt whose texts name the first.
func TestCopyDoesNotLeadToTheOriginal(t *testing.T) {
	s := newServer(t)
	for _, token := range []string{apitest.Organizer, s.creator(t, "Ada").Secret} {
		const clues = `"registration":"open","clues":[{"id":"a","answers":["spring"]}]`
		first := s.ownHunt(t, token, `{"id":"spring",`+clues+`}`)
		id := path.Base(first)
		intro := "Join at https://example.org/h/" + id + ". See also /h/spring-fair."
		if id != "spring" {
			intro += " The file is " + id + "-map.pdf."
		}
		s.must(t, nil, "PUT", first, token, fmt.Sprintf(`{"id":%q,"title":%[1]q,"intro":%q,%s}`, id, intro, clues),
			"If-Match", "*")
		var run rest.Hunt
		s.must(t, &run, "POST", first+"/runs", token, "{}")

		file := s.must(t, nil, "GET", "/v1/hunts/"+string(run.ID)+"/export?copy=true", token, "")
		given := fmt.Sprint(file.header, unzip(t, file.body))
		if strings.Count(given, "spring") != 2 || !strings.Contains(given, "/h/spring-fair.") {
			t.Errorf("only the answer and the link to another hunt may say spring: %s", given)
		}
		s.must(t, nil, "POST", "/v1/archives", token, file.body)
	}
}
