// Package show decides what a viewer sees of a team.
//
// A partition's view of a team has more than the team may know: its clues before the hunt has begun, the order of
// its locked clues, and the organizers' notes. The hunt's texts have every prompt, hint and solution. [Show] combines
// the two into a [State]. It starts with an empty one and adds what is allowed, so a field that is added to a view or
// to the texts stays hidden until Show names it.
//
// Reads, sockets, long polls, the editor's preview and the offline engine of phones all call Show. The package is
// compiled into that engine, so it must not import the services, the document reader or net/http.
//
// The package also declares the other bodies that the services fill for teams and the public, such as [Overview]
// and [Prize], so that the API sends them without a copy.
//
// The types with JSON tags are bodies of the API. Their comments are published in the OpenAPI document, so write
// them for its readers.
package show

import (
	"encoding/json"
	"slices"

	"cairn/cluster/hunt/document/content"
	"cairn/fsm"
	"cairn/fsm/game/view"
)

// Viewer is the role in which a caller looks at a team.
type Viewer uint8

const (
	// Player is the team itself.
	Player Viewer = iota
	// Organizer also sees its own notes on the team, the team's route, and the clues of a disqualified team. It does
	// not see the team's clues any earlier, because it has the hunt's document for that.
	Organizer
)

// Detail is how much of a team's state a response has.
type Detail uint8

const (
	// Profile has nothing about clues. It is for lists of teams and for the results of commands.
	Profile Detail = iota
	// Progress adds the state of each clue as Team.Clues, without texts.
	Progress
	// Full adds the clues with their texts, the sections and the story instead.
	Full
)

// Hunt is what Show needs to know of a team's hunt. A Profile needs none of it.
type Hunt struct {
	Begun bool // for this team, which may have a start of its own
	Open  bool // its state is open, although it may not have begun

	// The other fields are needed for Full.
	Closed bool // no answer can count any more
	Texts  *content.Hunt
	// Clue returns the texts and the value of an unlocked clue. It returns false if the caller does not have them:
	// the clue belongs to another version of the hunt, or a phone cannot decrypt it.
	Clue func(*view.UnlockedClue) (content.Clue, bool)
	// Teaser returns the title and the teaser of a clue that is for sale, or false likewise.
	Teaser func(fsm.ClueID) (title, teaser string, ok bool)
}

// State is what one viewer may see of a team. It shares memory with the arguments of Show, and must not be
// modified while those are in use.
type State struct {
	Team Team

	// NextChange is when a clue unlocks or closes if there is no event until then; zero if none does.
	NextChange fsm.Time

	// These are set for Full.
	Clues []Clue
	Sections
	content.Story
}

// Sections are the lists of a team's state that are replaced as a whole. Streams compare them and clients apply them
// by reflection, so a new list needs only a field here, and a line in Show. Every field must be a slice.
type Sections struct {
	Rounds []Round `json:"rounds,omitzero"` // replaces the rounds
	Offers []Offer `json:"offers,omitzero"` // replaces the clues that the team can buy
}

