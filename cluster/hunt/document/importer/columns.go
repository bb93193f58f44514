package importer

import (
	"cmp"
	"slices"
	"strings"
	"unicode"

	"cairn/cluster/hunt/document/answer"
	"cairn/cluster/hunt/document/geo"
)

// columns maps the names that people give to the columns of a table, or to the properties of a
// feature, to their meaning. See columnOf for the spelling.
var columns = func() map[string]string {
	m := map[string]string{}
	for _, names := range []string{
		"id key slug",
		"title name station stop label waypoint control",
		"prompt question description desc text riddle task puzzle",
		"clue", // a prompt, or a title beside one
		"answer answers correctanswer acceptedanswers flag flags",
		"solution explanation",
		"kind answertype answerkind",
		"code qrcode qr",
		"points point score value pts",
		"hint hints", "hintcost cost",
		"round category section group layer",
		"tags tag",
		"attempts maxattempts",
		"requires requirements unlock after prerequisites",
		"picture image photo img gxmedialinks",
		"files file attachment attachments",
		"lat latitude", "lon lng long longitude",
		"position coordinates coords location gps latlon latlng latlong",
		"wkt geometry geom thegeom",
		"x xcoord pointx", "y ycoord pointy", // a longitude and a latitude, unless they are those of a grid
		"radius radiusm",
	} {
		for name := range strings.FieldsSeq(names) {
			m[name], _, _ = strings.Cut(names, " ")
		}
	}
	return m
}()

// columnOf returns the meaning of a column, or "". It ignores case, spaces, punctuation, digits and
// a remark in parentheses, so that "Hint 2 (optional)" is a hint.
func columnOf(name string) string {
	name, _, _ = strings.Cut(name, "(")
	return columns[strings.Map(func(c rune) rune {
		if !unicode.IsLetter(c) {
			return -1
		}
		return unicode.ToLower(c)
	}, name)]
}

// fieldSet is the cells of a table's row, or the properties of a feature, by their meaning.
type fieldSet map[string][]*node

func newFieldSet(fields []*node) fieldSet {
	r := fieldSet{}
	for _, f := range fields {
		if meaning := columnOf(f.name); meaning != "" {
			r[meaning] = append(r[meaning], f)
		}
	}
	return r
}

// one returns the first value with a meaning that is not blank. Others remain unread.
func (r fieldSet) one(meaning string) string {
	for _, f := range r[meaning] {
		if f.str() != "" {
			f.read = true
			return f.str()
		}
	}
	return ""
}

// each returns all values with a meaning, split at any of the separators.
func (r fieldSet) each(meaning, separators string) (values []string) {
	for _, f := range r[meaning] {
		f.read = true
		for _, v := range f.values() {
			separates := func(c rune) bool { return strings.ContainsRune(separators, c) }
			for part := range strings.FieldsFuncSeq(v.text, separates) {
				part = strings.TrimSpace(part)
				if part != "" {
					values = append(values, part)
				}
			}
		}
	}
	return values
}

// title returns the title. If there is a column for prompts but none for titles, the column "clue" has the titles.
func (r fieldSet) title() string {
	if len(r["title"]) == 0 && len(r["prompt"]) > 0 {
		r["title"] = r["clue"]
		r["clue"] = nil
	}
	return r.one("title")
}

// applyFields sets the fields of a clue and its place, other than the id and the title.
func (b *builder) applyFields(c *clue, p *place, r fieldSet) {
	for _, text := range slices.Concat(r.each("clue", ""), r.each("prompt", "")) {
		if htmlTag.MatchString(text) {
			text = b.fromHTML(c.item, text)
		}
		c.Prompt = paragraphs(c.Prompt, text)
	}
	for _, file := range r.each("picture", "|\n") {
		c.Prompt = paragraphs(c.Prompt, "!"+markdownLink("", file))
	}
	for _, file := range r.each("files", "|\n") {
		b.addDownload(c, file)
	}

	// Without a column of answers, one named "solution" has them.
	if len(r["answer"]) == 0 {
		r["answer"] = r["solution"]
		r["solution"] = nil
	}
	c.Solution = b.linkFiles(c.item, c.ID, r.one("solution"))
	c.Round = cmp.Or(b.round(r.one("round")), c.Round)
	c.Points = c.integer("points", r.one("points"))
	c.Attempts.Limit.Value = int(c.integer("attempts", r.one("attempts")))
	c.Tags = r.each("tags", ",|\n")
	c.requires = r.each("requires", "|\n")

	for i, hint := range r["hint"] { // the nth cost is that of the nth hint, and the last that of the rest
		hint.read = true
		for _, text := range hint.values() {
			var cost int64
			if costs := r["hintcost"]; len(costs) > 0 {
				n := costs[min(i, len(costs)-1)]
				n.read = true
				cost = c.integer("the hint's cost", n.str())
			}
			c.addHint("", text.str(), cost)
		}
	}

	c.readAnswers(r)
	c.readPlace(p, r)
}

func (c *clue) readAnswers(r fieldSet) {
	kind := answer.Text
	switch name := strings.ToLower(r.one("kind")); name {
	case "", "text", "geo", "gps", "check-in":
	case "number":
		kind = answer.Number
	case "code", "qr":
		kind = answer.Code
	case "photo":
		c.Answers = append(c.Answers, answer.Answer{Kind: answer.Photo})
	case "staff":
		c.Answers = append(c.Answers, answer.Answer{Kind: answer.Staff})
	default:
		c.note("the kind %s was ignored; the kinds are text, number, code, photo, staff and geo", quote(name))
	}

	for _, value := range r.each("answer", "|\n") {
		if kind == answer.Number {
			value = strings.Replace(value, ",", ".", 1)
		}
		c.Answers = append(c.Answers, answer.Answer{
			Kind: kind, Value: value, Normalize: answer.Loose.DefaultFor(value),
		})
	}

	// A clue of the kind code that has none gets a generated one.
	if code := r.one("code"); code != "" || kind == answer.Code && len(c.Answers) == 0 {
		c.Answers = append(c.Answers, answer.Answer{Kind: answer.Code, Value: code})
	}
}

// readPlace reads the radius and, unless the place has a geometry, a position in any notation.
func (c *clue) readPlace(p *place, r fieldSet) {
	if radius := r.one("radius"); radius != "" {
		if m, ok := number(strings.TrimSuffix(radius, "m")); ok && m > 0 {
			p.radiusM = m
		} else {
			c.note("the radius %s was left out, because it is not a number of meters", quote(radius))
		}
	}
	if len(p.points)+len(p.polygons) > 0 {
		return
	}

	lat := r.one("lat")
	lon := r.one("lon")
	text := strings.TrimSpace(lat + " " + lon)
	for _, meaning := range []string{"wkt", "position"} {
		if text == "" {
			text = r.one(meaning)
		}
	}

	if text == "" && len(r["x"]) > 0 && len(r["y"]) > 0 {
		p.addPoint(c, r.one("y"), r.one("x"))
	} else if _, decimal := number(lat); decimal {
		p.addPoint(c, lat, lon)
	} else if text != "" && !p.addWKT(c, text) {
		if point, err := geo.Parse(truncate(text, 200), nil); err != nil {
			c.note("the position %s was left out: %v", quote(text), err)
		} else {
			p.points = append(p.points, point.Round(coordinatePlaces))
		}
	}
}
