package document

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"cairn/cluster/hunt/document/answer"
)

// A document alone cannot show that a translation is outdated: that takes its previous version. Each edit therefore
// compares the two, and records the result in the new one. A record names the content of the translation and of its
// original, not their position. It thus survives the rearranging of lists, and lapses when the translation changes,
// even if an old hunt file still has it.

// MaxOutdated limits the translations that are marked as outdated. Later ones in the document are not marked.
const MaxOutdated = 2_000

// OutdatedTranslation is a translation that was written for an earlier form of its original, which is the text in
// the default language.
type OutdatedTranslation struct {
	// A hash of the translation and of its current original. The entry has no effect once either has changed.
	ID string `field:"id,required" as:"id"`
	// The text's row in the file for translators, for information.
	Row string `field:"row" as:"line"`
	// The translation's language, for information.
	Language string `field:"language" as:"name"`
	// Confirms that the translation is still correct. The server then removes the entry.
	Checked bool `field:"checked"`
}

// textVariant is a text's translation into one language.
type textVariant struct {
	path string
	id   string // see OutdatedTranslation.ID
	variantKey
}

// variantKey finds a translation again in another version of the document, whatever its original has become.
type variantKey struct {
	field    string // see Document.fieldOf
	language string
	text     string
}

// variantID returns an OutdatedTranslation.ID. Like sameCell, it ignores what spreadsheets do not preserve.
func variantID(key variantKey, original string) string {
	sum := sha256.Sum256([]byte(strings.Join([]string{key.field, key.language, key.text, cellForm(original)}, "\x00")))
	return hex.EncodeToString(sum[:8])
}

var listIndex = regexp.MustCompile(`\[\d+\]`)

// fieldOf returns a path without its indexes, followed by the id of its clue if it is in one.
func (d *Document) fieldOf(path string) string {
	field := listIndex.ReplaceAllString(path, "")
	var clue int
	if _, err := fmt.Sscanf(path, "clues[%d]", &clue); err != nil {
		return field
	}
	return field + " " + string(d.Clues[clue].ID)
}

// variants returns, in canonical order, the translations of the texts that exist in the language source.
func (d *Document) variants(source string) (list []textVariant) {
	if len(d.translations) == 0 {
		return nil
	}

	for _, t := range d.texts() {
		original := t.in(source)
		if original == "" || len(t.rest.others) == 0 {
			continue
		}
		field := d.fieldOf(t.path)
		for _, code := range d.Languages {
			if code != source && t.in(code) != "" {
				key := variantKey{field: field, language: code, text: cellForm(t.in(code))}
				list = append(list, textVariant{path: t.path, id: variantID(key, original), variantKey: key})
			}
		}
	}
	return list
}

// outdatedIDs applies lists of entries in order, and returns whether each id is marked or checked.
func outdatedIDs(lists ...[]OutdatedTranslation) map[string]bool {
	outdated := map[string]bool{}
	for _, entry := range slices.Concat(lists...) {
		outdated[entry.ID] = !entry.Checked
	}
	return outdated
}

// markOutdated sets d.Outdated for storing. before is the document being replaced, or nil.
func (d *Document) markOutdated(before *Document) {
	if before == nil {
		before = &Document{}
	}
	marks := outdatedIDs(before.Outdated, d.Outdated)
	variants := d.variants(d.Language())

	// Several texts of a field may have the same translation, such as two answers that are synonyms in the original. A
	// translation has thus lost its original only if that pair is gone, and an unchanged pair is not affected by it.
	current := map[string]bool{}
	for _, v := range variants {
		current[v.id] = true
	}
	unchanged := map[string]bool{}
	lostOriginal := map[variantKey]bool{}
	for _, v := range before.variants(d.Language()) {
		if current[v.id] {
			unchanged[v.id] = true
		} else {
			lostOriginal[v.variantKey] = true
		}
	}

	var outdated []textVariant
	for _, v := range variants {
		isOutdated, listed := marks[v.id]
		if !listed {
			isOutdated = lostOriginal[v.variantKey] && !unchanged[v.id]
		}
		if isOutdated && len(outdated) < MaxOutdated {
			outdated = append(outdated, v)
			marks[v.id] = false // equal texts need one entry
		}
	}

	d.Outdated = nil
	if len(outdated) > 0 {
		root := d.tree(writer{})
		for _, v := range outdated {
			entry := OutdatedTranslation{ID: v.id, Row: textKey(root, v.path), Language: v.language}
			d.Outdated = append(d.Outdated, entry)
		}
	}
}

