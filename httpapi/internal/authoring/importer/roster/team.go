package roster

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"golang.org/x/text/unicode/norm"

	"cairn/cluster/hunt/input"
	"cairn/cluster/hunt/spreadsheet"
	"cairn/fsm"
	"cairn/fsm/game/rules"
	"cairn/fsm/message"
	"cairn/httpapi/internal/authoring/importer/internal/decode"
	"cairn/httpapi/internal/authoring/importer/internal/tables"
	"cairn/httpapi/internal/authoring/importer/schema"
	"cairn/httpapi/rest"
)

// This file converts a row to a team.

// raw returns the text of the first column with a meaning, as it was written.
func (r *rosterReader) raw(source tables.Row, meaning schema.Meaning) string {
	columns := r.byMeaning[meaning]
	if len(columns) == 0 || columns[0] >= len(source.Cells) {
		return ""
	}
	text := source.Cells[columns[0]]
	if r.escaped { // in any other file, the apostrophe belongs to the name
		return spreadsheet.Unescape(text)
	}
	return text
}

func (r *rosterReader) cell(source tables.Row, meaning schema.Meaning) string {
	return strings.TrimSpace(r.raw(source, meaning))
}

// nameOf returns the name of a row's team.
func (r *rosterReader) nameOf(source tables.Row) string {
	if r.ownFormat {
		return r.raw(source, schema.TeamName)
	}
	if len(r.byMeaning[schema.TeamName]) > 0 {
		return decode.OneLine(r.raw(source, schema.TeamName))
	}

	given := strings.Join(source.Pick(r.byMeaning[schema.GivenName]), " ")
	family := strings.Join(source.Pick(r.byMeaning[schema.FamilyName]), " ")

	// In East Asia the family name comes first.
	isEastAsian := func(c rune) bool { return unicode.In(c, unicode.Han, unicode.Hiragana, unicode.Hangul) }
	if strings.ContainsFunc(family, isEastAsian) {
		return decode.OneLine(family + " " + given)
	}
	return decode.OneLine(given + " " + family)
}

// addTeam appends the team of a row, unless the row is a further member of a team. heading is the division above it.
func (r *rosterReader) addTeam(source tables.Row, name, heading string) {
	t := rest.TeamImportRow{
		Line:  source.Line,
		Cells: r.layout.Excerpt(source),
		Team:  rest.NewTeam{ID: fsm.TeamID(r.cell(source, schema.ID)), Name: name, Position: uint32(len(r.rows) + 1)},
	}
	markUnsure(&t, source.Doubt)
	setProblem(&t, cmp.Or(
		r.checkWidth(source),
		r.cleanName(source, &t.Team.Name),
		r.setDivision(source, &t, cmp.Or(r.cell(source, schema.Division), heading)),
		r.setCategories(&t, r.cell(source, schema.Categories)),
		r.setStart(&t, r.cell(source, schema.StartsAt)),
		r.setLimit(source, &t),
	))

	isVacant := vacancyWords.MatchString(name) || gradebookRows.MatchString(name)
	if isVacant && !r.ownFormat {
		markUnsure(&t, message.New("This name may stand for an empty place. Check that it is a team."))
	}

	key := strings.ToLower(norm.NFC.String(t.Team.Name))
	isMember := r.layout.Has(schema.MemberOf) || slices.ContainsFunc(r.byMeaning[schema.TeamName], source.IsRepeated)
	if isMember && t.Problem == "" && r.joinTeam(r.named[key], &t) {
		return
	}
	if t.Problem == "" {
		r.named[key] = append(r.named[key], len(r.rows))
	}
	r.rows = append(r.rows, t)
}

// maxJoined bounds the earlier teams of one name among which the team of a member is looked for.
const maxJoined = 200

// joinTeam completes a team from the row of a further member, and reports whether there is such a team. named are the
// earlier teams with the row's name. If the row contradicts them, it gets a problem or a mark.
func (r *rosterReader) joinTeam(named []int, member *rest.TeamImportRow) bool {
	differ := func(a, b string) bool { return a != "" && b != "" && a != b }
	for _, i := range slices.Backward(named[max(len(named)-maxJoined, 0):]) {
		row := &r.rows[i]
		team, from := &row.Team, member.Team
		if differ(team.Division, from.Division) || differ(string(team.ID), string(from.ID)) {
			continue
		}

		contradicts := func(d detail) bool { return differ(d(team), d(&from)) }
		if slices.ContainsFunc([]detail{startOf, categoriesOf, limitOf}, contradicts) {
			setProblem(member, message.New("Line %d gives this team another start, time limit or category.", row.Line))
			return false
		}

		from.Name = team.Name
		if UpdateOf(team, &from) != nil && row.Unsure == "" { // the doubt may be about a value that the team gets
			row.Unsure, row.UnsureSpans = member.Unsure, member.UnsureSpans
		}
		team.ID, team.Division = cmp.Or(team.ID, from.ID), cmp.Or(team.Division, from.Division)
		team.StartsAt, team.TimeLimit = cmp.Or(team.StartsAt, from.StartsAt), cmp.Or(team.TimeLimit, from.TimeLimit)
		if len(team.Categories) == 0 {
			team.Categories = from.Categories
		}
		r.Notes.Add(decode.WholeSource, "rows with the same team were read as its members, and became one team")
		return true
	}

	// Each class may have its Owls, but the Owls may also have members from two classes.
	if len(named) > 0 {
		markNamesake(member, r.rows[named[0]].Line)
	}
	return false
}

