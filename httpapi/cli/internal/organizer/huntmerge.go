package organizer

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"slices"

	"cairn/cluster/hunt/document"
	"cairn/fsm"
	"cairn/fsm/controller/catalog"
	"cairn/httpapi/cli/internal/command"
	"cairn/httpapi/cli/internal/huntfiles"
	"cairn/httpapi/cli/internal/term"
	"cairn/httpapi/client"
	"cairn/httpapi/internal/authoring/importer"
	"cairn/httpapi/internal/authoring/merge"
	"cairn/httpapi/rest"
)

// importInto is "hunt import --into". It converts and merges on this computer, so that a source can be a directory, and
// its attachments are not bound by the limit of the API.
func importInto(ctx context.Context, a *command.App, c *client.Client, source string, flags importFlags) error {
	answers, err := flags.answers()
	if err != nil {
		return err
	}
	var etag string
	path := rest.HuntPath{Hunt: fsm.HuntID(flags.into)}
	hunt, err := client.Call(ctx, c, rest.GetHunt, path, nil, client.SaveETag(&etag))
	if err != nil {
		return err
	}
	if len(hunt.Document) == 0 {
		return fsm.Errorf(fsm.Forbidden, "only an organizer of hunt %s can import into it", hunt.ID)
	}

	var stored struct{ Occasion string }
	if err := json.Unmarshal(hunt.Document, &stored); err != nil {
		return err
	}
	flags.options.IntoLesson = stored.Occasion == document.Lesson

	// An upload reads a file at any offset, which an entry of a zip archive does not allow.
	dir, err := os.MkdirTemp("", "cairn-import-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	imported, err := readForMerge(ctx, a, source, dir, flags.options)
	if err != nil {
		return err
	}
	if err := imported.CleanFilesLike(hunt.Document); err != nil {
		return err
	}
	files, err := huntfiles.Resolve(imported.Document, confinedDir(dir))
	if err != nil {
		return err
	}
	files.SetHunt(hunt.ID)

	// An answer can raise another question: if a row is no correction of a clue, then the source lacks that clue.
	merged, err := imported.MergeInto(ctx, hunt.Document, answers)
	for err == nil && a.Interactive && !flags.dryRun && askOpen(a, merged.Questions, &answers) {
		merged, err = imported.MergeInto(ctx, hunt.Document, answers)
	}
	if err != nil {
		return err
	}
	open := reportOpen(a, merged.Questions)
	if flags.dryRun {
		return printMerge(a, hunt, merged, false)
	}
	if open != nil {
		return open
	}
	if len(merged.Changes) == 0 && !flags.revoke { // with it, the command may complete an interrupted correction
		return printMerge(a, hunt, merged, false)
	}
	misread := reportMisread(a, imported.Rows, merged)
	if len(misread) > 0 && !flags.force && !a.Ask("Import these rows as they were read?") {
		return fsm.Errorf(fsm.Conflict, "nothing was changed; check these rows, then add --columns or --force")
	}
	if catalog.IsUnderWay(hunt.State) { // a draft keeps the marks for a closer look
		for _, clue := range misread {
			clue.Review, clue.Unconfirmed = "", false
		}
	}

	if err := uploadFiles(ctx, a, c, files); err != nil {
		return err
	}
	hunt, err = replaceHunt(ctx, c, path, merged.Document.JSON(), etag, flags.revoke)
	if err != nil {
		return err
	}
	printWarnings(a, hunt.Warnings)
	return printMerge(a, hunt, merged, true)
}

// answers returns what the flags answer. --yes answers nothing here: it confirms only a change of the results, so that
// an organizer who adds it for one question does not also agree to another that the command has yet to ask.
func (f importFlags) answers() (answers merge.Answers, _ error) {
	switch f.changed {
	case "same":
		answers.Yes = append(answers.Yes, merge.Same, merge.Reworded)
	case "new":
		answers.No = append(answers.No, merge.Same, merge.Reworded)
	case "":
	default:
		return answers, command.Usagef("--changed must be same or new")
	}

	switch f.missing {
	case "remove":
		answers.Yes = append(answers.Yes, merge.Remove, merge.Clear)
	case "remove-clues":
		answers.Yes = append(answers.Yes, merge.Remove)
	case "keep":
		answers.No = append(answers.No, merge.Remove, merge.Clear)
	case "":
	default:
		return answers, command.Usagef("--missing must be keep, remove-clues or remove")
	}
	return answers, nil
}

// readForMerge converts a source, prints its notes, and copies its attachments to dir.
func readForMerge(
	ctx context.Context, a *command.App, source, dir string, options importer.Options,
) (imported *importer.Result, _ error) {
	options.ForMerge = true
	err := withImport(ctx, a, source, options, func(r *importer.Result) error {
		imported = r
		return copyFiles(r.Files, dir, false)
	})
	if err != nil {
		return nil, err
	}

	for _, column := range imported.Columns {
		if column.Unsure {
			fmt.Fprintln(a.Stderr, term.Printable(describeColumn(column)))
		}
	}
	printNotes(a, imported.Notes)
	return imported, nil
}

// wordingOf returns the words of a question. The command does not ask those of kind clear, but only reports them.
func wordingOf(q rest.ImportQuestion) string {
	switch q.Kind {
	case merge.Same:
		return fmt.Sprintf("Is %q a correction of %q, so that teams keep their solves?", q.After, q.Before)
	case merge.Reworded:
		return fmt.Sprintf("In %q, does %q mean the same as %q, so that teams keep their choice?",
			q.Title, q.After, q.Before)
	case merge.Remove:
		return fmt.Sprintf("The source lacks %q. Remove that clue? Teams keep its points.", q.Title)
	}
	return fmt.Sprintf("note: %q keeps %q in its %s, which the source lacks; --missing remove would remove that",
		q.Title, q.Before, q.Field)
}

// askOpen asks the questions that need an answer, and reports whether there were any.
func askOpen(a *command.App, questions []rest.ImportQuestion, answers *merge.Answers) (asked bool) {
	for _, q := range questions {
		if q.Answer != "" || q.Kind == merge.Clear {
			continue
		}
		asked = true
		if a.Ask(wordingOf(q)) {
			answers.Yes = append(answers.Yes, q.ID)
		} else {
			answers.No = append(answers.No, q.ID)
		}
	}
	return asked
}

// reportOpen prints the questions without an answer, and returns a Conflict if any of them needs one.
func reportOpen(a *command.App, questions []rest.ImportQuestion) error {
	open := map[string]bool{}
	for _, q := range questions {
		if q.Answer == "" {
			open[q.Kind] = true
			fmt.Fprintln(a.Stderr, term.Printable(wordingOf(q)))
		}
	}

	switch {
	case open[merge.Same], open[merge.Reworded]:
		return fsm.Errorf(fsm.Conflict, "nothing was changed; repeat the command with --changed same for corrections, "+
			"with --changed new for new clues or options, or in a terminal to decide for each row")
	case open[merge.Remove]:
		return fsm.Errorf(fsm.Conflict, "nothing was changed; repeat the command with --missing remove-clues to "+
			"remove the clues that the source lacks, or with --missing keep")
	}
	return nil
}

// reportMisread prints and returns the marked clues that an import changes. Only a list or a table has rows.
func reportMisread(a *command.App, rows []rest.ImportRow, merged *merge.Result) (misread []*document.Clue) {
	for i := range merged.Document.Clues {
		clue := &merged.Document.Clues[i]
		isOfClue := func(change rest.ImportChange) bool { return change.Clue == clue.ID }
		if clue.Review == "" || !slices.ContainsFunc(merged.Changes, isOfClue) {
			continue
		}

		line, reason := describeClue(clue), document.ExplainReview(clue.Review).Text
		if n := slices.IndexFunc(rows, func(r rest.ImportRow) bool { return r.Clue == clue.ID }); n >= 0 {
			line, reason = describeRow(rows[n]), rows[n].Unsure
		}
		if reason != "" {
			fmt.Fprintf(a.Stderr, "%s\n  unsure: %s\n", term.Printable(line), reason)
			misread = append(misread, clue)
		}
	}
	return misread
}

// printMerge lists the changes of an import.
func printMerge(a *command.App, hunt *rest.Hunt, merged *merge.Result, applied bool) error {
	body := struct {
		*rest.Hunt
		Applied   bool                  `json:"applied"`
		Changes   []rest.ImportChange   `json:"changes"`
		Questions []rest.ImportQuestion `json:"questions,omitempty"`
	}{Hunt: hunt, Applied: applied, Questions: merged.Questions}
	body.Changes = append([]rest.ImportChange{}, merged.Changes...) // an array, even if it is empty

	return a.Print(body, func(p *term.Page) {
		for _, change := range merged.Changes {
			p.Printf("%s\n", term.Printable(describeMergeChange(change)))
		}
		switch {
		case len(merged.Changes) == 0:
			p.Printf("The source changes nothing in hunt %s.\n", hunt.ID)
		case !applied:
			p.Printf("Hunt %s was not changed, because of --dry-run.\n", hunt.ID)
		default:
			p.Printf("Hunt %s is now version %d, %s.\n", hunt.ID, hunt.Version, describeState(hunt))
		}
		if slices.ContainsFunc(merged.Changes, func(c rest.ImportChange) bool { return c.Kind == merge.Restored }) {
			p.Printf("Check the restored clues: " +
				"pictures, hints, answers and unlocks that you had added do not return.\n")
		}
		printEditedKeys(p, hunt)
	})
}

// describeMergeChange returns a line such as `changed   Sky?: points from "10" to "20"`.
func describeMergeChange(c rest.ImportChange) string {
	if c.Kind != merge.Changed {
		return fmt.Sprintf("%-9s %s", c.Kind, cmp.Or(c.Title, "the clues"))
	}
	if c.Before == c.After { // as for a file with the same name and other content
		return fmt.Sprintf("%-9s %s: %s %q replaced", c.Kind, cmp.Or(c.Title, "the hunt"), c.Field, c.Before)
	}
	return fmt.Sprintf("%-9s %s: %s from %q to %q", c.Kind, cmp.Or(c.Title, "the hunt"), c.Field, c.Before, c.After)
}
