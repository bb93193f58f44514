package controller

import (
	"cairn/fsm"
	"cairn/fsm/controller/internal/sorted"
	"cairn/fsm/feature"
)

// AdvanceHunt gives a hunt a new version with the same document. It is a no-op if the hunt's version is above
// Past, unless Suspend is set.
type AdvanceHunt struct {
	Hunt     fsm.HuntRef `cbor:"1,keyasint,omitempty"`
	Past     uint64      `cbor:"2,keyasint,omitempty"`
	Suspend  bool        `cbor:"3,keyasint,omitempty"` // sets Hunt.Recovered
	Restored bool        `cbor:"4,keyasint,omitempty"` // clears Hunt.Restoring
}

// FeatureLevel implements feature.Leveled.
func (*AdvanceHunt) FeatureLevel() feature.Level { return 2 }

func (c *AdvanceHunt) apply(t *tx) Result {
	old := sorted.Get(t.hunts, c.Hunt.ID)
	switch {
	case old == nil || old.Incarnation != c.Hunt.Incarnation:
		return rejected(errNoHunt(c.Hunt.ID))
	case old.Version > c.Past && !c.Suspend:
		return huntResult(old, false)
	}
	h := *old
	h.Version++
	h.Restoring = h.Restoring && !c.Restored
	if c.Suspend {
		h.Recovered = h.Version
	}
	t.storeHunt(&h)
	return huntResult(&h, true)
}

// suspendPrizes is part of every command that can lose acknowledged writes. Such a write may have awarded a
// prize, which would then be awarded a second time.
func (t *tx) suspendPrizes() {
	for _, h := range sorted.All(t.hunts) {
		if h.HasPrizes {
			suspend := AdvanceHunt{Hunt: fsm.HuntRef{ID: h.ID, Incarnation: h.Incarnation}, Suspend: true}
			suspend.apply(t)
		}
	}
}
