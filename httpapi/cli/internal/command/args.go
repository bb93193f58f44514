package command

import (
	"fmt"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// argumentNames returns the words of a command's usage between its name and its first flag.
func argumentNames(cmd *cobra.Command) []string {
	words := strings.Fields(cmd.Use)[1:]
	for i, word := range words {
		if strings.HasPrefix(word, "-") || strings.HasPrefix(word, "[-") {
			return words[:i]
		}
	}
	return words
}

// countArguments returns the check for arguments named like "HUNT [TEAM]" or "[PARTITION...]".
func countArguments(names []string) cobra.PositionalArgs {
	required := slices.IndexFunc(names, func(name string) bool { return name[0] == '[' })
	switch {
	case len(names) == 0:
		return cobra.NoArgs
	case required < 0:
		return cobra.ExactArgs(len(names))
	case strings.HasSuffix(names[len(names)-1], "...]"):
		return cobra.MinimumNArgs(required)
	}
	return cobra.RangeArgs(required, len(names))
}

// declareArguments derives from the usage of each command below parent the completion of a hunt and,
// unless Args is set, the number of its arguments. Errors get the usage line, because cobra's own
// messages only count the arguments.
func (a *App) declareArguments(parent *cobra.Command) {
	for _, cmd := range parent.Commands() {
		names := argumentNames(cmd)
		if len(names) > 0 && names[0] == "HUNT" {
			cmd.ValidArgsFunction = a.completeHunt
		}
		if cmd.Args == nil {
			cmd.Args = countArguments(names)
		}
		if cmd.HasSubCommands() {
			a.declareArguments(cmd)
			continue
		}

		check := cmd.Args
		cmd.Args = func(cmd *cobra.Command, args []string) error {
			if err := check(cmd, args); err != nil {
				return fmt.Errorf("%w\nUsage: %s", err, cmd.UseLine())
			}
			return nil
		}
	}
}

// FreeLastArgument annotates a command whose last argument is free text, such as an answer or
// a file name, and so may begin with a dash. Other arguments are ids, which cannot.
const FreeLastArgument = "free-last-argument"

// ProtectLastArgument moves a free last argument that begins with a dash behind "--", where
// pflag does not take it for a flag. It changes only a command line that would otherwise lack
// that argument, and never takes a flag of the command or a word like "--name" for it: a
// mistyped flag must not cost a team an attempt.
func ProtectLastArgument(root *cobra.Command, args []string) []string {
	cmd, _, err := root.Find(args)
	if err != nil || slices.Contains(args, "--") {
		return args
	}
	if _, free := cmd.Annotations[FreeLastArgument]; !free {
		return args
	}

	cmd.InitDefaultHelpFlag()
	flags := pflag.NewFlagSet("", pflag.ContinueOnError)
	flags.AddFlagSet(cmd.LocalFlags())
	flags.AddFlagSet(cmd.InheritedFlags())

	// Find the first word that begins with a dash and is not a flag.
	dashed := -1
	var words []string // of the command's path, and its arguments
	for i := 0; i < len(args); i++ {
		arg := args[i]
		flag, isFlag := lookupFlag(flags, arg)
		valueFollows := flag != nil && flag.NoOptDefVal == "" && !strings.Contains(arg, "=")
		switch {
		case valueFollows:
			i++
			if i == len(args) {
				return args // its value is missing
			}
		case isFlag:
		case arg == "-" || !strings.HasPrefix(arg, "-"):
			words = append(words, arg)
			if dashed >= 0 {
				return args // the dashed word is not the last argument
			}
		case dashed < 0:
			dashed = i
		}
	}

	// Move that word only if the command then has a valid number of arguments.
	depth := strings.Count(cmd.CommandPath(), " ")
	if dashed < 0 || len(words) < depth || cmd.ValidateArgs(append(words[depth:], args[dashed])) != nil {
		return args
	}
	return slices.Concat(args[:dashed], args[dashed+1:], []string{"--", args[dashed]})
}

// lookupFlag reports whether arg is a shorthand of flags or has the form of a long flag, with or
// without "=VALUE". The flag is nil if it is unknown or arg has its value attached.
func lookupFlag(flags *pflag.FlagSet, arg string) (flag *pflag.Flag, isFlag bool) {
	name, _, _ := strings.Cut(arg, "=")
	if long, ok := strings.CutPrefix(name, "--"); ok {
		first, _ := utf8.DecodeRuneInString(long)
		return flags.Lookup(long), unicode.IsLetter(first)
	}
	if arg == "-ojson" || arg == "-otable" { // any other word that begins with -o is an argument
		return nil, true
	}
	if len(name) == 2 && name[0] == '-' {
		flag = flags.ShorthandLookup(name[1:])
	}
	return flag, flag != nil
}
