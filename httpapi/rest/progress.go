package rest

import (
	"cairn/cluster/hunt/access/permission"
	"cairn/fsm"
)

// Endpoints for progress.
var (
	GetProgress = declare[ProgressParams, None, Progress](Operation{
		ID: "getProgress", Method: "GET", Path: huntPath + "/progress", Access: permission.Organize,
		Summary: "Get each team's state of each clue, the longest stuck first",
		Doc: "The response counts all teams and lists the first ones. It has no further pages, because the order " +
			"changes with every solve; use the filters to see other teams. It lists fewer than `limit` teams if " +
			"teams times clues would exceed 40000. Every request scans all teams, so read it again only after a " +
			"`progress` event or at `next_change`, and wait some seconds between requests in a large hunt.",
		Stepwise: true,
	})
)

// ProgressParams are the parameters of GetProgress.
type ProgressParams struct {
	Hunt     fsm.HuntID `path:"hunt"`
	Division string     `query:"division"`
	// true: only teams that have started and have not solved the finish clue.
	NotBack bool `query:"not_back"`
	// Maximum number of teams.
	Limit       int         `query:"limit" max:"500" default:"100"`
	Consistency Consistency `query:"consistency"`
}

// Progress lists the teams that most need attention, and counts all teams.
type Progress struct {
	At       fsm.Time       `json:"at"`       // the time at which clocks, unlocks and durations were evaluated
	Totals   ProgressTotals `json:"totals"`   // of the division, or of the hunt; not_back and limit do not affect them
	Progress []TeamProgress `json:"progress"` // the longest stuck first, or with not_back the earliest deadline first
	More     bool           `json:"more"`     // whether more teams match than are listed

	// NextChange is when a team's clock, or a clue of a listed team, next changes its state unless there is an event
	// before. Until then, only the durations grow. It is absent if nothing is scheduled.
	NextChange *fsm.Time `json:"next_change,omitempty"`

	// Test counts the test teams of totals. Neither absent nor done counts them.
	Test ProgressTotals `json:"test"`
	// Absent counts those teams of totals that no phone has joined, and that have not played. Their clocks may run.
	Absent ProgressTotals `json:"absent"`
	// Done counts those teams of totals.playing that have nothing left to answer. It is 0 in a hunt with a finish clue.
	Done int `json:"done"`
}

// ProgressTotals counts teams by the state of their clock.
type ProgressTotals struct {
	Teams    int `json:"teams"`    // all teams, including test, hidden and disqualified ones
	Waiting  int `json:"waiting"`  // teams that have not started
	Playing  int `json:"playing"`  // teams whose clock is running or paused, within their limit, before their finish
	Late     int `json:"late"`     // teams that play on past their limit
	Finished int `json:"finished"` // teams that have solved the finish clue, even if the hunt lets them play on
	Over     int `json:"over"`     // teams whose time has ended
	NotBack  int `json:"not_back"` // teams that have started and have not solved the finish clue
}

// TeamProgress is one team's state of all clues.
type TeamProgress struct {
	Team     fsm.TeamID `json:"team"`                                     // the team's id
	Name     string     `json:"name"`                                     // the team's name
	Division string     `json:"division,omitempty"`                       // the team's division
	Kind     string     `json:"kind" enum:"normal,test,guest"`            // test teams are never ranked
	Status   string     `json:"status" enum:"active,hidden,disqualified"` // only active teams are ranked
	Clock    TeamClock  `json:"clock"`                                    // the state of the team's play
	// Stuck is the unpaused time since the team last solved or skipped a clue, or since it has had
	// an open clue if that is later, as a Go duration. It is absent unless the team can play a clue.
	Stuck string `json:"stuck,omitempty"`
	// NotBack is true if the team has started and has not solved the finish clue. It is false for
	// test teams, and in a hunt without a finish clue.
	NotBack bool           `json:"not_back"`
	CheckIn *CheckIn       `json:"check_in,omitempty"` // where the team was last known to be
	Clues   []ClueProgress `json:"clues"`              // its unlocked clues in the hunt's order; all others are locked

	JoinedAt *fsm.Time `json:"joined_at,omitempty"` // as in Team
	Absent   bool      `json:"absent,omitempty"`    // no phone has joined the team, and it has not played
	Done     bool      `json:"done,omitempty"`      // it has nothing left to answer, in a hunt without a finish clue
}

// ClueProgress is a team's state of an unlocked clue.
type ClueProgress struct {
	Clue fsm.ClueID `json:"clue"` // the clue's id
	// State is pending while a photo awaits a judge, and closed after the clue's closing time.
	State      string    `json:"state" enum:"open,pending,solved,skipped,closed"`
	UnlockedAt fsm.Time  `json:"unlocked_at"`         // when the team unlocked the clue
	DoneAt     *fsm.Time `json:"done_at,omitempty"`   // when the team solved, skipped or spent it
	OpenFor    string    `json:"open_for,omitempty"`  // unpaused time since the unlock, as a Go duration, if it is open and the team is playing
	Attempts   uint32    `json:"attempts,omitempty"`  // the number of incorrect answers
	Exhausted  bool      `json:"exhausted,omitempty"` // whether it is open and no attempt is left
	Spent      bool      `json:"spent,omitempty"`     // whether it is exhausted and the team has gone on, as in a quiz
	Hints      uint32    `json:"hints,omitempty"`     // the number of hints taken
	Away       bool      `json:"away,omitempty"`      // the team has yet to arrive, and does not have the task

	Excused uint32 `json:"excused,omitempty"` // how many of the attempts count as right since a rejudge

	// ZeroMark means that a judge has accepted the answer with 0 points or, in a test, has rejected it.
	ZeroMark bool `json:"zero_mark,omitempty"`
}

// CheckIn is the latest evidence of a team's location.
type CheckIn struct {
	// Source is position for a guess that included the device's position, and station for an arrival or the
	// solve of a clue that needs a code or a check-in. Erased positions are not used.
	Source    string     `json:"source" enum:"position,station"`
	At        fsm.Time   `json:"at"`                   // the time of the guess
	Clue      fsm.ClueID `json:"clue,omitempty"`       // the clue of the guess; absent for an unknown code
	Lat       *float64   `json:"lat,omitempty"`        // degrees north on WGS84; absent for a station without a location
	Lon       *float64   `json:"lon,omitempty"`        // degrees east on WGS84; absent for a station without a location
	AccuracyM float64    `json:"accuracy_m,omitempty"` // the accuracy that the device reported, in meters
	Missed    bool       `json:"missed,omitempty"`     // the team sent this position, but has neither solved the clue nor arrived there
}
