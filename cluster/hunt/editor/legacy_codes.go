package editor

import (
	"cairn/cluster/hunt/compiled"
	"cairn/fsm"
	"cairn/fsm/controller"
)

// This file only reads stored data: the hashes of registration codes as version 2.0.0 has listed them in the catalog.

// hasUnlistedCode reports whether a stored hunt has a generated code without its hash. Version 2.0.0 listed a code only
// while registration was open.
func hasUnlistedCode(h *compiled.Hunt, code string) bool {
	return h.Document != nil && h.Document.RegistrationCode == code && h.Listing.CodeHash == 0
}

// sharesCode reports whether a stored hunt shares the hash of its code with another series. Version 2.0.0 listed a
// copied code too. Such a copy keeps its hash, or its players would be led to the original.
func (e *Editor) sharesCode(st *controller.State, id fsm.HuntID, hash uint32) bool {
	newest, exists := st.NewestRun(id)
	return exists && st.CodeInUseElsewhere(hash, newest.Series(), e.meta.Now())
}
