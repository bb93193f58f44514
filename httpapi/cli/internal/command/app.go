// Package command has what all commands share: settings, the connection to the cluster, output
// formats and exit codes.
package command

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"strings"

	"cairn/httpapi/cli/internal/term"
	"cairn/httpapi/server"

	"github.com/spf13/cobra"
)

// App is what every command receives: the process's environment, the shared flags, the connection
// to the cluster, and the output.
type App struct {
	Stdin    io.Reader
	Stdout   io.Writer // data
	Stderr   io.Writer // progress, hints and errors
	Getenv   func(string) string
	Args     []string // the command line, without the program's name
	Version  string
	Examples fs.FS // a directory for each example hunt

	// Status is the status line that makes room for Stdin, Stdout and Stderr. It may be nil; see StatusLine.
	Status *term.StatusLine

	// Interactive means that Stdin and Stderr are a terminal, so that a user can see a question and answer it.
	Interactive bool

	// Data, if its path is set, is a data directory from which KeyToken derives the token.
	Data     server.DataDir
	KeyToken func(server.DataDir) (string, error)

	addrs  []string
	token  string
	caCert string
	output string
	// redraws is set while the output is redrawn in place, when nothing else may be printed.
	redraws bool
}

// SetUp adds --config and --output to a complete tree of commands, and makes it read settings.
func (a *App) SetUp(root *cobra.Command) {
	root.SetIn(a.Stdin)
	root.SetOut(a.Stdout)
	root.SetErr(a.Stderr)
	f := root.PersistentFlags()
	f.String("config", "", "YAML `FILE` that maps flag names to values (addr: http://…)")
	f.StringVarP(&a.output, "output", "o", "table", "output `FORMAT`: table or json")
	root.PersistentPreRunE = a.loadSettings
	a.declareArguments(root)
	acceptYes(root)
	describeFlags(root)
}

// loadSettings fills flags from the environment and the --config file, and validates the shared
// flags.
func (a *App) loadSettings(cmd *cobra.Command, _ []string) error {
	if err := ApplySettings(cmd, a.Getenv); err != nil {
		return err
	}
	if a.output != "table" && a.output != "json" {
		return fmt.Errorf("output %q is neither table nor json", a.output)
	}
	return nil
}

// Groups of commands in the help text.
const (
	GroupNode    = "node"
	GroupCluster = "cluster"
	GroupHunt    = "hunt"
	GroupTools   = "tools"
)

// OtherTasks says how to do a task that has no command.
const OtherTasks = `For a task without a command, use the console at ` + ConsolePath + ` on any node, or "cairn api",
which lists and calls every operation of the REST API.`

// Group returns a command that only contains subcommands. Running it is a usage error that lists
// them.
func Group(use, short, groupID string, subs ...*cobra.Command) *cobra.Command {
	cmd := &cobra.Command{
		Use:     use,
		Short:   short,
		Long:    short + ".\n\n" + OtherTasks,
		GroupID: groupID,

		// Cobra parses flags first, so for "cairn hunt destroy --yes" it would report the flag, not the subcommand.
		FParseErrWhitelist: cobra.FParseErrWhitelist{UnknownFlags: true},
		Args: func(cmd *cobra.Command, args []string) error {
			names := make([]string, 0, len(subs))
			for _, sub := range subs {
				names = append(names, sub.Name())
			}
			want := strings.Join(names, ", ")
			if len(args) == 0 {
				return fmt.Errorf("%s needs one of: %s", cmd.CommandPath(), want)
			}
			return fmt.Errorf("%s has no subcommand %q; available: %s", cmd.CommandPath(), args[0], want)
		},
		RunE: func(*cobra.Command, []string) error { return nil },
	}
	cmd.AddCommand(subs...)
	return cmd
}

// ExampleFile is the hunt file in each directory of Config.Examples.
const ExampleFile = "hunt.yaml"

// DefaultExample is the example hunt of "cairn demo", and the default of "cairn hunt init".
const DefaultExample = "city-trail"

// Example returns the files of an example hunt.
func (a *App) Example(name string) (fs.FS, error) {
	if a.Examples == nil {
		return nil, errors.New("this build has no example hunts")
	}
	entries, err := fs.ReadDir(a.Examples, ".")
	if err != nil {
		return nil, err
	}
	var names []string
	for _, e := range entries {
		if e.Name() == name {
			return fs.Sub(a.Examples, name)
		}
		names = append(names, e.Name())
	}
	return nil, Usagef("there is no example %q; choose one of %s", name, strings.Join(names, ", "))
}

// ConsolePath is the path of the organizers' console.
const ConsolePath = "/admin"

// SignInLink returns the link that signs a browser in to the console. The token is in the
// fragment, which browsers do not send.
func SignInLink(site, token string) string { return site + ConsolePath + "#token=" + token }
