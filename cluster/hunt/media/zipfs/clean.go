package zipfs

import (
	"archive/zip"
	"bytes"
	"errors"
	"io"
	"slices"
	"strings"

	"cairn/cluster/hunt/media/mediafile"
	"cairn/fsm/message"
)

// CleanBundle writes a bundle whose pictures and recordings have no metadata. It holds one file in memory at a time.
// Its errors continue a sentence about the bundle.
func CleanBundle(out io.Writer, bundle *io.SectionReader) error {
	z, err := OpenBundle(bundle, bundle.Size())
	if err != nil {
		return err
	}

	// A bundle without metadata is copied byte for byte, so that it keeps its id.
	needsCleaning := func(f *zip.File) bool {
		cleaned, err := cleanEntry(f)
		return cleaned != nil || err != nil
	}
	if !slices.ContainsFunc(z.File, needsCleaning) {
		_, err := io.Copy(out, bundle)
		return err
	}

	w := zip.NewWriter(out)
	for _, f := range z.File {
		cleaned, err := cleanEntry(f)
		if err != nil {
			return message.Errorf("has the file %q, which cannot be published: %w", f.Name, err)
		}

		if cleaned == nil {
			err = w.Copy(f)
		} else {
			err = store(w, f.Name, cleaned)
		}
		if err != nil {
			return message.Errorf("cannot be read: %w", err)
		}
	}
	return w.Close()
}

// cleanEntry returns the content of a file without its metadata, or nil if it stays as it is.
func cleanEntry(f *zip.File) ([]byte, error) {
	r, err := f.Open()
	if err != nil {
		return nil, err
	}
	defer r.Close()

	// The buffers have their final size, which OpenBundle has limited to a third of a worker's memory.
	original := bytes.NewBuffer(make([]byte, 0, f.UncompressedSize64+bytes.MinRead))
	if _, err := original.ReadFrom(r); err != nil {
		return nil, err
	}
	content := original.Bytes()

	mediaType := mediafile.Type(content[:min(len(content), mediafile.SniffLen)])
	if !mediafile.IsPicture(mediaType) && !mediafile.IsRecording(mediaType) {
		return nil, nil
	}

	var cleaned bytes.Buffer
	cleaned.Grow(len(content))
	_, err = mediafile.CleanFile(&cleaned, io.NewSectionReader(bytes.NewReader(content), 0, int64(len(content))))
	switch {
	case errors.Is(err, mediafile.ErrCannotClean) && isBarePicture(mediaType, content):
		return nil, nil
	case err != nil:
		return nil, err
	case bytes.Equal(cleaned.Bytes(), content):
		return nil, nil
	}
	return cleaned.Bytes(), nil
}

// isBarePicture reports whether a picture that cannot be cleaned has no need of it. Pages have icons and AVIF files,
// which name their metadata if they have any.
func isBarePicture(mediaType string, content []byte) bool {
	hasMetadata := bytes.Contains(content, []byte("Exif")) || bytes.Contains(content, []byte("application/rdf+xml"))
	return !hasMetadata && (strings.HasSuffix(mediaType, "icon") || mediaType == "image/avif")
}

// store adds a file without a time or compression; see packBundle.
func store(z *zip.Writer, name string, content []byte) error {
	w, err := z.CreateHeader(&zip.FileHeader{Name: name})
	if err == nil {
		_, err = w.Write(content)
	}
	return err
}
