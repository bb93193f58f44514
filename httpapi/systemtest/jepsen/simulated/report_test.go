package simulated

import (
	"cmp"
	"fmt"
	"io"
	"os"
	"slices"
	"testing"
	"time"

	"cairn/cluster/clustertest/simulation"
	"cairn/httpapi/systemtest/jepsen"
)

// TestCommonFaults is the run that "make test" shows: five nodes under the faults that every cluster meets. It prints
// the faults, the operations and the verdict. TestFaultSeeds has the other faults and other seeds.
func TestCommonFaults(t *testing.T) {
	const seed = 1
	p := plan{
		seed:          seed,
		cluster:       simulation.Config{Nodes: 5, MaxNodes: 5, Partitions: 3, ReassignAfter: 5 * time.Second},
		workload:      defaultWorkload(seed, jepsen.Spread),
		checkInterval: 200 * time.Millisecond,
		kinds:         []string{"clock", "crash", "partition", "power"},
		maxPause:      15 * time.Second,
	}
	fmt.Printf("%d clients play on %d nodes with %d partitions, for %v of virtual time.\n",
		p.workload.Clients, p.cluster.Nodes, p.cluster.Partitions, p.workload.Duration())

	// A failure ends only the subtest, so that the report is printed in that case too.
	var out outcome
	defer simulation.WatchForLivelock(seed)()
	passed := t.Run("run", func(t *testing.T) { out = runPlan(t, p) })

	writeFaults(os.Stdout, out.ops)
	writeOperations(os.Stdout, out.ops)
	writeVerdict(os.Stdout, out, passed)
}

func writeFaults(w io.Writer, ops []jepsen.Op) {
	faults := slices.DeleteFunc(slices.Clone(ops), func(op jepsen.Op) bool { return op.Kind != jepsen.Fault })
	slices.SortFunc(faults, func(a, b jepsen.Op) int { return cmp.Compare(a.Call, b.Call) })

	fmt.Fprintf(w, "\n%6s  %6s  %s\n", "FROM", "TO", "FAULT")
	for _, fault := range faults {
		fmt.Fprintf(w, "%4.1f s  %4.1f s  %s\n", fault.Call.Seconds(), fault.Return.Seconds(), fault.Text)
	}
}

// operationNames describes the kinds of call to a reader who does not know the workloads.
var operationNames = map[jepsen.Kind]string{
	jepsen.Submit:       "guess",
	jepsen.ChangeTeam:   "hint, skip or adjustment",
	jepsen.ReadTeam:     "read a team",
	jepsen.StaleRead:    "read a team, stale",
	jepsen.ReadBoard:    "read the leaderboard, strong",
	jepsen.DefaultBoard: "read the leaderboard",
	jepsen.ReadHunt:     "read the hunt",
	jepsen.Edit:         "edit the hunt",
	jepsen.AdminTask:    "other task of an organizer",
	jepsen.Upload:       "upload a photo",
	jepsen.Download:     "download a photo",
	jepsen.SolvePrize:   "race for a giveaway",
}

// writeOperations counts the calls by their outcome. A refused call had no effect, because it broke a rule of the game
// or found no quorum. A call with an unknown outcome may have had an effect, and the checkers allow for both cases.
func writeOperations(w io.Writer, ops []jepsen.Op) {
	const row = "%-28v  %5v  %12v  %7v  %7v\n"
	fmt.Fprintf(w, "\n"+row, "OPERATION", "CALLS", "ACKNOWLEDGED", "REFUSED", "UNKNOWN")

	tallies := jepsen.Tallies(ops)
	for _, kind := range jepsen.Workloads {
		if n := tallies[kind]; n.Ops > 0 {
			name := cmp.Or(operationNames[kind], string(kind))
			fmt.Fprintf(w, row, name, n.Ops, n.Acked, n.Ops-n.Acked-n.Unknown, n.Unknown)
		}
	}
}

func writeVerdict(w io.Writer, out outcome, passed bool) {
	if !passed {
		fmt.Fprintln(w, "\nVerdict: FAILED. The test's errors say why, and where the history is.")
		return
	}

	s := jepsen.Summarize(out.ops)
	fmt.Fprintf(w, "\nVerdict: valid, after %d faults, %d elections and %d operations.\n",
		s.Faults, out.stats.Elections, s.Ops)
	fmt.Fprintln(w, "No acknowledged guess was lost or counted twice, each team's history is linearizable,")
	fmt.Fprintln(w, "the leaderboard matches those histories, and all replicas agree.")
}
