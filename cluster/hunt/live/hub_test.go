package live

import (
	"testing"

	"cairn/fsm"
)

func TestCoverageAcrossSplits(t *testing.T) {
	c := newCoverage()
	ranges := []fsm.Range{
		{Last: 0x7fff},
		{Last: 0x3fff},
		{First: 0x4000, Last: 0x7fff},
		{First: 0xc000, Last: 0xffff},
		{First: 0x8000, Last: 0xbfff},
	}
	for i, r := range ranges {
		c.add(r)
		select {
		case <-c.complete:
			if i < len(ranges)-1 {
				t.Fatalf("complete after %v", ranges[:i+1])
			}
		default:
			if i == len(ranges)-1 {
				t.Fatal("not complete after all ranges")
			}
		}
	}
	c.add(fsm.Range{First: 0xe000, Last: 0xffff})
}
