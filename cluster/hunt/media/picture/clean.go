package picture

import (
	"bytes"
	"encoding/base64"
	"errors"
	"fmt"
	"html"
	"io"
	"regexp"
	"strings"
)

// maxSVG is the size limit in bytes of a drawing, which is cleaned in memory.
const maxSVG = 16 << 20

// ErrCannotClean means that Clean does not support a picture.
var ErrCannotClean = errors.New("its metadata, which may tell where it was taken, cannot be removed; " +
	"convert it to JPEG or PNG")

// IsPicture reports whether a media type is that of a picture, supported or not.
func IsPicture(mediaType string) bool { return strings.HasPrefix(mediaType, "image/") }

// CanClean reports whether Clean supports a type.
func CanClean(mediaType string) bool {
	return CanStrip(mediaType) && IsPicture(mediaType) || mediaType == GIF || mediaType == SVG || mediaType == BMP
}

// IsRejection reports whether an error of Clean is about the picture, not about reading or writing.
func IsRejection(err error) bool {
	return errors.Is(err, ErrCannotClean) || errors.Is(err, ErrMalformed) || errors.Is(err, ErrTooManyPixels)
}

// Clean is Strip for the pictures of a hunt. It keeps animations, and also supports GIF, SVG and
// BMP. It returns ErrCannotClean for other types. Cleaning its result again changes nothing.
func Clean(w io.Writer, r io.Reader, mediaType string) error {
	if !CanClean(mediaType) {
		return ErrCannotClean
	}
	format := strippers[mediaType]
	switch mediaType {
	case BMP: // has no metadata
		_, err := io.Copy(w, r)
		return err
	case SVG:
		return cleanSVG(w, r)
	case GIF:
		format = (*copier).gif
	}
	c := newCopier(w, r)
	c.keepAnimation = true
	return c.run(format)
}

var (
	svgMetadata = regexp.MustCompile(`(?s)<metadata(?:\s[^<>]*[^/<>]|\s)?>.*?</metadata\s*>`)
	// svgEmbedded matches the content of a data URL, which editors wrap with character references.
	svgEmbedded = regexp.MustCompile(`;base64,(?:[A-Za-z0-9+/=\s]|&#\w+;)+`)
)

// cleanSVG removes a drawing's metadata elements, and cleans the photos that are embedded in it.
func cleanSVG(w io.Writer, r io.Reader) error {
	svg, err := io.ReadAll(io.LimitReader(r, maxSVG+1))
	if err != nil {
		return err
	}
	if len(svg) > maxSVG {
		return fmt.Errorf("the drawing exceeds %d MiB, so %w", maxSVG>>20, ErrCannotClean)
	}

	svg = svgEmbedded.ReplaceAllFunc(svgMetadata.ReplaceAll(svg, nil), func(match []byte) []byte {
		if err == nil {
			match, err = cleanEmbedded(match)
		}
		return match
	})
	if err != nil {
		return fmt.Errorf("an embedded picture: %w", err)
	}

	_, err = w.Write(svg)
	return err
}

func cleanEmbedded(match []byte) ([]byte, error) {
	const prefix = ";base64,"
	encoded := strings.Join(strings.Fields(html.UnescapeString(string(match[len(prefix):]))), "")
	data, _ := base64.RawStdEncoding.DecodeString(strings.TrimRight(encoded, "=")) // Clean detects a truncated result
	mediaType := Type(data[:min(len(data), SniffLen)])
	if !IsPicture(mediaType) { // a font, for example
		return match, nil
	}
	if mediaType == SVG && svgEmbedded.Match(data) { // bounds the recursion
		return nil, ErrCannotClean
	}

	var cleaned bytes.Buffer
	if err := Clean(&cleaned, bytes.NewReader(data), mediaType); err != nil {
		return nil, err
	}
	return base64.StdEncoding.AppendEncode([]byte(prefix), cleaned.Bytes()), nil
}
