package compiled

import (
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
			load(t.Context(), l, tenant, func() *Hunt { return nil }, func() (*Hunt, error) {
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
