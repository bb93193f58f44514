// Package backup takes backups of a running cluster, on request and on a schedule. A requested backup is an
// archive of package store/backup. Scheduled backups have the same sections, and share what has not changed; see
// package store/backup/repository.
//
//	client or        any node          the controller's leader        each partition's leader
//	destination <--- Create <--stream-- partitions, in slot order <--stream-- barrier, Freeze
//	                    |               the controller's state
//	                    v               the referenced files <--------------- replicas or object store
//	                 history
//
// A partition's state is frozen after a read barrier, so it has every write that was acknowledged
// before the backup began. Raft's own snapshots are not used: they are written to disk first, and a
// restarted leader may be unable to take one. The documents and the files of unloaded hunts precede the partitions;
// see statefiles.go.
//
// Invariants:
//  1. The partitions of an archive cover every slot exactly once.
//  2. The controller's state is later than that of every partition, so it has every hunt version
//     that they refer to, unless the hunt was deleted in between.
//  3. A referenced file is marked as missing only if every live member, or the object store, denies
//     having it. Any other failure to read it fails the backup.
//  4. The backup history records a backup only after its destination has accepted the last byte. A scheduled
//     one must also have been read back, and retention runs only after that.
//  5. A leader writes one archive and one incremental backup at a time. If it loses the leadership it finishes
//     them, because a leader that changes often would otherwise complete none.
//  6. Before it writes to a destination or deletes from it, a leader compares the destination with the controller's
//     ledger; see compare.go.
package backup

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"strings"
	"sync/atomic"
	"time"
	"unicode"

	"cairn/cluster/auth"
	"cairn/cluster/internal/blobs"
	"cairn/cluster/internal/clock"
	"cairn/cluster/internal/meta"
	"cairn/cluster/internal/replica"
	"cairn/cluster/internal/rpc"
	"cairn/cluster/internal/transport"
	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/controller"
	"cairn/fsm/controller/table"
	"cairn/store"
	format "cairn/store/backup"
)

const (
	// retryTimeout bounds the search for a leader, and the retries for one file. It is below the
	// 60 s that proxies allow between two writes of a response.
	retryTimeout = 45 * time.Second
	// maxRate, in bytes per second, leaves processor time and network to players. After a pause, a
	// backup may catch up on maxBurst.
	maxRate  = 32 << 20
	maxBurst = 10 * time.Millisecond
	// queueTimeout is how long a backup waits for the one in progress.
	queueTimeout = 20 * time.Second
	// failureTimeout bounds the recording of a failure.
	failureTimeout = 5 * time.Second
)

// Config configures a Service. All fields but Schedule are required.
type Config struct {
	Dir      *store.Dir
	Link     *transport.Link
	Router   *rpc.Router
	Meta     *meta.Group
	Replicas *replica.Set
	Blobs    *blobs.Service
	Clock    *clock.Clock
	Auth     *auth.Service
	// Version identifies the build.
	Version  string
	Schedule Schedule
	Log      *slog.Logger

	// ConfirmedNow is that of engine.Metadata. A clock that is ahead must delete no backup.
	ConfirmedNow func(period time.Duration) fsm.Time
	// HasLostData reports whether a backup may have the last copy of something that this node has lost.
	HasLostData func() bool
}

// Service is one node's part in backups. It is safe for concurrent use.
type Service struct {
	conf    Config
	ctx     context.Context
	writing chan struct{}          // semaphore of capacity 1
	health  atomic.Pointer[health] // never nil
	pending atomic.Pointer[pendingChange]

	local      bool        // the destination is Schedule.Local; see local.go
	localInUse atomic.Bool // that directory exists, or the cluster has had a hunt

	former atomic.Pointer[formerState] // nil until WatchFormer has looked

	missed atomic.Bool // this node's directory lacked the backup that noteSharedDirectory has last looked for

	lookedFor string          // the id of a backup; only for noteSharedDirectory
	stopping  chan chan error // requests of lastMethod to Run

	adminRemovals, otherRemovals chan struct{} // from NoteAct to RequestBackups; of capacity 1
	wantedSoon                   atomic.Bool   // soonMethod was called after the last backup began
}

