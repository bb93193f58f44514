package cli

import (
	"context"
	"errors"
	"fmt"
	"os"
	"runtime"
	"slices"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"cairn/fsm"
	"cairn/httpapi/cli/load"
	"cairn/httpapi/cli/local"
	"cairn/httpapi/client"
)

// Defaults of "bench mission".
const (
	missionNodes   = 21
	missionSkew    = 1.1 // of teams, by Zipf's law
	missionTeams   = 4096
	missionHunts   = 4    // that have them, evenly
	missionClients = 64   // find out what a strategy can do before its answers take long
	limitClients   = 512  // find out what it can do on this machine however long they take
	missionMany    = 2048 // clients that are offered too much: more are not under way
	missionSoak    = 10 * time.Minute
	// missionTarget is how many times the baseline's traffic is to be carried.
	missionTarget = 20
	// missionShare is the part of what Cairn can do with few clients that it is soaked with.
	missionShare = 0.5
	// missionCalm and missionMuch are loads for all strategies, as multiples of the baseline.
	missionCalm = 0.5
	missionMuch = 1.5
	// partitionsEach is how many partitions Cairn has for each node that finds a core of its own:
	// leaders that share a core make smaller entries, and get no more done.
	partitionsEach = 2
)

// missionFull are the parts of what Cairn can do with limitClients that it is asked for, if
// that is less than missionTarget times the baseline.
var missionFull = []float64{0.4, 0.8}

// strategy is a way to run a hunt on all nodes.
type strategy struct {
	Name  string
	ours  bool
	flags func(nodes int) []string
}

// strategies are what the mission compares; the first one is the measure.
var strategies = []strategy{
	{"every event to every node", false, func(n int) []string {
		return []string{"--partitions", "1", replicasFlag, strconv.Itoa(n), admitAllFlag, staticFlag, entryFlag, "1"}
	}},
	{"the same, in batches", false, func(n int) []string {
		return []string{"--partitions", "1", replicasFlag, strconv.Itoa(n), admitAllFlag, staticFlag}
	}},
	ours,
}

// ours is Cairn as it is.
var ours = strategy{"Cairn", true, func(n int) []string {
	return []string{"--partitions", strconv.Itoa(partitionsEach * min(n, runtime.NumCPU()))}
}}

// missionRow is what became of one load.
type missionRow struct {
	Strategy     string  `json:"strategy"`
	Load         string  `json:"load"`
	Offered      float64 `json:"offered_per_second"`
	Accepted     float64 `json:"accepted_per_second"`
	Mean         float64 `json:"mean_ms"`
	P50          float64 `json:"p50_ms"`
	P99          float64 `json:"p99_ms"`
	Refused      int64   `json:"refused"`                    // the queue is full
	Held         int64   `json:"held_back"`                  // by clients that had been told to wait
	Unresponsive int64   `json:"unresponsive"`               // no answer, from a node to a client or to a node
	CPU          float64 `json:"cpu_cores"`                  // of all nodes
	Waiting      float64 `json:"threads_waiting_for_a_core"` // of all nodes, on average
	Generator    float64 `json:"generator_cores"`
	RSS          float64 `json:"rss_mb_per_node"`
}

// missionReport is all that the mission shows.
type missionReport struct {
	Nodes    int          `json:"nodes"`
	Cores    int          `json:"machine_cores"`
	Versus   []versusRow  `json:"against_baseline"`
	Capacity []missionRow `json:"capacity"` // of each strategy, to clients that wait for their answers
	Rows     []missionRow `json:"before_after"`
	Troubles []troubleRow `json:"troubles"`
	Soaks    []*soakRow   `json:"soaks,omitempty"`
}

// missionPlan is what is measured.
type missionPlan struct {
	nodes int
	lasts time.Duration
	soak  time.Duration
	plot  string
}

