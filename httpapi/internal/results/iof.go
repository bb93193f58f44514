package results

import (
	"cmp"
	"encoding/xml"
	"io"
	"slices"
	"strconv"
	"time"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/standings"
	"cairn/fsm"
	"cairn/fsm/game/view"
)

// The elements of the IOF Data Standard 3.0 (github.com/international-orienteering-federation/datastandard-v3).
// Its schema fixes the order of their fields.
type (
	iofNamed struct {
		ID   string `xml:"Id,omitempty"`
		Name string `xml:",omitempty"`
	}
	iofCourse struct {
		iofNamed
		Length string `xml:",omitempty"`
		Climb  string `xml:",omitempty"`
	}
	// A team is written as a person, because other programs take a TeamResult for a relay.
	iofPersonResult struct {
		EntryID string `xml:"EntryId"`
		Family  string `xml:"Person>Name>Family"`
		Given   string `xml:"Person>Name>Given"` // required
		Result  iofResult
	}
	iofResult struct {
		StartTime  string `xml:",omitempty"`
		FinishTime string `xml:",omitempty"`
		Time       string `xml:",omitempty"`
		Position   int    `xml:",omitempty"`
		Status     string
		Score      *int64
		Course     *iofCourse // only if the class has none of its own
		SplitTime  []iofSplit
	}
	iofSplit struct {
		Status      string `xml:"status,attr,omitempty"`
		ControlCode string
		Time        string `xml:",omitempty"`
	}
)

// iofTime is a local time with its offset, because some readers show it without regard to the zone.
const iofTime = "2006-01-02T15:04:05-07:00"

// iofWriter writes a ResultList. After an error, it writes nothing more.
type iofWriter struct {
	enc *xml.Encoder
	err error

	doc        *document.Document
	category   *document.Category // the only class; nil if each division is one
	pauses     fsm.Pauses
	zone       *time.Location
	resolution time.Duration
	courses    map[string]*course // of the declared divisions, and "" for all other teams

	// The ClassResult that is being written.
	inClass  bool         // false before the first
	division string       // of its first team
	placed   int          // the number of its teams that have a position so far
	position int          // of the last of those teams
	key      view.RankKey // of that team, to recognize a tie
}

// WriteIOF writes an IOF XML 3.0 ResultList with a class for each division that has teams. It overwrites teams.
// The list is for publishing, so it leaves out hidden and test teams.
// If category is not nil, the teams are its members in order of rank, and form one class in which each has its course.
func WriteIOF(
	out io.Writer, doc *document.Document, category *document.Category, pauses fsm.Pauses,
	teams []standings.Result, plays Plays,
) error {
	w := &iofWriter{
		enc:        xml.NewEncoder(out),
		doc:        doc,
		category:   category,
		pauses:     pauses,
		zone:       doc.Zone(),
		resolution: min(cmp.Or(doc.TimePrecision, time.Second), time.Second),
		courses:    map[string]*course{"": newCourse(doc, nil)},
	}

	teams = slices.DeleteFunc(teams, func(r standings.Result) bool { return r.Unpublished })

	// Declared divisions get negative numbers. The others have the map's zero value, and follow by name.
	order := map[string]int{}
	for i, d := range doc.Divisions {
		order[d.ID] = i - len(doc.Divisions)
		w.courses[d.ID] = newCourse(doc, d.Rounds)
	}
	if category == nil {
		slices.SortStableFunc(teams, func(a, b standings.Result) int {
			return cmp.Or(order[a.Division]-order[b.Division], cmp.Compare(a.Division, b.Division))
		})
	}

	_, w.err = io.WriteString(out, xml.Header)
	w.enc.Indent("", " ")
	// The status is Complete also during play, because readers reject Snapshot.
	w.open("ResultList", "xmlns", "http://www.orienteering.org/datastandard/3.0", "iofVersion", "3.0",
		"creator", "Cairn", "status", "Complete")
	w.element("Event", iofNamed{Name: doc.DisplayTitle()})

	if err := plays(teams, w.team); err != nil {
		return err
	}

	if w.inClass {
		w.close("ClassResult")
	}
	w.close("ResultList")
	if w.err != nil {
		return w.err
	}
	return w.enc.Close()
}

// open writes a start tag. attributes are pairs of a name and a value.
func (w *iofWriter) open(name string, attributes ...string) {
	start := xml.StartElement{Name: xml.Name{Local: name}}
	for pair := range slices.Chunk(attributes, 2) {
		start.Attr = append(start.Attr, xml.Attr{Name: xml.Name{Local: pair[0]}, Value: pair[1]})
	}
	if w.err == nil {
		w.err = w.enc.EncodeToken(start)
	}
}

func (w *iofWriter) close(name string) {
	if w.err == nil {
		w.err = w.enc.EncodeToken(xml.EndElement{Name: xml.Name{Local: name}})
	}
}

func (w *iofWriter) element(name string, value any) {
	if w.err == nil {
		w.err = w.enc.EncodeElement(value, xml.StartElement{Name: xml.Name{Local: name}})
	}
}

func (w *iofWriter) courseOf(division string) *course {
	return cmp.Or(w.courses[division], w.courses[""])
}

// courseElement returns the Course of a division, or nil unless its controls are those of one round.
func (w *iofWriter) courseElement(division string) *iofCourse {
	c := w.courseOf(division)
	if c.round == nil {
		return nil
	}
	return &iofCourse{iofNamed{c.round.ID, c.round.DisplayTitle()}, meters(c.size.LengthM), meters(c.size.ClimbM)}
}

