package rest

import (
	"encoding/json"

	"cairn/cluster/hunt/access/permission"
	"cairn/fsm"
	"cairn/fsm/game/view"
)

// Endpoints for runs, copies and visitors.
var (
	CreateRun = declare[HuntPath, NewRun, Hunt](Operation{
		ID: "createRun", Method: "POST", Path: huntPath + "/runs", Access: permission.Organize,
		Summary: "Create the next run of a hunt",
		Doc: "The run has the same clues, files and station codes, shifted times, and no teams. It " +
			"counts as a new hunt, so a token for one hunt cannot create it. A retry with the same " +
			"`Idempotency-Key` copies the files that a failure left out.",
		Errors:   []fsm.Kind{fsm.Conflict, fsm.KeyReused, fsm.BudgetExceeded},
		Statuses: createdOnce, Keyed: true, OptionalBody: true, Fresh: true, MaxBody: MaxBody,
	})
	CreateCopy = declare[HuntPath, NewCopy, Hunt](Operation{
		ID: "createCopy", Method: "POST", Path: huntPath + "/copies", Access: permission.Organize,
		Summary: "Duplicate a hunt, with new codes",
		Doc: "The copy is a draft with the same clues and files, and no teams or vouchers. Its generated " +
			"codes and its registration code are new, and it has printed sheets of its own. It counts as a new " +
			"hunt, so a token for one hunt cannot create it. A creator owns its copy, also of a colleague's " +
			"hunt. A retry with the same `Idempotency-Key` and body copies the files that a failure left out.",
		Errors:   []fsm.Kind{fsm.Conflict, fsm.BudgetExceeded},
		Statuses: createdOnce, Keyed: true, OptionalBody: true, Fresh: true,
	})
	FindRun = declare[HuntPath, RunSearch, FoundRun](Operation{
		ID: "findRun", Method: "POST", Path: huntPath + "/runs:find", Access: permission.Open,
		Summary: "Find the run that a sheet, a poster or a join code leads to",
		Doc: "That is the run of the join code or, without one, the newest open one. A private run with closed " +
			"registration needs one of its codes. If there is none, the result is the id in the path, whether " +
			"or not that hunt exists. A wrong join code counts toward the same rate limit as in joining. " +
			"Each class of a lesson has its own registration code, and only a station's code leads to another class.",
		Errors:     []fsm.Kind{fsm.Forbidden},
		Idempotent: true, OptionalBody: true,
	})
	GetVisits = declare[HuntRead, None, Visits](Operation{
		ID: "getVisits", Method: "GET", Path: huntPath + "/visits", Access: permission.Organize,
		Summary: "Count a trail's visitors by day, and by where they stop",
	})
)

// NewRun is a request to run a hunt again.
type NewRun struct {
	ID   fsm.HuntID `json:"id,omitempty"`   // by default the first run's id with a number, as in city-2
	Name string     `json:"name,omitempty"` // what organizers call the run, such as the name of a class
	// State is the state in which the run begins. The default is draft.
	State string `json:"state,omitempty" enum:"draft,open,paused,closed"`
	// Meta is a JSON object of at most 4 KiB, such as the id of a booking. Only organizers and readers see it. The run
	// does not inherit the hunt's.
	Meta *json.RawMessage `json:"meta,omitempty"`
	// StartsAt is the run's start, with which all other times move. A hunt without a start counts from when it was
	// opened. By default, a start in the past moves to now.
	StartsAt *fsm.Time `json:"starts_at,omitempty"`
	// OpenRegistration opens the run's registration, with a generated code, if that of the hunt is closed.
	OpenRegistration bool `json:"open_registration,omitempty"`
}

// NewCopy is a request to duplicate a hunt.
type NewCopy struct {
	ID    fsm.HuntID `json:"id,omitempty"`    // by default the hunt's id with a suffix, as in city-3fa91c
	Title string     `json:"title,omitempty"` // for all languages; by default the hunt's title
	// StartsAt is the copy's start, with which all other times move. A hunt without a start counts from when it was
	// opened. By default, the copy has the hunt's times.
	StartsAt *fsm.Time `json:"starts_at,omitempty"`
}

// RunSearch is a request to find a run.
type RunSearch struct {
	JoinCode    string `json:"join_code,omitempty"`    // of a team in one of the 8 newest runs that are not closed
	StationCode string `json:"station_code,omitempty"` // from a sheet; only a generated code reveals a private run
	// RegistrationCode is from the link that was opened. In a lesson it selects the class, since each has its own.
	RegistrationCode string `json:"registration_code,omitempty"`
}

// FoundRun is the response to RunSearch.
type FoundRun struct {
	Hunt fsm.HuntID `json:"hunt"` // the id of the run
}

// Visits are the counts of a hunt's visitors, including those that were deleted for being idle.
type Visits struct {
	Visitors int          `json:"visitors"` // all that have started
	Finished int          `json:"finished"` // solved the finish or, without one, solved or skipped every clue
	NoSolve  int          `json:"no_solve"` // have neither finished nor solved a clue
	Today    string       `json:"today"`    // the current date in the hunt's time zone, or else in UTC
	Days     []DayVisits  `json:"days"`     // the last 3,660 that had visitors, oldest first
	Clues    []ClueVisits `json:"clues"`    // in the hunt's order, followed by removed clues
}

// DayVisits counts the visitors that started on one day.
type DayVisits struct {
	Date     string `json:"date"`     // such as 2026-05-01, in the time zone that the hunt had then
	Visitors int    `json:"visitors"` // all of that day
	Finished int    `json:"finished"` // those of them that have finished
}

// ClueVisits counts what visitors did at one clue.
type ClueVisits = view.ClueVisits
