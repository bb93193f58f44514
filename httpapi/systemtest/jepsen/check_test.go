package jepsen

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"cairn/fsm"
)

// audited scales the times of ops to seconds and appends an audit in which three nodes return the
// given results for team a.
func audited(ops []Op, results ...Result) []Op {
	for i := range ops {
		ops[i].Call, ops[i].Return = ops[i].Call*time.Second, ops[i].Return*time.Second
	}
	var timeline []Entry
	for _, r := range results {
		timeline = append(timeline, r.entry())
	}
	e := &history{histories: map[fsm.TeamID][]*Op{"a": {{Outcome: OK, Timeline: timeline}}}, teams: []fsm.TeamID{"a"}}
	for n := range 3 {
		ops = append(
			ops, Op{
				Node: n, Kind: History, Team: "a", Outcome: OK, Results: results, Timeline: timeline,
				Call: 100 * time.Second, Return: 101 * time.Second,
			},
			Op{
				Node: n, Kind: FinalBoard, Outcome: OK, Board: e.board(), Call: 100 * time.Second,
				Return: 101 * time.Second,
			},
		)
	}
	return append(ops, Op{
		Kind: Hashes, Outcome: OK, Hashes: []Hash{{0, "a", "x"}, {0, "b", "x"}}, Call: 102 * time.Second,
		Return: 103 * time.Second,
	})
}

// TestCheckersOnHandwrittenHistories covers violations that depend on timing, which the fake
// cluster does not produce.
func TestCheckersOnHandwrittenHistories(t *testing.T) {
	solved := Result{
		Number: 1, Key: "k", Clue: "free", Answer: right, Verdict: "correct", At: 5, Version: 1, Points: points[free],
		Score: points[free], Solves: 1,
	}
	again := solved
	again.Replayed = true
	submit := func(from, to time.Duration, r *Result, o Outcome) Op {
		return Op{
			Kind: Submit, Team: "a", Clue: "free", Answer: right, Key: "k", Call: from, Return: to,
			Outcome: o, Result: r,
		}
	}
	board := func(from time.Duration, rows ...Row) Op {
		return Op{Kind: ReadBoard, Outcome: OK, Call: from, Return: from + 1, Board: rows}
	}
	hunt := func(kind Kind, at time.Duration, version uint64, number int) Op {
		return Op{
			Kind: kind, Outcome: OK, Version: version, BaseVersion: version - 1, Number: number, Call: at,
			Return: at + 1,
		}
	}
	table := func(at time.Duration, node, life int, version uint64, epochs ...uint64) Op {
		return Op{
			Kind: ReadTable, Node: node, Outcome: OK, Call: at, Return: at + 1, Table: &Table{life, version, epochs},
		}
	}
	one := Row{1, "a", points[free], 1, 5}
	judged := func(answer string, version uint64) Result {
		return Result{
			Number: 1, Key: "k", Clue: "dated-1", Answer: answer, Verdict: "correct", At: 5, Version: version,
			Points: points[dated], Score: points[dated], Solves: 1,
		}
	}
	dates := func(r Result) []Op { // version 2 comes from an edit whose response was lost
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
		"valid history": {"", audited([]Op{submit(1, 2, &solved, OK), board(3, one), hunt(ReadHunt, 4, 1, 0)}, solved)},
		"a write reported as not applied is visible before its retry": {"linear", audited([]Op{
			submit(1, 2, nil, NotApplied), board(3, one), submit(5, 6, &again, OK),
		}, solved)},
		"the points go to another team": {
			"linear", audited([]Op{submit(1, 2, &solved, OK), board(3, Row{1, "b", points[free], 1, 5})}, solved),
		},
		"points appear and disappear": {
			"linear", audited([]Op{submit(1, 20, &solved, OK), board(3, one), board(5)}, solved),
		},
		"valid history with an edit of unknown outcome":          {"", audited(dates(lost), lost)},
		"a wrong answer is accepted under an unobserved version": {"linear", audited(dates(never), never)},
		"a submission is judged by a version that does not exist": {
			"versions", audited([]Op{submit(1, 2, &phantom, OK), hunt(ReadHunt, 4, 1, 0)}, phantom),
		},

		"an edit is lost": {
			"versions", audited([]Op{hunt(ReadHunt, 1, 1, 0), hunt(Edit, 3, 2, 1), hunt(ReadHunt, 9, 1, 0)}),
		},
		"the table regresses after a full restart": {
			"table", audited([]Op{table(1, 0, 1, 50, 9), table(99, 0, 2, 3, 1), table(99, 1, 2, 3, 1)}),
		},
		"one table version has two contents": {
			"table", audited([]Op{table(1, 0, 1, 3, 1), table(1, 1, 1, 3, 2)}),
		},
		"valid history of a table that grows": {
			"", audited([]Op{table(1, 0, 1, 3, 1), table(3, 0, 1, 4, 2, 2), hunt(ReadHunt, 4, 1, 0)}),
		},
		"the table loses a partition": {
			"table", audited([]Op{table(1, 0, 1, 3, 1, 1), table(3, 0, 1, 4, 2)}),
		},
		"only one replica reports a hash": {
			"hashes", append(audited(nil), Op{Kind: Hashes, Outcome: OK, Hashes: []Hash{{0, "a", "x"}}}),
		},
		"an internal error": {
			"responses",
			audited([]Op{{Kind: ReadTeam, Team: "a", Outcome: Unknown, Code: "internal", Call: 1, Return: 2}}),
		},
	} {
		t.Run(name, func(t *testing.T) {
			results := Check(tt.ops, "")
			if all := Findings(results); tt.by == "" && len(all) > 0 {
				t.Errorf("unexpected findings: %q", all)
			}
			i := slices.IndexFunc(results, func(v CheckResult) bool { return v.Checker == tt.by })
			if tt.by != "" && len(results[i].Findings) == 0 {
				t.Errorf("%s found nothing; all findings: %q", tt.by, Findings(results))
			}
		})
	}
}

