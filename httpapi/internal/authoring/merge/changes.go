package merge

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/document/pairing"
	"cairn/fsm"
	"cairn/httpapi/rest"
)

// The kinds of rest.ImportChange.
const (
	Added     = "added"
	Restored  = "restored"
	Changed   = "changed"
	Removed   = "removed"
	Reordered = "reordered"
)

// changesOf compares the documents themselves, so that nothing can change without being listed.
func changesOf(before, after *document.Document) (changes []rest.ImportChange) {
	compare := func(subject rest.ImportChange, old, now object) {
		fields := maps.Clone(old)
		maps.Copy(fields, now)
		for _, field := range slices.Sorted(maps.Keys(fields)) {
			isMark := field == "review" || field == "unconfirmed"
			isListed := field != "clues" && !isMark && !strings.HasPrefix(field, "deleted_")
			if isListed && encode(old[field]) != encode(now[field]) {
				subject.Kind = Changed
				subject.Field = field
				from, to := describeField(before, old, field), describeField(after, now, field)
				subject.Before, subject.After = excerpts(from, to)
				changes = append(changes, subject)
			}
		}
	}
	old, now := objectOf(before), objectOf(after)
	compare(rest.ImportChange{}, old, now)

	var oldOrder, order []fsm.ClueID
	earlier := byID(old["clues"])
	for i, clue := range objects(now["clues"]) {
		c := &after.Clues[i]
		subject := rest.ImportChange{Kind: Added, Clue: c.ID, Title: titleOf(c)}
		if was := earlier[idOf(clue)]; was != nil {
			order = append(order, c.ID)
			compare(subject, was, clue)
			continue
		}
		if deleted := before.ClueOrDeleted(c.ID); deleted != nil {
			changes = append(changes, restoration(subject, deleted, c)...)
			continue
		}
		changes = append(changes, subject)
	}

	for i := range before.Clues {
		if c := &before.Clues[i]; after.Clue(c.ID) == nil {
			changes = append(changes, rest.ImportChange{Kind: Removed, Clue: c.ID, Title: titleOf(c)})
		} else {
			oldOrder = append(oldOrder, c.ID)
		}
	}
	if !slices.Equal(oldOrder, order) {
		changes = append(changes, rest.ImportChange{Kind: Reordered})
	}
	return changes
}

// restoration lists a clue that returns. An organizer often removes a question because its key is wrong, and brings it
// back corrected. Past guesses then need a rejudge, so the new answers are listed like any other change of them.
func restoration(subject rest.ImportChange, deleted, restored *document.Clue) []rest.ImportChange {
	subject.Kind = Restored
	changes := []rest.ImportChange{subject}

	from, to := strings.Join(deleted.AnswerTexts(), "; "), strings.Join(restored.AnswerTexts(), "; ")
	if from != to {
		subject.Kind = Changed
		subject.Field = "answers"
		subject.Before, subject.After = excerpts(from, to)
		changes = append(changes, subject)
	}
	return changes
}

// Limits of the texts in changes and questions, in characters.
const (
	maxTitle   = 60
	maxExcerpt = 200
)

func titleOf(c *document.Clue) string {
	return cmp.Or(c.Title, document.FirstWords(c.Prompt, maxTitle), string(c.ID))
}

// summary returns the task and the answers by which the organizer recognizes a clue.
func summary(c *document.Clue) string {
	task := strings.Trim(c.Title+": "+document.FirstWords(c.Prompt, maxExcerpt), ": ")
	if answers := strings.Join(c.AnswerTexts(), "; "); answers != "" {
		return task + " (" + shorten(answers, 0) + ")"
	}
	return task
}

// describeField returns a field of a clue or of the hunt on one line, with texts in the place of ids.
func describeField(d *document.Document, item object, field string) string {
	if c := d.Clue(fsm.ClueID(text(item[field]))); c != nil && field == "unlock" {
		return titleOf(c)
	}
	if field != "answers" {
		return describe(d, item[field])
	}

	options := byID(item["choices"])
	var answers []string
	for _, a := range objects(item[field]) {
		var selected []string
		for _, id := range selection(a) {
			selected = append(selected, describe(d, options[id]["text"]))
		}
		answers = append(answers, cmp.Or(strings.Join(selected, " + "), describe(d, a)))
	}
	return strings.Join(answers, "; ")
}

// describe returns a value on one line, such as "Look up (cost: 5)" for a hint.
func describe(d *document.Document, value any) string {
	var parts []string
	switch value := value.(type) {
	case nil:
		return ""
	case string:
		words, pictures := pairing.CutPictures(value)
		return strings.Join(strings.Fields(words), " ") + strings.Repeat(" ▣", len(pictures))
	case []any:
		for _, element := range value {
			parts = append(parts, describe(d, element))
		}
		return strings.Join(parts, "; ")
	case object:
		var name string
		for _, field := range slices.Sorted(maps.Keys(value)) {
			switch {
			case slices.Contains([]string{"id", "alias", "reworded", "media", "image", "part_id"}, field):
			case slices.Contains([]string{"text", "title", "name", "value", d.Language()}, field):
				name = describe(d, value[field])
			case !slices.Contains(d.Languages, field):
				parts = append(parts, field+": "+describe(d, value[field]))
			}
		}
		if name != "" && parts != nil {
			return name + " (" + strings.Join(parts, ", ") + ")"
		}
		return name + strings.Join(parts, ", ")
	}
	return encode(value)
}

// excerpts shortens two texts to the part in which they begin to differ.
func excerpts(before, after string) (string, string) {
	a, b := []rune(before), []rune(after)
	common := 0
	for common < min(len(a), len(b)) && a[common] == b[common] {
		common++
	}
	from := max(common-maxExcerpt/2, 0)
	return shorten(before, from), shorten(after, from)
}

// shorten returns at most maxExcerpt characters of a text, beginning at a character's index.
func shorten(s string, from int) string {
	chars := []rune(s)[from:]
	if len(chars) > maxExcerpt {
		chars = append(chars[:maxExcerpt], '…')
	}
	if from > 0 {
		return "…" + string(chars)
	}
	return string(chars)
}
