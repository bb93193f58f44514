package organizer

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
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

	if more := len(out) - maxDifferences; more > 0 {
		out = append(out[:maxDifferences:maxDifferences], fmt.Sprintf("and %d more", more))
	}
	return out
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
		if !bytes.Equal(a[k], b[k]) && k != "deleted_choices" { // which follows from the choices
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
