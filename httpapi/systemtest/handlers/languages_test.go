package handlers

import (
	"image/png"
	"net/http"
	"strings"
	"testing"

	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
)

// yardHunt is private. As in newGallery, a word in capitals is the content of a file.
var yardHunt = strings.NewReplacer(
	"DESCRIPTION", mediaID("DESCRIPTION"), "PROMPT", mediaID("PROMPT"), "HINT", mediaID("HINT"),
	"LOGO", mediaID(photo(3)),
).Replace(`
id: g
languages: [de, es]
title: {de: Hof, es: Patio}
description: {de: Hallo, es: "![](media:DESCRIPTION)"}
brand: {logo: "LOGO", color: "#05b"}
clues:
  - id: oak
    title: {de: Baum, es: Árbol}
    prompt: {de: Welcher, es: "![](media:PROMPT)"}
    answers: [{de: Eiche, es: roble}]
    nudges: [{value: Buche, reply: {de: Fast, es: Casi}}]
    hints: [{id: leaf, text: {de: Blatt, es: "Hoja ![](media:HINT)"}}]
`)

func (s *server) withYard(t *testing.T) (red string) {
	s.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, yardHunt)
	for _, file := range []string{"DESCRIPTION", "PROMPT", "HINT", photo(3)} {
		s.must(t, nil, "POST", "/v1/hunts/g/media", apitest.Organizer, file)
	}
	return s.team(t, "g", "red")
}

func TestLanguageOfReads(t *testing.T) {
	s := newServer(t)
	red := s.withYard(t)
	s.wantVisible(t, "red", red, "DESCRIPTION PROMPT")
	for _, tt := range []struct{ path, body, header, want string }{
		{"/g", "", "", `"Hof"`},
		{"/g", "", "es-MX", `"language":"es"`},
		{"/g", "", "fr, de;q=0.2, es;q=0.5", `"Patio"`},
		{"/g", "", "ja", `"Hof"`},
		{"/g", "", ";;q", `"Hof"`},
		{"/g", "", "es," + strings.Repeat("fr,", 1000), `"Patio"`},
		{"/g?lang=de", "", "es", `"Hof"`},
		{"?lang=es", "", "", `"Patio"`},
		{"/g/teams/red/clues", "", "es", `"Árbol"`},
		{"/g/teams/red/changes?lang=es", "", "", `"Árbol"`},
		{"/g/teams/red/hints", `{"clue":"oak","hint":"leaf"}`, "es", `"Hoja`},
		{"/g/teams/red/submissions", `{"clue":"oak","answer":"Buche"}`, "es", `"Casi"`},
		{"/g/teams/red/submissions", "", "de", `"Fast"`},
		{"/g/teams/red/submissions", "", "es", `"Casi"`},
		{"/g/teams/red/submissions", `{"clue":"oak","answer":"roble"}`, "de", `"correct"`},
	} {
		method := "GET"
		if tt.body != "" {
			method = "POST"
		}
		a := s.must(t, nil, method, "/v1/hunts"+tt.path, red, tt.body, "Accept-Language", tt.header)
		if !strings.Contains(a.body, tt.want) {
			t.Errorf("%s in %.30s: no %s in %s", tt.path, tt.header, tt.want, a.body)
		}
		if vary := a.header.Get("Vary"); method == "GET" && !strings.Contains(vary, "Accept-Language") {
			t.Errorf("%s varies by %s", tt.path, vary)
		}
	}
	s.wantVisible(t, "red", red, "DESCRIPTION PROMPT HINT")
	archive := s.must(t, nil, "GET", "/v1/hunts/g/export", apitest.Organizer, "")
	if !strings.Contains(archive.body, mediaID("HINT")) {
		t.Error("the archive lacks the file of a translation")
	}

	tag := s.must(t, nil, "GET", "/v1/hunts/g?lang=es", red, "").header.Get("ETag")
	for language, want := range map[string]int{"es": http.StatusNotModified, "de": http.StatusOK} {
		if a := s.do(t, "GET", "/v1/hunts/g?lang="+language, red, "", "If-None-Match", tag); a.status != want {
			t.Errorf("%s with the ETag of es: %d", language, a.status)
		}
	}
	s.must(t, nil, "PUT", "/v1/hunts/g", apitest.Organizer, yardHunt, "If-Match", tag)
}

// acceptLanguage is a transport that adds the header.
type acceptLanguage struct {
	http.RoundTripper
	language string
}

func (l acceptLanguage) RoundTrip(r *http.Request) (*http.Response, error) {
	r.Header.Set("Accept-Language", l.language)
	return l.RoundTripper.RoundTrip(r)
}

