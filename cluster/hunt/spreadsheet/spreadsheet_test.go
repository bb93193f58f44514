package spreadsheet

import (
	"strings"
	"testing"

	"golang.org/x/text/language"
	"pgregory.net/rapid"
)

func TestEscape(t *testing.T) {
	for _, tt := range []struct {
		text      string
		delimiter rune
		want      string
	}{
		{"Ann-Marie", ',', "Ann-Marie"},
		{"Owls;=1+1;", ',', "Owls;'=1+1;"},
		{"\u200b＝1", ',', "'\u200b＝1"},
		{"a;\n@b", ',', "a;\n'@b"},
		{"'=1", ',', "''=1"},
		{"1, -2", ',', "1, -2"},
		{"1, -2", ';', "1,' -2"},
		{`a,"=1`, '\t', `a,'"=1`},
	} {
		if got := Escape(tt.text, tt.delimiter); got != tt.want {
			t.Errorf("%q with %q: got %q, want %q", tt.text, tt.delimiter, got, tt.want)
		}
	}
}

func TestEscapedTextIsNoFormulaAndComesBack(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		text := rapid.StringOf(rapid.RuneFrom([]rune("a=-'\" ,;\n\t"))).Draw(t, "text")
		delimiter := rapid.SampledFrom([]rune(",;\t")).Draw(t, "delimiter")

		cell := Escape(text, delimiter)

		splits := func(c rune) bool { return c == ';' || c == '\n' || (c == ',' && delimiter != ',') }
		for part := range strings.FieldsFuncSeq(cell, splits) {
			if strings.IndexAny(strings.TrimLeft(part, "\" \t"), "=-") == 0 {
				t.Fatalf("%q has the formula %q", cell, part)
			}
		}
		if got := Unescape(cell); got != text {
			t.Fatalf("%q came back as %q", cell, got)
		}
	})
}

func TestDelimiter(t *testing.T) {
	for want, languages := range map[rune]string{
		',': "und en en-GB es-MX es-US ja",
		';': "de de-AT de-CH es es-AR fr fr-CA fr-CH",
	} {
		for lang := range strings.FieldsSeq(languages) {
			if got := Delimiter(language.MustParse(lang)); got != want {
				t.Errorf("%s: got %q, want %q", lang, got, want)
			}
		}
	}
}
