package transport

import (
	"net"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"cairn/fsm"
)

// nopConn records whether it was closed.
type nopConn struct {
	net.Conn
	closed bool
}

func (c *nopConn) Close() error { c.closed = true; return nil }

// modelConn is the expected state of a connection.
type modelConn struct {
	*tracked
	conn     *nopConn
	accepted bool
	node     fsm.NodeID
}

// registryModel checks a registry against a plain list.
type registryModel struct {
	real   *registry
	all    []*modelConn
	closed bool
}

var anyNode = rapid.SampledFrom([]fsm.NodeID{"a", "b"})

func (m *registryModel) count(ok func(*modelConn) bool) (n int) {
	for _, c := range m.all {
		if ok(c) {
			n++
		}
	}
	return n
}

func (m *registryModel) pick(t *rapid.T) *modelConn {
	if len(m.all) == 0 {
		t.Skip("no connection")
	}
	return rapid.SampledFrom(m.all).Draw(t, "conn")
}

func (m *registryModel) Accept(t *rapid.T) {
	c := &nopConn{}
	if tr, err := m.real.accept(c); (err == nil) == m.closed {
		t.Fatalf("closed %v, accept: %v", m.closed, err)
	} else if err == nil {
		m.all = append(m.all, &modelConn{tr, c, true, ""})
	}
}

func (m *registryModel) Dial(t *rapid.T) {
	c, n := &nopConn{}, anyNode.Draw(t, "node")
	if tr, err := m.real.dialed(c, n); (err == nil) == m.closed {
		t.Fatalf("closed %v, dialed: %v", m.closed, err)
	} else if err == nil {
		m.all = append(m.all, &modelConn{tr, c, false, n})
	}
}

func (m *registryModel) Identify(t *rapid.T) {
	c, n := m.pick(t), anyNode.Draw(t, "node")
	if !c.accepted || c.node != "" {
		t.Skip("known")
	}
	full := m.count(func(o *modelConn) bool { return o.accepted && o.node == n }) >= maxPerPeer
	if err := m.real.identify(c.tracked, n); (err != nil) != full {
		t.Fatalf("full %v, identify: %v", full, err)
	} else if err == nil {
		c.node = n
	}
}

func (m *registryModel) Remove(t *rapid.T) {
	c := m.pick(t)
	m.real.remove(c.tracked)
	m.real.remove(c.tracked) // idempotent
	if !c.conn.closed {
		t.Fatal("removed and open")
	}
	m.all = slices.DeleteFunc(m.all, func(o *modelConn) bool { return o == c })
}

func (m *registryModel) Cut(t *rapid.T) {
	n := anyNode.Draw(t, "node")
	m.real.closeNode(n)
	if open := m.count(func(c *modelConn) bool { return c.node == n && !c.conn.closed }); open != 0 {
		t.Fatalf("cut, with %d open", open)
	}
}

func (m *registryModel) Close(t *rapid.T) {
	if rapid.IntRange(0, 20).Draw(t, "really") == 0 {
		m.real.close()
		m.closed = true
	}
}

// Check compares the registry's counts with the list.
func (m *registryModel) Check(t *rapid.T) {
	r := m.real
	if want := m.count(func(c *modelConn) bool { return c.accepted && c.node == "" }); r.unauthenticated != want {
		t.Fatalf("%d unauthenticated, want %d", r.unauthenticated, want)
	}
	for _, n := range []fsm.NodeID{"a", "b"} {
		if want := m.count(func(c *modelConn) bool { return c.accepted && c.node == n }); r.members[n] != want {
			t.Fatalf("%d of node %s, want %d", r.members[n], n, want)
		}
	}
	if len(r.open) != len(m.all) {
		t.Fatalf("%d known, want %d", len(r.open), len(m.all))
	}
	if m.closed && m.count(func(c *modelConn) bool { return !c.conn.closed }) != 0 {
		t.Fatal("closed, with connections open")
	}
}

func TestRegistryModel(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		t.Repeat(rapid.StateMachineActions(&registryModel{real: newRegistry()}))
	})
}
