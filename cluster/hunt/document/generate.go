package document

import (
	"cmp"
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"math"
	"slices"

	"cairn/cluster/hunt/document/answer"
	"cairn/cluster/hunt/document/geo"
	"cairn/cluster/worker"
)

// Generate fills in what the author may leave to the server: the values of codes, secrets, the centers of
// search areas, the aliases of choices, and the identities of edited parts. It must be called before the
// document is shared between goroutines.
//
// Values are copied from before, the document being replaced, wherever they still apply. They are
// stored with the document, so printed codes survive edits and a change of the secret. New values
// are derived from the secret, not drawn at random, so that every node and every retry stores the
// same bytes. It returns Unavailable if ctx ends first.
func (d *Document) Generate(ctx context.Context, before *Document, secret []byte) error {
	g := generator{
		secret:     secret,
		codes:      map[string]bool{},
		aliases:    map[string]bool{},
		replaceOld: d.ReplaceOldCodes,
	}
	g.fillRegistrationCode(d, before)

	// The codes that the author wrote are reserved first, so that no generated code equals one of them.
	for _, code := range d.codes() {
		g.codes[answer.CodeKey(code)] = true
	}
	g.fillStations(d, before)
	g.fillSecrets(d, before)
	g.reserveAliases(before)

	for i := range d.Clues {
		if ctx.Err() != nil {
			return worker.ErrTimeout
		}
		c := &d.Clues[i]
		earlier := &Clue{}
		if before != nil {
			earlier = cmp.Or(before.ClueOrDeleted(c.ID), earlier)
		}
		g.fillCodes(c, earlier)
		g.fillArea(c, earlier.Location)

		// A phone without a signal goes on sending the ids in its pack. Aliases would make those guesses invalid, and
		// could no longer hide the ids.
		inPacks := len(earlier.Choices) > 0 && before.Offline != ""
		g.fillAliases(c, earlier, d.Shuffles(c) && !inPacks)

		if c.Require != 0 && earlier.Require != 0 {
			answer.KeepParts(c.Answers, earlier.Answers)
		}
	}
	return nil
}

// PrepareCopy makes the document an independent draft. It removes the vouchers, and has Generate replace the
// registration code, the secrets of answers that differ by team, and all generated codes. A code that the author
// chose remains, because it may be the solution of a puzzle, or be painted on a permanent sign.
//
// It must be called before the document is shared between goroutines.
func (d *Document) PrepareCopy() {
	d.State = "draft"
	d.RunName = ""
	d.Meta = ""
	d.ForgetPlay()

	d.RemovePrizeCodes()
	if d.RegistrationCode != "" {
		d.RegistrationCode = GenerateCode
	}

	wasGenerated := (&generator{replaceOld: d.ReplaceOldCodes}).keeps
	for i := range d.Stations {
		if s := &d.Stations[i]; wasGenerated(s.Code) {
			s.Code = ""
		}
	}
	for i := range d.Clues {
		d.Clues[i].Secret = ""
		for _, a := range d.Clues[i].codes() {
			if wasGenerated(a.Value) {
				a.Value = ""
			}
		}
	}
}

// codes returns the clue's answers and nudges that have a code of their own, rather than a station's.
func (c *Clue) codes() []*answer.Answer { return append(codesOf(c.Answers), codesOf(c.Nudges)...) }

func codesOf(list []answer.Answer) (codes []*answer.Answer) {
	for i := range list {
		if list[i].Kind == answer.Code && list[i].Station == "" {
			codes = append(codes, &list[i])
		}
	}
	return codes
}

// generator is the state of one call of Generate.
type generator struct {
	secret  []byte
	codes   map[string]bool // the codes in use, as answer.CodeKey returns them
	aliases map[string]bool // of the previous version, and of the clues so far

	replaceOld bool // earlier codes without a checksum are not kept
}

// newCode derives the code of a station or an answer. It may replace a code from before version 1.0, which has no
// checksum and must reveal nothing about the new code. Such a code was made of the hash's first bytes.
func (g *generator) newCode(format string, args ...any) string {
	random := g.derive(format, args...)
	return answer.NewCheckedCode([answer.CodeBytes]byte(random[answer.CodeBytes:]))
}

// keeps reports whether an earlier code remains if the document leaves it out.
func (g *generator) keeps(code string) bool {
	keptOld := !g.replaceOld && answer.LooksGenerated(code)
	return answer.IsGenerated(code) || keptOld
}

