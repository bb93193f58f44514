package blobs

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"cairn/cluster/admission"
	"cairn/cluster/internal/replica"
	"cairn/cluster/internal/rpc"
	"cairn/fsm"
	"cairn/fsm/controller/table"
	"cairn/fsm/partition"
	"cairn/store/blob"
)

// When a file's reference is removed, the periodic collection deletes its content only after gracePeriod. A purge
// deletes the content at once, as when a team's photos are erased. Files are named by their hash, so several referrers,
// which are teams or hunts, may share one file. The file then stays.

const (
	// purgeBatch is the number of references in one request to a node.
	purgeBatch = 256
	// purgeWorkers is the number of objects that are deleted at a time.
	purgeWorkers = 16
)

// Purge implements engine.Blobs: it deletes the content of references that have been removed, without waiting for the
// collection. It asks every member, because any member may have a copy in its cache, and deletes the objects in the
// object store. If it returns an error, some copies remain until they are collected.
func (s *Service) Purge(ctx context.Context, hunt fsm.HuntRef, removed []partition.Blob) error {
	defer admission.Pause(ctx).Resume()

	removed = slices.Clone(removed) // references to one file should arrive together; see servePurge
	slices.SortFunc(removed, func(a, b partition.Blob) int { return bytes.Compare(a.Hash[:], b.Hash[:]) })

	var calls errgroup.Group
	calls.Go(func() error { return s.deleteObjects(ctx, removed) })
	for _, m := range s.conf.Meta.State().Members() {
		if m.State == table.Left {
			continue
		}
		calls.Go(func() (failure error) {
			for batch := range slices.Chunk(removed, purgeBatch) {
				_, err := purgeMethod.CallNode(ctx, s.conf.Router, m.ID, rpc.ControllerGroup, purgeRequest{hunt, batch})
				if err != nil {
					failure = fmt.Errorf("node %s: %w", m.ID, err)
				}
			}
			return failure
		})
	}
	return calls.Wait()
}

// RetainsDeleted implements engine.Blobs.
func (s *Service) RetainsDeleted(ctx context.Context) (bool, error) {
	if s.conf.Objects == nil {
		return false, nil
	}
	defer admission.Pause(ctx).Resume()

	err := s.conf.Objects.DeleteRetained(ctx)
	if errors.Is(err, blob.ErrRetained) {
		return true, nil
	}
	return err != nil && s.conf.Objects.Retention() != "", err
}

// deleteObjects deletes the objects of the removed references from the object store. It need not check for other
// references, because each reference has a separate object.
func (s *Service) deleteObjects(ctx context.Context, removed []partition.Blob) error {
	var workers errgroup.Group
	workers.SetLimit(purgeWorkers)
	for _, b := range removed {
		if b.Location == "" {
			continue
		}
		workers.Go(func() error {
			key, err := s.objectKey(b.Location)
			if err != nil {
				return err
			}
			return s.conf.Objects.Delete(ctx, key)
		})
	}
	return workers.Wait()
}

// purgeRequest asks a node to delete the content of references that have been removed.
type purgeRequest struct {
	Hunt    fsm.HuntRef      `cbor:"1,keyasint,omitempty"`
	Removed []partition.Blob `cbor:"2,keyasint,omitempty"`
}

var purgeMethod = rpc.Method[purgeRequest, struct{}]{ID: rpc.IDBlobPurge}

