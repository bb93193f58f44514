package cli

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"cairn/cluster/hunt"
	"cairn/fsm"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

// maxDocument bounds a hunt's file, in bytes, as the API does.
const maxDocument = 16 << 20

func (a *app) huntCommand() *cobra.Command {
	return a.online(group("hunt", "Create, change and list hunts", groupHunt,
		a.huntCreate(), a.huntList(), a.huntShow(), a.huntUpdate(),
		a.huntState("open", "open", "Open a hunt: its schedule decides when teams may play"),
		a.huntState("pause", "paused", "Pause a hunt: answers are refused until it is opened again"),
		a.huntState("close", "closed", "Close a hunt: answers are refused, and teams see the solutions"),
		a.huntDelete(), a.huntValidate(),
	))
}

func (a *app) huntCreate() *cobra.Command {
	var file string
	cmd := &cobra.Command{
		Use:   "create -f FILE",
		Short: "Create a hunt from a JSON or YAML file",
		Long: `Create a hunt from a JSON or YAML file. The same document again changes
nothing; another document under the same id is refused (see "hunt update").`,
		Example: "  cairn hunt create -f hunt.yaml\n  cairn hunt create -f - < hunt.json",
		Args:    cobra.NoArgs,
		RunE: a.call(func(ctx context.Context, c *client.Client, _ []string) error {
			doc, err := a.readHunt(file)
			if err != nil {
				return err
			}
			h, created, err := c.CreateHunt(ctx, doc.JSON())
			if err != nil {
				return err
			}
			return a.emit(answer{h, func(p *page) {
				if created {
					p.printf("Created hunt %s, version %d, %s.\n", h.ID, h.Version, opening(h))
				} else {
					p.printf("Hunt %s is there already, just so: version %d, %s.\n", h.ID, h.Version, opening(h))
				}
			}})
		}),
	}
	fileFlag(cmd, &file)
	return cmd
}

func (a *app) huntUpdate() *cobra.Command {
	var file, ifMatch string
	cmd := &cobra.Command{
		Use:   "update -f FILE",
		Short: "Replace a hunt's document",
		Long: `Replace a hunt's document. The hunt is the one whose id is in the file. When it
answers, no submission that starts later is judged under the old document. Only
"hunt open", "pause" and "close" change the state: that of the file is for "hunt create".
Without --if-match the version that is current now is replaced, whatever it is; it tells
what it changed, so that you see if a colleague's edit is among it.

What was judged stays: solved clues keep the points they gave. A team whose answer
was wrong only under the old document sends it again; if its attempts are spent,
raise the clue's limit. A clue that is taken out counts no more towards what opens
others: lower their numbers too, or keep it. A clue under another id is another
clue, which every team can solve for points again: keep the ids. What was solved
after the end, under "after_end: unranked", does not count when the end is moved:
move it before, or pause the hunt. Nor does an end that is moved back take points away
that were given after it.`,
		Example: "  cairn hunt update -f hunt.yaml\n  cairn hunt update -f hunt.yaml --if-match v3-1",
		Args:    cobra.NoArgs,
		RunE: a.call(func(ctx context.Context, c *client.Client, _ []string) error {
			doc, err := a.readHunt(file)
			if err != nil {
				return err
			}
			etag := ifMatch
			if etag != "" && etag != "*" && !strings.HasSuffix(etag, `"`) { // a shell took the quotes off
				etag = `"` + strings.TrimPrefix(etag, "W/") + `"`
			}
			var before *rest.Hunt
			if etag == "" {
				if before, etag, err = c.Hunt(ctx, doc.ID); err != nil {
					return err
				}
			}
			h, _, err := c.PutHunt(ctx, doc.ID, etag, doc.JSON())
			if err != nil {
				return err
			}
			switch {
			case h.State == "draft" && doc.State == "open":
				fmt.Fprintf(a.Stderr, "Hunt %s stays a draft, which nobody can play: \"cairn hunt open %s\" opens it.\n", h.ID, h.ID)
			case doc.State != h.State && doc.State != "open": // which is what a file says that does not say it
				fmt.Fprintf(a.Stderr, "The file says %s, and hunt %s stays %s: an update does not change the state.\n", doc.State, h.ID, h.State)
			}
			if before != nil && len(before.Document) > 0 {
				if changed := differences(before.Document, h.Document); len(changed) > 0 {
					fmt.Fprintf(a.Stderr, "Changed from version %d: %s.\n", before.Version, strings.Join(changed, ", "))
				}
			}
			a.noteTakenOut(ctx, c, doc)
			return a.emit(answer{h, func(p *page) {
				p.printf("Hunt %s is now version %d, %s.\n", h.ID, h.Version, opening(h))
			}})
		}),
	}
	fileFlag(cmd, &file)
	cmd.Flags().StringVar(&ifMatch, "if-match", "", "replace only the version with this `ETAG`")
	return cmd
}

