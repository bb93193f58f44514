package backup

import (
	"fmt"

	"filippo.io/age"

	"cairn/store"
)

// nodeKeyStanza is the type of the stanza in which an age header has its file key, sealed with a node's key; see
// https://age-encryption.org/v1.
const nodeKeyStanza = "cairn/key-file"

// NodeKey is a Recipient that encrypts with the first key of a node's key file. That key is usually lost with the
// machine, so it suits only backups that stay on the machine.
type NodeKey store.Keys

// Wrap implements Recipient.
func (k NodeKey) Wrap(fileKey []byte) ([]*age.Stanza, error) {
	return []*age.Stanza{{Type: nodeKeyStanza, Body: store.Keys(k).Seal(nodeKeyStanza, fileKey)}}, nil
}

// NodeIdentity is the Identity for NodeKey. It returns the keys of a key file, and is called only for a backup that
// needs them, perhaps many times and concurrently.
type NodeIdentity func() (store.Keys, error)

// Unwrap implements Identity.
func (read NodeIdentity) Unwrap(stanzas []*age.Stanza) ([]byte, error) {
	for _, s := range stanzas {
		if s.Type != nodeKeyStanza {
			continue
		}
		keys, err := read()
		if err != nil {
			return nil, fmt.Errorf("%w with a node's key: %w", ErrEncrypted, err)
		}
		if fileKey, ok := keys.Unseal(nodeKeyStanza, s.Body); ok {
			return fileKey, nil
		}
	}
	return nil, age.ErrIncorrectIdentity
}
