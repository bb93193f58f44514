package document

import (
	"cmp"
	"crypto/subtle"
	"slices"
	"time"

	"cairn/cluster/hunt/document/answer"
	"cairn/fsm"
)

// Shift moves every time of the document as far as from must move to become to. The distance is measured on the
// clocks of the hunt's time zone, so a hunt that moves by whole days keeps its times of day across a change of the
// clocks. It must be called before the document is shared between goroutines.
//
// As in RFC 5545, section 3.3.5, a time that the clocks skip is read with the offset from before the change, so
// that 02:30 becomes 03:30, and a time that they repeat is the first of the two. The order of from and all later
// times takes precedence over these rules.
func (d *Document) Shift(from, to fsm.Time) {
	if from == to {
		return
	}
	zone := d.Zone()
	by := wallTime(to, zone) - wallTime(from, zone)

	times := d.times()
	slices.SortFunc(times, func(a, b *fsm.Time) int { return cmp.Compare(*a, *b) })

	previous, previousMoved := from, to
	for _, t := range times {
		old := *t
		first, second := instantsOf(wallTime(old, zone)+by, zone)
		switch {
		case old < from:
			*t = min(first, to)
			continue
		case old == previous:
			*t = previousMoved
		case first > previousMoved:
			*t = first
		case second > previousMoved: // the previous time is already in the repeated hour
			*t = second
		case wallTime(old, zone) <= wallTime(previous, zone): // the clocks went back between the original times
			*t = previousMoved + old - previous
		default:
			// The previous time was skipped, and has moved past this one. Keeping their distance would also move every
			// later time of an hourly schedule.
			*t = previousMoved + fsm.Time(time.Minute.Microseconds())
		}
		previous, previousMoved = old, *t
	}
}

// times returns the document's times that are set.
func (d *Document) times() []*fsm.Time {
	all := []*fsm.Time{&d.StartsAt, &d.EndsAt, &d.FreezeAt}
	for i := range d.Rounds {
		all = d.Rounds[i].Unlock.appendTimes(all)
	}
	for i := range d.Clues {
		c := &d.Clues[i]
		all = c.Unlock.appendTimes(append(all, &c.ClosesAt))
		for j := range c.Hints {
			all = append(all, &c.Hints[j].At)
		}
	}
	return slices.DeleteFunc(all, func(t *fsm.Time) bool { return *t == 0 })
}

func (c *Condition) appendTimes(all []*fsm.Time) []*fsm.Time {
	all = append(all, &c.At)
	for i := range c.Of {
		all = c.Of[i].appendTimes(all)
	}
	return all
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
