package server

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"time"

	"cairn/cluster/backup"
	"cairn/fsm/controller"
	format "cairn/store/backup"
	"cairn/store/blob/s3"
)

// maxBackupsKept bounds Backups.Keep.
const maxBackupsKept = 100_000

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
	case b.To == "" && len(b.Recipients) > 0:
		return errors.New("--backup-recipient needs --backup-to")
	case b.To == "":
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
	if !controller.ValidBackupText(to) {
		return fmt.Errorf("--backup-to must be at most %d bytes of UTF-8, without control characters",
			controller.MaxBackupText)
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
	path, err := filepath.Abs(b.To)
	return backup.Directory(path), err
}
