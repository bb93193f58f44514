package media

import (
	"context"
	"io"

	"cairn/cluster/admission"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/compiled"
	"cairn/cluster/hunt/internal/cache"
	"cairn/cluster/hunt/media/picture"
)

// FindBrand returns the hunt's logo or cover by the secret key in its URL; see compiled.Brand. It needs no token. A
// wrong key has the error and the latency of a missing hunt.
func (s *Service) FindBrand(ctx context.Context, session *access.Session, key string) (*File, error) {
	// A stranger's guess must not make the node compile the hunt.
	if id := session.Ref().ID; !session.Organizes() && !s.huntCache.IssuedBrandKey(id, key) {
		if err := s.meta.ReadIndex(ctx); err != nil { // the hunt may be newer than this node's catalog
			return nil, err
		}
		if !s.huntCache.IssuedBrandKey(id, key) {
			return nil, access.HiddenHunt(id)
		}
	}

	// The key may belong to a version of the hunt that this node lacks, so a miss is tried again after a refresh.
	for _, load := range []func(context.Context) error{session.Load, session.Refresh} {
		if err := load(ctx); err != nil {
			return nil, err
		}
		h := session.Hunt()
		if hash, ok := compiled.ParseMediaID(compiled.BrandOf(&h.Hunt, h.Summary).Picture(key)); ok {
			found, err := s.HuntFile(ctx, session.Ref(), hash)
			if err != nil {
				return nil, err
			}
			return &File{Blob: found[0]}, nil
		}
	}

	session.SkipRecheck()
	return nil, access.HiddenHunt(session.Ref().ID)
}

// maxIcons bounds the cache of icons. An evicted icon is drawn again.
const maxIcons = 1024

type iconKey struct {
	hash compiled.MediaHash
	size int
}

type iconCache struct {
	lru     cache.LRU[iconKey, []byte]
	drawing *admission.Pool // a decoded picture is large, so a node draws one at a time
}

func newIconCache(memory admission.Memory) iconCache {
	size := func(png []byte) int { return len(png) }
	return iconCache{
		lru:     cache.NewLRU[iconKey](memory.Scale(maxIcons), memory.Scale(admission.IconBytes), size),
		drawing: admission.NewPool(admission.PoolConfig{Name: "icons being drawn", Size: 1, Wait: cache.FetchTimeout}),
	}
}

// Icon returns picture.Icon of a result of FindBrand. The icon is nil if the picture cannot be made into one. Each
// size is drawn and cached separately, so the caller must allow only a few.
func (s *Service) Icon(ctx context.Context, session *access.Session, f *File, size int) ([]byte, error) {
	key := iconKey{f.Hash, size}
	if icon, ok := s.icons.lru.Get(key); ok || f.Size > picture.MaxIconSource {
		return icon, nil
	}

	lease, err := s.icons.drawing.Acquire(ctx, admission.Claim{Holder: s.huntCache.Holder(session.Ref().ID)})
	if err != nil {
		return nil, err
	}
	defer lease.Release()
	if icon, ok := s.icons.lru.Get(key); ok { // another request has drawn it during the wait
		return icon, nil
	}

	file, err := s.Open(ctx, session, f)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	source, err := io.ReadAll(file)
	if err != nil {
		return nil, err
	}

	icon := picture.Icon(source, size)
	s.icons.lru.Put(key, icon, func([]byte) bool { return true })
	return icon, nil
}
