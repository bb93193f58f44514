// Package media stores a hunt's files and its teams' photos, and decides which callers may download each.
//
//   - [Service] accepts uploads and authorizes downloads.
//   - [Pages] serves interactive clues, whose files are read under a signed link.
//   - [Highlights] shows teams' photos and solves to others.
package media

import (
	"cmp"
	"log/slog"
	"sync"

	"cairn/cluster/engine"
	"cairn/cluster/hunt/compiled"
	"cairn/cluster/hunt/internal/aggregate"
	"cairn/cluster/hunt/internal/cache"
	"cairn/cluster/hunt/notices"
	"cairn/cluster/hunt/play"
	"cairn/cluster/worker"
	"cairn/fsm/partition"
)

// Service stores and serves files. It is safe for concurrent use.
type Service struct {
	engine    engine.Engine
	meta      engine.Metadata
	huntCache *compiled.Cache
	workers   *worker.Pool
	play      *play.Service
	notices   *notices.Service
	log       *slog.Logger

	photoQuota int64
	usage      *aggregate.Shared[struct{}, photoUsage]
	files      cache.Recent[huntFile, []partition.Blob]
	icons      cache.LRU[iconKey, []byte]
	thumbnails cache.LRU[thumbnailKey, []byte]
	positions  positionCache

	mu        sync.Mutex
	active    map[engine.Key]int // uploads in progress, by team
	receiving map[string]int64   // their bytes so far, by owner; see ownerBody
}

// New returns the service of a node. A photoQuota of zero means DefaultPhotoQuota. For rejected, see
// admission.PoolConfig.
func New(
	e engine.Engine, huntCache *compiled.Cache, workers *worker.Pool, play *play.Service, notices *notices.Service,
	aggregates *aggregate.Server, log *slog.Logger, photoQuota int64, rejected func(reason string),
) *Service {
	s := &Service{
		engine:     e,
		meta:       e.Metadata(),
		huntCache:  huntCache,
		workers:    workers,
		play:       play,
		notices:    notices,
		log:        log,
		photoQuota: cmp.Or(photoQuota, DefaultPhotoQuota),
		files:      cache.NewRecent[huntFile, []partition.Blob](e.Go, rejected),
		icons:      newIconCache(huntCache.Memory()),
		thumbnails: newThumbnailCache(huntCache.Memory()),
		positions:  newPositionCache(),
		active:     map[engine.Key]int{},
		receiving:  map[string]int64{},
	}
	s.usage = aggregate.NewShared(aggregates, aggregate.IDPhotos, s.readPhotoUsage)
	s.usage.SetFallback(usageWait)
	return s
}
