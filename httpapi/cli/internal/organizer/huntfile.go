package organizer

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/document/lint"
	"cairn/cluster/hunt/input"
	"cairn/cluster/hunt/plaintext"
	"cairn/cluster/hunt/play"
	"cairn/cluster/shell"
	"cairn/fsm"
	"cairn/httpapi/cli/internal/command"
	"cairn/httpapi/cli/internal/huntfiles"
	"cairn/httpapi/cli/internal/term"
	"cairn/httpapi/client"
	"cairn/httpapi/internal/authoring/rehearsal"
	"cairn/httpapi/rest"
)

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
		RunE: a.WithClient(func(ctx context.Context, c *client.Client, _ []string) error {
			if isArchive(a, file) {
				return createFromArchive(ctx, a, c, file, fsm.HuntID(id))
			} else if id != "" {
				return command.Usagef("--id applies only to an archive; change the id in %s", file)
			}
			return createHunt(ctx, a, c, file)
		}),
	}

	fileFlag(cmd, &file)
	cmd.Flags().StringVar(&id, "id", "", "give the hunt of an archive this `ID` instead of its own")
	return cmd
}

// createHunt creates a hunt from a hunt file. Its files follow, because an upload needs an existing hunt.
func createHunt(ctx context.Context, a *command.App, c *client.Client, file string) error {
	doc, files, err := readHunt(a, file)
	if err != nil {
		return err
	}

	var created bool
	h, err := client.Call(ctx, c, rest.CreateHunt, nil, doc.JSON(), client.SaveCreated(&created))
	if rejectsDefaults(doc, err) {
		doc.DropDefaultsVersion()
		h, err = client.Call(ctx, c, rest.CreateHunt, nil, doc.JSON(), client.SaveCreated(&created))
	}
	if err != nil {
		return err
	}
	if h.ID != doc.ID { // a creator's hunt
		files.SetHunt(h.ID)
		fmt.Fprintf(a.Stderr, "The server has added a suffix to the ID. Before \"hunt update\", write id: %s in %s.\n",
			h.ID, file)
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
}

// rejectsDefaults reports whether a node of version 2.1 may have rejected the field defaults, which every imported file
// has. Such a node gives an unknown field no code of its own. This program has found the document valid, so any other
// reason to reject it also applies without that field.
func rejectsDefaults(doc *document.Document, err error) bool {
	return doc.Defaults != 0 && fsm.KindOf(err) == fsm.Invalid
}

func huntUpdate(a *command.App) *cobra.Command {
	var file, ifMatch string
	var force, revoke bool
	cmd := &cobra.Command{
		Use:   "update -f FILE",
		Short: "Replace a hunt's document",
		Long: `Replace the document of the hunt whose ID is in the file. Once the command returns, no
new submission is judged under the old document. The file's state is ignored: use "hunt
draft", "hunt open", "hunt pause" and "hunt close". Without --if-match the command
replaces the current version and lists the changes, so check that it did not revert
someone else's edit. It asks first if the file lacks further answers, chosen codes, hints,
files or translations that the hunt has, such as an answer that a rejudge has accepted.

Teams keep the clues that they have unlocked, even if they have not played yet. To apply
a stricter unlock condition or a new route to them before play has begun, run
"hunt draft" and "hunt open".

Changes of points, scoring, first_solves, starts_at and ends_at apply to past solves too:
a solve counts if it lies within the new schedule, at the clue's new value. If the edit
changes a score, a time, a rank or a grade, takes open clues from teams, or voids answers
that wait for a judge, the command says so and asks. Without a terminal, it applies such
an edit only with --yes.

  - A higher price of a hint, a skip or a wrong guess applies only to later play. A
    lower price applies to the past too.
  - A removed clue keeps its points, bonuses, charges and times. To take them back,
    list it under revoked_clues.
  - A clue with a changed ID is a new clue, which every team can solve again for points.

If an edit of answers would judge past guesses differently, the command shows who would
gain and lose, and asks. With --revoke the key was wrong, and the guesses are judged again;
if that is interrupted, repeat the command. With --yes alone the key has changed, as after
a leak, and past verdicts stay.

To apply a corrected sheet, map or CTF, use "hunt import --into".`,
		Example: "  cairn hunt update -f hunt.yaml\n  cairn hunt update -f hunt.yaml --if-match v3-1",
		RunE: a.WithClient(func(ctx context.Context, c *client.Client, _ []string) error {
			return updateHunt(ctx, a, c, file, ifMatch, force, revoke)
		}),
	}

	fileFlag(cmd, &file)
	command.YesFlag(cmd)
	command.RevokeFlag(cmd, &revoke)
	cmd.Flags().BoolVar(&force, "force", false, "remove what the file lacks without being asked")
	cmd.Flags().StringVar(&ifMatch, "if-match", "", "replace only the version with this `ETAG`")
	return cmd
}

// updateHunt replaces the version of a hunt that has the given ETag, or the current one if that is empty.
func updateHunt(ctx context.Context, a *command.App, c *client.Client, file, etag string, force, revoke bool) error {
	// The file is read with the defaults of the hunt that it edits, so the hunt is fetched once its id is known.
	var before *rest.Hunt
	var current string
	var getErr error
	doc, files, err := readEdit(a, file, func(id fsm.HuntID) document.Defaults {
		before, getErr = client.Call(ctx, c, rest.GetHunt, rest.HuntPath{Hunt: id}, nil, client.SaveETag(&current))
		return defaultsOf(before)
	})
	if err != nil {
		return err
	}
	hunt := rest.HuntPath{Hunt: doc.ID}

	if etag != "" && etag != "*" && !strings.HasSuffix(etag, `"`) { // the shell removed the quotes
		etag = `"` + strings.TrimPrefix(etag, "W/") + `"`
	}
	switch {
	case etag != "":
		before = nil // the caller has named the version to replace
	case getErr != nil:
		return getErr
	default:
		etag = current
	}

	if before != nil && !force {
		if err := confirmOmissions(a, before, doc); err != nil {
			return err
		}
	}

	// The files come first, so that no team sees a link before its file.
	if err := uploadFiles(ctx, a, c, files); err != nil {
		return err
	}
	h, err := replaceHunt(ctx, c, hunt, doc.JSON(), etag, revoke)
	if rejectsDefaults(doc, err) {
		doc.DropDefaultsVersion()
		h, err = replaceHunt(ctx, c, hunt, doc.JSON(), etag, revoke)
	}
	if err != nil {
		return err
	}

	if before != nil && len(before.Document) > 0 {
		if fields := differences(before.Document, h.Document); len(fields) > 0 {
			fmt.Fprintf(a.Stderr, "Changed from version %d: %s.\n", before.Version, strings.Join(fields, ", "))
		}
	}
	warnEdit(a, h, doc, files)
	if stored, err := document.ParseStored(h.Document); err == nil { // in which imported rows have their earlier IDs
		doc = stored
	}
	warnRemovedClues(ctx, a, c, doc)
	return a.Print(h, func(p *term.Page) {
		p.Printf("Hunt %s is now version %d, %s.\n", h.ID, h.Version, describeState(h))
		printEditedKeys(p, h)
	})
}

// defaultsOf returns the defaults of a hunt, or those of a new hunt if h is nil or lacks its document.
func defaultsOf(h *rest.Hunt) document.Defaults {
	if h != nil {
		if doc, err := document.ParseStored(h.Document); err == nil {
			return doc.DefaultsInForce()
		}
	}
	return document.LatestDefaults
}

// confirmOmissions asks before an update removes work that may have been done since the file was written.
func confirmOmissions(a *command.App, hunt *rest.Hunt, file *document.Document) error {
	lacking := omissions(hunt.Document, file.JSON())
	if len(lacking) == 0 {
		return nil
	}

	fmt.Fprintf(a.Stderr, "Hunt %s has what the file lacks: %s.\n",
		hunt.ID, term.Printable(strings.Join(lacking, ", ")))
	if a.Ask("Remove that from the hunt?") {
		return nil
	}
	return fsm.Errorf(fsm.Conflict, "nothing was changed; to keep that, add it to the file or start from "+
		"\"cairn hunt export %s\"; to remove it, repeat the command with --force", hunt.ID)
}

// warnEdit reports a state in the file that an update has ignored, and the server's warnings that
// readHunt has not printed.
func warnEdit(a *command.App, h *rest.Hunt, doc *document.Document, files *huntfiles.Set) {
	switch {
	case h.State == "draft" && doc.State == "open":
		fmt.Fprintf(a.Stderr, "Hunt %s is still a draft and cannot be played; open it with \"cairn hunt open %s\".\n",
			h.ID, h.ID)
	case doc.State != h.State && doc.State != "open": // "open" is the default, so the file may not have set it
		fmt.Fprintf(a.Stderr, "The file says %s, but hunt %s stays %s: an update does not change the state.\n",
			doc.State, h.ID, h.State)
	}
	printed := append(lint.Warnings(context.Background(), doc), files.Warnings...)
	printWarnings(a, slices.DeleteFunc(slices.Clone(h.Warnings), func(w rest.FieldError) bool {
		return slices.ContainsFunc(printed, func(p document.Problem) bool {
			return p.Path == w.Path && p.Detail.Text == w.Detail
		})
	}))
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
		if gone && clue.Solved > 0 && !slices.Contains(doc.RevokedClues, string(clue.ID)) {
			fmt.Fprintf(a.Stderr,
				"Clue %s, solved by %s, was removed; its points are kept. If you only changed its ID, restore the "+
					"old ID, or teams can solve it again for points. To take the points away, list it under revoked_clues.\n",
				clue.ID, term.Count(clue.Solved, "team"))
		}
	}
}

