package placement

import (
	"slices"

	"cairn/fsm"
)

// SplitView is the input of Splits.
type SplitView struct {
	// Nodes is the number of members that are alive and not leaving.
	Nodes int
	// Min and Max are the operator's bounds on the number of partitions, or 0. Max takes precedence.
	Min, Max int
	// Partitions describes all partitions, in any order.
	Partitions []PartitionStats
}

// PartitionStats is the size and load of one partition.
type PartitionStats struct {
	ID    fsm.PartitionID
	Range fsm.Range
	// Ready means that the partition is fully replicated on healthy nodes, and is neither moving
	// nor splitting.
	Ready bool
	// Bytes and Teams measure the state that a split divides.
	Bytes int64
	Teams int
	// Rate is commands per second over about a minute, and LongTermRate over many minutes.
	Rate, LongTermRate float64
	// Median is the slot at which a split for size or load cuts. In an [Oversized] partition it halves
	// the state (see [WeightedMedian]), and in any other the recent commands (see [Median]). It is 0 if
	// no slot divides them evenly enough.
	Median fsm.Slot
}

// Split moves the slots from At upward out of a partition, into a new one.
type Split struct {
	Partition fsm.PartitionID
	At        fsm.Slot
	Reason    string
}

// Reasons for a split.
const (
	SplitNodes   = "nodes"   // there are fewer partitions than nodes
	SplitMinimum = "minimum" // there are fewer than SplitView.Min
	SplitSize    = "size"    // the partition exceeds MaxBytes or MaxTeams
	SplitLoad    = "load"    // the partition is hot
	SplitManual  = "manual"  // an operator requested it; Splits never returns this
)

// Limits of automatic splits.
const (
	// MaxBytes and MaxTeams bound a partition, so that splits, snapshots and moves stay short. The
	// pause of a split grows with both. Lower bounds would mean more, and so smaller, log entries.
	MaxBytes = 16 << 20
	MaxTeams = 25_000
	// MaxPartitions is the number of partitions at which automatic splits stop.
	MaxPartitions = 1024
	// HotRate is the rate, in commands per second, below which no partition is hot. One Raft group
	// handles many times as much.
	HotRate = 1000

	// hotShare is the multiple of a node's fair share of all commands above which a partition is
	// hot. It is also the bound on partitions per node up to which hot ones are split.
	hotShare = 2
	// A partition with fewer teams or slots is not split for its size or load: a split would be
	// unlikely to divide it, and could repeat indefinitely.
	minTeams = 2
	minSlots = fsm.Slots / MaxPartitions
	// minSide is the share of the load or state that each half of a hot or oversized partition must get.
	minSide = 0.25
)

// Want returns the number of partitions that the nodes and the operator call for. With fewer than
// minVoters nodes a partition has a single voter, and a second partition would only add overhead.
func (v SplitView) Want() int {
	want := max(1, v.Min)
	if v.Nodes >= minVoters {
		want = max(want, v.Nodes)
	}
	return min(want, v.limit())
}

// limit returns the number of partitions at which automatic splits stop.
func (v SplitView) limit() int {
	if v.Max > 0 {
		return min(v.Max, MaxPartitions)
	}
	return MaxPartitions
}

// Splits returns the splits that are due: at most one for each Ready partition. The caller may apply
// any of them and call Splits again, which converges as long as the load does not move.
//
// Partitions are never merged, so a needless split is permanent, and each of the three rules is
// bounded:
//
//  1. Size. A partition above MaxBytes or MaxTeams is cut at the median of its state. A cut in
//     the middle of its range would leave one part empty if the ids were chosen to hash to few slots.
//  2. Count. The table grows to Want partitions. Once there are enough, no range is wider than
//     twice the fair share of Want partitions.
//  3. Load. If nothing else is due, the hottest partition is cut at the median of its load; see
//     hottest.
//
// For example, three nodes start with one partition. The first call cuts it after one third of its
// slots, and the next call halves the other two thirds. Halving it first would have led to a half and
// two quarters.
func Splits(v SplitView) []Split {
	// First decide into how many pieces each partition should eventually be cut. Partitions that are not
	// Ready take part, so that the others are not cut too finely in their stead.
	pieces := make([]int, len(v.Partitions))
	reasons := make([]string, len(v.Partitions))
	total := len(pieces)

	// Rule 1: size.
	for i, p := range v.Partitions {
		pieces[i] = 1
		if total < v.limit() && p.divisible() && Oversized(p.Bytes, p.Teams) {
			pieces[i] = 2
			reasons[i] = SplitSize
			total++
		}
	}

	// Rule 2: count. Each missing partition goes to the one whose pieces are widest, which makes the
	// widest range as narrow as possible (the D'Hondt method).
	for ; total < v.Want() && len(pieces) > 0; total++ {
		i := v.widest(pieces)
		pieces[i]++
		switch {
		case reasons[i] != "":
		case v.Nodes >= max(minVoters, v.Min):
			reasons[i] = SplitNodes
		default:
			reasons[i] = SplitMinimum
		}
	}

	// Rule 3: load. The other rules change how the load is spread, so this one waits for them.
	if total == len(pieces) {
		return v.hottest()
	}

	// A split makes only two partitions of one, so return the first cut of each. Later calls plan the
	// rest from the new table.
	var out []Split
	for i, p := range v.Partitions {
		switch k := pieces[i]; {
		case k == 1 || !p.Ready:
		case k == 2 && reasons[i] == SplitSize:
			out = append(out, Split{Partition: p.ID, At: p.Median, Reason: SplitSize})
		default:
			// The lower part gets the slots of k/2 pieces, rounded down, so that both parts can be cut
			// further into pieces of the same width.
			at := p.Range.First + fsm.Slot(p.Range.Width()*(k/2)/k)
			out = append(out, Split{Partition: p.ID, At: at, Reason: reasons[i]})
		}
	}
	return out
}

