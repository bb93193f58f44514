// Package timeline follows the events of all of a hunt's teams, for the clients of the API and for webhooks.
//
// The teams' journals hold the events, and the cluster keeps nothing for a reader. A reader holds [Cursors]: a position
// for each range of slots, which any replica can continue, also after a split. A webhook stores its cursors in the
// controller, and a client gets them in its page token, as a [Position]. fsm/game/query_follow.go explains why a cursor
// misses no event.
package timeline

import (
	"context"
	"sync"

	"cairn/cluster/admission"
	"cairn/cluster/engine"
	"cairn/cluster/hunt/call"
	"cairn/cluster/hunt/compiled"
	"cairn/cluster/hunt/standings"
	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

// Service reads the events of hunts. It is safe for concurrent use.
type Service struct {
	engine    engine.Engine
	huntCache *compiled.Cache
	values    *standings.ValueCache
}

// New returns the service of a node.
func New(e engine.Engine, huntCache *compiled.Cache, values *standings.ValueCache) *Service {
	return &Service{engine: e, huntCache: huntCache, values: values}
}

// rangePage is view.Events or view.Milestones.
type rangePage interface{ WaitingTeam() fsm.TeamID }

// rangeRead reads what follows cursors, on each partition that has any of their slots.
type rangeRead[P rangePage] struct {
	engine engine.Engine
	scope  view.Scope
	after  Cursors
	// query returns the query of the partition that has these slots, for the cursors within them.
	query func(slots fsm.Range, after Cursors) view.Query[[]P]
}

// run returns a page for each intersection of a cursor's range with a partition's, in no particular order.
//
// A partition withholds the events at its log time, and in a quiet hunt no command comes to advance that. A Tick then
// does, and the read is repeated. Without new events, a read adds nothing to the logs.
func (r rangeRead[P]) run(ctx context.Context, c engine.Consistency) ([]P, engine.Staleness, error) {
	pages, age, err := r.scatter(ctx, c)
	if err != nil {
		return nil, 0, err
	}

	var ticks []*partition.Command
	for _, p := range pages {
		if team := p.WaitingTeam(); team != "" {
			to := partition.Envelope{Hunt: r.scope.Hunt.ID, Incarnation: r.scope.Hunt.Incarnation, Team: team}
			ticks = append(ticks, call.Encode(admission.Bulk, &game.Tick{Envelope: to}))
		}
	}
	if len(ticks) == 0 {
		return pages, age, nil
	}

	ticked := false
	for _, res := range r.engine.ProposeAll(ctx, ticks) {
		switch {
		case res.Err == nil || res.Err.Kind == fsm.NotFound: // the Tick of a deleted team advances the time too
			ticked = true
		case c != engine.Stale: // the pages would lack acknowledged events
			return nil, 0, fsm.Errorf(fsm.Unavailable, "the latest events cannot be read yet; try again")
		}
	}
	if !ticked {
		return pages, age, nil
	}
	return r.scatter(ctx, engine.Default) // a follower may not have applied the Tick yet
}

// scatter reads once. Of a small hunt it reads only the home slot. The other slots keep their cursors, because they may
// belong to a partition with another log time once the hunt spreads.
func (r rangeRead[P]) scatter(ctx context.Context, c engine.Consistency) (all []P, oldest engine.Staleness, _ error) {
	var mu sync.Mutex
	err := r.engine.Scatter(ctx, r.scope.Hunt, c, func(slots fsm.Range, read engine.ReadFunc) error {
		after := r.after.within(slots)
		if len(after) == 0 {
			return nil
		}
		pages, age, err := call.Read(read, r.scope, r.query(slots, after))
		if err != nil {
			return err
		}

		mu.Lock()
		defer mu.Unlock()
		all = append(all, pages...)
		oldest = max(oldest, age)
		return nil
	})
	return all, oldest, err
}
