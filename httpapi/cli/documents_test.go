package cli

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"cairn/httpapi/cli/internal/api"
	"cairn/httpapi/cli/internal/command"
	"cairn/httpapi/systemtest/doctest"
)

// commandTree returns a new tree, including the commands that cobra adds when it runs.
func commandTree() *cobra.Command {
	root := New(Config{}).root(&command.App{Version: "test"})
	root.InitDefaultHelpCmd()
	root.InitDefaultCompletionCmd()
	root.InitDefaultVersionFlag()
	return root
}

// TestDocumentedCommands parses every command line in the documents.
func TestDocumentedCommands(t *testing.T) {
	var names []string
	for _, cmd := range commandTree().Commands() {
		names = append(names, cmd.Name())
	}
	count := 0
	for _, d := range doctest.Load(t) {
		for i, code := range slices.Concat(d.Blocks, d.Spans) {
			if code.Language == "text" { // output
				continue
			}
			for _, args := range doctest.Commands(code.Text, "cairn", names) {
				count++
				if err := parseDocumented(args, i >= len(d.Blocks)); err != nil {
					t.Errorf("%s: cairn %s: %v", d.At(code.Line), strings.Join(args, " "), err)
				}
			}
		}
	}
	if count < 100 {
		t.Errorf("found only %d commands", count)
	}
}

// placeholder matches a word that stands for any value.
var placeholder = regexp.MustCompile(`^[A-Z][A-Z_:]*$|\$|\.\.\.|…`)

// parseDocumented checks a command line without running it. Words in brackets count as given.
// A partial line may lack arguments, required flags and the value of its last flag.
func parseDocumented(words []string, partial bool) error {
	var args []string
	for _, w := range words {
		if w != "..." && w != "…" && w != "[flags]" {
			args = append(args, strings.Trim(w, "[]"))
		}
	}
	if len(args) > 0 && placeholder.MatchString(args[0]) {
		return nil
	}
	root := commandTree()
	cmd, args, err := root.Find(command.ProtectLastArgument(root, args))
	if err != nil {
		return err
	}
	cmd.InitDefaultHelpFlag() // also merges the inherited flags
	flags := cmd.Flags()
	err = flags.ParseAll(args, func(f *pflag.Flag, value string) error {
		f.Changed = true
		if placeholder.MatchString(value) {
			return nil
		}
		return f.Value.Set(value)
	})
	if _, noValue := errors.AsType[*pflag.ValueRequiredError](err); err != nil && !(partial && noValue) {
		return err
	}
	args = flags.Args()
	if cmd.Name() == "api" && len(args) > 0 && !placeholder.MatchString(args[0]) && !api.IsOperation(args[0]) {
		return fmt.Errorf("there is no operation %q", args[0])
	}
	if flags.Changed("help") || (partial && len(args) == 0) {
		return nil
	}
	if !partial {
		return errors.Join(cmd.ValidateArgs(args), cmd.ValidateRequiredFlags())
	}
	for missing := range 5 {
		if cmd.ValidateArgs(slices.Concat(args, slices.Repeat([]string{"1"}, missing))) == nil {
			return nil
		}
	}
	return cmd.ValidateArgs(args)
}

func TestParseDocumented(t *testing.T) {
	for line, want := range map[string]string{ // whether it is valid in a block, and in a span
		"team add spring red --kind test":   "true true",
		"serve --data DIR [--partitions N]": "true true",
		"team add spring":                   "false true",
		"token create":                      "false true",
		"serve --debug":                     "false true",
		"team":                              "false true",
		"teams add spring red":              "false false",
		"team create spring red":            "false false",
		"team add spring red blue":          "false false",
		"team add spring red --color red":   "false false",
		"api getTeam -f team=red":           "true true",
		"api showTeam":                      "false false",
		"serve --partitions many":           "false false",
	} {
		args := strings.Fields(line)
		if got := fmt.Sprint(parseDocumented(args, false) == nil, parseDocumented(args, true) == nil); got != want {
			t.Errorf("%s: valid in a block and in a span: %s, want %s", line, got, want)
		}
	}
}
