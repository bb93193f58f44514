package controller

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/controller/catalog"
	"cairn/fsm/controller/table"
	"cairn/fsm/wire"
)

var goldenAct = audit.Act{
	Key: audit.Key{At: 4, ID: "01ACT"}, Actor: audit.Actor{Role: "judge", Token: "k1", Name: "Ada", Node: "01NODE"},
	Action: "hunt.delete", Hunt: fsm.HuntRef{ID: "gone", Incarnation: 1}, Target: "team/red", Detail: "detail",
}

// goldenCommands are one command of every kind with every field set.
func goldenCommands() []Command {
	now := fsm.Time(1_770_000_000_000_000)
	hash := [32]byte{0: 0xab, 31: 0xcd}
	member := table.Member{
		ID: "01NODE", Name: "north", Address: "10.0.0.1:7400", HTTP: "10.0.0.1:8080", Zone: "z", Version: "v1",
		Level: 5, State: table.Down, Since: now, AdminState: table.Draining, Incarnation: 300, Joined: now - 1,
		PublicKey: hash,
	}
	generation := table.Generation{
		Number: 2, Created: now, CA: []byte("ca"), Secrets: []byte("sealed"), NewSigningKey: true,
		Envelopes: []table.Envelope{{Node: "01NODE", Sealed: []byte("key")}},
	}
	token := catalog.Token{
		ID: "k1", Role: "organizer", Hunt: "h", Hash: hash, Created: now, Expires: now + 1, Uses: 2, Limited: true,
		FromKey: true,
	}
	return []Command{
		&Bootstrap{
			"01CLUSTER", now, member, 16,
			table.Settings{NodeTimeout: 5_000_000, ReassignAfter: 30_000_000},
			[]byte("ca"), []byte("sealed"),
			[]catalog.Token{token},
		},
		&AddMember{now, member, "k1"},
		&AdmitMember{now, member, "k1", "02NODE"},
		&table.RemoveMember{Now: now, Node: "01NODE"},
		&table.RenewMember{Now: now, Node: "01NODE"},
		&table.NodeDown{Now: now, Nodes: []fsm.NodeID{"01NODE", "02NODE"}},
		&table.SetTargets{
			Changes: []table.TargetChange{
				{
					Partition: 7, Epoch: 3,
					Target:    []table.DesiredReplica{{Node: "01NODE", Voter: true}, {Node: "02NODE"}},
					Preferred: "01NODE", Renew: []fsm.NodeID{"02NODE"},
				},
			},
		},
		&table.MarkBootstrapped{Partitions: []fsm.PartitionID{0, 300}},
		&catalog.PutHunt{
			Now: 1, Hunt: "h", IfVersion: 1, Hash: hash, File: catalog.FileSize{Stored: 4, Inflated: 4000},
		},
		&table.RecordBackupVerification{Verification: table.BackupVerification{Finished: 5, Next: [24]byte{1}}},
		&table.AnnounceBackup{Branch: "C", Writer: table.BackupPosition{ID: "w", Sequence: 7}},
		&table.ShareBackupDirectory{Path: "/backups", Node: "01NODE", With: "02NODE"},
		&table.RecordBackupMismatch{
			Mismatch: table.BackupMismatch{
				Kind: table.DestinationAhead, At: 5, Node: "01NODE", Destination: "/backups",
			},
			Branch: "C", Found: 3, Others: []table.BackupPosition{{ID: "C", Sequence: 9}},
			Next: table.BackupBranch{ID: "C_a", Parent: "parent", Rival: "rival"},
		},
		&table.AcceptBackupDestination{},
		&table.ForgetBackupDestinations{URLs: []string{"/mnt/former"}},
		&catalog.CreateHunt{
			Now: now, Hunt: "h", Hash: hash, Salt: [32]byte{7}, State: "open", Creator: "token/a", Spread: true,
			RunOf: 4, RunKey: "key", HasPrizes: true, Listing: catalog.Listing{Public: true, Title: []byte("title")},
		},
		&catalog.SpreadHunt{Hunt: 1, Layout: fsm.Layout{Home: 7, Pinned: []fsm.Slot{3, 300}, Used: 9}},
		&catalog.PutHunt{Now: now, Hunt: "h", IfVersion: 4, Hash: hash, HasPrizes: true},
		&catalog.SetFreeze{
			Hunt: fsm.HuntRef{ID: "h", Incarnation: 1}, IfVersion: 3,
			Freeze: catalog.Freeze{Set: true, At: now, Replaces: now - 1, Immediate: true},
		},
		&catalog.RewindHunt{
			Hunt: fsm.HuntRef{ID: "h", Incarnation: 1}, IfVersion: 4, Moves: []fsm.Move{{From: now + 9, To: now}},
		},
		&catalog.SetBudget{Hunt: fsm.HuntRef{ID: "h", Incarnation: 1}, Bytes: 1 << 30, AtLeast: true},
		&catalog.AdvanceHunt{Hunt: fsm.HuntRef{ID: "h", Incarnation: 1}, Past: 2, Suspend: true, Restored: true},
		&catalog.RestoreHunt{
			Hunt: catalog.Hunt{ID: "h", Version: 2, Document: 1, State: "open", Hash: hash, Backup: "b"},
		},
		&catalog.SetHuntState{
			Now: now, Hunt: "h", State: "paused", Reason: "rain", Pauses: fsm.Pauses{{From: 1, Until: 2}}, Opened: 1,
		},
		&catalog.EditPauses{
			Now: now, Hunt: fsm.HuntRef{ID: "h", Incarnation: 1}, Pause: fsm.Pause{From: 1, Until: 2}, Remove: true,
		},
		&catalog.ChangeHunt{
			Put:    &catalog.PutHunt{Now: now, Hunt: "h", IfVersion: 4, Hash: hash},
			Freeze: &catalog.SetFreeze{Hunt: fsm.HuntRef{ID: "h", Incarnation: 1}, IfVersion: 5},
			Pauses: &catalog.EditPauses{Now: now, Pause: fsm.Pause{From: 1, Until: 2}},
			State:  &catalog.SetHuntState{Now: now, Hunt: "h", State: "closed"},
		},
		&catalog.DeleteHunt{Now: now, Hunt: "h", Incarnation: 9},
		&catalog.DeleteHunt{Now: now, Hunt: "h", Incarnation: 9, IfTrashed: now},
		&catalog.ForgetDeleted{Incarnation: 9},
		&catalog.CreateToken{Now: now, Token: token},
		&catalog.RevokeToken{Now: now, ID: "k1"},
		&table.RegisterSnapshots{
			Snapshots: []table.Snapshot{
				{
					Partition: 3, Replica: fsm.Replica{Node: "01NODE", Incarnation: 5}, Index: 1000, Term: 2,
					Size: 4096, Taken: now,
				},
			},
		},
		&table.SetFeatureLevel{Level: 5},
		&table.NodeUp{Now: now, Nodes: []fsm.NodeID{"01NODE"}},
		&table.SetAdminState{Now: now, Node: "01NODE", AdminState: table.Leaving},
		&table.Recover{
			Partitions: []table.Recovery{
				{Partition: 7, Epoch: 3, Survivor: fsm.Replica{Node: "01NODE", Incarnation: 5}},
			},
		},
		&table.Resume{Now: now, Node: "01NODE", Skip: 1 << 20},
		&table.Recreate{Partitions: []table.Recreation{{Partition: 7, Epoch: 3, Node: "01NODE"}}},
		&table.MarkRecreated{Partition: 7, Replica: fsm.Replica{Node: "01NODE", Incarnation: 5}},
		&table.ReuseReplicas{
			Changes: []table.TargetChange{
				{
					Partition: 7, Epoch: 3,
					Target:    []table.DesiredReplica{{Node: "01NODE", Voter: true}, {Node: "02NODE"}},
					Preferred: "01NODE", Renew: []fsm.NodeID{"02NODE"},
				},
			}, Keep: []table.ReusedReplica{{Partition: 7, Replica: fsm.Replica{Node: "01NODE", Incarnation: 5}}},
		},
		&catalog.AddWebhook{
			Webhook: catalog.Webhook{
				ID: "w1", Hunt: 9, Config: []byte("config"), Progress: []byte("progress"), Creator: "t1",
			},
		},
		&catalog.CreateSession{Token: "t1", Session: catalog.Session{Hash: hash, KeyHash: hash, Renewed: now}},
		&catalog.RenewSession{Now: now, Token: "t1", Hash: hash},
		&catalog.RevokeSession{Token: "t1", Hash: hash},
		&catalog.AcceptInvitation{Now: now, Invitation: hash, Hash: hash, Account: "a1", Name: "Ada"},
		&catalog.SignIn{
			Account: "a1", Name: "Ada", Role: "admin", Hash: hash,
			Session: catalog.Session{Hash: hash, KeyHash: hash, Renewed: now, Expires: now},
		},
		&catalog.SignIn{
			Account: "a1", Name: "Ada", Role: catalog.RoleCreator, Hash: hash,
			Session: catalog.Session{Hash: hash, KeyHash: hash, Renewed: now, Expires: now}, NewOwner: "o1",
		},
		&catalog.CreateToken{
			Now: now, Token: catalog.Token{ID: "c1", Role: catalog.RoleCreator, Owner: "o1"}, NewOwner: true,
		},
		&catalog.CreateHunt{Hunt: "h-x", Owner: "o1", RequestedID: "h"},
		&catalog.UpdateOwner{
			Now: now, ID: "o1", Name: "Ada", Suspended: catalog.On,
			Quota: catalog.Quota{
				Hunts: 1, Tokens: 2, StateBytes: 3, FileBytes: 4, Listed: catalog.On, Interactive: catalog.Off,
				Webhooks: catalog.On,
			},
			ResetQuota: true,
		},
		&catalog.SetDefaultQuota{Quota: catalog.Quota{Rate: 5, DocumentBytes: 6}},
		&catalog.DeleteOwner{ID: "o1"},
		&catalog.TransferHunt{Hunt: fsm.HuntRef{ID: "h", Incarnation: 9}, Owner: "o1"},
		&catalog.SetDefaultQuota{Quota: catalog.Quota{Hunts: 5}, Reset: true},
		&catalog.RecordStorage{
			Hunts: []catalog.HuntStorage{{Hunt: 9, Storage: catalog.Storage{StateKiB: 128, FileMiB: 2, PhotoMiB: 3}}},
		},
		&table.RecordUpgradeWait{From: 1, To: 2},
		&table.SetReplicas{Replicas: 5},
		&catalog.SetSite{
			From: catalog.Site{PublicURL: "https://a.example", AddressSearch: true},
			To:   catalog.Site{PublicURL: "https://b.example", AddressSearch: true},
		},
		&catalog.TrashHunt{Now: now, Hunt: fsm.HuntRef{ID: "h", Incarnation: 9}, IfVersion: 3, Undo: true},
		&catalog.SuspendPeriods{Hunt: 9},
		&catalog.RestartPeriods{Now: now},
		&catalog.RemoveWebhook{ID: "w1"},
		&table.BeginRotation{Next: generation},
		&table.SetKeys{
			Keys: table.Keys{Phase: table.Switching, Latest: generation, Previous: &table.Generation{Number: 1}},
		},
		&table.PublishSplit{
			Seed: table.Seed{Parent: 1, Split: 99}, At: 40_000, Voters: []fsm.NodeID{"01NODE", "02NODE"},
			Leader: "02NODE",
		},
		&table.FinishSplit{Partition: 2},
		&table.RestorePartition{
			Partition: 2, First: 40_000, Voters: []fsm.Replica{{Node: "01NODE", Incarnation: 9}}, Leader: "01NODE",
		},
		&Audited{goldenAct, &catalog.RemoveWebhook{ID: "w1"}},
		&Audited{goldenAct, nil},
		&table.RecordBackup{
			Backup: table.Backup{
				ID: "b1", Started: now, Finished: now + 1, Node: "01NODE", Destination: "s3://b/p", Size: 4096,
				Hash: hash, Encrypted: true, Files: 3, Lost: 1,
				Partitions: []table.BackupPartition{{ID: 7, Index: 1000, Term: 2}},
			},
		},
		&table.RecordBackupFailure{Failure: table.BackupFailure{ID: "b2", At: now, Node: "01NODE", Cause: "disk full"}},
		&catalog.SetWebhookProgress{ID: "w1", Progress: []byte("progress")},
		&catalog.AddWebhook{Webhook: catalog.Webhook{ID: "w2", Hunt: 9, Series: "h"}},
		&catalog.TakeOverWebhook{ID: "w1", Creator: "t2"},
		&catalog.WakeWebhooks{Hunts: []catalog.Wake{{Hunt: 9, Mark: 7}}},
		&catalog.SetWebhookProgress{
			ID: "w1", Stop: true,
			Hunts: []catalog.HuntProgress{{Hunt: 9, Cursors: []byte("cursors"), Finished: true, Woken: 5}},
		},
		&catalog.SwapDivisionLock{
			Hunt: 1, From: catalog.DivisionLock{Holder: 3, Since: now}, To: catalog.DivisionLock{Holder: 5, Since: now},
		},
	}
}

