//go:build full

package e2e

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"cairn/cluster/clustertest"
	"cairn/fsm/feature"
	"cairn/httpapi/cli/demo/local"
)

// TestUpgradeAcrossTwoReleases upgrades a cluster of version 2.0.0. That needs all nodes to be stopped: a node that
// starts beside the other version must stop, whichever version it runs.
func TestUpgradeAcrossTwoReleases(t *testing.T) {
	onlyLongForm(t, "it builds version 2.0.0")
	old := noError(clustertest.Version200.Build(t.Context(), moduleRoot, t.TempDir()))(t)
	c := launchWith(t, local.Config{Binary: old, Dir: t.TempDir(), Nodes: 3, Flags: exactly(3)})
	c.mustSend("POST", "/v1/hunts", `{"id": "walk", "clues": [{"id": "a", "points": 7, "answers": ["x"]}]}`)
	c.mustSend("POST", "/v1/hunts/walk/teams", `{"id": "red", "name": "Red"}`)
	c.mustSend("POST", "/v1/hunts/walk/teams/red/submissions", `{"clue": "a", "answer": "x"}`)

	wantRefused := func(program string) {
		t.Helper()
		c.Terminate(2)
		size := c.logSize(2)
		c.Use(2, program)
		failOn(t, c.Launch(2))

		ctx, cancel := context.WithTimeout(t.Context(), settleWithin)
		defer cancel()
		err := c.Ended(ctx, 2)
		log := c.logSince(2, size)
		if fmt.Sprint(err) != "exit status 78" || !strings.Contains(log, "upgrade by one release at a time") {
			t.Fatalf("the node has ended with %v:\n%s", err, log)
		}
	}
	wantRefused(binary)

	for i := range c.Nodes() {
		c.Terminate(i)
		c.Use(i, binary)
	}
	c.restartTogether()

	wantRefused(old)
	c.Use(2, binary)
	c.restart(2)

	eventually(t, settleWithin, "the upgrade is finalized", func() error {
		if r := c.cli("operator", "finalize"); r.code != 0 {
			return fmt.Errorf("%+v", r)
		}
		return nil
	})
	c.awaitText("/v1/cluster", fmt.Sprintf(`"feature_level":%d`, feature.Latest))
	for node := range c.Nodes() {
		c.wantResponse(node, "GET", strongRead("/v1/hunts/walk/teams/red"), "", http.StatusOK, `"score":7`)
	}
}
