package simtest

import (
	"fmt"

	"cairn/fsm"
)

// checkVersions: every submission was judged by one version of the hunt, rightly by
// that one's document; versions do not go back; and once a change was answered nothing
// that starts later is judged under an older one, nor before it was asked for under it.
func checkVersions(e *evidence) (findings []string) {
	findings = append(findings, e.oneDocument()...)
	findings = append(findings, e.freshHunts()...)
	findings = append(findings, e.onTop()...)
	for _, team := range e.teams {
		final, _ := e.recorded(team)
		last := uint64(0)
		for _, r := range final {
			if r.Version < last {
				findings = append(findings, fmt.Sprintf("%s: submission %d (%s) was judged by version %d, after one by version %d", team, r.Number, r.Key, r.Version, last))
			}
			last = max(last, r.Version)
		}
		findings = append(findings, e.inForce(team, final)...)
	}
	return findings
}

// oneDocument: a version is the same document to everybody.
func (e *evidence) oneDocument() (findings []string) {
	for i := range e.ops {
		op := &e.ops[i]
		if (op.Kind == Edit || op.Kind == ReadHunt) && op.Outcome == OK && e.numbers[op.Version] != op.Number {
			findings = append(findings, fmt.Sprintf("version %d of the hunt is document %d to some and %d to client %d", op.Version, e.numbers[op.Version], op.Number, op.Client))
		}
	}
	return findings
}

// onTop: a change is in force as the version behind the one that it was to replace, or not at
// all; and not if it was refused.
func (e *evidence) onTop() (findings []string) {
	made := map[int]uint64{} // the version of a document
	for version, number := range e.numbers {
		made[number] = version
	}
	for i := range e.ops {
		op := &e.ops[i]
		version, there := made[op.Number]
		switch {
		case op.Kind != Edit || !there:
		case op.Outcome != OK && op.Outcome != Unknown:
			findings = append(findings, fmt.Sprintf("document %d is version %d of the hunt, though node %d refused it (%s) at %v", op.Number, version, op.Node, op.Code, op.Return))
		case version != op.BaseVersion+1:
			findings = append(findings, fmt.Sprintf("document %d was to replace version %d of the hunt at %v, and is version %d", op.Number, op.BaseVersion, op.Call, version))
		}
	}
	return findings
}

// freshHunts: a read of the hunt shows no version older than what was told before it, and
// nobody was judged by one that is not there at the end.
func (e *evidence) freshHunts() (findings []string) {
	newest := uint64(0)
	for i := range e.ops {
		op := &e.ops[i]
		if op.Kind != ReadHunt || op.Outcome != OK {
			continue
		}
		newest = max(newest, op.Version)
		for j := range i { // called before
			b := &e.ops[j]
			if (b.Kind == Edit || b.Kind == ReadHunt) && b.Outcome == OK && b.Return < op.Call && b.Version > op.Version {
				findings = append(findings, fmt.Sprintf("node %d showed version %d of the hunt at %v, after node %d had told version %d at %v", op.Node, op.Version, op.Return, b.Node, b.Version, b.Return))
				break
			}
		}
	}
	for _, team := range e.teams {
		final, _ := e.recorded(team)
		for _, r := range final {
			if r.Version > newest {
				findings = append(findings, fmt.Sprintf("%s: %s was judged by version %d, and the newest is %d", team, r.Key, r.Version, newest))
			}
		}
	}
	return findings
}

// inForce checks a team's submissions against the edits.
func (e *evidence) inForce(team fsm.TeamID, final []Result) (findings []string) {
	for _, r := range final {
		attempts := e.attempts[team][r.Key]
		if len(attempts) == 0 {
			continue // checkKept says so
		}
		called, acked := attempts[0].Call, e.end
		for _, a := range attempts {
			if a.Outcome == OK {
				acked = min(acked, a.Return)
			}
		}
		for _, op := range e.edits {
			if op.Return < called && r.Version < op.Version {
				findings = append(findings, fmt.Sprintf("%s: %s was sent at %v and judged by version %d, though version %d was in force since %v", team, r.Key, called, r.Version, op.Version, op.Return))
			}
			if acked < op.Call && r.Version >= op.Version {
				findings = append(findings, fmt.Sprintf("%s: %s was acknowledged at %v as judged by version %d, which was only asked for at %v", team, r.Key, acked, op.Version, op.Call))
			}
		}
		clue := clueIndex(r.Clue)
		m := e.matchOf(clue, r.Answer, r.Version)
		if m == matches && (r.Verdict == "incorrect" || r.Verdict == "duplicate") || m == differs && r.Verdict == "correct" {
			findings = append(findings, fmt.Sprintf("%s: %s gave %q to %s and is %s, which version %d does not say", team, r.Key, r.Answer, r.Clue, r.Verdict, r.Version))
		}
	}
	return findings
}
