package auth

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"cairn/cluster/identity"
	"cairn/fsm"
	"cairn/fsm/wire"
	"cairn/store"
)

// A key token is keyPrefix followed by the base64url encoding of
//
//	varint   expiry
//	16 bytes truncated HMAC-SHA-256 of keyPurpose, the cluster id and the above, under the cluster key
const (
	keyPrefix  = "cairn_k_"
	keyPurpose = "cairn/key token/1/"
	macBytes   = 16

	// KeyTokenTTL is the lifetime of a key token.
	KeyTokenTTL = 5 * time.Minute
)

var (
	errSignature = fsm.Errorf(fsm.Unauthenticated, "invalid signature")
	errKeyToken  = fsm.Errorf(fsm.Unauthenticated, "the token is not signed with this cluster's key: check that the data directory belongs to this cluster")
)

func mac(key [32]byte, message []byte) []byte {
	m := hmac.New(sha256.New, key[:])
	m.Write(message)
	return m.Sum(nil)[:macBytes]
}

// splitMAC separates a message from the MAC at its end.
func splitMAC(signed []byte) (message, sum []byte, ok bool) {
	if len(signed) < macBytes {
		return nil, nil, false
	}
	return signed[:len(signed)-macBytes], signed[len(signed)-macBytes:], true
}

// Sign returns a one-byte key id, the payload, and 16 bytes of the HMAC-SHA-256 of both under the
// cluster's newest signing key. It is deterministic.
func (s *Service) Sign(ctx context.Context, payload []byte) ([]byte, error) {
	keys, err := s.Secrets(ctx)
	if err != nil {
		return nil, err
	}
	kid := len(keys.TeamKeys) - 1
	message := append([]byte{uint8(kid)}, payload...)
	return append(message, mac(keys.TeamKeys[kid], message)...), nil
}

// Verify returns the payload of a result of Sign on any member, or Unauthenticated.
func (s *Service) Verify(ctx context.Context, signed []byte) ([]byte, error) {
	keys, err := s.Secrets(ctx)
	if err != nil {
		return nil, err
	}
	message, sum, ok := splitMAC(signed)
	if !ok || len(message) == 0 || int(message[0]) >= len(keys.TeamKeys) || !hmac.Equal(sum, mac(keys.TeamKeys[message[0]], message)) {
		return nil, errSignature
	}
	return message[1:], nil
}

// KeyedHash returns 16 bytes of the HMAC-SHA-256 of message. All members return
// the same value, and clients cannot compute it.
func (s *Service) KeyedHash(ctx context.Context, message []byte) ([]byte, error) {
	keys, err := s.Secrets(ctx)
	if err != nil {
		return nil, err
	}
	return mac(keys.HashKey, message), nil
}

func keyMAC(id *identity.Identity, payload []byte) []byte {
	return mac(id.ClusterKey, append([]byte(keyPurpose+id.Cluster), payload...))
}

// KeyToken returns a short-lived admin token, signed with the cluster key in the data directory
// dir, whose node may be running. It restores access after all tokens were lost. It grants no
// new privilege, because the cluster key suffices to create a member.
func KeyToken(dir string, keys store.Keys, now time.Time) (string, error) {
	raw, err := store.ReadFile(dir, keys, identity.File)
	if err != nil {
		return "", fmt.Errorf("read the cluster key: %w", err)
	}
	var id identity.Identity
	if err := json.Unmarshal(raw, &id); err != nil || id.Cluster == "" {
		return "", fmt.Errorf("%s does not belong to a cluster yet", dir)
	}
	var w wire.Writer
	w.Varint(int64(fsm.TimeOf(now.Add(KeyTokenTTL))))
	return keyPrefix + base64.RawURLEncoding.EncodeToString(append(w.B, keyMAC(&id, w.B)...)), nil
}

func (s *Service) authenticateKey(token string) (*Principal, error) {
	raw, err := base64.RawURLEncoding.Strict().DecodeString(strings.TrimPrefix(token, keyPrefix))
	payload, sum, ok := splitMAC(raw)
	if err != nil || !ok || !hmac.Equal(sum, keyMAC(s.id, payload)) {
		return nil, errKeyToken
	}
	r := wire.NewReader(payload)
	expires := fsm.Time(r.Varint())
	if r.Done() != nil {
		return nil, errKeyToken
	}
	if left := expires.Std().Sub(s.clock.Now()); left <= 0 || left > 2*KeyTokenTTL {
		return nil, fsm.Errorf(fsm.Unauthenticated, "the token is expired or postdated by this node's clock: create it on the node's machine and use it immediately")
	}
	s.log.Warn("admin access granted to a token signed with the cluster key")
	return &Principal{Role: RoleAdmin, Expires: expires}, nil
}
