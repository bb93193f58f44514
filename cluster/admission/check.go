package admission

import (
	"bytes"
	"context"
	"fmt"
	"runtime"
	"runtime/debug"
	"slices"
)

// A turn is the right to compute on one core, and each tenant has only a few turns; see Turns. By queuing expensive
// requests, a tenant can make its own work wait for a turn for as long as it likes. So work that waits for a turn must
// hold nothing that another tenant can need, unless that other tenant can take it back; see "What may be held" in
// DESIGN.md.
//
// This file checks that rule whenever work takes a turn, whether or not the work has to wait, so a test needs no flood
// to find a violation.

var (
	checking bool
	violated func(report string) // is set while checking
)

// EnableCheck makes a violation end the process with a report. It must be called during initialization. Only package
// admissiontest and the build tags turncheck and invariants call it, so it is not part of a release.
func EnableCheck() {
	checking = true
	violated = func(report string) {
		go panic(report) // a panic in a request's goroutine would be recovered
		select {}
	}
}

// hold is something that a Work holds and other tenants can need. Holds are recorded only while checking.
type hold struct {
	what   string
	scope  holdScope
	tenant string // for otherTenantsTurns
	stack  []byte // the beginning of the stack that has acquired it; nil if all goroutines of the work count
}

// holdScope says which turns must not be awaited during a hold.
type holdScope uint8

const (
	allTurns          holdScope = iota // any turn, even of work that the holder calls, such as a query's evaluation
	ownTurns                           // only the turns of the holder's Work
	otherTenantsTurns                  // like ownTurns, except the turns of the tenant that the hold belongs to
)

// record notes that the calling goroutine holds something that other tenants can need, until release is called. what
// describes it in the report of a violation, and tenant matters only with the scope otherTenantsTurns. record does
// nothing unless the check is on. w may be nil.
func (w *Work) record(what string, scope holdScope, tenant string) (release func()) {
	if !checking || w == nil {
		return func() {}
	}
	stack := make([]byte, 1<<10)
	h := &hold{what: what, scope: scope, tenant: tenant, stack: stack[:runtime.Stack(stack, false)]}

	w.mu.Lock()
	defer w.mu.Unlock()
	w.holds = append(w.holds, h)
	return func() {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.holds = slices.DeleteFunc(w.holds, func(other *hold) bool { return other == h })
	}
}

// ForAllTenants returns the context for a goroutine that serves several tenants, such as periodic maintenance. Nothing
// that is called with this context may wait for a turn, because one tenant could then delay all the other tenants. The
// check enforces that. what names the goroutine in the report of a violation.
func ForAllTenants(ctx context.Context, what string) context.Context {
	account := new(Account)
	account.Work.holds = []*hold{{what: what}}
	return WithAccount(ctx, account)
}

// checkHolds ends the process if the calling goroutine has a hold that forbids waiting for a turn of w. It looks at the
// holds of w, and at the holds of the work that has called w. It is called before w takes a turn.
func (w *Work) checkHolds() {
	for holder := w; holder != nil; holder = holder.caller {
		holder.mu.Lock()
		holds := slices.Clone(holder.holds)
		holder.mu.Unlock()

		for _, h := range holds {
			ofSameTenant := h.scope == otherTenantsTurns && h.tenant == w.party.Tenant
			inScope := h.scope == allTurns || (holder == w && !ofSameTenant)
			if inScope && (h.stack == nil || goroutineOf(h.stack) == goroutineOf(debug.Stack())) {
				w.report(h.what, h.stack)
			}
		}
	}
}

// goroutineOf returns the beginning of a stack, such as "goroutine 7 ". Go has no other way to tell goroutines apart.
func goroutineOf(stack []byte) string {
	name, _, _ := bytes.Cut(stack, []byte("["))
	return string(name)
}

func (w *Work) report(what string, acquired []byte) {
	const format = "admission: work waits for a turn of tenant %q while it holds %s, which other tenants can need; " +
		"see cluster/admission/DESIGN.md\n\nacquired in %s\n\nwaiting in %s"
	violated(fmt.Sprintf(format, w.party.Tenant, what, acquired, debug.Stack()))
}
