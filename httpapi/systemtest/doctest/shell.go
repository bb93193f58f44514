package doctest

import (
	"path"
	"regexp"
	"slices"
	"strings"
)

// NotRun starts a shell block that the tests cannot run. The reason follows on the same line.
const NotRun = "# Not run by the tests: "

// Step is a shell block that the tests run.
type Step struct {
	Code
	// Expect has the lines of a text block that follows. The step must print each of them, and
	// "..." in them matches any text.
	Expect []string
}

// Steps returns the document's shell blocks in order, except those marked with NotRun.
func (d *Document) Steps() []Step {
	var steps []Step
	for i, b := range d.Blocks {
		if b.Language != "sh" || strings.HasPrefix(b.Text, NotRun) {
			continue
		}

		// The expected output must follow directly, with only two fences and an empty line in between.
		step := Step{Code: b}
		adjacent := b.Line + strings.Count(b.Text, "\n") + 3
		if rest := d.Blocks[i+1:]; len(rest) > 0 && rest[0].Language == "text" && rest[0].Line <= adjacent {
			step.Expect = strings.Split(strings.TrimSpace(rest[0].Text), "\n")
		}
		steps = append(steps, step)
	}
	return steps
}

// Prints reports whether a line of output matches a line of Step.Expect. White space is
// normalized, so that the widths of a table's columns do not matter.
func Prints(output, expect string) bool {
	normalize := func(s string) string { return strings.Join(strings.Fields(s), " ") }
	pattern := regexp.MustCompile(strings.ReplaceAll(regexp.QuoteMeta(normalize(expect)), `\.\.\.`, ".*"))
	return slices.ContainsFunc(strings.Split(output, "\n"), func(line string) bool {
		return pattern.MatchString(normalize(line))
	})
}

var fileComment = regexp.MustCompile(`^(?:#|//) ([\w-]+\.\w+)\n`)

// Files returns the blocks whose first line is a comment with only a file name, by that name. The
// document's steps can use these files.
func (d *Document) Files() map[string]string {
	files := map[string]string{}
	for _, b := range d.Blocks {
		if m := fileComment.FindStringSubmatch(b.Text); m != nil {
			files[m[1]] = b.Text
		}
	}
	return files
}

var (
	substitution = regexp.MustCompile(`\$\(([^()]*)\)`)
	// token matches a comment, a redirection, an operator, or a word with its quotes.
	token      = regexp.MustCompile(`#[^\n]*|\d?[<>]+-?(?:&\d| ?[^\s;|&]+)|[\n;|&()]|(?:'[^']*'|"(?:[^"\\]|\\.)*"|[^\s;|&()'"])+`)
	quoted     = regexp.MustCompile(`'([^']*)'|"([^"]*)"`)
	redirect   = regexp.MustCompile(`^\d?[<>]`)
	assignment = regexp.MustCompile(`^\w+=`)
	// prefixes are the words after which a command starts.
	prefixes = []string{"until", "while", "if", "then", "do", "!", "sudo", "exec", "time", "$"}
)

// Commands returns the arguments of each invocation of a program in shell code, without quotes
// and redirections. A command substitution becomes the word "$OUTPUT", and is searched too.
//
// Where the program's name is itself an argument, as in "sudo -u cairn cairn status", it counts as
// an invocation only if one of the subcommands follows.
func Commands(code, program string, subcommands []string) (found [][]string) {
	code = strings.ReplaceAll(code, "\\\n", " ")

	// Each substitution moves to a line of its own at the end. The pattern matches only the innermost ones.
	for substitution.MatchString(code) {
		for _, m := range substitution.FindAllStringSubmatch(code, -1) {
			code += "\n" + m[1]
		}
		code = substitution.ReplaceAllLiteralString(code, "$OUTPUT")
	}

	var words []string
	for _, t := range token.FindAllString(code+"\n", -1) {
		switch {
		case strings.HasPrefix(t, "# "+program+" "): // a command that a configuration file refers to
			found = append(found, Commands(t[2:], program, subcommands)...)
		case t[0] == '#', redirect.MatchString(t): // neither is an argument
		case strings.Contains("\n;|&()", t): // the end of a simple command
			if args, ok := invocation(words, program, subcommands); ok {
				found = append(found, args)
			}
			words = nil
		default:
			words = append(words, quoted.ReplaceAllString(t, "$1$2"))
		}
	}
	return found
}

// invocation returns the program's arguments if the words of one simple command run it.
func invocation(words []string, program string, subcommands []string) (args []string, ok bool) {
	atStart := true // only assignments and prefixes precede the word
	for i, word := range words {
		rest := words[i+1:]
		named := strings.TrimSuffix(path.Base(word), ".exe") == program
		isCommand := atStart && !assignment.MatchString(word)
		beforeSubcommand := len(rest) > 0 && slices.Contains(subcommands, rest[0])
		if named && (isCommand || beforeSubcommand) {
			return rest, true
		}
		atStart = atStart && (assignment.MatchString(word) || slices.Contains(prefixes, word))
	}
	return nil, false
}
