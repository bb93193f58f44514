package operator

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	scheduled "cairn/cluster/backup"
	"cairn/fsm"
	"cairn/httpapi/cli/internal/command"
	"cairn/httpapi/cli/internal/term"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
	"cairn/httpapi/server"
	"cairn/store"
	"cairn/store/backup"
)

// backupAttempts is how often "backup create" begins a backup.
const backupAttempts = 5

func backupCommand(a *command.App) *cobra.Command {
	return command.Group("backup", "Take, check and restore backups of the cluster", command.GroupCluster,
		a.Online(backupCreate(a)), a.Online(backupList(a)), backupInspect(a), backupVerify(a), backupRestore(a),
		a.Online(backupRestoreHunt(a)), a.Online(backupRepair(a)), a.Online(backupAccept(a)))
}

func backupCreate(a *command.App) *cobra.Command {
	var in rest.NewBackup
	cmd := &cobra.Command{
		Use:   "create FILE",
		Short: "Take a backup of the running cluster",
		Long: `Write one archive with all hunts, teams, tokens and uploaded files. It has everything that
was acknowledged before the command began. Players are not interrupted.

The archive holds the answers and the keys that sign tokens, so it is a secret unless it
is encrypted with --recipient. FILE gets mode 0600. If it exists it must be a backup, and
is replaced only by a complete archive that has been read back. An interrupted backup
starts again by itself, unless FILE is - for standard output.

If the cluster has lost uploaded files, the archive is written without them, and the
exit code is 1.`,
		Example: `  cairn backup create spring.backup
  cairn backup create spring.backup.age --recipient "$(age-keygen -y key.txt)"`,
		RunE: a.WithClient(func(ctx context.Context, c *client.Client, args []string) error {
			if _, err := backup.ParseRecipients(in.Recipients); err != nil {
				return command.Usagef("--recipient: %v", err)
			}

			entry, err := createBackup(ctx, a, c, in, args[0])
			if err == nil && args[0] != "-" {
				err = a.Print(entry, func(p *term.Page) {
					p.Printf("Wrote backup %s to %s: %s, with %s.\n",
						entry.ID, args[0], term.ByteSize(entry.Size), term.Count(entry.Files, "file"))
				})
			}
			if err == nil && entry.LostFiles > 0 {
				err = errors.New(lostFilesText(entry))
			}
			return err
		}),
	}

	cmd.Flags().StringSliceVar(&in.Recipients, "recipient", nil, "encrypt to the age public `KEY`; may be repeated")
	return cmd
}

func lostFilesText(b *rest.Backup) string {
	return fmt.Sprintf(
		"backup %s can be restored, but lacks %s of which the cluster has no copy.\nThe log of the controller's leader names them.",
		b.ID, term.Count(b.LostFiles, "file"),
	)
}

// createBackup writes a backup to path, or to standard output for "-", and returns its entry in the backup history.
func createBackup(
	ctx context.Context, a *command.App, c *client.Client, in rest.NewBackup, path string,
) (entry *rest.Backup, err error) {
	line := a.StatusLine()
	defer line.Clear()
	progress := func(verb string, w io.Writer) io.Writer {
		return &command.CountingWriter{
			Writer:   w,
			Progress: func(n int64) { line.Update(func(int) string { return verb + ": " + term.ByteSize(n) }) },
		}
	}

	if path == "-" {
		if term.NewScreen(a.Stdout, a.Getenv).TTY {
			return nil, command.Usagef("standard output is a terminal: redirect it, or name a file")
		}
		return c.CreateBackup(ctx, in, progress("Backing up", a.Stdout))
	}

	if err := checkBackupPath(path); err != nil {
		return nil, err
	}
	for attempt := 1; ; attempt++ {
		err = command.ReplaceFileWith(path, func(f *os.File) (err error) {
			if entry, err = c.CreateBackup(ctx, in, progress("Backing up", f)); err != nil {
				return err
			}
			// One more byte than expected is read, so that a file that is too long fails the check.
			written := io.NewSectionReader(f, 0, entry.Size+1)
			return checkBackup(io.TeeReader(written, progress("Verifying", io.Discard)), entry)
		})
		if err == nil {
			return entry, store.OS{}.SyncDir(filepath.Dir(path)) // makes the rename durable
		}
		if !errors.Is(err, client.ErrBackupInterrupted) || attempt == backupAttempts || ctx.Err() != nil {
			return nil, err
		}
		line.Printf("Starting again: %v", err)
	}
}

