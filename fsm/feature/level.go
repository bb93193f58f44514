// Package feature lists the feature levels, and finds the level that a value needs.
//
// A replica stops at a field, a command or an event that it does not know. Whatever a release adds to the stored
// formats therefore declares the level that introduced it, and is used only once the cluster has reached that
// level. docs/CONTRIBUTING.md has the rules, and DESIGN.md what enforces them.
package feature

import (
	"fmt"

	"cairn/fsm"
)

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
	// Oldest is the lowest level of stored data that this build reads. Whatever declares no level belongs to it. It
	// cannot rise with OldestPeer: every release marks those log entries with it whose commands have no level.
	Oldest Level = 5

	// Latest is the highest level that this build supports.
	Latest = Level(len(levels) - 1)

	// OldestPeer is the level that a node's build must support in order to run in a cluster with this build. It is that
	// of the previous release.
	OldestPeer = Latest - 1
)

// PeerTooOld returns the error for a running node whose build does not support OldestPeer. Its kind is Invalid. Either
// side may print it.
func PeerTooOld(node, version string) error {
	return fsm.Errorf(fsm.Invalid, "node %.80q runs version %.64q, and another node is more than one release ahead: "+
		"upgrade by one release at a time, or stop all nodes before you start the new release", node, version)
}

// CheckSupported returns an error if l is above Latest. A replica that meets such a level must stop.
func (l Level) CheckSupported() error {
	if l > Latest {
		return fmt.Errorf("the cluster is at feature level %d, but this build supports only %d: upgrade this node",
			l, Latest)
	}
	return nil
}
