// Package merge imports a source, such as a corrected sheet, into an existing hunt.
//
// An importer makes a whole hunt of any source, and fills in whatever the source does not say. Meanwhile the organizer
// has set points, added pictures and printed codes. [Into] therefore changes only what the source itself says:
//
//   - A value in the source replaces the hunt's value. A text keeps its translations and pictures.
//   - An importer's default applies only to a new clue, and only if the hunt's clues suggest no other value.
//   - What the source lacks stays, unless the organizer agrees to remove it. An empty cell thus changes nothing.
//
// The package knows no file format. It works on the JSON form of documents, in which a text carries its translations,
// and in which a field that this package has never heard of is kept.
package merge

import (
	"context"
	"encoding/json"
	"errors"
	"slices"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/document/pairing"
	"cairn/fsm"
	"cairn/httpapi/rest"
)

// Source is a file that an importer has converted. Its document must name files by their media ids.
type Source struct {
	Document *document.Document
	// Origins has an element for each clue of Document.
	Origins []Origin
	// Unordered means that the order of the clues is accidental, as that of directories is.
	Unordered bool
}

// Origin says what a clue's values alone cannot say about their source. It names fields by their paths in the clue,
// such as "attempts.limit" or "hints.0.cost".
type Origin struct {
	// Defaults are the fields that the importer has filled in.
	Defaults []string
	// Zeros are the fields for which the source says 0. A document omits them, like fields that are not set.
	Zeros []string
	// Columns are the fields for which the source has a place, even if that is empty.
	Columns []string
	// Hidden means that the source does not show the clue to teams, so it is not added to the hunt.
	Hidden bool
}

// The kinds of rest.ImportQuestion.
const (
	Same     = "same"     // is this row a correction of the clue, whose solves teams then keep?
	Reworded = "reworded" // is this option an earlier option of the clue in other words?
	Remove   = "remove"   // should the clue be removed, because the source lacks it?
	Clear    = "clear"    // should a value of the clue be removed, because the source lacks it?
)

// Answers has the ids of questions, or kinds of question. An id takes precedence over its kind.
type Answers struct{ Yes, No []string }

// Result is a hunt with a source merged into it. A question without an answer was treated as denied.
type Result struct {
	Document  *document.Document
	Changes   []rest.ImportChange
	Questions []rest.ImportQuestion
	IDs       []fsm.ClueID // that the clues of the source have in Document
}

// merger is the state of one call of Into.
type merger struct {
	answers   Answers
	questions []rest.ImportQuestion

	before *document.Document // the hunt as it is stored
	hunt   object             // the hunt as it is being changed
	source object
	// choiceAttempts has the attempts of the source's choices by clue, if the hunt has no such default.
	choiceAttempts map[string]object
	// roundTags has the titles of the source's rounds by their ids, if the hunt has tags in their place.
	roundTags map[string]string
}

// Into merges a source into the stored document of a hunt. The error is Invalid if the result would be no valid hunt,
// or Unavailable if ctx ends.
func Into(ctx context.Context, stored []byte, source Source, answers Answers) (*Result, error) {
	before, err := document.ParseStored(stored)
	if err != nil {
		return nil, err
	}
	if source.Document, err = document.ParseStored(source.Document.JSON()); err != nil { // a copy, for its new ids
		return nil, err
	}
	source.Origins = slices.Clone(source.Origins)
	m := &merger{answers: answers, before: before}

	undecided := m.identify(source)
	if err := pairing.KeepHintIDs(ctx, source.Document, before); err != nil {
		return nil, err
	}
	m.hunt = objectOf(before)
	m.source = objectOf(source.Document)
	m.supplyChoiceSettings(source)

	// The title is left alone: an importer takes it from the file's name, and organizers replace it at once.
	for _, field := range []string{"description", "intro", "starts_at", "ends_at", "freeze_at", "map"} {
		m.mergeField(m.hunt, m.source, field)
	}
	m.mergeRounds(source.Origins)
	m.mergeStations()
	m.mergeDivisions()
	m.removeMissing(source.Document, undecided)
	if err := m.mergeClues(ctx, source); err != nil {
		return nil, err
	}
	m.removeEmptiedRounds()

	data, err := json.Marshal(m.hunt)
	if err != nil {
		return nil, err
	}
	after, err := before.DefaultsInForce().ParseEdit(ctx, data, stored)
	if bad, ok := errors.AsType[*document.Error](err); ok {
		first := bad.Problems[0]
		return nil, fsm.Errorf(fsm.Invalid, "the source does not fit the hunt; correct either of them first: %s: %s",
			first.Path, first.Detail)
	} else if err != nil {
		return nil, err
	}

	result := &Result{Document: after, Changes: changesOf(before, after), Questions: m.questions}
	for i := range source.Document.Clues {
		result.IDs = append(result.IDs, source.Document.Clues[i].ID)
	}
	return result, nil
}

