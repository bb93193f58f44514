package geodata

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/document/answer"
	"cairn/cluster/hunt/document/geo"
	"cairn/fsm/game/rules"
	"cairn/fsm/message"
	"cairn/httpapi/internal/authoring/importer/internal/build"
	"cairn/httpapi/internal/authoring/importer/internal/decode"
)

// control is a Control element, or a code that a course names without one.
type control struct {
	*decode.Node // may be nil
	code         string
	station      string // its id, once a clue needs it
	point        *geo.Point
	prompt       string
	uses         int // by the courses so far
}

// race is a RaceCourseData element. A code means one control only within a race.
type race struct {
	controls map[string]*control
	classes  []class
}

// class is a ClassCourseAssignment. It names a course, a family of them, or both.
type class struct{ name, course, family string }

// course is a Course element.
type course struct {
	*decode.Node
	race         *race
	name, family string

	visits []visit // without the finish
	finish *visit  // nil if it has none
	score  bool
	round  string // its id, once it is imported
}

// visit is one CourseControl.
type visit struct {
	*decode.Node
	kind     string     // Start, Control or Finish
	controls []*control // any one of them counts
	anyOrder bool
}

// iofReader reads IOF XML into a builder.
type iofReader struct{ *build.Builder }

// read converts the CourseData of the IOF Data Standard 3.0. Each control becomes a station, each course a round,
// and each class a division. A hunt has one finish clue, so the courses share it.
func (b iofReader) read(root *decode.Node) error {
	version := cmp.Or(root.Str("iofVersion"), root.Str("IOFVersion", "version"))
	if version != "" && !strings.HasPrefix(version, "3") {
		return decode.Invalid("the course data has version %s; export it as IOF XML 3.0", decode.Quote(version))
	}
	root.Ignore("createTime")
	b.Doc.Title = root.Str("Event", "Name")

	courses, controls := iofCourses(root)
	for i := 0; len(courses) > 1 && i < min(len(courses), document.MaxRounds); i++ {
		b.Courses = append(b.Courses, courses[i].Item.Text)
	}
	if b.Options.Course != "" {
		var err error
		if courses, err = b.selectCourse(courses); err != nil {
			return err
		}
	}

	b.addRace(b.fittingCourses(courses, strings.Contains(root.Str("creator"), "Purple Pen")))

	// A file without courses is a plain list of controls, each of which becomes a clue.
	for _, c := range controls {
		switch {
		case len(b.Clues) > rules.MaxClues: // the import fails
			return nil
		case len(courses) == 0:
			controlClue := b.NewClue(c.Node, c.code, "Control "+c.code, decode.ItemName{})
			b.addVisit(controlClue, visit{kind: "Control", controls: []*control{c}})
		case c.station == "":
			c.Ignored = true
			b.Notes.Add(decode.Named("Control "+c.code), "not imported, because no imported course visits it")
		}
	}

	if slices.ContainsFunc(b.Doc.Stations, func(s document.Station) bool { return s.Point != nil }) {
		b.Notes.Add(decode.WholeSource,
			"a control with a position counts by its printed code or by a check-in within %d m; "+
				"to require the code, remove the check-in from the clue's answers", answer.DefaultRadiusM)
	}
	return nil
}

// iofCourses returns the courses and the controls of all races, and gives each course its name in notes.
func iofCourses(root *decode.Node) (courses []*course, controls []*control) {
	names := map[string]int{}
	for _, data := range root.All("RaceCourseData") {
		r := &race{controls: map[string]*control{}}
		for _, n := range data.All("Control") {
			c := &control{Node: n, code: n.Str("Id")}
			r.controls[c.code] = c
			controls = append(controls, c)
		}
		for _, n := range data.All("ClassCourseAssignment") {
			name := decode.OneLine(n.Str("ClassName"))
			r.classes = append(r.classes, class{name: name, course: n.Str("CourseName"), family: n.Str("CourseFamily")})
		}
		for _, n := range data.All("Course") {
			c := &course{Node: n, race: r, name: n.Str("Name"), family: n.Str("CourseFamily")}
			names[c.name]++
			courses = append(courses, c)
		}
	}

	for i, c := range courses {
		c.Item = decode.Named(cmp.Or(c.name, fmt.Sprintf("Course %d", i+1)))
		if names[c.name] > 1 { // the forks of two families
			c.Item = decode.Named(strings.TrimSpace(c.family + " " + c.Item.Text))
		}
	}
	return courses, controls
}

