package importer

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
	"cairn/fsm"
	"cairn/fsm/game/rules"
	"cairn/fsm/message"
)

// RosterOptions are the settings for reading a list of entrants.
type RosterOptions struct {
	// Columns overrides the meanings of columns, by their letters; see ParseRosterColumns.
	Columns map[string]Meaning
	// Header is WithHeader or WithoutHeader. By default it is detected.
	Header string
	// Hunt is the hunt that the teams are for, if that is known.
	Hunt RosterHunt
	// Now is the present, in the zone of the starts that have no offset.
	Now time.Time
	// MonthFirst means that 1/2/2030 is in January, unless other dates of the list show their order.
	MonthFirst bool
	// MaxCells limits the rows times the columns. The default is MaxNodes.
	MaxCells int
}

// RosterHunt is what a list of entrants may refer to.
type RosterHunt struct {
	// Divisions and Categories are those that the hunt declares. Without any divisions, every name is one.
	Divisions, Categories []Declared
	// NeedsDivision means that a team's division decides its clues or its time.
	NeedsDivision bool
	// StartsAt is the hunt's start, or 0. A start without a date is on its day, unless that is past.
	StartsAt fsm.Time
}

// RosterHuntOf returns what a list of entrants may refer to in a hunt.
func RosterHuntOf(doc *document.Document) RosterHunt {
	h := RosterHunt{StartsAt: doc.StartsAt}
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

// Roster is a list of entrants that was converted to teams.
type Roster struct {
	Format    string // csv, xlsx or iof
	HasHeader bool
	Columns   []Column // except those that are empty
	Teams     []RosterTeam
	Notes     []Note
}

// RosterTeam is the team that a row became.
type RosterTeam struct {
	Line  int      // of the row, from 1
	Cells []string // the start of its text in each of Roster.Columns

	ID         fsm.TeamID
	Name       string
	Division   string
	Categories []string
	StartsAt   *fsm.Time
	TimeLimit  string // a duration

	// Problem says why the team cannot be registered. The other fields may then be incomplete.
	Problem message.Message
	// Unsure says what the organizer should check before the team is registered.
	Unsure message.Message
}

// ReadRoster converts a list of entrants: a name on each line, a table as text or as a workbook, or an IOF XML 3.0
// entry list or start list. A mistake in a row is that team's Problem. The error is Invalid if the file cannot be read
// at all, or TooLarge.
func ReadRoster(ctx context.Context, in io.ReaderAt, size int64, o RosterOptions) (*Roster, error) {
	if o.Header != "" && o.Header != WithHeader && o.Header != WithoutHeader {
		return nil, invalid("%s must be one of %s", "header", strings.Join([]string{WithHeader, WithoutHeader}, ", "))
	}

	r := newRosterReader(ctx, o)
	v := vocabulary{parse: parseRosterHeader, detect: r.detect}
	t, format, err := r.readTable(io.NewSectionReader(in, 0, size), v)
	if err != nil {
		return nil, err
	}
	if len(t.rows) == 0 {
		return nil, invalid("the file is empty")
	}

	if r.layout, err = r.layOut(t, v, o.Header); err != nil {
		return nil, err
	}
	if err := r.readTeams(); err != nil {
		return nil, err
	}
	return &Roster{
		Format:    format,
		HasHeader: r.layout.hasHeader,
		Columns:   r.columns,
		Teams:     r.teams,
		Notes:     r.notes.list(),
	}, nil
}

// rosterReader converts the rows of a table to teams.
type rosterReader struct {
	*builder
	divisions, categories declaredIDs
	needsDivision         bool
	calendar              calendar

	layout     *detector
	ownFormat  bool // see isOwnFormat
	escaped    bool // the file was printed by an import, which puts an apostrophe before a formula
	hasMembers bool // rows with the same team are its members

	byMeaning map[Meaning][]int // the columns
	teams     []RosterTeam
	lines     map[fsm.TeamID]int // of the teams so far
	namesakes map[fsm.TeamID]int // the number of further rows from which an id was derived
}

func newRosterReader(ctx context.Context, o RosterOptions) *rosterReader {
	r := &rosterReader{
		builder:       newBuilder(ctx, nil, Options{Columns: o.Columns}),
		divisions:     indexDeclared(o.Hunt.Divisions),
		categories:    indexDeclared(o.Hunt.Categories),
		needsDivision: o.Hunt.NeedsDivision,
		calendar:      calendar{day: o.Now, monthFirst: o.MonthFirst},
		byMeaning:     map[Meaning][]int{},
		lines:         map[fsm.TeamID]int{},
		namesakes:     map[fsm.TeamID]int{},
	}
	r.maxCells = o.MaxCells

	// A hunt that began last night is still on that day, also after midnight.
	if start := o.Hunt.StartsAt; start != 0 && start.Std().After(o.Now.Add(-halfDay)) {
		r.calendar.day = start.Std().In(o.Now.Location())
		r.calendar.dayOfHunt = true
	}
	return r
}

// readTable detects the format of a file, and returns its cells.
func (r *rosterReader) readTable(in io.Reader, v vocabulary) (_ *table, format string, _ error) {
	data, err := r.budget.read(in)
	if err != nil {
		return nil, "", err
	}
	if bytes.HasPrefix(data, []byte(compoundFileSignature)) {
		return nil, "", errOffice
	}

	if zipfs.HasSignature(data) {
		archive, err := zipfs.Open(bytes.NewReader(data), int64(len(data)), zipfs.Limits{})
		if err != nil {
			return nil, "", err
		}
		if _, err := fs.Stat(archive, workbookPart); err != nil {
			return nil, "", errOffice
		}
		t, err := r.readWorkbook(archive, v)
		return t, "xlsx", err
	}

	text := r.decodeText(data)
	switch {
	case xmlStart.MatchString(text):
		t, err := r.readIOFList(text)
		return t, "iof", err
	case strings.ContainsRune(text, 0), strings.HasPrefix(text, "%PDF"):
		return nil, "", invalid("the file is no list of teams; the formats are text, CSV, .xlsx and IOF XML 3.0")
	}
	t, err := r.readCSV(unwrapRows(text, v), v)
	return t, "csv", err
}

// xmlStart matches the start of XML, but not that of a team's name such as "<3 Owls".
var xmlStart = regexp.MustCompile(`^\s*<(?:\?xml|!|\w+List\b)`)

// readTeams converts the rows below the header.
func (r *rosterReader) readTeams() error {
	d := r.layout
	for i, c := range d.columns {
		r.byMeaning[c.Meaning] = append(r.byMeaning[c.Meaning], i)
	}
	r.escaped = r.ownFormat && (columnNamed(d.names, "token") >= 0 || columnNamed(d.names, "status") >= 0)
	r.noteIgnored()
	r.settleDates()

	// Start lists have each class as a heading above its runners, and may repeat their header.
	usual := 0
	if len(d.sample) > 0 {
		usual = max(d.sample[len(d.sample)/2].filled(), d.sample[len(d.sample)-1].filled())
	}
	bulleted := len(r.columns) == 1 && d.content(columnIndex(r.columns[0].Letter)).share(bullet.MatchString) > 0.5
	heading := ""

	for _, source := range d.rows {
		name := r.nameOf(source)
		if bulleted {
			name = bullet.ReplaceAllString(name, "")
		}
		alone := source.filled() == 1

		switch {
		case slices.ContainsFunc(r.byMeaning[TeamName], source.isRepeated):
			r.notes.add(wholeSource, "rows with the same team were read as its members, and became one team")
		case r.ownFormat:
			r.addTeam(source, name, "")
		case d.repeatsHeader(source):
			r.notes.add(source.item, "not imported, because it repeats the header")
		case alone && usual > 2 && !d.has(Division) && r.isDivision(oneLine(strings.Join(source.cells, ""))):
			heading = oneLine(strings.Join(source.cells, ""))
			r.notes.add(source.item, "was read as the division of the rows below it")
		case alone && (strings.HasSuffix(name, ":") || strings.HasPrefix(name, "# ")):
			r.notes.add(source.item, "not imported, because it looks like a heading")
		case name == "" && r.cell(source, ID) == "":
			r.notes.add(source.item, "not imported, because it has no name")
		default:
			r.addTeam(source, name, heading)
			isListTitle := len(r.teams) == 1 && !d.hasHeader && namesList(name)
			mayBeHeading := alone && (usual > 2 || isListTitle)
			if last := len(r.teams) - 1; mayBeHeading && r.teams[last].Line == source.line {
				r.teams[last].Unsure = message.New("This row has nothing but a name. Check that it is no heading.")
			}
		}

		if err := r.ctx.Err(); err != nil {
			return err
		}
	}
	return nil
}

// bullet matches what begins an item of a typed list.
var bullet = regexp.MustCompile(`^(?:\d{1,4}[.)]|[-*•–]) +`)

// namesList reports whether a text may be the title of a list, as "Class 5b" and "Teilnehmerliste" are.
func namesList(text string) bool {
	return slices.ContainsFunc(words(truncate(text, maxHeader)), func(word string) bool {
		return listWord.MatchString(word) || rosterMeanings[word] == someClass || rosterMeanings[word] == somePerson
	})
}

var listWord = regexp.MustCompile(`list[ae]?$|^roster$|^teams$|名簿`)

func (r *rosterReader) isDivision(text string) bool {
	return r.divisions.has(text) || (len(r.divisions) == 0 && classCode.MatchString(text))
}

// noteIgnored names the columns that are left out, unless the organizer knows that.
func (r *rosterReader) noteIgnored() {
	for _, c := range r.columns {
		_, chosen := r.options.Columns[c.Letter]
		printed := r.ownFormat && slices.Contains([]string{"token", "status", "join_code", "join_link"}, c.Header)
		if c.Meaning == Ignore && !chosen && !printed {
			field := cmp.Or(named(c.Header), message.New("column %d", columnIndex(c.Letter)+1))
			r.notes.addSubject(wholeSource, subject{field: field})
		}
	}
}

// settleDates takes the order of days and months from the starts that show it, and says what had to be assumed.
func (r *rosterReader) settleDates() {
	var dayFirst, monthFirst, ambiguous, undated, local bool
	for _, source := range r.layout.rows {
		if s, ok := splitStart(r.cell(source, StartsAt)); ok {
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
		r.notes.add(wholeSource, "dates were read with the month before the day")
	case ambiguous:
		r.notes.add(wholeSource, "dates were read with the day before the month")
	}
	if undated {
		r.notes.add(wholeSource, "starts without a date are on %s", named(r.calendar.day.Format(time.DateOnly)))
	}
	if local {
		r.notes.add(wholeSource, "starts are in the time zone %s", named(r.calendar.day.Location().String()))
	}
}

// Formula matches a cell that a spreadsheet may evaluate, also behind apostrophes, so that escaping it with one more is
// reversible.
var Formula = regexp.MustCompile(`^'*[\s\pZ\p{Cf}]*[-=+@－＝＋＠]`)

// raw returns the text of the first column with a meaning, as it was written.
func (r *rosterReader) raw(source row, meaning Meaning) string {
	columns := r.byMeaning[meaning]
	if len(columns) == 0 || columns[0] >= len(source.cells) {
		return ""
	}
	text := source.cells[columns[0]]
	if r.escaped && Formula.MatchString(text) { // in any other file, the apostrophe belongs to the name
		return strings.TrimPrefix(text, "'")
	}
	return text
}

func (r *rosterReader) cell(source row, meaning Meaning) string {
	return strings.TrimSpace(r.raw(source, meaning))
}

// nameOf returns the name of a row's team.
func (r *rosterReader) nameOf(source row) string {
	if r.ownFormat {
		return r.raw(source, TeamName)
	}
	if len(r.byMeaning[TeamName]) > 0 {
		return oneLine(r.raw(source, TeamName))
	}

	given := strings.Join(source.pick(r.byMeaning[GivenName]), " ")
	family := strings.Join(source.pick(r.byMeaning[FamilyName]), " ")

	// In East Asia the family name comes first. Columns that were guessed are joined as they stand.
	isEastAsian := func(c rune) bool { return unicode.In(c, unicode.Han, unicode.Hiragana, unicode.Hangul) }
	guessed := family != "" && r.layout.headers[r.byMeaning[FamilyName][0]].meaning == unknown
	if strings.ContainsFunc(family, isEastAsian) && !guessed {
		return oneLine(family + " " + given)
	}
	return oneLine(given + " " + family)
}

// addTeam appends the team of a row, unless the row is a further member of a team. heading is the division above it.
func (r *rosterReader) addTeam(source row, name, heading string) {
	t := RosterTeam{Line: source.line, ID: fsm.TeamID(r.cell(source, ID)), Name: name, Unsure: source.doubt}
	for _, c := range r.columns {
		t.Cells = append(t.Cells, oneLine(truncate(source.cell(columnIndex(c.Letter)), maxExample)))
	}

	t.Problem = cmp.Or(
		r.checkWidth(source),
		r.cleanName(source, &t.Name),
		r.setDivision(source, &t, cmp.Or(r.cell(source, Division), heading)),
		r.setCategories(&t, r.cell(source, Categories)),
		r.setStart(&t, r.cell(source, StartsAt)),
		r.setLimit(source, &t),
	)

	if !r.ownFormat && (placeholder.MatchString(name) || vacancyWords.MatchString(name)) {
		t.Unsure = message.New("This name may stand for an empty place. Check that it is a team.")
	}

	derived := t.ID == "" && !r.ownFormat
	if derived {
		t.ID = deriveTeamID(t.Name, t.Division)
	}

	switch earlier, taken := r.lines[t.ID]; {
	case !fsm.ValidID(string(t.ID)):
		t.Problem = message.New("%s cannot be an id. Use at most %d of a-z, 0-9, dots, underscores and hyphens.",
			quote(string(t.ID)), fsm.MaxID)
	case !taken, t.Problem.Text != "":
	case !derived:
		t.Problem = message.New("Line %d has the same id.", earlier)
	case r.hasMembers:
		r.notes.add(wholeSource, "rows with the same team were read as its members, and became one team")
		return
	default:
		// Two pupils may both be called Anna. A derived id has no dot, so this one is free.
		r.namesakes[t.ID]++
		t.ID += fsm.TeamID("." + strconv.Itoa(r.namesakes[t.ID]+1))
		t.Unsure = message.New("Line %d has the same name. Check that these are two teams.", earlier)
	}

	if _, taken := r.lines[t.ID]; !taken {
		r.lines[t.ID] = t.Line
	}
	r.teams = append(r.teams, t)
}

// checkWidth rejects a row with more cells than the header, which a comma in a name causes.
func (r *rosterReader) checkWidth(source row) message.Message {
	if r.ownFormat && r.layout.exceedsHeader(source) {
		return message.New("The row has more cells than the header. Enclose a name with a comma in quotation marks.")
	}
	return message.Message{}
}

// cleanName replaces a name with what the server would store, and returns its problem.
func (r *rosterReader) cleanName(source row, name *string) message.Message {
	clean, err := input.StoredName(*name)
	if err != nil {
		return message.New("This cannot be a name: %v.", err)
	}
	if clean != *name {
		r.notes.add(source.item, "invisible direction controls were removed")
	}
	*name = clean
	return message.Message{}
}

func (r *rosterReader) setDivision(source row, t *RosterTeam, text string) message.Message {
	switch {
	case text == "" && r.needsDivision:
		return message.New("The division is missing. In this hunt, every team needs one.")
	case text == "":
		return message.Message{}
	}

	if !r.ownFormat {
		text = oneLine(text)
	}
	if problem := r.cleanName(source, &text); problem.Text != "" {
		return problem
	}

	switch {
	case r.divisions.has(text):
		t.Division = r.divisions.find(text)
	case len(r.divisions) > 0:
		return message.New("The hunt has no division %s.", quote(text))
	case len(text) > fsm.MaxID:
		return message.New("The division is too long. It may have %d bytes.", fsm.MaxID)
	default:
		t.Division = text
	}
	return message.Message{}
}

func (r *rosterReader) setCategories(t *RosterTeam, text string) message.Message {
	// If the hunt is not known, the server will check the ids.
	ids := slices.Collect(strings.FieldsFuncSeq(text, func(c rune) bool {
		return c == ',' || c == ';' || unicode.IsSpace(c)
	}))
	if len(ids) > 0 && len(r.categories) > 0 {
		if ids = r.categories.findAll(text); ids == nil {
			return message.New("The hunt does not have all of the categories %s.", quote(text))
		}
	}

	if _, valid := rules.NewCategorySet(ids); !valid {
		return message.New("A team can have at most %d of the hunt's categories, separated by commas.",
			rules.MaxTeamCategories)
	}
	t.Categories = ids
	return message.Message{}
}

func (r *rosterReader) setStart(t *RosterTeam, start string) message.Message {
	if start == "" {
		return message.Message{}
	}
	at, ok := r.calendar.parseStart(start)
	if !ok || at.UnixMicro() <= 0 {
		return message.New("The start %s is not a time such as 10:30 or 2030-05-01 10:30.", quote(start))
	}
	t.StartsAt = new(fsm.Time(at.UnixMicro()))
	return message.Message{}
}

// shortLimit is the time limit below which a mistaken unit is likely, as with 2 for two hours.
const shortLimit = 5 * time.Minute

func (r *rosterReader) setLimit(source row, t *RosterTeam) message.Message {
	written := r.cell(source, TimeLimit)
	if written == "" {
		return message.Message{}
	}
	cell := source.formatted(r.byMeaning[TimeLimit][0])
	limit, doubtful := formattedLimit(cell)
	limit = cmp.Or(limit, written)
	written = cmp.Or(cell.Shown, written)

	var unclear bool
	switch t.TimeLimit, unclear = parseLimit(limit); {
	case unclear:
		return message.New("The time limit %s may be in minutes or in hours. Write it as 45m or 24h.", quote(written))
	case t.TimeLimit == "":
		return message.New("The time limit %s is not a duration such as 90m or 1:30.", quote(written))
	}

	duration, _ := time.ParseDuration(t.TimeLimit) // parseLimit has checked it
	shortWithoutUnit := duration < shortLimit && isFigure(written)
	if doubtful || shortWithoutUnit {
		t.Unsure = cmp.Or(t.Unsure, message.New("The time limit %s was read as %s. Check that you meant this.",
			quote(written), named(duration.String())))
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

// deriveTeamID returns a readable id that depends only on the name and the division, so that a list can be imported
// twice. A hash tells apart names that differ in what an id cannot contain.
//
// The console of version 1.1.0 derived the same ids. With any others, a list that it imported would be added again.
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
