package auth

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"slices"
	"strings"
	"time"

	"github.com/oklog/ulid/v2"
)

// replayWindow is how long after a token's creation a retry of the request returns that token.
const replayWindow = time.Hour

type requestKey struct{}

// WithRequest makes the creation of a token or an invitation idempotent. Calls with the same request return the same
// token and secret on any node, for an hour and unless the token has been revoked.
//
// Nothing but the secret's hash is stored: the secret is derived again from the request and the cluster's key. The
// request should include the caller's own credential, so that the key alone reveals no token.
func WithRequest(ctx context.Context, request []byte) context.Context {
	return context.WithValue(ctx, requestKey{}, request)
}

// draw holds the unpredictable parts of a new token.
type draw struct {
	id     string
	secret []byte
}

func randomDraw() draw {
	d := draw{id: newID(), secret: make([]byte, secretBytes)}
	rand.Read(d.secret)
	return d
}

// drawFor returns the draw of the request in ctx, or a random one if there is none.
func (s *Service) drawFor(ctx context.Context) (draw, error) {
	request, ok := ctx.Value(requestKey{}).([]byte)
	if !ok {
		return randomDraw(), nil
	}
	if err := s.meta.ReadIndex(ctx); err != nil {
		return draw{}, err
	}

	// An id begins with the time of its creation, so only its end can follow from the request.
	now := s.clock.Now()
	digest := s.KeyedHash(slices.Concat([]byte("token id "), request))
	idAt := func(at time.Time) string {
		return strings.ToLower(ulid.MustNew(ulid.Timestamp(at), bytes.NewReader(digest)).String())
	}
	const timeLength = 10
	id := idAt(now)
	for t := range s.meta.State().TokensAfter(idAt(now.Add(-replayWindow))[:timeLength]) {
		if strings.HasSuffix(t.ID, id[timeLength:]) {
			id = t.ID
			break
		}
	}

	// The secret depends on the id, so that a retry after a revocation does not make the old secret valid again.
	secret := sha256.Sum256(s.KeyedHash(slices.Concat([]byte("token secret "+id), request)))
	return draw{id: id, secret: secret[:]}, nil
}
