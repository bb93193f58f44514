package merge

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"cairn/cluster/hunt/document/pairing"
	"cairn/cluster/hunt/lazyregexp"
	"cairn/cluster/worker"
	"cairn/fsm"
	"cairn/httpapi/rest"
)

// mergeClues merges each clue of the source, which is called a row here, into the hunt.
func (m *merger) mergeClues(ctx context.Context, source Source) error {
	own := objects(m.hunt["clues"])
	existing := byID(m.hunt["clues"])
	deleted := byID(m.hunt["deleted_clues"])
	models := newModels(objects(objectOf(m.before)["clues"]))

	var merged, added []object
	for i, row := range objects(m.source["clues"]) {
		if ctx.Err() != nil {
			return worker.ErrTimeout
		}
		origin := source.Origins[i]
		clue := existing[idOf(row)]
		if clue == nil && origin.Hidden {
			continue
		}

		stated := statedFields(row, origin)
		if clue == nil {
			clue = m.newClue(row, stated, models.of(row), origin.Columns)
			m.restore(clue, deleted[idOf(row)])
			added = append(added, clue)
		} else {
			m.offerToClear(clue, stated, origin)
		}
		m.mergeClue(clue, stated, origin)
		merged = append(merged, clue)

		// When a race gets a second course, its finish leaves the round of the first, so that all runners have it.
		if row["id"] == m.source["finish_clue"] && row["round"] == nil {
			delete(clue, "round")
		}
	}

	all := arrange(own, merged)
	if source.Unordered {
		all = slices.Concat(own, added)
	}
	if len(source.Origins) > 0 {
		followNeighbors(own, all, source.Origins[0].Columns)
	}
	put(m.hunt, "clues", listOf(all))

	// A clue that returns counts again.
	present := byID(m.hunt["clues"])
	hasReturned := func(entry any) bool { return present[cmp.Or(text(entry), text(get(entry, "id")))] != nil }
	for _, field := range []string{"deleted_clues", "revoked_clues"} {
		if entries := list(m.hunt[field]); entries != nil {
			m.hunt[field] = slices.DeleteFunc(entries, hasReturned)
		}
	}
	return nil
}

// statedFields returns a copy of a row that has exactly what its source says.
func statedFields(row object, origin Origin) object {
	stated := clone(row).(object)
	for _, path := range origin.Zeros {
		put(stated, path, number(integer(get(row, path))))
	}
	for _, path := range origin.Defaults {
		put(stated, path, nil)
	}
	return stated
}

// offerToClear asks about the fields of a clue whose cells are empty. The organizer may have emptied such a cell, but
// may as well have set the field in the editor.
func (m *merger) offerToClear(clue, row object, origin Origin) {
	for _, path := range origin.Columns {
		isEmptied := get(clue, path) != nil && get(row, path) == nil && !slices.Contains(origin.Defaults, path)
		hasOwnRule := path == "hints" || (path == "tags" && m.roundTags != nil)
		if isEmptied && !hasOwnRule && m.mayClear(clue, path, get(clue, path)) {
			put(clue, path, nil)
		}
	}
}

// mayClear asks whether a value that the source lacks is removed from the field at a path.
func (m *merger) mayClear(clue object, path string, value any) bool {
	field, _, _ := strings.Cut(path, ".")
	shown := describeField(m.before, object{"choices": clue["choices"], field: value}, field)
	q := rest.ImportQuestion{Kind: Clear, Clue: fsm.ClueID(idOf(clue)), Field: field, Before: shorten(shown, 0)}
	return m.ask(q) == yes
}

// mergeClue gives a clue the fields that its row states.
func (m *merger) mergeClue(clue, row object, origin Origin) {
	m.mergeValue(clue, row)
	m.roundAsTag(clue, row)
	if row["hints"] != nil || slices.Contains(origin.Columns, "hints") {
		m.mergeHints(clue, objects(row["hints"]))
	}

	// A mark that the organizer has removed does not return, unless there is something new to look at.
	content := func() string { return encode([]any{clue["prompt"], clue["choices"], objects(clue["answers"])}) }
	reviewed := content()
	key := encode(inFamily(objects(clue["answers"]), typed))
	m.mergeAnswers(clue, row)
	if encode(inFamily(objects(clue["answers"]), typed)) != key { // the marks were decided against the earlier key
		delete(clue, "marks")
	}
	for field := range row {
		if !slices.Contains([]string{"points", "time_decay", "hints", "choices", "answers", "review"}, field) {
			m.mergeField(clue, row, field)
		}
	}
	if content() != reviewed {
		if row["review"] == nil {
			delete(clue, "unconfirmed")
		} else if row["review"] == clue["review"] { // the server would take it for the mark that it has stored
			clue["unconfirmed"] = true
		}
		put(clue, "review", row["review"])
	}
}

// mergeValue merges the points, and the time in which they fall.
func (m *merger) mergeValue(clue, row object) {
	// That points fall during a time limit is the importer's idea. The limit applies only if they already fall.
	limit := get(row, "time_decay.over")
	if limit != nil {
		put(clue, "time_decay.over", limit)
	}
	if row["points"] == nil {
		return
	}

	// The lowest value keeps its share of the points if it was derived from them, or would now exceed them.
	before, after := integer(clue["points"]), integer(row["points"])
	for _, path := range []string{"time_decay.to", "scoring.minimum"} {
		lowest := integer(get(clue, path))
		wasDerived := limit != nil && lowest == before/2
		if before > 0 && (wasDerived || lowest > after) {
			put(clue, path, number(lowest*after/before))
		}
	}
	clue["points"] = row["points"]
}

