package command

import (
	"context"
	"fmt"
	"reflect"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"cairn/fsm"
	"cairn/httpapi/cli/internal/term"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

// Call declares a command that sends one request to an endpoint, or reads all pages of a list. Bind
// its arguments and flags to Params and Body, and complete it with Print or Report:
//
//	c := NewCall(a, rest.UntrashHunt, &cobra.Command{Use: "untrash HUNT", Short: "Restore a hunt"})
//	c.Cmd.Bind(&c.Params.Hunt)
//	return c.Print(func(p *term.Page, h *rest.Hunt) { p.Printf("Restored %s.\n", h.ID) })
//
// The compiler generates a generic type's methods again for each endpoint, and there are dozens. So Call
// has only what depends on the types, and a [Builder] does the work. That is not embedded, because
// each instantiation would get wrappers of all its methods.
type Call[Params, In, Out any] struct {
	Cmd Builder

	Params Params
	Body   In
	// After, if set, gets the response before it is printed in either format.
	After func(*Out) error
}

// NewCall begins the declaration of a command. cmd has its usage and help.
func NewCall[Params, In, Out any](a *App, e rest.Endpoint[Params, In, Out], cmd *cobra.Command) *Call[Params, In, Out] {
	c := &Call[Params, In, Out]{Cmd: Builder{Command: cmd, app: a, op: e.Operation}}
	c.Cmd.fetch = func(ctx context.Context) (any, error) {
		out := new(Out)
		err := send(ctx, &c.Cmd, c.Params, c.Body, out)
		if err == nil && c.After != nil {
			err = c.After(out)
		}
		return out, err
	}
	return c
}

// Print completes a command that prints the response: as text renders it, or as JSON.
func (c *Call[Params, In, Out]) Print(text func(*term.Page, *Out)) *cobra.Command {
	return c.Cmd.print(func(p *term.Page, out any) { text(p, out.(*Out)) })
}

// Stream completes a command that prints a list of any length in bounded memory, as JSON or as one table. table returns
// the rows of a part of the list. footer may be nil, and gets the last part and whether the limit has cut the list
// short.
func (c *Call[Params, In, Out]) Stream(
	table func(*Out) *term.Table, footer func(p *term.Page, last *Out, more bool),
) *cobra.Command {
	return c.Cmd.run(func(ctx context.Context) error {
		out := new(Out)
		rows := func() *term.Table { return table(out) }
		return c.Cmd.stream(ctx, c.Params, out, rows, func(p *term.Page, more bool) {
			if footer != nil {
				footer(p, out, more)
			}
		})
	})
}

// Handle completes a command that does its own output.
func (c *Call[Params, In, Out]) Handle(handle func(*Out) error) *cobra.Command {
	return c.Cmd.handle(func(out any) error { return handle(out.(*Out)) })
}

// Builder is the part of a [Call] that is the same for all endpoints.
type Builder struct {
	Command *cobra.Command

	Options []client.Option
	// Limit is the number of rows to read from a list; 0 means all.
	Limit int
	// Before, if set, validates and completes the request once the arguments are bound.
	Before func(args []string) error
	// Client is set while the command runs, for further requests.
	Client *client.Client

	app   *App
	op    *rest.Operation
	fetch func(context.Context) (any, error) // sends the request, and returns a *Out
	bound []any                              // pointers to the variables that receive the arguments
	key   string                             // the idempotency key from --key
	watch bool

	warning   string // what --yes confirms
	confirmed bool

	team *fsm.TeamID // defaults to the token's team
}

// Flags returns the command's flags.
func (c *Builder) Flags() *pflag.FlagSet { return c.Command.Flags() }

// Context returns the context of the running command.
func (c *Builder) Context() context.Context { return c.Command.Context() }

// Bind names the variables that receive the next arguments. Each must point to a kind of string.
func (c *Builder) Bind(variables ...any) {
	for _, v := range variables {
		if reflect.TypeOf(v).Elem().Kind() != reflect.String {
			panic(fmt.Sprintf("command %s: cannot bind an argument to %T", c.Command.Name(), v))
		}
	}
	c.bound = append(c.bound, variables...)
}

// TeamFlag declares --team, which defaults to the team of the token.
func (c *Builder) TeamFlag(team *fsm.TeamID, usage string) {
	c.Flags().StringVar((*string)(team), "team", "", usage)
	c.team = team
}

// The usual help of KeyFlag, for players and for organizers.
const (
	KeyUsage      = "idempotency `KEY`, at most 64 characters (default: a new one)"
	RetryKeyUsage = "idempotency `KEY`; a retry with the same key counts once"
)

// KeyFlag declares --key, which replaces the generated idempotency key.
func (c *Builder) KeyFlag(usage string) { c.Flags().StringVar(&c.key, "key", "", usage) }

// WatchFlag declares --watch, which repeats the request.
func (c *Builder) WatchFlag() { WatchFlag(c.Command, &c.watch) }

// Confirm declares --yes. Without it the command fails with the warning, in which {NAME} stands for
// the argument of that name.
func (c *Builder) Confirm(usage, warning string) {
	c.Flags().BoolVarP(&c.confirmed, "yes", "y", false, usage)
	c.warning = warning
}

// Report completes a command that prints only a message on stderr, with {NAME} as in Confirm.
func (c *Builder) Report(message string) *cobra.Command {
	return c.handle(func(any) error {
		fmt.Fprint(c.app.Stderr, c.expand(message))
		return nil
	})
}

func (c *Builder) print(text func(*term.Page, any)) *cobra.Command {
	return c.run(func(ctx context.Context) error {
		return c.app.Show(ctx, c.watch, func(ctx context.Context) (View, error) {
			out, err := c.fetch(ctx)
			return View{Body: out, Text: func(p *term.Page) { text(p, out) }}, err
		})
	})
}

func (c *Builder) handle(handle func(any) error) *cobra.Command {
	return c.run(func(ctx context.Context) error {
		out, err := c.fetch(ctx)
		if err != nil {
			return err
		}
		return handle(out)
	})
}

func (c *Builder) run(body func(context.Context) error) *cobra.Command {
	if c.op.Confirmable && c.Flags().Lookup("yes") == nil {
		YesFlag(c.Command)
	}
	c.Command.RunE = c.app.WithClient(func(ctx context.Context, cl *client.Client, args []string) error {
		c.Client = cl
		if err := c.prepare(ctx, args); err != nil {
			return err
		}
		return body(ctx)
	})
	return c.Command
}

// prepare checks the flags, and completes the request from the arguments and the token.
func (c *Builder) prepare(ctx context.Context, args []string) error {
	if c.warning != "" && !c.confirmed {
		return Usagef("%s; confirm with --yes", c.expand(c.warning))
	}
	if c.Limit < 0 {
		return Usagef("--limit must not be negative")
	}

	for i := range min(len(args), len(c.bound)) {
		reflect.ValueOf(c.bound[i]).Elem().SetString(args[i])
	}
	if c.Before != nil {
		if err := c.Before(args); err != nil {
			return err
		}
	}

	if c.team == nil || *c.team != "" {
		return nil
	}
	who, err := client.Call(ctx, c.Client, rest.GetWhoAmI, rest.SessionParams{}, nil)
	if err != nil {
		return err
	}
	if who.Team == "" {
		return Usagef("this is not a team token: select a team with --team")
	}
	*c.team = who.Team
	return nil
}

// send makes the request of c, or the requests for all pages of a list. out points to the endpoint's Out.
func send(ctx context.Context, c *Builder, params, body, out any) error {
	if isList(c.op) {
		return readList(ctx, c.Client, c.op, params, c.Limit, out, nil)
	}
	return c.Client.Do(ctx, c.op, params, body, out, append(c.Options, client.WithKey(c.key))...)
}

// expand replaces each {NAME} in text with the argument of that name.
func (c *Builder) expand(text string) string {
	for i, name := range argumentNames(c.Command) {
		text = strings.ReplaceAll(text, "{"+name+"}", c.Flags().Arg(i))
	}
	return text
}
