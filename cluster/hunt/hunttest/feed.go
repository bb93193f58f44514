package hunttest

import (
	"context"

	"cairn/cluster/engine"
	"cairn/fsm"
	"cairn/fsm/controller"
	"cairn/fsm/partition"
)

// subscriber implements engine.Subscription. Engine.mu guards its fields. It runs a goroutine only while it has
// something to report, so a test leaks no goroutine.
type subscriber struct {
	e      *Engine
	only   partition.Tags
	handle func(engine.Changes)

	topics    map[engine.Topic]bool // the value is true while a gap in the topic has yet to be reported
	pending   []partition.Change
	err       error
	reporting bool
	losing    bool // see Engine.LoseChanges
}

// subscribers implements partition.Subscribers.
type subscribers []*subscriber

func (list subscribers) WantDelta(hunt fsm.Incarnation, team fsm.TeamID) bool {
	for _, s := range list {
		for t := range s.topics {
			if s.only == 0 && t.Hunt.Incarnation == hunt && !t.Home && (t.Team == "" || t.Team == team) {
				return true
			}
		}
	}
	return false
}

// Subscribe implements engine.Engine. Calls and Fault name the reads of a subscriber "Feed".
func (e *Engine) Subscribe(only partition.Tags, handle func(engine.Changes)) engine.Subscription {
	s := &subscriber{e: e, only: only, handle: handle, topics: map[engine.Topic]bool{}}
	e.update(func() { e.subscribers = append(e.subscribers, s) })
	return s
}

func (s *subscriber) Add(t engine.Topic) {
	s.e.update(func() {
		if _, has := s.topics[t]; !has {
			s.topics[t] = true
			s.start()
		}
	})
}

func (s *subscriber) Remove(t engine.Topic) { s.e.update(func() { delete(s.topics, t) }) }

func (s *subscriber) Await(ctx context.Context, _ engine.Topic) {
	s.e.await(ctx, func() bool { return !s.reporting })
}

// add queues the changes that match the subscriber's topics and tags.
func (s *subscriber) add(changes []partition.Change) {
	for _, c := range changes {
		_, hunt := s.topics[engine.Topic{Hunt: c.Hunt}]
		_, team := s.topics[engine.Topic{Hunt: c.Hunt, Team: c.Team}]
		wanted := hunt || team
		if c.OfHome() {
			_, wanted = s.topics[engine.Topic{Hunt: c.Hunt, Home: true}]
		}
		if wanted && !s.losing && (s.only == 0 || c.Tags&s.only != 0) {
			s.pending = append(s.pending, c)
			s.start()
		}
	}
}

// interrupt replaces the pending changes with a gap in every topic.
func (s *subscriber) interrupt(err error) {
	for t := range s.topics {
		s.topics[t] = true
	}
	s.pending = nil
	s.losing = false
	s.err = err
	s.start()
}

// start starts the goroutine that calls handle, unless that goroutine is running.
func (s *subscriber) start() {
	if s.reporting {
		return
	}
	s.reporting = true
	go func() {
		for c, ok := s.next(); ok; c, ok = s.next() {
			if s.handle(c); c.Err != nil {
				s.e.update(func() { s.interrupt(nil) })
			}
		}
	}()
}

// next returns the next report, with gaps before changes. If it returns false, nothing is left to report, and the
// calling goroutine must end.
func (s *subscriber) next() (c engine.Changes, ok bool) {
	s.e.update(func() {
		for t, gap := range s.topics {
			if gap {
				c.Gaps = append(c.Gaps, t)
				s.topics[t] = false
			}
		}

		if len(c.Gaps) > 0 {
			c.Err = s.err
		} else {
			c.List = s.pending
			s.pending = nil
		}
		s.err = nil
		ok = len(c.Gaps)+len(c.List) > 0
		s.reporting = ok
	})

	c.Reader = func(ctx context.Context, _ fsm.HuntRef) engine.ReadFunc {
		return func(query []byte) ([]byte, engine.Staleness, error) {
			if err := s.e.Begin(ctx, "Feed"); err != nil {
				return nil, 0, err
			}
			return s.e.read(ctx, engine.Default, query)
		}
	}
	return c, ok
}

// Interrupt discards the changes that subscribers have not received yet, and reports a gap instead, as a change of
// leader does. If err is not nil, subscribers receive it first, and then a second gap.
func (e *Engine) Interrupt(err error) {
	e.update(func() {
		for _, s := range e.subscribers {
			s.interrupt(err)
		}
	})
}

// LoseChanges keeps all changes from the subscribers until the next Interrupt.
func (e *Engine) LoseChanges() {
	e.update(func() {
		for _, s := range e.subscribers {
			s.losing = true
		}
	})
}

func (m metadata) AwaitChange(ctx context.Context, old *controller.State) {
	m.e.await(ctx, func() bool { return m.e.state() != old })
}

// update calls f with e.mu held, and wakes the callers of await.
func (e *Engine) update(f func()) {
	e.mu.Lock()
	defer e.mu.Unlock()
	f()
	e.notify()
}

// notify wakes the callers of await. The caller holds e.mu.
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
