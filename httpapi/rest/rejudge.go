package rest

import (
	"time"

	"cairn/cluster/hunt/access/permission"
	"cairn/fsm"
)

// Endpoints for all teams' guesses.
var (
	RejudgeHunt = declare[HuntPath, NewRejudge, Rejudge](Operation{
		ID: "rejudgeHunt", Method: "POST", Path: huntPath + "/rejudge", Access: permission.Organize,
		Summary: "Judge recorded guesses again, by the current version",
		Doc: "Each team's guesses are played again in their order, with the current answers, unlocks and " +
			"divisions. That includes scans that matched no open clue at the time. " +
			"A team gets a solve at the time of its first guess that is now right. One request does a bounded " +
			"amount of work: repeat it with `page_token` until `done` is true. Any request may be repeated, on " +
			"any node, and a repetition lists only the changes that were still missing. If the hunt is edited " +
			"between two steps, the next one fails with `conflict`; start again without the token.\n\nIf a " +
			"wrong answer would keep its points, the first step needs `revoke` or `confirm`.",
		Errors:     []fsm.Kind{fsm.Conflict, fsm.BudgetExceeded},
		Idempotent: true, MaxBody: MaxBody, Fresh: true,
		Confirmable: true, Revocable: true,
		Sample: `{"clue": "$open_clue", "accept": "cast iron", "dry_run": true}`,
	})
	ListHuntSubmissions = declare[HuntSubmissionsParams, None, HuntSubmissions](Operation{
		ID: "listHuntSubmissions", Method: "GET", Path: huntPath + "/submissions", Access: permission.Organize,
		Summary: "List the submissions of all teams, newest first",
		Doc: "Filters are combined. Following `next_page_token` returns every submission that existed at the " +
			"first request exactly once. To poll, set `since` a few seconds before the newest submission seen, " +
			"because partitions commit independently.",
	})
	ListWrongAnswers = declare[WrongAnswersParams, None, WrongAnswers](Operation{
		ID: "listWrongAnswers", Method: "GET", Path: huntPath + "/wrong_answers", Access: permission.Organize,
		Summary: "List the most common wrong answers",
		Doc: "Typed guesses are grouped as the clue's current answers normalize them. Those that the current " +
			"version accepts or nudges are left out. Unless `consistency` is `strong`, a node reuses its counts " +
			"for a second, or in a large hunt for twenty times as long as counting took.",
		Fresh: true, Stepwise: true,
	})
	ListSharedAnswers = declare[WrongAnswersParams, None, SharedAnswers](Operation{
		ID: "listSharedAnswers", Method: "GET", Path: huntPath + "/shared_answers", Access: permission.Organize,
		Summary: "List the teams that sent another team's answer",
		Doc: "Wrong guesses are compared with all teams' answers of kind `per_team`, by the clues' current secrets. " +
			"Unless `consistency` is `strong`, a node reuses its report for a second, or in a large hunt for twenty " +
			"times as long as it took.",
		Fresh: true, Stepwise: true,
	})
)

// HuntSubmissionsParams are the parameters of ListHuntSubmissions.
type HuntSubmissionsParams struct {
	Hunt fsm.HuntID `path:"hunt"`
	Clue fsm.ClueID `query:"clue"`
	// Only rows of this team.
	Team fsm.TeamID `query:"team"`
	// Only submissions with this verdict.
	Verdict string `query:"verdict" enum:"correct,incorrect,nudge,duplicate,already_solved,partial,pending,poor_fix,not_there,arrived"`
	// Only submissions whose answer contains this text, ignoring case.
	Answer string `query:"answer"`
	// Only submissions at or after this time.
	Since       time.Time   `query:"since"`
	PageSize    int         `query:"page_size"`
	PageToken   string      `query:"page_token"`
	Consistency Consistency `query:"consistency"`
}

// WrongAnswersParams are the parameters of ListWrongAnswers and ListSharedAnswers.
type WrongAnswersParams struct {
	Hunt        fsm.HuntID  `path:"hunt"`
	Clue        fsm.ClueID  `query:"clue"`
	PageSize    int         `query:"page_size"`
	Consistency Consistency `query:"consistency"`
}

// NewRejudge is a request to judge recorded guesses again, by the hunt's current version.
type NewRejudge struct {
	// Clue restricts the rejudge to one clue. Without it, all clues are judged.
	Clue fsm.ClueID `json:"clue,omitempty"`
	// Team restricts the rejudge to one team, as after a move to another division. It cannot be combined with accept.
	Team fsm.TeamID `json:"team,omitempty"`
	// DryRun reports the changes without making them.
	DryRun bool `json:"dry_run,omitempty"`
	// Revoke also takes away the solves and parts whose guesses are no longer right. For all clues, it also takes away
	// those that the current version would not have allowed, as at a clue that it would have locked.
	// Solves that staff granted are never taken away.
	Revoke bool `json:"revoke,omitempty"`
	// Accept is a further answer of the clue: a text, or the ids of choices. A dry run judges as if the hunt
	// listed it; a real run first adds it to the hunt's document.
	Accept string `json:"accept,omitempty"`
	// Mark makes one typed answer of the clue right or wrong, and judges only the teams that sent it. Unlike accept, it
	// affects no other spelling. A real run first stores it in the clue's marks, unless the answers agree with it.
	Mark *AnswerMark `json:"mark,omitempty"`
	// PageToken continues a rejudge. The other fields must be those of the first request.
	PageToken string `json:"page_token,omitempty"`
}

