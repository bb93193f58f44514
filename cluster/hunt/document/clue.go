package document

import (
	"cmp"
	"reflect"
	"slices"
	"sync"

	"cairn/cluster/hunt/document/answer"
	"cairn/cluster/hunt/document/internal/display"
	"cairn/fsm"
	"cairn/fsm/game/rules"
)

// Clue is one puzzle, challenge or station.
type Clue struct {
	// Do not change it during play: a new id is a new clue.
	ID fsm.ClueID `field:"id,required" as:"id"`
	// The id of its round.
	Round string `field:"round" as:"round"`
	// Without one, the clue is shown by the first words of its prompt, and by its number to whoever may not see that.
	Title string `field:"title" as:"title" use:"service"`
	// Markdown. The way to the clue's place, which a team sees before it has arrived.
	Directions string `field:"directions" as:"markdown" use:"service"`
	// Withholds the task until the team has scanned a station or checked in.
	Arrive *Arrive `field:"arrive" use:"matcher"`
	// Markdown. The task. A team sees it once it has unlocked the clue and, with arrive, has arrived.
	Prompt string `field:"prompt" as:"markdown" use:"service"`
	// An interactive page below the prompt: a directory with index.html, or the id of an uploaded zip archive of one.
	Page string `field:"page" as:"page" use:"service"`
	// Markdown. A team sees it once it has solved the clue.
	After string `field:"after" as:"markdown" use:"service"`
	// Markdown. Teams see it once the hunt is closed, or earlier if the hunt sets solutions.
	Solution string `field:"solution" as:"markdown" use:"service"`

	rules.ClueSettings

	// Makes the value fall as more teams solve the clue.
	Scoring *Scoring `field:"scoring"`
	// Bonuses for the first, second and further teams to solve it.
	FirstSolves []int64 `field:"first_solves" items:"MaxBonuses" max:"MaxPoints"`
	// The clue's place on the map.
	Location *Location `field:"location" use:"matcher"`
	// Whether each team sees the choices in its own order. The default is the hunt's.
	Shuffle *bool `field:"shuffle" follows:"choices" use:"service"`
	// When an edit added or unlocked the clue during play, for the teams that register later. The server maintains
	// this list.
	Released []rules.Release `field:"released" items:"MaxReleases" level:"6"`
	// The options of a multiple-choice clue.
	Choices []Choice `field:"choices" items:"MaxChoices" use:"matcher"`
	// The choices that were deleted after teams could select them. The server maintains this list.
	DeletedChoices []DeletedChoice `field:"deleted_choices" items:"MaxDeletedChoices" use:"matcher"`
	// How many of the answers solve the clue. The default is any.
	Require int `field:"require" as:"require" use:"matcher"` // 0 for any, RequireAll, or at least 2
	// The guesses that are correct.
	Answers []answer.Answer `field:"answers,required" items:"MaxAnswers" use:"matcher" missing:"is empty: the clue could never be solved"`
	// The key from which answers of kind per_team are computed. The default is a generated key.
	Secret string `field:"secret" as:"name" use:"matcher"`
	// Expected wrong guesses, which get their reply and spend no attempt.
	Nudges []answer.Answer `field:"nudges" items:"MaxAnswers" use:"matcher"`
	// Decisions on single typed answers, which take precedence over answers and nudges, and forgive nothing.
	Marks []answer.Mark `field:"marks" items:"MaxAnswers" use:"matcher" level:"6"`
	// The default is from the start.
	Unlock Condition `field:"unlock"`
	// Markdown without files. A team sees it with the title while the clue is offered for keys.
	Teaser string `field:"teaser" as:"reply" use:"service"`
	// Downloads.
	Files []File `field:"files" as:"file" items:"100" use:"service"`
	// Teams take them in any order, unless one requires another.
	Hints []Hint `field:"hints" items:"MaxHints"`
	// Overrides the hunt's.
	Attempts Attempts `field:"attempts"`
	// Labels that teams see, such as a category.
	Tags []string `field:"tags" as:"title" items:"32" use:"service"`
	// Up to 4 KiB of any data for your own apps. Teams can read it.
	Meta string `field:"meta" as:"json" use:"service"`
	// Why an import asks the organizer to look at the clue. Remove it to confirm the clue, or the hunt cannot open.
	Review string `field:"review" as:"review" use:"service"`
	// The server sets it beside review, except for a mark that version 2.1 has stored, which counts as confirmed.
	Unconfirmed bool `field:"unconfirmed" use:"service" level:"7"`

	settings []setting // see fill.go
}

// StartTag is the tag of a clue that is the start of a course, and so has no split time in a result list.
const StartTag = "start"

// CourseSize is the Meta of the first clue of a course, from which a result list takes it. It has no effect on play.
type CourseSize struct {
	LengthM float64 `json:"course_length_m,omitempty"`
	ClimbM  float64 `json:"course_climb_m,omitempty"`
}

// rule compiles the clue. It copies the shared settings as a whole, and derives the rest.
func (c *Clue) rule(d *Document, conditions *conditionCompiler) rules.Clue {
	rule := rules.Clue{
		ClueSettings: c.ClueSettings,

		ID:        c.ID,
		Round:     c.Round,
		Bonuses:   uint32(len(c.FirstSolves)),
		Parts:     c.partsRule(),
		Unlock:    conditions.unlock(c),
		Limit:     d.attemptLimit(c),
		Cooldown:  c.Attempts.cooldown(d.Attempts),
		Wrong:     d.WrongAnswer(c),
		Staff:     c.HasKind(answer.Staff),
		Arrive:    c.Arrive.rule(),
		Continues: d.Continues(c),
		Released:  c.Released,
	}
	rule.Skip = d.SkipOf(c)
	for _, h := range c.Hints {
		rule.Hints = append(rule.Hints, h.Hint)
	}
	return rule
}

