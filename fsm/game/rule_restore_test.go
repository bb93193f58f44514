package game

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"cairn/fsm"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
	"cairn/fsm/wire"
)

// restoreInto returns a machine with the rules of the first state, and the teams of all. It sends each part twice.
func restoreInto(t *testing.T, now fsm.Time, ref fsm.HuntRef, states ...partition.Hunt) *machine {
	t.Helper()
	b, err := NewBackup(states)
	if err != nil {
		t.Fatal(err)
	}
	source := states[0].(*hunt)
	m := newMachine()
	applyAt(t, m, now, partition.Init(0, fsm.SplitSlots(1)[0], 1))
	applyAt(t, m, now,
		partition.InstallHunt(ref.ID, ref.Incarnation, source.Version, fsm.Layout{}, source.Rules.Encode()))
	for _, j := range b.Journals {
		for _, part := range j.Parts {
			cmd := &RestoreTeam{
				Envelope: partition.Envelope{Hunt: ref.ID, Incarnation: ref.Incarnation, Team: j.Team},
				Part:     part, History: b.History, IfVersion: source.Version,
			}
			for range 2 {
				if err := applyAt(t, m, now, cmd).Err; err != nil {
					t.Fatal(err)
				}
			}
		}
	}
	if err := m.Check(); err != nil {
		t.Fatal(err)
	}
	return m
}

// TestRestoreFromBackup requires the same bytes in every journal, and the same history of the rules.
func TestRestoreFromBackup(t *testing.T) {
	revisions := 0
	check := func(m *machine, ref fsm.HuntRef) {
		from := m.hunt(ref.ID, ref.Incarnation)
		if from == nil || from.Teams.Len() == 0 {
			return
		}
		got := restoreInto(t, m.LogTime(), ref, from).hunt(ref.ID, ref.Incarnation)
		tombstones := from.deleted.Values()
		for i := range tombstones {
			tombstones[i].voided = nil // a backup has no voided events
		}
		if string(got.encoded) != string(from.encoded) || !reflect.DeepEqual(got.deleted.Values(), tombstones) {
			t.Fatal("the history or the tombstones differ")
		}
		for want := range from.AllTeams() {
			team, _ := got.Teams.Get(want.ID)
			cells, _ := splitCells(want.Journal)
			if !reflect.DeepEqual(recordsOf(team.Journal), recordsOf(want.Journal)) ||
				!reflect.DeepEqual(team.Journal.Cells(), append([]partition.Cell(nil), cells...)) ||
				!reflect.DeepEqual(team.Totals, want.Totals) {
				t.Fatalf("team %s differs", want.ID)
			}
		}
		revisions += len(from.Durable.Revisions)
	}
	check(goldenMachine(t), fsm.HuntRef{ID: "h", Incarnation: 300})
	for seed := range uint64(12) {
		h := newHistory(seed).play(t, 500)
		check(h.machine, h.ref)
	}
	if revisions == 0 {
		t.Error("no hunt has a past revision")
	}
}

func TestRestoreMergesDictionaries(t *testing.T) {
	ref := fsm.HuntRef{ID: "h", Incarnation: 1}
	first := populated(t, 1, 4)
	current := first.hunt("h", 1).Rules
	earlier := *current
	earlier.Clues = []rules.Clue{{ID: "removed", ClueSettings: rules.ClueSettings{Points: 7}}}
	second := newMachine()
	for _, op := range []operation{
		partition.Init(0, fsm.SplitSlots(1)[0], 1),
		partition.InstallHunt("h", 1, 1, fsm.Layout{}, earlier.Encode()),
		&CreateTeam{Envelope: to("other", "k")},
		&Adjust{Envelope: to("other", "a"), Kind: view.AdjustSolve, Clue: "removed", Reason: "r"},
		partition.InstallHunt("h", 1, 2, fsm.Layout{}, current.Encode()),
		&Adjust{Envelope: to("other", "b"), Kind: view.AdjustSolve, Clue: "clue-1", Reason: "r"},
	} {
		if err := applyOne(t, second, op).Err; err != nil {
			t.Fatal(err)
		}
	}
	for range 2 { // with the history of each
		m := restoreInto(t, epoch, ref, first.hunt("h", 1), second.hunt("h", 1))
		for team, from := range map[fsm.TeamID]*machine{benchTeam(0): first, "other": second} {
			want, _ := from.Timeline("h", 1, team, 0, 100)
			if got, err := m.Timeline("h", 1, team, 0, 100); err != nil || !reflect.DeepEqual(got, want) {
				t.Errorf("the timeline of %s is %+v (%v), want %+v", team, got, err, want)
			}
		}
		second.hunt("h", 1).Durable.Revisions = nil
	}
}

