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
	"cairn/fsm/feature"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
	"cairn/fsm/wire"
)

// goldenVersion is the version of the encodings that this release writes. After
// a release, a change must raise it and keep the released files readable.
const (
	firstGoldenVersion = 1
	goldenVersion      = 1
	// answersVersion is goldenVersion for the results of commands and queries, which are not stored. In version 2, the
	// result of a wrong guess no longer has the optional field 82.
	answersVersion = 2
	// goldenLevel is the feature level at which the files were written. Every later release must write the same
	// bytes at that level.
	goldenLevel = feature.Oldest
)

// golden reads testdata/golden/game/v<version>/<name>.hex; with -update it
// writes the file of this release's version first.
func golden(t *testing.T, version int, name string, now []byte) []byte {
	t.Helper()
	path := filepath.Join("../../testdata/golden/game", fmt.Sprintf("v%d", version), name+".hex")
	current := goldenVersion
	if name == "answers" {
		current = answersVersion
	}
	if *update && version == current {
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

func goldenRules() *rules.Hunt {
	return &rules.Hunt{
		State: rules.Open,
		HuntSettings: rules.HuntSettings{
			StartsAt:         epoch,
			EndsAt:           epoch + 3_600_000_000,
			UnrankedAfterEnd: true,
			FinishClue:       "gate",
			TimePrecision:    time.Millisecond,
		},
		Registration: true,
		Ranking:      []rules.Criterion{rules.ByFinish, rules.BySolves, rules.ByPoints, rules.BySolveTime},
		Opened:       epoch - 5, FinishRequired: true, Revoked: []fsm.ClueID{"lost"},
		Deleted:   []rules.Clue{{ID: "former", ClueSettings: rules.ClueSettings{Points: 4}}},
		Divisions: []rules.Division{{ID: "north", Rounds: []string{"one", "two"}, Limit: time.Hour}, {ID: "south"}},
		Clock: rules.Clock{
			Enabled: true, TeamStart: true, Limit: time.Hour, Grace: time.Minute, LatePoints: 2, LatePer: time.Second,
			LateMax: time.Hour,
		},
		Pauses:    fsm.Pauses{{From: epoch - 2, Until: epoch - 1}},
		Routes:    []rules.Route{{Round: "two", Open: 2, Spread: true}},
		StartKeys: 3,
		Clues: []rules.Clue{
			{
				ID: "start", Round: "one", ClueSettings: rules.ClueSettings{Points: 10}, Limit: 3,
				Hints: []rules.Hint{
					{ID: "h1", Cost: 3, Penalty: time.Minute, After: time.Microsecond},
					{ID: "h2", At: epoch + 1, Requires: "h1"},
				},
			},
			{
				ID:           "gate",
				ClueSettings: rules.ClueSettings{Points: 1_000_000},
				Wrong:        rules.WrongAnswer{Cost: 1, Penalty: time.Minute, IfSolved: true},
				Cooldown:     rules.Cooldown{After: 1, Base: time.Second, Max: time.Minute, FactorPercent: 150},
				Unlock: rules.Cond{Op: rules.All, Of: []rules.Cond{
					{Op: rules.Solved, Clue: 0},
					{Op: rules.Any, Of: []rules.Cond{{Op: rules.Solved, Clue: 0}, {Op: rules.Always}}},
					{
						Op: rules.AtLeast, K: 1,
						Of: []rules.Cond{{Op: rules.Solved, Clue: 1}, {Op: rules.Solved, Clue: 0}},
					},
				}},
			},
			{
				ID:    "well",
				Round: "two",
				ClueSettings: rules.ClueSettings{
					ClosesAt: epoch + 60_000_000,
					Skip:     &rules.Skip{After: time.Microsecond, Cost: 2, Penalty: time.Minute},
				},
				Unlock: rules.Cond{Op: rules.Any, Of: []rules.Cond{
					{Op: rules.SinceStart, Delay: time.Second},
					{Op: rules.SinceSolve, Clue: 1, Delay: time.Minute},
					{Op: rules.SinceUnlock, Clue: 1, Delay: time.Hour},
					{Op: rules.AtTime, At: epoch + 9_000_000},
					{Op: rules.MinScore, K: 20},
					{Op: rules.MinSolves, K: 2},
				}},
			},
			{ID: "mill", Round: "two", Staff: true, Unlock: rules.Cond{Op: rules.Solved, Clue: 2}},
			{ID: "vault", ClueSettings: rules.ClueSettings{KeyCost: 2, GivesKeys: 1}},
			{ID: "oak", Arrive: rules.ArriveByStation},
			{ID: "quiz", Limit: 1, Continues: true},
		},
		Prizes: []rules.Prize{{ID: "mug", Clue: "start", Count: 5, Codes: true}}, Recovered: 1,
	}
}

type timedOperation struct {
	Now     fsm.Time
	Command operation
}

// goldenCommands has every kind of command.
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
	scan := Submit{
		Envelope: other("pink", "k1"), Answer: "code", Target: "mill", Match: Correct,
		Others: []Target{{Clue: "start", Match: Correct, Reply: "go on", Part: 1}, {Clue: "oak", Match: Arrived}},
	}
	scan.Version = 2
	rejudge := red("k1")
	rejudge.Version = 2
	const later = epoch + 2_000_000
	prize := prizeCommands(other("pink", ""), 2)
	ledger := other(mugLedger.Team, "")

	// One team goes on after a wrong answer, writes a poem for the judges, and reports a guess after the end.
	const afterEnd = epoch + 4*3_600_000_000
	miss := Submit{Envelope: other("lime", "k1"), Clue: "quiz", Match: Wrong, Answer: "no", Digest: 1}
	miss.Version = 2
	poem := Submit{Envelope: other("lime", "k2"), Clue: "start", Match: Correct, Answer: "Roses", Form: view.FormText}
	poem.Version = 2
	return []timedOperation{
		{epoch, partition.Init(7, fsm.Range{First: 0, Last: fsm.Slots - 1}, 5)},
		{epoch, partition.InstallHunt("h", 300, 2, fsm.Layout{}, rules)},
		{
			epoch, &CreateTeam{
				Envelope: red("make"), Public: true, Name: "Röd", Kind: view.Normal, Division: "north", Position: 3,
				TimeLimit: time.Second,
			},
		},
		{epoch, &Start{Envelope: red("go"), Player: "ann"}},
		{epoch + 1, &RotateToken{Envelope: red("turn"), JoinCode: "sealed 1"}},
		{epoch + 1, &ReplaceJoinCode{Envelope: red("code"), JoinCode: "sealed 2"}},
		{epoch + 1, &nudge},
		{later, &TakeHint{Envelope: red("k1"), Clue: "start", Hint: "h1", Player: "bob"}},
		{later, &Tick{Envelope: red("")}},
		{later, &ImportVisits{Envelope: red(""), Visits: someVisits}},
		{later, &SkipClue{Envelope: red("k1"), Clue: "well", Player: "bob"}},
		{later, &right},
		{later, &wrong},
		{
			later, &Rejudge{
				Envelope: rejudge, Clue: "start", Mark: view.Mark{Seq: 8, At: later},
				Right: []RightGuess{{5, 1}}, Revoke: true,
				Wrong: []uint32{8},
			},
		},
		{later, &Adjust{Envelope: red("k1"), Kind: view.AdjustUnsolve, Clue: "start", Reason: "shared"}},
		{later, &Adjust{Envelope: red("k2"), Kind: view.AdjustPoints, Value: -2, Reason: "late"}},
		{later, &Undo{Envelope: red("k1"), ID: 1, Reason: "a mistake"}},
		{later, &PatchTeam{
			Envelope: red("patch"), Name: new("Red"), Kind: new(view.Test), Status: new(view.Hidden),
			Division: new("south"), Meta: new(`{"a":1}`), Reason: "because",
			StartsAt: new(epoch), TimeLimit: new(time.Second / 2),
		}},
		{later, &PatchTeam{Envelope: red(""), Kind: new(view.Normal), Status: new(view.Active)}},
		{later, &Ask{Envelope: red("k1"), Clue: "start", Text: "Which door?", Player: "ann"}},
		{
			later, &Claim{
				Envelope: red("k1"), Item: view.ItemRef{Seq: 16},
				Judge: view.Judge{Token: "t1", Name: "Ada", Organizer: true}, TakeOver: true,
			},
		},
		{
			later, &Decide{
				Envelope: red("k1"), Item: view.ItemRef{Seq: 16}, Action: ActionAnswer,
				Judge: view.Judge{Token: "t1", Name: "Ada", Organizer: true},
				Text:  "The red one.",
			},
		},
		{later, &ImportTeam{Envelope: other("blue", ""), JoinCode: "sealed 3", Excerpt: Excerpt{
			Clues: []ExcerptClue{{ID: "former"}},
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
		{later, &CreateTeam{Envelope: other("gray", "make"), Name: "Gray", Division: "south"}},
		{later, &CreateTeam{Envelope: other("pink", "make"), Kind: view.Guest, Division: "south", StartsAt: later}},
		{later, &ShiftStart{Envelope: other("pink", "shift"), By: -time.Second}},
		{later, &SetPageState{Envelope: other("pink", "page"), Clue: "start", Data: []byte("[1]")}},
		{later, &scan},
		{later, &BuyClue{Envelope: other("pink", "k1"), Clue: "vault", Player: "bo"}},
		{later, &Adjust{
			Envelope: other("pink", "k1"), Kind: view.AdjustSolve, Clue: "start", Reason: "r", At: later - 1,
		}},
		{later, &Adjust{Envelope: other("pink", "k2"), Kind: view.AdjustSolve, Clue: "gate", Reason: "r"}},
		{later, &ConfirmPack{Envelope: other("pink", ""), PackVersion: 2}},
		{later, &TakeHint{
			Envelope: other("pink", "k3"), Clue: "start", Hint: "h1", VerifiedAt: later - 1,
			VerifiedContact: Contact{At: epoch, Phone: 7},
		}},
		{later, prize[0]},
		{later, prize[1]},
		{later, prize[2]},
		{later, prize[3]},
		{later, prize[4]},
		{later, prize[5]},
		{later, &AwardPrize{Envelope: ledger, Winner: view.Claimant{Team: "red", Generation: 1}, ChosenUnder: 2}},
		{later, &ForgetAddresses{Envelope: ledger, Teams: []fsm.TeamID{"pink"}, Before: epoch}},
		{later, prize[6]},
		{later, &CreateTeam{Envelope: other("lime", "make"), Name: "Lime", Division: "south", StartsAt: later}},
		{later, &RecordJoin{Envelope: other("lime", "")}},
		{later, &ReportPhone{Envelope: other("lime", "report"), Phone: "p", Player: "li"}},
		{later, &miss},
		{later, &poem},
		{later, &HidePhoto{Envelope: other("lime", "k3"), Item: view.ItemRef{Seq: 4}}},
		{later, &DeleteTeam{Envelope: other("gray", "drop")}},
		{later, &RestoreTeam{
			Envelope: other("teal", ""), IfVersion: scan.Version, History: []byte{0xa0},
			Part: JournalPart{Records: []partition.Record{recordOfEvent(&deleted{generation: 2})}},
		}},
		{afterEnd, &RecordLate{Envelope: other("lime", "k4"), Clue: "gate", Answer: "yes", ClaimedAt: later + 1}},
		{afterEnd, &DecideLate{Envelope: other("lime", "k5"), IDs: []uint32{6}, Accepted: true}},
		{afterEnd, &AcceptClaims{Envelope: other("lime", ""), Since: 6}},
		{afterEnd + 1, partition.DeleteHunt("gone", 4)},
		{afterEnd + 2, partition.ConsistencyCheck()},
	}
}

func goldenBatch(rules []byte) *batch {
	b := &batch{level: goldenLevel}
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
func goldenValues(t testing.TB, m *machine) []any {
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
	inbox := m.Inbox(ref, view.ListInbox{Closed: true, Limit: 1})
	item, err := m.Item(ref, "red", view.ItemRef{Seq: inbox.Items[0].Key.Seq})
	if err != nil {
		t.Fatal(err)
	}
	return []any{
		&inbox, item, &view.ListInbox{Closed: true, Kind: new(view.KindPhoto), After: &item.Key, Limit: 5},
		&timeline[0], &view.HintResult{
			Clue: "start", Hint: "h1", Cost: 3, Penalty: fsm.Duration(time.Minute), Score: -3,
			At: epoch, Replayed: true,
		},
		&view.Adjustment{
			ID: 1, Kind: view.AdjustTime, Clue: "start", Value: 5, Reason: "late", At: epoch, Points: -1, Score: 2,
			Undone: true, Replayed: true, PlayedAt: epoch - 1,
		},
		&view.Purchase{Clue: "vault", KeyCost: 2, Keys: 1, Replayed: true},
		&view.SkipResult{
			Clue: "well", Cost: 2, Penalty: fsm.Duration(time.Minute), Score: -5,
			Unlocked: []fsm.ClueID{"mill"}, Replayed: true,
		},
		&view.GuessPage{
			Teams: []view.TeamGuesses{
				{
					Team: "red",
					Guesses: []view.RecordedGuess{
						{
							Seq: 5, Clue: "start", Answer: "almost", Position: view.Position{},
							AcceptedFor: []fsm.ClueID{"start"},
						},
					}, Mark: view.Mark{Seq: 8, At: epoch},
				},
			}, More: true,
		},
		&view.FeedPage{
			Rows: []view.FeedRow{
				{Position: view.FeedPosition{At: epoch, Team: "red", Seq: 5}, TeamName: "Red", Submission: list[0]},
			}, Next: &view.FeedPosition{At: epoch, Team: "red", Seq: 4},
		},
		&view.ClueChange{
			Changed: true, Team: "red", Name: "Red", Clue: "start", Before: view.CompletionPartial,
			After: view.CompletionSolved, At: epoch, Answer: "almost", Points: 10,
		},
		team, &list[0], new(m.Board("h", 300, "", nil, 10)), new(m.Stats("h", 300)),
		&view.Place{Key: view.RankKey{-1, 2, 3, 4}, Team: "red"},
		&view.Valuation{
			Cutoff: epoch,
			Clues:  []view.ClueValue{{ID: "start", Value: 7, Bonuses: []view.Bonus{{Team: "red", Points: 3}}}},
		},
		&view.ClueSolves{ID: "start", Count: 2, First: []view.FirstSolve{{At: epoch, Team: "red"}}},
		&view.ScorePoint{At: epoch, Score: -4},
		&view.Starts{Teams: 2, First: epoch, Last: epoch + 1},
	}
}

// TestGolden checks that the files of every version can still be read, and that
// this release writes exactly the files of its own version.
func TestGolden(t *testing.T) {
	for version := firstGoldenVersion; version <= goldenVersion; version++ {
		// Deflate's output depends on the Go release, so use the file's bytes.
		compiled := golden(t, version, "rules", goldenRules().Encode())
		if got, err := rules.Decode(compiled); err != nil || !reflect.DeepEqual(got, goldenRules()) {
			t.Errorf("v%d: rules are %+v, %v", version, got, err)
		}
		b, m := goldenBatch(compiled), newMachine()
		apply(t, m, b)
		for name, now := range map[string][]byte{"entry": b.Bytes(), "snapshot": snapshot(t, m.Freeze())} {
			if want := golden(t, version, name, now); version == goldenVersion && !bytes.Equal(now, want) {
				t.Errorf("%s is encoded as %x", name, now)
			}
		}
		cmds, err := partition.Decode(golden(t, version, "entry", b.Bytes()))
		var got []timedOperation
		for _, c := range cmds {
			c.Command.Level = 0 // set by batch
			got = append(got, timedOperation{c.Now, decode(&c.Command)})
		}
		if err != nil || !reflect.DeepEqual(got, goldenCommands(compiled)) {
			t.Errorf("v%d: commands are %+v, %v", version, got, err)
		}
		image := golden(t, version, "snapshot", snapshot(t, m.Freeze()))
		if back, err := restore(bytes.NewReader(image)); err != nil || back.Hash() != m.Hash() {
			t.Errorf("v%d: the snapshot restores to a different state (%v)", version, err)
		}
	}
}

// TestGoldenAnswers checks that this release sends exactly the results of its own version, and reads the results of
// commands from every earlier version alike.
func TestGoldenAnswers(t *testing.T) {
	compiled := golden(t, goldenVersion, "rules", goldenRules().Encode())
	m := newMachine()
	results := apply(t, m, goldenBatch(compiled))
	var w wire.Writer
	for _, res := range results {
		partition.AppendResult(&w, &res)
	}
	commandBytes := len(w.B)
	for _, v := range goldenValues(t, m) {
		w.Bytes(wire.Marshal(v))
	}
	if !bytes.Equal(w.B, golden(t, answersVersion, "answers", w.B)) {
		t.Errorf("the answers are encoded as %x", w.B)
	}

	for version := firstGoldenVersion; version < answersVersion; version++ {
		r := wire.Reader{B: golden(t, version, "answers", nil)}
		for i, cmd := range goldenCommands(compiled) {
			old := partition.ReadResult(&r)
			if _, isGuess := cmd.Command.(*Submit); isGuess && old.Err == nil {
				old.Body = EncodeResult(must(DecodeResult[view.Submission](old.Body)))
			}
			if !reflect.DeepEqual(old, results[i]) {
				t.Errorf("v%d: result %d is %+v, want %+v", version, i, old, results[i])
			}
		}
		if !bytes.Equal(r.B, w.B[commandBytes:]) {
			t.Errorf("v%d: the results of queries differ", version)
		}
	}
}
