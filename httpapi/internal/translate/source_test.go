package translate

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// sourceFiles have the messages that an organizer can meet in the console. The paths are relative to the module.
var sourceFiles = []string{
	"cluster/engine/blobs.go",
	"cluster/hunt/document/*.go",
	"cluster/hunt/document/*/*.go",
	"cluster/hunt/access/*.go",
	"cluster/hunt/archive/*.go",
	"cluster/hunt/changes/*.go",
	"cluster/hunt/compiled/*.go",
	"cluster/hunt/editor/*.go",
	"cluster/hunt/hunts/*.go",
	"cluster/hunt/input/*.go",
	"cluster/hunt/internal/leader/*.go",
	"cluster/hunt/media/*.go",
	"cluster/hunt/media/*/*.go",
	"cluster/hunt/notices/*.go",
	"cluster/hunt/organize/*.go",
	"cluster/hunt/play/*.go",
	"cluster/hunt/prizes/*.go",
	"cluster/hunt/standings/*.go",
	"cluster/hunt/teams/*.go",
	"cluster/hunt/webhook/*.go",
	"cluster/worker/errors.go",
	"fsm/controller/catalog/budget.go",
	"fsm/controller/catalog/creators.go",
	"fsm/controller/catalog/hunts.go",
	"fsm/controller/catalog/invitations.go",
	"fsm/controller/catalog/owners.go",
	"fsm/controller/catalog/quota.go",
	"fsm/controller/catalog/runs.go",
	"fsm/controller/catalog/tokens.go",
	"fsm/controller/catalog/webhooks.go",
	"fsm/notice.go",
	"fsm/game/*.go",
	"fsm/game/internal/state/*.go",
	"fsm/game/rules/category.go",
	"fsm/game/rules/division.go",
	"fsm/game/view/inbox.go",
	"httpapi/colleagues.go",
	"httpapi/imports.go",
	"httpapi/rosters.go",
	"httpapi/sheets.go",
	"httpapi/internal/authoring/*/*.go",
	"httpapi/internal/authoring/importer/*/*.go",
	"httpapi/internal/authoring/importer/internal/*/*.go",
	"httpapi/internal/geocoder/*.go",
	"httpapi/internal/results/report.go",
}

// skippedFile matches the files among them that are tests, lists of words or of number formats, or whose texts are
// for the documents.
var skippedFile = regexp.MustCompile(
	`(_test|/vocabulary|/answer/units|/answer/values|/workbook/builtin|/document/defaults|/document/fill)\.go$`,
)

// englishOnly lists the texts of sourceFiles that need no translation.
const englishOnly = "testdata/english.txt"

var (
	// prose matches a text that has a word and a space.
	prose = regexp.MustCompile(`(?s)\pL\pL.* | .*\pL\pL`)
	// internalCall matches the functions whose arguments no organizer reads.
	internalCall = regexp.MustCompile(`^(panic|impossible|violation|digestf|newReplacer|pattern|(lazy)?regexp\.\w+|` +
		`c\.Require|g\.derive|g\.newCode|strings\.(Contains|HasPrefix|TrimPrefix))$|\blog\.\w+$`)
	// codedError matches the kinds of errors for which the console has a sentence of its own.
	codedError = regexp.MustCompile(
		`^fsm\.(Internal|OutcomeUnknown|Overloaded|PreconditionFailed|RateLimited|Stale|Unauthenticated|Unavailable)$`,
	)
	// internalField matches the fields whose values are documentation.
	internalField = regexp.MustCompile(`^(schema|Help|Title)$`)
)

// sourceTexts are the strings of sourceFiles, as formats, each with the position of its first use.
type sourceTexts struct {
	files     *token.FileSet
	positions map[string]token.Position
	// flattened are the formats that package fmt, + or strings.Join turns into a string. Such a string does not know
	// its arguments, so it cannot be translated.
	flattened map[string]token.Position
}

