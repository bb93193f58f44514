// Package atrest encrypts the application's secrets before they enter replicated state. The
// encryption is deterministic, because such values are addressed by their hash, looked up in an
// index, or compared when a command is retried.
//
// Seal is AES-256-GCM with a synthetic nonce: a keyed hash of the purpose and the plaintext
// (Rogaway and Shrimpton, "Deterministic Authenticated-Encryption", 2006). Without the key, a
// ciphertext reveals its length and whether it equals another, but cannot confirm a guess of the
// plaintext. Nonces collide like random ones, so a key may seal 2^32 different values.
//
//	0    1   version, 1
//	1    12  nonce: the truncated HMAC-SHA-256 of the purpose's length, the purpose and the plaintext
//	13   …   ciphertext; the additional data is the purpose
//	end  16  tag
package atrest

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/binary"
	"errors"
)

const (
	version    = 1
	headerSize = 1 + 12
)

// ErrOpen means that a value was modified, or sealed with another key or purpose.
var ErrOpen = errors.New("the value is corrupt or was encrypted with another key")

// Cipher seals and opens values. It is safe for concurrent use.
type Cipher struct {
	nonceKey []byte
	aead     cipher.AEAD
	codes    cipher.Block
}

// New returns the cipher of a random key.
func New(key [32]byte) *Cipher {
	derive := func(use string) []byte { return mac(key[:], "cairn/siv/1/"+use, nil) }
	return &Cipher{
		nonceKey: derive("nonce"),
		aead:     must(cipher.NewGCM(must(aes.NewCipher(derive("encryption"))))),
		codes:    must(aes.NewCipher(derive("codes"))),
	}
}

// must is for constructors that fail only for a key of the wrong length.
func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func mac(key []byte, label string, message []byte) []byte {
	m := hmac.New(sha256.New, key)
	m.Write(append(binary.AppendUvarint(nil, uint64(len(label))), label...))
	m.Write(message)
	return m.Sum(nil)
}

// Seal encrypts plaintext. Open needs the same purpose.
func (c *Cipher) Seal(purpose string, plaintext []byte) []byte {
	nonce := mac(c.nonceKey, purpose, plaintext)[:headerSize-1]
	return c.aead.Seal(append([]byte{version}, nonce...), nonce, plaintext, []byte(purpose))
}

// Open returns the plaintext of a result of Seal, or ErrOpen.
func (c *Cipher) Open(purpose string, sealed []byte) ([]byte, error) {
	if len(sealed) < headerSize || sealed[0] != version {
		return nil, ErrOpen
	}
	plaintext, err := c.aead.Open(nil, sealed[1:headerSize], sealed[headerSize:], []byte(purpose))
	if err != nil {
		return nil, ErrOpen
	}
	return plaintext, nil
}
