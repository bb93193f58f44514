package operator

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"cairn/cluster/restore"
	"cairn/cluster/shell"
	"cairn/fsm"
	"cairn/httpapi/cli/internal/command"
	"cairn/httpapi/cli/internal/term"
	"cairn/httpapi/server"
	"cairn/store"
	"cairn/store/backup"
	"cairn/store/backup/repository"
)

// maxMissingShown is the number of missing files that a warning names.
const maxMissingShown = 10

// backupSources is the help for the argument that backupInput reads.
const backupSources = `

FILE may also be s3://BUCKET/KEY, or the directory or s3://BUCKET[/PREFIX] of --backup-to,
which selects the newest backup there, or the last one before --at.`

// backupInput reads the archive of an offline command, and shows the progress.
type backupInput struct {
	app        *command.App
	cmd        *cobra.Command
	from       server.Backups
	identities []string
	keyFile    string
	keys       backup.NodeIdentity // reads keyFile at most once, because it may be a pipe
	data       string              // the directory of a restore, which must not contain keyFile
	at         string

	line  func() *term.StatusLine
	verb  string
	began time.Time
}

func newBackupInput(a *command.App, cmd *cobra.Command) *backupInput {
	in := &backupInput{app: a, cmd: cmd}
	in.line = sync.OnceValue(a.StatusLine)
	in.from.Outages = &server.Outages{Report: func(format string, args ...any) { in.line().Printf(format, args...) }}
	command.BackupServerFlags(cmd.Flags(), &in.from.Endpoint, &in.from.Region)
	cmd.Flags().StringArrayVar(&in.identities, "identity", nil,
		"decrypt with the age private key in `FILE`; may be repeated")
	command.KeyFileFlag(cmd.Flags(), &in.keyFile)
	in.keys = sync.OnceValues(func() (store.Keys, error) { return store.ReadKeyFile(in.keyFile, in.data) })
	cmd.Flags().StringVar(&in.at, "at", "",
		"use the last scheduled backup before this `TIME`, which may be an age such as 15m")
	return in
}

// begin starts the progress of a pass over the archive.
func (in *backupInput) begin(verb string) {
	in.verb = verb
	in.began = time.Now()
}

func (in *backupInput) progress(offset, size int64) {
	in.showProgress("KiB", int(offset>>10), int(size>>10))
}

func (in *backupInput) showProgress(unit string, done, total int) {
	in.line().Update(func(columns int) string {
		label := in.verb + ", in " + unit + ": "
		return label + term.Bar(max(columns-len(label), 0), done, total, time.Since(in.began))
	})
}

// seekableArchive reports the progress of each pass over an archive.
type seekableArchive struct {
	archive  io.ReadSeeker
	offset   int64
	progress func(offset int64)
}

func (s *seekableArchive) Read(p []byte) (int, error) {
	n, err := s.archive.Read(p)
	s.offset += int64(n)
	s.progress(s.offset)
	return n, err
}

func (s *seekableArchive) Seek(offset int64, whence int) (_ int64, err error) {
	s.offset, err = s.archive.Seek(offset, whence)
	return s.offset, err
}

// read passes a backup to use. path names a backup or a destination, or is "-" for standard input.
func (in *backupInput) read(path, verb string, use func(restore.Source) error) error {
	locations, err := in.locate(path)
	if err != nil {
		return err
	}
	if locations[0] == path {
		return in.readOne(path, verb, use)
	}

	if in.at == "" {
		fmt.Fprintf(in.app.Stderr, "The newest backup is %s\n", locations[0])
	} else {
		fmt.Fprintf(in.app.Stderr, "The last backup before that time is %s\n", locations[0])
	}
	if err = in.readOne(locations[0], verb, use); errors.Is(err, backup.ErrCorrupt) && len(locations) > 1 {
		return fmt.Errorf("%w\nThe backup before it is %s", err, locations[1])
	}
	return err
}

