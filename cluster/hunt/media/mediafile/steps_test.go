package mediafile

import (
	"errors"
	"io"
	"strings"
	"testing"
)

func TestTinyPartsAreLimited(t *testing.T) {
	const videoTrack, block = "\x83\x81\x01", "\xa3\x84\x81\x00\x00\x00"
	strip := func(element string, count int) (unread int, _ error) {
		file := strings.NewReader(videoTrack + block + strings.Repeat(element, count))
		err := Strip(io.Discard, file, WebM)
		return file.Len(), err
	}

	if _, err := strip(block, 10_000); err != nil {
		t.Errorf("a video with empty frames: %v", err)
	}
	if _, err := strip("\xa3\x41\x00\x81"+strings.Repeat("\x00", 255), 30_000); err != nil {
		t.Errorf("a video whose bytes pay for its steps: %v", err)
	}
	if unread, err := strip("\xec\x80", 200_000); !errors.Is(err, ErrMalformed) || unread == 0 {
		t.Errorf("a video of empty elements: %v, with %d bytes unread", err, unread)
	}
}
