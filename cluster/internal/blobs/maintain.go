package blobs

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"cairn/cluster/internal/clock"
	"cairn/cluster/internal/replica"
	"cairn/fsm"
	"cairn/fsm/partition"
	"cairn/store/blob"
)

const (
	// repairInterval is the time between two searches for missing files.
	repairInterval = 4 * time.Second
	// repairPage is the number of references of unloaded hunts that one search checks in each replica.
	repairPage = 1024
	// collectInterval is the time between two rounds of garbage collection and scrubbing.
	collectInterval = time.Minute
	// gracePeriod is how long content is kept without a reference. It exceeds maxCommitTime plus
	// maxStaleness, so the reference of an upload arrives first. With two rounds of collection it stays
	// below the ten minutes in which deleted data must leave the disk.
	gracePeriod = 7 * time.Minute
	// maxStaleness is the age up to which a replica's state may be used to find garbage.
	maxStaleness = time.Minute
	// scrubBytes is how much a round verifies, about 90 GiB a day.
	scrubBytes = 64 << 20
	// scrubInterval is the least time between the starts of two passes over all files.
	scrubInterval = time.Hour
)

// Run repairs, verifies and collects files until ctx ends.
func (s *Service) Run(ctx context.Context) {
	var loops sync.WaitGroup
	every := func(interval time.Duration, work func(context.Context)) {
		loops.Go(func() {
			for {
				select {
				case <-ctx.Done():
					return
				case <-s.conf.Clock.Tick(interval):
					work(ctx)
				}
			}
		})
	}

	every(repairInterval, s.repair)
	every(collectInterval, s.collect)
	every(collectInterval, (&scrubber{service: s}).scrub)
	if s.conf.Objects != nil {
		every(gracePeriod, (&objectCollector{service: s}).collect)
	}
	loops.Wait()
}

// repair fetches the files that this node's replicas lack, because they are new, were down during
// an upload, or have found their copy to be corrupt.
func (s *Service) repair(ctx context.Context) {
	var total int64
	var failure error
	passes := map[fsm.PartitionID]repairPass{}
	for _, r := range s.conf.Replicas.All() {
		missing, err := s.fetchMissing(ctx, onReplicas(r.Machine().LoadedBlobs()), s.likelyHolders(r.ID()))
		pass, unloadedErr := s.repairUnloaded(ctx, r, s.passes[r.ID()])
		passes[r.ID()] = pass
		total += missing + max(pass.missing, pass.missingBefore)
		failure = cmp.Or(failure, err, unloadedErr)
	}
	s.passes = passes
	s.purgeAgain()

	if before := s.missing.Swap(total); total > 0 && total != before && ctx.Err() == nil {
		s.conf.Log.Warn("cannot fetch some files of this node's replicas; will retry", "files", total,
			"err", cmp.Or(failure, errLost))
	}
}

// repairPass is the progress of repair through the files of a replica's unloaded hunts.
type repairPass struct {
	after                  blob.Hash // the last one checked
	missing, missingBefore int64     // in this pass, and in the previous one
}

// repairUnloaded checks the next page of a pass. These files are too many to check in every search, and they are
// seldom missing: every voter has a state file before the stub exists, and Guard checks all files of a new voter.
func (s *Service) repairUnloaded(ctx context.Context, r *replica.Replica, pass repairPass) (repairPass, error) {
	var page []partition.Blob
	r.View(func(m *partition.Machine) { page = m.UnloadedBlobs(pass.after, repairPage) })
	if len(page) == 0 {
		return repairPass{missingBefore: pass.missing}, nil
	}

	missing, err := s.fetchMissing(ctx, onReplicas(slices.Values(page)), s.likelyHolders(r.ID()))
	pass.missing += missing
	pass.after = page[len(page)-1].Hash
	if len(page) < repairPage {
		pass = repairPass{missingBefore: pass.missing}
	}
	return pass, err
}

// collect removes unreferenced files.
func (s *Service) collect(context.Context) {
	s.cache.Collect(nil, gracePeriod)
	s.uploads.expire()
	if files, _ := s.durable.Usage(); files == 0 {
		return
	}

	referenced := map[blob.Hash]bool{}
	complete := s.visitReferences(func(r *replica.Replica) {
		for b := range replicated(r) {
			referenced[b.Hash] = true
		}
	})
	if complete {
		s.durable.Collect(referenced, gracePeriod)
	}
}

// visitReferences calls visit for every local replica, and reports whether those had all of this node's
// references, in a recent state. If not, all durable files must be kept.
//
// References are unknown while a replica is damaged or behind. They are also unknown if the node is
// missing a replica that the table assigns to it, or if the table lacks a split: the node has the
// files of a new partition before it has the replica.
func (s *Service) visitReferences(visit func(*replica.Replica)) bool {
	replicas := s.conf.Replicas.All()
	recent := areRecent(replicas)
	for _, r := range replicas {
		visit(r)
	}

	// Ranges only shrink, so the replicas owned at least these slots during the visits.
	owned := map[fsm.PartitionID]fsm.Range{}
	for _, r := range replicas {
		r.View(func(m *partition.Machine) { owned[r.ID()] = m.Info().Range })
	}
	for _, row := range s.conf.Meta.State().Partitions() {
		slots, open := owned[row.ID]
		splitUnderWay := open && slots != row.Range
		replicaMissing := !open && row.HasTarget(s.conf.Router.Self())
		if splitUnderWay || replicaMissing {
			return false
		}
	}

	// A replica may have been added or damaged in the meantime.
	return recent && areRecent(s.conf.Replicas.All()) && s.conf.Meta.Synced() && len(s.conf.Replicas.Damaged()) == 0
}

func areRecent(replicas []*replica.Replica) bool {
	return !slices.ContainsFunc(replicas, func(r *replica.Replica) bool {
		age, ok := r.Raft().Staleness(clock.MaxSkew)
		return !ok || age > maxStaleness
	})
}

// scrubber reads all files in turn, to find corruption while other copies are still intact.
type scrubber struct {
	service *Service
	began   time.Time
	queue   []partition.Blob
}

func (c *scrubber) scrub(ctx context.Context) {
	if len(c.queue) == 0 && time.Since(c.began) >= scrubInterval {
		c.began = time.Now()
		for _, r := range c.service.conf.Replicas.All() {
			for b := range replicated(r) {
				c.queue = append(c.queue, b)
			}
		}
	}

	for read := int64(0); read < scrubBytes && len(c.queue) > 0 && ctx.Err() == nil; c.queue = c.queue[1:] {
		if c.service.durable.Idle(c.queue[0].Hash) { // reading it would delay its deletion
			continue
		}
		// The store reports corruption, and repair acts on it.
		_ = c.service.durable.Verify(c.queue[0].Hash, c.queue[0].Size)
		read += c.queue[0].Size
	}
}
