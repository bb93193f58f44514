// Package lint finds mistakes in a valid hunt document, such as a hint that comes after the hunt's end, or a place
// whose latitude and longitude are swapped.
//
// Package document rejects what cannot be played, also in a stored hunt. This package examines only what an author
// posts, so any release may change it. Before you add a finding, look for a default that makes it needless. Otherwise:
//
//   - If the author cannot mean what the document says, report.reject rejects the hunt, and says what to write. A hunt
//     with older defaults gets a warning instead, because its file must go on working.
//   - If only the organizer can know, report.add warns.
//
// A finding has a path but no line; [document.Draft.Locate] adds that. Findings quote answers, so only organizers may
// see them. To add a finding, write a function in the file of its subject, call it from [Warnings], and translate its
// message in httpapi/internal/translate.
package lint

import (
	"context"
	"fmt"
	"strings"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/document/answer"
	"cairn/fsm/message"
)

// maxWarnings keeps a document from causing a large response. Further warnings are dropped.
const maxWarnings = 100

// Check divides the result of Warnings into the findings that reject the document, and the remaining warnings.
func Check(ctx context.Context, d *document.Document) (errs, warnings document.Problems) {
	rejects := d.DefaultsInForce() > document.FirstDefaults
	for _, p := range Warnings(ctx, d) {
		if rejects && p.Kind == document.Mistake {
			errs = append(errs, p)
		} else {
			warnings = append(warnings, p)
		}
	}
	return errs, warnings
}

// Warnings returns up to 100 findings about a valid document. If ctx ends, the list is incomplete.
func Warnings(ctx context.Context, d *document.Document) document.Problems {
	var w report
	warnStrayField(&w, "description", d.Description)
	warnStrayField(&w, "intro", d.Intro)
	warnClock(&w, d)
	warnFreeze(&w, d)
	warnOffline(&w, d)
	warnTiles(&w, d)

	for i := 0; i < len(d.Clues) && len(w) < maxWarnings && ctx.Err() == nil; i++ {
		c := &d.Clues[i]
		path := at("clues", i)
		warnReview(&w, path, c)
		warnStrayField(&w, under(path, "directions"), c.Directions)
		warnStrayField(&w, under(path, "after"), c.After)
		warnStrayField(&w, under(path, "prompt"), c.Prompt)
		warnStrayField(&w, under(path, "solution"), c.Solution)
		warnInnerEmphasis(&w, under(path, "prompt"), c.Prompt)
		warnInnerEmphasis(&w, under(path, "solution"), c.Solution)
		warnAnswers(ctx, &w, d, path, c)
		warnChoice(&w, d, path, c)
		warnLocation(&w, path, c)
		warnArrival(&w, path, c)
	}

	warnRegistrationCode(&w, d)
	warnStations(&w, d)
	warnPerTeam(&w, d)
	warnLate(&w, d)
	warnKeys(&w, d)
	warnOrder(&w, d)
	warnQuiz(&w, d)
	warnPractice(&w, d)
	warnTimeDecay(&w, d)
	warnReleaseGrace(&w, d)
	warnPlaces(ctx, &w, d)
	warnPrivacy(&w, d)
	warnAlbum(&w, d)
	warnPrizes(&w, d)
	warnLanguages(&w, d)
	warnUntranslatedAnswers(&w, d)
	warnLinks(ctx, &w, d)
	warnPages(ctx, &w, d)
	warnOpenRegistration(&w, d)

	warnOutdated(&w, d) // last, because one edit can cause enough of these to displace all others
	return document.Problems(w)
}

func warnReview(w *report, path string, c *document.Clue) {
	isOnPlan := c.Location != nil && c.Location.Plan != nil
	switch {
	case c.Review == document.ReviewNoPlace && isOnPlan:
		w.add(under(path, "review"), "Phones can check in here only once the drawing is aligned with a street map. "+
			"Align it, or confirm that teams scan a printed QR code instead.")
	case c.Review != "":
		w.add(under(path, "review"), "%s", document.ExplainReview(c.Review))
	}
}

// report collects up to maxWarnings warnings.
type report []document.Problem

func (w *report) add(path, format string, args ...any) {
	w.addKind(document.OtherProblem, path, format, args...)
}

func (w *report) reject(path, format string, args ...any) {
	w.addKind(document.Mistake, path, format, args...)
}

func (w *report) addKind(kind document.ProblemKind, path, format string, args ...any) {
	if len(*w) < maxWarnings {
		*w = append(*w, document.Problem{Path: path, Detail: message.New(format, args...), Kind: kind})
	}
}

// reporter returns a function that adds warnings about the answer at path, or about its fields.
func (w *report) reporter(path string) answer.Report {
	return func(field, format string, args ...any) { w.add(under(path, field), format, args...) }
}

// under returns the path of a field of the object at path. An empty field stands for the object.
func under(path, field string) string { return strings.TrimSuffix(path+"."+field, ".") }

// at returns the path of an element of the list at path.
func at(path string, i int) string { return fmt.Sprintf("%s[%d]", path, i) }
