//go:build full && linux

package process

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"cairn/cluster/delay"
	"cairn/fsm"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
	"cairn/httpapi/systemtest/chart"
	"cairn/httpapi/systemtest/jepsen"
	"cairn/httpapi/systemtest/jepsen/process/netns"
)

const (
	sampleEvery  = 10 * time.Second
	profileEvery = 10 * time.Minute
	// sampleWithin bounds each request for a sample. It allows for a busy machine.
	sampleWithin = 5 * time.Second

	// steadyAfter is the time in which the first deleted files and old backups expire. The growth of the resources is
	// judged from then on, over at least minSteady.
	steadyAfter = 70 * time.Minute
	minSteady   = 40 * time.Minute

	// The heap is steady sooner, once the caches have filled and each of the district's first hunts has been deleted.
	// Its limit is closer to its fluctuation, so it is judged over a longer time.
	heapSteadyAfter = 20 * time.Minute
	minHeapSteady   = time.Hour
	// maxHeapGrowth is in MB an hour. It is half of the least leak that must be found, because what is subtracted for
	// the quiz is an estimate.
	maxHeapGrowth = 5
)

// The names under which a sample has the sizes of directories, and the size of the quiz on its node, in bytes.
const dataBytes, backupBytes, quizBytes = "data_bytes", "backup_bytes", "quiz_bytes"

// sample is a node's metrics by name, at one time.
type sample struct {
	Node    int                `json:"node"`
	At      time.Duration      `json:"at"`
	Metrics map[string]float64 `json:"metrics"`
}

// resource is something that a cluster under a level load must not use more and more of.
type resource struct {
	title string
	value func(metrics map[string]float64) float64
	// maxGrowth limits the ratio of the last third of the steady period to its first third. After two hours, something
	// that has grown evenly from zero has 1.4. The quiz does, and takes a part of the memory and the disk.
	maxGrowth float64
}

func metric(name string, unit float64) func(map[string]float64) float64 {
	return func(m map[string]float64) float64 { return m[name] / unit }
}

// beyondClients subtracts one for each client connection, because faults move the phones between the nodes.
func beyondClients(name string) func(map[string]float64) float64 {
	return func(m map[string]float64) float64 { return m[name] - m[clientConnections] }
}

const clientConnections = "cairn_http_connections"

var resources = []resource{
	{title: "Resident memory, MB", value: metric("process_resident_memory_bytes", 1e6), maxGrowth: 1.25},
	{title: "Goroutines, less one for each client", value: beyondClients("go_goroutines"), maxGrowth: 1.15},
	{title: "Open files and sockets to other nodes", value: beyondClients("process_open_fds"), maxGrowth: 1.15},
	{title: "Client connections", value: metric(clientConnections, 1), maxGrowth: 1.5},
	{title: "Data directory, MB", value: metric(dataBytes, 1e6), maxGrowth: 1.12},
}

// liveHeap leaves out the quiz. The checkers need all of its teams at the end, so it keeps growing.
var liveHeap = resource{title: "Live heap without the quiz, MB", value: func(m map[string]float64) float64 {
	live := m["go_memstats_next_gc_bytes"] / (1 + m["go_gc_gogc_percent"]/100)
	return (live - m[quizBytes]) / 1e6
}}

// backupSpace is the same for all nodes. It falls when an hour's backups expire, so its growth says nothing.
var backupSpace = resource{title: "Backups, MB", value: metric(backupBytes, 1e6)}

// usage is the nodes' use of resources over time.
type usage struct {
	rig     *rig
	samples []sample
	quiz    map[int]float64 // the bytes of the quiz on each node, as last measured
}

// record takes samples until ctx ends. To explain what grows, it also writes them to the run's directory, with
// profiles of the long-lived nodes.
func (u *usage) record(ctx context.Context) {
	r := u.rig
	file, err := os.Create(filepath.Join(r.dir, "usage.ndjson"))
	if err != nil {
		r.t.Error(err)
		return
	}
	defer file.Close()

	begin, out := time.Now(), json.NewEncoder(file)
	for nextProfile := time.Duration(0); delay.Sleep(ctx, sampleEvery); {
		at, backups := time.Since(begin), sizeOf(backupDir(r.dir))
		u.measureQuiz(ctx)
		for _, i := range r.wanted() {
			// A node's own collections begin during bursts of work, so they would find more than it usually holds.
			if i < r.longLived {
				_, _ = r.profile(ctx, i, "heap?gc=1", sampleWithin) // without it, the last collection counts
			}

			s := sample{Node: i, At: at, Metrics: r.metrics(i, sampleWithin)}
			if s.Metrics == nil {
				continue
			}
			s.Metrics[dataBytes], s.Metrics[backupBytes], s.Metrics[quizBytes] = sizeOf(r.Data(i)), backups, u.quiz[i]
			u.samples = append(u.samples, s)
			_ = out.Encode(s) // the checks do not need the file
		}

		if at >= nextProfile {
			nextProfile += profileEvery
			for i := range r.longLived {
				r.saveProfile(ctx, i, "heap", at)
				r.saveProfile(ctx, i, "goroutine", at)
			}
		}
	}
}

