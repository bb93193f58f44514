package clustertest

import "fmt"

// CheckResult is the result of one checker.
type CheckResult struct {
	Checker  string
	Findings []string // violations; empty if the property holds
}

// checkers lists the checkers by name. DESIGN.md describes their properties.
var checkers = []struct {
	name  string
	check func(*history, string) []string
}{
	{"linear", checkLinear},
	{"durable", plain(checkDurable)},
	{"once", plain(checkOnce)},
	{"registered", plain(checkRegistered)},
	{"points", plain(checkPoints)},
	{"listed", plain(checkListed)},
	{"board", plain(checkBoard)},
	{"table", plain(checkTable)},
	{"versions", plain(checkVersions)},
	{"hashes", plain(checkHashes)},
	{"media", plain(checkMedia)},
	{"backups", plain(checkBackups)},
	{"restores", plain(checkRestores)},
	{"prizes", plain(checkPrizes)},
	{"responses", plain(checkResponses)},
}

func plain(check func(*history) []string) func(*history, string) []string {
	return func(e *history, _ string) []string { return check(e) }
}

// maxFindings limits the findings reported per checker. The rest are only counted.
const maxFindings = 20

// Check runs every checker on a history, which must include its audit, and returns their results
// in order. If diagramDir is not empty, it writes a diagram there for each team whose history is
// not linearizable. It sorts ops in place.
func Check(ops []Op, diagramDir string) []CheckResult {
	e := newHistory(ops)
	out := make([]CheckResult, len(checkers))
	for i, c := range checkers {
		found := c.check(e, diagramDir)
		if n := len(found); n > maxFindings {
			found = append(found[:maxFindings:maxFindings], fmt.Sprintf("and %d more", n-maxFindings))
		}
		out[i] = CheckResult{c.name, found}
	}
	return out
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
