//go:build full

package controller

import "testing"

// TestMachineMatchesModelLong reaches states that need many commands: all members removed, and reused hunt IDs.
func TestMachineMatchesModelLong(t *testing.T) {
	p, r := newPair(t), &random{now: 1}
	r.src.Seed(1, 1)
	for range modelSteps {
		p.step(t, r.command(p.m.State()))
	}
}
