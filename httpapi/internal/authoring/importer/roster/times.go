package roster

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"cairn/cluster/hunt/lazyregexp"
	"cairn/fsm/game/rules"
	"cairn/httpapi/internal/authoring/importer/internal/decode"
	"cairn/httpapi/internal/authoring/importer/schema"
	"cairn/httpapi/internal/authoring/workbook"
)

// calendar says how the starts of a roster are read.
type calendar struct {
	// day is in the zone of the starts without an offset. A start without a date is on its day, or on the next.
	day time.Time
	// dayOfHunt means that day is the hunt's start, and not the present.
	dayOfHunt bool
	// monthFirst means that 1/2/2030 is in January.
	monthFirst bool

	// firstStart is the time from which the starts count, unless it is zero.
	firstStart time.Time
	// inMinutes means that a start of 2:30 is 150 seconds after the first, and not 150 minutes.
	inMinutes bool
}

const halfDay = 12 * time.Hour

var (
	// startPattern matches a time such as 10:30, 10.30 Uhr, 10h30 or 2:10 PM, after an optional date.
	startPattern = lazyregexp.New(`(?i)^(?:(\d.{5,13}?)(?:T|,? ))?(\d\d?)[:.h](\d\d)(?::(\d\d)(?:\.\d+)?)?` +
		` ?(?:([ap])\.?m\.?|uhr|h)?(Z|[+-]\d\d:\d\d)?$`)
	datePattern = lazyregexp.New(`^(\d{1,4})([./-]) ?(\d\d?)[./-] ?(\d{1,4})\.?$`)
)

// writtenStart is a start in its parts.
type writtenStart struct {
	date   string
	clock  time.Duration // from midnight
	offset string        // from UTC, as in RFC 3339
}

func splitStart(text string) (s writtenStart, ok bool) {
	m := startPattern.FindStringSubmatch(decode.OneLine(text))
	if m == nil {
		return s, false
	}
	hour, minute, second := decode.Digits(m[2]), decode.Digits(m[3]), decode.Digits(m[4])

	half := strings.ToLower(m[5])
	if hour > 23 || (half != "" && hour > 12) || minute > 59 || second > 59 {
		return s, false
	}
	if half != "" {
		hour %= 12
	}
	if half == "p" {
		hour += 12
	}

	clock := time.Duration((hour*60+minute)*60+second) * time.Second
	return writtenStart{date: m[1], clock: clock, offset: strings.ToUpper(m[6])}, true
}

// dateOrder says what a date shows about the order of its day and its month. A date that begins with the year, or has
// dots, shows nothing, because it is read the same everywhere.
func dateOrder(date string) (dayFirst, monthFirst, ambiguous bool) {
	m := datePattern.FindStringSubmatch(date)
	if m == nil || len(m[1]) == 4 || m[2] == "." {
		return false, false, false
	}
	first, second := decode.Digits(m[1]), decode.Digits(m[3])
	return first > 12, second > 12, first <= 12 && second <= 12 && first != second
}

// parseStart reads a start such as "10:30", "1.5.2030 10:30" or "2030-05-01T10:30:00+02:00".
func (c calendar) parseStart(text string) (_ time.Time, ok bool) {
	if exact, err := time.Parse(time.RFC3339Nano, text); err == nil {
		return exact, true
	}
	s, ok := splitStart(text)
	if !ok {
		return time.Time{}, false
	}

	zone := c.day.Location()
	if s.offset != "" {
		withOffset, err := time.Parse("Z07:00", s.offset)
		if err != nil {
			return time.Time{}, false
		}
		_, offset := withOffset.Zone()
		zone = time.FixedZone("", offset)
	}
	on := func(year int, month time.Month, day int) time.Time {
		return time.Date(year, month, day, 0, 0, int(s.clock.Seconds()), 0, zone)
	}

	// In a hunt that starts at 23:30, 00:10 is on the next day. 23:10 is more likely a mistake.
	if s.date == "" {
		year, month, day := c.day.Date()
		if on(year, month, day).Before(c.day.Add(-halfDay)) {
			day++
		}
		return on(year, month, day), true
	}

	m := datePattern.FindStringSubmatch(s.date)
	if m == nil {
		return time.Time{}, false
	}
	day, month, year := decode.Digits(m[1]), decode.Digits(m[3]), decode.Digits(m[4])
	switch {
	case len(m[1]) == 4:
		year, day = day, year
	case c.monthFirst && m[2] != ".": // no language writes the month first with dots
		day, month = month, day
	}
	if year < 100 {
		year += 2000
	}

	// time.Date accepts February 30, and moves it to March.
	start := on(year, time.Month(month), day)
	return start, int(start.Month()) == month && start.Day() == day
}

// elapsedStart matches a start that may count from the first: minutes, or a time with two or three parts.
var elapsedStart = lazyregexp.New(`^(\d{1,3})(?:[:.]([0-5]\d))?(?::([0-5]\d))?$`)

