package organizer

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"cairn/cluster/hunt/document"
	"cairn/fsm"
	"cairn/httpapi/cli/internal/command"
	"cairn/httpapi/cli/internal/term"
	"cairn/httpapi/client"
	"cairn/httpapi/internal/authoring/importer"
	"cairn/httpapi/internal/authoring/importer/schema"
	"cairn/httpapi/rest"
)

// importFlags are the flags of "hunt import".
type importFlags struct {
	options               importer.Options
	choices               schema.WrittenChoices
	dir                   string
	dryRun, force, revoke bool

	into, changed, missing string
}

func huntImport(a *command.App) *cobra.Command {
	var flags importFlags
	cmd := &cobra.Command{
		Use:   "import PATH",
		Short: "Convert a list, a map, a course, a spreadsheet or a CTF to a hunt file",
		Long: `Convert a file or a directory to a hunt file, without a server. The format is detected from
the content: a list in plain text, a table as CSV or .xlsx, GPX, KML or KMZ, GeoJSON,
IOF XML 3.0 course data, a tree of ctfcli challenge.yml files, or a CTFd export. A
directory may be given as a zip archive, and - is standard input.

For a list, stderr shows what each line was read as, such as a task, an option or an answer.
For a list or a table, it shows what each row became. A row that may have been misread
gets the field review, and the hunt cannot open until you remove it. --occasion selects the
hunt's defaults, and --making what a row without an answer becomes.

A column with an unknown header is left out. If it may hold the tasks or the answers, the
command prints the columns and fails, until --columns and --header-row say what they are.

The hunt file goes to stdout, and everything that could not be carried over is listed on
stderr. A note names up to 10 items, and all of them with -o json. Attachments and pictures
are copied to files/ under --dir, where the hunt file must be saved too. They are taken
only from inside the given directory or archive.

With --into, the source corrects a hunt on the server, and the command lists the changes.
Only the fields that the source has are changed, and an empty cell changes nothing. Teams
keep their play in rows that were moved, corrected, renamed or restored. The command asks:

  - whether a row or a right option in other words is a correction; --changed answers;
  - before it removes a clue that the source lacks; --missing answers;
  - before it imports a row that may have been misread; --force answers. In an open hunt,
    that also confirms the row;
  - before it changes results, or takes clues from teams; --yes answers;
  - whether a key was wrong or has changed, if past guesses depend on that; --revoke or
    --yes answers.

Without a terminal, it changes nothing while a question is open.`,
		Example: "  cairn hunt import riddles.txt --occasion party > hunt.yaml\n" +
			"  cairn hunt import stations.kmz > hunt.yaml\n" +
			"  cairn hunt import courses.xml --course Long > hunt.yaml\n" +
			"  cairn hunt import challenges/ --dir ctf > ctf/hunt.yaml\n" +
			"  cairn hunt import quiz.xlsx --columns B=answer,C=wrong_option > hunt.yaml\n" +
			"  cairn hunt import quiz.xlsx --into pub-quiz",
		RunE: func(cmd *cobra.Command, args []string) error {
			choices, err := flags.choices.Parse(schema.Meanings)
			if err != nil {
				return command.Usagef("%v", err)
			}
			flags.options.Choices = choices
			if flags.into != "" {
				return a.WithClient(func(ctx context.Context, c *client.Client, _ []string) error {
					return importInto(ctx, a, c, args[0], flags)
				})(cmd, args)
			} else if flags.changed+flags.missing != "" || flags.revoke {
				return command.Usagef("--changed, --missing and --revoke need --into")
			}
			return withImport(cmd.Context(), a, args[0], flags.options, func(r *importer.Result) error {
				return writeImport(a, r, flags)
			})
		},
	}

	f := cmd.Flags()
	o := &flags.options
	f.StringVar(&o.Occasion, "occasion", "", "the hunt's `OCCASION`: party, lesson, photos or walk")
	f.StringVar(&o.Making, "making", "", "`WHAT` a list or a table becomes: riddles, quiz, photos or walk")
	f.StringVar(&o.Order, "order", "", "the `ORDER` in which its rows open: fixed or free")
	f.StringVar(&o.Language, "language", "", "the `CODE` of the language of its answers, such as de")
	f.BoolVar(&o.Young, "young", false, "accept answers with a typo, for young children")
	f.StringVar(&o.Kind, "kind", "", "the `KIND` of all rows: "+strings.Join(importer.Kinds, ", "))
	f.IntVar(&o.Points, "points", 0, "the `POINTS` of all rows")
	f.StringVar(&o.Course, "course", "", "import only the course with this `NAME` from IOF course data")
	addTableFlags(f, &flags.choices, "A=prompt,C=answer")
	f.StringVar(&flags.choices.Separator, "separator", "", "the `TEXT` between the answers in a cell, or none")
	f.StringVar(&flags.dir, "dir", ".", "the `DIRECTORY` of the hunt file, to which attachments are copied")
	f.BoolVar(&flags.dryRun, "dry-run", false, "print the result, but copy no attachments and change no hunt")
	f.BoolVar(&flags.force, "force", false,
		"replace attachments that exist with other content; with --into, import rows that may have been misread")

	f.StringVar(&flags.into, "into", "", "correct the hunt with this `ID`, instead of printing a hunt file")
	f.StringVar(&flags.changed, "changed", "", "`WHAT` rows are that only resemble a clue of that hunt: same or new")
	f.StringVar(&flags.missing, "missing", "",
		"`WHAT` to do with clues and values that the source lacks: keep, remove-clues or remove")
	command.YesFlag(cmd)
	command.RevokeFlag(cmd, &flags.revoke)
	for _, setting := range []string{"occasion", "order", "language", "young", "dir"} {
		cmd.MarkFlagsMutuallyExclusive("into", setting)
	}
	return cmd
}