// search is like read, but goes on to the earlier backups of a destination while use returns NotFound.
func (in *backupInput) search(path, verb string, use func(restore.Source) error) error {
	locations, err := in.locate(path)
	if err != nil {
		return err
	}
	if locations[0] == path {
		return in.readOne(path, verb, use)
	}

	var notFound error
	for i, location := range locations {
		switch err = in.readOne(location, fmt.Sprintf("%s backup %d of %d", verb, i+1, len(locations)), use); {
		case err == nil:
			fmt.Fprintf(in.app.Stderr, "Found in %s\n", location)
			return nil
		case errors.Is(err, backup.ErrCorrupt), errors.Is(err, repository.ErrExpired), errors.Is(err, fs.ErrNotExist):
			fmt.Fprintf(in.app.Stderr, "Warning: skipping %s: %v\n", location, err)
		case fsm.KindOf(err) != fsm.NotFound:
			return err
		default:
			notFound = err
		}
	}
	if notFound == nil {
		return err
	}
	return fmt.Errorf("not found in any of %s in %s: %w", term.Count(len(locations), "backup"), path, notFound)
}

// locate returns the backups that path and --at stand for, the newest first, and at least one.
func (in *backupInput) locate(path string) ([]string, error) {
	at, err := command.ParsePast("--at", in.at)
	in.from.To = path
	switch {
	case err != nil:
		return nil, err
	case in.from.NamesSeveral():
		return in.from.Until(in.cmd.Context(), at, in.app.Stderr)
	case in.at != "":
		return nil, command.Usagef("--at needs the directory or s3://BUCKET[/PREFIX] of --backup-to, not one backup")
	}
	return []string{path}, nil
}

// readOne is read for one backup. The source is rereadable unless it is standard input or a pipe.
func (in *backupInput) readOne(location, verb string, use func(restore.Source) error) error {
	defer in.line().Clear()
	in.begin(verb)

	source, err := server.BackupSource(in.identities)
	if err != nil {
		return command.Usagef("--identity: %v", err)
	}
	if in.keyFile != "" {
		source.Identities = append(source.Identities, in.keys)
	}

	in.from.To = location
	switch {
	case location == "-":
		source.Archive = in.counted(in.app.Stdin)
	case strings.HasSuffix(location, repository.Extension):
		source.Incremental, err = in.from.OpenIncremental(in.cmd.Context(), source.Identities)
		source.Progress = func(done, total int) { in.showProgress("objects", done, total) }
	default:
		var f io.ReadSeekCloser
		if f, err = in.from.OpenArchive(in.cmd.Context()); err == nil {
			defer f.Close()
			source.Archive, err = in.measured(f)
		}
	}
	if errors.Is(err, fs.ErrNotExist) {
		return command.Usagef("%w", err)
	}

	if err == nil {
		err = use(source)
	}
	if errors.Is(err, backup.ErrEncrypted) {
		return fmt.Errorf("%w: name the file with the recipient's private key in --identity, or, for a server's "+
			"local backups, its --key-file", err)
	}
	return err
}

// counted shows how much of an archive of unknown size has been read.
func (in *backupInput) counted(archive io.Reader) io.Reader {
	progress := func(n int64) { in.progress(n, 0) }
	return io.TeeReader(archive, &command.CountingWriter{Writer: io.Discard, Progress: progress})
}

// measured shows a progress bar for a file. Seeking gives its size, unless it is a named pipe.
func (in *backupInput) measured(f io.ReadSeeker) (io.Reader, error) {
	size, err := f.Seek(0, io.SeekEnd)
	if err != nil {
		return in.counted(f), nil
	}
	_, err = f.Seek(0, io.SeekStart)
	return &seekableArchive{archive: f, progress: func(n int64) { in.progress(n, size) }}, err
}

