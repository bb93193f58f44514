package organizer

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"strings"

	"cairn/fsm"
	"cairn/httpapi/cli/internal/command"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

// timelineOptions are the flags of "cairn events" that follow a hunt's timeline.
type timelineOptions struct {
	cursorFile string // keeps the page token, unless it is empty
	once       bool   // stop after catching up
	count      int    // stop after this many events, unless it is 0
}

// follow prints the events of a hunt's timeline that follow the kept cursor. It saves the cursor after it has printed a
// page, so a crash can repeat events, but loses none.
func (o timelineOptions) follow(ctx context.Context, a *command.App, c *client.Client, hunt fsm.HuntID) error {
	params := rest.HuntTimelineParams{Hunt: hunt, PageSize: rest.MaxPage}
	if o.cursorFile != "" {
		kept, err := os.ReadFile(o.cursorFile)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		params.PageToken = strings.TrimSpace(string(kept))
	}

	for printed := 0; ; {
		// A cursor marks the end of a page, so no page may have more events than remain to be printed.
		if o.count > 0 {
			params.PageSize = min(rest.MaxPage, o.count-printed)
		}
		for page, err := range c.FollowTimeline(ctx, params) {
			if err != nil {
				return err
			}
			c.Attempts = eventAttempts // only after the first page, so that a wrong address fails quickly
			if err := printTimeline(a, page); err != nil {
				return err
			}
			if err := o.save(params.PageToken, page.NextPageToken); err != nil {
				return err
			}

			params.PageToken = page.NextPageToken
			printed += len(page.Events)
			if (o.count > 0 && printed == o.count) || (o.once && !page.HasMore) {
				return nil
			}
			if o.count > 0 && o.count-printed < params.PageSize {
				break
			}
		}
	}
}

func (o timelineOptions) save(previous, token string) error {
	if o.cursorFile == "" || token == previous {
		return nil
	}
	return command.ReplaceFile(o.cursorFile, func(w io.Writer) error {
		_, err := fmt.Fprintln(w, token)
		return err
	})
}

// printTimeline prints a line for each event of a page, and for each thing that the reader must read again.
func printTimeline(a *command.App, page *rest.HuntTimeline) (err error) {
	out := bufio.NewWriter(a.Stdout)
	line := func(name, id string, data any) {
		e := client.ServerEvent{Type: name, ID: id}
		if err == nil {
			e.Data, err = json.Marshal(data)
		}
		if err == nil {
			err = printEvent(a, out, e)
		}
	}

	if page.Restarted {
		line("restarted", "", struct{}{})
	}
	for _, e := range page.Events {
		line(string(e.Type), e.ID, e)
	}
	if len(page.ChangedTeams) > 0 {
		line("changed_teams", "", page.ChangedTeams)
	}
	if page.ScoresChanged {
		line("scores_changed", "", struct{}{})
	}
	return cmp.Or(err, out.Flush())
}
