package operator

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"cairn/httpapi/cli/internal/command"
)

func TestRotationAsksAboutPlayers(t *testing.T) {
	for _, tt := range []struct {
		typed, flag     string
		asks, signedOut bool
	}{
		{"y\n", "--timeout=1m", true, true},
		{"n\n", "--timeout=1m", true, false},
		{"n\n", "--team-tokens", false, true},
		{"y\n", "--team-tokens=false", false, false},
	} {
		bodies := make(chan string, 8)
		node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if body, _ := io.ReadAll(r.Body); r.Method == http.MethodPost {
				bodies <- string(body)
			}
			w.Header().Set("Content-Type", "application/json")
			io.WriteString(w, `{"generation": 2, "phase": "complete"}`)
		}))
		var stderr strings.Builder
		a := &command.App{
			Stdin: strings.NewReader(tt.typed), Stdout: io.Discard, Stderr: &stderr,
			Getenv: func(string) string { return "" }, Interactive: true,
		}
		cmd := a.Online(rotateKeysCommand(a))
		cmd.SetArgs([]string{"--addr", node.URL, "--token", "cairn_a_test", tt.flag})

		err := cmd.ExecuteContext(t.Context())
		node.Close()

		if err != nil || len(bodies) != 1 {
			t.Fatalf("%+v: %v, after %d rotations", tt, err, len(bodies))
		}
		asked := strings.Contains(stderr.String(), "sign out all players")
		if body := <-bodies; asked != tt.asks || strings.Contains(body, `"team_tokens":true`) != tt.signedOut {
			t.Errorf("%+v: sent %s, and printed %q", tt, body, &stderr)
		}
	}
}