func huntValidate(a *command.App) *cobra.Command {
	var file string
	cmd := &cobra.Command{
		Use:   "validate -f FILE",
		Short: "Validate a hunt file without a server",
		Long: `Validate a hunt file without a server. It reports every unknown field, wrong type,
unknown or duplicate ID, cycle, unreachable or unsolvable clue, missing file and exceeded
limit, with its location. Warnings go to stderr and do not make the file invalid. It also
lists the files that would be uploaded, and who would see them. For a hunt with offline
play, it shows which clues need a signal, and what to change.`,
		Example: "  cairn hunt validate -f hunt.yaml",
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
				ID       fsm.HuntID         `json:"id"`
				Rounds   int                `json:"rounds"`
				Clues    int                `json:"clues"`
				Warnings []rest.FieldError  `json:"warnings"`
				Files    []huntfiles.Entry  `json:"files,omitempty"`
				Offline  []rest.OfflineClue `json:"offline,omitempty"`
			}{doc.ID, len(doc.Rounds), len(doc.Clues), []rest.FieldError{}, files.Listing, rehearsal.OfflineClues(doc)}
			for _, w := range append(lint.Warnings(context.Background(), doc), files.Warnings...) {
				body.Warnings = append(body.Warnings, rest.FieldError{Path: w.Path, Detail: w.Detail.Text})
			}

			return a.Print(body, func(p *term.Page) {
				p.Printf("%s is valid: id %s, %s, %s.\n",
					file, doc.ID, term.Count(len(doc.Rounds), "round"), term.Count(len(doc.Clues), "clue"))
				printOfflineClues(p, body.Offline)
			})
		},
	}

	fileFlag(cmd, &file)
	return cmd
}

