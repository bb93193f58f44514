package conventions

import (
	"cmp"
	"errors"
	"fmt"
	"go/ast"
	"go/build"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// storedTypes are stored, and so are all commands and events and whatever these contain. Any other
// struct with keys is sent.
var storedTypes = map[string][]string{
	"cluster/hunt/document":     {"Document"},
	"cluster/hunt/notices":      {"Notice"},
	"cluster/hunt/webhook":      {"storedConfig", "Progress"},
	"cluster/internal/oldimage": {"termRecord", "uptimeRecord"},
	"fsm/controller":            {"logEntry", "metadata"},
	"fsm/controller/catalog":    {"Hunt", "Delivery", "document", "sessionList"},
	"fsm/controller/table":      {"Partition", "Backups"},
	"fsm/game":                  {"storedState", "phoneReport"},
	"fsm/game/internal/state":   {"History"},
	"fsm/game/rules":            {"Hunt"},
	"fsm/partition": {
		"Kind", "Info", "Installation", "addBlobBody", "expireBody", "splitBody", "snapshotHeader", "huntHeader",
		"Cell", "unloadBody", "loadBody", "stubHeader", "NewNotice",
	},
	"fsm/audit": {"Record"},
}

// registries match the declarations that give a type its number. Those of one registry may be in several directories.
var registries = []struct {
	use, dir, name string
	row            *regexp.Regexp
}{
	{"stored", "fsm/controller", "fsm/controller.commands", controllerRow},
	{"stored", "fsm/controller/table", "fsm/controller.commands", controllerRow},
	{"stored", "fsm/controller/catalog", "fsm/controller.commands", controllerRow},
	{
		"stored", "fsm/game", "fsm/game.commands",
		regexp.MustCompile(`registerCommand\[(?<type>\w+)]\((?:kind\(|[^}]*number: +)(?<number>\w+)`),
	},
	{
		"stored", "fsm/game", "fsm/game.events",
		regexp.MustCompile(`registerEvent\[(?<type>\w+)][^}]*number: +(?<number>\w+)`),
	},
	{"sent", "fsm/game/view", "fsm/game/view.queries", queryRow},
	{"sent", "fsm/game", "fsm/game.queries", queryRow},
}

var controllerRow = regexp.MustCompile(`(?<type>\w+)\) Kind\(\) [^}]*Number: (?<number>\d+)`)

var queryRow = regexp.MustCompile(`(?<type>\w+)\) Number\(\) .*\{\s+return (?<number>\w+)`)

// stubs declare what formats use of packages outside this module, which would take long to load.
var stubs = map[string]string{
	"time":                           "package time; type Duration int64; type Time struct{}",
	"crypto/sha256":                  "package sha256; const Size = 32",
	"go.opentelemetry.io/otel/trace": "package trace; type TraceID [16]byte; type SpanID [8]byte",
}

// formatLister reads declarations from the source, because reflection reaches neither unexported
// types nor constants.
type formatLister struct {
	t        *testing.T
	files    *token.FileSet
	packages map[string]*types.Package // by directory
	texts    map[string]string         // likewise
	levels   map[string]int            // the results of FeatureLevel methods, by "TYPE" or "TYPE VALUE"

	use      string
	listed   map[string]bool
	embedded map[string]bool // the structs whose fields were listed under another
	items    []item

	inDocument bool // the fields that are being listed belong to a hunt's document
}

func listFormats(t *testing.T) []item {
	l := &formatLister{
		t: t, files: token.NewFileSet(),
		packages: map[string]*types.Package{}, texts: map[string]string{},
		levels: map[string]int{}, listed: map[string]bool{}, embedded: map[string]bool{},
	}
	if _, err := l.Import(module + "/httpapi/server"); err != nil {
		t.Fatal(err)
	}
	l.use = "stored"
	for dir, names := range storedTypes {
		for _, name := range names {
			l.describe(l.lookup(dir, name).Type())
		}
	}
	for _, r := range registries {
		l.use = r.use
		l.addRegistry(r.dir, r.name, r.row)
	}
	l.describe(l.lookup("cluster/internal/rpc", "ID").Type())
	for _, pkg := range l.packages {
		for _, name := range pkg.Scope().Names() {
			declared, ok := pkg.Scope().Lookup(name).(*types.TypeName)
			if ok && hasTag(declared.Type(), "keyasint") && !l.embedded[declared.Type().String()] {
				l.describe(declared.Type())
			}
		}
	}
	slices.SortFunc(l.items, func(a, b item) int {
		return cmp.Compare(fmt.Sprintf("%s %3s", a.parent, a.key), fmt.Sprintf("%s %3s", b.parent, b.key))
	})
	return l.items
}

// Import loads the declarations of a package of this module, or a stub. Errors from the
// absence of other packages are ignored.
func (l *formatLister) Import(path string) (*types.Package, error) {
	dir, local := strings.CutPrefix(path, module+"/")
	if pkg := l.packages[dir]; pkg != nil {
		return pkg, nil
	}
	var parsed []*ast.File
	parse := func(name, text string) {
		l.texts[dir] += text
		file, err := parser.ParseFile(l.files, name, text, parser.SkipObjectResolution)
		if err != nil {
			l.t.Fatal(err)
		}
		l.index(dir, file)
		parsed = append(parsed, file)
	}
	switch {
	case stubs[path] != "":
		parse(path, stubs[path])
	case !local:
		return nil, errors.ErrUnsupported
	default:
		pkg, err := build.ImportDir(filepath.Join(repository, dir), 0)
		if err != nil {
			return nil, err
		}
		for _, name := range pkg.GoFiles {
			text, err := os.ReadFile(filepath.Join(pkg.Dir, name))
			if err != nil {
				return nil, err
			}
			parse(name, string(text))
		}
	}
	conf := types.Config{Importer: l, IgnoreFuncBodies: true, Error: func(error) {}}
	l.packages[dir], _ = conf.Check(dir, l.files, parsed, nil)
	return l.packages[dir], nil
}

// index records a file's FeatureLevel methods.
func (l *formatLister) index(dir string, file *ast.File) {
	for _, decl := range file.Decls {
		if f, ok := decl.(*ast.FuncDecl); ok && f.Recv != nil && f.Name.Name == "FeatureLevel" {
			l.indexLevels(dir+"."+strings.TrimPrefix(types.ExprString(f.Recv.List[0].Type), "*"), f.Body.List)
		}
	}
}

// indexLevels understands "return 2", and a switch whose cases are that.
func (l *formatLister) indexLevels(name string, body []ast.Stmt) {
	for _, stmt := range body {
		switch stmt := stmt.(type) {
		case *ast.ReturnStmt:
			l.levels[name], _ = strconv.Atoi(types.ExprString(stmt.Results[0]))
		case *ast.SwitchStmt:
			l.indexLevels(name, stmt.Body.List)
		case *ast.CaseClause:
			for _, value := range stmt.List {
				l.indexLevels(name+" "+strings.Trim(types.ExprString(value), `"`), stmt.Body)
			}
		}
	}
}

func (l *formatLister) add(parent, key, name, typ string, level int) {
	if strings.Contains(typ, "invalidtype") {
		l.t.Errorf("the type of %s.%s needs a stub", parent, name)
	}
	l.items = append(l.items, item{l.use, parent, key, name, typ, cmp.Or(level, 1)})
}

func (l *formatLister) lookup(dir, name string) types.Object {
	if l.packages[dir] == nil || l.packages[dir].Scope().Lookup(name) == nil {
		l.t.Fatalf("%s does not declare %s", dir, name)
	}
	return l.packages[dir].Scope().Lookup(name)
}

func (l *formatLister) addRegistry(dir, name string, row *regexp.Regexp) {
	rows := row.FindAllStringSubmatch(l.texts[dir], -1)
	if len(rows) == 0 {
		l.t.Fatalf("nothing in %s matches %v", dir, row)
	}
	if call, _ := row.LiteralPrefix(); call != "" && strings.Count(l.texts[dir], "\t"+call) > len(rows) {
		l.t.Errorf("%v misses some of the %s in %s", row, name, dir)
	}
	for _, m := range rows {
		number, err := types.Eval(l.files, l.packages[dir], token.NoPos, m[row.SubexpIndex("number")])
		if err != nil {
			l.t.Fatal(err)
		}
		declared := l.lookup(dir, m[row.SubexpIndex("type")]).Type()
		typ := l.describe(declared)
		// The method Number of a query names its result.
		method, _, _ := types.LookupFieldOrMethod(declared, false, nil, "Number")
		if l.use == "sent" {
			result := method.Type().(*types.Signature).Results().At(0).Type().(*types.Named).TypeArgs().At(0)
			typ += "->" + l.describe(result)
		}
		level := l.levels[typ]
		if promoted, path, _ := types.LookupFieldOrMethod(declared, true, nil, "FeatureLevel"); len(path) > 1 {
			level = l.levels[promoted.(*types.Func).Signature().Recv().Type().String()]
		}
		l.add(name, number.Value.String(), "-", typ, level)
	}
}

// describe returns what matters of a type for its encoding, and lists the types that it contains.
func (l *formatLister) describe(t types.Type) string {
	switch t := types.Unalias(t).(type) {
	case *types.Pointer:
		return "*" + l.describe(t.Elem())
	case *types.Slice:
		return "[]" + l.describe(t.Elem())
	case *types.Array:
		if t.Elem() == types.Typ[types.Int] { // counts by an enumeration, which a decoder pads or truncates
			return "[]int"
		}
		return fmt.Sprintf("[%d]%s", t.Len(), l.describe(t.Elem()))
	case *types.Map:
		return "map[" + l.describe(t.Key()) + "]" + l.describe(t.Elem())
	case *types.Named:
		name := strings.ReplaceAll(t.String(), " ", "")
		listedAs := name
		if l.inDocument && hasTag(t, `field:"`) && hasTag(t, `cbor:"`) {
			listedAs += " in a document" // settings that the rules share are also listed by their keys
		}
		first := !l.listed[listedAs]
		l.listed[listedAs] = true
		if s, ok := t.Underlying().(*types.Struct); ok {
			if first {
				l.addFields(name, s)
			}
			return name
		}
		if first && types.Identical(t.Underlying(), types.Typ[types.Uint8]) && name != "fsm/feature.Level" {
			l.addValues(name, t)
		}
		return l.describe(t.Underlying())
	case *types.Interface:
		return "any"
	}
	return strings.ReplaceAll(t.String(), " ", "")
}

func hasTag(t types.Type, text string) bool {
	s, _ := t.Underlying().(*types.Struct)
	for i := 0; s != nil && i < s.NumFields(); i++ {
		if strings.Contains(s.Tag(i), text) {
			return true
		}
	}
	return false
}

// addFields lists fields by their CBOR key, their name in a document or, if they are compact, their Go name.
func (l *formatLister) addFields(parent string, s *types.Struct) {
	inDocument := l.inDocument
	defer func() { l.inDocument = inDocument }()

	l.inDocument = hasTag(s, `field:"`) && (inDocument || !hasTag(s, `cbor:"`))
	if l.inDocument {
		l.addFieldsBy("field", parent, s)
	} else {
		l.addFieldsBy("cbor", parent, s)
	}
}

// addFieldsBy lists fields by one of their tags.
func (l *formatLister) addFieldsBy(tagName, parent string, s *types.Struct) {
	for i := range s.NumFields() {
		f := s.Field(i)
		tag := reflect.StructTag(s.Tag(i))
		if isEncodedInPlace(f, tag) {
			l.embedded[f.Type().String()] = true
			l.addFieldsBy(tagName, parent, f.Type().Underlying().(*types.Struct))
			continue
		}

		key, options, _ := strings.Cut(tag.Get(tagName), ",")
		if key == "-" || (tagName == "field" && tag.Get("field") == "") {
			continue
		}
		level, err := strconv.Atoi(cmp.Or(tag.Get("level"), "1"))
		if err != nil {
			l.t.Errorf("the level of %s.%s: %v", parent, f.Name(), err)
		}
		if level > 1 && (tag.Get("default") != "" || options == "always" || options == "required") {
			l.t.Errorf("%s.%s has a level, so it must be zero in a document that lacks it", parent, f.Name())
		}

		key = cmp.Or(key, f.Name())
		l.add(parent, key, f.Name(), l.describe(f.Type()), level)
		if tagName == "cbor" && tag.Get("field") != "" {
			continue // only the document has the words
		}
		for word := range strings.FieldsSeq(tag.Get("enum")) {
			l.add(parent, key+"="+word, "-", "value", max(level, l.levels[f.Type().String()+" "+word]))
		}
	}
}

// isEncodedInPlace reports whether a field embeds a struct whose fields are encoded as those of the embedding struct.
func isEncodedInPlace(f *types.Var, tag reflect.StructTag) bool {
	return f.Embedded() && tag == "" && (hasTag(f.Type(), `field:"`) || hasTag(f.Type(), "keyasint"))
}

// addValues lists the constants of an enumeration, except for one that marks its end, whose value changes. That is
// named like verdictEnd, or is the plural of the type.
func (l *formatLister) addValues(parent string, t *types.Named) {
	scope := t.Obj().Pkg().Scope()
	for _, name := range scope.Names() {
		c, ok := scope.Lookup(name).(*types.Const)
		end := (!token.IsExported(name) && strings.HasSuffix(name, "End")) || name == t.Obj().Name()+"s"
		if ok && c.Type() == t && !end {
			l.add(parent, c.Val().String(), name, "value", l.levels[parent+" "+name])
		}
	}
}
