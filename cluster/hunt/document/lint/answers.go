package lint

import (
	"context"
	"slices"
	"strings"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/document/answer"
	"cairn/cluster/hunt/document/internal/display"
)

// warnAnswers reports likely mistakes in a clue's answers.
func warnAnswers(ctx context.Context, w *report, d *document.Document, path string, c *document.Clue) {
	guessable := d.Guessable(c)
	isMarkedWrong := c.WrongMarks()
	for i := range c.Answers {
		if ctx.Err() != nil {
			return
		}

		a := &c.Answers[i]
		where := at(under(path, "answers"), i)
		a.Warn(guessable, w.reporter(where))
		if a.Kind == answer.Code && a.Value != "" && d.CodeNeedsClue(c, a.Value) {
			w.add(where, "is short and attempts are restricted, so outside its clue it works only as %s; "+
				"print its sheet again if that shows another code",
				display.Quote(answer.QualifyCode(string(c.ID), a.Value)))
		}
		if a.Part != "" && c.Require == 0 {
			w.reject(under(where, "part"),
				"has no effect, because any answer solves the clue; require all of the answers")
		}
		if a.MaxAccuracyM != 0 && a.MaxAccuracyM < answer.TypicalAccuracyM {
			w.reject(under(where, "max_accuracy_m"),
				"is %g, but many phones never report better than %d m; allow at least that",
				a.MaxAccuracyM, answer.TypicalAccuracyM)
		}

		// A file has a decimal point in every language. A German who writes 100.000 hardly means 100.
		if whole := guessable.Notation.AsThousands(a.Value); a.Kind == answer.Number && strings.HasSuffix(whole, "0") {
			w.reject(under(where, "value"), "is %s, which has a decimal point; write either %s or %s",
				a.Value, whole, strings.TrimSuffix(strings.TrimRight(a.Value, "0"), "."))
		}

		if a.Value != "" && isMarkedWrong(a.Value) {
			w.add(where, "%s is marked wrong, so it does not count; remove this answer or its mark",
				display.Quote(a.Value))
		}
	}
}

func limitsAttempts(d *document.Document, c *document.Clue) bool {
	attempts, _ := d.Allowance(c)
	return attempts > 0
}

// warnChoice reports a choice that has more than one attempt only because the hunt sets a limit, which its author may
// have meant for typed answers.
func warnChoice(w *report, d *document.Document, path string, c *document.Clue) {
	attempts, _ := d.Allowance(c)
	price := d.WrongAnswer(c)
	isInherited := c.Attempts.Limit == document.OrNone[int]{}
	coversAll := attempts == 0 || int(attempts) >= len(c.Choices)
	if len(c.Choices) > 1 && isInherited && coversAll && price.Cost == 0 && price.Penalty == 0 {
		w.add(under(path, "attempts"),
			"a team can try every choice; allow one attempt, and let teams continue after a wrong answer")
	}
}

// warnPractice reports a lesson that is no test, although its author has not chosen that.
func warnPractice(w *report, d *document.Document) {
	if p := d.PracticeByDefault(); p != nil {
		w.add(p.Path, "makes the lesson practice, in which pupils can try answers under a second name: "+
			"%s, or show the verdicts at once", p.Detail)
	}
}

// warnQuiz reports likely mistakes with clues that continue.
func warnQuiz(w *report, d *document.Document) {
	for i := range d.Clues {
		if c := &d.Clues[i]; c.Attempts.Then == "continue" && !limitsAttempts(d, c) {
			w.reject(under(at("clues", i), "attempts.then"),
				"has no effect, because the attempts are not limited; set a limit, or remove this")
		}
	}

	revealsSolution := func(c document.Clue) bool { return d.Continues(&c) && d.SolutionOf(&c) != "" }
	beforeClosing := d.Solutions == "on_solve" || d.Solutions == "on_finish"
	hasStakes := !d.NoLeaderboard || len(d.Prizes) > 0
	if beforeClosing && hasStakes && d.OpenRegistration() && slices.ContainsFunc(d.Clues, revealsSolution) {
		w.add("solutions", "are also shown after a wrong answer to a quiz question, so a player can register a "+
			"second team to read them; add the teams yourself, or show the solutions once the hunt is closed")
	}
}

// minSecret is the length below which the secret of a clue gets a warning.
const minSecret = 16

func warnPerTeam(w *report, d *document.Document) {
	bySecret := map[string]*document.Clue{}
	for i := range d.Clues {
		c := &d.Clues[i]
		switch {
		case !c.HasKind(answer.PerTeam):
			if document.HasPlaceholder(c.Prompt) {
				w.add(under(at("clues", i), "prompt"),
					"teams see the placeholder as it is written, because the clue has no answer that differs by team")
			}
		case c.Secret == "":
		case len(c.Secret) < minSecret:
			w.reject(under(at("clues", i), "secret"),
				"is short, so a team may work it out from its own answer; use at least %d random characters", minSecret)
		case bySecret[c.Secret] != nil:
			w.reject(under(at("clues", i), "secret"),
				"is also that of %s, so a team's answer to one clue reveals its answer to the other; "+
					"leave it out to have one generated",
				display.Quote(d.ClueTitle(bySecret[c.Secret])))
		default:
			bySecret[c.Secret] = c
		}
	}
}

func warnStations(w *report, d *document.Document) {
	used := map[string]bool{}
	for i := range d.Clues {
		for _, id := range d.Clues[i].Stations() {
			used[id] = true
		}
	}
	for i, s := range d.Stations {
		if !used[s.ID] {
			w.add(at("stations", i), "solves no clue; make its code the answer of one")
		}
		code := answer.Answer{Kind: answer.Code, Value: s.Code}
		code.Warn(nil, w.reporter(under(at("stations", i), "code")))
	}
}

// OldCodes reports the codes of the older form, which a sealed hunt cannot check offline. It needs the stored
// document, because a hunt file may omit the generated codes that it keeps.
func OldCodes(d *document.Document) document.Problems {
	var w report
	if d.Offline == document.OfflineSealed && d.HasOldCodes() {
		w.add("offline", "does not cover the older codes of eight characters, which still need a signal; "+
			"replace the old codes and print their sheets again, or put all answers on the phones")
	}
	return document.Problems(w)
}
