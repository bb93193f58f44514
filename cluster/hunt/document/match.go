package document

import (
	"cairn/cluster/hunt/document/answer"
	"cairn/cluster/hunt/document/match"
)

// NewMatcher prepares the answers of a valid document for lookup.
func NewMatcher(d *Document) *match.Matcher { return match.New(d.Matchable()) }

// Matchable returns the arguments of match.New. The lists of answers and nudges are shared with d.
func (d *Document) Matchable() (match.Hunt, []*match.Matchable) {
	hunt := match.Hunt{ID: string(d.ID), Series: string(d.Series)}
	clues := make([]*match.Matchable, len(d.Clues))
	for i := range d.Clues {
		clues[i] = d.matchableClue(&d.Clues[i])
		hunt.HasCodes = hunt.HasCodes || clues[i].HasShortCode || len(clues[i].Codes) > 0
	}
	return hunt, clues
}

func (d *Document) matchableClue(c *Clue) *match.Matchable {
	m := &match.Matchable{
		Guessable:    *d.Guessable(c),
		Open:         c.HasKind(answer.Open),
		Arrival:      d.matchableArrival(c),
		UsesPosition: c.UsesPosition(),
		MaxAccuracyM: c.maxAccuracyM(),
	}
	m.Units = m.NamedUnits(d.InAllLanguages(under(at("clues", d.clueIndex()[c.ID]), "prompt"), c.Prompt))
	if l := c.Location; l != nil {
		m.Place = l.Point
		m.Pinned = l.Show == ShowExact
		m.RequiredWithinM = l.RequiredWithinM
		if d.FreeMisses && l.Show == ShowArea && l.Center != nil {
			m.Area = &match.Area{Center: *l.Center, RadiusM: l.areaRadius()}
		}
	}

	// A phone without a signal may still offer a deleted choice. That guess is wrong and not malformed: in a quiz, the
	// phone has gone on to the next question, whose answer would be lost if this guess were rejected.
	if len(c.Choices) > 0 {
		addChoices(&m.Guessable, c.AllChoices()[len(c.Choices):])
	}

	if parts, _ := c.parts(); parts != nil {
		m.Parts = make([]uint32, len(c.Answers))
		for _, p := range parts {
			for _, j := range p.Answers {
				m.Parts[j] = p.ID
			}
		}
	}

	for _, a := range c.codes() {
		if a.Value == "" {
			continue
		}
		m.HasShortCode = m.HasShortCode || answer.IsShortCode(a.Value)
		if !d.CodeNeedsClue(c, a.Value) {
			m.Codes = append(m.Codes, answer.CodeKey(a.Value))
		}
	}
	for _, id := range c.Stations() {
		if s := d.Station(id); s != nil && s.Code != "" {
			m.Codes = append(m.Codes, answer.CodeKey(s.Code))
		}
	}
	return m
}

// CodeNeedsClue reports whether a code is accepted only together with its clue. An unknown code counts
// against no clue, so a team could otherwise search for a short one despite the clue's limits.
func (d *Document) CodeNeedsClue(c *Clue, code string) bool {
	restricted := d.attemptLimit(c) > 0 || c.Attempts.Cooldown.Value != Cooldown{}
	return restricted && answer.IsShortCode(code)
}

// PrintedCodes returns a clue's own codes, in a form that identifies the clue. It omits those of stations.
func (d *Document) PrintedCodes(c *Clue) []string {
	var codes []string
	for _, a := range codesOf(c.Answers) {
		code := a.Value
		if d.CodeNeedsClue(c, code) {
			code = answer.QualifyCode(string(c.ID), code)
		}
		codes = append(codes, code)
	}
	return codes
}
