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

	// The file may have to come from another node, which must not take place under a lease.
	file, err := s.Open(ctx, session, f)
	if err != nil {
		return nil, err
	}
	defer file.Close()

	return draw(ctx, s.huntCache, session, s.icons, key, file, func(logo []byte) []byte {
		return picture.Icon(logo, size)
	})
}

// draw converts a picture, and caches the result. Decoded pixels take much memory, so it needs a lease for compiling.
func draw[K comparable](
	ctx context.Context, hunts *compiled.Cache, session *access.Session,
	results cache.LRU[K, []byte], key K, file io.Reader, convert func([]byte) []byte,
) (result []byte, _ error) {
	err := hunts.WithLease(ctx, hunts.Holder(session.Ref().ID).Tenant, func(ctx context.Context) error {
		var cached bool
		if result, cached = results.Get(key); cached { // another request has drawn it during the wait
			return nil
		}

		source, err := io.ReadAll(file)
		if err != nil {
			return err
		}
		result = convert(source)
		results.Put(key, result, func([]byte) bool { return true })
		return nil
	})
	return result, err
}