// withImport imports a source, and calls use while the source is open.
func withImport(
	ctx context.Context, a *command.App, source string, o importer.Options, use func(*importer.Result) error,
) error {
	done := func(r *importer.Result, err error) error {
		if err != nil {
			return err
		}
		if err := askAboutTable(a, r.Table, r.Columns, schema.Meanings); err != nil {
			return err
		}
		return use(r)
	}

	if source == "-" {
		data, err := a.ReadFile(source, importer.MaxFile)
		if err != nil {
			return err
		}
		return done(importer.Read(ctx, bytes.NewReader(data), int64(len(data)), o))
	}

	f, err := os.Open(source)
	if err != nil {
		return err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return err
	}
	if o.Name, err = filepath.Abs(source); err != nil {
		return err
	}
	if !info.IsDir() {
		return done(importer.Read(ctx, f, info.Size(), o))
	}

	// A Root does not follow links that leave the directory, so an import cannot pick up the user's other files.
	root, err := os.OpenRoot(source)
	if err != nil {
		return err
	}
	defer root.Close()
	return done(importer.ReadTree(ctx, root.FS(), o))
}

func writeImport(a *command.App, r *importer.Result, flags importFlags) error {
	body := struct {
		Format   string              `json:"format"`
		Document json.RawMessage     `json:"document"`
		Files    []string            `json:"files"`
		Notes    []rest.ImportNote   `json:"notes"`
		Columns  []rest.ImportColumn `json:"columns,omitempty"`
		Making   string              `json:"making,omitempty"`
		Rows     []rest.ImportRow    `json:"rows,omitempty"`
		Lines    []rest.ImportLine   `json:"lines,omitempty"`
	}{
		Format:  r.Format,
		Files:   []string{},
		Notes:   r.Notes,
		Columns: r.Columns,
		Making:  r.Making,
		Rows:    r.Rows,
		Lines:   r.Lines,
	}

	if err := printLines(a, r); err != nil {
		return err
	}
	for _, c := range r.Columns {
		fmt.Fprintln(a.Stderr, term.Printable(describeColumn(c)))
	}
	for _, row := range r.Rows {
		fmt.Fprintln(a.Stderr, term.Printable(describeRow(row)))
		if row.Unsure != "" {
			fmt.Fprintf(a.Stderr, "  unsure: %s\n", row.Unsure)
		}
	}
	printNotes(a, r.Notes)
	for _, f := range r.Files {
		body.Files = append(body.Files, f.Path)
	}

	summary := fmt.Sprintf("Imported %s from %s, with %s.",
		term.Count(len(r.Document.Clues), "clue"), r.Format, term.Count(len(r.Notes), "note"))
	if r.Making != "" && flags.options.Making+flags.options.Occasion == "" {
		summary += fmt.Sprintf(" The rows suggest --making %s, which was used.", r.Making)
	}
	if n := countMarks(r.Document); n > 0 {
		summary += fmt.Sprintf(` Check %s with the field review. The hunt is a draft that cannot open until you `+
			`remove that field, in the file or with "cairn hunt confirm".`, term.Count(n, "clue"))
	}
	files := term.Count(len(r.Files), "file")
	to := filepath.Join(flags.dir, "files")
	switch {
	case len(r.Files) == 0:
	case flags.dryRun:
		summary += fmt.Sprintf(" Without --dry-run, %s would be copied to %s.", files, to)
	default:
		if err := copyFiles(r.Files, flags.dir, flags.force); err != nil {
			return err
		}
		summary += fmt.Sprintf(" Copied %s to %s.", files, to)
	}
	fmt.Fprintln(a.Stderr, summary)

	if a.WantsJSON() {
		body.Document = r.Document.JSON()
		return a.PrintJSON(body)
	}
	_, err := a.Stdout.Write(r.Document.YAML())
	return err
}

