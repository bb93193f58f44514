package media

import (
	"context"
	"time"

	"cairn/cluster/admission"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/compiled"
	"cairn/cluster/hunt/internal/cache"
	"cairn/cluster/hunt/media/mediafile"
	"cairn/cluster/hunt/media/picture"
	"cairn/fsm"
	"cairn/fsm/partition"
)

// A node draws a thumbnail once: when it receives the photo, or else for the first request. Thumbnails exist only in
// memory, so disks, buckets, backups and quotas know nothing of them, and a node that is down has none.
//
// A request for a thumbnail is authorized as a request for its photo, so an erasure ends access to both at once. The
// next round of maintenance then removes the thumbnail, on every node; see dropErasedThumbnails.

// Limits of thumbnails.
const (
	// maxThumbnails bounds a node's cache. An evicted thumbnail is drawn again.
	maxThumbnails = 4096
	// minDrawnAtUpload is the size in bytes below which a photo is drawn only on request, which then takes little time.
	minDrawnAtUpload = 32 << 10
	// uploadDrawWait is how long an upload waits for the other drawings of its tenant. After that, its thumbnail is
	// left to the first request.
	uploadDrawWait = 200 * time.Millisecond
)

// thumbnailKey identifies the reference of a photo.
type thumbnailKey struct {
	hunt fsm.HuntRef
	team fsm.TeamID
	hash compiled.MediaHash
}

func newThumbnailCache(memory admission.Memory) cache.LRU[thumbnailKey, []byte] {
	size := func(jpeg []byte) int { return cap(jpeg) }
	return cache.NewLRU[thumbnailKey](memory.Scale(maxThumbnails), memory.Scale(admission.ThumbnailBytes), size)
}

// Thumbnail returns picture.Thumbnail of a team's photo that the caller may download, or nil if the caller should get
// the file itself. Teams get thumbnails only of shared photos, so that strangers who register teams cannot keep a node
// drawing files that are made to be slow. It is Unavailable if ctx ends during the wait for other drawings.
func (s *Service) Thumbnail(ctx context.Context, session *access.Session, f *File) ([]byte, error) {
	isPhoto := f.Team != "" && (f.Type == mediafile.JPEG || f.Type == mediafile.PNG)
	getsThumbnails := session.IsStaff() || f.Shared
	if !getsThumbnails || !isPhoto {
		return nil, nil
	}

	key := thumbnailKey{session.Ref(), f.Team, f.Hash}
	if thumbnail, ok := s.thumbnails.Get(key); ok {
		s.engine.Blobs().Touch(f.Blob) // on a node without a replica, the thumbnail lasts as long as the photo's copy
		return thumbnail, nil
	}
	return draw(ctx, s, session, f, s.thumbnails, key, func(photo []byte) ([]byte, bool) {
		return picture.Thumbnail(photo), true
	})
}

// drawAtUpload draws the thumbnail of a photo that a team has just stored, so that a page of many photos need not wait
// for them. Anyone may have registered the team, so the work must be in proportion to the bytes that it has sent.
func (s *Service) drawAtUpload(ctx context.Context, session *access.Session, b partition.Blob) {
	key := thumbnailKey{session.Ref(), b.Team, b.Hash}
	if _, drawn := s.thumbnails.Get(key); drawn || b.Type != mediafile.JPEG || b.Size < minDrawnAtUpload {
		return
	}

	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), uploadDrawWait) // an upload outlasts ctx
	defer cancel()
	_, _ = draw(ctx, s, session, &File{Blob: b}, s.thumbnails, key, func(photo []byte) ([]byte, bool) {
		if !picture.IsOrdinaryPhoto(photo) {
			return nil, false
		}
		return picture.Thumbnail(photo), true
	})
}

// dropErasedThumbnails removes the thumbnails whose photos are gone. It compares the cache with the node's state, and
// thus covers every way of removing a photo, also a removal that overtakes the drawing.
func (s *Service) dropErasedThumbnails() {
	s.thumbnails.RemoveFunc(func(key thumbnailKey) bool {
		photo := partition.Blob{Hash: key.hash, Team: key.team}
		return !s.huntCache.Exists(key.hunt.Incarnation) || !s.engine.Blobs().Holds(key.hunt, photo)
	})
}
