package partition

import (
	"reflect"
	"strings"
	"testing"

	"cairn/fsm"
)

// notify returns a notice for smallHunt, which may have two notices of 20 bytes in total.
func notify(key, body string) *Command {
	return AddNotice(smallHunt, NewNotice{Notice: fsm.Notice{Key: key, Body: []byte(body)}, MaxBytes: 20})
}

func TestAddNotice(t *testing.T) {
	m := withSmallHunt(t, 0)

	first := do(t, m, notify("a", "first"))
	if want := []Change{{Hunt: smallHunt, Notices: true}}; !reflect.DeepEqual(m.Changes(), want) {
		t.Errorf("the changes are %+v", m.Changes())
	}
	reject(t, m, notify("a", "other"), fsm.KeyReused)
	reject(t, m, notify("", "no key"), fsm.Invalid)
	reject(t, m, notify("b", strings.Repeat("x", 14)), fsm.BudgetExceeded)
	accept(t, m, notify("b", strings.Repeat("x", 13)))
	reject(t, m, notify("c", ""), fsm.BudgetExceeded)

	// A retry gets its first result, although the hunt is full, and has been in a state file and in a snapshot.
	content := unloadSmall(t, m)
	reject(t, m, notify("a", "first"), fsm.Stale)
	accept(t, m, m.Stub(smallHunt).Load(content)...)
	m = reopened(t, m)
	if again := do(t, m, notify("a", "first")); !again.Replayed || string(again.Body) != string(first.Body) {
		t.Errorf("a retry got %+v, and the first attempt %+v", again, first)
	}

	if _, stored, err := (Config{Game: newEcho}).ReadStateFile(smallHunt, content); len(stored) != 2 {
		t.Errorf("the state file has the notices %v: %v", stored, err)
	}
}

func TestNoticesStayInTheHomeSlot(t *testing.T) {
	for _, at := range []fsm.Slot{smallLayout.Home, smallLayout.Home + 1} {
		home := withSmallHunt(t, 0)
		spread := InstallHunt("h", smallHunt.Incarnation, 1, fsm.Layout{Home: smallLayout.Home}, []byte("rules"))
		accept(t, home, spread, notify("a", "first"), Split(1, home.Info().Range, at))
		_, other := home.Child(1, 1)
		if at == smallLayout.Home {
			home, other = other, home
		}

		accept(t, home, notify("b", "second"))
		reject(t, other, notify("b", "second"), fsm.Moved)

		here, there := reopened(t, home).Notices(smallHunt), reopened(t, other).Notices(smallHunt)
		if len(here) != 2 || len(there) != 0 {
			t.Errorf("after a split at %d, the home has %v and the other partition %v", at, here, there)
		}
	}
}