// TranslationIssue is a text that needs a translator in one language, although players would not notice a gap.
type TranslationIssue struct {
	Path     string // of the text, as in clues[0].answers[1].value
	Language string
	// OutdatedID is the OutdatedTranslation.ID of an outdated translation. It is empty for a text answer that lacks
	// the language.
	OutdatedID string
}

// TranslationIssues returns the outdated translations of a valid document, and then its untranslated answers.
func (d *Document) TranslationIssues() []TranslationIssue {
	d = d.original()
	return append(d.outdatedIssues(), d.untranslatedAnswers()...)
}

func (d *Document) outdatedIssues() (issues []TranslationIssue) {
	if len(d.Outdated) == 0 {
		return nil
	}

	outdated := outdatedIDs(d.Outdated)
	for _, v := range d.variants(d.Language()) {
		if outdated[v.id] {
			issues = append(issues, TranslationIssue{Path: v.path, Language: v.language, OutdatedID: v.id})
		}
	}
	return issues
}

// untranslatedAnswers returns the text answers that players of some language would have to give in another.
func (d *Document) untranslatedAnswers() (issues []TranslationIssue) {
	if len(d.Languages) < 2 {
		return nil
	}

	for i := range d.Clues {
		// Any answer of a part solves it, so one in each language suffices, and synonyms need no translations.
		parts, _ := d.Clues[i].parts()
		if parts == nil {
			parts = []answer.Part{{}}
			for j := range d.Clues[i].Answers {
				parts[0].Answers = append(parts[0].Answers, j)
			}
		}
		for _, part := range parts {
			issues = append(issues, d.untranslatedPart(i, part)...)
		}
	}
	return issues
}

// untranslatedPart returns an issue for each language that no text answer of a part has. It is at the first of them.
func (d *Document) untranslatedPart(clue int, part answer.Part) (issues []TranslationIssue) {
	var texts []huntText
	for _, j := range part.Answers {
		a := &d.Clues[clue].Answers[j]
		if a.Kind == answer.Text && dependsOnLanguage(a.Value) {
			texts = append(texts, d.text(under(at(under(at("clues", clue), "answers"), j), "value"), "value", a.Value))
		}
	}
	if len(texts) == 0 {
		return nil
	}

	for _, code := range d.Languages {
		if !slices.ContainsFunc(texts, func(t huntText) bool { return t.in(code) != "" }) {
			issues = append(issues, TranslationIssue{Path: texts[0].path, Language: code})
		}
	}
	return issues
}

// dependsOnLanguage is false for an answer without letters, such as a year, and for a flag.
func dependsOnLanguage(value string) bool {
	isFlag := answer.Loose.DefaultFor(value) != answer.Loose
	return strings.ContainsFunc(value, unicode.IsLetter) && !isFlag
}

// warnUntranslatedAnswers reports the first answer that lacks each language.
func (d *Document) warnUntranslatedAnswers(w *Problems) {
	missing := map[string][]string{}
	for _, issue := range d.untranslatedAnswers() {
		missing[issue.Language] = append(missing[issue.Language], issue.Path)
	}

	for _, code := range d.Languages {
		if paths := missing[code]; len(paths) > 0 {
			w.add(0, paths[0], "has no translation into %s, so players must answer in another language; if the word "+
				"is the same, enter it again (%d missing in all)", code, len(paths))
		}
	}
}

// warnOutdated reports each text that has outdated translations.
func (d *Document) warnOutdated(w *Problems) {
	for issues := d.outdatedIssues(); len(issues) > 0; {
		path := issues[0].Path
		var languages []string
		for len(issues) > 0 && issues[0].Path == path {
			languages = append(languages, issues[0].Language)
			issues = issues[1:]
		}
		w.add(0, path, "an original has changed since it was translated into %s; update the translation, or "+
			"confirm that it is still correct", strings.Join(languages, ", "))
	}
}
