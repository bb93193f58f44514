package operator

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"cairn/fsm"
	"cairn/httpapi/cli/internal/command"
)

// debugPort is the debug address used in all examples.
const debugPort = "http://127.0.0.1:6060"

func debugLog(a *command.App) *cobra.Command {
	var port, level string
	var lines int
	var follow bool
	cmd := &cobra.Command{
		Use:   "log",
		Short: "Show or follow a node's log",
		Long: `Show the most recent lines of a node's log and, with --follow, stream new ones. --level
debug adds records that the regular log omits. The node produces them only while they
are being read, so it needs no reconfiguration or restart.

Run this on the node's machine, because it uses the node's --debug port.`,
		Example: "  cairn debug log --lines 50\n  cairn debug log --follow --level debug --debug http://127.0.0.1:6060",
		RunE: func(cmd *cobra.Command, _ []string) error {
			q := url.Values{"lines": {strconv.Itoa(lines)}, "level": {level}}
			if follow {
				q.Set("follow", "true")
			}
			return readLog(cmd.Context(), a, strings.TrimSuffix(port, "/")+"/debug/log?"+q.Encode())
		},
	}

	cmd.Flags().StringVar(&port, "debug", debugPort, "`URL` of the node's debug port")
	cmd.Flags().IntVar(&lines, "lines", 200, "show the last `N` lines")
	cmd.Flags().StringVar(&level, "level", "info", "with --follow, the lowest `LEVEL`: debug, info, warn or error")
	cmd.Flags().BoolVarP(&follow, "follow", "f", false, "stream new lines until Ctrl-C")
	return cmd
}

// readLog copies the response of a debug port to stdout.
func readLog(ctx context.Context, a *command.App, page string) error {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, page, nil)
	if err != nil {
		return command.Usagef("--debug must be a URL, such as %s", debugPort)
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		if ctx.Err() != nil {
			return nil // Ctrl-C is the normal way to stop
		}
		return fsm.Errorf(fsm.Unavailable,
			"connect to the debug port: %v; enable it with \"cairn serve --debug 127.0.0.1:6060\"", err)
	}
	defer resp.Body.Close()

	if resp.StatusCode != http.StatusOK {
		why, _ := io.ReadAll(io.LimitReader(resp.Body, 1<<10))
		return fmt.Errorf("the debug port responded: %s", strings.TrimSpace(string(why)))
	}
	if _, err := io.Copy(a.Stdout, resp.Body); err != nil && ctx.Err() == nil {
		return errors.Join(errors.New("the connection to the debug port was lost"), err)
	}
	return nil
}
