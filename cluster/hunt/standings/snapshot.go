package standings

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"cairn/cluster/engine"
	"cairn/cluster/hunt/call"
	"cairn/cluster/hunt/compiled"
	"cairn/cluster/hunt/internal/aggregate"
	"cairn/cluster/hunt/internal/cache"
	"cairn/fsm"
)

const (
	// staleWait is how long a stale read waits for the aggregator, before it reads any replicas itself.
	staleWait = 250 * time.Millisecond
	// maxWaits bounds a node's requests that wait for a change, because each occupies one of the transport's
	// concurrent calls. Further hunts are polled.
	maxWaits = 1024
)

// Snapshots provides the standings of hunts, from which leaderboards, ranks and clue values derive. It has a
// node's part in all three roles: a partition's replica, a hunt's aggregator, and the server of requests.
// It is safe for concurrent use.
type Snapshots struct {
	engine    engine.Engine
	huntCache *compiled.Cache

	// As a partition's replica.
	partitions cache.States[fsm.Slot, partitionRows] // by the first slot of the partition

	// As a hunt's aggregator.
	rounds       cache.Recent[fetchKey, merged]
	aggregations cache.States[bool, aggregation] // by whether they are stale
	watches      *watches
	computations atomic.Uint64

	// As the server of requests.
	callStandings aggregate.Method[standingsRequest, standingsResponse]
	callChange    aggregate.Method[changeMark, changeResponse]
	waits         chan struct{} // a semaphore; see maxWaits
	fetches       cache.Recent[fetchKey, *fetched]
	copies        cache.States[bool, localCopy] // by whether they are stale
}

// stateKey identifies standings. Only an organizer can choose the cutoff.
type stateKey struct {
	incarnation fsm.Incarnation
	cutoff      fsm.Time
	stale       bool
}

// fetchKey includes the hunt's version, so that an edit is not hidden by a result from before it.
type fetchKey struct {
	stateKey
	version  uint64
	extraAge time.Duration // see standingsRequest
}

func (k fetchKey) maxAge() time.Duration { return cache.MaxAge + k.extraAge }

// follows reports whether the standings are for the streams or the graph of a hunt in many partitions. A round waits
// for the slowest of those, which on saturated nodes can take longer than the refresh interval.
func (k fetchKey) follows() bool { return k.extraAge > 0 }

// NewSnapshots returns the snapshots of a node. For rejected, see admission.PoolConfig.
func NewSnapshots(
	e engine.Engine, hunts *compiled.Cache, server *aggregate.Server, rejected func(reason string),
) *Snapshots {
	s := &Snapshots{
		engine:       e,
		huntCache:    hunts,
		partitions:   cache.NewStates[fsm.Slot, partitionRows](hunts.Memory()),
		rounds:       cache.NewRecentByKey[fetchKey, merged](e.Go, rejected, fetchKey.maxAge, fetchKey.follows),
		aggregations: cache.NewStates[bool, aggregation](hunts.Memory()),
		watches:      newWatches(e),
		waits:        make(chan struct{}, maxWaits),
		fetches:      cache.NewRecentByKey[fetchKey, *fetched](e.Go, rejected, fetchKey.maxAge, fetchKey.follows),
		copies:       cache.NewStates[bool, localCopy](hunts.Memory()),
	}
	s.rounds.WarmsUp()
	s.fetches.WarmsUp()
	s.callStandings = aggregate.NewRelayedMethod(
		server, aggregate.IDStandings, s.server(engine.Default), standingsRequest.maxAge,
	)
	s.callChange = aggregate.NewMethod(server, aggregate.IDChange, s.watches.await)
	return s
}

func (s *Snapshots) server(c engine.Consistency) aggregate.Method[standingsRequest, standingsResponse] {
	return func(ctx context.Context, h *compiled.Hunt, req standingsRequest) (standingsResponse, error) {
		return s.serve(ctx, h, req, c)
	}
}

// Maintain drops the state of hunts that are deleted or no longer read.
func (s *Snapshots) Maintain(context.Context) {
	s.partitions.Expire(s.huntCache.Exists)
	s.aggregations.Expire(s.huntCache.Exists)
	s.copies.Expire(s.huntCache.Exists)
}

// snapshot is an immutable state of a hunt's standings. It is reused for as long as nothing changes.
type snapshot struct {
	at      position
	summary summary
	rows    *rankedRows // of all competing teams

	boards  sync.Map     // a *Leaderboard by boardKey
	derived atomic.Int64 // bytes; see Leaderboard.Count
}

// fetched is a snapshot that was current when its fetch began.
type fetched struct {
	*snapshot
	values    *Values
	mark      changeMark
	staleness engine.Staleness
}

