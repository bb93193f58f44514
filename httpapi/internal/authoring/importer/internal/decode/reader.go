package decode

import (
	"context"
	"errors"
	"strings"

	"cairn/cluster/hunt/lazyregexp"
	"cairn/cluster/hunt/plaintext"
	"cairn/fsm"
)

// Limits of a source. Exceeding one is TooLarge. An archive also has the default zipfs.Limits.
const (
	MaxText  = 32 << 20  // bytes of all files that are parsed
	MaxNodes = 1_000_000 // elements, attributes, values and cells in them
	MaxDepth = 64        // of their nesting
)

// Reader decodes the files of one import. It counts them against the limits, and collects the notes.
type Reader struct {
	Ctx    context.Context
	Budget Budget
	Notes  Notes
	// MaxCells limits the rows times the columns of a table. 0 stands for MaxNodes.
	MaxCells int
	// Garbled means that a text was not UTF-8, and that what it became is in no Western language.
	Garbled bool
}

// NewReader returns a reader that stops when ctx ends.
func NewReader(ctx context.Context) *Reader {
	return &Reader{Ctx: ctx, Notes: Notes{index: map[subject]*group{}}}
}

// xmlEncoding matches the declaration of an encoding in XML. Programs declare UTF-8 and UTF-16 whatever they write.
var xmlEncoding = lazyregexp.New(`^(?:\s*<\?xml[^>]{0,100}encoding=["']([^uU"'][\w.:-]+))?`)

// garbage matches four characters in a row that are neither ASCII nor the punctuation that Western texts pile up.
var garbage = lazyregexp.New(`[^\x00-\x7f\xa0«»…–—•·]{4}`)

// DecodeText converts a file to UTF-8, with a note if letters may have changed.
func (rd *Reader) DecodeText(data []byte) string {
	declared := string(xmlEncoding.FindSubmatch(data)[1])
	text, encoding := plaintext.Decode(data, declared)
	if encoding == "windows-1252" && declared == "" && len(text) != len(data) {
		rd.Garbled = rd.Garbled || garbage.MatchString(text)
		rd.Notes.Add(WholeSource, "the text is not UTF-8, and was read as %s; "+
			"if letters look wrong, save the file as UTF-8", Named("Windows-1252"))
	} else if strings.Contains(text, "�") {
		rd.Notes.Add(WholeSource, "the text is not valid UTF-8, so some characters were replaced with �; "+
			"check them, or save the file as UTF-8")
	}
	return text
}

// Invalid returns an error of the kind Invalid.
func Invalid(format string, args ...any) error { return fsm.Errorf(fsm.Invalid, format, args...) }

// CompoundFileSignature starts an .xls file, and an .xlsx file that has a password ([MS-CFB], section 2.2).
const CompoundFileSignature = "\xd0\xcf\x11\xe0\xa1\xb1\x1a\xe1"

// ErrOffice rejects a document that is no .xlsx file, or is encrypted.
var ErrOffice = Invalid("the file is an office document that cannot be read; " +
	"save it as CSV or as .xlsx without a password, and import that")

// AsInvalid classifies an error of a decoder, unless it has a kind.
func AsInvalid(err error) error {
	if errors.As(err, new(*fsm.Error)) {
		return err
	}
	return Invalid("the source is malformed: %v", err)
}

// ErrHunt rejects a hunt file.
var ErrHunt = Invalid("the file is a hunt already, and needs no import")

// SupportedFormats ends an error about an unknown format.
const SupportedFormats = "the formats are GPX, KML, KMZ, GeoJSON, IOF XML 3.0 course data, CSV, .xlsx, " +
	"ctfcli challenges and CTFd exports"
