package document

import (
	"fmt"
	"math"
	"slices"

	"cairn/cluster/hunt/document/answer"
	"cairn/cluster/hunt/document/geo"
	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/fsm/game/view"
)

// Matcher matches guesses against the answers of one version of a hunt. It is immutable and safe
// for concurrent use.
type Matcher struct {
	hunt     fsm.HuntID
	series   fsm.HuntID
	clues    map[fsm.ClueID]*clueMatcher
	codes    map[string][]fsm.ClueID // those that identify their clues, by answer.CodeKey
	hasCodes bool
}

type clueMatcher struct {
	answers      *answer.Matcher
	parts        []uint32 // by answer; nil if any answer solves the clue
	location     *Location
	maxAccuracyM float64
	hasShortCode bool
	arrival      *arrivalMatcher // nil if the clue needs none
	open         bool
}

// NewMatcher prepares the answers of a valid document for lookup.
func NewMatcher(d *Document) *Matcher {
	m := &Matcher{
		hunt: d.ID, series: d.Series,
		clues: make(map[fsm.ClueID]*clueMatcher, len(d.Clues)), codes: map[string][]fsm.ClueID{},
	}
	for i := range d.Clues {
		c := &d.Clues[i]
		cm := &clueMatcher{
			answers: answer.NewMatcher(d.Guessable(c)), location: c.Location, maxAccuracyM: c.maxAccuracyM(),
			arrival: newArrivalMatcher(d, c),
			open:    c.HasKind(answer.Open),
		}
		if parts, _ := c.parts(); parts != nil {
			cm.parts = make([]uint32, len(c.Answers))
			for _, p := range parts {
				for _, j := range p.Answers {
					cm.parts[j] = p.ID
				}
			}
		}
		for _, a := range c.codes() {
			if a.Value == "" {
				continue
			}
			m.hasCodes = true
			cm.hasShortCode = cm.hasShortCode || answer.IsShortCode(a.Value)
			if !d.needsClue(c, a.Value) {
				m.addCode(a.Value, c.ID)
			}
		}
		for _, id := range c.Stations() {
			if s := d.Station(id); s != nil && s.Code != "" {
				m.hasCodes = true
				m.addCode(s.Code, c.ID)
			}
		}
		m.clues[c.ID] = cm
	}
	return m
}

func (m *Matcher) addCode(code string, clue fsm.ClueID) {
	if key := answer.CodeKey(code); !slices.Contains(m.codes[key], clue) {
		m.codes[key] = append(m.codes[key], clue)
	}
}

// Match sets the fields of s that describe the outcome of matching, except for the version. The answer must
// be empty or have passed CheckAnswer.
//
// Match does not know which clues the team has unlocked. A guess that cannot be judged is therefore
// not an error but an outcome, which the state machine reports only for an unlocked clue. A guess
// for a clue that does not exist is Wrong.
func (m *Matcher) Match(s *game.Submit) {
	s.Match = game.Wrong
	s.Digest = 0
	s.Reply = ""
	s.Target = ""
	s.Part = 0
	s.Distance = 0
	s.Others = nil
	if s.Media == "" {
		s.Form = 0
	}
	if s.Clue != "" {
		m.clues[s.Clue].match(s)
		return
	}
	code, digest, err := answer.ReadCode(string(m.hunt), string(m.series), s.Answer)
	switch {
	case !m.hasCodes:
		s.Match = game.Malformed
		s.Reply = "clue: is missing; only a code identifies its clue, and this hunt has none"
	case err != nil:
		s.Match = game.Malformed
		s.Reply = err.Error()
	default:
		m.matchTargets(s, m.targets(code))
		s.Digest = digest // the same for a locked clue as for none
	}
}

func (m *Matcher) matchTargets(s *game.Submit, clues []fsm.ClueID) {
	if len(clues) == 0 {
		return
	}
	for _, clue := range clues[1:] {
		other := game.Submit{Answer: s.Answer, Position: s.Position}
		m.clues[clue].match(&other)
		s.Others = append(s.Others, game.Target{Clue: clue, Match: other.Match, Reply: other.Reply, Part: other.Part})
	}
	s.Target = clues[0]
	m.clues[s.Target].match(s)
}

