//go:build full

package e2e

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"cairn/cluster/hunt/hunttest"
	"cairn/fsm"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

// TestWebhooksSurviveFailover kills the node that delivers a webhook while teams are solving. Every
// solve must arrive, under one id, and in its team's order.
func TestWebhooksSurviveFailover(t *testing.T) {
	parallel(t)
	const clues = 6
	c, receiver := start(t, 3, "--webhook-allow", "127.0.0.0/8"), hunttest.StartWebhookReceiver(t)
	teams, _ := c.open(quiz("hooks", clues), 20)
	var hook rest.Webhook
	created := c.mustCLI("api", "createWebhook", "-f", "hunt=hooks", "-f", "url="+receiver.URL)
	if err := json.Unmarshal([]byte(created), &hook); err != nil {
		t.Fatal(err)
	}
	receiver.Accept(t, hook.Secret)

	var want []fsm.ClueID
	for i := 1; i <= clues; i++ {
		want = append(want, fsm.ClueID(fmt.Sprint("c", i)))
		for _, team := range teams {
			eventually(t, 2*electWithin, "solve", func() error {
				_, err := client.Call(t.Context(), c.admin(), rest.SubmitGuess,
					rest.TeamPath{Hunt: "hooks", Team: team},
					rest.NewSubmission{Clue: want[i-1], Answer: right}, client.WithKey(fmt.Sprint("k", i)))
				return err
			})
		}
		if i == clues/2 {
			receiver.Await(t, len(teams))
			cluster, err := client.Call(t.Context(), c.admin(), rest.GetCluster, rest.Read{}, nil)
			if err != nil {
				t.Fatal(err)
			}
			leader := cluster.Nodes[slices.IndexFunc(cluster.Nodes, func(n rest.Node) bool {
				return n.ID == cluster.ControllerLeader
			})]
			c.Kill(slices.IndexFunc(c.URLs(), func(url string) bool { return strings.HasSuffix(url, leader.HTTP) }))
		}
	}
	bodies, repeats := receiver.Await(t, clues*len(teams))
	t.Logf("%d events, %d of them repeated", len(bodies), repeats)
	solves := map[fsm.TeamID][]fsm.ClueID{}
	for _, body := range bodies {
		var e rest.WebhookEvent
		if err := json.Unmarshal([]byte(body), &e); err != nil {
			t.Fatal(err)
		}
		solves[e.Data.Team] = append(solves[e.Data.Team], e.Data.Clue)
	}
	for _, team := range teams {
		if !slices.Equal(solves[team], want) {
			t.Errorf("received %v for %s, want %v", solves[team], team, want)
		}
	}
	for i := range c.Nodes() {
		if log := c.logSince(i, 0); strings.Contains(log, "key=private") || strings.Contains(log, hook.Secret) {
			t.Errorf("the log of %s has the webhook's URL or secret", c.Name(i))
		}
	}
	c.mustCLI("api", "deleteWebhook", "-f", "hunt=hooks", "-f", "webhook="+hook.ID)
	if list := c.mustCLI("api", "listWebhooks", "-f", "hunt=hooks"); strings.Contains(list, hook.ID) {
		t.Errorf("the webhook is still listed:\n%s", list)
	}
}
