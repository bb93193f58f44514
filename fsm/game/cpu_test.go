//go:build unix

package game

import (
	"maps"
	"runtime"
	"slices"
	"syscall"
	"testing"
	"time"

	"cairn/fsm/game/rules"
)

func cpuTime(b *testing.B) time.Duration {
	var usage syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &usage); err != nil {
		b.Fatal(err)
	}
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}

// BenchmarkRankings replays the real hunt under several rankings, and reports the median CPU time of a
// submission for each. They take turns, so that a change of the machine's speed affects all alike.
func BenchmarkRankings(b *testing.B) {
	variants := map[string]func(*rules.Hunt){
		"default":    func(r *rules.Hunt) { r.Ranking = []rules.Criterion{rules.ByPoints, rules.ByLastScore} },
		"solve_time": func(r *rules.Hunt) { r.Ranking = []rules.Criterion{rules.BySolves, rules.BySolveTime} },
		"penalties": func(r *rules.Hunt) {
			r.Ranking = []rules.Criterion{rules.BySolves, rules.BySolveTime}
			for i := range r.Clues {
				r.Clues[i].Wrong = rules.WrongAnswer{Penalty: 20 * time.Minute, IfSolved: true}
			}
		},
	}
	entries := realSubmissions(b)
	times := map[string][]float64{}
	for b.Loop() {
		for _, name := range slices.Sorted(maps.Keys(variants)) {
			m := realHunt(b, variants[name])
			runtime.GC()
			start := cpuTime(b)
			applyAll(b, m, entries)
			const submissions = 41_649
			times[name] = append(times[name], float64(cpuTime(b)-start)/submissions)
		}
	}
	for name, list := range times {
		slices.Sort(list)
		b.ReportMetric(list[len(list)/2], name+"-cpu-ns")
	}
}
