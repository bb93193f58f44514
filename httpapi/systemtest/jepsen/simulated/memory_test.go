//go:build full

package simulated

import (
	"cmp"
	"context"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"net/netip"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster/clustertest"
	"cairn/cluster/clustertest/simulation"
	"cairn/cluster/hunt"
	"cairn/httpapi"
)

const (
	// A round has lessonsPerRound lessons and some faults within busyTime. Its owners are then deleted, and the cluster
	// rests until the measurement at the end of the round.
	roundTime       = 5 * time.Minute
	busyTime        = 3 * time.Minute
	lessonsPerRound = 12

	// In warmUpRounds the lowered limits are reached, and the first files, backups and points of the history expire.
	warmUpRounds = 6
	judgedRounds = 30

	// maxBytesPerLesson limits the growth of the heap of all three nodes together. It allows for the fluctuation of
	// the samples, which is about 100 kB.
	maxBytesPerLesson = 1000
	// maxMoreGoroutines allows for the goroutines that depend on which node leads what.
	maxMoreGoroutines = 10
)

var hasSmallLimits = flag.Bool("small-limits", false, "this binary was built with clustertest.SmallLimits")

// TestMemoryLevelsOff requires that three nodes keep nothing of the owners, hunts, teams, tokens, files, clients,
// backups and faults that have come and gone in three hours. Two of the nodes are never restarted.
//
// The audit log and the record of deleted hunts are meant to outlive their hunts, and would take days to fill. Their
// limits are therefore lowered, in a build of its own that runs only this test. The short form only checks that those
// changes still match the source.
func TestMemoryLevelsOff(t *testing.T) {
	if !*hasSmallLimits {
		rerunWithSmallLimits(t)
		return
	}
	runtime.MemProfileRate = profileRate

	synctest.Test(t, func(t *testing.T) {
		conf := simulation.Config{Nodes: 3, Partitions: 2, LongLived: true, Handler: newAPIWithManyClients}
		c := simulation.NewCluster(t, conf, rand.New(rand.NewPCG(1, 1)))
		defer c.Close()
		l := newLessons(t, c)

		var samples []memorySample
		var afterWarmUp heapProfile
		for round := range warmUpRounds + judgedRounds {
			end := time.Now().Add(roundTime)
			playRound(t.Context(), c, l, round)
			time.Sleep(time.Until(end))

			s := sampleMemory()
			t.Logf("round %d: %d kB, %d goroutines", round, s.bytes/1000, s.goroutines)
			samples = append(samples, s)
			if round == warmUpRounds-1 {
				afterWarmUp = profileHeap()
			}
		}

		l.requireSuccesses()
		requireLevel(t, samples[warmUpRounds:])
		t.Logf("since the warm-up, these have grown most:%s", profileHeap().grownSince(afterWarmUp))
	})
}

func rerunWithSmallLimits(t *testing.T) {
	overlay, err := clustertest.Overlay("../../../..", t.TempDir(), clustertest.SmallLimits(20, 30))
	if err != nil {
		t.Fatal(err)
	}
	if !long() {
		t.Skip("takes minutes: CAIRN_LONG=1 runs it")
	}

	cmd := exec.CommandContext(t.Context(), "go", "test", "-tags=full", "-vet=off", "-overlay", overlay, ".",
		"-v", "-count=1", "-timeout=0", "-run", "^"+t.Name()+"$", "-small-limits")
	cmd.Stdout, cmd.Stderr = t.Output(), os.Stderr
	if err := cmd.Run(); err != nil {
		t.Fatal(err)
	}
}

// newAPIWithManyClients returns the REST API with the default rate limits. Each request comes from another address.
func newAPIWithManyClients(ctx context.Context, n *simulation.Node, game *hunt.Service) http.Handler {
	api := httpapi.New(httpapi.Config{
		Cluster:  httpapi.Node{Node: n.Node, Service: n.Auth(), Hunts: game},
		Stopping: ctx,
		Limits:   defaultLimits,
	})
	return http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		address := netip.AddrFrom4([4]byte{10, rand.N[byte](255), rand.N[byte](255), rand.N[byte](255)})
		req.RemoteAddr = netip.AddrPortFrom(address, 1024).String()
		api.ServeHTTP(w, req)
	})
}