// checkBackupPath checks that a backup may be written to path. It may replace only an empty file or
// another backup, because the age key is usually in the same directory and has a similar name.
func checkBackupPath(path string) error {
	info, err := os.Stat(path)
	switch {
	case err != nil:
		if _, err := os.Stat(filepath.Dir(path)); errors.Is(err, fs.ErrNotExist) {
			return command.Usagef("the directory %s does not exist", filepath.Dir(path))
		}
		return nil // any other error recurs when the file is created
	case !info.Mode().IsRegular():
		return command.Usagef("%s is not a regular file: name a file, or - for standard output", path)
	case info.Size() == 0:
		return nil
	}

	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	if !backup.HasSignature(f) {
		return command.Usagef("%s exists and is not a backup: use another name", path)
	}
	return nil
}

// checkBackup compares an archive with its entry in the backup history, and unless it is encrypted, reads all
// of its sections.
func checkBackup(file io.Reader, entry *rest.Backup) error {
	sum := sha256.New()
	r, err := backup.NewReader(io.TeeReader(file, sum), math.MaxUint32) // only the framing is read
	for err == nil {
		_, err = r.Next()
	}
	if errors.Is(err, io.EOF) || (entry.Encrypted && errors.Is(err, backup.ErrEncrypted)) {
		_, err = io.Copy(sum, file)
	}

	if err == nil && hex.EncodeToString(sum.Sum(nil)) != entry.SHA256 {
		err = errors.New("its checksum differs from that in the backup history")
	}
	if err != nil {
		return fmt.Errorf("read the backup back: %w", err)
	}
	return nil
}

func backupList(a *command.App) *cobra.Command {
	c := command.NewCall(a, rest.ListBackups, &cobra.Command{
		Use:   "list [DESTINATION]",
		Short: "List the cluster's backups",
		Long: `List the last 100 backups, the newest first, and the last failure. The list is a record
of what was written: retention may have deleted a backup since. A path is on the node
that is named beside it. The size of a scheduled backup is what it has added to the
earlier backups. -o json adds the SHA-256 of each archive or manifest.

With the directory or s3://BUCKET[/PREFIX] of --backup-to, list the scheduled backups that
are there now. This needs no cluster. If a clone, an old disk image or another cluster has
written there too, each history has a number.`,
		Example: "  cairn backup list\n  cairn backup list s3://bucket/cairn",
	})
	cmd := withNames(c, func(history *rest.Backups, name map[fsm.NodeID]string) error {
		return a.Print(history, func(p *term.Page) { historyText(p, history, name) })
	})

	// With a destination, the command must work without a cluster, so it bypasses the request.
	var stored server.Backups
	command.BackupServerFlags(cmd.Flags(), &stored.Endpoint, &stored.Region)
	listHistory := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if len(args) == 0 {
			return listHistory(cmd, args)
		}
		stored.To = args[0]
		return listDestination(cmd.Context(), a, stored)
	}
	return cmd
}

func historyText(p *term.Page, history *rest.Backups, name map[fsm.NodeID]string) {
	t := term.NewTable("=ID", ">SIZE", ">TOOK", ">FILES", ">LOST", "ENCRYPTED", "NODE", "=LOCATION")
	for _, b := range history.Backups {
		took := b.Finished.Std().Sub(b.Started.Std()).Round(100 * time.Millisecond)
		t.Add(b.ID, term.ByteSize(b.Size), took.String(), strconv.Itoa(b.Files), strconv.Itoa(b.LostFiles),
			b.Encrypted, nameOf(name, b.Node), backupLocation(&b))
	}
	p.Table(t)

	if at := history.VerifiedAt; at != nil {
		p.Printf("\nAll incremental backups were read back and found intact at %s.\n", at.Std().Format(time.RFC3339))
	}
	if f := history.LastFailure; f != nil {
		p.Printf("\n%s failed; the last at %s on %s: %s\n",
			term.Count(history.Failures, "backup"), f.At.Std().Format(time.RFC3339),
			nameOf(name, f.Node), term.Printable(f.Cause))
	}
}

