package media

import (
	"io"

	"cairn/cluster/engine"
	"cairn/fsm"
	"cairn/fsm/game/view"
)

// byteLimits returns how many bytes a hunt may have in its organizers' files, and in its teams' photos.
func (s *Service) byteLimits(hunt fsm.HuntRef) (files, photos int64) {
	st := s.meta.State()
	if h, _ := st.HuntByIncarnation(hunt.Incarnation); h.Owner != "" {
		return st.FileLimits(&h)
	}
	return fileQuota.Bytes, s.photoQuota
}

// reserveParts is the number of parts of the space for photos, of which self-registered teams must leave some free.
const reserveParts = 2 * (view.MaxInvited + 1)

// openPhotoLimit returns the bytes of photos in a hunt at which its self-registered teams stop. They leave one part of
// the hunt's space for each of its invited teams. They also leave one part of the whole quota, which is for the
// owner's other hunts and for teams that are invited later. For example, of 32 MiB they may fill 30 MiB in a hunt
// without invited teams, and 16 MiB in a hunt with seven or more.
func (s *Service) openPhotoLimit(hunt fsm.HuntRef, invited int64) int64 {
	_, space := s.byteLimits(hunt)
	whole := space
	st := s.meta.State()
	if h, _ := st.HuntByIncarnation(hunt.Incarnation); h.Owner != "" {
		whole = st.Quota(h.Owner).FileBytes
	}
	return space - space*invited/reserveParts - whole/reserveParts
}

// NewHuntFileLimit returns the most bytes of files that a new hunt of an owner could have, and the error for a hunt
// that has more. An empty owner stands for the admin.
func (s *Service) NewHuntFileLimit(owner string) (bytes int64, tooLarge error) {
	if owner == "" {
		bytes = fileQuota.Bytes
		return bytes, fsm.Errorf(fsm.TooLarge, "the files of a hunt may have at most %d MiB", bytes>>20)
	}
	bytes = s.meta.State().Quota(owner).FileBytes
	return bytes, engine.ErrFileQuota(bytes)
}

// ownerBody is the body of an upload to an owner's hunt. A file counts toward the owner's quota only once it is stored,
// so ten simultaneous uploads could each be as large as the whole quota. The bytes that a node is still receiving for
// one owner are therefore limited to the quota too.
type ownerBody struct {
	io.Reader
	service *Service
	owner   string
	quota   int64
	read    int64
}

func (b *ownerBody) Read(p []byte) (int, error) {
	n, err := b.Reader.Read(p)
	b.read += int64(n)
	receiving := b.service.addReceiving(b.owner, int64(n))
	switch {
	case b.read > b.quota:
		return 0, engine.ErrFileQuota(b.quota)
	case receiving > b.quota:
		return 0, engine.ErrManyUploads
	}
	return n, err
}

// release must be called once, when the upload has ended.
func (b *ownerBody) release() { b.service.addReceiving(b.owner, -b.read) }

// addReceiving adds bytes, which may be negative, to the size of an owner's uploads in progress, and returns the new
// size.
func (s *Service) addReceiving(owner string, bytes int64) int64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	sum := s.receiving[owner] + bytes
	s.receiving[owner] = sum
	if sum == 0 {
		delete(s.receiving, owner)
	}
	return sum
}