// TestRestoreLargeJournals restores a journal and a ledger that each exceed a log entry.
func TestRestoreLargeJournals(t *testing.T) {
	m := populated(t, 1, 0)
	for i := range 700 {
		patch := &PatchTeam{Envelope: to(benchTeam(0), ""), Meta: new(fmt.Sprintf(`{"a":"%0400d"}`, i))}
		if err := applyOne(t, m, patch).Err; err != nil {
			t.Fatal(err)
		}
	}
	from := m.hunt("h", 1)
	ledger := newPrizeLedger()
	for ledger.Issued < 4000 {
		ledger.Issued++
		team := fsm.TeamID(fmt.Sprint(strings.Repeat("t", 60), ledger.Issued))
		ledger.put(view.Winner{Claimant: view.Claimant{Team: team}, Number: ledger.Issued, CollectedAt: epoch})
	}
	from.ledgers.Set(mugLedger.Team, ledger)
	got := restoreInto(t, epoch, fsm.HuntRef{ID: "h", Incarnation: 1}, from).hunt("h", 1)
	team, _ := got.Teams.Get(benchTeam(0))
	if team.Journal.Len() != 701 || !got.ledgerOf(mugLedger.Team).equal(ledger) {
		t.Errorf("the journal has %d records, and the ledger %+v",
			team.Journal.Len(), got.ledgerOf(mugLedger.Team).PrizeStatus)
	}
}

// TestRestoredCellsNotify requires that subscribers learn of a page's restored state, but not of the reports of phones.
func TestRestoredCellsNotify(t *testing.T) {
	for name, want := range map[string][]partition.Tags{"clue-1": {TagPage}, phonesCell: nil} {
		m := populated(t, 1, 0)
		part := JournalPart{Cell: &partition.Cell{Name: name, Data: wire.Marshal([]phoneReport{})}}
		cmd := &RestoreTeam{Envelope: to(benchTeam(0), ""), IfVersion: 1, Part: part}
		if err := applyOne(t, m, cmd).Err; err != nil {
			t.Fatal(err)
		}

		var got []partition.Tags
		for _, change := range m.Changes() {
			got = append(got, change.Tags)
		}
		if !slices.Equal(got, want) {
			t.Errorf("restoring the cell %s causes changes with the tags %v, want %v", name, got, want)
		}
	}
}

func TestRestoreTeamRejections(t *testing.T) {
	m := populated(t, 0, 0)
	history := wire.Marshal(storedState{Durable: m.hunt("h", 1).encoded})
	registers := []partition.Record{recordOfEvent(&registered{})}
	twice := []partition.Record{registers[0], registers[0]}
	for _, tt := range []struct {
		want fsm.Kind
		cmd  RestoreTeam
	}{
		{fsm.PreconditionFailed, RestoreTeam{IfVersion: 1, Part: JournalPart{Records: registers}}},
		{fsm.Conflict, RestoreTeam{IfVersion: 2, History: history, Part: JournalPart{Records: registers}}},
		{fsm.Conflict, RestoreTeam{IfVersion: 1, History: history, Part: JournalPart{Offset: 1, Records: registers}}},
		{fsm.Invalid, RestoreTeam{IfVersion: 1, History: history[1:], Part: JournalPart{Records: registers}}},
		{fsm.Invalid, RestoreTeam{IfVersion: 1, History: history, Part: JournalPart{Records: twice}}},
		{fsm.Invalid, RestoreTeam{IfVersion: 1, Part: JournalPart{Cell: &partition.Cell{Name: "a"}}}},
	} {
		before := m.Hash()
		tt.cmd.Envelope = to("red", "")
		if err := applyOne(t, m, &tt.cmd).Err; err == nil || err.Kind != tt.want || m.Hash() != before {
			t.Errorf("%+v: %v, want %v and no change", tt.cmd, err, tt.want)
		}
	}
}

// A feature can be in a journal without being in the document, so a restore during an upgrade checks the events too.
func TestCheckContentsReachesEvents(t *testing.T) {
	b := &Backup{Journals: make([]BackupJournal, 1)}
	b.Journals[0].Parts = []JournalPart{{Records: []partition.Record{recordOfEvent(&deleted{generation: 2})}}}
	tooNew := fsm.Errorf(fsm.Conflict, "too new")

	err := b.CheckContents(func(v any) error {
		if reflect.DeepEqual(v, []event{&deleted{generation: 2}}) {
			return tooNew
		}
		return nil
	})

	if fsm.KindOf(err) != fsm.Conflict {
		t.Errorf("got %v, want the rejection of the event", err)
	}
}