// playRound plays lessons under faults, heals the cluster, and deletes the lessons' owners.
func playRound(ctx context.Context, c *simulation.Cluster, l *lessons, round int) {
	restartLast := simulation.Nemesis{Name: "crash", Inject: func(c *simulation.Cluster, _ *rand.Rand) string {
		c.Kill([]int{2}, false)
		time.Sleep(5 * time.Second)
		c.Revive(2)
		return "n2"
	}}
	faults := simulation.Schedule{
		Nemeses: slices.Concat(
			simulation.Nemeses["partition"], simulation.Nemeses["leaders"], []simulation.Nemesis{restartLast},
		),
		MaxPause: 2 * time.Minute,
	}

	faulty, stop := context.WithTimeout(ctx, busyTime*2/3)
	defer stop()
	var all sync.WaitGroup
	all.Go(func() { c.InjectFaults(faulty, rand.New(rand.NewPCG(uint64(round), 2)), faults) })
	for i := range lessonsPerRound {
		all.Go(func() {
			time.Sleep(busyTime / 2 * time.Duration(i) / lessonsPerRound)
			l.play(round*lessonsPerRound + i)
		})
	}
	all.Wait()

	c.Heal()
	l.deleteOwners()
}

// profileRate is the mean number of allocated bytes between two samples of the heap profile.
const profileRate = 32 << 10

// memorySample is what the process holds after a garbage collection.
type memorySample struct {
	bytes, goroutines int
}

func sampleMemory() memorySample {
	synctest.Wait()
	runtime.GC()
	runtime.GC() // a sync.Pool keeps its values through one collection

	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	return memorySample{int(stats.HeapAlloc), runtime.NumGoroutine()}
}

// requireLevel compares the medians of the first and the last third of the samples.
func requireLevel(t *testing.T, samples []memorySample) {
	third := len(samples) / 3
	growth := func(value func(memorySample) int) int {
		median := func(some []memorySample) int {
			sorted := slices.SortedFunc(slices.Values(some), func(a, b memorySample) int { return value(a) - value(b) })
			return value(sorted[len(sorted)/2])
		}
		return median(samples[len(samples)-third:]) - median(samples[:third])
	}

	lessonsBetween := (len(samples) - third) * lessonsPerRound
	bytes := growth(func(s memorySample) int { return s.bytes }) / lessonsBetween
	goroutines := growth(func(s memorySample) int { return s.goroutines })
	t.Logf("the growth is %d bytes for each lesson, and %d goroutines in all", bytes, goroutines)
	if bytes > maxBytesPerLesson || goroutines > maxMoreGoroutines {
		t.Errorf("memory does not level off; the limits are %d bytes and %d goroutines",
			maxBytesPerLesson, maxMoreGoroutines)
	}
}

// heapProfile estimates the live bytes by where they were allocated.
type heapProfile map[string]int

// profileHeap returns the profile as of the last garbage collection.
func profileHeap() heapProfile {
	n, _ := runtime.MemProfile(nil, false)
	records := make([]runtime.MemProfileRecord, n+100)
	n, _ = runtime.MemProfile(records, false)

	profile := heapProfile{}
	for _, r := range records[:min(n, len(records))] {
		// A sample of a small object stands for profileRate bytes.
		profile[allocationSite(r.Stack())] += int(max(r.InUseBytes(), r.InUseObjects()*profileRate))
	}
	return profile
}

// allocationSite names the innermost three of Cairn's functions on a stack.
func allocationSite(stack []uintptr) string {
	var names []string
	frames := runtime.CallersFrames(stack)
	for more := true; more && len(names) < 3; {
		var frame runtime.Frame
		if frame, more = frames.Next(); strings.HasPrefix(frame.Function, "cairn/") {
			names = append(names, frame.Function[strings.LastIndexByte(frame.Function, '/')+1:])
		}
	}
	return cmp.Or(strings.Join(names, " < "), "libraries")
}

// grownSince lists the sites that have grown most.
func (p heapProfile) grownSince(before heapProfile) string {
	growth := func(site string) int { return p[site] - before[site] }
	sites := slices.SortedFunc(maps.Keys(p), func(a, b string) int { return growth(b) - growth(a) })

	var list strings.Builder
	for _, site := range sites[:min(15, len(sites))] {
		fmt.Fprintf(&list, "\n%6d kB  %s", growth(site)/1000, site)
	}
	return list.String()
}
