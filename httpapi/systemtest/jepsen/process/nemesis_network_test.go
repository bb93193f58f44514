//go:build full && linux

package process

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"cairn/cluster/delay"
	"cairn/httpapi/systemtest/jepsen/process/netns"
)

const (
	dropped = "packets dropped"
	delayed = "packets delayed"
)

var networkNemeses = []nemesis{
	{name: "halves", needs: network, counter: dropped, inject: partition(halves)},
	{name: "isolate", needs: network, counter: dropped, inject: partition(isolated(anyNode))},
	{name: "isolate-leader", needs: network, counter: dropped, inject: partition(isolated(leading))},
	{name: "isolate-controller", needs: network, counter: dropped, inject: partition(isolated(controlling))},
	{name: "block-inbound", needs: network, counter: dropped, inject: partition(blockInbound)},
	{name: "block-outbound", needs: network, counter: dropped, inject: partition(blockOutbound)},
	{name: "bridge", needs: network, counter: dropped, inject: partition(bridge)},
	{name: "ring", needs: network, counter: dropped, inject: partition(ring)},
	{name: "flap", needs: network, counter: dropped, inject: flap},
	{name: "loss", needs: network, counter: dropped, inject: partition(lossy)},
	{name: "delay", needs: network, counter: delayed, inject: partition(delayPackets)},
	{name: "lost-responses", needs: network, counter: dropped, inject: partition(dropResponses)},
}

// fault is a shape of network fault. It returns the links to change, and a description.
type fault func(*rig, *rand.Rand) (map[route]netns.Link, string)

// partition returns a nemesis that imposes a fault on the network until it is healed.
func partition(f fault) func(*rig, *rand.Rand) (string, func(), error) {
	return func(r *rig, rng *rand.Rand) (string, func(), error) {
		links, what := f(r, rng)
		return what, r.links.impose(links), nil
	}
}

// halves cuts a minority off from the other nodes.
func halves(r *rig, rng *rand.Rand) (map[route]netns.Link, string) {
	some := minority(r, rng)
	return both(some, r.others(some...), netns.Link{Drop: true}), "cut off from the others " + r.name(some)
}

// isolated cuts the target off from the other nodes.
func isolated(target pick) fault {
	return func(r *rig, rng *rand.Rand) (map[route]netns.Link, string) {
		some := target(r, rng)
		return both(some, r.others(some...), netns.Link{Drop: true}), "isolate " + r.name(some)
	}
}

// blockInbound drops the packets that some nodes receive from the others.
func blockInbound(r *rig, rng *rand.Rand) (map[route]netns.Link, string) {
	some := fewOrLeader(r, rng)
	return cut(r.others(some...), some), "block inbound packets of " + r.name(some)
}

// blockOutbound drops the packets that some nodes send to the others.
func blockOutbound(r *rig, rng *rand.Rand) (map[route]netns.Link, string) {
	some := fewOrLeader(r, rng)
	return cut(some, r.others(some...)), "block outbound packets of " + r.name(some)
}

// bridge splits the nodes into two halves that cannot reach each other. One node in the middle reaches both halves.
func bridge(r *rig, rng *rand.Rand) (map[route]netns.Link, string) {
	list := r.some(rng, len(r.nodes))
	middle := len(list) / 2
	return both(list[:middle], list[middle+1:], netns.Link{Drop: true}),
		fmt.Sprintf("%s and %s see each other only through %s",
			r.name(list[:middle]), r.name(list[middle+1:]), r.name(list[middle:middle+1]))
}

// ring lets each node reach only its neighbors. Every node then sees a majority, but no two nodes see the same one.
func ring(r *rig, rng *rand.Rand) (map[route]netns.Link, string) {
	list := r.some(rng, len(r.nodes))
	n := len(list)
	seen := n / 2 / 2 // neighbors on each side
	fault := map[route]netns.Link{}
	for a := range list {
		for b := range list {
			if apart := min((a-b+n)%n, (b-a+n)%n); apart > seen {
				fault[route{list[a], list[b]}] = netns.Link{Drop: true}
			}
		}
	}
	return fault, "a ring of " + r.name(list)
}

// flap partitions and heals the network every few hundred milliseconds.
func flap(r *rig, rng *rand.Rand) (string, func(), error) {
	own := rand.New(rand.NewPCG(rng.Uint64(), 0))
	heal := r.during(func(ctx context.Context) {
		for ctx.Err() == nil {
			links, _ := []fault{halves, isolated(leading), blockOutbound, blockInbound}[own.IntN(4)](r, own)
			lift := r.links.impose(links)
			delay.Sleep(ctx, time.Duration(200+own.IntN(1300))*time.Millisecond)
			lift()
			delay.Sleep(ctx, time.Duration(100+own.IntN(700))*time.Millisecond)
		}
	})
	return "flapping partitions", heal, nil
}

// hosts returns all nodes and players.
func (r *rig) hosts() (list []int) {
	for i := range len(r.nodes) + players {
		list = append(list, i)
	}
	return list
}

// lossy drops and duplicates packets on all links.
func lossy(r *rig, rng *rand.Rand) (map[route]netns.Link, string) {
	link := netns.Link{Loss: 0.05 + 0.25*rng.Float64(), Duplicate: 0.1 * rng.Float64()}
	return every(r.hosts(), r.hosts(), link), fmt.Sprintf("drop %.0f %% of all packets, duplicate %.0f %%",
		link.Loss*100, link.Duplicate*100)
}

// delayPackets delays the packets between all nodes, or the packets to and from one node.
func delayPackets(r *rig, rng *rand.Rand) (map[route]netns.Link, string) {
	delay := time.Duration(50+rng.IntN(250)) * time.Millisecond
	link := netns.Link{Delay: delay, Jitter: delay / 3}
	some := r.others()
	if rng.IntN(2) == 0 {
		some = fewOrLeader(r, rng)
	}
	slices.Sort(some)
	return both(some, r.others(), link), fmt.Sprintf("delay packets of %s by %v", r.name(some), delay)
}

// dropResponses drops the packets from some nodes to the clients. Requests still arrive, so they have an effect of
// which their clients do not learn.
func dropResponses(r *rig, rng *rand.Rand) (map[route]netns.Link, string) {
	some := leaderAndMore(r, rng)
	return cut(some, r.hosts()[len(r.nodes):]), "drop the responses to clients from " + r.name(some)
}
