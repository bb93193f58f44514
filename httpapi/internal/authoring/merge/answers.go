package merge

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"cairn/cluster/hunt/document"
)

// typed is the family of the kinds of answer that a cell with a text may stand for.
const typed = "typed"

// familyOf returns the group of an answer. A source that has answers of one group says nothing about the other groups.
func familyOf(a object) string {
	switch kind := text(a["kind"]); kind {
	case "", "text", "number", "regex", "coordinates", "per_team":
		return typed
	default:
		return kind
	}
}

func inFamily(answers []object, family string) []object {
	return slices.DeleteFunc(slices.Clone(answers), func(a object) bool { return familyOf(a) != family })
}

// mergeAnswers merges the answers and the options of a row, if it has any.
func (m *merger) mergeAnswers(clue, row object) {
	own, imported := objects(clue["answers"]), objects(row["answers"])
	if len(imported) == 0 {
		return
	}
	if row["choices"] != nil {
		own = m.mergeChoices(clue, objects(row["choices"]))
	} else {
		m.selectByText(objects(clue["choices"]), imported)
	}

	if m.changesKind(clue, own, imported[0]) {
		// The sheet with a code may hang at its station already.
		codes := inFamily(own, "code")
		if len(codes) > 0 && len(inFamily(imported, "code")) == 0 && m.mayClear(clue, "answers", listOf(codes)) {
			codes = nil
		}
		own = slices.Concat(inFamily(imported, familyOf(imported[0])), codes)
		if row["choices"] == nil {
			delete(clue, "choices")
			delete(clue, "shuffle")
		}
	}

	var extra []object
	merged := map[string]bool{}
	for _, a := range imported {
		family := familyOf(a)
		isMember := func(other object) bool { return familyOf(other) == family }
		switch at := slices.IndexFunc(own, isMember); {
		case merged[family]:
		case at >= 0:
			members, further := m.mergeFamily(inFamily(own, family), inFamily(imported, family))
			if encode(members) != encode(inFamily(own, family)) { // which otherwise keep their positions
				own = slices.Insert(slices.DeleteFunc(own, isMember), at, members...)
			}
			extra = append(extra, further...)
		case family == "code" && a["value"] != nil:
			own = append(own, inFamily(imported, family)...)
		}
		merged[family] = true
	}

	if len(extra) > 0 && m.mayClear(clue, "answers", listOf(extra)) {
		cleared := m.byContent(extra)
		own = slices.DeleteFunc(own, func(a object) bool { return cleared[m.contentOf(a)] != nil })
	}
	clue["answers"] = listOf(own)
}