// backupReport completes a command that reads an archive and prints its summary.
func backupReport(
	a *command.App, cmd *cobra.Command, verb string, mustBeComplete bool,
	read func(context.Context, restore.Source) (*restore.Summary, error),
	text func(*term.Page, *restore.Summary),
) *cobra.Command {
	in := newBackupInput(a, cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		var s *restore.Summary
		if err := in.read(args[0], verb, func(source restore.Source) (err error) {
			s, err = read(cmd.Context(), source)
			return err
		}); err != nil {
			return err
		}
		warnMissingFiles(a, s)
		if err := a.Print(s, func(p *term.Page) { text(p, s) }); err != nil || !mustBeComplete || s.Complete() {
			return err
		}
		return errors.New("the backup is incomplete")
	}
	return cmd
}

func backupInspect(a *command.App) *cobra.Command {
	return backupReport(a, &cobra.Command{
		Use:   "inspect FILE",
		Short: "Show what a backup holds",
		Long: `Show where and when a backup was taken, and its hunts. It needs no cluster. It does not
read the uploaded files; "cairn backup verify" does. FILE may be - for standard input.` + backupSources,
		Example: "  cairn backup inspect spring.backup",
	}, "Reading", false, restore.Inspect, backupText)
}

func backupText(p *term.Page, s *restore.Summary) {
	p.Printf("backup      %s\ncluster     %s\nstarted     %s\nversion     %s\nencrypted   %s\n",
		s.ID, s.Cluster, backupTime(s), s.Version, term.YesNo(s.Encrypted))
	p.Printf("partitions  %d\ntokens      %d\nwebhooks    %d\nfiles       %s (%s)\n",
		s.Partitions, s.Tokens, s.Webhooks, term.Thousands(s.Files), term.ByteSize(s.FileBytes))
	if len(s.Hunts) == 0 {
		p.Printf("\nIt has no hunts.\n")
		return
	}
	t := term.NewTable("HUNT", "STATE", ">TEAMS", ">EVENTS", ">FILES")
	for _, h := range s.Hunts {
		t.Add(h.ID, h.State, h.Teams, h.Events, h.Files)
	}
	p.Printf("\n")
	p.Table(t)
}

func backupVerify(a *command.App) *cobra.Command {
	return backupReport(a, &cobra.Command{
		Use:   "verify FILE",
		Short: "Check that a backup can be restored",
		Long: `Read a whole backup, and check that every checksum matches, that every state loads in this
build, that no partition is missing, and that every uploaded file is present. It needs no
cluster and writes nothing. FILE may be - for standard input.

It fails if anything is damaged, or if a hunt is lost. Uploads that were deleted during the
backup, or that the cluster had lost, cause only a warning.` + backupSources,
		Example: "  cairn backup verify spring.backup\n  cairn backup verify spring.backup.age --identity key.txt",
	}, "Verifying", true, restore.Verify, func(p *term.Page, s *restore.Summary) {
		if !s.Complete() {
			p.Printf("Only a part of the backup of %s can be restored.\n", backupTime(s))
			return
		}
		p.Printf("The backup can be restored: %s, as of %s.\n", backupContents(s), backupTime(s))
	})
}

func backupTime(s *restore.Summary) string { return s.Started.UTC().Format(time.RFC3339) }

func backupContents(s *restore.Summary) string {
	teams := 0
	for _, h := range s.Hunts {
		teams += h.Teams
	}
	return fmt.Sprintf("%s, %s and %s",
		term.Count(len(s.Hunts), "hunt"), term.Count(teams, "team"), term.Count(s.Files-len(s.MissingFiles), "file"))
}