// targets returns the clues of a code that was sent without one, in the hunt's order. A qualified code counts for
// the clue that it names even if it is wrong, so it spends an attempt.
func (m *Matcher) targets(code string) []fsm.ClueID {
	if clues, ok := m.codes[answer.CodeKey(code)]; ok {
		return clues
	}
	clue := fsm.ClueID(answer.CodeQualifier(code))
	if c := m.clues[clue]; c != nil && c.hasShortCode {
		return []fsm.ClueID{clue}
	}
	return nil
}

// needsClue reports whether a code is accepted only together with its clue. An unknown code counts
// against no clue, so a team could otherwise search for a short one despite the clue's limits.
func (d *Document) needsClue(c *Clue, code string) bool {
	restricted := d.attemptLimit(c) > 0 || c.Attempts.Cooldown.Value != Cooldown{}
	return restricted && answer.IsShortCode(code)
}

// PrintedCodes returns a clue's own codes, in a form that identifies the clue. It omits those of stations.
func (d *Document) PrintedCodes(c *Clue) []string {
	var codes []string
	for _, a := range codesOf(c.Answers) {
		code := a.Value
		if d.needsClue(c, code) {
			code = answer.QualifyCode(string(c.ID), code)
		}
		codes = append(codes, code)
	}
	return codes
}

// match does nothing if c is nil.
func (c *clueMatcher) match(s *game.Submit) {
	if c == nil {
		return
	}
	if c.open && s.Answer != "" {
		s.Form = view.FormText
	}
	g := answer.Guess{Text: s.Answer, Media: s.Media, Video: s.Form == view.FormVideo}
	if p := s.Position; p.Valid {
		g.Located = true
		g.AccuracyM = float64(p.Accuracy) / 1000
		g.Position = geo.Point{Lat: float64(p.Lat) / view.Degree, Lon: float64(p.Lon) / view.Degree}
	}
	if c.arrival != nil && c.arrival.match(s, g) {
		return
	}
	if s.Match, s.Reply = c.checkPresence(g); s.Match != game.Wrong {
		return
	}
	r := c.answers.Match(g)
	s.Match = r.Match
	s.Digest = r.Digest
	s.Reply = r.Reply
	if r.Match == game.Correct && c.parts != nil {
		s.Part = c.parts[r.Index]
	}
	// Three distances to a hidden point would locate it, so only a visible pin is measured.
	missed := r.Match == game.Wrong || r.Match == game.NearMiss
	if l := c.location; missed && g.IsCheckIn() && l != nil && l.Point != nil && l.Show == ShowExact {
		s.Distance = uint64(math.Round(1000 * geo.Distance(*l.Point, g.Position)))
	}
}

// checkPresence enforces required_within_m. It returns Wrong if matching may proceed.
func (c *clueMatcher) checkPresence(g answer.Guess) (game.Match, string) {
	l := c.location
	if l == nil || l.RequiredWithinM == 0 {
		return game.Wrong, ""
	}
	if !g.Located {
		return game.NotThere, fmt.Sprintf(
			"this clue takes guesses only within %g m of its place; send your position with the guess",
			l.RequiredWithinM,
		)
	}
	return l.checkWithin(g, l.RequiredWithinM, c.maxAccuracyM)
}

// checkWithin returns Wrong if a position is accurate enough and within a distance, and else why it is not.
func (l *Location) checkWithin(g answer.Guess, withinM, maxAccuracyM float64) (game.Match, string) {
	if err := answer.CheckAccuracy(g.AccuracyM, maxAccuracyM); err != nil {
		return game.PoorFix, err.Error()
	}
	switch d := geo.Distance(*l.Point, g.Position); {
	case d <= withinM:
		return game.Wrong, ""
	case d <= withinM+g.AccuracyM:
		return game.NearMiss, answer.NearMissReply(g.AccuracyM)
	case l.Show == ShowExact:
		return game.NotThere, fmt.Sprintf("you are %.0f m from this clue's place; go within %g m of it and try again",
			math.Ceil(d), withinM)
	}
	return game.NotThere, fmt.Sprintf("you are not at this clue's place; go within %g m of it and try again", withinM)
}
