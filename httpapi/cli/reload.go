package cli

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"cairn/httpapi/cli/internal/command"
	"cairn/httpapi/cli/internal/term"
	"cairn/httpapi/server"
)

// reloadableFlags declares the flags of a node that take effect on SIGHUP.
func reloadableFlags(f *pflag.FlagSet, cfg *ServeConfig) {
	logLevelFlag(f, cfg)
	rateFlags(f, cfg)
}

func logLevelFlag(f *pflag.FlagSet, cfg *ServeConfig) {
	f.Var((*logLevel)(&cfg.LogLevel), "log-level", "log records of `LEVEL` and above: debug, info, warn or error")
}

func rateFlags(f *pflag.FlagSet, cfg *ServeConfig) {
	f.IntVar(&cfg.TeamRate, "team-rate", DefaultTeamRate, "limit each team to `N` requests per second; 0 disables")
	f.IntVar(&cfg.StaffRate, "staff-rate", DefaultStaffRate,
		"limit each organizer or admin token to `N` requests per second; 0 disables")
	f.IntVar(&cfg.AddressRate, "address-rate", DefaultAddressRate,
		"limit each address to `N` anonymous requests per second; 0 disables")
	f.IntVar(&cfg.RegisterRate, "register-rate", DefaultRegisterRate,
		"limit each address to `N` self-registrations per minute; 0 disables")
	f.IntVar(&cfg.JoinRate, "join-code-rate", DefaultJoinRate,
		"limit each address to `N` wrong join codes per minute; 0 disables")
}

// logLevel is a flag value.
type logLevel slog.Level

func (l *logLevel) Type() string   { return "level" }
func (l *logLevel) String() string { return strings.ToLower(slog.Level(*l).String()) }

func (l *logLevel) Set(name string) error {
	if (*slog.Level)(l).UnmarshalText([]byte(name)) != nil {
		return errors.New("must be debug, info, warn or error")
	}
	return nil
}

// Reload makes the node that c is running read its settings again. It reports false if c runs no node,
// or if the node's terminal has closed; SIGHUP then has its usual meaning, and should end the command.
//
// It blocks until Run knows which command it runs, and until a node has read its settings for the first time.
func (c *CLI) Reload() bool {
	<-c.reloadSet
	return c.reload != nil && c.reload()
}

// setReload sets what Reload does, and unblocks it. Only the first call has an effect.
func (c *CLI) setReload(reload func() bool) {
	c.reloadOnce.Do(func() {
		c.reload = reload
		close(c.reloadSet)
	})
}

// runsNode reports whether cmd calls runNode, unless it fails before.
func runsNode(cmd *cobra.Command) bool {
	return cmd.Parent() == cmd.Root() && (cmd.Name() == "serve" || cmd.Name() == "join")
}

// runNode runs the node of cmd, with reloads enabled.
func (c *CLI) runNode(a *command.App, cmd *cobra.Command, cfg ServeConfig) error {
	ctx, cancel := context.WithCancel(cmd.Context())
	defer cancel()

	reloads := make(chan server.Config)
	cfg.Reload = reloads
	reload := func() bool {
		// A closing terminal also sends SIGHUP. A node that runs in it should then stop, like any other command.
		if c.hadTerminal && !term.IsTerminal(a.Stderr) {
			return false
		}

		next, ignored, err := c.readAgain(a, cmd, cfg)
		if err != nil {
			slog.Error("keeping the previous settings", "err", err)
			return true
		}
		if len(ignored) > 0 {
			slog.Warn("some changed settings take effect only at the next start",
				"settings", strings.Join(ignored, ","))
		}

		select {
		case reloads <- next.Config:
		case <-ctx.Done():
		}
		return true
	}
	c.setReload(reload)

	err := c.cfg.Serve(ctx, cfg)
	if err != nil && cfg.LogFormat == server.LogJSON {
		cfg.logger().Error("the node failed", "err", err)
		return loggedError{err}
	}
	return err
}

// loggedError is an error that has been written to the log, so it only determines the exit code.
type loggedError struct{ error }

func (e loggedError) Unwrap() error { return e.error }

// readAgain parses the command line and the settings of the running command anew. It returns cfg with
// the reloadable settings replaced, and the names of the other settings that differ.
func (c *CLI) readAgain(
	a *command.App, running *cobra.Command, cfg ServeConfig,
) (next ServeConfig, ignored []string, err error) {
	// The running command's flags count as set, whatever their origin, so settings would not replace them.
	// A new tree of commands has unset flags.
	cmd, args, err := c.root(&command.App{}).Find(a.Args)
	if err != nil {
		return cfg, nil, err
	}
	if err := cmd.ParseFlags(args); err != nil {
		return cfg, nil, err
	}
	if err := command.ApplySettings(cmd, a.Getenv); err != nil {
		return cfg, nil, err
	}

	var reloadable pflag.FlagSet
	reloadableFlags(&reloadable, &cfg)
	cmd.Flags().VisitAll(func(f *pflag.Flag) {
		value := f.Value.String()
		if reloadable.Lookup(f.Name) != nil {
			err = errors.Join(err, reloadable.Set(f.Name, value))
		} else if value != running.Flag(f.Name).Value.String() {
			ignored = append(ignored, command.SettingOf(f))
		}
	})
	return cfg, ignored, errors.Join(err, cfg.validateRates())
}

// logger returns a logger in the node's format, for what the command itself reports.
func (c ServeConfig) logger() *slog.Logger { return slog.New(c.LogHandler(c.Stderr, nil)) }

// announce prints a message for the operator. In a JSON log it is one record.
func (c ServeConfig) announce(text string) error {
	if c.LogFormat == server.LogJSON {
		c.logger().Info(strings.TrimSpace(text))
		return nil
	}
	_, err := fmt.Fprint(c.Stderr, text)
	return err
}
