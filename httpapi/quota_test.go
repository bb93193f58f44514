package httpapi

import (
	"fmt"
	"testing"
	"time"

	"cairn/fsm"
)

func team(name ...any) fsm.TeamID { return fsm.TeamID(fmt.Sprint(name...)) }

// TestQuotaLine: a crowd that comes in one moment and does as it is told is taken at the rate, and no faster;
// each is refused once.
func TestQuotaLine(t *testing.T) {
	const rate, teams = 100, 2000
	q := newQuota(rate)
	var back []time.Duration
	for i := range teams {
		if s := q.take("h", team(i), 0); !s.ok {
			back = append(back, s.after)
		}
	}
	if len(back) != teams-rate {
		t.Fatalf("%d of %d were refused", len(back), teams)
	}
	if !q.take("other", "x", 0).ok {
		t.Error("another hunt is refused")
	}
	for i, at := range back {
		if want := time.Duration(i+1) * time.Second / rate; at != want {
			t.Fatalf("number %d is told %v, want %v", i+1, at, want)
		}
		if !q.take("h", team(rate+i), at).ok {
			t.Fatalf("number %d is refused again", i+1)
		}
	}
	if q.take("h", "x", back[len(back)-1]).ok {
		t.Error("more than the rate are taken")
	}
}

// TestQuotaLongLine: those for whom the line has no place do not come back together.
func TestQuotaLongLine(t *testing.T) {
	q := newQuota(1)
	seconds := map[time.Duration]int{}
	for i := range 3000 {
		s := q.take("h", team(i), 0)
		if s.after > longestLine {
			t.Fatalf("told %v", s.after)
		}
		seconds[s.after.Truncate(time.Second)]++
	}
	for at, n := range seconds {
		if n > 400 {
			t.Errorf("%d come back after %v", n, at)
		}
	}
}

// TestQuotaEager: scripts that ask all the time get what the others of their hunt leave, and no more.
func TestQuotaEager(t *testing.T) {
	const rate, scripts, seconds = 100, 5, 20
	q := newQuota(rate)
	taken := 0
	for ms := range seconds * 1000 {
		now := time.Duration(ms) * time.Millisecond
		if q.take("h", team("script", ms%scripts), now).ok {
			taken++
		}
		for i := 0; ms%500 == 499 && i < rate/4; i++ {
			if s := q.take("h", team("team", i, ms%1000), now); !s.ok {
				t.Fatalf("after %v a team is refused: %+v", now, s)
			}
			taken++
		}
	}
	if taken < rate*seconds || taken > rate*(seconds+1) {
		t.Errorf("%d were taken in %d seconds, at %d each", taken, seconds, rate)
	}
}