// mergeField copies a field from an object of the source, if that has it.
func (m *merger) mergeField(to, from object, field string) {
	value := from[field]
	if value == nil {
		return
	}
	own, hasObject := to[field].(object)
	imported, isObject := value.(object)

	switch field {
	case "title", "text", "value", "prompt", "solution", "description", "intro":
		to[field] = m.mergeText(to[field], value, field)
	case "files":
		to[field] = mergeFiles(objects(to[field]), objects(value))
	case "attempts", "location", "meta":
		if !hasObject || !isObject {
			to[field] = value
			return
		}
		// The server chooses the center of a search area, and keeps it if it still fits.
		if field == "location" && positionOf(own) != positionOf(imported) {
			delete(own, "center")
		}
		maps.Copy(own, imported)
	case "map":
		put(imported, "attribution", own["attribution"])
		to[field] = imported
	default:
		to[field] = value
	}
}

func positionOf(item object) string { return text(item["lat"]) + " " + text(item["lon"]) }

// mergeFiles replaces the downloads that have the same name or content as a download of the source.
func mergeFiles(own, imported []object) any {
	others := slices.DeleteFunc(own, func(file object) bool {
		return slices.ContainsFunc(imported, func(other object) bool {
			return other["name"] == file["name"] || other["media"] == file["media"]
		})
	})
	return listOf(slices.Concat(imported, others))
}

// original returns a text in the hunt's default language, which a source is taken to be in.
func (m *merger) original(value any) string {
	if byLanguage, ok := value.(object); ok {
		return text(byLanguage[m.before.Language()])
	}
	return text(value)
}

// mergeText replaces the original of a text. Its translations stay, and the server marks them as outdated.
func (m *merger) mergeText(own, imported any, field string) any {
	if markdown, ok := imported.(string); ok && field != "title" && field != "value" {
		imported = mergeMarkdown(m.original(own), markdown)
	}
	if byLanguage, ok := own.(object); ok {
		byLanguage[m.before.Language()] = imported
		return byLanguage
	}
	return imported
}

// emphasis matches words that are bold or in italics.
var emphasis = lazyregexp.New(`\B\*{1,3}([^*\s\\](?:[^*]*[^*\s\\])?)\*{1,3}\B|\b_([^_]+)_\b`)

// mergeMarkdown treats the words and the pictures of a text as two fields, of which a source may have only one.
func mergeMarkdown(own, imported string) string {
	ownWords, ownPictures := pairing.CutPictures(own)
	words, pictures := pairing.CutPictures(imported)

	// A cell is plain text, so it says nothing about emphasis.
	sameWords := words == "" || words == ownWords || words == emphasis.ReplaceAllString(ownWords, "$1$2")
	samePictures := !slices.ContainsFunc(pictures, func(p string) bool { return !slices.Contains(ownPictures, p) })
	paragraphs := []string{imported}
	switch {
	case sameWords && samePictures:
		return own
	case words == "":
		paragraphs = []string{ownWords, imported}
	case len(pictures) > 0, len(ownPictures) == 0:
		return imported
	case strings.HasPrefix(own, ownPictures[0]):
		paragraphs = slices.Concat(ownPictures, paragraphs)
	default:
		paragraphs = slices.Concat(paragraphs, ownPictures)
	}
	return strings.TrimSpace(strings.Join(paragraphs, "\n\n"))
}

// mergeHints replaces the hints that came from an import, which their ids show. Hints that were added by hand stay.
func (m *merger) mergeHints(clue object, imported []object) {
	own := objects(clue["hints"])
	existing := byID(clue["hints"])
	for _, hint := range imported {
		isSame := func(h object) bool {
			return m.original(h["text"]) == text(hint["text"]) && byID(listOf(imported))[idOf(h)] == nil
		}
		if i := slices.IndexFunc(own, isSame); i >= 0 && existing[idOf(hint)] == nil {
			hint["id"] = own[i]["id"]
		}
	}

	inSource := byID(listOf(imported))
	var kept, dropped []object
	for _, hint := range own {
		if inSource[idOf(hint)] == nil && pairing.IsImportedHintID(idOf(hint)) {
			dropped = append(dropped, hint)
		} else {
			kept = append(kept, hint)
		}
	}

	for i, hint := range imported {
		// A rewritten hint is a new hint, but it must not become free because the sheet has no column of prices.
		earlier := existing[idOf(hint)]
		if earlier == nil && len(dropped) > 0 {
			earlier, dropped = dropped[0], dropped[1:]
		}
		if earlier != nil {
			for field := range hint {
				m.mergeField(earlier, hint, field)
			}
			imported[i] = earlier
		}
	}

	put(clue, "hints", listOf(arrange(kept, imported)))
	all := byID(clue["hints"])
	for _, hint := range all {
		if all[text(hint["requires"])] == nil {
			delete(hint, "requires")
		}
	}
}
