package httpapi_test

import (
	"strings"
	"testing"
	"testing/synctest"

	"cairn/fsm/partition"
	"cairn/httpapi"
	"cairn/httpapi/internal/apitest"
)

// TestBatchRounds checks that the lines of a buffered batch are proposed in as few calls as the order
// of each team and the time for matching allow, and that they share one act.
func TestBatchRounds(t *testing.T) {
	for timeout, want := range map[string]string{
		"10s": "ac be d",
		"3ns": "a c b e d", // no time for a second match; virtual time does not pass
	} {
		synctest.Test(t, func(t *testing.T) {
			s := newServer(t)
			s.withMaze(t)
			var rounds []string
			s.cluster.OnProposeAll = func(cmds []*partition.Command) {
				var keys string
				for _, cmd := range cmds {
					keys += cmd.Key
					if cmd.Act == nil || cmd.Act != cmds[0].Act {
						t.Errorf("line %s has the act %v", cmd.Key, cmd.Act)
					}
				}
				rounds = append(rounds, keys)
			}
			body := batchLine("a", "red", "gate", "1") + batchLine("b", "red", "gate", "2") + "invalid\n" +
				batchLine("c", "blue", "gate", "1") + batchLine("d", "red", "gate", "3") +
				batchLine("e", "blue", "gate", "2")
			results := s.must(t, nil, "POST", "/v1/hunts/maze/submissions:batch", apitest.Organizer, body,
				"Cairn-Timeout", timeout).body
			if got := strings.Join(rounds, " "); got != want || strings.Count(results, `"verdict"`) != 5 {
				t.Errorf("with a timeout of %s, the rounds are %q and the results %s", timeout, got, results)
			}
		})
	}
}

// TestBatchOfInvalidLines checks that a stream ends however many of its windows have nothing to run.
func TestBatchOfInvalidLines(t *testing.T) {
	const window = 4
	synctest.Test(t, func(t *testing.T) {
		s := newServer(t, func(c *httpapi.Config) { c.Window = window })
		s.withMaze(t)
		for lines := range 3*window + 2 {
			got := s.must(t, nil, "POST", "/v1/hunts/maze/submissions:batch", apitest.Organizer,
				strings.Repeat("invalid\n", lines))
			if n := strings.Count(got.body, "\n"); n != lines {
				t.Errorf("%d results for %d lines", n, lines)
			}
		}
	})
}