// sizeOf returns the bytes of the files below a directory. It skips those that vanish meanwhile.
func sizeOf(dir string) (bytes float64) {
	_ = filepath.Walk(dir, func(_ string, info fs.FileInfo, err error) error {
		if err == nil {
			bytes += float64(info.Size())
		}
		return nil
	})
	return bytes
}

// measureQuiz divides the quiz's use of its budget among the nodes, by the slots of their replicas. That use is an
// estimate of memory, which TestAccountedMemory compares with the heap. During a fault, the last result may remain.
func (u *usage) measureQuiz(ctx context.Context) {
	r := u.rig
	admin := r.admin(1, r.wanted()...)
	admin.Timeout = sampleWithin
	budget, budgetErr := client.Call(ctx, admin, rest.GetBudget, rest.HuntRead{Hunt: jepsen.HuntID}, nil)
	members, membersErr := client.Call(ctx, admin, rest.ListNodes, rest.Read{}, nil)
	table, tableErr := client.Call(ctx, admin, rest.ListPartitions, rest.Read{}, nil)
	if err := errors.Join(budgetErr, membersErr, tableErr); err != nil {
		r.logf("the quiz was not measured: %v", err)
		return
	}

	u.quiz = map[int]float64{}
	for _, member := range members.Nodes {
		for _, p := range table.Partitions {
			if slices.Contains(p.Target, member.ID) {
				share := (float64(p.Slots[1]-p.Slots[0]) + 1) / fsm.Slots
				u.quiz[r.named(member.Name)] += share * float64(budget.UsedBytes)
			}
		}
	}
}

// saveProfile writes a node's profile to a file such as n1-heap-30.pprof, where 30 is the minute.
func (r *rig) saveProfile(ctx context.Context, node int, kind string, at time.Duration) {
	profile, err := r.profile(ctx, node, kind, 2*maxFault)
	if err == nil {
		name := fmt.Sprintf("%s-%s-%.0f.pprof", r.Name(node), kind, at.Minutes())
		err = os.WriteFile(filepath.Join(r.dir, name), profile, 0o600)
	}
	if err != nil {
		r.logf("no %s profile of %s: %v", kind, r.Name(node), err)
	}
}

// profile returns what a node serves at a path below /debug/pprof/.
func (r *rig) profile(ctx context.Context, node int, path string, timeout time.Duration) ([]byte, error) {
	// The debug port listens on the loopback interface of the node's own namespace.
	transport := &http.Transport{DisableKeepAlives: true}
	if network, ok := r.network.(*netns.Network); ok {
		transport.DialContext = network.Host(node).Dial
	}

	req, err := http.NewRequestWithContext(ctx, http.MethodGet, r.DebugURL(node)+"/debug/pprof/"+path, nil)
	if err != nil {
		return nil, err
	}
	resp, err := (&http.Client{Transport: transport, Timeout: timeout}).Do(req)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	return io.ReadAll(resp.Body)
}

// median returns the median use of a resource by some nodes in a period, or 0 without samples.
func (u *usage) median(res resource, nodes []int, from, to time.Duration) float64 {
	var values []float64
	for _, s := range u.samples {
		if slices.Contains(nodes, s.Node) && from <= s.At && s.At < to {
			values = append(values, res.value(s.Metrics))
		}
	}
	if len(values) == 0 {
		return 0
	}
	slices.Sort(values)
	return values[len(values)/2]
}

// end returns the time of the last sample.
func (u *usage) end() time.Duration { return u.samples[len(u.samples)-1].At }

// growth returns the mean use of a resource by the long-lived nodes, in the first and the last third of the time since
// from. The mean evens out the roles that move between the nodes.
func (u *usage) growth(res resource, from time.Duration) (early, late float64) {
	third := (u.end() - from) / 3
	for node := range soakLongLived {
		early += u.median(res, []int{node}, from, from+third) / soakLongLived
		late += u.median(res, []int{node}, u.end()-third, u.end()) / soakLongLived
	}
	return early, late
}

// hourlyGrowth returns by how much a resource grows in an hour, from heapSteadyAfter on.
func (u *usage) hourlyGrowth(res resource) float64 {
	early, late := u.growth(res, heapSteadyAfter)
	betweenMedians := (u.end() - heapSteadyAfter) * 2 / 3
	return (late - early) / betweenMedians.Hours()
}

func (u *usage) check(report reportFunc) {
	if len(u.samples) == 0 {
		report("minimums", "no node has reported its metrics")
		return
	}
	u.checkHeap(report)
	u.checkResources(report)
}

