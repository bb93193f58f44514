package organizer

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/document/answer"
	"cairn/cluster/hunt/document/pairing"
	"cairn/fsm"
)

// maxDifferences limits the differences that are listed individually.
const maxDifferences = 12

// differences lists the changes between two stored hunt documents: changed fields, and added,
// removed or changed clues, rounds, stations, divisions, categories and prizes. It reveals when an
// outdated file reverts another edit.
func differences(old, now []byte) (out []string) {
	var a, b map[string]json.RawMessage
	if json.Unmarshal(old, &a) != nil || json.Unmarshal(now, &b) != nil {
		return nil // the list is best effort
	}
	deleted := byID(a["deleted_clues"])

	// An update does not change the state, outdated translations get warnings, and a removed clue is listed once.
	for _, field := range []string{"state", "outdated_translations", "deleted_clues"} {
		delete(a, field)
		delete(b, field)
	}

	for _, field := range fieldsThatDiffer(a, b) {
		if slices.Contains([]string{"clues", "rounds", "stations", "divisions", "categories", "prizes"}, field) {
			out = append(out, listDifferences(field, byID(a[field]), byID(b[field]), deleted)...)
		} else {
			out = append(out, field)
		}
	}

	return shortened(out)
}

func shortened(list []string) []string {
	if more := len(list) - maxDifferences; more > 0 {
		return append(list[:maxDifferences:maxDifferences], fmt.Sprintf("and %d more", more))
	}
	return list
}

// omissions lists what a stored document has and a hunt file lacks, of the kinds that a rejudge, a translator or the
// console adds to a hunt. It leaves out the clues that the file deletes, and a first answer that the file corrects.
func omissions(stored, posted []byte) (out []string) {
	hunt, err := document.ParseStored(stored)
	if err != nil {
		return nil // the caller may not read the document, and so cannot replace it
	}
	file, err := hunt.DefaultsInForce().Parse(context.Background(), posted)
	if err != nil {
		return nil // the server reports that
	}
	pairing.KeepClueIDs(file, hunt) // as the server will, if the file is a fresh import

	before, after := countAdditions(hunt), countAdditions(file)
	for _, key := range slices.SortedFunc(maps.Keys(before), addition.compare) {
		if key.clue == "" && after[key] < before[key] {
			out = append(out, key.kind+" of the hunt")
		} else if file.Clue(key.clue) != nil && after[key] < before[key] {
			out = append(out, fmt.Sprintf("%s of clue %s", key.kind, key.clue))
		}
	}

	for i := range hunt.Clues {
		clue := file.Clue(hunt.Clues[i].ID)
		for n, old := range hunt.Clues[i].Answers {
			mayBeAccepted := n > 0 && (old.Kind == answer.Text || old.Kind == answer.Choice)
			isChosenCode := old.Kind == answer.Code && old.Value != "" && !answer.LooksGenerated(old.Value)
			isSame := func(a answer.Answer) bool { return a.Value == old.Value }
			if clue != nil && (mayBeAccepted || isChosenCode) && !slices.ContainsFunc(clue.Answers, isSame) {
				out = append(out, fmt.Sprintf("the answer %q of clue %s", old.Value, clue.ID))
			}
		}
	}
	return shortened(out)
}

// addition is a kind of content of a clue or, without a clue, of the rest of a hunt.
type addition struct {
	clue fsm.ClueID
	kind string
}

func (a addition) compare(b addition) int {
	return cmp.Or(cmp.Compare(a.clue, b.clue), cmp.Compare(a.kind, b.kind))
}

func countAdditions(d *document.Document) map[addition]int {
	counts := map[addition]int{}
	clues := map[string]fsm.ClueID{} // by path
	for i := range d.Clues {
		clues[fmt.Sprintf("clues[%d]", i)] = d.Clues[i].ID
		counts[addition{d.Clues[i].ID, "hints"}] = len(d.Clues[i].Hints)
		counts[addition{d.Clues[i].ID, "marks"}] = len(d.Clues[i].Marks)
	}
	count := func(path, kind string) {
		parent, _, _ := strings.Cut(path, ".")
		counts[addition{clues[parent], kind}]++
	}

	for file := range d.Media() {
		count(file.Path, "files")
	}
	for _, text := range d.Texts() {
		for _, language := range d.Languages {
			if language != d.Language() && text.In(language) != "" {
				count(text.Path, "translations")
			}
		}
	}
	return counts
}

// listDifferences describes the changes of a list that is known to differ, given its items by id.
func listDifferences(field string, before, after, deletedClues map[string]map[string]json.RawMessage) (out []string) {
	noun := strings.TrimSuffix(field, "s")
	for _, id := range slices.Sorted(maps.Keys(union(before, after))) {
		switch {
		case before[id] == nil && field == "clues" && deletedClues[id] != nil:
			out = append(out, "clue "+id+" restored")
		case before[id] == nil:
			out = append(out, "new "+noun+" "+id)
		case after[id] == nil:
			out = append(out, noun+" "+id+" removed")
		default:
			if fields := fieldsThatDiffer(before[id], after[id]); len(fields) > 0 {
				out = append(out, fmt.Sprintf("%s %s (%s)", noun, id, strings.Join(fields, ", ")))
			}
		}
	}

	if len(out) == 0 {
		return []string{"order of " + field}
	}
	return out
}

func fieldsThatDiffer(a, b map[string]json.RawMessage) (out []string) {
	for _, k := range slices.Sorted(maps.Keys(union(a, b))) {
		isSetByServer := k == "deleted_choices" || k == "released" || k == "unconfirmed"
		if !bytes.Equal(a[k], b[k]) && !isSetByServer {
			out = append(out, k)
		}
	}
	return out
}

func union[V any](a, b map[string]V) map[string]V {
	all := map[string]V{}
	maps.Copy(all, a)
	maps.Copy(all, b)
	return all
}

// byID indexes a list of objects.
func byID(list json.RawMessage) map[string]map[string]json.RawMessage {
	var all []map[string]json.RawMessage
	if json.Unmarshal(list, &all) != nil {
		return nil
	}
	out := map[string]map[string]json.RawMessage{}
	for _, one := range all {
		out[strings.Trim(string(one["id"]), `"`)] = one
	}
	return out
}
