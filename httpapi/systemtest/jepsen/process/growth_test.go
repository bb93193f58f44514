//go:build full && linux

package process

import (
	"context"
	"fmt"
	"net"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"cairn/cluster/delay"
	"cairn/httpapi/cli/demo/local"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
	"cairn/httpapi/systemtest/jepsen"
)

// growWithin bounds each stage of the growth. On two idle cores, a stage takes about a tenth of that time.
const growWithin = 5 * time.Minute

// TestGrowth grows a cluster with the default settings from 1 to 3 and 5 nodes, or with CAIRN_LONG=1 to 3, 9 and 21,
// under the workload and the checkers of TestFaults. No client may see two submissions in a row fail.
func TestGrowth(t *testing.T) {
	w := jepsen.Workload{
		Seed: seed(t), Clients: 16, PerTeam: 1, Rounds: 30, Round: 30 * time.Second, Pause: 250 * time.Millisecond,
		Timeout: auditTimeout, Editors: 1, Edits: 2 * time.Second, TablePoll: 5 * time.Second,
		BoardPoll: time.Second / 2,
	}
	sizes := []int{3, 5}
	if os.Getenv("CAIRN_LONG") == "1" {
		sizes = []int{3, 9, 21}
	}

	r := newSingleNode(t, slices.Max(sizes))
	r.open(w)
	var joined atomic.Int64
	joined.Store(1)
	c := r.clusterInfo.newClient(r.http, auditTimeout/2)
	c.Joined = func() int { return int(joined.Load()) }

	// Play, and grow meanwhile.
	stop := r.during(func(ctx context.Context) {
		var all sync.WaitGroup
		all.Go(func() { w.Run(ctx, c, r.log, w.Clients) })
		all.Go(func() { w.RunAdmin(ctx, c, r.log) })
		all.Wait()
	})
	defer stop()
	r.eventually(startWithin, "the teams play", func() error {
		if ops, _ := r.log.Ops(); jepsen.Summarize(ops).Acked < 10*w.Clients {
			return fmt.Errorf("too few submissions were acknowledged")
		}
		return nil
	})

	audited := []int{0} // the first node, and the last node of each stage
	for _, size := range sizes {
		r.growTo(size, &joined)
		audited = append(audited, size-1)
	}
	stop()

	ctx, cancel := context.WithTimeout(r.ctx, auditWithin)
	defer cancel()
	w.Audit(ctx, c, r.log, audited)
	ops, _ := r.log.Ops() // the log has no file
	for _, finding := range jepsen.Findings(jepsen.Check(ops, "")) {
		t.Error(finding)
	}

	// A single submission may fail while its partition moves, but the client's next submission must succeed.
	failed := map[int]bool{}
	for _, op := range ops { // Check has sorted them by call
		if op.Kind != jepsen.Submit {
			continue
		}
		now := op.Outcome == jepsen.Unknown || op.Outcome == jepsen.NotApplied
		if now && failed[op.Client] {
			t.Errorf("a second submission of client %d failed at %v: %s", op.Client, op.Return, op.Text)
		}
		failed[op.Client] = now
	}
	t.Logf("%+v", jepsen.Tallies(ops))
}

// newSingleNode starts a rig of one node on loopback, without fault injection or restarts. It may grow
// to maxNodes.
func newSingleNode(t *testing.T, maxNodes int) *rig {
	r := &rig{t: t, log: jepsen.NewLog(time.Now(), nil), nodes: []*member{{want: true}}, replicas: 3}
	r.ctx, r.stop = context.WithCancel(context.Background())
	r.useDialer((&net.Dialer{}).DialContext)
	dir := t.TempDir()
	t.Cleanup(r.end)

	ctx, cancel := context.WithTimeout(r.ctx, startWithin)
	defer cancel()
	var err error
	flags := append([]string{"--spread-hunts"}, noRateLimits...) // a small hunt would use only one partition
	r.Cluster, err = local.Start(ctx, local.Config{Binary: builds.current, Dir: dir, Nodes: 1, Flags: flags})
	if err != nil {
		t.Fatal(err)
	}
	r.clusterInfo = clusterInfo{Target: jepsen.Target{Admin: r.AdminToken(), URLs: make([]string, maxNodes)}}
	r.clusterInfo.URLs[0] = r.URLs()[0]
	return r
}

// growTo joins nodes, and waits until there is one healthy partition for each.
func (r *rig) growTo(size int, joined *atomic.Int64) {
	ctx, cancel := context.WithTimeout(r.ctx, growWithin)
	defer cancel()
	for r.Nodes() < size {
		i, err := r.Add(ctx)
		if err != nil {
			r.t.Fatal(err)
		}
		r.nodes, r.clusterInfo.URLs[i] = append(r.nodes, &member{want: true}), r.URLs()[i]
		joined.Add(1)
	}

	r.eventually(growWithin, fmt.Sprintf("%d nodes have as many partitions", size), func() error {
		delay.Sleep(r.ctx, time.Second)
		table, err := client.Call(r.ctx, r.admin(1, 0), rest.GetRouting, nil, nil)
		if err != nil {
			return err
		}
		if len(table.Partitions) != size {
			return fmt.Errorf("there are %d", len(table.Partitions))
		}
		return r.healthy()
	})
	r.logf("%d nodes and partitions", size)
}
