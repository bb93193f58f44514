// Package match matches guesses against the clues of a hunt. It does not depend on package document, so that
// phones can run it without the document reader.
package match

import (
	"math"
	"slices"

	"cairn/cluster/hunt/document/answer"
	"cairn/cluster/hunt/document/geo"
	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/fsm/game/view"
	"cairn/fsm/message"
)

// Hunt is what matching needs to know about a hunt, apart from its clues.
type Hunt struct {
	ID       string
	Series   string // the id of the first run, or empty
	HasCodes bool
}

// Matchable is the part of a clue that is needed to match a submission: its answers, parts, codes and place.
type Matchable struct {
	answer.Guessable
	Parts   []uint32 // by answer; nil if any answer solves the clue
	Open    bool     // it takes free text for a judge
	Arrival Arrival

	Codes        []string // the answer.CodeKey of each code that identifies the clue
	HasShortCode bool

	UsesPosition    bool
	Place           *geo.Point // nil if it has none
	Pinned          bool       // teams see Place
	Area            *Area      `json:",omitempty"` // set only with FreeMisses
	RequiredWithinM float64
	MaxAccuracyM    float64
}

// Arrival describes the submissions with which a team arrives at a clue. It is zero if the clue needs none.
type Arrival struct {
	WithinM      float64
	MaxAccuracyM float64
	Code         string // the answer.CodeKey of the station, if there is one
	// WithClue means that the code also counts in a guess that names the clue. Before the arrival, such guesses are
	// rejected without a cooldown, so a team could search for a short code.
	WithClue bool
}

// Matcher matches guesses against the answers of one version of a hunt. It is immutable and safe
// for concurrent use.
type Matcher struct {
	hunt  Hunt
	clues map[fsm.ClueID]*clueMatcher
	codes map[string][]fsm.ClueID // those that identify their clues, by answer.CodeKey

	scansAtPlace bool // some clue takes its code only near its place
}

type clueMatcher struct {
	*Matchable
	answers *answer.Matcher

	// checkInReachM is the greatest distance from Place at which a check-in can be correct. It is 0 if the answers
	// are not at Place; see reachOfCheckIn.
	checkInReachM float64
}

// New prepares valid clues, which are in the hunt's order, for lookup. It retains them.
func New(hunt Hunt, clues []*Matchable) *Matcher {
	m := &Matcher{
		hunt:  hunt,
		clues: make(map[fsm.ClueID]*clueMatcher, len(clues)),
		codes: map[string][]fsm.ClueID{},
	}
	for _, c := range clues {
		id := fsm.ClueID(c.ID)
		m.clues[id] = &clueMatcher{c, answer.NewMatcher(&c.Guessable), c.reachOfCheckIn()}
		m.scansAtPlace = m.scansAtPlace || (c.RequiredWithinM != 0 && len(c.Codes) > 0)
		for _, code := range c.Codes {
			if !slices.Contains(m.codes[code], id) {
				m.codes[code] = append(m.codes[code], id)
			}
		}
	}
	return m
}

// Clue returns what New was given for a clue, or nil. The caller must not change it.
func (m *Matcher) Clue(id fsm.ClueID) *Matchable {
	if c := m.clues[id]; c != nil {
		return c.Matchable
	}
	return nil
}

// Match sets the fields of s that describe the outcome of matching, except for the version. The answer must
// be empty or have passed input.CheckAnswer.
//
// Match does not know which clues the team has unlocked. A guess that cannot be judged is therefore
// not an error but an outcome, which the state machine reports only for an unlocked clue. A guess
// for a clue that does not exist is Wrong.
//
// The result is s.Reply as a message, which can be translated.
func (m *Matcher) Match(s *game.Submit) (reply message.Message) {
	// s may have been matched before, against another version of the hunt.
	s.Match = game.Wrong
	s.Digest = 0
	s.Target = ""
	s.Part = 0
	s.Distance = 0
	s.Others = nil
	if s.Media == "" {
		s.Form = 0
	}

	if s.Clue != "" {
		reply = m.clues[s.Clue].match(s)
	} else {
		reply = m.matchCode(s)
	}
	s.Reply = reply.Text
	return reply
}

