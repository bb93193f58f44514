package command

import (
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/spf13/cobra"

	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

// TestConfirmation runs a command that declares nothing about confirmations. Scripts cannot provide a terminal; the
// output without a terminal is in testdata/cli/confirm.txtar.
func TestConfirmation(t *testing.T) {
	for name, tc := range map[string]struct {
		terminal       bool
		typed, flag    string
		asked, applied bool
	}{
		"y":            {terminal: true, typed: "y\n", asked: true, applied: true},
		"yes":          {terminal: true, typed: " Yes\r\n", asked: true, applied: true},
		"no":           {terminal: true, typed: "n\n", asked: true},
		"only Enter":   {terminal: true, typed: "\n", asked: true},
		"end of input": {terminal: true, typed: "y", asked: true},
		"piped y":      {typed: "y\n"},
		"flag":         {terminal: true, flag: "--yes", applied: true},
	} {
		t.Run(name, func(t *testing.T) {
			var applied atomic.Bool
			node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if r.URL.Query().Get(rest.ConfirmParam) == "true" {
					applied.Store(true)
					io.WriteString(w, `{}`)
					return
				}
				w.WriteHeader(http.StatusConflict)
				io.WriteString(w, `{"code": "conflict", "reason": "changes_results", "results": {"unknown": true}}`)
			}))
			defer node.Close()

			var stderr strings.Builder
			a := &App{
				Stdin:       strings.NewReader(tc.typed),
				Stdout:      io.Discard,
				Stderr:      &stderr,
				Getenv:      func(string) string { return "" },
				Interactive: tc.terminal,
			}
			open := a.WithClient(func(ctx context.Context, c *client.Client, _ []string) error {
				state := rest.HuntState{State: "open"}
				_, err := client.Call(ctx, c, rest.SetHuntState, rest.HuntPath{Hunt: "h"}, state)
				return err
			})
			root := &cobra.Command{Use: "cairn"}
			root.AddCommand(a.Online(&cobra.Command{Use: "open", RunE: open}))
			a.SetUp(root)

			root.SetArgs(strings.Fields("open --addr " + node.URL + " " + tc.flag))
			err := root.ExecuteContext(t.Context())

			asked := strings.Contains(stderr.String(), "Apply this change? [y/N]")
			if asked != tc.asked || applied.Load() != tc.applied || (err == nil) != tc.applied {
				t.Errorf("asked: %v, applied: %v, error: %v\n%s", asked, applied.Load(), err, &stderr)
			}
		})
	}
}
