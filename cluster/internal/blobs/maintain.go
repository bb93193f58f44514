package blobs

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"cairn/cluster/internal/clock"
	"cairn/cluster/internal/raftgroup"
	"cairn/cluster/internal/replica"
	"cairn/fsm"
	"cairn/fsm/controller/catalog"
	"cairn/fsm/partition"
	"cairn/store/blob"
)

// A node has a file for as long as the state of a local replica has a reference to it. Most references belong to
// unloaded hunts. The state of such a hunt has moved from memory to a state file, and its partition keeps only a stub
// with the hunt's references. There can be years of unloaded hunts, so the loops in this file never visit all of their
// files in every round.

const (
	// repairInterval is the time between two searches for missing files.
	repairInterval = 4 * time.Second
	// repairPage is the number of references of unloaded hunts that one search checks in each replica.
	repairPage = 1024
	// collectInterval is the time between two rounds of garbage collection and scrubbing.
	collectInterval = time.Minute
	// gracePeriod is how long content is kept without a reference. An upload stores its content before it commits the
	// reference, so the period exceeds maxCommitTime plus maxStaleness: the reference arrives before the content can be
	// collected. Together with two rounds of collection, the period stays below the ten minutes in which deleted data
	// must leave the disk.
	gracePeriod = 7 * time.Minute
	// maxStaleness is the age up to which a replica's state may be used to find garbage.
	maxStaleness = time.Minute
	// scrubBytes is how much a round verifies, about 90 GiB a day.
	scrubBytes = 64 << 20
	// scrubPage is the number of files of unloaded hunts that a round verifies, about 180,000 a day.
	scrubPage = 128
	// scrubInterval is the least time between the starts of two passes over all files.
	scrubInterval = time.Hour
)

// Run repairs, verifies and collects files until ctx ends.
func (s *Service) Run(ctx context.Context) {
	var loops sync.WaitGroup
	every := func(interval time.Duration, work func(context.Context)) {
		loops.Go(func() {
			for s.conf.Clock.AwaitTick(ctx, interval) {
				work(ctx)
			}
		})
	}

	every(repairInterval, s.repair)
	every(collectInterval, s.collect)
	every(collectInterval, (&scrubber{service: s}).scrub)
	if s.conf.Objects != nil {
		every(collectInterval, s.collector.collect)
		every(collectInterval, s.collector.list)
	}

	d := s.Documents
	loops.Go(func() { d.repair(ctx) })
	every(repairInterval, d.retryLost)
	every(collectInterval, (&documentCollector{Documents: d, pinnedBy: new(catalog.Catalog)}).collect)
	every(collectInterval, (&documentScrubber{Documents: d}).scrub)
	loops.Wait()
}

// repair fetches the files that this node's replicas lack, because the replicas are new, were down during an upload, or
// have found their copy to be corrupt. Each call checks all files of loaded hunts, and one page of the files of
// unloaded hunts.
func (s *Service) repair(ctx context.Context) {
	var total int64
	var failure error
	passes := map[*replica.Replica]repairPass{}
	for _, r := range s.conf.Replicas.All() {
		missing, err := s.fetchMissing(ctx, onReplicas(r.Machine().LoadedBlobs()), s.likelyHolders(r.ID()))
		s.losses.Add(missing) // the hunt may be unloaded before the next search
		pass, unloadedErr := s.repairUnloaded(ctx, r, s.passes[r])
		passes[r] = pass
		total += missing + max(pass.missing, pass.missingBefore)
		failure = cmp.Or(failure, err, unloadedErr)
	}
	s.passes = passes
	s.pruneLostStates()
	s.purgeAgain()

	if before := s.missing.Swap(total); total > 0 && total != before && ctx.Err() == nil {
		s.conf.Log.Warn("cannot fetch some files of this node's replicas; will retry", "files", total,
			"err", cmp.Or(failure, errLost))
	}
}

// repairPass is the progress of repair through the files of a replica's unloaded hunts.
type repairPass struct {
	after                  blob.Hash // the last file checked; zero between two passes
	missing, missingBefore int64     // files not fetched in this pass, and in the previous pass

	losses int64 // Service.losses when the pass began
	sound  bool  // the replica was up to date then, and no fetch has failed since
}

// repairUnloaded fetches what r lacks of the next page of its unloaded hunts' files, and returns the new progress of
// the pass.
//
// These files are too many to check in every search, and they are seldom missing: every voter has a hunt's state file
// before the hunt is unloaded, and Guard checks all files of a new voter. Once a pass has found all files present, the
// next pass therefore starts only when a read or the scrubber has met a loss.
func (s *Service) repairUnloaded(ctx context.Context, r *replica.Replica, pass repairPass) (repairPass, error) {
	if pass.after == (blob.Hash{}) {
		losses := s.losses.Load()
		if pass.sound && pass.losses == losses {
			return pass, nil
		}
		pass.losses = losses
		pass.sound = isRecent(r.Raft())
	}

	var page []partition.Blob
	r.View(func(m *partition.Machine) { page = m.UnloadedBlobs(pass.after, repairPage) })
	files := onReplicas(slices.Values(page))
	for b := range files {
		s.durable.AssumeSize(b.Hash, b.Size)
	}
	missing, err := s.fetchMissing(ctx, files, s.likelyHolders(r.ID()))
	pass.missing += missing
	pass.sound = pass.sound && missing == 0 && err == nil
	if missing > 0 {
		s.findLostStates(ctx, r, page)
	}

	if len(page) < repairPage {
		return repairPass{missingBefore: pass.missing, losses: pass.losses, sound: pass.sound}, err
	}
	pass.after = page[len(page)-1].Hash
	return pass, err
}

