package operator

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"cairn/fsm"
	"cairn/httpapi/cli/internal/command"
	"cairn/httpapi/cli/internal/term"
	"cairn/httpapi/rest"
)

// checkTimeout is the default timeout of a consistency check. It is long because a node hashes its
// replicas one at a time.
const checkTimeout = 30 * time.Second

// consistencyCommand runs a consistency check of the replicas.
func consistencyCommand(a *command.App) *cobra.Command {
	var timeout time.Duration
	c := command.NewCall(a, rest.CheckConsistency, &cobra.Command{
		Use:   "check-consistency [PARTITION...]",
		Short: "Check that the replicas of each partition are consistent",
		Long: `Check the consistency of the given partitions, or of all. Each partition's leader
appends a marker to its log, every replica hashes its state at that entry, and the
hashes are compared. Players are not affected. A replica that does not respond in time
is reported as missing, which says nothing about its state.

The exit code is 0 if all responding replicas agree, 1 if some differ, and 5 if a
partition could not be checked.`,
		Example: "  cairn operator check-consistency\n  cairn operator check-consistency 3 7 -o json",
	})

	c.Cmd.Flags().DurationVar(&timeout, "timeout", checkTimeout, "how long to wait for replicas, at most 60s")
	c.Cmd.Before = func(args []string) (err error) {
		c.Cmd.Client.Timeout = timeout
		c.Body.Partitions, err = partitionIDs(args)
		return err
	}

	return withNames(c, func(out *rest.ConsistencyCheck, name map[fsm.NodeID]string) error {
		if err := a.Print(out, func(p *term.Page) { p.Table(consistencyTable(out.Partitions, name)) }); err != nil {
			return err
		}
		if err := consistencyError(out.Partitions, name); err != nil {
			return err
		}
		fmt.Fprintln(a.Stderr, consistencySummary(out.Partitions))
		return nil
	})
}

// shownHash is the number of hash characters in the table.
const shownHash = 12

func consistencyTable(all []rest.PartitionConsistency, name map[fsm.NodeID]string) *term.Table {
	t := term.NewTable(">PARTITION", ">ENTRY", "NODE", "HASH", "STATE")
	for _, p := range all {
		id := strconv.Itoa(int(p.ID))
		if len(p.Replicas) == 0 {
			t.Add(id, "-", "-", "-", "not compared: "+p.Detail)
		}
		for _, r := range p.Replicas {
			state := "agrees"
			switch {
			case r.Hash == "":
				state = "missing: " + r.Missing
			case r.Differs:
				state = "DIFFERS"
			}
			t.Add(id, strconv.FormatUint(p.Index, 10), nameOf(name, r.Node),
				term.OrDash(r.Hash[:min(shownHash, len(r.Hash))]), state)
		}
	}
	return t
}

// consistencySummary summarizes a check that found no difference.
func consistencySummary(all []rest.PartitionConsistency) string {
	missing := 0
	for _, p := range all {
		for _, r := range p.Replicas {
			if r.Hash == "" {
				missing++
			}
		}
	}
	if missing == 0 {
		return term.Count(len(all), "partition") + " compared: all replicas agree."
	}
	return fmt.Sprintf(
		"%s compared: the replicas that responded agree. %s did not respond: start their nodes and compare again.",
		term.Count(len(all), "partition"), term.Count(missing, "replica"),
	)
}

// consistencyError returns an error if replicas differ or a partition could not be checked.
func consistencyError(all []rest.PartitionConsistency, name map[fsm.NodeID]string) error {
	var differ, notCompared []string
	var hasOutlier, noMajority bool
	for _, p := range all {
		if p.Agree {
			continue
		}
		nodes, othersAgree := divergent(p, name)
		switch {
		case len(nodes) == 0:
			notCompared = append(notCompared, fmt.Sprintf("partition %d was not compared: %s", p.ID, whyNotCompared(p)))
		case othersAgree:
			hasOutlier = true
			differ = append(differ, fmt.Sprintf("partition %d: the state on %s differs from the other replicas'",
				p.ID, strings.Join(nodes, ", ")))
		default:
			noMajority = true
			differ = append(differ, fmt.Sprintf("partition %d: the states on %s differ from each other",
				p.ID, strings.Join(nodes, ", ")))
		}
	}

	// A difference takes precedence, because the exit code of Unavailable says that a retry may help.
	if len(differ) > 0 {
		if hasOutlier {
			differ = append(differ, differsAdvice)
		}
		if noMajority {
			differ = append(differ, unclearAdvice)
		}
		return errors.New(strings.Join(append(differ, notCompared...), "\n"))
	}
	if len(notCompared) > 0 {
		return fsm.Errorf(fsm.Unavailable, "%s", strings.Join(notCompared, "\n"))
	}
	return nil
}

// divergent returns the nodes whose state differs, and whether the others form an agreeing
// majority.
func divergent(p rest.PartitionConsistency, name map[fsm.NodeID]string) (nodes []string, agree bool) {
	for _, r := range p.Replicas {
		if r.Differs {
			nodes = append(nodes, nameOf(name, r.Node))
		}
		agree = agree || (r.Hash != "" && !r.Differs)
	}
	slices.Sort(nodes)
	return nodes, agree
}

func whyNotCompared(p rest.PartitionConsistency) string {
	if p.Detail != "" {
		return p.Detail
	}
	return "no replica returned a hash in time; retry, with a longer --timeout if the state is large"
}

// Advice for replicas that differ.
//
//nolint:lll // a line of the output
const (
	differsAdvice = `A divergent node must not lead, or its state can be copied to other replicas:
  1. If it leads the partition ("cairn partitions"), transfer leadership to a node that agrees: cairn operator transfer PARTITION NODE
  2. Keep its log and a copy of its data directory for a bug report.
  3. Restart it, which rebuilds its state from its latest snapshot and log, and compare again.
  4. If it still differs, run "cairn leave --node NODE" and rejoin it with a new directory.`
	unclearAdvice = `No majority has the same state, so the correct state is unknown. Do not repair or move
replicas: pause the hunts, keep copies of the data directories of all listed nodes, and
report the bug.`
)