func (u *usage) checkHeap(report reportFunc) {
	quiz := resource{value: metric(quizBytes, 1e6)}
	_, heapAtEnd := u.growth(liveHeap, 0)
	_, quizAtEnd := u.growth(quiz, 0)
	u.rig.logf("in the last third, the live heap has %.1f MB, and the quiz %.2f MB more", heapAtEnd, quizAtEnd)
	if heapAtEnd <= 0 || quizAtEnd == 0 {
		report("minimums", "the live heap or the quiz was not measured")
	}
	if least := heapSteadyAfter + minHeapSteady; u.end() < least {
		u.rig.logf("SKIPPED: the live heap is not judged, because the run is shorter than %v", least)
		return
	}

	growth := u.hourlyGrowth(liveHeap)
	u.rig.logf("the live heap grows by %.1f MB an hour, and the quiz by %.1f MB more", growth, u.hourlyGrowth(quiz))
	if growth > maxHeapGrowth {
		report("growth", "the live heap grows by %.1f MB an hour; the limit is %d", growth, maxHeapGrowth)
	}
}

func (u *usage) checkResources(report reportFunc) {
	if least := steadyAfter + minSteady; u.end() < least {
		u.rig.logf("SKIPPED: the other resources are not judged, because the run is shorter than %v", least)
		return
	}

	for _, res := range resources {
		early, late := u.growth(res, steadyAfter)
		u.rig.logf("%s: from %.0f to %.0f", res.title, early, late)
		if late == 0 || late > res.maxGrowth*early {
			report("growth", "%s: from %.0f to %.0f", res.title, early, late)
		}
	}

	var peak float64
	halved := slices.ContainsFunc(u.samples, func(s sample) bool {
		peak = max(peak, s.Metrics[backupBytes])
		return s.Metrics[backupBytes] < peak/2
	})
	if !halved {
		report("growth", "expired backups have not freed their space")
	}
}

// draw plots each resource against time. A point is the median of a sixtieth of the run.
func (u *usage) draw(duration time.Duration) []byte {
	groups := []struct {
		name  string
		nodes []int
		style chart.Curve
	}{
		{"n1", []int{0}, chart.Curve{Color: chart.Blue}},
		{"n2", []int{1}, chart.Curve{Color: chart.Orange}},
		{"n3 to n5", []int{2, 3, 4}, chart.Curve{Color: chart.Gray, Dashes: "3 3"}},
	}
	var picture chart.Picture
	for i, g := range groups {
		picture.Legend(float64(chart.Width-280+80*i), g.style, g.name)
	}

	step, minutes := duration/60, int(duration.Minutes())
	for _, res := range slices.Concat([]resource{liveHeap}, resources, []resource{backupSpace}) {
		var curves []chart.Curve
		for _, g := range groups {
			c := g.style
			for at := step; at <= duration; at += step {
				if value := u.median(res, g.nodes, at-step, at); value > 0 {
					c.X, c.Y = append(c.X, at.Minutes()), append(c.Y, value)
				}
			}
			if len(c.X) > 0 && (res.title != backupSpace.title || len(curves) == 0) {
				curves = append(curves, c)
			}
		}
		picture.Panel(res.title, []int{0, minutes / 4, minutes / 2, minutes * 3 / 4, minutes}, "min", curves)
	}
	return picture.SVG("Five nodes under load and faults",
		"n1 and n2 are paused and cut off, but never restarted. The other nodes are also killed, and lose their disks.")
}

func TestGrowthFindsALeak(t *testing.T) {
	goroutines := resources[1]
	for _, leakedPerMinute := range []float64{0, 3} {
		var u usage
		for at := time.Duration(0); at < 2*time.Hour; at += sampleEvery {
			for node := range nodes {
				n := 300 + leakedPerMinute*at.Minutes()
				if at > 118*time.Minute {
					n += 1000 // a peak is not a leak
				}
				u.samples = append(u.samples, sample{node, at, map[string]float64{"go_goroutines": n}})
			}
		}

		early, late := u.growth(goroutines, steadyAfter)
		if found := late > goroutines.maxGrowth*early; found != (leakedPerMinute > 0) {
			t.Errorf("with a leak of %v a minute: from %v to %v", leakedPerMinute, early, late)
		}
	}
}

func TestHourlyGrowthFindsASlowLeak(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 1))
	for _, leakedPerHour := range []float64{0, 10e6} {
		var u usage
		for at := time.Duration(0); at < heapSteadyAfter+minHeapSteady; at += sampleEvery {
			for node := range nodes {
				// Neither the quiz, nor caches that fill at first, nor work in progress is a leak.
				quiz := 6e6 * at.Hours()
				live := 20e6 + quiz + 1e6*min(at.Minutes(), 15) + 10e6*rng.Float64() + leakedPerHour*at.Hours()
				u.samples = append(u.samples, sample{node, at, map[string]float64{
					"go_memstats_next_gc_bytes": 2 * live, "go_gc_gogc_percent": 100, quizBytes: quiz,
				}})
			}
		}

		if growth := u.hourlyGrowth(liveHeap); (growth > maxHeapGrowth) != (leakedPerHour > 0) {
			t.Errorf("with a leak of %v bytes an hour, the growth is %v MB", leakedPerHour, growth)
		}
	}
}
