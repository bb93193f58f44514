package organizer

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"cairn/cluster/hunt/document"
	"cairn/fsm"
	"cairn/httpapi/cli/internal/command"
	"cairn/httpapi/cli/internal/huntfiles"
	"cairn/httpapi/cli/internal/term"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

// maxDocument is the size limit of a hunt file in bytes, the same as in the API.
const maxDocument = 16 << 20

func huntCommand(a *command.App) *cobra.Command {
	return a.Online(command.Group("hunt", "Create, change and list hunts", command.GroupHunt,
		huntCreate(a), huntList(a), huntShow(a), huntProgress(a), huntUpdate(a),
		huntState(a,
			"draft", "draft", "Make a hunt a draft: clues are hidden, and unlocks are computed anew when it is opened"),
		huntState(a, "open", "open", "Open a hunt, so that teams can play according to its schedule"),
		huntState(a, "pause", "paused", "Pause a hunt: answers are rejected until it is reopened"),
		huntState(a, "close", "closed", "Close a hunt: answers are rejected, and teams can see the solutions"),
		huntFreeze(a), huntReveal(a), huntBudget(a), huntRepairTime(a),
		huntRejudge(a), huntSubmissions(a), huntWrongAnswers(a),
		huntExport(a), huntErase(a), huntRetention(a),
		huntDelete(a), huntValidate(a), huntTry(a), huntInit(a), huntImport(a), huntPrint(a),
	))
}

func huntCreate(a *command.App) *cobra.Command {
	var file, id string
	cmd := &cobra.Command{
		Use:   "create -f FILE",
		Short: "Create a hunt from a JSON or YAML file, or from an archive",
		Long: `Create a hunt from a JSON or YAML file, and upload the files that it names. Repeating the
command with the same document only uploads what is missing. A different document with
the same ID is rejected; see "hunt update".

FILE may also be an archive from "hunt export". "cairn replay" then imports its results.`,
		Example: "  cairn hunt create -f hunt.yaml\n  cairn hunt create -f - < hunt.json",
		Args:    cobra.NoArgs,
		RunE: a.WithClient(func(ctx context.Context, c *client.Client, _ []string) error {
			if isArchive(a, file) {
				return createFromArchive(ctx, a, c, file, fsm.HuntID(id))
			} else if id != "" {
				return command.Usagef("--id applies only to an archive; change the id in %s", file)
			}
			doc, files, err := readHunt(a, file)
			if err != nil {
				return err
			}
			var created bool
			h, err := client.Call(ctx, c, rest.CreateHunt, nil,
				doc.JSON(), client.SaveCreated(&created))
			if err != nil {
				return err
			}
			if err := uploadFiles(ctx, a, c, files); err != nil {
				return fmt.Errorf("%w\nHunt %s exists, but lacks files; repeat the command to upload them", err, h.ID)
			}
			return a.Print(h, func(p *term.Page) {
				if created {
					p.Printf("Created hunt %s, version %d, %s.\n", h.ID, h.Version, describeState(h))
				} else {
					p.Printf("Hunt %s already exists with this document: version %d, %s.\n",
						h.ID, h.Version, describeState(h))
				}
			})
		}),
	}
	fileFlag(cmd, &file)
	cmd.Flags().StringVar(&id, "id", "", "give the hunt of an archive this `ID` instead of its own")
	return cmd
}

