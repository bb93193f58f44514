package ctf

import (
	"cmp"
	"slices"
	"strings"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/lazyregexp"
	"cairn/httpapi/internal/authoring/importer/internal/build"
	"cairn/httpapi/internal/authoring/importer/internal/decode"
	"cairn/httpapi/internal/authoring/importer/internal/tables"
	"cairn/httpapi/internal/authoring/importer/schema"
)

// fieldsByMeaning has the field of a challenge.yml for each meaning that a column of any table can have.
var fieldsByMeaning = map[schema.Meaning]string{
	schema.ID: "id", schema.Title: "name", schema.Prompt: "description", schema.Round: "category",
	schema.Points: "value", schema.Attempts: "max_attempts", schema.Answer: "flags", schema.Hint: "hints",
	schema.HintCost: "hint_cost", schema.Tags: "tags", schema.Requires: "requirements", schema.Files: "files",
}

// ownName returns the name of a column as CTFd would write it, such as connection_info.
func ownName(header string) string {
	words, _, _ := schema.SplitName(header)
	return strings.Join(words, "_")
}

// IsTable reports whether a header is that of challenges: it has flags or CTFd's own columns, and no options or places.
// Beside an answer, a flag may be that of a country.
func IsTable(header []string) bool {
	var names, meanings []string
	for _, name := range header {
		names = append(names, ownName(name))
		meanings = append(meanings, schema.ParseHeader(name).Meaning)
	}
	has := func(list []string, some ...string) bool {
		return slices.ContainsFunc(list, func(s string) bool { return slices.Contains(some, s) })
	}

	hasFlags := has(names, "flag", "flags", "challenge_flag") && !has(meanings, schema.SomeAnswer, schema.CorrectAnswer)
	isFromCTFd := has(names, "name") && has(names, "value") && has(names, "state", "type_data")
	return (hasFlags || isFromCTFd) &&
		!has(meanings, schema.Option, schema.WrongOption, schema.Lat, schema.WKT, schema.X, schema.Code)
}

var vocabulary = tables.Vocabulary{Parse: schema.ParseHeader, Detect: func(d *tables.Layout) {
	d.Set(d.With(schema.SomeClue), schema.Prompt)
	for _, i := range d.With(schema.Prompt) {
		if ownName(d.Names[i]) == "challenge" && !d.Has(schema.Title) {
			d.Set([]int{i}, schema.Title)
		}
	}
	if !d.Has(schema.Answer) {
		d.Set(d.With(schema.SomeAnswer, schema.CorrectAnswer), schema.Answer)
	}

	for i, c := range d.Columns {
		if fieldsByMeaning[c.Meaning] == "" {
			d.Set([]int{i}, schema.Ignore)
		}
	}
}}

// ConvertTable converts a table of challenges, whose rows have the fields of a challenge.yml.
func ConvertTable(b *build.Builder, t *tables.Table) error {
	d, err := tables.FindLayout(b.Reader, t, vocabulary, b.Options.Choices)
	if err != nil {
		return err
	}
	if len(b.Options.Choices.Columns) > 0 {
		b.Columns, b.Preview = d.FilledColumns, &d.Preview
	}

	for _, r := range d.Rows {
		if d.RepeatsHeader(r) {
			continue
		}
		n, isDamaged, err := readRow(b, d, r)
		if err != nil {
			return err
		}

		name := n.Str("name")
		c := b.NewClue(n, "", name, cmp.Or(decode.Named(decode.Truncate(n.Str("description"), 40)), r.Item))
		c.Key = n.Str("id")
		if isDamaged || d.ExceedsHeader(r) || r.Doubt.Text != "" { // a comma may have split a cell
			c.Review = document.ReviewUnclear
		}
		c.Origin.Hidden = d.KeepsBack(r)
		addWholeChallenge(b, c, n, n.Get("type_data"))
		if c.Points == 0 && !decode.HasDigit(n.Str("value")) {
			c.Points = build.DefaultPoints
			c.Defaulted("points")
		}
	}
	return b.Ctx.Err()
}

// listFields are the fields that have several values, in one cell or in a column each.
var listFields = []string{"flags", "hints", "hint_cost", "tags", "requirements", "files", "type_data"}

// readRow returns a row in the form of a challenge.yml, and reports whether a cell has malformed JSON.
func readRow(b *build.Builder, d *tables.Layout, r tables.Row) (n *decode.Node, isDamaged bool, _ error) {
	n = &decode.Node{}
	for i, c := range d.Columns {
		field := cmp.Or(fieldsByMeaning[c.Meaning], ownName(c.Header), c.Letter)
		cell := &decode.Node{Name: field, Text: r.Cell(i), Ignored: d.Chosen[i] && c.Meaning == schema.Ignore}
		if cell.Empty() && field != "hints" && field != "hint_cost" { // the nth cost is that of the nth hint
			continue
		}

		if slices.Contains(listFields, field) {
			if err := decodeList(b, cell, ownName(c.Header) == field); err != nil {
				return nil, false, err
			}
			isJSON := func(value *decode.Node) bool { return tables.StartsWithJSON.MatchString(value.Text) }
			isDamaged = isDamaged || slices.ContainsFunc(cell.Children, isJSON)
		}
		if earlier := n.Peek(field); earlier != nil && earlier.List {
			earlier.Children = append(earlier.Children, cell.Children...)
		} else {
			n.Children = append(n.Children, cell)
		}
	}

	// What CTFd has in the JSON of a flag or a hint, other tables have in a column beside it.
	describe := func(item *decode.Node, field, value string) {
		if item.Text != "" {
			item.Children = []*decode.Node{{Name: "content", Text: item.Text}, {Name: field, Text: value}}
			item.Text = ""
		}
	}
	for _, flag := range n.Get("flags").Values() {
		if kind := strings.ToLower(n.Str("flag_type")); strings.HasPrefix(kind, "case") {
			describe(flag, "data", ownName(kind))
		} else {
			describe(flag, "type", kind)
		}
	}
	costs := n.Get("hint_cost").Values()
	for i, hint := range n.Get("hints").Values() {
		if len(costs) > 0 {
			describe(hint, "cost", costs[min(i, len(costs)-1)].Str())
		}
	}
	return n, isDamaged, nil
}

// decodeList replaces the text of a cell with its JSON, or else with the list of its values. CTFd separates values by
// commas, but under another name than CTFd's, such as "Hint", a comma is punctuation.
func decodeList(b *build.Builder, cell *decode.Node, hasOwnName bool) (err error) {
	if cell.Name == "requirements" && strings.HasPrefix(cell.Text, "{") { // CTFd writes it in Python's notation
		cell.Text = strings.NewReplacer("'", `"`, "True", "true", "False", "false").Replace(cell.Text)
	}
	if cell.Text != "" && decodeColumn(b, &decode.Node{Children: []*decode.Node{cell}}, cell.Name) {
		return nil
	}

	list := &decode.Node{List: true, Children: []*decode.Node{{Text: cell.Text}}}
	isText := cell.Name == "flags" || cell.Name == "hints"
	switch {
	case cell.Name != "flags" && unspacedBar.MatchString(cell.Text):
		list, err = b.Budget.DecodeList(cell.Text, "|")
	case hasOwnName || !isText:
		list, err = b.Budget.DecodeList(cell.Text, ",")
	}
	if err == nil {
		list.Name = cell.Name
		*cell = *list
	}
	return err
}

// unspacedBar matches the bar between two values, but not the pipe in a hint such as "strings x | grep y".
var unspacedBar = lazyregexp.New(`[^\s|]\|[^\s|]`)