// AnswerMark is a decision on one typed answer.
type AnswerMark struct {
	// Answer is what teams typed, such as an answer of the report.
	Answer string `json:"answer"`
	// Right says whether it counts. If it does not, the teams lose the solves that it gave them.
	Right bool `json:"right"`
	// InsteadOf is, in a clue that requires several answers, the one that a right answer stands for. The default is the
	// one that it resembles.
	InsteadOf string `json:"instead_of,omitempty"`
	// Solution makes a right answer the solution that teams read.
	Solution bool `json:"solution,omitempty"`
	// MatchCase limits the mark to the teams that wrote the same capital letters.
	MatchCase bool `json:"match_case,omitempty"`
}

// Rejudge is one step of a rejudge.
type Rejudge struct {
	// Changes are those that this step made, or would make in a dry run, ordered by team.
	Changes []RejudgeChange `json:"changes"`
	// WithoutPosition are the gains that this step does not make, ordered by team. A right guess has no position, and
	// its clue now has required_within_m. Staff can grant the solve if they know that the team was there.
	WithoutPosition []RejudgeChange `json:"without_position,omitempty"`
	// Results is the effect of all steps on all teams' scores, times and ranks. Only the first step of a real run has
	// it; previewResults has that of a dry run. It is unknown in a hunt of more than 2,000 teams or under load.
	Results *ResultsChange `json:"results,omitempty"`
	// Done is true if all teams have been judged.
	Done bool `json:"done"`
	// Progress counts the teams of this and the earlier steps.
	Progress RejudgeProgress `json:"progress"`
	// HuntVersion is the version of the hunt that all steps judge by.
	HuntVersion uint64 `json:"hunt_version"`
	// NextPageToken continues the rejudge, on any node. It is absent after the last step.
	NextPageToken string `json:"next_page_token,omitempty"`
}

// RejudgeProgress says how far a rejudge has come.
type RejudgeProgress struct {
	Teams int `json:"teams"` // The number of teams that have been judged.
	Total int `json:"total"` // The number of teams in the hunt.
}

// HuntSubmission is a submission with the team that made it.
type HuntSubmission struct {
	Submission
	Team     fsm.TeamID `json:"team"`      // The team's id.
	TeamName string     `json:"team_name"` // The team's current name.
}

// HuntSubmissions is a page of the submissions of all teams.
type HuntSubmissions struct {
	// Submissions are ordered by time, newest first. Each has the verdict that the
	// team received, which a rejudge does not change; see accepted and revoked.
	Submissions []HuntSubmission `json:"submissions"`
	// NextPageToken is present while there may be more. If the filters match few
	// submissions, a page that has it can be short or empty.
	NextPageToken string `json:"next_page_token,omitempty"`
}

// WrongAnswer is a group of wrong guesses that a clue does not tell apart.
type WrongAnswer struct {
	Clue   fsm.ClueID `json:"clue"`   // The clue's id.
	Answer string     `json:"answer"` // One of the group's guesses, as it was sent.
	Teams  int        `json:"teams"`  // The number of teams that sent it.
	Count  int        `json:"count"`  // The number of submissions, including repetitions.

	// AnswerText has the texts of the choices that the answer selects, if it does.
	AnswerText string `json:"answer_text,omitempty"`
}

// WrongAnswers lists the most common wrong answers.
type WrongAnswers struct {
	// Ordered by the number of teams, most first.
	WrongAnswers []WrongAnswer `json:"wrong_answers"`
	// Approximate is true if there were too many different answers to count them all.
	// The counts are then lower bounds, and rare answers may be missing.
	Approximate bool `json:"approximate,omitempty"`
}

// SharedAnswer reports that a team sent another team's answer.
type SharedAnswer struct {
	Clue       fsm.ClueID `json:"clue"`       // The clue's id.
	At         fsm.Time   `json:"at"`         // When the team first sent it.
	Team       fsm.TeamID `json:"team"`       // The team that sent the answer.
	TeamName   string     `json:"team_name"`  // Its current name.
	Source     fsm.TeamID `json:"owner"`      // The team whose answer it is.
	SourceName string     `json:"owner_name"` // Its current name.
}

// SharedAnswers lists the teams that sent another team's answer.
type SharedAnswers struct {
	// One for each clue, team and owner, newest first.
	SharedAnswers []SharedAnswer `json:"shared_answers"`
	// Total also counts those beyond the page size.
	Total int `json:"total"`
}
