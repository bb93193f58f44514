package roster

import (
	"bytes"
	"cmp"
	"context"
	"io"
	"io/fs"
	"slices"
	"strings"
	"time"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/input"
	"cairn/cluster/hunt/lazyregexp"
	"cairn/cluster/hunt/media/zipfs"
	"cairn/fsm"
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
	// Teams are those that the hunt has. A row gets their spelling of its division.
	Teams []rest.NewTeam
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
	v := tables.Vocabulary{Parse: parseRosterHeader, Detect: r.detect, SparseHeader: findNameHeader}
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
	named     map[string][]int         // the indexes of those without a problem, by their name in lower case
	spellings input.Divisions          // if the hunt declares no divisions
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
		named:      map[string][]int{},
	}
	r.MaxCells = o.MaxCells
	for i := range o.Teams {
		r.spellings.Add(o.Teams[i].Division)
	}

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
var xmlStart = lazyregexp.New(`^\s*<(?:\?xml|!|\w+List\b)`)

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
			mayBeHeading := alone && (usual > 2 || isListTitle || isNameHeader(name))
			if last := len(r.rows) - 1; mayBeHeading && r.rows[last].Line == source.Line {
				markUnsure(&r.rows[last], message.New("This row has nothing but a name. Check that it is no heading."))
			}
		}

		if err := r.Ctx.Err(); err != nil {
			return err
		}
	}

	r.finishTeams()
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
var bullet = lazyregexp.New(`^(?:\d{1,4}[.)]|[-*•–]) +`)

// namesList reports whether a text may be the title of a list, as "Class 5b" and "Teilnehmerliste" are.
func namesList(text string) bool {
	return slices.ContainsFunc(decode.Words(decode.Truncate(text, schema.MaxHeader)), func(word string) bool {
		return listWord.MatchString(word) || rosterMeanings()[word] == someClass || rosterMeanings()[word] == somePerson
	})
}

var listWord = lazyregexp.New(`list[ae]?$|^roster$|^teams$|名簿`)

// findNameHeader returns the index of a header that says only which column has the names, or -1. Titles may precede it.
// In a plain list, however, "Nome" may be a pupil, and the lines above it are then no titles.
func findNameHeader(rows []tables.Row) int {
	const maxTitles = 3
	for i, row := range rows[:min(len(rows), maxTitles+1)] {
		isApart := i > 0 && (row.Line > rows[i-1].Line+1 || namesList(strings.Join(rows[0].Cells, " ")))
		if (row.Filled() > 1 || isApart) && slices.ContainsFunc(row.Cells, isNameHeader) {
			return i
		}
		if row.Filled() > 1 {
			break
		}
	}
	return -1
}

func isNameHeader(cell string) bool {
	h := parseRosterHeader(cell)
	return h.Ordinal == 0 && (h.Meaning == someName || h.Meaning == schema.TeamName)
}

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
