package engine

import (
	"context"
	"sync"

	"cairn/fsm"
)

// Gather calls read concurrently for each of a hunt's partitions. It returns the results in no particular
// order, and the staleness of the oldest query. The results cover every team exactly once.
//
// If a partition splits during a call of read, Gather discards that call's result and makes one
// call for each new range. read must therefore have no other effect before its last query.
func Gather[T any](
	ctx context.Context, e Engine, hunt fsm.HuntRef, c Consistency, read func(ReadFunc) (T, error),
) (all []T, oldest Staleness, err error) {
	var mu sync.Mutex
	err = e.Scatter(ctx, hunt, c, func(_ fsm.Range, partition ReadFunc) error {
		var age Staleness
		var moved error
		value, err := read(func(query []byte) ([]byte, Staleness, error) {
			resp, staleness, err := partition(query)
			age = max(age, staleness)
			if fsm.KindOf(err) == fsm.Moved {
				moved = err
			}
			return resp, staleness, err
		})

		// Scatter repeats a call only if it returns Moved. The function read may have replaced or ignored
		// that error, and its result would then silently lack teams.
		if moved != nil {
			return moved
		}
		if err != nil {
			return err
		}
		mu.Lock()
		defer mu.Unlock()
		all = append(all, value)
		oldest = max(oldest, age)
		return nil
	})
	if err != nil {
		return nil, 0, err
	}
	return all, oldest, nil
}
