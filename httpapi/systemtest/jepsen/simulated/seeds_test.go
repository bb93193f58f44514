//go:build full

package simulated

import (
	"cmp"
	"fmt"
	"iter"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"cairn/cluster"
	"cairn/cluster/clustertest/simulation"
	"cairn/httpapi/systemtest/jepsen"
)

// planOf derives the plan of a run from its seed. The run has one, two or all of the offered kinds of fault.
func planOf(seed uint64, offered []string, layout jepsen.Layout, quiet bool) plan {
	rng := rand.New(rand.NewPCG(seed, 1))
	p := plan{seed: seed, checkInterval: 200 * time.Millisecond, maxPause: 10 * time.Second, quiet: quiet}
	p.cluster = simulation.Config{
		Nodes:             3 + 2*rng.IntN(2),
		Partitions:        2 + rng.IntN(3),
		ReassignAfter:     []time.Duration{5 * time.Second, cluster.DefaultReassignAfter}[rng.IntN(2)],
		FrequentSnapshots: rng.IntN(2) == 1,
		UnloadEagerly:     seed/4%3 > 0 && !quiet,
	}
	p.workload = defaultWorkload(seed, layout)

	c, w := &p.cluster, &p.workload
	if layout == jepsen.Spreading { // more rounds give more late teams
		w.Rounds *= 2
		w.Round /= 2
		w.SpreadRound = 1 + int(seed/4%2)
	}
	if quiet {
		c.Nodes, c.Partitions, c.FaultScale = 3, 2, 20
		p.maxPause, p.checkInterval = 10*time.Minute, 10*time.Second
		w.Rounds, w.Round, w.Pause = 9, 20*time.Minute, 30*time.Second
		w.Edits, w.TablePoll = 10*time.Minute, 5*time.Minute
	}

	p.chooseKinds(rng, offered)
	p.fitToKinds(rng)
	return p
}

// chooseKinds selects one kind of fault for half of the seeds, two kinds for a quarter, and all kinds for the rest.
func (p *plan) chooseKinds(rng *rand.Rand, offered []string) {
	kinds := slices.Clone(offered)
	rng.Shuffle(len(kinds), func(i, j int) { kinds[i], kinds[j] = kinds[j], kinds[i] })
	switch n := rng.IntN(4); {
	case n < 2:
		kinds = kinds[:1]
	case n == 2:
		kinds = kinds[:min(2, len(kinds))]
	default:
		// Each kind has its own schedule. The pauses must grow with their number, or a majority would never be up.
		p.maxPause *= time.Duration(max(len(kinds)/2, 1))
	}
	slices.Sort(kinds)
	p.kinds = kinds
}

// fitToKinds gives the cluster room for the plan's joins and splits, and then chooses the number of replicas.
func (p *plan) fitToKinds(rng *rand.Rand) {
	c := &p.cluster
	c.MaxNodes = c.Nodes
	if p.has("members") {
		c.MaxNodes += 2
	}
	if p.has("grow") {
		c.Nodes = 3
		c.MaxNodes += 2
	}

	// A cluster that grows has the default settings, and so has a quarter of the other clusters.
	if p.has("grow") || rng.IntN(4) == 0 {
		c.Partitions = 0
	} else if p.has("split") {
		c.Partitions--
	}

	// A split is over within a second, so edits and reads of the leaderboard must be frequent to meet it.
	if p.has("grow", "split") && !p.quiet {
		p.workload.Edits, p.workload.BoardPoll = time.Second, 300*time.Millisecond
	}

	// Some of the clusters with five replicas reach five nodes only during the run.
	if c.MaxNodes >= 5 && rng.IntN(2) == 0 {
		c.Replicas = 5
	}
}

// seedsForAllCommands is the number of seeds from which on the replicas must have accepted every command that depends
// on the faults; see simulation.CommandSet.
const seedsForAllCommands = 200

// TestFaultSeeds runs random faults. Without settings it runs the four shortPlans. With TIME it runs consecutive
// seeds for that long, or until it has run SEEDS of them if that is set too. With CAIRN_SEED it runs one seed.
func TestFaultSeeds(t *testing.T) {
	results := openSeedResults(t)
	earlier := len(results.rows)
	accepted := new(simulation.CommandSet)

	// The coverage of the faults is required only if the caller has not narrowed them.
	narrowed := os.Getenv("NEMESIS") != "" || os.Getenv("LAYOUT") != ""
	limit := timeLimit(t)
	withSerialClients := limit > 0 && !narrowed

	for p := range plans(t, limit, narrowed) {
		p.cluster.Accepted = accepted
		passed := runSeed(t, p, results)

		// The serial clients send the commands that the workloads lack.
		if withSerialClients && passed && p.seed%5 == 0 {
			t.Run(fmt.Sprint(p.seed, "-repairs"), func(t *testing.T) {
				simulation.RunSerialClients(t, p.seed, true, accepted)
			})
			t.Run(fmt.Sprint(p.seed, "-unloading"), func(t *testing.T) {
				simulation.RunSerialClients(t, p.seed, false, accepted)
			})
		}
		if t.Failed() {
			break
		}
	}

	fmt.Print(results.table())
	fmt.Println("commands that no run accepted:", accepted.Missing())
	rows := results.rows[earlier:]
	if withSerialClients && len(rows) >= seedsForAllCommands && !t.Failed() {
		accepted.Require(t, nil)
	}
	if missing := missingCoverage(rows); missing != "" && !t.Failed() && !narrowed {
		t.Errorf("precondition failed: %s", missing)
	}
}

