package openapi

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"reflect"
	"regexp"
	"strings"
)

// comments maps "Type" and "Type.Field" to their comments in Go source, on one line.
type comments map[string]string

func readComments(source fs.FS) comments {
	c := comments{}
	names, _ := fs.Glob(source, "*.go") // the pattern is valid
	for _, name := range names {
		text, err := fs.ReadFile(source, name)
		if err != nil {
			panic(err)
		}
		file, err := parser.ParseFile(token.NewFileSet(), name, text, parser.ParseComments|parser.SkipObjectResolution)
		if err != nil {
			panic(err) // it has been compiled
		}
		for _, decl := range file.Decls {
			if decl, ok := decl.(*ast.GenDecl); ok && decl.Tok == token.TYPE {
				for _, spec := range decl.Specs {
					c.addType(decl, spec.(*ast.TypeSpec))
				}
			}
		}
	}
	return c
}

func (c comments) addType(decl *ast.GenDecl, spec *ast.TypeSpec) {
	c.add(spec.Name.Name, spec.Doc, decl.Doc)
	if body, ok := spec.Type.(*ast.StructType); ok {
		for _, f := range body.Fields.List {
			for _, name := range f.Names {
				c.add(spec.Name.Name+"."+name.Name, f.Comment, f.Doc)
			}
		}
	}
}

// add stores the first comment that is not nil.
func (c comments) add(key string, groups ...*ast.CommentGroup) {
	for _, g := range groups {
		if g != nil {
			c[key] = strings.Join(strings.Fields(g.Text()), " ")
			return
		}
	}
}

// ofType returns the description of a struct type, or "".
func (c comments) ofType(t reflect.Type) string { return describe(t, t.Name(), c[t.Name()]) }

// ofField returns the description of a field of t, or "".
func (c comments) ofField(t reflect.Type, name string) string {
	return describe(t, name, c[t.Name()+"."+name])
}

var (
	goName = regexp.MustCompile(`\b[A-Z]\w*`)
	// noun matches what follows "Name is" in a comment that defines Name.
	noun = regexp.MustCompile(`^(an?|the|one|how|what|when|why|who|whether|true|false|those|present|absent|set) `)
)

// describe rewrites the comment on name, which is t or one of its fields, as Markdown. "Score is
// the sum of Points" becomes "The sum of `points`."
func describe(t reflect.Type, name, comment string) string {
	if comment == "" {
		return ""
	}
	for _, verb := range []string{" is ", " are "} {
		if rest, ok := strings.CutPrefix(comment, name+verb); ok && noun.MatchString(rest) {
			comment = rest
		}
	}
	comment = goName.ReplaceAllStringFunc(comment, func(word string) string {
		if f, ok := t.FieldByName(word); ok && word != t.Name() && jsonName(f) != "" {
			return "`" + jsonName(f) + "`"
		}
		return word
	})
	return strings.ToUpper(comment[:1]) + strings.TrimSuffix(comment[1:], ".") + "."
}
