package partition

import (
	"crypto/sha256"
	"time"

	"cairn/fsm"
	"cairn/fsm/wire"
)

// Limits of one owner's temporary references; see Blob.Expires. Beyond them AddBlob is RateLimited.
// Evicting older references instead would not bound the disk, because their content remains for a while.
const (
	MaxTemporaryFiles = 32
	MaxTemporaryBytes = 10 << 20
)

// maxExpired bounds the references that one command removes.
const maxExpired = 1024

func (s *blobs) admitTemporary(b Blob) *fsm.Error {
	u := BlobUsage{Files: 1, Bytes: b.Size}
	for _, other := range s.ownedBy(b.Owner) {
		if other.Expires != 0 {
			u.Files++
			u.Bytes += other.Size
		}
	}
	if u.Files <= MaxTemporaryFiles && u.Bytes <= MaxTemporaryBytes {
		return nil
	}
	const msg = "the team has too many uploads that it has not submitted; submit them, or wait until they expire"
	return &fsm.Error{Kind: fsm.RateLimited, Msg: msg, After: 5 * time.Second}
}

// renew changes the expiry of a stored reference unless it is permanent, and returns the reference.
func (s *blobs) renew(b Blob, expires fsm.Time) Blob {
	if b.Expires != 0 {
		s.remove(b)
		b.Expires = expires
		s.add(b)
	}
	return b
}

// ExpireBlobs returns a command that removes some of the hunt's references that have expired by now,
// or nil if there are none. It spares those that are renewed or kept before it is applied.
func (m *Machine) ExpireBlobs(h fsm.HuntRef, now fsm.Time) *Command {
	if m.hunt(h.ID).blobs == nil {
		return nil
	}
	first, ok := m.blobsOf(h).byExpiry.Min()
	if !ok || first.Expires > now {
		return nil
	}
	to := Envelope{Hunt: h.ID, Incarnation: h.Incarnation, Team: first.Owner} // any team of this partition
	return &Command{Kind: KindExpireBlobs, Envelope: to, Body: wire.Marshal(expireBody{now})}
}

type expireBody struct {
	Now fsm.Time `cbor:"1,keyasint,omitempty"`
}

func (s *blobs) expire(body expireBody) Result {
	for range maxExpired {
		first, ok := s.byExpiry.Min()
		if !ok || first.Expires > body.Now {
			break
		}
		s.remove(first)
	}
	return Result{}
}

// TemporaryBlobBytes returns the size of a hunt's temporary references in this partition.
func (m *Machine) TemporaryBlobBytes(h fsm.HuntRef) int64 { return m.blobsOf(h).temporary }

// Blob returns the team's reference to the content with the given hash.
func (tx *Tx) Blob(hash [sha256.Size]byte) (Blob, bool) {
	return tx.hunt.blobs.refs.Get(Blob{Hash: hash, Owner: tx.journal.team})
}

// KeepBlob makes a result of Blob permanent. It ignores the zero Blob.
func (tx *Tx) KeepBlob(b Blob) { tx.hunt.blobs.renew(b, 0) }
