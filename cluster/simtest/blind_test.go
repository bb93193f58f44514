package simtest

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"cairn/fsm"
)

// audited is a history in seconds, with the audit of three nodes that tell these results of
// team a.
func audited(ops []Op, results ...Result) []Op {
	for i := range ops {
		ops[i].Call, ops[i].Return = ops[i].Call*time.Second, ops[i].Return*time.Second
	}
	e := &evidence{histories: map[fsm.TeamID][]*Op{"a": {{Outcome: OK, Results: results}}}, teams: []fsm.TeamID{"a"}}
	for n := range 3 {
		ops = append(
			ops, Op{Node: n, Kind: History, Team: "a", Outcome: OK, Results: results, Call: 100 * time.Second, Return: 101 * time.Second},
			Op{Node: n, Kind: FinalBoard, Outcome: OK, Board: e.board(), Call: 100 * time.Second, Return: 101 * time.Second},
		)
	}
	return append(ops, Op{Kind: Hashes, Outcome: OK, Hashes: []Hash{{0, "a", "x"}, {0, "b", "x"}}, Call: 102 * time.Second, Return: 103 * time.Second})
}

// TestHistoriesAreConvicted: what no toy does, since it is about when things happen.
func TestHistoriesAreConvicted(t *testing.T) {
	solved := Result{Number: 1, Key: "k", Clue: "free", Answer: right, Verdict: "correct", At: 5, Version: 1, Points: points[free], Score: points[free], Solves: 1}
	again := solved
	again.Replayed = true
	submit := func(from, to time.Duration, r *Result, o Outcome) Op {
		return Op{Kind: Submit, Team: "a", Clue: "free", Answer: right, Key: "k", Call: from, Return: to, Outcome: o, Result: r}
	}
	board := func(from time.Duration, rows ...Row) Op {
		return Op{Kind: ReadBoard, Outcome: OK, Call: from, Return: from + 1, Board: rows}
	}
	hunt := func(kind Kind, at time.Duration, version uint64, number int) Op {
		return Op{Kind: kind, Outcome: OK, Version: version, BaseVersion: version - 1, Number: number, Call: at, Return: at + 1}
	}
	look := func(at time.Duration, node, life int, version uint64, epochs ...uint64) Op {
		return Op{Kind: ReadTable, Node: node, Outcome: OK, Call: at, Return: at + 1, Table: &Table{life, version, epochs}}
	}
	one := Row{1, "a", points[free], 1, 5}
	judged := func(answer string, version uint64) Result {
		return Result{Number: 1, Key: "k", Clue: "dated-1", Answer: answer, Verdict: "correct", At: 5, Version: version, Points: points[dated], Score: points[dated], Solves: 1}
	}
	dates := func(r Result) []Op { // the second version is of an edit whose answer was lost
		op := submit(20, 21, &r, OK)
		op.Clue, op.Answer = r.Clue, r.Answer
		return []Op{
			hunt(ReadHunt, 1, 1, 0),
			{Kind: Edit, Outcome: Unknown, Number: 1, BaseVersion: 1, Call: 3, Return: 4},
			op,
			hunt(Edit, 30, 3, 2), hunt(ReadHunt, 32, 3, 2),
		}
	}
	lost, never, phantom := judged(datedAnswer(1), 2), judged("wrong ab", 2), solved
	phantom.Version = 99
	for name, tt := range map[string]struct {
		by  string
		ops []Op
	}{
		"nothing is wrong": {"", audited([]Op{submit(1, 2, &solved, OK), board(3, one), hunt(ReadHunt, 4, 1, 0)}, solved)},
		"what was denied shows before it is sent again": {"linear", audited([]Op{
			submit(1, 2, nil, NotApplied), board(3, one), submit(5, 6, &again, OK),
		}, solved)},
		"another team has the points":                         {"linear", audited([]Op{submit(1, 2, &solved, OK), board(3, Row{1, "b", points[free], 1, 5})}, solved)},
		"points show and vanish":                              {"linear", audited([]Op{submit(1, 20, &solved, OK), board(3, one), board(5)}, solved)},
		"nothing is wrong with an edit whose answer was lost": {"", audited(dates(lost), lost)},
		"a wrong answer is right in a version nobody read":    {"linear", audited(dates(never), never)},
		"a version that nobody made judges":                   {"versions", audited([]Op{submit(1, 2, &phantom, OK), hunt(ReadHunt, 4, 1, 0)}, phantom)},
		"an edit is lost":                                     {"versions", audited([]Op{hunt(ReadHunt, 1, 1, 0), hunt(Edit, 3, 2, 1), hunt(ReadHunt, 9, 1, 0)})},
		"a table is lost when all start again":                {"table", audited([]Op{look(1, 0, 1, 50, 9), look(99, 0, 2, 3, 1), look(99, 1, 2, 3, 1)})},
		"one version of the table is two":                     {"table", audited([]Op{look(1, 0, 1, 3, 1), look(1, 1, 1, 3, 2)})},
		"a replica's hash is compared with no other":          {"hashes", append(audited(nil), Op{Kind: Hashes, Outcome: OK, Hashes: []Hash{{0, "a", "x"}}})},
		"an internal error":                                   {"sense", audited([]Op{{Kind: ReadTeam, Team: "a", Outcome: Unknown, Code: "internal", Call: 1, Return: 2}})},
	} {
		t.Run(name, func(t *testing.T) {
			verdicts := Check(tt.ops, "")
			if all := Findings(verdicts); tt.by == "" && len(all) > 0 {
				t.Errorf("convicted: %q", all)
			}
			if i := slices.IndexFunc(verdicts, func(v CheckResult) bool { return v.Checker == tt.by }); tt.by != "" && len(verdicts[i].Findings) == 0 {
				t.Errorf("%s found nothing; all findings: %q", tt.by, Findings(verdicts))
			}
		})
	}
}

// forgetful knows a key for a second only.
type forgetful struct {
	*toy
	seen map[string]time.Time
}

func (f *forgetful) Submit(ctx context.Context, n int, id fsm.TeamID, clue fsm.ClueID, answer, key string) (Result, error) {
	f.mu.Lock()
	if f.seen[key].IsZero() {
		f.seen[key] = time.Now()
	} else if time.Since(f.seen[key]) > time.Second {
		delete(f.team(id).keys, key)
	}
	f.mu.Unlock()
	return f.toy.Submit(ctx, n, id, clue, answer, key)
}

// TestOldKeysAreSentAgain: who forgets keys, and not at once, is convicted.
func TestOldKeysAreSentAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ops := playedOn(t, &forgetful{newToy(""), map[string]time.Time{}})
		if len(Findings(Check(ops, ""))) == 0 {
			t.Error("nobody noticed")
		}
	})
}
