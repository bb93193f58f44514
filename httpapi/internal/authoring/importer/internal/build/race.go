package build

import (
	"cmp"
	"slices"
	"strconv"
	"time"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/document/answer"
	"cairn/cluster/hunt/document/geo"
	"cairn/cluster/hunt/lazyregexp"
	"cairn/fsm/game/rules"
	"cairn/httpapi/internal/authoring/importer/internal/decode"
)

// Stop is a clue of a course, other than its finish.
type Stop struct {
	*Clue
	AnyOrder bool
}

// NewStation adds a station, and returns its id. point may be nil.
func (b *Builder) NewStation(key, title string, point *geo.Point) string {
	id := b.stationIDs.Unique(Slug(key, "station"), "")
	b.Doc.Stations = append(b.Doc.Stations,
		document.Station{ID: id, Title: b.Title(decode.Named(title), title), Point: point})
	return id
}

// OrderStops sets the order of a course's stops, of which there is at least one, and returns the condition on which
// its teams may finish. A course in a fixed order is a route. In any other, each run of controls in any order is
// unlocked by the stop before it.
func OrderStops(round *document.Round, stops []Stop, score bool) document.Condition {
	if len(stops) < rules.MaxStops && !slices.ContainsFunc(stops, func(s Stop) bool { return s.AnyOrder }) {
		round.Open = 1
	}

	var before, run []document.Condition // the solves of the previous run of stops, and of the current one
	for i, s := range stops {
		if i > 0 && (!s.AnyOrder || !stops[i-1].AnyOrder) {
			before = run
			run = nil
		}
		s.Round = round.ID
		if round.Open == 0 {
			s.Unlock = allOf(before)
		}
		run = append(run, document.Condition{Op: rules.Solved, Clue: s.ID})
	}

	switch {
	case !score:
		return allOf(run)
	case stops[0].AnyOrder: // no start; the finish is shared, so it must not be open to the teams of other courses
		return document.Condition{Op: rules.AtLeast, K: 1, Round: round.ID}
	}
	return document.Condition{Op: rules.Solved, Clue: stops[0].ID}
}

// TimeRace makes the hunt a race. A team that has missed a control cannot unlock the finish, and so is not ranked.
func (b *Builder) TimeRace(finish *Clue, score bool) {
	b.Doc.FinishClue = finish.ID
	b.Doc.PlaceRequires = "finish"
	b.Doc.Clock.Enabled = true
	b.Doc.Clock.TeamStart = true
	b.Doc.TimePrecision = time.Second
	b.Doc.Attempts.Cooldown.None = true // punching a wrong control has no penalty
	b.Doc.Ranking = []string{"elapsed", "solves"}
	if score {
		b.Doc.Ranking = []string{"points", "elapsed"}
	}
}

// NoTimeLimit is the note for a score course whose source has no time limit.
const NoTimeLimit = "the source has no time limit for a score course; set clock.limit, or the limit of its division, " +
	"and clock.late_penalty"

// The names that MapRun, OpenOrienteeringMap and Purple Pen give to the ends of a course.
var (
	StartName  = lazyregexp.New(`(?i)^(S|STA)\d+$`)
	finishName = lazyregexp.New(`(?i)^(F|FIN)\d+$`)
)

// MapRun has the type of a course in its name (maprunners.weebly.com/event-types.html).
var (
	mapRunScatter = lazyregexp.New(`\bPX[AU]S(\d{0,4})\b`)
	mapRunScore   = lazyregexp.New(`\bScore([A-Z])(\d{0,4})\b`)
)

