package raftgroup

import (
	"testing"
	"testing/synctest"
)

func TestTermsConflict(t *testing.T) {
	own := Terms{{Term: 2, First: 2, Last: 10, Elected: 200}, {Term: 4, First: 11, Last: 20, Elected: 400}}
	for _, tt := range []struct {
		name  string
		other Span
		want  bool
	}{
		{"a prefix", Span{Term: 2, First: 2, Last: 5, Elected: 200}, false},
		{"a longer log", Span{Term: 4, First: 11, Last: 30, Elected: 400}, false},
		{"the next term", Span{Term: 5, First: 21, Last: 21, Elected: 500}, false},
		{"a snapshot within a term", Span{Term: 4, First: 15, Last: 15}, false},
		{"a snapshot after a gap", Span{Term: 9, First: 90, Last: 90}, false},
		{"a later term that replaces the last entry", Span{Term: 5, First: 20, Last: 20}, true},
		{"an earlier term that has continued", Span{Term: 2, First: 2, Last: 11, Elected: 200}, true},
		{"an earlier term after the end", Span{Term: 3, First: 90, Last: 90}, true},
		{"a second leader of a term", Span{Term: 4, First: 11, Last: 20, Elected: 401}, true},
	} {
		other := Terms{tt.other}
		if own.Conflicts(other) != tt.want || other.Conflicts(own) != tt.want {
			t.Errorf("%s: want a conflict: %v", tt.name, tt.want)
		}
	}
}

func TestTermsAreBounded(t *testing.T) {
	var terms Terms
	for i := uint64(1); i <= 2*maxSpans; i++ {
		terms = terms.with(Span{Term: i, First: i, Last: i})
	}
	if len(terms) != maxSpans || terms.newest().Term != 2*maxSpans {
		t.Errorf("the summary is %v", terms)
	}
}

// TestTermsAfterCrashBehindSnapshot restarts a replica that took a snapshot after its summary was last saved. Without
// the time of the election, a second leader of the same term would go unnoticed.
func TestTermsAfterCrashBehindSnapshot(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, m := newWorld(), newMember(0)
		w.start(t, m)
		if err := m.group.Bootstrap(); err != nil {
			t.Fatal(err)
		}
		until(t, func() bool { _, _, err := m.group.Propose(number(1)); return err == nil })
		if err := m.group.Snapshot(); err != nil {
			t.Fatal(err)
		}
		twin := m.group.CommittedTerms().newest()
		twin.Elected++
		closeAll(t, []*member{m})

		w.start(t, m)
		defer m.group.Close()

		if terms := m.group.CommittedTerms(); !terms.Conflicts(Terms{twin}) {
			t.Errorf("%v does not conflict with %v", terms, twin)
		}
	})
}
