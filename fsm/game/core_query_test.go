package game

import (
	"reflect"
	"testing"

	"cairn/fsm"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
	"cairn/fsm/wire"
)

// FuzzEvaluate checks that no query makes a partition panic.
func FuzzEvaluate(f *testing.F) {
	hunt := fsm.HuntRef{ID: "h", Incarnation: 1}
	red := partition.Envelope{Hunt: "h", Incarnation: 1, Version: 1, Team: "red", Key: "k"}
	rules := rules.Hunt{Ranking: []rules.Criterion{rules.ByPoints}, Clues: []rules.Clue{{ID: "a"}}}
	var b partition.Batch
	b.Add(1, partition.Init(0, fsm.Range{Last: fsm.Slots - 1}, 1))
	b.Add(1, partition.InstallHunt("h", 1, 1, fsm.Layout{}, rules.Encode()))
	b.Add(1, Encode(&CreateTeam{Envelope: red}))
	b.Add(1, Encode(&Submit{Envelope: red, Clue: "a", Answer: "x"}))
	m := partition.New(NewHunt)
	if results, err := m.Apply(b.Bytes()); err != nil || results[3].Err != nil {
		f.Fatal(results, err)
	}
	scope := view.Scope{Hunt: hunt}
	for number := range evaluators {
		for _, arguments := range []map[int]string{{}, {1: "red"}} {
			f.Add(wire.Marshal(Query{Number: number, Scope: scope, Arguments: wire.Marshal(arguments)}))
		}
	}
	f.Add(EncodeQuery(scope, view.ScanGuesses{Team: "red", After: 1, Version: 1}))
	f.Add(EncodeQuery(scope, view.ListFeed{
		Filter: view.FeedFilter{Verdict: new(view.VerdictIncorrect), Before: &view.FeedPosition{At: 2}}, Limit: 1,
	}))
	f.Add(EncodeQuery(scope, PlanRejudges{Version: 1, Teams: []TeamRejudges{{Team: "red", Clues: []Rejudge{
		{Clue: "a", Mark: view.Mark{Seq: 2, At: 1}, Right: []RightGuess{{Seq: 2}}},
	}}}}))
	f.Fuzz(func(_ *testing.T, query []byte) { _, _ = evaluate(m, query) })
}

// TestQueriesAreRegistered also checks the tags of each query and its result.
func TestQueriesAreRegistered(t *testing.T) {
	for method := range reflect.TypeFor[Reader]().Methods() {
		if method.Type.NumIn() != 2 || method.Type.In(1).Name() != method.Name {
			continue
		}
		q := reflect.Zero(method.Type.In(1))
		wire.Marshal(q.Interface())
		wire.Marshal(reflect.Zero(method.Type.Out(0)).Interface())
		if evaluators[uint16(q.MethodByName("Number").Call(nil)[0].Uint())] == nil {
			t.Errorf("%s is not registered", method.Name)
		}
	}
}

func TestBadQueryIsNoClientError(t *testing.T) {
	m := populated(t, 1, 1)
	scope := view.Scope{Hunt: fsm.HuntRef{ID: "h", Incarnation: 1}}
	for name, tc := range map[string]struct {
		query []byte
		want  fsm.Kind
	}{
		"unknown":      {wire.Marshal(Query{Number: 9999}), fsm.Unavailable},
		"malformed":    {[]byte{0xff}, fsm.Internal},
		"no arguments": {wire.Marshal(Query{Number: 1}), fsm.Internal},
		"limit":        {EncodeQuery(scope, view.GetBoard{Limit: -1}), fsm.Internal},
		"verdict": {
			EncodeQuery(scope, view.ListFeed{Filter: view.FeedFilter{Verdict: new(view.Verdict(99))}}), fsm.Internal,
		},
	} {
		if _, err := evaluate(m.Machine, tc.query); err == nil || fsm.KindOf(err) != tc.want {
			t.Errorf("%s: %v, want %v", name, err, tc.want)
		}
	}
}

func evaluate(m *partition.Machine, encoded []byte) ([]byte, error) {
	q, err := DecodeQuery(encoded)
	if err != nil {
		return nil, err
	}
	return q.Evaluate(m)
}
