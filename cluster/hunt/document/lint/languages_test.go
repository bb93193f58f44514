package lint

import (
	"fmt"
	"strings"
	"testing"
)

// The tests of package translation cover the warnings about outdated translations and untranslated answers.
func TestMissingTranslations(t *testing.T) {
	d := mustParse(t, `{id: h, languages: [de, es, id], title: Hof, description: {de: Ein Hof, es: Un patio}}`)

	// The title lacks Spanish too, but a name needs no translation.
	got := fmt.Sprint(Warnings(t.Context(), d))
	if !strings.Contains(got, "into id") || strings.Contains(got, "into es") {
		t.Errorf("warnings: %s", got)
	}
}

func TestTranslationsAreCheckedToo(t *testing.T) {
	d := mustParse(t, `{id: h, languages: [de, es], description: {de: Ein Hof, es: "![](patio.png)"}}`)

	if got := Warnings(t.Context(), d); len(got) != 1 || got[0].Path != "description.es" {
		t.Errorf("got %v, want a warning about the relative path", got)
	}
}