func printOfflineClues(p *term.Page, clues []rest.OfflineClue) {
	if len(clues) == 0 {
		return
	}

	where := map[bool]string{true: "offline", false: "online"}
	working := 0
	t := term.NewTable("=CLUE", "OPENS", "JUDGED", "=REASON")
	for _, c := range clues {
		var reasons []string
		for _, o := range c.Obstacles {
			reasons = append(reasons, o.Text)
		}
		if reasons == nil {
			working++
		}
		t.Add(c.Clue, where[c.Reachable], where[c.Judged], term.OrDash(strings.Join(reasons, " ")))
	}

	p.Printf("Clues that work without a signal: %d of %d.\n\n", working, len(clues))
	p.Table(t.WithoutEmpty("REASON"))
}

func fileFlag(cmd *cobra.Command, file *string) {
	cmd.Flags().StringVarP(file, "file", "f", "", "the hunt's `FILE`, JSON or YAML; - for standard input")
	cmd.MarkFlagRequired("file") // cannot fail: the flag was just declared
}

// readHunt reads and validates a hunt file, replaces its paths with media ids, and prints its
// problems and files on stderr. JSON is recognized by the file extension or, without one, by its content.
func readHunt(a *command.App, path string) (*document.Document, *huntfiles.Set, error) {
	return readEdit(a, path, func(fsm.HuntID) document.Defaults { return document.LatestDefaults })
}

