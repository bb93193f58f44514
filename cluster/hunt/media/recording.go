package media

import (
	"context"
	"fmt"
	"io"
	"os"
	"time"

	"cairn/cluster/hunt/media/mediafile"
	"cairn/cluster/worker"
	"cairn/fsm"
	"cairn/fsm/partition"
	"cairn/fsm/wire"
)

// recording is an upload that has been received into a scratch file, so that it can be read more than once.
type recording struct {
	file  *os.File
	size  int64
	movie *mediafile.Movie // nil unless mediafile.IsMovie
}

// receiveRecording reads all of body. The caller must close the result, unless there is an error.
func (s *Service) receiveRecording(body io.Reader, mediaType string) (*recording, error) {
	return receiveRecording(s.engine.Blobs().Scratch, body, mediaType)
}

func receiveRecording(scratch func() (*os.File, error), body io.Reader, mediaType string) (_ *recording, err error) {
	r := &recording{}
	if r.file, err = scratch(); err != nil {
		return nil, fmt.Errorf("create a file for a recording: %w", err)
	}

	r.size, err = io.Copy(r.file, body)
	if err == nil && mediafile.IsMovie(mediaType) {
		r.movie, err = mediafile.Inspect(io.NewSectionReader(r.file, 0, r.size))
	}
	if err != nil {
		r.close()
		return nil, err
	}
	return r, nil
}

// reader returns the recording from its start, for mediafile.Strip or mediafile.Clean.
func (r *recording) reader() io.Reader {
	if r.movie != nil {
		return r.movie.Reader()
	}
	return io.NewSectionReader(r.file, 0, r.size)
}

func (r *recording) close() {
	_ = r.file.Close()           // its content is no longer needed
	_ = os.Remove(r.file.Name()) // only some systems still have its name
}

// cleanRecording is mediafile.CleanFile for a recording that can be read only once. It reads all of body.
func cleanRecording(w io.Writer, body io.Reader, mediaType string) error {
	r, err := receiveRecording(worker.Scratch, body, mediaType)
	if err != nil {
		return err
	}
	defer r.close()
	return mediafile.Clean(w, r.reader(), mediaType)
}

// replaceTimeout bounds the removal of abandoned uploads.
const replaceTimeout = 5 * time.Second

// replaceAbandoned removes a team's oldest uploads that no guess names, until one of size bytes fits, and reports
// whether it has removed any. A phone whose upload is gone after all sends it again.
func (s *Service) replaceAbandoned(ctx context.Context, hunt fsm.HuntRef, team fsm.TeamID, size int64) bool {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), replaceTimeout)
	defer cancel()

	// After any failure, the upload is rejected as it would have been without this attempt.
	replacement := partition.Replacement{Size: size}
	result, err := s.engine.Propose(ctx, replacement.Command(hunt, team))
	var removed []partition.Blob
	if err != nil || wire.Unmarshal(result.Body, &removed) != nil || len(removed) == 0 {
		return false
	}

	// Content usually outlasts its reference. It must go now, or a team could fill the disks by replacing uploads.
	if err := s.engine.Blobs().Purge(ctx, hunt, removed); err != nil {
		s.log.Warn("cannot delete all copies of replaced uploads now; they will be collected",
			"hunt", hunt.ID, "err", err)
	}
	return true
}
