//go:build full

package e2e

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"testing"

	"cairn/fsm"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

// rounds is the number of repetitions of each change. The short form makes a change once through each node. The long
// form repeats it, because a short lag is not always visible.
var rounds = form(3, 20)

// TestChangesAreInForce makes every kind of change through one node, and checks that all nodes
// apply it as soon as it is acknowledged.
func TestChangesAreInForce(t *testing.T) {
	parallel(t)
	c := start(t, 3, "--partitions", "4")
	for name, test := range map[string]func(*testing.T, *cluster){
		"state": changeState, "document": changeDocument, "disqualify": disqualify, "team_token": rotateTokens,
		"revoke": revokeTokens, "delete": deleteHunts, "retry": retryElsewhere, "at_once": sameKeyAtOnce,
	} {
		t.Run(name, func(t *testing.T) { test(t, c) })
	}
}

// everywhere calls check with a client for each node, ending with the node that made the change.
func (c *cluster) everywhere(token string, changed int, check func(cl *client.Client, node string)) {
	for i := 1; i <= c.Nodes(); i++ {
		node := (changed + i) % c.Nodes()
		check(c.at(node, token), c.Name(node))
	}
}

func changeState(t *testing.T, c *cluster) {
	doc := quiz("state", 1)
	teams, tokens := c.open(doc, rounds)
	for n, team := range teams {
		by := n % c.Nodes()
		for _, change := range []struct {
			state string
			kind  fsm.Kind
		}{{"paused", fsm.HuntPaused}, {"closed", fsm.HuntOver}, {"draft", fsm.HuntNotOpen}, {"open", fsm.Internal}} {
			if _, err := client.Call(t.Context(), c.at(by, c.AdminToken()), rest.SetHuntState,
				rest.HuntPath{Hunt: doc.id()}, rest.HuntState{State: change.state}); err != nil {
				t.Fatal(err)
			}
			c.everywhere(tokens[team], by, func(cl *client.Client, node string) {
				s, err := client.Call(t.Context(), cl, rest.SubmitGuess,
					rest.TeamPath{Hunt: doc.id(), Team: team},
					rest.NewSubmission{Clue: "c1", Answer: "wrong " + node}, client.WithKey(change.state+node))
				if change.state == "open" && err == nil {
					return
				}
				if change.state == "open" || fsm.KindOf(err) != change.kind {
					t.Errorf("round %d: after %q through %s, %s answers %s (%v)",
						n, change.state, c.Name(by), node, show(s), err)
				}
			})
			c.everywhere(tokens[team], by, func(cl *client.Client, node string) {
				if h, err := client.Call(t.Context(), cl, rest.GetHunt,
					rest.HuntPath{Hunt: doc.id()}, nil); err != nil || h.State != change.state {
					t.Errorf("round %d: after %q through %s, %s shows %s (%v)",
						n, change.state, c.Name(by), node, show(h), err)
				}
			})
		}
	}
}

func changeDocument(t *testing.T, c *cluster) {
	doc := quiz("document", 1)
	teams, tokens := c.open(doc, rounds)
	var stale string
	_, err := client.Call(t.Context(), c.admin(), rest.GetHunt, rest.HuntPath{Hunt: doc.id()},
		nil, client.SaveETag(&stale))
	if err != nil {
		t.Fatal(err)
	}
	etag := stale
	for n, team := range teams {
		by, answer := n%c.Nodes(), fmt.Sprintf("right in version %d", n+2)
		next := quiz(doc.id(), 1)
		next["clues"].([]map[string]any)[0]["answers"] = []string{answer}
		put := c.at(by, c.AdminToken())
		var tag string
		h, err := client.Call(t.Context(), put, rest.ReplaceHunt, rest.HuntPath{Hunt: doc.id()},
			next.json(), client.IfMatch(etag), client.SaveETag(&tag), client.Confirm())
		if err != nil || h.Version != uint64(n+2) || tag == etag {
			t.Fatalf("round %d: PUT answers %s, ETag %s (%v)", n, show(h), tag, err)
		}
		etag = tag
		c.everywhere(tokens[team], by, func(cl *client.Client, node string) {
			s, err := client.Call(t.Context(), cl, rest.SubmitGuess,
				rest.TeamPath{Hunt: doc.id(), Team: team},
				rest.NewSubmission{Clue: "c1", Answer: answer}, client.WithKey(node))
			if err != nil || s.HuntVersion != h.Version || (s.Verdict != "correct" && s.Verdict != "already_solved") {
				t.Errorf("round %d: after a PUT through %s, %s judges %s (%v), want version %d",
					n, c.Name(by), node, show(s), err, h.Version)
			}
		})
		c.everywhere(c.AdminToken(), by, func(cl *client.Client, node string) {
			var seen string
			if _, err := client.Call(t.Context(), cl, rest.GetHunt, rest.HuntPath{Hunt: doc.id()},
				nil, client.SaveETag(&seen)); err != nil || seen != etag {
				t.Errorf("round %d: after a PUT through %s, %s shows ETag %s (%v), want %s",
					n, c.Name(by), node, seen, err, etag)
			}
			_, err := client.Call(t.Context(), cl, rest.ReplaceHunt, rest.HuntPath{Hunt: doc.id()},
				doc.json(), client.IfMatch(stale))
			wantKind(t, "PUT of a stale version through "+node, err, fsm.PreconditionFailed)
			_, err = client.Call(t.Context(), cl, rest.ReplaceHunt, rest.HuntPath{Hunt: doc.id()},
				doc.json(), client.IfMatch(""))
			wantKind(t, "PUT without If-Match through "+node, err, fsm.PreconditionRequired)
		})
	}
}

