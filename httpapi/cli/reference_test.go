package cli

import (
	"cmp"
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"cairn/fsm"
	"cairn/httpapi/cli/internal/command"
	"cairn/httpapi/systemtest/doctest"
)

// TestCommandReference generates docs/reference/commands.md from the command tree.
func TestCommandReference(t *testing.T) {
	root := commandTree()
	serve, _, _ := root.Find([]string{"serve"})
	status, _, _ := root.Find([]string{"status"})
	var r doctest.Reference
	r.Paragraph("# Commands")
	r.Paragraph(
		"`cairn COMMAND --help` has longer descriptions and examples. A flag overrides its environment variable, which\n" +
			"overrides the key with the flag's name in the `--config` file. Data goes to stdout, and everything else to stderr.",
	)
	r.Paragraph(
		"## Common flags\n\nEvery command has `--config` and `--output`, and commands that call a cluster have all of these.",
	)
	common := flagTable(&r, status, root.PersistentFlags(), status.PersistentFlags())
	r.Paragraph("## Flags of a node\n\n`cairn serve` and `cairn join` have these flags.")
	node := flagTable(&r, serve, serve.LocalFlags())
	for _, g := range root.Groups() {
		r.Paragraph("## %s", strings.TrimSuffix(g.Title, ":"))
		r.Table("command", "description and flags")
		for _, cmd := range root.Commands() {
			_, isNode := cmd.Annotations[command.OwnSettings]
			switch {
			case cmd.GroupID != g.ID:
			case isNode:
				commandRows(&r, cmd, node)
			default:
				commandRows(&r, cmd, common)
			}
		}
	}
	r.Paragraph("## Exit codes")
	exitTable(t, &r)
	r.Check(t, "commands.md", *update)
}

// flagTable lists flags of cmd with their variables, and returns their syntax.
func flagTable(r *doctest.Reference, cmd *cobra.Command, sets ...*pflag.FlagSet) (listed []string) {
	r.Table("flag", "variable", "description")
	for _, set := range sets {
		set.VisitAll(func(f *pflag.Flag) {
			syntax, usage := describeFlag(f)
			variable := ""
			if command.IsSetting(cmd, f) || f.Name == "config" {
				variable = doctest.Spans(command.EnvName(command.SettingOf(f)))
			}
			if !f.Hidden {
				r.Row(syntax, variable, usage)
			}
			listed = append(listed, syntax)
		})
	}
	return listed
}

// commandRows lists cmd and its subcommands, each with the flags that are not listed already.
func commandRows(r *doctest.Reference, cmd *cobra.Command, listed []string) {
	if cmd.Hidden {
		return
	}
	isGroup := cmd.HasSubCommands() && (!cmd.Runnable() || cmd.ValidateArgs(nil) != nil)
	if !isGroup {
		lines := []string{cmd.Short + "."}
		for _, set := range []*pflag.FlagSet{cmd.LocalFlags(), cmd.InheritedFlags()} {
			set.VisitAll(func(f *pflag.Flag) {
				syntax, usage := describeFlag(f)
				if !f.Hidden && !slices.Contains(listed, syntax) && cmd.Root().PersistentFlags().Lookup(f.Name) == nil {
					if command.IsSetting(cmd, f) {
						usage += " (" + doctest.Spans(command.EnvName(command.SettingOf(f))) + ")"
					}
					lines = append(lines, syntax+": "+usage)
				}
			})
		}
		r.Row(doctest.Spans(strings.TrimSuffix(cmd.UseLine(), " [flags]")), strings.Join(lines, "<br>"))
	}
	for _, sub := range cmd.Commands() {
		commandRows(r, sub, listed)
	}
}

var (
	markdownEscaper = strings.NewReplacer("*", `\*`, "<", `\<`)
	variableNote    = regexp.MustCompile(` [(\[]\$?CAIRN_\w+[)\]]$`)
)

func describeFlag(f *pflag.Flag) (syntax, usage string) {
	value, usage := pflag.UnquoteUsage(f)
	syntax = strings.TrimSpace("--" + f.Name + " " + strings.Replace(value, "duration", "DURATION", 1))
	if f.Shorthand != "" {
		syntax = "-" + f.Shorthand + ", " + syntax
	}
	usage = markdownEscaper.Replace(variableNote.ReplaceAllString(usage, ""))
	if def := strings.Trim(f.DefValue, "[]"); !slices.Contains([]string{"", "0", "0s", "false"}, def) {
		usage += " (default " + doctest.Spans(def) + ")"
	}
	return doctest.Spans(syntax), usage
}

// exitTable lists the constants named exit... with their comments, and the errors that map to each.
func exitTable(t *testing.T, r *doctest.Reference) {
	r.Table("code", "meaning", "[errors](api.md#errors) that cause it")
	server, _ := filepath.Glob("../server/*.go") // the pattern is valid
	for _, name := range append([]string{"internal/command/exit.go"}, server...) {
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.ParseComments)
		if err != nil {
			t.Fatal(err)
		}
		for n := range ast.Preorder(file) {
			spec, ok := n.(*ast.ValueSpec)
			if !ok || !strings.HasPrefix(strings.ToLower(spec.Names[0].Name), "exit") || len(spec.Values) == 0 {
				continue
			}
			code, ok := spec.Values[0].(*ast.BasicLit)
			if !ok {
				continue
			}
			meaning := strings.TrimPrefix(cmp.Or(spec.Comment, spec.Doc).Text(), spec.Names[0].Name+":")
			if meaning == "" {
				t.Errorf("%s: %s needs a comment", name, spec.Names[0])
			}
			var kinds []string
			for _, kind := range fsm.Kinds() {
				if !kind.Redirects() && strconv.Itoa(command.ExitByKind(kind)) == code.Value {
					kinds = append(kinds, kind.String())
				}
			}
			r.Row(code.Value, strings.Join(strings.Fields(meaning), " "), doctest.Spans(kinds...))
		}
	}
}
