package document

import (
	"cmp"
	"slices"

	"cairn/cluster/hunt/document/answer"
	"cairn/cluster/hunt/document/geo"
	"cairn/cluster/hunt/document/internal/display"
	"cairn/fsm/game/rules"
)

const (
	// maxStationCode limits the bytes of a station's code, which is normalized once for each answer that names it.
	maxStationCode = 64
	// maxStationReplies limits the bytes of the replies to one station's code, which are all part of a scan's command.
	maxStationReplies = 16 << 10
)

// Station is a physical place with a printed code. A scan solves the first clue that names it and that is open
// and unsolved for the team, and reveals the tasks of the open clues that teams arrive at by it.
type Station struct {
	// Answers name the station by it. Its code survives edits as long as it stays the same.
	ID string `field:"id,required" as:"id"`
	// The heading of its sheet. The default is the id.
	Title string `field:"title" as:"title"`
	// What its sheet shows. The default is a generated code.
	Code  string     `field:"code" as:"line"`
	Point *geo.Point `field:",inline"`
}

// DisplayTitle is the title, or the id of a station without one.
func (s *Station) DisplayTitle() string { return cmp.Or(s.Title, s.ID) }

// Station returns the station with the given ID, or nil. Stations must not be added or removed afterwards.
func (d *Document) Station(id string) *Station {
	d.stationsOnce.Do(func() {
		d.stations = make(map[string]int, len(d.Stations))
		for i := range d.Stations {
			d.stations[d.Stations[i].ID] = i
		}
	})
	if i, ok := d.stations[id]; ok && id != "" {
		return &d.Stations[i]
	}
	return nil
}

// Stations returns the ids of the stations that the clue names, starting with that of its arrival.
func (c *Clue) Stations() (ids []string) {
	if id := c.ArrivalStation(); id != "" {
		ids = append(ids, id)
	}
	for i := range c.Answers {
		if id := c.Answers[i].Station; id != "" {
			ids = append(ids, id)
		}
	}
	return ids
}

func init() {
	define(format[Station]{check: checkStation})
	define(format[string]{name: "station", check: checkStationReference, schema: idSchema})
}

func checkStation(v *validator, path string, s *Station) {
	if s.Code == "" || v.stored || v.failed(under(path, "code")) {
		return
	}
	if len(s.Code) > maxStationCode {
		v.problem(under(path, "code"), "is longer than %d bytes; leave it out to have one generated", maxStationCode)
		return
	}
	if answer.CodeKey(s.Code) == "" || answer.IsLink(s.Code) {
		v.problem(under(path, "code"),
			"must have letters or digits, and not be a link; leave it out to have one generated")
		return
	}
	v.checkUniqueCode(path, "code", s.Code)
}

func checkStationReference(v *validator, path string, id *string) {
	if v.doc.Station(*id) == nil {
		v.problem(path, "there is no station %s", display.Quote(*id))
	}
}

// checkStationUses checks how much the clues ask of each station.
func (v *validator) checkStationUses(d *Document) {
	uses := map[string]int{}
	replies := map[string]int{}
	lastClue := map[string]*Clue{}
	for i := range d.Clues {
		c := &d.Clues[i]
		uses[c.ArrivalStation()]++
		for j, a := range c.Answers {
			if a.Station != "" && lastClue[a.Station] == c {
				v.problem(under(at(under(at("clues", i), "answers"), j), "station"),
					"is named twice in this clue; for a second visit, add another clue")
			}
			lastClue[a.Station] = c
			uses[a.Station]++
			replies[a.Station] += len(a.Reply)
		}
	}

	for i, s := range d.Stations {
		if uses[s.ID] > rules.MaxTargets || replies[s.ID] > maxStationReplies {
			v.problem(at("stations", i), "is named by too many answers: at most %d, with %d KiB of replies",
				rules.MaxTargets, maxStationReplies>>10)
		}
	}
}

// withStationCodes returns the answers with the codes of the stations that they name as their values.
func (d *Document) withStationCodes(answers []answer.Answer) []answer.Answer {
	if !slices.ContainsFunc(answers, func(a answer.Answer) bool { return a.Station != "" }) {
		return answers
	}
	answers = slices.Clone(answers)
	for i := range answers {
		if s := d.Station(answers[i].Station); s != nil && len(s.Code) <= maxStationCode { // a longer one is invalid
			answers[i].Value = s.Code
		}
	}
	return answers
}

// StationPoint returns the coordinates of the first station of a clue that has any, or nil.
func (d *Document) StationPoint(c *Clue) *geo.Point {
	for _, id := range c.Stations() {
		if s := d.Station(id); s != nil && s.Point != nil {
			return s.Point
		}
	}
	return nil
}

// locateAtStation gives a location without coordinates those of the clue's station.
func (d *Document) locateAtStation(c *Clue) {
	if l := c.Location; l != nil && l.Point == nil {
		l.Point = d.StationPoint(c)
	}
}

// fillStations keeps the generated codes of before, which may be nil, and generates the others.
func (g *generator) fillStations(d, before *Document) {
	for i := range d.Stations {
		s := &d.Stations[i]
		code := answer.Answer{Value: s.Code}
		var earlier string
		if before != nil && before.Station(s.ID) != nil {
			earlier = before.Station(s.ID).Code
		}

		if g.keeps(earlier) {
			g.assign(&code, earlier)
		}
		for n := 0; code.Value == ""; n++ {
			// It depends on the code that it replaces, so that a revoked one does not return.
			g.assign(&code, g.newCode("station %s %q %d", s.ID, earlier, n))
		}
		s.Code = code.Value
	}
}
