package media

import (
	"context"
	"io"
	"sync"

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

func newIconCache(memory admission.Memory) cache.LRU[iconKey, []byte] {
	size := func(png []byte) int { return len(png) }
	return cache.NewLRU[iconKey](memory.Scale(maxIcons), memory.Scale(admission.IconBytes), size)
}

// Icon returns picture.Icon of a result of FindBrand. The icon is nil if the picture cannot be made into one. Each
// size is drawn and cached separately, so the caller must allow only a few.
func (s *Service) Icon(ctx context.Context, session *access.Session, f *File, size int) ([]byte, error) {
	key := iconKey{f.Hash, size}
	if icon, ok := s.icons.Get(key); ok || f.Size > picture.MaxIconSource {
		return icon, nil
	}
	return draw(ctx, s, session, f, s.icons, key, func(logo []byte) ([]byte, bool) {
		return picture.Icon(logo, size), true
	})
}

// draw converts a picture, and caches the result if convert says so. Decoded pixels take much memory, so it needs a
// lease for compiling.
func draw[K comparable](
	ctx context.Context, s *Service, session *access.Session, f *File,
	results cache.LRU[K, []byte], key K, convert func([]byte) (result []byte, keep bool),
) (result []byte, _ error) {
	// The file may have to come from another node, which must not take place under a lease.
	file, err := s.Open(ctx, session, f)
	if err != nil {
		return nil, err
	}
	closeFile := sync.OnceValue(file.Close)
	defer closeFile()

	err = s.huntCache.WithLease(ctx, s.huntCache.Holder(session.Ref().ID).Tenant, func(context.Context) error {
		var cached bool
		if result, cached = results.Get(key); cached { // another request has drawn it during the wait
			return nil
		}

		source := make([]byte, f.Size)
		if _, err := io.ReadFull(file, source); err != nil {
			return err
		}
		_ = closeFile() // an erasure cannot delete an open file

		var keep bool
		if result, keep = convert(source); keep {
			results.Put(key, result, func([]byte) bool { return true })
		}
		return nil
	})
	return result, err
}
