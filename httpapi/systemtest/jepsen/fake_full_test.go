//go:build full

package jepsen

import (
	"slices"
	"testing"
)

// TestCheckersDetectBugs checks that each bug is reported by the checker of the property that it
// violates.
func TestCheckersDetectBugs(t *testing.T) {
	for bug, by := range map[string][]string{
		"counts keys twice":              {"durable", "once"},
		"replays a different result":     {"durable", "once"},
		"charges hints twice":            {"durable", "linear"},
		"counts adjustments twice":       {"durable", "linear"},
		"charges each phone for a skip":  {"durable", "linear"},
		"counts scans twice":             {"durable", "once"},
		"charges no wrong answer":        {"linear"},
		"refunds nothing":                {"linear"},
		"spends a key twice":             {"linear"},
		"ignores the time of a solve":    {"durable", "linear"},
		"loses undos":                    {"durable", "linear"},
		"applies failed changes":         {"durable", "linear"},
		"loses submissions":              {"durable"},
		"rejects valid submissions":      {"linear"},
		"applies failed submissions":     {"durable"},
		"returns unexpected errors":      {"responses"},
		"judges by an old document":      {"versions"},
		"judges under an old version":    {"versions"},
		"moves time backward":            {"durable"},
		"serves stale default reads":     {"linear", "recent"},
		"understates staleness":          {"linear"},
		"ignores If-Match":               {"versions"},
		"rejects an applied edit":        {"versions"},
		"forgets a team on the board":    {"points", "listed", "board"},
		"creates teams twice":            {"registered"},
		"caches boards too long":         {"points", "linear"},
		"lists a team twice":             {"listed"},
		"omits a team from stale boards": {"listed"},
		"ranks wrongly":                  {"board"},
		"forgets its table":              {"table"},
		"has a divergent node":           {"durable"},
		"has replicas that differ":       {"hashes"},
	} {
		t.Run(bug, func(t *testing.T) {
			t.Parallel()
			results := Check(fakeHistory(t, bug), t.TempDir())
			for _, name := range by {
				i := slices.IndexFunc(results, func(v CheckResult) bool { return v.Checker == name })
				if len(results[i].Findings) == 0 {
					t.Errorf("%s found nothing; all findings: %q", name, Findings(results))
				}
			}
		})
	}
}
