//go:build full

package simulation

import (
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster/internal/replica"
	"cairn/cluster/internal/rpc"
	"cairn/fsm"
	"cairn/fsm/controller/catalog"
	"cairn/fsm/game"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

// expensiveSteps is about the work of one evaluation of expensiveHunt's unlocks.
const expensiveSteps = 20_000

// expensiveHunt returns a document in which the clue a is open, and 100 others have long conditions.
func expensiveHunt(ranking string) string {
	clues := []string{`{"id":"a","answers":["yes"]}`}
	for i := range 100 {
		timers := strings.Repeat(`{"after":"1h"},`, expensiveSteps/100-2)
		clues = append(clues,
			fmt.Sprintf(`{"id":"c%d","answers":["yes"],"unlock":{"all":[%s{"after":"%dm"}]}}`, i, timers, i+1))
	}
	return fmt.Sprintf(`{"id":"expensive","ranking":[%q],"attempts":{"cooldown":"none"},"clues":[%s]}`,
		ranking, strings.Join(clues, ","))
}

func wrongGuesses(h HuntRef, n int) (cmds []*partition.Command) {
	for i := range n {
		e := partition.Envelope{Hunt: h.ID, Incarnation: h.Incarnation, Team: team(0), Key: fmt.Sprint("k", i)}
		cmds = append(cmds, game.Encode(&game.Submit{Envelope: e, Clue: "a", Answer: fmt.Sprint("no ", i)}))
	}
	return cmds
}

// TestExpensiveCommandsAreSpread sends a batch whose work would fill many entries.
func TestExpensiveCommandsAreSpread(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimOf(t, 3, 1)
		defer s.close()
		plain := s.create(1)
		guesses := wrongGuesses(s.createFrom(expensiveHunt("solves"), 1), 500)
		time.Sleep(20 * time.Second)
		lead := s.leads(rpc.GroupOf(0))
		leader := s.nodes[lead]
		s.net.slow(leader.name, 20*time.Millisecond)

		// Another hunt's guess does not wait for all of them, even if it is forwarded last in the same batch.
		results, _ := forwardBatch(t, leader.node, append(guesses, wrongGuesses(plain, 1)...)...)
		if err := errOf(results[len(guesses)]); err != nil {
			t.Errorf("the other hunt's guess: %v", err)
		}
		if err := errOf(results[len(guesses)-1]); err == nil || fsm.KindOf(err) != fsm.Unavailable {
			t.Errorf("the last expensive guess returned %v", err)
		}

		// The sender repeats them until all are applied.
		log := leader.node.Replicas.Get(0).Raft()
		before := log.Last()
		for i, res := range s.nodes[(lead+1)%3].node.Engine.ProposeAll(t.Context(), guesses) {
			if res.Err != nil || res.Replayed != (results[i].Err == nil) {
				t.Fatalf("guess %d: %+v after %+v", i, res, results[i])
			}
		}
		if entries := int(log.Last() - before); entries < len(guesses)*expensiveSteps/replica.MaxEntrySteps {
			t.Errorf("the guesses took only %d entries", entries)
		}
	})
}

// TestLoadsOfOneOwnerAreSpread asks for all of an owner's idle hunts at once.
func TestLoadsOfOneOwnerAreSpread(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, _ := newUnloadingSim(t)
		defer s.close()
		_, hunts := s.ownedHunts(catalog.Quota{}, 20)
		for _, h := range hunts {
			s.registerBatch(0, h, 0, 1)
		}
		s.awaitUnloaded(hunts[0])
		lead := s.leads(rpc.GroupOf(0))
		leader := s.nodes[lead]
		s.net.slow(leader.name, 5*time.Millisecond)

		log := leader.node.Replicas.Get(0).Raft()
		before := log.Last()
		var requests sync.WaitGroup
		for _, h := range hunts {
			requests.Go(func() { s.registerBatch(lead, h, 1, 1) })
		}
		requests.Wait()

		loads := int(leader.node.Replicas.HuntLoads())
		if entries := int(log.Last() - before); loads != len(hunts) || entries < loads {
			t.Errorf("%d loads took %d entries", loads, entries)
		}
	})
}

// TestExpensiveHuntWithManyTeams checks that its progress can be read, and that it can rank by release time.
func TestExpensiveHuntWithManyTeams(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimOf(t, 3, 1)
		defer s.close()
		n := s.nodes[0].node
		h := s.createFrom(expensiveHunt("solves"), 1)
		teams := createTeams(h, "more", 250)
		checkCreated(t, teams, n.Engine.ProposeAll(t.Context(), teams))
		time.Sleep(time.Second)

		organizer, err := n.authorize(t.Context(), asOrganizer(h.ID, ""))
		if err != nil {
			t.Fatal(err)
		}
		standings := n.game().Standings
		progress, err := standings.Progress(t.Context(), organizer.Session, view.ProgressFilter{}, 120, Default)
		if err != nil || len(progress.Teams) != 120 {
			t.Errorf("the progress is incomplete: %v", err)
		}

		_, err = n.PutHunt(t.Context(), h.ID, 1, []byte(expensiveHunt("release_time")))
		if err != nil {
			t.Errorf("the edit returned %v", err)
		}
		if got, err := n.FreshHunt(t.Context(), h.ID); err != nil || got.Version != 2 {
			t.Errorf("the edit was not stored: %v", err)
		}
	})
}
