package rest

import (
	"encoding/json"

	"cairn/fsm"
)

// Endpoints for play.
var (
	ImportSubmissions = declare[HuntPath, BatchLine, BatchResult](Operation{
		ID: "importSubmissions", Method: "POST", Path: huntPath + "/submissions:batch", Access: AccessOrganize,
		Summary: "Import submissions",
		Doc: "Each line has one result line, in the same order. A line waits for the result of its team's " +
			"previous line. Cooldowns do not apply. Behind a proxy, send finite requests and match results by " +
			"key.",
		Idempotent: true, Batch: true,
	})
	ListClues = declare[CluesParams, None, Clues](Operation{
		ID: "listClues", Method: "GET", Path: teamPath + "/clues", Access: AccessTeam,
		Summary:   "List a team's unlocked clues",
		Doc:       "Locked clues are absent.",
		Localized: true,
	})
	SubmitGuess = declare[TeamPath, NewSubmission, Submission](Operation{
		ID: "submitGuess", Method: "POST", Path: teamPath + "/submissions", Access: AccessPlay,
		Summary: "Submit an answer, a code, a check-in or a photo",
		Doc: "A wrong guess is a 200 response with its verdict. Every verdict is recorded, and a retry with the " +
			"same key gets the same response from any node. Errors are not recorded.",
		Errors: []fsm.Kind{
			fsm.HuntNotOpen, fsm.HuntPaused, fsm.HuntOver, fsm.ClueLocked, fsm.ClueClosed, fsm.AttemptsExhausted,
			fsm.Cooldown, fsm.PoorFix, fsm.NotThere, fsm.NotArrived, fsm.WouldFinish, fsm.KeyReused, fsm.BudgetExceeded,
			fsm.Conflict,
		},
		Keyed: true, MaxBody: MaxBody,
		Localized: true,
	})
	ListTeamSubmissions = declare[TeamPage, None, Submissions](Operation{
		ID: "listTeamSubmissions", Method: "GET", Path: teamPath + "/submissions", Access: AccessTeam,
		Summary:   "List a team's submissions, newest first",
		Localized: true,
	})
	StartClock = declare[TeamPath, NewStart, Team](Operation{
		ID: "startClock", Method: "POST", Path: teamPath + "/start", Access: AccessTeam,
		Summary: "Start a team's clock; repeating it has no effect",
		Errors: []fsm.Kind{
			fsm.HuntNotOpen, fsm.HuntPaused, fsm.HuntOver, fsm.Conflict, fsm.KeyReused, fsm.BudgetExceeded,
		},
		Keyed: true, OptionalBody: true,
	})
	BuyClue = declare[TeamPath, NewPurchase, Purchase](Operation{
		ID: "buyClue", Method: "POST", Path: teamPath + "/purchases", Access: AccessTeam,
		Summary: "Spend keys to unlock an offered clue; the team is charged once",
		Errors: []fsm.Kind{
			fsm.HuntNotOpen, fsm.HuntPaused, fsm.HuntOver, fsm.ClueLocked, fsm.ClueClosed, fsm.NotEnoughKeys,
			fsm.AttemptsExhausted, fsm.Conflict, fsm.KeyReused, fsm.BudgetExceeded,
		},
		Keyed: true,
	})
	SkipClue = declare[TeamPath, NewSkip, Skip](Operation{
		ID: "skipClue", Method: "POST", Path: teamPath + "/skips", Access: AccessTeam,
		Summary: "Give up a clue and unlock what its solve would; the team is charged once",
		Errors: []fsm.Kind{
			fsm.HuntNotOpen, fsm.HuntPaused, fsm.HuntOver, fsm.ClueLocked, fsm.ClueClosed, fsm.SkipNotAvailable,
			fsm.AttemptsExhausted, fsm.Conflict, fsm.KeyReused, fsm.BudgetExceeded,
		},
		Keyed: true,
	})
)

// CluesParams are the parameters of ListClues.
type CluesParams struct {
	Hunt        fsm.HuntID  `path:"hunt"`
	Team        fsm.TeamID  `path:"team"`
	View        string      `query:"view"`
	Consistency Consistency `query:"consistency"`
}

