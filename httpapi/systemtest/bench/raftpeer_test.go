//go:build full

package main

import (
	"sync"
	"testing"
)

// TestRaftBaseline checks that concurrent entries count once each and need a quorum.
func TestRaftBaseline(t *testing.T) {
	var peers []*raftPeer
	for range 3 {
		p, err := openPeer(t.TempDir())
		if err != nil {
			t.Fatal(err)
		}
		peers = append(peers, p)
	}
	if err := peers[0].Bootstrap([]string{peers[1].Addr(), peers[2].Addr()}); err != nil {
		t.Fatal(err)
	}
	const entries = 100
	counts := make([]bool, entries+1)
	var mu sync.Mutex
	var wg sync.WaitGroup
	for range entries {
		wg.Go(func() {
			n, err := peers[0].Apply([]byte("an entry"))
			if err != nil {
				t.Error(err)
				return
			}
			mu.Lock()
			defer mu.Unlock()
			if n < 1 || n > entries || counts[n] {
				t.Errorf("the count was %d, of %d entries, or twice", n, entries)
				return
			}
			counts[n] = true
		})
	}
	wg.Wait()
	for _, p := range peers[1:] {
		if err := p.Close(); err != nil {
			t.Error(err)
		}
	}
	if n, err := peers[0].Apply([]byte("without a majority")); err == nil {
		t.Errorf("one peer of three counted to %d", n)
	}
	if err := peers[0].Close(); err != nil {
		t.Error(err)
	}
}
