package rest

import "cairn/fsm"

// Clock is a hunt's time limit for each team. Durations have Go syntax.
type Clock struct {
	Start       string       `json:"start" enum:"hunt,team"` // with team, each team starts its own clock
	Limit       string       `json:"limit,omitempty"`        // a duration from the team's start
	Grace       string       `json:"grace,omitempty"`        // how long after a deadline a guess that was queued offline is accepted
	LatePenalty *LatePenalty `json:"late_penalty,omitempty"` // if present, teams may play on past the limit
}

// LatePenalty is the cost of each Per, or part of one, that a team plays past its limit.
type LatePenalty struct {
	Points int64  `json:"points"` // deducted for each period
	Per    string `json:"per"`    // the period, as a duration
}

// TeamClock is the state of a team's play.
type TeamClock struct {
	// State is waiting before a scheduled start, ready if the team may start its own clock, and
	// late if it plays on past its limit.
	State      string    `json:"state" enum:"waiting,ready,running,paused,late,finished,over"`
	StartsAt   *fsm.Time `json:"starts_at,omitempty"`   // the effective start
	Deadline   *fsm.Time `json:"deadline,omitempty"`    // the earlier of the team's limit and the hunt's end
	Remaining  string    `json:"remaining,omitempty"`   // while paused: the duration until the deadline
	Elapsed    string    `json:"elapsed,omitempty"`     // a duration; present once the team has finished
	LatePoints int64     `json:"late_points,omitempty"` // deducted from the score
}

// NewStart is the optional body of a request to start a team's clock.
type NewStart struct {
	Player string `json:"player,omitempty"` // who pressed Start; the default is the name given when joining
}

// Map is the background of a hunt's map. At most one of Tiles, PMTiles and Image is set.
type Map struct {
	Tiles       string    `json:"tiles,omitempty"`       // a URL template with {z}, {x} and {y}
	PMTiles     string    `json:"pmtiles,omitempty"`     // the id of an uploaded PMTiles archive
	Image       string    `json:"image,omitempty"`       // the id of an uploaded picture that covers Bounds
	Bounds      []float64 `json:"bounds,omitempty"`      // west, south, east and north, in degrees
	Attribution string    `json:"attribution,omitempty"` // the credit that the map's source requires
}

// Position is a phone's location on WGS84, in degrees.
type Position struct {
	Lat       float64 `json:"lat"`        // degrees north, from -90 to 90
	Lon       float64 `json:"lon"`        // degrees east, from -180 to 180
	AccuracyM float64 `json:"accuracy_m"` // the radius of uncertainty, in meters
}

// Location is what a team may know of a clue's place. For an area, Lat, Lon and RadiusM
// describe a circle that contains the place but is not centered on it. For none, they are absent.
type Location struct {
	Show            string   `json:"show" enum:"exact,area,none"` // a pin, a search area, or nothing
	Lat             *float64 `json:"lat,omitempty"`               // degrees north
	Lon             *float64 `json:"lon,omitempty"`               // degrees east
	RadiusM         float64  `json:"radius_m,omitempty"`          // meters: of the area, or of a check-in at the pin
	RequiredWithinM float64  `json:"required_within_m,omitempty"` // every guess needs a position within this many meters
}

// Choice is one option of a multiple-choice clue.
type Choice struct {
	ID   string `json:"id"`   // send it as the answer
	Text string `json:"text"` // what players see
}

// Parts is a team's progress on a clue that needs several answers.
type Parts struct {
	Found  int `json:"found"`  // the parts that the team has
	Needed int `json:"needed"` // the parts that solve the clue
}

// File is a download of a clue.
type File struct {
	Name  string `json:"name"`  // the name to save it under
	Media string `json:"media"` // the id to download it by
}

// SkipOffer is the price of skipping a clue. Penalty is a duration.
type SkipOffer struct {
	AvailableAt *fsm.Time `json:"available_at,omitempty"` // the clue cannot be skipped earlier
	Cost        int64     `json:"cost"`                   // the price in points
	Penalty     string    `json:"penalty,omitempty"`      // the price in time, as a duration
}

// Guess is what a team sent for a clue.
type Guess struct {
	Answer   string    `json:"answer,omitempty"`   // the text as sent
	Position *Position `json:"position,omitempty"` // the position as sent
	Media    string    `json:"media,omitempty"`    // the id of the photo
	Player   string    `json:"player,omitempty"`   // who sent it
}
