package identity

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"

	"cairn/cluster/internal/transport"
	"cairn/fsm/controller/table"
)

// AppSecrets are the keys that the application's data depends on. A backup holds them, and a
// restored cluster keeps them.
type AppSecrets struct {
	// TeamKey signs team tokens. A rotation replaces it on request.
	TeamKey [32]byte `json:"team_key"`
	// HashKey derives join codes, printed codes and other values that must never change.
	HashKey [32]byte `json:"hash_key"`
	// DocumentKey encrypts hunt documents, webhooks and join codes. It is never replaced.
	DocumentKey [32]byte `json:"document_key"`
}

// NewAppSecrets generates the application's keys for a new cluster.
func NewAppSecrets() AppSecrets {
	return AppSecrets{TeamKey: randomKey(), HashKey: randomKey(), DocumentKey: randomKey()}
}

func randomKey() (key [32]byte) {
	rand.Read(key[:]) // never fails
	return key
}

// Backup encodes the keys, in the clear.
func (a AppSecrets) Backup() []byte {
	raw, _ := json.Marshal(a) // arrays of bytes always encode
	return raw
}

// ParseAppSecrets is the inverse of Backup.
func ParseAppSecrets(raw []byte) (a AppSecrets, err error) {
	if err := json.Unmarshal(raw, &a); err != nil {
		return a, fmt.Errorf("decode the application's secrets: %w", err)
	}
	if zero := [32]byte{}; a.TeamKey == zero || a.HashKey == zero || a.DocumentKey == zero {
		return a, errors.New("decode the application's secrets: a key is missing")
	}
	return a, nil
}

// Secrets are the private part of a generation of keys. They are stored sealed with its cluster
// key. Every member has that key, so any member can admit nodes and sign tokens.
type Secrets struct {
	AppSecrets
	CAKey []byte `json:"ca_key"` // PKCS #8
	// Ancestors holds the ancestorProof of up to MaxMissed earlier generations, oldest first.
	Ancestors [][]byte `json:"ancestors,omitempty"`
}

// additionalData binds sealed secrets to their cluster, generation and CA.
func additionalData(cluster string, g *table.Generation) []byte {
	return fmt.Appendf(nil, "cairn/secrets/2/%s/%d/%x", cluster, g.Number, sha256.Sum256(g.CA))
}

func (s *Secrets) seal(clusterKey [32]byte, cluster string, g *table.Generation) []byte {
	raw, _ := json.Marshal(s) // bytes always encode
	return transport.Seal(clusterKey, raw, additionalData(cluster, g))
}

func openSecrets(clusterKey [32]byte, cluster string, g *table.Generation) (*Secrets, error) {
	raw, err := transport.Unseal(clusterKey, g.Secrets, additionalData(cluster, g))
	if err != nil {
		return nil, fmt.Errorf("decrypt the secrets of generation %d: %w", g.Number, err)
	}
	var s Secrets
	if err := json.Unmarshal(raw, &s); err != nil {
		return nil, fmt.Errorf("decode the secrets of generation %d: %w", g.Number, err)
	}
	return &s, nil
}