// noteTakenOut names clues that teams solved and that are no longer in the hunt: who only
// corrected an id learns it while the old one can still be put back.
func (a *app) noteTakenOut(ctx context.Context, c *client.Client, doc *hunt.Document) {
	stats, err := c.Stats(ctx, doc.ID, client.Default)
	if err != nil {
		return // the update is done, and this was a service
	}
	for _, clue := range stats.Clues {
		gone := !slices.ContainsFunc(doc.Clues, func(in hunt.Clue) bool { return in.ID == clue.ID })
		if gone && clue.Solved > 0 {
			fmt.Fprintf(a.Stderr, "Clue %s, solved by %s, is out of the hunt, and what it gave stays. If it only has another id now, that is another clue, which gives points again: put the old id back.\n",
				clue.ID, count(clue.Solved, "team"))
		}
	}
}

func (a *app) huntList() *cobra.Command {
	return &cobra.Command{
		Use:   "list",
		Short: "List the hunts that the token may see",
		Args:  cobra.NoArgs,
		RunE: a.call(func(ctx context.Context, c *client.Client, _ []string) error {
			hunts, err := allHunts(ctx, c)
			if err != nil {
				return err
			}
			return a.emit(answer{hunts, func(p *page) {
				t := newTable("=ID", "TITLE", "STATE", ">VERSION", "PUBLIC", "=STARTS", "=ENDS")
				for _, h := range hunts.Hunts {
					t.add(string(h.ID), h.Title, h.State, strconv.FormatUint(h.Version, 10), yesNo(h.Public), when(h.StartsAt), when(h.EndsAt))
				}
				p.table(t)
			}})
		}),
	}
}

// allHunts merges the pages of the list of hunts.
func allHunts(ctx context.Context, c *client.Client) (*rest.Hunts, error) {
	all := &rest.Hunts{Hunts: []rest.Hunt{}}
	return all, pages(func(token string) (string, error) {
		page, err := c.Hunts(ctx, client.Page{Size: maxPage, Token: token})
		if err != nil {
			return "", err
		}
		all.Hunts = append(all.Hunts, page.Hunts...)
		return page.NextPageToken, nil
	})
}

func (a *app) huntShow() *cobra.Command {
	return &cobra.Command{
		Use:               "show HUNT",
		Short:             "Show a hunt and, to organizers, how it goes",
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: a.completeHunt,
		RunE: a.call(func(ctx context.Context, c *client.Client, args []string) error {
			h, etag, err := c.Hunt(ctx, fsm.HuntID(args[0]))
			if err != nil {
				return err
			}
			if a.output == "json" {
				return a.json(h)
			}
			stats, err := c.Stats(ctx, h.ID, client.Default)
			if k := fsm.KindOf(err); err != nil && k != fsm.Unauthenticated && k != fsm.Forbidden {
				return err
			}
			return a.emit(answer{h, func(p *page) { huntText(p, h, etag, stats) }})
		}),
	}
}

