package answer

import (
	"sync/atomic"
	"unicode"
	"unicode/utf16"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"
)

// Folding a text that is not ASCII takes several passes through the Unicode tables. But most characters fold alike in
// every context, so a text that has only such characters can be folded one character at a time, from a cache.

// foldCache has an entry for each character of the Basic Multilingual Plane, which is computed at its first use. It
// takes 256 KiB. An entry is 0 until then, and afterward either uncacheable or one or two folded characters of 16 bits
// each, the first in the low half.
var foldCache [1 << 16]atomic.Uint32

// uncacheable is a surrogate, and so is no character of a folded text.
const uncacheable = 0xD800

// appendCachedFold appends the folded form of a character that is not ASCII. ok is false if the cache cannot hold it.
func appendCachedFold(dst []rune, c rune) (_ []rune, ok bool) {
	if int(c) >= len(foldCache) {
		return dst, false
	}
	entry := foldCache[c].Load()
	if entry == 0 {
		entry = foldCacheEntry(c)
		foldCache[c].Store(entry)
	}
	if entry == uncacheable {
		return dst, false
	}

	for ; entry != 0; entry >>= 16 {
		dst = append(dst, rune(uint16(entry)))
	}
	return dst, true
}

func foldCacheEntry(c rune) (entry uint32) {
	if !foldsAlone(c) {
		return uncacheable
	}
	folded := appendFoldedInContext(nil, string(c))
	if len(folded) == 0 || len(folded) > 2 {
		return uncacheable
	}

	for i, part := range folded {
		if utf16.RuneLen(part) != 1 {
			return uncacheable
		}
		entry |= uint32(part) << (16 * i)
	}
	return entry
}

// foldsAlone reports whether the folded form of c is independent of the preceding characters. Folding looks back only
// from a mark, and from the characters in beforeDecomposition, of which only º is a letter or punctuation. A letter
// may decompose into a mark, as the half-width ﾞ does.
func foldsAlone(c rune) bool {
	base, _ := utf8.DecodeRuneInString(norm.NFKD.String(string(c)))
	return (unicode.IsLetter(c) || unicode.IsPunct(c)) && c != 'º' && !unicode.IsMark(base)
}
