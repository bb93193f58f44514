package identity

import (
	"crypto/rand"
	"encoding/json"
	"fmt"

	"cairn/cluster/transport"
)

// Secrets are stored sealed in the controller's state. Every member receives the cluster key when
// it joins, so any member can admit nodes and sign tokens.
type Secrets struct {
	CAKey    []byte     `json:"ca_key"`    // PKCS #8
	TeamKeys [][32]byte `json:"team_keys"` // sign team tokens
	HashKey  [32]byte   `json:"hash_key"`  // for keyed hashes
}

// additionalData binds the ciphertext to its cluster and purpose.
func additionalData(cluster string) []byte { return []byte("cairn/secrets/1/" + cluster) }

// NewSecrets generates the secrets of a new cluster.
func NewSecrets(a *transport.Authority) *Secrets {
	s := &Secrets{CAKey: a.Key(), TeamKeys: make([][32]byte, 1)}
	rand.Read(s.TeamKeys[0][:])
	rand.Read(s.HashKey[:])
	return s
}

// Seal encrypts and authenticates the secrets.
func (s *Secrets) Seal(clusterKey [32]byte, cluster string) ([]byte, error) {
	raw, err := json.Marshal(s)
	if err != nil {
		return nil, err
	}
	return transport.Seal(clusterKey, raw, additionalData(cluster)), nil
}

// OpenSecrets is the inverse of Seal.
func OpenSecrets(clusterKey [32]byte, cluster string, sealed []byte) (*Secrets, error) {
	raw, err := transport.Unseal(clusterKey, sealed, additionalData(cluster))
	if err != nil {
		return nil, fmt.Errorf("decrypt the cluster's secrets: %w", err)
	}
	var s Secrets
	if err := json.Unmarshal(raw, &s); err != nil {
		return nil, fmt.Errorf("decode the cluster's secrets: %w", err)
	}
	return &s, nil
}