func huntText(p *page, h *rest.Hunt, etag string, stats *rest.Stats) {
	p.printf("%s  %s\n", h.ID, h.Title)
	if h.Description != "" {
		p.printf("%s\n", strings.TrimSpace(h.Description))
	}
	state := h.State
	if h.Reason != "" {
		state += " (" + h.Reason + ")"
	}
	p.printf("\nstate    %s\nversion  %d, ETag %s\n", state, h.Version, etag)
	p.printf("starts   %s\nends     %s\n", when(h.StartsAt), when(h.EndsAt))
	p.printf("ranking  %s\n", strings.Join(h.Ranking, ", "))
	rounds := make([]string, 0, len(h.Rounds))
	for _, r := range h.Rounds {
		rounds = append(rounds, r.Title)
	}
	if len(rounds) > 0 {
		p.printf("rounds   %s\n", strings.Join(rounds, ", "))
	}
	if stats == nil {
		return
	}
	p.printf("teams    %s\n", thousands(stats.Teams))
	counts := make([]string, 0, len(verdicts))
	for _, v := range verdicts {
		if n := stats.Submissions[v]; n > 0 {
			counts = append(counts, fmt.Sprintf("%s %s", thousands(n), v))
		}
	}
	p.printf("answers  %s\n\n", orDash(strings.Join(counts, ", ")))
	t := newTable("CLUE", ">SOLVED", ">ATTEMPTS", "FIRST SOLVE")
	for _, c := range stats.Clues {
		first := "-"
		if f := c.FirstSolve; f != nil {
			first = fmt.Sprintf("%s, %s", f.At.Std().Format(clockFormat), f.Team)
		}
		t.add(string(c.ID), thousands(c.Solved), thousands(c.Attempts), first)
	}
	p.table(t)
}

func (a *app) huntState(verb, state, short string) *cobra.Command {
	var reason string
	cmd := &cobra.Command{
		Use:               verb + " HUNT",
		Short:             short,
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: a.completeHunt,
		RunE: a.call(func(ctx context.Context, c *client.Client, args []string) error {
			h, err := c.SetHuntState(ctx, fsm.HuntID(args[0]), rest.HuntState{State: state, Reason: reason})
			if err != nil {
				return err
			}
			return a.emit(answer{h, func(p *page) { p.printf("Hunt %s is %s.\n", h.ID, opening(h)) }})
		}),
	}
	cmd.Flags().StringVar(&reason, "reason", "", "`TEXT` that is kept with the change")
	return cmd
}

// opening is a hunt's state with its schedule, so that whoever wrote a time in another zone
// reads it when the hunt is made.
func opening(h *rest.Hunt) string {
	text := h.State
	if h.State != "open" {
		return text
	}
	if h.StartsAt != nil {
		text += " from " + when(h.StartsAt)
	}
	if h.EndsAt != nil {
		text += " until " + when(h.EndsAt)
	}
	return text
}

func (a *app) huntDelete() *cobra.Command {
	var yes bool
	cmd := &cobra.Command{
		Use:   "delete HUNT --yes",
		Short: "Delete a hunt with all its teams and submissions",
		Long: `Delete a hunt with all its teams and submissions, and the organizer tokens that are for
this hunt alone: who has only such a token cannot make it again.`,
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: a.completeHunt,
		RunE: a.call(func(ctx context.Context, c *client.Client, args []string) error {
			if !yes {
				return usagef("this deletes %s with all its teams, submissions and organizer tokens, for good; say --yes if you mean it", args[0])
			}
			if err := c.DeleteHunt(ctx, fsm.HuntID(args[0])); err != nil {
				return err
			}
			fmt.Fprintf(a.Stderr, "Deleted hunt %s.\n", args[0])
			return nil
		}),
	}
	cmd.Flags().BoolVarP(&yes, "yes", "y", false, "do it")
	return cmd
}

