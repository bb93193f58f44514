package archive

import (
	"cairn/cluster/engine"
	"cairn/cluster/hunt/editor"
	"cairn/cluster/hunt/hunts"
	"cairn/cluster/hunt/media"
	"cairn/cluster/hunt/notices"
	"cairn/cluster/worker"
)

// Service exports hunts and imports them again. Its operations take as long as their data requires: ctx
// should have no deadline, and each request to the cluster gets one of its own. It is safe for concurrent
// use.
type Service struct {
	engine  engine.Engine
	meta    engine.Metadata
	editor  *editor.Editor
	hunts   *hunts.Service
	media   *media.Service
	notices *notices.Store
	workers *worker.Pool

	highlights *media.Highlights
}

// New returns the service of a node.
func New(
	e engine.Engine, editor *editor.Editor, workers *worker.Pool, hunts *hunts.Service, media *media.Service,
	highlights *media.Highlights, notices *notices.Store,
) *Service {
	return &Service{
		engine:  e,
		meta:    e.Metadata(),
		editor:  editor,
		hunts:   hunts,
		media:   media,
		notices: notices,
		workers: workers,

		highlights: highlights,
	}
}

// teamWorkers is the number of teams that an export or an import works on at a time.
const teamWorkers = 32