func TestLanguageOfEachPhone(t *testing.T) {
	withStreams(t, 1, func(t *testing.T, s *pipeServer, _, _ string) {
		red := s.withYard(t)
		connect := func(f *phone, language string) *phone {
			f.client.HTTP = &http.Client{Transport: acceptLanguage{s.client.Transport, language}}
			return f.connect()
		}
		expect := func(f *phone, want string) {
			t.Helper()
			if got := f.state.Hunt.Title + " " + f.state.Clues[0].Title; got != want {
				t.Errorf("got %s, want %s", got, want)
			}
		}
		jan := connect(s.phone("g", "red", red), "de")
		ana := connect(s.phone("g", "red", red), "es")
		edited := strings.Replace(yardHunt, "de: Baum, es: Árbol", "de: Stamm, es: Tronco", 1)
		s.must(t, nil, "PUT", "/v1/hunts/g", apitest.Organizer, edited, "If-Match", "*")
		ana.send(guessMessage("k", `{"clue":"oak","answer":"Buche"}`))
		settle()
		var reply string
		for _, m := range ana.take() {
			if m.Result != nil {
				reply = m.Result.Submission.Reply
			}
		}
		if reply != "Casi" {
			t.Errorf("the reply is %q", reply)
		}
		expect(jan, "Hof Stamm")
		expect(ana, "Patio Tronco")
		expect(connect(jan, "es"), "Patio Tronco")
		ana.connect().expect("state;")
	})
}

func TestBrandOfPrivateHunt(t *testing.T) {
	s := newServer(t, withPages)
	guessed := "/v1/hunts/g/brand/" + mediaID(photo(3))
	missing := s.do(t, "GET", guessed, "", "")
	page := s.do(t, "GET", "/h/g", "", "")
	red := s.withYard(t)
	if a := s.do(t, "GET", guessed, "", ""); a.status != missing.status || !strings.Contains(a.body, "is no hunt") {
		t.Errorf("the logo's hash reveals the hunt: %d %s", a.status, a.body)
	}
	if a := s.do(t, "GET", "/h/g", "", ""); a.body != page.body {
		t.Errorf("the page reveals the hunt: %s", a.body)
	}

	var team rest.Team
	s.must(t, &team, "GET", "/v1/hunts/g/teams/red", apitest.Organizer, "")
	var joined rest.Joined
	s.must(t, &joined, "POST", "/v1/hunts/g/join?lang=es", "", `{"dry_run":true,"code":"`+team.JoinCode+`"}`)
	if joined.Title != "Patio" || joined.Brand.Color != "#0055bb" {
		t.Errorf("a card shows %+v", joined)
	}
	if a := s.must(t, nil, "GET", joined.Brand.LogoURL, "", ""); a.body != photo(3) {
		t.Errorf("the logo is %q", a.body)
	}
	for _, path := range []string{"/h/g", "/h/g/manifest.webmanifest"} {
		a := s.must(t, nil, "GET", path, "", "", "Cookie", "cairn_team_g="+red)
		if !strings.Contains(a.body, joined.Brand.LogoURL+"?icon=192") || !strings.Contains(a.body, "#0055bb") {
			t.Errorf("%s lacks the brand: %s", path, a.body)
		}
	}
	icon, err := png.Decode(strings.NewReader(s.must(t, nil, "GET", joined.Brand.LogoURL+"?icon=192", "", "").body))
	if err != nil {
		t.Fatal(err)
	}
	center, _, _, _ := icon.At(96, 96).RGBA()
	corner, _, _, _ := icon.At(191, 191).RGBA()
	if center != 0 || corner != 0xffff {
		t.Errorf("the icon is %x on %x, want black on white", center, corner)
	}
}

func TestEditMarksOutdatedTranslations(t *testing.T) {
	tree := func(prompt, answer string) string {
		return `"languages":["de","en"],"clues":[{"id":"a","prompt":{"de":"` + prompt + `","en":"Which tree?"},
			"answers":[{"de":"` + answer + `","en":"oak"}]}]`
	}
	h := newTestHunt(t, tree("Am Tor?", "Eiche"))

	var edited rest.Hunt
	h.must(t, &edited, "PUT", "/v1/hunts/h", apitest.Organizer, testDocument(tree("Am Teich?", "Weide")),
		"If-Match", "*")
	var validated rest.Validation
	h.must(t, &validated, "POST", "/v1/hunts:validate", apitest.Organizer, string(edited.Document))
	if len(edited.Warnings) != 2 || len(validated.Warnings) != 2 || len(validated.Translations) != 2 {
		t.Errorf("the edit has the warnings %v, and its validation is %+v", edited.Warnings, validated)
	}

	file := h.get(nil, "/texts", apitest.Organizer).body
	if strings.Count(file, ",outdated: en") != 2 {
		t.Fatalf("the file should mark both rows:\n%s", file)
	}
	file = strings.NewReplacer("oak", "willow", "tree?,outdated: en", "tree?,").Replace(file)
	h.must(t, nil, "POST", "/v1/hunts/h/texts", apitest.Organizer, file)
	if file = h.get(nil, "/texts", apitest.Organizer).body; strings.Contains(file, "status") {
		t.Errorf("after one correction and one confirmation the file is:\n%s", file)
	}
}
