package blobs

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"iter"
	"os"
	"strings"
	"time"

	"cairn/cluster/delay"
	"cairn/cluster/internal/replica"
	"cairn/fsm"
	"cairn/fsm/partition"
	"cairn/store/blob"
)

// ObjectStore is a bucket, or a prefix in a bucket. It must be safe for concurrent use. Stat and Get return
// fs.ErrNotExist for a missing key. Callers set no deadline for a transfer, so every method must fail by itself, with
// os.ErrDeadlineExceeded, if the store stops making progress.
type ObjectStore interface {
	// URL identifies the store. It is recorded in references and contains no secret.
	URL() string
	// Put returns once the object is durable. After an error, the store may still create or remove the object.
	Put(ctx context.Context, key string, content io.ReadSeeker, size int64) error
	Stat(ctx context.Context, key string) (size int64, _ error)
	Get(ctx context.Context, key string, to io.Writer) error
	// Delete deletes every version of an object. It returns blob.ErrRetained if the store refuses that.
	Delete(ctx context.Context, key string) error
	// DeleteRetained repeats the deletions that the store has refused to any node, and returns blob.ErrRetained unless
	// nothing that was deleted is left.
	DeleteRetained(ctx context.Context) error
	// Retention returns why the store keeps deleted objects, or "" if it is not known to. It does not block.
	Retention() string
	// List yields the keys that have the prefix, in any order. They include those of retained objects.
	List(ctx context.Context, prefix string) iter.Seq2[string, error]
}

const putBackoff = 500 * time.Millisecond // times the number of failed attempts

// putAgain repeats the upload of an object, unless it has timed out.
var putAgain = delay.Policy{
	If:       func(err error) bool { return !errors.Is(err, os.ErrDeadlineExceeded) },
	Attempts: 3,
	Pause:    func(attempt int, _ error) time.Duration { return time.Duration(attempt+1) * putBackoff },
}

// slotPrefix returns the prefix of the keys of a slot's objects.
//
// An object's key is CLUSTER/SLOT/HASH-NONCE, with the slot as four hex digits. The objects of a partition are thus one
// range of keys, whatever the partitions were when the objects were written. The nonce ensures that an upload never
// reuses a key that is about to be collected.
func (s *Service) slotPrefix(slot fsm.Slot) string {
	return fmt.Sprintf("%s/%04x/", s.conf.Cluster, int(slot))
}

// storeName names the place where this node puts new files.
func (s *Service) storeName() string {
	if s.conf.Objects == nil {
		return "the replicas"
	}
	return s.conf.Objects.URL()
}

// objectKey returns the key of a Blob.Location, or an error if it is in another store.
func (s *Service) objectKey(location string) (string, error) {
	if key, ok := strings.CutPrefix(location, s.storeName()+"/"); ok {
		return key, nil
	}
	s.conf.Log.Error("a file is in an object store that this node is not configured with", "location", location,
		"configured", s.storeName())
	return "", fsm.Errorf(fsm.Unavailable,
		"the file is in an object store that this node's --media setting does not name")
}

// uploadID identifies the reference that an upload creates.
type uploadID struct {
	referrer partition.BlobReferrer
	hash     blob.Hash
}

