//go:build full

package traffic

import (
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster"
	"cairn/fsm"
	"cairn/httpapi/rest"
)

const unloadAfter = 2 * time.Second

// awaitUnloaded reports whether all hunts leave memory within two minutes.
func (s *sim) awaitUnloaded() bool {
	hasHunts := func(n *cluster.Node) bool { return n.Gauges().HuntsLoaded > 0 }
	for start := time.Now(); time.Since(start) < 2*time.Minute; {
		time.Sleep(unloadAfter) // first, because the gauge lags by a round
		if !slices.ContainsFunc(s.nodes, hasHunts) {
			return true
		}
	}
	return false
}

// TestFirstRequestForUnloadedHunt sends each request of the scripts when the hunt has left memory, and never retries.
func TestFirstRequestForUnloadedHunt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newUnloadingSim(t, 3, unloadAfter).newRound("town")
		covered := map[*rest.Operation]bool{
			rest.OpenSocket.Operation: true, // by checkFirstStreams
		}
		run := func(script string) {
			for i, st := range parse(script) {
				if r.awaitUnloaded() {
					covered[st.op] = true
				}
				r.send(i%len(r.nodes), st)
				r.derive(st)
			}
		}

		run(playScript + samplesScript())
		run(phoneScript())
		r.checkFirstStreams()
		run(endScript)
		run(backupScript)

		for _, op := range rest.Operations() {
			if strings.Contains(op.Path, "{hunt}") && !covered[op] {
				t.Errorf("%s was never sent while the hunt was unloaded", op.ID)
			}
		}
	})
}

// phoneScript repeats the reads of samplesScript, such as the long poll, as a player and as the big screen.
func phoneScript() (script string) {
	for _, st := range parse(samplesScript()) {
		if st.op.Method != "GET" || !forPlayers(st.op) {
			continue
		}
		caller := "player"
		if st.op.BigScreen {
			caller = "screen"
		}
		script += caller + " " + st.op.ID + "\n"
	}
	return script
}

// backupScript has the steps of operatorScript that read or write a hunt.
const backupScript = `
	admin createBackup > backup
	admin repairFile $stored_document
	admin deleteHunt
	admin restoreHunt
`

// checkFirstStreams opens each kind of stream on each node. The status of a stream does not show that it works, so it
// must also stay open and deliver a change.
func (r *scriptRun) checkFirstStreams() {
	hunt := fsm.HuntID(r.values["hunt"])
	check := func(name string, received *atomic.Int32, open func(*streams)) {
		if !r.awaitUnloaded() {
			r.t.Fatalf("%s: the hunt stays in memory", name)
		}
		all := r.newStreams()
		defer all.close()
		open(all)
		time.Sleep(window)

		before := received.Load()
		r.send(0, parse("organizer adjustTeam")[0])
		time.Sleep(3 * window)
		if received.Load() == before {
			r.t.Errorf("%s has not delivered a change", name)
		}
	}

	events := map[string]string{
		"player":    rest.EventTeam,
		"screen":    rest.EventLeaderboard,
		"organizer": rest.EventLeaderboard,
	}
	for node := range r.nodes {
		for caller, event := range events {
			var received atomic.Int32
			check("the stream of the "+caller, &received, func(all *streams) {
				r.follow(all, r.client(node, r.values[caller]), hunt, event, &received)
			})
		}

		p := &phone{TeamPath: rest.TeamPath{Hunt: hunt, Team: "red"}, player: r.client(node, r.values["player"])}
		check("the socket", &p.received, func(all *streams) { r.check(r.followSocket(all, p)) })
	}
}
