package media

import (
	"bytes"
	"context"
	"io"
	"time"

	"cairn/cluster/admission"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/compiled"
	"cairn/cluster/hunt/internal/cache"
	"cairn/cluster/hunt/media/mediafile"
	"cairn/cluster/hunt/media/picture"
)

// Thumbnails are drawn on demand, and are never stored. A request for one is authorized as one for its photo, so an
// erasure ends both at once. Backups, exports and quotas need not know of them.

// Limits of thumbnails.
const (
	maxThumbnails = 4096 // in a node's cache

	// thumbnailPeriod is the longest time for which a thumbnail stays in memory, also after its photo is erased.
	thumbnailPeriod = 15 * time.Minute
	// thumbnailWait is how long a request waits for those of others. It then gets the photo itself.
	thumbnailWait = 2 * time.Second
)

type thumbnailKey struct {
	hash   compiled.MediaHash
	period int64
}

type thumbnailCache struct {
	lru     cache.LRU[thumbnailKey, []byte]
	drawing *admission.Pool // a node draws one at a time, because the pixels of a photo take much memory
}

func newThumbnailCache(memory admission.Memory) thumbnailCache {
	size := func(jpeg []byte) int { return cap(jpeg) }
	maxBytes := memory.Scale(admission.ThumbnailBytes)
	return thumbnailCache{
		lru:     cache.NewLRU[thumbnailKey](memory.Scale(maxThumbnails), maxBytes, size),
		drawing: admission.NewPool(admission.PoolConfig{Size: 1, Wait: thumbnailWait}),
	}
}

func (s *Service) currentThumbnailPeriod() int64 {
	return int64(s.meta.Now()) / thumbnailPeriod.Microseconds()
}

// Thumbnail returns picture.Thumbnail of a team's photo that the caller may download, or nil if the caller should get
// the file itself. Teams get thumbnails only of shared photos, so that strangers who register teams cannot keep a node
// drawing their uploads.
func (s *Service) Thumbnail(ctx context.Context, session *access.Session, f *File) ([]byte, error) {
	isPhoto := f.Team != "" && (f.Type == mediafile.JPEG || f.Type == mediafile.PNG)
	getsThumbnails := session.IsStaff() || f.Shared
	if !getsThumbnails || !isPhoto || f.Size > picture.MaxIconSource {
		return nil, nil
	}

	key := thumbnailKey{f.Hash, s.currentThumbnailPeriod()}
	if thumbnail, ok := s.thumbnails.lru.Get(key); ok {
		return thumbnail, nil
	}

	// The file may have to come from another node, which must not hold up the drawing of others.
	file, err := s.Open(ctx, session, f)
	if err != nil {
		return nil, err
	}
	defer file.Close()

	lease, err := s.thumbnails.drawing.Acquire(ctx, admission.Claim{Holder: session.Holder()})
	if err != nil {
		return nil, ctx.Err()
	}
	defer lease.Release()
	if thumbnail, ok := s.thumbnails.lru.Get(key); ok { // another request has drawn it during the wait
		return thumbnail, nil
	}

	photo, err := io.ReadAll(file)
	if err != nil {
		return nil, err
	}
	thumbnail := bytes.Clone(picture.Thumbnail(photo)) // without the encoder's spare capacity
	s.thumbnails.lru.Put(key, thumbnail, func([]byte) bool { return true })
	return thumbnail, nil
}

// expireThumbnails removes those of earlier periods from the cache.
func (s *Service) expireThumbnails() {
	period := s.currentThumbnailPeriod()
	s.thumbnails.lru.RemoveFunc(func(key thumbnailKey) bool { return key.period != period })
}
