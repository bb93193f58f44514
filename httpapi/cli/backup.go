package cli

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"cairn/fsm"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
	"cairn/httpapi/server"
	"cairn/store"
	"cairn/store/backup"
)

// Defaults of scheduled backups.
const (
	DefaultBackupEvery = time.Hour
	DefaultBackupKeep  = 24
)

// backupAttempts is how often "backup create" begins a backup.
const backupAttempts = 5

// backupFlags declares the flags of serve for scheduled backups.
func backupFlags(f *pflag.FlagSet, b *server.Backups) {
	f.StringVar(&b.To, "backup-to", "",
		"take scheduled backups to `DIR` on the controller's leader, or to s3://BUCKET[/PREFIX]; set it on every node")
	f.DurationVar(&b.Every, "backup-every", DefaultBackupEvery, "time between scheduled backups")
	f.IntVar(&b.Keep, "backup-keep", DefaultBackupKeep, "keep the newest `N` scheduled backups")
	f.StringSliceVar(&b.Recipients, "backup-recipient", nil,
		"encrypt scheduled backups to the age public `KEY[,KEY...]`")
	f.StringVar(&b.Endpoint,
		"backup-endpoint", "", "`URL` of the S3 server for backups (default: AWS_ENDPOINT_URL, or Amazon S3)")
	f.StringVar(&b.Region,
		"backup-region", "", "`REGION` of the bucket for backups (default: AWS_REGION, or ask the server)")
}

func backupCommand(a *app) *cobra.Command {
	return group("backup", "Take, check and restore backups of the cluster", groupCluster,
		a.online(backupCreate(a)), a.online(backupList(a)), backupInspect(a), backupVerify(a), backupRestore(a))
}

