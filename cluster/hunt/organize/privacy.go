package organize

import (
	"log/slog"
	"sync/atomic"

	"cairn/cluster/engine"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/compiled"
	"cairn/cluster/hunt/editor"
	"cairn/cluster/hunt/teams"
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

	scanned map[expiryScope]*atomic.Value // of expiryScan; only Maintain uses the map

	// Each holds the fsm.HuntID of an overdue hunt, or "", as of the last call of Maintain and of EmptyTrash.
	overdueTeams, overdueTrash atomic.Value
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
