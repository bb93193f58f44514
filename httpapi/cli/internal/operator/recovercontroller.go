package operator

import (
	"context"
	"fmt"
	"os"

	"github.com/spf13/cobra"

	"cairn/httpapi/cli/internal/command"
	"cairn/httpapi/cli/internal/term"
	"cairn/httpapi/server"
)

// RecoverFunc is the type of [server.RecoverController].
type RecoverFunc func(ctx context.Context, data server.DataDir, accept bool) (*server.ControllerCopy, error)

// raftRecoverCommand performs an unsafe recovery of a controller that has lost its quorum.
func raftRecoverCommand(a *command.App, recoverController RecoverFunc) *cobra.Command {
	var data server.DataDir
	var accept bool
	cmd := &cobra.Command{
		Use:   "recover --data DIR",
		Short: "Recover the controller from a stopped node's copy (unsafe)",
		Long: `Recover the controller from one stopped node's copy, after a majority of its voters is
permanently lost. The controller stores the members, the partition table, the hunts and
the tokens. Submissions are stored in the partitions.

Recent changes to hunts, tokens and members that this copy lacks are lost, even if they
were acknowledged. Every node has a copy, including non-voters. Run this command without
--accept-loss on each remaining node, and choose the one with the highest term and then
the highest last entry. Then, on that node only:

  cairn operator raft recover --data DIR --accept-loss
  start the node, and then the other remaining nodes
  cairn partitions recover --accept-loss    (once "cairn nodes" shows the lost nodes as down)
  cairn remove --node N --force             (for each lost node that no node of the same name replaces)

Remove a node only if it can never start again: a majority of removed nodes that come
back would run as a separate cluster.

Recovery is rejected while a majority of the voters is reachable. The other nodes detect
the recovery and replace their copies. Each saves its old copy until it has received the
new one, so if this node is lost before then, run the command on one of them.`,
		Example: "  cairn operator raft recover --data /var/lib/cairn\n  cairn operator raft recover --data /var/lib/cairn --accept-loss",
		RunE: func(cmd *cobra.Command, _ []string) error {
			if data.Path == "" {
				return command.Usagef("--data DIR is required: the stopped node's data directory")
			}
			if _, err := os.Stat(data.Path); err != nil {
				return command.Usagef("--data: %w", err)
			}

			c, err := recoverController(cmd.Context(), data, accept)
			if err != nil {
				return err
			}
			fmt.Fprintln(a.Stderr, describeControllerCopy(c))
			return a.Print(c, func(p *term.Page) { p.Table(voterTable(c.Voters)) })
		},
	}

	cmd.Flags().StringVar(&data.Path, "data", "", "the stopped node's `DIR`")
	command.KeyFileFlag(cmd.Flags(), &data.KeyFile)
	cmd.Flags().BoolVar(&accept, "accept-loss", false,
		"perform the recovery, losing entries that only other copies have")
	return cmd
}

func describeControllerCopy(c *server.ControllerCopy) string {
	have := fmt.Sprintf("%s, %s and %s, up to entry %d of term %d",
		term.Count(c.Members, "member"), term.Count(c.Partitions, "partition"), term.Count(c.Hunts, "hunt"),
		c.Index, c.Term)

	if c.Done {
		return "The controller was recovered from this copy: " + have +
			".\nStart this node, and then the other remaining nodes.\n" + lostChangesWarning
	}
	if c.Interrupted {
		return "This node's copy of the controller: " + have + `.
A recovery from it was interrupted, and the node cannot start until it completes. Run this command again
with --accept-loss.`
	}
	if c.Saved && len(c.Voters) > 0 {
		return "This node's saved copy of the controller: " + have + `.
The controller was recovered from another node's copy, which this node has not received yet. Nothing was done.
Start this node to receive it. Only if ` + c.Voters[0].Name + ` is permanently lost, and all other nodes also show a saved copy,
run this command again with --accept-loss.`
	}
	return "This node's copy of the controller: " + have + `.
Nothing was done. First try to start the unreachable voters below: with a majority, nothing is lost.
If they are permanently lost, run this command again with --accept-loss on the node with the highest term and entry.
` + lostChangesWarning
}

const lostChangesWarning = `Warning: a recovery undoes the changes that this copy lacks.
REVOKED TOKENS CAN WORK AGAIN, deleted hunts can return, and the latest edits can be lost.
Staff must sign in again. Afterwards, check "cairn token list" and the hunts.`

func voterTable(all []server.ControllerVoter) *term.Table {
	t := term.NewTable("VOTER", "=ADDRESS", "STATE")
	for _, v := range all {
		t.Add(v.Name, v.Address, v.State)
	}
	return t
}
