//go:build full

package e2e

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"time"

	"cairn/cluster/delay"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

// TestSlowNode pauses a node again and again, so that it sends heartbeats but serves poorly. It
// must lose its leaderships, and regain them after it has recovered.
func TestSlowNode(t *testing.T) {
	onlyLongForm(t, "it takes two minutes")
	t.Run("long pauses", func(t *testing.T) { testSlowNode(t, 600*time.Millisecond, 600*time.Millisecond) })
	t.Run("short pauses", func(t *testing.T) { testSlowNode(t, 180*time.Millisecond, 20*time.Millisecond) })
}

func testSlowNode(t *testing.T, stopped, running time.Duration) {
	c := start(t, 3)
	victim := c.controller(false)
	eventually(t, settleWithin, "it leads something", func() error { return c.slowAndLeads(victim, false, true) })
	began := time.Now()
	ctx, stop := context.WithCancel(t.Context())
	var all sync.WaitGroup
	all.Go(func() {
		for ctx.Err() == nil {
			c.pause(victim)
			delay.Sleep(ctx, stopped)
			c.resume(victim)
			delay.Sleep(ctx, running)
		}
	})
	eventually(t, settleWithin, "it is slow and leads nothing", func() error {
		return c.slowAndLeads(victim, true, false)
	})
	t.Logf("it leads nothing after %v", time.Since(began).Round(100*time.Millisecond))
	stop()
	all.Wait()
	c.resume(victim)
	well := time.Now()
	eventually(t, settleWithin, "it recovers and leads again", func() error {
		return c.slowAndLeads(victim, false, true)
	})
	t.Logf("it leads again %v after it recovered", time.Since(well).Round(100*time.Millisecond))
}

// controller returns the controller's leader or, if leads is false, another node.
func (c *cluster) controller(leads bool) int {
	c.t.Helper()
	nodes, err := client.Call(c.t.Context(), c.admin(), rest.ListNodes, rest.Read{}, nil)
	if err != nil {
		c.t.Fatal(err)
	}
	for i := range c.Nodes() {
		for _, n := range nodes.Nodes {
			if n.Name == c.Name(i) && (n.Controller == "leader") == leads {
				return i
			}
		}
	}
	c.t.Fatalf("no node leads the controller, or all do: %s", show(nodes.Nodes))
	return -1
}

// slowAndLeads returns an error unless the node's slow mark and leadership are as given.
func (c *cluster) slowAndLeads(i int, slow, leads bool) error {
	ctx, cancel := context.WithTimeout(c.t.Context(), 3*time.Second)
	defer cancel()
	nodes, err := client.Call(ctx, c.admin(), rest.ListNodes, rest.Read{}, nil)
	if err != nil {
		return err
	}
	parts, err := client.Call(ctx, c.admin(), rest.ListPartitions, rest.Read{}, nil)
	if err != nil {
		return err
	}
	for _, n := range nodes.Nodes {
		if n.Name != c.Name(i) {
			continue
		}
		led := 0
		for _, p := range parts.Partitions {
			if p.Leader == n.ID {
				led++
			}
		}
		if n.Slow != slow || led > 0 != leads {
			return fmt.Errorf("%s: slow %v, leads %d partitions", n.Name, n.Slow, led)
		}
	}
	return nil
}
