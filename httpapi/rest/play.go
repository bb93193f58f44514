package rest

import "cairn/fsm"

// Clock is a hunt's time limit for each team. Durations have Go syntax.
type Clock struct {
	Start       string       `json:"start" enum:"hunt,team"`
	Limit       string       `json:"limit,omitempty"`
	Grace       string       `json:"grace,omitempty"`
	LatePenalty *LatePenalty `json:"late_penalty,omitempty"`
}

// LatePenalty is the cost of each Per, or part of one, that a team plays past its limit.
type LatePenalty struct {
	Points int64  `json:"points"`
	Per    string `json:"per"`
}

// TeamClock is the state of a team's play.
type TeamClock struct {
	// State is waiting before a scheduled start, ready if the team may start its own clock, and
	// late if it plays on past its limit.
	State      string    `json:"state" enum:"waiting,ready,running,paused,late,finished,over"`
	StartsAt   *fsm.Time `json:"starts_at,omitempty"`   // the effective start
	Deadline   *fsm.Time `json:"deadline,omitempty"`    // the earlier of the team's limit and the hunt's end
	Remaining  string    `json:"remaining,omitempty"`   // until the deadline while paused, as a Go duration
	Elapsed    string    `json:"elapsed,omitempty"`     // a Go duration; present once the team has finished
	LatePoints int64     `json:"late_points,omitempty"` // deducted from the score
}

// NewStart is the optional body of a request to start a team's clock.
type NewStart struct {
	Player string `json:"player,omitempty"`
}

// Map is the background of a hunt's map. At most one of Tiles, PMTiles and Image is set.
type Map struct {
	Tiles       string    `json:"tiles,omitempty"`   // a URL template with {z}, {x} and {y}
	PMTiles     string    `json:"pmtiles,omitempty"` // the id of an uploaded PMTiles archive
	Image       string    `json:"image,omitempty"`   // the id of an uploaded picture that covers Bounds
	Bounds      []float64 `json:"bounds,omitempty"`  // west, south, east and north, in degrees
	Attribution string    `json:"attribution,omitempty"`
}

// Position is a phone's location on WGS84, in degrees.
type Position struct {
	Lat       float64 `json:"lat"`
	Lon       float64 `json:"lon"`
	AccuracyM float64 `json:"accuracy_m"`
}

// Location is what a team may know of a clue's place. For an area, Lat, Lon and RadiusM
// describe a circle that contains the place but is not centered on it. For none, they are absent.
type Location struct {
	Show            string   `json:"show" enum:"exact,area,none"`
	Lat             *float64 `json:"lat,omitempty"`
	Lon             *float64 `json:"lon,omitempty"`
	RadiusM         float64  `json:"radius_m,omitempty"`          // for exact, the radius of a check-in
	RequiredWithinM float64  `json:"required_within_m,omitempty"` // every guess needs a position this near
}

// Choice is one option of a multiple-choice clue.
type Choice struct {
	ID   string `json:"id"`
	Text string `json:"text"`
}

// Parts is a team's progress on a clue that needs several answers.
type Parts struct {
	Found  int `json:"found"`
	Needed int `json:"needed"`
}

// File is a download of a clue.
type File struct {
	Name  string `json:"name"`
	Media string `json:"media"`
}

// SkipOffer is the price of skipping a clue. Penalty is a Go duration.
type SkipOffer struct {
	AvailableAt *fsm.Time `json:"available_at,omitempty"`
	Cost        int64     `json:"cost"`
	Penalty     string    `json:"penalty,omitempty"`
}

// Guess is what a team sent for a clue.
type Guess struct {
	Answer   string    `json:"answer,omitempty"`
	Position *Position `json:"position,omitempty"`
	Media    string    `json:"media,omitempty"`
	Player   string    `json:"player,omitempty"`
}
