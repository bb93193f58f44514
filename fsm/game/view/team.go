package view

import (
	"cmp"
	"fmt"
	"time"

	"cairn/fsm"
	"cairn/fsm/game/joincode"
	"cairn/fsm/game/rules"
)

// Team is the current state of a team.
type Team struct {
	ID       fsm.TeamID `cbor:"1,keyasint,omitempty"`
	Name     string     `cbor:"2,keyasint,omitempty"`
	Kind     TeamKind   `cbor:"3,keyasint,omitempty"`
	Status   TeamStatus `cbor:"4,keyasint,omitempty"`
	Division string     `cbor:"5,keyasint,omitempty"`
	Meta     string     `cbor:"6,keyasint,omitempty"` // a JSON object, or empty
	// SealedCode is empty in a result if the code that the command issued has been replaced.
	SealedCode joincode.Sealed `cbor:"7,keyasint,omitempty"`
	// JoinCode is not encoded; the holder of the key sets it from SealedCode.
	JoinCode joincode.Code `cbor:"-"`
	Created  fsm.Time      `cbor:"8,keyasint,omitempty"`
	// Generation is that of the valid token; in a result, of the token that the command issued.
	Generation uint32        `cbor:"9,keyasint,omitempty"`
	Score      int64         `cbor:"10,keyasint,omitempty"` // after the late penalty
	Penalty    time.Duration `cbor:"11,keyasint,omitempty"` // sum of the time penalties
	Solves     uint32        `cbor:"12,keyasint,omitempty"` // the number of ranked solves
	FinishedAt fsm.Time      `cbor:"13,keyasint,omitempty"` // zero if the team has not finished
	LastSolve  fsm.Time      `cbor:"14,keyasint,omitempty"` // zero if it has no ranked solve
	// ChangedAt is the time of the latest ranked solve, charge or correction; zero before the first.
	ChangedAt fsm.Time `cbor:"15,keyasint,omitempty"`
	Submitted uint32   `cbor:"16,keyasint,omitempty"` // number of submissions
	Listed    bool     `cbor:"17,keyasint,omitempty"` // it is on the leaderboard
	Rank      RankKey  `cbor:"18,keyasint,omitzero"`  // set if the team competes; comparable across partitions
	Version   uint64   `cbor:"19,keyasint,omitempty"` // of the rules in the team's partition

	StartsAt   fsm.Time      `cbor:"20,keyasint,omitempty"` // its own start, assigned or taken; otherwise zero
	TimeLimit  time.Duration `cbor:"21,keyasint,omitempty"` // its own limit; zero if the hunt's limit applies
	Elapsed    time.Duration `cbor:"22,keyasint,omitempty"` // set once it has solved the finish clue
	LatePoints int64         `cbor:"23,keyasint,omitempty"` // deducted from Score
	Clock      *Clock        `cbor:"24,keyasint,omitempty"` // nil in lists

	// Only GetTeam sets these, as of the partition's log time.
	Clues []UnlockedClue `cbor:"25,keyasint,omitempty"` // the unlocked clues in the team's order
	// Route lists the clues of its division's routes in the team's order, including locked clues.
	Route []fsm.ClueID `cbor:"26,keyasint,omitempty"`
	// NextChange is when a clue is offered, unlocks or closes if there is no event until then; zero if no clue does.
	NextChange fsm.Time `cbor:"27,keyasint,omitempty"`
	// Complete means that the team has solved or spent the finish clue. In a hunt without a finish, the team has
	// played, and has no clue left to unlock or to answer. A guess that awaits a judge does not count: it may be
	// anything.
	Complete bool `cbor:"35,keyasint,omitempty"`
	// Keys is nil in a hunt without keys.
	Keys *Keys `cbor:"95,keyasint,omitempty"`

	PackVersion uint64 `cbor:"55,keyasint,omitempty"` // see game.ConfirmPack; zero if no phone has a pack

	// Placing follows from all of the team's own play, so during a freeze it may differ from that of Rank.
	Placing Placing `cbor:"28,keyasint,omitempty"`

	Visitor bool `cbor:"50,keyasint,omitempty"` // see game.CreateTeam.VisitDay

	Categories rules.CategorySet `cbor:"120,keyasint,omitempty"` // without the categories that the hunt no longer has

	Prizes []TeamPrize `cbor:"80,keyasint,omitempty"` // only GetTeam sets it

	ClaimedSolves uint32 `cbor:"61,keyasint,omitempty"` // solves that count at a time that a phone claimed
	// InFinishGrace means that the team has finished, but guesses that were queued still count. Only GetTeam sets it.
	InFinishGrace bool `cbor:"62,keyasint,omitempty"`

	JoinedAt fsm.Time `cbor:"190,keyasint,omitempty"` // of its first phone; zero if no phone has joined

	// VerdictsWithheld means that the team itself may see only the result of WithoutVerdicts.
	VerdictsWithheld bool `cbor:"160,keyasint,omitempty"`

	Trial *Trial `cbor:"161,keyasint,omitempty"` // only GetTeam sets it, for a test team
}

