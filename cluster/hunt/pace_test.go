package hunt

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster/admission"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/access/permission"
	"cairn/cluster/hunt/live"
	"cairn/fsm/audit"
	"cairn/fsm/game"
	"cairn/fsm/partition"
)

// streamSteps records in which order a stream is paced and sends states.
type streamSteps struct {
	live.StateSink
	steps []string
}

func (s *streamSteps) Pace(context.Context) { s.steps = append(s.steps, "pace") }

func (s *streamSteps) State(context.Context, *live.Changes) error {
	s.steps = append(s.steps, "state")
	return nil
}

// After the loss of a node, thousands of streams need their first state at once. Guesses must not wait behind them.
func TestStreamIsPacedBeforeItShowsATeam(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		defer time.Sleep(time.Minute) // the hub's goroutines end some time after its last stream
		s, e := newTestService()
		h, _, err := s.Editor.Create(t.Context(), audit.Act{}, []byte(testHunt))
		if err != nil {
			t.Fatal(err)
		}
		red := partition.Envelope{Hunt: h.ID, Incarnation: h.Incarnation, Team: "red", Key: "create"}
		if _, err := e.Propose(t.Context(), game.Encode(&game.CreateTeam{Envelope: red, Name: "Red"})); err != nil {
			t.Fatal(err)
		}

		var account admission.Account
		var recorded streamSteps
		account.SetPacer(&recorded)
		ctx := admission.WithAccount(t.Context(), &account)

		who := &access.Principal{Role: access.RoleTeam, Hunt: h.Ref(), Team: "red", Generation: 1}
		request := access.Request{Who: who, Level: permission.Play, Hunt: "h", Team: "red"}
		session, err := s.Access.Authorize(ctx, request)
		if err != nil {
			t.Fatal(err)
		}
		stream, err := s.Live.OpenState(ctx, session, "")
		if err != nil {
			t.Fatal(err)
		}
		defer stream.Close()

		<-stream.Ready()
		err = stream.Poll(ctx, &recorded)
		if err != nil || !slices.Equal(recorded.steps, []string{"pace", "state"}) {
			t.Errorf("the steps were %q: %v", recorded.steps, err)
		}
	})
}
