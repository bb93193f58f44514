package server

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"cairn/cluster/backup"
	"cairn/fsm/controller/table"
	format "cairn/store/backup"
	"cairn/store/blob/s3"
)

// maxBackupsKept bounds Backups.Keep.
const maxBackupsKept = 100_000

// NoBackups is the value of Backups.To that disables both the schedule and the warning about that.
const NoBackups = "none"

// Backups configures scheduled backups.
type Backups struct {
	// To is a directory, or s3://BUCKET[/PREFIX]. Empty disables the schedule.
	To string
	// Endpoint and Region are those of an s3.Config.
	Endpoint, Region string
	// Every, Keep and Recipients are those of a backup.Schedule.
	Every      time.Duration
	Keep       int
	Recipients []string
}

func (b Backups) scheduled() bool { return b.To != "" && b.To != NoBackups }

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
	case !b.scheduled():
		return nil
	case b.Every < time.Second:
		return errors.New("--backup-every must be at least 1s")
	case b.Keep < 1 || b.Keep > maxBackupsKept:
		return fmt.Errorf("--backup-keep must be 1 to %d", maxBackupsKept)
	}

	if _, err := format.ParseRecipients(b.Recipients); err != nil {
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
func (b Backups) destination() (destination, error) {
	if bucket, ok := b.bucket(); ok {
		return s3.New(bucket)
	}
	dir, err := filepath.Abs(b.To)
	return backup.Directory(dir), err
}

// List returns the scheduled backups in To, the oldest first.
func (b Backups) List(ctx context.Context) ([]backup.Archive, error) {
	d, err := b.destination()
	if err != nil {
		return nil, err
	}
	archives, err := backup.List(ctx, d)
	if _, isBucket := b.bucket(); isBucket && err != nil {
		return nil, fmt.Errorf("list %s: %w; check the bucket, --backup-endpoint and the credentials", d.URL(), err)
	}
	return archives, err
}

// Open opens the file or object that To names. If To is a directory or a prefix, it opens the newest
// scheduled backup there, provided that all are of one cluster. It also returns the location opened.
func (b Backups) Open(ctx context.Context) (_ io.ReadSeekCloser, location string, _ error) {
	location = b.To
	bucket, isBucket := b.bucket()
	if isBucket {
		if err := bucket.Validate(); err != nil { // before an error quotes a URL with credentials
			return nil, "", err
		}
	}

	if b.namesSeveral() {
		var err error
		if location, err = b.newest(ctx); err != nil {
			return nil, "", err
		}
	}
	if !isBucket {
		f, err := os.Open(location)
		return f, location, err
	}

	var key string
	bucket.URL, key = path.Split(location)
	objects, err := s3.New(bucket)
	if err != nil {
		return nil, "", err
	}
	object, err := objects.Open(ctx, key)
	if err != nil {
		return nil, "", fmt.Errorf("open %s: %w", location, err)
	}
	return object, location, nil
}

// namesSeveral reports whether To is a directory or a prefix. In S3 the name decides, because a key
// can be both an object and a prefix, and credentials may allow reading but not listing.
func (b Backups) namesSeveral() bool {
	if rest, ok := strings.CutPrefix(b.To, "s3://"); ok {
		_, key, _ := strings.Cut(rest, "/")
		return path.Ext(key) != ".backup" && path.Ext(key) != ".age"
	}
	info, err := os.Stat(b.To)
	return err == nil && info.IsDir()
}

// newest returns the location of the newest scheduled backup. It fails if To has backups of several clusters:
// nodes that have lost their data may have formed an empty one, whose backups are the newest.
func (b Backups) newest(ctx context.Context) (location string, _ error) {
	archives, err := b.List(ctx)
	if err != nil {
		return "", err
	}

	byCluster := map[string]string{}
	for _, a := range archives {
		location = b.Location(a)
		byCluster[a.Cluster] = location
	}

	switch len(byCluster) {
	case 0:
		return "", fmt.Errorf(
			"%s has no scheduled backups; name any other archive in full, ending in .backup or .age", b.To,
		)
	case 1:
		return location, nil
	}
	return "", fmt.Errorf("%s has backups of %d clusters, so name one. The newest of each:\n  %s",
		b.To, len(byCluster), strings.Join(slices.Sorted(maps.Values(byCluster)), "\n  "))
}

// Location returns the path or URL of an archive in To.
func (b Backups) Location(a backup.Archive) string {
	return strings.TrimRight(b.To, "/") + "/" + a.Name
}