// settleFirstStart records the time from which the starts count, or asks for it. Orienteering software counts from the
// first start, so 0:18:00 is no time of day, unless the hunt is at night.
func (r *rosterReader) settleFirstStart(first string) error {
	columns := r.layout.With(schema.StartsAt)
	if len(columns) == 0 {
		return nil
	}
	starts := r.layout.Content(columns[0])

	if first == "" {
		const dawn, dusk = 6, 20
		isNoDaytime := func(cell string) bool {
			s, ok := splitStart(cell)
			return elapsedStart.MatchString(cell) && (!ok || s.clock < dawn*time.Hour)
		}
		hour := r.calendar.day.Hour()
		atNight := r.calendar.dayOfHunt && (hour >= dusk || hour < dawn)
		if !r.ownFormat && !atNight && starts.Share(isNoDaytime) > 0.2 {
			r.layout.AddQuestion(schema.AskFirstStart)
		}
		return nil
	}

	var ok bool
	if r.calendar.firstStart, ok = r.calendar.parseStart(first); !ok {
		return decode.Invalid("The start %s is not a time such as 10:30 or 2030-05-01 10:30.", decode.Quote(first))
	}

	// Runners start on full or half minutes. Counted from midnight, however, the starts are times of day.
	isRound := func(cell string) bool { return strings.HasSuffix(cell, "00") || strings.HasSuffix(cell, "30") }
	written, _ := splitStart(first)
	r.calendar.inMinutes = starts.Share(isRound) == 1 && written.clock > 0
	return nil
}

// afterFirstStart reads a start such as "18", "18:00" or "0:18:00".
func (c calendar) afterFirstStart(text string) (_ time.Time, ok bool) {
	m := elapsedStart.FindStringSubmatch(text)
	if m == nil {
		return time.Time{}, false
	}

	elapsed := time.Duration(60*decode.Digits(m[1])+decode.Digits(m[2])) * time.Second
	if beginsWithHours := m[3] != "" || (m[2] != "" && !c.inMinutes); beginsWithHours {
		elapsed = 60*elapsed + time.Duration(decode.Digits(m[3]))*time.Second
	}
	return c.firstStart.Add(elapsed), true
}

// isAtClockChange reports whether a start was written without an offset, as a time that its zone skips or has twice.
func isAtClockChange(text string, at time.Time) bool {
	s, ok := splitStart(text)
	shows := func(t time.Time) bool { return t.Format("15:04") == time.Time{}.Add(s.clock).Format("15:04") }
	return ok && s.offset == "" && (!shows(at) || shows(at.Add(time.Hour)) || shows(at.Add(-time.Hour)))
}

var (
	limitWithColons = lazyregexp.New(`^(\d{1,6}):([0-5]\d)(?::([0-5]\d))?([hm]?)$`)
	limitInHours    = lazyregexp.New(`^\d+h[0-5]\d$`)
	unitWord        = lazyregexp.New(`\pL+\.?`)
	// groupedDigits matches "1.000" and "1 30", each of which could be two different numbers.
	groupedDigits = lazyregexp.New(`^[1-9]\d*[.,]\d{3}\D*$|\d \d`)
)

// unitOf returns the unit with which the name of a column ends, as in "Limit (hours)" or "Limit mm:ss", or "".
func unitOf(header string) (unit string) {
	for _, word := range slices.Backward(decode.Words(decode.Truncate(header, schema.MaxHeader))) {
		if limitUnits[word] == "" {
			break
		}
		unit = limitUnits[word]
	}
	return unit
}

// parseLimit reads minutes, "1:30" as hours and minutes, "60:00" as minutes and seconds, or a duration such as "1h30m"
// or "1,5 hours". unit is that of the column, or "". It returns a duration as the API takes it, or else nothing.
//
// A limit is unclear if it could be in minutes or in hours, as 45:00 and 24:00 could. A spreadsheet takes a typed 60:00
// for hours and shows it as 60:00:00, so that is unclear too.
func parseLimit(text, unit string) (limit string, unclear bool) {
	if text = strings.ToLower(decode.OneLine(text)); groupedDigits.MatchString(text) {
		return "", false
	}
	limit = unitWord.ReplaceAllStringFunc(text, func(word string) string {
		return cmp.Or(limitUnits[strings.TrimSuffix(word, ".")], word)
	})
	limit = strings.ReplaceAll(strings.ReplaceAll(limit, " ", ""), ",", ".")
	if decode.IsNumber(limit) {
		limit += cmp.Or(unit, "m")
	} else if limitInHours.MatchString(limit) {
		limit += "m"
	}

	if m := limitWithColons.FindStringSubmatch(limit); m != nil {
		switch first, unit := decode.Digits(m[1]), cmp.Or(m[4], unit); {
		case m[3] == "" && (unit == "m" || (unit != "h" && first >= 60)):
			limit = m[1] + "m" + m[2] + "s"
		case unit != "h" && ((m[3] == "" && first >= 10) || (m[3] == "00" && first > 24)):
			return "", true
		default:
			limit = m[1] + "h" + m[2] + "m" + strconv.Itoa(decode.Digits(m[3])) + "s"
		}
	}

	if d, err := time.ParseDuration(limit); err != nil || d < time.Second || d > rules.MaxDuration {
		return "", false
	}
	return limit, false
}

// formattedLimit returns the time limit in a workbook's cell if its format gives the unit, and otherwise "". doubtful
// means that the organizer may have meant another limit.
func formattedLimit(cell workbook.Cell) (limit string, doubtful bool) {
	const day = 2 * halfDay
	switch {
	case cell.Elapsed:
		// A spreadsheet turns a typed 45:00 into 45:00:00, although it was probably meant as minutes.
		_, unclear := parseLimit(cell.Shown, "")
		return cell.Duration.String(), unclear && strings.Count(cell.Shown, ":") == 2
	case cell.Duration >= day: // the format h:mm shows 30 hours as 6:00
		return cell.Duration.String(), true
	case decode.IsNumber(cell.Value) && !decode.IsFigure(cell.Shown): // the format adds a unit, as in "2 h"
		limit, _ = parseLimit(cell.Shown, "")
		return limit, limit == ""
	}
	return "", false
}
