package rest

import (
	"encoding/json"

	"cairn/cluster/hunt/access/permission"
	"cairn/cluster/hunt/input"
	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/fsm/game/view"
)

// Endpoints for play.
var (
	ImportSubmissions = declare[HuntPath, BatchLine, BatchResult](Operation{
		ID: "importSubmissions", Method: "POST", Path: huntPath + "/submissions:batch", Access: permission.Organize,
		Summary: "Import submissions",
		Doc: "Each line has one result line, in the same order. A line waits for the result of its team's " +
			"previous line. Cooldowns do not apply. Behind a proxy, send finite requests and match results by " +
			"key.",
		Idempotent: true, Batch: true,
		Sample: `{"key": "paper-1", "team": "blue", "clue": "$open_clue", "answer": "cast iron"}`,
	})
	ListClues = declare[CluesParams, None, Clues](Operation{
		ID: "listClues", Method: "GET", Path: teamPath + "/clues", Access: permission.Team,
		Summary:   "List a team's unlocked clues",
		Doc:       "Locked clues are absent.",
		Localized: true,
	})
	SubmitGuess = declare[TeamPath, NewSubmission, Submission](Operation{
		ID: "submitGuess", Method: "POST", Path: teamPath + "/submissions", Access: permission.Play,
		Summary: "Submit an answer, a code, a check-in or a photo",
		Doc: "A wrong guess is a 200 response with its verdict. Every verdict is recorded, and a retry with the " +
			"same key gets the same response from any node. Errors are not recorded, except for a queued guess that " +
			"arrives too late: its problem has `late`, and staff can accept it.",
		Errors: []fsm.Kind{
			fsm.HuntNotOpen, fsm.HuntPaused, fsm.HuntOver, fsm.ClueLocked, fsm.ClueClosed, fsm.AttemptsExhausted,
			fsm.Cooldown, fsm.PoorFix, fsm.NotThere, fsm.NotArrived, game.WouldFinish, fsm.KeyReused,
			fsm.BudgetExceeded, fsm.Conflict, fsm.PreconditionFailed,
		},
		Headers: []string{RestoredHeader}, Keyed: true, MaxBody: MaxBody,
		Localized: true,
		Sample:    `{"clue": "$open_clue", "answer": "$answer", "player": "Ada"}`,
	})
	ListTeamSubmissions = declare[TeamPage, None, Submissions](Operation{
		ID: "listTeamSubmissions", Method: "GET", Path: teamPath + "/submissions", Access: permission.Team,
		Summary:   "List a team's submissions, newest first",
		Localized: true,
	})
	StartClock = declareMove[NewStart, Team](Operation{
		ID: "startClock", Path: teamPath + "/start",
		Summary:      "Start a team's clock; repeating it has no effect",
		OptionalBody: true,
	})
	BuyClue = declareMove[NewPurchase, Purchase](Operation{
		ID: "buyClue", Path: teamPath + "/purchases",
		Summary: "Spend keys to unlock an offered clue; the team is charged once",
		Sample:  `{"clue": "$offered_clue"}`,
	})
	SkipClue = declareMove[NewSkip, Skip](Operation{
		ID: "skipClue", Path: teamPath + "/skips",
		Summary: "Give up a clue and unlock what its solve would; the team is charged once",
		Sample:  `{"clue": "$skippable_clue"}`,
	})
)

// CluesParams are the parameters of ListClues.
type CluesParams struct {
	Hunt        fsm.HuntID  `path:"hunt"`
	Team        fsm.TeamID  `path:"team"`
	View        string      `query:"view"`
	Consistency Consistency `query:"consistency"`
}

// Hint is a hint of an unlocked clue. Cost and Penalty, a duration, are its current
// price. Text is present once it is taken.
type Hint = view.Hint

// NewSubmission is a guess: an Answer, a Media id, or a Position alone, which is a check-in.
// Beside an answer or a photo, Position only shows that the player is at the clue's location.
type NewSubmission = input.Guess

// Position is a phone's location on WGS84, in degrees.
type Position = input.Position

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

// NewStart is the optional body of a request to start a team's clock.
type NewStart = game.Start

// SkipOffer is the price of skipping a clue. Penalty is a duration.
type SkipOffer = view.SkipOffer

// Offline is the part of NewHint and NewSkip that describes a move which was made without a connection.
type Offline = game.Offline

// NewSkip is a request to give up a clue.
type NewSkip = game.SkipClue

// Skip is the response to NewSkip. Cost, Penalty and Unlocked are the effects of this
// request: none if the team had already solved or skipped the clue.
type Skip = view.SkipResult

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