func readSource(t *testing.T) sourceTexts {
	s := sourceTexts{
		files:     token.NewFileSet(),
		positions: map[string]token.Position{},
		flattened: map[string]token.Position{},
	}
	for _, pattern := range sourceFiles {
		names, _ := filepath.Glob("../../../" + pattern)
		if len(names) == 0 {
			t.Errorf("no file matches %s", pattern)
		}
		for _, name := range names {
			if skippedFile.MatchString(name) {
				continue
			}
			file, err := parser.ParseFile(s.files, name, nil, parser.SkipObjectResolution)
			if err != nil {
				t.Fatal(err)
			}
			ast.Inspect(file, s.visit)
		}
	}
	return s
}

func (s sourceTexts) visit(node ast.Node) bool {
	switch n := node.(type) {
	case *ast.CallExpr:
		function := types.ExprString(n.Fun)
		if function == "strings.Join" {
			s.add(n, operand+s.concatenate(n.Args[1])+operand)
		}
		if function == "fmt.Sprintf" || function == "fmt.Errorf" {
			s.flattened[s.concatenate(n.Args[0])] = s.files.Position(n.Pos())
		}
		hasCode := len(n.Args) > 0 && codedError.MatchString(types.ExprString(n.Args[0]))
		return !hasCode && !internalCall.MatchString(function)
	case *ast.KeyValueExpr:
		return !internalField.MatchString(types.ExprString(n.Key))
	case *ast.CompositeLit:
		return !slices.ContainsFunc(n.Elts, func(element ast.Expr) bool {
			field, ok := element.(*ast.KeyValueExpr)
			return ok && codedError.MatchString(types.ExprString(field.Value))
		})
	case *ast.Field:
		if n.Tag != nil {
			tag := reflect.StructTag(strings.Trim(n.Tag.Value, "`"))
			s.add(n, tag.Get("advice"))
			s.add(n, tag.Get("missing"))
		}
		return false
	case *ast.BinaryExpr:
		if n.Op == token.ADD {
			s.add(n, s.concatenate(n))
			return false
		}
	case *ast.BasicLit:
		s.add(n, s.concatenate(n))
	}
	return true
}

// operand stands for a part of a concatenation that is not a literal.
const operand = "\x00"

// concatenate returns the text of a sum of strings.
func (s sourceTexts) concatenate(e ast.Expr) string {
	if sum, ok := e.(*ast.BinaryExpr); ok && sum.Op == token.ADD {
		return s.concatenate(sum.X) + s.concatenate(sum.Y)
	}
	if literal, ok := e.(*ast.BasicLit); ok {
		text, _ := strconv.Unquote(literal.Value) // empty for a number
		return text
	}
	ast.Inspect(e, s.visit)
	return operand
}

var (
	// touchesWord matches an operand at either end that no space separates from the text. Such an operand is a
	// fragment with a space of its own, and the text is its argument.
	touchesWord = regexp.MustCompile(`^\x00+(\pL)|(\pL)\x00+$`)
	// continues matches a fragment that is appended to another text.
	continues = regexp.MustCompile(`^[ ,;]`)
)

// add records a text as a format. The texts that it is concatenated with become arguments.
func (s sourceTexts) add(at ast.Node, text string) {
	text = touchesWord.ReplaceAllString(text, "$1$2")
	if continues.MatchString(text) {
		text = operand + text
	}
	if strings.HasSuffix(text, " ") {
		text += operand
	}

	format := strings.ReplaceAll(text, operand, "%s")
	if format != text {
		s.flattened[format] = s.files.Position(at.Pos())
	}
	if _, seen := s.positions[format]; !seen {
		s.positions[format] = s.files.Position(at.Pos())
	}
}

// isMessage reports whether a format could be a message. A single word can be one too, but most are not.
func isMessage(format string) bool {
	return prose.MatchString(verbs.ReplaceAllString(format, "0")) && !strings.Contains(format, "\n")
}

func readEnglishOnly(t *testing.T) map[string]bool {
	data, err := os.ReadFile(englishOnly)
	if err != nil {
		t.Fatal(err)
	}
	formats := map[string]bool{}
	for line := range strings.Lines(string(data)) {
		if line = strings.TrimSuffix(line, "\n"); line != "" && !strings.HasPrefix(line, "# ") {
			formats[line] = true
		}
	}
	return formats
}

