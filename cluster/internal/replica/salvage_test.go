package replica

import (
	"testing"

	"cairn/fsm"
	"cairn/fsm/controller"
	"cairn/fsm/game"
	"cairn/fsm/game/rules"
	"cairn/fsm/partition"
)

// TestSalvageInstallsMissingRules checks that commands are applied under the current rules when the
// entry that installed their hunt is lost.
func TestSalvageInstallsMissingRules(t *testing.T) {
	rules := &rules.Hunt{Clues: []rules.Clue{{ID: "a"}}}
	for name, test := range map[string]struct {
		rules    []byte
		rejected int
	}{
		"hunt exists":      {rules.Encode(), 0},
		"hunt was deleted": {nil, 2},
	} {
		m := &salvageMachine{
			Machine: NewMachine(game.NewHunt), catalog: controller.New().State(),
			rules: func(fsm.HuntRef) []byte { return test.rules },
		}
		var b partition.Batch
		b.Add(0, partition.Init(0, fsm.Range{Last: fsm.Slots - 1}, 0))
		b.Add(1, game.Encode(&game.CreateTeam{
			Envelope: partition.Envelope{Hunt: "h", Incarnation: 1, Team: "t", Key: "create"},
			Name:     "T",
		}))
		b.Add(2, game.Encode(&game.Submit{
			Envelope: partition.Envelope{Hunt: "h", Incarnation: 1, Version: 3, Team: "t", Key: "k"},
			Clue:     "a", Answer: "no",
		}))
		if _, err := m.Apply(1, b.Bytes()); err != nil || m.rejected != test.rejected {
			t.Errorf("%s: %d commands were rejected, %v; want %d", name, m.rejected, err, test.rejected)
		}
	}
}
