package offline

import (
	"context"
	"fmt"
	"time"

	"cairn/cluster/admission"
	"cairn/cluster/hunt/compiled"
	"cairn/cluster/hunt/offline/seal"
	"cairn/fsm"
)

const (
	// maxCodes is the number of generated codes beyond which a hunt's packs are TooLarge.
	maxCodes = 5_000
	// deriveTimeout bounds the time for which one call derives keys, so that a phone gets a response with the progress.
	deriveTimeout = 4 * time.Second
)

// codeKeys holds the encryption keys of the generated codes in one document of a hunt. Deriving one is slow by
// design; see seal.DeriveCode.
type codeKeys struct {
	Version uint64              `cbor:"1,keyasint,omitempty"` // see documentVersion
	Keys    map[string]seal.Key `cbor:"2,keyasint,omitempty"` // by code; immutable once none is missing
	Missing []string            `cbor:"-"`
}

func (k codeKeys) Size() int {
	const perCode = 128
	return perCode * (len(k.Keys) + len(k.Missing))
}

// advance moves k to the document of h, and keeps the keys of the codes that remain.
func (k *codeKeys) advance(h *compiled.Hunt) error {
	switch {
	case k.Version == documentVersion(h):
		return nil
	case k.Version > documentVersion(h):
		return errEdited
	}

	codes := packCodes(h.Document)
	if len(codes) > maxCodes {
		return fsm.Errorf(fsm.TooLarge, "offline play supports at most %d codes, and the hunt has more", maxCodes)
	}

	next := codeKeys{Version: documentVersion(h), Keys: map[string]seal.Key{}}
	for _, code := range codes {
		if key, ok := k.Keys[code]; ok {
			next.Keys[code] = key
		} else {
			next.Missing = append(next.Missing, code)
		}
	}
	*k = next
	return nil
}

// loadKeys returns the keys of all codes of h. Only the hunt's aggregator derives them, so their cost does not grow
// with the cluster. Every node keeps its copy in the cache that it would use as the next aggregator.
func (s *Service) loadKeys(ctx context.Context, h *compiled.Hunt) (map[string]seal.Key, error) {
	advance := func(_ context.Context, k *codeKeys) error { return k.advance(h) }
	known, err := s.keys.Update(ctx, h.Tenant(), h.Incarnation, advance)
	if err != nil {
		return nil, err
	}
	if len(known.Missing) == 0 {
		return known.Keys, nil
	}

	fetched, err := s.fetchKeys(ctx, h, struct{}{})
	if err != nil {
		return nil, err
	}
	if fetched.Version != documentVersion(h) {
		return nil, errEdited
	}

	// During the call, another request may have moved the cache on to a later document.
	_, err = s.keys.Update(ctx, h.Tenant(), h.Incarnation, func(_ context.Context, k *codeKeys) error {
		if k.Version <= fetched.Version {
			*k = fetched
		}
		return nil
	})
	return fetched.Keys, err
}

// deriveKeys runs on the aggregator. Each code takes much memory, and has a lease of its own, so that a large hunt does
// not hold up the others. After deriveTimeout it returns Overloaded, and the next request continues where it stopped.
func (s *Service) deriveKeys(ctx context.Context, h *compiled.Hunt, _ struct{}) (codeKeys, error) {
	secret := s.secret(h)
	salt := seal.Salt(secret)
	ctx, cancel := context.WithTimeout(ctx, deriveTimeout)
	defer cancel()

	return s.keys.Update(ctx, h.Tenant(), h.Incarnation, func(ctx context.Context, k *codeKeys) error {
		if err := k.advance(h); err != nil {
			return err
		}

		deriveNext := func(context.Context) error {
			code := k.Missing[0]
			k.Keys[code] = s.derive(code, salt)
			k.Missing = k.Missing[1:]
			return nil
		}
		for len(k.Missing) > 0 {
			if s.huntCache.WithLease(ctx, h.Tenant(), deriveNext) != nil {
				percent := 100 * len(k.Keys) / (len(k.Keys) + len(k.Missing))
				return admission.Reject(fmt.Sprintf("the hunt is being prepared (%d %% done); try again", percent))
			}
		}
		return nil
	})
}
