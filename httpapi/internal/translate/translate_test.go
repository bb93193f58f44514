package translate

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

func title(id string) string { return map[string]string{"c7": "Tea or coffee"}[id] }

func TestText(t *testing.T) {
	for _, tt := range []struct{ name, language, english, want string }{
		{"no arguments", "es", "is empty", "está vacío"},
		{"a message as an argument", "de", "is 3, but there are only 2", "ist 3, aber es gibt nur 2"},
		{
			"wrapped and joined", "de", `the hunt has 2 problems: line 4: id: is missing; title: is empty`,
			"die Rallye hat 2 Probleme: Zeile 4: id: fehlt; title: ist leer",
		},
		{"a clue's title", "de", "clue c7 has closed", "die Aufgabe „Tea or coffee“ ist geschlossen"},
		{"a clue's title in English", "en", `the hunt has no clue "c7"`, "the hunt has no clue “Tea or coffee”"},
		{"a clue without a title", "de", "clue c8 has closed", "die Aufgabe c8 ist geschlossen"},
		{"a quotation", "de", `"this or that" is listed twice`, "„this or that“ ist doppelt aufgeführt"},
		{"free text", "de", "must be one of any, all", "muss einer dieser Werte sein: any, all"},
		{
			"a title that contains the separator", "es",
			"A team that skips “St. Paul. Is empty” and other clues is left with too few points to open the next " +
				"clues. Lower the price, or the score that later clues need.",
			"Un equipo que salta «St. Paul. Is empty» y otras pruebas se queda sin puntos suficientes para abrir las " +
				"siguientes pruebas. Baja el coste o los puntos que piden las pruebas siguientes.",
		},
		{"an unknown message", "de", "the partition has no quorum", ""},
		{"an unknown message that begins like a format", "de", "the file is on fire", ""},
		{"an unknown part", "de", "is empty; the partition has no quorum", ""},
		{"too long", "de", "must be one of " + strings.Repeat("a", maxText), ""},
	} {
		got, ok := New(tt.language, title).Text(tt.english)
		if tt.want == "" && (ok || got != tt.english) || tt.want != "" && (!ok || got != tt.want) {
			t.Errorf("%s: got %q, %v; want %q", tt.name, got, ok, tt.want)
		}
	}

	if New("tlh", title) != nil {
		t.Error("got a translator for a language without a catalog")
	}
}

// TestNoFormatHidesAnother checks that a text of each format gets that format's translation.
func TestNoFormatHidesAnother(t *testing.T) {
	for format, m := range loadCatalog().byFormat {
		var args []string
		for i := range m.kinds {
			args = append(args, fmt.Sprint(i+1))
		}
		english := m.translations[source].fill(args)

		for language, translation := range m.translations {
			if got, _ := New(language, title).Text(english); got != translation.fill(args) && format != quotation {
				t.Errorf("%q in %s is %q, want %q", english, language, got, translation.fill(args))
			}
		}
	}
}

// TestRealMessages translates the golden files of other packages' tests. Unlike the source, they show whether an
// argument needs {1, text}.
func TestRealMessages(t *testing.T) {
	for _, pattern := range []string{"hunts/*.warnings", "hunts/bad/*.problems", "imports/*.txtar"} {
		names, _ := filepath.Glob("../../../testdata/" + pattern)
		if len(names) == 0 {
			t.Errorf("no file matches %s", pattern)
		}
		for _, name := range names {
			data, err := os.ReadFile(name)
			if err != nil {
				t.Fatal(err)
			}

			lines := string(data)
			if strings.HasSuffix(name, ".txtar") {
				_, lines, _ = strings.Cut(lines, "-- want report --\n")
				lines, _, _ = strings.Cut(lines, "\n-- ")
			}
			for line := range strings.SplitSeq(lines, "\n") {
				if line != "" && !reportHeading.MatchString(line) && !endsInMessage(line) {
					t.Errorf("%s: cannot translate %s", name, line)
				}
			}
		}
	}
}

// reportHeading matches the lines of an import's report that are no notes.
var reportHeading = regexp.MustCompile(`^(format|file|courses?) `)

// endsInMessage reports whether a line has a translation, apart from the path or the items that precede the message.
func endsInMessage(line string) bool {
	_, ok := New("de", title).Text(line)
	_, rest, hasPrefix := strings.Cut(line, ": ")
	return ok || hasPrefix && endsInMessage(rest)
}

func TestWorkIsLimited(t *testing.T) {
	ambiguous := strings.Repeat("a or b of c; ", maxText/14) + "and so on"
	translator := New("de", title)
	if got, ok := translator.Text(ambiguous); ok || got != ambiguous {
		t.Errorf("got %q, %v", got, ok)
	}
	if translator.steps > 2*maxSteps {
		t.Errorf("took %d steps", translator.steps)
	}
}