// golden compares lines with testdata/golden/controller_NAME.golden. With -update it appends new
// lines and removes none, because anything a release wrote must remain decodable.
func golden(t *testing.T, name string, lines []string) []string {
	t.Helper()
	path := filepath.Join("../../testdata/golden", "controller_"+name+".golden")
	text, err := os.ReadFile(path)
	if err != nil && !*update {
		t.Fatal(err)
	}
	stored := strings.FieldsFunc(string(text), func(r rune) bool { return r == '\n' })
	for _, l := range lines {
		if strings.Contains("\n"+string(text), "\n"+l+"\n") {
			continue
		}
		if !*update {
			t.Errorf("%s lacks the line %.60s...: what does a node of the last release do with this encoding?", path, l)
			continue
		}
		stored = append(stored, l)
	}
	if *update {
		if err := os.WriteFile(path, []byte(strings.Join(stored, "\n")+"\n"), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	return stored
}

func TestCommandsGolden(t *testing.T) {
	var lines []string
	seen := map[reflect.Type]bool{}
	for _, c := range goldenCommands() {
		entry := Encode(c)
		back, err := Decode(entry)
		if err != nil || !reflect.DeepEqual(c, back) {
			t.Errorf("%T comes back as %v: %v", c, back, err)
		}
		seen[reflect.TypeOf(c)] = true
		lines = append(lines, fmt.Sprintf("%s %x", reflect.TypeOf(c).Elem().Name(), entry))
	}
	for _, c := range commands {
		if !seen[reflect.TypeOf(c)] {
			t.Errorf("%T is not among the golden commands", c)
		}
	}
	for _, l := range golden(t, "commands", lines) {
		name, text, _ := strings.Cut(l, " ")
		entry, err := hex.DecodeString(text)
		if err != nil {
			t.Fatal(err)
		}
		c, err := Decode(entry)
		if err != nil || !strings.HasSuffix(fmt.Sprintf("%T", c), "."+name) || !bytes.Equal(Encode(c), entry) {
			t.Errorf("the stored %s does not decode to itself any more: %T %v", name, c, err)
		}
	}
}

func goldenResults() []Result {
	rewind := fsm.Rewind{Number: 1, Moves: []fsm.Move{{From: 9, To: 8}}}
	return []Result{
		{},
		{Incarnation: 7, Changed: true},
		{Err: &fsm.Error{Kind: fsm.Unavailable, Msg: "later", After: time.Second}},
		{
			Hunt: &catalog.Hunt{
				ID: "h", Incarnation: 2, Version: 3, Document: 1, State: "open", Reason: "rain",
				Hash:    [32]byte{1},
				Salt:    [32]byte{7},
				Created: 4, Transitioned: 5,
				Pauses:  fsm.Pauses{{From: 3, Until: 4}, {From: 5, Until: fsm.Never}},
				Freeze:  catalog.Freeze{Set: true, At: 6, Replaces: 7, Immediate: true},
				Rewind:  rewind,
				Creator: "token/a", Budget: catalog.DefaultBudget, BudgetSet: true,
				Layout:    fsm.Layout{Home: 7, Pinned: []fsm.Slot{3, 300}, Used: 9},
				Opened:    3,
				Listing:   catalog.Listing{},
				Run:       catalog.Run{Series: "first", Number: 2, Key: "key", SeriesSalt: [32]byte{1}},
				HasPrizes: true, Recovered: 2, Backup: "b", Restoring: true,
				Storage: catalog.Storage{},
			}, Created: true, Changed: true,
		},
	}
}

func TestResultsGolden(t *testing.T) {
	var lines []string
	for _, r := range goldenResults() {
		b := wire.Marshal(r)
		lines = append(lines, fmt.Sprintf("Result %x", b))
		var back Result
		if err := wire.Unmarshal(b, &back); err != nil || !reflect.DeepEqual(back, r) {
			t.Errorf("%+v comes back as %+v: %v", r, back, err)
		}
	}
	for _, l := range golden(t, "results", lines) {
		b, err := hex.DecodeString(strings.TrimPrefix(l, "Result "))
		if err != nil {
			t.Fatal(err)
		}
		if err := wire.UnmarshalStrict(b, new(Result)); err != nil {
			t.Errorf("a stored result does not decode any more: %v", err)
		}
	}
}

// goldenState is a small state with something in every table.
func goldenState(t testing.TB) *State {
	t.Helper()
	m := bootstrapped(t)
	doc := []byte("document")
	hash := sha256.Sum256(doc)
	for _, c := range []Command{
		&AddMember{2, table.Member{ID: "n1", Name: "one", Address: "b:1"}, "join"},
		&table.SetTargets{
			Changes: []table.TargetChange{
				{
					Partition: 0, Epoch: 1, Target: []table.DesiredReplica{{Node: "n1", Voter: true}, {Node: "n0"}},
					Preferred: "n1",
				},
			},
		},
		&table.MarkBootstrapped{Partitions: []fsm.PartitionID{0}},
		&catalog.CreateHunt{Now: 3, Hunt: "gone", Hash: hash, File: smallFile, Salt: [32]byte{7}, State: "draft"},
		&catalog.CreateHunt{Now: 3, Hunt: "here", Hash: hash, Salt: [32]byte{7}, State: "open", Creator: "token/a"},
		&catalog.AddWebhook{
			Webhook: catalog.Webhook{
				ID: "w1", Hunt: 2, Config: []byte("config"), Progress: []byte("progress"), Creator: "admin",
			},
		},
		&catalog.CreateSession{Token: "admin", Session: catalog.Session{Hash: hash, KeyHash: hash, Renewed: 4}},
		&Audited{goldenAct, &catalog.DeleteHunt{Now: 4, Hunt: "gone"}},
		&table.RecordBackup{
			Backup: table.Backup{
				ID: "b1", Started: 4, Finished: 5, Node: "n0", Destination: "/backups", Size: 4096, Hash: hash,
				Encrypted: true, Files: 3, Lost: 1, Partitions: []table.BackupPartition{{ID: 0, Index: 10, Term: 1}},
			},
		},
		&table.RecordBackupFailure{Failure: table.BackupFailure{ID: "b2", At: 6, Node: "n0", Cause: "disk full"}},
		&table.Recover{
			Partitions: []table.Recovery{{Partition: 0, Epoch: 3, Survivor: fsm.Replica{Node: "n1", Incarnation: 7}}},
		},
		&table.RegisterSnapshots{
			Snapshots: []table.Snapshot{
				{
					Partition: 0, Replica: fsm.Replica{Node: "n1", Incarnation: 8}, Index: 10, Term: 1, Size: 11,
					Taken: 5,
				},
			},
		},
	} {
		if res := apply(t, m, c); !res.Changed {
			t.Fatalf("%T: %s", c, describe(res))
		}
	}
	return m.State()
}

func TestSnapshotGolden(t *testing.T) {
	s := goldenState(t)
	for _, l := range golden(t, "snapshot", []string{fmt.Sprintf("State %x", snapshotOf(t, s))}) {
		b, err := hex.DecodeString(strings.TrimPrefix(l, "State "))
		if err != nil {
			t.Fatal(err)
		}
		if _, err := Restore(bytes.NewReader(b)); err != nil {
			t.Errorf("a stored snapshot cannot be restored any more: %v", err)
		}
	}
}

// TestDecodeIsStrict checks that a replica stops at whatever only a later release can apply.
func TestDecodeIsStrict(t *testing.T) {
	number := numberOf(&catalog.ForgetDeleted{})
	fields := wire.Marshal(&catalog.ForgetDeleted{Incarnation: 9})
	for name, entry := range map[string]any{
		"no command":         logEntry{},
		"an unknown command": logEntry{Command: 255, Fields: fields},
		"an unknown field":   logEntry{Command: number, Fields: wire.Marshal(map[int]int{1: 9, 99: 1})},
		"a second encoding":  logEntry{Command: number, Fields: wire.Marshal(map[int]int{1: 0})},
	} {
		if c, err := Decode(wire.Marshal(entry)); err == nil {
			t.Errorf("%s is decoded as %#v", name, c)
		}
	}
}
