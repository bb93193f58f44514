package document

import (
	"context"
	"regexp"
	"slices"
	"time"

	"cairn/cluster/hunt/document/answer"
)

// strayField is a field at the start of a line of text. Indented too far in YAML,
// it becomes part of the text above it, where teams can read it.
var strayField = regexp.MustCompile(`(?m)^(retain|solution|points|answers|nudges|attempts|hints|unlock|skip|closes_at|prompt|title|round|` +
	`ending|arrive|after|secret|` +
	`location|choices|require|registration|after_end|starts_at|ends_at|finish_clue|normalize|ranking|rounds|clues): `)

// Warnings returns up to 100 likely mistakes in a valid document, without line numbers. Warnings
// quote answers, so only organizers may see them.
func (d *Document) Warnings() Problems { return d.WarningsContext(context.Background()) }

// WarningsContext is like Warnings, but returns early, with an incomplete list, if ctx ends.
func (d *Document) WarningsContext(ctx context.Context) Problems {
	var w Problems
	warnStrayField(&w, "description", d.Description)
	warnStrayField(&w, "intro", d.Intro)
	d.warnClock(&w)
	d.warnFreeze(&w)
	d.warnOffline(&w)

	for i := 0; i < len(d.Clues) && len(w) < maxProblems && ctx.Err() == nil; i++ {
		c := &d.Clues[i]
		path := at("clues", i)
		warnReview(&w, path, c)
		warnStrayField(&w, under(path, "directions"), c.Directions)
		warnStrayField(&w, under(path, "after"), c.After)
		warnStrayField(&w, under(path, "prompt"), c.Prompt)
		warnStrayField(&w, under(path, "solution"), c.Solution)
		warnInnerEmphasis(&w, under(path, "prompt"), c.Prompt)
		warnInnerEmphasis(&w, under(path, "solution"), c.Solution)
		d.warnAnswers(ctx, &w, path, c)
		d.warnShuffle(&w, path, c)
		warnLocation(&w, path, c)
		warnArrival(&w, path, c)
	}

	d.warnRegistrationCode(&w)
	d.warnStations(&w)
	d.warnPerTeam(&w)
	d.warnLate(&w)
	d.warnKeys(&w)
	d.warnOrder(&w)
	d.warnQuiz(&w)
	d.warnTimeDecay(&w)
	d.warnReleaseGrace(&w)
	d.warnPlaces(ctx, &w)
	d.warnPrivacy(&w)
	d.warnAlbum(&w)
	d.warnPrizes(&w)
	d.warnLanguages(&w)
	d.warnUntranslatedAnswers(&w)
	d.warnLinks(ctx, &w)
	d.warnPages(ctx, &w)

	anyoneRegisters := d.Registration == RegistrationOpen && d.RegistrationCode == ""
	hasAttemptLimit := func(c Clue) bool { return d.attemptLimit(&c) > 0 }
	if anyoneRegisters && slices.ContainsFunc(d.Clues, hasAttemptLimit) {
		w.add(0, "registration",
			"anyone can register up to %d teams, each with attempts of its own; set a registration code or "+
				"allow fewer teams", d.TeamLimit())
	}

	d.warnOutdated(&w) // last, because one edit can cause enough of these to displace all others
	return w
}

func warnStrayField(w *Problems, path, text string) {
	if field := strayField.FindStringSubmatch(text); field != nil {
		w.add(0, path, `teams can read the line "%s: …"; if that is a field, it is indented too far`, field[1])
	}
}

// minOfflineGrace is a short walk back to a signal.
const minOfflineGrace = 10 * time.Minute

// warnOffline reports settings that do not suit play without a connection.
func (d *Document) warnOffline(w *Problems) {
	c := &d.Clock
	if d.Offline == "" {
		if c.ClaimedTimes {
			w.add(0, "clock.offline_times", "has no effect unless the hunt can be played without a signal")
		}
		return
	}

	if d.Map != nil && d.Map.Tiles != "" {
		w.add(0, "map", "comes from a tile server, so it is blank without a signal; "+
			"upload a picture of the map or a PMTiles archive")
	}
	if deadline := d.offlineDeadline(); deadline != "" && d.Grace() < minOfflineGrace {
		w.add(0, "clock.grace", "is short, so answers that were given in time may be lost if the phone finds a "+
			"signal only after %s; allow enough time to walk back to one", deadline)
	}
	if gain := d.gainOfFalseTimes(); gain != "" && c.ClaimedTimes {
		w.add(0, "clock.offline_times", "can decide a rank, because a team can %s by reporting false times; "+
			"if much is at stake, count answers when they reach the server", gain)
	}
}

// OldCodeWarnings reports the codes of the older form, which a sealed hunt cannot check offline. It needs the stored
// document, because a hunt file may omit the generated codes that it keeps.
func (d *Document) OldCodeWarnings() (w Problems) {
	isOld := func(code string) bool { return answer.LooksGenerated(code) && !answer.IsGenerated(code) }
	if d.Offline == OfflineSealed && slices.ContainsFunc(d.codes(), isOld) {
		w.add(0, "offline", "does not cover the older codes of eight characters, which still need a signal; "+
			"replace the old codes and print their sheets again, or put all answers on the phones")
	}
	return w
}

// offlineDeadline names a time after which a queued answer needs a grace period, or returns "".
func (d *Document) offlineDeadline() string {
	switch {
	case d.EndsAt != 0:
		return "the hunt's end"
	case d.HasTimeLimit():
		return "the team's time limit"
	case d.Clock.Enabled && d.FinishClue != "":
		return "a teammate's finish"
	}
	return ""
}

// gainOfFalseTimes says how earlier times would improve a team's rank, or returns "".
func (d *Document) gainOfFalseTimes() string {
	byTime := slices.IndexFunc(d.Ranking, func(by string) bool { return by != "points" && by != "solves" })
	hasBonus := slices.ContainsFunc(d.Clues, func(c Clue) bool { return len(c.FirstSolves) > 0 })
	switch {
	case byTime == 0:
		return "appear faster"
	case d.HasTimeLimit():
		return "play beyond its time limit"
	case hasBonus && slices.Contains(d.Ranking, "points"):
		return "take the bonus for a first solve"
	case d.HasTimeDecay() && slices.Contains(d.Ranking, "points"):
		return "keep points that fall with time"
	case byTime > 0:
		return "win a tie"
	}
	return ""
}

// HasTimeLimit reports whether the hunt or one of its divisions limits the time of teams.
func (d *Document) HasTimeLimit() bool {
	return d.Clock.Limit != 0 || slices.ContainsFunc(d.Divisions, func(v Division) bool { return v.Limit != 0 })
}
