package tables

import (
	"math"
	"slices"
	"strings"
	"unicode"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/lazyregexp"
	"cairn/fsm/message"
	"cairn/httpapi/internal/authoring/importer/internal/build"
	"cairn/httpapi/internal/authoring/importer/internal/decode"
	"cairn/httpapi/internal/authoring/importer/schema"
	"cairn/httpapi/rest"
)

// Convert adds a clue for each row.
func Convert(b *build.Builder, t *Table) error {
	if t.declaresHTML {
		t.removeHTML()
	}

	d, err := FindLayout(b.Reader, t, ClueVocabulary, b.Options.Choices)
	if err != nil {
		return err
	}
	b.Columns, b.Preview = d.FilledColumns, &d.Preview
	d.Preview.Separators = d.separatorsIn(d.Sample)

	// The hunt has its tasks, so a sheet that corrects it may have only ids and hints.
	namesClues := d.Has(schema.Prompt, schema.Title, schema.Picture, schema.Code, schema.Position, schema.Lat,
		schema.WKT, schema.X) || (b.Options.ForMerge && d.Has(schema.ID))
	if !namesClues && len(d.Rows) > 0 {
		d.AddQuestion(schema.AskColumns)
		return nil
	}
	d.clarifyDecimals()
	return addRows(b, d)
}

// separatorsIn returns what may divide the answers or the options that share a cell in some rows.
func (d *Layout) separatorsIn(rows []Row) (found []string) {
	columns := d.With(schema.Option, schema.WrongOption)
	if len(columns) > 1 {
		columns = nil
	}
	columns = append(columns, d.With(schema.Answer)...)

	for _, separator := range []string{";", ",", "|", "/", "#", "~", "、"} {
		has := func(r Row) bool { return strings.Contains(strings.Join(r.Pick(columns), ""), separator) }
		if slices.ContainsFunc(rows, has) {
			found = append(found, separator)
		}
	}
	return found
}

// threePlaces matches an amount such as "1.000", which may have thousands or decimal places.
var threePlaces = lazyregexp.New(`^\d{1,3}[.,]\d{3}$`)

// clarifyDecimals gives points and prices a fourth decimal place, so that they are not read as thousands, if one such
// as "0.500" shows that the table writes three.
func (d *Layout) clarifyDecimals() {
	columns := d.With(schema.Points, schema.HintCost)
	isFraction := func(cell string) bool { return threePlaces.MatchString(cell) && cell[0] == '0' }
	if !slices.ContainsFunc(d.Rows, func(r Row) bool { return slices.ContainsFunc(r.Pick(columns), isFraction) }) {
		return
	}

	for _, r := range d.Rows {
		for _, i := range columns {
			if threePlaces.MatchString(r.Cell(i)) {
				r.Cells[i] = r.Cell(i) + "0"
			}
		}
	}
}

