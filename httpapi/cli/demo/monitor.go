package demo

import (
	"context"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"

	"cairn/cluster/delay"
	"cairn/fsm"
	"cairn/httpapi/cli/demo/local"
	"cairn/httpapi/cli/internal/term"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

// Latencies are recorded in microseconds, up to a minute, with three significant digits.
const (
	maxLatency    = int64(time.Minute / time.Microsecond)
	latencyDigits = 3
)

func newHistogram() *hdrhistogram.Histogram {
	return hdrhistogram.New(1, maxLatency, latencyDigits)
}

func record(h *hdrhistogram.Histogram, took time.Duration) {
	h.RecordValue(min(max(took.Microseconds(), 1), maxLatency)) // in range, so it cannot fail
}

// maxViolations limits the violations that the demo reports.
const maxViolations = 10

// observeEvery is the polling interval for the leaderboard and the partitions.
const observeEvery = time.Second

// demoMonitor collects the statistics of a running demo.
type demoMonitor struct {
	cluster  *local.Cluster
	client   *client.Client
	hunt     fsm.HuntID
	messages chan string // messages to print above the status line

	mu      sync.Mutex
	latency *hdrhistogram.Histogram
	counted counts
	leaders string
	top     string
}

func newDemoMonitor(cl *local.Cluster, c *client.Client, hunt fsm.HuntID) *demoMonitor {
	return &demoMonitor{
		cluster:  cl,
		client:   c,
		hunt:     hunt,
		messages: make(chan string, 16),
		latency:  newHistogram(),
		counted:  counts{verdicts: map[string]int{}, keys: map[string]string{}},
	}
}

// submitted records a definite result. Retries are detected by key and not by s.Replayed, which is
// also set on the first result if an earlier response was lost.
func (m *demoMonitor) submitted(took time.Duration, s *rest.Submission) {
	m.mu.Lock()
	defer m.mu.Unlock()
	record(m.latency, took)
	if m.counted.keys[s.Key] != "" {
		m.counted.retried++
	} else {
		m.counted.keys[s.Key] = s.Verdict
		m.counted.verdicts[s.Verdict]++
	}
}

func (m *demoMonitor) recordViolation(team fsm.TeamID, err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if len(m.counted.violations) < maxViolations {
		m.counted.violations = append(m.counted.violations, fmt.Sprintf("%s: %v", team, err))
	}
}

func (m *demoMonitor) counts() *counts {
	m.mu.Lock()
	defer m.mu.Unlock()
	return &m.counted
}

// line returns the status line.
func (m *demoMonitor) line(elapsed, duration time.Duration) string {
	m.mu.Lock()
	defer m.mu.Unlock()
	return fmt.Sprintf("%s left  %s  p50 %s  p99 %s  leads %s  top %s",
		max(duration-elapsed, 0).Round(time.Second), term.Count(len(m.counted.keys), "answer"),
		micros(m.latency.ValueAtQuantile(50)), micros(m.latency.ValueAtQuantile(99)), m.leaders, m.top)
}

// micros formats a latency with two or three significant digits.
func micros(us int64) string {
	switch d := time.Duration(us) * time.Microsecond; {
	case us == 0:
		return "-"
	case d < 10*time.Millisecond:
		return fmt.Sprintf("%.2f ms", float64(us)/1e3)
	case d < time.Second:
		return fmt.Sprintf("%.0f ms", float64(us)/1e3)
	default:
		return fmt.Sprintf("%.1f s", float64(us)/1e6)
	}
}

// observe polls the cluster and the leaderboard until ctx is done. After a failed poll it keeps
// the previous values.
func (m *demoMonitor) observe(ctx context.Context) {
	ticker := time.NewTicker(observeEvery)
	defer ticker.Stop()
	for {
		leaders := m.countLeaders(ctx)
		top := m.topThree(ctx)

		m.mu.Lock()
		if leaders != "" {
			m.leaders = leaders
		}
		if top != "" {
			m.top = top
		}
		m.mu.Unlock()

		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
	}
}

func (m *demoMonitor) countLeaders(ctx context.Context) string {
	nodes, err := client.Call(ctx, m.client, rest.ListNodes, rest.Read{}, nil)
	if err != nil {
		return ""
	}
	parts, err := client.Call(ctx, m.client, rest.ListPartitions, rest.Read{}, nil)
	if err != nil {
		return ""
	}

	led := map[fsm.NodeID]int{}
	for _, p := range parts.Partitions {
		led[p.Leader]++
	}
	var out []string
	for _, n := range nodes.Nodes {
		text := fmt.Sprintf("%s:%d", n.Name, led[n.ID])
		if n.State != "alive" {
			text += "(" + n.State + ")"
		}
		out = append(out, text)
	}
	return strings.Join(out, " ")
}

func (m *demoMonitor) topThree(ctx context.Context) string {
	board, err := client.Call(ctx, m.client, rest.GetLeaderboard,
		rest.LeaderboardParams{Hunt: m.hunt, PageSize: 3}, nil)
	if err != nil {
		return ""
	}
	var out []string
	for _, r := range board.Leaderboard {
		out = append(out, fmt.Sprintf("%s %s", term.Printable(r.Name), term.Thousands(r.Score)))
	}
	return strings.Join(out, ", ")
}

// killNodes repeatedly kills and restarts a random node until ctx is done.
func (m *demoMonitor) killNodes(ctx context.Context, rng *rand.Rand) {
	for delay.Sleep(ctx, killEvery/2+time.Duration(rng.Int64N(int64(killEvery)))) {
		i := rng.IntN(m.cluster.Nodes())
		m.cluster.Kill(i)
		m.mu.Lock()
		m.counted.kills++
		m.mu.Unlock()
		m.notify("killed " + m.cluster.Name(i))

		if !delay.Sleep(ctx, downFor) {
			return
		}
		if err := m.cluster.Restart(ctx, i); err != nil {
			if ctx.Err() == nil {
				m.recordViolation("", err)
			}
			return
		}
		m.notify("restarted " + m.cluster.Name(i))
	}
}

// notify queues a message for display, or drops it if the queue is full.
func (m *demoMonitor) notify(text string) {
	select {
	case m.messages <- text:
	default:
	}
}
