// Package feature lists the feature levels, and finds the level that a value needs.
//
// A replica stops at a field, a command or an event that it does not know. Whatever a release adds to the stored
// formats therefore declares the level that introduced it, and is used only once the cluster has reached that
// level. docs/internals/compatibility.md has the rules.
package feature

import "fmt"

// Level is a feature level.
type Level uint8

// levels says what each level adds. A level is closed once testdata/compat has fixtures of it; until then, new
// features join it.
var levels = [...]string{
	5: "version 2.0",
	6: "version 2.1",
	7: "version 2.2",
}

const (
	// Oldest is the lowest level that this build supports. Whatever declares no level belongs to it. The levels
	// below it are those of the 1.x releases.
	Oldest Level = 5

	// Latest is the highest level that this build supports.
	Latest = Level(len(levels) - 1)
)

// CheckSupported returns an error if l is above Latest. A replica that meets such a level must stop.
func (l Level) CheckSupported() error {
	if l > Latest {
		return fmt.Errorf("the cluster is at feature level %d, but this build supports only %d: upgrade this node",
			l, Latest)
	}
	return nil
}
