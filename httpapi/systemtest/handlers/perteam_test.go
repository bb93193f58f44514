package handlers

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"

	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
)

const perTeamAnswers = `"answers":[{"kind":"per_team","template":"flag{%s}"}]`

// perTeamClues returns the clue "a" with further fields.
func perTeamClues(fields string) string {
	return `"attempts":{"cooldown":"none"},"clues":[{"id":"a",` + fields + perTeamAnswers + `}]`
}

// teamFlag computes an answer as a challenge server would.
func teamFlag(secret, team string) string {
	mac := hmac.New(sha256.New, []byte(secret))
	mac.Write([]byte(team))
	return "flag{" + hex.EncodeToString(mac.Sum(nil))[:16] + "}"
}

func TestPerTeamSecret(t *testing.T) {
	h := newTestHunt(t, perTeamClues(""), "red")
	secrets := func(hunt string) (list []string) {
		body := h.must(t, nil, "GET", "/v1/hunts/"+hunt, apitest.Organizer, "").body
		for _, m := range regexp.MustCompile(`"secret":"([0-9a-f]{32})"`).FindAllStringSubmatch(body, -1) {
			list = append(list, m[1])
		}
		return list
	}
	first := secrets("h")
	if len(first) != 1 {
		t.Fatalf("generated %q", first)
	}
	if s := h.guess("red", "a", teamFlag(first[0], "red")); s.Verdict != "correct" {
		t.Errorf("got %s", s.Verdict)
	}
	for _, path := range []string{"", "/teams/red/clues", "/teams/red/changes"} {
		if body := h.get(nil, path, h.tokens["red"]).body; strings.Contains(body, first[0]) {
			t.Errorf("%s shows the secret", path)
		}
	}
	const both = `"clues":[{"id":"renamed",%s%s},{"id":"a",%[2]s}]`
	h.edit(`"clues":[{"id":"renamed","secret":"` + first[0] + `",` + perTeamAnswers + `}]`)
	h.edit(fmt.Sprintf(both, "", perTeamAnswers))
	edited := secrets("h")
	if len(edited) != 2 || edited[0] != first[0] || edited[1] == first[0] {
		t.Errorf("%q became %q", first, edited)
	}
	h.post(nil, "/runs", apitest.Organizer, `{}`)
	if got := secrets("h-2"); !slices.Equal(got, edited) {
		t.Errorf("the next run has %q, want %q", got, edited)
	}
}

func TestPerTeamSharing(t *testing.T) {
	h := newTestHunt(t, perTeamClues(`"secret":"the-first-long-secret",`), "red", "blue", "idle")
	want := func(query string, total int, want ...string) {
		t.Helper()
		var report rest.SharedAnswers
		h.get(&report, "/shared_answers?consistency=strong&"+query, apitest.Organizer)
		var got []string
		for _, s := range report.SharedAnswers {
			got = append(got, fmt.Sprintf("%s (%s) from %s (%s)", s.Team, s.TeamName, s.Source, s.SourceName))
		}
		if !slices.Equal(got, want) || report.Total != total {
			t.Errorf("got %q of %d, want %q of %d", got, report.Total, want, total)
		}
	}
	want("", 0)
	for _, g := range [][3]string{
		{"blue", teamFlag("the-first-long-secret", "red"), "incorrect"},
		{"blue", teamFlag("the-first-long-secret", "red"), "duplicate"},
		{"blue", teamFlag("the-second-long-secret", "blue"), "incorrect"},
		{"red", strings.ToUpper(teamFlag("the-first-long-secret", "red")), "incorrect"},
		{"red", teamFlag("the-first-long-secret", "idle")[5:21], "incorrect"},
		{"red", " " + teamFlag("the-first-long-secret", "red"), "correct"},
	} {
		if s := h.guess(g[0], "a", g[1]); s.Verdict != g[2] {
			t.Errorf("%q: got %s", g, s.Verdict)
		}
	}
	want("clue=a", 2, "red (Team red) from idle (Team idle)", "blue (Team blue) from red (Team red)")
	want("page_size=1", 2, "red (Team red) from idle (Team idle)")

	h.post(nil, "/submissions:batch", apitest.Organizer,
		batchLine("k", "idle", "a", teamFlag("the-first-long-secret", "idle")))
	h.wantRejudge(`{"revoke":true}`)
	h.edit(perTeamClues(`"secret":"the-second-long-secret",`))
	h.wantRejudge(`{"revoke":true}`,
		"blue a unsolved solved "+teamFlag("the-second-long-secret", "blue")+" 0",
		"idle a solved unsolved  0", "red a solved unsolved  0")
}

func TestPerTeamTexts(t *testing.T) {
	h := newTestHunt(t, `"languages":["en","de"],"solutions":"on_solve",`+perTeamClues(`"secret":"the-first-long-secret",
		"prompt":{"en":"{{answer}}","de":"Hier: {{answer}}"},"after":"{{answer}}","solution":"{{answer}}",
		"hints":[{"id":"x","text":"{{answer}}"}],`), "red", "blue")
	for team, token := range h.tokens {
		flag := teamFlag("the-first-long-secret", team)
		var hint struct{ Text string }
		h.post(&hint, "/teams/"+team+"/hints", token, `{"clue":"a","hint":"x"}`)
		h.guess(team, "a", hint.Text)
		for _, path := range []string{"/clues", "/changes"} {
			body := h.must(t, nil, "GET", "/v1/hunts/h/teams/"+team+path, token, "", "Accept-Language", "de").body
			if !strings.Contains(body, "Hier: "+flag) || strings.Count(body, flag) < 4 || strings.Contains(body, "{{") {
				t.Errorf("%s of %s: %s", path, team, body)
			}
		}
	}
}

