package backup

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"

	"cairn/fsm/controller/table"
	"cairn/store"
	"cairn/store/backup/repository"
)

// A single server without a destination keeps local backups, on the disk of its data directory. They protect against
// mistakes and damaged files. No operator has planned for them, so they never take space that play needs, and they are
// deleted once they have ended and expired.

const (
	localName = "local-backups"

	// With less than localReserve bytes free, no local backup is written. With less than localFloor, they are deleted.
	// Both are above the 256 MiB at which a node rejects uploads, and the gap keeps the two from alternating.
	localReserve = 512 << 20
	localFloor   = 384 << 20
)

// LocalDirectory returns the place of the local backups for an existing data directory, without creating it. That is
// DATA.local-backups, which outlasts the deletion of DATA. If that path is not writable or is on another file system,
// as when DATA is a volume or all that systemd lets the node write, it is DATA/local-backups.
func LocalDirectory(data string) (Directory, error) {
	data, err := filepath.Abs(data)
	if err != nil {
		return "", err
	}
	inside, beside := filepath.Join(data, localName), data+"."+localName

	if _, err := os.Stat(inside); err == nil {
		return Directory(inside), nil
	}
	if info, err := os.Lstat(beside); err == nil {
		if info.IsDir() && os.Chmod(beside, 0o700) == nil { // which only its owner can do
			return Directory(beside), nil
		}
		return Directory(inside), nil
	}

	// A rename succeeds only within one file system.
	if os.Mkdir(inside, 0o700) == nil && os.Rename(inside, beside) == nil {
		return Directory(beside), os.Remove(beside)
	}
	_ = os.Remove(inside) // on a full disk, it was not even created
	return Directory(inside), nil
}

// useLocalByDefault makes Schedule.Local the destination if the operator has neither named nor declined one.
func (s *Service) useLocalByDefault() {
	schedule := &s.conf.Schedule
	if s.local = schedule.To == nil && !schedule.Declined && schedule.Local != ""; !s.local {
		return
	}
	schedule.To = localDestination{schedule.Local, s.conf.Dir}
	_, err := os.Stat(string(schedule.Local))
	s.localInUse.Store(err == nil)
}

// scheduled reports whether this node takes backups if it leads the controller. Local backups begin with the first
// hunt, so that the first node of a larger cluster leaves none behind, and they end when a second node joins.
func (s *Service) scheduled() bool {
	if !s.local {
		return s.conf.Schedule.To != nil
	}

	st := s.conf.Meta.State()
	if st.HuntCount() > 0 {
		s.localInUse.Store(true)
	}
	isOther := func(m table.Member) bool { return m.State != table.Left && m.ID != s.conf.Router.Self() }
	return s.localInUse.Load() && !slices.ContainsFunc(st.Members(), isOther)
}

// localDestination is a Directory that leaves localReserve bytes free.
type localDestination struct {
	Directory
	data *store.Dir
}

var errLittleSpace = errors.New("local backups leave 512 MiB of the disk free; enlarge it, or set --backup-to")

// Put implements Destination.
func (d localDestination) Put(ctx context.Context, name string, content io.ReadSeeker, size int64) error {
	if lacksSpace(d.data, localReserve+uint64(size)) {
		return errLittleSpace
	}
	return d.Directory.Put(ctx, name, content, size)
}

func lacksSpace(data *store.Dir, bytes uint64) bool {
	free, err := data.Free()
	return (err == nil && free < bytes) || data.Space() != store.SpaceOK
}

// yielding reports whether the local backups must give their space to play.
func (s *Service) yielding() bool { return s.local && lacksSpace(s.conf.Dir, localFloor) }

// makeRoom deletes the older local backups and, if that is not enough, the newest too. It deletes nothing while a
// backup may have the last copy of something.
func (s *scheduler) makeRoom(ctx context.Context) {
	if !s.freeing.ready() || s.conf.HasLostData() {
		return
	}
	s.freeing.postpone(firstRetry)
	if exists, _ := repository.HasBranch(ctx, s.conf.Schedule.To, s.conf.Meta.State().BackupBranch()); !exists {
		return
	}

	// If the data is older than the backups, the check leaves their branch, and they stay.
	err := s.check(ctx)
	if err == nil && !s.repo.LacksFiles() {
		s.conf.Log.Warn("the disk is nearly full, so local backups are deleted", "dir", s.conf.Schedule.To.URL())
		s.pass = nil // its objects will be gone
		all := func(backups []repository.Description) []bool { return slices.Repeat([]bool{true}, len(backups)) }
		if _, err = s.repo.Prune(ctx, all); s.yielding() && (err == nil || errors.Is(err, repository.ErrNeedsBackup)) {
			err = s.repo.Discard(ctx)
			s.last = table.Backup{} // a backup is due as soon as there is space
		}
	}
	if err != nil {
		s.conf.Log.Warn("cannot delete local backups", "err", err)
	}
}

// ExpireLocalBackups deletes this cluster's local backups once they have ended and the retention has passed, until ctx
// ends. Nothing else would remove erased data from them.
func (s *Service) ExpireLocalBackups(ctx context.Context) {
	schedule := s.conf.Schedule
	if schedule.Local == "" || (!s.local && schedule.To != nil && schedule.To.URL() == schedule.Local.URL()) {
		return
	}

	for s.conf.Clock.AwaitTick(ctx, min(checkInterval, s.interval())) {
		if inUse := s.local && s.scheduled(); inUse || !s.conf.Meta.Synced() || s.conf.HasLostData() {
			continue
		}
		if err := s.expireLocal(ctx); err != nil {
			s.conf.Log.Warn("cannot delete the expired local backups", "dir", schedule.Local, "err", err)
		}
	}
}

func (s *Service) expireLocal(ctx context.Context) error {
	dir := s.conf.Schedule.Local
	info, err := os.Stat(string(dir))
	if err != nil {
		return nil // most nodes have never had the directory
	}

	// A new destination that has never worked does not replace them.
	st := s.conf.Meta.State()
	last, _ := s.lastScheduled()
	if !s.local && s.conf.Schedule.To != nil && last.Destination == dir.URL() {
		return nil
	}

	// Each backup has changed the directory, so its date is at least that of the newest.
	retention := s.conf.Schedule.retention()
	now := s.conf.ConfirmedNow(retention)
	if now == 0 || now.Std().Sub(info.ModTime()) < retention-min(pruneSlack, retention/2) {
		return nil
	}
	if exists, err := repository.HasBranch(ctx, dir, st.BackupBranch()); !exists {
		return err
	}
	s.conf.Log.Info("deleting the local backups, which have ended and expired", "dir", dir)
	return repository.DeleteBranch(ctx, dir, st.BackupBranch())
}
