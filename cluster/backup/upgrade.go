package backup

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"time"

	"cairn/store"
)

// upgradeRetention is how long a backup stays in the data directory. Erasure does not reach it.
const upgradeRetention = 7 * 24 * time.Hour

// SaveForUpgrade saves a backup and returns its location. With Schedule.To, that decides on the
// destination, the encryption and the retention. Otherwise the backup goes into the data directory,
// unless that is encrypted or nearly full.
func (s *Service) SaveForUpgrade(ctx context.Context) (location string, err error) {
	schedule := s.conf.Schedule
	if err := s.checkEncryption(ctx); err != nil {
		return "", err
	}
	if schedule.To == nil || s.local { // the previous version cannot decrypt what the node's key has encrypted
		if s.conf.Dir.Encrypted() {
			return "", errors.New("it would reveal the keys of the encrypted data directory: set --backup-to")
		}
		local := upgradeDirectory{Directory(s.conf.Dir.UpgradePath()), s.conf.Dir}
		if err := local.Check(ctx); err != nil {
			return "", err
		}
		schedule = Schedule{To: local}
	}
	id := s.newID()
	name := archiveName(s.conf.Meta.State().BackupBranch(), id, len(schedule.Recipients) > 0)
	return strings.TrimSuffix(schedule.To.URL(), "/") + "/" + name, s.takeArchive(ctx, schedule, id)
}

// upgradeDirectory is a Directory that leaves space for the logs on the same disk.
type upgradeDirectory struct {
	Directory
	data *store.Dir
}

func (d upgradeDirectory) Upload(ctx context.Context, name string, content io.Reader) error {
	return d.Directory.Upload(ctx, name, spaceLimitedReader{content, d.data})
}

type spaceLimitedReader struct {
	r    io.Reader
	data *store.Dir
}

func (r spaceLimitedReader) Read(p []byte) (int, error) {
	if r.data.Space() != store.SpaceOK {
		return 0, errors.New("the disk is nearly full")
	}
	return r.r.Read(p)
}

// ExpireUpgradeBackups deletes what SaveForUpgrade has put into the data directory, until ctx ends:
// after upgradeRetention, or at once if the directory has been encrypted since.
func (s *Service) ExpireUpgradeBackups(ctx context.Context) {
	dir := s.conf.Dir.UpgradePath()
	for started := time.Now(); ; {
		entries, _ := os.ReadDir(dir) // it rarely exists
		for _, e := range entries {
			info, err := e.Info()
			if err != nil {
				continue
			}

			// A date in the future may mean that the clock is behind now, and that the backup is recent.
			age := s.conf.ConfirmedNow(upgradeRetention).Std().Sub(info.ModTime())
			if info.ModTime().After(time.Now()) {
				age = time.Since(started)
			}
			if age > upgradeRetention || s.conf.Dir.Encrypted() {
				err = os.Remove(filepath.Join(dir, e.Name()))
				s.conf.Log.Info("deleting the backup from before the upgrade", "file", e.Name(), "err", err)
			}
		}

		select {
		case <-ctx.Done():
			return
		case <-time.After(time.Minute):
		}
	}
}
