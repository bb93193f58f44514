// Package game is the game service: the one place through which REST handlers,
// imports and tests play and organize hunts. It runs on every node, on top of an
// [engine.Engine], and keeps no durable state of its own.
//
// The work is divided as follows. Rules that depend on a team's state are
// evaluated by the replicated state machine. Work that need not be deterministic,
// such as matching an answer, runs on the partition's leader, in the service's
// [engine.Hooks]. Everything else runs on the node that received the request:
// validation, and merging the responses of all partitions.
//
// Invariants:
//  1. A partition's leader installs the catalog's version of a hunt before it
//     proposes a command for that hunt, and an answer is recorded only under the
//     version that it was matched with.
//  2. A change of a hunt returns successfully only after every partition has
//     applied it. An interrupted change is finished by Hooks.Maintain.
//  3. Every cache is bounded in entries and in bytes.
//
// All errors are, or wrap, an *fsm.Error.
package game

import (
	"context"
	"log/slog"
	"math/rand/v2"
	"time"

	"cairn/cluster/engine"
	"cairn/fsm"
)

// Service is the game service of one node. It is safe for concurrent use.
type Service struct {
	*Catalog
	engine engine.Engine
	hooks  *hooks
}

// New returns a service on an engine. It does not call the engine, except for
// Engine.Metadata, so it may run while the node is starting.
func New(e engine.Engine, log *slog.Logger) *Service {
	catalog := &Catalog{engine: e, meta: e.Metadata(), cache: newHuntCache()}
	return &Service{Catalog: catalog, engine: e, hooks: &hooks{catalog: catalog, log: log}}
}

// Hooks returns the hooks that the engine must be given.
func (s *Service) Hooks() engine.Hooks { return s.hooks }

// Now returns the cluster's time.
func (s *Service) Now() fsm.Time { return s.meta.Now() }

// backoff sleeps for a jittered, exponentially growing time of at most about
// 250 ms. It returns false if ctx ends first.
func backoff(ctx context.Context, attempt int) bool {
	const base, limit = 10 * time.Millisecond, 250 * time.Millisecond
	select {
	case <-time.After(base/2 + rand.N(min(base<<min(attempt, 10), limit))):
		return true
	case <-ctx.Done():
		return false
	}
}
