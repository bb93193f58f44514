//go:build full

package audit

import "testing"

func TestAFullPoolTrimsItsLongestStream(t *testing.T) {
	var l Log
	admin, quiet := act(1, "admin", "a", 1), act(2, "organizer", "quiet", 1)
	l.Add(admin, 1, 0)
	l.Add(quiet, 1, 0)
	for at := 10; at < 2*MaxPool; at++ {
		l.Add(act(at, "organizer", "all", 2+at%20), 1, 0)
	}
	l = restore(t, &l)
	if l.Len() != MaxPool+1 || !l.Has(admin) || !l.Has(quiet) || list(&l, Query{Hunt: quiet.Hunt}).Dropped != 0 {
		t.Errorf("%d records remain, or a short stream lost one", l.Len())
	}
}
