// Package content holds the texts and settings of a hunt that a team may see at some time; package show decides
// when. It does not depend on package document, so that phones can use it without the document reader.
package content

import (
	"slices"

	"cairn/cluster/hunt/document/answer"
	"cairn/cluster/hunt/document/geo"
	"cairn/fsm/game/rules"
)

// Hunt holds the texts and settings that belong to no clue.
type Hunt struct {
	Story
	Solutions string  // on_finish, on_solve, or anything else for the closing
	Timed     bool    // the hunt has a clock
	Rounds    []Round // in the document's order
}

// Story holds the texts before and after a hunt's clues.
type Story struct {
	Intro, Ending string
}

// Round is a group of clues.
type Round struct {
	ID, Title, Description string
	Size                   RoundSize
}

// RoundSize describes a round without naming its clues.
type RoundSize struct {
	Clues      int
	Thresholds []int // each k of a condition "at_least k of this round", sorted
}

// Needed returns the lowest number of the round's clues, above solved, that a condition asks
// for. If there is none, it returns the highest that any asks for, or 0.
func (s RoundSize) Needed(solved int) int {
	if len(s.Thresholds) == 0 {
		return 0
	}
	i, _ := slices.BinarySearch(s.Thresholds, solved+1)
	return s.Thresholds[min(i, len(s.Thresholds)-1)]
}

// Clue is everything of a clue that a team may see at some time.
type Clue struct {
	Heading
	Task
	Worth
	After    string
	Solution string
	Prizes   []string // ids; packs do not have them

	// Settings are all of the settings that the clue shares with its rules; package show selects from them. Packs do
	// not have them, because a phone has the rules.
	Settings rules.ClueSettings
}

// Heading is the part of a clue that its unlock reveals.
type Heading struct {
	Round       string
	Title       string // it reveals nothing of the task
	Directions  string
	Points      int64
	FirstSolves []int64
	Finish      bool
	ArrivalForm Form
	AutoArrive  bool // a phone may check in without a tap to get the task
}

// Task is the part of a clue that is withheld until the team has arrived.
type Task struct {
	Prompt      string
	FirstWords  string `json:",omitempty"` // of Prompt, if the clue has no title; they replace Heading.Title
	Form        Form
	AutoCheckIn bool
	Wrong       rules.WrongAnswer
	Hints       []Hint
	Files       []File
	Page        string `json:",omitempty"` // a media id; teams cannot download it, and packs omit the file
	Tags        []string
	Meta        string
}

// Worth is the part of a clue that depends on other teams. See show.Clue for the fields.
type Worth struct {
	Value  int64
	Solved int
	Bonus  int64
}

// Hint is the text of a hint.
type Hint struct{ ID, Text string }

// HintText returns "" if the task has no such hint.
func (t *Task) HintText(id string) string {
	for _, h := range t.Hints {
		if h.ID == id {
			return h.Text
		}
	}
	return ""
}

// File is a download.
type File struct{ Name, Media string }

// Choice is an option of a multiple-choice clue.
type Choice struct {
	ID, Text string
	Media    string `json:",omitempty"` // the id of its picture; an offline pack finds its files by this name
}

// PlanPoint is a place on a plan, in fractions of its width and height.
type PlanPoint struct{ X, Y float64 }

// Form is what a team needs to know to make a guess. It reveals nothing about the answers.
type Form struct {
	Kinds        []answer.Kind
	Choices      []Choice
	Shuffle      bool      `json:",omitempty"` // each team has its own order of the choices
	Multiple     bool      // several choices may be selected
	MaxAccuracyM float64   // a less accurate position is rejected; 0 if the clue needs none
	Location     *Location // nil if the clue has none

	ArriveWithinM float64 // set if the team must check in to get the task
}

// Location is what a team may know of a clue's place.
type Location struct {
	Show            string     // exact, area or none
	Point           *geo.Point // the pin, or the center of the search area; nil if nothing is shown
	Plan            *PlanPoint // the pin on a plan, if any
	RadiusM         float64    // of the search area, or of a check-in at the pin; else 0
	RequiredWithinM float64
}
