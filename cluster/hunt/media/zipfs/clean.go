package zipfs

import (
	"archive/zip"
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"

	"cairn/cluster/hunt/media/picture"
)

// CleanBundle returns a bundle whose pictures and recordings have no metadata. If none has any, it returns data. Its
// errors continue a sentence about the bundle.
func CleanBundle(data []byte) ([]byte, error) {
	z, err := OpenBundle(bytes.NewReader(data), int64(len(data)))
	if err != nil {
		return nil, err
	}

	var out bytes.Buffer
	w := zip.NewWriter(&out)
	changed := false
	for _, f := range z.File {
		cleaned, err := cleanEntry(f)
		if err != nil {
			return nil, fmt.Errorf("has the file %q, which cannot be published: %w", f.Name, err)
		}

		if cleaned == nil {
			err = w.Copy(f)
		} else {
			changed = true
			err = store(w, f.Name, cleaned)
		}
		if err != nil {
			return nil, fmt.Errorf("cannot be read: %w", err)
		}
	}

	if !changed {
		return data, nil
	}
	err = w.Close()
	return out.Bytes(), err
}

// UnpackedSize returns the bytes that CleanBundle unpacks, or 0 if data is no bundle.
func UnpackedSize(data []byte) (size int) {
	z, err := OpenBundle(bytes.NewReader(data), int64(len(data)))
	if err != nil {
		return 0
	}
	for _, f := range z.File {
		size += int(f.UncompressedSize64)
	}
	return size
}

// cleanEntry returns the content of a file without its metadata, or nil if it stays as it is.
func cleanEntry(f *zip.File) ([]byte, error) {
	r, err := f.Open()
	if err != nil {
		return nil, err
	}
	defer r.Close()
	content, err := io.ReadAll(r) // OpenBundle has limited the sizes
	if err != nil {
		return nil, err
	}

	mediaType := picture.Type(content[:min(len(content), picture.SniffLen)])
	if !picture.IsPicture(mediaType) && !picture.IsRecording(mediaType) {
		return nil, nil
	}

	var cleaned bytes.Buffer
	_, err = picture.CleanFile(&cleaned, io.NewSectionReader(bytes.NewReader(content), 0, int64(len(content))))
	switch {
	case errors.Is(err, picture.ErrCannotClean) && isBarePicture(mediaType, content):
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
