package transport

import (
	"crypto/rand"
	"crypto/sha256"
	"strings"

	"cairn/fsm"
)

// A join token has the form cairn_j_<id>.<fingerprint>.<secret>. The id identifies it in the
// controller, the CA fingerprint lets the joining node authenticate the cluster before sending
// anything, and the secret is 256 random bits.
const (
	joinPrefix  = "cairn_j_"
	secretBytes = 32
)

// NewJoinToken returns a join token with a new secret. It returns Invalid unless id is a valid API
// id without '.' and fingerprint is a result of [Fingerprint]. The cluster stores only the token's
// [HashToken].
func NewJoinToken(id, fingerprint string) (string, error) {
	secret := make([]byte, secretBytes)
	rand.Read(secret) // never fails
	return JoinToken(id, fingerprint, secret)
}

// JoinToken is NewJoinToken with a given secret of 32 bytes.
func JoinToken(id, fingerprint string, secret []byte) (string, error) {
	token := joinPrefix + id + "." + fingerprint + "." + tokenEncoding.EncodeToString(secret)
	if _, _, err := ParseJoinToken(token); err != nil {
		return "", err
	}
	return token, nil
}

// ParseJoinToken splits a join token. Its error is Invalid and never quotes the input, which may
// be a real token with a typo.
func ParseJoinToken(token string) (id, fingerprint string, err error) {
	rest, ok := strings.CutPrefix(token, joinPrefix)
	parts := strings.Split(rest, ".")
	if !ok || len(parts) != 3 {
		return "", "", fsm.Errorf(fsm.Invalid,
			"a join token has the form %s<id>.<fingerprint>.<secret>: check that it was copied completely", joinPrefix)
	}
	id = parts[0]
	fingerprint = parts[1]
	if !fsm.ValidID(id) || !isEncoded(fingerprint, fingerprintBytes) || !isEncoded(parts[2], secretBytes) {
		return "", "", fsm.Errorf(fsm.Invalid, "the join token is malformed: check that it was copied completely")
	}
	return id, fingerprint, nil
}

// HashToken returns the SHA-256 of a token, which the cluster stores in its place. A slow hash is
// unnecessary for a secret of 256 random bits.
func HashToken(token string) [sha256.Size]byte { return sha256.Sum256([]byte(token)) }

// isEncoded reports whether s is the canonical encoding of n bytes.
func isEncoded(s string, n int) bool {
	b, err := tokenEncoding.DecodeString(s)
	return err == nil && len(b) == n && tokenEncoding.EncodeToString(b) == s
}
