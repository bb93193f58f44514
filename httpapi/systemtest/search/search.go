//go:build linux

package main

import (
	"cmp"
	"fmt"
	"math"
	"os"
	"slices"
	"time"
)

const (
	elitesPerGoal = 4
	drawsPerSeeds = 150 // after which new hunts are generated
	maxSteps      = 6
	trialsPerNode = 500 // after which the node is replaced, with the hunts that trials have left
)

// goal is one thing to maximize: the CPU time or the memory of an operation. Each goal keeps its own best inputs, so
// that one expensive operation does not hide the others (Lemieux et al., "PerfFuzz", 2018).
type goal struct {
	Target, Operation string
	Memory            bool
	Elites            []elite       // small inputs of different families, the best first
	Grown             int           // how many inputs have been grown for it
	Spent             time.Duration // on variants of its elites
}

type elite struct {
	Input input
	Score float64 // the share of the limit for each byte
	Grown bool
}

// share returns the fraction of the goal's limit that a trial has used.
func (g *goal) share(costs []cost) (share float64) {
	for _, c := range costs {
		if c.Operation == g.Operation && g.Memory {
			share = max(share, c.memoryShare())
		} else if c.Operation == g.Operation {
			share = max(share, c.cpuShare())
		}
	}
	return share
}

// offer keeps an input if it is among the best, and the best of its family and its lineage. Otherwise the variants
// of one early success would take all places.
func (g *goal) offer(in input, score float64) {
	if len(g.Elites) == elitesPerGoal && score <= g.Elites[elitesPerGoal-1].Score {
		return
	}
	family := in.family()
	related := func(e elite) bool { return e.Input.Lineage == in.Lineage || e.Input.family() == family }
	if i := slices.IndexFunc(g.Elites, related); i < 0 {
		g.Elites = append(g.Elites, elite{Input: in, Score: score})
	} else if score > g.Elites[i].Score {
		g.Elites[i] = elite{Input: in, Score: score, Grown: g.Elites[i].Grown && score < 1.5*g.Elites[i].Score}
	}
	slices.SortStableFunc(g.Elites, func(a, b elite) int { return cmp.Compare(b.Score, a.Score) })
	g.Elites = g.Elites[:min(len(g.Elites), elitesPerGoal)]
}

// search alternates between exploring small inputs, and growing the best of them.
type search struct {
	mutator
	node    *node
	report  *report
	goals   []*goal // the corpus
	ended   func() bool
	verbose bool

	// headStart is the CPU seconds of exploring before the first growth, for each unit of a target's weight.
	headStart float64
}

// account is the state of the search for one target.
type account struct {
	target
	inputs []input // its seeds
	draws  int     // of seeds

	// The CPU time of each activity. Dividing time, and not trials, keeps expensive inputs from taking all of it.
	onSeeds, onElites, onGrowth time.Duration
}

func (s *search) cpu() time.Duration { return s.node.totalCPU() + cpuTime(os.Getpid()) }

// advance works for the target, and then for the activity, that is furthest behind its share of the CPU time.
func (s *search) advance(accounts []*account) {
	a := least(accounts, func(a *account) float64 { return (a.onSeeds + a.onElites + a.onGrowth).Seconds() / a.weight })
	goals := filter(s.goals, func(g *goal) bool { return g.Target == a.name && len(g.Elites) > 0 })
	explored := (a.onSeeds + a.onElites - a.onGrowth).Seconds() > s.headStart*a.weight

	start := s.cpu()
	switch {
	case explored && s.growBest(a.target):
		a.onGrowth += s.cpu() - start

	case a.onElites < a.onSeeds && len(goals) > 0:
		g := least(goals, func(g *goal) float64 { return (g.Spent.Seconds() + 0.1) / math.Sqrt(g.priority(0)) })
		s.explore(a, pick(s.mutator, g.Elites...).Input, g.Operation)
		spent := s.cpu() - start
		a.onElites += spent
		g.Spent += spent

	default:
		if a.draws%drawsPerSeeds == 0 {
			s.refreshNode()
			a.inputs = a.seeds(s.mutator, s.node)
		}
		a.draws++
		seed := pick(s.mutator, a.inputs...)
		seed.Target, seed.Lineage = a.name, s.Uint32()
		s.explore(a, seed, "")
		a.onSeeds += s.cpu() - start
	}
}

func least[T any](list []T, key func(T) float64) T {
	return slices.MinFunc(list, func(a, b T) int { return cmp.Compare(key(a), key(b)) })
}

// explore tries a variant of an input, and offers it to the goals.
func (s *search) explore(a *account, in input, focus string) {
	mutations := 1
	if a.valid && focus == "" { // a hunt has so many operations that trying all pays only for several mutations
		mutations = 4
	}
	for range mutations {
		if len(in.Steps) >= maxSteps {
			in = in.withoutStep(s.IntN(len(in.Steps)))
		}
		in = s.mutate(in, a.valid)
	}
	if s.report.covers(in, focus) {
		return
	}

	// The constant keeps the fixed cost of a request from favoring the smallest inputs.
	// A step must add a tenth to the cost, or inputs would collect useless steps.
	costs, size := s.try(a.target, in, focus)
	effort := float64(size+smallSize) * math.Pow(1.1, float64(len(in.Steps)))
	for _, c := range costs {
		for _, memory := range []bool{false, true} {
			g := s.goal(a.name, c.Operation, memory)
			g.offer(in, g.share(costs)/effort)
		}
	}
}

