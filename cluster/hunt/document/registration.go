package document

import (
	"cmp"
	"crypto/sha256"
	"crypto/subtle"
	"regexp"
	"strings"

	"cairn/cluster/hunt/document/answer"
)

// TeamLimit is the number of teams, of any kind and status, at which
// self-registration stops. Organizers can always add teams.
func (d *Document) TeamLimit() int { return cmp.Or(d.MaxTeams, DefaultMaxTeams) }

const (
	// generateCode is the registration code that Generate replaces with one of 60 random bits.
	generateCode = "generate"
	// minRegistrationCode is the length below which a registration code gets a warning.
	minRegistrationCode = 8
)

var generatedRegistrationCode = regexp.MustCompile(`^[0-9A-HJKMNP-TV-Z]{4}(-[0-9A-HJKMNP-TV-Z]{4}){2}$`)

// HasGeneratedCode reports whether the registration code has the form of a generated one.
func (d *Document) HasGeneratedCode() bool {
	return generatedRegistrationCode.MatchString(d.RegistrationCode)
}

// fillRegistrationCode keeps the generated code of before, which may be nil. A new code depends on
// the one that it replaces, so that a revoked code does not return.
func (g *generator) fillRegistrationCode(d, before *Document) {
	if !strings.EqualFold(strings.TrimSpace(d.RegistrationCode), generateCode) {
		return
	}
	if before == nil {
		before = &Document{}
	}
	if before.HasGeneratedCode() {
		d.RegistrationCode = before.RegistrationCode
		return
	}
	random := g.derive("registration %s", before.RegistrationCode)
	first := answer.NewCode([answer.CodeBytes]byte(random))
	second := answer.NewCode([answer.CodeBytes]byte(random[answer.CodeBytes:]))
	d.RegistrationCode = first + "-" + second[:4]
}

func (d *Document) warnRegistrationCode(w *Problems) {
	if code := d.RegistrationCode; code != "" && len(code) < minRegistrationCode || code == "change-me" {
		w.add(0, "registration_code", "the code is easy to guess; write %q to get a random one", generateCode)
	}
}

// AcceptsCode reports whether code is the hunt's registration code, ignoring
// case and surrounding space. A generated code is compared like a station's.
// A hunt without a code accepts any.
func (d *Document) AcceptsCode(code string) bool {
	if d.RegistrationCode == "" {
		return true
	}
	hash := func(s string) []byte { // equal lengths, so that the comparison takes constant time
		if d.HasGeneratedCode() {
			s = answer.CodeKey(s)
		}
		sum := sha256.Sum256([]byte(strings.ToLower(strings.TrimSpace(s))))
		return sum[:]
	}
	return subtle.ConstantTimeCompare(hash(code), hash(d.RegistrationCode)) == 1
}

func init() {
	code := lineFormat("registrationCode", MaxNameChars, "")
	code.read = readRegistrationCode
	define(code)
}

// readRegistrationCode rejects a blank code, which would silently admit everyone.
func readRegistrationCode(in input, to *string) {
	readString(in, to)
	if in.kind == textNode && strings.TrimSpace(*to) == "" {
		in.problem("is blank; leave it out to require no code")
	}
}
