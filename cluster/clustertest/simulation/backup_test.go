//go:build full

package simulation

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"filippo.io/age"

	"cairn/cluster"
	"cairn/cluster/auth"
	"cairn/cluster/backup"
	"cairn/cluster/clustertest"
	"cairn/cluster/condition"
	"cairn/cluster/internal/rpc"
	"cairn/cluster/restore"
	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/controller"
	"cairn/fsm/controller/table"
)

// interruptedBuffer calls a function once, when it holds a number of bytes.
type interruptedBuffer struct {
	content []byte
	at      int
	call    func()
}

func (b *interruptedBuffer) Write(p []byte) (int, error) {
	if b.content = append(b.content, p...); b.call != nil && len(b.content) >= b.at {
		b.call()
		b.call = nil
	}
	return len(p), nil
}

// backUp takes a backup through node i, and checks it against its entry.
func (s *sim) backUp(i int, to *interruptedBuffer) (table.Backup, *clustertest.Archive) {
	s.t.Helper()
	entry, err := s.nodes[i].node.Backups().Create(s.t.Context(), backup.Request{}, to)
	if err != nil {
		s.t.Fatalf("backup through node %d: %v", i, err)
	}
	archive, err := clustertest.ReadArchive(to.content)
	if err != nil {
		s.t.Fatal(err)
	}
	if _, err := restore.Verify(s.t.Context(), restore.Source{
		Archive: bytes.NewReader(to.content), Game: s.nodes[i].node.Hooks.NewHunt,
	}); err != nil {
		s.t.Fatal(err)
	}
	if entry.Size != int64(len(to.content)) || entry.Hash != sha256.Sum256(to.content) ||
		entry.Files != len(archive.Files) ||
		len(entry.Partitions) != s.partitions || len(archive.Partitions) != s.partitions {
		s.t.Fatalf("the entry %+v does not describe the archive", entry)
	}
	return entry, archive
}

func (s *sim) backupHistory() (history table.Backups) {
	s.t.Helper()
	s.do("read the backup history", func(ctx context.Context) (err error) {
		history, err = s.live(0).Backups().History(ctx)
		return err
	})
	return history
}

// longGuesses records about 4 KB for each of n guesses, and returns their sorted keys.
func (s *sim) longGuesses(h HuntRef, teams, n int) (keys []string) {
	s.t.Helper()
	for i := range n {
		keys = append(keys, fmt.Sprint("c0-", i))
		_, err := s.submit(i, h, team(i%teams), "free", fmt.Sprint(i, strings.Repeat("x", 3900)), keys[i])
		if err != nil {
			s.t.Fatal(err)
		}
	}
	slices.Sort(keys)
	return keys
}

func (s *sim) requireKeys(a *clustertest.Archive, want []string) {
	s.t.Helper()
	if got := slices.Sorted(slices.Values(a.Keys())); !slices.Equal(got, want) {
		s.t.Errorf("the archive has %d keys, and %d were acknowledged", len(got), len(want))
	}
}

// TestBackupThroughEveryNode has five nodes, so that the controller's leader lacks some replicas.
func TestBackupThroughEveryNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 5)
		defer s.close()
		const teams = 12
		keys := s.longGuesses(s.create(teams), teams, 24)
		photo := s.photos(300, 0)[0]
		for i := range teams {
			s.do("upload", func(ctx context.Context) error { return s.live(i).uploadPhoto(ctx, "h", team(i), photo) })
		}
		for i := range s.nodes {
			entry, archive := s.backUp(i, &interruptedBuffer{})
			s.requireKeys(archive, keys)
			if !slices.Equal(archive.Files, []string{clustertest.MediaID(photo)}) ||
				entry.Node != s.nodes[s.controllerLeader()].id {
				t.Errorf("the files are %q, and the entry is %+v", archive.Files, entry)
			}
			last := s.backupHistory().Entries[i]
			if last.ID != entry.ID || last.Partitions[0].Index == 0 || last.Partitions[0].Term == 0 {
				t.Errorf("the backup history has %+v", last)
			}
		}

		identity, _ := age.GenerateHybridIdentity()
		var encrypted bytes.Buffer
		req := backup.Request{
			Act: auth.NewAct(1, audit.Actor{Role: auth.RoleAdmin}), Recipients: []string{identity.Recipient().String()},
		}
		req.Accepted = func(id string) {
			log := fmt.Sprint(controller.Audit(s.live(1).Meta.State(), &audit.Query{Limit: 100}))
			if !strings.Contains(log, "backup/"+id) {
				t.Errorf("before the first byte, the audit log is %s", log)
			}
		}
		entry, err := s.live(1).Backups().Create(t.Context(), req, &encrypted)
		if err != nil || !entry.Encrypted || bytes.Contains(encrypted.Bytes(), []byte("xxxxxxxx")) {
			t.Fatalf("an encrypted backup: %+v, %v", entry, err)
		}
		if _, err := clustertest.ReadArchive(encrypted.Bytes(), identity); err != nil {
			t.Error(err)
		}
		if _, err := s.live(1).Backups().Create(t.Context(), backup.Request{Recipients: []string{"age1"}},
			io.Discard); fsm.KindOf(err) != fsm.Invalid {
			t.Errorf("a malformed recipient: %v", err)
		}
	})
}

