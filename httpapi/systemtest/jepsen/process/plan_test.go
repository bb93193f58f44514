//go:build full && linux

package process

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"cairn/cluster/clustertest"
	"cairn/cluster/delay"
	"cairn/fsm"
	"cairn/httpapi/systemtest/jepsen"
	"cairn/httpapi/systemtest/jepsen/process/netns"
	"cairn/store/storetest/lazyfs"
)

const (
	// warmUp and coolDown are the periods without faults at the start and at the end of a run.
	warmUp   = 4 * time.Second
	coolDown = 3 * time.Second
	// The ranges of a fault's duration and of the pause before the next fault.
	minFault, maxFault = 3 * time.Second, 8 * time.Second
	minPause, maxPause = 2 * time.Second, 5 * time.Second
	// recoveryPause is the extra pause after a fault that removes the quorum.
	recoveryPause = 6 * time.Second
)

// plan is one run.
type plan struct {
	nemesis
	seed     uint64
	duration time.Duration
	layout   jepsen.Layout

	// mutant names the entry of clustertest.Mutants that the run must detect, if any.
	mutant string
}

// replicas returns the number of replicas per partition.
func (p *plan) replicas() int {
	if p.five || os.Getenv("REPLICAS") == "5" {
		return 5
	}
	return 3
}

// slowed returns the length that a pause has in this run.
func (p *plan) slowed(pause time.Duration) time.Duration {
	if p.soak {
		return soakSlowdown * pause
	}
	return pause
}

// trials lists the mutants that real processes expose within a minute, each with its nemesis.
// TestMutants covers all mutants in virtual time.
var trials = []struct{ mutant, nemesis string }{
	{"answers-deposed", "isolate-leader"},
	{"dedup-off", "kill-one"},
	{"early-ack", "isolate-leader"},
	{"new-key", "lost-responses"},
	{"document-not-restored", "restore"},
	{"document-unsynced", "powercut-all"},
	{"no-fsync", "powercut-all"},
	{"old-image-votes", "old-image"},
	{"prize-early-win", "kill-leader"},
	{"prize-no-turns", "kill-leader"},
	{"slow-clock-no-restart", "slow-clock"},
	{"split-forgets-keys", "split"},
	{"stale-as-strong", "delay"},
	{"time-back", "clock-skew"},
	{"unload-split-drops", "split"},
}

// plansOf returns the runs selected by NEMESIS and MUTANT.
func plansOf(names, mutant string) (plans []*plan, err error) {
	add := func(name, mutant string) {
		n, known := nemesisNamed(name)
		if !known {
			err = fmt.Errorf("NEMESIS: unknown nemesis %q", name)
		}
		plans = append(plans, &plan{nemesis: n, mutant: mutant})
	}

	switch {
	case mutant == "every":
		for _, t := range trials {
			add(t.nemesis, t.mutant)
		}
	case names == "every":
		for _, n := range nemeses() {
			if n.name != "short" && !n.soak {
				add(n.name, mutant)
			}
		}
	case names == "":
		add("short", mutant)
	default:
		for name := range strings.SplitSeq(names, ",") {
			add(name, mutant)
		}
	}
	return plans, err
}

// chooseLayout sets the named layout, or else a default:
//
//   - A run that must unload hunts has Spreading, because Spread would spread all hunts, and only small hunts are
//     unloaded. Such runs are those with a mutant of unloading, and those with the older program.
//   - A run with any other mutant has Spread.
//   - The short run and the soak test have Spreading.
//   - In all other runs the seed decides. If the run has too many teams for a small hunt, it has Spreading instead.
func (p *plan) chooseLayout(name string) (err error) {
	switch {
	case name == "" && (strings.HasPrefix(p.mutant, "unload-") || p.needs&older != 0):
		p.layout = jepsen.Spreading
	case name == "" && p.mutant != "":
		p.layout = jepsen.Spread
	case name == "" && (p.name == "short" || p.soak):
		p.layout = jepsen.Spreading
	default:
		p.layout, err = jepsen.ChooseLayout(name, p.seed)
	}

	if p.layout == jepsen.Small && p.workload().Teams() >= fsm.HomeTeams {
		if name != "" {
			return fmt.Errorf("a run of %v has too many teams for a small hunt", p.duration)
		}
		p.layout = jepsen.Spreading
	}
	return err
}

// available returns the capabilities to enable for a plan on this machine.
func available(p *plan) need {
	has := machine.has
	if p.needs&disks == 0 {
		has &^= disks
	}
	if p.needs&clocks == 0 {
		has &^= clocks
	}
	return has
}

// machine records this machine's capabilities, and why others are missing.
var machine struct {
	has     need
	relays  bool // use relays instead of namespaces
	without []string
}

