package admission

import (
	"strconv"
	"testing"
	"testing/synctest"
	"time"
)

func TestRateLimiter(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := NewRateLimiter(2, 4*time.Second)
		take := func(principal string, want Decision) {
			t.Helper()
			if got := l.Take(principal); got != want {
				t.Fatalf("Take(%q) = %+v, want %+v", principal, got, want)
			}
		}
		take("a", Decision{true, 1, 2 * time.Second})
		take("a", Decision{true, 0, 4 * time.Second})
		take("a", Decision{false, 0, 2 * time.Second})
		take("b", Decision{true, 1, 2 * time.Second})
		time.Sleep(time.Second)
		take("a", Decision{false, 0, time.Second})
		time.Sleep(time.Second)
		take("a", Decision{true, 0, 4 * time.Second})

		time.Sleep(time.Second)
		l.Refund("a")
		take("a", Decision{true, 0, 3 * time.Second})
		l.Refund("b") // its bucket is already full
		take("b", Decision{true, 1, 2 * time.Second})
	})
}

func TestRateLimiterEvictsIdlePrincipals(t *testing.T) {
	l := NewRateLimiter(1, 24*time.Hour)
	l.Take("idle")
	l.Take("active")
	for i := range MaxPrincipals {
		l.Take(strconv.Itoa(i))
		if i%1000 == 0 && l.Take("active").Allowed {
			t.Fatal("an active principal got a new quota")
		}
	}
	if n := l.buckets.Len(); n > MaxPrincipals || !l.Take("idle").Allowed {
		t.Errorf("%d principals are tracked, including the idle one", n)
	}
}