// widest returns the index of the partition whose pieces are widest.
func (v SplitView) widest(pieces []int) (best int) {
	for i, p := range v.Partitions {
		// This compares width/pieces of both, multiplied out to avoid rounding.
		if p.Range.Width()*pieces[best] > v.Partitions[best].Range.Width()*pieces[i] {
			best = i
		}
	}
	return best
}

// hottest returns the split of the hottest partition that a split can relieve, if there is one.
func (v SplitView) hottest() []Split {
	// A split helps because another node can then lead one half. With a single voter per partition, or
	// with several partitions per node already, there is little to gain.
	if v.Nodes < minVoters || len(v.Partitions) >= min(hotShare*v.Nodes, v.limit()) {
		return nil
	}

	var totalRecent, totalLongTerm float64
	for _, p := range v.Partitions {
		totalRecent += p.Rate
		totalLongTerm += p.LongTermRate
	}

	var best PartitionStats
	for _, p := range v.Partitions {
		// Teams are hashed to slots, so a busy hunt loads all slots evenly, and more partitions would not
		// help. A hot partition has more than hotShare times a node's share of the load, and also
		// clearly more than its slots account for.
		shareByNodes := hotShare / float64(v.Nodes)
		shareBySlots := margin * float64(p.Range.Width()) / fsm.Slots
		share := max(shareByNodes, shareBySlots)

		// The long-term rate rules out a burst, and the recent rate a load that has ended.
		hot := p.Rate > max(HotRate, share*totalRecent) && p.LongTermRate > max(HotRate, share*totalLongTerm)
		if hot && p.Ready && p.divisible() && p.Rate > best.Rate {
			best = p
		}
	}

	if best.Rate == 0 {
		return nil
	}
	return []Split{{Partition: best.ID, At: best.Median, Reason: SplitLoad}}
}

// divisible reports whether a cut at the Median would divide the partition's state or load. There is no
// Median if most of it is in one slot, typically that of one team.
func (p PartitionStats) divisible() bool {
	medianInside := p.Median > p.Range.First && p.Median <= p.Range.Last
	return p.Teams >= minTeams && p.Range.Width() > minSlots && medianInside
}

// Oversized reports whether a partition with this much state should be split.
func Oversized(bytes int64, teams int) bool { return bytes > MaxBytes || teams > MaxTeams }

// WeightedMedian returns the slot that divides the total weight most evenly, as the first slot of the
// upper part. weights[i] is the weight of slot first+i. It returns 0 if no slot leaves minSide of the
// weight on each side.
func WeightedMedian(first fsm.Slot, weights []int64) (at fsm.Slot) {
	var total int64
	for _, w := range weights {
		total += w
	}

	// Try a cut below each slot that has a weight. The best one has the heaviest lighter side.
	var below, best int64
	previous := 0 // the last slot with a weight
	for i, w := range weights {
		if w == 0 {
			continue
		}
		if side := min(below, total-below); side > best {
			best = side
			at = first + fsm.Slot(i-(i-previous)/2) // both parts get half of the empty slots between them
		}
		below += w
		previous = i
	}

	if float64(best) < minSide*float64(total) {
		return 0
	}
	return at
}

// Median returns the slot that divides a sample of slots most evenly, as the first slot of the
// upper part. It returns 0 if no slot leaves minSide of the sample on each side. It sorts the sample.
func Median(sample []fsm.Slot) (at fsm.Slot) {
	slices.Sort(sample)

	// Try a cut in the middle between each two different neighbors. The best one has the largest smaller
	// side.
	best := 0
	for i := 1; i < len(sample); i++ {
		if side := min(i, len(sample)-i); sample[i-1] != sample[i] && side > best {
			best = side
			at = sample[i] - (sample[i]-sample[i-1])/2
		}
	}

	if float64(best) < minSide*float64(len(sample)) {
		return 0
	}
	return at
}
