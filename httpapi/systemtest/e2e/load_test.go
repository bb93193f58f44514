//go:build full

package e2e

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"cairn/fsm"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

const (
	// wrkConns is the number of wrk's connections. When wrk stops, the node may count one request
	// per connection that wrk does not.
	wrkConns = 32
	// wrkWithin bounds a run of wrk.
	wrkWithin = time.Minute
)

// wrkDuration is the duration of the load for each kind of request.
var wrkDuration = form("1s", "2s")

// TestWrk uses an independent load generator. Every response must be successful, and the node must
// count as many requests as wrk.
func TestWrk(t *testing.T) {
	if _, err := exec.LookPath("wrk"); err != nil {
		t.Skip("SKIPPED: wrk is not installed; run make deps")
	}
	c := start(t, form(1, 3), "--team-rate", "0", "--staff-rate", "0", "--address-rate", "0")
	hunt := quiz("wrk", 1)
	teams, tokens := c.open(hunt, 64)
	for _, id := range teams[:40] { // populate the leaderboard
		_, err := client.Call(t.Context(), c.any(tokens[id]), rest.SubmitGuess,
			rest.TeamPath{Hunt: hunt.id(), Team: id}, rest.NewSubmission{Clue: "c1", Answer: right})
		if err != nil {
			t.Fatal(err)
		}
	}
	for _, tt := range []struct {
		name, method, route, wanted string
		requests                    func() []string // for each team, in Lua
	}{
		{"board", "GET", "/v1/hunts/{hunt}/leaderboard", `"rank":1,`, func() []string {
			return []string{`wrk.format("GET", "/v1/hunts/wrk/leaderboard")`}
		}},
		{"clues", "GET", "/v1/hunts/{hunt}/teams/{team}/clues", `"id":"c1"`, func() []string {
			return each(teams, tokens, `wrk.format("GET", "/v1/hunts/wrk/teams/%s/clues", {["Authorization"] = "Bearer %s"})`)
		}},
		{"submissions", "POST", "/v1/hunts/{hunt}/teams/{team}/submissions", `"verdict":"`, func() []string {
			return each(teams, tokens, `wrk.format("POST", "/v1/hunts/wrk/teams/%s/submissions", {["Authorization"] = "Bearer %s"}, body)`)
		}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			of := fmt.Sprintf(`method="%s",route="%s"`, tt.method, tt.route)
			good, all := c.served(0, `code="200",`+of), c.served(0, of)
			result := wrk(t, c.URLs()[0], tt.wanted, tt.requests())
			if result.Requests == 0 || result.Good != result.Requests ||
				result.Status+result.Connect+result.Read+result.Write+result.Timeout > 0 {
				t.Fatalf("wrk received unexpected responses: %s", result.out)
			}
			// The node counts a request after it has responded.
			eventually(t, electWithin, "the node has counted what wrk did", func() error {
				if got := c.served(0, `code="200",`+of) - good; got < result.Requests {
					return fmt.Errorf("the node counted %d successful responses, wrk %d", got, result.Requests)
				}
				return nil
			})
			if got := c.served(0, of) - all; got > result.Requests+wrkConns {
				t.Errorf("the node counted %d requests, wrk made %d and had %d at most under way",
					got, result.Requests, wrkConns)
			}
			if tt.method == "POST" {
				c.counted(hunt.id(), result.Requests+40)
			}
			t.Logf("%d requests in %s", result.Requests, wrkDuration)
		})
	}
}

// each formats one line per team from its ID and token.
func each(teams []fsm.TeamID, tokens map[fsm.TeamID]string, format string) []string {
	lines := make([]string, len(teams))
	for i, id := range teams {
		lines[i] = fmt.Sprintf(format, id, tokens[id])
	}
	return lines
}

// wrkResult is wrk's summary. Good counts the responses with the expected content, and the fields
// after it count errors.
type wrkResult struct {
	Requests, Good, Status, Connect, Read, Write, Timeout int
	out                                                   string // the full output
}

// wrk sends the requests, which are Lua expressions, to a node in turn. Each body is a new wrong
// answer.
func wrk(t *testing.T, url, wanted string, requests []string) wrkResult {
	t.Helper()
	script := filepath.Join(t.TempDir(), "load.lua")
	err := os.WriteFile(script, []byte(`local threads = {}
function setup(thread) table.insert(threads, thread) end
good, made, bad = 0, 0, "none"
local make = {`+"\nfunction(body) return "+strings.Join(requests, " end,\nfunction(body) return ")+` end,
}
function request()
  made = made + 1
  return make[made % #make + 1]('{"clue":"c1","answer":"guess ' .. made .. '"}')
end
function response(status, headers, body)
  if status == 200 and string.find(body, '`+wanted+`', 1, true) then
    good = good + 1
  elseif bad == "none" then
    bad = status .. " " .. body
  end
end
function done(summary)
  local e, n = summary.errors, 0
  for _, thread in ipairs(threads) do
    n = n + thread:get("good")
    print("the first bad answer: " .. thread:get("bad"))
  end
  print(string.format('summary {"Requests":%d,"Good":%d,"Status":%d,"Connect":%d,"Read":%d,"Write":%d,"Timeout":%d}',
    summary.requests, n, e.status, e.connect, e.read, e.write, e.timeout))
end
`), 0o600)
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), wrkWithin)
	defer cancel()
	out, err := exec.CommandContext(ctx, "wrk", "-t1", "-c"+strconv.Itoa(wrkConns), "-d"+wrkDuration,
		"--timeout", "20s", "-s", script, url).CombinedOutput()
	if err != nil {
		t.Fatalf("wrk: %v\n%s", err, out)
	}
	_, text, _ := strings.Cut(string(out), "summary ")
	result := wrkResult{out: string(out)}
	if err := json.Unmarshal([]byte(text), &result); err != nil {
		t.Fatalf("wrk printed no summary: %v\n%s", err, out)
	}
	return result
}

// served returns a node's count of the requests whose labels contain the given text.
func (c *cluster) served(i int, labels string) int {
	c.t.Helper()
	_, _, body := c.get(i, "/metrics")
	n := 0
	for line := range strings.Lines(string(body)) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), " ")
		if strings.HasPrefix(name, "cairn_http_request_duration_seconds_count{") && strings.Contains(name, labels) {
			v, err := strconv.Atoi(value)
			if err != nil {
				c.t.Fatal(err)
			}
			n += v
		}
	}
	return n
}

// counted checks that the hunt has the given number of submissions, plus at most those in flight
// when wrk stopped.
func (c *cluster) counted(hunt fsm.HuntID, want int) {
	c.t.Helper()
	stats, err := client.Call(c.t.Context(), c.admin(), rest.GetStats,
		rest.HuntRead{Hunt: hunt, Consistency: rest.Strong}, nil)
	if err != nil {
		c.t.Fatal(err)
	}
	all := 0
	for _, n := range stats.Submissions {
		all += n
	}
	if all < want || all > want+wrkConns {
		c.t.Errorf("the hunt has %d submissions, wrk had %d answers", all, want)
	}
}