// Clue is an unlocked clue as a team sees it.
type Clue struct {
	ID            fsm.ClueID `json:"id"`                        // unique in the hunt
	Round         string     `json:"round,omitempty"`           // the id of its round
	Title         string     `json:"title"`                     // the clue's title, or else its id
	Prompt        string     `json:"prompt,omitempty"`          // Markdown
	Solution      string     `json:"solution,omitempty"`        // Markdown; present once the hunt is closed, or as its solutions setting says
	Points        int64      `json:"points"`                    // the clue's initial value
	Value         int64      `json:"value"`                     // what it is worth now, to every team that has solved it
	Solved        int        `json:"solved"`                    // the number of competing teams with a ranked solve; at most 2 s old, or as of the freeze
	Bonus         int64      `json:"bonus,omitempty"`           // what this team has earned on top of value, as one of the first to solve it
	FirstSolves   []int64    `json:"first_solves,omitempty"`    // the bonuses of the first, second and further teams to solve it
	GivesKeys     uint32     `json:"gives_keys,omitempty"`      // the keys that solving or skipping it gives
	Attempts      uint32     `json:"attempts"`                  // incorrect answers so far
	AttemptsLeft  *uint32    `json:"attempts_left,omitempty"`   // absent if attempts are unlimited
	SolvedAt      *fsm.Time  `json:"solved_at,omitempty"`       // absent until the team has solved it
	NextAttemptAt *fsm.Time  `json:"next_attempt_at,omitempty"` // the end of a running cooldown
	Hints         []Hint     `json:"hints"`                     // taken or not

	State string `json:"state" enum:"open,pending,solved,skipped,closed"` // pending means that a photo awaits a judge
	// Kinds lists the kinds of guess that the clue takes. A regex answer appears as text.
	Kinds        []string          `json:"kinds" enum:"text,number,choice,geo,coordinates,code,photo,staff,continue,video,open"`
	Choices      []Choice          `json:"choices,omitempty"`        // the options of a multiple-choice clue
	Multiple     bool              `json:"multiple,omitempty"`       // several choices may be selected
	Location     *Location         `json:"location,omitempty"`       // absent if the clue has no place
	AutoCheckIn  bool              `json:"auto_check_in,omitempty"`  // an app may check in by itself within the location's radius
	MaxAccuracyM float64           `json:"max_accuracy_m,omitempty"` // a position that is less accurate, in meters, gets poor_fix
	Parts        *Parts            `json:"parts,omitempty"`          // present if the clue needs several answers
	Files        []File            `json:"files,omitempty"`          // downloads
	Page         *PageRef          `json:"page,omitempty"`           // present if the clue is interactive
	Tags         []string          `json:"tags,omitempty"`           // labels, such as a category
	Meta         json.RawMessage   `json:"meta,omitempty"`           // any JSON, for the organizer's own apps
	Finish       bool              `json:"finish,omitempty"`         // solving it ends the team's play
	Prizes       []string          `json:"prizes,omitempty"`         // the ids of the prizes for solving it
	UnlockedAt   *fsm.Time         `json:"unlocked_at,omitempty"`    // when the team got the clue
	ClosesAt     *fsm.Time         `json:"closes_at,omitempty"`      // from then on, guesses get clue_closed
	WrongAnswer  *WrongAnswerPrice `json:"wrong_answer,omitempty"`   // present if wrong answers have a price
	Skip         *SkipOffer        `json:"skip,omitempty"`           // present while the clue can be given up
	Accepted     []Guess           `json:"accepted,omitempty"`       // the team's guesses that solved the clue or a part of it

	Directions string `json:"directions,omitempty"` // Markdown; the way to the clue's place
	After      string `json:"after,omitempty"`      // Markdown; present once the team has solved it
	// Arrive is present until the team has arrived. The task, with its hints, choices and files, is then absent, and
	// kinds is code or geo.
	Arrive *Arrival `json:"arrive,omitempty"`
}

// Arrival says how a team gets the task of a clue.
type Arrival struct {
	// By is station if the team must submit a station's code, and position if it must check in to the clue.
	By      string  `json:"by" enum:"station,position"`
	WithinM float64 `json:"within_m,omitempty"` // meters from the clue's place within which a check-in counts
}

// Hint is a hint of an unlocked clue. Cost and Penalty, a duration, are its current
// price. Text is present once it is taken.
type Hint struct {
	ID          string    `json:"id"`                     // unique in the clue
	Cost        int64     `json:"cost"`                   // its current price in points
	Penalty     string    `json:"penalty,omitempty"`      // its current price in time, as a duration
	AvailableAt *fsm.Time `json:"available_at,omitempty"` // it cannot be taken earlier
	Requires    string    `json:"requires,omitempty"`     // the id of a hint that the team has yet to take first
	Taken       bool      `json:"taken"`                  // the team has it
	Text        string    `json:"text,omitempty"`         // Markdown; present once it is taken
}

