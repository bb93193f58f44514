package server

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"cairn/cluster/backup"
	"cairn/cluster/shell"
	"cairn/fsm/controller/table"
	"cairn/fsm/feature"
	"cairn/store"
	format "cairn/store/backup"
	"cairn/store/backup/repository"
	"cairn/store/blob/s3"
)

// maxBackupsKept bounds Backups.Keep.
const maxBackupsKept = 100_000

// NoBackups is the value of Backups.To that disables all backups, and the warning about that.
const NoBackups = "none"

// noRecipient, as the only element of Backups.Recipients, chooses unencrypted backups.
const noRecipient = "none"

// Backups configures scheduled backups.
type Backups struct {
	// To is a directory, or s3://BUCKET[/PREFIX]. Empty selects local backups for a single server.
	To string
	// Endpoint and Region are those of an s3.Config.
	Endpoint, Region string
	// Every, Keep and Recipients are those of a backup.Schedule.
	Every      time.Duration
	Keep       int
	Recipients []string
	// Outages, if it is not nil, makes reads wait for a destination that is unavailable.
	Outages *Outages
}

func (b Backups) scheduled() bool { return b.To != "" && b.To != NoBackups }

func (b Backups) unencrypted() bool { return slices.Equal(b.Recipients, []string{noRecipient}) }

// publicKeys returns Recipients without noRecipient.
func (b Backups) publicKeys() []string {
	if b.unencrypted() {
		return nil
	}
	return b.Recipients
}

func (b Backups) bucket() (_ s3.Config, ok bool) {
	return s3.Config{URL: b.To, Endpoint: b.Endpoint, Region: b.Region}, strings.Contains(b.To, "://")
}

// ValidateBackups checks Backups without accessing the destination.
func (c Config) ValidateBackups() error {
	b := c.Backups
	bucket, isBucket := b.bucket()
	switch {
	case !isBucket && b.Endpoint+b.Region != "":
		return errors.New("--backup-endpoint and --backup-region need --backup-to s3://BUCKET")
	case !b.scheduled() && len(b.Recipients) > 0:
		return errors.New("--backup-recipient needs --backup-to")
	case b.To == NoBackups:
		return nil
	case b.Every != 0 && b.Every < time.Second:
		return errors.New("--backup-every must be at least 1s")
	case b.Keep < 1 || b.Keep > maxBackupsKept:
		return fmt.Errorf("--backup-keep must be 1 to %d", maxBackupsKept)
	case !b.scheduled():
		return nil
	}

	if _, err := format.ParseRecipients(b.publicKeys()); err != nil {
		return fmt.Errorf("--backup-recipient: %w", err)
	}
	if isBucket {
		if err := bucket.Validate(); err != nil {
			return fmt.Errorf("--backup-to: %w", err)
		}
		return nil
	}

	data, dataErr := filepath.Abs(c.Data)
	to, err := filepath.Abs(b.To)
	if err := errors.Join(dataErr, err); err != nil {
		return err
	}
	if inside, err := filepath.Rel(data, to); err == nil && filepath.IsLocal(inside) {
		return errors.New("--backup-to must be outside the data directory, or the backups are lost with it")
	}
	if !table.ValidBackupText(to) {
		return fmt.Errorf("--backup-to must be at most %d bytes of UTF-8, without control characters",
			table.MaxBackupText)
	}
	return nil
}

// destination is a backup.Destination whose health can be checked.
type destination interface {
	backup.Destination
	Check(context.Context) error
}

// destination returns what To names, without accessing it.
func (b Backups) destination() (d destination, err error) {
	if bucket, ok := b.bucket(); ok {
		d, err = s3.New(bucket)
	} else {
		b.To, err = filepath.Abs(b.To)
		d = backup.Directory(b.To)
	}
	if b.Outages != nil {
		d = retryingDestination{d, b.Outages}
	}
	return d, err
}

// List returns the scheduled backups in To. The error is store.ErrTooOld if all of them have an earlier format.
func (b Backups) List(ctx context.Context) (listing backup.Listing, _ error) {
	d, err := b.destination()
	if err != nil {
		return listing, err
	}

	listing, err = backup.List(ctx, d, time.Now())
	if _, isBucket := b.bucket(); isBucket && err != nil {
		err = fmt.Errorf("list %s: %w; check the bucket, --backup-endpoint and the credentials", d.URL(), err)
	}
	if listing.HasTooOld && len(listing.Lineages) == 0 {
		err = store.TooOld("every backup in " + d.URL())
	}
	return listing, err
}

