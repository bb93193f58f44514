package catalog

import (
	"time"

	"cairn/fsm"
)

// This file only reads stored data: registration codes that version 2.0.0 has let several series share.

// latecomerTime is for how long after a hunt was closed its players may still type its code.
const latecomerTime = fsm.Time(24 * time.Hour / time.Microsecond)

// CodeInUseElsewhere reports whether players of another series than the given one may type a code with this hash now.
// That happens if version 2.0.0 has made a hunt from the file of another. The hunts of suspended owners do not count.
func (cat *Catalog) CodeInUseElsewhere(hash uint32, series fsm.HuntID, now fsm.Time) bool {
	for h := range cat.HuntsByCodeHash(hash) {
		longOver := h.State == "closed" && h.Transitioned < now-latecomerTime
		if h.Series() != series && !longOver && !cat.Suspended(h.Owner) {
			return true
		}
	}
	return false
}