// collect removes the files that have had no reference for gracePeriod. It removes no durable file unless
// visitReferences knows all references.
//
// The files of unloaded hunts are pinned in the store, which means that a round skips them. A round visits only the
// files of loaded hunts, new files, and files whose stub is gone. A pin that is removed too early costs a visit and
// nothing else, because a file is deleted only after a lookup in the current references. No pin survives a restart, so
// a crash cannot leave a file pinned for good.
func (s *Service) collect(ctx context.Context) {
	s.cache.Collect(nil, nil, gracePeriod)
	s.uploads.expire()
	s.accounts.expire()

	removeLeftovers := !s.collectedOnce && s.knowsEarlierUploads(ctx)

	referenced := map[blob.Hash]bool{}
	var (
		visited  []*replica.Replica
		unloaded []func(blob.Hash) bool
	)
	complete := s.visitReferences(func(r *replica.Replica) {
		refs := r.Machine().TakeReferences()
		for b := range onReplicas(refs.Loaded) {
			referenced[b.Hash] = true
		}
		visited = append(visited, r)
		unloaded = append(unloaded, refs.Unloaded)

		s.durable.Unpin(refs.Released)
		if refs.ReleasedAll {
			s.durable.UnpinAll()
		}
	})

	// A replica that has been closed takes its stubs with it.
	if slices.ContainsFunc(s.collected, func(r *replica.Replica) bool { return !slices.Contains(visited, r) }) {
		s.durable.UnpinAll()
	}
	s.collected = visited

	if complete {
		pin := func(hash blob.Hash) bool {
			return slices.ContainsFunc(unloaded, func(refers func(blob.Hash) bool) bool { return refers(hash) })
		}
		s.durable.Collect(referenced, pin, gracePeriod)
		if removeLeftovers {
			s.durable.RemoveLeftovers()
		}
		s.collectedOnce = true
	}
}

// knowsEarlierUploads reports whether no reference can still arrive for a file that was stored before this process
// started. That holds for a cluster's only member once it has applied its logs, because all uploads have ended with its
// last process. Such files can then be deleted without waiting for gracePeriod, which on a laptop may be longer than
// any run. The result is false if the node has no files.
func (s *Service) knowsEarlierUploads(ctx context.Context) bool {
	files, _ := s.durable.Usage()
	mayLag := func(r *replica.Replica) bool { return barrier(ctx, r) != nil }
	return files > 0 && s.conf.Clock.Alone() && !slices.ContainsFunc(s.conf.Replicas.All(), mayLag)
}

// visitReferences calls visit for every local replica, and reports whether these replicas had all of this node's
// references, in a recent state. If not, a file may have a reference that visit has not seen, and all durable files
// must be kept.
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
	return !slices.ContainsFunc(replicas, func(r *replica.Replica) bool { return !isRecent(r.Raft()) })
}

// isRecent reports whether the replica's state is known to include everything that its group had committed maxStaleness
// ago.
func isRecent(g *raftgroup.Group) bool {
	age, ok := g.Staleness(clock.MaxSkew)
	return ok && age <= maxStaleness
}

// scrubber reads all files in turn, to find corruption while other copies are still intact. A pass begins with the
// files of loaded hunts, and continues with the files of unloaded hunts, a page in each round.
type scrubber struct {
	service *Service
	began   time.Time
	queue   []partition.Blob

	partitions []fsm.PartitionID // whose unloaded hunts the pass has yet to queue
	after      blob.Hash         // the last file queued of partitions[0]
}

func (c *scrubber) scrub(ctx context.Context) {
	s := c.service
	if len(c.queue) == 0 && len(c.partitions) == 0 && time.Since(c.began) >= scrubInterval {
		c.began = time.Now()
		for _, r := range s.conf.Replicas.All() {
			c.queue = slices.AppendSeq(c.queue, onReplicas(r.Machine().LoadedBlobs()))
			c.partitions = append(c.partitions, r.ID())
		}
	}
	if len(c.queue) < scrubPage {
		c.queueUnloaded()
	}

	for read := int64(0); read < scrubBytes && len(c.queue) > 0 && ctx.Err() == nil; c.queue = c.queue[1:] {
		b := c.queue[0]
		if s.durable.Idle(b.Hash) { // reading it would delay its deletion
			continue
		}
		if s.durable.Verify(b.Hash, b.Size) != nil {
			s.losses.Add(1) // repair acts on it
		}
		read += b.Size
	}
}

// queueUnloaded queues the files of the next scrubPage references of unloaded hunts.
func (c *scrubber) queueUnloaded() {
	for left := scrubPage; left > 0 && len(c.partitions) > 0; {
		var page []partition.Blob
		if r := c.service.conf.Replicas.Get(c.partitions[0]); r != nil {
			r.View(func(m *partition.Machine) { page = m.UnloadedBlobs(c.after, left) })
		}
		c.queue = slices.AppendSeq(c.queue, onReplicas(slices.Values(page)))

		if left -= len(page); left > 0 {
			c.partitions = c.partitions[1:]
			c.after = blob.Hash{}
		} else {
			c.after = page[len(page)-1].Hash
		}
	}
}