// addRows adds a clue for each row that is no heading.
func addRows(b *build.Builder, d *Layout) error {
	fromZero := d.Has(schema.RightIndex) || slices.ContainsFunc(d.With(schema.Option), d.isNumberZero)
	for _, i := range d.With(schema.RightIndex) {
		d.Columns[i].Meaning = schema.RightOption
	}

	// A key has only one reading if the organizer has chosen that, or if each option has a column for its verdict.
	keys := d.With(schema.RightOption)
	isSettled := len(keys) > 0 && (d.Chosen[keys[0]] || (len(keys) > 1 && len(keys) == len(d.With(schema.Option))))
	isLettered := len(keys) == 1 && d.Content(keys[0]).Share(decode.HasDigit) <= 0.5
	isNumbered := fromZero || d.Has(schema.TimeLimit) ||
		(len(keys) > 0 && d.headers[keys[0]].Meaning == schema.RightOption)

	// Templates number their rows in advance, and may fill in a time limit.
	var relevant []int
	for i, c := range d.Columns {
		if c.Meaning != schema.Ignore && c.Meaning != schema.TimeLimit {
			relevant = append(relevant, i)
		}
	}

	// A round may be named only in its first row, as in merged cells, or in a row of its own above that.
	rounds := FirstOf(d.With(schema.Round))
	namedOnce := len(d.Where(rounds, func(c Content) bool { return !c.IsDense() && c.Distinct() == len(c.Cells) })) > 0
	round := ""

	for i, r := range d.Rows {
		hasOwnText := func(column int) bool { return r.Cell(column) != "" && !r.IsRepeated(column) }
		switch text := strings.TrimSpace(strings.Join(r.Cells, "")); {
		case d.RepeatsHeader(r):
			b.Notes.Add(r.Item, "not imported, because it repeats the header")
			continue
		case r.Filled() == 1 && (namesRound(text) || slices.Contains(r.Pick(rounds), text)):
			round = text
			continue
		case !slices.ContainsFunc(relevant, hasOwnText):
			if strings.ContainsFunc(text, unicode.IsLetter) {
				b.Notes.Add(r.Item, "not imported, because it has no task")
			}
			continue
		}

		n := rowNode(b, r, d.Columns)
		fields := groupFields(n.Children, d)
		if own := fields.One(schema.Round); own == "" && round != "" {
			fields.Replace(schema.Round, round)
		} else if namedOnce {
			round = own
		}

		fields.Guessed = fields.Guessed || d.isShifted(r, slices.Max(relevant))
		fields.AsTyped = true
		fields.FromZero, fields.Settled, fields.Lettered, fields.Numbered = fromZero, isSettled, isLettered, isNumbered
		if separator := b.Options.Choices.Separator; separator != "" {
			fields.Replace(schema.Separator, separator)
		}
		review := readFormatting(b, d, i, &fields)
		lists := r.Pick(d.With(schema.Answer, schema.Hint, schema.Tags))
		hasJSON := slices.ContainsFunc(lists, StartsWithJSON.MatchString)
		hasHTML := d.readHTML(b, r, relevant, &fields)
		if hasJSON || hasHTML || schema.Asks(&d.Preview) { // a program may use the provisional result
			review = document.ReviewUnclear
		}
		if d.KeepsBack(r) {
			review = document.ReviewHidden
		}
		b.AddRow(n, fields, r.Item, rest.ImportRow{Line: r.Line, Review: review})
		if err := b.Ctx.Err(); err != nil {
			return err
		}
	}
	return nil
}

// KeepsBack reports whether a cell says that a row is hidden from teams.
func (d *Layout) KeepsBack(r Row) bool {
	for i, c := range d.Columns {
		if c.Meaning == schema.Ignore && !d.Chosen[i] && r.Cell(i) != "" && schema.KeepsBack(c.Header, r.Cell(i)) {
			return true
		}
	}
	return false
}

// StartsWithJSON matches a cell in which a program has written objects, as CTFd does for flags and hints.
var StartsWithJSON = lazyregexp.New(`^(?:\[\s*)?\{\s*["']\w+["']\s*:`)

// isShifted reports whether a delimiter in a text, as in "In Rome, who ruled?" without quotes, may have split a cell at
// or before the last column that matters.
func (d *Layout) isShifted(r Row, last int) bool {
	usual := d.Rows[len(d.Rows)/2]
	isLonger := len(r.Cells) > len(usual.Cells) && r.sheet.Cells == nil
	if d.HasHeader && d.ExceedsHeader(r) && !d.ExceedsHeader(usual) && isLonger {
		return true
	}

	// People type a blank after a comma, and programs do not.
	affected := r.Cells[:min(len(r.Cells), last+2)]
	hasBlank := slices.ContainsFunc(affected, isIndented) && !slices.ContainsFunc(d.Names, isIndented)
	return hasBlank && (d.ExceedsHeader(r) || (isLonger && !d.HasHeader))
}

// namesRound reports whether a text is a heading such as "Round 2" or "Runde 2: Musik".
func namesRound(text string) bool {
	w := decode.Words(decode.Truncate(text, schema.MaxHeader))
	return len(w) > 1 && schema.HeaderMeanings()[w[0]] == schema.Round && decode.HasDigit(w[1]) && !isAsking(text)
}

