package cli

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"syscall"
	"time"

	"cairn/httpapi/cli/load"
)

const (
	// quietShare is what part of a cluster's capacity its players ask for when a node fails.
	quietShare = 0.05
	// A slow node is stopped for slowStop of each slowCycle.
	slowStop  = 60 * time.Millisecond
	slowCycle = 100 * time.Millisecond
	// A node dies dieAfter the warm-up: what its players notice is to be measured.
	dieAfter = time.Second
)

// troubleRow is what the others notice of a trouble. Percentiles are of all their requests in all rounds (latencies).
type troubleRow struct {
	Trouble string  `json:"trouble"`
	Nodes   int     `json:"nodes"`
	P50     float64 `json:"p50_ms"`
	P99     float64 `json:"p99_ms"`
	Longest float64 `json:"longest_ms"` // that one of them waited for an answer
	Without float64 `json:"p99_without_it_ms"`
	Times   ratio   `json:"times_p99_without_it,omitzero"`
	Evenly  ratio   `json:"times_p99_beside_as_much_spread_evenly,omitzero"`
	Apart   ratio   `json:"times_p99_beside_as_much_on_another_cluster,omitzero"`
	Refused int64   `json:"refused"`
	Held    int64   `json:"held_back"` // by clients that had been told to wait
	Errors  int64   `json:"errors"`
	Done    int64   `json:"done"`
	Theirs  float64 `json:"trouble_per_second"` // what who makes it gets
	Its     float64 `json:"trouble_p50_ms"`     // and how long that takes: the mean of its rounds
}

// disturbance is what others notice. It lasts as long as the quiet players' load, at whose
// end over is closed, and returns what who makes it gets; nil if that is no load.
type disturbance struct {
	name string
	like likeness
	make func(ctx context.Context, over <-chan struct{}, turn int) (*load.Result, error)
}

// likeness says that a disturbance is there for the next one without any to be compared with.
type likeness int

const (
	itself    likeness = iota
	evenly             // as much, spread evenly over hunts or teams
	elsewhere          // the same on another cluster, which shares nothing but this machine
)

// nothing is what every disturbance is compared with.
var nothing = disturbance{name: "nothing", make: func(context.Context, <-chan struct{}, int) (*load.Result, error) { return nil, nil }}

// failures disturbs quiet players with a node that gets slow, and one that dies. Each leads
// partitions, or few would notice.
func (m *deployment) failures(ctx context.Context, r *missionReport) error {
	rate := quietShare * m.can
	quiet, err := m.even(ctx, missionHunts, rate, m.clients(rate))
	if err != nil {
		return err
	}
	for _, f := range []struct {
		name string
		left bool // its own clients have gone elsewhere before
		harm func(over <-chan struct{}, node int) error
	}{
		{"a slow node", true, m.slowNode},
		{"a dead node", false, func(_ <-chan struct{}, node int) error {
			_ = sleep(ctx, quiet.Warmup+dieAfter)
			m.cluster.Kill(node)
			return nil
		}},
	} {
		victim, err := m.busiest(ctx)
		if err != nil {
			return err
		}
		beside := quiet
		if f.left {
			beside.Addrs = slices.Delete(slices.Clone(quiet.Addrs), victim, victim+1)
		}
		rows, err := m.notice(ctx, beside, 1, disturbance{name: f.name, make: func(_ context.Context, over <-chan struct{}, _ int) (*load.Result, error) {
			return nil, f.harm(over, victim)
		}})
		if err != nil {
			return err
		}
		r.Troubles = append(r.Troubles, rows...)
		if m.cluster.PID(victim) == 0 {
			if err := m.cluster.Restart(ctx, victim); err != nil {
				return err
			}
		}
	}
	return nil
}

// busiest returns the node that leads the most partitions; of several, one that does not lead the
// controller.
func (m *deployment) busiest(ctx context.Context) (int, error) {
	all, err := m.client.Nodes(ctx)
	if err != nil {
		return 0, err
	}
	leading := map[string]int{}
	for _, n := range all.Nodes {
		if n.Load != nil {
			leading[n.Name] = 2 * n.Load.Leading
			if n.Controller != "leader" {
				leading[n.Name]++
			}
		}
	}
	victim := 0
	for i := range m.cluster.Nodes() {
		if leading[m.cluster.Name(i)] > leading[m.cluster.Name(victim)] {
			victim = i
		}
	}
	return victim, nil
}

