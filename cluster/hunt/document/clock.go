package document

import (
	"slices"
	"strconv"
	"time"

	"cairn/cluster/hunt/document/answer"
	"cairn/fsm/game/rules"
)

// MaxTimeLimit bounds the time limit of a hunt or a team.
const MaxTimeLimit = rules.MaxDuration

func (r *reader) clock(to *rules.Clock) field {
	return func(n *node, path string) {
		to.Enabled = true
		r.object(n, path, map[string]field{
			"start": r.choice(&to.TeamStart, "hunt", "team"),
			"limit": r.duration(&to.Limit, time.Second),
			"grace": r.duration(&to.Grace, 0),
			"late_penalty": func(n *node, path string) {
				r.object(n, path, map[string]field{
					"points": integer(r, &to.LatePoints),
					"per":    r.duration(&to.LatePer, time.Second),
				})
				if n.kind == objectNode && (n.child("points") == nil || n.child("per") == nil) {
					r.problem(n, path, "needs both points and per, as in {points: 1, per: 1m}")
				}
			},
		})
	}
}

func (v *validator) clock(c *rules.Clock) {
	v.duration("clock.limit", c.Limit)
	if c.Grace > rules.MaxGrace {
		v.problem("clock.grace", "must be at most %s: a team can use all of it as extra time",
			formatDuration(rules.MaxGrace))
	} else {
		v.duration("clock.grace", c.Grace)
	}
	v.amount("clock.late_penalty.points", c.LatePoints, MaxPoints)
	v.duration("clock.late_penalty.per", c.LatePer)
}

func (d *Document) warnClock(w *Problems) {
	c := &d.Clock
	if c.Limit != 0 && !c.TeamStart && d.StartsAt == 0 && d.State == states[rules.Open] {
		w.add(0,
			"clock.limit", "counts from the moment that each team is added; set starts_at, start: team or state: draft")
	}
	if c.Limit != 0 && d.StartsAt != 0 && d.EndsAt != 0 {
		switch window := d.EndsAt.Std().Sub(d.StartsAt.Std()); {
		case c.Limit > window:
			w.add(0, "clock.limit", "is longer than the %s from starts_at to ends_at, when all play ends",
				formatDuration(window))
		case c.Limit == window && c.LatePer != 0:
			w.add(0, "clock.late_penalty", "never applies, because all play ends with the limit; set a later ends_at")
		}
	}
	penalizes := func(c Clue) bool { return slices.ContainsFunc(c.Hints, func(h Hint) bool { return h.Penalty != 0 }) }
	if c.Enabled && !slices.Contains(d.Ranking, "elapsed") && slices.ContainsFunc(d.Clues, penalizes) {
		w.add(0, "ranking", "lacks elapsed, so the hints' time penalties do not affect ranks")
	}
	timed := c.Enabled || slices.Contains(d.Ranking, "elapsed") || slices.Contains(d.Ranking, "finish")
	awaitsJudge := func(a answer.Answer) bool { return a.Kind == answer.Photo && !a.ReviewAfter }
	if finish := d.Clue(d.FinishClue); timed && finish != nil && slices.ContainsFunc(finish.Answers, awaitsJudge) {
		w.add(0, "finish_clue",
			"takes a photo that awaits a judge, so a team can keep scoring until it is accepted; set review: after")
	}
}

func (w *writer) clock(c *rules.Clock) {
	if !c.Enabled {
		return
	}
	w.name("clock")
	w.object(func() {
		if c.TeamStart {
			w.raw("start", `"team"`)
		}
		w.duration("limit", c.Limit)
		w.duration("grace", c.Grace)
		if c.LatePer != 0 {
			w.name("late_penalty")
			w.object(func() {
				w.raw("points", strconv.FormatInt(c.LatePoints, 10))
				w.duration("per", c.LatePer)
			})
		}
	})
}