// meters formats a distance without an exponent, which some readers would cut off. It is "" for an unknown one.
func meters(m float64) string {
	if m <= 0 {
		return ""
	}
	return strconv.FormatFloat(m, 'f', -1, 64)
}

func (w *iofWriter) openClass(division string) {
	if w.inClass {
		w.close("ClassResult")
	}
	w.inClass = true
	w.division = division
	w.placed = 0

	w.open("ClassResult", "timeResolution", w.seconds(w.resolution))
	if w.category != nil {
		w.element("Class", iofNamed{w.category.ID, w.category.DisplayTitle()})
		return
	}

	name := cmp.Or(division, w.doc.DisplayTitle())
	if i := slices.IndexFunc(w.doc.Divisions, func(d document.Division) bool { return d.ID == division }); i >= 0 {
		name = w.doc.Divisions[i].DisplayTitle()
	}
	w.element("Class", iofNamed{cmp.Or(division, string(w.doc.ID)), name}) // SportOrg rejects a class without an id
	if element := w.courseElement(division); element != nil {
		w.element("Course", element)
	}
}

// team writes the result of one team. Teams must come grouped by class, and in order of rank within one.
func (w *iofWriter) team(p *standings.Play) error {
	if !w.inClass || (w.category == nil && p.Division != w.division) {
		w.openClass(p.Division)
	}

	punches := w.courseOf(p.Division).punches(p)
	finish := punches[w.doc.FinishClue]
	r := iofResult{
		StartTime:  w.time(p.Clock.Start),
		FinishTime: w.time(finish),
		Time:       w.sinceStart(p, finish),
		Status:     w.status(p, finish != 0),
		SplitTime:  w.splits(p, punches),
	}
	if p.FinishedAt != 0 {
		r.Time = w.seconds(p.Elapsed) // with time penalties
	}
	if w.category != nil {
		r.Course = w.courseElement(p.Division)
	}

	// Until the end, the leaderboard also ranks teams that are still on the course. Only teams with the status
	// OK have a position here, so they are counted again, or the positions would have gaps.
	if r.Status == "OK" {
		w.placed++
		tied := w.placed > 1 && p.Key == w.key
		if !tied {
			w.position = w.placed
		}
		w.key = p.Key
		r.Position = w.position
	}

	if slices.Contains(w.doc.Ranking, "points") {
		r.Score = &p.Score
	}
	w.element("PersonResult", iofPersonResult{EntryID: string(p.Team), Family: p.Name, Result: r})
	return w.err
}

// status returns the ResultStatus of a team. punchedFinish is whether it has solved or scanned the finish.
func (w *iofWriter) status(p *standings.Play, punchedFinish bool) string {
	played := p.Submitted > 0 || p.Solves > 0 || p.Score != 0
	first := w.doc.Ranking[0]
	needsFinish := w.doc.FinishRequired() || first == "elapsed" || first == "finish"

	switch {
	case p.Status == view.Disqualified.Name():
		return "Disqualified"
	case p.Status == view.OverTime.String():
		return "OverTime"
	case p.Status != "" && p.Status != view.NotFinished.String():
		return "NotCompeting"
	case played && (p.FinishedAt != 0 || !needsFinish):
		return "OK"
	case p.Clock.Finished: // after the end, so that it does not count
		return "OverTime"
	case punchedFinish: // but could not solve it
		return "MissingPunch"
	case p.Clock.Playing():
		return "Active"
	case played:
		return "DidNotFinish"
	case p.Clock.State == view.ClockOver:
		return "DidNotStart"
	}
	return "Inactive"
}

// splits returns a team's split times. For an ordered course it lists every control. For any other, it lists
// those that the team has punched, in the team's order. They must not have the status Additional: that means a
// control which is not on the course, and other programs skip it.
func (w *iofWriter) splits(p *standings.Play, punches map[fsm.ClueID]fsm.Time) (splits []iofSplit) {
	course := w.courseOf(p.Division)
	controls := course.controls
	if !course.ordered {
		controls = slices.DeleteFunc(slices.Clone(controls), func(k control) bool { return punches[k.clue] == 0 })
		slices.SortStableFunc(controls, func(a, b control) int { return cmp.Compare(punches[a.clue], punches[b.clue]) })
	}

	for _, k := range controls {
		split := iofSplit{ControlCode: k.code, Time: w.sinceStart(p, punches[k.clue])}
		if punches[k.clue] == 0 {
			split.Status = "Missing"
		}
		splits = append(splits, split)
	}
	return splits
}

// sinceStart returns the unpaused seconds from a team's start to a time, or "" if either is unknown.
func (w *iofWriter) sinceStart(p *standings.Play, at fsm.Time) string {
	if p.Clock.Start == 0 || at < p.Clock.Start {
		return ""
	}
	return w.seconds(time.Duration(w.pauses.Between(p.Clock.Start, at)) * time.Microsecond)
}

func (w *iofWriter) seconds(d time.Duration) string {
	return strconv.FormatFloat(float64(d.Truncate(w.resolution).Microseconds())/1e6, 'f', -1, 64)
}

func (w *iofWriter) time(at fsm.Time) string {
	if at == 0 {
		return ""
	}
	return at.Std().In(w.zone).Format(iofTime)
}
