// Package cli implements the commands of cairn. Commands that access a cluster use only
// [cairn/httpapi/client]. "serve" and "join" validate their flags and call package server.
//
// All commands follow these conventions:
//
//   - Data goes to stdout; progress, hints and errors go to stderr.
//   - -o json prints the body of the REST response, with pages merged.
//   - A flag overrides its CAIRN_ variable, which overrides the --config file (settings.go).
//   - The exit code identifies the kind of failure (exit.go).
//   - Color, progress bars and redrawing are used only on a terminal (screen.go).
package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"strings"
	"sync/atomic"

	"github.com/spf13/cobra"

	"cairn/httpapi/server"
)

// Config connects a CLI to its process.
type Config struct {
	Stdin  io.Reader
	Stdout io.Writer // data
	Stderr io.Writer // progress, hints and errors
	// Getenv returns an environment variable, or "" if it is unset.
	Getenv func(string) string
	// Version defaults to the version in the build information.
	Version string
	// Examples has a directory for each example hunt, for "cairn demo" and "cairn hunt init".
	Examples fs.FS

	// Serve, RecoverController and KeyToken default to the functions of package server. Tests
	// replace them.
	Serve             func(ctx context.Context, cfg ServeConfig) error
	RecoverController func(ctx context.Context, data server.DataDir, accept bool) (*server.ControllerCopy, error)
	KeyToken          func(data server.DataDir) (string, error)
}

// CLI runs command lines.
type CLI struct {
	cfg    Config
	reload atomic.Pointer[func() bool] // set by a running node
}

// New returns a CLI, with defaults for the unset fields of cfg.
func New(cfg Config) *CLI {
	if cfg.Version == "" {
		cfg.Version = buildVersion()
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
	return &CLI{cfg: cfg}
}

// Run executes one command line (without the program's name) and returns the
// exit code (see exit.go). It prints the error, if any, on stderr.
func (c *CLI) Run(ctx context.Context, args []string) int {
	a := &app{Config: c.cfg, args: args, reload: &c.reload}
	a.Stdin = &input{ctx: ctx, from: a.Stdin}
	root := a.root()
	entered := a.watchEntry(root)
	root.SetArgs(protectLastArgument(root, args))
	cmd, err := root.ExecuteContextC(ctx)
	if err == nil {
		return exitOK
	}
	if _, ok := errors.AsType[loggedError](err); ok {
		return exitCode(err)
	}
	if !*entered {
		err = &usageError{err}
	}
	fmt.Fprintf(a.Stderr, "cairn: %v\n", printable(strings.ReplaceAll(err.Error(), "\t", "  ")))
	if hint := advice(cmd, err); hint != "" {
		fmt.Fprintln(a.Stderr, hint)
	}
	return exitCode(err)
}

// app is the environment that every command receives: the configuration, the shared flags, the
// connection to the cluster, and the output. Commands are functions of it.
type app struct {
	Config
	args   []string                     // the command line
	reload *atomic.Pointer[func() bool] // see CLI.Reload
	addrs  []string
	token  string
	caCert string
	data   server.DataDir // a data directory from which to derive the token
	output string
	config string
	// redraws is set while the output is redrawn in place, when nothing else may be printed.
	redraws bool
}

// Groups of commands in the help text.
const (
	groupNode    = "node"
	groupCluster = "cluster"
	groupHunt    = "hunt"
	groupTools   = "tools"
)

// root builds the tree of commands.
func (a *app) root() *cobra.Command {
	root := &cobra.Command{
		Use:   "cairn",
		Short: "A treasure-hunt engine that runs as a cluster",
		Long: `Cairn is a treasure-hunt engine that runs as a cluster. Organizers create hunts and
teams submit answers to clues. Every answer is judged, scored and stored exactly once,
even if a node fails.

  cairn demo                          play a sample hunt on three nodes
  cairn hunt init ./trail             start a hunt of your own from an example
  cairn serve --data ./n1             bootstrap a cluster of one node
  cairn join HOST:7400 --data ./n2    add a node to it`,
		Version:           a.Version,
		SilenceErrors:     true,
		SilenceUsage:      true,
		PersistentPreRunE: a.loadSettings,
	}
	root.SetVersionTemplate(versionLine("{{.Version}}"))
	root.SetIn(a.Stdin)
	root.SetOut(a.Stdout)
	root.SetErr(a.Stderr)
	root.AddGroup(
		&cobra.Group{ID: groupNode, Title: "Run a node:"},
		&cobra.Group{ID: groupCluster, Title: "Manage a cluster:"},
		&cobra.Group{ID: groupHunt, Title: "Run a hunt:"},
		&cobra.Group{ID: groupTools, Title: "Tools:"},
	)
	root.SetHelpCommandGroupID(groupTools)
	root.SetCompletionCommandGroupID(groupTools)

	f := root.PersistentFlags()
	f.StringVar(&a.config, "config", "", "YAML `FILE` that maps flag names to values (addr: http://…)")
	f.StringVarP(&a.output, "output", "o", "table", "output `FORMAT`: table or json")
	for _, cmd := range commands(a) {
		root.AddCommand(cmd)
	}
	explainArguments(root)
	listVariables(root)
	return root
}

// explainArguments adds a command's usage line to its errors about arguments, because cobra's own
// messages only count them.
func explainArguments(cmd *cobra.Command) {
	if check := cmd.Args; check != nil && !cmd.HasSubCommands() {
		cmd.Args = func(cmd *cobra.Command, args []string) error {
			if err := check(cmd, args); err != nil {
				return fmt.Errorf("%w\nUsage: %s", err, cmd.UseLine())
			}
			return nil
		}
	}
	for _, sub := range cmd.Commands() {
		explainArguments(sub)
	}
}

func commands(a *app) []*cobra.Command {
	return []*cobra.Command{
		serveCommand(a), joinCommand(a), readyCommand(a), demoCommand(a),
		statusCommand(a), nodesCommand(a), partitionsCommand(a),
		drainCommand(a), undrainCommand(a), leaveCommand(a), removeCommand(a), operatorCommand(a), tokenCommand(a),
		auditCommand(a), backupCommand(a),
		huntCommand(a), mediaCommand(a), teamCommand(a), cluesCommand(a), hintCommand(a), skipCommand(a),
		submitCommand(a), replayCommand(a), leaderboardCommand(a), noticeCommand(a), inboxCommand(a), webhookCommand(a),
		eventsCommand(a),
		dashboardsCommand(a), debugCommand(a), versionCommand(a),
	}
}

// watchEntry wraps every command's RunE, so that Run can distinguish a usage error, where RunE
// never ran, from a failed command.
func (a *app) watchEntry(root *cobra.Command) *bool {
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

// loadSettings fills flags from the environment and the --config file, and validates the shared
// flags.
func (a *app) loadSettings(cmd *cobra.Command, _ []string) error {
	if err := applySettings(cmd, a.Getenv); err != nil {
		return err
	}
	if a.output != "table" && a.output != "json" {
		return fmt.Errorf("output %q is neither table nor json", a.output)
	}
	return nil
}

// group returns a command that only contains subcommands. Running it is a usage error that lists
// them.
func group(use, short, groupID string, subs ...*cobra.Command) *cobra.Command {
	cmd := &cobra.Command{
		Use: use, Short: short, GroupID: groupID,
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
