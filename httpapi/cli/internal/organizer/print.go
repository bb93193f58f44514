package organizer

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"cairn/fsm"
	"cairn/httpapi/cli/internal/command"
	"cairn/httpapi/cli/internal/term"
	"cairn/httpapi/client"
	"cairn/httpapi/internal/sheets"
	"cairn/httpapi/rest"
)

type printFlags struct {
	file, url    string
	only         string
	language     string
	clues, teams []string
}

func huntPrint(a *command.App) *cobra.Command {
	var flags printFlags
	cmd := &cobra.Command{
		Use:   "print HUNT",
		Short: "Write station sheets and team cards as a page to print",
		Long: `Write a page to open in a browser and print, or save as a PDF. It fits A4 and US Letter.

The page has a checklist, a sheet for each station and for each other "code" answer, a poster
if teams register themselves, and a card for each team. Each shows a QR code and the same
code in letters. Codes do not change when the hunt is edited. Keep the file secret.

The QR codes lead to --url, or else to the node's --public-url, or else to --addr.`,
		Example: `  cairn hunt print spring
  cairn hunt print spring --only cards --team red -f red.html`,
		RunE: a.WithClient(func(ctx context.Context, c *client.Client, args []string) error {
			if !slices.Contains([]string{"", "stations", "cards"}, flags.only) {
				return command.Usagef("--only must be stations or cards")
			}
			if ext := filepath.Ext(flags.file); strings.EqualFold(ext, ".pdf") {
				return command.Usagef("the output is HTML; write %s.html and save it as a PDF from a browser",
					strings.TrimSuffix(flags.file, ext))
			}

			set, err := readSheets(ctx, c, fsm.HuntID(args[0]), flags.url, flags.language)
			if err != nil {
				return err
			}
			if err := flags.filter(set); err != nil {
				return err
			}
			download := func(id string, w io.Writer) error { return c.DownloadMedia(ctx, fsm.HuntID(args[0]), id, w) }
			if set.Pictures, err = sheets.LoadPictures(set.Brand, set.Poster != nil, download); err != nil {
				return err
			}

			if warning := sheets.LinkWarning(set.URL); warning != "" {
				fmt.Fprintf(a.Stderr,
					"Warning: the codes lead to %s, %s. Pass --url, or start the node with --public-url.\n",
					set.URL, warning)
			}
			return writeSheets(a, set, cmp.Or(flags.file, flags.defaultFile(args[0])))
		}),
	}

	f := cmd.Flags()
	f.StringVarP(&flags.file, "file", "f", "",
		"write to `FILE`; - for standard output (default: HUNT-sheets.html, or HUNT-selection.html for a part)")
	f.StringVar(&flags.url, "url", "", "base `URL` at which players reach the cluster")
	f.StringVar(&flags.language, "lang", "", "main `LANGUAGE` of the page, such as de (default: the hunt's first)")
	f.StringVar(&flags.only, "only", "", "print only this `KIND`: stations or cards")
	f.StringSliceVar(&flags.clues, "clue", nil, "print only the sheets of these clues or stations: `ID[,ID...]`")
	f.StringSliceVar(&flags.teams, "team", nil, "print only the cards of `TEAM[,TEAM...]`")
	return cmd
}

// readSheets reads a hunt and its teams. base overrides the cluster's public URL.
func readSheets(ctx context.Context, c *client.Client, id fsm.HuntID, base, language string) (*sheets.Set, error) {
	// The teams come first, because that request rejects a token that is not an organizer's.
	teams, err := command.List(ctx, c, rest.ListTeams, rest.TeamsParams{Hunt: id}, 0)
	if err != nil {
		return nil, err
	}
	h, err := client.Call(ctx, c, rest.GetHunt, rest.HuntPath{Hunt: id}, nil)
	if err != nil {
		return nil, err
	}

	link := h.URL
	if base != "" || link == "" {
		base = cmp.Or(base, c.Addrs[0])
		u, err := url.Parse(base)
		isBaseURL := err == nil && u.Host != "" && (u.Scheme == "http" || u.Scheme == "https") &&
			u.User == nil && u.RawQuery == "" && u.Fragment == ""
		if !isBaseURL {
			return nil, command.Usagef("--url must look like https://hunt.example.org")
		}
		path := "/h/" + string(id)
		link = strings.TrimSuffix(strings.TrimRight(base, "/"), path) + path
	}
	return sheets.New(h, teams.Teams, link, time.Local, language)
}

// defaultFile keeps a reprint of one card from replacing the complete set.
func (f *printFlags) defaultFile(hunt string) string {
	if f.only != "" || f.clues != nil || f.teams != nil {
		return hunt + "-selection.html"
	}
	return hunt + "-sheets.html"
}

// filter removes what was not asked for. Naming clues or teams implies --only.
func (f *printFlags) filter(set *sheets.Set) (err error) {
	set.Stations, err = selectByID(set.Stations, f.clues,
		"no station %q, and no such clue with a code", sheets.Station.Matches)
	if err != nil {
		return err
	}
	set.Cards, err = selectByID(set.Cards, f.teams, "no team %q",
		func(c sheets.Card, id string) bool { return c.Team == id })
	if err != nil {
		return err
	}

	if f.only == "cards" || (f.teams != nil && f.clues == nil) {
		set.Stations = nil
	}
	if f.only == "stations" || (f.clues != nil && f.teams == nil) {
		set.Cards = nil
	}
	if f.only == "stations" || f.clues != nil || f.teams != nil {
		set.Poster = nil
	}

	if len(set.Stations)+len(set.Cards) == 0 && set.Poster == nil {
		return fsm.Errorf(fsm.NotFound, `there is nothing to print; add teams with "cairn team add", or answers of kind "code"`)
	}
	return nil
}

// selectByID returns the items with the given ids, or all items if ids is empty.
func selectByID[T any](items []T, ids []string, missing string, matches func(T, string) bool) ([]T, error) {
	for _, id := range ids {
		if !slices.ContainsFunc(items, func(item T) bool { return matches(item, id) }) {
			return nil, fsm.Errorf(fsm.NotFound, "the hunt has "+missing, id)
		}
	}
	return slices.DeleteFunc(items, func(item T) bool {
		return len(ids) > 0 && !slices.ContainsFunc(ids, func(id string) bool { return matches(item, id) })
	}), nil
}

func writeSheets(a *command.App, set *sheets.Set, file string) error {
	if file == "-" {
		return set.Write(a.Stdout)
	}

	var html bytes.Buffer
	if err := set.Write(&html); err != nil {
		return err
	}
	if err := os.WriteFile(file, html.Bytes(), 0o600); err != nil {
		return err
	}

	result := struct {
		File     string `json:"file"`
		URL      string `json:"url"`
		Stations int    `json:"stations"`
		Cards    int    `json:"cards"`
		Poster   bool   `json:"poster"`
	}{file, set.URL, len(set.Stations), len(set.Cards), set.Poster != nil}
	return a.Print(result, func(p *term.Page) {
		poster := ""
		if result.Poster {
			poster = "a poster, "
		}
		p.Printf("Wrote %s%s and %s to %s. Open it in a browser and print it.\n",
			poster, term.Count(result.Stations, "station sheet"), term.Count(result.Cards, "team card"), file)
	})
}