// Clues lists a team's unlocked clues, and the rounds that they belong to.
type Clues struct {
	Clues  []Clue  `json:"clues"`  // in the team's order
	Rounds []Round `json:"rounds"` // those that the clues belong to

	Keys   *int64  `json:"keys,omitempty"`   // as in Team
	Offers []Offer `json:"offers,omitempty"` // the locked clues that the team can buy with keys, in its order

	Intro  string `json:"intro,omitempty"`  // Markdown; present once the team has a clue, or may start its clock
	Ending string `json:"ending,omitempty"` // Markdown; present after the finish, the last clue or the closing

	// NextChangeAt is the earliest time at which the list changes without an event, such as a timed unlock.
	NextChangeAt *fsm.Time `json:"next_change_at,omitempty"`
}

// NewSubmission is a guess: an Answer, a Media id, or a Position alone, which is a check-in.
// Beside an answer or a photo, Position only shows that the player is at the clue's location.
type NewSubmission struct {
	Clue   fsm.ClueID `json:"clue,omitempty"`   // may be absent if Answer is a code
	Answer string     `json:"answer,omitempty"` // text, a number, coordinates, a code, or comma-separated ids of choices; at most 1,000 characters
	Player string     `json:"player,omitempty"` // who sent it; the default is the name given when joining

	Position  *Position `json:"position,omitempty"`   // where the phone is
	Media     string    `json:"media,omitempty"`      // the id of an uploaded photo
	ClaimedAt *fsm.Time `json:"claimed_at,omitempty"` // when a guess that was queued offline was made

	// NoFinish is for a code without a clue. If the code would end the team's play, it is rejected
	// with would_finish and not recorded, so that the client can ask the player first.
	NoFinish bool `json:"no_finish,omitempty"`

	// Contact is the stamp of the latest checkpoint that the phone had when the guess was made. With it, timers and
	// unlocks run from claimed_at, but from no earlier than the stamp. An invalid stamp is ignored.
	Contact string `json:"contact,omitempty"`
	Phone   string `json:"phone,omitempty"` // a random id of at most 64 bytes; the times of one phone never decrease
}

// Submission is the result of a submission. Answer, Player, Position and Media
// appear in the history only. Clue is absent for a code that belongs to no unlocked clue.
type Submission struct {
	Submission    string       `json:"submission"`                                                                                                 // its number among the team's submissions, from 1, in decimal
	Key           string       `json:"key"`                                                                                                        // its idempotency key
	Verdict       string       `json:"verdict" enum:"correct,incorrect,nudge,duplicate,already_solved,partial,pending,poor_fix,not_there,arrived"` // only incorrect spends an attempt; partial found one of several parts, and pending awaits a judge
	Clue          fsm.ClueID   `json:"clue,omitempty"`                                                                                             // absent for a code that belongs to no unlocked clue
	At            fsm.Time     `json:"at"`                                                                                                         // when it was recorded, or the time given by an import
	HuntVersion   uint64       `json:"hunt_version"`                                                                                               // the version that judged it
	Points        int64        `json:"points"`                                                                                                     // earned by this submission; negative for a wrong answer that has a price
	Score         int64        `json:"score"`                                                                                                      // the team's score afterwards
	Solves        uint32       `json:"solves"`                                                                                                     // the team's ranked solves afterwards
	Attempts      uint32       `json:"attempts"`                                                                                                   // the team's incorrect answers to the clue afterwards
	AttemptsLeft  *uint32      `json:"attempts_left,omitempty"`                                                                                    // absent if attempts are unlimited
	NextAttemptAt *fsm.Time    `json:"next_attempt_at,omitempty"`                                                                                  // the end of the cooldown that it started
	Reply         string       `json:"reply,omitempty"`                                                                                            // the organizer's text for the answer or nudge that matched
	Unlocked      []fsm.ClueID `json:"unlocked"`                                                                                                   // the clues that it unlocked
	Ranked        bool         `json:"ranked"`                                                                                                     // false after the end, and for a test team
	Replayed      bool         `json:"replayed"`                                                                                                   // this is the stored response to an earlier request with the same key
	Answer        string       `json:"answer,omitempty"`                                                                                           // in lists: the text as sent
	Player        string       `json:"player,omitempty"`                                                                                           // in lists: who sent it
	ClaimedAt     *fsm.Time    `json:"claimed_at,omitempty"`                                                                                       // when the client said that the guess was made
	InGrace       bool         `json:"in_grace,omitempty"`                                                                                         // the guess was on time only by that claim

	DistanceM float64   `json:"distance_m,omitempty"` // meters from a missed check-in to the clue's pin, if that is shown exactly
	Parts     *Parts    `json:"parts,omitempty"`      // present if the clue needs several answers
	Position  *Position `json:"position,omitempty"`   // in lists: the position as sent
	Media     string    `json:"media,omitempty"`      // in lists: the id of the photo
	PlayedAt  *fsm.Time `json:"played_at,omitempty"`  // present if the guess counts at this claimed time instead of its arrival

	Prizes []TeamPrize `json:"prizes,omitempty"` // of the clue that it has solved, as they are now; absent in the history
}