// detectRace makes a race of a list of check-ins that has one start and one finish.
func (b *Builder) detectRace() {
	var starts, finishes, controls []*Clue
	for _, c := range b.Clues {
		switch {
		case len(c.Answers) != 1 || c.Answers[0].Center == nil || len(c.Requires) > 0:
			return
		case StartName.MatchString(c.Title):
			starts = append(starts, c)
		case finishName.MatchString(c.Title):
			finishes = append(finishes, c)
		default:
			controls = append(controls, c)
		}
	}
	if len(starts) != 1 || len(finishes) != 1 {
		return
	}
	if b.HasOtherCourses {
		b.Notes.Add(decode.WholeSource, "the points did not become a race, because the file's courses visit only some "+
			"of them, or in another order; export the courses as IOF XML 3.0, and import that")
		return
	}

	start := starts[0]
	finish := finishes[0]
	b.Clues = slices.Concat(starts, controls, finishes)
	b.addRaceStations()

	name := b.Options.Name + " " + b.Doc.Title
	score := b.scorePoints(controls, name)
	scatter := mapRunScatter.FindStringSubmatch(name)
	stops := []Stop{{Clue: start}}
	for _, c := range controls {
		stops = append(stops, Stop{Clue: c, AnyOrder: score || scatter != nil})
	}

	if len(b.Doc.Rounds) == 0 {
		b.NewRound("Course")
		for _, c := range b.Clues {
			c.Defaulted("round")
		}
	}
	round := &b.Doc.Rounds[0]
	round.Open = 0
	if len(start.Tags) == 0 {
		start.Defaulted("tags")
	}
	start.Tags = append(start.Tags, document.StartTag)
	finish.Round = round.ID
	finish.Unlock = OrderStops(round, stops, score)
	b.TimeRace(finish, score)

	kind := "with the controls in the listed order"
	if score {
		kind = "for points"
	} else if scatter != nil {
		kind = "with the controls in any order"
		if k, _ := strconv.Atoi(scatter[1]); k > 0 && k < len(controls) {
			finish.Unlock = document.Condition{Op: rules.AtLeast, K: k, Of: finish.Unlock.Of}
		}
	}
	b.Notes.Add(decode.WholeSource, "%s and %s were read as the start and the finish of a timed race, %s",
		start.Title, finish.Title, kind)
}

// addRaceStations gives each place of a course a station. A loop lists a control again.
func (b *Builder) addRaceStations() {
	type control struct {
		title string
		point geo.Point
	}
	stations := map[control]string{}
	for _, c := range b.Clues {
		point := c.Answers[0].Center
		key := control{c.Title, *point}
		if stations[key] == "" {
			stations[key] = b.NewStation(string(c.ID), cmp.Or(c.Title, string(c.ID)), point)
		}
		c.Answers = append(c.Answers, answer.Answer{Kind: answer.Code, Station: stations[key]})
	}
}

// scorePoints applies the scoring scheme in a course's name, and reports whether it is a score course.
func (b *Builder) scorePoints(controls []*Clue, name string) bool {
	m := mapRunScore.FindStringSubmatch(name)
	if m == nil {
		score := slices.ContainsFunc(controls, func(c *Clue) bool { return c.Points > 0 })
		if score {
			b.Notes.Add(decode.WholeSource, NoTimeLimit)
		}
		return score
	}

	// The name has a letter for the scheme, followed by the time limit in minutes.
	scheme := m[1]
	late := document.LatePenalty{Points: 10, Per: time.Minute}
	for _, c := range controls {
		code, _ := strconv.ParseUint(c.Title, 10, 16) // 0 for a name
		points := int64(1)
		switch scheme {
		case "V":
			points = 20
		case "N":
			points = (int64(code) + 9) / 10 * 10
		case "Q":
			points = int64(code) / 10 * 10
			late.Points = 30
		default:
			b.Notes.Add(decode.WholeSource,
				"the scoring scheme Score%s is unknown; set the points and clock.late_penalty", scheme)
		}
		if c.Points == 0 {
			c.Points = points
			c.Defaulted("points")
		}
	}

	minutes, _ := strconv.Atoi(m[2])
	if minutes == 0 {
		b.Notes.Add(decode.WholeSource, NoTimeLimit)
		return true
	}
	b.Doc.Clock.Limit = time.Duration(minutes) * time.Minute
	b.Doc.Clock.Late = late
	return true
}
