package roster

import (
	"bytes"
	"cmp"
	"context"
	"io"
	"io/fs"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"golang.org/x/text/unicode/norm"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/input"
	"cairn/cluster/hunt/media/zipfs"
	"cairn/cluster/hunt/spreadsheet"
	"cairn/fsm"
	"cairn/fsm/game/rules"
	"cairn/fsm/message"
	"cairn/httpapi/internal/authoring/importer/internal/decode"
	"cairn/httpapi/internal/authoring/importer/internal/tables"
	"cairn/httpapi/internal/authoring/importer/schema"
	"cairn/httpapi/rest"
)

// Options are the settings for reading a list of entrants.
type Options struct {
	// Choices are the answers to what a table leaves open.
	Choices schema.Choices
	// FirstStart is the time, such as 10:30, from which the starts count. If it is empty, they are times of day.
	FirstStart string
	// Hunt is the hunt that the teams are for, if that is known.
	Hunt Hunt
	// Now is the present, in the zone of the starts that have no offset.
	Now time.Time
	// MonthFirst means that 1/2/2030 is in January, unless other dates of the list show their order.
	MonthFirst bool
	// MaxCells limits the rows times the columns. The default is MaxNodes.
	MaxCells int
}

// Hunt is what a list of entrants may refer to.
type Hunt struct {
	// Divisions and Categories are those that the hunt declares. Without any divisions, every name is one.
	Divisions, Categories []Declared
	// NeedsDivision means that a team's division decides its clues or its time.
	NeedsDivision bool
	// StartsAt is the hunt's start, or 0. A start without a date is on its day, unless that is past.
	StartsAt fsm.Time
	// EndsAt is the hunt's end, or 0.
	EndsAt fsm.Time
}

// HuntOf returns what a list of entrants may refer to in a hunt.
func HuntOf(doc *document.Document) Hunt {
	h := Hunt{StartsAt: doc.StartsAt, EndsAt: doc.EndsAt}
	for _, d := range doc.Divisions {
		h.Divisions = append(h.Divisions, Declared{ID: d.ID, Title: d.Title})
		h.NeedsDivision = h.NeedsDivision || len(d.Rounds) > 0 || d.Limit != 0
	}
	for _, c := range doc.Categories {
		h.Categories = append(h.Categories, Declared{ID: c.ID, Title: c.Title})
	}
	return h
}

// Declared is a division or a category.
type Declared struct{ ID, Title string }

// Read converts a list of entrants: a name on each line, a table as text or as a workbook, or an IOF XML 3.0
// entry list or start list. The teams get their positions in the order of the list. A mistake in a row is that row's
// Problem. The error is Invalid if the file cannot be read at all, or TooLarge.
func Read(ctx context.Context, in io.ReaderAt, size int64, o Options) (*rest.TeamImport, error) {
	r := newRosterReader(ctx, o)
	v := tables.Vocabulary{Parse: parseRosterHeader, Detect: r.detect}
	t, format, err := r.readTable(io.NewSectionReader(in, 0, size), v)
	if err != nil {
		return nil, err
	}
	if len(t.Rows) == 0 {
		return nil, decode.Invalid("the file is empty")
	}

	if r.layout, err = tables.FindLayout(r.Reader, t, v, o.Choices); err != nil {
		return nil, err
	}
	if err := r.settleFirstStart(o.FirstStart); err != nil {
		return nil, err
	}
	if err := r.readTeams(); err != nil {
		return nil, err
	}
	return &rest.TeamImport{
		Format:  format,
		Header:  r.layout.Preview.HeaderRow > 0,
		Table:   new(r.layout.Preview), // a copy, so that the result does not keep all cells in memory
		Columns: append([]rest.ImportColumn{}, r.layout.FilledColumns...),
		Rows:    r.rows,
		Notes:   r.Notes.List(),
	}, nil
}

// rosterReader converts the rows of a table to teams.
type rosterReader struct {
	*decode.Reader
	choices               schema.Choices
	divisions, categories declaredIDs
	hunt                  Hunt
	calendar              calendar

	layout    *tables.Layout
	ownFormat bool // see isOwnFormat
	escaped   bool // the file was printed by an import, which puts an apostrophe before a formula

	byMeaning map[schema.Meaning][]int // the columns
	rows      []rest.TeamImportRow     // one for each team
	lines     map[fsm.TeamID]int       // of the teams so far
	namesakes map[fsm.TeamID]int       // the number of further rows from which an id was derived
}

