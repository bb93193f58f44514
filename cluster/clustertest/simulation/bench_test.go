//go:build full

package simulation

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"cairn/cluster"
	"cairn/cluster/internal/membership"
	"cairn/fsm/game"
	"cairn/fsm/partition"
	"cairn/store"
)

// BenchmarkSubmit measures submissions through three nodes in one process, with real sockets and
// fsync but without HTTP.
func BenchmarkSubmit(b *testing.B) {
	nodes, h := benchCluster(b, 1024)
	var n atomic.Int64
	for _, clients := range []int{1, 64, 512, 4096} {
		b.Run(fmt.Sprint(clients), func(b *testing.B) {
			left := atomic.Int64{}
			left.Store(int64(b.N))
			start := time.Now()
			var all sync.WaitGroup
			for c := range clients {
				all.Go(func() {
					for left.Add(-1) >= 0 {
						i := n.Add(1)
						_, err := nodes[c%len(nodes)].Submit(b.Context(), Submission{
							Hunt: h, Team: team(int(i) % 1024), Clue: "a", Answer: "a wrong answer",
							Key: fmt.Sprintf("k%d", i),
						})
						if err != nil {
							b.Error(err)
							return
						}
					}
				})
			}
			all.Wait()
			b.ReportMetric(float64(b.N)/time.Since(start).Seconds(), "sub/s")
		})
	}
}

const benchHunt = `{"id":"h","title":"H","attempts":{"cooldown":"none"},"clues":[{"id":"a","title":"A","answers":["yes"]}]}`

// benchCluster starts three nodes on loopback and a hunt with teams.
func benchCluster(b *testing.B, teams int) ([]*Node, HuntRef) {
	b.Helper()
	var nodes []*Node
	var reported membership.InitialTokens
	for i := range 3 {
		dir, err := store.Open(b.TempDir()+"/data", store.Options{})
		if err != nil {
			b.Fatal(err)
		}
		ln, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			b.Fatal(err)
		}
		conf := cluster.Config{
			Dir: dir, Listener: ln, Advertise: ln.Addr().String(), HTTP: "127.0.0.1:1", Name: fmt.Sprint("n", i),
			Attach: attachGame, Version: "bench", Logger: slog.New(slog.DiscardHandler),
			Fatal: func(err error) { b.Error(err) },
		}
		if i > 0 {
			conf.Join, conf.JoinToken = []string{nodes[0].Config.Advertise}, reported.JoinToken
		}
		n, err := openNode(b.Context(), conf, func(f membership.InitialTokens) error { reported = f; return nil })
		if err != nil {
			b.Fatal(err)
		}
		nodes = append(nodes, n)
		b.Cleanup(func() { n.Stop(); dir.Close() })
	}
	waitEven(b, nodes)
	ctx, cancel := context.WithTimeout(b.Context(), time.Minute)
	defer cancel()
	info, _, err := nodes[0].CreateHunt(ctx, []byte(benchHunt))
	if err != nil {
		b.Fatal(err)
	}
	h := HuntRef{ID: info.ID, Incarnation: info.Incarnation}
	var all sync.WaitGroup
	for i := range teams {
		all.Go(func() {
			_, _, err := nodes[i%3].CreateTeam(ctx, &game.CreateTeam{
				Envelope: partition.Envelope{Hunt: h.ID, Incarnation: h.Incarnation, Team: team(i), Key: "k"},
				Name:     "T",
			})
			if err != nil {
				b.Error(err)
			}
		})
	}
	all.Wait()
	return nodes, h
}

// waitEven waits until every partition is led by its preferred leader.
func waitEven(b *testing.B, nodes []*Node) {
	b.Helper()
	for start := time.Now(); ; time.Sleep(100 * time.Millisecond) {
		even := len(nodes[0].Meta.State().Partitions()) > 0
		for _, row := range nodes[0].Meta.State().Partitions() {
			for _, n := range nodes {
				if n.Identity.Node == row.Preferred {
					r := n.Replicas.Get(row.ID)
					even = even && r != nil && r.Raft().Leads() && len(row.Target) == 3
				}
			}
		}
		if even {
			return
		}
		if time.Since(start) > 2*time.Minute {
			b.Fatal("leaderships do not spread")
		}
	}
}
