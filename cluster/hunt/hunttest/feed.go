package hunttest

import (
	"context"

	"cairn/cluster/engine"
	"cairn/fsm"
	"cairn/fsm/controller"
)

// subscriber holds the changes that a call of Subscribe has yet to handle. Engine.mu guards them.
type subscriber struct{ pending engine.Changes }

// Subscribe implements engine.Engine. Calls and Fault know its reads as "Feed".
func (e *Engine) Subscribe(ctx context.Context, handle func(engine.Changes) error) {
	s := &subscriber{engine.Changes{Gap: true}}
	e.update(func() { e.subscribers[s] = true })
	defer e.update(func() { delete(e.subscribers, s) })
	var c engine.Changes
	for e.await(ctx, func() bool {
		c = s.pending
		s.pending = engine.Changes{}
		return c.Gap || c.Err != nil || len(c.List) > 0
	}) {
		c.Slots = fsm.Range{Last: fsm.Slots - 1}
		c.Read = func(query []byte) ([]byte, engine.Staleness, error) {
			if err := e.Begin(ctx, "Feed"); err != nil {
				return nil, 0, err
			}
			return e.read(engine.Default, query)
		}
		if c.Gap || c.Err != nil {
			c.List = nil
		}
		if handle(c) != nil || c.Err != nil {
			e.update(func() { s.pending.Gap = true })
		}
	}
}

// Interrupt discards the changes that subscribers have not received, as a leader change does.
// A non-nil err is reported to them first.
func (e *Engine) Interrupt(err error) {
	e.update(func() {
		for s := range e.subscribers {
			s.pending = engine.Changes{Gap: err == nil, Err: err}
		}
	})
}

func (m metadata) AwaitChange(ctx context.Context, old *controller.State) {
	m.e.await(ctx, func() bool { return m.e.state() != old })
}

func (e *Engine) update(f func()) {
	e.mu.Lock()
	defer e.mu.Unlock()
	f()
	e.notify()
}

// notify wakes the callers of await. It requires e.mu.
func (e *Engine) notify() {
	if e.changed != nil {
		close(e.changed)
		e.changed = nil
	}
}

// await blocks until done, which it calls with e.mu held, returns true. It returns false if ctx
// ends first.
func (e *Engine) await(ctx context.Context, done func() bool) bool {
	for ctx.Err() == nil {
		e.mu.Lock()
		if done() {
			e.mu.Unlock()
			return true
		}
		if e.changed == nil {
			e.changed = make(chan struct{})
		}
		changed := e.changed
		e.mu.Unlock()
		select {
		case <-changed:
		case <-ctx.Done():
		}
	}
	return false
}
