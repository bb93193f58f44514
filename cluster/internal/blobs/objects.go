package blobs

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"iter"
	"strings"
	"time"

	"cairn/cluster/internal/replica"
	"cairn/fsm"
	"cairn/fsm/partition"
)

// ObjectStore is a bucket, or a prefix in one. It must be safe for concurrent use. Stat and Get
// return fs.ErrNotExist for a missing key.
type ObjectStore interface {
	// URL identifies the store. It is recorded in references and contains no secret.
	URL() string
	// Put returns once the object is durable.
	Put(ctx context.Context, key string, content io.Reader, size int64) error
	Stat(ctx context.Context, key string) error
	Get(ctx context.Context, key string, to io.Writer) error
	Delete(ctx context.Context, key string) error
	// List yields the keys that have the prefix and are greater than after, in ascending order.
	List(ctx context.Context, prefix, after string) iter.Seq2[string, error]
}

// An object's key is CLUSTER/SLOT/HASH-NONCE, with the slot as four hex digits. The objects of a
// partition are thus one range of keys, whatever the partitions were when they were written. The
// nonce ensures that an upload never reuses a key that is about to be collected.
func (s *Service) slotPrefix(slot int) string { return fmt.Sprintf("%s/%04x/", s.conf.Cluster, slot) }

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

// putObject copies a file from a node to the object store, and returns its location. If the
// reference has a location already, it only replaces a missing object.
func (s *Service) putObject(
	ctx context.Context, hunt fsm.HuntID, slot fsm.Slot, b partition.Blob, from fsm.NodeID,
) (location string, err error) {
	key := fmt.Sprintf("%s%x-%s", s.slotPrefix(int(slot)), b.Hash, rand.Text())
	if b.Location != "" {
		if key, err = s.objectKey(b.Location); err != nil {
			return "", err
		}
		if err := s.conf.Objects.Stat(ctx, key); !errors.Is(err, fs.ErrNotExist) {
			return b.Location, err
		}
	}

	sources := s.fetcher.peers(b, []fsm.NodeID{from})
	if err := s.fetcher.fetch(ctx, s.transferHolder(hunt, b), s.cache, b, sources); err != nil {
		return "", err
	}
	r, err := s.cache.Open(b.Hash, b.Size)
	if err != nil {
		return "", err
	}
	defer r.Close()

	// Hiding ReadAt prevents concurrent reads, which r does not support.
	content := struct{ io.ReadSeeker }{io.NewSectionReader(r, 0, b.Size)}
	return s.storeName() + "/" + key, s.conf.Objects.Put(ctx, key, content, b.Size)
}

// checkObject confirms that this node sees the object that the leader has stored. Equal URLs are
// no proof of that, because the endpoints may differ.
func (s *Service) checkObject(ctx context.Context, b partition.Blob) error {
	key, err := s.objectKey(b.Location)
	if err == nil {
		err = s.conf.Objects.Stat(ctx, key)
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

// objectCollector deletes the unreferenced objects of the partitions that this node leads.
type objectCollector struct {
	service   *Service
	idleSince map[string]time.Time // by key: when it was first found without a reference
}

func (c *objectCollector) collect(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, gracePeriod)
	defer cancel()
	idleSince := map[string]time.Time{}
	for _, r := range c.service.conf.Replicas.All() {
		if !r.Leads() || c.service.conf.Replicas.Serving(r.ID()) == nil {
			continue
		}
		if err := c.collectPartition(ctx, r, idleSince); err != nil && !errors.Is(err, context.Canceled) {
			c.service.conf.Log.Warn("cannot collect unreferenced objects; will retry", "partition", r.ID(), "err", err)
		}
	}
	c.idleSince = idleSince
}

// collectPartition deletes the objects of r's slots that have had no reference for gracePeriod, and adds
// the other unreferenced ones to idleSince.
func (c *objectCollector) collectPartition(
	ctx context.Context, r *replica.Replica, idleSince map[string]time.Time,
) error {
	s := c.service

	// The barrier proves that this replica has every reference that was committed before began.
	began := time.Now()
	if err := barrier(ctx, r); err != nil {
		return err
	}
	state := r.Machine().Frozen() // the slots and the references must be from the same side of a split
	slots := state.Info().Range

	// Locations are compared by their keys, so that an object stays whatever the store was called.
	referenced := map[string]bool{}
	for _, b := range state.Blobs() {
		if at := strings.LastIndex(b.Location, "/"+s.conf.Cluster+"/"); at >= 0 {
			referenced[b.Location[at+1:]] = true
		}
	}

	last := s.slotPrefix(int(slots.Last))
	for key, err := range s.conf.Objects.List(ctx, s.conf.Cluster+"/", s.slotPrefix(int(slots.First))) {
		beyondSlots := key > last && !strings.HasPrefix(key, last)
		if err != nil || beyondSlots {
			return err
		}

		// An upload stores its object before it commits the reference, so an object without one may be new.
		switch since, seen := c.idleSince[key]; {
		case referenced[key] || key < s.slotPrefix(int(slots.First)):
		case !seen:
			idleSince[key] = time.Now()
		case began.Sub(since) < gracePeriod:
			idleSince[key] = since
		default:
			if err := s.conf.Objects.Delete(ctx, key); err != nil {
				return err
			}
		}
	}
	return nil
}
