package document

import (
	"slices"

	"cairn/cluster/hunt/document/answer"
	"cairn/fsm/game/rules"
)

// Defaults is a version of the values that a hunt gets for the fields that it omits. It selects only those values:
// no rule reads it, and any hunt can write any of the values.
type Defaults int

const (
	// FirstDefaults are the zero values of the fields, and those in the tag "default". A stored document that states no
	// version has them.
	FirstDefaults Defaults = 1
	// LatestDefaults add the values of fillDefaults. New hunts have them.
	LatestDefaults Defaults = 2
)

// The values of Document.Occasion.
const (
	Party     = "party"
	Lesson    = "lesson"
	PhotoHunt = "photos"
	Walk      = "walk"
)

// fillDefaults gives a document the values of LatestDefaults. It is their only home: hunt files, the API, imports and
// the console all leave out what the organizer has not chosen, and the table in hunt-file.md is generated from it.
//
// A value may depend on the values above it, but not on the hunt's state, time zone or languages. It must never make a
// document invalid. Stored hunts omit these values, so a change after a release needs a new version of Defaults.
func fillDefaults(f *filler, d *Document) {
	hunt := f.hunt()
	isOccasion := func(occasions ...string) condition {
		return when(slices.Contains(occasions, d.Occasion), "`occasion` is "+alternatives(occasions))
	}

	// Judging.
	hunt.set("matching", "forgiving", always)
	hunt.set("on_typo", "ask", when(d.Occasion != Party, "`occasion` is not `party`"))
	hunt.set("notation", "natural", always)
	hunt.set("misses", "free", always)
	hunt.set("spelling", "strict", isOccasion(Lesson))
	hunt.set("attempts.limit", "1", isOccasion(Lesson))
	hunt.set("attempts.then", "continue", isOccasion(Lesson))
	hunt.set("attempts.cooldown", "none", isOccasion(Party)) // children scan every code that they come across

	// Ranking.
	hunt.set("ranking", `["points"]`, isOccasion(Lesson)) // a pupil's speed is no part of the grade
	hunt.set("penalties_in", "all", always)

	// What players see.
	hunt.set("shuffle", "true", isOccasion(Party, Lesson, PhotoHunt, Walk))
	hunt.set("show_answers", "true", isOccasion(Party, Lesson, PhotoHunt, Walk))
	hunt.set("leaderboard", "none", isOccasion(Party, Lesson))
	hunt.set("solutions", "on_finish", // a trail is rarely closed
		when(d.HasVisitors() && d.NoLeaderboard && len(d.Prizes) == 0,
			"visitors play without a leaderboard or giveaways"))
	hunt.set("keep_metadata", "false", always) // a photo's position would give away its station
	hunt.set("photos.slideshow", "true", isOccasion(PhotoHunt))
	hunt.set("photos.album", "true", isOccasion(PhotoHunt))
	hunt.set("photos.size", "print", isOccasion(PhotoHunt))

	// Joining. Without a code, a stranger who knows the hunt's id could register.
	hunt.set("solo", "true", isOccasion(Lesson, PhotoHunt))
	hunt.set("registration", "open", isOccasion(Lesson, PhotoHunt))
	needsCode := d.Occasion == Lesson || d.Occasion == PhotoHunt || d.SharesPhotos() || d.Photos.AtOnce
	hunt.set("registration_code", GenerateCode, when(d.Registration == RegistrationOpen && needsCode,
		"`registration` is `open` in a lesson or a photo hunt, or with `photos.feed`, `album` or `at_once`"))

	// The way through the hunt. A party has no skips, which would lead to the treasure.
	hunt.set("order", "fixed", isOccasion(Party, Walk).and(d.isPlainList(), "there are no rounds, unlocks or keys"))
	hunt.set("skip", `{"after":"5m"}`, isOccasion(Walk).and(d.Ordered, "`order` is `fixed`"))
	hunt.set("offline", OfflineAll, isOccasion(Walk).and(d.canBeOffline(), "no clue has keys or answers by team"))

	// The clock. Any of its values gives the hunt a clock, with which the finish ends a team's play.
	hunt.set("clock.start", "team", isOccasion(Party))
	hunt.set("clock.start", "team", // otherwise a team's time would run from the evening on which staff enter it
		when(d.StartsAt == 0, "there is no `starts_at`").and(d.timesTeams(), "time is limited, or `elapsed` ranks"))
	hunt.set("clock.offline_times", "claimed", // otherwise the first team to find a signal would win
		when(d.Offline == OfflineAll, "`offline` is `all`").
			and(d.Clock.Enabled || d.FinishClue == "", "there is a `clock` or no `finish_clue`"))
	hunt.set("clock.grace", "5m", // a phone may have no signal when time runs out
		when(d.Clock.Enabled && d.Offline == "" && d.isOutdoors(), "a hunt with a `clock` has a map or places"))

	for i := range d.Clues {
		fillClueDefaults(f.clue(i), d, &d.Clues[i])
	}
	for i, prize := range d.Prizes {
		f.prize(i).set("per_address", "5", when(prize.Clue != "" && d.OpenRegistration(),
			"the giveaway has a `clue`, and teams register themselves"))
	}

	// A pupil who gets verdicts at once can try each answer under a second name. This depends on all values above.
	isTest := d.Occasion == Lesson && d.RevealsVerdicts() == nil
	hunt.set("verdicts", "after_end", isOccasion(Lesson).and(isTest, "no other setting reveals verdicts"))
}