// priority is the score of an elite, lowered for a goal that has had its turns.
func (g *goal) priority(elite int) float64 {
	return g.Elites[elite].Score / math.Pow(4, float64(g.Grown))
}

func (s *search) goal(target, operation string, memory bool) *goal {
	for _, g := range s.goals {
		if g.Target == target && g.Operation == operation && g.Memory == memory {
			return g
		}
	}
	s.goals = append(s.goals, &goal{Target: target, Operation: operation, Memory: memory})
	return s.goals[len(s.goals)-1]
}

// growBest grows the most promising elite of a target, and reports whether there was one.
func (s *search) growBest(t target) bool {
	var best *goal
	var index int
	for _, g := range s.goals {
		g.Elites = filter(g.Elites, func(e elite) bool { return !s.report.covers(e.Input, g.Operation) })
		i := slices.IndexFunc(g.Elites, func(e elite) bool { return !e.Grown })
		if g.Target == t.name && i >= 0 && (best == nil || g.priority(i) > best.priority(index)) {
			best, index = g, i
		}
	}
	if best == nil {
		return false
	}
	best.Grown++
	best.Elites[index].Grown = true

	measure := func(in input) (share float64, size int) {
		if s.report.covers(in, best.Operation) || s.ended() {
			return 0, 0
		}
		costs, size := s.try(t, in, best.Operation)
		return best.share(costs), size
	}
	in := prune(best.Elites[index].Input, measure)
	if t.valid {
		in = in.withOuterSteps()
	}
	in, share := grow(in, t.maxSize, measure)
	if s.report.covers(in, best.Operation) {
		return true
	}
	fmt.Printf("grew %s: %s to %.0f %% of its limit with %v\n", t.name, best.Operation, 100*share, in)

	// Restarts are slow, so only grown hunts meet cold caches. A crowd is slower still, and needs a new record.
	if t.valid && !s.ended() {
		record := s.report.row(t.name, opCold).worst.Growth
		s.try(t, in, opCold)
		if s.report.row(t.name, opCold).worst.Growth > record*3/2 && !s.report.covers(in, opCrowd) {
			s.try(t, in, opCrowd)
		}
	}
	return true
}

// measureFunc returns the fraction of a limit that an input uses, and its size. The fraction is 0 if it is too large.
type measureFunc func(input) (share float64, size int)

// prune removes the steps that add little to the cost.
func prune(in input, measure measureFunc) input {
	full, _ := measure(in)
	for i := len(in.Steps) - 1; i >= 0 && len(in.Steps) > 1; i-- {
		if share, _ := measure(in.withoutStep(i)); share > 0.7*full {
			in = in.withoutStep(i)
		}
	}
	return in
}

// grow raises the count of each step for as long as the cost follows, and could reach its limit within maxSize.
func grow(in input, maxSize int, measure measureFunc) (_ input, share float64) {
	share, size := measure(in)
	for i := range in.Steps {
		for factor := 4.0; factor > 1.4 && share > 0 && share <= 1; {
			larger := in.withCount(i, int(float64(in.Steps[i].N+1)*factor))
			newShare, newSize := measure(larger)

			// A fixed cost, such as the start of a worker, hides the growth of a cheap input. So look further ahead.
			if hidden := newShare > 0 && newShare < 1.5*share && share < 0.05; hidden && factor == 4 {
				leap := in.withCount(i, 16*larger.Steps[i].N)
				if leapShare, leapSize := measure(leap); leapShare > 2*share {
					larger, newShare, newSize = leap, leapShare, leapSize
				}
			}

			gain := newShare / share
			if gain < 0.7 { // the input has passed a limit, and was rejected
				factor = math.Sqrt(factor)
				continue
			}

			superlinear := gain > 1.2*float64(newSize)/float64(size)
			reachesLimit := newShare*float64(maxSize)/float64(newSize) > 0.5
			if gain < 1+factor/8 || !superlinear && !reachesLimit {
				break
			}
			in, share, size = larger, newShare, newSize
		}
	}
	return in, share
}

// refreshNode replaces a node that was killed, or that holds much from earlier trials.
func (s *search) refreshNode() {
	s.node.resetPeak()
	if !s.node.running() || s.node.usage().Memory > idleMemory || s.report.trials%trialsPerNode == 0 {
		s.node.reset()
	}
}

// try runs a trial, and reports it. It returns no costs if the input is too large.
func (s *search) try(target target, in input, focus string) (_ []cost, size int) {
	files, size := in.expand(target.maxSize)
	if files == nil {
		return nil, size
	}
	body := encode(files)
	run := func(focus string) *trial {
		t := &trial{node: s.node, input: in, body: body, token: s.node.newCreator(), focus: focus, verbose: s.verbose}
		target.run(t)
		return t
	}

	s.report.trials++
	s.refreshNode()
	t := run(focus)

	// Earlier trials or a garbage collection may have added to the cost, so a new node must confirm it.
	if c, failed := t.failure(); failed && !c.Crashed && !s.verbose && (s.node.running() || c.CPU < time.Second) {
		s.node.reset()
		t = run(focus)
	}
	s.report.add(t)
	return t.costs, size
}