// servePurge deletes this node's copies of the files in the request. It keeps a durable file that another team or hunt
// refers to or is uploading. The request's own references do not count, because this node's replicas may not have
// applied their removal yet. It returns Conflict if a file cannot be deleted now.
func (s *Service) servePurge(ctx context.Context, _ fsm.NodeID, _ uint32, req purgeRequest) (none struct{}, err error) {
	referrers := map[blob.Hash][]partition.BlobReferrer{}
	for _, b := range req.Removed {
		referrers[b.Hash] = append(referrers[b.Hash], partition.BlobReferrer{Hunt: req.Hunt, Team: b.Team})
	}

	hunt, _ := s.conf.Meta.State().HuntByIncarnation(req.Hunt.Incarnation)
	for hash, removed := range referrers {
		// An upload waits only for a majority, so its transfer to this node may still be running, and
		// would store the file again.
		s.fetcher.await(ctx, s.durable, hash)
		if s.durable.Contains(hash) {
			s.purged.Store(hash, time.Now())
		}
		err = errors.Join(err, s.cache.Remove(hash), s.removeDurable(hash, removed))
		s.refundIfGone(hunt.Owner, hash)
	}

	if err != nil {
		return none, fsm.Errorf(fsm.Conflict, "cannot delete files now: %v", err)
	}
	return none, nil
}

// removeDurable deletes the durable copy of a file, unless a referrer that is not in except refers to the file or is
// uploading it. Keeping such a file is no error. It is an error if this node does not know all of its references now,
// and the file is kept then too.
func (s *Service) removeDurable(hash blob.Hash, except []partition.BlobReferrer) error {
	return s.uploads.release(hash, except, func() error {
		if !s.durable.Contains(hash) {
			return nil
		}
		switch found, known := s.referenced(hash, except); {
		case found:
			return nil
		case !known:
			return errors.New("a replica is damaged, behind or being split")
		}
		return s.durable.Remove(hash)
	})
}

// purgeAgain runs after each round of repair, and deletes recently purged files that have come back. That happens if
// this node's replica has yet to apply the removal of the reference: repair then takes the purged file for missing, and
// fetches it from a node that the purge has yet to reach. Suppressing that repair would be unsafe, because the file may
// have been uploaded again.
func (s *Service) purgeAgain() {
	for hash, at := range s.purged.Range {
		_ = s.removeDurable(hash.(blob.Hash), nil) // what remains is left to the collection
		if time.Since(at.(time.Time)) > maxStaleness {
			s.purged.CompareAndDelete(hash, at)
		}
	}
}

// referenced looks for a file's references in the local replicas. found means that a referrer that is not in except has
// a reference. known means that the replicas have all of the node's references (see visitReferences), without which a
// false found proves nothing.
func (s *Service) referenced(hash blob.Hash, except []partition.BlobReferrer) (found, known bool) {
	known = s.visitReferences(func(r *replica.Replica) {
		r.View(func(m *partition.Machine) {
			for referrer := range m.BlobReferrers(hash) {
				found = found || !slices.Contains(except, referrer)
			}
		})
	})
	return found, known
}

// recentUploads records for which hunts and teams this node has stored a file within gracePeriod. The reference of such
// a file may not have been committed yet.
type recentUploads struct {
	mu     sync.Mutex
	stored map[blob.Hash]map[partition.BlobReferrer]time.Time
}

func (u *recentUploads) add(hash blob.Hash, referrer partition.BlobReferrer) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.stored[hash] == nil {
		u.stored[hash] = map[partition.BlobReferrer]time.Time{}
	}
	u.stored[hash][referrer] = time.Now()
}

// release forgets that the given referrers have uploaded a file. If no other referrer has uploaded it recently, release
// calls remove and returns its error; no upload can begin while remove runs. Otherwise it returns nil.
func (u *recentUploads) release(hash blob.Hash, referrers []partition.BlobReferrer, remove func() error) error {
	u.mu.Lock()
	defer u.mu.Unlock()
	for _, referrer := range referrers {
		delete(u.stored[hash], referrer)
	}
	if len(u.stored[hash]) > 0 {
		return nil
	}
	delete(u.stored, hash)
	return remove()
}

func (u *recentUploads) expire() {
	u.mu.Lock()
	defer u.mu.Unlock()
	for hash, referrers := range u.stored {
		for referrer, at := range referrers {
			if time.Since(at) > gracePeriod {
				delete(referrers, referrer)
			}
		}
		if len(referrers) == 0 {
			delete(u.stored, hash)
		}
	}
}