func huntUpdate(a *command.App) *cobra.Command {
	var file, ifMatch string
	cmd := &cobra.Command{
		Use:   "update -f FILE",
		Short: "Replace a hunt's document",
		Long: `Replace the document of the hunt whose ID is in the file. Once the command returns, no
new submission is judged under the old document. The file's state is ignored: use "hunt
draft", "hunt open", "hunt pause" and "hunt close". Without --if-match the command
replaces the current version and lists the changes, so check that it did not revert
someone else's edit.

Teams keep the clues that they have unlocked, even if they have not played yet. To apply
a stricter unlock condition or a new route to them, run "hunt draft" and "hunt open".

Changes of points, scoring, first_solves, starts_at and ends_at apply to past solves too:
a solve counts if it lies within the new schedule, at the clue's new value. But:

  - Past guesses are not judged again. After you change an answer, run "hunt rejudge".
  - Hints and skips keep the price that the team paid.
  - A removed clue keeps its points, or its minimum if it was dynamic. To take them
    back, set its points to 0 first.
  - A clue with a changed ID is a new clue, which every team can solve again for points.`,
		Example: "  cairn hunt update -f hunt.yaml\n  cairn hunt update -f hunt.yaml --if-match v3-1",
		Args:    cobra.NoArgs,
		RunE: a.WithClient(func(ctx context.Context, c *client.Client, _ []string) error {
			doc, files, err := readHunt(a, file)
			if err != nil {
				return err
			}
			etag := ifMatch
			if etag != "" && etag != "*" && !strings.HasSuffix(etag, `"`) { // the shell removed the quotes
				etag = `"` + strings.TrimPrefix(etag, "W/") + `"`
			}
			var before *rest.Hunt
			if etag == "" {
				if before, err = client.Call(ctx, c, rest.GetHunt, rest.HuntPath{Hunt: doc.ID},
					nil, client.SaveETag(&etag)); err != nil {
					return err
				}
			}
			if err := uploadFiles(ctx, a, c, files); err != nil { // first, so that no team sees a link before its file
				return err
			}
			h, err := client.Call(ctx, c, rest.ReplaceHunt, rest.HuntPath{Hunt: doc.ID},
				doc.JSON(), client.IfMatch(etag))
			if err != nil {
				return err
			}
			if before != nil && len(before.Document) > 0 {
				if changed := differences(before.Document, h.Document); len(changed) > 0 {
					fmt.Fprintf(a.Stderr, "Changed from version %d: %s.\n", before.Version, strings.Join(changed, ", "))
				}
			}
			warnEdit(a, h, doc)
			warnRemovedClues(ctx, a, c, doc)
			return a.Print(h, func(p *term.Page) {
				p.Printf("Hunt %s is now version %d, %s.\n", h.ID, h.Version, describeState(h))
			})
		}),
	}
	fileFlag(cmd, &file)
	cmd.Flags().StringVar(&ifMatch, "if-match", "", "replace only the version with this `ETAG`")
	return cmd
}

// warnEdit reports a state in the file that an update has ignored, and the server's warnings that
// readHunt has not printed.
func warnEdit(a *command.App, h *rest.Hunt, doc *document.Document) {
	switch {
	case h.State == "draft" && doc.State == "open":
		fmt.Fprintf(a.Stderr, "Hunt %s is still a draft and cannot be played; open it with \"cairn hunt open %s\".\n",
			h.ID, h.ID)
	case doc.State != h.State && doc.State != "open": // "open" is the default, so the file may not have set it
		fmt.Fprintf(a.Stderr, "The file says %s, but hunt %s stays %s: an update does not change the state.\n",
			doc.State, h.ID, h.State)
	}
	printed := doc.Warnings()
	for _, w := range h.Warnings {
		if !slices.ContainsFunc(printed, func(p document.Problem) bool {
			return p.Path == w.Path && p.Detail == w.Detail
		}) {
			fmt.Fprintf(a.Stderr, "warning: %s: %s\n", term.Printable(w.Path), term.Printable(w.Detail))
		}
	}
}

// warnRemovedClues warns about solved clues that are no longer in the hunt, so that an accidental
// change of an ID can be reverted in time.
func warnRemovedClues(ctx context.Context, a *command.App, c *client.Client, doc *document.Document) {
	stats, err := client.Call(ctx, c, rest.GetStats, rest.HuntRead{Hunt: doc.ID}, nil)
	if err != nil {
		return // the update succeeded; the warning is best effort
	}
	for _, clue := range stats.Clues {
		gone := !slices.ContainsFunc(doc.Clues, func(in document.Clue) bool { return in.ID == clue.ID })
		if gone && clue.Solved > 0 {
			fmt.Fprintf(a.Stderr,
				"Clue %s, solved by %s, was removed; its points are kept. If you only changed its ID, restore the old ID, or teams can solve it again for points.\n",
				clue.ID, term.Count(clue.Solved, "team"))
		}
	}
}

func huntList(a *command.App) *cobra.Command {
	return &cobra.Command{
		Use:   "list",
		Short: "List the hunts that the token can access",
		Args:  cobra.NoArgs,
		RunE: a.WithClient(func(ctx context.Context, c *client.Client, _ []string) error {
			hunts, err := command.AllHunts(ctx, c)
			if err != nil {
				return err
			}
			return a.Print(hunts, func(p *term.Page) {
				t := term.NewTable("=ID", "TITLE", "STATE", ">VERSION", "PUBLIC", "=STARTS", "=ENDS")
				for _, h := range hunts.Hunts {
					t.Add(string(h.ID), h.Title, scheduleState(&h), strconv.FormatUint(h.Version, 10),
						term.YesNo(h.Public),
						term.Time(h.StartsAt), term.Time(h.EndsAt))
				}
				p.Table(t)
			})
		}),
	}
}