func backupCreate(a *app) *cobra.Command {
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
		Args: cobra.ExactArgs(1),
		RunE: a.call(func(ctx context.Context, c *client.Client, args []string) error {
			if _, err := backup.ParseRecipients(in.Recipients); err != nil {
				return usagef("--recipient: %v", err)
			}
			entry, err := createBackup(ctx, a, c, in, args[0])
			if err == nil && args[0] != "-" {
				err = a.emit(view{entry, func(p *page) {
					p.printf("Wrote backup %s to %s: %s, with %s.\n",
						entry.ID, args[0], byteSize(entry.Size), count(entry.Files, "file"))
				}})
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
		b.ID, count(b.LostFiles, "uploaded file"),
	)
}

func createBackup(
	ctx context.Context, a *app, c *client.Client, in rest.NewBackup, path string,
) (entry *rest.Backup, err error) {
	line := newLive(newScreen(a.Stderr, a.Getenv))
	defer line.clear()
	progress := func(verb string, w io.Writer) io.Writer {
		return &countingWriter{
			Writer: w, progress: func(n int64) { line.status(func(int) string { return verb + ": " + byteSize(n) }) },
		}
	}
	if path == "-" {
		if newScreen(a.Stdout, a.Getenv).tty {
			return nil, usagef("standard output is a terminal: redirect it, or name a file")
		}
		return c.Backups().Create(ctx, in, progress("Backing up", a.Stdout))
	}
	if err := checkBackupPath(path); err != nil {
		return nil, err
	}
	for attempt := 1; ; attempt++ {
		err = replaceFileWith(path, func(f *os.File) (err error) {
			if entry, err = c.Backups().Create(ctx, in, progress("Backing up", f)); err != nil {
				return err
			}
			return checkBackup(
				io.TeeReader(io.NewSectionReader(f, 0, entry.Size+1), progress("Verifying", io.Discard)), entry,
			)
		})
		if err == nil {
			return entry, store.OS{}.SyncDir(filepath.Dir(path))
		}
		if !errors.Is(err, client.ErrBackupInterrupted) || attempt == backupAttempts || ctx.Err() != nil {
			return nil, err
		}
		line.printf("Starting again: %v", err)
	}
}

// checkBackupPath checks that a backup may be written to path. It may replace only an empty file or
// another backup, because the age key is usually in the same directory and has a similar name.
func checkBackupPath(path string) error {
	info, err := os.Stat(path)
	switch {
	case err != nil:
		if _, err := os.Stat(filepath.Dir(path)); errors.Is(err, fs.ErrNotExist) {
			return usagef("the directory %s does not exist", filepath.Dir(path))
		}
		return nil // any other error recurs when the file is created
	case !info.Mode().IsRegular():
		return usagef("%s is not a regular file: name a file, or - for standard output", path)
	case info.Size() == 0:
		return nil
	}
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	if !backup.HasSignature(f) {
		return usagef("%s exists and is not a backup: use another name", path)
	}
	return nil
}

// checkBackup compares an archive with its catalog entry, and unless it is encrypted, reads all
// of its sections.
func checkBackup(file io.Reader, entry *rest.Backup) error {
	sum := sha256.New()
	r, err := backup.NewReader(io.TeeReader(file, sum))
	for err == nil {
		_, err = r.Next()
	}
	if errors.Is(err, io.EOF) || entry.Encrypted && errors.Is(err, backup.ErrEncrypted) {
		_, err = io.Copy(sum, file)
	}
	if err == nil && hex.EncodeToString(sum.Sum(nil)) != entry.SHA256 {
		err = errors.New("its checksum differs from that in the catalog")
	}
	if err != nil {
		return fmt.Errorf("read the backup back: %w", err)
	}
	return nil
}

func backupList(a *app) *cobra.Command {
	return &cobra.Command{
		Use:   "list",
		Short: "List the cluster's backups",
		Long: `List the last 100 backups, the newest first, and the last failure. The list is a record
of what was written: retention may have deleted an archive since. A path is on the node
that is named beside it. -o json adds each archive's SHA-256.`,
		Example: "  cairn backup list",
		Args:    cobra.NoArgs,
		RunE: a.call(func(ctx context.Context, c *client.Client, _ []string) error {
			catalog, err := c.Backups().List(ctx)
			if err != nil {
				return err
			}
			nodes, err := c.Admin().Nodes(ctx)
			if err != nil {
				return err
			}
			name := names(nodes.Nodes)
			return a.emit(view{catalog, func(p *page) {
				t := newTable("=ID", ">SIZE", ">TOOK", ">FILES", ">LOST", "ENCRYPTED", "NODE", "=LOCATION")
				for _, b := range catalog.Backups {
					took := b.Finished.Std().Sub(b.Started.Std()).Round(100 * time.Millisecond)
					encrypted := "no"
					if b.Encrypted {
						encrypted = "yes"
					}
					t.add(b.ID, byteSize(b.Size), took.String(), strconv.Itoa(b.Files), strconv.Itoa(b.LostFiles),
						encrypted, nameOf(name, b.Node), backupLocation(&b))
				}
				p.table(t)
				if f := catalog.LastFailure; f != nil {
					p.printf("\n%s failed; the last at %s on %s: %s\n",
						count(int(catalog.Failures), "backup"), f.At.Std().Format(time.RFC3339), nameOf(name, f.Node),
						printable(f.Cause))
				}
			}})
		}),
	}
}

func backupLocation(b *rest.Backup) string {
	if b.Location == "" {
		return "downloaded"
	}
	return b.Location
}

// lastBackupText describes the last backup for "cairn status".
func lastBackupText(b *rest.Backup, now fsm.Time) string {
	if b == nil {
		return "none"
	}
	text := fmt.Sprintf("%s, %s, %s", timeWithAge(b.Started, now), byteSize(b.Size), printable(backupLocation(b)))
	if b.LostFiles > 0 {
		text += ", WITHOUT " + count(b.LostFiles, "lost file")
	}
	return text
}

func byteSize(n int64) string {
	if n < 10<<20 {
		return thousands(int((n+1023)>>10)) + " KiB"
	}
	if n < 10<<30 {
		return thousands(int(n>>20)) + " MiB"
	}
	return thousands(int(n>>30)) + " GiB"
}
