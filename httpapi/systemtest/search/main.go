//go:build linux

// Command search looks for the inputs that cost a node the most CPU time and memory, and fails if a request exceeds
// the limits in trial.go. "Expensive inputs" in docs/internals/testing.md explains how to use it.
//
//	seeds ──> mutate ──> trial on a node ──> best small inputs of each goal ──> prune, grow ──> findings
//	            ^───────────────────────────────────────┘
package main

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"log"
	"math/rand/v2"
	"os"
	"os/signal"
	"path/filepath"
	"regexp"
	"runtime/debug"
	"slices"
	"syscall"
	"time"
)

func main() {
	binary := flag.String("binary", "./cairn", "the program to measure")
	dir := flag.String("dir", "bin/searched", "the directory of the findings, and of the corpus, which is resumed")
	duration := flag.Duration("time", 10*time.Minute, "how long to search")
	seed := flag.Uint64("seed", uint64(rand.Uint32()), "the seed of the mutations; random by default")
	only := flag.String("targets", ".", "a regular expression that selects targets, such as 'hunt|import'")
	replay := flag.Bool("replay", false, "do not search, but measure the findings whose .json files are the arguments")
	flag.Parse()
	debug.SetGCPercent(800) // the heap is small, and the CPU time is better spent in the node

	check(os.MkdirAll(*dir, 0o700))
	s := &search{
		mutator: newMutator(*seed),
		node:    &node{binary: must(filepath.Abs(*binary)), dir: must(os.MkdirTemp("", "cairn-search"))},
		report:  &report{dir: *dir},
		verbose: *replay,
	}
	s.node.reset()
	addReadRoutes(s.node)

	if *replay {
		s.replay(flag.Args())
	} else {
		fmt.Printf("Searching %s for %v with -seed %d\n", *binary, *duration, *seed)
		s.run(must(regexp.Compile(*only)), *duration)
	}

	s.node.stop()
	check(os.RemoveAll(s.node.dir))
	if n := len(s.report.findings); n > 0 {
		log.Fatalf("%d inputs exceed a limit; they are in %s", n, *dir)
	}
}

// run searches for a duration, or until a signal.
func (s *search) run(only *regexp.Regexp, duration time.Duration) {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	ctx, cancel := context.WithTimeout(ctx, duration)
	defer cancel()
	s.ended = func() bool { return ctx.Err() != nil }

	var accounts []*account
	for _, t := range targets {
		if only.MatchString(t.name) {
			accounts = append(accounts, &account{target: t})
		}
	}
	if accounts == nil {
		check(fmt.Errorf("no target matches %q", only))
	}

	corpus := filepath.Join(s.report.dir, "corpus")
	if saved, err := os.ReadFile(corpus); err == nil {
		check(json.Unmarshal(saved, &s.goals))
		fmt.Println("Resuming from", corpus)
	} else {
		s.headStart = 4
	}

	for start := time.Now(); !s.ended(); {
		for round := time.Now(); time.Since(round) < 30*time.Second && !s.ended(); {
			s.advance(accounts)
		}
		writeJSON(corpus, s.goals)
		fmt.Printf("%v: %d inputs, %d findings, %.0f s of CPU, of which %.0f s in nodes and workers\n",
			time.Since(start).Round(time.Second), s.report.trials, len(s.report.findings),
			s.cpu().Seconds(), s.node.totalCPU().Seconds())
	}
	s.report.printTable()
}

func (s *search) replay(names []string) {
	for _, name := range names {
		var f finding
		check(json.Unmarshal(must(os.ReadFile(name)), &f))
		s.node.reset()
		fmt.Printf("\n%s: %v\nProfiles are at http://%s/debug/pprof/\n", name, f.Input, s.node.debug)

		i := slices.IndexFunc(targets, func(t target) bool { return t.name == f.Input.Target })
		s.try(targets[i], f.Input, f.Focus)
	}
}

// check ends the program after an error of the search itself. The kernel then kills the node.
func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}
