package command

import (
	"context"
	"fmt"
	"net/http"
	"reflect"
	"slices"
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
//	c := NewCall(a, rest.SkipClue, &cobra.Command{Use: "skip HUNT TEAM CLUE", Short: "Give up a clue"})
//	c.Bind(&c.Params.Hunt, &c.Params.Team, &c.Body.Clue)
//	return c.Print(func(p *term.Page, s *rest.Skip) { p.Printf("score %d\n", s.Score) })
type Call[Params, In, Out any] struct {
	// Command is not embedded: the compiler would generate all of its methods for each instantiation,
	// which dominates the time to build the commands.
	Command *cobra.Command

	Params  Params
	Body    In
	Options []client.Option
	// Limit is the number of rows to read from a list; 0 means all.
	Limit int

	// Before, if set, validates and completes the request once the arguments are bound.
	Before func(args []string) error
	// After, if set, gets the response before it is printed in either format.
	After func(*Out) error
	// Client is set while the command runs, for further requests.
	Client *client.Client

	app      *App
	endpoint rest.Endpoint[Params, In, Out]
	bound    []any
	key      string
	watch    bool

	warning   string // what --yes confirms
	confirmed bool

	team     *fsm.TeamID // defaults to the token's team
	teamHint string      // how to select another
}

// NewCall begins the declaration of a command. cmd has its usage and help.
func NewCall[Params, In, Out any](a *App, e rest.Endpoint[Params, In, Out], cmd *cobra.Command) *Call[Params, In, Out] {
	return &Call[Params, In, Out]{Command: cmd, app: a, endpoint: e}
}

// Flags returns the command's flags.
func (c *Call[Params, In, Out]) Flags() *pflag.FlagSet { return c.Command.Flags() }

// Context returns the context of the running command.
func (c *Call[Params, In, Out]) Context() context.Context { return c.Command.Context() }

// Bind names the variables that receive the next arguments. Each must point to a kind of string.
func (c *Call[Params, In, Out]) Bind(variables ...any) {
	for _, v := range variables {
		if reflect.TypeOf(v).Elem().Kind() != reflect.String {
			panic(fmt.Sprintf("command %s: cannot bind an argument to %T", c.Command.Name(), v))
		}
	}
	c.bound = append(c.bound, variables...)
}

// BindTeam binds the next argument, an optional team that defaults to that of the token.
func (c *Call[Params, In, Out]) BindTeam(team *fsm.TeamID) {
	c.Bind(team)
	c.team = team
	c.teamHint = "name the team after the hunt"
}

// TeamFlag declares --team, which defaults to the team of the token.
func (c *Call[Params, In, Out]) TeamFlag(team *fsm.TeamID, usage string) {
	c.Flags().StringVar((*string)(team), "team", "", usage)
	c.team = team
	c.teamHint = "select a team with --team"
}

// The usual help of KeyFlag, for players and for organizers.
const (
	KeyUsage      = "idempotency `KEY`, at most 64 characters (default: a new one)"
	RetryKeyUsage = "idempotency `KEY`; a retry with the same key counts once"
)

// KeyFlag declares --key, which replaces the generated idempotency key.
func (c *Call[Params, In, Out]) KeyFlag(usage string) { c.Flags().StringVar(&c.key, "key", "", usage) }

// WatchFlag declares --watch, which repeats the request.
func (c *Call[Params, In, Out]) WatchFlag() { WatchFlag(c.Command, &c.watch) }

// Confirm declares --yes. Without it the command fails with the warning, in which {NAME} stands for
// the argument of that name.
func (c *Call[Params, In, Out]) Confirm(usage, warning string) {
	c.Flags().BoolVarP(&c.confirmed, "yes", "y", false, usage)
	c.warning = warning
}

// Print completes a command that prints the response: as text renders it, or as JSON.
func (c *Call[Params, In, Out]) Print(text func(*term.Page, *Out)) *cobra.Command {
	return c.run(func(ctx context.Context) error {
		return c.app.Show(ctx, c.watch, func(ctx context.Context) (View, error) {
			out, err := c.send(ctx)
			return View{Body: out, Text: func(p *term.Page) { text(p, out) }}, err
		})
	})
}

// Report completes a command that prints only a message on stderr, with {NAME} as in Confirm.
func (c *Call[Params, In, Out]) Report(message string) *cobra.Command {
	return c.Handle(func(*Out) error {
		fmt.Fprint(c.app.Stderr, c.expand(message))
		return nil
	})
}

// Handle completes a command that does its own output.
func (c *Call[Params, In, Out]) Handle(handle func(*Out) error) *cobra.Command {
	return c.run(func(ctx context.Context) error {
		out, err := c.send(ctx)
		if err != nil {
			return err
		}
		return handle(out)
	})
}

func (c *Call[Params, In, Out]) run(body func(context.Context) error) *cobra.Command {
	c.Command.RunE = c.app.WithClient(func(ctx context.Context, cl *client.Client, args []string) error {
		c.Client = cl
		if err := c.prepare(ctx, args); err != nil {
			return err
		}
		return body(ctx)
	})
	return c.Command
}

func (c *Call[Params, In, Out]) prepare(ctx context.Context, args []string) error {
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
		return Usagef("this is not a team token: %s", c.teamHint)
	}
	*c.team = who.Team
	return nil
}