// readEdit is readHunt for a file that edits a hunt, whose defaults the given function returns.
func readEdit(
	a *command.App, path string, defaults func(fsm.HuntID) document.Defaults,
) (*document.Document, *huntfiles.Set, error) {
	data, err := a.ReadFile(path, rest.MaxHuntBody)
	if err != nil {
		return nil, nil, err
	}
	data = plaintext.Unicode(data)
	parse := document.ParseDraftYAML
	ext := strings.ToLower(filepath.Ext(path))
	if ext == ".json" || (ext == "" && document.LooksLikeJSON(data)) {
		parse = document.ParseDraft
	}

	var files *huntfiles.Set
	var doc *document.Document
	draft, err := parse(context.Background(), data)
	if err == nil {
		doc, files, err = huntfiles.Load(draft.Editing(defaults(draft.ID())), directoryOf(path))
	}
	var warnings document.Problems
	if err == nil {
		var errs document.Problems
		if errs, warnings = lint.Check(context.Background(), doc); len(errs) > 0 {
			err = &document.Error{Problems: draft.Locate(errs)}
		}
	}

	if bad, ok := errors.AsType[*document.Error](err); ok {
		for _, p := range bad.Problems {
			fmt.Fprintf(a.Stderr, "%s: %s\n", path, term.Printable(p.String()))
		}
		return nil, nil, fsm.Errorf(fsm.Invalid, "%s is invalid: it has %s",
			path, term.Count(len(bad.Problems), "problem"))
	}
	if err == nil {
		for _, w := range append(warnings, files.Warnings...) {
			fmt.Fprintf(a.Stderr, "%s: warning: %s\n", path, term.Printable(w.String()))
		}
		listFiles(a, files)
	}
	return doc, files, err
}

// listFiles prints the files of a hunt, and who will see them, on stderr.
func listFiles(a *command.App, files *huntfiles.Set) {
	if len(files.Listing) == 0 {
		return
	}
	t := term.NewTable("=FILE", ">SIZE", "METADATA", "=VISIBLE TO")
	for _, e := range files.Listing {
		t.Add(term.Printable(e.Path), term.ByteSize(e.Size), term.OrDash(e.Metadata), e.VisibleTo)
	}
	p := term.NewPage(term.NewScreen(a.Stderr, a.Getenv))
	p.Table(t.WithoutEmpty("METADATA"))
	_ = p.Flush() // there is nowhere to report a failure
}

// uploadFiles uploads the files of a hunt that the cluster lacks.
func uploadFiles(ctx context.Context, a *command.App, c *client.Client, files *huntfiles.Set) error {
	progress, done := uploadProgress(a)
	n, err := files.Upload(ctx, c, progress)
	done()
	if err == nil && files.Len() > 0 {
		fmt.Fprintf(a.Stderr, "Uploaded %s; the hunt already had %d.\n", term.Count(n, "file"), files.Len()-n)
	}
	return err
}

// confinedDir is a directory whose symbolic links cannot lead outside it. A hunt file from someone
// else therefore cannot publish the organizer's other files.
type confinedDir string

func directoryOf(huntFile string) confinedDir { return confinedDir(filepath.Dir(huntFile)) }

func (d confinedDir) Open(name string) (fs.File, error)      { return inRoot(d, name, fs.FS.Open) }
func (d confinedDir) Stat(name string) (fs.FileInfo, error)  { return inRoot(d, name, fs.Stat) }
func (d confinedDir) Lstat(name string) (fs.FileInfo, error) { return inRoot(d, name, fs.Lstat) }
func (d confinedDir) ReadLink(name string) (string, error)   { return inRoot(d, name, fs.ReadLink) }