func huntShow(a *command.App) *cobra.Command {
	return &cobra.Command{
		Use:               "show HUNT",
		Short:             "Show a hunt and, for organizers, its statistics",
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: a.CompleteHunt,
		RunE: a.WithClient(func(ctx context.Context, c *client.Client, args []string) error {
			var etag string
			h, err := client.Call(ctx, c, rest.GetHunt, rest.HuntPath{Hunt: fsm.HuntID(args[0])},
				nil, client.SaveETag(&etag))
			if err != nil {
				return err
			}
			if a.WantsJSON() {
				return a.PrintJSON(h)
			}
			stats, err := client.Call(ctx, c, rest.GetStats, rest.HuntRead{Hunt: h.ID}, nil)
			if k := fsm.KindOf(err); err != nil && k != fsm.Unauthenticated && k != fsm.Forbidden {
				return err
			}
			return a.Print(h, func(p *term.Page) { huntText(p, h, etag, stats) })
		}),
	}
}

func huntText(p *term.Page, h *rest.Hunt, etag string, stats *rest.Stats) {
	p.Printf("%s  %s\n", h.ID, h.Title)
	if h.Description != "" {
		p.Printf("%s\n", strings.TrimSpace(h.Description))
	}
	state := scheduleState(h)
	if h.Reason != "" {
		state += " (" + h.Reason + ")"
	}
	p.Printf("\nstate    %s\nversion  %d, ETag %s\n", state, h.Version, etag)
	p.Printf("starts   %s\nends     %s\n", term.Time(h.StartsAt), term.Time(h.EndsAt))
	if h.Clock != nil {
		p.Printf("clock    %s\n", huntClockText(h.Clock))
	}
	if h.FreezeAt != nil {
		p.Printf("board    %s\n", freezeText(h))
	}
	p.Printf("ranking  %s\n", strings.Join(h.Ranking, ", "))
	rounds := make([]string, 0, len(h.Rounds))
	for _, r := range h.Rounds {
		rounds = append(rounds, r.Title)
	}
	if len(rounds) > 0 {
		p.Printf("rounds   %s\n", strings.Join(rounds, ", "))
	}
	if stats == nil {
		return
	}
	p.Printf("teams    %s\n", term.Thousands(stats.Teams))
	counts := make([]string, 0, len(Verdicts))
	for _, v := range Verdicts {
		if n := stats.Submissions[v]; n > 0 {
			counts = append(counts, fmt.Sprintf("%s %s", term.Thousands(n), v))
		}
	}
	p.Printf("answers  %s\n\n", term.OrDash(strings.Join(counts, ", ")))
	t := term.NewTable("CLUE", ">VALUE", ">SOLVED", ">ATTEMPTS", "FIRST SOLVE")
	for _, c := range stats.Clues {
		first := "-"
		if f := c.FirstSolve; f != nil {
			first = fmt.Sprintf("%s, %s", f.At.Std().Format(term.TimeFormat), f.Team)
		}
		t.Add(string(c.ID), term.Thousands(int(c.Value)), term.Thousands(c.Solved), term.Thousands(c.Attempts), first)
	}
	p.Table(t)
}

func huntState(a *command.App, verb, state, short string) *cobra.Command {
	var reason string
	cmd := &cobra.Command{
		Use:               verb + " HUNT",
		Short:             short,
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: a.CompleteHunt,
		RunE: a.WithClient(func(ctx context.Context, c *client.Client, args []string) error {
			h, err := client.Call(ctx, c, rest.SetHuntState, rest.HuntPath{Hunt: fsm.HuntID(args[0])},
				rest.HuntState{State: state, Reason: reason})
			if err != nil {
				return err
			}
			if state == "paused" {
				fmt.Fprintf(a.Stderr,
					"Teams see the pause but not its reason; tell them with \"cairn notice send %s TEXT\".\n", h.ID)
			}
			return a.Print(h, func(p *term.Page) { p.Printf("Hunt %s is %s.\n", h.ID, describeState(h)) })
		}),
	}
	cmd.Flags().StringVar(&reason, "reason", "", "`TEXT` to store with the change; only organizers see it")
	return cmd
}

// describeState returns a hunt's state with its schedule, which makes time zone mistakes visible.
func describeState(h *rest.Hunt) string {
	text := h.State
	if h.State != "open" {
		return text
	}
	if h.StartsAt != nil {
		text += " from " + term.Time(h.StartsAt)
	}
	if h.EndsAt != nil {
		text += " until " + term.Time(h.EndsAt)
	}
	if scheduleState(h) == "ended" {
		text += ", so it has already ended"
	}
	return text
}

