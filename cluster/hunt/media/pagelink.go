package media

import (
	"context"
	"crypto/hmac"
	"encoding/base64"
	"io"
	"time"

	"cairn/cluster/admission"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/compiled"
	"cairn/fsm"
	"cairn/fsm/partition"
	"cairn/fsm/wire"
)

// A link's token is the base64url encoding of:
//
//	16 bytes  keyed hash of macLabel and the rest
//	uvarint   hunt incarnation
//	uvarint   expiry, in Unix seconds
//	bytes     the bundle's SHA-256
//	string    the team whose share pays for the downloads; empty for a preview
//
// Any node verifies it without reading the team, so it cannot be revoked. It gives only what the team has seen.
const (
	macLabel = "\x00page link\x00"
	macSize  = 16

	// A team gets the same link throughout one linkPeriod, so that browsers can cache the files. The link
	// expires at the end of the next period.
	linkPeriod = 3 * time.Hour
)

var errLink = fsm.Errorf(fsm.NotFound, "this link has expired or is not valid; open the clue again")

func (s *Pages) mac(payload []byte) []byte {
	return s.engine.Keyring().KeyedHash(append([]byte(macLabel), payload...))
}

// sign returns a link to the bundle with the given media id.
func (s *Pages) sign(session *access.Session, id string) *PageLink {
	hash, _ := compiled.ParseMediaID(id) // the callers have found the file
	expires := s.meta.Now().Std().Truncate(linkPeriod).Add(2 * linkPeriod)

	var w wire.Writer
	w.Uvarint(uint64(session.Ref().Incarnation))
	w.Uvarint(uint64(expires.Unix()))
	w.Bytes(hash[:])
	w.String(string(session.Team()))

	mac := s.mac(w.B)
	return &PageLink{base64.RawURLEncoding.EncodeToString(append(mac, w.B...)), expires}
}

// PageGrant is a verified PageLink.
type PageGrant struct {
	Holder    admission.Holder // without an address
	Remaining time.Duration    // until it expires

	hunt fsm.HuntRef
	blob partition.Blob
}

// Verify returns NotFound if a token is forged or expired, or its hunt or its bundle has been deleted.
func (s *Pages) Verify(ctx context.Context, token string) (*PageGrant, error) {
	signed, err := base64.RawURLEncoding.Strict().DecodeString(token)
	if err != nil || len(signed) < macSize {
		return nil, errLink
	}
	mac := s.mac(signed[macSize:])
	if !hmac.Equal(mac, signed[:macSize]) {
		return nil, errLink
	}

	r := wire.NewReader(signed[macSize:])
	incarnation := fsm.Incarnation(r.Uvarint())
	remaining := time.Unix(int64(r.Uvarint()), 0).Sub(s.meta.Now().Std())
	var hash compiled.MediaHash
	copy(hash[:], r.Bytes(len(hash)))
	team := r.String(fsm.MaxID)
	if r.Done() != nil || remaining <= 0 {
		return nil, errLink
	}

	// Another node may have signed the link for a hunt that this one has not heard of yet.
	if _, known := s.meta.State().HuntByIncarnation(incarnation); !known {
		if err := s.meta.ReadIndex(ctx); err != nil {
			return nil, err
		}
	}
	h, known := s.meta.State().HuntByIncarnation(incarnation)
	if !known || h.InTrash() || !s.meta.State().MayRunPages(h.Owner) {
		return nil, errLink
	}

	ref := fsm.HuntRef{ID: h.ID, Incarnation: incarnation}
	found, err := s.media.HuntFile(ctx, ref, hash)
	if err != nil {
		return nil, err
	}
	return &PageGrant{
		Holder:    admission.Holder{Tenant: h.Tenant(), Hunt: h.ID, Principal: team},
		Remaining: remaining,
		hunt:      ref,
		blob:      found[0],
	}, nil
}

// Bundle is the content of a bundle. It is not safe for concurrent use.
type Bundle struct {
	io.ReadSeekCloser
	Size int64
}

// ReadAt implements io.ReaderAt.
func (b Bundle) ReadAt(p []byte, offset int64) (int, error) {
	if _, err := b.Seek(offset, io.SeekStart); err != nil {
		return 0, err
	}
	return io.ReadFull(b, p)
}

// Open returns the bundle of a grant. ctx bounds only the call.
func (s *Pages) Open(ctx context.Context, g *PageGrant) (Bundle, error) {
	content, err := s.media.OpenBlob(ctx, g.hunt, g.blob)
	return Bundle{content, g.blob.Size}, err
}
