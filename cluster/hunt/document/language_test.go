package document

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"

	"cairn/fsm/game"
)

const yardHunt = `
id: yard
title: {es: Patio, de: Hof}
description: {es: Solo español}
languages: [de, es, id]
map: {tiles: "https://example.com/{z}/{x}/{y}.png", attribution: {de: Karte, es: Mapa}}
clues:
  - id: oak
    title: {de: Baum}
    prompt: {de: "- Welcher?", es: "![](roble.png)"}
    answers: [{de: Eiche, es: roble}, {kind: number, value: 7}]
    nudges:
      - {value: Buche, reply: {de: Daneben, es: Al lado}}
      - {value: {de: Baum, es: árbol}, ignore: [un], reply: {de: Genauer, es: Más exacto}}
    hints: [{id: leaf, text: {de: Blatt, es: Hoja}}]
    tags: [{de: Natur, id: Alam}]
`

func parseYard(t testing.TB) *Document {
	d, err := ParseYAML([]byte(yardHunt))
	if err != nil {
		t.Fatal(err)
	}
	return d
}

func TestLanguagesIn(t *testing.T) {
	d := parseYard(t)
	stored := d.JSON()
	for code, want := range map[string]string{
		"es": "es Patio Solo español Mapa Baum Hoja [Natur]",
		"id": "id Hof Solo español Karte Baum Blatt [Alam]",
		"de": "de Hof Solo español Karte Baum Blatt [Natur]",
		"fr": "de Hof Solo español Karte Baum Blatt [Natur]",
	} {
		in := d.In("es").In(code)
		c := in.Clue("oak")
		got := fmt.Sprintln(in.Language(), in.Title, in.Description, in.Map.Attribution, c.Title, c.Hints[0].Text,
			c.Tags)
		if got != want+"\n" {
			t.Errorf("%s: got %s", code, got)
		}
		again, err := ParseYAML(in.YAML())
		if err != nil || !bytes.Equal(again.JSON(), stored) {
			t.Errorf("%s: the document has changed (%v):\n%s", code, err, in.YAML())
		}
	}
	for _, want := range []string{`"title":{"de":"Hof","es":"Patio"}`, `"title":"Baum"`, `{"es":"Solo español"}`} {
		if !bytes.Contains(stored, []byte(want)) {
			t.Errorf("%s is not in %s", want, stored)
		}
	}
}

func TestLanguagesMatch(t *testing.T) {
	m := NewMatcher(parseYard(t))
	for guess, want := range map[string]game.Match{
		"eiche": game.Correct, "Roble": game.Correct, "un arbol": game.Nudged, "oak": game.Wrong,
	} {
		s := game.Submit{Clue: "oak", Answer: guess}
		m.Match(&s)
		if s.Match != want {
			t.Errorf("%s: got %v, want %v", guess, s.Match, want)
		}
	}
}

func TestLanguagesSurviveAccept(t *testing.T) {
	d, err := Accept(t.Context(), parseYard(t).JSON(), "oak", "Buche")
	if err != nil {
		t.Fatal(err)
	}
	if got := fmt.Sprint(d.In("es").Replies()); got != "map[{oak true Genauer}:Más exacto]" {
		t.Error(got)
	}
}

func TestLanguagesMedia(t *testing.T) {
	d := parseYard(t)
	id := strings.Repeat("a", 64)
	if err := d.ResolveMedia(func(string, Use) (string, error) { return id, nil }); err != nil {
		t.Fatal(err)
	}
	want := []MediaRef{{ID: id, Path: "clues[0].prompt.es"}}
	if got := slices.Collect(d.In("id").Media()); !slices.Equal(got, want) || !bytes.Contains(d.JSON(), []byte(id)) {
		t.Errorf("got %v in %s", got, d.JSON())
	}
}

func TestLanguagesAndBrandProblems(t *testing.T) {
	const two = "languages: [de, es], "
	for fields, want := range map[string]string{
		"title: {de: a}":                   "title: must be a single text",
		"languages: [German]":              "is not the code of a language",
		"languages: [pt-br]":               "must be written as pt-BR",
		"languages: [de, de]":              "languages[1]: de is listed twice",
		two + "title: {fr: a}":             "not one of the hunt's languages",
		two + "title: {de: a, es: [b]}":    "title.es: is a list",
		two + `title: {de: a, es: "b\nc"}`: "title.es: contains the control character",
		"brand: {color: red}":              "is not a color",

		two + `clues: [{id: c, answers: [{de: a, es: " "}]}]`:               "is blank",
		two + "clues: [{id: c, answers: [{kind: code, value: {de: abc}}]}]": "must be a string",
	} {
		_, err := ParseYAML([]byte("{id: h, " + fields + "}"))
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %s", fields, err, want)
		}
	}
}
