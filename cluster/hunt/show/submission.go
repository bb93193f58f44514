package show

import (
	"strconv"

	"cairn/cluster/hunt/input"
	"cairn/fsm"
	"cairn/fsm/game/view"
)

// Submission is the result of a submission. Answer, Player, Position and Media
// appear in the history only. Clue is absent for a code that belongs to no unlocked clue.
type Submission struct {
	Submission    string       `json:"submission"`                                                                                                       // its number among the team's submissions, from 1, in decimal
	Key           string       `json:"key"`                                                                                                              // its idempotency key
	Verdict       string       `json:"verdict" enum:"correct,incorrect,nudge,duplicate,already_solved,partial,pending,poor_fix,not_there,arrived,saved"` // only incorrect spends an attempt; partial found one of several parts, pending awaits a judge, and saved withholds the verdict until the hunt's end
	Clue          fsm.ClueID   `json:"clue,omitempty"`                                                                                                   // absent for a code that belongs to no unlocked clue
	At            fsm.Time     `json:"at"`                                                                                                               // when it was recorded, or the time given by an import
	HuntVersion   uint64       `json:"hunt_version"`                                                                                                     // the version that judged it
	Points        int64        `json:"points"`                                                                                                           // earned by this submission; negative for a wrong answer that has a price
	Score         int64        `json:"score"`                                                                                                            // the team's score afterwards
	Solves        uint32       `json:"solves"`                                                                                                           // the team's ranked solves afterwards
	Attempts      uint32       `json:"attempts"`                                                                                                         // the team's incorrect answers to the clue afterwards
	AttemptsLeft  *uint32      `json:"attempts_left,omitempty"`                                                                                          // absent if attempts are unlimited
	NextAttemptAt *fsm.Time    `json:"next_attempt_at,omitempty"`                                                                                        // the end of the cooldown that it started
	Reply         string       `json:"reply,omitempty"`                                                                                                  // the organizer's text for the answer or nudge that matched
	Unlocked      []fsm.ClueID `json:"unlocked"`                                                                                                         // the clues that it unlocked
	Ranked        bool         `json:"ranked"`                                                                                                           // false after the end, and for a test team
	Replayed      bool         `json:"replayed"`                                                                                                         // this is the stored response to an earlier request with the same key
	Answer        string       `json:"answer,omitempty"`                                                                                                 // in lists: the text as sent
	Player        string       `json:"player,omitempty"`                                                                                                 // in lists: who sent it
	ClaimedAt     *fsm.Time    `json:"claimed_at,omitempty"`                                                                                             // when the client said that the guess was made
	InGrace       bool         `json:"in_grace,omitempty"`                                                                                               // the guess was on time only by that claim

	Typo       bool            `json:"typo,omitempty"`        // the nudge is for a typo; an app can translate its reply
	ExtraWords bool            `json:"extra_words,omitempty"` // like typo, for a guess that has the answer among other words
	DistanceM  float64         `json:"distance_m,omitempty"`  // meters from a missed check-in to the clue's pin, if that is shown exactly
	Parts      *Parts          `json:"parts,omitempty"`       // present if the clue needs several answers
	Position   *input.Position `json:"position,omitempty"`    // in lists: the position as sent
	Media      string          `json:"media,omitempty"`       // in lists: the id of the photo
	PlayedAt   *fsm.Time       `json:"played_at,omitempty"`   // the counted time, if it replaces at: its claimed time as far as that is believed or, with in_grace, the received time of late play

	Prizes []TeamPrize `json:"prizes,omitempty"` // of the clue that it has solved, as they are now; absent in the history

	AnswerText string `json:"answer_text,omitempty"` // for staff: the texts of the choices that the answer selects

	// Accepted means, in lists, that the guess counts for its clue now, although its verdict says otherwise, as after a
	// rejudge.
	Accepted bool `json:"accepted,omitempty"`
	// Revoked means, in lists, that the solve or the part that the guess earned was taken away, or has moved to another
	// guess.
	Revoked bool `json:"revoked,omitempty"`

	// Receipt proves when the team made this guess. To send the guess again after a restore, pass it as contact. It is
	// absent in lists, and where the time does not matter.
	Receipt string `json:"receipt,omitempty"`
}

// SubmissionOf returns the response to a guess. It does not repeat what the team has sent.
func SubmissionOf(s *view.Submission) Submission {
	unlocked := s.Unlocked
	if unlocked == nil {
		unlocked = []fsm.ClueID{}
	}

	verdict := s.Verdict.String()
	if s.Saved {
		verdict = view.Saved
	}

	return Submission{
		Submission:  strconv.FormatUint(uint64(s.Number), 10),
		Key:         s.Key,
		Replayed:    s.Replayed,
		Clue:        s.Clue,
		HuntVersion: s.Version,

		Verdict:    verdict,
		Reply:      s.Reply,
		Typo:       s.IsTypo(),
		ExtraWords: s.HasExtraWords(),
		DistanceM:  float64(s.Distance) / 1000,
		Ranked:     s.Ranked,
		Points:     s.Points,
		Unlocked:   unlocked,
		Prizes:     teamPrizes(s.Prizes),

		Score:         s.Score,
		Solves:        s.Solves,
		Parts:         parts(s.Found, s.Needed),
		Attempts:      s.Attempts,
		AttemptsLeft:  attemptsLeft(s.Limit, s.Attempts),
		NextAttemptAt: Time(s.NextAttemptAt),

		At:        s.At,
		ClaimedAt: Time(s.ClaimedAt),
		PlayedAt:  Time(s.PlayedAt),
		InGrace:   s.InGrace,
	}
}

// RecordedSubmission is SubmissionOf for a history, which also has what the team sent.
func RecordedSubmission(s *view.Submission) Submission {
	out := SubmissionOf(s)
	out.Answer = s.Answer
	out.Player = s.Player
	out.Position = input.PositionOf(s.Position)
	out.Media = s.Media
	out.Accepted = s.Accepted
	out.Revoked = s.Revoked
	return out
}

// Trial is what a team would get for a guess that is its first at the clue.
type Trial struct {
	// Verdict is that of a submission, or the code of the error that would reject it.
	Verdict string `json:"verdict" enum:"correct,partial,incorrect,nudge,pending,invalid,poor_fix,not_there,arrived"`
	// Reply is the reply of the answer or nudge in Markdown, or the detail of the error.
	Reply string `json:"reply,omitempty"`
	// Typo means that the nudge is for a typo.
	Typo bool `json:"typo,omitempty"`
	// ExtraWords is like typo, for a guess that has the answer among other words.
	ExtraWords bool `json:"extra_words,omitempty"`
	// DistanceM is the distance in meters from a missed check-in to a visible pin.
	DistanceM float64 `json:"distance_m,omitempty"`
	// TeamAnswer is the team's answer, if the clue has one of kind per_team. It is final once the clue has a secret.
	TeamAnswer string `json:"team_answer,omitempty"`
}