func (a *app) huntValidate() *cobra.Command {
	var file string
	cmd := &cobra.Command{
		Use:   "validate -f FILE",
		Short: "Check a hunt's file without a server",
		Long: `Check a hunt's file without a server: unknown fields, wrong types, unknown and
duplicate ids, cycles, clues that can never be reached or solved, limits. Every
problem is told, with the place it is at. Warnings go to stderr, and do not make
the file invalid.`,
		Example: "  cairn hunt validate -f hunt.yaml",
		Args:    cobra.NoArgs,
		RunE: func(*cobra.Command, []string) error {
			read, err := a.readHunt(file)
			if err != nil {
				return err
			}
			doc, _, err := hunt.Prepare(read.JSON(), nil)
			if err != nil {
				return err
			}
			body := struct {
				ID       fsm.HuntID        `json:"id"`
				Rounds   int               `json:"rounds"`
				Clues    int               `json:"clues"`
				Warnings []rest.FieldError `json:"warnings"`
			}{doc.ID, len(doc.Rounds), len(doc.Clues), []rest.FieldError{}}
			for _, w := range doc.Warnings() {
				body.Warnings = append(body.Warnings, rest.FieldError{Path: w.Path, Detail: w.Detail})
			}
			return a.emit(answer{body, func(p *page) {
				p.printf("%s is a good hunt: id %s, %s, %s.\n", file, doc.ID, count(len(doc.Rounds), "round"), count(len(doc.Clues), "clue"))
			}})
		},
	}
	fileFlag(cmd, &file)
	return cmd
}

func fileFlag(cmd *cobra.Command, file *string) {
	cmd.Flags().StringVarP(file, "file", "f", "", "the hunt's `FILE`, JSON or YAML; - for standard input")
	cmd.MarkFlagRequired("file") // cannot fail: the flag was just declared
}

// readHunt reads and checks a hunt's file, and tells every problem in it on
// stderr. JSON is recognized by its name or, on standard input, by its "{".
func (a *app) readHunt(path string) (*hunt.Document, error) {
	data, err := a.readFile(path, maxDocument)
	if err != nil {
		return nil, err
	}
	data = bytes.TrimPrefix(data, []byte("\ufeff")) // some editors begin a file with it
	parse := hunt.ParseYAML
	if ext := strings.ToLower(filepath.Ext(path)); ext == ".json" || ext == "" && strings.HasPrefix(strings.TrimSpace(string(data)), "{") {
		parse = hunt.Parse
	}
	doc, err := parse(data)
	if bad, ok := errors.AsType[*hunt.Error](err); ok {
		for _, p := range bad.Problems {
			fmt.Fprintf(a.Stderr, "%s: %s\n", path, printable(p.String()))
		}
		return nil, fsm.Errorf(fsm.Invalid, "%s is not a hunt: it has %s", path, count(len(bad.Problems), "problem"))
	}
	if err == nil {
		for _, w := range doc.Warnings() {
			fmt.Fprintf(a.Stderr, "%s: warning: %s\n", path, printable(w.String()))
		}
	}
	return doc, err
}

// readFile reads a file, or standard input for "-", of at most limit bytes.
func (a *app) readFile(path string, limit int64) ([]byte, error) {
	in := a.Stdin
	if path != "-" {
		f, err := os.Open(path)
		if err != nil {
			return nil, err
		}
		defer f.Close()
		in = f
	}
	data, err := io.ReadAll(io.LimitReader(in, limit+1))
	if err != nil {
		return nil, err
	}
	if int64(len(data)) > limit {
		return nil, fsm.Errorf(fsm.TooLarge, "%s is larger than %d bytes", path, limit)
	}
	return data, nil
}

// maxPage is the largest page that lists give.
const maxPage = 1000

// clockFormat is how times are shown to people: to the second, UTC.
const clockFormat = "2006-01-02 15:04:05Z"

func when(t *fsm.Time) string {
	if t == nil {
		return "-"
	}
	return t.Std().Format(clockFormat)
}

func yesNo(b bool) string {
	if b {
		return "yes"
	}
	return "no"
}

// verdicts in the order in which they are told.
var verdicts = []string{"correct", "incorrect", "nudge", "duplicate", "already_solved"}
