package show

import (
	"cmp"

	"cairn/fsm"
	"cairn/fsm/game/view"
)

// MaxRejudgedChanges limits Rejudged.Changes. Further changes are only counted.
const MaxRejudgedChanges = 50

// Rejudged is the effect of judging past guesses again, by an edited key.
type Rejudged struct {
	Applied bool            `json:"applied"`           // the changes were made; otherwise they would be
	Gains   int             `json:"gains"`             // the number of solves that teams gain
	Losses  int             `json:"losses"`            // the number of solves that teams lose
	Total   int             `json:"total"`             // also counts solves that move in time, and changes of parts
	Changes []RejudgeChange `json:"changes"`           // the first 50, ordered by team
	Unknown bool            `json:"unknown,omitempty"` // the guesses could not be compared in time, so total is 0
}

// ChoiceTexts returns the texts of the choices that an answer selects, or "" if it selects no choice.
type ChoiceTexts func(clue fsm.ClueID, answer string) string

// Add counts and lists further changes.
func (r *Rejudged) Add(changes []view.ClueChange, texts ChoiceTexts) {
	for i := range changes {
		c := &changes[i]
		r.Total++
		if c.After == view.CompletionSolved && c.Before != c.After {
			r.Gains++
		} else if c.Before == view.CompletionSolved && c.Before != c.After {
			r.Losses++
		}
		if len(r.Changes) < MaxRejudgedChanges {
			r.Changes = append(r.Changes, RejudgeChangeOf(c, texts))
		}
	}
}

// RejudgeChange is the effect of a rejudge on one clue of one team. If Before and After
// are both solved, the solve has moved to the time of another guess. If both are partial,
// the team has other parts.
type RejudgeChange struct {
	Team fsm.TeamID `json:"team"` // The team's id.
	Name string     `json:"name"` // The team's name.
	Clue fsm.ClueID `json:"clue"` // The clue's id.
	// Before is the team's state of the clue before the rejudge.
	Before string `json:"before" enum:"unsolved,partial,solved"`
	// After is its state afterwards.
	After string `json:"after" enum:"unsolved,partial,solved"`
	// At is the time of the guess that now solves the clue, or that found its latest part.
	At *fsm.Time `json:"at,omitempty"`
	// Answer is the text of that guess, abbreviated to 64 bytes. A check-in has none.
	Answer string `json:"answer,omitempty"`
	// AnswerText has the texts of the choices that the guess selects, if it does.
	AnswerText string `json:"answer_text,omitempty"`
	// WrongAnswer is the answer that the team had been credited for, and that is now wrong. For choices it has their
	// texts. Only a rejudge with revoke looks for such answers.
	WrongAnswer string `json:"wrong_answer,omitempty"`
	// Points is the change of the team's score, by the clue's initial points and without
	// bonuses or late penalties.
	Points int64 `json:"points,omitempty"`
}

// RejudgeChangeOf returns a change as the API shows it.
func RejudgeChangeOf(change *view.ClueChange, texts ChoiceTexts) RejudgeChange {
	return RejudgeChange{
		Team:        change.Team,
		Name:        change.Name,
		Clue:        change.Clue,
		Before:      change.Before.String(),
		After:       change.After.String(),
		At:          Time(change.At),
		Answer:      change.Answer,
		AnswerText:  texts(change.Clue, change.Answer),
		Points:      change.Points,
		WrongAnswer: cmp.Or(texts(change.Clue, change.WrongAnswer), change.WrongAnswer),
	}
}