func (b iofReader) selectCourse(courses []*course) ([]*course, error) {
	var names []decode.ItemName
	selected := slices.IndexFunc(courses, func(c *course) bool {
		return strings.EqualFold(c.Item.Text, b.Options.Course)
	})
	for i, c := range courses {
		names = append(names, decode.Named(decode.Quote(c.Item.Text)))
		if i != selected {
			c.Ignored = true
			b.Notes.Add(c.Item, "not imported, because another course was selected")
		}
	}
	if selected < 0 {
		return nil, decode.Invalid("there is no course %s; the courses are: %s",
			decode.Quote(b.Options.Course), decode.Enumerate(names[:min(len(names), 50)], len(names)))
	}
	b.Doc.Title = strings.TrimPrefix(b.Doc.Title+": "+courses[selected].Item.Text, ": ")
	return courses[selected : selected+1], nil
}

// readVisits sets the start, the controls and the finish of a course, and whether it is a score course.
func (b iofReader) readVisits(c *course, purplePen bool) {
	all := c.All("CourseControl")
	hasScore := func(n *decode.Node) bool {
		points, _ := decode.Number(n.Str("Score"))
		return points != 0
	}
	// Purple Pen never writes randomOrder. It marks a score course by omitting its length.
	c.score = (purplePen && c.Peek("Length") == nil) || slices.ContainsFunc(all, hasScore)

	scored := map[*control]bool{}
	for _, n := range all {
		v := visit{Node: n}
		for _, code := range n.All("Control") {
			if c.race.controls[code.Str()] == nil {
				c.race.controls[code.Str()] = &control{code: code.Str()}
			}
			v.controls = append(v.controls, c.race.controls[code.Str()])
		}
		if len(v.controls) == 0 {
			v.controls = []*control{{}}
		}

		// Most writers give the type only here, and not in the Control.
		v.kind = cmp.Or(n.Str("type"), v.controls[0].Peek("type").Str(), "Control")
		random := n.Str("randomOrder")
		v.anyOrder = v.kind == "Control" && (c.score || random == "true" || random == "1")

		isFirstStart := v.kind == "Start" && len(c.visits) == 0
		switch {
		case v.kind != "Control" && v.kind != "Finish" && !isFirstStart:
			n.Ignored = true
			b.Notes.Add(c.Item, "crossing points, marked routes and map exchanges were not imported")
		case c.score && v.anyOrder && scored[v.controls[0]]:
			n.Ignored = true
			b.Notes.Add(c.Item, "a control that is listed again scores only once")
		default:
			scored[v.controls[0]] = v.anyOrder
			c.visits = append(c.visits, v)
		}
	}

	if last := len(c.visits) - 1; last >= 0 && c.visits[last].kind == "Finish" {
		c.finish = &c.visits[last]
		c.visits = c.visits[:last]
	}
}

// maxCourses is the number of courses that can each have a route and a division.
const maxCourses = min(rules.MaxRoutes, rules.MaxDivisions)

// fittingCourses returns the courses that a hunt has room for. It leaves out whole courses, because a part of one would
// rank runners who have not completed it.
func (b iofReader) fittingCourses(courses []*course, purplePen bool) (fit []*course) {
	clues := 1 // the finish
	stations := 0
	for _, c := range courses {
		if b.Ctx.Err() != nil {
			return nil
		}
		b.readVisits(c, purplePen)

		uses := c.uses()
		added := 0   // stations that no earlier course has
		busiest := 0 // the most visits that any of its controls would then have
		for ctrl, n := range uses {
			busiest = max(busiest, ctrl.uses+n)
			if ctrl.uses == 0 {
				added++
			}
		}

		exceeds := func(format string, limit int) {
			b.Notes.Add(c.Item, "%s; import it as a hunt of its own, by its name", message.New(format, limit))
		}
		switch {
		case len(c.visits) == 0:
			b.Notes.Add(c.Item, "not imported, because it has no controls")
		case len(fit) == maxCourses:
			exceeds("not imported, because a hunt has at most %d courses", maxCourses)
		case clues+len(c.visits) > rules.MaxClues || stations+added > rules.MaxClues:
			exceeds("not imported, because the courses of a hunt have at most %d controls in all", rules.MaxClues)
		case busiest > rules.MaxTargets:
			exceeds("not imported, because the courses of a hunt visit a control at most %d times", rules.MaxTargets)
		default:
			for ctrl, n := range uses {
				ctrl.uses += n
			}
			clues += len(c.visits)
			stations += added
			fit = append(fit, c)
			continue
		}
		c.Ignored = true
	}
	return fit
}