// matchCode matches a guess without a clue. That must be a code, which identifies its clues.
func (m *Matcher) matchCode(s *game.Submit) (reply message.Message) {
	code, digest, err := answer.ReadCode(m.hunt.ID, m.hunt.Series, s.Answer)
	switch {
	case !m.hunt.HasCodes:
		s.Match = game.Malformed
		reply = message.Plain("clue: is missing; only a code identifies its clue, and this hunt has none")
	case err != nil:
		s.Match = game.Malformed
		reply = message.Of(err)
	default:
		reply = m.matchTargets(s, m.targets(code))

		// The digest depends on the code alone, so a locked clue's code cannot be told from an unknown one.
		s.Digest = digest
	}
	return reply
}

// matchTargets matches a code against each of its clues. Several clues may share a station, and only the state
// machine knows which of them the team has open, so s carries the outcomes of all.
func (m *Matcher) matchTargets(s *game.Submit, clues []fsm.ClueID) (reply message.Message) {
	if len(clues) == 0 {
		return message.Message{}
	}
	for _, clue := range clues[1:] {
		other := game.Submit{Answer: s.Answer, Position: s.Position}
		other.Reply = m.clues[clue].match(&other).Text
		s.Others = append(s.Others, game.Target{Clue: clue, Match: other.Match, Reply: other.Reply, Part: other.Part})
	}
	s.Target = clues[0]
	return m.clues[s.Target].match(s)
}

// targets returns the clues of a code that was sent without one, in the hunt's order. A qualified code counts for
// the clue that it names even if it is wrong, so it spends an attempt.
func (m *Matcher) targets(code string) []fsm.ClueID {
	if clues, ok := m.codes[answer.CodeKey(code)]; ok {
		return clues
	}
	clue := fsm.ClueID(answer.CodeQualifier(code))
	if c := m.clues[clue]; c != nil && c.HasShortCode {
		return []fsm.ClueID{clue}
	}
	return nil
}

// WrongAnswer reports whether a text is neither accepted nor foreseen as a nudge by a clue, wherever it was
// sent from. The result has its digest, and says whether it is a near miss.
func (m *Matcher) WrongAnswer(clue fsm.ClueID, team fsm.TeamID, text string) (r answer.Result, wrong bool) {
	c := m.clues[clue]
	if c == nil {
		return r, false
	}
	r = c.answers.Match(answer.Guess{Text: text, Team: string(team)})
	return r, r.Match == game.Wrong || r.NearMiss
}

// MatchAnywhere returns the outcome of a text for a clue, as if the clue took guesses at any place.
func (m *Matcher) MatchAnywhere(clue fsm.ClueID, team fsm.TeamID, text string) game.Target {
	r, _ := m.WrongAnswer(clue, team, text)
	target := game.Target{Clue: clue, Match: r.Match}
	if r.Match == game.Correct && m.clues[clue].Parts != nil {
		target.Part = m.clues[clue].Parts[r.Index]
	}
	return target
}

// Compare is answer.Matcher.Compare for a result of WrongAnswer.
func (m *Matcher) Compare(clue fsm.ClueID, text string, r answer.Result) answer.Comparison {
	if c := m.clues[clue]; c != nil {
		return c.answers.Compare(text, r)
	}
	return answer.Comparison{}
}

// IgnoresPosition reports whether a matched submission has a position that its clue does not use.
func (m *Matcher) IgnoresPosition(s *game.Submit) bool {
	// The organizer may have mistyped a station's code, or given it to the wrong clue. After the correction, a rejudge
	// can count the scan only if it knows where the team was.
	if s.Clue == "" && m.scansAtPlace {
		return false
	}
	return s.Position.Valid && !slices.ContainsFunc(s.Targets(), func(t game.Target) bool {
		c := m.clues[t.Clue]
		return c != nil && c.UsesPosition
	})
}

