package organize

import (
	"log/slog"
	"sync"
	"time"

	"cairn/cluster/engine"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/compiled"
	"cairn/cluster/hunt/editor"
	"cairn/cluster/hunt/teams"
	"cairn/cluster/worker"
)

// Privacy erases personal data, and all play of a draft. It is safe for concurrent use.
type Privacy struct {
	engine    engine.Engine
	meta      engine.Metadata
	huntCache *compiled.Cache
	editor    *editor.Editor
	access    *access.Authorizer
	teams     *teams.Service
	log       *slog.Logger

	mu      sync.Mutex // held by Maintain
	clock   worker.ConfirmedClock
	scanned map[expiryScope]time.Time // when the last scan found no more due teams
}

// NewPrivacy returns the service of a node.
func NewPrivacy(
	e engine.Engine, huntCache *compiled.Cache, editor *editor.Editor, access *access.Authorizer, teams *teams.Service,
	log *slog.Logger,
) *Privacy {
	return &Privacy{
		engine:    e,
		meta:      e.Metadata(),
		huntCache: huntCache,
		editor:    editor,
		access:    access,
		teams:     teams,
		log:       log,
	}
}
