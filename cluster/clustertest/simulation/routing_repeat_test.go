//go:build full

package simulation

import (
	"fmt"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster/internal/rpc"
	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

// TestStuckKey checks that a team whose client resends one wrong answer under new keys can still
// solve clues.
func TestStuckKey(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimOf(t, 1, 1)
		defer s.close()
		n, h := s.live(0), s.create(1)
		submit := func(clue fsm.ClueID, answer, key string) (*view.Submission, error) {
			return n.Submit(t.Context(), Submission{Hunt: h, Team: team(0), Clue: clue, Answer: answer, Key: key})
		}
		var all sync.WaitGroup
		for page := range 100 {
			all.Go(func() {
				for i := range rules.MaxSubmissions/100 + 1 {
					_, err := submit("a", "no", fmt.Sprintf("%d-%d", page, i))
					if err != nil && fsm.KindOf(err) != fsm.AttemptsExhausted {
						t.Error(err)
					}
				}
			})
		}
		all.Wait()
		if again, err := submit("a", "no", "0-0"); err != nil || !again.Replayed {
			t.Errorf("a key that was recorded: %+v, %v", again, err)
		}
		if _, err := n.SetHuntState(t.Context(), h.ID, "paused", ""); err != nil {
			t.Fatal(err)
		}
		if _, err := submit("a", "no", "paused"); fsm.KindOf(err) != fsm.HuntPaused {
			t.Errorf("while the hunt is paused: %v", err)
		}
		if _, err := n.SetHuntState(t.Context(), h.ID, "open", ""); err != nil {
			t.Fatal(err)
		}
		if right, err := submit("a", "yes", "right"); err != nil || right.Verdict != view.VerdictCorrect {
			t.Errorf("the right answer: %+v, %v", right, err)
		}
	})
}

// TestRepeatsDelayNoOtherTeam checks that repeated answers in a forwarded batch share one read
// barrier, so that other commands do not wait for each.
func TestRepeatsDelayNoOtherTeam(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimOf(t, 3, 1)
		defer s.close()
		h := s.create(2)
		time.Sleep(20 * time.Second)
		lead := s.leads(rpc.GroupOf(0))
		n := s.nodes[lead].node
		hunt, err := n.game().Cache.Load(t.Context(), h)
		if err != nil {
			t.Fatal(err)
		}

		// The guesses of different teams share a batch only if their sender has matched them.
		answer := func(team fsm.TeamID, answer, key string) *partition.Command {
			guess := &game.Submit{
				Envelope: partition.Envelope{Hunt: h.ID, Incarnation: h.Incarnation, Team: team, Key: key},
				Clue:     "a", Answer: answer,
			}
			n.game().Cache.Match(hunt, guess)
			return game.Encode(guess)
		}
		var all sync.WaitGroup
		for i := range rules.MaxSubmissions / 4 * 3 {
			all.Go(func() {
				if _, err := n.Client.Propose(t.Context(), 0, answer(team(0), "no", fmt.Sprint(i))); err != nil {
					t.Error(err)
				}
			})
		}
		all.Wait()
		for _, sn := range s.nodes {
			s.net.slow(sn.name, 10*time.Millisecond)
		}
		var call []*partition.Command
		for i := range 100 {
			call = append(call, answer(team(0), "no", fmt.Sprint("again ", i)))
		}
		_, alone := forwardBatch(t, n, answer(team(1), "no", "k"))

		// An idle queue may or may not propose the other team's answer before the repeats ask for their barrier. Behind
		// an entry that is in flight, both must share the next entry.
		all.Go(func() { forwardBatch(t, n, answer(team(1), "wrong", "in flight")) })
		synctest.Wait()
		answered, took := forwardBatch(t, n, append(call, answer(team(1), "yes", "solve"))...)
		all.Wait()

		if last := answered[len(call)]; last.Body == nil || took > alone*5/2 {
			t.Errorf("after %v, alone %v: another team's answer: %v", took, alone, errOf(last))
		}
		if k := fsm.KindOf(errOf(answered[0])); k != fsm.AttemptsExhausted {
			t.Errorf("the page's: %v", errOf(answered[0]))
		}
	})
}
