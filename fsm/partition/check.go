package partition

import (
	"bytes"
	"fmt"

	"cairn/fsm"
)

// Check verifies the invariants by restoring a second machine from a snapshot and
// comparing the two. It takes time proportional to the size of the state.
func (m *Machine) Check() error {
	var buf bytes.Buffer
	if _, err := m.view().WriteTo(&buf); err != nil {
		return err
	}
	restored, err := Restore(m.game, &buf)
	if err != nil {
		return err
	}
	if restored.Hash() != m.Hash() {
		return fmt.Errorf("the snapshot restores to a different state")
	}
	m.hunts.Scan(func(id fsm.HuntID, h *hunt) bool {
		if h.incarnation == 0 {
			return true
		}
		if err = h.checkKeys(); err == nil {
			err = h.state.Verify(restored.Hunt(id, h.incarnation))
		}
		if err != nil {
			err = fmt.Errorf("hunt %s: %w", id, err)
		}
		return err == nil
	})
	return err
}

func (h *hunt) checkKeys() error {
	type scopedKey struct {
		kind Kind
		key  string
	}
	for _, t := range h.teams.Values() {
		seen := map[scopedKey]bool{}
		for i := range t.journal.Len() {
			rec := t.journal.At(i)
			k := scopedKey{rec.Kind, string(rec.Key)}
			if k.key != "" && seen[k] {
				return fmt.Errorf("team %s: key %q is recorded twice", t.id, k.key)
			}
			seen[k] = true
		}
	}
	return nil
}
