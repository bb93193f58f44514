package cli

import (
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"

	"cairn/httpapi"
	"cairn/httpapi/cli/internal/command"
	"cairn/httpapi/internal/apitest"
)

const trailHunt = `id: trail
privacy: {retain: 90d}
clues:
  - {id: pier, location: {}, answers: [{kind: geo, lat: -16.8, lon: 179.9995}, {kind: code}]}
  - {id: oak, location: {lat: -16.801, lon: 179.999, show: area, required_within_m: 30}, answers: [{kind: code, value: ACORN}]}
  - {id: flag, require: all, answers: [red, white], tags: [easy]}
  - {id: quiz, choices: [{id: a, text: Ash}, {id: b, text: Birch}], answers: [{kind: choice, value: b}], attempts: {limit: 1}}
`

// TestSubmitKinds runs the commands, through the client and the API, against the game service.
func TestSubmitKinds(t *testing.T) {
	node := httptest.NewServer(httpapi.New(httpapi.Config{Cluster: apitest.New()}))
	defer node.Close()
	file := written(t, "trail.yaml", trailHunt)
	lines := written(t, "lines.ndjson", `{"key":"1","team":"blue","clue":"pier","position":{"lat":-16.8,"lon":179.9995,"accuracy_m":5}}
{"key":"2","team":"blue","answer":"acorn","position":{"lat":-16.801,"lon":179.999,"accuracy_m":5}}
`)

	const redClues = "api listClues -f hunt=trail -f team=red"
	for _, step := range []struct {
		args string
		code int
		want string // a regular expression for stdout and stderr
	}{
		{"hunt create -f " + file, 0, ``},
		{"hunt update -f " + file, 0, `^Hunt trail is now version \d, open.\n$`}, // no difference, despite the generated values
		{"team add trail red", 0, ``},
		{"submit trail pier --team red", command.ExitUsage, `3 arg`},
		{"submit trail pier --position north --team red", command.ExitUsage, `--position: write the latitude`},
		{"submit trail pier --position -16.8,-179.9995 --team red", command.ExitRejected, `you are 107 m from`},
		{"submit trail pier --position -16.8,179.9995 --accuracy 80 --team red", command.ExitRejected, `accurate to 80 m`},
		{"submit trail pier --position -16.8,179.9995 --team red", 0, `^correct`},
		{"submit trail --code maple --team red", 0, `^not the code of an unlocked clue: incorrect\n`},
		{"submit trail --code acorn --team red", command.ExitRejected, `send your position`},
		{"submit trail --code acorn --position -16.801,179.999 --team red", 0, `^oak: correct`},
		{"submit trail flag white --team red", 0, `^partial: 1 of 2 parts\n`},
		{redClues, 0, `"parts":{"found":1,"needed":2}`},
		{redClues, 0, `"tags":\["easy"\].*"accepted":\[{"answer":"white"}\]`},
		{redClues, 0, `"choices":\[{"id":"a","text":"Ash"},{"id":"b","text":"Birch"}\]`},
		{redClues, 0, `"radius_m":150`},
		{redClues, 0, `"required_within_m":30`},
		{"hunt submissions trail --team red", 0, `pier +correct +at -16.8, 179.9995`},
		{"team add trail blue", 0, ``},
		{"replay trail " + lines, 0, ``},
		{"api getTeam -f hunt=trail -f team=blue", 0, `"pier","state":"solved".*"oak","state":"solved"`},
	} {
		code, out, errs := runCairn(t, node.URL, strings.Fields(step.args)...)
		if code != step.code || !regexp.MustCompile(step.want).MatchString(out+errs) {
			t.Errorf("cairn %s: exit %d, want %d and %s:\n%s%s", step.args, code, step.code, step.want, out, errs)
		}
	}
}
