package main

import (
	"cmp"
	"go/ast"
	"go/parser"
	"go/token"
	"path"
	"path/filepath"
	"reflect"
	"regexp"
	"strings"
)

// source reads what reflection does not know about a type from its Go files: comments, aliases and constants.
//
// A body may be a type of the game, to which package rest gives the API's name by an alias. The alias's name and
// comment then replace the type's own. The comments of fields are always those of the declaration.
type source struct {
	module    string              // the directory of go.mod
	loaded    map[string]bool     // by import path
	comments  map[string]string   // by "PATH.Type" and "PATH.Type.Field", on one line
	constants map[string][]string // the values of a string type, by "PATH.Type", in order of declaration
	aliases   map[string]string   // the name in package rest, by "PATH.Type"
}

const restPackage = "cairn/httpapi/rest"

func newSource(module string) *source {
	s := &source{
		module:    module,
		loaded:    map[string]bool{},
		comments:  map[string]string{},
		constants: map[string][]string{},
		aliases:   map[string]string{},
	}
	s.load(restPackage)
	return s
}

// key returns "PATH.Type", and makes sure that the type's package has been read.
func (s *source) key(t reflect.Type) string {
	s.load(t.PkgPath())
	return t.PkgPath() + "." + t.Name()
}

func (s *source) load(pkg string) {
	dir, ours := strings.CutPrefix(pkg, "cairn/")
	if !ours || s.loaded[pkg] {
		return
	}
	s.loaded[pkg] = true

	names, _ := filepath.Glob(filepath.Join(s.module, dir, "*.go")) // the pattern is valid
	for _, name := range names {
		if strings.HasSuffix(name, "_test.go") {
			continue
		}
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.ParseComments|parser.SkipObjectResolution)
		if err != nil {
			panic(err) // it has been compiled
		}
		s.addFile(pkg, file)
	}
}

func (s *source) addFile(pkg string, file *ast.File) {
	for _, decl := range file.Decls {
		decl, ok := decl.(*ast.GenDecl)
		if !ok {
			continue
		}
		for _, spec := range decl.Specs {
			switch spec := spec.(type) {
			case *ast.TypeSpec:
				doc := spec.Doc
				if !decl.Lparen.IsValid() { // the comment of a group describes none of its types
					doc = decl.Doc
				}
				s.addComment(pkg+"."+spec.Name.Name, doc)
				s.addFields(pkg, spec)
				if pkg == restPackage {
					s.addAlias(file, spec)
				}
			case *ast.ValueSpec:
				if decl.Tok == token.CONST {
					s.addConstant(pkg, spec)
				}
			}
		}
	}
}

func (s *source) addFields(pkg string, spec *ast.TypeSpec) {
	if body, ok := spec.Type.(*ast.StructType); ok {
		for _, f := range body.Fields.List {
			for _, name := range f.Names {
				s.addComment(pkg+"."+spec.Name.Name+"."+name.Name, f.Comment, f.Doc)
			}
		}
	}
}

// addComment stores the first comment that is not nil.
func (s *source) addComment(key string, groups ...*ast.CommentGroup) {
	for _, g := range groups {
		if g != nil {
			s.comments[key] = strings.Join(strings.Fields(g.Text()), " ")
			return
		}
	}
}

// addAlias records a declaration of the form "type Name = pkg.Type".
func (s *source) addAlias(file *ast.File, spec *ast.TypeSpec) {
	target, qualified := spec.Type.(*ast.SelectorExpr)
	if !spec.Assign.IsValid() || !qualified {
		return
	}
	for _, imported := range file.Imports {
		pkg := strings.Trim(imported.Path.Value, `"`)
		if path.Base(pkg) == target.X.(*ast.Ident).Name {
			s.aliases[pkg+"."+target.Sel.Name] = spec.Name.Name
		}
	}
}

// addConstant records a declaration of the form `Name Type = "value"`.
func (s *source) addConstant(pkg string, spec *ast.ValueSpec) {
	typeName, typed := spec.Type.(*ast.Ident)
	if !typed || len(spec.Values) != 1 {
		return
	}
	if value, ok := spec.Values[0].(*ast.BasicLit); ok && value.Kind == token.STRING {
		key := pkg + "." + typeName.Name
		s.constants[key] = append(s.constants[key], strings.Trim(value.Value, `"`))
	}
}

// name returns the name of a type in the API.
func (s *source) name(t reflect.Type) string { return cmp.Or(s.aliases[s.key(t)], t.Name()) }

// describeType returns the description of a struct type, or "".
func (s *source) describeType(t reflect.Type) string {
	comment := s.comments[s.key(t)]
	if alias := s.aliases[s.key(t)]; alias != "" {
		comment = cmp.Or(s.comments[restPackage+"."+alias], comment)
	}
	return describe(t, s.name(t), s.name(t), comment)
}

// fieldComment returns the comment of a field of t as it is written, or "".
func (s *source) fieldComment(t reflect.Type, field string) string {
	return s.comments[s.key(t)+"."+field]
}

// describeField returns the description of a field of t, or "".
func (s *source) describeField(t reflect.Type, field string) string {
	return describe(t, s.name(t), field, s.fieldComment(t, field))
}

var (
	goName = regexp.MustCompile(`\b[A-Z]\w*`)
	// noun matches what follows "Name is" in a comment that defines Name.
	noun = regexp.MustCompile(`^(an?|the|one|how|what|when|why|who|whether|true|false|those|present|absent|set) `)
)

// describe rewrites the comment on name, which is t or one of its fields, as Markdown. "Score is
// the sum of Points" becomes "The sum of `points`."
func describe(t reflect.Type, typeName, name, comment string) string {
	if comment == "" {
		return ""
	}
	for _, verb := range []string{" is ", " are "} {
		if rest, ok := strings.CutPrefix(comment, name+verb); ok && noun.MatchString(rest) {
			comment = rest
		}
	}
	comment = goName.ReplaceAllStringFunc(comment, func(word string) string {
		f, isField := t.FieldByName(word)
		if isField && word != typeName && jsonName(f) != "" && jsonName(f) != "-" {
			return "`" + jsonName(f) + "`"
		}
		return word
	})
	return strings.ToUpper(comment[:1]) + strings.TrimSuffix(comment[1:], ".") + "."
}
