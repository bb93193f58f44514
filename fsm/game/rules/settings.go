package rules

import (
	"time"

	"cairn/fsm"
)

// This file declares the settings that mean the same in a hunt's document and in its rules. Package document embeds
// these structs too, and compiles each with one assignment. A new setting therefore needs only a field here:
//
//   - Its comment is its description in the schema, so it addresses organizers.
//   - The tag "field" is its name in the document. cluster/hunt/document/field.go explains the tags for its range.
//   - The tag "follows" is its position in the document, if it should not stand with the struct's first field.
//   - The tag "cbor" is its key in the rules, which the embedding struct must not use either.
//   - The tag "level" is the feature level that has introduced it, if that is above feature.Oldest.
//
// The document checks a value against the tags. A replica does not trust its input, so Hunt.Validate checks again
// whatever the rules depend on. Phones that play offline get the settings of all clues, also of locked ones, so a
// setting must be no secret.

// HuntSettings are the settings that Hunt shares with the document.
type HuntSettings struct {
	// The default is immediately.
	StartsAt fsm.Time `field:"starts_at" cbor:"2,keyasint,omitempty"`
	// The default is never.
	EndsAt fsm.Time `field:"ends_at" cbor:"3,keyasint,omitempty"`
	// Whether guesses after the end are rejected, which is the default, or judged without counting.
	UnrankedAfterEnd bool `field:"after_end" enum:"reject unranked" follows:"time_zone" cbor:"4,keyasint,omitempty"`
	// When a team learns whether its answers are right. With after_end, each clue takes one answer, and a team sees
	// only that it is saved until the hunt has ended or is closed. Staff and test teams see verdicts at once.
	VerdictsAfterEnd bool `field:"verdicts" enum:"at_once after_end" follows:"ending" cbor:"160,keyasint,omitempty" level:"7"`
	// Each time is rounded down to a multiple of this before it is added or compared. The default is exact times.
	TimePrecision time.Duration `field:"time_precision" min:"1ms" max:"24h" follows:"ranking" cbor:"18,keyasint,omitempty"`
	// Which times of the ranking include a team's time penalties and credits: all, or with elapsed only the keys
	// elapsed and solve_time.
	PenaltiesInAllTimes bool `field:"penalties_in" enum:"elapsed all" follows:"time_precision" cbor:"150,keyasint,omitempty" level:"7"`
	// This much of each clue's time is left out of the ranking key release_time. It does not affect points.
	ReleaseGrace time.Duration `field:"release_grace" follows:"time_precision" cbor:"230,keyasint,omitempty"`
	// Staff have accepted the times that phones claim, so all queued play counts at them, even without a contact. The
	// server sets this, keeps it if an edit leaves it out, and removes it from copies and later runs.
	ClaimsAccepted bool `field:"claims_accepted" follows:"clock" cbor:"237,keyasint,omitempty"`
	// The clue whose solve is the finish. With a clock, it ends a team's play.
	FinishClue fsm.ClueID `field:"finish_clue" as:"clue" follows:"release_grace" cbor:"7,keyasint,omitempty"`
}

// ClueSettings are the settings that Clue shares with a clue of the document.
type ClueSettings struct {
	// The clue's value, or with scoring its initial value. An edit applies to past solves.
	Points int64 `field:"points" max:"MaxPoints" cbor:"3,keyasint,omitempty"`
	// Makes the points fall with the time that a team takes. It cannot be combined with scoring.
	TimeDecay *TimeDecay `field:"time_decay" follows:"scoring" cbor:"230,keyasint,omitempty"`
	// With false, its points count, but the time of its solve counts for no ranking key, as for a survey. The default
	// is true.
	NoTieBreak bool `field:"tie_break" as:"negated" follows:"first_solves" cbor:"120,keyasint,omitempty"`
	// The keys that a team pays for the clue. Its unlock then only offers it.
	KeyCost int `field:"key_cost" max:"MaxKeys" follows:"unlock" cbor:"95,keyasint,omitempty"`
	// The keys that a team gets for solving or skipping the clue.
	GivesKeys int `field:"gives_keys" max:"MaxKeys" follows:"teaser" cbor:"96,keyasint,omitempty"`
	// From then on, the clue takes no guesses.
	ClosesAt fsm.Time `field:"closes_at" follows:"attempts" cbor:"9,keyasint,omitempty"`
	// Lets a team give up the clue and unlock what its solve would.
	Skip *Skip `field:"skip" follows:"closes_at" cbor:"10,keyasint,omitempty"`
}

// TimeDecay is how a clue's points fall, in a straight line, with the time from a team's unlock of the clue to its
// solve. Pauses do not count. An edit applies to past solves.
type TimeDecay struct {
	// Until this time has passed, a solve earns all of the points.
	After time.Duration `field:"after" cbor:"1,keyasint,omitempty"`
	// How long the points then take to fall.
	Over time.Duration `field:"over,required" min:"1ms" cbor:"2,keyasint,omitempty"`
	// The points that remain in the end, at most the clue's points. The default is 0.
	To int64 `field:"to" max:"MaxPoints" cbor:"3,keyasint,omitempty"`
}

// Skip is the terms of giving up a clue. By default that is free and possible at once.
type Skip struct {
	// From the team's unlock of the clue until it may skip it.
	After time.Duration `field:"after" cbor:"1,keyasint,omitempty"`
	// The price in points.
	Cost int64 `field:"cost" max:"MaxPoints" cbor:"2,keyasint,omitempty"`
	// Added to the team's time.
	Penalty time.Duration `field:"penalty" cbor:"3,keyasint,omitempty"`
}

// Hint holds the settings of one hint. Its text is only in the document.
type Hint struct {
	// Unique in the clue.
	ID string `field:"id,required" as:"id" cbor:"1,keyasint,omitempty"`
	// The price in points. A lower price also applies to the teams that have taken the hint.
	Cost int64 `field:"cost" max:"MaxPoints" cbor:"2,keyasint,omitempty"`
	// Added to the team's time.
	Penalty time.Duration `field:"penalty" cbor:"3,keyasint,omitempty"`
	// From the team's unlock of the clue until the hint is available.
	After time.Duration `field:"after" cbor:"4,keyasint,omitempty"`
	// The hint is not available before this time.
	At fsm.Time `field:"at" cbor:"5,keyasint,omitempty"`
	// The id of a hint of this clue that a team must take first.
	Requires string `field:"requires" as:"hint" cbor:"6,keyasint,omitempty"`
}