// Trial is the result that an ordinary team would have after the play of a test team.
type Trial struct {
	Score  int64  `cbor:"1,keyasint,omitempty"` // after the late penalty
	Solves uint32 `cbor:"2,keyasint,omitempty"`
}

// TeamKind is the part that a team has in a hunt. Values are stored: append only.
type TeamKind uint8

const (
	Normal    TeamKind = iota
	Test               // may play before the start, and nothing that it does counts
	Guest              // plays like any team, but has no rank and does not count for values and bonuses
	TeamKinds          // the number of kinds
)

// Name returns the name of a valid kind.
func (k TeamKind) Name() string { return nameOf(k, "normal", "test", "guest") }

// TeamStatus controls visibility: only active teams are on leaderboards, and a
// disqualified team cannot play.
type TeamStatus uint8

const (
	Active TeamStatus = iota
	Hidden
	Disqualified
)

// Name returns the name of a valid status.
func (s TeamStatus) Name() string { return nameOf(s, "active", "hidden", "disqualified") }

// Clock is a team's clock at one instant.
type Clock struct {
	State ClockState `cbor:"1,keyasint,omitempty"`
	Start fsm.Time   `cbor:"2,keyasint,omitempty"` // zero if it is not known yet
	// Deadline is the earlier of the team's limit and the hunt's end; zero if neither is set.
	Deadline  fsm.Time      `cbor:"3,keyasint,omitempty"`
	Remaining time.Duration `cbor:"4,keyasint,omitempty"` // until Deadline; set only while paused
	Finished  bool          `cbor:"5,keyasint,omitempty"` // the team has solved the finish clue, ranked or not
}

// Playing reports whether the team's time is running, or would be without a pause.
func (k *Clock) Playing() bool {
	return k.State == ClockRunning || k.State == ClockPaused || k.State == ClockLate
}

// ClockState is the state of a team's play.
type ClockState uint8

const (
	ClockWaiting ClockState = iota // before its start
	ClockReady                     // it may start its clock
	ClockRunning
	ClockPaused
	ClockLate // it plays on past its limit
	ClockFinished
	ClockOver
)

// String returns the state's name in the API.
func (s ClockState) String() string {
	return nameOf(s, "waiting", "ready", "running", "paused", "late", "finished", "over")
}

// ClockStates is the number of clock states.
const ClockStates = int(ClockOver) + 1

