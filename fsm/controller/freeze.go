package controller

import "cairn/fsm"

// Freeze overrides the time at which a hunt's document freezes its leaderboard. The zero
// value overrides nothing.
type Freeze struct {
	Set       bool
	At        fsm.Time // 0 for no freeze
	Replaces  fsm.Time // the document's time when this was set; 0 if it had none
	Immediate bool     // At was read from a clock, not chosen by an organizer
}

func (f *Freeze) fields(c *codec) {
	c.bool(&f.Set)
	c.time(&f.At)
	c.time(&f.Replaces)
	c.bool(&f.Immediate)
}

// SetFreeze sets a hunt's Freeze and increments its version. It is PreconditionFailed
// unless the hunt has version IfVersion, so a retry cannot undo a later change. It is a no-op
// if the hunt already has that Freeze.
type SetFreeze struct {
	Hunt      fsm.HuntRef
	IfVersion uint64
	Freeze    Freeze
}

func (*SetFreeze) kind() kind { return kindSetFreeze }

func (s *SetFreeze) fields(c *codec) {
	c.hunt(&s.Hunt.ID)
	c.incarnation(&s.Hunt.Incarnation)
	c.uint64(&s.IfVersion)
	s.Freeze.fields(c)
}

func (t *tx) setFreeze(c *SetFreeze) Result {
	old := t.hunts.get(c.Hunt.ID)
	switch {
	case old == nil || old.Incarnation != c.Hunt.Incarnation:
		return rejected(errNoHunt(c.Hunt.ID))
	case old.Version != c.IfVersion:
		return reject(fsm.PreconditionFailed, "hunt %s is at version %d, not %d", c.Hunt.ID, old.Version, c.IfVersion)
	case old.Freeze == c.Freeze:
		return huntResult(old, false)
	}
	h := *old
	h.Freeze = c.Freeze
	h.Version++
	t.storeHunt(&h)
	return huntResult(&h, true)
}
