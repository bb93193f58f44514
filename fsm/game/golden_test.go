package game

import (
	"bytes"
	"encoding/hex"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"cairn/fsm"
	"cairn/fsm/partition"
	"cairn/fsm/wire"
)

// goldenVersion is the version of the encodings that this release writes. After
// a release, a change must raise it and keep the released files readable.
const (
	firstGoldenVersion = 1
	goldenVersion      = 1
)

// golden reads testdata/golden/game/v<version>/<name>.hex; with -update it
// writes the file of this release's version first.
func golden(t *testing.T, version int, name string, now []byte) []byte {
	t.Helper()
	path := filepath.Join("../../testdata/golden/game", fmt.Sprintf("v%d", version), name+".hex")
	if *update && version == goldenVersion {
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		var lines strings.Builder
		for b := now; len(b) > 0; b = b[min(32, len(b)):] {
			fmt.Fprintf(&lines, "%x\n", b[:min(32, len(b))])
		}
		if err := os.WriteFile(path, []byte(lines.String()), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	b, err := hex.DecodeString(strings.ReplaceAll(string(text), "\n", ""))
	if err != nil {
		t.Fatal(err)
	}
	return b
}

func goldenRules() *Rules {
	return &Rules{
		State: Open, Starts: epoch, Ends: epoch + 3_600_000_000, Unranked: true, Registration: true,
		Ranking: []Criterion{ByFinish, BySolves, ByPoints, ByLastSolve}, Finish: "gate",
		Clock: ClockRule{
			Enabled: true, TeamStart: true, Limit: time.Hour, Grace: time.Minute, LatePoints: 2, LatePer: time.Second,
		},
		Pauses: fsm.Pauses{{From: epoch - 2, Until: epoch - 1}},
		Routes: []RouteRule{{Round: "two", Open: 2, Spread: true}},
		Clues: []ClueRule{
			{
				ID: "start", Round: "one", Points: 10, Limit: 3,
				Hints: []HintRule{{"h1", 3, time.Minute, time.Microsecond}},
			},
			{
				ID: "gate", Points: 1_000_000,
				Cooldown: Cooldown{1, time.Second, time.Minute, 150}, Unlock: Cond{Op: All, Of: []Cond{
					{Op: Solved, Clue: 0},
					{Op: Any, Of: []Cond{{Op: Solved, Clue: 0}, {Op: Always}}},
					{Op: AtLeast, K: 1, Of: []Cond{{Op: Solved, Clue: 1}, {Op: Solved, Clue: 0}}},
				}},
			},
			{
				ID: "well", Round: "two", Closes: epoch + 60_000_000,
				Skip: &SkipRule{time.Microsecond, 2, time.Minute}, Unlock: Cond{Op: Any, Of: []Cond{
					{Op: SinceStart, Delay: time.Second},
					{Op: SinceSolve, Clue: 1, Delay: time.Minute},
					{Op: SinceUnlock, Clue: 1, Delay: time.Hour},
					{Op: AtTime, At: epoch + 9_000_000},
					{Op: MinScore, K: 20},
					{Op: MinSolves, K: 2},
				}},
			},
			{ID: "mill", Round: "two", Unlock: Cond{Op: Solved, Clue: 2}},
		},
	}
}

type timedOperation struct {
	Now     fsm.Time
	Command operation
}

// goldenCommands has every kind of command, with every field set at least once.
func goldenCommands(rules []byte) []timedOperation {
	red := func(key string) partition.Envelope {
		return partition.Envelope{Hunt: "h", Incarnation: 300, Team: "red", Key: key}
	}
	other := func(team fsm.TeamID, key string) partition.Envelope {
		return partition.Envelope{Hunt: "h", Incarnation: 300, Team: team, Key: key}
	}
	nudge := Submit{
		Envelope: red("k1"), Clue: "start", Match: Nudged, Digest: 0x0123456789abcdef, Answer: "almøst", Reply: "warm",
		Player: "ann", At: epoch + 1, ClaimedAt: epoch,
	}
	nudge.Version, nudge.Generation, nudge.Class = 2, 2, 1
	right := nudge
	right.Match, right.Key, right.Answer, right.At = Correct, "k2", "yes", 0
	wrong := right
	wrong.Match, wrong.Key, wrong.Clue, wrong.Import = Wrong, "k3", "gate", true
	rejudge := red("k1")
	rejudge.Version = 2
	const later = epoch + 2_000_000
	return []timedOperation{
		{epoch, partition.Init(7, fsm.Range{First: 0, Last: fsm.Slots - 1}, 5)},
		{epoch, partition.InstallHunt("h", 300, 2, rules)},
		{
			epoch, &CreateTeam{
				Envelope: red("make"), Public: true, Name: "Röd", Kind: Normal, Division: "north", Position: 3,
				TimeLimit: time.Second,
			},
		},
		{epoch, &Start{Envelope: red("go"), Player: "ann"}},
		{epoch + 1, &RotateToken{Envelope: red("turn"), JoinCode: "sealed 1"}},
		{epoch + 1, &ReplaceJoinCode{Envelope: red("code"), JoinCode: "sealed 2"}},
		{epoch + 1, &nudge},
		{later, &TakeHint{Envelope: red("k1"), Clue: "start", Hint: "h1", Player: "bob"}},
		{later, &Tick{Envelope: red("")}},
		{later, &SkipClue{Envelope: red("k1"), Clue: "well", Player: "bob"}},
		{later, &right},
		{later, &wrong},
		{
			later, &Rejudge{
				Envelope: rejudge, Clue: "start", Mark: Mark{8, later}, Right: []RightGuess{{5, 1}}, Revoke: true,
				Wrong: []uint32{8},
			},
		},
		{later, &Adjust{Envelope: red("k1"), Kind: AdjustUnsolve, Clue: "start", Reason: "shared"}},
		{later, &Adjust{Envelope: red("k2"), Kind: AdjustPoints, Value: -2, Reason: "late"}},
		{later, &Undo{Envelope: red("k1"), ID: 1, Reason: "a mistake"}},
		{later, &PatchTeam{
			Envelope: red("patch"), Name: new("Red"), Kind: new(Test), Status: new(Hidden),
			Division: new("south"), Meta: new(`{"a":1}`), Reason: "because", StartsAt: new(epoch), TimeLimit: new(time.Second / 2),
		}},
		{later, &PatchTeam{Envelope: red(""), Kind: new(Normal), Status: new(Active)}},
		{later, &Ask{Envelope: red("k1"), Clue: "start", Text: "Which door?", Player: "ann"}},
		{later, &Claim{Envelope: red("k1"), Item: ItemRef{Seq: 16}, Judge: Judge{"t1", "Ada", true}, TakeOver: true}},
		{
			later, &Decide{
				Envelope: red("k1"), Item: ItemRef{Seq: 16}, Action: ActionAnswer, Judge: Judge{"t1", "Ada", true},
				Text: "The red one.",
			},
		},
		{later, &ImportTeam{Envelope: other("blue", ""), JoinCode: "sealed 3", Excerpt: Excerpt{
			Clues: []ExcerptClue{{ID: "former", Removed: true, Points: 4}},
			Records: []ExcerptRecord{
				{Key: "make", At: epoch, Events: []Event{{&registered{name: "Blue", opened: epoch}}}},
				{Key: "k1", At: epoch, Score: -1, Events: []Event{{&hintTaken{hint: "h1", cost: 1}}}},
			},
		}}},
		{later, &Erase{Envelope: other("blue", ""), Photos: true, Positions: true, Typed: []fsm.ClueID{"start"}}},
		{later, &ResetTeam{Envelope: other("blue", "again")}},
		{later, &Ask{Envelope: other("blue", "ask"), Text: "Where?", Player: "bo"}},
		{later, &Erase{Envelope: other("blue", ""), Nicknames: true, Questions: true}},
		{later, &Expire{Envelope: other("blue", ""), Now: later, Restored: epoch, MinGeneration: 2}},
		{later, &CreateTeam{Envelope: other("gray", "make"), Name: "Gray"}},
		{later, &DeleteTeam{Envelope: other("gray", "drop")}},
		{later + 1, partition.DeleteHunt("gone", 4)},
		{later + 2, partition.Checkpoint()},
	}
}

func goldenBatch(rules []byte) *batch {
	b := new(batch)
	for _, c := range goldenCommands(rules) {
		b.Add(c.Now, c.Command)
	}
	return b
}

func goldenMachine(t testing.TB) *machine {
	m := newMachine()
	apply(t, m, goldenBatch(goldenRules().Encode()))
	return m
}

// goldenValues has one of each type of result and query response.
func goldenValues(t testing.TB, m *machine) []Value {
	t.Helper()
	team, err := m.Team("h", 300, "red")
	if err != nil {
		t.Fatal(err)
	}
	list, err := m.Submissions("h", 300, "red", 0, 10)
	if err != nil {
		t.Fatal(err)
	}
	timeline, err := m.Timeline("h", 300, "red", 3, 1)
	if err != nil {
		t.Fatal(err)
	}
	ref := fsm.HuntRef{ID: "h", Incarnation: 300}
	inbox := m.Inbox(ref, InboxQuery{Closed: true, Limit: 1})
	item, err := m.Item(ref, "red", ItemRef{Seq: inbox.Items[0].Key.Seq})
	if err != nil {
		t.Fatal(err)
	}
	return []Value{
		&inbox, item, &InboxQuery{true, new(KindPhoto), &item.Key, 5},
		&timeline[0], &HintResult{"start", "h1", 3, time.Minute, -3, epoch, true},
		&Adjustment{1, AdjustTime, "start", 5, "late", epoch, -1, 2, true, true},
		&SkipResult{"well", 2, time.Minute, -5, []fsm.ClueID{"mill"}, true},
		&GuessPage{
			[]TeamGuesses{
				{"red", []RecordedGuess{{5, "start", "almost", Position{}, []fsm.ClueID{"start"}}}, Mark{8, epoch}},
			}, true,
		},
		&FeedPage{[]FeedRow{{FeedPosition{epoch, "red", 5}, "Red", list[0]}}, &FeedPosition{epoch, "red", 4}},
		&ClueChange{true, "red", "Red", "start", CompletionPartial, CompletionSolved, epoch, "almost", 10},
		team, &list[0], new(m.Board("h", 300, "", nil, 10)), new(m.Stats("h", 300)),
		&Place{RankKey{-1, 2, 3, 4}, "red"},
		&Valuation{epoch, []ClueValue{{"start", 7, []Bonus{{"red", 3}}}}},
		&ClueSolves{"start", 2, []FirstSolve{{epoch, "red"}}}, &ScorePoint{epoch, -4},
	}
}

// TestGolden checks that the files of every version can still be read, and that
// this release writes exactly the files of its own version.
func TestGolden(t *testing.T) {
	for version := firstGoldenVersion; version <= goldenVersion; version++ {
		// Deflate's output depends on the Go release, so use the file's bytes.
		rules := golden(t, version, "rules", goldenRules().Encode())
		if got, err := DecodeRules(rules); err != nil || !reflect.DeepEqual(got, goldenRules()) {
			t.Errorf("v%d: rules are %+v, %v", version, got, err)
		}
		b, m := goldenBatch(rules), newMachine()
		var w wire.Writer
		for _, res := range apply(t, m, b) {
			partition.AppendResult(&w, &res)
		}
		for _, v := range goldenValues(t, m) {
			Write(&w, v)
		}
		for name, now := range map[string][]byte{
			"entry": b.Bytes(), "snapshot": snapshot(t, m.Freeze()), "answers": w.B,
		} {
			if want := golden(t, version, name, now); version == goldenVersion && !bytes.Equal(now, want) {
				t.Errorf("%s is encoded as %x", name, now)
			}
		}
		cmds, err := partition.Decode(golden(t, version, "entry", b.Bytes()))
		var got []timedOperation
		for _, c := range cmds {
			got = append(got, timedOperation{c.Now, decode(&c.Command)})
		}
		if err != nil || !reflect.DeepEqual(got, goldenCommands(rules)) {
			t.Errorf("v%d: commands are %+v, %v", version, got, err)
		}
		image := golden(t, version, "snapshot", snapshot(t, m.Freeze()))
		if back, err := restore(bytes.NewReader(image)); err != nil || back.Hash() != m.Hash() {
			t.Errorf("v%d: the snapshot restores to a different state (%v)", version, err)
		}
	}
}
