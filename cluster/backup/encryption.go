package backup

import (
	"context"
	"errors"
	"slices"
	"time"

	"cairn/fsm/controller/table"
)

// ErrNeedsRecipient means that a node with a key file would begin to write unencrypted backups.
var ErrNeedsRecipient = errors.New("unencrypted backups would reveal what --key-file protects, and that key is lost " +
	`with the machine: set --backup-recipient to a public key from age-keygen, or to "none"`)

// CheckEncryption is for a node with a key file. It returns ErrNeedsRecipient if the operator has not said how to
// encrypt the backups, unless To is already in use for unencrypted backups.
func (s Schedule) CheckEncryption(ctx context.Context) error {
	if !s.lacksRecipient() {
		return nil
	}
	listing, err := List(ctx, s.To, time.Now())
	if err == nil && !slices.ContainsFunc(listing.Lineages, func(l Lineage) bool { return !l.Newest().Encrypted }) {
		return ErrNeedsRecipient
	}
	return err
}

// lacksRecipient reports whether the backups are unencrypted, although the operator has not chosen that.
func (s Schedule) lacksRecipient() bool {
	return s.To != nil && len(s.Recipients) == 0 && !s.Unencrypted
}

// checkEncryption is Schedule.CheckEncryption before each backup. It prefers the cluster's history to a listing,
// because a destination that is in use looks new while its disk is not mounted.
func (s *Service) checkEncryption(ctx context.Context) error {
	schedule := s.conf.Schedule
	if !s.conf.Dir.Encrypted() || s.local || !schedule.lacksRecipient() {
		return nil
	}

	last, found := s.conf.Meta.State().Backups().Last(func(b *table.Backup) bool {
		return b.Destination == schedule.To.URL()
	})
	switch {
	case !found:
		return schedule.CheckEncryption(ctx)
	case last.Encrypted:
		return ErrNeedsRecipient
	}
	return nil
}