// UnlockedClue is a team's state of an unlocked clue.
type UnlockedClue struct {
	ID       fsm.ClueID `cbor:"1,keyasint,omitempty"`
	Attempts uint32     `cbor:"2,keyasint,omitempty"` // incorrect answers
	Limit    uint32     `cbor:"3,keyasint,omitempty"` // of Attempts; 0 means unlimited
	SolvedAt fsm.Time   `cbor:"4,keyasint,omitempty"` // zero if unsolved
	Ranked   bool       `cbor:"5,keyasint,omitempty"` // the solve counts

	UnlockedAt fsm.Time `cbor:"6,keyasint,omitempty"`
	// NextAttemptAt is the end of the last cooldown, which may have passed; zero if there was no cooldown.
	NextAttemptAt fsm.Time `cbor:"7,keyasint,omitempty"`
	Hints         []Hint   `cbor:"8,keyasint,omitempty"`

	Pending  bool    `cbor:"9,keyasint,omitempty"`  // a photo awaits a judge
	Found    uint32  `cbor:"10,keyasint,omitempty"` // the number of parts found; zero if the clue has no parts
	Needed   uint32  `cbor:"11,keyasint,omitempty"` // likewise
	Accepted []Guess `cbor:"12,keyasint,omitempty"`

	Unjudged bool `cbor:"160,keyasint,omitempty"` // it is solved by a photo that a judge has yet to accept

	PageVersion uint64 `cbor:"105,keyasint,omitempty"` // of its PageState

	ClosesAt fsm.Time   `cbor:"13,keyasint,omitempty"` // zero if the clue never closes
	Closed   bool       `cbor:"14,keyasint,omitempty"` // ClosesAt has passed
	Skipped  bool       `cbor:"15,keyasint,omitempty"`
	Skip     *SkipOffer `cbor:"16,keyasint,omitempty"` // nil unless the clue is open and can be skipped

	// Spent means that the team has gone on after wrong answers, and has not solved the clue since. It may have
	// attempts again.
	Spent bool `cbor:"190,keyasint,omitempty"`

	// Away means that the team has yet to arrive. It must not see the task, nor anything about it.
	Away bool `cbor:"20,keyasint,omitempty"`

	// DecaysFrom is set while the points fall with time. It is the unlock, moved forward by the pauses since then.
	DecaysFrom fsm.Time `cbor:"230,keyasint,omitempty"`
	// Decayed is set instead while that time stands still: after the solve, while a photo awaits a judge, and during a
	// pause. It is the points that the clue has lost.
	Decayed int64 `cbor:"231,keyasint,omitempty"`

	// Withheld is the part of the solve's points that a judge has not given.
	Withheld Fraction `cbor:"240,keyasint,omitempty"`

	// Saved means that the team has given its answer, and may not know the verdict yet.
	Saved bool `cbor:"161,keyasint,omitempty"`
}

// Done reports whether the team has solved or skipped the clue, or has used its attempts.
func (c *UnlockedClue) Done() bool {
	outOfAttempts := c.Limit > 0 && c.Attempts >= c.Limit
	return c.SolvedAt != 0 || c.Skipped || outOfAttempts
}

// Guess is a submission that solved a clue or a part of it. Its texts are abbreviated.
type Guess struct {
	Answer   string   `cbor:"1,keyasint,omitempty"`
	Position Position `cbor:"2,keyasint,omitempty"`
	Media    string   `cbor:"3,keyasint,omitempty"`
	Player   string   `cbor:"4,keyasint,omitempty"`
}

// Hint is a team's view of one hint of an unlocked clue. Partitions have no texts, so the serving node adds Text.
type Hint struct {
	ID          string       `cbor:"1,keyasint,omitempty" json:"id"`                    // unique in the clue
	Cost        int64        `cbor:"2,keyasint,omitempty" json:"cost"`                  // its current price in points
	Penalty     fsm.Duration `cbor:"3,keyasint,omitempty" json:"penalty,omitzero"`      // its current price in time, as a duration
	AvailableAt fsm.Time     `cbor:"4,keyasint,omitempty" json:"available_at,omitzero"` // it cannot be taken earlier
	Requires    string       `cbor:"6,keyasint,omitempty" json:"requires,omitempty"`    // the id of a hint that the team has yet to take first
	Taken       bool         `cbor:"5,keyasint,omitempty" json:"taken"`                 // the team has it
	Text        string       `cbor:"-" json:"text,omitempty"`                           // Markdown; present once it is taken
}

