package clustertest

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"cairn/fsm"
)

// galaState is a state that a team has for a prize during some part of galaScript.
type galaState struct {
	state   string // empty if the team has no outcome
	code    string
	revoked bool
	// The team may have the state once the step from has been sent, and must have it, or a later one, once the step by
	// has been acknowledged.
	from, by string
}

// galaOutcomes has the states of each team for each prize, in their order. Every team begins without an outcome, and
// one that is not listed stays so.
var galaOutcomes = map[string]map[fsm.TeamID][]galaState{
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
			{state: Won, code: "cup-1", from: "award", by: "award"},
			{state: Missed, revoked: true, from: "revoke cup ann", by: "revoke cup ann"},
		},
		"bob": {{state: Won, code: "cup-2", from: "give cup bob", by: "give cup bob"}},
	},
	"medal": {
		"bob": {{state: Won, from: "award", by: "award"}},
		"cat": {{state: Won, from: "award", by: "award"}},
	},
}

// checkGala verifies that each read of a team shows what galaOutcomes allows at its time.
func checkGala(ops []Op) (findings []string) {
	steps := map[string]*requestTimes{}
	for _, name := range galaScript {
		steps[name] = &requestTimes{never, never}
	}
	for i := range ops {
		op := &ops[i]
		if op.Kind != GalaStep {
			continue
		}

		// A step may consist of several requests, so even one that reports no effect counts as sent.
		steps[op.Key].add(op)
		steps[op.Key].sent = min(steps[op.Key].sent, op.Call)

		// An attempt without a response may reach the cluster late, when the rules allow it.
		if later, early := strings.CutPrefix(withoutRemark(op.Key), "try "); early && op.Outcome != OK {
			steps[later].sent = min(steps[later].sent, op.Call)
		}
	}

	for _, op := range ops {
		if op.Kind != ReadGala && op.Kind != FinalGala || op.Outcome != OK {
			continue
		}
		for _, prize := range []string{"book", "cup", "medal"} {
			got := Award{Prize: prize, Team: op.Entrant}
			if i := slices.IndexFunc(op.Awards, func(a Award) bool { return a.Prize == prize }); i >= 0 {
				got = op.Awards[i]
			}
			if allowed := allowedAwards(prize, op.Entrant, steps, op.Call, op.Return); !slices.Contains(allowed, got) {
				findings = append(findings, fmt.Sprintf("gala: a read at %v has %+v, but must have one of %+v",
					op.Return, got, allowed))
			}
		}
	}
	return findings
}

// allowedAwards returns what a read may show that lasts from call to end.
func allowedAwards(prize string, team fsm.TeamID, steps map[string]*requestTimes, call, end time.Duration) []Award {
	allowed := []Award{{Prize: prize, Team: team}}
	for _, s := range galaOutcomes[prize][team] {
		if steps[s.by].acked <= call {
			allowed = nil
		}
		if steps[s.from].sent <= end {
			allowed = append(allowed, Award{Prize: prize, Team: team, State: s.state, Code: s.code, Revoked: s.revoked})
		}
	}
	return allowed
}