// TestBackupSurvivesPartitionLeader kills the leader in the middle of its snapshot, without closing
// its connections.
func TestBackupSurvivesPartitionLeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimOf(t, 3, 1)
		defer s.close()
		keys := s.longGuesses(s.create(4), 4, 400)
		lead, control := s.apart()
		_, archive := s.backUp(control, &interruptedBuffer{at: 1, call: func() {
			s.net.silence(s.nodes[lead].name, true)
			s.crash(lead)
		}})
		s.requireKeys(archive, keys)
		if archive.Abandoned != 1 {
			t.Errorf("%d sections were abandoned", archive.Abandoned)
		}
	})
}

func TestBackupFailsWithControllerLeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimOf(t, 3, 1)
		defer s.close()
		keys := s.longGuesses(s.create(4), 4, 200)
		control := s.controllerLeader()
		through := (control + 1) % 3
		partial := &interruptedBuffer{at: 1, call: func() {
			s.net.silence(s.nodes[control].name, true)
			s.crash(control)
		}}
		if _, err := s.nodes[through].node.Backups().Create(t.Context(), backup.Request{},
			partial); fsm.KindOf(err) != fsm.Unavailable {
			t.Fatalf("the backup of a dead leader: %v", err)
		}
		if _, err := clustertest.ReadArchive(partial.content); err == nil {
			t.Error("the partial archive is valid")
		}
		if c := s.backupHistory(); len(c.Entries) != 0 || c.Failures != 1 {
			t.Errorf("the backup history is %+v", c)
		}
		_, archive := s.backUp(through, &interruptedBuffer{})
		s.requireKeys(archive, keys)
	})
}

func TestBackupNeedsEveryPartition(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimOf(t, 3, 2)
		defer s.close()
		s.longGuesses(s.create(8), 8, 400)
		control := s.controllerLeader()
		partial := &interruptedBuffer{at: 1, call: func() { s.crash((control + 1) % 3); s.crash((control + 2) % 3) }}
		_, err := s.nodes[control].node.Backups().Create(t.Context(), backup.Request{}, partial)
		if fsm.KindOf(err) != fsm.Unavailable || !strings.Contains(err.Error(), "back up partition") {
			t.Errorf("a backup without a quorum: %v", err)
		}
	})
}

func TestStalledBackupIsAborted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimOf(t, 1, 1)
		defer s.close()
		s.longGuesses(s.create(1), 1, 200)
		resume := make(chan struct{})
		var stalled sync.WaitGroup
		stalled.Go(func() {
			_, err := s.live(0).Backups().Create(t.Context(), backup.Request{},
				&interruptedBuffer{at: 1, call: func() { <-resume }})
			if fsm.KindOf(err) != fsm.Unavailable {
				t.Errorf("the stalled backup: %v", err)
			}
		})
		time.Sleep(time.Second)
		_, err := s.live(0).Backups().Create(t.Context(), backup.Request{}, io.Discard)
		if fsm.KindOf(err) != fsm.Overloaded {
			t.Errorf("a second backup: %v", err)
		}
		time.Sleep(30 * time.Second)
		s.backUp(0, &interruptedBuffer{})
		close(resume)
		stalled.Wait()
	})
}

func TestBackupOfDamagedFiles(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimOf(t, 3, 1)
		defer s.close()
		s.longGuesses(s.create(1), 1, 200)
		control := s.controllerLeader()
		photos := s.photos(100, (control+1)%3, (control+1)%3)
		corrupt, lost := photos[0], photos[1]
		time.Sleep(5 * time.Second)
		s.crash((control + 1) % 3) // with its cache; the backup must not wait for it to return
		s.corruptBlob(control, corrupt)
		for i := range s.nodes {
			os.Remove(s.blobPath(i, lost))
		}
		entry, archive := s.backUp(control, &interruptedBuffer{})
		if entry.Lost != 1 || !slices.Equal(archive.Missing, []string{clustertest.MediaID(lost)}) ||
			!slices.Equal(archive.Files, []string{clustertest.MediaID(corrupt)}) {
			t.Errorf("%d files are lost; the archive has %q and lacks %q", entry.Lost, archive.Files, archive.Missing)
		}
	})
}

