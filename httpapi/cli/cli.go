// Package cli implements the commands of cairn. Commands that access a cluster use only
// [cairn/httpapi/client]. "serve" and "join" validate their flags and call package server.
//
// All commands follow these conventions:
//
//   - Data goes to stdout; progress, hints and errors go to stderr.
//   - -o json prints the body of the REST response, with pages merged.
//   - A flag overrides its CAIRN_ variable, which overrides the --config file.
//   - The exit code identifies the kind of failure.
//   - Color, progress and redrawing are used only on a terminal. No command stays silent there; see term.StatusLine.
//   - No control character of any data reaches a terminal; see term.Guard.
//   - A printed command quotes its arguments with shell.Quote.
//   - A change of recorded results is shown first, and needs an answer on a terminal or --yes.
//
// The other commands are in internal/organizer, internal/operator, internal/api and demo. They are built
// with internal/command, and print through internal/term.
package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"runtime/debug"
	"strings"
	"sync"

	"github.com/spf13/cobra"

	"cairn/cluster/worker"
	"cairn/httpapi/cli/demo"
	"cairn/httpapi/cli/internal/api"
	"cairn/httpapi/cli/internal/command"
	"cairn/httpapi/cli/internal/operator"
	"cairn/httpapi/cli/internal/organizer"
	"cairn/httpapi/cli/internal/term"
	"cairn/httpapi/server"
)

// Config connects a CLI to its process.
type Config struct {
	Stdin  io.Reader
	Stdout io.Writer // data
	Stderr io.Writer // progress, hints and errors
	// Getenv returns an environment variable, or "" if it is unset.
	Getenv func(string) string
	// Environ returns all variables as NAME=VALUE, and Program is the program's name among the process's arguments.
	// They show whether it was started without any configuration. If Environ is nil, it never was.
	Environ func() []string
	Program string
	// Version defaults to the version in the build information.
	Version string
	// Examples has a directory for each example hunt, for "cairn demo" and "cairn hunt init".
	Examples fs.FS
	// Help has the documents that a node serves, as in the directory docs.
	Help fs.FS

	// Serve, RecoverController and KeyToken default to the functions of package server. Tests
	// replace them.
	Serve             func(ctx context.Context, cfg ServeConfig) error
	RecoverController func(ctx context.Context, data server.DataDir, accept bool) (*server.ControllerCopy, error)
	KeyToken          func(data server.DataDir) (string, error)
}

// CLI runs command lines.
type CLI struct {
	cfg         Config
	hadTerminal bool // Stderr was a terminal at the start

	reload     func() bool   // reloads the running node; nil if the command runs none
	reloadSet  chan struct{} // closed once reload is final
	reloadOnce sync.Once
}

// New returns a CLI, with defaults for the unset fields of cfg.
func New(cfg Config) *CLI {
	if cfg.Version == "" {
		cfg.Version = buildVersion(debug.ReadBuildInfo())
	}
	if cfg.Serve == nil {
		cfg.Serve = func(ctx context.Context, c ServeConfig) error { return server.Run(ctx, c.Config, c) }
	}
	if cfg.RecoverController == nil {
		cfg.RecoverController = server.RecoverController
	}
	if cfg.KeyToken == nil {
		cfg.KeyToken = server.KeyToken
	}
	return &CLI{cfg: cfg, hadTerminal: term.IsTerminal(cfg.Stderr), reloadSet: make(chan struct{})}
}

