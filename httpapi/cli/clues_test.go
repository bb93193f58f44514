package cli

import (
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"

	"cairn/fsm"
	"cairn/httpapi"
	"cairn/httpapi/cli/internal/command"
	"cairn/httpapi/internal/apitest"
)

const hintedHunt = `{"id":"cave","clues":[
	{"id":"pool","title":"The pool","prompt":"What fills it?","points":10,"answers":["water"],
	 "attempts":{"cooldown":{"after":1,"base":"30s","factor":2,"max":"5m"}},
	 "hints":[{"id":"now","text":"It is wet.","cost":3,"penalty":"2m"},{"id":"later","text":"H2O.","cost":5,"after":"1h"}]}]}`

// TestHintsAndAdjustments runs the commands, through the client and the API, against the game service.
func TestHintsAndAdjustments(t *testing.T) {
	c := apitest.New()
	c.Clock = func() fsm.Time { return apitest.Start }
	node := httptest.NewServer(httpapi.New(httpapi.Config{Cluster: c}))
	defer node.Close()

	const red = " -f hunt=cave -f team=red"
	for _, step := range []struct {
		args string
		code int
		want string // a regular expression for stdout and stderr
	}{
		{"hunt create -f " + written(t, "cave.json", hintedHunt), 0, ``},
		{"team add cave red", 0, ``},
		{"hunt budget cave 2GiB", 0, `2\.0 GiB`},
		{"hunt budget cave", 0, `2\.0 GiB`},
		{"hunt budget cave 2", 2, ``},
		{"submit cave pool ice", command.ExitUsage, `--team`},
		{"api listClues" + red, 0, `"title":"The pool".*What fills it\?`},
		{"api takeHint -f clue=pool -f hint=later" + red, command.ExitRejected, `2026-01-02T04:04:05`},
		{"api takeHint -f clue=pool -f hint=now" + red, 0, `It is wet.*"cost":3,"penalty":"2m0s".*"score":-3`},
		{"api takeHint -f clue=pool -f hint=now" + red, 0, `"cost":0`},
		{"api listClues" + red, 0, `"text":"It is wet.".*"id":"later".*2026-01-02T04:04:05`},
		{"submit cave pool ice --team red", 0, `next attempt at 2026-01-02 03:04:35Z`},
		{"submit cave pool water --team red", command.ExitRejected, `2026-01-02T03:04:35`},
		{"api listClues" + red, 0, `"2026-01-02T03:04:35`},
		{"team adjust cave red cooldown_reset", command.ExitUsage, `--reason`},
		{"team adjust cave red time 5 --reason x", command.ExitUsage, `duration`},
		{"team adjust cave red cooldown_reset --reason typo", 0, `1 +cooldown_reset +- +- +0 +-3 +applied`},
		{"submit cave pool water --team red", 0, `score 7`},
		{"team adjust cave red points -10 --reason phone", 0, `2 +points +- +-10 +-10 +-3 +applied`},
		{"team adjust cave red time 5m --reason early -o json", 0, `"value": "5m0s"`},
		{"team undo cave red 2 --reason mistake", 0, `2 +points +- +-10 +10 +7 +undone`},
		{"team undo cave red 9", command.ExitNotFound, ``},
		{"api getTeam" + red, 0, `"penalty":"7m0s"`},
		{"api getTimeline" + red, 0, `"type":"hint".*"2m0s".*"early".*"type":"undo".*"mistake"`},
	} {
		code, out, errs := runCairn(t, node.URL, strings.Fields(step.args)...)
		if code != step.code || !regexp.MustCompile(step.want).MatchString(out+errs) {
			t.Errorf("cairn %s: exit %d, want %d and %s:\n%s%s", step.args, code, step.code, step.want, out, errs)
		}
	}
}