// changesKind reports whether a row, whose first answer is given, is solved in another way than its clue.
func (m *merger) changesKind(clue object, own []object, first object) bool {
	family := familyOf(first)
	switch {
	case len(inFamily(own, family)) > 0:
		return false
	case len(own) == 0, clue["review"] == document.ReviewNoAnswer, clue["review"] == document.ReviewNoPlace:
		return true // the clue has been waiting for this answer
	case family == "geo", family == "code" && len(first) > 1:
		return false // a position or a station does not say that reaching it solves the clue
	case family == typed && clue["choices"] == nil:
		// If the organizer has made a row a station or a photo task, its answer has become the solution.
		solution := strings.ReplaceAll(m.original(clue["solution"]), `\`, "")
		return !strings.HasPrefix(solution, text(first["value"]))
	}
	return true
}

// contentOf returns what a source can say of an answer: its text, place or station, without settings such as a reply.
func (m *merger) contentOf(a object) string {
	selected := slices.Sorted(slices.Values(selection(a)))
	return encode([]any{m.original(a["value"]), selected, a["station"], positionOf(a), a["polygon"]})
}

func (m *merger) byContent(answers []object) map[string]object {
	index := map[string]object{}
	for _, a := range slices.Backward(answers) {
		index[m.contentOf(a)] = a
	}
	return index
}

// mergeFamily merges answers of one family. extra are those of the merged answers that the source lacks.
//
// A rejudge or the organizer may have appended "azure" to the source's "blue". That stays while the source says "blue",
// and goes when the source says "red".
func (m *merger) mergeFamily(own, imported []object) (merged, extra []object) {
	if first := imported[0]; len(first) == 1 && first["kind"] != nil { // such as a code that is to be generated
		return own, nil
	}

	existing, inSource := m.byContent(own), m.byContent(imported)
	lacking := slices.DeleteFunc(slices.Clone(own), func(a object) bool { return inSource[m.contentOf(a)] != nil })
	unchanged := inSource[m.contentOf(own[0])] != nil
	for _, a := range imported {
		earlier := existing[m.contentOf(a)]
		unchanged = unchanged && earlier != nil

		// A corrected answer keeps its settings, such as the radius of a check-in that has moved.
		if earlier == nil && len(lacking) > 0 && hasSameForm(lacking[0], a) {
			earlier, lacking = lacking[0], lacking[1:]
		}
		if earlier == nil || (a["kind"] != nil && a["kind"] != earlier["kind"]) {
			unchanged = false
			earlier = object{}
		}
		for field := range a {
			m.mergeField(earlier, a, field)
		}
		merged = append(merged, earlier)
	}

	if unchanged {
		return own, lacking
	}
	return merged, nil
}

// hasSameForm reports whether the settings of an answer are valid for the content of an imported answer.
func hasSameForm(own, imported object) bool {
	staysNumber := own["kind"] == "number" && strings.Trim(text(imported["value"]), "-.0123456789") == ""
	return (own["kind"] == imported["kind"] || staysNumber) &&
		(own["polygon"] == nil) == (imported["polygon"] == nil) &&
		(own["station"] == nil) == (imported["station"] == nil)
}

// selection returns the ids of the options that an answer names.
func selection(a object) (ids []string) {
	if familyOf(a) != "choice" {
		return nil
	}
	for _, id := range list(a["value"]) {
		ids = append(ids, text(id))
	}
	return strings.Split(cmp.Or(text(a["value"]), strings.Join(ids, ",")), ",")
}

// mergeChoices replaces the options of a clue, and returns its answers without those that name a removed option. An
// option that stays keeps its picture and its translations.
func (m *merger) mergeChoices(clue object, imported []object) (answers []object) {
	// Without a limit, a team could try every option of what used to be a typed question.
	isUnlimited := clue["attempts"] == nil && get(m.hunt, "attempts.limit") == nil
	if attempts := m.choiceAttempts[idOf(clue)]; attempts != nil && clue["choices"] == nil && isUnlimited {
		clue["attempts"] = clone(attempts)
	}

	existing := byID(clue["choices"])
	for i, option := range imported {
		if earlier := existing[idOf(option)]; earlier != nil {
			earlier["text"] = m.mergeText(earlier["text"], option["text"], "title")
			if option["reworded"] != nil {
				earlier["reworded"] = true
			}
			imported[i] = earlier
		}
	}
	clue["choices"] = listOf(imported)

	offered := byID(clue["choices"])
	hasReturned := func(option object) bool { return offered[idOf(option)] != nil }
	put(clue, "deleted_choices", listOf(slices.DeleteFunc(objects(clue["deleted_choices"]), hasReturned)))

	namesRemoved := func(a object) bool {
		return slices.ContainsFunc(selection(a), func(id string) bool { return offered[id] == nil })
	}
	put(clue, "nudges", listOf(slices.DeleteFunc(objects(clue["nudges"]), namesRemoved)))
	return slices.DeleteFunc(objects(clue["answers"]), namesRemoved)
}

// selectByText turns typed answers into the options with their texts, for a sheet that has no columns of options.
func (m *merger) selectByText(options, imported []object) {
	for _, a := range inFamily(imported, typed) {
		hasText := func(option object) bool { return strings.EqualFold(m.original(option["text"]), text(a["value"])) }
		if i := slices.IndexFunc(options, hasText); i >= 0 {
			clear(a)
			maps.Copy(a, object{"kind": "choice", "value": options[i]["id"]})
		}
	}
}