func (c *Call[Params, In, Out]) send(ctx context.Context) (out *Out, err error) {
	if isList(c.endpoint.Operation) {
		out, err = List(ctx, c.Client, rest.Endpoint[Params, rest.None, Out](c.endpoint), c.Params, c.Limit)
	} else {
		out, err = client.Call(ctx, c.Client, c.endpoint, c.Params, c.Body, append(c.Options, client.WithKey(c.key))...)
	}
	if err != nil || c.After == nil {
		return out, err
	}
	return out, c.After(out)
}

func (c *Call[Params, In, Out]) expand(text string) string {
	for i, name := range argumentNames(c.Command) {
		text = strings.ReplaceAll(text, "{"+name+"}", c.Flags().Arg(i))
	}
	return text
}

func isList(op *rest.Operation) bool {
	return op.Method == http.MethodGet && op.Out != nil && slices.ContainsFunc(op.Params, func(p rest.Param) bool {
		return p.Name == "page_token"
	})
}

// List reads up to limit rows of a list, or all if limit is 0. It returns the last page with the rows
// of all pages, so NextPageToken is set if more may follow.
func List[Params, Out any](
	ctx context.Context, c *client.Client, e rest.Endpoint[Params, rest.None, Out], params Params, limit int,
) (*Out, error) {
	size := reflect.ValueOf(&params).Elem().FieldByName("PageSize")
	token := reflect.ValueOf(&params).Elem().FieldByName("PageToken")
	field := rowsField(e.Out)
	rows := reflect.MakeSlice(field.Type, 0, 0)
	for {
		size.SetInt(rest.MaxPage)
		if limit > 0 {
			size.SetInt(int64(min(rest.MaxPage, limit-rows.Len())))
		}
		out, err := client.Call(ctx, c, e, params, nil)
		if err != nil {
			return nil, err
		}
		page := reflect.ValueOf(out).Elem()
		rows = reflect.AppendSlice(rows, page.FieldByIndex(field.Index))
		next := page.FieldByName("NextPageToken")
		if next.IsZero() || limit > 0 && rows.Len() >= limit {
			page.FieldByIndex(field.Index).Set(rows)
			return out, nil
		}
		if next.Equal(token) {
			return nil, fsm.Errorf(fsm.Internal, "pagination does not advance: the server repeated a page token")
		}
		token.Set(next)
	}
}

// rowsField returns the field of a page that holds its rows: the first slice of structs.
func rowsField(page reflect.Type) reflect.StructField {
	for f := range page.Fields() {
		if f.Type.Kind() == reflect.Slice && f.Type.Elem().Kind() == reflect.Struct {
			return f
		}
	}
	panic("command: " + page.Name() + " has no rows")
}
