package mediafile

import (
	"bytes"
	"encoding/base64"
	"errors"
	"html"
	"io"
	"regexp"
	"strings"

	"cairn/fsm/message"
)

// MaxSVG is the size limit in bytes of a drawing, which is cleaned in memory.
const MaxSVG = 16 << 20

// ErrCannotClean means that Clean does not support a file.
var ErrCannotClean = errors.New("its metadata, which may tell where it was taken, cannot be removed; " +
	"convert it to JPEG or PNG, or a recording to MP3 or MP4")

// ErrUnknownType means that a file does not begin as any picture or recording does.
var ErrUnknownType = errors.New("it is damaged, or is neither a picture nor a recording")

// IsPicture reports whether a media type is that of a picture, supported or not.
func IsPicture(mediaType string) bool { return strings.HasPrefix(mediaType, "image/") }

// IsRecording reports whether a media type is that of recorded sound or video, supported or not.
func IsRecording(mediaType string) bool {
	isAudio := strings.HasPrefix(mediaType, "audio/") && mediaType != "audio/midi"
	return isAudio || mediaType == Ogg || strings.HasPrefix(mediaType, "video/")
}

// CanClean reports whether a type is that of a picture that Clean supports.
func CanClean(mediaType string) bool {
	isPhoto := CanStrip(mediaType) && IsPicture(mediaType)
	return isPhoto || mediaType == GIF || mediaType == SVG || mediaType == BMP
}

// IsRejection reports whether an error of Clean is about the file, not about reading or writing.
func IsRejection(err error) bool {
	return errors.Is(err, ErrCannotClean) || errors.Is(err, ErrUnknownType) ||
		errors.Is(err, ErrMalformed) || errors.Is(err, ErrTooManyPixels)
}

// cleaners holds the types that Clean copies with a copier, besides those of strippers.
var cleaners = map[string]func(*copier){
	GIF: (*copier).gif, M4A: (*copier).mp4, MP3: (*copier).mp3, WAV: (*copier).wav, FLAC: (*copier).flac,
	Ogg: (*copier).ogg,
}

// Clean is Strip for the pictures and recordings of a hunt. It keeps animations, allows any length, and also supports
// GIF, SVG, BMP and sound. It returns ErrCannotClean for other pictures and recordings, and ErrUnknownType for any
// other file. Cleaning its result again changes nothing.
func Clean(w io.Writer, r io.Reader, mediaType string) error {
	format := strippers[mediaType]
	if format == nil {
		format = cleaners[mediaType]
	}

	switch {
	case mediaType == BMP: // has no metadata
		_, err := io.Copy(w, r)
		return err
	case mediaType == SVG:
		return cleanSVG(w, r)
	case !IsPicture(mediaType) && !IsRecording(mediaType):
		return ErrUnknownType
	case format == nil:
		return ErrCannotClean
	}

	c := newCopier(w, r)
	c.forHunt = true
	c.maybeSound = IsRecording(mediaType)
	return explainRecording(c.run(format), mediaType)
}

// CleanFile is Clean for a file that can be read out of order, and so may have tracks of data. It also reports
// Movie.HEVC.
func CleanFile(w io.Writer, file *io.SectionReader) (hevc bool, _ error) {
	head := make([]byte, SniffLen)
	n, _ := file.ReadAt(head, 0) // the reads below report any error
	mediaType := Type(head[:n])
	if !IsMovie(mediaType) {
		return false, Clean(w, io.NewSectionReader(file, 0, file.Size()), mediaType)
	}

	movie, err := Inspect(file)
	if err != nil {
		return false, explainRecording(err, mediaType)
	}
	return movie.HEVC, Clean(w, movie.Reader(), mediaType)
}

// MustClean reports whether a download loses its metadata, in a hunt that does not keep that. It is true for a picture
// or a recording, unless Clean rejects the file and it has no position. A scan in TIFF thus stays as it is, while a
// phone's photo in HEIC is rejected. The error is that of file.
func MustClean(file *io.SectionReader) (bool, error) {
	head := make([]byte, SniffLen)
	n, _ := file.ReadAt(head, 0) // the reads below report any error
	switch mediaType := Type(head[:n]); {
	case mediaType == SVG: // a trial would take too much of a node's memory
		return true, nil
	case !IsPicture(mediaType) && !IsRecording(mediaType):
		return false, nil
	}

	_, err := CleanFile(io.Discard, file)
	if IsRejection(err) {
		return HasPosition(file)
	}
	return true, err
}

// explainRecording replaces ErrMalformed for a recording. That is more often unusual than damaged, and converting it
// helps in both cases.
func explainRecording(err error, mediaType string) error {
	if errors.Is(err, ErrMalformed) && IsRecording(mediaType) {
		return ErrCannotClean
	}
	return err
}

var (
	svgMetadata = regexp.MustCompile(`(?s)<metadata(?:\s[^<>]*[^/<>]|\s)?>.*?</metadata\s*>`)
	// svgEmbedded matches the content of a data URL, which editors wrap with character references.
	svgEmbedded = regexp.MustCompile(`;base64,(?:[A-Za-z0-9+/=\s]|&#\w+;)+`)
)

// cleanSVG removes a drawing's metadata elements, and cleans the photos that are embedded in it.
func cleanSVG(w io.Writer, r io.Reader) error {
	svg, err := io.ReadAll(io.LimitReader(r, MaxSVG+1))
	if err != nil {
		return err
	}
	if len(svg) > MaxSVG {
		return message.Errorf("the drawing exceeds %d MiB, so %w", MaxSVG>>20, ErrCannotClean)
	}

	svg = svgEmbedded.ReplaceAllFunc(svgMetadata.ReplaceAll(svg, nil), func(match []byte) []byte {
		if err == nil {
			match, err = cleanEmbedded(match)
		}
		return match
	})
	if err != nil {
		return message.Errorf("an embedded picture: %w", err)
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