func disqualify(t *testing.T, c *cluster) {
	doc := quiz("disqualify", 2)
	teams, tokens := c.open(doc, rounds)
	for _, team := range teams {
		_, err := client.Call(t.Context(), c.admin(), rest.SubmitGuess,
			rest.TeamPath{Hunt: doc.id(), Team: team},
			rest.NewSubmission{Clue: "c1", Answer: right}, client.WithKey("solve"))
		if err != nil {
			t.Fatal(err)
		}
	}
	for n, team := range teams {
		by, status := n%c.Nodes(), "disqualified"
		if _, err := client.Call(t.Context(), c.at(by, c.AdminToken()), rest.UpdateTeam,
			rest.TeamPath{Hunt: doc.id(), Team: team}, rest.TeamPatch{Status: &status, Reason: "a test"}); err != nil {
			t.Fatal(err)
		}
		c.everywhere(tokens[team], by, func(cl *client.Client, node string) {
			_, err := client.Call(t.Context(), cl, rest.SubmitGuess,
				rest.TeamPath{Hunt: doc.id(), Team: team},
				rest.NewSubmission{Clue: "c2", Answer: right}, client.WithKey(node))
			wantKind(t, "a submission of a disqualified team through "+node, err, fsm.Forbidden)
			b, err := client.Call(t.Context(), cl, rest.GetLeaderboard,
				rest.LeaderboardParams{Hunt: doc.id(), Consistency: rest.Strong}, nil)
			if err != nil || len(b.Leaderboard) != rounds-n-1 ||
				slices.ContainsFunc(b.Leaderboard, func(r rest.Row) bool { return r.Team == team }) {
				t.Errorf("round %d: with %s disqualified through %s, the board of %s is %s (%v)",
					n, team, c.Name(by), node, show(b), err)
			}
		})
	}
}

func rotateTokens(t *testing.T, c *cluster) {
	doc := quiz("rotate", 1)
	teams, tokens := c.open(doc, rounds)
	for n, team := range teams {
		by := n % c.Nodes()
		made, err := client.Call(t.Context(), c.at(by, c.AdminToken()), rest.RotateTeamToken,
			rest.TeamPath{Hunt: doc.id(), Team: team}, nil, client.WithKey(fmt.Sprint(n)))
		if err != nil || made.Token == tokens[team] {
			t.Fatalf("a new token: %s (%v)", show(made), err)
		}
		c.everywhere(tokens[team], by, func(cl *client.Client, node string) {
			_, err := client.Call(t.Context(), cl, rest.GetTeam,
				rest.TeamParams{Hunt: doc.id(), Team: team}, nil)
			wantKind(t, "a revoked token reads through "+node, err, fsm.Unauthenticated)
			_, err = client.Call(t.Context(), cl, rest.SubmitGuess, rest.TeamPath{Hunt: doc.id(), Team: team},
				rest.NewSubmission{Clue: "c1", Answer: right}, client.WithKey(node))
			wantKind(t, "a revoked token submits through "+node, err, fsm.Unauthenticated)
		})
		c.everywhere(made.Token, by, func(cl *client.Client, node string) {
			if _, err := client.Call(t.Context(), cl, rest.GetTeam,
				rest.TeamParams{Hunt: doc.id(), Team: team}, nil); err != nil {
				t.Errorf("the new token reads through %s: %v", node, err)
			}
		})
		again, err := client.Call(t.Context(), c.at((by+1)%c.Nodes(), c.AdminToken()), rest.RotateTeamToken,
			rest.TeamPath{Hunt: doc.id(), Team: team}, nil, client.WithKey(fmt.Sprint(n)))
		if err != nil || again.Token != made.Token {
			t.Errorf("the same rotation again, through another node: %v, or another token", err)
		}
	}
}