// uses counts the visits to each control.
func (c *course) uses() map[*control]int {
	uses := map[*control]int{}
	visits := c.visits
	if c.finish != nil {
		visits = append(slices.Clip(visits), *c.finish)
	}
	for _, v := range visits {
		for _, ctrl := range v.controls {
			uses[ctrl]++
		}
	}
	return uses
}

// addRace adds the clues and the divisions of courses.
func (b iofReader) addRace(courses []*course) {
	finish := visit{Node: &decode.Node{}, kind: "Finish"} // collects the finish controls of all courses
	var completed []document.Condition
	score := false
	for _, c := range courses {
		completed = append(completed, b.addCourse(c, len(courses) == 1))
		score = score || c.score
		if c.finish == nil {
			b.Notes.Add(c.Item, "has no finish; it is timed only if another course has one, which it then shares")
			continue
		}
		c.finish.Item = decode.Named("Finish")
		for _, ctrl := range c.finish.controls {
			if !slices.Contains(finish.controls, ctrl) {
				finish.controls = append(finish.controls, ctrl)
			}
		}
	}
	b.addDivisions(courses)
	if len(finish.controls) == 0 {
		return
	}

	// A team may finish once it has completed any of the courses. With several, the finish is in none of their rounds.
	finishClue := b.NewClue(finish.Node, "finish", "Finish", decode.ItemName{})
	finishClue.Unlock = completed[0]
	if len(courses) > 1 {
		finishClue.Unlock = document.Condition{Op: rules.Any, Of: completed}
	} else {
		finishClue.Round = courses[0].round
	}
	b.addVisit(finishClue, finish)
	if len(finish.controls) > 1 {
		finishClue.Location = nil
		finishClue.Note("the courses have different finishes, and each of them counts for every course")
	}

	b.TimeRace(finishClue, score)
	if score {
		b.Notes.Add(decode.WholeSource, build.NoTimeLimit)
	}
}

// addCourse adds the round of a course, and returns the condition on which its teams may finish.
func (b iofReader) addCourse(c *course, only bool) document.Condition {
	round := b.NewRound(c.Item.Text)
	c.round = round.ID

	var stops []build.Stop
	for i, v := range c.visits {
		key := strings.ToLower(v.kind)
		title := v.kind
		if v.kind == "Control" {
			var codes []string
			for _, ctrl := range v.controls {
				codes = append(codes, ctrl.code)
			}
			key = codes[0]
			title = "Control " + strings.Join(codes, " or ")
		}
		if !only {
			key = round.ID + "-" + key
		}

		visitClue := b.NewClue(v.Node, key, title, decode.ItemName{})
		if v.kind == "Start" {
			visitClue.Tags = []string{document.StartTag}
		} else if c.score && v.kind == "Control" {
			visitClue.Points = visitClue.Integer("Score", visitClue.Stated("points", cmp.Or(v.Str("Score"), "1")))
			if v.Str("Score") == "" {
				visitClue.Defaulted("points")
			}
		}
		if i == 0 {
			visitClue.Meta = c.size()
		}
		b.addVisit(visitClue, v)
		stops = append(stops, build.Stop{Clue: visitClue, AnyOrder: v.anyOrder})
	}
	return build.OrderStops(round, stops, c.score)
}

