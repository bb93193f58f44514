package operator

import (
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"cairn/httpapi/cli/internal/command"
	"cairn/httpapi/cli/internal/term"
	"cairn/httpapi/client"
)

const (
	readyTimeout  = 3 * time.Second // of one check
	readyInterval = 200 * time.Millisecond
)

func readyCommand(a *command.App) *cobra.Command {
	var wait time.Duration
	cmd := a.Online(&cobra.Command{
		Use:     "ready",
		Short:   "Check whether a node is ready to serve",
		GroupID: command.GroupNode,
		Long: `Exit 0 if the node at --addr passes its readiness check, /readyz. Otherwise print the reason
and exit 1. It needs no token, and suits scripts and the health checks of containers.`,
		Example: `  cairn ready
  cairn ready --addr http://127.0.0.1:8081 --wait 1m`,
		RunE: a.WithClient(func(ctx context.Context, c *client.Client, _ []string) error {
			for deadline := time.Now().Add(wait); ; time.Sleep(readyInterval) {
				check, cancel := context.WithTimeout(ctx, readyTimeout)
				checks, err := c.Ready(check)
				cancel()
				if err == nil {
					return nil
				}
				if ctx.Err() != nil || !time.Now().Before(deadline) {
					fmt.Fprint(a.Stderr, term.Printable(checks))
					return fmt.Errorf("not ready: %v", err) //nolint:errorlint // container runtimes expect exit code 1
				}
			}
		}),
	})

	cmd.Flags().DurationVar(&wait, "wait", 0, "keep checking for this long")
	return cmd
}