func revokeTokens(t *testing.T, c *cluster) {
	for n := range rounds {
		by := n % c.Nodes()
		made, err := client.Call(t.Context(), c.at(by, c.AdminToken()), rest.CreateToken, nil,
			rest.NewToken{Role: "organizer"})
		if err != nil {
			t.Fatal(err)
		}
		c.everywhere(made.Secret, by, func(cl *client.Client, node string) {
			who, err := client.Call(t.Context(), cl, rest.GetWhoAmI, rest.SessionParams{}, nil)
			if err != nil || who.Role != "organizer" {
				t.Errorf("round %d: a new token is %s (%v) to %s", n, show(who), err, node)
			}
		})
		if _, err := client.Call(t.Context(), c.at(by, c.AdminToken()), rest.RevokeToken,
			rest.TokenPath{ID: made.ID}, nil); err != nil {
			t.Fatal(err)
		}
		c.everywhere(made.Secret, by, func(cl *client.Client, node string) {
			_, err := client.Call(t.Context(), cl, rest.GetWhoAmI, rest.SessionParams{}, nil)
			wantKind(t, fmt.Sprintf("round %d: a token that was revoked through %s, to %s", n, c.Name(by), node), err,
				fsm.Unauthenticated)
		})
	}
}

func deleteHunts(t *testing.T, c *cluster) {
	doc := quiz("delete", 1)
	old := ""
	for n := range rounds {
		by := n % c.Nodes()
		_, tokens := c.open(doc, 1)
		cl := c.at(by, c.AdminToken())
		if s, err := client.Call(t.Context(), cl, rest.SubmitGuess, rest.TeamPath{Hunt: doc.id(), Team: "t1"},
			rest.NewSubmission{Clue: "c1", Answer: right}, client.WithKey("once")); err != nil || s.Replayed ||
			s.Submission != "1" {
			t.Errorf("round %d: the first submission of this incarnation is %s (%v)", n, show(s), err)
		}
		if old != "" {
			c.everywhere(old, by, func(cl *client.Client, node string) {
				_, err := client.Call(t.Context(), cl, rest.GetTeam,
					rest.TeamParams{Hunt: doc.id(), Team: "t1"}, nil)
				wantKind(t, "a token of the hunt's earlier incarnation, to "+node, err, fsm.Unauthenticated,
					fsm.Forbidden)
			})
		}
		if _, err := client.Call(t.Context(), cl, rest.DeleteHunt, rest.HuntPath{Hunt: doc.id()}, nil); err != nil {
			t.Fatal(err)
		}
		c.everywhere(c.AdminToken(), by, func(cl *client.Client, node string) {
			_, err := client.Call(t.Context(), cl, rest.SubmitGuess,
				rest.TeamPath{Hunt: doc.id(), Team: "t1"},
				rest.NewSubmission{Clue: "c1", Answer: right}, client.WithKey("after"))
			wantKind(t, fmt.Sprintf("round %d: a submission to a hunt deleted through %s, to %s", n, c.Name(by), node),
				err, fsm.NotFound)
			_, err = client.Call(t.Context(), cl, rest.GetLeaderboard,
				rest.LeaderboardParams{Hunt: doc.id(), Consistency: rest.Strong}, nil)
			wantKind(t, fmt.Sprintf("round %d: the board of a hunt deleted through %s, of %s", n, c.Name(by), node),
				err, fsm.NotFound)
			_, err = client.Call(t.Context(), cl, rest.GetHunt, rest.HuntPath{Hunt: doc.id()}, nil)
			wantKind(t, fmt.Sprintf("round %d: a hunt deleted through %s, of %s", n, c.Name(by), node),
				err, fsm.NotFound)
		})
		old = tokens["t1"]
	}
}

