package hunt

import (
	"regexp"
	"slices"
	"strings"

	"golang.org/x/text/unicode/norm"

	"cairn/fsm/game"
)

var (
	// shortNumber can be found by enumeration in minutes at the default rate limit.
	shortNumber = regexp.MustCompile(`^\d{1,4}$`)
	// groupedNumber has thousands separators.
	groupedNumber = regexp.MustCompile(`^-?[1-9]\d{0,2}(,\d{3})+$`)
	// decimalComma is a number that other teams write with a point.
	decimalComma = regexp.MustCompile(`^-?\d+,\d{1,2}$`)
	// mathPunct finds punctuation that Loose ignores although it may be mathematical: x-1, 5!, [0,1).
	mathPunct = regexp.MustCompile(`(^|\d)[a-z] ?- ?(\d|[a-z]$)|\d!|^[\[(]-?\d.*[\])]$`)
	// strayField is a field at the start of a line of text. Indented too far in YAML,
	// it becomes part of the text above it, where teams can read it.
	strayField = regexp.MustCompile(`(?m)^(solution|points|answers|nudges|attempts|hints|unlock|skip|closes_at|prompt|title|round|` +
		`registration|after_end|starts_at|ends_at|finish_clue|normalize|ranking|rounds|clues): `)

	umlauts = newReplacer("ä ae  ö oe  ü ue  Ä AE  Ö OE  Ü UE")
)

// Warnings returns up to 100 likely mistakes in a valid document, without line numbers. Warnings
// quote answers, so only organizers may see them.
func (d *Document) Warnings() Problems {
	var w Problems
	warnStrayField(&w, "description", d.Description)
	d.warnClock(&w)
	for i := 0; i < len(d.Clues) && len(w) < maxProblems; i++ {
		c, path := &d.Clues[i], at("clues", i)
		warnStrayField(&w, under(path, "prompt"), c.Prompt)
		warnStrayField(&w, under(path, "solution"), c.Solution)
		for j := range c.Answers {
			d.warnAnswer(&w, at(under(path, "answers"), j), c, &c.Answers[j])
		}
		warnSpellings(&w, under(path, "answers"), c)
	}
	d.warnLate(&w)
	if d.OpenRegistration && d.RegistrationCode == "" && slices.ContainsFunc(d.Clues, func(c Clue) bool { return d.attemptLimit(&c) > 0 }) {
		w.add(0, "registration", "anyone can register up to %d teams, each with attempts of its own; set registration_code or a lower max_teams", d.TeamLimit())
	}
	return w
}

func warnStrayField(w *Problems, path, text string) {
	if field := strayField.FindStringSubmatch(text); field != nil {
		w.add(0, path, `teams can read the line "%s: …"; if that is a field, it is indented too far`, field[1])
	}
}

func (d *Document) warnAnswer(w *Problems, path string, c *Clue, a *Answer) {
	if d.attemptLimit(c) == 0 && shortNumber.MatchString(a.Value) {
		w.add(0, path, "a team can try every number until it reaches %s; set attempts: {limit: 9}", a.Value)
	}
	switch form := a.Normalize.Apply(a.Value); {
	case form == "":
		w.add(0, path, "normalize: %v ignores all of %s, so a guess must be exactly that text", a.Normalize, quote(a.Value))
	case a.Normalize == Loose && mathPunct.MatchString(a.Value) && !isFormula([]rune(a.Value)):
		w.add(0, path, "%s also accepts %s; use normalize: case if the difference matters", quote(a.Value), quote(form))
	case (a.Normalize == Letters || a.Normalize == Alnum) && form != Loose.Apply(a.Value):
		w.add(0, path, "%s also accepts %s under normalize: %v; use loose if the difference matters", quote(a.Value), quote(form), a.Normalize)
	}
}

// warnSpellings reports common spellings of a clue's answers that it rejects.
func warnSpellings(w *Problems, path string, c *Clue) {
	var accepted *clueMatcher // built on demand: few clues need it
	for i, a := range c.Answers {
		value := norm.NFC.String(a.Value)
		other := umlauts.Replace(value)
		switch {
		case groupedNumber.MatchString(value):
			other = strings.ReplaceAll(value, ",", "")
		case decimalComma.MatchString(value):
			other = strings.ReplaceAll(value, ",", ".")
		}
		if other == value || a.Normalize.strictness() > Loose.strictness() {
			continue
		}
		if accepted == nil {
			accepted = newClueMatcher(c.Answers, nil)
		}
		if match, _, _ := accepted.match(other); match != game.Correct {
			w.add(0, at(path, i), "%s does not accept %s; list that too if teams may write it", quote(a.Value), quote(other))
		}
	}
}
