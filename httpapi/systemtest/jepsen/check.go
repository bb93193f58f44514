package jepsen

import (
	"fmt"
	"slices"
	"strings"
)

// CheckResult is the result of one checker.
type CheckResult struct {
	Checker  string
	Findings []string // violations; empty if the property holds
}

// Unverified is the Checker of the last result of Check. Its finding is not a violation. It says that a call of the
// audit got no response, and lists the checkers that were skipped for that reason.
const Unverified = "unverified"

// checkers lists the checkers by name. DESIGN.md describes their properties.
var checkers = []struct {
	name  string
	check func(*history, string) []string
	needs []Kind // the calls of the audit without which the checker would find faults in a correct cluster
}{
	{"linear", checkLinear, []Kind{History}},
	{"recent", withoutDiagrams(checkRecent), nil},
	{"durable", withoutDiagrams(checkDurable), []Kind{History}},
	{"once", withoutDiagrams(checkOnce), nil},
	{"registered", withoutDiagrams(checkRegistered), nil},
	{"points", withoutDiagrams(checkPoints), []Kind{History}},
	{"listed", withoutDiagrams(checkListed), nil},
	{"board", withoutDiagrams(checkBoard), []Kind{History, FinalBoard}},
	{"table", withoutDiagrams(checkTable), []Kind{ReadTable}},
	{"versions", withoutDiagrams(checkVersions), []Kind{ReadHunt}},
	{"hashes", withoutDiagrams(checkHashes), []Kind{Hashes}},
	{"media", withoutDiagrams(checkMedia), []Kind{FinalFile}},
	{"backups", withoutDiagrams(checkBackups), nil},
	{"restores", withoutDiagrams(checkRestores), append(
		[]Kind{History, RestoredTeam, RestoredFile, RestoredHunt, RestoredLate}, prizeAuditKinds...,
	)},
	{"prizes", withoutDiagrams(checkPrizes), prizeAuditKinds},
	{"responses", withoutDiagrams(checkResponses), nil},
}

var prizeAuditKinds = []Kind{FinalPrizes, FinalWinners, FinalStaffPrizes, SolvePrize, ReadPrizes, ResumePrize}

// withoutDiagrams adapts a checker that writes no diagrams.
func withoutDiagrams(check func(*history) []string) func(*history, string) []string {
	return func(h *history, _ string) []string { return check(h) }
}

// maxFindings limits the findings reported per checker. The rest are only counted.
const maxFindings = 20

// Check runs the checkers on a history, which must include its audit. It returns their results in order,
// followed by the result Unverified. If diagramDir is not empty, Check writes a diagram there for each team
// whose history is not linearizable. It sorts ops in place.
func Check(ops []Op, diagramDir string) (results []CheckResult) {
	h := newHistory(ops)
	unanswered := Unanswered(ops)

	var skipped []string
	for _, c := range checkers {
		if slices.ContainsFunc(unanswered, func(op Op) bool { return slices.Contains(c.needs, op.Kind) }) {
			skipped = append(skipped, c.name)
			results = append(results, CheckResult{Checker: c.name})
			continue
		}

		found := c.check(h, diagramDir)
		if n := len(found); n > maxFindings {
			found = append(found[:maxFindings:maxFindings], fmt.Sprintf("and %d more", n-maxFindings))
		}
		results = append(results, CheckResult{c.name, found})
	}

	unverified := CheckResult{Checker: Unverified}
	if len(unanswered) > 0 {
		first := unanswered[0]
		unverified.Findings = []string{fmt.Sprintf(
			"%d calls of the audit got no answer, the first (%s %s) from node %d at %v: %s; not checked: %s",
			len(unanswered), first.Kind, first.Team, first.Node, first.Return, first.Text, strings.Join(skipped, ", "),
		)}
	}
	return append(results, unverified)
}

// Unanswered returns the calls of the audit that ended without a definite response.
func Unanswered(ops []Op) (unanswered []Op) {
	for _, op := range ops {
		if op.Audit && op.Outcome == Unknown {
			unanswered = append(unanswered, op)
		}
	}
	return unanswered
}

// Findings returns all findings, each prefixed with its checker's name.
func Findings(results []CheckResult) (out []string) {
	for _, v := range results {
		for _, f := range v.Findings {
			out = append(out, v.Checker+": "+f)
		}
	}
	return out
}

// checkResponses reports responses that must never occur.
func checkResponses(h *history) (findings []string) {
	for i := range h.ops {
		op := &h.ops[i]
		if op.Outcome == Unexpected || op.Code == "internal" {
			findings = append(findings, fmt.Sprintf("node %d responded to a call (%s) at %v with %s: %s",
				op.Node, op.Kind, op.Return, op.Code, op.Text))
		}
		if op.Outcome == Rejected && op.Kind == Submit && op.Code == "precondition_failed" {
			findings = append(findings, fmt.Sprintf("node %d responded to a submission with %s", op.Node, op.Code))
		}
	}
	return findings
}