// finishTeams checks and derives what depends on all rows of a team: its division and its id.
func (r *rosterReader) finishTeams() {
	lines := map[fsm.TeamID]int{}     // of the teams so far
	namesakes := map[fsm.TeamID]int{} // the number of further rows from which an id was derived
	for i := range r.rows {
		t := &r.rows[i]
		if t.Team.Division == "" && r.hunt.NeedsDivision && t.Problem == "" {
			setProblem(t, message.New("The division is missing. In this hunt, every team needs one."))
		}
		derived := t.Team.ID == "" && !r.ownFormat
		if derived {
			t.Team.ID = deriveTeamID(t.Team.Name, t.Team.Division)
		}

		switch earlier, taken := lines[t.Team.ID]; {
		case !fsm.ValidID(string(t.Team.ID)):
			setProblem(t, message.New("%s cannot be an id. Use at most %d of a-z, 0-9, dots, underscores and hyphens.",
				decode.Quote(string(t.Team.ID)), fsm.MaxID))
		case !taken:
			lines[t.Team.ID] = t.Line
		case t.Problem != "":
		case !derived:
			setProblem(t, message.New("Line %d has the same id.", earlier))
		default:
			// Two pupils may both be called Anna. A derived id has no dot, so this one is free.
			namesakes[t.Team.ID]++
			t.Team.ID += fsm.TeamID("." + strconv.Itoa(namesakes[t.Team.ID]+1))
			lines[t.Team.ID] = t.Line
			markNamesake(t, earlier)
		}
	}
}

func markNamesake(row *rest.TeamImportRow, earlierLine int) {
	markUnsure(row, message.New("Line %d has the same name. Check that these are two teams.", earlierLine))
}

// setProblem says why the team of a row cannot be registered.
func setProblem(row *rest.TeamImportRow, problem message.Message) {
	row.Problem, row.ProblemSpans = problem.Text, problem.Spans
}

// markUnsure sets what the organizer should check before the team of a row is registered.
func markUnsure(row *rest.TeamImportRow, reason message.Message) {
	row.Unsure, row.UnsureSpans = reason.Text, reason.Spans
}

// checkWidth rejects a row with more cells than the header, which a comma in a name causes.
func (r *rosterReader) checkWidth(source tables.Row) message.Message {
	if r.ownFormat && r.layout.ExceedsHeader(source) {
		return message.New("The row has more cells than the header. Enclose a name with a comma in quotation marks.")
	}
	return message.Message{}
}

// cleanName replaces a name with what the server would store, and returns its problem.
func (r *rosterReader) cleanName(source tables.Row, name *string) message.Message {
	clean, err := input.StoredName(*name)
	if err != nil {
		return message.New("This cannot be a name: %v.", err)
	}
	if clean != *name {
		r.Notes.Add(source.Item, "invisible direction controls were removed")
	}
	*name = clean
	return message.Message{}
}

func (r *rosterReader) setDivision(source tables.Row, t *rest.TeamImportRow, text string) message.Message {
	if text == "" {
		return message.Message{}
	}

	if !r.ownFormat {
		text = decode.OneLine(text)
	}
	if problem := r.cleanName(source, &text); problem.Text != "" {
		return problem
	}

	switch {
	case r.divisions.has(text):
		t.Team.Division = r.divisions.find(text)
	case len(r.divisions) > 0:
		return message.New("The hunt has no division %s.", decode.Quote(text))
	case len(text) > fsm.MaxID:
		return message.New("The division is too long. It may have %d bytes.", fsm.MaxID)
	default:
		t.Team.Division = r.spellings.Spell(text)
	}
	return message.Message{}
}

func (r *rosterReader) setCategories(t *rest.TeamImportRow, text string) message.Message {
	// If the hunt is not known, the server will check the ids.
	ids := slices.Collect(strings.FieldsFuncSeq(text, func(c rune) bool {
		return c == ',' || c == ';' || unicode.IsSpace(c)
	}))
	if len(ids) > 0 && len(r.categories) > 0 {
		if ids = r.categories.findAll(text); ids == nil {
			return message.New("The hunt does not have all of the categories %s.", decode.Quote(text))
		}
	}

	if _, valid := rules.NewCategorySet(ids); !valid {
		return message.New("A team can have at most %d of the hunt's categories, separated by commas.",
			rules.MaxTeamCategories)
	}
	t.Team.Categories = ids
	return message.Message{}
}