// Submissions is a page of a team's history, newest first.
type Submissions struct {
	Submissions   []Submission `json:"submissions"`               // newest first
	NextPageToken string       `json:"next_page_token,omitempty"` // pass it as page_token for the next page; absent on the last
}

// BatchLine is one line of submissions:batch.
type BatchLine struct {
	Key    string     `json:"key"`              // the line's idempotency key
	Team   fsm.TeamID `json:"team"`             // the team's id
	Clue   fsm.ClueID `json:"clue,omitempty"`   // may be absent if Answer is a code
	Answer string     `json:"answer,omitempty"` // as in a single submission
	At     *fsm.Time  `json:"at,omitempty"`     // the time to record: in the past, and not before the team's last event

	Position *Position `json:"position,omitempty"` // where the phone was
	Media    string    `json:"media,omitempty"`    // the id of an uploaded photo
}

// BatchResult is one result line of submissions:batch: a Submission, or an error with the line's
// key.
type BatchResult struct {
	*Submission
	LineKey string   `json:"-"`
	Error   *Problem `json:"-"`
}

// Clock is a hunt's time limit for each team. Durations have Go syntax.
type Clock struct {
	Start       string       `json:"start" enum:"hunt,team"` // with team, each team starts its own clock
	Limit       string       `json:"limit,omitempty"`        // a duration from the team's start
	Grace       string       `json:"grace,omitempty"`        // how long after a deadline a guess that was queued offline is accepted
	LatePenalty *LatePenalty `json:"late_penalty,omitempty"` // if present, teams may play on past the limit
}

// LatePenalty is the cost of each Per, or part of one, that a team plays past its limit.
type LatePenalty struct {
	Points int64  `json:"points"`        // deducted for each period
	Per    string `json:"per"`           // the period, as a duration
	Max    string `json:"max,omitempty"` // a team that is later than this duration has no place
}

// TeamClock is the state of a team's play.
type TeamClock struct {
	// State is waiting before a scheduled start, ready if the team may start its own clock, and
	// late if it plays on past its limit.
	State      string    `json:"state" enum:"waiting,ready,running,paused,late,finished,over"`
	StartsAt   *fsm.Time `json:"starts_at,omitempty"`   // the effective start
	Deadline   *fsm.Time `json:"deadline,omitempty"`    // the earlier of the team's limit and the hunt's end
	Remaining  string    `json:"remaining,omitempty"`   // while paused: the duration until the deadline
	Elapsed    string    `json:"elapsed,omitempty"`     // a duration; present once the team has finished
	LatePoints int64     `json:"late_points,omitempty"` // deducted from the score
}

// NewStart is the optional body of a request to start a team's clock.
type NewStart struct {
	Player string `json:"player,omitempty"` // who pressed Start; the default is the name given when joining
}

// Map is the background of a hunt's map. At most one of Tiles, PMTiles and Image is set.
type Map struct {
	Tiles       string    `json:"tiles,omitempty"`       // a URL template with {z}, {x} and {y}
	PMTiles     string    `json:"pmtiles,omitempty"`     // the id of an uploaded PMTiles archive
	Image       string    `json:"image,omitempty"`       // the id of an uploaded picture; without Bounds or Corners, a plan
	Bounds      []float64 `json:"bounds,omitempty"`      // west, south, east and north, in degrees
	Corners     []Point   `json:"corners,omitempty"`     // of the picture: top left, top right and bottom left
	Attribution string    `json:"attribution,omitempty"` // the credit that the map's source requires
}

// Position is a phone's location on WGS84, in degrees.
type Position struct {
	Lat       float64 `json:"lat"`        // degrees north, from -90 to 90
	Lon       float64 `json:"lon"`        // degrees east, from -180 to 180
	AccuracyM float64 `json:"accuracy_m"` // the radius of uncertainty, in meters
}

