package workbook

import (
	"cmp"
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/xuri/excelize/v2"

	"cairn/cluster/hunt/lazyregexp"
)

// numberFormat is a format such as `0.00;(0.00);"none"` (ECMA-376, part 1, section 18.8.31).
type numberFormat struct {
	sections    []section // for positive numbers and, if they differ, for negative numbers and for zero
	regional    bool      // see builtInFormat
	unsupported bool      // excelize would show a wrong text
}

// section is the format of the numbers with one sign.
type section struct {
	code string
	// placeholders is code in lower case, with blanks in the place of its literals, so that offsets are the same.
	placeholders string
}

const (
	// maxCode limits the bytes of a format, and maxCodes the different formats of a file. Both are above what Excel
	// allows. Beyond them, a cell shows its value, and is uncertain.
	maxCode  = 1024
	maxCodes = 1000
	// generalWidth is the number of characters to which Excel rounds a number that has no format.
	generalWidth = 11
	// maxDays is the number of January 1, 10000, and maxElapsedDays about what a time.Duration can hold.
	maxDays        = 2_958_466
	maxElapsedDays = 100_000
	secondsPerDay  = 24 * 60 * 60
)

var (
	// literal matches what is not a placeholder: text, padding, and brackets with a color, a currency or a condition.
	literal = lazyregexp.New(`"[^"]*"|[\\_*].|\[[^\]]*\]|[^\x00-\x7f]`)
	// elapsedUnit matches the brackets that are a placeholder: [h] is the hours, also beyond 24.
	elapsedUnit = lazyregexp.New(`(?i)^\[(?:h+|m+|s+)\]$`)
	// unsupportedBracket matches a condition such as [<100], and a choice of other numerals.
	unsupportedBracket = lazyregexp.New(`(?i)^\[(?:[<>=]|dbnum|natnum)`)
	// general matches the placeholders that show a number as it is.
	general = lazyregexp.New(`general|@`)
	// decimals matches the placeholders after the decimal point.
	decimals = lazyregexp.New(`\.[0#]*`)
	// noLeadingZero matches a format such as #.00.
	noLeadingZero = lazyregexp.New(`^[^0]*[#.][^0]*(?:\.|$)|^ *\.`)
	// twoElapsedDigits matches a format that begins as [hh]:mm does.
	twoElapsedDigits = lazyregexp.New(`^ *\[\w\w\]`)
	// fraction matches the placeholders of a fraction. The groups are the whole part, if any, and the denominator.
	fraction = lazyregexp.New(`([#0?,]+ +)?[#0?]+ */ *([#0?]+|[1-9]\d*)`)
)

func parseFormat(code string, regional bool) numberFormat {
	if len(code) > maxCode {
		return numberFormat{unsupported: true}
	}

	const systemTime = "[$-F400]"
	f := numberFormat{regional: regional || strings.Contains(code, systemTime)}
	placeholders := strings.ToLower(literal.ReplaceAllStringFunc(code, func(match string) string {
		if elapsedUnit.MatchString(match) {
			return match
		}
		f.unsupported = f.unsupported || unsupportedBracket.MatchString(match)
		return strings.Repeat(" ", len(match))
	}))

	for own := range strings.SplitSeq(placeholders, ";") {
		if !strings.Contains(own, "@") || f.sections == nil { // a further section with @ is only for texts
			f.sections = append(f.sections, section{code: code[:len(own)], placeholders: own})
		}
		code = code[min(len(own)+1, len(code)):]
	}
	return f
}

// sectionFor returns the section that shows the absolute value of a number, and the sign to put before that. excelize
// would never choose the section for zero.
func (f numberFormat) sectionFor(value float64) (s section, sign string) {
	switch {
	case value < 0 && len(f.sections) > 1:
		return f.sections[1], ""
	case value == 0 && len(f.sections) > 2:
		return f.sections[2], ""
	case value < 0:
		sign = "-"
	}
	if len(f.sections) == 0 {
		return section{code: "General", placeholders: "general"}, sign
	}
	return f.sections[0], sign
}

