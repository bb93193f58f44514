package translation

import (
	"fmt"
	"slices"
	"strings"
	"unicode"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/document/answer"
)

// Issue is a text that needs a translator in one language, although players would not notice a gap.
type Issue struct {
	Path     string // of the text, as in clues[0].answers[1].value
	Language string
	// OutdatedID is the OutdatedTranslation.ID of an outdated translation. It is empty for a text answer that lacks
	// the language.
	OutdatedID string
}

// Issues returns the outdated translations of a valid document, and then its untranslated answers.
func Issues(d *document.Document) []Issue {
	return append(Outdated(d), MissingAnswers(d)...)
}

// Outdated returns the translations that MarkOutdated has marked, and that have not changed since.
func Outdated(d *document.Document) (issues []Issue) {
	if len(d.Outdated) == 0 || len(d.Languages) == 0 {
		return nil
	}

	outdated := outdatedIDs(d.Outdated)
	for _, v := range variantsOf(d, d.Languages[0]) {
		if outdated[v.id] {
			issues = append(issues, Issue{Path: v.path, Language: v.language, OutdatedID: v.id})
		}
	}
	return issues
}

// MissingAnswers returns the text answers that players of some language would have to give in another.
func MissingAnswers(d *document.Document) (issues []Issue) {
	if len(d.Languages) < 2 {
		return nil
	}

	words := map[string]document.Text{} // the answers that depend on the language, by path
	for _, t := range d.Texts(document.AnswerText) {
		if dependsOnLanguage(t.In(t.Language)) {
			words[t.Path] = t
		}
	}

	// Any answer of a part solves it, so one in each language suffices, and synonyms need no translations.
	for i := range d.Clues {
		for _, part := range d.Clues[i].Alternatives() {
			var texts []document.Text
			for _, j := range part.Answers {
				if t, ok := words[fmt.Sprintf("clues[%d].answers[%d].value", i, j)]; ok {
					texts = append(texts, t)
				}
			}
			issues = append(issues, missingInAll(texts, d.Languages)...)
		}
	}
	return issues
}

// missingInAll returns an issue for each language that none of the texts has. The issue is at the first text.
func missingInAll(texts []document.Text, languages []string) (issues []Issue) {
	if len(texts) == 0 {
		return nil
	}

	for _, code := range languages {
		if !slices.ContainsFunc(texts, func(t document.Text) bool { return t.In(code) != "" }) {
			issues = append(issues, Issue{Path: texts[0].Path, Language: code})
		}
	}
	return issues
}

// dependsOnLanguage is false for an answer without letters, such as a year, and for a flag.
func dependsOnLanguage(value string) bool {
	isFlag := answer.Loose.DefaultFor(value) != answer.Loose
	return strings.ContainsFunc(value, unicode.IsLetter) && !isFlag
}
