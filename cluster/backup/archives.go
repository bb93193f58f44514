package backup

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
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
	name := archiveName(s.conf.Meta.State().Cluster(), id, len(schedule.Recipients) > 0)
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

	// The archive is recorded only once it has been read back, and older ones are deleted only after that
	// (invariant 4).
	if err := s.verifyStored(ctx, schedule.To, name, entry); err != nil {
		return fmt.Errorf("read %s back: %w", name, err)
	}
	entry.Destination = schedule.To.URL()
	if err := s.propose(ctx, &table.RecordBackup{Backup: entry}); err != nil {
		return err
	}

	ctx, cancel := context.WithTimeout(ctx, destinationTimeout)
	defer cancel()
	st := s.conf.Meta.State()
	if err := pruneArchives(ctx, schedule, st.Cluster(), st.Backups(), entry.ID); err != nil {
		return fmt.Errorf("backup %s is complete, but older backups cannot be deleted: %w", entry.ID, err)
	}
	return nil
}

// verifyStored reads an archive back. It deletes a damaged one, which a restore would select and retention would
// count. One that cannot be read is probably intact, and may be the only recent one, so it stays until the next.
func (s *Service) verifyStored(ctx context.Context, to Destination, name string, written table.Backup) error {
	err := readBack(ctx, to, name, written)
	obsolete := s.unread
	switch {
	case err == nil:
		s.unread = ""
	case errors.Is(err, errDamaged), errors.Is(err, fs.ErrNotExist):
		obsolete = name
	default:
		s.unread = name
	}

	if obsolete != "" {
		ctx, cancel := context.WithTimeout(ctx, destinationTimeout)
		defer cancel()
		if err := to.Delete(ctx, obsolete); err != nil {
			s.conf.Log.Warn("cannot delete an unverified backup", "name", obsolete, "err", err)
		}
	}
	return err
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

// pruneArchives deletes the cluster's oldest archives beyond Schedule.Keep. It deletes neither the one just
// written, which a clock that was set back makes look old, nor the last one without lost files.
// It lists the destination, because the catalog is bounded and a directory differs between nodes.
func pruneArchives(
	ctx context.Context, schedule Schedule, cluster string, catalog table.Backups, written string,
) error {
	complete, _ := catalog.Last(func(b *table.Backup) bool {
		return b.Destination == schedule.To.URL() && b.Lost == 0
	})

	byCluster, err := listArchives(ctx, schedule.To, newStored("", cluster, written, false).Started)
	if err != nil {
		return err
	}
	older := slices.DeleteFunc(byCluster[cluster], func(a Stored) bool { return a.ID == written })

	excess := max(0, len(older)-(schedule.Keep-1)) // the archive just written counts toward Keep
	var errs []error
	for _, a := range older[:excess] {
		if a.ID != complete.ID {
			errs = append(errs, schedule.To.Delete(ctx, a.Name))
		}
	}
	return errors.Join(errs...)
}