func newRosterReader(ctx context.Context, o Options) *rosterReader {
	r := &rosterReader{
		Reader:     decode.NewReader(ctx),
		choices:    o.Choices,
		divisions:  indexDeclared(o.Hunt.Divisions),
		categories: indexDeclared(o.Hunt.Categories),
		hunt:       o.Hunt,
		calendar:   calendar{day: o.Now, monthFirst: o.MonthFirst},
		byMeaning:  map[schema.Meaning][]int{},
		rows:       []rest.TeamImportRow{},
		lines:      map[fsm.TeamID]int{},
		namesakes:  map[fsm.TeamID]int{},
	}
	r.MaxCells = o.MaxCells

	// A hunt that began last night is still on that day, also after midnight.
	if start := o.Hunt.StartsAt; start != 0 && start.Std().After(o.Now.Add(-halfDay)) {
		r.calendar.day = start.Std().In(o.Now.Location())
		r.calendar.dayOfHunt = true
	}
	return r
}

// readTable detects the format of a file, and returns its cells.
func (r *rosterReader) readTable(in io.Reader, v tables.Vocabulary) (_ *tables.Table, format string, _ error) {
	data, err := r.Budget.Read(in)
	if err != nil {
		return nil, "", err
	}
	if bytes.HasPrefix(data, []byte(decode.CompoundFileSignature)) {
		return nil, "", decode.ErrOffice
	}

	if zipfs.HasSignature(data) {
		archive, err := zipfs.Open(bytes.NewReader(data), int64(len(data)), zipfs.Limits{})
		if err != nil {
			return nil, "", err
		}
		if _, err := fs.Stat(archive, tables.WorkbookPart); err != nil {
			return nil, "", decode.ErrOffice
		}
		t, err := tables.ReadWorkbook(r.Reader, archive, v, r.choices.Sheet)
		return t, "xlsx", err
	}

	text := r.DecodeText(data)
	switch {
	case xmlStart.MatchString(text):
		t, err := r.readIOFList(text)
		return t, "iof", err
	case strings.ContainsRune(text, 0), strings.HasPrefix(text, "%PDF"):
		return nil, "", decode.Invalid("the file is no list of teams; the formats are text, CSV, .xlsx and IOF XML 3.0")
	}
	t, err := tables.ReadCSV(r.Reader, tables.UnwrapRows(text, v), v)
	return t, "csv", err
}

// xmlStart matches the start of XML, but not that of a team's name such as "<3 Owls".
var xmlStart = regexp.MustCompile(`^\s*<(?:\?xml|!|\w+List\b)`)

// readTeams converts the rows below the header.
func (r *rosterReader) readTeams() error {
	d := r.layout
	if !d.Has(nameMeanings...) && !r.ownFormat && len(d.Rows) > 0 {
		d.AddQuestion(schema.AskColumns)
		return nil
	}

	for i, c := range d.Columns {
		r.byMeaning[c.Meaning] = append(r.byMeaning[c.Meaning], i)
	}
	r.byMeaning[schema.TeamName] = d.With(schema.TeamName, schema.MemberOf)
	r.escaped = r.ownFormat && (columnNamed(d.Names, "token") >= 0 || columnNamed(d.Names, "status") >= 0)
	r.noteIgnored()
	r.settleDates()

	// Start lists have each class as a heading above its runners, and may repeat their header.
	usual := 0
	if len(d.Sample) > 0 {
		usual = max(d.Sample[len(d.Sample)/2].Filled(), d.Sample[len(d.Sample)-1].Filled())
	}
	bulleted := len(d.Where(d.With(schema.TeamName),
		func(c tables.Content) bool { return c.Share(bullet.MatchString) > 0.5 })) > 0
	heading := ""

	for _, source := range d.Rows {
		name := r.nameOf(source)
		if bulleted {
			name = bullet.ReplaceAllString(name, "")
		}
		alone := source.Filled() == 1

		switch {
		case slices.ContainsFunc(r.byMeaning[schema.TeamName], source.IsRepeated):
			r.Notes.Add(decode.WholeSource, "rows with the same team were read as its members, and became one team")
		case r.ownFormat:
			r.addTeam(source, name, "")
		case d.RepeatsHeader(source):
			r.Notes.Add(source.Item, "not imported, because it repeats the header")
		case alone && usual > 2 && !d.Has(schema.Division) &&
			r.isDivision(decode.OneLine(strings.Join(source.Cells, ""))):
			heading = decode.OneLine(strings.Join(source.Cells, ""))
			r.Notes.Add(source.Item, "was read as the division of the rows below it")
		case alone && (strings.HasSuffix(name, ":") || strings.HasPrefix(name, "# ")):
			r.Notes.Add(source.Item, "not imported, because it looks like a heading")
		case name == "" && r.cell(source, schema.ID) == "":
			r.Notes.Add(source.Item, "not imported, because it has no name")
		default:
			r.addTeam(source, name, heading)
			isListTitle := len(r.rows) == 1 && !d.HasHeader && namesList(name)
			mayBeHeading := alone && (usual > 2 || isListTitle)
			if last := len(r.rows) - 1; mayBeHeading && r.rows[last].Line == source.Line {
				markUnsure(&r.rows[last], message.New("This row has nothing but a name. Check that it is no heading."))
			}
		}

		if err := r.Ctx.Err(); err != nil {
			return err
		}
	}
	if !r.ownFormat {
		r.doubtOtherRoles()
		r.doubtNumbers()
	}
	return nil
}