func warnMissingFiles(a *command.App, s *restore.Summary) {
	if s.DamagedFiles > 0 {
		fmt.Fprintf(a.Stderr, "Warning: the destination has lost or damaged %s of this backup.\n",
			term.Count(s.DamagedFiles, "file"))
	}
	if lost := s.LostHunts; len(lost) > 0 {
		fmt.Fprintf(a.Stderr, "Warning: the backup lacks the clues or the teams of %s. Delete nothing; "+
			"\"cairn backup repair\" takes them from an earlier backup.\n", term.Count(len(lost), "hunt"))
		for _, id := range lost {
			fmt.Fprintln(a.Stderr, "  "+id)
		}
	}

	if len(s.MissingFiles) == 0 {
		return
	}
	fmt.Fprintf(a.Stderr,
		"Warning: the backup lacks %s, deleted while it was taken or lost before. Uploading a file again repairs it.\n",
		term.Count(len(s.MissingFiles), "uploaded file"))
	for _, hash := range s.MissingFiles[:min(len(s.MissingFiles), maxMissingShown)] {
		fmt.Fprintln(a.Stderr, "  "+hash)
	}
	if len(s.MissingFiles) > maxMissingShown {
		fmt.Fprintln(a.Stderr, "  -o json lists all of them.")
	}
}

const revocationWarning = `Warning: tokens and team cards that were revoked after %s work again, and data
that was erased since is back. Disqualifications, rejected photos and edits since the backup are undone.
Check "cairn token list", and repeat those acts before players return. Prizes are suspended.
Check each team that starts its clock after the restore.
Cairn never deletes the old cluster's backups, or its files in --media. Delete them once it is replaced.
`

// retentionNotice says what the restore of a backup with a feature level does to privacy.retain.
func retentionNotice(level uint32) string {
	if level < 7 {
		return "The periods of privacy.retain start again, because the backup predates the upgrade to version 2.2."
	}
	return "Personal data whose date has passed is kept for seven days. " +
		`"cairn hunt erase HUNT --overdue" erases it sooner.`
}

func backupRestore(a *command.App) *cobra.Command {
	var target restore.Target
	var later string
	cmd := &cobra.Command{
		Use:   "restore FILE --data DIR",
		Short: "Prepare the first node of a new cluster from a backup",
		Long: `Verify a backup, and write it to an empty data directory. Do this for one node only. Start
that node with "cairn serve", and let the others join it with empty directories.

The result is a new cluster, with a new id and CA, that cannot connect to the old one.
Admin, organizer, judge and team tokens, join codes, printed codes and idempotency keys
still work. Join tokens do not; the first start delivers a new one.

The erasures and revocations that followed the backup are repeated and listed, as far as
later backups of the same history have them. If those have deletions or resets, the command
asks whether to undo them; a script answers with --undo-deletions or --undo-deletions=false.
For a downloaded backup, name the scheduled backups in --later.

Webhooks are deleted, so that a rehearsal sends nothing to their receivers. To replace the
old cluster, add --keep-webhooks.

The backup is read once, so FILE may be - for standard input. An outage of its store is
waited out. If the command is interrupted, no node starts on the directory until it has
been run again.` + backupSources,
		Example: `  cairn backup restore spring.backup --data /var/lib/cairn --keep-webhooks
  cairn backup restore /mnt/backups --at 20m --undo-deletions --data /var/lib/cairn --keep-webhooks
  cairn backup restore s3://bucket/cairn --identity key.txt --data ./rehearsal`,
	}

	in := newBackupInput(a, cmd)
	cmd.Flags().StringVar(&in.data, "data", "", "the new node's `DIR`, which must be empty or missing")
	cmd.Flags().BoolVar(&target.KeepWebhooks, "keep-webhooks", false, "continue to deliver the old cluster's webhooks")
	target.UndoDeletions = in.askAboutDeletions()
	cmd.Flags().StringVar(&later, "later", "",
		"look for later backups in this `DESTINATION`, and not beside the backup")

	cmd.RunE = func(cmd *cobra.Command, args []string) (err error) {
		data := server.DataDir{Path: in.data, KeyFile: in.keyFile}
		if data.Path == "" {
			return command.Usagef("--data DIR is required: the new node's data directory")
		}
		if target.Store.Keys, err = in.keys(); err != nil {
			return err
		}

		var r *restore.Result
		if err := in.read(args[0], "Restoring", func(source restore.Source) (err error) {
			target.Later = in.findLater(later)
			r, err = server.Restore(cmd.Context(), source, data.Path, target, a.Stderr)
			return err
		}); err != nil {
			return err
		}

		warnMissingFiles(a, r.Backup)
		for _, warning := range r.Removals.Warnings {
			fmt.Fprintf(a.Stderr, "Warning: %s.\n", warning)
		}
		fmt.Fprintf(a.Stderr, revocationWarning, r.Removals.Until.UTC().Format(time.RFC3339))
		fmt.Fprintln(a.Stderr, retentionNotice(r.Backup.Level))
		return a.Print(r, func(p *term.Page) { restoreText(p, r, data) })
	}
	return cmd
}

