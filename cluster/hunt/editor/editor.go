// Package editor creates, changes and deletes the hunts in the controller's catalog. Its callers authorize the change.
//
// Replacing a hunt's document takes these steps, and any other change takes some of them:
//
//  1. Prepare: a worker parses the posted document, and fills in generated values such as codes (draft.go).
//  2. Check: the hunt must fit into its budget (budget.go), take no scans from another run (run.go), share no voucher
//     with another run (vouchers.go), alter no result without a confirmation (confirm.go), and take no prize from
//     its winner (prizes.go). An open hunt must have no clue that awaits a review (review.go).
//  3. Commit: the encrypted document is stored, and the controller records the new version (commit.go).
//  4. Publish: the leader of each of the hunt's partitions installs that version ([Editor.Publish]).
//  5. Rejudge: if the edit corrects a key that was wrong, the past guesses are judged again (keys.go).
//
// A change is durable after step 3. If a partition does not confirm step 4 before the deadline, the error is
// OutcomeUnknown, and package leader completes the change in the background. Only a repetition of the request
// completes step 5.
package editor

import (
	"cairn/cluster/engine"
	"cairn/cluster/hunt/compiled"
	"cairn/cluster/internal/atrest"
	"cairn/cluster/worker"
)

// Editor changes hunts. It has no state of its own, and is safe for concurrent use.
type Editor struct {
	engine   engine.Engine
	meta     engine.Metadata
	cipher   *atrest.Cipher
	cache    *compiled.Cache
	workers  *worker.Pool
	rejudger Rejudger
	spread   bool // see catalog.CreateHunt
}

// New returns the editor of a node. If spread is set, the hunts that it creates are never small.
func New(e engine.Engine, cache *compiled.Cache, workers *worker.Pool, rejudger Rejudger, spread bool) *Editor {
	return &Editor{
		engine:   e,
		meta:     e.Metadata(),
		cipher:   e.Keyring().Cipher(),
		cache:    cache,
		workers:  workers,
		rejudger: rejudger,
		spread:   spread,
	}
}