func (a *app) benchMission() *cobra.Command {
	var p missionPlan
	cmd := &cobra.Command{
		Use:   "mission",
		Short: "Compare Cairn with an engine that sends every event to every node",
		Long: `On this machine, one after the other, with the same teams and the same skew:

  every event to every node   one group of which every node is a voter, an entry
                              an event, one after the other; any number waits, and
                              requests go where the table says, whoever leads
  the same, in batches        as many events in an entry as wait
  Cairn                       three replicas of each partition, admission; two partitions
                              for each node, or for each core if there are fewer

The first one's capacity is the measure: all three get half of it, and one and a half times
it; Cairn also gets 20 times it, or 0.4 and 0.8 of what it can do on this machine if that is
less, and shows what it can do on half of the cores, while the load generator may use all. CORES
is what the nodes use. WAITING is how many threads of the nodes could run and found no core, also
those that are woken together. Then a node gets slow, and dies, and it is soaked with new
submissions: memory grows by what has to be remembered. At last three nodes are soaked with
the same submissions again and again: there is nothing to remember, and memory stays.`,
		Example: "  cairn bench mission --plot mission.svg\n  cairn bench mission --nodes 5 --for 5s --soak 0",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if p.nodes < 3 || p.nodes > local.MaxNodes || p.lasts <= 0 || p.soak < 0 {
				return usagef("--nodes must be 3 to %d, --for positive, --soak not negative", local.MaxNodes)
			}
			r, err := a.mission(cmd.Context(), p)
			if err != nil {
				return err
			}
			r.Versus = versus(r)
			if p.plot != "" {
				if err := os.WriteFile(p.plot, []byte(missionPlot(r)), 0o644); err != nil {
					return err
				}
			}
			return a.emit(answer{r, func(pg *page) {
				pg.printf("This machine has %d cores, which the nodes and the load generator share.\n", r.Cores)
				pg.table(versusTable(r.Versus))
				pg.table(capacityTable(r.Capacity))
				pg.table(missionTable(r.Rows))
				pg.table(troubleTable(r.Troubles))
				if r.Soaks != nil {
					for _, t := range soakTables(r.Soaks) {
						pg.table(t)
					}
				}
			}})
		},
	}
	cmd.Flags().IntVar(&p.nodes, "nodes", missionNodes, "`N` nodes")
	cmd.Flags().DurationVar(&p.lasts, "for", 15*time.Second, "time of each measurement")
	cmd.Flags().DurationVar(&p.soak, "soak", missionSoak, "time of each soak; 0: none")
	cmd.Flags().StringVar(&p.plot, "plot", "", "also draw it into this SVG `FILE`")
	return cmd
}

// mission measures the strategies one after the other.
func (a *app) mission(ctx context.Context, p missionPlan) (*missionReport, error) {
	r := &missionReport{Nodes: p.nodes, Cores: runtime.NumCPU()}
	for _, s := range strategies {
		err := a.deploy(ctx, p, s, func(m *deployment) error {
			err := m.compare(ctx, r)
			if err == nil && s.ours {
				err = m.failures(ctx, r)
			}
			if err == nil && s.ours && p.soak > 0 {
				err = m.soak(ctx, r, false)
			}
			return err
		})
		if err != nil {
			return nil, err
		}
	}
	if p.soak == 0 {
		return r, nil
	}
	p.nodes = fewNodes
	return r, a.deployOurs(ctx, p, func(m *deployment) error { return m.soak(ctx, r, true) })
}

// deployment is a strategy that runs.
type deployment struct {
	app      *app
	client   *client.Client
	plan     missionPlan
	strategy strategy
	can      float64 // submissions a second, with missionClients
	cluster  *local.Cluster
	pids     []int
	runs     int
}