// New returns a Service and registers its methods. Its streams end with ctx.
func New(ctx context.Context, conf Config) *Service {
	s := &Service{conf: conf, ctx: ctx, writing: make(chan struct{}, 1), stopping: make(chan chan error)}
	s.adminRemovals, s.otherRemovals = make(chan struct{}, 1), make(chan struct{}, 1)
	s.health.Store(new(health))
	s.useLocalByDefault()
	soonMethod.Handle(conf.Router, s.serveSoon)
	lastMethod.Handle(conf.Router, s.serveLast)
	changedMethod.Handle(conf.Router, s.serveChanged)
	referenceMethod.Handle(conf.Router, s.serveReference)
	stateFilesMethod.Handle(conf.Router, s.serveStateFiles)
	return s
}

// Request asks for a backup.
type Request struct {
	// Act is recorded in the audit log before the first byte is written.
	Act audit.Act
	// Recipients are age public keys. Without any, the archive is not encrypted.
	Recipients []string
	// Accepted, if set, is called with the backup's ID before the first byte is written.
	Accepted func(id string)
}

// Create writes a backup to w and returns its entry in the backup history. After an error, w may have received a
// part of an archive. The error is that of w, or:
//   - Invalid: a recipient is malformed.
//   - Overloaded: another backup was in progress for queueTimeout.
//   - Unavailable: a partition, a file or the controller was unavailable for retryTimeout, the
//     leader failed, or w was slower than steadyPace.
func (s *Service) Create(ctx context.Context, req Request, w io.Writer) (table.Backup, error) {
	if _, err := format.ParseRecipients(req.Recipients); err != nil {
		return table.Backup{}, fsm.Errorf(fsm.Invalid, "%v", err)
	}

	id := s.newID()
	began := false
	stream := streamRequest{Archive: archiveRequest{id, req.Recipients}}
	entry, err := s.receive(ctx, stream, func(archive io.Reader) error {
		detail := fmt.Sprintf("encrypted to %d recipients", len(req.Recipients))
		act := req.Act.Describe("backup.create", "backup/"+id, detail)
		switch len(req.Recipients) {
		case 0:
			act.Detail = "not encrypted"
		case 1:
			act.Detail = "encrypted to 1 recipient"
		}

		// The act is recorded first, so that no data leaves the cluster without a record.
		if err := s.propose(ctx, &controller.Audited{Act: act}); err != nil {
			return err
		}

		began = true
		if req.Accepted != nil {
			req.Accepted(id)
		}
		_, err := io.Copy(w, archive)
		return err
	})
	if err == nil {
		return entry, s.propose(ctx, &table.RecordBackup{Backup: entry})
	}

	// The leader cannot send the cause to a receiver that is too slow, and only closes the stream.
	if errors.Is(err, errBroken) {
		err = fmt.Errorf("%w; either the leader has failed, or the download was slower than %d KiB/s",
			err, steadyPace.minRate>>10)
	}

	// A response that has begun cannot carry the cause to the client, so the backup history keeps it.
	if began && ctx.Err() == nil {
		s.recordFailure(ctx, id, err)
	}
	return entry, err
}

// History returns the backup history, with every backup that was completed before the call.
func (s *Service) History(ctx context.Context) (table.Backups, error) {
	err := s.conf.Meta.ReadIndex(ctx)
	return s.conf.Meta.State().Backups(), err
}

// idLayout makes IDs sort by time. It has no colon, which Windows forbids in file names.
const idLayout = "20060102T150405Z"

func (s *Service) newID() string {
	return s.conf.Clock.Now().UTC().Format(idLayout) + "-" + randomSuffix()
}

func randomSuffix() string { return strings.ToLower(rand.Text()[:6]) }