// NamesSeveral reports whether To is a directory or a prefix, and not one backup. In S3 the name decides, because a key
// can be both an object and a prefix, and credentials may allow reading but not listing.
func (b Backups) NamesSeveral() bool {
	if rest, ok := strings.CutPrefix(b.To, "s3://"); ok {
		_, key, _ := strings.Cut(rest, "/")
		return !slices.Contains([]string{".backup", ".age", repository.Extension}, path.Ext(key))
	}
	info, err := os.Stat(b.To)
	return err == nil && info.IsDir()
}

// Until returns the locations of the scheduled backups in To that began before a time, the newest first.
// The zero time selects all. It fails if To has several histories, because the newest may be that of a clone, of an old
// disk image, or of nodes that have lost their data. If an admin has chosen a history, it names the others in warnings.
func (b Backups) Until(ctx context.Context, at time.Time, warnings io.Writer) (locations []string, _ error) {
	listing, err := b.List(ctx)
	if err != nil {
		return nil, err
	}

	lineages := listing.Lineages
	if len(lineages) == 0 {
		return nil, fmt.Errorf(
			"%s has no scheduled backups; name any other archive in full, ending in .backup or .age", b.To,
		)
	}
	if len(lineages) > 1 {
		return nil, fmt.Errorf("%s has %d histories of backups, so name a backup. The newest of each:%s\n"+
			"The latest may be of a clone, an old disk image or an empty cluster. "+
			`"cairn backup inspect" shows what each holds`, b.To, len(lineages), b.newestOfEach(lineages))
	}
	if len(listing.Dismissed) > 0 {
		fmt.Fprintf(warnings, "Warning: %s also has other histories, which have no hunts, or against which an admin "+
			"has decided. The newest of each:%s\n", b.To, b.newestOfEach(listing.Dismissed))
	}

	selected := lineages[0]
	if !at.IsZero() {
		selected = selected.Before(at, time.Now())
	}
	for _, stored := range slices.Backward(selected) {
		locations = append(locations, b.Location(stored))
	}
	if len(locations) == 0 {
		return nil, fmt.Errorf("%s has no backup from before %s; the oldest is of %s",
			b.To, at.UTC().Format(time.RFC3339), lineages[0][0].Started.Format(time.RFC3339))
	}
	return locations, nil
}

// newestOfEach returns the location of each lineage's newest backup, each after a line break.
func (b Backups) newestOfEach(lineages []backup.Lineage) string {
	var lines strings.Builder
	for _, lineage := range lineages {
		lines.WriteString("\n  " + b.Location(lineage.Newest()))
	}
	return lines.String()
}

// split returns the destination and the name of the one backup that To names.
func (b Backups) split() (_ destination, name string, _ error) {
	if bucket, isBucket := b.bucket(); isBucket {
		if err := bucket.Validate(); err != nil { // before an error quotes a URL with credentials
			return nil, "", err
		}
	}
	b.To, name = filepath.Split(b.To)
	d, err := b.destination()
	return d, name, err
}

// OpenArchive opens the file or object that To names.
func (b Backups) OpenArchive(ctx context.Context) (io.ReadSeekCloser, error) {
	if _, isBucket := b.bucket(); !isBucket {
		return os.Open(b.To)
	}

	d, name, err := b.split()
	if err != nil {
		return nil, err
	}
	object, err := d.Open(ctx, name)
	if err != nil {
		return nil, fmt.Errorf("open %s: %w", b.To, err)
	}
	return object, nil
}

// OpenIncremental opens the backup whose manifest To names.
func (b Backups) OpenIncremental(ctx context.Context, identities []format.Identity) (*repository.Backup, error) {
	d, file, err := b.split()
	if err != nil {
		return nil, err
	}
	name, ok := repository.ParseName(file)
	if !ok {
		return nil, fmt.Errorf("cannot read %s: a manifest must keep its name, and stay beside its objects", b.To)
	}

	// Most likely the backup has expired, which must not be reported as corruption.
	if err := d.Get(ctx, file, io.Discard); errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf(`open %s: %w; "cairn backup list %s" shows the backups that are kept`,
			b.To, fs.ErrNotExist, shell.Quote(d.URL()))
	} else if errors.Is(err, errOutage) {
		return nil, err
	}
	return repository.Open(ctx, d, name, uint32(feature.Latest), identities...)
}

// Location returns the path or URL of a backup in To.
func (b Backups) Location(a backup.Stored) string {
	return strings.TrimRight(b.To, "/") + "/" + a.Name
}
