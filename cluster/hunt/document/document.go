package document

import (
	"cmp"
	"sync"
	"time"

	"cairn/cluster/hunt/document/answer"
	"cairn/fsm"
	"cairn/fsm/game/rules"
)

// Limits of a document. Exceeding MaxDocument or MaxRules is TooLarge. Exceeding any other is
// Invalid, with the path of the offending value.
const (
	MaxDocument       = 16 << 20 // bytes of the whole document
	MaxValues         = 500_000  // JSON values per document; bounds the parser's memory
	MaxNesting        = 64       // depth of nested lists and objects
	MaxClues          = 2_000
	MaxTeams          = 1_000_000 // largest max_teams
	MaxRounds         = 500
	MaxAnswers        = 1_000          // answers per clue, and nudges per clue
	MaxHints          = rules.MaxHints // per clue
	MaxText           = 64 << 10       // bytes of a description, prompt, solution or hint
	MaxNameChars      = 200            // characters of a name or title
	MaxAnswerChars    = 1_000          // characters of an answer
	MaxPoints         = 1_000_000      // a clue's points, and a hint's cost
	MaxAttempts       = 1_000_000      // attempt limit of a clue
	MaxConditionDepth = 16             // depth of nested conditions
	MaxConditions     = 250_000        // conditions of all clues, with rounds expanded
	MaxRules          = 240 << 10      // bytes of encoded rules, which must fit in one log entry
)

// DefaultMaxTeams is the max_teams of a hunt that sets none.
const DefaultMaxTeams = 500

// Document is a parsed hunt with defaults applied. It is immutable and safe for concurrent use.
type Document struct {
	ID               fsm.HuntID
	Title            string // up to MaxNameChars; empty: show the id
	Description      string
	Public           bool     // anyone may read the public view and the board, unless the hunt is a draft
	OpenRegistration bool     // teams may register themselves
	RegistrationCode string   // required of teams that register themselves; empty: none
	MaxTeams         int      // self-registration stops at this many teams; 0: DefaultMaxTeams
	State            string   // initial state; see ParseState
	StartsAt         fsm.Time // zero: already started
	EndsAt           fsm.Time // zero: never
	UnrankedAfterEnd bool     // record late submissions as unranked instead of rejecting them
	FreezeAt         fsm.Time // from then on only organizers see the effect of play; zero: never
	RevealAtEnd      bool     // the freeze ends with the hunt
	Ranking          []string // any of points, solves, finish, last_solve, last_score, elapsed; most significant first
	FinishClue       fsm.ClueID
	Map              *Map // nil: none
	Clock            rules.Clock
	Privacy          Privacy
	Rounds           []Round
	Clues            []Clue

	Normalize answer.Normalization // default for answers and nudges
	Attempts  Attempts             // default for clues

	explicitRanking bool // the document sets a ranking, so no default replaces it

	indexOnce sync.Once
	index     map[fsm.ClueID]int
	sizesOnce sync.Once
	sizes     map[string]RoundSize
}

// Round groups clues. Its condition must hold for any of its clues to be unlocked.
type Round struct {
	ID          string
	Title       string // empty: show the id
	Description string // Markdown
	Unlock      Condition

	// If Open is not 0, the round is a route: a team has that many of its clues at a time.
	Open   int
	Spread bool // each team has an order of its own
}

// Clue is one puzzle.
type Clue struct {
	ID       fsm.ClueID
	Round    string // empty: none
	Title    string // empty: show the id
	Prompt   string // Markdown
	Solution string // Markdown, shown once the hunt is closed
	Points   int64
	Answers  []answer.Answer // accepted
	Nudges   []answer.Answer // near misses, which return their reply and cost no attempt
	Unlock   Condition
	Hints    []Hint
	Files    []File
	Attempts Attempts
	ClosesAt fsm.Time    // zero: never
	Skip     *rules.Skip // nil: the clue cannot be skipped

	Scoring     *Scoring // nil: the clue is always worth Points
	FirstSolves []int64  // bonuses of the first teams to solve it

	Require  int       // how many parts solve the clue: 0 for any answer, RequireAll, or at least 2
	Choices  []Choice  // of its answers of kind choice
	Location *Location // nil: none
	Tags     []string
	Meta     string // JSON for the organizer's own apps, visible to teams; empty: none
}

// Hint is help that a team can buy. Hints are taken in any order.
type Hint struct {
	ID      string
	Text    string        // Markdown
	Cost    int64         // points
	Penalty time.Duration // added to the team's elapsed time
	After   time.Duration // from the team's unlock of the clue until the hint is available
}

// Condition determines when a clue or round unlocks for a team. The zero Condition always holds.
// The operators are those of the compiled form, except that AtLeast may use Round instead of Of.
type Condition struct {
	Op    rules.CondOp
	Clue  fsm.ClueID    // Solved, SinceSolve, SinceUnlock
	K     int           // AtLeast, MinScore, MinSolves: the required number, at least 1
	Delay time.Duration // SinceStart, SinceSolve, SinceUnlock
	At    fsm.Time      // AtTime
	Of    []Condition   // All, Any, AtLeast
	Round string        // AtLeast: count the clues of this round
}

// states are the state names, indexed by game.State.
var states = [...]string{"open", "draft", "paused", "closed"}

// defaultRanking applies to a document that sets no ranking.
var defaultRanking = []string{"points", "last_score"}

// criteria are the names of the ranking criteria, indexed by game.Criterion.
var criteria = [...]string{"points", "solves", "finish", "last_solve", "last_score", "elapsed"}

// ParseState returns the state with the given API name, and whether there is one.
func ParseState(word string) (s rules.State, ok bool) {
	for i, w := range states {
		if w == word {
			return rules.State(i), true
		}
	}
	return 0, false
}

// newDocument returns a document with all defaults.
func newDocument() *Document {
	return &Document{State: states[rules.Open], Ranking: defaultRanking}
}

// Clue returns the clue with the given ID, or nil.
func (d *Document) Clue(id fsm.ClueID) *Clue {
	d.indexOnce.Do(func() {
		d.index = make(map[fsm.ClueID]int, len(d.Clues))
		for i := range d.Clues {
			d.index[d.Clues[i].ID] = i
		}
	})
	if i, ok := d.index[id]; ok {
		return &d.Clues[i]
	}
	return nil
}

// DisplayTitle is the title, or the id of a hunt without one.
func (d *Document) DisplayTitle() string { return cmp.Or(d.Title, string(d.ID)) }

// DisplayTitle is the title, or the id of a round without one.
func (r *Round) DisplayTitle() string { return cmp.Or(r.Title, r.ID) }

// DisplayTitle is the title, or the id of a clue without one.
func (c *Clue) DisplayTitle() string { return cmp.Or(c.Title, string(c.ID)) }
