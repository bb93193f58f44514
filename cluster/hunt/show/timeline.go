package show

import (
	"encoding/json"
	"strconv"
	"time"

	"cairn/fsm"
	"cairn/fsm/game/view"
)

// Event is one entry of a team's timeline. Points and Penalty are its effect on the
// team's score and time, and Score is the score afterwards. Answer and Player are
// abbreviated to 64 bytes.
type Event struct {
	Seq        uint32          `json:"seq"`                  // its position in the timeline, from 1
	At         fsm.Time        `json:"at"`                   // when it happened
	Type       view.EntryType  `json:"type"`                 // what happened
	Clue       fsm.ClueID      `json:"clue,omitempty"`       // the id of the clue that it concerns
	Verdict    string          `json:"verdict,omitempty"`    // the verdict of a submission
	Answer     string          `json:"answer,omitempty"`     // the first 64 bytes of a submitted answer
	Media      string          `json:"media,omitempty"`      // the id of a submitted photo
	Hint       string          `json:"hint,omitempty"`       // the id of a hint that was taken
	Player     string          `json:"player,omitempty"`     // the first 64 bytes of the player's name
	Adjustment string          `json:"adjustment,omitempty"` // the id of the adjustment that was made or undone
	Kind       string          `json:"kind,omitempty"`       // the kind of that adjustment; for late play: guess, hint or skip
	Value      json.RawMessage `json:"value,omitempty"`      // the value of that adjustment
	Reason     string          `json:"reason,omitempty"`     // the explanation that staff gave
	Points     int64           `json:"points"`               // its effect on the score
	Penalty    string          `json:"penalty,omitempty"`    // its effect on the elapsed time, as a duration
	Score      int64           `json:"score"`                // the team's score afterwards

	// LatePoints is the change of the late penalty, which Points includes. It is negative if the penalty shrank.
	LatePoints int64     `json:"late_points,omitempty"`
	ClaimedAt  *fsm.Time `json:"claimed_at,omitempty"` // when the client said that the guess, hint or skip was made
	InGrace    bool      `json:"in_grace,omitempty"`   // the guess was on time only by that claim
	PlayedAt   *fsm.Time `json:"played_at,omitempty"`  // the past time that an adjustment names, or the counted time of a guess, hint or skip: its claimed time as far as that is believed or, with in_grace, the received time of late play

	Item  string `json:"item,omitempty"`  // the id of the inbox item that a question or a submitted photo created, or that a decision concerns
	Text  string `json:"text,omitempty"`  // a question, its answer, or a comment on an accepted photo; plain text
	Bonus int64  `json:"bonus,omitempty"` // of an accepted photo; negative if reopening it takes the bonus back
	// Form is present if a submission, or the photo of a decision, is a video or an open answer.
	Form string `json:"form,omitempty" enum:"video,text"`

	// Before is the team's state of the clue before a rejudge.
	Before string `json:"before,omitempty" enum:"unsolved,partial,solved"`
	// After is its state afterwards. If both are solved, the solve has moved to another guess.
	After string `json:"after,omitempty" enum:"unsolved,partial,solved"`
	// GuessedAt is the time of the guess that a rejudge counts as the solve, or as the latest part.
	GuessedAt *fsm.Time `json:"guessed_at,omitempty"`

	KeyCost int64 `json:"key_cost,omitempty"` // the keys paid for a purchase

	AfterFinish bool `json:"after_finish,omitempty"` // the guess arrived within the grace period after the team's finish

	Prize string `json:"prize,omitempty"` // the id of the prize that it concerns

	AnswerText string `json:"answer_text,omitempty"` // for staff: the texts of the choices that the answer selects

	// Status is the team's new status, if an update has set it.
	Status string `json:"status,omitempty" enum:"active,hidden,disqualified"`
}

// EventOf returns an entry of a timeline.
func EventOf(e *view.Entry) Event {
	out := Event{
		Seq:    e.Seq,
		Type:   e.Type,
		Clue:   e.Clue,
		Player: e.Player,
		Item:   e.Item,
		Form:   Form(e.Form),

		Points:     e.Points,
		LatePoints: e.LatePoints,
		Penalty:    Duration(e.Penalty),
		Score:      e.Score,

		At:          e.At,
		ClaimedAt:   Time(e.ClaimedAt),
		PlayedAt:    Time(e.PlayedAt),
		InGrace:     e.InGrace,
		AfterFinish: e.AfterFinish,
	}

	// The meaning of Detail, Text and Value depends on the type, and the API has a field for each meaning. A type
	// that uses none of the three needs no case.
	switch e.Type {
	case view.EntrySubmission:
		out.Verdict = e.Detail
		out.Answer = e.Text
		out.Media = e.Media
	case view.EntryQuestion, view.EntryQuestionAnswered, view.EntryPhotoAccepted, view.EntryPhotoReopened:
		out.Text = e.Text
		out.Media = e.Media
		out.Bonus = e.Value
	case view.EntryQuestionDismissed, view.EntryPhotoRejected:
		out.Reason = e.Text
		out.Media = e.Media
	case view.EntryPrizeWon, view.EntryPrizeMissed, view.EntryPrizeCollected, view.EntryPrizeRevoked,
		view.EntryPrizeUncollected, view.EntryPrizeHeld:
		out.Prize = e.Detail
	case view.EntryRejudged:
		out.Before = e.Before
		out.After = e.Detail
		out.Answer = e.Text
		out.GuessedAt = Time(e.GuessedAt)
	case view.EntryLate:
		out.Kind = e.Detail
		out.Answer = e.Text
		out.Media = e.Media
	case view.EntryUpdated:
		out.Status = e.Detail
		out.Reason = e.Text
	case view.EntryPurchase:
		out.KeyCost = e.Value
	case view.EntryHint:
		out.Hint = e.Detail
	case view.EntryAdjustment, view.EntryUndo:
		out.Adjustment = strconv.FormatUint(uint64(e.Adjustment), 10)
		out.Kind = e.Detail
		out.Value = AdjustmentValue(e.Detail, e.Value)
		out.Reason = e.Text
	}
	return out
}

// Form omits the form of a photo, and of a guess that needs no judge.
func Form(f view.Form) string {
	if f == view.FormPhoto {
		return ""
	}
	return f.String()
}

// AdjustmentValue encodes an adjustment's value; a time is given in nanoseconds.
func AdjustmentValue(kind string, value int64) json.RawMessage {
	switch k, _ := view.ParseAdjustmentKind(kind); {
	case value == 0:
		return nil
	case k.TakesDuration():
		return strconv.AppendQuote(nil, time.Duration(value).String())
	}
	return strconv.AppendInt(nil, value, 10)
}
