package media

import (
	"bytes"
	"context"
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

func newThumbnailCache(memory admission.Memory) cache.LRU[thumbnailKey, []byte] {
	size := func(jpeg []byte) int { return cap(jpeg) }
	return cache.NewLRU[thumbnailKey](memory.Scale(maxThumbnails), memory.Scale(admission.ThumbnailBytes), size)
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
	if thumbnail, ok := s.thumbnails.Get(key); ok {
		return thumbnail, nil
	}

	// The file may have to come from another node, which must not hold up the drawing of others.
	file, err := s.Open(ctx, session, f)
	if err != nil {
		return nil, err
	}
	defer file.Close()

	waiting, cancel := context.WithTimeout(ctx, thumbnailWait)
	defer cancel()
	thumbnail, err := draw(waiting, s.huntCache, session, s.thumbnails, key, file, func(photo []byte) []byte {
		return bytes.Clone(picture.Thumbnail(photo)) // without the encoder's spare capacity
	})
	if err != nil && waiting.Err() != nil {
		return nil, ctx.Err()
	}
	return thumbnail, err
}

// expireThumbnails removes those of earlier periods from the cache.
func (s *Service) expireThumbnails() {
	period := s.currentThumbnailPeriod()
	s.thumbnails.RemoveFunc(func(key thumbnailKey) bool { return key.period != period })
}