// derive returns 32 bytes that depend only on the secret and the formatted label.
func (g *generator) derive(format string, args ...any) []byte {
	mac := hmac.New(sha256.New, g.secret)
	fmt.Fprintf(mac, format, args...)
	return mac.Sum(nil)
}

// assign gives a code to an answer without one, unless the code is in use.
func (g *generator) assign(a *answer.Answer, code string) {
	if normalized := answer.CodeKey(code); a.Value == "" && !g.codes[normalized] {
		a.Value = code
		g.codes[normalized] = true
	}
}

// fillCodes gives a code to each of the clue's code answers and nudges that has none. earlier is the clue's previous
// version.
func (g *generator) fillCodes(c, earlier *Clue) {
	g.keepCodes(codesOf(c.Answers), codesOf(earlier.Answers))
	g.keepCodes(codesOf(c.Nudges), codesOf(earlier.Nudges))

	// An author replaces a leaked code by choosing a value. If that value is removed later, the new code depends on it,
	// so that the leaked code does not return.
	var chosen []byte
	for _, old := range earlier.codes() {
		if !g.keeps(old.Value) {
			chosen = fmt.Appendf(chosen, " %q", old.Value)
		}
	}

	n := 0
	for _, a := range c.codes() {
		for ; a.Value == ""; n++ {
			// The printed sheet of a code that this edit removes may still exist, so that code is not used again.
			code := g.newCode("code %s %d%s", c.ID, n, chosen)
			if !slices.ContainsFunc(earlier.codes(), func(old *answer.Answer) bool { return old.Value == code }) {
				g.assign(a, code)
			}
		}
	}
}

// keepCodes copies the generated codes of a clue. If it has several, they are told apart by their
// parts, then by their replies, and then by their order.
func (g *generator) keepCodes(codes, earlier []*answer.Answer) {
	// An author revokes a generated code by writing a new value in its place. The revoked code must not be
	// given to another answer, so it is removed from the candidates.
	if len(codes) == len(earlier) {
		earlier = slices.Clone(earlier)
		for i, a := range slices.Backward(codes) {
			known := func(old *answer.Answer) bool { return answer.CodeKey(old.Value) == answer.CodeKey(a.Value) }
			sameAnswer := a.Part == earlier[i].Part && a.Reply == earlier[i].Reply
			if a.Value != "" && sameAnswer && !slices.ContainsFunc(earlier, known) {
				earlier = slices.Delete(earlier, i, i+1)
			}
		}
	}

	for _, same := range []func(a, b *answer.Answer) bool{
		func(a, b *answer.Answer) bool { return a.Part != "" && a.Part == b.Part },
		func(a, b *answer.Answer) bool { return a.Reply == b.Reply },
		func(_, _ *answer.Answer) bool { return true },
	} {
		for _, a := range codes {
			for _, old := range earlier {
				if a.Value == "" && same(a, old) && g.keeps(old.Value) {
					g.assign(a, old.Value)
				}
			}
		}
	}
}

// A location lies between these fractions of its search area's radius from the center.
const (
	minAreaOffset = 0.2
	maxAreaOffset = 0.9
)

// fillArea chooses the center of a search area, so that the location is equally likely to be
// anywhere between the two offsets. It keeps the earlier center if it can. A new one is independent
// of it: two centers in the same direction from the location would reveal it.
func (g *generator) fillArea(c *Clue, earlier *Location) {
	l := c.Location
	if l == nil || l.Show != ShowArea || l.Center != nil {
		return
	}

	radius := l.areaRadius()
	if earlier != nil && earlier.Center != nil {
		if d := geo.Distance(*earlier.Center, *l.Point); d >= minAreaOffset/2*radius && d <= radius {
			l.Center = earlier.Center
			return
		}
	}

	// The area of a ring grows with the square of its radius, so the square is what must be uniform.
	random := g.derive("area %s %v %v", c.ID, *l.Point, radius)
	uniform := func(i int) float64 { return float64(binary.BigEndian.Uint32(random[4*i:])) / (1 << 32) }
	offset := math.Sqrt(
		minAreaOffset*minAreaOffset + uniform(0)*(maxAreaOffset*maxAreaOffset-minAreaOffset*minAreaOffset),
	)
	l.Center = new(l.Point.Move(offset*radius, 360*uniform(1)).Round(6))
}
