// Package condition declares the states of a cluster that need an operator's attention. The status and its exit code,
// the console, the metric cairn_warning and the exported alerts all come from this list.
//
// To add a condition, declare it in list.go and report it with [Condition.Warn]. Tests then ask for its section in
// docs/operate/runbooks.md and for its title in the console. Rates, such as those of errors, are not conditions: they
// need a history, so only Prometheus alerts on them.
package condition

import (
	"cmp"
	"fmt"
	"strings"

	"cairn/fsm"
)

// Severity says how soon an operator must act.
type Severity string

// The severities.
const (
	SeverityCritical Severity = "critical" // players are affected, or data is lost; only this fails "cairn status"
	SeverityWarning  Severity = "warning"  // can wait for working hours
	SeverityInfo     Severity = "info"     // usually ends by itself
)

// Condition is a kind of problem.
type Condition struct {
	Code     string // in snake case; part of the API, so it never changes
	Severity Severity
	Alert    string // the name of its alert and of its runbook, which related conditions share
	Title    string // what is wrong, in a few words
	Advice   string // what to do in every case, in complete sentences
}

// All lists the declared conditions. It must not be modified.
var All []Condition

func declare(code string, severity Severity, alert, title, advice string) Condition {
	All = append(All, Condition{code, severity, alert, title, advice})
	return All[len(All)-1]
}

// Runbook returns the path at which a node serves the condition's runbook, or "" if the condition is not declared.
func (c Condition) Runbook() string {
	if c.Alert == "" {
		return ""
	}
	return "/docs/operate/runbooks.md#" + strings.ToLower(c.Alert)
}

// Warning is an occurrence of a condition, as heartbeats carry it. Only Warn and WarnOfHunt create one.
type Warning struct {
	Code     string     `cbor:"1,keyasint,omitempty"`
	Message  string     `cbor:"2,keyasint,omitempty"` // complete sentences: what is wrong, and what to do
	Hunt     fsm.HuntID `cbor:"3,keyasint,omitempty"`
	Severity Severity   `cbor:"4,keyasint,omitempty"`
}

// Warn returns a warning whose message is the formatted details, followed by the condition's advice.
func (c Condition) Warn(format string, args ...any) Warning { return c.WarnOfHunt("", format, args...) }

// WarnOfHunt is like Warn, for a problem of one hunt.
func (c Condition) WarnOfHunt(hunt fsm.HuntID, format string, args ...any) Warning {
	message := fmt.Sprintf(format, args...) + " " + c.Advice
	return Warning{Code: c.Code, Message: message, Hunt: hunt, Severity: c.Severity}
}

// Lookup returns the condition with a code. A newer node may report a code that this version does not declare. The
// result then has only that code and the reported severity.
func Lookup(code string, reported Severity) Condition {
	for _, c := range All {
		if c.Code == code {
			return c
		}
	}
	return Condition{Code: code, Severity: cmp.Or(reported, SeverityWarning)}
}
