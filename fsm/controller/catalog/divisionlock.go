package catalog

import (
	"cairn/fsm"
	"cairn/fsm/controller/internal/command"
	"cairn/fsm/controller/internal/sorted"
	"cairn/fsm/feature"
)

// DivisionLock is held by the one request that may introduce the name of a division in a hunt. The teams of a hunt
// live in many partitions, so only the controller can order such requests. The zero value is free.
type DivisionLock struct {
	Holder uint64   `cbor:"1,keyasint,omitempty"` // a random number that identifies the request
	Since  fsm.Time `cbor:"2,keyasint,omitempty"`
}

// SwapDivisionLock takes, takes over or releases a hunt's DivisionLock. It is a no-op unless the hunt exists and has
// the lock From. The hunt keeps its version.
type SwapDivisionLock struct {
	Hunt fsm.Incarnation `cbor:"1,keyasint,omitempty"`
	From DivisionLock    `cbor:"2,keyasint,omitempty"`
	To   DivisionLock    `cbor:"3,keyasint,omitempty"`
}

// Kind allows no retry, which could take a lock again that has been released.
func (*SwapDivisionLock) Kind() command.Kind { return command.Kind{Number: 173} }

// FeatureLevel implements feature.Leveled.
func (*SwapDivisionLock) FeatureLevel() feature.Level { return 7 }

func (c *SwapDivisionLock) apply(t *Tx) Result {
	old := sorted.Get(t.byIncarnation, c.Hunt)
	if old == nil || old.DivisionLock != c.From || c.From == c.To {
		return Result{}
	}
	h := *old
	h.DivisionLock = c.To
	t.storeHunt(&h)
	return Result{Changed: true}
}