// receive requests an archive from the controller's leader and passes it to store, which must read
// it to its end. The reader returns io.EOF only for a complete archive.
func (s *Service) receive(
	ctx context.Context, req streamRequest, store func(io.Reader) error,
) (entry table.Backup, err error) {
	in, err := s.openStream(ctx, rpc.IDBackup, rpc.ControllerGroup, req, &struct{}{})
	if err != nil {
		return entry, err
	}
	defer in.close()
	if err := in.receiveWith(store); err != nil {
		return entry, err
	}
	err = in.receive(&entry)
	return entry, err
}

func (s *Service) propose(ctx context.Context, cmd controller.Command) error {
	ctx, cancel := context.WithTimeout(ctx, retryTimeout)
	defer cancel()
	if _, err := s.conf.Meta.Propose(ctx, cmd); err != nil {
		return fmt.Errorf("record the backup in the controller: %w", err)
	}
	return nil
}

func (s *Service) recordFailure(ctx context.Context, id string, cause error) (recorded bool) {
	text := strings.Join(strings.FieldsFunc(cause.Error(), unicode.IsControl), " ")
	text = strings.ToValidUTF8(text[:min(len(text), table.MaxBackupText)], "")
	ctx, cancel := context.WithTimeout(ctx, failureTimeout)
	defer cancel()
	failure := table.BackupFailure{ID: id, At: s.conf.Clock.Time(), Node: s.conf.Router.Self(), Cause: text}
	if err := s.propose(ctx, &table.RecordBackupFailure{Failure: failure}); err != nil {
		s.conf.Log.Warn("cannot record the failure of a backup", "err", err)
		return false
	}
	return true
}

// archiveRequest starts a stream to the controller's leader. The response has three parts: an empty
// struct once the backup begins, the archive, and its table.Backup.
type archiveRequest struct {
	ID         string   `cbor:"1,keyasint,omitempty"`
	Recipients []string `cbor:"2,keyasint,omitempty"`
}

func (s *Service) serveArchive(ctx context.Context, out *sender, req archiveRequest, toStore bool) error {
	if !s.conf.Meta.Raft().Leads() {
		return s.conf.Meta.NotLeader()
	}

	select {
	case s.writing <- struct{}{}:
		defer func() { <-s.writing }()
	case <-time.After(queueTimeout):
		return &fsm.Error{
			Kind:  fsm.Overloaded,
			Msg:   "another backup is in progress; try again when it has finished",
			After: time.Second,
		}
	case <-ctx.Done():
		return ctx.Err()
	}

	if err := s.conf.Meta.ReadIndex(ctx); err != nil {
		return err
	}
	j := s.newJob(req.ID, req.Recipients, toStore)
	if err := out.send(struct{}{}); err != nil {
		return err
	}

	hash := sha256.New()
	err := out.sendWith(func(w io.Writer) error {
		return j.writeArchive(ctx, io.MultiWriter(w, hash, &throttle{total: &j.entry.Size}), req.Recipients)
	})
	if err != nil {
		s.conf.Log.Warn("backup aborted", "backup", req.ID, "err", err)
		return err
	}

	j.entry.Hash = [sha256.Size]byte(hash.Sum(nil))
	j.entry.Finished = s.conf.Clock.Time()
	s.conf.Log.Info("backup written", "backup", req.ID, "bytes", j.entry.Size, "files", j.entry.Files,
		"lost_files", j.entry.Lost)
	return out.send(j.entry)
}

// throttle counts the bytes of an archive, and limits them to maxRate. Every earlier stage is a
// stream, and so slows down with it.
type throttle struct {
	total *int64
	next  time.Time // when the bytes so far are within the limit
}

func (t *throttle) Write(p []byte) (int, error) {
	*t.total += int64(len(p))
	if earliest := time.Now().Add(-maxBurst); t.next.Before(earliest) {
		t.next = earliest
	}
	t.next = t.next.Add(time.Duration(len(p)) * time.Second / maxRate)
	time.Sleep(time.Until(t.next))
	return len(p), nil
}
