package rest

import (
	"cairn/cluster/hunt/access/permission"
	"cairn/fsm"
)

// WorkbookMedia is the media type of an .xlsx file.
const WorkbookMedia = "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet"

// Endpoints for standings.
var (
	GetLeaderboard = declare[LeaderboardParams, None, Leaderboard](Operation{
		ID: "getLeaderboard", Method: "GET", Path: huntPath + "/leaderboard", Access: permission.Read,
		Summary:  "Get the leaderboard",
		Doc:      "By default it is cached for a second, and lists the competing teams that have a solve or a score.",
		Statuses: cacheable, Headers: []string{"If-None-Match"}, Media: "text/csv",
		BigScreen:  true,
		ForReaders: true,
	})
	GetCTFtimeFeed = declare[CTFtimeParams, None, CTFtimeFeed](Operation{
		ID: "getCTFtimeFeed", Method: "GET", Path: huntPath + "/leaderboard/ctftime", Access: permission.Read,
		Summary:  "Get the whole leaderboard as the standings feed of CTFtime",
		Statuses: cacheable, Headers: []string{"If-None-Match"}, BigScreen: true,
		ForReaders: true,
	})
	GetResults = declare[ResultsParams, None, Raw](Operation{
		ID: "getResults", Method: "GET", Path: huntPath + "/results", Access: permission.Results,
		Summary: "Download the results of every team, as CSV, .xlsx or IOF XML",
		Doc: "It includes disqualified teams, and except for `iof` hidden and test teams, and ignores a freeze. " +
			"With `type=xlsx`, `lang` or `labels`, the rows are in the order of the console. Times are in the hunt's " +
			"`time_zone`, or else in UTC. Teams are read one after another, so pause or close the hunt to get the " +
			"results of one instant. The hunt may have 200,000 teams, and except for `csv` 20,000,000 teams " +
			"times clues.",
		Errors: []fsm.Kind{fsm.TooLarge},
		Media:  "text/csv, application/xml, " + WorkbookMedia, Fresh: true,
		ForReaders: true,
	})
	GetStats = declare[HuntRead, None, Stats](Operation{
		ID: "getStats", Method: "GET", Path: huntPath + "/stats", Access: permission.Results,
		Summary:    "Get counts of teams, verdicts and solves",
		ForReaders: true,
	})
	GetLeaderboardHistory = declare[HistoryParams, None, History](Operation{
		ID: "getLeaderboardHistory", Method: "GET", Path: huntPath + "/leaderboard/history", Access: permission.Read,
		Summary:  "Get the leading teams' scores over time",
		Statuses: cacheable, Headers: []string{"If-None-Match"}, BigScreen: true,
		ForReaders: true,
	})
	FreezeHunt = declare[HuntPath, Freeze, Hunt](Operation{
		ID: "freezeHunt", Method: "POST", Path: huntPath + "/freeze", Access: permission.Organize,
		Summary: "Freeze the leaderboard",
		Doc: "Everyone but organizers then gets leaderboards, counts and values computed from the events before " +
			"that time. It overrides the document's freeze_at until that is edited. Without a time, it has no " +
			"effect on a hunt that is frozen.",
		OptionalBody: true,
	})
	RevealHunt = declare[HuntPath, None, Hunt](Operation{
		ID: "revealHunt", Method: "POST", Path: huntPath + "/reveal", Access: permission.Organize,
		Summary: "End the freeze",
		Doc:     "It also cancels a freeze that has not begun. Repeating it has no effect.",
	})
)

// LeaderboardParams are the parameters of GetLeaderboard.
type LeaderboardParams struct {
	Hunt     fsm.HuntID `path:"hunt"`
	Division string     `query:"division"`
	Category string     `query:"category"`
	// all: also rank the competing teams that have neither a solve nor a score.
	Include string `query:"include" enum:"all"`
	View    string `query:"view"`
	// false: return the whole leaderboard in one response, with every team exactly once. Pages are read at
	// different times, and can miss a team that moves up in between.
	Paginate *bool `query:"paginate" default:"true"`
	// csv: all rows, as with include=all, in the columns of getResults. ctftime: the response of getCTFtimeFeed
	// instead of a Leaderboard, so a typed client must call that operation.
	Format      string      `query:"format" enum:"json,csv,ctftime"`
	PageSize    int         `query:"page_size"`
	PageToken   string      `query:"page_token"`
	Consistency Consistency `query:"consistency"`
}

// CTFtimeParams are the parameters of GetCTFtimeFeed.
type CTFtimeParams struct {
	Hunt     fsm.HuntID `path:"hunt"`
	Division string     `query:"division"`
	Category string     `query:"category"`
	// all: also rank the competing teams that have neither a solve nor a score.
	Include     string      `query:"include" enum:"all"`
	View        string      `query:"view"`
	Consistency Consistency `query:"consistency"`
}

