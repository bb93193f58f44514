package cli

import (
	"net/http/httptest"
	"strings"
	"testing"

	"cairn/httpapi"
	"cairn/httpapi/cli/internal/command"
	"cairn/httpapi/internal/apitest"
)

// nodeWithHunt starts a node in memory with the hunt twoClues, and returns its address.
func nodeWithHunt(t *testing.T) string {
	t.Helper()
	node := httptest.NewServer(httpapi.New(httpapi.Config{Cluster: apitest.New()}))
	t.Cleanup(node.Close)
	mustRun(t, node.URL, "hunt", "create", "-f", written(t, "maze.json", twoClues))
	return node.URL
}

// mustRun runs a command that has to succeed, and returns its output.
func mustRun(t *testing.T, addr string, args ...string) string {
	t.Helper()
	code, out, errs := runCairn(t, addr, args...)
	if code != command.ExitOK {
		t.Fatalf("cairn %s: exit %d\n%.2000s%.2000s", strings.Join(args, " "), code, out, errs)
	}
	return out
}