// identify gives the source's clues the ids that they have in the hunt. It returns the hunt's clues of which it is not
// yet decided whether the source has them.
func (m *merger) identify(source Source) (undecided map[fsm.ClueID]bool) {
	undecided = map[fsm.ClueID]bool{}
	isSame := func(row, earlier *document.Clue) bool {
		answer := m.ask(rest.ImportQuestion{
			Kind: Same, Clue: earlier.ID, Before: summary(earlier), After: summary(row),
		})
		undecided[earlier.ID] = answer == ""
		return answer == yes
	}
	isReworded := func(clue fsm.ClueID, choice, earlier document.Choice) bool {
		field := "choices." + choice.ID
		question := rest.ImportQuestion{
			Kind: Reworded, Clue: clue, Field: field, Before: earlier.Text, After: choice.Text,
		}
		return m.ask(question) == yes
	}
	renamed := pairing.Identify(source.Document, m.before, isSame, isReworded)

	// A default title, such as "Control 31", is made of the source's id. It must not go on naming a former id.
	isTitle := func(field string) bool { return field == "title" }
	for i, c := range source.Document.Clues {
		if origin := &source.Origins[i]; renamed[c.ID] {
			origin.Defaults = slices.DeleteFunc(slices.Clone(origin.Defaults), isTitle)
		}
	}
	return undecided
}

// The values of rest.ImportQuestion.Answer.
const (
	yes = "yes"
	no  = "no"
)

// ask records a question, and returns its answer, or "" if it has none yet.
func (m *merger) ask(q rest.ImportQuestion) string {
	q.Title = titleOf(m.before.ClueOrDeleted(q.Clue))
	q.ID = q.Kind + ":" + string(q.Clue)
	if q.Field != "" {
		q.ID += ":" + q.Field
	}

	for _, name := range []string{q.Kind, q.ID} {
		if slices.Contains(m.answers.No, name) {
			q.Answer = no
		} else if slices.Contains(m.answers.Yes, name) {
			q.Answer = yes
		}
	}
	m.questions = append(m.questions, q)
	return q.Answer
}

// removeMissing removes the clues that the source lacks, if the organizer agrees.
func (m *merger) removeMissing(source *document.Document, undecided map[fsm.ClueID]bool) {
	removed := map[string]object{}
	var kept []object
	for _, clue := range objects(m.hunt["clues"]) {
		id := fsm.ClueID(idOf(clue))
		isOwnFinish := id == m.before.FinishClue && source.FinishClue == "" // a list of controls has no finish
		isMissing := source.Clue(id) == nil && !undecided[id] && !isOwnFinish
		if isMissing && m.ask(rest.ImportQuestion{Kind: Remove, Clue: id}) == yes {
			removed[string(id)] = clue
		} else {
			kept = append(kept, clue)
		}
	}
	put(m.hunt, "clues", listOf(kept))

	for _, item := range slices.Concat(kept, objects(m.hunt["rounds"])) {
		put(item, "unlock", withoutClues(item["unlock"], removed))
	}
}

// withoutClues returns an unlock condition that does not wait for removed clues, or nil if nothing remains of it. In
// the chain a, b, c without b, the clue c follows a, and "5 minutes after b" becomes "5 minutes after a".
//
// Where that cannot be written, as when b had a timer too, the reference stays, and validation reports it.
func withoutClues(condition any, removed map[string]object) any {
	isRemoved := func(condition any) bool { return removed[text(condition)] != nil }
	predecessor := func(condition any) any {
		for i := 0; i < len(removed) && isRemoved(condition); i++ { // a chain is no longer than that
			condition = removed[text(condition)]["unlock"]
		}
		return condition
	}
	condition = clone(predecessor(condition))
	compound, _ := condition.(object)

	for _, field := range []string{"since", "since_unlock"} {
		if since := predecessor(compound[field]); isRemoved(compound[field]) && (since == nil || text(since) != "") {
			delete(compound, field)
			put(compound, "since", since)
		}
	}
	for _, field := range []string{"all", "any", "of"} {
		remaining := slices.DeleteFunc(slices.Clone(list(compound[field])), isRemoved)
		if len(remaining) == 0 {
			continue
		}
		for i, operand := range remaining {
			remaining[i] = withoutClues(operand, removed)
		}
		compound[field] = remaining
		if field == "of" {
			compound["at_least"] = number(min(integer(compound["at_least"]), int64(len(remaining))))
		}
	}
	return condition
}
