package show

import (
	"cairn/fsm"
	"cairn/fsm/game/view"
)

// MaxChangedPlaces limits ResultsChange.Places. Further teams are only counted.
const MaxChangedPlaces = 20

// ResultsChange is the effect that a change would have on the recorded results.
type ResultsChange struct {
	Teams   int           `json:"teams"`             // the number of teams whose score, time, rank or grade would change
	Places  []PlaceChange `json:"places"`            // the 20 with the best rank before or after, in their new order
	Unknown bool          `json:"unknown,omitempty"` // the results could not be compared, so teams is 0

	// Warning means that the change has another consequence, such as an erasure, which the problem's detail names.
	Warning bool `json:"warning,omitempty"`
	// Consequences lists what the problem's detail names. It is present with warning.
	Consequences []Consequence `json:"consequences,omitempty"`

	// Rejudge is present if past verdicts disagree with a key. Repeat the request with revoke=true if the key was
	// wrong: rejudge, teams and places are the effect of that. Repeat it with confirm=true to keep the verdicts.
	Rejudge *Rejudged `json:"rejudge,omitempty"`
	// WithoutRevoke is present beside rejudge if an edit needs a confirmation even when the verdicts stay.
	WithoutRevoke *OtherEffect `json:"without_revoke,omitempty"`
}

// OtherEffect is the effect of an edit of a key if the past verdicts stay.
type OtherEffect struct {
	Teams   int           `json:"teams"`             // the number of teams whose score, time, rank or grade would change
	Places  []PlaceChange `json:"places"`            // the 20 with the best rank before or after, in their new order
	Warning bool          `json:"warning,omitempty"` // the problem's detail names a further consequence
}

// Consequence is something that a change would do beyond scores, times and ranks.
type Consequence struct {
	// Kind is grades if grades in a lesson change, clues if teams lose clues that they can answer now, division if
	// teams are left in no division, waiting_answers if answers that wait for a judge become worthless, and solutions
	// if the hunt reopens for teams that could read solutions. For other, and for later kinds, show the problem's
	// detail.
	Kind    string `json:"kind" enum:"grades,clues,division,waiting_answers,solutions,other"`
	Teams   int    `json:"teams,omitempty"`   // the number of teams that it concerns; absent with other
	Answers int    `json:"answers,omitempty"` // with waiting_answers, the number of those answers
}

// ResultsChangeError rejects a change that needs a confirmation.
type ResultsChangeError struct {
	Err    *fsm.Error // a Conflict with the reason fsm.ReasonChangesResults
	Change *ResultsChange
}

func (e *ResultsChangeError) Error() string { return e.Err.Msg }
func (e *ResultsChangeError) Unwrap() error { return e.Err }

// PlaceChange is a team's place before and after a change.
type PlaceChange struct {
	Team   fsm.TeamID `json:"team"`   // the team's id
	Name   string     `json:"name"`   // the team's name
	Before Place      `json:"before"` // as it is now
	After  Place      `json:"after"`  // as it would be
}

// Place is where a team stands in the results.
type Place struct {
	Rank         int    `json:"rank,omitempty"`          // among all teams; absent with a status
	Division     string `json:"division,omitempty"`      // the team's division
	DivisionRank int    `json:"division_rank,omitempty"` // among the teams of that division
	Score        int64  `json:"score"`                   // its points
	Solves       uint32 `json:"solves"`                  // the number of its ranked solves

	// Percent is the grade, as in the report. Only the places of a lesson have it.
	Percent *int64 `json:"percent,omitempty"`

	// Status says why the team has no rank.
	Status string `json:"status,omitempty" enum:"over_time,not_finished,guest,hidden,disqualified,test"`
	// CategoryRanks has the team's rank in each of its categories, by their ids. It is absent with a status.
	CategoryRanks map[string]int `json:"category_ranks,omitempty"`

	FinishedAt      *fsm.Time `json:"finished_at,omitempty"`        // when it solved the finish clue
	Elapsed         string    `json:"elapsed,omitempty"`            // a duration; present once the team has finished
	TimeToLastScore string    `json:"time_to_last_score,omitempty"` // as on the leaderboard, if last_score ranks
	TimeToLastSolve string    `json:"time_to_last_solve,omitempty"` // as on the leaderboard, if last_solve ranks
	SolveTime       string    `json:"solve_time,omitempty"`         // as on the leaderboard, if solve_time ranks
	ReleaseTime     string    `json:"release_time,omitempty"`       // as on the leaderboard, if release_time ranks
}

// PlaceOf returns the place of a row, without its ranks.
func PlaceOf(r *view.Row) Place {
	return Place{
		Division:        r.Division,
		Score:           r.Score,
		Solves:          r.Solves,
		Status:          r.Key.Placing().String(),
		FinishedAt:      Time(r.FinishedAt),
		Elapsed:         Elapsed(r.Elapsed, r.FinishedAt != 0),
		TimeToLastScore: Duration(r.Shown(r.ToLastScore)),
		TimeToLastSolve: Duration(r.Shown(r.ToLastSolve)),
		SolveTime:       Elapsed(r.SolveTime, r.RanksSolveTime),
		ReleaseTime:     Elapsed(r.ReleaseTime, r.HasReleaseTime),
	}
}
