package translation

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/lazyregexp"
)

// textVariant is a text's translation into one language.
type textVariant struct {
	path string
	id   string // see document.OutdatedTranslation.ID
	variantKey
}

// variantKey finds a translation again in another version of the document, whatever its original has become.
type variantKey struct {
	field    string // see fieldOf
	language string
	text     string
}

// variantID returns a document.OutdatedTranslation.ID. Like sameCell, it ignores what spreadsheets do not preserve.
func variantID(key variantKey, original string) string {
	sum := sha256.Sum256([]byte(strings.Join([]string{key.field, key.language, key.text, cellForm(original)}, "\x00")))
	return hex.EncodeToString(sum[:8])
}

var listIndex = lazyregexp.New(`\[\d+\]`)

// fieldOf returns a path without its indexes, followed by the id of its clue if it is in one.
func fieldOf(d *document.Document, path string) string {
	field := listIndex.ReplaceAllString(path, "")
	var clue int
	if _, err := fmt.Sscanf(path, "clues[%d]", &clue); err != nil {
		return field
	}
	return field + " " + string(d.Clues[clue].ID)
}

// variantsOf returns, in canonical order, the translations of the texts that exist in the language source.
func variantsOf(d *document.Document, source string) (list []textVariant) {
	if len(d.Languages) < 2 {
		return nil
	}

	for _, t := range d.Texts() {
		original := t.In(source)
		if original == "" {
			continue
		}
		field := fieldOf(d, t.Path)
		for _, code := range d.Languages {
			if code != source && t.In(code) != "" {
				key := variantKey{field: field, language: code, text: cellForm(t.In(code))}
				list = append(list, textVariant{path: t.Path, id: variantID(key, original), variantKey: key})
			}
		}
	}
	return list
}

// outdatedIDs applies lists of entries in order, and returns whether each id is marked or checked.
func outdatedIDs(lists ...[]document.OutdatedTranslation) map[string]bool {
	outdated := map[string]bool{}
	for _, entry := range slices.Concat(lists...) {
		outdated[entry.ID] = !entry.Checked
	}
	return outdated
}

// MarkOutdated sets d.Outdated for storing. before is the document being replaced, or nil.
//
// It must be called once the ids of d are final, and before d is shared between goroutines.
func MarkOutdated(d, before *document.Document) {
	if before == nil {
		before = &document.Document{}
	}
	marks := outdatedIDs(before.Outdated, d.Outdated)
	variants := variantsOf(d, d.Language())

	// Several texts of a field may have the same translation, such as two answers that are synonyms in the original. A
	// translation has thus lost its original only if that pair is gone, and an unchanged pair is not affected by it.
	current := map[string]bool{}
	for _, v := range variants {
		current[v.id] = true
	}
	unchanged := map[string]bool{}
	lostOriginal := map[variantKey]bool{}
	for _, v := range variantsOf(before, d.Language()) {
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
		if isOutdated && len(outdated) < document.MaxOutdated {
			outdated = append(outdated, v)
			marks[v.id] = false // equal texts need one entry
		}
	}

	d.Outdated = nil
	if len(outdated) > 0 {
		keys := d.TextKeys()
		for _, v := range outdated {
			entry := document.OutdatedTranslation{ID: v.id, Row: keys[v.path], Language: v.language}
			d.Outdated = append(d.Outdated, entry)
		}
	}
}
