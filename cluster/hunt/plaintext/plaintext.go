// Package plaintext converts the bytes of users' files to text in UTF-8, without a byte order mark.
package plaintext

import (
	"io"
	"strings"
	"unicode/utf8"

	"golang.org/x/net/html/charset"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// Decode converts a file in the way of a browser (html.spec.whatwg.org, "Determining the character encoding"): by its
// byte order mark, or else from the encoding that it declares, or else from UTF-8 or Windows-1252. declared may be
// empty. The name of the encoding is in lower case, and what is invalid in that encoding becomes U+FFFD.
func Decode(data []byte, declared string) (text, encoding string) {
	from, encoding, _ := charset.DetermineEncoding(beyondASCII(data), "text/plain; charset="+declared)
	decoded, _, _ := transform.Bytes(unicode.BOMOverride(from.NewDecoder()), data) // these decoders never fail
	return strings.ToValidUTF8(string(decoded), "\ufffd"), encoding
}

// beyondASCII returns the start of a file with a space for each run of ASCII, and a space at its end. The library reads
// only 1,024 bytes, which may all precede the first accent, and ignores their last character.
func beyondASCII(data []byte) (sample []byte) {
	for i := 0; i < len(data) && len(sample) < 1024; i++ {
		if data[i] >= utf8.RuneSelf {
			sample = append(sample, data[i])
		} else if i == 0 || data[i-1] >= utf8.RuneSelf {
			sample = append(sample, ' ')
		}
	}
	return append(sample, ' ')
}

// Unicode converts a file whose format requires UTF-8 or UTF-16. It leaves invalid UTF-8 for the caller to reject.
func Unicode(data []byte) []byte {
	decoded, _, _ := transform.Bytes(unicode.BOMOverride(transform.Nop), data) // as in Decode
	return decoded
}

// UnicodeReader is Unicode for a stream.
func UnicodeReader(r io.Reader) io.Reader {
	return transform.NewReader(r, unicode.BOMOverride(transform.Nop))
}
