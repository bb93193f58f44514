package answer

import (
	"crypto/sha256"
	"encoding/base32"
	"errors"
	"net/url"
	"strings"
	"unicode/utf8"

	"cairn/cluster/hunt/lazyregexp"
)

// crockford is Crockford's Base32 alphabet, which omits I, L, O and U.
const crockford = "0123456789ABCDEFGHJKMNPQRSTVWXYZ"

// CodeBytes is the entropy of a generated code. A team's 10,000 submissions find one of 2,000
// such codes with a probability of 1 in 50,000.
const CodeBytes = 5

// NewCode returns a code such as 7KQ4-M9XD.
func NewCode(random [CodeBytes]byte) string {
	s := base32.NewEncoding(crockford).EncodeToString(random[:])
	return s[:4] + "-" + s[4:]
}

// NewCheckedCode returns a code such as 7KQ4M-9XDWT. Its last two characters are a checksum, which distinguishes it
// from a code that an author chose, also in an exported file.
func NewCheckedCode(random [CodeBytes]byte) string {
	s := base32.NewEncoding(crockford).EncodeToString(random[:])
	return s[:5] + "-" + s[5:] + checksum(s)
}

// checksum returns ten bits of the SHA-256 of a code's random characters.
func checksum(random string) string {
	sum := sha256.Sum256([]byte(random))
	return string([]byte{crockford[sum[0]%32], crockford[sum[1]%32]})
}

// HasChecksum reports whether a result of CodeKey ends in the checksum of NewCheckedCode.
func HasChecksum(key string) bool {
	key = strings.ToUpper(key)
	return len(key) > generatedLength && key[generatedLength:] == checksum(key[:generatedLength])
}

var (
	checkedCode   = lazyregexp.New(`^[` + crockford + `]{5}-[` + crockford + `]{5}$`)
	generatedCode = lazyregexp.New(`^[` + crockford + `]{4}-[` + crockford + `]{4}$`)
	// stationLink captures the hunt and the code. It accepts any host, because a cluster may have several.
	stationLink = lazyregexp.New(`(?i)^\S*/h/([^/\s]+)/c/?#(.+)$`)
	// foreignCode recognizes the usual contents of other QR codes.
	foreignCode = lazyregexp.New(`(?i)://|^(www\.|(wifi|mailto|tel|sms|smsto|geo|begin|mecard):)`)

	lookalikes = strings.NewReplacer("o", "0", "i", "1", "l", "1")
)

// IsGenerated reports whether NewCheckedCode could have returned the code. Of the chosen codes that have its exact
// form, 1 in 1,024 passes.
func IsGenerated(code string) bool {
	return checkedCode.MatchString(code) && HasChecksum(CodeKey(code))
}

// LooksGenerated is IsGenerated, but also accepts the form of NewCode, which a code such as PARK-2026 has too.
func LooksGenerated(code string) bool { return generatedCode.MatchString(code) || IsGenerated(code) }

// CodeKey returns the form in which codes are compared: letters and digits only, without case, and
// with O as 0 and I and L as 1.
func CodeKey(code string) string { return lookalikes.Replace(string(Alnum.appendKey(nil, code))) }

// generatedLength is the number of random characters in a generated code.
const generatedLength = CodeBytes * 8 / 5

// IsShortCode reports whether a code has fewer letters and digits than a generated one has random ones.
func IsShortCode(code string) bool { return utf8.RuneCountInString(CodeKey(code)) < generatedLength }

// QualifyCode returns the form of a short code that names its clue, such as gate/42.
func QualifyCode(clue, code string) string { return clue + "/" + code }

// CodeQualifier returns the clue of a result of QualifyCode, or "".
func CodeQualifier(code string) string {
	clue, _, found := strings.Cut(code, "/")
	if !found {
		return ""
	}
	return strings.ToLower(strings.TrimSpace(clue))
}

// ReadCode returns the code in a typed guess or a scanned station link, and its digest. The error,
// which is for the player, depends on the syntax only. A link must name the hunt or its series.
func ReadCode(hunt, series, guess string) (code string, digest uint64, err error) {
	code = trim(guess)
	if link := stationLink.FindStringSubmatch(code); link != nil {
		if !strings.EqualFold(link[1], hunt) && !strings.EqualFold(link[1], series) {
			return "", 0, errors.New("this code belongs to another hunt; look for a station of this one")
		}
		// A browser may percent-encode the fragment. One that is not validly encoded is taken as it is.
		if code, err = url.PathUnescape(link[2]); err != nil {
			code = link[2]
		}
	} else if foreignCode.MatchString(code) {
		return "", 0, errors.New(
			"this is not a station's code; scan the code on a station sheet, or type the characters below it",
		)
	}
	return code, digestf("code %s", CodeKey(code)), nil
}

// IsLink reports whether a text is a link or an address, which a code cannot be.
func IsLink(text string) bool {
	text = strings.TrimSpace(text)
	return foreignCode.MatchString(text) || stationLink.MatchString(text)
}

func checkCode(a *Answer, _ *Guessable, report Report) {
	if a.Station != "" && a.Value != "" {
		report("value", "cannot be combined with a shared station; set the code of the station instead")
	} else if IsLink(a.Value) {
		report("value", "is a link or an address; use letters and digits, or leave it out to have a code generated")
	}
}

// minCodeLength is the length below which a team can guess a code despite the cooldown.
const minCodeLength = 4

func warnCode(a *Answer, _ *Guessable, report Report) {
	if a.Value != "" && len(CodeKey(a.Value)) < minCodeLength {
		report("", "the code %s is easy to guess; leave it out to have one generated", quote(a.Value))
	}
}

// codeMatcher compares codes by their CodeKey. A short code also matches in the form of QualifyCode.
type codeMatcher struct {
	entries[string]
	hunt, series, clue string
}

func newCodeMatcher(c *Guessable) matcher {
	return &codeMatcher{hunt: c.Hunt, series: c.Series, clue: c.ID}
}

func (m *codeMatcher) add(index int, a *Answer) {
	if a.Value == "" {
		return
	}
	m.append(index, CodeKey(a.Value))
	if IsShortCode(a.Value) {
		m.append(index, CodeKey(QualifyCode(m.clue, a.Value)))
	}
}

func (m *codeMatcher) match(g Guess) (int, uint64, error) {
	code, digest, err := ReadCode(m.hunt, m.series, g.Text)
	if err != nil {
		return noMatch, 0, err
	}
	key := CodeKey(code)
	return m.first(func(want string) bool { return want == key }), digest, nil
}
