package catalog

import (
	"net/url"
	"time"

	"cairn/cluster/hunt/document"
	"cairn/fsm"
	"cairn/fsm/game/rules"
)

// Overview is the part of a hunt's document that readers of the hunt may see.
type Overview struct {
	Title        string
	Description  string
	Public       bool
	StartsAt     fsm.Time // 0 if unset
	EndsAt       fsm.Time // 0 if unset
	Ranking      []string
	Rounds       []Round
	Registration string // closed, open, visitors, or code: open with a registration code
	Clock        rules.Clock
	Privacy      Privacy
	Dynamic      bool // a clue has a dynamic value or bonuses

	TimeZone       string // empty if unset
	TimePrecision  time.Duration
	FinishRequired bool
	NoLeaderboard  bool
	HasPrizes      bool
	Offline        string     // see document.Document
	Divisions      []Division // those that are declared

	Languages []string // the first is the default
	Language  string   // of these texts; empty without Languages
}

// Division is the visible part of a division.
type Division struct {
	ID, Title string
	Limit     time.Duration
}

// Round is the visible part of a round.
type Round struct{ ID, Title string }

// Privacy is what a player is told before joining a hunt.
type Privacy struct {
	Notice   string // Markdown; may be empty
	Retain   string // see document.Retention.String
	Public   bool   // the document's setting, which a draft does not apply yet
	TileHost string // from which phones load the map; may be empty

	Slideshow, Feed bool // see document.Photos
}

// Summary is what a list of hunts needs of a document: its Overview with all rounds, and the
// settings that decide how much of it a caller sees.
type Summary struct {
	Overview
	InitialRounds []Round // those that are unlocked at the start
	FinishClue    fsm.ClueID
	freezeAt      fsm.Time
	revealAtEnd   bool
	brand         document.Brand

	variants *variants[*Summary] // see Hunt
	memory   int                 // the Size of all variants
}

func summarize(d *document.Document) *Summary {
	s := &Summary{
		Overview: Overview{
			Title:          d.DisplayTitle(),
			Description:    d.Description,
			Public:         d.Public,
			StartsAt:       d.StartsAt,
			EndsAt:         d.EndsAt,
			Ranking:        d.Ranking,
			Rounds:         roundsOf(d.Rounds),
			Registration:   registrationOf(d),
			Clock:          d.ClockRule(),
			Privacy:        privacyOf(d),
			TimeZone:       d.TimeZone,
			TimePrecision:  d.TimePrecision,
			FinishRequired: d.FinishRequired(),
			NoLeaderboard:  d.NoLeaderboard,
			HasPrizes:      len(d.Prizes) > 0,
			Offline:        d.Offline,
			Languages:      d.Languages,
			Language:       d.Language(),
		},
		InitialRounds: roundsOf(d.InitialRounds()),
		FinishClue:    d.FinishClue,
		freezeAt:      d.FreezeAt,
		revealAtEnd:   d.RevealAtEnd,
		brand:         d.Brand,
	}

	for _, division := range d.Divisions {
		s.Divisions = append(s.Divisions, Division{division.ID, division.DisplayTitle(), division.Limit})
	}
	for i := range d.Clues {
		s.Dynamic = s.Dynamic || d.Clues[i].Dynamic()
	}
	return s
}

func registrationOf(d *document.Document) string {
	if d.OpenRegistration() && d.RegistrationCode != "" {
		return "code"
	}
	return string(d.Registration)
}

func roundsOf(rounds []document.Round) []Round {
	out := make([]Round, len(rounds))
	for i := range rounds {
		out[i] = Round{ID: rounds[i].ID, Title: rounds[i].DisplayTitle()}
	}
	return out
}

// Size estimates the bytes that a summary takes, in memory and in a response.
func (s *Summary) Size() int {
	n := 256 + len(s.Title) + len(s.Description) + len(s.Privacy.Notice)
	for _, r := range s.Rounds {
		n += 64 + len(r.ID) + len(r.Title)
	}
	for _, d := range s.Divisions {
		n += 64 + len(d.ID) + len(d.Title)
	}
	return n
}

func privacyOf(d *document.Document) Privacy {
	p := Privacy{Notice: d.Privacy.Notice, Retain: d.Privacy.Retain.String(), Public: d.Public}
	p.Slideshow = d.Photos.Slideshow
	p.Feed = d.Photos.Feed
	if d.Map != nil {
		if tiles, err := url.Parse(d.Map.Tiles); err == nil {
			p.TileHost = tiles.Hostname()
		}
	}
	return p
}