// findLater returns the search for the successors of the backup that is being read, or nil if there is no place to
// search. Without a destination, that place is beside a scheduled backup.
func (in *backupInput) findLater(destination string) restore.FindLater {
	from := in.from
	dir, name := filepath.Split(from.To)
	if destination == "" && !strings.HasPrefix(name, "cairn-") {
		return nil
	}
	from.To = cmp.Or(destination, dir, ".")
	return from.Later(in.cmd.Context(), func(location string, use func(restore.Source) error) error {
		return in.readOne(location, "Reading a later backup", use)
	})
}

func removalsText(p *term.Page, heading string, removals []restore.Removal) {
	if len(removals) == 0 {
		return
	}
	t := term.NewTable("TIME", "ACTION", "HUNT", "TARGET", "DETAIL")
	for _, r := range removals {
		t.Add(r.At.Format(time.RFC3339), r.Action, r.Hunt, r.Target, r.Detail)
	}
	p.Printf("\n%s\n", heading)
	p.Table(t)
}

func restoreText(p *term.Page, r *restore.Result, data server.DataDir) {
	p.Printf("Restored %s, as of %s, into the new cluster %s.\n",
		backupContents(r.Backup), backupTime(r.Backup), r.Cluster)
	if len(r.Backup.Hunts) == 0 {
		p.Printf(
			"Warning: this backup of cluster %s has no hunts. Nodes that restart with empty directories form a new "+
				"cluster\nand back it up, so look for a backup of an earlier cluster.\n", r.Backup.Cluster,
		)
	}

	switch n := r.Backup.Webhooks; {
	case n > 0 && r.WebhooksKept:
		p.Printf("Kept %s. Deliveries continue when the node starts.\n", term.Count(n, "webhook"))
	case n > 0:
		p.Printf("Deleted %s. To keep webhooks, restore into a new directory with --keep-webhooks.\n",
			term.Count(n, "webhook"))
	}

	removalsText(p, "Repeated from later backups:", r.Removals.Repeated)
	repeated := func(actions ...string) bool {
		return slices.ContainsFunc(r.Removals.Repeated, func(r restore.Removal) bool {
			return slices.Contains(actions, r.Action)
		})
	}
	if repeated("team.rotate_token", "team.replace_join_code") {
		p.Printf("Teams whose token or join code was replaced have yet another code. Print their cards again.\n")
	}
	if repeated("hunt.transfer") {
		p.Printf("Transferred hunts belong to the admin. Transfer them again.\n")
	}
	removalsText(p, "Undone, as you have chosen:", r.Removals.Declined)

	flags := "--data " + shell.Quote(data.Path)
	if data.KeyFile != "" {
		flags += " --key-file " + shell.Quote(data.KeyFile)
	}
	p.Printf(
		"\nStart this node, adding its usual flags or --config:\n\n  cairn serve %s\n\nOnce it runs, let the other "+
			"nodes join it with new directories.\n", flags,
	)
	if r.AdminTokens == 0 {
		p.Printf("\nNo permanent admin token remains. Once the node runs, get one on its machine, adding its --addr:"+
			"\n\n  cairn token create --role admin %s\n", flags)
	}
}