func countMarks(doc *document.Document) (n int) {
	for i := range doc.Clues {
		if doc.Clues[i].Review != "" {
			n++
		}
	}
	return n
}

// printNotes prints the notes of an import of clues or teams on stderr.
func printNotes(a *command.App, notes []rest.ImportNote) {
	for _, n := range notes {
		fmt.Fprintf(a.Stderr, "note: %s\n", term.Printable(importer.NoteText(n)))
	}
}

// printLines prints each line of a list beside what it was read as.
func printLines(a *command.App, r *importer.Result) error {
	if len(r.Lines) == 0 {
		return nil
	}

	table := term.NewTable("LINE", "ROW", "READ AS", "TEXT")
	for i, line := range r.Lines {
		text := strings.Join(strings.Fields(r.SourceLines[i]), " ")
		if text == "" {
			continue
		}
		row := "-"
		if line.Row > 0 {
			row = strconv.Itoa(line.Row)
		}
		roles := strings.Join(append([]string{line.Role}, line.Also...), ", ")
		table.Add(i+1, row, roles, text)
	}
	return table.Write(a.Stderr, 0, func(title string) string { return title })
}

// describeRow returns a line such as `line 3: text, 10 points: "What has keys?" -> piano; keyboard`.
func describeRow(r rest.ImportRow) string {
	task := cmp.Or(r.Task, strings.Join(r.Other[schema.Title], " "))
	line := fmt.Sprintf("line %d: %s, %s: %s", r.Line, r.Kind, term.Count(int(*r.Points), "point"), quoteStart(task))
	if len(r.Answers) > 0 {
		line += " -> " + strings.Join(r.Answers, "; ")
	}
	if len(r.Options) > 0 {
		line += fmt.Sprintf(" (of %s)", term.Count(len(r.Options), "option"))
	}
	return line
}

// quoteStart quotes the start of a task, on one line.
func quoteStart(task string) string {
	const most = 60
	start := []rune(strings.Join(strings.Fields(task), " "))
	if len(start) > most {
		start = append(start[:most-1], '…')
	}
	return `"` + string(start) + `"`
}

// copyFiles copies attachments into dir, and never through a link that leaves it. Unless force is
// set, it writes nothing if a file exists with other content.
func copyFiles(files []importer.File, dir string, force bool) error {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	root, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer root.Close()

	var changed []importer.File
	for _, f := range files {
		have, err := digest(root.Open(f.Path))
		if errors.Is(err, fs.ErrNotExist) {
			changed = append(changed, f)
			continue
		}
		want, sourceErr := digest(f.Open())
		err = errors.Join(err, sourceErr)
		switch {
		case err != nil:
			return fmt.Errorf("compare %s: %w", f.Path, err)
		case have != want && !force:
			return fsm.Errorf(fsm.Conflict, "%s exists with other content; use another --dir, or --force to replace it",
				filepath.Join(dir, f.Path))
		case have != want:
			changed = append(changed, f)
		}
	}

	for _, f := range changed {
		if err := copyFile(root, f); err != nil {
			return fmt.Errorf("copy %s: %w", f.Path, err)
		}
	}
	return nil
}

func copyFile(root *os.Root, f importer.File) error {
	in, err := f.Open()
	if err != nil {
		return err
	}
	defer in.Close()
	if err := root.MkdirAll(path.Dir(f.Path), 0o755); err != nil {
		return err
	}
	out, err := root.Create(f.Path)
	if err != nil {
		return err
	}
	_, err = io.Copy(out, in)
	if err = errors.Join(err, out.Close()); err != nil {
		return errors.Join(err, root.Remove(f.Path)) // a part of the file would be uploaded as the whole
	}
	return nil
}

// digest returns the SHA-256 of a file that was just opened, and closes it.
func digest(f io.ReadCloser, err error) (string, error) {
	if err != nil {
		return "", err
	}
	defer f.Close()
	sum := sha256.New()
	_, err = io.Copy(sum, f)
	return string(sum.Sum(nil)), err
}
