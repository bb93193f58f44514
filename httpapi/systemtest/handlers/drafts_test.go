package handlers

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"cairn/cluster/hunt/document"
	"cairn/httpapi"
	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
)

func TestValidate(t *testing.T) {
	const json, yaml = "application/json", "application/yaml"
	tests := []struct {
		name, contentType, body string
		document                string
		problems                []string // each with the text of its line
	}{
		{"canonical form", yaml, "id: a\npublic: false\n", `{"id":"a"}`, nil},
		{"syntax error", yaml, "id: a\ntitle: [\n", "", []string{"error  at title: ["}},
		{
			"invalid YAML keeps unknown fields and long numbers", yaml,
			"id: a\n# comment\nfuture: [0.50, 12345678901234567891, 010]\nmax_teams: 0\n",
			`{"id":"a","future":[0.50,"12345678901234567891","010"],"max_teams":0}`,
			[]string{"error  at future: [0.50, 12345678901234567891, 010]", "error max_teams at max_teams: 0"},
		},
		{"the lines of JSON are those of the YAML", json, `{"id":"a","state":"x"}`, `{"id":"a","state":"x"}`, []string{"error state at state: x"}},
		{
			"a path cannot be stored", yaml, "id: a\nmap:\n  pmtiles: a.pmtiles\n", `{"id":"a","map":{"pmtiles":"a.pmtiles"}}`,
			[]string{"error map.pmtiles at pmtiles: a.pmtiles"},
		},
		{"mistake", yaml, "id: a\ndescription: '[x](y)'\n", `{"id":"a","description":"[x](y)"}`, []string{"error description at description: '[x](y)'"}},
		{"warning", yaml, "id: a\ndescription: A <embed>\n", `{"id":"a","description":"A \u003cembed\u003e"}`, []string{"warning description at description: A <embed>"}},
	}
	s := newServer(t)
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			var out rest.Validation
			s.must(t, &out, "POST", "/v1/hunts:validate", apitest.Organizer, tt.body, "Content-Type", tt.contentType)
			lines := strings.Split(map[string]string{json: out.YAML, yaml: tt.body}[tt.contentType], "\n")
			var got []string
			for i, p := range slices.Concat(out.Errors, out.Warnings) {
				kind := map[bool]string{true: "error", false: "warning"}[i < len(out.Errors)]
				got = append(got, fmt.Sprintf("%s %s at %s", kind, p.Path, strings.TrimSpace(lines[p.Line-1])))
			}
			if string(out.Document) != tt.document || !slices.Equal(got, tt.problems) {
				t.Errorf("got %s %q, want %s %q", out.Document, got, tt.document, tt.problems)
			}
		})
	}
	if r := s.do(t, "GET", "/v1/hunts/a", apitest.Organizer, ""); r.status != 404 {
		t.Errorf("a validated hunt was stored: status %d", r.status)
	}
}

func TestValidateOffline(t *testing.T) {
	const clues = `"clues": [{"id": "a", "answers": ["x"]}, {"id": "b", "unlock": "a", "answers": [{"kind": "code"}]}]`
	s := newServer(t)
	for mode, want := range map[string][]string{
		``:                     nil,
		`"offline": "all",`:    {"a true true", "b true true"},
		`"offline": "sealed",`: {"a true false", "guessable clues[0].answers", "b false true", "clue clues[1].unlock"},
	} {
		var out rest.Validation
		s.must(t, &out, "POST", "/v1/hunts:validate", apitest.Organizer, `{"id": "h", `+mode+clues+`}`)
		var got []string
		for _, c := range out.Offline {
			got = append(got, fmt.Sprintf("%s %t %t", c.Clue, c.Reachable, c.Judged))
			for _, o := range c.Obstacles {
				got = append(got, o.Code+" "+o.Path)
			}
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s got %q, want %q", mode, got, want)
		}
	}
}

func TestRehearse(t *testing.T) {
	const race = `{"document": {"id": "a", "ranking": ["finish"], "finish_clue": "z", "clues": [{"id": "z", "answers": ["x"]}]}`
	s := newServer(t)
	for teams, want := range map[string]string{
		`[]`: "",
		`[{"starts_at": "2030-05-01T10:00:00Z"}, {"starts_at": "2030-05-01T10:05:00Z"}]`: "late_start_loses ranking",
	} {
		var out rest.Rehearsal
		s.must(t, &out, "POST", "/v1/hunts:rehearse", apitest.Organizer, race+`, "teams": `+teams+`}`)
		var got string
		for _, f := range out.Findings {
			got += f.Code + " " + f.Path
		}
		if got != want || out.Findings == nil || out.Duration != (rest.RehearsalDuration{Fast: "1m0s", Slow: "5m0s"}) {
			t.Errorf("teams %s: got %+v", teams, out)
		}
	}
	for _, body := range []string{
		`{}`, `{"document": {"id": "a", "finish_clue": "z"}}`, race + `, "teams": [{"time_limit": "90"}]}`,
		race + `, "teams": [{"starts_at": "1960-01-01T00:00:00Z"}]}`,
	} {
		if r := s.do(t, "POST", "/v1/hunts:rehearse", apitest.Organizer, body); r.status != 400 && r.status != 422 {
			t.Errorf("%s: status %d", body, r.status)
		}
	}
	if r := s.do(t, "GET", "/v1/hunts/a", apitest.Organizer, ""); r.status != 404 {
		t.Errorf("a rehearsed hunt was stored: status %d", r.status)
	}
}

