package load

import (
	"testing"

	"cairn/httpapi/rest"
)

func TestAuditCompares(t *testing.T) {
	acknowledged := verdicts{"a": "correct", "b": "incorrect"}
	a := rest.Submission{Key: "a", Verdict: "correct"}
	b := rest.Submission{Key: "b", Verdict: "incorrect"}
	unacknowledged := rest.Submission{Key: "c", Verdict: "incorrect"}

	for _, tt := range []struct {
		name          string
		stored        []rest.Submission
		lost, doubled int
	}{
		{"all stored", []rest.Submission{b, a}, 0, 0},
		{"a response was lost", []rest.Submission{unacknowledged, b, a}, 0, 0},
		{"missing", []rest.Submission{a}, 1, 0},
		{"another verdict", []rest.Submission{{Key: "b", Verdict: "correct"}, a}, 1, 0},
		{"a copy does not make up for a loss", []rest.Submission{a, a}, 1, 1},
		{"a retry judged as a new guess", []rest.Submission{{Key: "b", Verdict: "duplicate"}, b, a}, 0, 1},
		{"doubled without a response", []rest.Submission{unacknowledged, unacknowledged, b, a}, 0, 1},
	} {
		var got Audit
		got.compare(acknowledged, tt.stored)
		if got.Acknowledged != 2 || got.Lost != tt.lost || got.Doubled != tt.doubled {
			t.Errorf("%s: got %+v, want %d lost and %d doubled", tt.name, got, tt.lost, tt.doubled)
		}
		if want := tt.lost+tt.doubled == 0; got.Passed() != want {
			t.Errorf("%s: passed is %v", tt.name, got.Passed())
		}
	}
}
