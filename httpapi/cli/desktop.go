package cli

import (
	"context"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"cairn/httpapi/cli/internal/command"
	"cairn/httpapi/cli/internal/desktop"
	"cairn/httpapi/cli/internal/term"
)

// wantsDesktop reports whether the program was started with no configuration at all: by a double click, or as
// "cairn serve" without flags and variables.
func (c *CLI) wantsDesktop(args []string) bool {
	isSetting := func(variable string) bool {
		name, value, _ := strings.Cut(variable, "=")
		return strings.HasPrefix(name, command.EnvName("")) && value != ""
	}
	if c.cfg.Environ == nil || slices.ContainsFunc(c.cfg.Environ(), isSetting) {
		return false
	}
	return slices.Equal(args, []string{"serve"}) || (len(args) == 0 && desktop.DoubleClicked(c.cfg.Program))
}

// runDesktop runs a node as package desktop describes, and returns the exit code. It bypasses cobra, which on
// Windows ends a program that Explorer has started.
func (c *CLI) runDesktop(ctx context.Context, args []string) int {
	if len(args) == 0 && desktop.MoveToWindow(c.cfg.Stderr) {
		return command.ExitOK
	}

	var cfg ServeConfig
	nodeFlags(new(pflag.FlagSet), &cfg) // declaring the flags sets their defaults
	cfg.NodeTimeout = 0                 // see runServe
	cfg.ReassignAfter = 0
	cfg.Version = c.cfg.Version
	cfg.Templates = c.cfg.Examples
	cfg.Help = c.cfg.Help
	return desktop.Run(ctx, cfg.Config, c.cfg.Stdin, term.Guard(c.cfg.Stderr))
}