// doubtOtherRoles marks the teachers in a school's list of users.
func (r *rosterReader) doubtOtherRoles() {
	column := slices.IndexFunc(r.layout.FilledColumns, func(c rest.ImportColumn) bool {
		return roleHeader.MatchString(c.Header)
	})
	if column < 0 || r.layout.Has(schema.MemberOf) {
		return
	}

	counts := map[string]int{}
	for _, t := range r.rows {
		counts[t.Cells[column]]++
	}
	for i, t := range r.rows {
		if role := t.Cells[column]; 2*counts[role] <= len(r.rows) {
			markUnsure(&r.rows[i],
				message.New("This row has the role %s. Check that it is a team.", decode.Quote(role)))
		}
	}
}

// doubtNumbers marks names that only count upwards, which suggest that another column has the names.
func (r *rosterReader) doubtNumbers() {
	d := r.layout
	if len(d.FilledColumns) == 1 || len(d.Where(d.With(schema.TeamName), tables.Content.CountsRows)) == 0 {
		return
	}
	for i := range r.rows {
		markUnsure(&r.rows[i], message.New("This name is only a number. Check which column has the names."))
	}
}

// bullet matches what begins an item of a typed list.
var bullet = regexp.MustCompile(`^(?:\d{1,4}[.)]|[-*•–]) +`)

// namesList reports whether a text may be the title of a list, as "Class 5b" and "Teilnehmerliste" are.
func namesList(text string) bool {
	return slices.ContainsFunc(decode.Words(decode.Truncate(text, schema.MaxHeader)), func(word string) bool {
		return listWord.MatchString(word) || rosterMeanings[word] == someClass || rosterMeanings[word] == somePerson
	})
}

var listWord = regexp.MustCompile(`list[ae]?$|^roster$|^teams$|名簿`)

func (r *rosterReader) isDivision(text string) bool {
	return r.divisions.has(text) || (len(r.divisions) == 0 && schema.ClassCode.MatchString(text))
}

// noteIgnored names the columns that are left out, unless the organizer knows that.
func (r *rosterReader) noteIgnored() {
	for _, c := range r.layout.FilledColumns {
		_, chosen := r.choices.Columns[c.Letter]
		printed := r.ownFormat && slices.Contains([]string{"token", "status", "join_code", "join_link"}, c.Header)
		if c.Meaning == schema.Ignore && !chosen && !printed {
			field := cmp.Or(decode.Named(c.Header), message.New("column %d", schema.ColumnIndex(c.Letter)+1))
			r.Notes.AddField(decode.WholeSource, field)
		}
	}
}

