// Package operator implements the commands that manage a cluster: its members, partitions, keys,
// tokens and backups.
package operator

import (
	"context"
	"fmt"
	"strconv"

	"github.com/spf13/cobra"

	"cairn/fsm"
	"cairn/httpapi/cli/internal/command"
	"cairn/httpapi/cli/internal/term"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

// Commands returns the top-level commands.
func Commands(a *command.App, recoverController RecoverFunc) []*cobra.Command {
	return []*cobra.Command{
		readyCommand(a), statusCommand(a), nodesCommand(a), partitionsCommand(a),
		drainCommand(a), undrainCommand(a), leaveCommand(a), removeCommand(a),
		operatorCommand(a, recoverController), tokenCommand(a), auditCommand(a), backupCommand(a),
		ownerCommand(a), dashboardsCommand(a), debugCommand(a),
	}
}

// operatorCommand groups the rarely needed administrative commands.
func operatorCommand(a *command.App, recoverController RecoverFunc) *cobra.Command {
	raft := command.Group("raft", "Inspect and manage the Raft groups", "", listPeersCommand(a), transferCommand(a),
		raftRecoverCommand(a, recoverController))
	return a.Online(
		command.Group("operator", "Inspect Raft groups, check replicas, transfer leadership and rotate keys",
			command.GroupCluster,
			raft, transferCommand(a), consistencyCommand(a), keysCommand(a), rotateKeysCommand(a), finalizeCommand(a)),
	)
}

// peer is a member of a group, as list-peers shows it.
type peer struct {
	Group    string     `json:"group"`
	Node     fsm.NodeID `json:"node"`
	Name     string     `json:"name"`
	Role     string     `json:"role"` // leader, voter, non_voter
	Applied  *uint64    `json:"applied,omitempty"`
	CaughtUp *bool      `json:"caught_up,omitempty"`
}

func listPeersCommand(a *command.App) *cobra.Command {
	var only string
	cmd := &cobra.Command{
		Use:   "list-peers",
		Short: "List the members of the Raft groups",
		Long: `List the members of the Raft groups, starting with the controller. These are the current
configurations, as reported by the groups' leaders.`,
		Example: "  cairn operator raft list-peers\n  cairn operator raft list-peers --group controller\n  cairn operator raft list-peers --group 7",
		RunE: a.WithClient(func(ctx context.Context, c *client.Client, _ []string) error {
			s, err := c.Status(ctx)
			if err != nil {
				return err
			}

			shown := []peer{}
			for _, p := range listPeers(s) {
				if only == "" || p.Group == only {
					shown = append(shown, p)
				}
			}
			if len(shown) == 0 {
				return fsm.Errorf(fsm.NotFound, "group %q not found: use controller or a partition number", only)
			}

			err = a.Print(map[string]any{"peers": shown}, func(p *term.Page) { p.Table(peerTable(shown)) })
			if err != nil {
				return err
			}
			return localViewError(s)
		}),
	}

	cmd.Flags().StringVar(&only, "group", "", "show only this `GROUP`: controller or a partition number")
	return cmd
}

func listPeers(s *client.Status) []peer {
	var peers []peer
	for _, n := range s.Cluster.Nodes {
		if n.State != "left" {
			peers = append(peers, peer{Group: "controller", Node: n.ID, Name: n.Name, Role: n.Controller})
		}
	}

	name := names(s.Cluster.Nodes)
	for _, p := range s.Partitions.Partitions {
		for _, r := range p.Replicas {
			role := r.Role
			if r.Node == p.Leader {
				role = "leader"
			}
			peers = append(peers, peer{
				Group:    strconv.Itoa(int(p.ID)),
				Node:     r.Node,
				Name:     nameOf(name, r.Node),
				Role:     role,
				Applied:  &r.Applied,
				CaughtUp: &r.CaughtUp,
			})
		}
	}
	return peers
}

func peerTable(peers []peer) *term.Table {
	t := term.NewTable("GROUP", "NODE", "ROLE", ">APPLIED", "CAUGHT UP", "ID")
	for _, p := range peers {
		applied := "-"
		caught := "-"
		if p.Applied != nil {
			applied = strconv.FormatUint(*p.Applied, 10)
			caught = strconv.FormatBool(*p.CaughtUp)
		}
		t.Add(p.Group, p.Name, p.Role, applied, caught, p.Node)
	}
	return t
}

func partitionIDs(args []string) (ids []fsm.PartitionID, err error) {
	for _, arg := range args {
		id, err := strconv.ParseUint(arg, 10, 16)
		if err != nil {
			return nil, command.Usagef("%q is not a partition number", arg)
		}
		ids = append(ids, fsm.PartitionID(id))
	}
	return ids, nil
}

func transferCommand(a *command.App) *cobra.Command {
	c := command.NewCall(a, rest.TransferLeadership, &cobra.Command{
		Use:   "transfer PARTITION NODE",
		Short: "Transfer a partition's leadership to another voter",
		Long: `Transfer a partition's leadership to another voter. The node becomes the preferred
leader and takes over once it has caught up. Rebalancing may move the leadership again
later.`,
		Example: "  cairn operator transfer 7 n2",
	})

	c.Cmd.Before = func(args []string) error {
		ids, err := partitionIDs(args[:1])
		if err != nil {
			return err
		}
		c.Params.Partition = ids[0]
		c.Body.To = args[1]
		return nil
	}

	return withNames(c, func(p *rest.Partition, name map[fsm.NodeID]string) error {
		fmt.Fprintf(a.Stderr, "Partition %d is led by %s.\n", p.ID, nameOf(name, p.Leader))
		return a.Print(p, func(out *term.Page) {
			out.Table(partitionTable([]rest.Partition{*p}, name))
		})
	})
}
