package httpapi

import (
	"cmp"
	"encoding/base64"
	"encoding/binary"
	"hash/crc32"

	"cairn/fsm"
	"cairn/fsm/game/view"
	"cairn/fsm/wire"
	"cairn/httpapi/internal/problem"
)

// listing identifies the list that a page token is bound to. Using the token on another list is an
// error.
type listing struct {
	route  string
	hunt   fsm.HuntRef
	filter string // the parameters that select rows

	maxLength int // of a token, in characters; 0 means maxCursor
}

// A page token is the base64url encoding of
//
//	u8     version (1)
//	raw    position, in the list's own format
//	u32    CRC-32 (IEEE) of the listing and of the above
//
// The checksum detects mistakes, not forgeries: a position grants no access.
const cursorVersion = 1

// maxCursor bounds a token, in characters.
const maxCursor = 512

func (l listing) sum(b []byte) uint32 {
	var w wire.Writer
	w.String(l.route)
	w.String(string(l.hunt.ID))
	w.U64(uint64(l.hunt.Incarnation))
	w.String(l.filter)
	return crc32.Update(crc32.ChecksumIEEE(w.B), crc32.IEEETable, b)
}

// token encodes a position.
func (l listing) token(position []byte) string {
	b := append([]byte{cursorVersion}, position...)
	return base64.RawURLEncoding.EncodeToString(binary.LittleEndian.AppendUint32(b, l.sum(b)))
}

// position decodes a token of this list. It returns nil for the empty token, which means the first
// page.
func (l listing) position(token string) (*wire.Reader, error) {
	if token == "" {
		return nil, nil
	}
	if len(token) > cmp.Or(l.maxLength, maxCursor) {
		return nil, errCursor
	}
	b, err := base64.RawURLEncoding.DecodeString(token)
	if err != nil || len(b) < 5 || b[0] != cursorVersion {
		return nil, errCursor
	}

	body := b[:len(b)-4]
	sum := b[len(b)-4:]
	if l.sum(body) != binary.LittleEndian.Uint32(sum) {
		return nil, errCursor
	}
	return wire.NewReader(body[1:]), nil
}

var errCursor = problem.Invalid("page_token",
	"is not a token of this list, or the list's order has changed; start again without it")

// idToken and idPosition are for lists ordered by id.
func (l listing) idToken(id string) string { return l.token([]byte(id)) }

func (l listing) idPosition(token string) (string, error) {
	r, err := l.position(token)
	if err != nil || r == nil {
		return "", err
	}
	return string(r.B), nil
}

// numberToken and numberPosition are for lists ordered by number.
func (l listing) numberToken(n uint32) string {
	var w wire.Writer
	w.U32(n)
	return l.token(w.B)
}

func (l listing) numberPosition(token string) (uint32, error) {
	r, err := l.position(token)
	if err != nil || r == nil {
		return 0, err
	}
	n := r.U32()
	if r.Done() != nil || n == 0 {
		return 0, errCursor
	}
	return n, nil
}

// rankToken and rankPosition are for leaderboards.
func (l listing) rankToken(p view.Place) string {
	var w wire.Writer
	for _, k := range p.Key {
		w.Varint(k)
	}
	w.String(string(p.Team))
	return l.token(w.B)
}

func (l listing) rankPosition(token string) (*view.Place, error) {
	r, err := l.position(token)
	if err != nil || r == nil {
		return nil, err
	}

	var p view.Place
	for i := range p.Key {
		p.Key[i] = r.Varint()
	}
	p.Team = fsm.TeamID(r.String(fsm.MaxID))
	if r.Done() != nil || !fsm.ValidID(string(p.Team)) {
		return nil, errCursor
	}
	return &p, nil
}

// listing returns the list of the request's route and hunt. filter holds the parameters that select rows.
func (c *call) listing(filter string) listing {
	return listing{filter: filter, route: c.Route.Path, hunt: c.session.Ref()}
}

// decode reads a position in the tagged encoding. It leaves into unchanged if there is no token.
func (l listing) decode(token string, into any) error {
	r, err := l.position(token)
	if r != nil && wire.UnmarshalStrict(r.B, into) != nil {
		return errCursor
	}
	return err
}
