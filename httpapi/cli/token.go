package cli

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"cairn/fsm"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

func tokenCommand(a *app) *cobra.Command {
	return a.online(group("token", "Create, list and revoke tokens", groupCluster, tokenCreate(a), tokenRevoke(a), tokenList(a)))
}

func tokenCreate(a *app) *cobra.Command {
	var in rest.NewToken
	var hunt, name string
	var ttl time.Duration
	var cmd *cobra.Command
	cmd = &cobra.Command{
		Use:   "create --role ROLE",
		Short: "Create a token and print its secret, which is shown only once",
		Example: `  cairn token create --role organizer --hunt lighthouse --ttl 720h
  cairn token create --role judge --hunt lighthouse --name Ada    # organizers can do this
  cairn token create --role join --uses 3
  TOKEN=$(cairn token create --role admin -o json | jq -r .token)
  sudo cairn token create --role admin --data /var/lib/cairn    # when all admin tokens are lost`,
		Args: cobra.NoArgs,
		RunE: a.call(func(ctx context.Context, c *client.Client, _ []string) error {
			switch judge := in.Role == "judge"; {
			case !slices.Contains([]string{"admin", "organizer", "judge", "join"}, in.Role):
				return usagef("--role %q must be admin, organizer, judge or join; team tokens come from \"cairn team add\"", in.Role)
			case judge && (hunt == "" || in.Uses != 0), !judge && name != "":
				return usagef("--role judge needs --hunt and takes no --uses; only it takes --name")
			}
			if ttl <= 0 && cmd.Flags().Changed("ttl") {
				return usagef("--ttl must be positive; by default, join tokens expire after 24h and other tokens never")
			}
			if ttl > 0 {
				in.TTL = ttl.String()
			}
			in.Hunt = fsm.HuntID(hunt)
			made, err := createToken(ctx, c, in, name)
			if err != nil {
				return err
			}
			return a.emit(view{made, func(p *page) {
				t := newTable("=ID", "ROLE", "HUNT", "=EXPIRES", "USES LEFT", "=TOKEN")
				t.add(append(tokenCells(made.Token), made.Secret)...)
				p.table(t)
			}})
		}),
	}
	f := cmd.Flags()
	f.StringVar(&in.Role, "role", "", "`ROLE`: admin, organizer, judge or join")
	f.StringVar(&hunt, "hunt", "", "limit an organizer or judge to this `HUNT`")
	f.StringVar(&name, "name", "", "`NAME` of a judge, which other staff see (default: Judge)")
	f.DurationVar(&ttl, "ttl", 0, "time until it expires (default: never; join: 24h)")
	f.Uint32Var(&in.Uses, "uses", 0, "number of nodes that can join with the token (default: unlimited)")
	f.StringVar(&a.data.Path, "data", "", "authenticate with the data `DIR` of the node at --addr, if all admin tokens are lost")
	keyFileFlag(f, &a.data.KeyFile)
	cmd.MarkFlagRequired("role") // cannot fail: the flag was just declared
	return cmd
}

// createToken creates a judge's token through its hunt, which needs no admin.
func createToken(ctx context.Context, c *client.Client, in rest.NewToken, name string) (*rest.TokenCreated, error) {
	if in.Role == "judge" {
		return c.Inbox(in.Hunt).CreateJudge(ctx, rest.NewJudge{Name: cmp.Or(name, "Judge"), TTL: in.TTL})
	}
	return c.Admin().CreateToken(ctx, in)
}

func tokenRevoke(a *app) *cobra.Command {
	var hunt string
	cmd := &cobra.Command{
		Use:   "revoke ID",
		Short: "Revoke a token by its id",
		Args:  cobra.ExactArgs(1),
		RunE: a.call(func(ctx context.Context, c *client.Client, args []string) error {
			revoke := c.Admin().RevokeToken
			if hunt != "" {
				revoke = c.Inbox(fsm.HuntID(hunt)).RevokeJudge
			}
			if err := revoke(ctx, args[0]); err != nil {
				return err
			}
			fmt.Fprintf(a.Stderr, "Revoked token %s.\n", args[0])
			return nil
		}),
	}
	cmd.Flags().StringVar(&hunt, "judges-of", "", "revoke a judge of this `HUNT`, which its organizers can do")
	return cmd
}

func tokenList(a *app) *cobra.Command {
	var hunt string
	cmd := &cobra.Command{
		Use:   "list",
		Short: "List the admin, organizer, judge and join tokens",
		Args:  cobra.NoArgs,
		RunE: a.call(func(ctx context.Context, c *client.Client, _ []string) error {
			tokens, body, err := listTokens(ctx, c, fsm.HuntID(hunt))
			if err != nil {
				return err
			}
			return a.emit(view{body, func(p *page) {
				t := newTable("=ID", "ROLE", "HUNT", "=EXPIRES", "USES LEFT", "CREATED", "NAME")
				for _, k := range tokens {
					t.add(append(tokenCells(k), when(&k.Created), orDash(k.Name))...)
				}
				p.table(t.withoutEmpty("NAME"))
			}})
		}),
	}
	cmd.Flags().StringVar(&hunt, "judges-of", "", "list only the judges of this `HUNT`, which its organizers can do")
	return cmd
}

// listTokens returns all tokens, or the judges of a hunt, and the response that holds them.
func listTokens(ctx context.Context, c *client.Client, hunt fsm.HuntID) (tokens []rest.Token, body any, err error) {
	if hunt != "" {
		list, err := c.Inbox(hunt).Judges(ctx)
		if err != nil {
			return nil, nil, err
		}
		return list.Judges, list, nil
	}
	tokens = []rest.Token{}
	err = pages(func(token string) (string, error) {
		page, err := c.Admin().Tokens(ctx, client.Page{Size: maxPage, Token: token})
		if err != nil {
			return "", err
		}
		tokens = append(tokens, page.Tokens...)
		return page.NextPageToken, nil
	})
	return tokens, &rest.Tokens{Tokens: tokens}, err
}

func tokenCells(t rest.Token) []string {
	uses := "-"
	if t.UsesLeft != nil {
		uses = strconv.FormatUint(uint64(*t.UsesLeft), 10)
	}
	return []string{t.ID, t.Role, orDash(string(t.Hunt)), when(t.ExpiresAt), uses}
}
