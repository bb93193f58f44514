package compiled

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster/hunt/hunttest"
	"cairn/fsm"
	"cairn/fsm/audit"
)

func TestTenantsShareLeases(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLeases(0)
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

func TestNothingIsCompiledWithoutLease(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := NewForTest(hunttest.NewBareEngine())
		CreateHunts(t, c, 1)
		st := c.meta.State()
		entry, _ := st.Hunt("h0")
		BlockParsing(c)

		soon := func() context.Context {
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			t.Cleanup(cancel)
			return ctx
		}
		errOf := func(_ any, err error) error { return err }

		// An edit that took the old document for unreadable would replace the hunt's printed codes.
		_, editErr := c.prepare(soon(), audit.Act{}, "h0", nil, "")
		_, _, createErr := c.Create(soon(), audit.Act{}, []byte(testHunt))
		c.ChargeStranger(soon(), "h0")
		for name, err := range map[string]error{
			"an edit":        editErr,
			"Create":         createErr,
			"Get":            errOf(c.Get(soon(), "h0")),
			"Compile":        errOf(c.Compile(soon(), st, entry)),
			"Summary":        errOf(c.Summary(soon(), st, entry)),
			"Hides":          errOf(c.Hides(soon(), "h0", true)),
			"PrepareInstall": errOf(c.PrepareInstall(soon(), RefOf(&entry), 1)),
			"BeginRestore":   errOf(c.BeginRestore(soon(), audit.Act{}, entry, []byte(testHunt))),
		} {
			if !errors.Is(err, errNoLease) {
				t.Errorf("%s: %v", name, err)
			}
		}

		if _, err := c.compileCommitted(soon(), entry, []byte(testHunt)); fsm.KindOf(err) != fsm.OutcomeUnknown {
			t.Errorf("a hunt that was stored but not compiled: %v", err)
		}
		if summaries, hunts := CacheContents(c); len(summaries)+len(hunts) != 0 {
			t.Errorf("%d hunts were parsed and %d compiled", len(summaries), len(hunts))
		}
	})
}
