package cli

import (
	"bytes"
	"context"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"cairn/fsm"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

// photo is a picture that a team submitted to a clue.
type photo struct {
	ID      string     `json:"id"`
	At      fsm.Time   `json:"at"`
	Team    fsm.TeamID `json:"team"`
	Clue    fsm.ClueID `json:"clue"`
	Pending bool       `json:"pending"`        // it awaits review
	File    string     `json:"file,omitempty"` // where it was saved
}

func mediaPhotos(a *app) *cobra.Command {
	var pending bool
	var dir string
	cmd := &cobra.Command{
		Use:   "photos HUNT",
		Short: "List or save the photos that teams have submitted",
		Long: `List or save the photos that teams have submitted, by team and oldest first. It reads
every team's timeline, so it is slow in a hunt with thousands of teams.

Accept a pending photo with "cairn team adjust HUNT TEAM solve --clue CLUE --reason TEXT",
or reject it with "unsolve". The team sees the reason.`,
		Example:           "  cairn media photos spring --pending --save photos",
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: a.completeHunt,
		RunE: a.call(func(ctx context.Context, c *client.Client, args []string) error {
			hunt := fsm.HuntID(args[0])
			teams, err := allTeams(ctx, c, hunt)
			if err != nil {
				return err
			}
			photos := []photo{}
			for _, team := range teams.Teams {
				submitted, err := teamPhotos(ctx, c, hunt, team.ID)
				if err != nil {
					return err
				}
				photos = append(photos, slices.DeleteFunc(submitted, func(p photo) bool { return pending && !p.Pending })...)
			}
			if dir != "" {
				if err := a.savePhotos(ctx, c, hunt, photos, dir); err != nil {
					return err
				}
			}
			return a.emit(view{map[string][]photo{"photos": photos}, func(p *page) { photosText(p, photos, dir != "") }})
		}),
	}
	cmd.Flags().BoolVar(&pending, "pending", false, "only the photos that await review")
	cmd.Flags().StringVar(&dir, "save", "", "download the photos into `DIR`, named after their team and clue")
	return cmd
}

// teamPhotos returns a team's photos, oldest first.
func teamPhotos(ctx context.Context, c *client.Client, hunt fsm.HuntID, team fsm.TeamID) ([]photo, error) {
	var photos []photo
	latest := map[fsm.ClueID]int{} // index of the last photo that was queued for review
	err := pages(func(token string) (string, error) {
		page, err := c.Timeline(ctx, hunt, team, client.Page{Size: maxPage, Token: token})
		if err != nil {
			return "", err
		}
		for _, e := range page.Events {
			if e.Media == "" || e.Verdict == "duplicate" {
				continue
			}
			if e.Verdict == "pending" {
				latest[e.Clue] = len(photos)
			}
			photos = append(photos, photo{ID: e.Media, At: e.At, Team: team, Clue: e.Clue})
		}
		return page.NextPageToken, nil
	})
	if err != nil || len(latest) == 0 {
		return photos, err
	}
	t, err := c.Team(ctx, hunt, team, false, client.Default)
	if err != nil {
		return nil, err
	}
	for clue, i := range latest {
		photos[i].Pending = slices.ContainsFunc(t.Clues, func(c rest.TeamClue) bool { return c.ID == clue && c.State == "pending" })
	}
	return photos, nil
}

// savePhotos downloads the photos into dir and sets their File. It skips deleted photos.
func (a *app) savePhotos(ctx context.Context, c *client.Client, hunt fsm.HuntID, photos []photo, dir string) error {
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
		if err := c.Media().Download(ctx, hunt, p.ID, &content); fsm.KindOf(err) == fsm.NotFound {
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

func photosText(p *page, photos []photo, saved bool) {
	last := "=ID"
	if saved {
		last = "=FILE"
	}
	rows := newTable("AT", "=TEAM", "=CLUE", "REVIEW", last)
	for _, photo := range photos {
		review, name := "-", photo.ID
		if photo.Pending {
			review = "pending"
		}
		if saved {
			name = orDash(photo.File)
		}
		rows.add(when(&photo.At), string(photo.Team), string(photo.Clue), review, name)
	}
	p.table(rows)
}
