package compiled

import (
	"crypto/sha256"
	"net/url"
	"time"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/document/answer"
	"cairn/cluster/hunt/show"
	"cairn/fsm"
	"cairn/fsm/game/rules"
)

// Summary is what a list of hunts needs of a document.
type Summary struct {
	// Overview has the settings that every reader of the hunt may see, except that it has all rounds.
	show.Overview

	// These decide what a particular caller sees.
	InitialRounds []show.Round // those that are unlocked at the start
	Finish        fsm.ClueID   // the clue whose solve is the finish, which only organizers see
	NameOfRun     string       // likewise
	StaffMeta     string       // likewise
	freezeAt      fsm.Time
	revealAtEnd   bool
	grace         time.Duration // after the end, which delays the reveal
	brand         document.Brand

	HasTimeDecay bool // the points of some clue fall with time

	codeHash [sha256.Size]byte // of a generated registration code that admits players; otherwise zero

	variants *variants[*Summary] // see Hunt
	memory   int                 // the Size of all variants
}

func summarize(d *document.Document) *Summary {
	s := &Summary{
		Overview:      overviewOf(d),
		InitialRounds: roundsOf(d.InitialRounds()),
		Finish:        d.FinishClue,
		NameOfRun:     d.RunName,
		StaffMeta:     d.Meta,
		freezeAt:      d.FreezeAt,
		revealAtEnd:   d.RevealAtEnd,
		grace:         d.Grace(),
		brand:         d.Brand,
		HasTimeDecay:  d.HasTimeDecay(),
	}
	if isFoundByCode(d) {
		s.codeHash = hashCode(d.RegistrationCode)
	}
	return s
}

// HasGeneratedCode reports whether players can register with a code, and the server has generated it.
func (s *Summary) HasGeneratedCode(code string) bool { return s.codeHash == hashCode(code) }

// hashCode keeps the duration of a comparison from revealing a part of the code.
func hashCode(code string) [sha256.Size]byte { return sha256.Sum256([]byte(answer.CodeKey(code))) }

// overviewOf returns the public settings of a document. A setting stays hidden from readers unless it is named here.
func overviewOf(d *document.Document) show.Overview {
	o := show.Overview{
		Title:         d.DisplayTitle(),
		Description:   d.Description,
		Occasion:      d.Occasion,
		Public:        d.Public,
		StartsAt:      d.StartsAt,
		EndsAt:        d.EndsAt,
		Ranking:       d.Ranking,
		Rounds:        roundsOf(d.Rounds),
		Registration:  registrationOf(d),
		Solo:          d.Solo,
		Privacy:       privacyOf(d),
		Clock:         clockOf(d.ClockRule()),
		Offline:       d.Offline,
		TimeZone:      d.TimeZone,
		TimePrecision: show.Duration(d.TimePrecision),
		Languages:     d.Languages,
		Language:      d.Language(),
		EndsWithClues: d.EndsWithClues(),
		OrderedClues:  d.OrderedClues(),
		Dynamic:       len(d.DynamicClues()) > 0,
		HasPrizes:     len(d.Prizes) > 0,
	}

	if d.OpenRegistration() && !d.UnrankedAfterEnd {
		o.RegistrationEndsAt = d.EndsAt
	}
	if d.NoLeaderboard {
		o.Leaderboard = "none"
	}
	if d.VerdictsAfterEnd {
		o.Verdicts = "after_end"
	}
	if d.Photos.ForPrint {
		o.PhotoSize = "print"
	}
	if d.FinishRequired() {
		o.PlaceRequires = "finish"
	}
	for _, division := range d.Divisions {
		o.Divisions = append(o.Divisions, show.Division{
			ID:    division.ID,
			Title: division.DisplayTitle(),
			Limit: show.Duration(division.Limit),
		})
	}
	for _, category := range d.Categories {
		o.Categories = append(o.Categories, show.Category{ID: category.ID, Title: category.DisplayTitle()})
	}
	for i := range d.Clues {
		c := &d.Clues[i]
		o.UsesLocation = o.UsesLocation || c.UsesLocation()
		o.UsesCamera = o.UsesCamera || c.UsesCamera()
	}
	return o
}

// clockOf returns nil for a hunt without a clock.
func clockOf(r rules.Clock) *show.Clock {
	if !r.Enabled {
		return nil
	}

	out := &show.Clock{Start: "hunt", Limit: show.Duration(r.Limit), Grace: show.Duration(r.Grace)}
	if r.TeamStart {
		out.Start = "team"
	}
	if r.LatePer != 0 {
		out.LatePenalty = &show.LatePenalty{
			Points: r.LatePoints,
			Per:    r.LatePer.String(),
			Max:    show.Duration(r.LateMax),
		}
	}
	return out
}

func registrationOf(d *document.Document) string {
	if d.OpenRegistration() && d.RegistrationCode != "" {
		return "code"
	}
	return string(d.Registration)
}

func roundsOf(rounds []document.Round) []show.Round {
	out := make([]show.Round, len(rounds))
	for i := range rounds {
		out[i] = show.Round{ID: rounds[i].ID, Title: rounds[i].DisplayTitle()}
	}
	return out
}

// Size estimates the bytes that a summary takes, in memory and in a response.
func (s *Summary) Size() int {
	n := 256 + len(s.Title) + len(s.NameOfRun) + len(s.StaffMeta) + len(s.Description) + len(s.Privacy.Notice)
	for _, r := range s.Rounds {
		n += 64 + len(r.ID) + len(r.Title)
	}
	for _, d := range s.Divisions {
		n += 64 + len(d.ID) + len(d.Title)
	}
	for _, c := range s.Categories {
		n += 64 + len(c.ID) + len(c.Title)
	}
	return n
}

func privacyOf(d *document.Document) show.Privacy {
	p := show.Privacy{Notice: d.Privacy.Notice, Retain: d.Privacy.Retain.String(), Public: d.Public}
	p.Slideshow = d.Photos.Slideshow
	p.Feed = d.Photos.Feed
	p.Album = d.Photos.Album
	p.AtOnce = d.Photos.AtOnce
	p.Withdrawals = d.AllowsWithdrawals()
	p.Address = d.LimitsAddresses()
	if d.Map != nil {
		if tiles, err := url.Parse(d.Map.Tiles); err == nil {
			p.TileHost = tiles.Hostname()
		}
	}
	return p
}
