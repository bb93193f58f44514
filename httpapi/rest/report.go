package rest

import (
	"cairn/cluster/hunt/access/permission"
	"cairn/fsm"
)

// Endpoints for the report.
var (
	GetReport = declare[ReportParams, None, Report](Operation{
		ID: "getReport", Method: "GET", Path: huntPath + "/report", Access: permission.Organize,
		Summary: "Get how the teams have done at each clue",
		Doc: "The response counts all teams, and lists the first by id: fewer than `limit` if teams times clues " +
			"would exceed 20000. `getResults` with `format=report` has every row. It ignores a freeze, and leaves " +
			"out test teams. Every request scans all teams, so a client should not poll a large hunt.",
		Stepwise: true,
	})
)

// ReportParams are the parameters of GetReport.
type ReportParams struct {
	Hunt fsm.HuntID `path:"hunt"`
	// Maximum number of teams to list.
	Limit int `query:"limit" max:"500" default:"100"`
	// With strong, the answers are counted anew, as is needed right after a rejudge.
	Consistency Consistency `query:"consistency"`
}

// Report says how the teams have done at each clue.
type Report struct {
	Run     int    `json:"run"`                // the run's number, from 1
	RunName string `json:"run_name,omitempty"` // what organizers call the run
	// OtherRuns are the 7 newest other runs of the hunt that are no drafts, and that the caller organizes too.
	OtherRuns []fsm.HuntID `json:"other_runs,omitempty"`

	Counted int          `json:"counted"` // the number of teams in percent and clues, which are those without a status
	Percent int64        `json:"percent"` // the mean of their percentages, rounded
	Clues   []ReportClue `json:"clues"`   // in the hunt's order
	Teams   []ReportTeam `json:"teams"`   // by id
	More    bool         `json:"more"`    // whether there are more teams than are listed

	NearMisses int `json:"near_misses,omitempty"` // the number of wrong answers in clues that are near misses
	// Differing is the number of answers in clues that count for a team although they differ from the key.
	Differing int `json:"differing,omitempty"`
	// MoreAnswers is true if the rarest answers are missing, because the hunt has more than 10,000 different ones.
	MoreAnswers bool `json:"more_answers,omitempty"`
}

// ReportClue counts the teams by their outcome at a clue. Each team whose division has the clue has one outcome.
type ReportClue struct {
	Clue  fsm.ClueID `json:"clue"`  // the clue's id
	Teams int        `json:"teams"` // the sum of the following counts

	First      int `json:"first"`      // solved it without a wrong answer or a near miss
	Later      int `json:"later"`      // solved it after a wrong answer, a near miss or a rejected photo
	Partial    int `json:"partial"`    // got part of its points from a judge, or found only some of its parts
	Wrong      int `json:"wrong"`      // answered in vain, got 0 from a judge or lost the solve, even if they then skipped it
	Skipped    int `json:"skipped"`    // skipped it without a wrong answer
	Pending    int `json:"pending"`    // wait for a judge
	Unanswered int `json:"unanswered"` // had the task, and sent no answer that counts
	Unreached  int `json:"unreached"`  // have not unlocked it, or have not arrived there

	// WrongAnswers are its near misses and then its 5 most common others, among the 1,000 most common of the hunt.
	// They may be as old as those of listWrongAnswers.
	WrongAnswers []ReportAnswer `json:"wrong_answers"`

	// Key has the texts, numbers and patterns that the clue accepts. It is absent if the answer is not typed.
	Key []string `json:"key,omitempty"`
	// Answers are the different answers to a clue with a key, right and wrong, the most common first.
	Answers []MarkedAnswer `json:"answers,omitempty"`
}

// MarkedAnswer is a typed answer with its mark, which rejudgeHunt can change.
type MarkedAnswer struct {
	Answer string `json:"answer"` // as a team sent it; others may differ in case or in a final period
	Teams  int    `json:"teams"`  // the number of counted teams that sent it
	// Credited is the number of those teams for which it counts. That is all or none, unless a rejudge is outstanding
	// or staff have taken a solve away.
	Credited int  `json:"credited"`
	Differs  bool `json:"differs,omitempty"`   // it is not written like the key
	NearMiss bool `json:"near_miss,omitempty"` // it is wrong only because of its spelling or a few extra words
	Marked   bool `json:"marked,omitempty"`    // one of the clue's marks decides it

	// MatchCase means that all of those teams wrote these capital letters, and that its mark needs match_case.
	MatchCase bool `json:"match_case,omitempty"`
}

// ReportAnswer is a group of wrong guesses that a clue does not tell apart.
type ReportAnswer struct {
	Answer     string `json:"answer"`                // one of the group's guesses, as it was sent
	AnswerText string `json:"answer_text,omitempty"` // the texts of the choices that it selects, if it does
	Teams      int    `json:"teams"`                 // the number of counted teams that sent it
	NearMiss   bool   `json:"near_miss,omitempty"`   // it is wrong only because of a typo or a few extra words
}

// ReportTeam is one team's results.
type ReportTeam struct {
	Team     fsm.TeamID `json:"team"`               // the team's id
	Name     string     `json:"name"`               // the team's name
	Division string     `json:"division,omitempty"` // the team's division
	// Status is why the team is not counted. An absent team has neither joined nor played.
	Status string `json:"status,omitempty" enum:"absent,guest,hidden,disqualified"`

	Score    int64 `json:"score"`    // as on the leaderboard
	Possible int64 `json:"possible"` // the sum of the values of its clues, also of deleted ones that keep their share, without bonuses
	// Percent is score out of possible or, if its clues have no points, its solves out of its clues. It is rounded,
	// and is at least 0. Bonuses can take it above 100.
	Percent int64        `json:"percent"`
	Clues   []ReportCell `json:"clues"` // those of its division, in the hunt's order
	// DeletedPoints is the part of score that comes from deleted clues, which clues does not list.
	DeletedPoints int64 `json:"deleted_points,omitempty"`
}

// ReportCell is one team's result at one clue.
type ReportCell struct {
	Clue fsm.ClueID `json:"clue"` // the clue's id
	// Outcome is one of the counts of ReportClue.
	Outcome string `json:"outcome" enum:"first,later,partial,wrong,skipped,pending,unanswered,unreached"`
	Points  int64  `json:"points"` // after the clue's costs and bonuses, and the adjustments that name it
}