// timeLimit returns the real time for which seeds are run, or 0 if none is set.
func timeLimit(t *testing.T) time.Duration {
	if text := os.Getenv("TIME"); text != "" {
		limit, err := time.ParseDuration(text)
		if err != nil {
			t.Fatalf("TIME: %v", err)
		}
		return limit
	}
	return 0
}

// plans returns the plans that the environment selects.
func plans(t *testing.T, limit time.Duration, narrowed bool) iter.Seq[plan] {
	kinds := slices.Sorted(maps.Keys(new(run).nemeses()))
	if text := os.Getenv("NEMESIS"); text != "" {
		kinds = strings.Split(text, ",")
	}
	planOfSeed := func(seed uint64) plan {
		layout, err := jepsen.ChooseLayout(os.Getenv("LAYOUT"), seed)
		if err != nil {
			t.Fatal(err)
		}
		return planOf(seed, kinds, layout, os.Getenv("QUIET") == "1")
	}

	if text := os.Getenv("CAIRN_SEED"); text != "" {
		seed, err := strconv.ParseUint(text, 10, 64)
		if err != nil {
			t.Fatal(err)
		}
		return slices.Values([]plan{planOfSeed(seed)})
	}

	first := rand.Uint64() >> 32 &^ 3 // the hunt of the first seed spreads
	if limit == 0 && !narrowed && os.Getenv("QUIET")+os.Getenv("REPLICAS") == "" {
		return slices.Values(shortPlans(first, kinds))
	}

	count, err := strconv.Atoi(cmp.Or(os.Getenv("SEEDS"), "0"))
	if err != nil {
		t.Fatalf("SEEDS: %v", err)
	}
	return func(yield func(plan) bool) {
		end := time.Now().Add(cmp.Or(limit, 25*time.Second))
		for seed, done := first, 0; done < count || (count == 0 && time.Now().Before(end)); seed++ {
			p := planOfSeed(seed)
			if os.Getenv("REPLICAS") == "5" && p.cluster.Replicas != 5 {
				continue
			}
			if !yield(p) {
				return
			}
			done++
		}
	}
}

// shortPlans returns four plans that together have every kind of fault and every layout. Each plan is that of an
// ordinary seed, with a random quarter of the kinds as NEMESIS. first must be a multiple of four.
func shortPlans(first uint64, kinds []string) (plans []plan) {
	const runs = 4 // the seeds repeat their layouts with this period
	rand.Shuffle(len(kinds), func(i, j int) { kinds[i], kinds[j] = kinds[j], kinds[i] })
	for i := range runs {
		offered := slices.Sorted(slices.Values(kinds[i*len(kinds)/runs : (i+1)*len(kinds)/runs]))
		for seed := first + uint64(i); len(plans) == i; seed += runs {
			layout, _ := jepsen.ChooseLayout("", seed) // only a name can be invalid
			if p := planOf(seed, offered, layout, false); len(p.kinds) == len(offered) {
				p.repeatWith = " NEMESIS=" + strings.Join(offered, ",")
				plans = append(plans, p)
			}
		}
	}
	return plans
}

// runSeed runs a plan as a subtest, records its row, and reports whether it has passed.
func runSeed(t *testing.T, p plan, results *seedResults) (passed bool) {
	c := p.cluster
	fmt.Printf("CAIRN_SEED=%d%s: %d nodes, %d replicas, %d partitions, a %s hunt, %v\n",
		p.seed, p.repeatWith, c.Nodes, max(3, c.Replicas), c.Partitions, p.workload.Layout, p.kinds)

	var out outcome
	ended := simulation.WatchForLivelock(p.seed)
	passed = t.Run(strconv.FormatUint(p.seed, 10), func(t *testing.T) { out = runPlan(t, p) })
	ended()

	results.add(t, seedRow{
		Seed:    p.seed,
		Nemesis: p.label(),
		Quiet:   p.quiet,
		Failed:  !passed,
		Virtual: out.virtual,
		Stats:   out.stats,
		Summary: jepsen.Summarize(out.ops),
	})
	return passed
}

// missingCoverage describes a minimum that the seeds did not reach on average, or returns "".
func missingCoverage(rows []seedRow) string {
	var sum seedSum
	for i := range rows {
		sum.add(&rows[i])
	}
	if sum.seeds < 8 { // too few for an average
		return ""
	}

	for _, x := range []struct {
		what        string
		least, have int
	}{
		{"submissions acknowledged under a fault", 5, sum.Summary.Under},
		{"replayed keys", 5, sum.Summary.Replayed},
		{"submissions acknowledged after a hunt spread", 5, sum.Summary.Late},
		{"default boards", 5, sum.Summary.Boards},
		{"prizes that ran out during a fault", 1, sum.Summary.RanOut},
		{"organizer tasks", 1, sum.Summary.AdminTasks},
		{"elections", 1, int(sum.Elections)},
	} {
		if x.have < x.least*sum.seeds {
			return fmt.Sprintf("%d seeds had %d %s, at least %d are needed",
				sum.seeds, x.have, x.what, x.least*sum.seeds)
		}
	}
	return ""
}