func (s section) hasAny(placeholders string) bool {
	return strings.ContainsAny(s.placeholders, placeholders)
}

// round rounds a number to the digits that the section shows. A spreadsheet rounds 1.005 up, whereas excelize rounds
// its binary form, which is a little less.
func (s section) round(value float64) float64 {
	places := max(len(decimals.FindString(s.placeholders))-1, 0) + 2*strings.Count(s.placeholders, "%")
	scaled, _ := strconv.ParseFloat(decimal(value*math.Pow10(places)), 64)
	return math.Round(scaled) / math.Pow10(places)
}

// formatter shows numbers. excelize formats only cells, so each number is put into a cell of an empty workbook.
type formatter struct {
	scratch  *excelize.File
	styles   map[string]int // of scratch, by their codes
	from1904 bool           // dates count from 1904, as on old Macs
}

func newFormatter(from1904 bool) *formatter {
	return &formatter{scratch: excelize.NewFile(), styles: map[string]int{}, from1904: from1904}
}

// format returns the cell for a number.
func (f *formatter) format(value float64, format numberFormat) Cell {
	s, sign := format.sectionFor(value)
	size := math.Abs(value)
	cell := Cell{Value: decimal(value)}

	switch {
	case general.MatchString(s.placeholders):
		cell.Shown = f.showInstead(decimal(size), general, s)
		cell.Uncertain = len(cell.Value) > generalWidth || strings.Contains(s.code, "[$") // excelize drops [$€] here
	case s.hasAny("ymdhs"):
		cell = f.formatTime(value, s)
	case fraction.MatchString(s.placeholders):
		m := fraction.FindStringSubmatch(s.placeholders)
		cell.Shown = f.showInstead(formatFraction(size, m[1], m[2]), fraction, s)
	case s.hasAny("?"): // excelize would round 2.5 to 3 in the format ?.??, so the value is shown
	case s.hasAny("e"): // excelize knows only some exponents, and teams can type 6.02E+23 in many ways
		cell.Shown, cell.Uncertain = f.show(size, s.code), true
	default:
		cell.Shown = f.show(s.round(size), s.code)
		cell.Uncertain = size < 1 && noLeadingZero.MatchString(s.placeholders) // excelize shows .5 as 0.5
	}

	// Formats pad their numbers, so that they line up in a column.
	cell.Shown = strings.Join(strings.Fields(cell.Shown), " ")
	isLockCode := strings.Trim(s.code, "0") == "" && value == math.Trunc(size) // 0042 is not 42
	if s.hasAny("%") {
		cell.Value = decimal(value*100) + "%"
	} else if isLockCode {
		cell.Value = cmp.Or(cell.Shown, cell.Value)
	}

	if cell.Shown == "" || format.unsupported {
		cell.Shown, cell.Uncertain = cell.Value, true
	} else if strings.ContainsAny(cell.Shown, "123456789") { // what is rounded to zero has no sign
		cell.Shown = sign + cell.Shown
	}
	cell.Uncertain = cell.Uncertain || format.regional
	return cell
}

