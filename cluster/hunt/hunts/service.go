// Package hunts creates, shows and changes hunts on behalf of a caller: their documents, states, freezes,
// storage budgets and log time.
package hunts

import (
	"log/slog"
	"sync/atomic"

	"cairn/cluster/engine"
	"cairn/cluster/hunt/compiled"
	"cairn/cluster/hunt/editor"
	"cairn/cluster/worker"
	"cairn/fsm"
)

// Service holds the operations on whole hunts. It is safe for concurrent use.
type Service struct {
	engine    engine.Engine
	meta      engine.Metadata
	huntCache *compiled.Cache
	editor    *editor.Editor
	workers   *worker.Pool
	log       *slog.Logger

	// surveyed is true for the hunts that are ahead and await RepairTime. Only Maintain uses it.
	surveyed map[fsm.HuntRef]*atomic.Bool
}

// New returns the service of a node.
func New(
	e engine.Engine, huntCache *compiled.Cache, editor *editor.Editor, workers *worker.Pool, log *slog.Logger,
) *Service {
	return &Service{engine: e, meta: e.Metadata(), huntCache: huntCache, editor: editor, workers: workers, log: log}
}
