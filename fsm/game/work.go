package game

import "cairn/fsm"

// Folding a journal takes linear time, except where an event visits or copies one of the team's lists.
// Those events add to team.work, whose unit is the time to visit one element.
const (
	// maxWork is the work at which a team accepts no more records, from commands or from an archive.
	// Playing MaxClues clues takes at most a fifth of it.
	maxWork = 1 << 22
	// bytesPerWork is how much memory can be moved in one unit.
	bytesPerWork = 512
)

func (t *team) addWork(units int) { t.work += int32(units) }

func (t *team) checkWork() *fsm.Error {
	if t.work >= maxWork {
		return fsm.Errorf(fsm.TooLarge,
			"the team's history has too many corrections; an organizer must reset or delete it")
	}
	return nil
}

// stepCounter is nil except in tests, which use it to bound the cost of commands and queries without
// a clock. It never affects a result.
var stepCounter *int

// countSteps is called by the accessors of a team's records and lists.
func countSteps(n int) {
	if stepCounter != nil {
		*stepCounter += n
	}
}
