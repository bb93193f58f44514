package backup

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"time"

	"cairn/fsm/controller/table"
)

// This file stores complete archives in a destination. A single node takes such a backup before it finalizes an
// upgrade; see SaveForUpgrade.

const (
	// destinationTimeout is how long a destination may make no progress.
	destinationTimeout = 5 * time.Minute
	// partTimeout is how long an upload may take between two reads of the archive, in which it sends one part.
	partTimeout = 30 * time.Minute
	// readBackStep is the number of bytes that count as progress when an archive is read back.
	readBackStep = 1 << 20
)

func (s *Service) takeArchive(ctx context.Context, schedule Schedule, id string) error {
	_, toDirectory := schedule.To.(Directory)
	req := streamRequest{Archive: archiveRequest{id, schedule.Recipients}, ToStore: !toDirectory}
	branch := s.conf.Meta.State().BackupBranch()
	name := archiveName(branch, id, len(schedule.Recipients) > 0)
	entry, err := s.receive(ctx, req, func(archive io.Reader) error {
		ctx, cancel := context.WithCancelCause(ctx)
		defer cancel(nil)
		timer := time.AfterFunc(partTimeout, func() { cancel(errSlowDestination) })
		defer timer.Stop()
		if err := schedule.To.Upload(ctx, name, watchedReader{archive, timer}); err != nil {
			return fmt.Errorf("store %s: %w", name, cmp.Or(context.Cause(ctx), err))
		}
		return nil
	})
	if err != nil {
		return err
	}

	// The archive is recorded only once it has been read back (invariant 4).
	if err := verifyStored(ctx, schedule.To, name, entry); err != nil {
		return fmt.Errorf("read %s back: %w", name, err)
	}
	entry.Destination = schedule.To.URL()
	entry.Branch = branch
	return s.propose(ctx, &table.RecordBackup{Backup: entry})
}

// verifyStored reads an archive back. It deletes a damaged archive, which a restore could select. An archive that
// cannot be read is probably intact, and stays until it expires.
func verifyStored(ctx context.Context, to Destination, name string, written table.Backup) error {
	err := readBack(ctx, to, name, written)
	if !errors.Is(err, errDamaged) {
		return err
	}

	ctx, cancel := context.WithTimeout(ctx, destinationTimeout)
	defer cancel()
	return errors.Join(err, to.Delete(ctx, name))
}

var (
	errDamaged         = errors.New("the archive is damaged")
	errSlowDestination = fmt.Errorf("the destination is too slow: one part has taken more than %v", partTimeout)
)

// readBack checks that a destination returns the bytes that were written, which needs no private
// key. It reads them once, at up to maxRate, and in constant memory.
func readBack(ctx context.Context, from Destination, name string, written table.Backup) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	timer := time.AfterFunc(destinationTimeout, func() { cancel(errors.New("the destination does not respond")) })
	defer timer.Stop()

	archive, err := from.Open(ctx, name)
	if err != nil {
		return err
	}
	defer archive.Close()

	var size int64
	hash := sha256.New()
	out := io.MultiWriter(hash, &throttle{total: &size})
	for err == nil && size <= written.Size {
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		timer.Reset(destinationTimeout)
		_, err = io.CopyN(out, archive, readBackStep)
	}
	if err != nil && err != io.EOF {
		return err
	}

	if [sha256.Size]byte(hash.Sum(nil)) != written.Hash {
		return fmt.Errorf("%w: its %d bytes differ from the %d that were written", errDamaged, size, written.Size)
	}
	return nil
}

// watchedReader runs a timer between reads.
type watchedReader struct {
	r     io.Reader
	timer *time.Timer
}

func (w watchedReader) Read(p []byte) (int, error) {
	w.timer.Stop()
	defer w.timer.Reset(partTimeout)
	return w.r.Read(p)
}