func huntDelete(a *command.App) *cobra.Command {
	var yes bool
	cmd := &cobra.Command{
		Use:   "delete HUNT --yes",
		Short: "Delete a hunt with all its teams and submissions",
		Long: `Delete a hunt with all its teams and submissions, and the organizer tokens that are
restricted to it. Such a token therefore cannot recreate the hunt.

A hunt that is created again gets new station codes. To keep printed ones, create it from
an archive of "hunt export".`,
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: a.CompleteHunt,
		RunE: a.WithClient(func(ctx context.Context, c *client.Client, args []string) error {
			if !yes {
				return command.Usagef(
					"this permanently deletes %s with all its teams, submissions and organizer tokens; "+
						"confirm with --yes", args[0],
				)
			}
			_, err := client.Call(ctx, c, rest.DeleteHunt, rest.HuntPath{Hunt: fsm.HuntID(args[0])}, nil)
			if err != nil {
				return err
			}
			fmt.Fprintf(a.Stderr, "Deleted hunt %s.\n", args[0])
			return nil
		}),
	}
	cmd.Flags().BoolVarP(&yes, "yes", "y", false, "confirm the deletion")
	return cmd
}

func huntValidate(a *command.App) *cobra.Command {
	var file string
	cmd := &cobra.Command{
		Use:   "validate -f FILE",
		Short: "Validate a hunt file without a server",
		Long: `Validate a hunt file without a server. It reports every unknown field, wrong type,
unknown or duplicate ID, cycle, unreachable or unsolvable clue, missing file and exceeded
limit, with its location. Warnings go to stderr and do not make the file invalid. It also
lists the files that would be uploaded, and who would see them.`,
		Example: "  cairn hunt validate -f hunt.yaml",
		Args:    cobra.NoArgs,
		RunE: func(*cobra.Command, []string) error {
			read, files, err := readHunt(a, file)
			if err != nil {
				return err
			}
			doc, _, err := document.Prepare(read.JSON(), nil)
			if err != nil {
				return err
			}
			body := struct {
				ID       fsm.HuntID        `json:"id"`
				Rounds   int               `json:"rounds"`
				Clues    int               `json:"clues"`
				Warnings []rest.FieldError `json:"warnings"`
				Files    []huntfiles.Entry `json:"files,omitempty"`
			}{doc.ID, len(doc.Rounds), len(doc.Clues), []rest.FieldError{}, files.Listing}
			for _, w := range append(doc.Warnings(), files.Warnings...) {
				body.Warnings = append(body.Warnings, rest.FieldError{Path: w.Path, Detail: w.Detail})
			}
			return a.Print(body, func(p *term.Page) {
				p.Printf("%s is valid: id %s, %s, %s.\n",
					file, doc.ID, term.Count(len(doc.Rounds), "round"), term.Count(len(doc.Clues), "clue"))
			})
		},
	}
	fileFlag(cmd, &file)
	return cmd
}

func fileFlag(cmd *cobra.Command, file *string) {
	cmd.Flags().StringVarP(file, "file", "f", "", "the hunt's `FILE`, JSON or YAML; - for standard input")
	cmd.MarkFlagRequired("file") // cannot fail: the flag was just declared
}

// readHunt reads and validates a hunt file, replaces its paths with media ids, and prints its
// problems and files on stderr. JSON is recognized by the file extension or, without one, by a leading "{".
func readHunt(a *command.App, path string) (*document.Document, *huntfiles.Set, error) {
	data, err := a.ReadFile(path, maxDocument)
	if err != nil {
		return nil, nil, err
	}
	data = bytes.TrimPrefix(data, []byte("\ufeff")) // byte order mark
	parse := document.ParseYAML
	ext := strings.ToLower(filepath.Ext(path))
	if ext == ".json" || ext == "" && strings.HasPrefix(strings.TrimSpace(string(data)), "{") {
		parse = document.Parse
	}
	var files *huntfiles.Set
	doc, err := parse(data)
	if err == nil {
		files, err = huntfiles.Resolve(doc, directoryOf(path))
	}
	if bad, ok := errors.AsType[*document.Error](err); ok {
		for _, p := range bad.Problems {
			fmt.Fprintf(a.Stderr, "%s: %s\n", path, term.Printable(p.String()))
		}
		return nil, nil, fsm.Errorf(fsm.Invalid, "%s is invalid: it has %s",
			path, term.Count(len(bad.Problems), "problem"))
	}
	if err == nil {
		for _, w := range append(doc.Warnings(), files.Warnings...) {
			fmt.Fprintf(a.Stderr, "%s: warning: %s\n", path, term.Printable(w.String()))
		}
		listFiles(a, files)
	}
	return doc, files, err
}

// Verdicts lists the verdicts in display order.
var Verdicts = []string{"correct", "incorrect", "nudge", "duplicate", "already_solved", "partial", "pending"}
