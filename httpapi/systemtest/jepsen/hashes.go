package jepsen

import "fmt"

// checkHashes verifies that the replicas of each partition have the same final state.
func checkHashes(h *history) (findings []string) {
	for i := range h.ops {
		op := &h.ops[i]
		if op.Kind != Hashes {
			continue
		}
		if op.Outcome != OK {
			findings = append(findings, "the final hashes could not be read: "+op.Text)
		}

		sums := map[int]string{}  // the first hash of each partition
		reported := map[int]int{} // the number of its replicas
		for _, hash := range op.Hashes {
			reported[hash.Partition]++
			first, known := sums[hash.Partition]
			switch {
			case hash.Sum == "":
				findings = append(findings, fmt.Sprintf("%s did not report its hash of partition %d",
					hash.Node, hash.Partition))
			case !known:
				sums[hash.Partition] = hash.Sum
			case first != hash.Sum:
				findings = append(findings, fmt.Sprintf(
					"partition %d: the state of %s differs from that of the first replica", hash.Partition, hash.Node,
				))
			}
		}

		// A comparison of fewer than two hashes would prove nothing.
		for p, n := range reported {
			if n < 2 {
				findings = append(findings, fmt.Sprintf("only one replica of partition %d reported a hash", p))
			}
		}
		if op.Outcome == OK && len(reported) == 0 {
			findings = append(findings, "no replica reported a hash")
		}
	}
	return findings
}