// deploy runs a strategy for as long as do takes.
func (a *app) deploy(ctx context.Context, p missionPlan, s strategy, do func(*deployment) error) error {
	fmt.Fprintf(a.Stderr, "Starting %d nodes: %s ...\n", p.nodes, s.Name)
	cl, c, remove, err := a.startBench(ctx, "cairn-mission-", p.nodes, nil, s.flags(p.nodes)...)
	if err != nil {
		return err
	}
	defer remove()
	if err := a.calm(ctx, c); err != nil {
		return err
	}
	if err := do(&deployment{app: a, client: c, plan: p, strategy: s, cluster: cl, pids: cl.PIDs()}); err != nil {
		return fmt.Errorf("%s: %w", s.Name, err)
	}
	return nil
}

// deployOurs runs Cairn for as long as do takes, and finds out first what it can do.
func (a *app) deployOurs(ctx context.Context, p missionPlan, do func(*deployment) error) error {
	return a.deploy(ctx, p, ours, func(m *deployment) error {
		can, err := m.measureCapacity(ctx, missionClients)
		if err != nil {
			return err
		}
		m.can = can.Accepted
		return do(m)
	})
}

// config is a load of new hunts at a rate, in an open loop; zero is a closed one.
// With skew the first team of a single hunt, or of the same ones again and again,
// would soon have made all the submissions that a team may.
func (m *deployment) config(ctx context.Context, rate float64, clients int) (load.Config, error) {
	conf, err := m.even(ctx, missionHunts, rate, clients)
	conf.Skew = missionSkew
	return conf, err
}

// even is a load of so many new hunts, in which all teams do the same.
func (m *deployment) even(ctx context.Context, hunts int, rate float64, clients int) (load.Config, error) {
	m.runs++
	conf := load.Config{
		Addrs: m.cluster.URLs(), Clue: benchClue, Concurrency: clients, Rate: rate,
		Polite: true, Warmup: min(warmup, m.plan.lasts/5), For: m.plan.lasts, Run: "mission-" + strconv.Itoa(m.runs),
	}
	for i := range hunts {
		id := fsm.HuntID(fmt.Sprintf("mission-%d-%d", m.runs, i))
		teams, err := benchHunt(ctx, m.client, id, missionTeams/hunts)
		if err != nil {
			return load.Config{}, err
		}
		conf.Hunts = append(conf.Hunts, load.Hunt{ID: id, Teams: teams})
	}
	return conf, nil
}

// measureCapacity finds out what the strategy does for so many clients that wait for their
// answers.
func (m *deployment) measureCapacity(ctx context.Context, clients int) (missionRow, error) {
	fmt.Fprintf(m.app.Stderr, "Measuring what it can do for %d clients ...\n", clients)
	return m.measure(ctx, fmt.Sprintf("%d clients", clients), 0, clients)
}

// compare finds out what the strategy can do, and gives it the loads.
func (m *deployment) compare(ctx context.Context, r *missionReport) error {
	row, err := m.measureCapacity(ctx, missionClients)
	if err != nil {
		return err
	}
	limit, err := m.measureCapacity(ctx, limitClients)
	if err != nil {
		return err
	}
	r.Capacity = append(r.Capacity, row, limit)
	m.can = row.Accepted
	base := r.Capacity[0].Accepted
	loads := []float64{missionCalm, missionMuch}
	if m.strategy.ours {
		for _, part := range missionFull {
			loads = append(loads, min(missionTarget, part*limit.Accepted/base))
		}
	}
	for _, times := range slices.Compact(loads) {
		name, rate := ofBaseline(times), times*base
		fmt.Fprintf(m.app.Stderr, "Offering %s a second (%s) for %v ...\n", thousands(int(rate)), name, m.plan.lasts)
		row, err := m.measure(ctx, name, rate, m.clients(rate))
		if err != nil {
			return err
		}
		r.Rows = append(r.Rows, row)
	}
	if m.strategy.ours {
		return m.halve(ctx, r)
	}
	return nil
}

