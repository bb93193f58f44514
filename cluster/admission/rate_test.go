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

func TestRateLimiterForgetsRefilledBuckets(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		// A new principal arrives every second, and its bucket is full again after ten seconds.
		l := NewGroupLimiter(1, 1, 10*time.Second)
		name := func(i int) string { return strconv.Itoa(i) + "/member" }
		for i := range 100 {
			time.Sleep(time.Second)
			l.Take(name(i))
		}

		if members, groups := l.buckets.Len(), l.groups.buckets.Len(); members > 11 || groups > 11 {
			t.Errorf("%d members and %d groups are tracked", members, groups)
		}
		if l.Take(name(91)).Allowed || l.Take("91/another").Allowed {
			t.Error("a bucket was forgotten before it was full")
		}
	})
}

func TestReservationsShareAPool(t *testing.T) {
	pool := NewPool(PoolConfig{Name: "bytes", Size: 4 * SmallBytes})
	var first, second Account
	displaced := false
	first.Memory.Bind(pool, Holder{Tenant: "a"}, nil, func() { displaced = true })
	second.Memory.Bind(pool, Holder{Tenant: "b"}, nil, nil)
	reserve := func(a *Account, bytes, held int) {
		t.Helper()
		if err := a.Reserve(bytes); err != nil || pool.Held() != held {
			t.Fatalf("reserving %d: %v, and %d are held instead of %d", bytes, err, pool.Held(), held)
		}
	}

	reserve(&first, SmallBytes-1, 0)
	reserve(&first, SmallBytes, SmallBytes)
	reserve(&first, 4*SmallBytes, 4*SmallBytes)
	reserve(&second, SmallBytes, 5*SmallBytes)
	if !displaced {
		t.Error("the larger holder was not displaced")
	}
	reserve(&first, 0, SmallBytes)

	second.Memory.Close()
	reserve(&second, SmallBytes, 0) // by work that has outlasted its request
}
