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
	member := Member{
		ID: "01NODE", Name: "north", Address: "10.0.0.1:7400", HTTP: "10.0.0.1:8080", Zone: "z", Version: "v1",
		Level: 1, State: Down, Since: now, AdminState: Draining, Incarnation: 300, Joined: now - 1, PublicKey: hash,
	}
	generation := Generation{2, now, []byte("ca"), []byte("sealed"), true, []Envelope{{"01NODE", []byte("key")}}}
	token := Token{
		ID: "k1", Role: "organizer", Hunt: "h", Hash: hash, Created: now, Expires: now + 1, Uses: 2, Limited: true,
		FromKey: true,
	}
	return []Command{
		&Bootstrap{
			"01CLUSTER", now, member, 16,
			Settings{5_000_000, 30_000_000},
			[]byte("ca"), []byte("sealed"),
			[]Token{token},
		},
		&AddMember{now, member, "k1"},
		&AdmitMember{now, member, "k1", "02NODE"},
		&RemoveMember{now, "01NODE"},
		&RenewMember{now, "01NODE"},
		&NodeDown{now, []fsm.NodeID{"01NODE", "02NODE"}},
		&SetTargets{
			[]TargetChange{
				{7, 3, []DesiredReplica{{"01NODE", true}, {"02NODE", false}}, "01NODE", []fsm.NodeID{"02NODE"}},
			},
		},
		&MarkBootstrapped{[]fsm.PartitionID{0, 300}},
		&PutChunk{hash, 1 << 20, 200 << 10, []byte("part"), "", 0},
		&PutChunk{hash, 4, 0, []byte("part"), "o1", 4000},
		&CreateHunt{
			Now: now, Hunt: "h", Hash: hash, Salt: [32]byte{7}, State: "open", Creator: "token/a", Spread: true,
			RunOf: 4, RunKey: "key", HasPrizes: true,
		},
		&SpreadHunt{1, fsm.Layout{Home: 7, Pinned: []fsm.Slot{3, 300}, Used: 9}},
		&PutHunt{Now: now, Hunt: "h", IfVersion: 4, Hash: hash, HasPrizes: true},
		&SetFreeze{fsm.HuntRef{ID: "h", Incarnation: 1}, 3, Freeze{true, now, now - 1, true}},
		&RewindHunt{fsm.HuntRef{ID: "h", Incarnation: 1}, 4, []fsm.Move{{From: now + 9, To: now}}},
		&SetBudget{fsm.HuntRef{ID: "h", Incarnation: 1}, 1 << 30, true},
		&AdvanceHunt{fsm.HuntRef{ID: "h", Incarnation: 1}, 2, true, true},
		&RestoreHunt{Hunt{ID: "h", Version: 2, Document: 1, State: "open", Hash: hash, Backup: "b"}},
		&SetHuntState{now, "h", "paused", "rain", fsm.Pauses{{From: 1, Until: 2}}, 1},
		&EditPauses{now, fsm.HuntRef{ID: "h", Incarnation: 1}, fsm.Pause{From: 1, Until: 2}, true},
		&DeleteHunt{now, "h", 9, 0},
		&DeleteHunt{now, "h", 9, now},
		&ForgetDeleted{9},
		&CreateToken{now, token, false},
		&RevokeToken{now, "k1"},
		&RegisterSnapshots{[]Snapshot{{3, fsm.Replica{Node: "01NODE", Incarnation: 5}, 1000, 2, 4096, now}}},
		&SetFeatureLevel{1},
		&NodeUp{now, []fsm.NodeID{"01NODE"}},
		&SetAdminState{now, "01NODE", Leaving},
		&Recover{[]Recovery{{7, 3, fsm.Replica{Node: "01NODE", Incarnation: 5}}}},
		&Resume{now, "01NODE", 1 << 20},
		&Recreate{[]Recreation{{7, 3, "01NODE"}}},
		&MarkRecreated{7, fsm.Replica{Node: "01NODE", Incarnation: 5}},
		&ReuseReplicas{
			[]TargetChange{
				{7, 3, []DesiredReplica{{"01NODE", true}, {"02NODE", false}}, "01NODE", []fsm.NodeID{"02NODE"}},
			}, []ReusedReplica{{7, fsm.Replica{Node: "01NODE", Incarnation: 5}}},
		},
		&AddNotice{fsm.HuntRef{ID: "h", Incarnation: 9}, Notice{now, "k1", []byte("body")}},
		&AddWebhook{Webhook{"w1", 9, []byte("config"), []byte("progress"), "t1"}},
		&CreateSession{"t1", Session{hash, hash, now, 0}},
		&RenewSession{now, "t1", hash},
		&RevokeSession{"t1", hash},
		&AcceptInvitation{now, hash, hash, "a1", "Ada"},
		&SignIn{"a1", "Ada", "admin", hash, Session{hash, hash, now, now}, ""},
		&SignIn{"a1", "Ada", RoleCreator, hash, Session{hash, hash, now, now}, "o1"},
		&CreateToken{now, Token{ID: "c1", Role: RoleCreator, Owner: "o1"}, true},
		&CreateHunt{Hunt: "h-x", Owner: "o1", RequestedID: "h"},
		&UpdateOwner{now, "o1", "Ada", On, Quota{1, 2, 3, 4, On, Off, On, 0, 0}, true},
		&SetDefaultQuota{Quota: Quota{Rate: 5, DocumentBytes: 6}},
		&DeleteOwner{"o1"},
		&TransferHunt{fsm.HuntRef{ID: "h", Incarnation: 9}, "o1"},
		&SetDefaultQuota{Quota{Hunts: 5}, true},
		&RecordStorage{[]HuntStorage{{9, Storage{128, 2, 3}}}},
		&RecordUpgradeWait{1, 2},
		&SetReplicas{5},
		&SetSite{Site{"https://a.example", true}, Site{"https://b.example", true}},
		&SetListings{[]HuntListing{{9, hash, Listing{Public: true, Title: []byte("title")}}}},
		&TrashHunt{now, fsm.HuntRef{ID: "h", Incarnation: 9}, 3, true},
		&RemoveWebhook{"w1"},
		&BeginRotation{generation},
		&SetKeys{Keys{Switching, generation, &Generation{Number: 1}}},
		&PublishSplit{Seed{1, 99}, 40_000, []fsm.NodeID{"01NODE", "02NODE"}, "02NODE"},
		&FinishSplit{2},
		&RestorePartition{2, 40_000, []fsm.Replica{{Node: "01NODE", Incarnation: 9}}, "01NODE"},
		&Audited{goldenAct, &RemoveWebhook{"w1"}},
		&Audited{goldenAct, nil},
		&RecordBackup{
			Backup{"b1", now, now + 1, "01NODE", "s3://b/p", 4096, hash, true, 3, 1, []BackupPartition{{7, 1000, 2}}},
		},
		&RecordBackupFailure{BackupFailure{"b2", now, "01NODE", "disk full"}},
		&SetWebhookProgress{"w1", []byte("progress")},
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
			Hunt: &Hunt{
				"h", 2, 3, 1, "open", "rain",
				[32]byte{1},
				[32]byte{7},
				4, 5,
				fsm.Pauses{{From: 3, Until: 4}, {From: 5, Until: fsm.Never}},
				Freeze{true, 6, 7, true},
				rewind,
				"token/a", DefaultBudget, true,
				fsm.Layout{Home: 7, Pinned: []fsm.Slot{3, 300}, Used: 9},
				3,
				Listing{},
				Run{"first", 2, "key", [32]byte{1}},
				true, 2, "b", true,
				0, 0, "", "",
				Storage{},
				0, false,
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
		&AddMember{2, Member{ID: "n1", Name: "one", Address: "b:1"}, "join"},
		&SetTargets{[]TargetChange{{0, 1, []DesiredReplica{{"n1", true}, {"n0", false}}, "n1", nil}}},
		&MarkBootstrapped{[]fsm.PartitionID{0}},
		&PutChunk{hash, len(doc), 0, doc, "", 0},
		&PutChunk{[32]byte{1}, 100, 0, []byte("a part"), "", 0},
		&CreateHunt{Now: 3, Hunt: "gone", Hash: hash, Salt: [32]byte{7}, State: "draft"},
		&CreateHunt{Now: 3, Hunt: "here", Hash: hash, Salt: [32]byte{7}, State: "open", Creator: "token/a"},
		&AddNotice{fsm.HuntRef{ID: "here", Incarnation: 2}, Notice{4, "k1", []byte("body")}},
		&AddWebhook{Webhook{"w1", 2, []byte("config"), []byte("progress"), "admin"}},
		&CreateSession{"admin", Session{hash, hash, 4, 0}},
		&Audited{goldenAct, &DeleteHunt{4, "gone", 0, 0}},
		&RecordBackup{Backup{"b1", 4, 5, "n0", "/backups", 4096, hash, true, 3, 1, []BackupPartition{{0, 10, 1}}}},
		&RecordBackupFailure{BackupFailure{"b2", 6, "n0", "disk full"}},
		&Recover{[]Recovery{{0, 3, fsm.Replica{Node: "n1", Incarnation: 7}}}},
		&RegisterSnapshots{[]Snapshot{{0, fsm.Replica{Node: "n1", Incarnation: 8}, 10, 1, 11, 5}}},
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
	number := numberOf(&ForgetDeleted{})
	fields := wire.Marshal(&ForgetDeleted{9})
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
