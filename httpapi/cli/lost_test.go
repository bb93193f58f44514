package cli

import (
	"context"
	"encoding/csv"
	"fmt"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/httpapi"
	"cairn/httpapi/cli/internal/command"
	"cairn/httpapi/internal/apitest"
)

// TestReplayStop checks that a replay continues on another node after one shuts down.
func TestReplayStop(t *testing.T) {
	c := apitest.New()
	stopping, stop := context.WithCancel(t.Context())
	defer stop()
	var judged atomic.Int64
	c.Before = func(ctx context.Context, _ *game.Submit) error {
		if judged.Add(1) == 20 {
			stop() // SIGTERM: http.Server.Shutdown ends Config.Stopping
		}
		select { // so that there are lines left when it stops
		case <-time.After(time.Millisecond):
		case <-ctx.Done():
		}
		return nil
	}
	one := httptest.NewServer(httpapi.New(httpapi.Config{Cluster: c, Stopping: stopping}))
	defer one.Close()
	two := httptest.NewServer(httpapi.New(httpapi.Config{Cluster: c}))
	defer two.Close()
	if code, _, errs := runCairn(t, two.URL, "hunt", "create", "-f", written(t, "maze.json", twoClues)); code != 0 {
		t.Fatal(errs)
	}
	if code, _, errs := runCairn(t, two.URL, "team", "add", "maze", "red"); code != 0 {
		t.Fatal(errs)
	}
	var lines strings.Builder
	for i := range 100 {
		fmt.Fprintf(&lines, `{"key":"k%d","team":"red","clue":"gate","answer":"x%d"}`+"\n", i, i)
	}
	code, out, errs := runCairn(t, one.URL+","+two.URL, "replay", "maze", written(t, "s.ndjson", lines.String()),
		"--workers", "1")
	if code != 0 {
		t.Errorf("exit %d\n%s%s", code, out, errs)
	}
}

// TestImportElection checks that an import retries a team whose partition briefly has no leader.
func TestImportElection(t *testing.T) {
	c := apitest.New()
	node := httptest.NewServer(httpapi.New(httpapi.Config{Cluster: c}))
	defer node.Close()
	if code, _, errs := runCairn(t, node.URL, "hunt", "create", "-f", written(t, "maze.json", twoClues)); code != 0 {
		t.Fatal(errs)
	}
	var n atomic.Int64
	c.Fault = func(method string) error {
		if method == "CreateTeam" && n.Add(1) == 2 {
			return fsm.Errorf(fsm.Unavailable, "no leader with a quorum could be reached in time; nothing was done")
		}
		return nil
	}
	code, out, errs := runCairn(t, node.URL,
		"team", "import", "maze", written(t, "t.tsv", "team\tname\na\tA\nb\tB\nc\tC\n"))
	if code != 0 {
		t.Errorf("exit %d\n%s%s", code, out, errs)
	}
}

// TestTeamAddUnknown checks that after an unknown outcome, the printed key retrieves the team's
// token.
func TestTeamAddUnknown(t *testing.T) {
	c := apitest.New()
	h := httpapi.New(httpapi.Config{Cluster: c})
	var cut atomic.Bool
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if cut.Load() && r.Method == "POST" {
			h.ServeHTTP(httptest.NewRecorder(), r)
			panic(http.ErrAbortHandler)
		}
		h.ServeHTTP(w, r)
	}))
	defer node.Close()
	if code, _, errs := runCairn(t, node.URL, "hunt", "create", "-f", written(t, "maze.json", twoClues)); code != 0 {
		t.Fatal(errs)
	}
	cut.Store(true)
	code, _, errs := runCairn(t, node.URL, "team", "add", "maze", "red")
	key := regexp.MustCompile(`its key is (\w+)`).FindStringSubmatch(errs)
	if code != command.ExitUnknown || key == nil {
		t.Fatalf("exit %d, and no key in %s", code, errs)
	}
	cut.Store(false)
	if code, out, errs := runCairn(t, node.URL, "team", "add", "maze", "red", "--key", key[1]); code != 0 ||
		!strings.Contains(out, "cairn_t_") {
		t.Errorf("again: exit %d\n%s%s", code, out, errs)
	}
}

// TestImportRoundTrip: an import warns of what it changes or ignores, prints no cell that a
// spreadsheet would evaluate, and reads its own output as the same teams.
func TestImportRoundTrip(t *testing.T) {
	addr := nodeWithHunt(t)
	code, out, errs := runCairn(t, addr, "team", "import", "maze", written(t, "teams.csv",
		"Team,Name,Email,Division\na,=CMD(),x,@home\nb,\" +1\"\nc,\"x,=1;\"\"y\"\"\"\nd,'=x\ne,\u202ereversed\n"))
	if code != 0 || !strings.Contains(errs, "line 6: invisible direction controls") ||
		!strings.Contains(errs, "not imported: Email") {
		t.Fatalf("exit %d\n%s", code, errs)
	}
	r := csv.NewReader(strings.NewReader(out))
	r.Comma = '\t'
	rows, err := r.ReadAll()
	var got []string
	for _, row := range rows {
		got = append(got, row[1]+"|"+row[4])
	}
	if want := []string{"name|division", "'=CMD()|'@home", "' +1|", `x,'=1;"y"|`, "''=x|", "reversed|"}; err != nil || !slices.Equal(got, want) {
		t.Errorf("printed %q, %v; want %q", got, err, want)
	}
	code, again, errs := runCairn(t, addr, "team", "import", "maze", written(t, "tokens.tsv", out))
	if code != 0 || again != strings.ReplaceAll(out, "\tcreated", "\texists") || strings.Contains(errs, "team") {
		t.Errorf("importing the output: exit %d\n%s%s", code, again, errs)
	}
}