// retryElsewhere sends every submission again through the other nodes.
func retryElsewhere(t *testing.T, c *cluster) {
	doc := quiz("retry", 1)
	teams, tokens := c.open(doc, rounds)
	for n, team := range teams {
		by := n % c.Nodes()
		in := rest.NewSubmission{Clue: "c1", Answer: right}
		first, err := client.Call(t.Context(), c.at(by, tokens[team]), rest.SubmitGuess,
			rest.TeamPath{Hunt: doc.id(), Team: team}, in, client.WithKey("key"))
		if err != nil || first.Replayed {
			t.Fatalf("%s (%v)", show(first), err)
		}
		c.everywhere(tokens[team], by, func(cl *client.Client, node string) {
			again, err := client.Call(t.Context(), cl, rest.SubmitGuess,
				rest.TeamPath{Hunt: doc.id(), Team: team}, in, client.WithKey("key"))
			if err != nil || !again.Replayed || !sameResult(*first, *again) {
				t.Errorf("a retry through %s is answered %s (%v), and was %s", node, show(again), err, show(first))
			}
			_, err = client.Call(t.Context(), cl, rest.SubmitGuess, rest.TeamPath{Hunt: doc.id(), Team: team},
				rest.NewSubmission{Clue: "c1", Answer: "another"}, client.WithKey("key"))
			wantKind(t, "the key for another answer through "+node, err, fsm.KeyReused)
		})
	}
}

// sameKeyAtOnce sends one submission through all nodes concurrently. It must count once, and all
// responses must agree.
func sameKeyAtOnce(t *testing.T, c *cluster) {
	const presses = 12
	doc := quiz("at-once", 1)
	teams, tokens := c.open(doc, rounds)
	for _, team := range teams {
		var mu sync.Mutex
		fresh := 0
		var result []byte
		var all sync.WaitGroup
		for n := range presses {
			all.Go(func() {
				s, err := client.Call(t.Context(), c.at(n%c.Nodes(), tokens[team]), rest.SubmitGuess,
					rest.TeamPath{Hunt: doc.id(), Team: team},
					rest.NewSubmission{Clue: "c1", Answer: right}, client.WithKey("key"))
				mu.Lock()
				defer mu.Unlock()
				if err != nil {
					t.Error(err)
					return
				}
				if !s.Replayed {
					fresh++
				}
				s.Replayed = false
				b, err := json.Marshal(s)
				if result == nil {
					result = b
				}
				if err != nil || !bytes.Equal(b, result) {
					t.Errorf("one request returned %s (%v), another %s", b, err, result)
				}
			})
		}
		all.Wait()
		if fresh != 1 {
			t.Errorf("%d of %d requests counted", fresh, presses)
		}
	}
}

// move restarts a node with new addresses and returns its new base URL. The cluster's index i no
// longer refers to it.
func (c *cluster) move(i int) string {
	c.t.Helper()
	c.Terminate(i)
	ctx, cancel := context.WithTimeout(c.t.Context(), startWithin)
	defer cancel()
	ready, _, err := c.Helper(ctx, "moved", binary, "serve", "--data", c.Data(i), "--name", c.Name(i),
		"--http", "127.0.0.1:0", "--cluster", "127.0.0.1:0")
	if err != nil {
		c.t.Fatal(err)
	}
	return ready.HTTP
}

// TestAddressChange checks that a node rejoins after its addresses have changed.
func TestAddressChange(t *testing.T) {
	parallel(t)
	c := start(t, 3)
	doc := quiz("moved", 2)
	teams, tokens := c.open(doc, 8)
	moved := c.move(2)
	for _, node := range []string{c.URLs()[0], moved} {
		eventually(t, settleWithin, "every team is served by "+node, func() error {
			for _, team := range teams {
				cl := &client.Client{
					Addrs: []string{node}, Token: tokens[team], HTTP: c.http, Attempts: 1, Timeout: shortTimeout,
				}
				_, err := client.Call(t.Context(), cl, rest.SubmitGuess,
					rest.TeamPath{Hunt: doc.id(), Team: team},
					rest.NewSubmission{Clue: "c1", Answer: right}, client.WithKey("key"))
				if err != nil {
					return err
				}
			}
			return nil
		})
	}
	eventually(t, settleWithin, "the others know the node's new address", func() error {
		nodes, err := client.Call(t.Context(), c.at(0, c.AdminToken()), rest.ListNodes, rest.Read{}, nil)
		if err == nil && !slices.ContainsFunc(nodes.Nodes, func(n rest.Node) bool {
			return "http://"+n.HTTP == moved && n.State == "alive"
		}) {
			err = fmt.Errorf("they know %s, and it is at %s", show(nodes), moved)
		}
		return err
	})
	eventually(t, settleWithin, "the node is ready", func() error {
		resp, err := c.http.Get(moved + "/readyz?verbose")
		if err != nil {
			return err
		}
		defer resp.Body.Close()
		if resp.StatusCode != http.StatusOK {
			return fmt.Errorf("it is not")
		}
		return nil
	})
}
