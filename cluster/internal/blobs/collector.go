package blobs

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"cairn/cluster/internal/replica"
	"cairn/fsm"
	"cairn/fsm/partition"
	"cairn/store/blob"
)

// listInterval is the time between two listings of a partition's objects by one leader.
const listInterval = 24 * time.Hour

// objectCollector deletes the unreferenced objects of the partitions that this node leads. It is safe for
// concurrent use.
//
// A bucket may hold millions of objects of old hunts, which are too many to list every few minutes. A leader therefore
// watches only the objects that can become garbage: the objects of loaded hunts, of its own uploads, and of stubs that
// have gone. (A stub is what remains in memory of an unloaded hunt, and keeps the hunt's references.) The leader lists
// its slots once when it is elected, to find what earlier leaders have left, and then every listInterval.
//
// Watching only selects candidates. Before an object is deleted, a barrier brings the replica's state up to date, and
// that state must have no reference to the object.
type objectCollector struct {
	service *Service

	mu    sync.Mutex
	terms map[*replica.Replica]*leaderTerm
}

// leaderTerm is what the collector knows of a partition during one term. The collector's mutex guards its fields.
type leaderTerm struct {
	term    uint64
	listed  time.Time                 // when the last complete listing began; zero if a listing is due
	watched map[string]*watchedObject // by key
}

type watchedObject struct {
	uploading bool
	idleSince time.Time // when a round first found no loaded hunt that refers to it, or zero
}

// termOf returns the record of a replica's current term, and starts an empty record if the term is new. The caller
// holds mu.
func (c *objectCollector) termOf(r *replica.Replica) *leaderTerm {
	if term := r.Raft().Term(); c.terms[r] == nil || c.terms[r].term != term {
		c.terms[r] = &leaderTerm{term: term, watched: map[string]*watchedObject{}}
	}
	return c.terms[r]
}

func (c *objectCollector) leads(r *replica.Replica) bool {
	return r.Leads() && c.service.conf.Replicas.Serving(r.ID()) != nil
}

// keyOf returns the object's key in a Blob.Location, or false if the location is not that of an object of this cluster.
// It ignores the store's name, so that a reference protects its object even if the store had another name when the
// object was written.
func (c *objectCollector) keyOf(location string) (_ string, ok bool) {
	at := strings.LastIndex(location, "/"+c.service.conf.Cluster+"/")
	return location[at+1:], at >= 0
}

// hold keeps the object with the given key from being collected until release is called. The leader r calls it before
// it writes an upload's object, which may have no reference yet. Writing may take longer than gracePeriod, so the
// object's grace period begins only after release.
func (c *objectCollector) hold(r *replica.Replica, key string) (release func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	object := &watchedObject{uploading: true}
	c.termOf(r).watched[key] = object

	return func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		object.uploading = false
	}
}

// watch returns the entry for a key, and adds it if the key is not watched yet. The caller holds mu.
func (t *leaderTerm) watch(key string) *watchedObject {
	if t.watched[key] == nil {
		t.watched[key] = &watchedObject{}
	}
	return t.watched[key]
}

// collect runs one round of collection: for each partition that this node leads, it deletes the objects that have had
// no reference for gracePeriod. While no object is due, a round is cheap: it sends no request, writes no log entry and
// visits no stub.
func (c *objectCollector) collect(ctx context.Context) {
	replicas := c.service.conf.Replicas.All()
	c.mu.Lock()
	maps.DeleteFunc(c.terms, func(r *replica.Replica, t *leaderTerm) bool {
		return !slices.Contains(replicas, r) || r.Raft().Term() != t.term
	})
	c.mu.Unlock()

	for _, r := range replicas {
		if !c.leads(r) {
			c.discardReleased(r)
			continue
		}
		if t, due := c.update(r); len(due) > 0 {
			c.warn(r, c.deleteUnreferenced(ctx, r, t, due))
		}
	}
}

// discardReleased frees a follower's list of the objects whose stubs have gone. Only a leader needs the list, and if
// the follower is elected, its listing finds these objects.
func (c *objectCollector) discardReleased(r *replica.Replica) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.terms[r] == nil {
		r.Machine().TakeReleasedObjects()
	}
}

func (c *objectCollector) warn(r *replica.Replica, err error) {
	if err != nil && !errors.Is(err, context.Canceled) {
		c.service.conf.Log.Warn("cannot collect unreferenced objects; will retry", "partition", r.ID(), "err", err)
	}
}

// update brings the watched objects of a partition up to date. It returns the record of the current term, and the
// objects that are due: for gracePeriod, no loaded hunt has referred to them and no upload has written them.
func (c *objectCollector) update(r *replica.Replica) (_ *leaderTerm, due map[string]*watchedObject) {
	c.mu.Lock()
	defer c.mu.Unlock()
	t := c.termOf(r)

	released, complete := r.Machine().TakeReleasedObjects()
	if !complete {
		t.listed = time.Time{}
	}
	for _, location := range released {
		if key, ok := c.keyOf(location); ok && !t.watch(key).uploading {
			t.watched[key] = &watchedObject{}
		}
	}

	loaded := map[string]bool{}
	for b := range r.Machine().LoadedBlobs() {
		if key, ok := c.keyOf(b.Location); ok {
			loaded[key] = true
			t.watch(key)
		}
	}

	now := time.Now()
	due = map[string]*watchedObject{}
	for key, object := range t.watched {
		switch {
		case loaded[key], object.uploading:
			object.idleSince = time.Time{}
		case object.idleSince.IsZero():
			object.idleSince = now
		case now.Sub(object.idleSince) >= gracePeriod:
			due[key] = object
		}
	}
	return t, due
}

