package document

import (
	"fmt"
	"strings"
	"testing"
)

func TestPrizeSettings(t *testing.T) {
	const hunt = "id: h\nclues: [{id: a, answers: [x]}]\ndivisions: [{id: d}]\ncategories: [{id: c}]\n"
	for prize, want := range map[string]string{
		"clue: a, count: 9, per_address: 5": `"per_address":5`,
		"count: 3":                          `{"id":"p","count":3}`,
		"codes: [A]":                        `{"id":"p","codes":["A"]}`,
		"count: 1, per_address: 1":          "per_address: is only for",
		"rank: [1, 3]":                      "prizes[0].rank: was removed in Cairn 2.0, where the results say who won",
		"count: 1, division: d":             "division: was removed",
		"count: 1, category: c":             "category: was removed",
		"count: 1, each: division":          "each: was removed",
	} {
		doc, err := ParseYAML([]byte(hunt + "prizes: [{id: p, " + prize + "}]"))
		got := fmt.Sprint(err)
		if err == nil {
			stored, _ := doc.Stored(t.Context(), nil)
			got = string(stored)
		}
		if !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %s", prize, got, want)
		}
	}
}
