package jepsen

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"cairn/fsm"
)

// staffState is a state that a team has for a prize during some part of staffScript.
type staffState struct {
	state   string // empty if the team has no outcome
	code    string
	revoked bool
	// The team may have the state once the step named from has been sent. It must have this state or a later state
	// once the step named by has been acknowledged.
	from, by string
}

// staffOutcomes lists the states that each team passes through for each prize. Every team begins without an outcome.
// A team that is not listed for a prize must never have an outcome for it.
var staffOutcomes = map[string]map[fsm.TeamID][]staffState{
	"book": {
		"ann": {
			{state: Pending, from: "write ann junk", by: "write ann junk"},
			{from: "reject junk", by: "reject junk"},
			{state: Pending, from: "write ann lilies", by: "write ann lilies"},
			{state: Missed, from: "accept roses", by: "await ann"},
		},
		"bob": {
			{state: Pending, from: "write bob roses", by: "write bob roses"},
			{state: Won, from: "accept roses", by: "await bob"},
		},
		"cat": {
			{state: Pending, from: "write cat violets", by: "write cat violets"},
			{state: Won, from: "reject junk", by: "await cat"},
			{state: Missed, revoked: true, from: "revoke book cat", by: "revoke book cat"},
		},
		"dan": {
			{state: Pending, from: "write dan sugar", by: "write dan sugar"},
			{state: Missed, from: "accept roses", by: "await dan"},
			{state: Won, from: "give book dan", by: "give book dan"},
		},
	},
	"cup": {
		"ann": {
			{state: Won, code: "cup-1", from: "give cup ann", by: "give cup ann"},
			{state: Missed, revoked: true, from: "revoke cup ann", by: "revoke cup ann"},
		},
		"bob": {{state: Won, code: "cup-2", from: "give cup bob", by: "give cup bob"}},
	},
	"medal": {
		"bob": {{state: Won, from: "give medal bob", by: "give medal bob"}},
		"cat": {{state: Won, from: "give medal cat", by: "give medal cat"}},
	},
}

// checkStaffPrizes verifies that each read of a team shows what staffOutcomes allows at its time.
func checkStaffPrizes(ops []Op) (findings []string) {
	steps := map[string]*requestTimes{}
	for _, name := range staffScript {
		steps[name] = &requestTimes{never, never}
	}
	for i := range ops {
		op := &ops[i]
		if op.Kind != StaffStep {
			continue
		}

		// A step may consist of several requests. If its last request was not applied, an earlier request may
		// have been, so every attempt counts as sent.
		steps[op.Key].add(op)
		steps[op.Key].sent = min(steps[op.Key].sent, op.Call)

		// An early step that got no response may reach the cluster late, when the rules already allow it. It
		// then has the effect of the later step.
		if later, early := strings.CutPrefix(withoutRemark(op.Key), "try "); early && op.Outcome != OK {
			steps[later].sent = min(steps[later].sent, op.Call)
		}
	}

	for _, op := range ops {
		if (op.Kind != ReadStaffPrizes && op.Kind != FinalStaffPrizes) || op.Outcome != OK {
			continue
		}
		for _, prize := range []string{"book", "cup", "medal"} {
			got := Award{Prize: prize, Team: op.Entrant}
			if i := slices.IndexFunc(op.Awards, func(a Award) bool { return a.Prize == prize }); i >= 0 {
				got = op.Awards[i]
			}
			if allowed := allowedAwards(prize, op.Entrant, steps, op.Call, op.Return); !slices.Contains(allowed, got) {
				findings = append(findings, fmt.Sprintf("staff prizes: a read at %v has %+v, but must have one of %+v",
					op.Return, got, allowed))
			}
		}
	}
	return findings
}

// allowedAwards returns the outcomes that a read may show if it began at call and returned at end.
func allowedAwards(prize string, team fsm.TeamID, steps map[string]*requestTimes, call, end time.Duration) []Award {
	allowed := []Award{{Prize: prize, Team: team}}
	for _, s := range staffOutcomes[prize][team] {
		if steps[s.by].acked <= call {
			allowed = nil
		}
		if steps[s.from].sent <= end {
			allowed = append(allowed, Award{Prize: prize, Team: team, State: s.state, Code: s.code, Revoked: s.revoked})
		}
	}
	return allowed
}
