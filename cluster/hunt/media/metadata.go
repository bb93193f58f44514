package media

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"io"
	"time"

	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/compiled"
	"cairn/cluster/hunt/media/mediafile"
)

// freshTimeout bounds the wait of cleaningHunt for the controller.
const freshTimeout = 2 * time.Second

// cleaningHunt returns the current version of the session's hunt if that decides whether a picture or a recording loses
// its metadata, or nil.
func (s *Service) cleaningHunt(ctx context.Context, session *access.Session, u Upload) *compiled.Hunt {
	// A file of an archive or of another run has its id already.
	if u.Picture || u.Clean || u.KeepMetadata || u.Bulk != nil {
		return nil
	}

	// The client may just have saved the hunt through another node. Without a controller, the upload still works.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), freshTimeout)
	defer cancel()
	h, err := s.huntCache.Fresh(ctx, session.Ref().ID)
	if err != nil {
		h = session.Hunt()
	}
	if h == nil || h.Document == nil || !h.Document.CleansDownloads {
		return nil
	}
	return h
}

// receiveDownload reads a picture or a recording for a hunt that cleans its downloads, and reports whether the file
// must lose its metadata. A file that the document names by its hash stays as it is, or the document would not find it.
// The caller must close the result, unless there is an error.
func (s *Service) receiveDownload(h *compiled.Hunt, body io.Reader) (_ *recording, clean bool, _ error) {
	hash := sha256.New()
	r, err := s.receiveRecording(io.TeeReader(body, hash), "")
	if err != nil {
		return nil, false, err
	}
	if _, isNamed := h.Media()[hex.EncodeToString(hash.Sum(nil))]; isNamed {
		return r, false, nil
	}

	if clean, err = mediafile.MustClean(io.NewSectionReader(r.file, 0, r.size)); err != nil {
		r.close()
		return nil, false, err
	}
	return r, clean, nil
}