// lockUpload waits until no other upload of the same reference is in progress on this node, and then takes the lock for
// that reference. It returns errQueueTimeout after maxPutWait.
//
// A phone or a proxy may give up on a slow upload, which goes on regardless. The retry waits here and then finds the
// reference. If it sent the file again, every retry would slow the link further.
func (s *Service) lockUpload(ctx context.Context, id uploadID) (unlock func(), _ error) {
	timeout := time.After(maxPutWait)
	done := make(chan struct{})
	for {
		other, locked := s.uploadLocks.LoadOrStore(id, done)
		if !locked {
			return func() {
				s.uploadLocks.Delete(id)
				close(done)
			}, nil
		}

		select {
		case <-other.(chan struct{}):
		case <-timeout:
			return nil, errQueueTimeout
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

// objectUpload copies a file from origin, the node that received it, to the object store. It runs on the leader of the
// file's partition.
type objectUpload struct {
	service *Service
	replica *replica.Replica
	hunt    fsm.HuntRef
	blob    partition.Blob
	origin  fsm.NodeID
}

// create stores a new object, and returns its location. The error is NotLeader or Moved if the replica can no longer
// commit a reference to it.
func (u objectUpload) create(ctx context.Context, slot fsm.Slot) (location string, err error) {
	s := u.service
	term := u.replica.Raft().Term()

	// Each attempt has a new key. A store may notice a broken request only after the next request has succeeded, and
	// then remove whatever has that key.
	var keys []string
	err = u.inTurn(ctx, func(content io.ReadSeeker) error {
		return delay.Retry(ctx, putAgain, func() error {
			key := fmt.Sprintf("%s%x-%s", s.slotPrefix(slot), u.blob.Hash, rand.Text())
			keys = append(keys, key)
			release := s.collector.hold(u.replica, key)
			defer release()
			return s.conf.Objects.Put(ctx, key, content, u.blob.Size)
		})
	})

	// Only this leader's collector knows of the upload. If the slot has had another leader meanwhile, that leader may
	// have taken the object for garbage, so no reference to it may be committed. Or that leader may have listed the
	// slot before the object appeared, and would then not collect it. The same goes for anything that a failed attempt
	// has stored, so the keys of all attempts are deleted here.
	if lost := u.checkLeads(term, slot); lost != nil {
		for _, key := range keys {
			_ = s.conf.Objects.Delete(ctx, key) // after an error, it is left to a listing
		}
		return "", lost
	}
	if err != nil {
		return "", err
	}
	return s.storeName() + "/" + keys[len(keys)-1], nil
}

// checkLeads runs after a transfer, which may have taken minutes. It returns NotLeader unless the replica still leads
// in the given term, and Moved if a split has given the slot or the file's team to another partition.
func (u objectUpload) checkLeads(term uint64, slot fsm.Slot) (err error) {
	u.replica.View(func(m *partition.Machine) {
		err = m.CheckTeam(u.hunt, u.blob.Team) // which passes if the hunt has been deleted
		if !m.Info().Range.Contains(slot) {
			err = partition.ErrMoved
		}
	})
	if u.replica.Raft().Term() != term || !u.replica.Leads() {
		return fsm.NotLeaderError(u.replica.Raft().Leader().Node)
	}
	return err
}

// replace handles a repeated upload of a file that already has a reference. It stores the reference's object again,
// under the same key, if the object is missing or incomplete. Otherwise it sends nothing.
func (u objectUpload) replace(ctx context.Context) error {
	s := u.service
	key, err := s.objectKey(u.blob.Location)
	if err != nil {
		return err
	}
	defer s.collector.hold(u.replica, key)()

	if err := s.statObject(ctx, key, u.blob.Size); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return u.inTurn(ctx, func(content io.ReadSeeker) error {
		return s.conf.Objects.Put(ctx, key, content, u.blob.Size)
	})
}

// inTurn waits for the upload's turn in the queue for the object store, fetches the file from the origin into this
// node's cache, and calls put with it. It returns errQueueTimeout if the turn does not come, and errNoCopy if the fetch
// fails.
func (u objectUpload) inTurn(ctx context.Context, put func(io.ReadSeeker) error) error {
	s, b := u.service, u.blob
	slow := time.AfterFunc(commitTimeout(b.Size), s.health.observeSlow)
	defer slow.Stop()

	queue := s.smallPuts
	if b.Size > maxSmallSize {
		queue = s.largePuts
	}
	holder := s.transferHolder(u.hunt.ID, b)
	return queue.run(ctx, holder, func() error {
		if err := s.fetcher.fetch(ctx, holder, s.cache, b, s.fetcher.peers(b, []fsm.NodeID{u.origin})); err != nil {
			return fmt.Errorf("%w: %v", errNoCopy, err)
		}
		r, err := s.cache.Open(b.Hash, b.Size)
		if err != nil {
			return fmt.Errorf("%w: %v", errNoCopy, err)
		}
		defer r.Close()

		return s.health.observe(ctx, opUpload, put(io.NewSectionReader(r, 0, b.Size)))
	})
}

var errNoCopy = errors.New("cannot copy the upload from the node that has received it")

// putFailure returns the text that explains err to an upload's client. It never quotes err, because the client must not
// learn the store's address or the object's key.
func putFailure(err error) string {
	switch {
	case errors.Is(err, errQueueTimeout):
		return "the object store is too slow for the uploads that are waiting; try again"
	case errors.Is(err, errNoCopy):
		return "it could not be copied between two nodes; try again"
	case errors.Is(err, os.ErrDeadlineExceeded):
		return "the object store has stopped responding"
	}
	return "the object store is not available, or has rejected it"
}

// statObject returns fs.ErrNotExist unless the object exists and is complete. Some stores show an object while it is
// being written.
func (s *Service) statObject(ctx context.Context, key string, size int64) error {
	stored, err := s.conf.Objects.Stat(ctx, key)
	if err == nil && stored != size {
		return fmt.Errorf("the object has %d bytes of %d: %w", stored, size, fs.ErrNotExist)
	}
	return err
}

// checkObject is the last step of an upload, on the node that received it, once the reference is committed. It confirms
// that this node sees the object that the partition's leader has stored, and returns OutcomeUnknown if it does not. Two
// nodes with the same store URL may still use different stores, because their endpoints may differ.
func (s *Service) checkObject(ctx context.Context, b partition.Blob) error {
	key, err := s.objectKey(b.Location)
	if err == nil {
		err = s.statObject(ctx, key, b.Size)
	}
	if err == nil {
		return nil
	}
	s.conf.Log.Error(
		"cannot find the object that the partition's leader has stored; check that all nodes use the same endpoint",
		"location", b.Location, "err", err,
	)
	return fsm.Errorf(fsm.OutcomeUnknown, "the file was stored, but this node cannot find it in the object store")
}
