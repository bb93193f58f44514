package rest

import "cairn/cluster/hunt/show"

// The bodies that show a team its own state are declared in package show, beside the function that fills them.
// The offline engine of phones produces the same ones.
type (
	Arrival          = show.Arrival
	Choice           = show.Choice
	Clue             = show.Clue
	Clues            = show.Clues
	Event            = show.Event
	FieldError       = show.FieldError
	File             = show.File
	Guess            = show.Guess
	Location         = show.Location
	Offer            = show.Offer
	PageRef          = show.PageRef
	Parts            = show.Parts
	Problem          = show.Problem
	Round            = show.Round
	Sections         = show.Sections
	Submission       = show.Submission
	Team             = show.Team
	TeamClock        = show.TeamClock
	TeamClue         = show.TeamClue
	TeamPrize        = show.TeamPrize
	TrialResult      = show.TrialResult
	WrongAnswerPrice = show.WrongAnswerPrice
	FallingValue     = show.FallingValue
)

// These bodies are declared in package show too, so that the services can fill them without importing this package.
type (
	Brand         = show.Brand
	Clock         = show.Clock
	Collection    = show.Collection
	Division      = show.Division
	Category      = show.Category
	LatePenalty   = show.LatePenalty
	Map           = show.Map
	Pause         = show.Pause
	Place         = show.Place
	PlaceChange   = show.PlaceChange
	ResultsChange = show.ResultsChange
	Consequence   = show.Consequence
	OtherEffect   = show.OtherEffect
	Rejudged      = show.Rejudged
	RejudgeChange = show.RejudgeChange
	Point         = show.Point
	Privacy       = show.Privacy
	Prize         = show.Prize
	Candidate     = show.Candidate
	HeldWins      = show.HeldWins
	Trial         = show.Trial
	Watch         = show.Watch
	Winner        = show.Winner
)