// Show returns what a viewer may see of a team at a time. h may be nil for a Profile.
func Show(h *Hunt, t *view.Team, who Viewer, detail Detail, now fsm.Time) *State {
	withheld := t.VerdictsWithheld && who != Organizer
	if withheld {
		t = t.WithoutVerdicts()
	}

	s := &State{Team: profile(t)}
	s.Team.VerdictsWithheld = withheld
	if who == Organizer && t.Meta != "" {
		s.Team.Meta = json.RawMessage(t.Meta)
	}
	if detail == Profile {
		return s
	}

	// A partition lists the first clues of a team as unlocked even before the start, and those of a disqualified
	// team too. Everything below is derived from these three values, and never from t's own.
	var clues []view.UnlockedClue
	var offers []view.Offer
	complete := false
	if h.ShowsClues(t, who) {
		clues = t.Clues
		offers = t.Offers()
		complete = t.Complete
	}
	s.Team.Complete = complete

	// A team that waits for the start of an open hunt must learn when to look again. In a draft, that time would
	// reveal the schedule.
	if (h.Begun || h.Open) && !Barred(t, who) {
		s.NextChange = t.NextChange
	}

	if detail == Progress {
		s.Team.Clues = List(clues, func(c *view.UnlockedClue) TeamClue { return teamClue(c, withheld, now) })
		if who == Organizer {
			s.Team.Route = t.Route
		}
		return s
	}

	s.Clues = make([]Clue, 0, len(clues))
	for i := range clues {
		progress := &clues[i]
		texts, known := h.Clue(progress)
		if !known {
			continue
		}

		shown := clue(&texts, t, progress, !withheld && h.showsSolution(t, progress, complete), now)
		if withheld {
			shown.State = withheldState(progress, shown.State)
			shown.Solved = 0 // it would rise with the team's own right answer
		}
		s.Clues = append(s.Clues, shown)
	}
	s.Rounds = CountRounds(s.Clues).Show(h.Texts.Rounds)
	for _, offer := range offers {
		if title, teaser, known := h.Teaser(offer.Clue); known {
			s.Offers = append(s.Offers, Offer{ID: offer.Clue, Title: title, Teaser: teaser, KeyCost: offer.Cost})
		}
	}

	// A team that starts its own clock gets the intro before that, so that reading it costs no time.
	mayStart := t.Clock.State == view.ClockReady && t.Status != view.Disqualified
	if len(clues)+len(offers) > 0 || mayStart {
		s.Intro = h.Texts.Intro
	}
	// The ending may reveal an answer, so a team that has not finished, or that takes a test, gets it only with the
	// solutions.
	playedClosedHunt := h.Closed && len(clues) > 0
	if !withheld && (complete || playedClosedHunt) {
		s.Ending = h.Texts.Ending
	}
	return s
}

// ShowsClues reports whether a viewer may see the clues and offers that t lists.
func (h *Hunt) ShowsClues(t *view.Team, who Viewer) bool { return h.Begun && !Barred(t, who) }

// Barred reports whether the viewer is the team itself, and it is disqualified.
func Barred(t *view.Team, who Viewer) bool { return t.Status == view.Disqualified && who != Organizer }

// showsSolution reports whether a team sees the solution of a clue. complete is view.Team.Complete.
func (h *Hunt) showsSolution(t *view.Team, c *view.UnlockedClue, complete bool) bool {
	if h.Closed {
		return true
	}

	// A team that has finished can still answer its other clues if the hunt has no clock, and during the grace
	// period if it has one. It must not see their solutions until that is over.
	clockStopped := h.Texts.Timed && t.Clock.Finished && !t.InFinishGrace
	finished := complete && (c.Done() || clockStopped)
	switch h.Texts.Solutions {
	case "on_solve":
		outOfAttempts := c.Spent && c.Done()
		return finished || c.SolvedAt != 0 || outOfAttempts
	case "on_finish":
		return finished
	}
	return false
}

// HasTask reports whether the team has unlocked a clue and, if the clue requires it, has arrived.
func (s *State) HasTask(id fsm.ClueID) bool {
	return slices.ContainsFunc(s.Team.Clues, func(c TeamClue) bool { return c.ID == id && !c.Away }) ||
		slices.ContainsFunc(s.Clues, func(c Clue) bool { return c.ID == id && c.HasTask() })
}

// HasTask reports whether the team has arrived, if the clue requires that.
func (c *Clue) HasTask() bool { return c.Arrive == nil }

// ClueList returns a Full state as the response that lists a team's clues.
func (s *State) ClueList() *Clues {
	return &Clues{
		Clues:        s.Clues,
		Rounds:       append([]Round{}, s.Rounds...),
		Keys:         s.Team.Keys,
		Offers:       s.Offers,
		Intro:        s.Intro,
		Ending:       s.Ending,
		NextChangeAt: Time(s.NextChange),
	}
}
