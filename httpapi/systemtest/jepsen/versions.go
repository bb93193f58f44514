package jepsen

import (
	"fmt"
	"slices"
	"strings"

	"cairn/fsm"
)

// checkVersions verifies that each submission was judged by one version of the hunt, according to
// that version's document, and that versions never decrease. An edit applies to every submission
// that starts after it returned, and to none that returned before it started.
func checkVersions(h *history) (findings []string) {
	findings = append(findings, h.checkDocuments()...)
	findings = append(findings, h.checkHuntReads()...)
	findings = append(findings, h.checkEdits()...)

	for _, team := range h.teams {
		final, _ := h.recorded(team)
		var last uint64
		for _, r := range final {
			if r.Version < last {
				findings = append(findings,
					fmt.Sprintf("%s: submission %d (%s) was judged by version %d, after a submission by version %d",
						team, r.Number, r.Key, r.Version, last))
			}
			last = max(last, r.Version)
		}
		findings = append(findings, h.checkVerdicts(team, final)...)
	}
	return findings
}

// checkDocuments verifies that all clients see the same document for a version.
func (h *history) checkDocuments() (findings []string) {
	for i := range h.ops {
		op := &h.ops[i]
		if (op.Kind == Edit || op.Kind == ReadHunt) && op.Outcome == OK && h.numbers[op.Version] != op.Number {
			findings = append(findings,
				fmt.Sprintf("version %d of the hunt was observed as document %d, and as %d by client %d",
					op.Version, h.numbers[op.Version], op.Number, op.Client))
		}
	}
	return findings
}

// checkEdits verifies that an applied edit directly follows its base version, and that a rejected
// edit is not applied.
func (h *history) checkEdits() (findings []string) {
	made := map[int]uint64{} // the last version by document number
	for version, number := range h.numbers {
		made[number] = max(made[number], version)
	}
	wrongClocks := slices.ContainsFunc(h.ops, func(op Op) bool {
		return op.Kind == Fault && strings.HasPrefix(op.Text, "clock")
	})

	for i := range h.ops {
		op := &h.ops[i]
		version, applied := made[op.Number]

		// After a clock fault, the automatic repair of a hunt's time adds a version with the same document.
		// Step back over such versions to the version that the edit itself made.
		for ; wrongClocks && op.Kind == Edit && version > max(op.BaseVersion+1, op.Version); version-- {
			if before, seen := h.numbers[version-1]; seen && before != op.Number {
				break
			}
		}

		switch {
		case op.Kind != Edit || !applied:
		case op.Outcome != OK && op.Outcome != Unknown:
			findings = append(findings,
				fmt.Sprintf("document %d is version %d of the hunt, although node %d rejected it (%s) at %v",
					op.Number, version, op.Node, op.Code, op.Return))
		case version != op.BaseVersion+1:
			findings = append(findings,
				fmt.Sprintf("document %d was based on version %d of the hunt at %v, but became version %d",
					op.Number, op.BaseVersion, op.Call, version))
		}
	}
	return findings
}

// checkHuntReads verifies that a read of the hunt returns no older version than an earlier call has returned. It also
// verifies that no submission was judged by a version that was later lost.
func (h *history) checkHuntReads() (findings []string) {
	var newest uint64
	for i := range h.ops {
		op := &h.ops[i]
		if op.Kind != ReadHunt || op.Outcome != OK {
			continue
		}
		newest = max(newest, op.Version)

		for j := range i { // operations that started earlier
			earlier := &h.ops[j]
			returnedVersion := (earlier.Kind == Edit || earlier.Kind == ReadHunt) && earlier.Outcome == OK
			if returnedVersion && earlier.Return < op.Call && earlier.Version > op.Version {
				findings = append(findings, fmt.Sprintf(
					"node %d returned version %d of the hunt at %v, after node %d returned version %d at %v",
					op.Node, op.Version, op.Return, earlier.Node, earlier.Version, earlier.Return,
				))
				break
			}
		}
	}

	// The audit reads the hunt last, so newest is at least the final version.
	for _, team := range h.teams {
		final, _ := h.recorded(team)
		for _, r := range final {
			if r.Version > newest {
				findings = append(findings, fmt.Sprintf("%s: %s was judged by version %d, and the newest is %d",
					team, r.Key, r.Version, newest))
			}
		}
	}
	return findings
}

// checkVerdicts checks a team's submissions against the edits.
func (h *history) checkVerdicts(team fsm.TeamID, final []Result) (findings []string) {
	for _, r := range final {
		attempts := h.attempts[team][r.Key]
		if len(attempts) == 0 {
			continue // reported by checkDurable
		}

		// The submission was judged between its first call and its first acknowledgement.
		called := attempts[0].Call
		acked := h.end
		for _, a := range attempts {
			if a.Outcome == OK {
				acked = min(acked, a.Return)
			}
		}
		for _, op := range h.edits {
			if op.Return < called && r.Version < op.Version {
				findings = append(findings,
					fmt.Sprintf(
						"%s: %s was sent at %v and judged by version %d, although version %d was in effect since %v",
						team, r.Key, called, r.Version, op.Version, op.Return,
					))
			}
			if acked < op.Call && r.Version >= op.Version {
				findings = append(findings,
					fmt.Sprintf(
						"%s: %s was acknowledged at %v as judged by version %d, which was not requested until %v",
						team, r.Key, acked, op.Version, op.Call,
					))
			}
		}

		// A correct answer is a duplicate only if it repeats a part of the paired clue.
		clue := clueIndex(r.Clue)
		m := h.matchOf(clue, r.Answer, r.Version)
		judgedWrong := r.Verdict == "incorrect" || (r.Verdict == "duplicate" && clue != paired)
		judgedRight := r.Verdict == "correct" || r.Verdict == "partial"
		if (m == matches && judgedWrong) || (m == differs && judgedRight) {
			findings = append(findings,
				fmt.Sprintf("%s: %s submitted %q for %s and was judged %s, which contradicts version %d",
					team, r.Key, r.Answer, r.Clue, r.Verdict, r.Version))
		}
	}
	return findings
}
