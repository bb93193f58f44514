package main

import (
	"bufio"
	"cmp"
	"context"
	"fmt"
	"net/http"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/prometheus/procfs"

	"cairn/cluster/delay"
	"cairn/fsm"
	"cairn/httpapi/cli/demo/load"
	"cairn/httpapi/cli/demo/local"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

const (
	// defaultTeams is the number of teams of a workload, over all of its hunts.
	defaultTeams = 4096
	// capacityClients is the concurrency of a closed loop that saturates three nodes.
	capacityClients = 512
	// maxWarmup is the longest default warm-up. It is at most a fifth of the measurement.
	maxWarmup = 2 * time.Second
	// settleTimeout bounds the wait for replicas and leaders to stop moving.
	settleTimeout = 5 * time.Minute
	pollInterval  = 200 * time.Millisecond
	mib           = 1 << 20
)

// testbed is a local cluster without per-principal rate limits. It is not safe for concurrent use.
type testbed struct {
	*local.Cluster
	client *client.Client
	close  func() // stops the nodes and deletes their data
	ids    int
}

// start starts a cluster, and waits until it has settled.
func (o *options) start(ctx context.Context, nodes int, extra ...string) (*testbed, error) {
	progress("Starting %d nodes ...", nodes)
	binary, err := filepath.Abs(o.cairn)
	if err != nil {
		return nil, err
	}
	flags := local.NoRateLimits()
	if o.partitions > 0 {
		flags = append(flags, "--partitions", strconv.Itoa(o.partitions))
	}
	cl, remove, err := local.StartTemp(ctx, "cairn-bench-", local.Config{
		Binary: binary, Nodes: nodes, Flags: append(flags, extra...), HTTP: o.http,
	})
	if err != nil {
		return nil, err
	}

	b := &testbed{Cluster: cl, close: remove}
	if b.client, err = client.New(cl.URLs(), cl.AdminToken()); err == nil {
		b.client.HTTP = cmp.Or(o.http, b.client.HTTP)
		err = b.settle(ctx)
	}
	if err != nil {
		remove()
		return nil, err
	}
	return b, nil
}

// discard is like close, but faster: a clean shutdown would first transfer leaderships.
func (b *testbed) discard() {
	b.KillAll()
	b.close()
}

// settle waits until every partition is fully replicated and led by its preferred leader.
func (b *testbed) settle(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, settleTimeout)
	defer cancel()
	if err := b.Settled(ctx); err != nil {
		return err
	}

	// Leaders move to their preferred nodes one after another, so one good poll does not show that they have stopped.
	const stablePolls = 10
	for stable := 0; stable < stablePolls; stable++ {
		list, err := client.Call(ctx, b.client, rest.ListPartitions, rest.Read{}, nil)
		if err != nil {
			return err
		}
		for _, p := range list.Partitions {
			if p.Leader != p.Preferred || p.State != "ok" {
				stable = 0
			}
		}
		if !delay.Sleep(ctx, pollInterval) {
			return fmt.Errorf("wait for leaders to settle: %w", ctx.Err())
		}
	}
	return nil
}

// newID returns a name that is unique within the cluster, for a hunt or a run's idempotency keys.
func (b *testbed) newID() string {
	b.ids++
	return "bench-" + strconv.Itoa(b.ids)
}

// workload creates hunts that share the given number of teams, and returns a closed loop of
// capacityClients over them.
func (b *testbed) workload(ctx context.Context, hunts, teams int, d time.Duration) (load.Config, error) {
	conf := load.Config{
		Addrs: b.URLs(), Token: b.AdminToken(), Clue: load.Clue, PIDs: b.PIDs(), Polite: true,
		Concurrency: min(capacityClients, teams), Warmup: min(maxWarmup, d/5), For: d,
	}
	for range hunts {
		hunt, err := load.CreateHunt(ctx, b.client, fsm.HuntID(b.newID()), (teams+hunts-1)/hunts)
		if err != nil {
			return conf, err
		}
		conf.Hunts = append(conf.Hunts, hunt)
	}
	conf.Hunt = conf.Hunts[0].ID
	conf.Teams = conf.Hunts[0].Teams
	return conf, nil
}

// run measures single submissions with fresh idempotency keys.
func (b *testbed) run(ctx context.Context, conf load.Config) (*load.Result, error) {
	conf.Run = b.newID()
	return load.Single(ctx, conf)
}

// runBatches measures the batch endpoint with fresh idempotency keys.
func (b *testbed) runBatches(ctx context.Context, conf load.Config) (*load.Result, error) {
	conf.Concurrency = min(batchLines, len(conf.Teams))
	conf.Streams = batchStreams * b.Nodes()
	conf.Run = b.newID()
	return load.Batch(ctx, conf)
}

// direct returns conf with each submission sent to its partition's current leader.
func (b *testbed) direct(ctx context.Context, conf load.Config) (load.Config, error) {
	leader, err := load.Leaders(ctx, b.client)
	conf.Leader = func(team fsm.TeamID) string { return leader(conf.Hunt, team) }
	return conf, err
}

// scrape returns every metric, summed over its labels and over all nodes.
func (b *testbed) scrape(ctx context.Context) (map[string]float64, error) {
	sums := map[string]float64{}
	for _, url := range b.URLs() {
		if err := b.scrapeNode(ctx, url, sums); err != nil {
			return nil, fmt.Errorf("scrape %s: %w", url, err)
		}
	}
	return sums, nil
}

func (b *testbed) scrapeNode(ctx context.Context, url string, sums map[string]float64) error {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, url+"/metrics", nil)
	if err != nil {
		return err
	}
	req.Header.Set("Authorization", "Bearer "+b.AdminToken())
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		return fmt.Errorf("status %d", resp.StatusCode)
	}

	lines := bufio.NewScanner(resp.Body)
	for lines.Scan() {
		line := lines.Text()
		end := strings.IndexAny(line, "{ ")
		if end < 0 || strings.HasPrefix(line, "#") {
			continue
		}
		v, err := strconv.ParseFloat(line[strings.LastIndexByte(line, ' ')+1:], 64)
		if err != nil {
			return err
		}
		sums[line[:end]] += v
	}
	return lines.Err()
}

// maxRSS returns the largest resident set of the processes, in MiB, or 0 if it is unknown. It
// reads /proc, so it also works while a node is too busy to serve metrics.
func maxRSS(pids []int) float64 {
	sizes := []float64{0}
	for _, pid := range pids {
		process, err := procfs.NewProc(pid)
		if err != nil {
			continue
		}
		if memory, err := process.Statm(); err == nil {
			sizes = append(sizes, float64(memory.ResidentBytes())/mib)
		}
	}
	return slices.Max(sizes)
}

// watchRSS samples maxRSS until the returned function is called, which returns the peak.
func watchRSS(ctx context.Context, pids []int) (stop func() float64) {
	ctx, cancel := context.WithCancel(ctx)
	result := make(chan float64)
	go func() {
		peak := maxRSS(pids)
		for delay.Sleep(ctx, pollInterval) {
			peak = max(peak, maxRSS(pids))
		}
		result <- peak
	}()
	return func() float64 { cancel(); return <-result }
}

// failures returns the number of requests that failed, and prints the reasons.
func failures(r *load.Result) (n int64) {
	for reason, count := range r.Errors {
		progress("%d requests failed: %q", count, reason)
		n += count
	}
	return n
}