// Run executes one command line (without the program's name) and returns the
// exit code. It prints the error, if any, on stderr.
func (c *CLI) Run(ctx context.Context, args []string) int {
	if len(args) > 0 && args[0] == worker.Flag {
		c.setReload(nil)
		return worker.Main(args[1:])
	}
	if c.wantsDesktop(args) {
		c.setReload(nil)
		return c.runDesktop(ctx, args)
	}

	status := term.NewStatusLine(term.NewScreen(c.cfg.Stderr, c.cfg.Getenv))
	stdin := command.Interruptible(ctx, c.cfg.Stdin)
	if term.IsTerminal(c.cfg.Stdin) {
		stdin = status.Input(stdin)
	}
	a := &command.App{
		Stdin:    stdin,
		Stdout:   term.Guard(status.Output(c.cfg.Stdout)),
		Stderr:   term.Guard(status.Output(c.cfg.Stderr)),
		Status:   status,
		Getenv:   c.cfg.Getenv,
		Args:     args,
		Version:  c.cfg.Version,
		Examples: c.cfg.Examples,
		KeyToken: c.cfg.KeyToken,

		Interactive: term.IsTerminal(c.cfg.Stdin) && term.IsTerminal(c.cfg.Stderr),
	}

	root := c.root(a)
	if cmd, _, err := root.Find(args); err != nil || !runsNode(cmd) {
		c.setReload(nil)
		ctx = status.Start(ctx) // a node has its log instead
	}
	entered := watchEntry(root)
	root.SetArgs(command.ProtectLastArgument(root, args))
	cmd, err := root.ExecuteContextC(ctx)
	status.Stop()
	if err == nil {
		return command.ExitOK
	}

	if _, ok := errors.AsType[loggedError](err); ok {
		return command.ExitCode(err)
	}
	if !*entered { // cobra's errors about flags and arguments have no type of their own
		err = command.Usagef("%w", err)
	}
	fmt.Fprintf(a.Stderr, "cairn: %v\n", term.Printable(strings.ReplaceAll(err.Error(), "\t", "  ")))
	if hint := advice(cmd, err); hint != "" {
		fmt.Fprintln(a.Stderr, hint)
	}
	return command.ExitCode(err)
}

// root builds the tree of commands.
func (c *CLI) root(a *command.App) *cobra.Command {
	root := &cobra.Command{
		Use:   "cairn",
		Short: "A treasure-hunt engine that runs as a cluster",
		Long: `Cairn is a treasure-hunt engine that runs as a cluster. Organizers create hunts and
teams submit answers to clues. Every answer is judged, scored and stored exactly once,
even if a node fails.

  cairn serve                         run Cairn on this computer, and open it in the browser
  cairn demo                          watch five nodes survive a crash, and play along
  cairn hunt init ./trail             start a hunt of your own from an example
  cairn serve --data ./n1             bootstrap a cluster of one node
  cairn join HOST:7400 --data ./n2    add a node to it

` + command.OtherTasks,
		Version:       a.Version,
		SilenceErrors: true,
		SilenceUsage:  true,
	}

	root.SetVersionTemplate(versionLine("{{.Version}}"))
	root.AddGroup(
		&cobra.Group{ID: command.GroupNode, Title: "Run a node:"},
		&cobra.Group{ID: command.GroupCluster, Title: "Manage a cluster:"},
		&cobra.Group{ID: command.GroupHunt, Title: "Run a hunt:"},
		&cobra.Group{ID: command.GroupTools, Title: "Tools:"},
	)
	root.SetHelpCommandGroupID(command.GroupTools)
	root.SetCompletionCommandGroupID(command.GroupTools)

	root.AddCommand(c.serveCommand(a), c.joinCommand(a), demo.Command(a), api.Command(a), versionCommand(a))
	root.AddCommand(operator.Commands(a, c.cfg.RecoverController)...)
	root.AddCommand(organizer.Commands(a)...)
	a.SetUp(root)
	return root
}

// watchEntry wraps every command's RunE, so that Run can distinguish a usage error, where RunE
// never ran, from a failed command.
func watchEntry(root *cobra.Command) *bool {
	entered := new(bool)
	var wrap func(cmd *cobra.Command)
	wrap = func(cmd *cobra.Command) {
		if body := cmd.RunE; body != nil {
			cmd.RunE = func(cmd *cobra.Command, args []string) error {
				*entered = true
				return body(cmd, args)
			}
		}
		for _, sub := range cmd.Commands() {
			wrap(sub)
		}
	}
	wrap(root)
	return entered
}
