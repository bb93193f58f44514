package document

import (
	"cmp"
	"crypto/sha256"
	"crypto/subtle"
	"slices"
	"strings"

	"cairn/cluster/hunt/document/answer"
	"cairn/cluster/hunt/lazyregexp"
)

// Registration says who can create a team.
type Registration string

// The values of Registration.
const (
	RegistrationClosed   Registration = "closed"
	RegistrationOpen     Registration = "open"
	RegistrationVisitors Registration = "visitors"
)

// IsOpen reports whether players can create teams, with a name or as visitors.
func (r Registration) IsOpen() bool { return r == RegistrationOpen || r == RegistrationVisitors }

// OpenRegistration reports whether the hunt's Registration is open.
func (d *Document) OpenRegistration() bool { return d.Registration.IsOpen() }

// HasVisitors reports whether the hunt is a self-guided trail.
func (d *Document) HasVisitors() bool { return d.Registration == RegistrationVisitors }

// checkVisitors rejects the settings that need input from a visitor, or that deleting one would change.
func (v *validator) checkVisitors(d *Document) {
	if !d.HasVisitors() {
		return
	}
	if d.RegistrationCode != "" {
		v.problem("registration_code", "cannot be used with visitors, who start without a code; remove it")
	}
	if d.MaxTeams != 0 {
		v.problem("max_teams", "cannot be used with visitors, whose number has no limit; remove it")
	}
	if len(d.Divisions) > 0 {
		v.problem("divisions", "cannot be used with visitors, who start without choosing one; remove them")
	}
	for i := range d.Clues {
		if d.Clues[i].Dynamic() {
			v.problem(at("clues", i), "has points that depend on other teams; with visitors, give it fixed points")
		}
	}
}

// DeclinesCode reports whether the author has written that teams need no registration code.
func (d *Document) DeclinesCode() bool {
	return d.RegistrationCode == "" && slices.Contains(d.settings, setting{path: "registration_code"})
}

// TeamLimit is the number of teams, of any kind and status, at which
// self-registration stops. Organizers can always add teams.
func (d *Document) TeamLimit() int { return cmp.Or(d.MaxTeams, DefaultMaxTeams) }

const (
	// GenerateCode is the registration code that Generate replaces with one of 60 random bits.
	GenerateCode = "generate"
)

var generatedRegistrationCode = lazyregexp.New(`^[0-9A-HJKMNP-TV-Z]{4}(-[0-9A-HJKMNP-TV-Z]{4}){2}$`)

// HasGeneratedCode reports whether the registration code has the form of a generated one.
func (d *Document) HasGeneratedCode() bool {
	return generatedRegistrationCode.MatchString(d.RegistrationCode)
}

// fillRegistrationCode keeps the generated code of before, which may be nil. A new code depends on
// the one that it replaces, so that a revoked code does not return.
func (g *generator) fillRegistrationCode(d, before *Document) {
	if !strings.EqualFold(strings.TrimSpace(d.RegistrationCode), GenerateCode) {
		return
	}
	if before == nil {
		before = &Document{}
	}
	if before.HasGeneratedCode() {
		d.RegistrationCode = before.RegistrationCode
		return
	}
	d.RegistrationCode = NewRegistrationCode(g.secret, before.RegistrationCode)
}

// NewRegistrationCode returns the code that Generate derives from a hunt's secret, in place of another code or of none.
func NewRegistrationCode(secret []byte, replaced string) string {
	g := generator{secret: secret}
	random := g.derive("registration %s", replaced)
	first := answer.NewCode([answer.CodeBytes]byte(random))
	second := answer.NewCode([answer.CodeBytes]byte(random[answer.CodeBytes:]))
	return first + "-" + second[:4]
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
func readRegistrationCode(in inputValue, to *string) {
	readString(in, to)
	if in.kind == textNode && strings.TrimSpace(*to) == "" {
		in.problem("is blank; leave it out to require no code")
	}
}