// ResultsParams are the parameters of GetResults.
type ResultsParams struct {
	Hunt fsm.HuntID `path:"hunt"`
	// csv: each team's rank or status, score and times. clues: the time of each team's solve of each clue.
	// iof: an IOF XML 3.0 ResultList with split times. report: the rows of getReport for all teams, by name.
	Format string `query:"format" enum:"csv,clues,iof,report" default:"csv"`
	// The type of the file, except for iof. The default is csv. A workbook (xlsx) may have 4,000,000 cells.
	Type string `query:"type" enum:"csv,xlsx"`
	// Only teams of this division, ranked among themselves.
	Division string `query:"division"`
	// Only teams of this category, ranked among themselves. In IOF XML they are one class, whatever their divisions.
	Category string `query:"category"`
	// Whether a CSV file begins with a byte order mark, without which some spreadsheets misread accented letters.
	BOM bool `query:"bom"`
	// The language of the spreadsheet, such as de or es-MX. CSV then has semicolons if Excel expects them there.
	Lang string `query:"lang"`
	// Only for report: a language of the console, such as de. The headers, statuses and outcomes are then words of
	// that language, which may change between versions, instead of the API's names.
	Labels string `query:"labels"`
}

// HistoryParams are the parameters of GetLeaderboardHistory.
type HistoryParams struct {
	Hunt fsm.HuntID `path:"hunt"`
	// Number of teams.
	Top      int    `query:"top" max:"20" default:"10"`
	Division string `query:"division"`
	Category string `query:"category"`
	View     string `query:"view"`
}

// Stats are the counts of a hunt's competing teams: test, guest, hidden and
// disqualified teams are left out.
type Stats struct {
	Teams       int            `json:"teams"`       // the number of competing teams
	Submissions map[string]int `json:"submissions"` // counts by verdict
	Clues       []ClueStats    `json:"clues"`       // in the hunt's order, followed by removed clues
}

// ClueStats are the counts of one clue.
type ClueStats struct {
	ID         fsm.ClueID  `json:"id"`                    // the clue's id
	Value      int64       `json:"value"`                 // what it is worth now; 0 if it has been removed from the hunt
	Solved     int         `json:"solved"`                // the number of competing teams with a ranked solve
	Attempts   int         `json:"attempts"`              // incorrect answers of all teams
	FirstSolve *FirstSolve `json:"first_solve,omitempty"` // absent until there is a ranked solve
}

// FirstSolve is the earliest ranked solve of a clue.
type FirstSolve struct {
	Team fsm.TeamID `json:"team"` // the team's id; the smaller one wins a tie
	At   fsm.Time   `json:"at"`   // the time of the solve
}

// Leaderboard is a page of a hunt's leaderboard.
type Leaderboard struct {
	AsOf          *fsm.Time `json:"as_of,omitempty"`           // the time of the newest event counted
	Frozen        bool      `json:"frozen"`                    // play after the hunt's freeze_at is left out
	Divisions     []string  `json:"divisions,omitempty"`       // those of all competing teams, sorted
	Leaderboard   []Row     `json:"leaderboard"`               // by rank, then by team id
	NextPageToken string    `json:"next_page_token,omitempty"` // pass it as page_token for the next page; absent on the last
}

// Row is one team on a leaderboard.
type Row struct {
	Rank       int        `json:"rank,omitempty"`          // from 1; tied teams share a rank, as in 1, 1, 3. Absent with a status
	Team       fsm.TeamID `json:"team"`                    // the team's id
	Name       string     `json:"name"`                    // the team's name
	Score      int64      `json:"score"`                   // points, after all costs, adjustments and penalties
	Solves     uint32     `json:"solves"`                  // the number of ranked solves
	FinishedAt *fsm.Time  `json:"finished_at,omitempty"`   // when it solved the finish clue
	LastSolve  *fsm.Time  `json:"last_solve_at,omitempty"` // the time of its latest ranked solve

	Division string `json:"division,omitempty"` // absent if the team has none
	Elapsed  string `json:"elapsed,omitempty"`  // a duration; present once the team has finished

	Categories []string `json:"categories,omitempty"` // the sorted ids of the hunt's categories that the team is in

	ZeroMarks uint32 `json:"zero_marks,omitempty"` // how many of the solves are answers that a judge gave 0 points

	// Status says why the team has no rank. Such rows follow the others.
	Status string `json:"status,omitempty" enum:"over_time,not_finished,guest"`

	TimeToLastScore string `json:"time_to_last_score,omitempty"` // if last_score ranks: the duration from the team's start to its last solve that earned points
	TimeToLastSolve string `json:"time_to_last_solve,omitempty"` // if last_solve ranks: the duration from its start to its last solve
	SolveTime       string `json:"solve_time,omitempty"`         // if solve_time ranks: the sum of the times from its start to each solve, plus its time penalties

	// ReleaseTime is present if release_time ranks: the sum of the times from the unlock of each clue to its solve.
	ReleaseTime string `json:"release_time,omitempty"`

	// Penalty is the team's time penalty, a duration that is negative for a credit. It is present only in a hunt with
	// `penalties_in: all`. All durations of the row then include it, and the ranking key finish adds it to finished_at.
	Penalty string `json:"penalty,omitempty"`
}

// Freeze is the body of a request to freeze a hunt's leaderboard.
type Freeze struct {
	At *fsm.Time `json:"at,omitempty"` // when the freeze begins, which may be in the past or the future; now by default
}
