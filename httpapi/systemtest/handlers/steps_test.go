package handlers

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"cairn/fsm/partition"
)

// TestRequestForAllTeamsOutlastsItsTimeout slows the cluster down until a request for all teams takes longer than its
// timeout, although each step is in time.
func TestRequestForAllTeamsOutlastsItsTimeout(t *testing.T) {
	const teams = 8200 // three steps
	withTimedHunt(t, startList, func(t *testing.T, h *timedHunt) {
		var lines strings.Builder
		for i := range teams {
			fmt.Fprintf(&lines, `{"id":"t%04d","name":"Team","starts_at":"2040-05-01T10:00:00Z"}`+"\n", i)
		}
		h.organize("POST", "/teams:batch", lines.String(), "Content-Type", "application/x-ndjson")
		h.add("zebra")
		h.at("1m").guess("zebra", "a", "y")

		wantSlow := func(method, path, body, want string) {
			t.Helper()
			began := time.Now()
			h.wantText(h.try(method, path, body), want)
			if took := time.Since(began); took <= 10*time.Second {
				t.Errorf("%s %s took only %v", method, path, took)
			}
		}

		h.cluster.OnProposeAll = func(cmds []*partition.Command) {
			time.Sleep(time.Duration(len(cmds)) * 2 * time.Millisecond)
		}
		wantSlow("POST", "/teams:shift", `{"by":"5m"}`, fmt.Sprintf(`{"teams":%d}`, teams))
		wantSlow("POST", "/changes", `{"shift":"5m"}`, `"added_teams":0`)
		h.wantText(h.try("GET", "/starts", ""), `"first":"2040-05-01T10:10:00`, `"last":"2040-05-01T10:10:00`)

		h.cluster.Fault = func(op string) error {
			if op == "Scatter" {
				time.Sleep(1500 * time.Millisecond)
			}
			return nil
		}
		wantSlow("POST", "/results/preview", `{"rejudge":{"clue":"a","accept":"y"}}`, `"total_changes":1`)
		corrected := testDocument(withTimes(strings.Replace(startList, `["x"]`, `["y"]`, 1)))
		wantSlow("PUT", "?confirm=true&revoke=true", corrected, `"gains":1`)
	})
}