// SkipOffer is a team's view of the terms of skipping a clue.
type SkipOffer struct {
	AvailableAt fsm.Time     `cbor:"3,keyasint,omitempty" json:"available_at,omitzero"` // the clue cannot be skipped earlier
	Cost        int64        `cbor:"1,keyasint,omitempty" json:"cost"`                  // the price in points
	Penalty     fsm.Duration `cbor:"2,keyasint,omitempty" json:"penalty,omitzero"`      // the price in time, as a duration
}

// HintResult is the result of TakeHint. Cost and Penalty are what this request
// was charged, so they are zero if the team already had the hint. The serving node adds Text.
type HintResult struct {
	Clue     fsm.ClueID   `cbor:"1,keyasint,omitempty" json:"clue"`             // the clue's id
	Hint     string       `cbor:"2,keyasint,omitempty" json:"hint"`             // the hint's id
	Text     string       `cbor:"-" json:"text"`                                // Markdown
	Cost     int64        `cbor:"3,keyasint,omitempty" json:"cost"`             // points charged for this request
	Penalty  fsm.Duration `cbor:"4,keyasint,omitempty" json:"penalty,omitzero"` // time charged for this request, as a duration
	Score    int64        `cbor:"5,keyasint,omitempty" json:"score"`            // the team's score afterwards
	At       fsm.Time     `cbor:"6,keyasint,omitempty" json:"-"`
	Replayed bool         `cbor:"7,keyasint,omitempty" json:"replayed"` // this is the stored response to an earlier request with the same key

	Receipt string `cbor:"-" json:"receipt,omitempty"` // as in a submission
}

// SkipResult is the result of SkipClue. Cost, Penalty and Unlocked are the effects of
// this request, so they are zero if the clue was already solved or skipped.
type SkipResult struct {
	Clue     fsm.ClueID   `cbor:"1,keyasint,omitempty" json:"clue"`             // the clue's id
	Cost     int64        `cbor:"2,keyasint,omitempty" json:"cost"`             // points charged for this request
	Penalty  fsm.Duration `cbor:"3,keyasint,omitempty" json:"penalty,omitzero"` // time charged for this request, as a duration
	Score    int64        `cbor:"4,keyasint,omitempty" json:"score"`            // the team's score afterwards
	Unlocked ClueIDs      `cbor:"5,keyasint,omitempty" json:"unlocked"`         // the clues that it unlocked
	At       fsm.Time     `cbor:"7,keyasint,omitempty" json:"-"`
	Replayed bool         `cbor:"6,keyasint,omitempty" json:"replayed"` // this is the stored response to an earlier request with the same key

	Receipt string `cbor:"-" json:"receipt,omitempty"` // as in a submission
}

// ClueIDs is a list of clues in the hunt's order.
type ClueIDs []fsm.ClueID

// MarshalJSON writes an empty list as [], because the API has no null. An id has no character that JSON escapes.
func (ids ClueIDs) MarshalJSON() ([]byte, error) {
	b := []byte{'['}
	for i, id := range ids {
		if i > 0 {
			b = append(b, ',')
		}
		b = fmt.Appendf(b, "%q", id)
	}
	return append(b, ']'), nil
}

// GetTeam returns a team with the clues that it has unlocked by the log time. It has the first clues even
// before the start; package show hides them.
type GetTeam struct {
	Team fsm.TeamID `cbor:"1,keyasint,omitempty"`
}

func (GetTeam) Number() Number[*Team] { return 1 }

// CheckToken fails with Unauthenticated if a team's token was revoked. For generation 0 it only checks
// that the team exists.
type CheckToken struct {
	Team       fsm.TeamID `cbor:"1,keyasint,omitempty"`
	Generation uint32     `cbor:"2,keyasint,omitempty"` // of the team's token; 0 for an organizer
}

