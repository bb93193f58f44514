package api

import (
	"cmp"
	"encoding"
	"encoding/json"
	"reflect"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"cairn/httpapi/cli/internal/command"
	"cairn/httpapi/cli/internal/term"
	"cairn/httpapi/rest"
)

// maxSuggestions limits the similar ids in the error for an unknown operation.
const maxSuggestions = 8

// operations returns all operations, sorted by path and method.
func operations() []*rest.Operation {
	ops := rest.Operations()
	slices.SortFunc(ops, func(a, b *rest.Operation) int {
		return cmp.Or(strings.Compare(a.Path, b.Path), strings.Compare(a.Method, b.Method))
	})
	return ops
}

// findOperation returns the operation with the given id, or a usage error that names similar ones.
func findOperation(id string) (*rest.Operation, error) {
	ops := operations()
	if i := slices.IndexFunc(ops, func(op *rest.Operation) bool { return op.ID == id }); i >= 0 {
		return ops[i], nil
	}

	if tokenSecret.MatchString(id) { // the messages below repeat the id
		return nil, command.Usagef("the first argument names an operation; give a token with --token")
	}

	// Cobra finds misspellings only among subcommands, so each id becomes one.
	ids := &cobra.Command{SuggestionsMinimumDistance: 2}
	for _, op := range ops {
		ids.AddCommand(&cobra.Command{Use: op.ID, Run: func(*cobra.Command, []string) {}})
	}
	similar := ids.SuggestionsFor(id)
	for _, op := range ops {
		if strings.Contains(strings.ToLower(op.ID), strings.ToLower(id)) && !slices.Contains(similar, op.ID) {
			similar = append(similar, op.ID)
		}
	}

	if len(similar) == 0 {
		return nil, command.Usagef(`there is no operation %q; "cairn api" lists them`, id)
	}
	similar = similar[:min(len(similar), maxSuggestions)]
	return nil, command.Usagef(`there is no operation %q; similar: %s; "cairn api" lists all`,
		id, strings.Join(similar, ", "))
}

// IsOperation reports whether an operation has the given id.
func IsOperation(id string) bool {
	_, err := findOperation(id)
	return err == nil
}

// completeOperation completes the id of an operation in a shell.
func completeOperation(_ *cobra.Command, args []string, prefix string) ([]string, cobra.ShellCompDirective) {
	var ids []string
	for _, op := range operations() {
		if len(args) == 0 && strings.HasPrefix(op.ID, prefix) {
			ids = append(ids, op.ID+"\t"+op.Summary)
		}
	}
	return ids, cobra.ShellCompDirectiveNoFileComp
}

// summary is an operation in the output of -o json.
type summary struct {
	ID      string `json:"id"`
	Method  string `json:"method"`
	Path    string `json:"path"`
	Summary string `json:"summary"`
}

func listOperations(a *command.App) error {
	var list []summary
	table := term.NewTable("=OPERATION", "METHOD", "PATH", "SUMMARY")
	for _, op := range operations() {
		list = append(list, summary{ID: op.ID, Method: op.Method, Path: op.Path, Summary: op.Summary})
		table.Add(op.ID, op.Method, op.Path, op.Summary)
	}
	return a.Print(map[string][]summary{"operations": list}, func(p *term.Page) { p.Table(table) })
}

// describeOperation prints the help of one operation. Like all help, it is text in either output format.
func describeOperation(a *command.App, id string) error {
	op, err := findOperation(id)
	if err != nil {
		return err
	}

	p := term.NewPage(term.NewScreen(a.Stdout, a.Getenv))
	p.Printf("%s %s\n\n%s.\n", op.Method, op.Path, op.Summary)
	if op.Doc != "" {
		p.Printf("%s\n", op.Doc)
	}
	if len(op.Params) > 0 || len(bodyFields(op)) > 0 {
		p.Printf("\n")
		p.Table(fieldTable(op))
	}

	p.Printf("\n")
	if body := wholeBody(op); body != "" {
		p.Printf("The body is %s; give it with --input.\n", body)
	}
	if len(op.Headers) > 0 {
		p.Printf("Headers for -H: %s.\n", strings.Join(op.Headers, ", "))
	}
	if opensSocket(op) {
		p.Printf("This command cannot open a WebSocket.\n")
	}
	p.Printf("Every node describes the fields and the response at /docs.\n")
	return p.Flush()
}

// fieldTable lists the names that -f and -F accept for op.
func fieldTable(op *rest.Operation) *term.Table {
	table := term.NewTable("=NAME", "IN", "TYPE", "REQUIRED", "VALUES")
	for _, p := range op.AllParams() {
		in := "query"
		if p.InPath {
			in = "path"
		}
		table.Add(p.Name, in, jsonType(p.Field.Type), p.Required, term.OrDash(strings.Join(p.Enum, ",")))
	}
	for _, f := range bodyFields(op) {
		table.Add(f.name, "body", f.jsonType, f.required, term.OrDash(f.enum))
	}
	return table.WithoutEmpty("VALUES")
}

// wholeBody describes a body that only --input can supply. It returns "" for a JSON object, or for no body.
func wholeBody(op *rest.Operation) string {
	switch {
	case op.TakesFile:
		return "a file to upload"
	case op.TakesDocument:
		return "a hunt in JSON or YAML"
	case op.Batch:
		return "one JSON object per line"
	}
	return ""
}

// bodyField is a field at the top level of a JSON body.
type bodyField struct {
	name     string
	jsonType string
	required bool
	enum     string // the permitted values, separated by commas
}

// bodyFields returns the fields that -f and -F can set in the body of op.
func bodyFields(op *rest.Operation) []bodyField {
	if op.In == nil || wholeBody(op) != "" {
		return nil
	}

	var fields []bodyField
	for _, f := range reflect.VisibleFields(op.In) {
		name, options, _ := strings.Cut(f.Tag.Get("json"), ",")
		embeddedInHidden := op.In.Field(f.Index[0]).Tag.Get("json") == "-"
		if name == "" || name == "-" || embeddedInHidden {
			continue
		}
		fields = append(fields, bodyField{
			name:     name,
			jsonType: jsonType(f.Type),
			required: !strings.Contains(options, "omit"), // omitempty or omitzero, as in the OpenAPI document
			enum:     f.Tag.Get("enum"),
		})
	}
	return fields
}

// anyJSON is the type of a field that holds any JSON value.
const anyJSON = "any"

// jsonType returns the name in JSON Schema of the type that encodes t, or anyJSON.
func jsonType(t reflect.Type) string {
	if t.Kind() == reflect.Pointer {
		t = t.Elem()
	}

	zero := reflect.Zero(t)
	switch {
	case t.Kind() == reflect.String, reflect.PointerTo(t).Implements(reflect.TypeFor[encoding.TextUnmarshaler]()):
		return "string"
	case t.Kind() == reflect.Interface, reflect.PointerTo(t).Implements(reflect.TypeFor[json.Unmarshaler]()):
		return anyJSON
	case t.Kind() == reflect.Bool:
		return "boolean"
	case zero.CanInt(), zero.CanUint():
		return "integer"
	case zero.CanFloat():
		return "number"
	case t.Kind() == reflect.Slice, t.Kind() == reflect.Array:
		return "array"
	}
	return "object"
}