func inRoot[T any](d confinedDir, name string, op func(fs.FS, string) (T, error)) (result T, err error) {
	root, err := os.OpenRoot(string(d))
	if err != nil {
		return result, err
	}
	defer root.Close()
	return op(root.FS(), name)
}

func huntInit(a *command.App) *cobra.Command {
	var name string
	cmd := &cobra.Command{
		Use:   "init DIR",
		Short: "Start a hunt from an example",
		Long: `Copy an example hunt and its pictures into a new directory. No server is needed.

  school-yard    a detective story for children, at eight stations
  company-rally  photo tasks and puzzles for any town, with a slideshow
  museum         a self-guided trail for visitors
  city-trail     stations with QR codes, check-ins, pictures, a photo task and a map
  score-event    stations in any order against a time limit, on a street map
  puzzle-hunt    puzzles that feed a final one; teams register themselves
  interactive    a puzzle with a page of its own, which a team's phones solve together
  ctf            flags, a download, and a round that opens by score`,
		Example: "  cairn hunt init spring --example score-event",
		RunE: func(_ *cobra.Command, args []string) error {
			files, err := a.Example(name)
			if err != nil {
				return err
			}
			if entries, _ := os.ReadDir(args[0]); len(entries) > 0 {
				return fsm.Errorf(fsm.Conflict, "%s is not empty; name a new directory", args[0])
			}
			if err := os.CopyFS(args[0], files); err != nil {
				return err
			}

			file := filepath.Join(args[0], command.ExampleFile)
			return a.Print(map[string]string{"file": file}, func(p *term.Page) {
				p.Printf("Wrote %s. Edit it, then run: cairn hunt create -f %s\n", file, shell.Quote(file))
			})
		},
	}

	cmd.Flags().StringVar(&name, "example", command.DefaultExample, "the `NAME` of the example")
	return cmd
}

func huntTry(a *command.App) *cobra.Command {
	var file string
	var guess guessFlags
	var team fsm.TeamID
	cmd := &cobra.Command{
		Use:   "try -f FILE CLUE [ANSWER]",
		Short: "Judge a guess against a hunt file",
		Long: `Print the verdict that a team would get for its first guess at a clue. No server is needed,
and nothing is recorded. The exit code is 0 for any verdict.

Leave out ANSWER to try a check-in at --position. An answer that begins with a dash goes
after "--". A code without a value matches nothing, because the server generates it.`,
		Example: "  cairn hunt try -f hunt.yaml gate \"Cast iron\"\n  cairn hunt try -f hunt.yaml pier --position 47.20575,8.5",
		Args:    cobra.RangeArgs(1, 2),
		RunE: func(_ *cobra.Command, args []string) error {
			doc, _, err := readHunt(a, file)
			if err != nil {
				return err
			}
			in, err := guess.submission(append([]string{string(doc.ID)}, args...))
			if err != nil {
				return err
			}

			trial, err := play.Try(doc, team, input.Guess{
				Clue: in.Clue, Answer: in.Answer, Position: in.Position,
			})
			if err != nil {
				return err
			}

			return a.Print(trial, func(p *term.Page) {
				p.Printf("%s", strings.ReplaceAll(trial.Verdict, "_", " "))
				if trial.DistanceM > 0 {
					p.Printf(": %s m away", term.Thousands(int(math.Round(trial.DistanceM))))
				}
				p.Printf("\n")
				if trial.TeamAnswer != "" {
					p.Printf("The answer of team %s is %s\n", team, trial.TeamAnswer)
				}
				if trial.Reply != "" {
					p.Printf("%s\n", trial.Reply)
				}
			})
		},
	}

	fileFlag(cmd, &file)
	cmd.Flags().StringVar((*string)(&team), "team", "example", "the team's `ID`, for an answer that differs by team")
	cmd.Flags().StringVar(&guess.position, "position", "", "where the team is, as `LAT,LON`")
	cmd.Flags().Float64Var(&guess.accuracy, "accuracy", 5, "accuracy of --position in `METERS`")
	return cmd
}