// expiringKeys is a fake cluster that remembers an idempotency key for only a second.
type expiringKeys struct {
	*fakeCluster
	seen map[string]time.Time
}

func (f *expiringKeys) Submit(
	ctx context.Context, n int, id fsm.TeamID, clue fsm.ClueID, answer, key string,
) (Result, error) {
	f.mu.Lock()
	if f.seen[key].IsZero() {
		f.seen[key] = time.Now()
	} else if time.Since(f.seen[key]) > time.Second {
		delete(f.team(id).keys, key)
	}
	f.mu.Unlock()
	return f.fakeCluster.Submit(ctx, n, id, clue, answer, key)
}

// TestOldKeysAreSentAgain checks that the workload retries keys late enough to expose a cluster
// that expires them.
func TestOldKeysAreSentAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ops := runWorkload(t, &expiringKeys{newFakeCluster(""), map[string]time.Time{}})
		if len(Findings(Check(ops, ""))) == 0 {
			t.Error("the checkers found nothing")
		}
	})
}

// TestRepeatedDocument checks that only the repair of a wrong time explains two versions of one edit.
func TestRepeatedDocument(t *testing.T) {
	for _, tt := range []struct {
		fault    string
		acked    uint64
		numbers  map[uint64]int
		findings int
	}{
		{"clock", 2, map[uint64]int{2: 1, 3: 1}, 0},
		{"crash", 2, map[uint64]int{2: 1, 3: 1}, 1},
		{"clock", 2, map[uint64]int{2: 1, 3: 2, 4: 1}, 1},
		{"clock", 3, map[uint64]int{3: 1}, 1},
	} {
		e := &history{numbers: tt.numbers, ops: []Op{
			{Kind: Fault, Text: tt.fault},
			{Kind: Edit, Outcome: OK, Number: 1, BaseVersion: 1, Version: tt.acked},
		}}
		if got := e.checkEdits(); len(got) != tt.findings {
			t.Errorf("%+v: %q", tt, got)
		}
	}
}

// TestLinearOnSmallHistories checks the checker "linear" on the smallest histories that are linearizable or not.
func TestLinearOnSmallHistories(t *testing.T) {
	// wrong returns the result of the team's nth submission, if all of them are wrong answers.
	wrong := func(n int, key string) Result {
		return Result{Number: n, Key: key, Clue: "free", Answer: key, Verdict: "incorrect", Attempts: n, Version: 1}
	}
	acked := func(call, end time.Duration, r Result) Op {
		return Op{
			Kind: Submit, Team: "a", Clue: r.Clue, Answer: r.Answer, Key: r.Key, Call: call, Return: end,
			Outcome: OK, Result: &r,
		}
	}
	// read returns a read of the team that shows the given number of wrong answers.
	read := func(call, end time.Duration, attempts int) Op {
		var s teamState
		s.clues[free].attempts = attempts
		return Op{Kind: ReadTeam, Team: "a", Call: call, Return: end, Outcome: OK, State: new(s.view())}
	}

	first, second := wrong(1, "k1"), wrong(2, "k2")
	lost := acked(1, 2, first)
	lost.Outcome, lost.Result = Unknown, nil
	solved := first
	solved.Answer, solved.Verdict, solved.Attempts = right, "correct", 0
	solved.Points, solved.Score, solved.Solves = points[free], points[free], 1

	for name, tt := range map[string]struct {
		ops          []Op
		recorded     []Result // according to the audit
		linearizable bool
	}{
		"in order":               {[]Op{acked(1, 2, first), acked(3, 4, second)}, nil, true},
		"at once":                {[]Op{acked(1, 4, second), acked(2, 3, first)}, nil, true},
		"one number twice":       {[]Op{acked(1, 2, first), acked(3, 4, wrong(1, "k2"))}, nil, false},
		"backwards":              {[]Op{acked(1, 2, second), acked(3, 4, first)}, nil, false},
		"a read of the past":     {[]Op{acked(1, 2, first), read(3, 4, 0)}, nil, false},
		"lost, and never seen":   {[]Op{lost, read(3, 4, 0)}, nil, true},
		"lost, and seen":         {[]Op{lost, read(3, 4, 1)}, []Result{first}, true},
		"lost, seen and unseen":  {[]Op{lost, read(3, 4, 1), read(5, 6, 0)}, []Result{first}, false},
		"solved":                 {[]Op{acked(1, 2, solved)}, nil, true},
		"solved and not noticed": {[]Op{acked(1, 2, solved), acked(3, 4, second)}, nil, false},
	} {
		findings := checkLinear(newHistory(audited(tt.ops, tt.recorded...)), "")
		if (len(findings) == 0) != tt.linearizable {
			t.Errorf("%s: the findings are %q, want linearizable %t", name, findings, tt.linearizable)
		}
	}
}
