//go:build full

package game

import (
	"fmt"
	"testing"

	"cairn/fsm"
	"cairn/fsm/game/rules"
	"cairn/fsm/partition"
)

// TestDictionaryLimit checks that a version that would overflow the dictionary is rejected, and
// that the previous one stays installed.
func TestDictionaryLimit(t *testing.T) {
	m := populated(t, 1, 0)
	for version := uint64(2); ; version++ {
		r := &rules.Hunt{}
		for i := range rules.MaxClues {
			r.Clues = append(r.Clues, rules.Clue{ID: fsm.ClueID(fmt.Sprintf("v%d-%d", version, i))})
		}
		res := applyOne(t, m, partition.InstallHunt("h", 1, version, fsm.Layout{}, r.Encode()))
		if res.Err == nil {
			if version*rules.MaxClues > rules.MaxClueIDs+2*rules.MaxClues {
				t.Fatalf("version %d was installed", version)
			}
			continue
		}
		is, _ := m.Installed("h")
		if res.Err.Kind != fsm.TooLarge || is.Version != version-1 ||
			len(m.hunt("h", 1).Durable.Dict) > rules.MaxClueIDs {
			t.Errorf("%+v with version %d installed", res, is.Version)
		}
		if err := m.Check(); err != nil {
			t.Error(err)
		}
		return
	}
}
