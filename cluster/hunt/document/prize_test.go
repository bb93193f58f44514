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
		"rank: [1, 3]":                      `unknown field "rank"`,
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