// notice reports what quiet players notice of disturbances. In each turn there is a round of each and one of nothing:
// the first time in that order, nothing first, and then in any, for a round leaves its traces in the next.
func (m *deployment) notice(ctx context.Context, quiet load.Config, turns int, all ...disturbance) ([]troubleRow, error) {
	all = append([]disturbance{nothing}, all...)
	rows, took := make([]troubleRow, len(all)), make([]rounds, len(all))
	for turn := range turns {
		if turn%max(turns/10, 1) == 0 {
			fmt.Fprintf(m.app.Stderr, "Disturbing %s submissions a second (turn %d of %d) ...\n", thousands(int(quiet.Rate)), turn+1, turns)
		}
		order := rand.Perm(len(all))
		if turn == 0 {
			slices.Sort(order)
		}
		for _, i := range order {
			res, theirs, err := m.disturb(ctx, quiet, all[i], turn)
			if err != nil {
				return nil, fmt.Errorf("beside %s: %w", all[i].name, err)
			}
			took[i] = append(took[i], latencies(res))
			row := &rows[i]
			row.Refused, row.Held, row.Errors, row.Done = row.Refused+res.Refused, row.Held+res.Held, row.Errors+sum(res.Errors), row.Done+res.Ops
			row.Longest = max(row.Longest, msAt(res.Latency, 100))
			if theirs != nil {
				row.Theirs += theirs.PerSecond() / float64(turns)
				row.Its += msAt(theirs.Latency, 50) / float64(turns)
			}
		}
	}
	for i := 1; i < len(all); i++ {
		row := &rows[i]
		row.Trouble, row.Nodes = all[i].name, m.plan.nodes
		row.P50, row.P99 = took[i].percentile(50), took[i].percentile(99)
		row.Without, row.Times = took[0].percentile(99), p99Ratio(took[i], took[0])
		for j := i - 1; all[i].like == itself && all[j].like != itself; j-- {
			if times := p99Ratio(took[i], took[j]); all[j].like == evenly {
				row.Evenly = times
			} else {
				row.Apart = times
			}
		}
	}
	return rows[1:], nil
}

// disturb measures quiet players beside a trouble, and returns what who makes it gets.
func (m *deployment) disturb(ctx context.Context, quiet load.Config, d disturbance, turn int) (r, theirs *load.Result, err error) {
	m.runs++
	quiet.Run = fmt.Sprint("quiet-", m.runs)
	over := make(chan struct{})
	var all sync.WaitGroup
	var failed error
	all.Go(func() { theirs, failed = d.make(ctx, over, turn) })
	r, err = load.Single(ctx, quiet)
	close(over)
	all.Wait()
	return r, theirs, errors.Join(err, failed)
}

// slowNode stops a node's process for most of the time until that is over.
func (m *deployment) slowNode(over <-chan struct{}, i int) error {
	for {
		if err := syscall.Kill(m.pids[i], syscall.SIGSTOP); err != nil {
			return err
		}
		time.Sleep(slowStop) // it must go on, whatever ends
		if err := syscall.Kill(m.pids[i], syscall.SIGCONT); err != nil {
			return err
		}
		select {
		case <-over:
			return nil
		case <-time.After(slowCycle - slowStop):
		}
	}
}

func troubleTable(rows []troubleRow) *table {
	t := newTable("BESIDE", ">ITS RATE/S", ">ITS P50", ">OTHERS' P50", ">P99", ">WITHOUT", "TIMES", "TIMES EVENLY", "TIMES APART", ">LONGEST", ">DONE", ">REFUSED", ">HELD BACK", ">ERRORS")
	for _, r := range rows {
		t.add(r.Trouble, thousands(int(r.Theirs)), millis(r.Its), millis(r.P50), millis(r.P99), millis(r.Without), r.Times.String(), r.Evenly.String(), r.Apart.String(),
			millis(r.Longest), thousands(int(r.Done)), thousands(int(r.Refused)), thousands(int(r.Held)), thousands(int(r.Errors)))
	}
	return t
}
