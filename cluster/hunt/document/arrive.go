package document

import (
	"slices"

	"cairn/cluster/hunt/document/answer"
	"cairn/cluster/hunt/document/content"
	"cairn/cluster/hunt/document/match"
	"cairn/fsm/game/rules"
)

// Arrive is how a team shows that it has reached a clue. Exactly one field is set.
type Arrive struct {
	// The id of the station whose sheet the team must scan.
	Station string `field:"station" as:"station"`
	// The team must check in within this many meters of the clue's location.
	WithinM float64 `field:"within_m" as:"meters"`
}

func (a *Arrive) rule() rules.Arrival {
	switch {
	case a == nil:
		return rules.NoArrival
	case a.Station != "":
		return rules.ArriveByStation
	}
	return rules.ArriveByPosition
}

// maxAccuracyM returns the accuracy that a check-in needs.
func (a *Arrive) maxAccuracyM() float64 { return max(a.WithinM, answer.DefaultMaxAccuracyM) }

// ArrivalStation returns the id of the station that a team must scan to get the task, or "".
func (c *Clue) ArrivalStation() string {
	if c.Arrive == nil {
		return ""
	}
	return c.Arrive.Station
}

// checkArrival checks a clue's arrival. A submission is matched without the team's state, so the matcher does not know
// whether the team has arrived. No submission may therefore be both an arrival and a guess.
func (v *validator) checkArrival(path string, c *Clue) {
	path = under(path, "arrive")
	switch a := c.Arrive; {
	case a == nil:
	case (a.Station == "") == (a.WithinM == 0):
		v.problem(path, "needs either a station to scan or a distance for checking in")
	case a.Station != "":
		if slices.ContainsFunc(c.Answers, func(other answer.Answer) bool { return other.Station == a.Station }) {
			v.problem(path, "names a station that also solves the clue; give the task another answer")
		}
	case c.Location == nil || c.Location.Point == nil:
		v.problem(path, "needs a place to check in at; put the clue on the map")
	case c.HasKind(answer.Geo):
		v.problem(path, "is a check-in, so the answer cannot be another one; use a second clue for that")
	}
}

// ArrivalForm is Form for a team that has yet to arrive. It reveals nothing about the task.
func (c *Clue) ArrivalForm() content.Form {
	f := (&Clue{Location: c.Location}).Form()
	f.Kinds = []answer.Kind{answer.Code}
	f.MaxAccuracyM = 0
	if f.Location != nil {
		f.Location.RequiredWithinM = 0
	}
	if c.Arrive.rule() != rules.ArriveByPosition {
		return f
	}

	f.Kinds = []answer.Kind{answer.Geo}
	f.MaxAccuracyM = c.Arrive.maxAccuracyM()
	f.ArriveWithinM = c.Arrive.WithinM
	if f.Location != nil && c.Location.Show == ShowExact {
		f.Location.RadiusM = c.Arrive.WithinM
	}
	return f
}

func (d *Document) matchableArrival(c *Clue) match.Arrival {
	if c.Arrive == nil {
		return match.Arrival{}
	}

	m := match.Arrival{WithinM: c.Arrive.WithinM, MaxAccuracyM: c.Arrive.maxAccuracyM()}
	if s := d.Station(c.Arrive.Station); s != nil {
		m.Code = answer.CodeKey(s.Code)
		isCode := func(a answer.Answer) bool { return answer.CodeKey(a.Value) == m.Code }
		m.WithClue = !answer.IsShortCode(s.Code) && !slices.ContainsFunc(c.Answers, isCode)
	}
	return m
}
