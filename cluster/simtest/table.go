package simtest

import (
	"fmt"
	"slices"
)

// checkTable: to whoever looks at one node, within one life of it, neither the
// table's version nor the epoch of a partition goes back.
func checkTable(e *evidence) (findings []string) {
	same, newest, ends := map[uint64]*Op{}, uint64(0), map[int]*Op{}
	for _, op := range e.looks() {
		if b := same[op.Table.Version]; b != nil && !slices.Equal(b.Table.Epochs, op.Table.Epochs) {
			findings = append(findings, fmt.Sprintf("version %d of the table is %v to node %d and %v to node %d", op.Table.Version, b.Table.Epochs, b.Node, op.Table.Epochs, op.Node))
		}
		same[op.Table.Version], ends[op.Node] = op, op
	}
	final, lastAt := uint64(0), e.end
	for _, op := range ends {
		final, lastAt = max(final, op.Table.Version), min(lastAt, op.Call)
	}
	if lastAt > e.end*9/10 {
		for _, b := range e.looks() {
			if b.Return < lastAt {
				newest = max(newest, b.Table.Version)
			}
		}
		if final < newest {
			findings = append(findings, fmt.Sprintf("nobody has more than version %d of the table at the end, and %d was seen", final, newest))
		}
	}
	type eye struct{ node, life, client int }
	last := map[eye]*Op{}
	// In the order of their ends: two looks of one client do not overlap.
	for _, op := range e.looks() {
		at := eye{op.Node, op.Table.Life, op.Client}
		before := last[at]
		last[at] = op
		if before == nil {
			continue
		}
		if op.Table.Version < before.Table.Version {
			findings = append(findings, fmt.Sprintf("node %d went from version %d of the table back to %d at %v", op.Node, before.Table.Version, op.Table.Version, op.Return))
		}
		for p := range min(len(op.Table.Epochs), len(before.Table.Epochs)) {
			if op.Table.Epochs[p] < before.Table.Epochs[p] {
				findings = append(findings, fmt.Sprintf("on node %d partition %d went from epoch %d back to %d at %v", op.Node, p, before.Table.Epochs[p], op.Table.Epochs[p], op.Return))
			}
		}
	}
	return findings
}

func (e *evidence) looks() (out []*Op) {
	for i := range e.ops {
		if op := &e.ops[i]; op.Kind == ReadTable && op.Outcome == OK && op.Table != nil {
			out = append(out, op)
		}
	}
	return out
}

// checkHashes: the replicas of a partition have one state at the end.
func checkHashes(e *evidence) (findings []string) {
	for i := range e.ops {
		op := &e.ops[i]
		if op.Kind != Hashes {
			continue
		}
		if op.Outcome != OK {
			findings = append(findings, "nobody could tell the replicas' hashes at the end: "+op.Text)
		}
		sums, told := map[int]string{}, map[int]int{}
		for _, h := range op.Hashes {
			told[h.Partition]++
			first, known := sums[h.Partition]
			switch {
			case h.Sum == "":
				findings = append(findings, fmt.Sprintf("%s did not tell its hash of partition %d", h.Node, h.Partition))
			case !known:
				sums[h.Partition] = h.Sum
			case first != h.Sum:
				findings = append(findings, fmt.Sprintf("partition %d: %s has another state than the replica that was asked first", h.Partition, h.Node))
			}
		}
		for p, n := range told {
			if n < 2 {
				findings = append(findings, fmt.Sprintf("only one replica of partition %d told a hash, which proves nothing", p))
			}
		}
		if op.Outcome == OK && len(told) == 0 {
			findings = append(findings, "no replica told a hash")
		}
	}
	return findings
}

// checkSense: no answer was one that nobody should ever get.
func checkSense(e *evidence) (findings []string) {
	for i := range e.ops {
		op := &e.ops[i]
		if op.Outcome == Unexpected || op.Code == "internal" {
			findings = append(findings, fmt.Sprintf("node %d answered a call (%s) at %v with %s: %s", op.Node, op.Kind, op.Return, op.Code, op.Text))
		}
		if op.Outcome == Rejected && op.Kind == Submit && op.Code == "precondition_failed" {
			findings = append(findings, fmt.Sprintf("node %d answered a submission with %s", op.Node, op.Code))
		}
	}
	return findings
}