func listDestination(ctx context.Context, a *command.App, stored server.Backups) error {
	stored.Outages = &server.Outages{Report: a.StatusLine().Printf}
	listing, err := stored.List(ctx)
	if err != nil {
		return err
	}

	type row struct {
		scheduled.Stored
		History   int  `json:"history"` // from 1
		Dismissed bool `json:"dismissed,omitempty"`
	}
	rows := []row{} // not null in JSON
	for i, lineage := range slices.Concat(listing.Lineages, listing.Dismissed) {
		for _, b := range slices.Backward(lineage) {
			rows = append(rows, row{Stored: b, History: i + 1, Dismissed: i >= len(listing.Lineages)})
		}
	}

	return a.Print(map[string]any{"backups": rows}, func(p *term.Page) {
		t := term.NewTable("=ID", "HISTORY", "ENCRYPTED", "=LOCATION")
		for _, r := range rows {
			history := strconv.Itoa(r.History)
			if r.Dismissed {
				history += ", dismissed"
			}
			t.Add(r.ID, history, r.Encrypted, stored.Location(r.Stored))
		}
		p.Table(t)
	})
}

func backupAccept(a *command.App) *cobra.Command {
	c := command.NewCall(a, rest.AcceptBackupDestination, &cobra.Command{
		Use:   "accept",
		Short: "End the warning about a destination that is behind, ahead, forked or no longer used",
		Long: `Declare that this cluster has the right data, and that --backup-to leads to the right
storage. Do this once you know the cause of the warning that "cairn status" shows.

Nothing is deleted. If the destination has another history of this cluster, a restore then
prefers this cluster's backups. The warning returns if the other history continues.

If there is no such warning, the command dismisses the former destinations that the status
names. Their backups stay, with any data that was erased since.`,
		Example: "  cairn backup accept",
	})
	return c.Print(func(p *term.Page, out *rest.AcceptedDestination) {
		if len(out.Warnings) == 0 {
			p.Printf("There was no warning to accept.\n")
			return
		}
		for _, url := range out.FormerDestinations {
			p.Printf("Dismissed %s. Any backups there stay, and keep erased data.\n", term.Printable(url))
		}
		if len(out.FormerDestinations) > 0 {
			return
		}
		p.Printf("Accepted the destination. A backup follows now.\n")
		if len(out.OtherBranches) > 0 {
			p.Printf("\nThe backups of other histories keep erased data, and are never pruned. Once this cluster\n" +
				"has a verified backup, and no server uses them any more, delete only these from the destination:\n\n")
		}
		for _, id := range out.OtherBranches {
			p.Printf("  cairn-%s-*  objects-%[1]s/\n", id)
		}
	})
}

func backupLocation(b *rest.Backup) string {
	if b.Location == "" {
		return "downloaded"
	}
	return b.Location
}

// lastBackupText describes the last backup for "cairn status".
func lastBackupText(c *rest.Cluster) string {
	b, now := c.LastBackup, c.Time
	if b == nil {
		return "none"
	}
	text := fmt.Sprintf("%s, %s, %s",
		timeWithAge(b.Started, now), term.ByteSize(b.Size), term.Printable(backupLocation(b)))
	if b.LostFiles > 0 {
		text += ", WITHOUT " + term.Count(b.LostFiles, "lost file")
	}
	if c.BackupsVerifiedAt != nil {
		text += "\nverified    " + timeWithAge(*c.BackupsVerifiedAt, now)
	}
	return text
}