// fillClueDefaults is the part of fillDefaults for one clue.
func fillClueDefaults(clue target, d *Document, c *Clue) {
	// With more attempts, a team would press each choice in turn.
	isChoice := when(c.hasAnswer(answer.Choice), "the answer is a choice")
	clue.set("attempts.limit", "1", isChoice.and(!clue.huntSets("attempts.limit"), "the hunt sets no limit"))
	goesOn := d.attemptLimit(c) > 0 && !clue.huntSets("attempts.then")
	clue.set("attempts.then", "continue", isChoice.and(goesOn, "its attempts are limited"))
	clue.set("shuffle", "false", when(d.Shuffle && c.KeepsOrder(),
		"the choices have a natural order, or refer to each other"))

	// The time of such a solve says only in which order staff have clicked.
	clue.set("tie_break", "false", when(c.onlyStaffAward() && c.ID != d.FinishClue,
		"only staff award the clue, and it is not the finish"))
}

// isPlainList reports whether the clues can be one route, and nothing else says when they open.
func (d *Document) isPlainList() bool {
	hasGate := func(c Clue) bool { return c.Unlock.Op != rules.Always || c.KeyCost != 0 }
	return len(d.Rounds) == 0 && len(d.Clues) <= rules.MaxStops && !slices.ContainsFunc(d.Clues, hasGate)
}

func (d *Document) canBeOffline() bool {
	return !d.HasKeyCosts() && !slices.ContainsFunc(d.Clues, func(c Clue) bool { return c.HasKind(answer.PerTeam) })
}

func (d *Document) isOutdoors() bool {
	return d.Map != nil || slices.ContainsFunc(d.Clues, func(c Clue) bool { return c.Location != nil })
}

func (c *Clue) hasAnswer(kind answer.Kind) bool {
	return slices.ContainsFunc(c.Answers, func(a answer.Answer) bool { return a.Kind == kind })
}

func (c *Clue) onlyStaffAward() bool {
	isPlayed := func(a answer.Answer) bool { return a.Kind != answer.Staff }
	return len(c.Answers) > 0 && !slices.ContainsFunc(c.Answers, isPlayed)
}

// KeepsOrder reports whether the clue has choices that should be shown as they are listed.
func (c *Clue) KeepsOrder() bool {
	var texts []string
	for _, choice := range c.Choices {
		texts = append(texts, choice.Text)
	}
	return len(texts) > 0 && KeepsOrder(texts)
}