// settleDates takes the order of days and months from the starts that show it, and says what had to be assumed.
func (r *rosterReader) settleDates() {
	var dayFirst, monthFirst, ambiguous, undated, local bool
	for _, source := range r.layout.Rows {
		if s, ok := splitStart(r.cell(source, schema.StartsAt)); ok {
			day, month, either := dateOrder(s.date)
			dayFirst, monthFirst, ambiguous = dayFirst || day, monthFirst || month, ambiguous || either
			undated = undated || s.date == ""
			local = local || s.offset == ""
		}
	}

	switch {
	case dayFirst != monthFirst:
		r.calendar.monthFirst = monthFirst
	case ambiguous && r.calendar.monthFirst:
		r.Notes.Add(decode.WholeSource, "dates were read with the month before the day")
	case ambiguous:
		r.Notes.Add(decode.WholeSource, "dates were read with the day before the month")
	}
	if undated {
		r.Notes.Add(decode.WholeSource, "starts without a date are on %s",
			decode.Named(r.calendar.day.Format(time.DateOnly)))
	}
	if local {
		r.Notes.Add(decode.WholeSource, "starts are in the time zone %s",
			decode.Named(r.calendar.day.Location().String()))
	}
}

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
	problem := cmp.Or(
		r.checkWidth(source),
		r.cleanName(source, &t.Team.Name),
		r.setDivision(source, &t, cmp.Or(r.cell(source, schema.Division), heading)),
		r.setCategories(&t, r.cell(source, schema.Categories)),
		r.setStart(&t, r.cell(source, schema.StartsAt)),
		r.setLimit(source, &t),
	)

	isVacant := vacancyWords.MatchString(name) || gradebookRows.MatchString(name)
	if isVacant && !r.ownFormat {
		markUnsure(&t, message.New("This name may stand for an empty place. Check that it is a team."))
	}

	derived := t.Team.ID == "" && !r.ownFormat
	if derived {
		t.Team.ID = deriveTeamID(t.Team.Name, t.Team.Division)
	}

	switch earlier, taken := r.lines[t.Team.ID]; {
	case !fsm.ValidID(string(t.Team.ID)):
		problem = message.New("%s cannot be an id. Use at most %d of a-z, 0-9, dots, underscores and hyphens.",
			decode.Quote(string(t.Team.ID)), fsm.MaxID)
	case !taken, problem.Text != "":
	case !derived:
		problem = message.New("Line %d has the same id.", earlier)
	case r.layout.Has(schema.MemberOf):
		r.Notes.Add(decode.WholeSource, "rows with the same team were read as its members, and became one team")
		return
	default:
		// Two pupils may both be called Anna. A derived id has no dot, so this one is free.
		r.namesakes[t.Team.ID]++
		t.Team.ID += fsm.TeamID("." + strconv.Itoa(r.namesakes[t.Team.ID]+1))
		markUnsure(&t, message.New("Line %d has the same name. Check that these are two teams.", earlier))
	}

	if _, taken := r.lines[t.Team.ID]; !taken {
		r.lines[t.Team.ID] = t.Line
	}
	t.Problem, t.ProblemSpans = problem.Text, problem.Spans
	r.rows = append(r.rows, t)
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
	switch {
	case text == "" && r.hunt.NeedsDivision:
		return message.New("The division is missing. In this hunt, every team needs one.")
	case text == "":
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
		t.Team.Division = text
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
	return message.Message{}
}

// shortLimit is the time limit below which a mistaken unit is likely, as with 2 for two hours.
const shortLimit = 5 * time.Minute

func (r *rosterReader) setLimit(source tables.Row, t *rest.TeamImportRow) message.Message {
	written := r.cell(source, schema.TimeLimit)
	if written == "" {
		return message.Message{}
	}
	cell := source.Formatted(r.byMeaning[schema.TimeLimit][0])
	limit, doubtful := formattedLimit(cell)
	limit = cmp.Or(limit, written)
	written = cmp.Or(cell.Shown, written)

	var unclear bool
	switch t.Team.TimeLimit, unclear = parseLimit(limit); {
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

// declaredIDs has the ids of divisions or categories, by their ids and by their titles in lower case.
type declaredIDs map[string]string

func indexDeclared(list []Declared) declaredIDs {
	ids := declaredIDs{}
	for _, d := range slices.Backward(list) {
		ids[strings.ToLower(norm.NFC.String(cmp.Or(d.Title, d.ID)))] = d.ID
	}
	for _, d := range list {
		ids[d.ID] = d.ID
	}
	return ids
}

// find returns the id that a text names, or nothing.
func (ids declaredIDs) find(text string) string { return ids[strings.ToLower(norm.NFC.String(text))] }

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
