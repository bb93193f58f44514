package translation_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/document/translation"
	"cairn/fsm"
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

func mustParse(t testing.TB, source string) *document.Document {
	t.Helper()
	d, err := document.ParseYAML([]byte(source))
	if err != nil {
		t.Fatal(err)
	}
	return d
}

func TestTextsCSV(t *testing.T) {
	result, err := translation.Import(t.Context(), mustParse(t, yardHunt), []byte(`"key";de;es;FR
title;Alter Hof;;Cour
description;Neu;;
clues/oak/prompt;'- Welcher?;;'- Lequel ?
clues/oak/nudges/#1/value;Buche;haya;
clues/oak/nudges/#2/value;Linde;tilo;
clues/elm/title;Ulme;Olmo;
;;;
`))
	if err != nil {
		t.Fatal(err)
	}
	if result.Changed != 4 || len(result.Warnings) != 3 {
		t.Errorf("%d changes, and the warnings %v", result.Changed, result.Warnings)
	}
	d, err := document.Parse(result.JSON)
	if err != nil {
		t.Fatal(err)
	}
	got, _ := translation.Export(d, ',')
	want := "\ufeff" + `key,de,es,id,fr,status
title,Hof,Patio,,Cour,outdated: fr
description,Neu,Solo español,,,
map/attribution,Karte,Mapa,,,
clues/oak/title,Baum,,,,
clues/oak/prompt,'- Welcher?,![](roble.png),,'- Lequel ?,
clues/oak/answers/#1/value,Eiche,roble,,,missing: id fr
clues/oak/nudges/#1/value,Buche,haya,,,
clues/oak/nudges/#1/reply,Daneben,Al lado,,,
clues/oak/nudges/#2/value,Baum,árbol,,,
clues/oak/nudges/#2/reply,Genauer,Más exacto,,,
clues/oak/hints/leaf/text,Blatt,Hoja,,,
clues/oak/tags/#1,Natur,,Alam,,
`
	if string(got) != strings.ReplaceAll(want, "\n", "\r\n") {
		t.Errorf("got\n%s", got)
	}
	for _, file := range []string{"", "name,de", "key,Spanish", "key,es,es", "key,es\ntitle,a,b", "key,es\n\xe4,"} {
		if _, err := translation.Import(t.Context(), d, []byte(file)); err == nil || fsm.KindOf(err) != fsm.Invalid {
			t.Errorf("%q: got %v", file, err)
		}
	}
}

func TestTextsCSVKeepsAnyText(t *testing.T) {
	const hunt = `{"id":"h","languages":["de","es"],"description":{"de":"a","es":%s}}`
	bare, _ := document.Parse(fmt.Appendf(nil, hunt, `""`))
	rapid.Check(t, func(t *rapid.T) {
		text, _ := json.Marshal(rapid.StringMatching(`[-=;,'" \n\tä]{0,12}x`).Draw(t, "text"))
		d, _ := document.Parse(fmt.Appendf(nil, hunt, text))
		file, _ := translation.Export(d, ',')
		result, err := translation.Import(t.Context(), bare, file)
		if err != nil || !bytes.Equal(result.JSON, d.JSON()) {
			t.Fatalf("%q is not read back: %v", file, err)
		}
	})
}

func FuzzImportTexts(f *testing.F) {
	d := mustParse(f, yardHunt)
	file, _ := translation.Export(d, ',')
	f.Add(file)
	f.Fuzz(func(t *testing.T, file []byte) {
		if result, err := translation.Import(t.Context(), d, file); err == nil && !json.Valid(result.JSON) {
			t.Fatalf("invalid JSON: %s", result.JSON)
		}
	})
}
