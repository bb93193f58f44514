// Package seal encrypts and decrypts the contents of a pack. It knows nothing about rules: package keygraph
// decides which keys lead to which. Phones run this package, so it must not depend on package document.
//
// ../DESIGN.md has the construction, the threat model and the work factor.
package seal

import (
	"bytes"
	"crypto/cipher"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/binary"
	"math/bits"

	"golang.org/x/crypto/argon2"
	"golang.org/x/crypto/chacha20poly1305"

	"cairn/cluster/hunt/document/answer"
)

// Key is a uniformly random or pseudorandom secret.
type Key [32]byte

// Derive returns an independent key for each purpose and context, by HMAC-SHA256. A purpose has no NUL.
func (k Key) Derive(purpose string, context []byte) Key {
	mac := hmac.New(sha256.New, k[:])
	mac.Write([]byte(purpose + "\x00"))
	mac.Write(context)
	return Key(mac.Sum(nil))
}

// The parameters of Argon2id (RFC 9106), with one lane. They are OWASP's minimum for passwords.
const (
	Passes    = 2
	MemoryKiB = 19 << 10
)

// Salt returns the public salt of a hunt's codes.
func Salt(huntSecret Key) []byte {
	salt := huntSecret.Derive("salt", nil)
	return salt[:16]
}

// DeriveCode returns the key of a code, which is given as its answer.CodeKey. It is slow by design.
func DeriveCode(code string, salt []byte) Key {
	return Key(argon2.IDKey([]byte(code), salt, Passes, MemoryKiB, 1, uint32(len(Key{}))))
}

// MayBeCode reports whether the answer.CodeKey of a guess can open anything, and so is worth a derivation.
func MayBeCode(code string) bool { return answer.HasChecksum(code) }

// Node names a fact about a team, such as the solve of a clue. Each has a key, which the team can get only if the
// fact is or could be true. Clues and answers are identified by their indexes in the document.
type Node uint32

// The upper four bits of a node are its kind.
const (
	Start  Node = (iota + 1) << 28 // the team has started
	Intro                          // it may see the intro
	Ending                         // it may see the ending
	unlocked
	arrival
	task
	answered
	part
	solved
	done
	passed
	gate
	visited
)

// Unlocked means that the team has unlocked a clue.
func Unlocked(clue int) Node { return unlocked.of(clue, 0) }

// Arrival means that the team has unlocked a clue and has the code with which it arrives.
func Arrival(clue int) Node { return arrival.of(clue, 0) }

// Visited means that the server counts the team as arrived at a clue, which may be locked.
func Visited(clue int) Node { return visited.of(clue, 0) }

// Task means that the team may see a clue's task.
func Task(clue int) Node { return task.of(clue, 0) }

// Answer means that the team has a clue's task and the code of its answer j.
func Answer(clue, j int) Node { return answered.of(clue, j) }

// Part means that the team has found part j of a clue.
func Part(clue, j int) Node { return part.of(clue, j) }

// Solved means that the team has solved a clue.
func Solved(clue int) Node { return solved.of(clue, 0) }

// Done means that the team has solved or skipped a clue.
func Done(clue int) Node { return done.of(clue, 0) }

// Passed means that a clue no longer holds up the team's route.
func Passed(clue int) Node { return passed.of(clue, 0) }

// Gate is the nth intermediate result of the conditions.
func Gate(n int) Node { return gate | Node(n) }

// of returns the node of kind n for a clue, in the next 12 bits, and for its answer or part j, in the lowest 16.
func (n Node) of(clue, j int) Node { return n | Node(clue)<<16 | Node(j) }

func (n Node) bytes() []byte { return binary.BigEndian.AppendUint32(nil, uint32(n)) }

// Key returns the node's key in the pack that has the given secret.
func (n Node) Key(packSecret Key) Key { return packSecret.Derive("node", n.bytes()) }

// Pack is the encrypted part of one team's pack.
type Pack struct {
	Salt     []byte          `cbor:"1,keyasint,omitempty"`
	Locks    []Lock          `cbor:"2,keyasint,omitempty"`
	Sections map[Node][]byte `cbor:"3,keyasint,omitempty"`
}

// Lock holds the key of Output, encrypted under two other keys. They may be the same.
type Lock struct {
	Output  Node   `cbor:"1,keyasint,omitempty"`
	First   Node   `cbor:"2,keyasint,omitempty"`
	Second  Node   `cbor:"3,keyasint,omitempty"` // zero for the key of a code; the pack does not say which
	Wrapped []byte `cbor:"4,keyasint,omitempty"`
}

// Wrap sets Wrapped. code is used only if Second is zero.
func (l *Lock) Wrap(packSecret, code Key) {
	second := code
	if l.Second != 0 {
		second = l.Second.Key(packSecret)
	}
	output := l.Output.Key(packSecret)
	l.Wrapped = encrypt(l.wrappingKey(l.First.Key(packSecret), second), output[:])
}

// Unwrap returns the key of Output if it is given the right keys.
func (l *Lock) Unwrap(first, second Key) (Key, bool) {
	output, ok := decrypt(l.wrappingKey(first, second), l.Wrapped)
	if !ok || len(output) != len(Key{}) {
		return Key{}, false
	}
	return Key(output), true
}

func (l *Lock) wrappingKey(first, second Key) Key {
	return first.Derive("lock", append(l.Output.bytes(), second[:]...))
}

// EncryptSection pads and encrypts what a node reveals. A key must never be used with two different texts.
func EncryptSection(k Key, text []byte) []byte {
	padded := make([]byte, paddedSize(int64(len(text)), minSection))
	copy(padded, text)
	padded[len(text)] = paddingMark
	return encrypt(k.Derive("section", nil), padded)
}

// DecryptSection returns the text of a section if it is given the right key.
func DecryptSection(k Key, section []byte) ([]byte, bool) {
	padded, ok := decrypt(k.Derive("section", nil), section)
	if !ok {
		return nil, false
	}
	return unpad(padded)
}

// zeroNonce is safe because every key encrypts one message.
var zeroNonce [chacha20poly1305.NonceSize]byte

func newAEAD(k Key) cipher.AEAD {
	aead, err := chacha20poly1305.New(k[:])
	if err != nil {
		panic(err) // the size of the key is constant
	}
	return aead
}

func encrypt(k Key, text []byte) []byte { return newAEAD(k).Seal(nil, zeroNonce[:], text, nil) }

func decrypt(k Key, data []byte) ([]byte, bool) {
	text, err := newAEAD(k).Open(nil, zeroNonce[:], data, nil)
	return text, err == nil
}

// Padding is one mark and any number of zeros, as in ISO/IEC 7816-4.
const (
	paddingMark = 0x80
	minSection  = 512 // bytes; hides the length of a title
	minFile     = 4 << 10
)

// paddedSize returns a size above n that is a multiple of unit, a power of two, and has at most four significant
// bits. Beyond the unit, it adds at most an eighth.
func paddedSize(n, unit int64) int64 {
	unit = max(unit, int64(1)<<bits.Len64(uint64(n))>>4)
	return (n/unit + 1) * unit
}

func unpad(padded []byte) ([]byte, bool) {
	return bytes.CutSuffix(bytes.TrimRight(padded, "\x00"), []byte{paddingMark})
}
