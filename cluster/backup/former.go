package backup

import (
	"context"
	"errors"
	"io/fs"
	"slices"
	"strings"

	"cairn/cluster/condition"
	"cairn/fsm/controller/table"
	"cairn/store/backup/repository"
)

// Nothing prunes a destination that the cluster has left, so its backups keep erased data. The ledger still has its
// row, and the controller's leader names it until it has been cleared, or an admin has dismissed it.

// maxFormerShown is the number of former destinations that the status names at a time.
const maxFormerShown = 5

// formerState has the URLs of the former destinations that had no backups at the last look.
type formerState map[string]bool

// formerDestinations returns the rows of the ledger for other destinations than this node's. It omits the members'
// local backups, which expire by themselves.
func (s *Service) formerDestinations() (rows []table.BackupDestination) {
	schedule, st := s.conf.Schedule, s.conf.Meta.State()
	for _, row := range st.Backups().Ledger.Destinations {
		current := schedule.To != nil && row.URL == schedule.To.URL()
		local := row.URL == schedule.Local.URL()
		for _, id := range row.Nodes {
			m, isMember := st.Member(id)
			isOtherMember := isMember && m.State != table.Left && id != s.conf.Router.Self()
			local = local || (isOtherMember && strings.HasSuffix(row.URL, localName))
		}
		if !current && !local {
			rows = append(rows, row)
		}
	}
	return rows
}

// formerURLs returns the former destinations that may still have backups.
func (s *Service) formerURLs(cleared formerState) (urls []string) {
	for _, row := range s.formerDestinations() {
		if !cleared[row.URL] || !row.UsedBy(s.conf.Router.Self()) {
			urls = append(urls, row.URL)
		}
	}
	slices.Sort(urls)
	return slices.Compact(urls)
}

func (s *Service) formerWarnings() (warnings []condition.Warning) {
	cleared := s.former.Load()
	if cleared == nil {
		return nil
	}
	urls := s.formerURLs(*cleared)
	for _, url := range urls[:min(len(urls), maxFormerShown)] {
		warnings = append(warnings, condition.BackupFormer.Warn(
			"Backups no longer go to %s. Those that are there never expire, and keep data that was erased since.", url,
		))
	}
	return warnings
}

// WatchFormer looks at the former destinations while this node leads the controller, until ctx ends.
func (s *Service) WatchFormer(ctx context.Context) {
	seen := map[string]bool{}
	for {
		wait := firstRetry
		if !s.conf.Meta.Synced() {
			wait = stepInterval
		} else if s.conf.Meta.Raft().Leads() {
			s.former.Store(new(s.lookAtFormer(ctx, seen)))
			wait = min(checkInterval, s.interval())
		}

		if !s.conf.Clock.AwaitTick(ctx, wait) {
			return
		}
	}
}

// lookAtFormer returns the former destinations that have none of the cluster's backups. seen has the buckets in which
// this process has found some.
func (s *Service) lookAtFormer(ctx context.Context, seen map[string]bool) formerState {
	cleared := formerState{}
	for _, row := range s.formerDestinations() {
		switch isBucket := strings.Contains(row.URL, "://"); {
		case !isBucket && row.UsedBy(s.conf.Router.Self()):
			// The row stays, because the disk may only be unmounted. The warning then returns with the disk.
			found, err := s.hasBackups(ctx, Directory(row.URL))
			cleared[row.URL] = !found && (err == nil || errors.Is(err, fs.ErrNotExist))

		case isBucket && s.conf.Schedule.OpenBucket != nil:
			bucket, err := s.conf.Schedule.OpenBucket(row.URL)
			if err != nil {
				continue
			}

			// The endpoint may have changed too, and this may be another store's bucket of the same name. So only a
			// bucket that has been seen with the backups counts as cleared.
			found, err := s.hasBackups(ctx, bucket)
			if found {
				seen[row.URL] = true
			} else if err == nil && seen[row.URL] {
				cleared[row.URL] = true
				_ = s.propose(ctx, &table.ForgetBackupDestinations{URLs: []string{row.URL}}) // the next look repeats it
			}
		}
	}
	return cleared
}

// hasBackups reports whether a destination has files of any branch that the cluster has written.
func (s *Service) hasBackups(ctx context.Context, d Destination) (bool, error) {
	ctx, cancel := context.WithTimeout(ctx, retryTimeout)
	defer cancel()

	st := s.conf.Meta.State()
	branches := []string{st.Cluster(), st.BackupBranch()}
	for _, other := range st.Backups().Ledger.Others {
		branches = append(branches, other.ID)
	}
	for _, branch := range slices.Compact(branches) {
		if found, err := repository.HasBranch(ctx, d, branch); found || err != nil {
			return found, err
		}
	}
	return false, nil
}
