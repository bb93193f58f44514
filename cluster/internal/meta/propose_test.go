package meta

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster/admission"
	"cairn/fsm"
)

// TestMalformedResponse checks that a proposal is not reported as failed when its response cannot be decoded.
func TestMalformedResponse(t *testing.T) {
	if _, err := proposeMethod.DecodeResponse([]byte{0x80}); fsm.KindOf(err) != fsm.OutcomeUnknown {
		t.Errorf("got %s (%v), want OutcomeUnknown", fsm.KindOf(err), err)
	}
}

func TestChangesBeyondTenantRateWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := &Group{tenantRates: newTenantRates()}
		turns := admission.NewTurns(2, nil)
		inTurn := func(ctx context.Context, tenant string, kind admission.Kind, f func(context.Context) error) error {
			return turns.Do(ctx, admission.Party{Holder: admission.Holder{Tenant: tenant}, Kind: kind}, nil, f)
		}
		timeOf := func(changes int, tenant string, kind admission.Kind) time.Duration {
			began := time.Now()
			for range changes {
				if err := inTurn(t.Context(), tenant, kind, g.awaitRate); err != nil {
					t.Fatal(err)
				}
			}
			return time.Since(began)
		}

		const burst = TenantRate * int(tenantWindow/time.Second)
		if took := timeOf(burst, "ada", admission.Staff); took != 0 {
			t.Errorf("the changes of one window took %v", took)
		}
		if took := timeOf(1, "bo", admission.Staff) + timeOf(1, "ada", admission.Background); took != 0 {
			t.Errorf("another tenant and background work have waited for %v", took)
		}

		// This group has no Raft, so Propose must return before it commits anything.
		impatient, cancel := context.WithTimeout(t.Context(), time.Millisecond)
		defer cancel()
		err := inTurn(impatient, "ada", admission.Staff, func(ctx context.Context) error {
			_, err := g.Propose(ctx, nil)
			return err
		})
		if fsm.KindOf(err) != fsm.Overloaded {
			t.Errorf("a change whose time has passed: %v", err)
		}

		if took := timeOf(10*TenantRate, "ada", admission.Staff); took < 9*time.Second || took > 12*time.Second {
			t.Errorf("the changes of ten more seconds took %v", took)
		}
	})
}
