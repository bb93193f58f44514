package replica

import (
	"crypto/sha256"
	"io/fs"
	"slices"
	"testing"

	"cairn/fsm"
	"cairn/fsm/controller"
	"cairn/fsm/game"
	"cairn/fsm/game/rules"
	"cairn/fsm/partition"
)

// TestSalvageLoadsAfterGap reapplies a command that meets an unloaded hunt. It was rejected in the original history,
// unless the entry that loaded the hunt is among those that are lost.
func TestSalvageLoadsAfterGap(t *testing.T) {
	ref := fsm.HuntRef{ID: "h", Incarnation: 1}
	for _, gap := range []bool{false, true} {
		m := &salvageMachine{Machine: NewMachine(partition.Config{Game: game.NewHunt})}
		apply := func(c *partition.Command) {
			var b partition.Batch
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

// TestSalvageAdoptsLaterStateFile skips entries of a hunt that is unloaded twice. The first file has been collected.
func TestSalvageAdoptsLaterStateFile(t *testing.T) {
	ref := fsm.HuntRef{ID: "h", Incarnation: 1}
	original := NewMachine(partition.Config{Game: game.NewHunt})
	var log [][]byte
	commit := func(c *partition.Command) {
		var b partition.Batch
		b.Add(1, c)
		log = append(log, b.Bytes())
		if results, err := original.m.Apply(b.Bytes()); err != nil || results[0].Err != nil {
			t.Fatal(results, err)
		}
	}
	commit(partition.Init(0, fsm.Range{Last: fsm.Slots - 1}, 0))
	encoded := (&rules.Hunt{Clues: []rules.Clue{{ID: "a"}}}).Encode()
	commit(partition.InstallHunt(ref.ID, ref.Incarnation, 1, fsm.Layout{Small: true}, encoded))
	var file partition.Blob
	for _, team := range []fsm.TeamID{"a", "b"} {
		to := partition.Envelope{Hunt: ref.ID, Incarnation: ref.Incarnation, Team: team, Key: "create"}
		commit(game.Encode(&game.CreateTeam{Envelope: to, Name: string(team)}))
		var content []byte
		file, content = original.m.StateFile(ref)
		commit(partition.Unload(ref, file, fsm.Never))
		commit(original.m.Stub(ref).Load(content)[0])
	}

	const firstLoad, secondUnload, secondLoad = 4, 6, 7
	for name, skipped := range map[string][]int{
		"the later Unload names the file": {firstLoad, secondLoad},
		"the later Load has the content":  {firstLoad, secondUnload},
	} {
		m := &salvageMachine{
			Machine:    NewMachine(partition.Config{Game: game.NewHunt}),
			rules:      func(fsm.HuntRef) ([]byte, error) { return nil, nil },
			readState:  func(*partition.Stub) ([]byte, error) { return nil, fs.ErrNotExist },
			unreadable: map[[sha256.Size]byte]bool{},
		}
		for i, entry := range log {
			if slices.Contains(skipped, i) {
				m.SkipEntry()
			} else if _, err := m.Apply(1, entry); err != nil {
				t.Fatal(err)
			}
		}
		if stub := m.m.Stub(ref); m.m.Hash() != original.m.Hash() && (stub == nil || stub.File != file) {
			t.Errorf("%s: the hunt is lost", name)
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
			Machine: NewMachine(partition.Config{Game: game.NewHunt}), metadata: controller.New().State(),
			rules: func(fsm.HuntRef) ([]byte, error) { return test.rules, nil },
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
