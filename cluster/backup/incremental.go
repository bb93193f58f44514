package backup

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"os"

	"cairn/fsm/controller"
	"cairn/fsm/controller/table"
	"cairn/store"
	"cairn/store/backup/repository"
)

// openRepository must precede each use of s.repo that lists the destination.
func (s *scheduler) openRepository(ctx context.Context) error {
	if err := s.confirmTerm(ctx); err != nil {
		return err
	}
	if s.local { // it is created only when it is needed, and again if it was deleted
		if err := os.MkdirAll(s.conf.Schedule.To.URL(), 0o700); err != nil {
			return err
		}
	}
	st := s.conf.Meta.State()
	ledger := st.Backups().Ledger

	// This is read before the listing. A deposed leader may complete a backup just after it, which is not missing.
	s.expected = ledger.Destination(s.conf.Schedule.To.URL(), s.conf.Router.Self()).Last
	if s.repo != nil && s.branch == st.BackupBranch() {
		return nil
	}

	secrets, err := s.conf.Auth.Secrets(ctx)
	if err != nil {
		return err
	}
	var nodeKeys store.Keys
	if s.local {
		nodeKeys = s.conf.Dir.Keys()
	}
	repo, err := repository.New(repository.Config{
		Store:      s.conf.Schedule.To,
		Branch:     st.BackupBranch(),
		Fork:       repository.Fork{Parent: ledger.Branch.Parent, Rival: ledger.Branch.Rival},
		Secret:     secrets.HashKey[:],
		Recipients: s.conf.Schedule.Recipients,
		NodeKeys:   nodeKeys,
		Term:       s.term,
		Writer:     rand.Text(),
		Confirm:    s.confirm,
		Announce:   s.announce,
		Announced:  ledger.Announced(),
	})
	if err != nil {
		return err
	}

	last, _ := s.lastScheduled()
	if name, ok := repository.ParseName(StoredName(last)); ok && last.Branch == st.BackupBranch() {
		repo.Expect(name)
	}
	s.branchState = branchState{branch: st.BackupBranch(), repo: repo}
	return nil
}

// confirmTerm brings the controller's state up to date. It returns NotLeader unless this node has still led in the
// scheduler's term at some time during the call.
func (s *scheduler) confirmTerm(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, retryTimeout)
	defer cancel()

	group := s.conf.Meta.Raft()
	_, err := group.ReadIndex(ctx)
	if err == nil {
		err = s.conf.Meta.ReadIndex(ctx)
	}
	if !group.LeadsIn(s.term) {
		return group.NotLeader()
	}
	return err
}

// takeIncremental adds a backup to the repository. It does not wait for a download, which can take hours.
func (s *scheduler) takeIncremental(ctx context.Context, id string) error {
	if err := s.openRepository(ctx); err != nil {
		return err
	}
	if err := s.checkEncryption(ctx); err != nil {
		return err
	}
	w, err := s.repo.Begin(ctx)
	if err != nil {
		return err
	}
	defer w.Close()

	s.wantedSoon.Store(false) // this backup will have those acts
	previous, _ := s.lastScheduled()
	j := s.newJob(id, s.conf.Schedule.Recipients, true)
	if err := j.write(ctx, throttledSink{w, &throttle{total: new(int64)}}); err != nil {
		return err
	}
	if err := s.checkProgress(ctx, previous, j.entry); err != nil {
		return err
	}

	history := s.conf.Meta.State().Backups()
	description := repository.Description{
		Manifest:  j.manifest,
		LostFiles: j.entry.Lost,
		Dismissed: dismissed(history.Ledger),
		Empty:     s.conf.Meta.State().HuntCount() == 0 && history.Origin.Cluster == "",
	}
	if o := history.Origin; o.Cluster != "" {
		description.Origin = repository.Origin{Cluster: o.Cluster, Backup: o.Backup, Restored: o.Restored.Std()}
	}

	// A state file that was copied ahead may have data that was erased before its partition was copied. The newest
	// backup can be kept for years, so it must not include that file.
	result, err := w.Commit(description, func(hash [sha256.Size]byte) bool { return j.referenced[hash] })
	if err != nil {
		s.pass = nil // a full destination may have given up some of its objects
		return err
	}

	entry := j.entry
	entry.Finished = s.conf.Clock.Time()
	entry.Destination = s.conf.Schedule.To.URL()
	entry.Branch = result.Name.Branch
	entry.Sequence = result.Name.Sequence
	entry.Encrypted = result.Name.Encrypted
	entry.Hash = result.Hash
	entry.Size = result.Sent
	s.conf.Log.Debug("backup written", "backup", id, "bytes", entry.Size, "files", entry.Files)

	// Before its first backup, a leader cannot prune all that its predecessor has left. And only a pruning finds out
	// whether the damaged objects that this backup has not replaced are still needed.
	s.pruned = s.pruned && s.last.ID != "" && s.repo.Damaged() == 0
	s.last = entry
	s.covered = j.controllerVersion + 1 // the announcement
	return s.record(ctx, &table.RecordBackup{Backup: entry})
}

// record commits a command that is no reason for another backup.
func (s *scheduler) record(ctx context.Context, cmd controller.Command) error {
	ctx, cancel := context.WithTimeout(ctx, retryTimeout)
	defer cancel()
	res, err := s.conf.Meta.Propose(ctx, cmd)
	if res.Changed {
		s.covered++
	}
	return err
}
