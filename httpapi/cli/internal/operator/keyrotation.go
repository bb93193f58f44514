package operator

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"cairn/cluster/delay"
	"cairn/fsm"
	"cairn/httpapi/cli/internal/command"
	"cairn/httpapi/cli/internal/term"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

const (
	// rotationTimeout is the default timeout of rotate-keys.
	rotationTimeout = 2 * time.Minute
	// rotationPollInterval is how often it polls.
	rotationPollInterval = 200 * time.Millisecond
)

func keysCommand(a *command.App) *cobra.Command {
	c := command.NewCall(a, rest.GetKeys, &cobra.Command{
		Use:   "keys",
		Short: "Show the generation of the cluster's keys and the expiry of each node's certificate",
		Long: `Show the generation of the cluster's CA and cluster key, the progress of a rotation, the
expiry of each node's certificate, and the removed nodes that still have the keys.`,
	})
	c.Cmd.WatchFlag()
	return c.Print(printKeys)
}

func printKeys(p *term.Page, keys *rest.Keys) {
	p.Printf("Generation %d, created %s, CA %s\n", keys.Generation, term.Time(&keys.Created), keys.Fingerprint)
	if keys.Phase != rest.PhaseComplete {
		p.Printf("A rotation is in progress. %s\n", rotationProgress(keys))
	}
	p.Printf("\n")

	t := term.NewTable("NODE", ">GENERATION", "PHASE", "=CERTIFICATE EXPIRES", "=JOINED")
	for _, n := range keys.Nodes {
		if n.Error != "" {
			t.Add(n.Name, "-", "unreachable", "-", &n.Joined)
		} else {
			t.Add(n.Name, strconv.FormatUint(n.Generation, 10), n.Phase, n.ExpiresAt, &n.Joined)
		}
	}
	p.Table(t)

	for _, n := range keys.Exposed {
		p.Printf(
			"\nThe data directory of %s (removed %s) has these keys. It gives admin access, unless a --key-file "+
				"protects it.\n", n.Name, term.Time(&n.Removed),
		)
	}
	if len(keys.Exposed) > 0 {
		p.Printf("Unless it was erased, run \"cairn operator rotate-keys\".\n")
	}
}

// lagging returns the names of the members that do not have the current keys: those that are down, or the others.
func lagging(keys *rest.Keys, down bool) (names []string) {
	for _, n := range keys.Nodes {
		if !n.Current && n.Down == down {
			names = append(names, n.Name)
		}
	}
	return names
}

func rotationProgress(keys *rest.Keys) string {
	step := map[string]string{
		"distributing": "Step 1 of 3: distributing the new keys",
		"switching":    "Step 2 of 3: switching to new certificates",
	}[keys.Phase]
	if step == "" {
		step = "Step 3 of 3: retiring the old keys"
	}
	if names := lagging(keys, false); len(names) > 0 {
		step += "; waiting for " + strings.Join(names, ", ")
	}
	return step
}

// rotationResult is the output of rotate-keys.
type rotationResult struct {
	rest.Rotation
	TeamTokens bool         `json:"team_tokens"`
	Keys       *rest.Keys   `json:"keys"`
	Tokens     []rest.Token `json:"tokens"` // those that remain valid
}