// rowNode returns a node with a child for each column. Their number was limited by table.add.
func rowNode(b *build.Builder, r Row, columns []rest.ImportColumn) *decode.Node {
	n := &decode.Node{}
	for i, c := range columns {
		cell := &decode.Node{Name: c.Header}
		if c.Header == "" {
			cell.Label = message.New("column %d", i+1)
			cell.Name = cell.Label.Text
		}
		if i < len(r.Cells) {
			cell.Text = r.Cells[i]
		}
		cell.Ignored = b.Options.Choices.Columns[c.Letter] == schema.Ignore // the organizer knows
		n.Children = append(n.Children, cell)
	}
	return n
}

// NewFieldSet returns the properties of a feature, which are read as a table with one row.
func NewFieldSet(fields []*decode.Node) build.FieldSet {
	var names, values []string
	for _, f := range fields {
		names = append(names, f.Name)
		values = append(values, f.Text)
	}
	return groupFields(fields, detectColumns(names, []Row{{Cells: values}}))
}

// decisive are the meanings of the columns that decide what solves a clue.
var decisive = []schema.Meaning{schema.Prompt, schema.Answer, schema.RightOption, schema.WrongOption}

// groupFields returns the fields by the meanings of their columns.
func groupFields(fields []*decode.Node, d *Layout) build.FieldSet {
	r := build.FieldSet{Cells: map[schema.Meaning][]*decode.Node{}}
	for i, f := range fields {
		if c := d.Columns[i]; c.Meaning != schema.Ignore {
			r.Cells[c.Meaning] = append(r.Cells[c.Meaning], f)
			r.Guessed = r.Guessed || (c.Unsure && slices.Contains(decisive, c.Meaning))
		} else if c.Unsure {
			r.Unsure = append(r.Unsure, f)
		}
	}

	fields = append(slices.Clip(fields), &decode.Node{}) // for noColumn
	for _, meaning := range []schema.Meaning{schema.Option, schema.RightOption, schema.Hint, schema.HintCost} {
		r.Cells[meaning] = nil
		for _, i := range d.byLabel(d.With(meaning)) {
			r.Cells[meaning] = append(r.Cells[meaning], fields[min(i, len(fields)-1)])
		}
	}
	return r
}

// noColumn is the index of a column that is blank in every row.
const noColumn = math.MaxInt

// byLabel puts each of some columns in the position that the letter or number in its name says. Under A, D and B, the
// key B thus names the last column, and C names noColumn. Columns without a label of their own fill the gaps.
func (d *Layout) byLabel(columns []int) (ordered []int) {
	if len(columns) < 2 {
		return columns
	}

	first := 1
	if slices.ContainsFunc(columns, d.isNumberZero) {
		first = 0
	}
	var unlabeled []int
	for _, i := range columns {
		position := d.headers[i].Ordinal - first
		for len(ordered) <= position {
			ordered = append(ordered, noColumn)
		}
		if position < 0 || ordered[position] != noColumn {
			unlabeled = append(unlabeled, i)
		} else {
			ordered[position] = i
		}
	}

	for _, i := range unlabeled {
		if gap := slices.Index(ordered, noColumn); gap >= 0 {
			ordered[gap] = i
		} else {
			ordered = append(ordered, i)
		}
	}
	return ordered
}

// isNumberZero reports whether a column has a name such as "Option 0".
func (d *Layout) isNumberZero(column int) bool {
	return d.headers[column].Ordinal == 0 && strings.HasSuffix(strings.TrimSpace(d.Names[column]), "0")
}

// countsFromZero reports whether a table numbers its options from 0, as programs do: a key is 0, and none is too high
// for that.
func countsFromZero(rows []Row, options []int, key int) (hasZero bool) {
	for _, r := range rows {
		texts := build.SplitOptions(r.Pick(options))
		if build.OptionsAt(r.Cell(key), texts, false) != nil && build.OptionsAt(r.Cell(key), texts, true) == nil {
			return false
		}
		hasZero = hasZero || (r.Cell(key) == "0" && build.OptionsWithText("0", texts) == nil)
	}
	return hasZero
}
