package meta

import (
	"io"
	"sync/atomic"

	"cairn/fsm/controller"
)

// Machine adapts the controller's state machine to a Raft group.
type Machine struct {
	m       atomic.Pointer[controller.Machine] // replaced by Restore
	changed func()                             // must not block

	deletedHunt bool // by the last entry
}

// NewMachine returns an empty machine, for reading the replica of a stopped node.
func NewMachine() *Machine { return newMachine(func() {}) }

func newMachine(changed func()) *Machine {
	m := &Machine{changed: changed}
	m.m.Store(controller.New())
	return m
}

// State returns the current state, which is immutable.
func (m *Machine) State() *controller.State { return m.m.Load().State() }

// Apply applies an encoded command and returns its controller.Result.
func (m *Machine) Apply(_ uint64, entry []byte) (any, error) {
	deleted := len(m.State().Deleted())
	res, err := m.m.Load().Apply(entry)
	m.deletedHunt = len(m.State().Deleted()) > deleted
	if res.Changed {
		m.changed()
	}
	return res, err
}

// Freeze returns the state for a snapshot.
func (m *Machine) Freeze() io.WriterTo { return m.State() }

// Restore replaces the state with a snapshot.
func (m *Machine) Restore(r io.Reader) error {
	restored, err := controller.Restore(r)
	if err != nil {
		return err
	}
	m.m.Store(restored)
	m.changed()
	return nil
}