// localCopy is a node's mirror of an aggregator's log.
type localCopy struct {
	mirror
	order rowOrder
	last  *snapshot

	lastFetch finishedFetch
}

// finishedFetch is a successful call of Snapshots.fetch.
type finishedFetch struct {
	began  time.Time // when it called the aggregator
	key    fetchKey
	result *fetched
	age    time.Duration
}

// totalSize returns the bytes of the copy. Readers add to a snapshot after its fetch, so their bytes are counted with
// the next fetch.
func (c *localCopy) totalSize() int {
	size := c.size() + c.order.size()
	if c.last != nil {
		size += int(c.last.derived.Load())
	}
	return size
}

// get returns standings whose read began at most cache.MaxAge before the call, or for a strong read after it.
// It also reports whether another request had begun the fetch.
func (s *Snapshots) get(
	ctx context.Context, h *compiled.Hunt, cutoff fsm.Time, c engine.Consistency,
) (_ *cache.Fetched[*fetched], hit bool, _ error) {
	return s.getWithin(ctx, h, cutoff, c, cache.MaxAge)
}

// getWithin is get with another maximum age, which counts only if it is longer than cache.MaxAge.
func (s *Snapshots) getWithin(
	ctx context.Context, h *compiled.Hunt, cutoff fsm.Time, c engine.Consistency, maxAge time.Duration,
) (_ *cache.Fetched[*fetched], hit bool, _ error) {
	key := fetchKey{stateKey{h.Incarnation, cutoff, c == engine.Stale}, h.Version, max(maxAge-cache.MaxAge, 0)}
	get := s.fetches.GetAged
	if c == engine.Strong {
		get = s.fetches.Next
	}

	return get(ctx, s.huntCache.Holder(h.ID), key, func(ctx context.Context) (*fetched, time.Duration, error) {
		if c != engine.Stale {
			return s.fetch(ctx, h, key, s.callStandings)
		}

		// A stale read prefers the aggregator's result, which is shared. If that does not arrive in time, this node
		// does the aggregator's work itself, on any replica of each partition.
		began := time.Now()
		short, cancel := context.WithTimeout(ctx, staleWait)
		defer cancel()
		f, _, err := s.get(short, h, cutoff, engine.Default)
		if call.Unconfirmed(err) {
			return s.fetch(ctx, h, key, s.server(engine.Stale))
		} else if err != nil {
			return nil, 0, err
		}
		return f.Value, began.Sub(f.Began), nil
	})
}

// fetch brings the node's copy up to date. The age is that of the result when fetch was called.
func (s *Snapshots) fetch(
	ctx context.Context, h *compiled.Hunt, key fetchKey, call aggregate.Method[standingsRequest, standingsResponse],
) (f *fetched, age time.Duration, err error) {
	asked := time.Now()
	err = s.copies.Update(ctx, key.incarnation, key.cutoff, key.stale, func(c *localCopy) (int, error) {
		// Fetches queue like the aggregator's rounds, and share a result in the same way; see serve.
		shared := c.lastFetch
		if shared.began.After(asked) && shared.key.version == key.version && shared.key.extraAge <= key.extraAge {
			f, age = shared.result, shared.age
			return c.totalSize(), nil
		}

		began := time.Now()
		var resp standingsResponse
		err := c.sync(func(from position) (_ delta, err error) {
			if resp.Delta.encoded != nil { // the previous delta was only a part
				engine.StepDone(ctx)
			}
			resp, err = call(ctx, h, standingsRequest{Cutoff: key.cutoff, From: from, ExtraAge: key.extraAge})
			return resp.Delta, err
		}, c.order.move)
		if err != nil {
			return c.totalSize(), err
		}

		// The snapshot is kept while the rows stay the same, and with it the leaderboards that were built from it.
		if c.last == nil || c.last.at != c.at {
			c.last = &snapshot{at: c.at, summary: c.summary, rows: c.order.freeze(c.byTeam)}
		}
		f = &fetched{
			snapshot:  c.last,
			values:    newValues(h, key.cutoff, c.summary.Solves),
			mark:      resp.Mark,
			staleness: resp.staleness,
		}
		age = resp.Age
		c.lastFetch = finishedFetch{began: began, key: key, result: f, age: age}
		return c.totalSize(), nil
	})
	return f, age, err
}

// awaitChange blocks until a hunt's standings may have changed since a mark, or that cannot be known.
func (s *Snapshots) awaitChange(ctx context.Context, h *compiled.Hunt, since changeMark) {
	select {
	case s.waits <- struct{}{}:
		defer func() { <-s.waits }()
	default:
		return
	}

	for {
		if resp, err := s.callChange(ctx, h, since); err != nil || resp.Changed {
			return
		}
	}
}
