package operator

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"cairn/fsm"
	"cairn/httpapi/cli/internal/command"
	"cairn/httpapi/cli/internal/term"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

func tokenCommand(a *command.App) *cobra.Command {
	return a.Online(command.Group("token", "Create, list and revoke tokens", command.GroupCluster,
		tokenCreate(a), tokenRevoke(a), tokenList(a)))
}

func tokenCreate(a *command.App) *cobra.Command {
	var in rest.NewToken
	var hunt string
	var ttl time.Duration
	var cmd *cobra.Command
	cmd = &cobra.Command{
		Use:   "create --role ROLE",
		Short: "Create a token and print its secret, which is shown only once",
		Example: `  cairn token create --role organizer --hunt lighthouse --ttl 720h
  cairn token create --role judge --hunt lighthouse --name Ada    # organizers can do this
  cairn token create --role display --hunt lighthouse             # and this, for a big screen
  cairn token create --role creator --name "Ms. Rivera"
  cairn token create --role reader --name Warehouse
  cairn token create --role join --uses 3
  TOKEN=$(cairn token create --role admin -o json | jq -r .token)
  sudo cairn token create --role admin --data /var/lib/cairn    # when all admin tokens are lost`,
		RunE: a.WithClient(func(ctx context.Context, c *client.Client, _ []string) error {
			switch ofHunt := in.Role == "judge" || in.Role == "display"; {
			case !ofHunt && !slices.Contains([]string{"admin", "organizer", "creator", "reader", "join"}, in.Role):
				return command.Usagef("--role %q must be admin, organizer, creator, reader, judge, display or join; "+
					"team tokens come from \"cairn team add\"", in.Role)
			case ofHunt && (hunt == "" || in.Uses != 0):
				return command.Usagef("--role judge and --role display need --hunt and take no --uses")
			case in.AllHunts && (in.Role != "organizer" || hunt != ""):
				return command.Usagef("--all-hunts is for --role organizer without --hunt")
			}
			if ttl <= 0 && cmd.Flags().Changed("ttl") {
				return command.Usagef(
					"--ttl must be positive; by default, join tokens expire after 24h and other tokens never",
				)
			}

			if ttl > 0 {
				in.TTL = ttl.String()
			}
			in.Hunt = fsm.HuntID(hunt)
			made, err := createToken(ctx, c, in)
			if err != nil {
				return err
			}

			return a.Print(made, func(p *term.Page) {
				t := term.NewTable("=ID", "ROLE", "HUNT", "=EXPIRES", "USES LEFT", "=TOKEN")
				t.Add(append(tokenCells(made.Token), made.Secret)...)
				p.Table(t)
				if made.Role == "display" {
					p.Printf("\nOn the screen, open /h/%s/board#token=%s\n", made.Hunt, made.Secret)
				}
			})
		}),
	}

	f := cmd.Flags()
	f.StringVar(&in.Role, "role", "", "`ROLE`: admin, organizer, creator, reader, judge, display or join")
	f.StringVar(&hunt, "hunt", "", "limit an organizer, reader, judge or display to this `HUNT`")
	f.BoolVar(&in.AllHunts, "all-hunts", false, "give an organizer every hunt, also in a cluster with owners")
	f.StringVar(&in.Name, "name", "", "`NAME` of who or what has the token, which other staff see")
	f.StringVar(&in.Owner, "owner", "",
		"limit a reader to the hunts of the owner with this `ID`, or sign a creator in as it (default: a new one)")
	f.DurationVar(&ttl, "ttl", 0, "time until it expires (default: never; join: 24h)")
	f.Uint32Var(&in.Uses, "uses", 0, "number of nodes that can join with the token (default: unlimited)")
	f.StringVar(&a.Data.Path,
		"data", "", "authenticate with the data `DIR` of the node at --addr, if all admin tokens are lost")
	command.KeyFileFlag(f, &a.Data.KeyFile)
	cmd.MarkFlagRequired("role") // cannot fail: the flag was just declared
	return cmd
}

// createToken creates a judge or display token through its hunt, which needs no admin.
func createToken(ctx context.Context, c *client.Client, in rest.NewToken) (*rest.TokenCreated, error) {
	if in.Role == "judge" {
		return client.Call(ctx, c, rest.CreateJudge, rest.HuntPath{Hunt: in.Hunt},
			rest.NewHuntToken{Name: cmp.Or(in.Name, "Judge"), TTL: in.TTL})
	}
	if in.Role == "display" {
		return client.Call(ctx, c, rest.CreateDisplay, rest.HuntPath{Hunt: in.Hunt},
			rest.NewHuntToken{Name: cmp.Or(in.Name, "Display"), TTL: in.TTL})
	}
	return client.Call(ctx, c, rest.CreateToken, nil, in)
}

