//go:build full && linux

package process

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"cairn/cluster/delay"
	"cairn/httpapi/systemtest/chart"
	"cairn/httpapi/systemtest/jepsen/process/netns"
)

const (
	sampleEvery  = 10 * time.Second
	profileEvery = 10 * time.Minute
	// steadyAfter is the time in which caches fill, and in which the first deleted files and old backups expire. Growth
	// is judged from then on.
	steadyAfter = 70 * time.Minute
	// minSteady is the least time over which growth is judged.
	minSteady = 40 * time.Minute
)

// The names under which a sample has the sizes of directories, in bytes.
const dataBytes, backupBytes = "data_bytes", "backup_bytes"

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
	{title: "Live heap, MB", maxGrowth: 1.25, value: func(m map[string]float64) float64 {
		return m["go_memstats_next_gc_bytes"] / (1 + m["go_gc_gogc_percent"]/100) / 1e6
	}},
	{title: "Goroutines, less one for each client", value: beyondClients("go_goroutines"), maxGrowth: 1.15},
	{title: "Open files and sockets to other nodes", value: beyondClients("process_open_fds"), maxGrowth: 1.15},
	{title: "Client connections", value: metric(clientConnections, 1), maxGrowth: 1.5},
	{title: "Data directory, MB", value: metric(dataBytes, 1e6), maxGrowth: 1.12},
}

// backupSpace is the same for all nodes. It falls when an hour's backups expire, so its growth says nothing.
var backupSpace = resource{title: "Backups, MB", value: metric(backupBytes, 1e6)}

// usage is the nodes' use of resources over time.
type usage struct {
	rig     *rig
	samples []sample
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
		for _, i := range r.wanted() {
			s := sample{Node: i, At: at, Metrics: r.metrics(i)}
			if s.Metrics == nil {
				continue
			}
			s.Metrics[dataBytes], s.Metrics[backupBytes] = sizeOf(r.Data(i)), backups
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

// saveProfile writes a node's profile to a file such as n1-heap-30.pprof, where 30 is the minute.
func (r *rig) saveProfile(ctx context.Context, node int, kind string, at time.Duration) {
	// The debug port listens on the loopback interface of the node's own namespace.
	transport := &http.Transport{DisableKeepAlives: true}
	if network, ok := r.network.(*netns.Network); ok {
		transport.DialContext = network.Host(node).Dial
	}

	save := func() error {
		req, err := http.NewRequestWithContext(ctx, http.MethodGet, r.DebugURL(node)+"/debug/pprof/"+kind, nil)
		if err != nil {
			return err
		}
		resp, err := (&http.Client{Transport: transport, Timeout: 2 * maxFault}).Do(req)
		if err != nil {
			return err
		}
		defer resp.Body.Close()
		profile, err := io.ReadAll(resp.Body)
		if err != nil {
			return err
		}
		name := fmt.Sprintf("%s-%s-%.0f.pprof", r.Name(node), kind, at.Minutes())
		return os.WriteFile(filepath.Join(r.dir, name), profile, 0o600)
	}
	if err := save(); err != nil {
		r.logf("no %s profile of %s: %v", kind, r.Name(node), err)
	}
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

// growth returns the mean use of a resource by the long-lived nodes, in the first and the last third of the steady
// period. The mean evens out the roles that move between the nodes.
func (u *usage) growth(res resource) (early, late float64) {
	end := u.samples[len(u.samples)-1].At
	third := (end - steadyAfter) / 3
	for node := range soakLongLived {
		early += u.median(res, []int{node}, steadyAfter, steadyAfter+third) / soakLongLived
		late += u.median(res, []int{node}, end-third, end) / soakLongLived
	}
	return early, late
}

func (u *usage) check(report reportFunc) {
	if len(u.samples) == 0 {
		report("minimums", "no node has reported its metrics")
		return
	}
	if u.samples[len(u.samples)-1].At < steadyAfter+minSteady {
		u.rig.logf("SKIPPED: growth is not judged, because the run is shorter than %v", steadyAfter+minSteady)
		return
	}

	for _, res := range resources {
		early, late := u.growth(res)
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
	for _, res := range append(slices.Clone(resources), backupSpace) {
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
	goroutines := resources[2]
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

		early, late := u.growth(goroutines)
		if found := late > goroutines.maxGrowth*early; found != (leakedPerMinute > 0) {
			t.Errorf("with a leak of %v a minute: from %v to %v", leakedPerMinute, early, late)
		}
	}
}