// size returns the length and the climb of a course as a document.CourseSize in JSON, or "" if it has neither.
func (c *course) size() string {
	meters := func(name string) float64 {
		value, ok := decode.Number(c.Peek(name).Str())
		if !ok || value < 0 {
			return 0 // the element stays unread, and so gets a note
		}
		c.Ignore(name)
		return value
	}

	size := document.CourseSize{LengthM: meters("Length"), ClimbM: meters("Climb")}
	if size == (document.CourseSize{}) {
		return ""
	}
	data, _ := json.Marshal(size) // the numbers are finite
	return string(data)
}

// addVisit adds a clue that is solved at any of a visit's controls.
func (b iofReader) addVisit(c *build.Clue, v visit) {
	c.Defaulted("title", "tags")
	c.Origin.Columns = []string{"unlock"}
	for _, ctrl := range v.controls {
		if ctrl.station == "" {
			b.addStation(ctrl, v.kind)
		}
		c.Prompt = build.Paragraphs(c.Prompt, ctrl.prompt)
		c.Answers = append(c.Answers, answer.Answer{Kind: answer.Code, Station: ctrl.station})
		if ctrl.point != nil {
			c.Answers = append(c.Answers, answer.Answer{Kind: answer.Geo, Center: ctrl.point})
			c.Location = cmp.Or(c.Location, &document.Location{Point: ctrl.point})
		}
	}
	b.Add(c)
}

// addStation adds the station of a control. On a map that is not georeferenced it has no position.
func (b iofReader) addStation(ctrl *control, kind string) {
	title := strings.TrimSpace(kind + " " + ctrl.code)
	lat := ctrl.Str("Position", "lat")
	lon := ctrl.Str("Position", "lng")
	point, valid := build.Degrees(lat, lon)
	switch {
	case valid && point != geo.Point{}:
		ctrl.point = &point
	case valid || lat+lon == "":
		b.Notes.Add(decode.Named(title),
			"has no geographic position, so only its printed code counts; print the station sheets")
	default:
		b.Notes.Add(decode.WholeSource,
			"the positions are not latitudes and longitudes in degrees (WGS84), so only printed codes "+
				"count; print the station sheets")
	}

	ctrl.station = b.NewStation(cmp.Or(ctrl.code, kind), title, ctrl.point)
	ctrl.prompt = build.Escape(b.Title(decode.Named(title), decode.Truncate(ctrl.Str("Name"), document.MaxNameChars+1)))
	if ctrl.Node != nil {
		ctrl.Item = decode.Named(title)
		ctrl.Ignore("type")
	}
}

// addDivisions adds a division for each class, and for each of several courses that has none.
func (b iofReader) addDivisions(courses []*course) {
	classes := map[*course][]string{}
	forks := map[string]int{} // the number of each class's courses
	total := 0
	for _, c := range courses {
		classes[c] = c.classes()
		total += max(len(classes[c]), 1)
		for _, name := range classes[c] {
			forks[name]++
		}
	}
	if total > rules.MaxDivisions {
		b.Notes.Add(decode.WholeSource, "the classes were not imported, because a hunt has at most %d divisions; "+
			"teams are ranked by course", rules.MaxDivisions)
		clear(classes)
	}

	used := build.IDs{}
	for _, c := range courses {
		names := classes[c]
		if len(names) == 0 && len(courses) > 1 {
			names = []string{c.Item.Text}
		}
		for _, name := range names {
			if forks[name] > 1 && len(classes[c]) > 0 {
				b.Notes.Add(decode.Named(name),
					"the class has several courses, and each is ranked as a division of its own")
				name += " (" + c.Item.Text + ")"
			}
			d := document.Division{
				ID:    used.Unique(build.Slug(name, "division"), ""),
				Title: b.Title(decode.Named(name), name),
			}
			if len(courses) > 1 {
				d.Rounds = []string{c.round}
			}
			b.Doc.Divisions = append(b.Doc.Divisions, d)
		}
	}
}

// classes returns the names of the classes that run a course. It stops when they exceed the divisions of a hunt.
func (c *course) classes() (names []string) {
	for _, a := range c.race.classes {
		named := a.course == c.name && (a.family == "" || c.family == "" || a.family == c.family)
		inFamily := a.course == "" && a.family != "" && a.family == c.family
		if (named || inFamily) && a.name != "" && len(names) <= rules.MaxDivisions && !slices.Contains(names, a.name) {
			names = append(names, a.name)
		}
	}
	return names
}