// match sets the outcome of s for this clue, and returns the reply. It does nothing if c is nil.
func (c *clueMatcher) match(s *game.Submit) (reply message.Message) {
	if c == nil {
		return message.Message{}
	}

	g := answer.Guess{Text: s.Answer, Media: s.Media, Video: s.Form == view.FormVideo, Team: string(s.Team)}

	// A guess without a team's token comes from staff, who know the ids of choices, or from a journal, whose guesses
	// may be older than the aliases. Late play that staff have accepted is still the team's.
	g.NeedsAliases = s.Generation != 0 || s.Accepted

	if p := s.Position; p.Valid {
		g.Located = true
		g.AccuracyM = float64(p.Accuracy) / 1000
		g.Position = geo.Point{Lat: float64(p.Lat) / view.Degree, Lon: float64(p.Lon) / view.Degree}
	}

	if reply, isArrival := c.matchArrival(s, g); isArrival {
		return reply
	}

	// A station's code is not an open answer. With that form, the scan would reveal in the timeline that it belongs to
	// a locked clue, and at a shared station it would send another clue's solve to the judges.
	if c.Open && s.Answer != "" {
		s.Form = view.FormText
	}
	r := c.answers.Match(g)

	// A scan has its part also if it misses the place. If the team has found that part, the scan is for another clue.
	if r.Match == game.Correct && c.Parts != nil {
		s.Part = c.Parts[r.Index]
	}

	// A clue may take guesses only at its place. A guess that cannot be judged is rejected without a record. If that
	// happened only at the place, a team could search for the place without a trace, so such a guess skips the check.
	if r.Match != game.Malformed && r.Match != game.PoorFix {
		if s.Match, reply = c.checkPresence(g); s.Match != game.Wrong {
			return reply
		}
	}

	s.Match = r.Match
	s.Digest = r.Digest

	// Three distances to a hidden point would locate it, so only a visible pin is measured.
	missed := r.Match == game.Wrong || r.Match == game.MaybeThere
	if missed && g.IsCheckIn() && c.Place != nil && c.Pinned {
		s.Distance = uint64(math.Round(1000 * geo.Distance(*c.Place, g.Position)))
	}

	if r.Match == game.Wrong && g.IsCheckIn() && c.checkInReachM > 0 && c.isOnTheWay(g.Position, c.checkInReachM) {
		s.Match = game.OnTheWay
		return c.onTheWayReply(g.Position)
	}
	return r.Reply
}

// checkPresence enforces required_within_m. It returns Wrong if matching may proceed.
func (c *clueMatcher) checkPresence(g answer.Guess) (game.Match, message.Message) {
	if c.RequiredWithinM == 0 {
		return game.Wrong, message.Message{}
	}
	if !g.Located {
		return game.NotThere, message.New(
			"this clue takes guesses only within %g m of its place; send your position with the guess",
			c.RequiredWithinM,
		)
	}
	return c.checkWithin(g, c.RequiredWithinM, c.MaxAccuracyM)
}

// checkWithin returns Wrong if a position is accurate enough and within a distance, and else why it is not.
func (c *clueMatcher) checkWithin(g answer.Guess, withinM, maxAccuracyM float64) (game.Match, message.Message) {
	if err := answer.CheckAccuracy(g.AccuracyM, maxAccuracyM); err != nil {
		return game.PoorFix, message.Of(err)
	}

	missed := game.NotThere
	if c.isOnTheWay(g.Position, withinM) {
		missed = game.OnTheWay
	}
	switch d := geo.Distance(*c.Place, g.Position); {
	case d <= withinM:
		return game.Wrong, message.Message{}
	case d <= withinM+g.AccuracyM:
		return game.MaybeThere, answer.MaybeThereReply(g.AccuracyM)
	case c.Pinned:
		return missed, message.New("you are %.0f m from this clue's place; go within %g m of it and try again",
			math.Ceil(d), withinM)
	}
	return missed, message.New("you are not at this clue's place; go within %g m of it and try again", withinM)
}

// matchArrival reports whether g is an arrival or a check-in that missed. If so, it sets the outcome of s.
func (c *clueMatcher) matchArrival(s *game.Submit, g answer.Guess) (reply message.Message, isArrival bool) {
	a := &c.Arrival
	if a.WithinM != 0 && g.IsCheckIn() {
		s.Match, reply = c.checkWithin(g, a.WithinM, a.MaxAccuracyM)
		if s.Match == game.Wrong {
			s.Match = game.Arrived
		}
		return reply, true
	}

	unexpectedClue := s.Clue != "" && !a.WithClue
	if a.Code == "" || unexpectedClue {
		return reply, false
	}
	code, digest, err := answer.ReadCode(c.Hunt, c.Series, g.Text)
	if err != nil || answer.CodeKey(code) != a.Code {
		return reply, false
	}
	s.Match = game.Arrived
	s.Digest = digest
	return reply, true
}
