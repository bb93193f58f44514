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
	for _, step := range []struct {
		args string
		code int
		want string // a regular expression for stdout and stderr
	}{
		{"hunt create -f " + written(t, "cave.json", hintedHunt), 0, ``},
		{"team add cave red", 0, ``},
		{"hunt budget cave 2GiB", 0, `2,048 MiB`},
		{"hunt budget cave", 0, `2,048 MiB`},
		{"hunt budget cave 2", 2, ``},
		{"clues cave", command.ExitUsage, `--team`},
		{"clues cave --team red", 0, `pool +The pool +10 +0 +- +0/2 +unsolved`},
		{"clues cave none --team red", command.ExitNotFound, `no unlocked clue`},
		{"hint cave pool later --team red", command.ExitRejected, `2026-01-02T04:04:05`},
		{"hint cave pool now --team red", 0, `It is wet.\ncost 3 points and 2m0s, score -3\n`},
		{"hint cave pool now --team red -o json", 0, `"cost": 0`},
		{"clues cave pool --team red", 0, `(?s)What fills it\?.*later +5 +- +2026-01-02 04:04:05Z +no\n\nnow: It is wet.\n$`},
		{"clues cave --team red -o json", 0, `"text": "It is wet."`},
		{"submit cave pool ice --team red", 0, `next attempt at 2026-01-02 03:04:35Z`},
		{"submit cave pool water --team red", command.ExitRejected, `2026-01-02T03:04:35`},
		{"clues cave --team red", 0, `1/2 +cooldown until 2026-01-02 03:04:35Z`},
		{"team adjust cave red cooldown_reset", command.ExitUsage, `--reason`},
		{"team adjust cave red time 5 --reason x", command.ExitUsage, `duration`},
		{"team adjust cave red cooldown_reset --reason typo", 0, `1 +cooldown_reset +- +- +0 +-3 +applied`},
		{"submit cave pool water --team red", 0, `score 7`},
		{"team adjust cave red points -10 --reason phone", 0, `2 +points +- +-10 +-10 +-3 +applied`},
		{"team adjust cave red time 5m --reason early -o json", 0, `"value": "5m0s"`},
		{"team undo cave red 2 --reason mistake", 0, `2 +points +- +-10 +10 +7 +undone`},
		{"team undo cave red 9", command.ExitNotFound, ``},
		{"team show cave red", 0, `penalty 7m0s`},
		{"team timeline cave red", 0, `(?s)hint +pool +now +-3 +2m0s +-3\n.*adjustment 3 +- +time 5m0s: early +0 +5m0s.*undo 2 +- +points -10: mistake +10 +- +7\n$`},
		{"team timeline cave red -o json", 0, `"type": "undo"`},
	} {
		code, out, errs := runCairn(t, node.URL, strings.Fields(step.args)...)
		if code != step.code || !regexp.MustCompile(step.want).MatchString(out+errs) {
			t.Errorf("cairn %s: exit %d, want %d and %s:\n%s%s", step.args, code, step.code, step.want, out, errs)
		}
	}
}