// tokenScope selects the tokens of one hunt that its organizers manage. The zero value selects all tokens.
type tokenScope struct{ judgesOf, displaysOf string }

func (s *tokenScope) addFlags(cmd *cobra.Command) {
	f := cmd.Flags()
	f.StringVar(&s.judgesOf, "judges-of", "", "only the judges of this `HUNT`, which needs no admin")
	f.StringVar(&s.displaysOf, "displays-of", "", "only the display tokens of this `HUNT`, which needs no admin")
	cmd.MarkFlagsMutuallyExclusive("judges-of", "displays-of")
}

func tokenRevoke(a *command.App) *cobra.Command {
	var scope tokenScope
	var yes bool
	cmd := &cobra.Command{
		Use:   "revoke ID",
		Short: "Revoke a token, with the colleagues, displays and webhooks that it created",
		RunE: a.WithClient(func(ctx context.Context, c *client.Client, args []string) error {
			var err error
			switch {
			case scope.judgesOf != "":
				judge := rest.JudgePath{Hunt: fsm.HuntID(scope.judgesOf), Judge: args[0]}
				_, err = client.Call(ctx, c, rest.RevokeJudge, judge, nil)
			case scope.displaysOf != "":
				display := rest.DisplayPath{Hunt: fsm.HuntID(scope.displaysOf), Display: args[0]}
				_, err = client.Call(ctx, c, rest.RevokeDisplay, display, nil)
			default:
				if !yes {
					if err := checkNoDependents(ctx, c, args[0]); err != nil {
						return err
					}
				}
				_, err = client.Call(ctx, c, rest.RevokeToken, rest.TokenPath{ID: args[0]}, nil)
			}
			if err != nil {
				return err
			}

			fmt.Fprintf(a.Stderr, "Revoked token %s.\n", args[0])
			return nil
		}),
	}

	scope.addFlags(cmd)
	cmd.Flags().BoolVarP(&yes, "yes", "y", false, "confirm that its colleagues, displays and webhooks end too")
	return cmd
}

// checkNoDependents returns a usage error if revoking a token would end more than the token.
func checkNoDependents(ctx context.Context, c *client.Client, id string) error {
	tokens, _, err := listTokens(ctx, c, tokenScope{})
	if err != nil {
		return err
	}
	for _, t := range tokens {
		if d := t.Dependents; t.ID == id && d != nil {
			return command.Usagef("this also ends what token %s created "+
				"(organizers: %d, judges: %d, displays: %d, webhooks: %d); nothing was revoked, confirm with --yes",
				id, d.Organizers, d.Judges, d.Displays, d.Webhooks)
		}
	}
	return nil
}

func tokenList(a *command.App) *cobra.Command {
	var scope tokenScope
	cmd := &cobra.Command{
		Use:   "list",
		Short: "List the tokens of staff and of joining nodes",
		RunE: a.WithClient(func(ctx context.Context, c *client.Client, _ []string) error {
			tokens, body, err := listTokens(ctx, c, scope)
			if err != nil {
				return err
			}
			return a.Print(body, func(p *term.Page) {
				t := term.NewTable("=ID", "ROLE", "HUNT", "=EXPIRES", "USES LEFT", "CREATED", "NAME")
				for _, k := range tokens {
					t.Add(append(tokenCells(k), term.Time(&k.Created), term.OrDash(k.Name))...)
				}
				p.Table(t.WithoutEmpty("NAME"))
			})
		}),
	}

	scope.addFlags(cmd)
	return cmd
}

// listTokens returns the tokens of a scope, and the response that holds them.
func listTokens(ctx context.Context, c *client.Client, scope tokenScope) (tokens []rest.Token, body any, err error) {
	if scope.displaysOf != "" {
		list, err := client.Call(ctx, c, rest.ListDisplays, rest.HuntPath{Hunt: fsm.HuntID(scope.displaysOf)}, nil)
		if err != nil {
			return nil, nil, err
		}
		return list.Displays, list, nil
	}

	if scope.judgesOf != "" {
		list, err := client.Call(ctx, c, rest.ListJudges, rest.HuntPath{Hunt: fsm.HuntID(scope.judgesOf)}, nil)
		if err != nil {
			return nil, nil, err
		}
		return list.Judges, list, nil
	}

	list, err := command.List(ctx, c, rest.ListTokens, rest.Page{}, 0)
	if err != nil {
		return nil, nil, err
	}
	return list.Tokens, list, nil
}

func tokenCells(t rest.Token) []any {
	uses := "-"
	if t.UsesLeft != nil {
		uses = strconv.FormatUint(uint64(*t.UsesLeft), 10)
	}
	return []any{t.ID, t.Role, term.OrDash(t.Hunt), term.Time(t.ExpiresAt), uses}
}
