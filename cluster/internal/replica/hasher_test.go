package replica

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"cairn/fsm/game"
	"cairn/fsm/partition"
)

// TestHasherLimits checks that the oldest pending and known hashes are dropped, and that close
// releases waiters. In the expected strings, - is HashNone, w is HashPending and + is HashKnown.
func TestHasherLimits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m, slots := partition.New(game.NewHunt), make(chan struct{}, maxHashing)
		h := newHasher(slots)
		states := func(from, to uint64) string {
			got := ""
			for i := from; i <= to; i++ {
				_, state, _ := h.lookup(i)
				got += string("-w+"[state])
			}
			return got
		}
		slots <- struct{}{} // held by another replica
		for i := range uint64(4) {
			h.add(i+1, m.Freeze())
		}
		synctest.Wait()
		if got := states(1, 5); got != "--ww-" {
			t.Errorf("while the slot is taken: %s", got)
		}
		short, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if _, state := h.wait(short, 4); state != HashPending {
			t.Errorf("after a timeout: %d", state)
		}
		<-slots
		if hash, state := h.wait(t.Context(), 4); state != HashKnown || hash != m.Hash() {
			t.Errorf("the hash is %x, %d", hash, state)
		}
		for i := range uint64(maxHashes) {
			h.add(i+5, m.Freeze())
			synctest.Wait()
		}
		if got := states(3, 12); got != "--"+strings.Repeat("+", maxHashes) {
			t.Errorf("after more than maxHashes: %s", got)
		}
		slots <- struct{}{}
		h.add(20, m.Freeze())
		waited := make(chan HashState, 1)
		go func() { _, state := h.wait(t.Context(), 20); waited <- state }()
		synctest.Wait()
		h.close()
		h.close()
		if state := <-waited; state != HashNone {
			t.Errorf("waiter after close: %d", state)
		}
		h.add(21, m.Freeze())
		if got := states(20, 21); got != "--" {
			t.Errorf("after close: %s", got)
		}
	})
}
