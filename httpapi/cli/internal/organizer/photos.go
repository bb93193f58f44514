package organizer

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"cairn/fsm"
	"cairn/httpapi/cli/internal/command"
	"cairn/httpapi/cli/internal/term"
	"cairn/httpapi/client"
)

// photo is a picture that a team submitted to a clue.
type photo struct {
	ID    string     `json:"id"`
	At    fsm.Time   `json:"at"`
	Team  fsm.TeamID `json:"team"`
	Clue  fsm.ClueID `json:"clue"`
	Item  string     `json:"item"`           // its id in the inbox
	State string     `json:"state"`          // of that item
	File  string     `json:"file,omitempty"` // where it was saved
}

func mediaPhotos(a *command.App) *cobra.Command {
	var pending bool
	var dir string
	cmd := &cobra.Command{
		Use:   "photos HUNT",
		Short: "List or save the photos that teams have submitted",
		Long: `List or save the photos that teams have submitted, by team and oldest first. "cairn inbox
accept" and "cairn inbox reject" decide one by its ITEM.`,
		Example:           "  cairn media photos spring --pending --save photos",
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: a.CompleteHunt,
		RunE: a.WithClient(func(ctx context.Context, c *client.Client, args []string) error {
			hunt := fsm.HuntID(args[0])
			photos, err := listPhotos(ctx, c, hunt, pending)
			if err != nil {
				return err
			}
			if dir != "" {
				if err := savePhotos(ctx, a, c, hunt, photos, dir); err != nil {
					return err
				}
			}
			return a.Print(map[string][]photo{"photos": photos}, func(p *term.Page) {
				photosText(p, photos, dir != "")
			})
		}),
	}
	cmd.Flags().BoolVar(&pending, "pending", false, "only the photos that await review")
	cmd.Flags().StringVar(&dir, "save", "", "download the photos into `DIR`, named after their team and clue")
	return cmd
}

// listPhotos returns the photos in the inbox by team, oldest first.
func listPhotos(ctx context.Context, c *client.Client, hunt fsm.HuntID, onlyPending bool) ([]photo, error) {
	states := []string{"open", "closed"}
	if onlyPending {
		states = states[:1]
	}
	byItem := map[string]photo{} // one that is decided meanwhile is in both lists
	for _, state := range states {
		list, err := allItems(ctx, c, hunt, state, "photo")
		if err != nil {
			return nil, err
		}
		for _, item := range list.Inbox {
			byItem[item.ID] = photo{
				ID: item.Media, Item: item.ID, At: item.At, Team: item.Team, Clue: item.Clue, State: item.State,
			}
		}
	}
	photos := slices.AppendSeq([]photo{}, maps.Values(byItem))
	slices.SortFunc(photos, func(a, b photo) int {
		return cmp.Or(cmp.Compare(a.Team, b.Team), cmp.Compare(a.At, b.At), cmp.Compare(a.Item, b.Item))
	})
	return photos, nil
}

// savePhotos downloads the photos into dir and sets their File. It skips deleted photos.
func savePhotos(
	ctx context.Context, a *command.App, c *client.Client, hunt fsm.HuntID, photos []photo, dir string,
) error {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	root, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer root.Close()
	for i, p := range photos {
		var content bytes.Buffer
		if err := c.DownloadMedia(ctx, hunt, p.ID, &content); fsm.KindOf(err) == fsm.NotFound {
			fmt.Fprintf(a.Stderr, "Warning: a photo of team %s for clue %s has been deleted.\n", p.Team, p.Clue)
			continue
		} else if err != nil {
			return err
		}
		_, format, _ := strings.Cut(http.DetectContentType(content.Bytes()), "image/")
		name := fmt.Sprintf("%s_%s_%.8s.%s", p.Team, p.Clue, p.ID, format)
		if err := root.WriteFile(name, content.Bytes(), 0o666); err != nil {
			return err
		}
		photos[i].File = filepath.Join(dir, name)
	}
	return nil
}

func photosText(p *term.Page, photos []photo, saved bool) {
	last := "=ID"
	if saved {
		last = "=FILE"
	}
	rows := term.NewTable("AT", "=TEAM", "=CLUE", "=ITEM", "STATE", last)
	for _, photo := range photos {
		name := photo.ID
		if saved {
			name = term.OrDash(photo.File)
		}
		rows.Add(term.Time(&photo.At), string(photo.Team), string(photo.Clue), photo.Item, photo.State, name)
	}
	p.Table(rows)
}