func TestPerTeamFiles(t *testing.T) {
	h := newTestHunt(t, `"clues":[{"id":"gate","answers":["x"]}]`, "red", "blue")
	const text, binary = "<< {{answer}}", "\x00{{answer}}"
	var file, program rest.Media
	h.must(t, &file, "POST", "/v1/hunts/h/media", apitest.Organizer, text, "Content-Type", "application/octet-stream")
	h.must(t, &program, "POST", "/v1/hunts/h/media", apitest.Organizer, binary,
		"Content-Type", "application/octet-stream")
	files := fmt.Sprintf(`"files":[{"name":"f","media":%q},{"name":"p","media":%q}],`, file.ID, program.ID)
	h.edit(`"clues":[{"id":"gate",` + files + `"answers":["x"]},
		{"id":"a","secret":"the-first-long-secret","unlock":"gate",` + files + perTeamAnswers + `},
		{"id":"b","secret":"the-second-long-secret","unlock":"a",` + files + perTeamAnswers + `}]`)
	want := func(token, query string, status int, body string, headers ...string) (etag string) {
		t.Helper()
		r := h.do(t, "GET", "/v1/hunts/h/media/"+file.ID+query, token, "", headers...)
		if r.status != status || r.body != body || !strings.Contains(r.header.Get("Cache-Control"), "no-store") {
			t.Errorf("got %d %q %v, want %d %q", r.status, r.body, r.header, status, body)
		}
		return r.header.Get("ETag")
	}
	red := h.tokens["red"]
	var visible rest.Clues
	h.get(&visible, "/teams/red/clues", red)
	if len(visible.Clues) != 1 {
		t.Fatalf("%d clues are unlocked", len(visible.Clues))
	}
	want(apitest.Organizer, "", http.StatusOK, text)
	want(red, "?clue=a", http.StatusOK, text) // the clue is locked
	h.guess("red", "gate", "x")
	h.guess("blue", "gate", "x")
	own := "<< " + teamFlag("the-first-long-secret", "red")
	etag := want(red, "?clue=b", http.StatusOK, own)
	want(red, "", http.StatusNotModified, "", "If-None-Match", etag)
	want(red, "", http.StatusPartialContent, own[20:], "Range", "bytes=20-", "If-Range", etag)
	want(h.tokens["blue"], "", http.StatusOK, "<< "+teamFlag("the-first-long-secret", "blue"), "If-None-Match", etag)
	h.guess("red", "a", teamFlag("the-first-long-secret", "red"))
	want(red, "", http.StatusOK, "<< "+teamFlag("the-second-long-secret", "red"))
	want(red, "?clue=a", http.StatusOK, own)
	if r := h.get(nil, "/media/"+program.ID, red); r.body != binary {
		t.Errorf("a binary file became %q", r.body)
	}
}

func TestPerTeamDrafts(t *testing.T) {
	s := newServer(t)
	draft := `{"document":` + testDocument(perTeamClues(`"prompt":"{{answer}}",`))
	var preview rest.Clue
	s.must(t, &preview, "POST", "/v1/hunts:preview", apitest.Organizer, draft+`,"clue":"a"}`)
	for team, want := range map[string]string{"": "correct", "red": "incorrect"} {
		var trial rest.Trial
		s.must(t, &trial, "POST", "/v1/hunts:try", apitest.Organizer,
			fmt.Sprintf(`%s,"clue":"a","team":%q,"answer":%q}`, draft, team, preview.Prompt))
		if trial.Verdict != want || (trial.TeamAnswer == preview.Prompt) != (team == "") {
			t.Errorf("team %q sent %s: %+v", team, preview.Prompt, trial)
		}
	}
	plain := strings.Replace(draft, perTeamAnswers, `"answers":["x"]`, 1)
	// The lists of checks differ, because only a fixed answer is searched for in the task.
	rehearse := func(draft string) string {
		body := s.must(t, nil, "POST", "/v1/hunts:rehearse", apitest.Organizer, draft+"}").body
		outcome, _, _ := strings.Cut(body, `"checked"`)
		return outcome
	}
	if got, want := rehearse(draft), rehearse(plain); got != want {
		t.Errorf("the rehearsal is %s, want %s", got, want)
	}

	const answer = `{"kind":"per_team","template":"%s"}`
	const secret = `"secret":"0123456789abcdef",`
	for want, fields := range map[string]string{
		"exactly once":        `"clues":[{"id":"a","answers":[{"kind":"per_team","template":"flag{}"}]}]`,
		"only one answer":     `"clues":[{"id":"a","answers":[` + answer + `,` + answer + `]}]`,
		"nudge cannot":        `"clues":[{"id":"a","answers":["x"],"nudges":[` + answer + `]}]`,
		"needs a connection":  `"offline":"all",` + perTeamClues(""),
		"is short":            perTeamClues(`"secret":"one",`),
		"is also that of":     perTeamClues(secret + perTeamAnswers + `},{"id":"b",` + secret),
		"see the placeholder": `"clues":[{"id":"a","prompt":"{{answer}}","answers":["x"]}]`,
	} {
		r := newServer(t).do(t, "POST", "/v1/hunts", apitest.Organizer, testDocument(fields))
		if !strings.Contains(r.body, want) {
			t.Errorf("got %s, want %q", r.body, want)
		}
	}
}