func (CheckToken) Number() Number[struct{}] { return 2 }

// ListTeams returns the teams whose ids follow After, in that order and without their clues. A search
// may visit every team.
type ListTeams struct {
	Search string     `cbor:"1,keyasint,omitempty"` // a part of the id, name or division, in any case
	After  fsm.TeamID `cbor:"2,keyasint,omitempty"`
	Limit  int        `cbor:"3,keyasint,omitempty"`
	// WholeName lists only the teams whose name has the words of Search, in any case and with any spacing.
	WholeName bool `cbor:"215,keyasint,omitempty"`
}

func (ListTeams) Number() Number[[]Team] { return 3 }
func (q ListTeams) InRange() bool        { return validLimit(q.Limit) }

// FindJoinCode returns the team whose current code is Code, or NotFound.
type FindJoinCode struct {
	Slot fsm.Slot        `cbor:"1,keyasint,omitempty"` // of the unsealed code
	Code joincode.Sealed `cbor:"2,keyasint,omitempty"`
}

func (FindJoinCode) Number() Number[fsm.TeamID] { return 4 }

// FindHuntsByJoinCode returns the partition's hunts in which a team's current code is Code. It finds unloaded hunts
// without loading them, and ignores the hunt of its scope.
type FindHuntsByJoinCode struct {
	Code joincode.Sealed `cbor:"1,keyasint,omitempty"`
}

func (FindHuntsByJoinCode) Number() Number[[]fsm.HuntRef] { return 185 }

// GetStarts returns the assigned starts of the teams that have not played. It visits every team.
type GetStarts struct{}

func (GetStarts) Number() Number[Starts] { return 37 }

// Starts summarizes the starts that ShiftStart would move.
type Starts struct {
	Teams int      `cbor:"1,keyasint,omitempty" json:"teams"`          // the number of such teams
	First fsm.Time `cbor:"2,keyasint,omitempty" json:"first,omitzero"` // the earliest start; absent without teams
	Last  fsm.Time `cbor:"3,keyasint,omitempty" json:"last,omitzero"`  // the latest
}

// Add includes other starts.
func (s *Starts) Add(other Starts) {
	if other.Teams > 0 {
		s.Teams += other.Teams
		s.First = min(cmp.Or(s.First, fsm.Never), other.First)
		s.Last = max(s.Last, other.Last)
	}
}

// WasPlayed reports whether a team had played by a time. Test teams do not count, and neither does play that a reset
// has discarded or that precedes the hunt's start.
type WasPlayed struct {
	By fsm.Time `cbor:"1,keyasint,omitempty"`
}

func (WasPlayed) Number() Number[bool] { return 197 }

// GetDeadlines returns the deadlines of the teams on the leaderboard. It visits teams until their deadlines differ.
type GetDeadlines struct{}

func (GetDeadlines) Number() Number[Deadlines] { return 190 }

// Deadlines is the range of the times at which the clocks of some teams end. The zero value is that of no teams.
type Deadlines struct {
	First fsm.Time `cbor:"1,keyasint,omitempty"`
	Last  fsm.Time `cbor:"2,keyasint,omitempty"` // never if a team has no deadline
}

// deadlineSpread is how far apart deadlines may be and still count as the same deadline. A clock that starts when the
// hunt leaves draft starts when the team's partition learns of that, and partitions do not learn it at the same
// instant.
const deadlineSpread = fsm.Time(5 * time.Second / time.Microsecond)

// Add includes other teams.
func (d *Deadlines) Add(other Deadlines) {
	if other.First != 0 {
		d.First = min(cmp.Or(d.First, fsm.Never), other.First)
		d.Last = max(d.Last, other.Last)
	}
}

// Differ reports whether the teams lack a common deadline: a team has no deadline, or the deadlines are more than
// deadlineSpread apart.
func (d Deadlines) Differ() bool { return d.Last == fsm.Never || d.Last-d.First > deadlineSpread }
