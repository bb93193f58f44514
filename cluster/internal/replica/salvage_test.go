package replica

import (
	"testing"

	"cairn/fsm"
	"cairn/fsm/controller"
	"cairn/fsm/game"
	"cairn/fsm/game/rules"
	"cairn/fsm/partition"
)

// TestSalvageLoadsAfterGap replays a command that meets an unloaded hunt. It was rejected in the original history,
// unless the entry that loaded the hunt is among those that are lost.
func TestSalvageLoadsAfterGap(t *testing.T) {
	ref := fsm.HuntRef{ID: "h", Incarnation: 1}
	for _, gap := range []bool{false, true} {
		m := &salvageMachine{Machine: NewMachine(game.NewHunt)}
		apply := func(c *partition.Command) {
			var b partition.Batch
			c.Level = partition.UnloadLevel
			b.Add(1, c)
			if _, err := m.Apply(1, b.Bytes()); err != nil {
				t.Fatal(err)
			}
		}
		apply(partition.Init(0, fsm.Range{Last: fsm.Slots - 1}, 0))
		encoded := (&rules.Hunt{Clues: []rules.Clue{{ID: "a"}}}).Encode()
		apply(partition.InstallHunt(ref.ID, ref.Incarnation, 1, fsm.Layout{Small: true}, encoded))
		file, content := m.m.StateFile(ref)
		m.readState = func(*partition.Stub) ([]byte, error) { return content, nil }
		apply(partition.Unload(ref, file, fsm.Never))

		if gap {
			m.SkipEntry()
		}
		to := partition.Envelope{Hunt: ref.ID, Incarnation: ref.Incarnation, Team: "t", Key: "create"}
		apply(game.Encode(&game.CreateTeam{Envelope: to, Name: "T"}))
		if created := m.m.Size().Teams == 1; created != gap || m.rejected > 0 {
			t.Errorf("gap %t: the team was created: %t; %d rejections", gap, created, m.rejected)
		}
	}
}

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
