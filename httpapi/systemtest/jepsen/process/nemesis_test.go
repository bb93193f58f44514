//go:build full && linux

package process

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"
)

// need is a capability that a nemesis requires.
type need uint

const (
	network need = 1 << iota // link faults
	disks                    // lazyfs mounts
	clocks                   // the binary with an adjustable clock
	older                    // binaries of two versions
)

// nemesis is a kind of fault.
type nemesis struct {
	name    string
	needs   need
	counter string // the count that shows the fault's effect, and must not be zero after the run; see rig.counted
	// allowedExits lists the exit statuses that this fault may cause.
	allowedExits []string
	spares       int  // the number of nodes that may join
	defaults     bool // the nodes have the default number of partitions, so partitions split as nodes join
	five         bool // the partitions must have five replicas
	mix          bool // each fault is that of another nemesis, and two faults may overlap
	soak         bool // the run is the soak test; see soakNemesis
	// noQuorum means that the fault stops all progress, and that recovery takes longer.
	noQuorum bool
	// alongside, if set, runs during the faults, and must return before the run's end. A run with it lasts
	// for at least minTime.
	alongside func(r *rig, rng *rand.Rand, end time.Duration) error
	minTime   time.Duration
	// inject starts a fault and returns its description and a function that heals it.
	inject func(*rig, *rand.Rand) (what string, heal func(), err error)
}

// pick selects nodes among those that should be running.
type pick func(*rig, *rand.Rand) []int

func anyNode(r *rig, rng *rand.Rand) []int       { return []int{r.randomNode(rng)} }
func leading(r *rig, rng *rand.Rand) []int       { return []int{r.leader(rng)} }
func controlling(r *rig, rng *rand.Rand) []int   { return []int{r.controller(rng)} }
func minority(r *rig, rng *rand.Rand) []int      { return r.some(rng, (len(r.wanted())-1)/2) }
func majority(r *rig, rng *rand.Rand) []int      { return r.some(rng, len(r.wanted())/2+1) }
func allNodes(r *rig, _ *rand.Rand) []int        { return r.wanted() }
func fewOrLeader(r *rig, rng *rand.Rand) []int   { return oneOf(anyNode, leading, controlling)(r, rng) }
func leaderAndMore(r *rig, rng *rand.Rand) []int { return union(leading(r, rng), anyNode(r, rng)) }

func oneOf(picks ...pick) pick {
	return func(r *rig, rng *rand.Rand) []int { return picks[rng.IntN(len(picks))](r, rng) }
}

func union(a, b []int) []int {
	list := slices.Concat(a, b)
	slices.Sort(list)
	return slices.Compact(list)
}

// name formats a list of nodes.
func (r *rig) name(list []int) string {
	var names []string
	for _, i := range list {
		names = append(names, fmt.Sprintf("n%d", i+1))
	}
	return strings.Join(names, " ")
}

// nemeses returns all nemeses in the order of "make jepsen". The last nemeses combine the earlier ones.
func nemeses() []nemesis {
	list := slices.Concat(processNemeses, networkNemeses, diskNemeses, clockNemeses, keyNemeses, memberNemeses,
		backupNemeses, restoreNemeses, splitNemeses, panicNemeses)
	return append(list,
		anyOf("short", list, "kill-one", "kill-leader", "kill-controller", "pause-leader", "pause-one",
			"halves", "isolate-leader", "block-outbound", "powercut-one", "split"),
		anyOf("splits-and-faults", list, "split", "kill-leader", "pause-leader", "halves", "powercut-one", "churn"),
		anyOf("partitions-and-crashes", list, "kill-one", "kill-leader", "kill-minority", "pause-leader",
			"pause-minority",
			"halves", "isolate", "isolate-leader", "block-outbound", "block-inbound", "bridge", "ring", "flap", "loss"),
		anyOf("mixed-and-crashes", list, "mixed", "kill-one", "kill-leader", "kill-controller", "pause-leader",
			"halves", "isolate-leader"),
		upgradeNemesis(list),
		oldImageNemesis, // not in list, because it must not overlap with other faults
		anyOf("all", list),
		soakNemesis(list),
	)
}

// anyOf returns a nemesis that picks one of the named nemeses for each fault. Without names, it picks from all nemeses
// that need neither the older program nor special settings.
func anyOf(name string, list []nemesis, names ...string) nemesis {
	out := nemesis{name: name, counter: "faults", mix: true}
	var pool []nemesis
	for _, n := range list {
		if slices.Contains(names, n.name) || (len(names) == 0 && n.needs&older == 0 && !n.defaults && !n.five) {
			pool = append(pool, n)
			out.needs |= n.needs
			out.allowedExits = append(out.allowedExits, n.allowedExits...)
			out.spares = max(out.spares, n.spares)
		}
	}

	out.inject = func(r *rig, rng *rand.Rand) (string, func(), error) {
		able := slices.DeleteFunc(slices.Clone(pool), func(n nemesis) bool { return n.needs&^r.has != 0 })
		return able[rng.IntN(len(able))].inject(r, rng)
	}
	return out
}

// counted returns a fault counter.
func (r *rig) counted(what string) int {
	switch sum := r.network.Total(); what {
	case dropped:
		return int(sum.Dropped)
	case delayed:
		return int(sum.Delayed)
	case "packets passed":
		return int(sum.Passed)
	case "leader changes":
		return r.elections.total()
	case huntLoads:
		return r.loads.total()
	}
	return r.count.of(what)
}

// deaths describes the unexpected exits of nodes.
func (r *rig) deaths() (list []string) {
	for _, m := range r.nodes {
		m.mu.Lock()
		list = append(list, m.deaths...)
		m.mu.Unlock()
	}
	return list
}
