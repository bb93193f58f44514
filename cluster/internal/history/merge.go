package history

import (
	"cmp"
	"slices"
	"time"

	"cairn/fsm"
	"cairn/fsm/controller/table"
)

// Merge makes the points that are due, from the latest report of each node. Only the controller's leader calls it,
// with the time for which it has led.
func (r *Recorder) Merge(members []table.Member, reports map[fsm.NodeID]Report, leading time.Duration) {
	now := r.now()
	r.mu.Lock()
	defer r.mu.Unlock()

	for _, own := range r.samples {
		if own.Second <= r.newest() {
			continue
		}

		// Reports could not reach this node before it led, so a new leader waits for the samples of old seconds too.
		p := mergeSamples(own.Second, members, reports)
		waited := min(leading, now.Sub((own.Second + 1).Start()))
		if p.Unreported > 0 && waited < reportTimeout {
			return
		}

		p.Events = append(p.Events, r.changesOf(own.Second)...)
		slices.SortStableFunc(p.Events, func(a, b Event) int { return cmp.Compare(a.Time, b.Time) })
		r.append([]Point{p})
	}
}

// mergeSamples adds up the members' samples of one second.
func mergeSamples(second Second, members []table.Member, reports map[fsm.NodeID]Report) Point {
	p := Point{Second: second}
	latencies := make(Histogram, buckets)
	for _, m := range members {
		samples := reports[m.ID].Samples
		i := slices.IndexFunc(samples, func(s Sample) bool { return s.Second == second })
		if i < 0 {
			if m.State == table.Alive && secondOf(m.Joined.Std()) < second {
				p.Unreported++
			}
			continue
		}

		for bucket, count := range samples[i].Latencies {
			latencies[bucket] += count
			p.Guesses += count
		}
		p.Failed += samples[i].Failed
		for _, e := range samples[i].Elections {
			e.Node = m.ID
			p.Events = append(p.Events, e)
		}
	}

	p.Median = latencies.quantile(0.5)
	p.P99 = latencies.quantile(0.99)
	return p
}

// changesOf returns the changes by the controller's log that belong into the point of a second. The caller holds mu.
//
// Nodes apply an entry at slightly different times. The previous leader may therefore have put an entry into the
// previous point that this node has applied in this second, or the reverse.
func (r *Recorder) changesOf(second Second) (events []Event) {
	published := map[uint64]bool{}
	for _, p := range last(r.points, maxSamples) {
		for _, e := range p.Events {
			published[e.Index] = true
		}
	}

	for _, e := range r.changes {
		if (e.second() == second || e.second() == second-1) && !published[e.Index] {
			events = append(events, e)
		}
	}
	return events
}