func TestBackupDuringErasure(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimOf(t, 3, 1)
		defer s.close()
		s.longGuesses(s.create(1), 1, 200)
		photo := s.photos(10, 0)[0]
		entry, archive := s.backUp(0, &interruptedBuffer{at: 1, call: s.eraseAll})
		if entry.Lost != 0 || !slices.Equal(archive.Missing, []string{clustertest.MediaID(photo)}) {
			t.Errorf("%d files are lost, and the archive lacks %q", entry.Lost, archive.Missing)
		}
	})
}

// failingBucket cannot be read while it is down.
type failingBucket struct {
	bucket
	down bool
}

func (b *failingBucket) Get(ctx context.Context, key string, to io.Writer) error {
	if b.down {
		return errors.New("connection refused")
	}
	return b.bucket.Get(ctx, key, to)
}

// TestBackupOfObjectStore checks that an outage is not mistaken for the loss of every file.
func TestBackupOfObjectStore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		objects := &failingBucket{}
		s := newSimTuned(t, 1, 1, func(_ *simNode, c *cluster.Config) { c.Objects = objects })
		defer s.close()
		s.create(1)
		photos := s.photos(10, 0, 0)
		s.crash(0) // empties the cache
		objects.down = true
		s.start(0)
		_, err := s.live(0).Backups().Create(t.Context(), backup.Request{}, io.Discard)
		if err == nil || !strings.Contains(err.Error(), "connection refused") {
			t.Errorf("a backup during an outage: %v", err)
		}
		objects.down = false
		objects.objects.Delete(objects.keys()[0])
		if entry, _ := s.backUp(0, &interruptedBuffer{}); entry.Files != len(photos)-1 || entry.Lost != 1 {
			t.Errorf("the entry is %+v", entry)
		}
		s.awaitCondition(condition.BackupIncomplete, true)

		for _, photo := range photos {
			s.do("upload it again", func(ctx context.Context) error {
				return s.live(0).uploadPhoto(ctx, "h", team(0), photo)
			})
		}
		s.backUp(0, &interruptedBuffer{})
		s.awaitCondition(condition.BackupIncomplete, false)
	})
}

func TestScheduledBackups(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const every = 5 * time.Minute
		dir := backup.Directory(t.TempDir())
		err := dir.Check(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		s := newSimTuned(t, 3, 1, func(_ *simNode, c *cluster.Config) {
			c.Backups = backup.Schedule{To: dir, Every: every, Keep: 2}
		})
		defer s.close()
		await := func(n int) table.Backups {
			for range 3 * every / time.Second {
				if len(s.live(0).Meta.State().Backups().Entries) >= n {
					break
				}
				time.Sleep(time.Second)
			}
			return s.backupHistory()
		}
		await(1)
		for n := 2; n <= 3; n++ { // neither a new leader nor a restart takes one early
			time.Sleep(time.Minute)
			old := s.leads(rpc.ControllerGroup)
			s.crash(old)
			time.Sleep(10 * time.Second)
			s.start(old)
			c := await(n)
			gap := c.Entries[n-1].Started.Std().Sub(c.Entries[n-2].Started.Std())
			if len(c.Entries) != n || gap < every || gap > every+5*time.Second {
				t.Fatalf("%d backups, the last %v after the one before", len(c.Entries), gap)
			}
		}

		// A restarted node does not trust its clock at once. By then, only the newest backup is kept. The extra time
		// lets the verification pass that is due by then, whose failures would be counted below.
		time.Sleep(2*every + every/2)
		c := s.backupHistory()
		taken := len(c.Entries)
		stored := s.storedBackups(dir)
		if len(stored) != 1 || stored.Newest().Name != backup.StoredName(c.Entries[taken-1]) ||
			c.Failures != 0 {
			t.Fatalf("after %d failures, the directory has %v", c.Failures, stored)
		}

		if err := os.Rename(string(dir), string(dir)+".away"); err != nil {
			t.Fatal(err)
		}
		s.create(1)
		for range 2 * time.Minute / time.Second { // an idle scheduler looks for changes once a minute
			if s.live(0).Meta.State().Backups().Failures > 0 {
				break
			}
			time.Sleep(time.Second)
		}
		time.Sleep(20 * time.Second) // the first retry is after 10 s, and the second after 30 s
		c = s.backupHistory()
		if c.Failures != 2 || len(c.Entries) != taken || !strings.Contains(c.LastFailure.Cause, string(dir)) {
			t.Errorf("without the directory: %d backups, %d failures, %+v", len(c.Entries), c.Failures, c.LastFailure)
		}
		if err := os.Rename(string(dir)+".away", string(dir)); err != nil {
			t.Fatal(err)
		}
		time.Sleep(2 * time.Minute)
		c = s.backupHistory()
		last := c.Entries[taken]
		for _, sn := range s.nodes {
			if stats := sn.node.Gauges().Backups; stats.Last.ID != last.ID || stats.Failures != c.Failures {
				t.Errorf("%s reports %+v", sn.name, stats)
			}
		}
	})
}