// TestTranslationsMatchSource reads the source, so that it covers the messages that no other test causes.
func TestTranslationsMatchSource(t *testing.T) {
	inSource := readSource(t).positions
	exempt := readEnglishOnly(t)
	byLanguage := readFiles()

	needed := map[string]bool{}
	for format := range inSource {
		if isMessage(format) && !exempt[format] {
			needed[format] = true
		}
	}
	for language, translations := range byLanguage {
		for format := range translations {
			// A format without words joins other messages, in many ways that the source does not show.
			if _, ok := inSource[format]; (hasWords(format) && !ok) || exempt[format] {
				t.Errorf("obsolete in %s.json: %q", language, format)
			} else {
				needed[format] = true
			}
		}
	}
	for format := range exempt {
		if _, ok := inSource[format]; !ok {
			t.Errorf("obsolete in %s: %q", englishOnly, format)
		}
	}

	for _, format := range slices.Sorted(maps.Keys(needed)) {
		var lacking []string
		for _, language := range slices.Sorted(maps.Keys(byLanguage)) {
			if byLanguage[language][format] == "" {
				lacking = append(lacking, language)
			}
		}
		if lacking != nil {
			t.Errorf("%s: missing in %v: %q", inSource[format], lacking, format)
		}
	}
	if t.Failed() {
		t.Logf("Translate a new message in translations/*.json. If the console cannot show it, add it to %s.",
			englishOnly)
	}
}

// TestMessagesKeepTheirArguments finds the messages whose translation could never be used.
func TestMessagesKeepTheirArguments(t *testing.T) {
	const titleOfControls = "%s or %s" // the importer also uses it for a clue's title, as in "Control 31 or 32"
	translations := readFiles()["de"]
	for format, position := range readSource(t).flattened {
		isTitle := format == titleOfControls && filepath.Base(position.Filename) == "iof.go"
		if hasWords(format) && translations[format] != "" && !isTitle {
			t.Errorf("%s: %q becomes a plain string; build it with message.New or message.Errorf", position, format)
		}
	}
}

// TestFormatsOfOneKeyAgree checks the formats that differ only in their verbs, as "no team %s" and "no team %q" do.
func TestFormatsOfOneKeyAgree(t *testing.T) {
	for language, translations := range readFiles() {
		byKey := map[string]string{}
		for format, translation := range translations {
			if other, ok := byKey[keyOf(format)]; ok && other != translation {
				t.Errorf("%s.json: %q is translated as %q and as %q", language, keyOf(format), other, translation)
			}
			byKey[keyOf(format)] = translation
		}
	}
}

func TestTranslationsAreNotEnglish(t *testing.T) {
	phrase := regexp.MustCompile(`\pL{2} \pL{2}`) // a single word is often the same in another language
	for language, translations := range readFiles() {
		for format, translation := range translations {
			words := placeholder.ReplaceAllString(translation, "")
			if words == verbs.ReplaceAllString(format, "") && phrase.MatchString(words) {
				t.Errorf("%s.json: %q is not translated", language, format)
			}
		}
	}
}

func TestTranslationsHaveTheirArguments(t *testing.T) {
	for language, translations := range readFiles() {
		for format, translation := range translations {
			var want []string
			for i, k := range loadIndex().byKey[keyOf(format)].kinds {
				if k == freeText { // in any language
					want = append(want, "{"+strconv.Itoa(i+1)+", text}")
				} else {
					want = append(want, "{"+strconv.Itoa(i+1)+"}")
				}
			}

			// An argument may not be repeated. A peer could nest that message in itself, and each level would double
			// the size of the translation.
			got := slices.Sorted(slices.Values(placeholder.FindAllString(translation, -1)))
			if !slices.Equal(got, want) {
				t.Errorf("%s.json: %q has the arguments %v, want %v", language, format, got, want)
			}
		}
	}
}
