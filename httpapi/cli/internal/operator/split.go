package operator

import (
	"context"
	"fmt"
	"math"

	"github.com/spf13/cobra"

	"cairn/fsm"
	"cairn/httpapi/cli/internal/command"
	"cairn/httpapi/cli/internal/term"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

func splitCommand(a *command.App) *cobra.Command {
	var at uint
	cmd := &cobra.Command{
		Use:   "split PARTITION",
		Short: "Split a partition in two",
		Long: `Split a partition in two. It keeps the slots below --at, and a new partition on the same
nodes takes the others with their teams. Requests of the partition's teams pause briefly.
A split cannot be undone.

Partitions split automatically as the cluster grows, and when they are large or hot, so
this is rarely needed. With --at the command is safe to repeat; without it, each run
halves the partition again.`,
		Example: "  cairn partitions split 0\n  cairn partitions split 2 --at 50000",
	}

	cmd.RunE = a.WithClient(func(ctx context.Context, c *client.Client, args []string) error {
		ids, err := partitionIDs(args)
		if err != nil {
			return err
		}
		if at > math.MaxUint16 {
			return command.Usagef("--at is out of range: the last slot is %d", math.MaxUint16)
		}
		s, err := c.Status(ctx)
		if err != nil {
			return err
		}

		// The middle is computed here, so that the request names a slot and can be repeated without splitting twice.
		id := ids[0]
		slot := fsm.Slot(at)
		for _, p := range s.Partitions.Partitions {
			if p.ID == id && !cmd.Flags().Changed("at") {
				slot = fsm.Slot((int(p.Slots[0]) + int(p.Slots[1]) + 1) / 2)
			}
		}

		split, err := client.Call(ctx, c, rest.SplitPartition, rest.PartitionPath{Partition: id},
			rest.NewSplit{At: slot})
		if fsm.KindOf(err) == fsm.OutcomeUnknown {
			return fmt.Errorf("%w.\nTo retry without splitting twice, run: cairn partitions split %d --at %d",
				err, id, slot)
		}
		if err != nil {
			return err
		}

		fmt.Fprintf(a.Stderr, "Partition %d is split at slot %d; partition %d has the upper slots.\n",
			id, slot, split.Upper.ID)
		return a.Print(split, func(p *term.Page) {
			p.Table(partitionTable([]rest.Partition{split.Lower, split.Upper}, names(s.Cluster.Nodes)))
		})
	})

	cmd.Flags().UintVar(&at, "at", 0, "the first `SLOT` of the new partition (default: the middle of the range)")
	return cmd
}
