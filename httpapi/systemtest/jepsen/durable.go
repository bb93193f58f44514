package jepsen

import (
	"fmt"
	"maps"
	"slices"

	"cairn/fsm"
)

// checkDurable compares the responses with each node's final state. An acknowledged submission must be recorded exactly
// once, and as it was acknowledged. An unacknowledged submission may be recorded, unless each of its attempts was
// reported as not applied. All nodes must agree.
func checkDurable(h *history) (findings []string) {
	report := func(format string, args ...any) { findings = append(findings, fmt.Sprintf(format, args...)) }
	for _, team := range h.teams {
		first, known := h.recorded(team)
		if !known {
			report("%s: no node returned its final history", team)
			continue
		}

		for _, read := range h.histories[team] {
			switch {
			case read.Outcome != OK:
				report("%s: node %d did not return its final history: %s", team, read.Node, read.Text)
			case !slices.Equal(read.Results, first) || !slices.Equal(read.Timeline, h.timeline(team)):
				report("%s: the history on node %d differs from that on node %d",
					team, read.Node, h.histories[team][0].Node)
			}
		}

		findings = append(findings, checkSequence(team, first)...)
		findings = append(findings, h.checkAttempts(team, first)...)
		findings = append(findings, h.checkTimeline(team, first)...)
	}
	return findings
}

// checkSequence verifies that a team's submissions are numbered from 1, have distinct keys, and
// have times that never decrease.
func checkSequence(team fsm.TeamID, results []Result) (findings []string) {
	seen := map[string]int{}
	var last fsm.Time
	for i, r := range results {
		if r.Number != i+1 {
			findings = append(findings, fmt.Sprintf("%s: submission %d has the number %d", team, i+1, r.Number))
		}

		if before, twice := seen[r.Key]; twice {
			findings = append(findings, fmt.Sprintf("%s: %s was counted twice, as %d and %d",
				team, r.Key, before, r.Number))
		}
		seen[r.Key] = r.Number

		if r.At < last {
			findings = append(findings, fmt.Sprintf("%s: submission %d (%s) has time %v, before its predecessor's %v",
				team, r.Number, r.Key, r.At, last))
		}
		last = r.At
	}
	return findings
}

// checkAttempts checks a team's attempts against its recorded submissions.
func (h *history) checkAttempts(team fsm.TeamID, results []Result) (findings []string) {
	report := func(format string, args ...any) { findings = append(findings, fmt.Sprintf(format, args...)) }

	kept := byKey(results) // the submissions that remain in kept after the loop were never sent
	for _, key := range slices.Sorted(maps.Keys(h.attempts[team])) {
		attempts := h.attempts[team][key]
		r, found := kept[key]
		delete(kept, key)

		mayBeApplied := false
		for _, a := range attempts {
			switch a.Outcome {
			case OK:
				mayBeApplied = true
				if !found {
					report("%s: %s was acknowledged by node %d at %v and is lost", team, key, a.Node, a.Return)
				} else if !a.Result.same(r) {
					report("%s: %s was acknowledged as %+v but is recorded as %+v", team, key, *a.Result, r)
				}
			case Unknown:
				mayBeApplied = true
			}
		}

		sameClue := r.Clue == attempts[0].Clue || r.Answer == stationCode // the model selects the clue of a scan
		if found && (!sameClue || r.Answer != attempts[0].Answer) {
			report("%s: %s is recorded as %q for %s, but was sent as %q for %s",
				team, key, r.Answer, r.Clue, attempts[0].Answer, attempts[0].Clue)
		}
		if found && !mayBeApplied {
			report("%s: %s is recorded, but every attempt was reported as not applied", team, key)
		}
	}

	for _, key := range slices.Sorted(maps.Keys(kept)) {
		report("%s: %s is recorded but was never sent", team, key)
	}
	return findings
}

// checkOnce verifies that all acknowledgements of an idempotency key are equal, that at most one acknowledgement is not
// a replay, and that the key is not rejected after it was acknowledged.
func checkOnce(h *history) (findings []string) {
	report := func(format string, args ...any) { findings = append(findings, fmt.Sprintf(format, args...)) }
	for _, team := range h.teams {
		for _, key := range slices.Sorted(maps.Keys(h.attempts[team])) {
			var first *Op // earliest acknowledgement
			fresh := 0    // acknowledgements that are no replay
			for _, a := range h.attempts[team][key] {
				if a.Outcome != OK {
					continue
				}
				if !a.Result.Replayed {
					fresh++
				}
				if first != nil && !a.Result.same(*first.Result) {
					report("%s: %s was acknowledged as %+v and as %+v", team, key, *first.Result, *a.Result)
				}
				if first == nil || a.Return < first.Return {
					first = a
				}
			}
			if fresh > 1 {
				report("%s: %s was acknowledged %d times without the replayed flag", team, key, fresh)
			}

			// A rejection that overlaps the first acknowledgement may have come before it, and is then valid.
			for _, a := range h.attempts[team][key] {
				if first != nil && a.Outcome == Rejected && a.Call > first.Return {
					report("%s: %s was rejected (%s) at %v, after it was acknowledged at %v",
						team, key, a.Code, a.Call, first.Return)
				}
			}
		}
	}
	return findings
}
