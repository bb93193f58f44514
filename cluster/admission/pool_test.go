package admission

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"pgregory.net/rapid"

	"cairn/fsm"
)

// poolModel lists the leases that are held, oldest first.
type poolModel []*Lease

// units returns the size of the share with a prefix of a holder's path.
func (m poolModel) units(prefix []string) (n int) {
	for _, l := range m {
		if slices.Equal(l.claim.path()[:len(prefix)], prefix) {
			n += l.claim.Units
		}
	}
	return n
}

// largest returns the size of the largest share directly below prefix.
func (m poolModel) largest(prefix []string) (n int) {
	for _, l := range m {
		if path := l.claim.path(); slices.Equal(path[:len(prefix)], prefix) {
			n = max(n, m.units(path[:len(prefix)+1]))
		}
	}
	return n
}

// entitled returns the share within which c may displace a lease.
func (m poolModel) entitled(c Claim) (prefix []string, ok bool) {
	path := c.path()
	for i := range path {
		if m.largest(path[:i]) > m.units(path[:i+1])+c.Units {
			return path[:i], true
		}
	}
	return path, c.Replace && m.units(path) > 0
}

func (m poolModel) checkVictim(t *rapid.T, c Claim, v *Lease) {
	path := v.claim.path()
	prefix, ok := m.entitled(c)
	if !ok || !slices.Equal(path[:len(prefix)], prefix) {
		t.Fatalf("%v displaced %v", c.Holder, path)
	}
	for i := len(prefix); i < len(path); i++ {
		if m.units(path[:i+1]) != m.largest(path[:i]) {
			t.Fatalf("%v is not the largest holder at level %d", path, i)
		}
	}
	if m[slices.IndexFunc(m, func(l *Lease) bool { return l.claim.Holder == v.claim.Holder })] != v {
		t.Fatalf("%v has an older lease", path)
	}
}

func TestPoolAgainstModel(t *testing.T) {
	name := rapid.SampledFrom([]string{"", "a", "b"})
	rapid.Check(t, func(t *rapid.T) {
		size := rapid.IntRange(6, 14).Draw(t, "size")
		maxUnits := rapid.IntRange(1, 3).Draw(t, "maxUnits")
		p := NewPool(PoolConfig{Size: size})
		var model poolModel
		var latest Claim
		release := func(l *Lease) {
			l.Release()
			l.Release()
			model = slices.DeleteFunc(model, func(other *Lease) bool { return other == l })
		}
		for range 80 {
			if len(model) > 0 && rapid.IntRange(0, 3).Draw(t, "action") == 3 {
				release(model[rapid.IntRange(0, len(model)-1).Draw(t, "released")])
				continue
			}
			var l *Lease
			key := rapid.SliceOfN(name, 4, 4).Draw(t, "holder")
			latest = Claim{
				Holder:  Holder{key[0], fsm.HuntID(key[1]), key[2], key[3]},
				Units:   rapid.IntRange(1, maxUnits).Draw(t, "units"),
				Replace: rapid.Bool().Draw(t, "replace"),
				Displace: func() {
					if model.units(nil) < size {
						t.Fatal("a lease was displaced from a pool with room")
					}
					model.checkVictim(t, latest, l)
					release(l)
				},
			}
			l, err := p.Acquire(context.Background(), latest)
			_, entitled := model.entitled(latest)
			if room := model.units(nil) < size; room != (err == nil) || (!room && entitled) {
				t.Fatalf("%d of %d units are held, and the claim is entitled: %t; got %v",
					model.units(nil), size, entitled, err)
			}
			if err == nil {
				model = append(model, l)
			}
		}
		for len(model) > 0 {
			release(model[0])
		}
		if p.held != 0 || p.displaced != 0 || len(p.shares.indexed().children) != 0 {
			t.Fatalf("the empty pool is %+v", p)
		}
	})
}

// TestPoolBoundsDisplacedLeases has holders that never release their leases.
func TestPoolBoundsDisplacedLeases(t *testing.T) {
	p := NewPool(PoolConfig{Size: 8})
	granted := func(tenant string) (n int) {
		for range 100 {
			_, err := p.Acquire(t.Context(), Claim{Holder: Holder{Tenant: tenant}, Replace: true, Displace: func() {}})
			if err == nil {
				n++
			}
		}
		return n
	}
	if got := fmt.Sprint(granted("a"), granted("b"), granted("c")); got != "12 4 0" {
		t.Errorf("the tenants got %s leases", got)
	}
}

func TestPoolWaitersTakeTurns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := NewPool(PoolConfig{Size: 1, Wait: 4500 * time.Millisecond})
		var order strings.Builder
		var clients sync.WaitGroup
		for i, tenant := range strings.Split("aaaaaabb", "") {
			clients.Go(func() {
				l, err := p.Acquire(t.Context(), Claim{Holder: Holder{Tenant: tenant, Hunt: fsm.HuntID(fmt.Sprint(i))}})
				if err == nil {
					order.WriteString(tenant)
					time.Sleep(time.Second)
					l.Release()
				} else if fsm.KindOf(err) != fsm.Overloaded {
					t.Error(err)
				}
			})
			synctest.Wait()
		}
		clients.Wait()
		if order.String() != "aabab" || p.held != 0 || p.waiting.size != 0 {
			t.Errorf("served %s; %d are held and %d wait", &order, p.held, p.waiting.size)
		}
	})
}

// TestSchedulerSharesByTenant queues one request for each of a tenant's hunts before another tenant's.
func TestSchedulerSharesByTenant(t *testing.T) {
	s := NewScheduler(Config{})
	for i := range initialLimit {
		s.enter(Request{Hunt: fsm.HuntID(fmt.Sprint("a", i))}, "a", time.Now())
	}
	var other *waiter
	for other == nil { // its first requests get permits from the reserve
		_, other = s.enter(Request{Hunt: "b"}, "b", time.Now())
	}
	l := other.permit.lane
	l.queue.next()
	if l.queue.next() != other {
		t.Error("the other tenant does not have the second turn")
	}
}

// The holder of a displaced lease may release and reuse it before the pool has called its Displace.
func TestPoolDisplacesTheClaimThatItChose(t *testing.T) {
	var l Lease
	var displaced string
	claim := func(name string) Claim { return Claim{Replace: true, Displace: func() { displaced += name }} }

	other := NewPool(PoolConfig{Size: 1})
	reuse := func(string) {
		l.Release()
		if err := other.AcquireInto(t.Context(), &l, claim("second")); err != nil {
			t.Error(err)
		}
	}
	p := NewPool(PoolConfig{Size: 1, Rejected: reuse})

	l.Release() // of the zero value
	if err := p.AcquireInto(t.Context(), &l, claim("first")); err != nil {
		t.Fatal(err)
	}
	if _, err := p.Acquire(t.Context(), claim("newcomer")); err != nil {
		t.Fatal(err)
	}
	if displaced != "first" || p.Held() != 1 || other.Held() != 1 {
		t.Errorf("displaced %q; the pools hold %d and %d", displaced, p.Held(), other.Held())
	}
}
