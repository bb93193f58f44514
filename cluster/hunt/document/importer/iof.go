package importer

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/document/answer"
	"cairn/fsm/game/rules"
)

// course is a Course element with the controls of its race.
type course struct {
	*node
	controls map[string]*node // by code
}

// visit is one CourseControl.
type visit struct {
	*node
	kind     string // Start, Control or Finish
	codes    []string
	anyOrder bool
}

// iofReader reads IOF XML into a builder.
type iofReader struct{ *builder }

// read converts the CourseData of the IOF Data Standard 3.0. One course becomes a timed hunt. A hunt
// cannot assign courses to teams, so several become rounds that are all open.
func (b iofReader) read(root *node) error {
	version := cmp.Or(root.str("iofVersion"), root.str("IOFVersion", "version"))
	if version != "" && !strings.HasPrefix(version, "3") {
		return invalid("the course data has version %s; export it as IOF XML 3.0", quote(version))
	}
	root.ignore("createTime")
	b.doc.Title = root.str("Event", "Name")
	courses, controls := iofCourses(root)
	for i := 0; len(courses) > 1 && i < min(len(courses), document.MaxRounds); i++ {
		b.courses = append(b.courses, courses[i].item)
	}
	if b.options.Course != "" {
		var err error
		if courses, err = b.selectCourse(courses); err != nil {
			return err
		}
	}
	if len(courses) > 1 {
		b.notes.add("",
			"each of the %d courses is a round that all teams can play; for a timed race, import one "+
				"course by its name", len(courses))
	}
	for _, c := range courses {
		b.course(c, len(courses) == 1, strings.Contains(root.str("creator"), "Purple Pen"))
	}
	for _, n := range controls {
		switch code := n.str("Id"); {
		case len(courses) == 0:
			c := b.newClue(n, code, "Control "+code, "")
			b.addControl(c, []*node{n})
		case n.item == "":
			n.ignored = true
			b.notes.add("Control "+code, "not imported, because no imported course visits it")
		}
	}
	return nil
}

func iofCourses(root *node) (courses []course, controls []*node) {
	for _, race := range root.all("RaceCourseData") {
		byCode := map[string]*node{}
		for _, n := range race.all("Control") {
			byCode[n.str("Id")] = n
			controls = append(controls, n)
		}
		for _, n := range race.all("Course") {
			n.item = cmp.Or(n.str("Name"), fmt.Sprintf("Course %d", len(courses)+1))
			courses = append(courses, course{n, byCode})
		}
	}
	return courses, controls
}

func (b iofReader) selectCourse(courses []course) ([]course, error) {
	var names []string
	selected := slices.IndexFunc(courses, func(c course) bool { return strings.EqualFold(c.item, b.options.Course) })
	for i, c := range courses {
		names = append(names, quote(c.item))
		if i != selected {
			c.ignored = true
			b.notes.add(c.item, "not imported, because another course was selected")
		}
	}
	if selected < 0 {
		return nil, invalid("there is no course %s; the courses are: %s",
			quote(b.options.Course), enumerate(names[:min(len(names), 50)], len(names)))
	}
	b.doc.Title = strings.TrimPrefix(b.doc.Title+": "+courses[selected].item, ": ")
	return courses[selected : selected+1], nil
}

// visits returns the course's start, controls and finish, and whether it is a score course.
func (b iofReader) visits(c course, purplePen bool) (visits []visit, score bool) {
	all := c.all("CourseControl")
	// Purple Pen never writes randomOrder. It marks a score course by omitting its length.
	hasScores := slices.ContainsFunc(all, func(n *node) bool { return n.peek("Score") != nil })
	score = hasScores || purplePen && c.peek("Length") == nil
	for _, n := range all {
		if b.ctx.Err() != nil {
			return nil, false
		}
		v := visit{node: n}
		for _, code := range n.all("Control") {
			v.codes = append(v.codes, code.str())
		}
		if len(v.codes) == 0 {
			v.codes = []string{""}
		}
		// Most writers give the type only here, and not in the Control.
		v.kind = cmp.Or(n.str("type"), c.controls[v.codes[0]].str("type"), "Control")
		if v.kind != "Control" && v.kind != "Finish" && (v.kind != "Start" || len(visits) > 0) {
			n.ignored = true
			b.notes.add(c.item, "crossing points, marked routes and map exchanges were not imported")
			continue
		}
		random := n.str("randomOrder")
		v.anyOrder = v.kind == "Control" && (score || random == "true" || random == "1")
		visits = append(visits, v)
	}
	return visits, score
}

// course adds the clues of a course. A course in a fixed order is a route. In any other, each run
// of controls in any order is unlocked by the visit before it.
func (b iofReader) course(c course, only, purplePen bool) {
	visits, score := b.visits(c, purplePen)
	round := b.newRound(c.item)
	if !slices.ContainsFunc(visits, func(v visit) bool { return v.anyOrder }) {
		round.Open = 1
	}
	var before, run []document.Condition
	for i, v := range visits {
		if b.ctx.Err() != nil {
			return
		}
		key := v.codes[0]
		title := "Control " + strings.Join(v.codes, " or ")
		if v.kind != "Control" {
			key = strings.ToLower(v.kind)
			title = v.kind
		}
		if !only {
			key = round.ID + "-" + key
		}
		made := b.newClue(v.node, key, title, "")
		made.Round = round.ID
		if score && v.kind == "Control" {
			made.Points = made.integer("Score", cmp.Or(v.str("Score"), "1"))
		}
		if i > 0 && (!v.anyOrder || !visits[i-1].anyOrder) {
			if !score || !visits[i-1].anyOrder { // on a score course, a team may finish at any time
				before = run
			}
			run = nil
		}
		if round.Open == 0 {
			made.Unlock = allOf(before)
		}
		run = append(run, document.Condition{Op: rules.Solved, Clue: made.ID})
		var controls []*node
		for _, code := range v.codes {
			controls = append(controls, c.controls[code])
		}
		b.addControl(made, controls)
		if only && v.kind == "Finish" && i == len(visits)-1 && len(b.clues) == len(visits) {
			b.timeRace(made, score)
		}
	}
}

// addControl adds a clue that is solved at any of the controls. On a map that is not georeferenced
// they have no position, and it is solved by a printed code.
func (b iofReader) addControl(c *clue, controls []*node) {
	var p place
	for _, n := range controls {
		if n != nil {
			n.item = c.item
			n.ignore("type")
			c.Prompt = paragraphs(c.Prompt, escape(b.title(c.item, clip(n.str("Name"), document.MaxNameChars+1))))
			p.addPoint(c, n.str("Position", "lat"), n.str("Position", "lng"))
		}
	}
	if len(p.points) == 0 {
		c.Answers = []answer.Answer{{Kind: answer.Code}}
		c.note(
			"has no geographic position, so it is solved by a code; print the station sheets, or georeference the map",
		)
	}
	b.addPlace(c, p)
}

func (b iofReader) timeRace(finish *clue, score bool) {
	b.doc.FinishClue = finish.ID
	b.doc.Clock = document.Clock{Enabled: true, TeamStart: true}
	b.doc.Ranking = []string{"elapsed", "solves"}
	if score {
		b.doc.Ranking = []string{"points", "elapsed"}
		b.notes.add("", "course data has no time limit; set clock.limit and clock.late_penalty for the score course")
	}
}