// Location is what a team may know of a clue's place. For an area, Lat, Lon and RadiusM
// describe a circle that contains the place but is not centered on it. For none, they are absent.
type Location struct {
	Show            string   `json:"show" enum:"exact,area,none"` // a pin, a search area, or nothing
	Lat             *float64 `json:"lat,omitempty"`               // degrees north
	Lon             *float64 `json:"lon,omitempty"`               // degrees east
	X               *float64 `json:"x,omitempty"`                 // on a plan: from 0 at its left edge to 1
	Y               *float64 `json:"y,omitempty"`                 // on a plan: from 0 at its top edge to 1
	RadiusM         float64  `json:"radius_m,omitempty"`          // meters: of the area, or of a check-in at the pin
	RequiredWithinM float64  `json:"required_within_m,omitempty"` // every guess needs a position within this many meters
}

// Choice is one option of a multiple-choice clue.
type Choice struct {
	ID   string `json:"id"`   // send it as the answer
	Text string `json:"text"` // what players see
}

// Parts is a team's progress on a clue that needs several answers.
type Parts struct {
	Found  int `json:"found"`  // the parts that the team has
	Needed int `json:"needed"` // the parts that solve the clue
}

// File is a download of a clue.
type File struct {
	Name  string `json:"name"`  // the name to save it under
	Media string `json:"media"` // the id to download it by
}

// WrongAnswerPrice is the price of each incorrect answer to a clue.
type WrongAnswerPrice struct {
	Cost         int64  `json:"cost"`                     // the price in points
	Penalty      string `json:"penalty,omitempty"`        // the price in time, as a duration
	OnlyIfSolved bool   `json:"only_if_solved,omitempty"` // it is due only once the team solves the clue
}

// SkipOffer is the price of skipping a clue. Penalty is a duration.
type SkipOffer struct {
	AvailableAt *fsm.Time `json:"available_at,omitempty"` // the clue cannot be skipped earlier
	Cost        int64     `json:"cost"`                   // the price in points
	Penalty     string    `json:"penalty,omitempty"`      // the price in time, as a duration
}

// Guess is what a team sent for a clue.
type Guess struct {
	Answer   string    `json:"answer,omitempty"`   // the text as sent
	Position *Position `json:"position,omitempty"` // the position as sent
	Media    string    `json:"media,omitempty"`    // the id of the photo
	Player   string    `json:"player,omitempty"`   // who sent it
}

// NewSkip is a request to give up a clue.
type NewSkip struct {
	Clue   fsm.ClueID `json:"clue"`             // the clue's id
	Player string     `json:"player,omitempty"` // who asked; the default is the name given when joining

	ClaimedAt *fsm.Time `json:"claimed_at,omitempty"` // when it was taken offline; ignored without a valid contact
	Contact   string    `json:"contact,omitempty"`    // as in a submission
	Phone     string    `json:"phone,omitempty"`      // as in a submission
}

// Skip is the response to NewSkip. Cost, Penalty and Unlocked are the effects of this
// request: none if the team had already solved or skipped the clue.
type Skip struct {
	Clue     fsm.ClueID   `json:"clue"`              // the clue's id
	Cost     int64        `json:"cost"`              // points charged for this request
	Penalty  string       `json:"penalty,omitempty"` // time charged for this request, as a duration
	Score    int64        `json:"score"`             // the team's score afterwards
	Unlocked []fsm.ClueID `json:"unlocked"`          // the clues that it unlocked
	Replayed bool         `json:"replayed"`          // this is the stored response to an earlier request with the same key
}

// BatchError is the result line of a submission that failed. Key is empty if it could not be read.
type BatchError struct {
	Key   string  `json:"key"`   // the line's idempotency key, if it could be read
	Error Problem `json:"error"` // why the line failed
}

// MarshalJSON writes the submission, or a BatchError.
func (r BatchResult) MarshalJSON() ([]byte, error) {
	if r.Error != nil {
		return json.Marshal(BatchError{r.LineKey, *r.Error})
	}
	return json.Marshal(r.Submission)
}

// UnmarshalJSON reads what MarshalJSON writes; LineKey is set in both cases.
func (r *BatchResult) UnmarshalJSON(b []byte) error {
	var line struct {
		Submission
		Error *Problem `json:"error"`
	}
	if err := json.Unmarshal(b, &line); err != nil {
		return err
	}
	*r = BatchResult{LineKey: line.Key, Error: line.Error}
	if line.Error == nil {
		r.Submission = &line.Submission
	}
	return nil
}
