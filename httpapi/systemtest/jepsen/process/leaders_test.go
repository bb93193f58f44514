//go:build full && linux

package process

import (
	"fmt"
	"regexp"
	"slices"
	"testing"
)

// terms maps each group and term to its leader, according to the nodes' logs. Raft guarantees at
// most one leader per term.
type terms map[string]string

var leaderLine = regexp.MustCompile(`msg="leadership changed".* group=(\S+) leads=true term=([1-9]\d*)`)

// add parses a node's log and returns a finding for each term that another node also led.
func (t terms) add(node string, log []byte) (findings []string) {
	for _, m := range leaderLine.FindAllSubmatch(log, -1) {
		what := fmt.Sprintf("%s in term %s", m[1], m[2])
		if other, ok := t[what]; ok && other != node {
			findings = append(findings, fmt.Sprintf("%s and %s both led %s", other, node, what))
		}
		t[what] = node
	}
	return findings
}

func TestTerms(t *testing.T) {
	line := func(group string, leads bool, term int) string {
		return fmt.Sprintf(
			"time=2026-01-01T00:00:00Z level=INFO msg=\"leadership changed\" node=x group=%s leads=%v term=%d\n",
			group, leads, term,
		)
	}
	led := terms{}
	first := line("p0000", true, 2) + line("p0000", false, 0) + line("p0001", true, 3) + line("p0000", true, 4)
	second := line("p0000", true, 3) + line("p0001", false, 3) + line("p0000", true, 0)
	for _, log := range []string{first, first} { // a restarted process appends to its log
		if got := led.add("a", []byte(log)); got != nil {
			t.Errorf("one leader per term: %q", got)
		}
	}
	if got := led.add("b", []byte(second)); got != nil {
		t.Errorf("another leader in other terms: %q", got)
	}
	got, want := led.add("c", []byte(line("p0001", true, 3))), []string{"a and c both led p0001 in term 3"}
	if !slices.Equal(got, want) {
		t.Errorf("two leaders of one term: got %q, want %q", got, want)
	}
}
