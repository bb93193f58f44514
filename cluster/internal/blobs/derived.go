package blobs

import (
	"cairn/fsm"
	"cairn/fsm/partition"
)

// The application may keep data in memory that it has computed from a file. That data must not outlast the file,
// however the file is removed. No message announces every removal, and a node can miss a purge, so the application
// polls Holds.

// Holds implements engine.Blobs. A node without a replica cannot see the reference. Its copy in the cache stands for
// the reference, because a purge deletes that copy, and otherwise it expires after gracePeriod.
func (s *Service) Holds(hunt fsm.HuntRef, b partition.Blob) (found bool) {
	r := s.conf.Replicas.Get(s.partitionOf(hunt, b))
	if r == nil {
		return s.cache.Contains(b.Hash)
	}
	r.View(func(m *partition.Machine) { _, found = m.Blob(hunt, b.Team, b.Hash) })
	return found
}

// Touch implements engine.Blobs.
func (s *Service) Touch(b partition.Blob) {
	if r, err := s.cache.Open(b.Hash, b.Size); err == nil {
		r.Close()
	}
}