// Hint is help that a team can take once.
type Hint struct {
	rules.Hint

	// Markdown.
	Text string `field:"text,required" as:"markdown" follows:"id" use:"service"`
}

// checkHints checks that each hint of a clue can be reached.
func (v *validator) checkHints(path string, hints []Hint) {
	if len(hints) > rules.MaxHints {
		return // reported for the field
	}

	requires := map[string]string{}
	for _, h := range hints {
		requires[h.ID] = h.Requires
	}

	for i, h := range hints {
		// A chain without a cycle has ended after as many steps as there are hints.
		ancestor := h.Requires
		for range hints {
			if ancestor != "" {
				ancestor = requires[ancestor]
			}
		}

		where := under(at(under(path, "hints"), i), "requires")
		if _, exists := requires[h.Requires]; h.Requires != "" && !exists {
			v.problem(where, "the clue has no hint %s", display.Quote(h.Requires))
		} else if ancestor != "" {
			v.problem(where, "leads to hints that require each other, so no team could take this one")
		}
	}
}

func init() {
	define(format[Clue]{read: readClue, write: writeClue, check: checkClue})
	define(negatedFormat)
	define(format[string]{name: "hint", schema: idSchema}) // see validator.checkHints
	define(format[fsm.ClueID]{name: "clue", check: checkClueReference, schema: idSchema})
}

// readClue applies the defaults that depend on other fields.
func readClue(in inputValue, c *Clue) {
	in.object(c)
	if s := c.Scoring; s != nil && len(s.Values) > 0 && !in.has("points") {
		c.Points = s.Values[0]
	}
	if l := c.Location; l != nil && l.Point == nil {
		l.Point = c.defaultPoint()
	}
}

func writeClue(w *writer, c *Clue) node {
	out := w.objectWithout(c, c.settings)
	switch station := w.doc.StationPoint(c); {
	case c.Location == nil:
	case station != nil && c.defaultPoint() == nil:
		// The stored form omits a station's coordinates too, so that the pin moves when the station is edited.
		out.set("location", w.shortLocation(*c.Location, station))
	case w.short:
		out.set("location", w.shortLocation(*c.Location, c.defaultPoint()))
	}
	return out
}

func checkClue(v *validator, path string, c *Clue) {
	v.checkScoring(path, c)
	v.checkTimeDecay(path, c)
	v.checkAnswers(path, c)
	v.checkPerTeam(path, c)
	v.checkHints(path, c.Hints)
	v.checkArrival(path, c)
	if c.Skip != nil && c.ID == v.doc.FinishClue {
		v.problem(under(path, "skip"), "is not allowed on the finish clue, because a team finishes by solving it")
	}
	if c.NoTieBreak && c.ID == v.doc.FinishClue {
		v.problem(under(path, "tie_break"), "cannot be turned off on the finish clue, whose time is that of the finish")
	}
}

func checkClueReference(v *validator, path string, id *fsm.ClueID) {
	if *id == "" {
		v.problem(path, "names no clue")
	} else if !v.clues[*id] {
		v.problem(path, "there is no clue %s", display.Quote(string(*id)))
	}
}

// Truncate shortens each of the clue's lists to its limit, and reports those that were longer.
func (c *Clue) Truncate(report func(field string, limit int)) {
	object := reflect.ValueOf(c).Elem()
	for _, f := range fieldsOf(object.Type()) {
		if most := int(limit(f.tag, "items")); most != 0 && f.get(object).Len() > most {
			f.get(object).SetLen(most)
			report(f.name, most)
		}
	}
}

// ReplaceMarkdown replaces each Markdown text of the clue that can show files, unless it is empty.
func (c *Clue) ReplaceMarkdown(replace func(string) string) {
	each(c, "markdown", func(_ string, text *string) { *text = replace(*text) })
}

// Remove removes an element of the named list, or the whole field if index is negative. It returns
// false for the id and for an unknown field.
func (c *Clue) Remove(name string, index int) bool {
	fields := fieldsOf(reflect.TypeFor[Clue]())
	i := slices.IndexFunc(fields, func(f *field) bool { return f.name == name })
	if i < 0 || name == "id" {
		return false
	}
	value := fields[i].get(reflect.ValueOf(c).Elem())
	if index < 0 {
		value.SetZero()
	} else {
		value.Set(reflect.AppendSlice(value.Slice(0, index), value.Slice(index+1, value.Len())))
	}
	return true
}

// RenameClues replaces the ids of clues, and the references to them. renamed has the new id by the old id.
//
// It must be called before the document is shared between goroutines.
func (d *Document) RenameClues(renamed map[fsm.ClueID]fsm.ClueID) {
	rename := func(id *fsm.ClueID) { *id = cmp.Or(renamed[*id], *id) }
	var renameIn func(c *Condition)
	renameIn = func(c *Condition) {
		rename(&c.Clue)
		for i := range c.Of {
			renameIn(&c.Of[i])
		}
	}

	rename(&d.FinishClue)
	for i := range d.Clues {
		rename(&d.Clues[i].ID)
		renameIn(&d.Clues[i].Unlock)
	}
	for i := range d.Rounds {
		renameIn(&d.Rounds[i].Unlock)
	}
	for i := range d.Prizes {
		rename(&d.Prizes[i].Clue)
	}
	d.indexOnce = sync.Once{}
}
