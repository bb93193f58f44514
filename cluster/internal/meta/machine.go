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
	// applied, if set, is called with each entry that changes the state. It must not block.
	applied func(index uint64, before, after *controller.State)

	discarded bool // see raftgroup.Config.Discarded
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
func (m *Machine) Apply(index uint64, entry []byte) (any, error) {
	before := m.State()
	res, err := m.m.Load().Apply(entry)

	// The old snapshots and log must go once a hunt is deleted.
	after := m.State()
	m.discarded = len(after.Deleted()) > len(before.Deleted())

	if res.Changed && m.applied != nil {
		m.applied(index, before, after)
	}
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