// The OpenAPI document allows any field in a team, so a client may rely on that.
func TestRehearsalReportsUnknownFieldsOfTeams(t *testing.T) {
	const hunt = `{"document": {"id": "a", "clues": [{"id": "z", "answers": ["x"]}]}`
	s := newServer(t)
	for teams, want := range map[string]string{
		`[{"time_limit": "1h"}, {"Time_Limit": "2h"}]`:   "teams[1].Time_Limit",
		`[{"time_limit": "1h"}, {"time_limit": "2h"}]`:   "",
		`[{"time_limit": "1h"}, {"timeLimit": "2h"}]`:    "teams[1].timeLimit",
		`[{"id": "red", "name": "Red"}, {"id": "blue"}]`: "teams[0].id",
	} {
		var out rest.Rehearsal
		s.must(t, &out, "POST", "/v1/hunts:rehearse", apitest.Organizer, hunt+`, "teams": `+teams+`}`)
		if len(out.Findings) != min(len(want), 1) || !strings.Contains(fmt.Sprint(out.Findings), want) {
			t.Errorf("teams %s: got %+v, want %q", teams, out.Findings, want)
		}
	}
}

// unfinished is invalid as a whole, and so is its last clue.
const unfinished = `{"id": "draft", "normalize": "case", "ends_at": 5, "attempts": {"limit": 3}, "clues": [
	{"id": "gate", "unlock": "ghost", "answers": [{"value": "iron", "reply": "Yes."}], "nudges": [{"value": "steel", "reply": "Almost."}]},
	{"id": "pier", "location": {}, "answers": [{"kind": "geo", "lat": 47, "lon": 8}]},
	{"id": "oak", "location": {"lat": 47, "lon": 8, "required_within_m": 40}, "require": "all", "answers": ["a", "b"]},
	{"id": "new", "title": "New", "points": "many", "answers": ["", {"kind": "geo"}], "hints": [{"id": "h", "text": "Secret", "cost": 2}]}]}`

func TestTryGuess(t *testing.T) {
	at := func(lat float64, accuracy int) string {
		return fmt.Sprintf(`"position":{"lat":%v,"lon":8,"accuracy_m":%d}`, lat, accuracy)
	}
	s := newServer(t)
	for _, tt := range []struct{ clue, guess, want string }{
		{"gate", `"answer":"IRON"`, `{"verdict":"correct","reply":"Yes."}`},
		{"gate", `"answer":"ir on"`, `{"verdict":"incorrect"}`},
		{"gate", `"answer":"steel"`, `{"verdict":"nudge","reply":"Almost."}`},
		{"gate", at(47, 5), `"verdict":"invalid"`},
		{"pier", at(47.0001, 5), `{"verdict":"correct"}`},
		{"pier", at(47.001, 5), `"verdict":"not_there","reply":"you are 111 m from this clue's place; go there and try again","distance_m":111.171`},
		{"pier", at(47, 500), `"verdict":"poor_fix"`},
		{"oak", `"answer":"a"`, `"verdict":"not_there"`},
		{"oak", `"answer":"a",` + at(47, 5), `{"verdict":"partial"}`},
		{"new", `"answer":"a"`, `"path":"clues[3].answers[0]`},
		{"ghost", `"answer":"a"`, `"code":"not_found"`},
	} {
		r := s.do(t, "POST", "/v1/hunts:try", apitest.Organizer, fmt.Sprintf(`{"document":%s,"clue":%q,%s}`, unfinished, tt.clue, tt.guess))
		if !strings.Contains(r.body, tt.want) {
			t.Errorf("%s %s: got %s, want %s", tt.clue, tt.guess, r.body, tt.want)
		}
	}
}

func TestPreviewOfAnInvalidClue(t *testing.T) {
	var c rest.Clue
	r := newServer(t).must(t, &c, "POST", "/v1/hunts:preview", apitest.Organizer, `{"document":`+unfinished+`,"clue":"new"}`)
	if c.Title != "New" || !slices.Equal(c.Kinds, []string{"text", "geo"}) || *c.AttemptsLeft != 3 ||
		c.Hints[0].Cost != 2 || strings.Contains(r.body, "Secret") {
		t.Errorf("got %s", r.body)
	}
}

func TestTemplatesComeWithTheirFiles(t *testing.T) {
	s := newServer(t, func(c *httpapi.Config) { c.Templates = os.DirFS(repository + "/docs/examples") })
	var list rest.Templates
	s.must(t, &list, "GET", "/v1/templates", apitest.Organizer, "")
	references := 0
	for _, template := range list.Templates {
		s.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, string(template.Document))
		doc, err := document.Parse(template.Document)
		if err != nil {
			t.Fatal(err)
		}
		media := "/v1/hunts/" + string(doc.ID) + "/media"
		for _, f := range template.Files {
			s.must(t, nil, "POST", media, apitest.Organizer, string(f.Data))
		}
		for ref := range doc.Media() {
			s.must(t, nil, "GET", media+"/"+ref.ID, apitest.Organizer, "")
			references++
		}
	}
	if references == 0 {
		t.Error("no template refers to a file")
	}
}

func TestYAMLMayBeginWithABrace(t *testing.T) {
	s := newServer(t)
	const flow = "{id: h, clues: [{id: a, answers: [x]}]}"
	s.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, flow, "Content-Type", "application/json")
	s.must(t, nil, "PUT", "/v1/hunts/h", apitest.Organizer, flow, "If-Match", "*")

	if a := s.do(t, "POST", "/v1/hunts", apitest.Organizer, `{ "id": "h",}`); !strings.Contains(a.body, "is not JSON") {
		t.Errorf("JSON with a syntax error: %d %s", a.status, a.body)
	}
}
