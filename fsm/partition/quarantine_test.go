package partition

import (
	"bytes"
	"testing"

	"cairn/fsm"
	"cairn/fsm/audit"
)

// TestQuarantineLosesNothing in package game covers random histories. The tests here cover what those lack.

// brokenEcho panics after it has recorded a command.
type brokenEcho struct{ echo }

func (e *brokenEcho) Execute(now fsm.Time, c *Command, tx *Tx) (Result, error) {
	_, _ = e.echo.Execute(now, c, tx)
	panic("broken")
}

// withBrokenGame returns a replica of m whose commands panic.
func withBrokenGame(t testing.TB, m *Machine) *Machine {
	conf := Config{Game: func([]byte) (Hunt, error) { return &brokenEcho{}, nil }, OnPanic: func(fsm.HuntID, any) {}}
	broken, err := conf.Restore(bytes.NewReader(snapshot(t, m.Freeze())))
	if err != nil {
		t.Fatal(err)
	}
	return broken
}

func corrected(t testing.TB, f *Frozen) *Machine {
	m, err := Restore(newEcho, bytes.NewReader(snapshot(t, f)))
	if err != nil {
		t.Fatal(err)
	}
	return m
}

func TestAbandonedActsAreSettled(t *testing.T) {
	for name, leave := range map[string]*Command{
		"deletion": DeleteHunt(smallHunt.ID, smallHunt.Incarnation),
		"split":    Split(1, fsm.Range{Last: fsm.Slots - 1}, smallLayout.Home),
	} {
		healthy := withSmallHunt(t, 0)
		broken := withBrokenGame(t, healthy)
		staff := sayToSmall("new", "x")
		staff.Act = &audit.Act{Key: audit.Key{At: 1, ID: "act"}}
		for _, c := range []*Command{staff, staff, leave} { // the retry has no effect, and is not counted
			do(t, healthy, c)
			do(t, broken, c)
		}

		m := corrected(t, broken.Freeze())
		settle := m.SettleAct()
		accept(t, m, settle)
		accept(t, healthy, settle)
		if m.Hash() != healthy.Hash() || m.SettleAct() != nil || !m.audit.Has(*staff.Act) {
			t.Errorf("after a %s, the replicas differ or lack the act", name)
		}
	}
}

func TestRecordedActIsNotPostponed(t *testing.T) {
	healthy := withSmallHunt(t, 0)
	broken := withBrokenGame(t, healthy)
	export := audit.Act{Key: audit.Key{At: 1, ID: "act"}, Hunt: smallHunt}

	// The first command quarantines the hunt on one replica, and the deletion drops its backlog.
	for _, c := range []*Command{
		sayToSmall("new", "x"),
		RecordAct(export),
		RecordAct(export), // a retry
		DeleteHunt(smallHunt.ID, smallHunt.Incarnation),
	} {
		do(t, healthy, c)
		do(t, broken, c)
	}

	if m := corrected(t, broken.Freeze()); m.Hash() != healthy.Hash() || m.audit.Count(export) != 1 {
		t.Error("the replicas differ, or do not count the act once")
	}
}

func TestHuntSpreadsInBacklog(t *testing.T) {
	healthy := withSmallHunt(t, 0)
	broken := withBrokenGame(t, healthy)
	for _, c := range []*Command{
		sayToSmall("new", "x"),
		InstallHunt("h", smallHunt.Incarnation, 1, fsm.Layout{Home: smallLayout.Home}, []byte("rules")),
		Split(1, fsm.Range{Last: fsm.Slots - 1}, fsm.Slots/2),
	} {
		do(t, healthy, c)
		do(t, broken, c)
	}

	if corrected(t, broken.Freeze()).Hash() != healthy.Hash() {
		t.Error("the replicas differ")
	}
}

func TestRestoredBacklogHasNoObjectsOfOldCluster(t *testing.T) {
	m := withBrokenGame(t, withSmallHunt(t, 0))
	second := upload
	second.Hash[0]++
	do(t, m, sayToSmall("new", "x"))
	do(t, m, AddBlob(smallHunt, second, BlobUsage{Files: 9, Bytes: 9}))

	restored := corrected(t, m.Freeze().ForNewCluster(func(fsm.HuntRef) bool { return true }))
	if refs := restored.BlobsOfTeam(smallHunt, "a"); len(refs) != 2 || refs[0].Location+refs[1].Location != "" {
		t.Errorf("the references are %+v", refs)
	}
}

func TestBacklogIsBounded(t *testing.T) {
	m := withBrokenGame(t, withSmallHunt(t, 0))
	do(t, m, sayToSmall("new", "x"))
	m.hunt("h").quarantine.bytes += MaxBacklog

	if _, err := m.Apply(entryOf(1, sayToSmall("next", "x"))); err == nil {
		t.Error("the replica goes on")
	}
}

func TestPanicOutsideGamePropagates(t *testing.T) {
	m := withBrokenGame(t, withSmallHunt(t, 0))
	m.stubs = stubs{}

	defer func() {
		if recover() == nil {
			t.Error("the panic was contained")
		}
	}()
	do(t, m, DeleteHunt(smallHunt.ID, smallHunt.Incarnation))
}

func FuzzBacklog(f *testing.F) {
	m := withBrokenGame(f, withSmallHunt(f, 0))
	staff := sayToSmall("new", "x")
	staff.Act = &audit.Act{Key: audit.Key{At: 1, ID: "act"}}
	for _, c := range []*Command{staff, Split(1, fsm.Range{Last: fsm.Slots - 1}, smallLayout.Home)} {
		do(f, m, c)
		f.Add(snapshot(f, m.Freeze()))
	}

	f.Fuzz(func(_ *testing.T, data []byte) {
		_, _ = Restore(newEcho, bytes.NewReader(data))
		_, _ = m.conf.Restore(bytes.NewReader(data))
	})
}
