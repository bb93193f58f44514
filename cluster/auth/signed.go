package auth

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"cairn/cluster/internal/atrest"
	"cairn/cluster/internal/identity"
	"cairn/fsm"
	"cairn/fsm/controller/table"
	"cairn/fsm/wire"
	"cairn/store"
)

// A key token is keyPrefix followed by the base64url encoding of
//
//	varint   expiry
//	string   id of the node from whose data directory it was made
//	16 bytes truncated HMAC-SHA-256 of keyPurpose, the cluster id and the above, under the cluster key
//
// Only the latest cluster key counts, so a rotation excludes a removed node from its first step.
const (
	keyPrefix  = "cairn_k_"
	keyPurpose = "cairn/key token/1/"
	macBytes   = 16

	// KeyTokenTTL is the lifetime of a key token.
	KeyTokenTTL = 5 * time.Minute
)

var (
	errSignature = fsm.Errorf(fsm.Unauthenticated, "invalid signature")
	errKeyToken  = fsm.Errorf(fsm.Unauthenticated,
		"the token is not signed with this cluster's key: check that the data directory belongs to a current member")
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

// Sign returns the payload and 16 bytes of its HMAC-SHA-256 under the key for team tokens. It is
// deterministic until a rotation replaces that key. No key id is needed: at most two keys are valid.
func (s *Service) Sign(payload []byte) []byte {
	sum := s.teamMACs.mac(s.id.Keys.Load().Active().Secrets.TeamKey, payload)
	return slices.Concat(payload, sum[:])
}

// Verify returns the payload of a result of Sign on any member, or Unauthenticated.
func (s *Service) Verify(_ context.Context, signed []byte) ([]byte, error) {
	payload, sum, ok := splitMAC(signed)
	signs := func(g *identity.Generation) bool {
		want := s.teamMACs.mac(g.Secrets.TeamKey, payload)
		return hmac.Equal(sum, want[:])
	}
	if !ok || !slices.ContainsFunc(s.id.Keys.Load().Accepted(), signs) {
		return nil, errSignature
	}
	return payload, nil
}

// Revision changes whenever the keys that Verify accepts do: at the beginning of a rotation, and at its end.
func (s *Service) Revision() uint64 {
	keys := s.id.Keys.Load()
	revision := 2*uint64(keys.Public.Latest.Number) + 1
	if keys.Previous == nil {
		revision++
	}
	return revision
}

// KeyedHash returns 16 bytes of the HMAC-SHA-256 of message. All members return
// the same value, and clients cannot compute it.
func (s *Service) KeyedHash(message []byte) []byte {
	sum := s.hashMACs.mac(s.id.Keys.Load().Active().Secrets.HashKey, message)
	return sum[:]
}

// DeriveKey returns 16 secret bytes for a purpose. All members return the same value, until a
// rotation replaces the cluster key.
func (s *Service) DeriveKey(purpose string) []byte {
	return mac(s.id.Keys.Load().Active().ClusterKey, []byte("cairn/derived key/1/"+purpose))
}

// Cipher returns the cipher of the cluster's document key, which never changes.
func (s *Service) Cipher() *atrest.Cipher {
	return s.documents.cipher(s.id.Keys.Load().Active().Secrets.DocumentKey)
}

func keyMAC(g *identity.Generation, payload []byte) []byte {
	return mac(g.ClusterKey, append([]byte(keyPurpose+g.Authority.Cluster()), payload...))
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

	if raw, err = store.ReadFile(dir, keys, identity.KeysFile); err != nil {
		return "", fmt.Errorf("read the cluster key: %w", err)
	}
	held, err := identity.ParseKeys(id.Cluster, raw)
	if err != nil {
		return "", err
	}

	var w wire.Writer
	w.Varint(int64(fsm.TimeOf(now.Add(KeyTokenTTL))))
	w.String(string(id.Node))
	return keyPrefix + base64.RawURLEncoding.EncodeToString(append(w.B, keyMAC(held.Latest, w.B)...)), nil
}

// syncKeys obtains the current cluster key from the controller. A rotation does not wait for a member that is cut
// off. With the old key, such a member would accept the key token of a removed node, and carry out its request
// once it is reconnected.
func (s *Service) syncKeys(ctx context.Context) error {
	if err := s.meta.ReadIndex(ctx); err != nil {
		return err
	}
	if err := s.id.Keys.Adopt(s.meta.State().Keys()); err != nil {
		return fsm.Errorf(fsm.Unavailable, "this node cannot verify the token: %v", err)
	}
	return nil
}

// authenticateKey verifies a key token with the keys that this node holds.
func (s *Service) authenticateKey(token string) (*Principal, error) {
	raw, err := base64.RawURLEncoding.Strict().DecodeString(strings.TrimPrefix(token, keyPrefix))
	payload, sum, ok := splitMAC(raw)
	if err != nil || !ok || !hmac.Equal(sum, keyMAC(s.id.Keys.Load().Latest, payload)) {
		return nil, errKeyToken
	}

	r := wire.NewReader(payload)
	expires := fsm.Time(r.Varint())
	node := fsm.NodeID(r.String(table.MaxName))
	if r.Done() != nil {
		return nil, errKeyToken
	}

	// The token's creator chooses the expiry, so one that is too far ahead is rejected too.
	if left := expires.Std().Sub(s.clock.Now()); left <= 0 || left > 2*KeyTokenTTL {
		return nil, fsm.Errorf(fsm.Unauthenticated,
			"the token is expired or postdated by this node's clock: create it on the node's machine and use it immediately")
	}
	s.log.Warn("admin access granted to a token signed with the cluster key")
	return &Principal{Role: RoleAdmin, Node: node, Expires: expires}, nil
}