// halve finds out what the strategy does with half of the cores: if they are what limits it
// that is much less. The load generator may use all of them.
func (m *deployment) halve(ctx context.Context, r *missionReport) (err error) {
	cpus, err := local.CPUs()
	if err != nil || len(cpus) < 2 {
		return nil //nolint:nilerr // this machine cannot show it
	}
	defer func() { err = errors.Join(err, m.pin(cpus)) }()
	half := cpus[:len(cpus)/2]
	if err := m.pin(half); err != nil {
		return err
	}
	fmt.Fprintf(m.app.Stderr, "Keeping the nodes to %d of %d cores ...\n", len(half), len(cpus))
	row, err := m.measureCapacity(ctx, limitClients)
	row.Load += fmt.Sprintf(", %d of %d cores", len(half), len(cpus))
	r.Capacity = append(r.Capacity, row)
	return err
}

// pin has the nodes run on some CPUs only.
func (m *deployment) pin(cpus []int) error {
	for _, pid := range m.pids {
		if err := local.Pin(pid, cpus); err != nil {
			return err
		}
	}
	return nil
}

// clients are how many ask for so much a second. Where there is enough they are few, and
// keep their connections: what a new one costs is no part of a submission.
func (m *deployment) clients(rate float64) int {
	if rate < m.can {
		return missionClients
	}
	return missionMany
}

// measure gives the strategy a load: at a rate, or 0 for as much as the clients can get.
func (m *deployment) measure(ctx context.Context, name string, rate float64, clients int) (missionRow, error) {
	conf, err := m.config(ctx, rate, clients)
	if err != nil {
		return missionRow{}, err
	}
	var r *load.Result
	own := newMeter(nil)
	did, err := span(ctx, m.cluster.URLs(), m.pids, func() (err error) {
		r, err = load.Single(ctx, conf)
		return err
	})
	if err != nil {
		return missionRow{}, err
	}
	generator, _ := own.cores(did.took)
	return missionRow{
		Generator: known(generator), Strategy: m.strategy.Name, Load: name, Offered: rate, Accepted: r.PerSecond(),
		Mean: r.Latency.Mean() / 1e3, P50: msAt(r.Latency, 50), P99: msAt(r.Latency, 99),
		Refused: r.Refused, Held: r.Held, Unresponsive: sum(r.Errors) + int64(did.unresponsive),
		CPU: did.cpu.Seconds() / did.took.Seconds(), Waiting: did.waited.Seconds() / did.took.Seconds(), RSS: did.rss / float64(m.plan.nodes) / (1 << 20),
	}, nil
}

// capacityTable shows what clients get that wait for their answers, and what that takes of
// the machine.
func capacityTable(rows []missionRow) *table {
	t := newTable("STRATEGY", "CAN DO FOR", ">A SECOND", ">MEAN", ">P99", ">REFUSED", ">UNRESPONSIVE", ">CORES", ">WAITING", ">GENERATOR'S")
	for _, r := range rows {
		t.add(r.Strategy, r.Load, thousands(int(r.Accepted)), millis(r.Mean), millis(r.P99), thousands(int(r.Refused)), thousands(int(r.Unresponsive)), decimals(r.CPU, 2), decimals(r.Waiting, 1), decimals(r.Generator, 2))
	}
	return t
}

// known is a figure, or 0 where it is not known.
func known(v *float64) float64 {
	if v == nil {
		return 0
	}
	return *v
}

func missionTable(rows []missionRow) *table {
	t := newTable("STRATEGY", "LOAD", ">OFFERED/S", ">ACCEPTED/S", ">MEAN", ">P50", ">P99", ">REFUSED", ">HELD BACK", ">UNRESPONSIVE", ">CORES", ">WAITING", ">GENERATOR'S", ">RSS MB")
	for _, r := range rows {
		t.add(r.Strategy, r.Load, thousands(int(r.Offered)), thousands(int(r.Accepted)), millis(r.Mean), millis(r.P50), millis(r.P99),
			thousands(int(r.Refused)), thousands(int(r.Held)), thousands(int(r.Unresponsive)), decimals(r.CPU, 2), decimals(r.Waiting, 1), decimals(r.Generator, 2), decimals(r.RSS, 0))
	}
	return t
}
