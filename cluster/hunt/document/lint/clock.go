package lint

import (
	"cmp"
	"slices"
	"time"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/document/internal/display"
	"cairn/fsm"
	"cairn/fsm/message"
)

func warnClock(w *report, d *document.Document) {
	c := &d.Clock
	if c.Limit != 0 && d.StartsAt != 0 && d.EndsAt != 0 {
		switch window := d.EndsAt.Std().Sub(d.StartsAt.Std()); {
		case c.Limit > window:
			w.add("clock.limit", "is longer than the %s from the hunt's start to its end, when all play ends",
				display.Duration(window))
		case c.Limit == window && c.Late.Per != 0:
			w.reject("clock.late_penalty",
				"never applies, because all play ends with the limit; let the hunt end later")
		}
	}
}

func warnFreeze(w *report, d *document.Document) {
	switch {
	case d.FreezeAt == 0:
	case d.EndsAt != 0 && d.FreezeAt >= d.EndsAt:
		w.add("freeze_at", "is not before the end, so the freeze hides nothing")
	case d.FreezeAt <= d.StartsAt:
		w.add("freeze_at", "is not after the start, so the leaderboard stays empty until it is revealed")
	}
}

func warnReleaseGrace(w *report, d *document.Document) {
	if d.ReleaseGrace != 0 && !slices.Contains(d.Ranking, "release_time") {
		w.reject("release_grace",
			"has no effect unless the ranking compares the time from unlock to solve; rank by that time, or remove this")
	}
}

// deadline is a time after which a clue is of no use. Its times are either all dates, or all relative
// to a team's start.
type deadline struct {
	at      fsm.Time // zero: none
	name    string
	unlocks []fsm.Time // the earliest of each clue
	show    func(fsm.Time) message.Message
}

// warnLate reports clues, hints and skips that even a team that solves every clue at once gets
// too late. They are not errors, because an organizer may end a hunt early or give a team more time.
func warnLate(w *report, d *document.Document) {
	dated, undated := d.EarliestUnlocks()
	limit := fsm.Time(d.Clock.Limit.Microseconds())
	if slices.ContainsFunc(d.Divisions, func(v document.Division) bool { return v.Limit > d.Clock.Limit }) {
		limit = 0 // some teams have more time
	}

	// If all teams start at a known time, the time limit is a date. Otherwise it is relative to a team's start, and
	// the best case is a team that starts after all the dates in conditions.
	date := func(t fsm.Time) message.Message { return message.Plain(t.Std().Format(time.RFC3339)) }
	sinceStart := func(t fsm.Time) message.Message {
		return message.New("%s after the start", display.Duration(time.Duration(t)*time.Microsecond))
	}
	common := []deadline{{d.EndsAt, "the hunt's end", dated, date}}
	if limit != 0 && d.StartsAt != 0 && !d.Clock.TeamStart {
		common = append(common, deadline{d.StartsAt + limit, "the time limit", dated, date})
	} else if limit != 0 {
		common = append(common, deadline{limit, "the time limit", undated, sinceStart})
	}

	for i := range d.Clues {
		c := &d.Clues[i]
		path := at("clues", i)
		deadlines := append([]deadline{{c.ClosesAt, "the clue's closing time", dated, date}}, common...)
		// late warns, and returns true, if the time that long after the clue's unlock is past a deadline.
		late := func(path, problem string, after time.Duration) bool {
			for _, end := range deadlines {
				if at := end.unlocks[i] + fsm.Time(after.Microseconds()); end.at != 0 && at >= end.at {
					w.add(path, "%s: the earliest time is %s, and %s is %s",
						problem, end.show(at), end.name, end.show(end.at))
					return true
				}
			}
			return false
		}

		if late(path, "no team can unlock it in time", 0) {
			continue
		}
		for j, hint := range c.Hints {
			where := at(under(path, "hints"), j)
			late(under(where, "after"), "no team can take the hint in time", hint.After)
			if end := min(cmp.Or(c.ClosesAt, fsm.Never), cmp.Or(d.EndsAt, fsm.Never)); hint.At >= end {
				w.add(under(where, "at"),
					"no team can take the hint in time: the clue takes answers until %s", date(end))
			}
		}
		// The hunt's skip is not checked, because it is no mistake if only the first clues have time for it.
		if c.Skip != nil {
			late(under(path, "skip.after"), "no team can skip the clue in time", c.Skip.After)
		}
	}
}
