package jepsen

import (
	"bytes"
	"reflect"
	"strings"
	"testing"
	"time"

	"cairn/cluster/hunt/document"
	"cairn/fsm"
	"cairn/fsm/game"
)

// TestDocumentIsAHunt checks that the quiz is a valid hunt and that the matcher agrees with the
// model.
func TestDocumentIsAHunt(t *testing.T) {
	for _, number := range []int{0, 7, 123} {
		doc, err := document.Parse(Document(number))
		if err != nil {
			t.Fatal(err)
		}
		if NumberOf(doc.Title) != number || doc.ID != HuntID || len(doc.Clues) != clues+len(vaults) {
			t.Errorf("document %d: %q, %s, %d clues", number, doc.Title, doc.ID, len(doc.Clues))
		}
		m := document.NewMatcher(doc)
		for i, id := range clueIDs {
			for _, answer := range []string{
				right, codes[0], codes[1], datedAnswer(number), datedAnswer(number + 1), "wrong ab",
			} {
				want := differs
				if (&history{numbers: map[uint64]int{1: number}}).matchOf(i, answer, 1) == matches {
					want = matches
				}
				s := game.Submit{Clue: id, Answer: answer}
				m.Match(&s)
				got := s.Match
				if (got == game.Correct) != (want == matches) {
					t.Errorf("document %d, clue %s, %q: the matcher returns %v, the model %v",
						number, id, answer, got, want)
				}
			}
		}
	}
}

// TestLogIsReadBack checks the round trip of a log, including a truncated last line.
func TestLogIsReadBack(t *testing.T) {
	var text bytes.Buffer
	log := NewLog(time.Now(), &text)
	over := log.Fault("power loss")
	log.Add(Op{
		Kind: Submit, Outcome: OK, Team: "a", Key: "k",
		Result: &Result{Number: 1, Verdict: "correct", At: fsm.Time(12345)},
	})
	log.Add(Op{Kind: ReadTeam, Outcome: OK, Team: "a", State: &State{Score: 3, Clues: []ClueState{{"free", 1, true}}}})
	over()
	over()
	want, err := log.Ops()
	if err != nil || len(want) != 3 || want[2].Text != "power loss" {
		t.Fatalf("%+v, %v", want, err)
	}
	whole := text.String()
	for _, tail := range []string{"", `{"client":4,"no`} {
		got, err := ReadOps(strings.NewReader(whole + tail))
		if err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("with the tail %q: %+v, %v", tail, got, err)
		}
	}
	if _, err := ReadOps(strings.NewReader("{\n" + whole)); err == nil {
		t.Error("a malformed line in the middle was accepted")
	}
}

// TestOutcomes checks that definite failures are distinguished from unknown outcomes.
func TestOutcomes(t *testing.T) {
	for kind, want := range map[fsm.Kind]Outcome{
		fsm.OutcomeUnknown: Unknown, fsm.Internal: Unknown, fsm.Unavailable: NotApplied, fsm.Overloaded: NotApplied,
		fsm.ClueLocked: Rejected, fsm.AttemptsExhausted: Rejected, fsm.NotFound: Unexpected, fsm.KeyReused: Unexpected,
		fsm.Unauthenticated: Unexpected,
	} {
		if got, code := OutcomeOf(fsm.Errorf(kind, "x")); got != want || code != kind.String() {
			t.Errorf("%v: %v (%s), want %v", kind, got, code, want)
		}
	}
}

// TestSummary checks the counts before, during and between faults.
func TestSummary(t *testing.T) {
	s := time.Second
	ack := func(from, to time.Duration) Op {
		return Op{Kind: Submit, Outcome: OK, Call: from, Return: to, Result: &Result{}}
	}
	ops := []Op{
		ack(0, s), ack(s, 2*s),
		{Kind: Fault, Call: 4 * s, Return: 8 * s},
		{Kind: Fault, Call: 6 * s, Return: 10 * s},
		ack(5*s, 9*s), ack(9*s, 11*s), ack(15*s, 20*s),
		{Kind: ReadTeam, Outcome: Unknown, Return: 16 * s},
		{Kind: ReadTable, Return: 17 * s},
	}
	got := Summarize(ops)
	want := Summary{
		Ops: 6, Acked: 5, Unknown: 1, Faults: 2, Before: 2, Under: 1, Between: 2,
		BeforeRate: 0.5, UnderRate: 1.0 / 6, BetweenRate: 0.2,
	}
	if got != want {
		t.Errorf("%+v, want %+v", got, want)
	}
	by := Tallies(ops)
	if len(by) != 2 || by[Submit] != (Tally{Ops: 5, Acked: 5}) || by[ReadTeam] != (Tally{Ops: 1, Unknown: 1}) {
		t.Errorf("by workload: %+v", by)
	}
	missing := (Minimums{Acked: 6, Under: 1, Faults: 2}).Missing(got)
	if len(missing) != 1 || !strings.Contains(missing[0], "5 submissions acknowledged,") {
		t.Errorf("missing: %q", missing)
	}
}

// TestMissingAuditIsReported checks that a history without an audit fails.
func TestMissingAuditIsReported(t *testing.T) {
	ops := []Op{
		{
			Kind: Submit, Outcome: OK, Team: "a", Key: "k", Clue: "free", Answer: "x",
			Result: &Result{Number: 1, Verdict: "incorrect", Attempts: 1},
		},
	}
	found := strings.Join(Findings(Check(ops, "")), "\n")
	for _, want := range []string{"durable: a: no node returned", "board: the final board was not read"} {
		if !strings.Contains(found, want) {
			t.Errorf("%q is not in %q", want, found)
		}
	}
}

// TestTimeline renders a run with a fault and a finding.
func TestTimeline(t *testing.T) {
	var b bytes.Buffer
	ops := []Op{
		{Kind: Submit, Outcome: OK, Return: time.Second, Result: &Result{}},
		{Kind: Fault, Text: "cut <n1>", Call: time.Second, Return: 3 * time.Second},
		{Kind: Submit, Outcome: Unknown, Return: 2 * time.Second},
	}
	if err := WriteTimeline(&b, "seed 7", ops, []CheckResult{{"durable", []string{"k is lost"}}}); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"cut &lt;n1&gt; (2.0 s)", "durable: k is lost", "1 submissions acknowledged, 1 unknown", `class="unknown"`} {
		if !strings.Contains(b.String(), want) {
			t.Errorf("%q is not in the page", want)
		}
	}
}