func (r *rosterReader) setStart(t *rest.TeamImportRow, start string) message.Message {
	if start == "" || slices.Contains(r.layout.Preview.Ask, schema.AskFirstStart) {
		return message.Message{}
	}
	at, ok := r.calendar.parseStart(start)
	if !r.calendar.firstStart.IsZero() {
		at, ok = r.calendar.afterFirstStart(start)
	}
	if !ok || at.UnixMicro() <= 0 {
		return message.New("The start %s is not a time such as 10:30 or 2030-05-01 10:30.", decode.Quote(start))
	}
	t.Team.StartsAt = new(fsm.Time(at.UnixMicro()))
	if *t.Team.StartsAt < r.hunt.StartsAt || (r.hunt.EndsAt != 0 && *t.Team.StartsAt >= r.hunt.EndsAt) {
		markUnsure(t, message.New("This start is before the hunt begins, or after it ends. Check its date and time."))
	}
	if r.calendar.firstStart.IsZero() && isAtClockChange(start, at) {
		markUnsure(t,
			message.New("The clocks change at this start. Check its time, or add its offset, as in 02:30+01:00."))
	}
	return message.Message{}
}

// shortLimit is the time limit below which a mistaken unit is likely, as with 2 for two hours.
const shortLimit = 5 * time.Minute

func (r *rosterReader) setLimit(source tables.Row, t *rest.TeamImportRow) message.Message {
	written := r.cell(source, schema.TimeLimit)
	if written == "" {
		return message.Message{}
	}
	column := r.byMeaning[schema.TimeLimit][0]
	cell := source.Formatted(column)
	limit, doubtful := formattedLimit(cell)
	limit = cmp.Or(limit, written)
	written = cmp.Or(cell.Shown, written)

	var unclear bool
	switch t.Team.TimeLimit, unclear = parseLimit(limit, unitOf(r.layout.Names[column])); {
	case unclear:
		return message.New("The time limit %s may be in minutes or in hours. Write it as 45m or 24h.",
			decode.Quote(written))
	case t.Team.TimeLimit == "":
		return message.New("The time limit %s is not a duration such as 90m or 1:30.", decode.Quote(written))
	}

	duration, _ := time.ParseDuration(t.Team.TimeLimit) // parseLimit has checked it
	shortWithoutUnit := duration < shortLimit && decode.IsFigure(written)
	if (doubtful || shortWithoutUnit) && t.Unsure == "" {
		markUnsure(t, message.New("The time limit %s was read as %s. Check that you meant this.",
			decode.Quote(written), decode.Named(duration.String())))
	}
	return message.Message{}
}

// declaredIDs has the ids of divisions or categories, by their ids and by the input.DivisionKey of their titles.
type declaredIDs map[string]string

func indexDeclared(list []Declared) declaredIDs {
	ids := declaredIDs{}
	for _, d := range slices.Backward(list) {
		ids[input.DivisionKey(cmp.Or(d.Title, d.ID))] = d.ID
	}
	for _, d := range list {
		ids[d.ID] = d.ID
	}
	return ids
}

// find returns the id that a text names, or nothing.
func (ids declaredIDs) find(text string) string { return ids[input.DivisionKey(text)] }

func (ids declaredIDs) has(text string) bool { return ids.find(text) != "" }

// findAll returns the ids in a list, or nil if one is unknown. Commas or semicolons separate titles. Ids may also be
// separated by blanks, as they are in the results.
func (ids declaredIDs) findAll(list string) (found []string) {
	if ids.has(list) { // a title may contain a comma
		return []string{ids.find(list)}
	}

	for part := range strings.FieldsFuncSeq(list, func(c rune) bool { return c == ',' || c == ';' }) {
		names := []string{strings.TrimSpace(part)}
		if !ids.has(names[0]) {
			names = strings.Fields(part)
		}
		for _, name := range names {
			if !ids.has(name) {
				return nil
			}
			found = append(found, ids.find(name))
		}
	}
	return found
}

// maxTeamSlug leaves room in a team's id for a hash and a counter.
const maxTeamSlug = 48

// deriveTeamID returns an id that depends only on the name and the division, so that the rows of one team can be found.
// A hash tells apart names that differ in what an id cannot contain.
//
// A new team gets an id without its name instead. The teams in an archive of version 1.x have these ids.
func deriveTeamID(name, division string) fsm.TeamID {
	whole := strings.ToLower(norm.NFC.String(strings.TrimSpace(division + " " + name)))
	readable := strings.Join(strings.Fields(strings.Map(func(c rune) rune {
		switch {
		case c >= 'a' && c <= 'z', c >= '0' && c <= '9':
			return c
		case unicode.IsMark(c), c == '\'', c == '’':
			return -1
		}
		return ' '
	}, norm.NFKD.String(whole))), "-")
	readable = readable[:min(len(readable), maxTeamSlug)]
	if readable != "" && strings.ReplaceAll(readable, "-", " ") == whole {
		return fsm.TeamID(readable)
	}

	// This is FNV-1a over code points, whereas package hash/fnv takes bytes.
	hash := uint64(0xcbf29ce484222325)
	for _, c := range whole {
		hash = (hash ^ uint64(c)) * 0x100000001b3
	}
	padded := "00000000" + strconv.FormatUint(hash, 36)
	return fsm.TeamID(cmp.Or(readable, "team") + "-" + padded[len(padded)-8:])
}
