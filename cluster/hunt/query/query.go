// Package query sends the queries of package view to partitions, and decodes their results.
package query

import (
	"context"

	"cairn/cluster/engine"
	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/fsm/game/view"
	"cairn/fsm/wire"
)

// Read runs a query on one partition. A result that cannot be decoded is Internal.
func Read[R any](partition engine.ReadFunc, scope view.Scope, q view.Query[R]) (R, engine.Staleness, error) {
	return send[R](partition, game.EncodeQuery(scope, q))
}

// Team runs a query on the partition of a team.
func Team[R any](
	ctx context.Context, e engine.Engine, scope view.Scope, team fsm.TeamID, c engine.Consistency, q view.Query[R],
) (R, engine.Staleness, error) {
	result, age, err := Read(Owner(ctx, e, engine.Key{Hunt: scope.Hunt.ID, Team: team}, c), scope, q)
	if fsm.KindOf(err) == fsm.NotFound {
		// Hunts are installed lazily, so the partition may report the hunt as
		// missing although the caller has found it in the catalog.
		err = fsm.Errorf(fsm.NotFound, "hunt %s has no team %s", scope.Hunt.ID, team)
	}
	return result, age, err
}

// All runs a query on every partition; see engine.Gather.
func All[R any](
	ctx context.Context, e engine.Engine, scope view.Scope, c engine.Consistency, q view.Query[R],
) ([]R, engine.Staleness, error) {
	encoded := game.EncodeQuery(scope, q)
	return engine.Gather(ctx, e, scope.Hunt.ID, c, func(partition engine.ReadFunc) (R, error) {
		result, _, err := send[R](partition, encoded)
		return result, err
	})
}

// Owner returns the partition that owns a key, for Read.
func Owner(ctx context.Context, e engine.Engine, key engine.Key, c engine.Consistency) engine.ReadFunc {
	return func(query []byte) ([]byte, engine.Staleness, error) { return e.Read(ctx, key, c, query) }
}

func send[R any](partition engine.ReadFunc, query []byte) (result R, _ engine.Staleness, _ error) {
	response, age, err := partition(query)
	if err != nil {
		return result, 0, err
	}
	if err := wire.Unmarshal(response, &result); err != nil {
		return result, 0, fsm.Errorf(fsm.Internal, "cannot decode a partition's response: %v", err)
	}
	return result, age, nil
}