func rotateKeysCommand(a *command.App) *cobra.Command {
	var in rest.NewRotation
	var timeout time.Duration
	var cmd *cobra.Command
	cmd = &cobra.Command{
		Use:   "rotate-keys",
		Short: "Replace the cluster's CA and cluster key, without downtime",
		Long: `Replace the cluster's CA and cluster key, without downtime. Afterwards the data directory
of a removed node gives no admin, organizer or node access. If a directory was lost or
copied, first remove its node: every member receives the new keys.

All join tokens are revoked. Admin, organizer and judge tokens, join codes and printed
codes stay valid. Without --team-tokens, a terminal asks whether to sign all players out,
and a script leaves them signed in. A member that is down obtains the keys when it
returns. Ctrl-C stops only the waiting.`,
		Example: "  cairn operator rotate-keys\n  cairn remove --node n4 --force && cairn operator rotate-keys --team-tokens",
		RunE: a.WithClient(func(ctx context.Context, c *client.Client, _ []string) error {
			if !cmd.Flags().Changed("team-tokens") {
				in.TeamTokens = a.Ask("Whoever has the old keys can play as any team until its tokens are replaced. " +
					"Also sign out all players, who then join again with their codes?")
			}

			begun, err := client.Call(ctx, c, rest.RotateKeys, nil, in)
			if err != nil {
				return fmt.Errorf(
					"%w\n\"cairn operator keys\" shows the current generation and any rotation in progress", err,
				)
			}

			r := rotationResult{Rotation: *begun, TeamTokens: in.TeamTokens}
			if r.Keys, err = awaitRotation(ctx, a, c, begun.Generation, timeout); err != nil {
				return err
			}
			// Listed last, so that no token created with the old keys can be missing.
			if r.Tokens, _, err = listTokens(ctx, c, tokenScope{}); err != nil {
				return fmt.Errorf("the rotation is complete, but the remaining tokens cannot be listed: %w", err)
			}
			return a.Print(r, r.print)
		}),
	}

	cmd.Flags().BoolVar(&in.TeamTokens, "team-tokens", false,
		"also invalidate all team tokens; players sign in again with their join codes")
	cmd.Flags().DurationVar(&timeout, "timeout", rotationTimeout, "how long to wait")
	return cmd
}

// awaitRotation shows progress until every member that is not down has retired the keys that
// precede a generation.
func awaitRotation(
	ctx context.Context, a *command.App, c *client.Client, generation uint64, timeout time.Duration,
) (*rest.Keys, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	status := a.StatusLine()
	last := "The rotation has started"

	for {
		keys, err := client.Call(ctx, c, rest.GetKeys, nil, nil)
		complete := err == nil && keys.Generation >= generation && keys.Phase == rest.PhaseComplete &&
			len(lagging(keys, false)) == 0
		switch {
		case complete:
			status.Finish(func(int) string { return "The keys are rotated." })
			return keys, nil
		case err == nil:
			last = rotationProgress(keys)
			status.Update(func(int) string { return last })
		case ctx.Err() == nil && fsm.KindOf(err) != fsm.Unavailable && !errors.Is(err, client.ErrUnreachable):
			return nil, err
		}

		if !delay.Sleep(ctx, rotationPollInterval) {
			return nil, fsm.Errorf(fsm.OutcomeUnknown,
				"%s. The rotation continues in the background: follow it with \"cairn operator keys --watch\". "+
					"The log of a node that it waits for has the reason; if you stop that node, the rotation "+
					"completes without it", last)
		}
	}
}

func (r rotationResult) print(p *term.Page) {
	printKeys(p, r.Keys)
	if down := lagging(r.Keys, true); len(down) > 0 {
		p.Printf("\nDown: %s. A member obtains the new keys when it returns; until then it accepts the old ones.\n"+
			"If its data directory may be in other hands, remove it and rotate again.\n", strings.Join(down, ", "))
	}

	p.Printf(
		"\nJoin tokens: %d revoked. Create another with \"cairn token create --role join\"; members need none "+
			"to restart.\n", len(r.RevokedJoinTokens),
	)
	if r.TeamTokens {
		p.Printf("Team tokens: all invalid. Players sign in again with their join codes.\n")
	} else {
		p.Printf(
			"Team tokens: still valid, and a removed node's data directory can create more; --team-tokens replaces them.\n",
		)
	}
	p.Printf("Join codes and printed codes: still valid.\n")

	p.Printf(
		"\nThese tokens remain valid. Revoke those that you do not recognize, and remove such nodes and rotate again.\n\n",
	)
	t := term.NewTable("=ID", "ROLE", "HUNT", "=CREATED", "NAME", "ORIGIN")
	for _, k := range r.Tokens {
		origin := "-"
		if k.FromKey {
			origin = "data directory"
		}
		t.Add(k.ID, k.Role, term.OrDash(k.Hunt), &k.Created, term.OrDash(k.Name), origin)
	}
	p.Table(t.WithoutEmpty("NAME", "ORIGIN"))
	if slices.ContainsFunc(r.Tokens, func(k rest.Token) bool { return k.FromKey }) {
		p.Printf(
			"\nThe origin \"data directory\" means \"cairn token create --data\", or a token that was created that way.\n" +
				"Unless you did that yourself, run \"cairn token revoke ID --yes\" for each.\n",
		)
	}
}
