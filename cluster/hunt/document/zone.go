package document

import (
	"time"
	_ "time/tzdata" // so that all nodes know the same zones, whatever their systems have
)

// maxZoneName is longer than any name in the IANA database.
const maxZoneName = 64

func init() {
	define(format[string]{name: "zone", check: checkZone, schema: "maxLength: 64"})
}

func checkZone(v *validator, path string, name *string) {
	if v.accepted { // another release may know other zones
		return
	}
	if _, err := time.LoadLocation(*name); err != nil || *name == "Local" || len(*name) > maxZoneName {
		v.problem(path, "must be the name of a time zone, such as Europe/Berlin, America/New_York or UTC")
	}
}

// Zone returns the hunt's time zone, or UTC if it has none that this release knows.
func (d *Document) Zone() *time.Location {
	if zone, err := time.LoadLocation(d.TimeZone); err == nil {
		return zone
	}
	return time.UTC
}