// deleteUnreferenced deletes the due objects that have no reference. It stops watching the due objects that do have a
// reference, most of which belong to a hunt that has been unloaded, and the objects outside r's slots. An object that
// it fails to delete, or has no time for, stays watched for the next round.
func (c *objectCollector) deleteUnreferenced(
	ctx context.Context, r *replica.Replica, t *leaderTerm, due map[string]*watchedObject,
) error {
	s := c.service
	forget := func(key string) {
		c.mu.Lock()
		defer c.mu.Unlock()
		if t.watched[key] == due[key] { // an upload or a released stub may have replaced the entry
			delete(t.watched, key)
		}
	}

	// The barrier proves that this replica has every reference that was committed before the objects became due.
	if err := barrier(ctx, r); err != nil {
		return err
	}
	state := r.Machine().Frozen() // the slots and the references must be from the same side of a split
	prefixes := s.prefixesOf(state.Info().Range)

	garbage := maps.Clone(due)
	for _, b := range state.Blobs() {
		if key, ok := c.keyOf(b.Location); ok {
			delete(garbage, key)
		}
	}

	// The deletions of one partition get one round, so that they do not keep the other partitions waiting.
	began := time.Now()
	workers, deleting := errgroup.WithContext(ctx)
	workers.SetLimit(purgeWorkers)
	for key := range due {
		inSlots := slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(key, prefix) })
		if garbage[key] == nil || !inSlots {
			forget(key)
			continue
		}
		if deleting.Err() != nil || time.Since(began) > collectInterval {
			continue
		}

		workers.Go(func() error {
			// A store may retain an object for months, so the next attempt is left to the next listing.
			err := s.conf.Objects.Delete(ctx, key)
			if err != nil && !errors.Is(err, blob.ErrRetained) {
				return err
			}
			forget(key)
			return nil
		})
	}

	if len(garbage) == 0 {
		return nil
	}
	return s.health.observe(ctx, opDelete, workers.Wait())
}

// list runs listPartition for each partition that this node leads. It runs in a separate loop from collect, because a
// listing can take as long as many rounds.
func (c *objectCollector) list(ctx context.Context) {
	for _, r := range c.service.conf.Replicas.All() {
		if c.leads(r) {
			c.warn(r, c.listPartition(ctx, r))
		}
	}
}

// listPartition lists the objects in r's slots, and starts watching the objects that have no reference. It does nothing
// if the last listing of this term is less than listInterval old. After an error, the next call lists again.
func (c *objectCollector) listPartition(ctx context.Context, r *replica.Replica) (err error) {
	// The time is set first, so that a round can ask for another listing while this listing runs.
	c.mu.Lock()
	t := c.termOf(r)
	recent := time.Since(t.listed) < listInterval
	if !recent {
		t.listed = time.Now()
	}
	c.mu.Unlock()
	if recent {
		return nil
	}
	defer func() {
		if err != nil {
			c.mu.Lock()
			defer c.mu.Unlock()
			t.listed = time.Time{}
		}
	}()

	// An object that is skipped below because it has a reference must be watched, or belong to a stub. So the
	// entries of earlier leaders are applied first, and then the objects of the loaded hunts are watched.
	if err := barrier(ctx, r); err != nil {
		return err
	}
	c.update(r)
	return c.watchUnreferenced(ctx, t, r.Machine().Frozen())
}

func (c *objectCollector) watchUnreferenced(ctx context.Context, t *leaderTerm, state *partition.Frozen) error {
	s := c.service
	referenced := map[string]bool{}
	for _, b := range state.Blobs() {
		if key, ok := c.keyOf(b.Location); ok {
			referenced[key] = true
		}
	}

	for _, prefix := range s.prefixesOf(state.Info().Range) {
		for key, err := range s.conf.Objects.List(ctx, prefix) {
			if err != nil {
				return s.health.observe(ctx, opList, err)
			}
			if !referenced[key] {
				c.mu.Lock()
				t.watch(key)
				c.mu.Unlock()
			}
		}
	}
	return s.health.observe(ctx, opList, ctx.Err())
}

// prefixesOf returns the fewest key prefixes that match exactly the objects of a range of slots. For example, the slots
// 0x1000 to 0x20ff yield CLUSTER/1 and CLUSTER/20. Listing a range of keys instead would depend on the order of keys,
// which differs between stores.
func (s *Service) prefixesOf(slots fsm.Range) (prefixes []string) {
	for first, end := int(slots.First), int(slots.Last)+1; first < end; {
		// Each digit that is omitted matches 16 times as many slots.
		digits, width := 4, 1
		for first%(16*width) == 0 && first+16*width <= end {
			digits--
			width *= 16
		}
		prefixes = append(prefixes, s.conf.Cluster+"/"+fmt.Sprintf("%04x", first)[:digits])
		first += width
	}
	return prefixes
}
