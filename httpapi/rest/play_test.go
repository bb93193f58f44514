package rest

import (
	"encoding/json"
	"reflect"
	"testing"

	"cairn/fsm"
)

func TestBatchResultRoundTrip(t *testing.T) {
	left := uint32(2)
	for _, want := range []BatchResult{
		{LineKey: "k", Error: &Problem{Type: "t", Title: "T", Status: 404, Code: "not_found", Detail: "d"}},
		{LineKey: "", Error: &Problem{Type: "t", Title: "T", Status: 400, Code: "invalid"}},
		{
			LineKey: "k", Submission: &Submission{
				Submission: "7", Key: "k", Verdict: "correct", AttemptsLeft: &left, Unlocked: []fsm.ClueID{"a"},
			},
		},
	} {
		b, err := json.Marshal(want)
		if err != nil {
			t.Fatal(err)
		}
		var got BatchResult
		if err := json.Unmarshal(b, &got); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s came back as %+v, %v", b, got, err)
		}
	}
}
