package document

import (
	"math"
	"time"
	_ "time/tzdata" // so that all nodes know the same zones, whatever their systems have

	"cairn/fsm"
	"cairn/fsm/game/view"
)

// maxZoneName is longer than any name in the IANA database.
const maxZoneName = 64

func init() {
	define(format[string]{name: "zone", check: checkZone, schema: "maxLength: 64"})
}

func checkZone(v *validator, path string, name *string) {
	if v.stored { // another release may know other zones
		return
	}
	if _, err := time.LoadLocation(*name); err != nil || *name == "Local" || len(*name) > maxZoneName {
		v.problem(path, "must be the name of a time zone, such as Europe/Berlin, America/New_York or UTC")
	}
}

const secondsPerDay = 24 * 60 * 60

// Day returns the date of a time in the hunt's zone. It is never 0.
func (d *Document) Day(at fsm.Time) view.Day {
	local := at.Std().In(d.Zone())
	_, offset := local.Zone()
	return view.Day(min(max((local.Unix()+int64(offset))/secondsPerDay, 1), math.MaxUint16))
}

// FormatDay returns a date such as 2026-05-01.
func FormatDay(day view.Day) string {
	return time.Unix(int64(day)*secondsPerDay, 0).UTC().Format(time.DateOnly)
}

// Zone returns the hunt's time zone, or UTC if it has none that this release knows.
func (d *Document) Zone() *time.Location {
	if zone, err := time.LoadLocation(d.TimeZone); err == nil {
		return zone
	}
	return time.UTC
}

// offsetAt returns how far a zone's clocks are ahead of UTC, in microseconds.
func offsetAt(at fsm.Time, zone *time.Location) fsm.Time {
	_, seconds := at.Std().In(zone).Zone()
	return fsm.Time(seconds) * fsm.Time(time.Second.Microseconds())
}

// wallTime returns what a zone's clocks show at an instant, as the time at which those of UTC show the same.
func wallTime(at fsm.Time, zone *time.Location) fsm.Time { return at + offsetAt(at, zone) }

// instantsOf is the inverse of wallTime. The results differ only for a time that the clocks repeat. One that they
// skip gets the offset from before the change. time.Date leaves both cases unspecified.
func instantsOf(wall fsm.Time, zone *time.Location) (first, second fsm.Time) {
	const day = fsm.Time(24 * time.Hour / time.Microsecond) // more than any offset
	first = wall - offsetAt(wall-day, zone)
	second = wall - offsetAt(wall+day, zone)

	switch {
	case wallTime(second, zone) != wall:
		return first, first
	case wallTime(first, zone) != wall:
		return second, second
	}
	return first, second
}