// probe detects the machine's capabilities.
func probe() {
	machine.has = clocks | network
	lacks := func(what string, err error) { machine.without = append(machine.without, "NO "+what+": "+err.Error()) }
	if err := probeNetwork(); err != nil {
		lacks("NETWORK NAMESPACES, ONLY RELAYS ON LOOPBACK", err)
		machine.relays = true
	}
	if err := probeDisk(); err != nil {
		lacks("DISK FAULTS", err)
	} else {
		machine.has |= disks
	}
	if builds.old != "" {
		machine.has |= older
	}
}

func probeNetwork() error {
	if os.Getenv("RELAYS") == "1" {
		return errors.New("RELAYS=1")
	}
	w, err := netns.New(1, 0)
	if err == nil {
		w.Close()
	}
	return err
}

func probeDisk() error {
	var dirs [2]string
	for i := range dirs {
		dir, err := os.MkdirTemp("", "cairn-disk-")
		if err != nil {
			return err
		}
		defer os.RemoveAll(dir)
		dirs[i] = dir
	}
	fs, err := lazyfs.Mount(dirs[0], dirs[1], 0)
	if err != nil {
		return err
	}
	return fs.Unmount()
}

// nemesisNamed looks up a nemesis.
func nemesisNamed(name string) (nemesis, bool) {
	for _, n := range nemeses() {
		if n.name == name {
			return n, true
		}
	}
	return nemesis{}, false
}

// between returns a random duration in [least, most).
func between(rng *rand.Rand, least, most time.Duration) time.Duration {
	return least + time.Duration(rng.Int64N(int64(most-least)))
}

// runNemesis alternately injects and heals faults until shortly before end.
func (r *rig) runNemesis(p *plan, end time.Duration) {
	if p.alongside != nil {
		var wg sync.WaitGroup
		defer wg.Wait()
		wg.Go(func() {
			if err := p.alongside(r, rand.New(rand.NewPCG(p.seed, 2)), end); err != nil {
				r.t.Errorf("%s: %v", p.name, err)
			}
		})
	}

	rng := rand.New(rand.NewPCG(p.seed, 1))
	for pause := warmUp; ; pause = p.slowed(between(rng, minPause, maxPause)) {
		duration := between(rng, minFault, maxFault)
		if r.log.Now()+pause+minFault+coolDown > end || !delay.Sleep(r.ctx, pause) {
			return
		}
		duration = min(duration, end-coolDown-r.log.Now())

		// A mixed nemesis injects two faults at once in half of the cases.
		n := 1
		if p.mix && rng.IntN(2) == 0 {
			n = 2
		}
		var heals []func()
		for range n {
			if len(r.wanted()) == 0 { // the first fault has stopped every node, so the second has no target
				break
			}
			if heal := r.inject(p, rng); heal != nil {
				heals = append(heals, heal)
			}
		}

		delay.Sleep(r.ctx, duration)
		for _, heal := range heals {
			heal()
		}
		if p.noQuorum {
			delay.Sleep(r.ctx, recoveryPause)
		}
	}
}

// inject starts one fault and returns a function that heals it, or nil if it could not start.
func (r *rig) inject(p *plan, rng *rand.Rand) (end func()) {
	// Let a prize run out: in turn just after the fault has begun, and while the fault begins.
	if r.count.of("faults")%2 == 0 {
		defer r.scripts.Claims.Rush()
	} else {
		r.scripts.Claims.Rush()
	}

	what, heal, err := p.nemesis.inject(r, rng)
	if err != nil {
		r.t.Errorf("%s: %v", p.name, err)
		if heal == nil {
			return nil
		}
	}

	r.count.add("faults", 1)
	r.logf("%s", what)
	over := r.log.Fault(what)
	return func() {
		heal()
		over()
		r.logf("healed: %s", what)
	}
}

func TestNemesesHaveNames(t *testing.T) {
	seen := map[string]bool{}
	for _, n := range nemeses() {
		if n.name == "" || seen[n.name] || n.counter == "" || n.inject == nil {
			t.Errorf("%+v", n)
		}
		seen[n.name] = true
	}
	for _, tr := range trials {
		_, known := nemesisNamed(tr.nemesis)
		if !known || !slices.ContainsFunc(clustertest.Mutants, func(m clustertest.Mutant) bool {
			return m.Name == tr.mutant
		}) {
			t.Errorf("unknown mutant or nemesis in %+v", tr)
		}
	}
	for _, n := range []string{"short", "all"} {
		if found, ok := nemesisNamed(n); !ok || found.needs == 0 {
			t.Errorf("%s: %+v", n, found)
		}
	}
}
