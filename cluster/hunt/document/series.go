package document

import (
	"crypto/subtle"
	"slices"

	"cairn/cluster/hunt/document/answer"
	"cairn/fsm"
)

// Shift moves every date of the document by the given microseconds. It must be called before the document
// is shared between goroutines.
func (d *Document) Shift(by fsm.Time) {
	shiftTimes(by, &d.StartsAt, &d.EndsAt, &d.FreezeAt)
	for i := range d.Rounds {
		d.Rounds[i].Unlock.shift(by)
	}
	for i := range d.Clues {
		c := &d.Clues[i]
		shiftTimes(by, &c.ClosesAt)
		c.Unlock.shift(by)
		for j := range c.Hints {
			shiftTimes(by, &c.Hints[j].At)
		}
	}
}

func (c *Condition) shift(by fsm.Time) {
	shiftTimes(by, &c.At)
	for i := range c.Of {
		c.Of[i].shift(by)
	}
}

func shiftTimes(by fsm.Time, times ...*fsm.Time) {
	for _, t := range times {
		if *t != 0 {
			*t += by
		}
	}
}

// HasGeneratedStationCode reports whether a code is on one of the hunt's sheets. It is false for a code
// that an author chose, so the result does not help to guess one.
func (d *Document) HasGeneratedStationCode(code string) bool {
	if !answer.LooksGenerated(code) {
		return false
	}
	return slices.ContainsFunc(d.codes(), func(c string) bool {
		return subtle.ConstantTimeCompare([]byte(c), []byte(code)) == 1
	})
}

// codes returns the codes of all stations, answers and nudges.
func (d *Document) codes() (all []string) {
	for _, s := range d.Stations {
		all = append(all, s.Code)
	}
	for i := range d.Clues {
		for _, a := range d.Clues[i].codes() {
			all = append(all, a.Value)
		}
	}
	return all
}
