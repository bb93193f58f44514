package call

import (
	"context"

	"cairn/cluster/engine"
	"cairn/fsm"
	"cairn/fsm/feature"
	"cairn/fsm/game"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
	"cairn/fsm/wire"
)

// Read runs a query on one partition. A result that cannot be decoded is Internal.
func Read[R any](partition engine.ReadFunc, scope view.Scope, q view.Query[R]) (R, engine.Staleness, error) {
	return send[R](partition, game.EncodeQuery(scope, q))
}

// ReadTeam runs a query on the partition of a team.
func ReadTeam[R any](
	ctx context.Context, e engine.Engine, scope view.Scope, team fsm.TeamID, c engine.Consistency, q view.Query[R],
) (R, engine.Staleness, error) {
	result, age, err := Read(PartitionOf(ctx, e, engine.Key{Hunt: scope.Hunt, Team: team}, c), scope, q)
	if fsm.KindOf(err) != fsm.NotFound {
		return result, age, err
	}

	// A lagging replica may not know a new team yet. An error carries no age that would tell the caller so, and
	// NotFound is therefore confirmed by a linearizable read.
	if c == engine.Stale {
		return ReadTeam(ctx, e, scope, team, engine.Default, q)
	}

	// Hunts are installed lazily, so the partition may report the hunt as missing although the caller has found it in
	// the catalog.
	return result, age, fsm.Errorf(fsm.NotFound, "hunt %s has no team %s", scope.Hunt.ID, team)
}

// ReadAll runs a query on each of the hunt's partitions; see engine.Gather. A feature.Leveled query is Conflict
// until the cluster has reached its level, because an older node would fail it.
func ReadAll[R any](
	ctx context.Context, e engine.Engine, scope view.Scope, c engine.Consistency, q view.Query[R],
) ([]R, engine.Staleness, error) {
	if _, ok := q.(feature.Leveled); ok {
		if err := e.Metadata().CheckLevel(ctx, q); err != nil {
			return nil, 0, err
		}
	}

	encoded := game.EncodeQuery(scope, q)
	return engine.Gather(ctx, e, scope.Hunt, c, func(partition engine.ReadFunc) (R, error) {
		result, _, err := send[R](partition, encoded)
		return result, err
	})
}

// PartitionOf returns the partition that covers a routing key, for Read.
func PartitionOf(ctx context.Context, e engine.Engine, key engine.Key, c engine.Consistency) engine.ReadFunc {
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

// Paginate collects up to limit rows. next returns the rows after last, which is
// nil at first. The page size is halved whenever a response is too large.
func Paginate[T any](
	limit int, next func(last *T, limit int) ([]T, engine.Staleness, error),
) (all []T, oldest engine.Staleness, err error) {
	var last *T
	for pageSize := min(limit, view.MaxPage); len(all) < limit; {
		n := min(pageSize, limit-len(all))
		rows, age, err := next(last, n)
		if fsm.KindOf(err) == fsm.TooLarge && n > 1 {
			pageSize = n / 2
			continue
		}
		if err != nil {
			return nil, 0, err
		}

		all = append(all, rows...)
		oldest = max(oldest, age)
		if len(rows) < n { // the end
			break
		}
		last = &rows[n-1]
	}
	return all, oldest, nil
}

// ReadBlob returns the reference of a team, or of the hunt if team is empty, to a file, or an empty list.
func ReadBlob(
	ctx context.Context, e engine.Engine, h fsm.HuntRef, team fsm.TeamID, hash [32]byte,
) ([]partition.Blob, error) {
	list, _, err := ReadTeam(ctx, e, view.Scope{Hunt: h}, team, engine.Default,
		view.GetBlob{Team: team, Hash: hash})
	return list, err
}

// IgnoreNotFound is for work on a list of teams, one of which may have been deleted since.
func IgnoreNotFound(err error) error {
	if fsm.KindOf(err) == fsm.NotFound {
		return nil
	}
	return err
}
