//go:build full

package cli

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"cairn/fsm"
	"cairn/fsm/partition"
	"cairn/httpapi"
	"cairn/httpapi/cli/internal/command"
	"cairn/httpapi/internal/apitest"
)

// TestImportLostPartition checks that retries for an unavailable team do not use up the attempts
// of the other teams.
func TestImportLostPartition(t *testing.T) {
	c := apitest.New()
	c.Intercept = func(cmd *partition.Command) *partition.Result {
		if cmd.Team == "lost" {
			return &partition.Result{Err: fsm.Errorf(fsm.Unavailable, "no leader")}
		}
		return nil
	}
	h := httpapi.New(httpapi.Config{Cluster: c})
	var streams atomic.Int64
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasSuffix(r.URL.Path, "teams:batch") && streams.Add(1) == 2 {
			w.WriteHeader(http.StatusServiceUnavailable)
			return
		}
		h.ServeHTTP(w, r)
	}))
	defer node.Close()
	if code, _, errs := runCairn(t, node.URL, "hunt", "create", "-f", written(t, "maze.json", twoClues)); code != 0 {
		t.Fatal(errs)
	}
	code, out, errs := runCairn(t, node.URL,
		"team", "import", "maze", written(t, "t.tsv", "team\tname\nlost\tA\nb\tB\n"))
	if code != command.ExitUnavailable || !strings.Contains(out, "lost\tA\t\tunavailable\t\t\nb\t") {
		t.Errorf("exit %d, want the lost team's row first\n%s%s", code, out, errs)
	}
	if !strings.Contains(out, "b\tB\tcairn_t_") {
		t.Errorf("team b was not registered\n%s%s", out, errs)
	}
}
