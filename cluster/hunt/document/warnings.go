package document

import (
	"context"
	"regexp"
	"slices"
)

// strayField is a field at the start of a line of text. Indented too far in YAML,
// it becomes part of the text above it, where teams can read it.
var strayField = regexp.MustCompile(`(?m)^(retain|solution|points|answers|nudges|attempts|hints|unlock|skip|closes_at|prompt|title|round|` +
	`ending|arrive|after|` +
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
	for i := 0; i < len(d.Clues) && len(w) < maxProblems && ctx.Err() == nil; i++ {
		c := &d.Clues[i]
		path := at("clues", i)
		warnStrayField(&w, under(path, "directions"), c.Directions)
		warnStrayField(&w, under(path, "after"), c.After)
		warnStrayField(&w, under(path, "prompt"), c.Prompt)
		warnStrayField(&w, under(path, "solution"), c.Solution)
		d.warnAnswers(ctx, &w, path, c)
		warnLocation(&w, path, c)
		warnArrival(&w, path, c)
	}
	d.warnRegistrationCode(&w)
	d.warnStations(&w)
	d.warnLate(&w)
	d.warnPlaces(ctx, &w)
	d.warnPrivacy(&w)
	d.warnLanguages(&w)
	d.warnLinks(ctx, &w)
	anyone := d.Registration == RegistrationOpen && d.RegistrationCode == ""
	if anyone && slices.ContainsFunc(d.Clues, func(c Clue) bool {
		return d.attemptLimit(&c) > 0
	}) {
		w.add(0,
			"registration",
			"anyone can register up to %d teams, each with attempts of its own; set a registration code or "+
				"allow fewer teams", d.TeamLimit())
	}
	return w
}

func warnStrayField(w *Problems, path, text string) {
	if field := strayField.FindStringSubmatch(text); field != nil {
		w.add(0, path, `teams can read the line "%s: …"; if that is a field, it is indented too far`, field[1])
	}
}