// formatTime returns the cell for a date, a time of day or a duration, which are all stored in days.
func (f *formatter) formatTime(days float64, s section) Cell {
	// The placeholder m is the minute beside hours or seconds, and otherwise the month.
	hasTime := s.hasAny("hs[")
	hasDate := s.hasAny("yd") || !hasTime
	if inRange := days >= 0 && days < maxDays && (hasDate || days < maxElapsedDays); !inRange {
		return Cell{Value: decimal(days)}
	}
	if hasDate && f.from1904 { // excelize would also add these four years to a duration
		days += 1462
	}

	// The order of a date's parts and the names of months depend on the author's computer. A date may also be a
	// mistake: Excel turns a typed 1/2 into January 2. Programs differ in how they round a part of a second.
	seconds := int64(math.Round(days * secondsPerDay))
	hasPartOfSecond := math.Abs(days*secondsPerDay-float64(seconds)) > 0.0005
	cell := Cell{Shown: f.show(days, s.code), Uncertain: hasDate || hasPartOfSecond}

	// excelize does not pad [hh].
	hasOneDigit := len(cell.Shown)-len(strings.TrimLeft(cell.Shown, "0123456789")) == 1
	if hasOneDigit && twoElapsedDigits.MatchString(s.placeholders) {
		cell.Shown = "0" + cell.Shown
	}

	// Day 1 is January 1, 1900, but the format takes that year for a leap year.
	at := time.Date(1899, 12, 30+int(seconds/secondsPerDay), 0, 0, int(seconds%secondsPerDay), 0, time.UTC)
	if !hasDate {
		cell.Duration = time.Duration(seconds) * time.Second
		cell.Elapsed = s.hasAny("[") || !s.hasAny("h")
	}

	switch {
	case cell.Elapsed && hasPartOfSecond: // 9.58 seconds are not 0:00:10
		cell.Value = cmp.Or(cell.Shown, decimal(days))
	case cell.Elapsed:
		cell.Value = fmt.Sprintf("%d:%s", seconds/3600, at.Format("04:05"))
	case !hasTime:
		cell.Value = at.Format(time.DateOnly)
	case hasDate:
		cell.Value = strings.TrimSuffix(at.Format(time.DateTime), ":00")
	case s.hasAny("s"):
		cell.Value = at.Format(time.TimeOnly)
	default:
		cell.Value = strings.TrimSuffix(at.Format(time.TimeOnly), ":00")
	}
	return cell
}

// show returns what excelize shows for a number or a text in a format, or "" if it fails.
func (f *formatter) show(value any, code string) string {
	const sheet, cell = "Sheet1", "A1"
	style, known := f.styles[code]
	if !known && len(f.styles) < maxCodes {
		style, _ = f.scratch.NewStyle(&excelize.Style{CustomNumFmt: &code}) // 0 after an error
		f.styles[code] = style
	}

	err := cmp.Or(f.scratch.SetCellValue(sheet, cell, value), f.scratch.SetCellStyle(sheet, cell, cell, style))
	if err != nil || style == 0 {
		return ""
	}
	shown, _ := f.scratch.GetCellValue(sheet, cell)
	return shown
}

// showInstead shows a text in the place of some placeholders, with the literals around them, as in `General" km"`.
func (f *formatter) showInstead(text string, placeholders *lazyregexp.Regexp, s section) string {
	at := placeholders.FindStringIndex(s.placeholders)
	if code := s.code[:at[0]] + "@" + s.code[at[1]:]; code != "@" {
		return f.show(text, code)
	}
	return text
}

// formatFraction returns the nearest fraction, as "7/4" or, with placeholders for the whole part, "1 3/4". denominator
// is a number, or a placeholder for each digit, of which three count. excelize would show 7/4 as 3/4.
func formatFraction(value float64, wholePart, denominator string) string {
	below, _ := strconv.ParseFloat(denominator, 64)
	if below == 0 {
		distance := func(d float64) float64 { return math.Abs(value - math.Round(value*d)/d) }
		below = 1
		for d := 2.0; d < math.Pow10(min(len(denominator), 3)); d++ {
			if distance(d) < distance(below) {
				below = d
			}
		}
	}

	above := math.Round(value * below)
	mixed := wholePart != ""
	whole, rest := math.Floor(above/below), math.Mod(above, below)
	switch {
	case mixed && rest == 0:
		return decimal(whole)
	case mixed && whole > 0, strings.Contains(wholePart, "0"):
		return decimal(whole) + " " + decimal(rest) + "/" + decimal(below)
	}
	return decimal(above) + "/" + decimal(below)
}

// decimal formats a number with the 15 significant digits that spreadsheets show. They store 1.1 as 1.1000000000000001.
func decimal(value float64) string {
	rounded, _ := strconv.ParseFloat(strconv.FormatFloat(value, 'g', 15, 64), 64)
	return strconv.FormatFloat(rounded, 'f', -1, 64)
}