// corruptingDirectory accepts an upload, and then stores what corrupt makes of it.
type corruptingDirectory struct {
	backup.Directory
	corrupt atomic.Pointer[func([]byte) []byte]
}

func (d *corruptingDirectory) Put(ctx context.Context, name string, content io.ReadSeeker, _ int64) error {
	archive, err := io.ReadAll(content)
	if err != nil {
		return err
	}
	if corrupt := d.corrupt.Load(); corrupt != nil {
		archive = (*corrupt)(archive)
	}
	if archive == nil {
		return nil
	}
	return d.Directory.Upload(ctx, name, bytes.NewReader(archive))
}

// TestBackupsAreReadBack encrypts to a key that the node lacks.
func TestBackupsAreReadBack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const every = 10 * time.Second
		dir := &corruptingDirectory{Directory: backup.Directory(t.TempDir())}
		identity, _ := age.GenerateHybridIdentity()
		s := newSimTuned(t, 1, 1, func(_ *simNode, c *cluster.Config) {
			c.Backups = backup.Schedule{
				To: dir, Every: every, Keep: 1, Recipients: []string{identity.Recipient().String()},
			}
		})
		defer s.close()
		h := s.create(1)
		// await makes a change, and returns between two backups, once the backup history has changed.
		await := func() table.Backups {
			before := s.backupHistory()
			key := fmt.Sprint("k", time.Now().Unix())
			if _, err := s.submit(0, h, team(0), "free", key, key); err != nil {
				t.Fatal(err)
			}
			for range 3 * every / time.Second {
				time.Sleep(time.Second)
				if c := s.backupHistory(); len(c.Entries) > len(before.Entries) || c.Failures > before.Failures {
					break
				}
			}
			time.Sleep(every / 3)
			return s.backupHistory()
		}
		time.Sleep(2 * every)
		good := await().Entries
		for name, corrupt := range map[string]func([]byte) []byte{
			"lost":      func([]byte) []byte { return nil },
			"truncated": func(b []byte) []byte { return b[:len(b)-1] },
			"extended":  func(b []byte) []byte { return append(b, 0) },
			"altered":   func(b []byte) []byte { return append(b[:len(b)-1], ^b[len(b)-1]) },
		} {
			dir.corrupt.Store(&corrupt)
			c := await()
			stored := s.storedBackups(dir)
			if len(c.Entries) != len(good) || len(stored) != 1 || stored[0].ID != good[len(good)-1].ID ||
				!strings.Contains(c.LastFailure.Cause, " back: ") {
				t.Fatalf("%s: the directory has %v, and the backup history is %+v", name, stored, c)
			}
		}
		if _, err := s.live(0).Backups().Create(t.Context(), backup.Request{}, io.Discard); err != nil {
			t.Fatal(err)
		}
		s.expectBackupWarnings("backup_failed "+s.nodes[0].name, "backup_overdue "+s.nodes[0].name)
		if !s.live(0).Gauges().Backups.Failing {
			t.Error("the gauge does not show the failure")
		}
		dir.corrupt.Store(nil)
		await()
		s.expectBackupWarnings()
	})
}

// expectBackupWarnings requires that every node reports the given codes, each followed by its nodes.
func (s *sim) expectBackupWarnings(want ...string) {
	s.t.Helper()
	time.Sleep(3 * time.Second) // for the heartbeats
	for _, sn := range s.nodes {
		view, err := sn.node.Admin().View(s.t.Context())
		if err != nil {
			s.t.Fatal(err)
		}
		var got []string
		for _, w := range view.Warnings {
			nodes, _, _ := strings.Cut(w.Message, ":")
			got = append(got, w.Code+" "+nodes)
		}
		slices.Sort(got)
		if !slices.Equal(got, want) {
			s.t.Errorf("%s warns of %q, not %q", sn.name, got, want)
		}
	}
}

// TestBackupWarnings gives each node another schedule.
func TestBackupWarnings(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		schedules := []backup.Schedule{
			{To: backup.Directory(t.TempDir()), Every: time.Hour, Keep: 1}, {}, {Declined: true},
		}
		var mu sync.Mutex
		var names []string
		s := newSimTuned(t, 3, 1, func(sn *simNode, c *cluster.Config) {
			mu.Lock()
			defer mu.Unlock()
			c.Backups = schedules[len(names)]
			names = append(names, sn.name)
		})
		defer s.close()
		unencrypted := "backup_unencrypted " + names[0]
		s.expectBackupWarnings(unencrypted)
		s.create(1)
		s.expectBackupWarnings("backup_absent "+names[1], unencrypted)
		s.backUp(0, &interruptedBuffer{})
		s.expectBackupWarnings(unencrypted)
	})
}
