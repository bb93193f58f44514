package compiled

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster/admission"
)

func TestTenantsShareLeases(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLeases(0, admission.NewTurns(2, nil))
		compile := func(tenant string, takes time.Duration) time.Duration {
			began := time.Now()
			load(t.Context(), l, tenant, func() *Hunt { return nil }, func(context.Context) (*Hunt, error) {
				time.Sleep(takes)
				return nil, nil
			})
			return time.Since(began)
		}

		// The first tenant with many hunts leaves a lease free. The second delays others by one compilation.
		for i, tenant := range []string{"first", "second"} {
			for range 60 {
				go compile(tenant, time.Second)
			}
			synctest.Wait()
			held, waited := l.pool.Held(), compile("quiet", 0)
			if held != i+1 || waited != time.Duration(i)*time.Second {
				t.Errorf("%d busy tenants hold %d leases, and another tenant has waited for %v", i+1, held, waited)
			}
		}

		time.Sleep(time.Hour)
		synctest.Wait()
		if l.pool.Held() != 0 {
			t.Errorf("%d leases are left", l.pool.Held())
		}
	})
}

func TestNoLeaseIsHeldWhileATurnIsAwaited(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		turns := admission.NewTurns(2, nil)
		l := newLeases(0, turns)
		compile := func(tenant string) {
			read := func(context.Context) (*Hunt, error) { return nil, nil }
			load(t.Context(), l, tenant, func() *Hunt { return nil }, read)
		}

		// As many tenants as there are leases keep their turns busy, and ask for a compilation.
		for _, tenant := range []string{"first", "second"} {
			staff := admission.Party{Holder: admission.Holder{Tenant: tenant}, Kind: admission.Staff}
			go turns.Do(t.Context(), staff, nil, func(context.Context) error {
				time.Sleep(time.Second)
				return nil
			})
			synctest.Wait()
			go compile(tenant)
		}
		synctest.Wait()

		began := time.Now()
		held := l.pool.Held()
		compile("quiet")
		if waited := time.Since(began); held != 0 || waited != 0 {
			t.Errorf("tenants without a turn hold %d leases, and another tenant has waited for %v", held, waited)
		}
		time.Sleep(time.Hour)
	})
}
