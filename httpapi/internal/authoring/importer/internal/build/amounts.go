package build

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/text/unicode/norm"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/lazyregexp"
	"cairn/httpapi/internal/authoring/importer/internal/decode"
	"cairn/httpapi/internal/authoring/importer/schema"
)

var (
	// withUnit captures the number in "$200" and "5 pts".
	withUnit = lazyregexp.New(`(?i)^\p{Sc}? ?(.*\d) ?(?:\p{Sc}|` + PointsWord + `|p)?\.?$`)
	// thousands matches a number such as "1.000", "1,000" or "1 000".
	thousands = lazyregexp.New(`^-?[1-9]\d{0,2}(?:[.,'’ ]\d{3})+$`)
	half      = lazyregexp.New(` ?½|(?:^| )1/2\b|^half(?: a)?`)
)

// parseAmount reads points, a price or a count, as people write them. mayBeFraction is true for "1.500", which is read
// as 1500.
func parseAmount(text string) (amount float64, mayBeFraction, ok bool) {
	text = norm.NFKC.String(half.ReplaceAllString(decode.Truncate(text, schema.MaxHeader), ".5"))
	if m := withUnit.FindStringSubmatch(text); m != nil {
		text = m[1]
	}
	if thousands.MatchString(text) {
		mayBeFraction = strings.Count(text, ".")+strings.Count(text, ",") == 1
		text = strings.NewReplacer(".", "", ",", "", "'", "", "’", "", " ", "").Replace(text)
	}
	amount, ok = decode.Number(text)
	return amount, mayBeFraction, ok
}

// amount returns the number in a field. ok is false if the field is blank or, with a mark, unreadable.
func (c *Clue) amount(field, text string) (amount float64, ok bool) {
	if text == "" || placeholder.MatchString(text) {
		return 0, false
	}
	amount, mayBeFraction, ok := parseAmount(text)
	if !ok {
		c.Lost("%s was left out, because %s is not a plain number", field, decode.Quote(text))
		return 0, false
	}
	c.source.mayHaveFraction = c.source.mayHaveFraction || mayBeFraction
	return amount, true
}

// Integer returns the whole number in a field. It marks the clue if the field has anything else.
func (c *Clue) Integer(field, text string) int64 {
	amount, _ := c.amount(field, text)
	if amount != math.Round(amount) {
		c.Lost("%s was rounded to a whole number", field)
	}
	return round(amount)
}

func round(amount float64) int64 { return int64(math.Round(amount)) }

// Stated returns the text of a numeric field, and records if it is an explicit 0; see merge.Origin.
func (c *Clue) Stated(path, text string) string {
	if amount, _, ok := parseAmount(text); ok && amount == 0 {
		c.Origin.Zeros = append(c.Origin.Zeros, path)
	}
	return text
}

// HintCost parses the cost of the hint that is added next.
func (c *Clue) HintCost(text string) int64 { return c.Integer("the hint's cost", c.statedCost(text)) }

func (c *Clue) statedCost(text string) string {
	return c.Stated(fmt.Sprintf("hints.%d.cost", len(c.Hints)), text)
}

// readPoints reads the points of a row, which may stand at the end of its task.
func (c *Clue) readPoints(r FieldSet) {
	text := r.One(schema.Points)
	if m := pointsRemark.FindStringSubmatch(c.source.task); m != nil {
		remarked, _, ok := parseAmount(m[1] + m[2])
		if ok && text == "" && strings.HasSuffix(c.source.task, m[0]) {
			text = m[1] + m[2]
		}

		// The points of a row that is sent back may have been scaled.
		stated, _, _ := parseAmount(text)
		c.doubt(!ok || (remarked != stated && !r.corrected), document.ReviewUnclear)
	}

	if points, ok := c.amount("points", c.Stated("points", text)); ok {
		c.Points, c.statedPoints = round(points), points
		if c.row != nil {
			c.row.Points = &c.Points
		}
	}
}

// hasFewPoints reports whether the source gives the clue points of the size of marks on a test.
func (c *Clue) hasFewPoints() bool { return c.statedPoints > 0 && c.statedPoints < DefaultPoints }

// usuallyHasManyPoints reports whether the rows with ten times the default points or more outnumber both those with
// fewer and those that state none. No default suits a row beside them.
func (b *Builder) usuallyHasManyPoints() bool {
	var many, fewer, unstated int
	for _, c := range b.Clues {
		switch {
		case c.row.Points == nil:
			unstated++
		case c.statedPoints >= 10*DefaultPoints:
			many++
		default:
			fewer++
		}
	}
	return many > max(fewer, unstated)
}

// maxScale is the highest factor by which points are multiplied. It suffices for two decimal places.
const maxScale = 100

// scalePoints multiplies all points and prices by the lowest factor that makes them whole. Questions worth 1.5 and 3
// marks get 3 and 6 points, and so keep their shares of the total.
func (b *Builder) scalePoints() {
	scale := 1.0
	hasFraction := func(c *Clue) bool {
		// 0.333 stands for a third.
		remains := func(amount float64) bool { return math.Abs(amount*scale-math.Round(amount*scale)) > 0.002 }
		return remains(c.statedPoints) || slices.ContainsFunc(c.statedCosts, remains)
	}
	for scale < maxScale && slices.ContainsFunc(b.Clues, hasFraction) {
		scale++
	}
	if scale == 1 {
		return
	}

	b.Notes.Add(decode.WholeSource, "all points were multiplied by %d, so that they are whole numbers", int(scale))
	for _, c := range b.Clues {
		if hasFraction(c) {
			c.Lost("%s was rounded to a whole number", "points")
		}
		c.Points = round(cmp.Or(c.statedPoints, float64(c.Points)) * scale)
		c.Origin.Defaults = slices.DeleteFunc(c.Origin.Defaults, func(path string) bool { return path == "points" })
		for i, cost := range c.statedCosts {
			c.Hints[i].Cost = round(cost * scale)
		}

		// A row that is sent back has its scaled points, so it needs its scaled prices too.
		for i := 0; c.row != nil && i < len(c.row.Other[schema.HintCost]); i++ {
			if cost, _, ok := parseAmount(c.row.Other[schema.HintCost][i]); ok {
				c.row.Other[schema.HintCost][i] = strconv.FormatInt(round(cost*scale), 10)
			}
		}
	}
}
