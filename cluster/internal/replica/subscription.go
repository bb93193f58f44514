package replica

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"cairn/cluster/admission"
	"cairn/cluster/delay"
	"cairn/cluster/engine"
	"cairn/cluster/internal/rpc"
	"cairn/fsm"
	"cairn/fsm/controller"
	"cairn/fsm/partition"
)

// This file is the subscriber's side of subscriptions; feed.go is the leader's. A topic is the changes of one team, of
// all teams of a hunt, or of the hunt itself (Home). The subscriber registers it with the leaders of the partitions in
// which it can change.
//
// Changes are not stored for a subscriber. Whenever a change may have been missed, the subscriber reports a gap for the
// topic instead, and the application reads the current state. So a topic begins with a gap, and gets another gap with
// each new session.

const (
	// feedInterval is the minimum time between a subscriber's polls of one partition, and between its
	// updates. It bounds their rate when busy, and delays neither a first change nor a backlog.
	feedInterval = 50 * time.Millisecond
	// A hunt that has spread changes in every partition, and polls at feedInterval would take a call for nearly each
	// change. So a partition with only such topics is polled less often: once in spreadPoll for each partition of
	// the cluster, and at least once in maxSpreadPoll.
	spreadPoll, maxSpreadPoll = 30 * time.Millisecond, 1500 * time.Millisecond
	// feedTimeout is how long a subscriber searches for a leader before it reports an error. It
	// allows for a paused leader, which takes rpc.AttemptTimeout to detect, and for an election.
	feedTimeout = 10 * time.Second
)

type topicSet map[engine.Topic]bool

// subscription implements engine.Subscription. It has one source for each partition of its topics.
type subscription struct {
	client *Client
	only   partition.Tags
	handle func(engine.Changes) (completed bool)

	mu         sync.Mutex
	topics     topicSet
	sources    map[fsm.PartitionID]*source
	stop       context.CancelFunc // ends followTable, which runs while there are topics
	registered chan struct{}      // closed when a source has registered topics; nil if nothing waits
}

// source keeps a session open with one partition's leader. subscription.mu guards its sets.
type source struct {
	sub   *subscription
	group uint32
	stop  context.CancelFunc

	topics         topicSet      // true once a gap has been handled
	added, removed topicSet      // changes of topics that the session has not been sent yet
	dirty          chan struct{} // capacity 1; signaled when added or removed has grown
	grown          chan struct{} // capacity 1; signaled when topics has grown

	handling sync.Mutex // keeps the calls of handle sequential
}

// Subscribe implements engine.Engine.Subscribe. It returns a subscription without topics, which passes changes and gaps
// to handle, sequentially for each partition. Unless only is 0, it omits the changes that have none of these tags, and
// all deltas. handle returns false if it has panicked, which gives the partition's topics a gap.
func (c *Client) Subscribe(only partition.Tags, handle func(engine.Changes) (completed bool)) engine.Subscription {
	return &subscription{
		client:  c,
		only:    only,
		handle:  handle,
		topics:  topicSet{},
		sources: map[fsm.PartitionID]*source{},
	}
}

// slotOf returns the slot of a topic. single is false for the topic of all teams of a hunt, which can change in many
// slots.
func slotOf(st *controller.State, t engine.Topic) (_ fsm.Slot, single bool) {
	layout := st.Layout(t.Hunt)
	key := engine.Key{Hunt: t.Hunt, Team: t.Team, Home: t.Home}
	return key.Slot(layout), t.Team != "" || t.Home
}

// partitionsOf returns the partitions in which a topic can change. A small hunt has all its teams in one slot, so only
// the topic of all teams of a larger hunt needs every partition.
func partitionsOf(st *controller.State, t engine.Topic) (ids []fsm.PartitionID) {
	if slot, single := slotOf(st, t); single || st.Layout(t.Hunt).Small {
		return []fsm.PartitionID{st.PartitionOf(slot)}
	}
	for _, row := range st.Partitions() {
		ids = append(ids, row.ID)
	}
	return ids
}

func (s *subscription) Add(t engine.Topic) {
	s.mu.Lock()
	defer s.mu.Unlock()
	st := s.client.set.conf.Meta.State()
	if len(s.topics) == 0 {
		ctx, stop := context.WithCancel(s.client.set.ctx)
		s.stop = stop
		go s.followTable(ctx, st)
	}
	s.topics[t] = true
	s.assign(st, t)
}

func (s *subscription) Remove(t engine.Topic) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.topics[t] {
		return
	}
	delete(s.topics, t)
	for id := range s.sources {
		s.unassign(id, t)
	}
	if len(s.topics) == 0 {
		s.stop()
	}
}

func (s *subscription) Await(ctx context.Context, t engine.Topic) {
	defer admission.Pause(ctx).Resume()
	for {
		s.mu.Lock()
		pending := false
		for _, src := range s.sources {
			handled, has := src.topics[t]
			pending = pending || (has && !handled)
		}

		if s.registered == nil {
			s.registered = make(chan struct{})
		}
		registered := s.registered
		s.mu.Unlock()

		if !pending {
			return
		}
		select {
		case <-registered:
		case <-ctx.Done():
			return
		}
	}
}

// assign adds a topic to the source of each partition in which it can change, and starts the sources that do not exist
// yet. It requires s.mu.
func (s *subscription) assign(st *controller.State, t engine.Topic) {
	for _, id := range partitionsOf(st, t) {
		src := s.sources[id]
		if src == nil {
			ctx, stop := context.WithCancel(s.client.set.ctx)
			src = &source{
				sub:     s,
				group:   rpc.GroupOf(id),
				stop:    stop,
				dirty:   make(chan struct{}, 1),
				grown:   make(chan struct{}, 1),
				topics:  topicSet{},
				added:   topicSet{},
				removed: topicSet{},
			}
			s.sources[id] = src
			go src.run(ctx)
		}

		if _, has := src.topics[t]; !has {
			src.topics[t] = false
			src.added[t] = true
			delete(src.removed, t)
			signal(src.grown)
			signal(src.dirty)
		}
	}
}

// unassign removes a topic from a partition's source, and stops the source if no topic is left. It requires s.mu.
func (s *subscription) unassign(id fsm.PartitionID, t engine.Topic) {
	src := s.sources[id]
	if _, has := src.topics[t]; !has {
		return
	}
	delete(src.topics, t)
	delete(src.added, t)
	src.removed[t] = true
	signal(src.dirty)
	if len(src.topics) == 0 {
		src.stop()
		delete(s.sources, id)
	}
}

// followTable watches the controller's state from st on, until ctx ends. It moves topics between sources when a
// partition has split or a hunt has spread.
func (s *subscription) followTable(ctx context.Context, st *controller.State) {
	meta := s.client.set.conf.Meta
	for ctx.Err() == nil {
		meta.AwaitChange(ctx, st)
		old := st
		s.mu.Lock()
		st = meta.State()
		if st.TableVersion() != old.TableVersion() || st.CatalogVersion() != old.CatalogVersion() {
			s.reassign(st)
		}
		s.mu.Unlock()
	}
}

// reassign gives each topic the sources that st requires. It requires s.mu. A hunt that is not in the catalog has
// no known layout, so its topics stay where they are.
func (s *subscription) reassign(st *controller.State) {
	for t := range s.topics {
		if _, exists := st.HuntByIncarnation(t.Hunt.Incarnation); exists {
			s.assign(st, t)
		}
	}

	for id, src := range s.sources {
		for t := range src.topics {
			_, exists := st.HuntByIncarnation(t.Hunt.Incarnation)
			if exists && !slices.Contains(partitionsOf(st, t), id) {
				s.unassign(id, t)
			}
		}
	}
}

// run opens one session after another, until ctx ends.
func (src *source) run(ctx context.Context) {
	for attempt := 0; ; attempt++ {
		began := time.Now()
		src.follow(ctx)
		// Only sessions that fail at once are backed off.
		if time.Since(began) > time.Second {
			attempt = 0
		}
		if !delay.Backoff(ctx, attempt) {
			return
		}
	}
}

// follow opens a session with the partition's leader, and passes the session's changes to the handler until the session
// ends. If no session can be opened, it reports a gap with the error for all topics.
func (src *source) follow(ctx context.Context) {
	s := src.sub
	short, cancel := context.WithTimeout(ctx, feedTimeout)
	defer cancel()
	session, err := subscribeMethod.CallLeader(short, s.client.router, src.group, subscribeRequest{s.only})

	// A new session has no topics, so all of them must be sent again, and each gets a gap.
	s.mu.Lock()
	all := slices.Collect(maps.Keys(src.topics))
	clear(src.removed)
	for _, t := range all {
		src.added[t] = true
	}
	s.mu.Unlock()

	if ctx.Err() != nil {
		return
	}
	if err != nil {
		s.handle(engine.Changes{Gaps: all, Err: rpc.ReadError(err)}) // the next session reports a gap anyway
		return
	}

	loops, ctx := errgroup.WithContext(ctx)
	loops.Go(func() error { return src.sendUpdates(ctx, session) })
	loops.Go(func() error { return src.poll(ctx, session) })
	_ = loops.Wait() // whatever has ended the session, the next one begins with a gap
}

func (src *source) poll(ctx context.Context, session subscribeResponse) error {
	for ctx.Err() == nil {
		began := time.Now()
		resp, err := pollMethod.Await(ctx, src.sub.client.router, session.Node, src.group, pollRequest{session.Session})
		if err != nil {
			return err
		}
		if err := src.report(session, engine.Changes{List: resp.Changes}); err != nil {
			return err
		}
		if len(resp.Changes) < maxFeedBatch {
			src.awaitNextPoll(ctx, began)
		}
	}
	return ctx.Err()
}

// awaitNextPoll blocks until the interval has passed since the last poll began, or ctx ends. A new topic can shorten
// the interval.
func (src *source) awaitNextPoll(ctx context.Context, began time.Time) {
	for {
		wait := src.pollInterval() - time.Since(began)
		if wait <= 0 {
			return
		}
		select {
		case <-src.grown:
		case <-time.After(wait):
			return
		case <-ctx.Done():
			return
		}
	}
}

// pollInterval returns the minimum time between two polls; see spreadPoll.
func (src *source) pollInterval() time.Duration {
	s := src.sub
	st := s.client.set.conf.Meta.State()
	s.mu.Lock()
	defer s.mu.Unlock()
	for t := range src.topics {
		if t.Team != "" || t.Home || st.Layout(t.Hunt).Small {
			return feedInterval
		}
	}
	return min(max(time.Duration(st.PartitionCount())*spreadPoll, feedInterval), maxSpreadPoll)
}

// sendUpdates sends the source's added and removed topics to the session, and reports a gap for each added topic. It
// returns when ctx ends or a call fails.
func (src *source) sendUpdates(ctx context.Context, session subscribeResponse) error {
	s := src.sub
	for ctx.Err() == nil {
		s.mu.Lock()
		added := takeTopics(src.added)
		removed := takeTopics(src.removed)
		s.mu.Unlock()
		if len(added)+len(removed) == 0 {
			select {
			case <-src.dirty:
			case <-ctx.Done():
			}
			continue
		}

		next := time.Now().Add(feedInterval)
		req := interestRequest{Session: session.Session, Add: interests(added), Remove: interests(removed)}
		if _, err := interestMethod.CallNode(ctx, s.client.router, session.Node, src.group, req); err != nil {
			return err
		}

		// From now on the session has every change of these topics, so this is the time for their gap. But a
		// leader applies its split before the table shows it. The teams that have left get their gap from
		// another source, once the table has caught up.
		st := s.client.set.conf.Meta.State()
		added = slices.DeleteFunc(added, func(t engine.Topic) bool {
			slot, single := slotOf(st, t)
			return single && !session.Slots.Contains(slot)
		})
		if err := src.report(session, engine.Changes{Gaps: added}); err != nil {
			return err
		}
		src.markHandled(added)

		delay.Sleep(ctx, time.Until(next))
	}
	return ctx.Err()
}

func (src *source) markHandled(topics []engine.Topic) {
	s := src.sub
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, t := range topics {
		if _, has := src.topics[t]; has && !src.added[t] {
			src.topics[t] = true
		}
	}
	if s.registered != nil {
		close(s.registered)
		s.registered = nil
	}
}

// report passes changes or gaps to the handler, with a reader that queries the session's node. It does nothing if c has
// neither changes nor gaps. It returns engine.ErrPanicked if the handler has not completed.
func (src *source) report(session subscribeResponse, c engine.Changes) error {
	if len(c.List)+len(c.Gaps) == 0 {
		return nil
	}
	c.Partition = rpc.PartitionOf(src.group)
	c.Reader = func(ctx context.Context, hunt fsm.HuntRef) engine.ReadFunc {
		return func(query []byte) ([]byte, engine.Staleness, error) {
			defer admission.Pause(ctx).Resume()
			resp, err := queryMethod.CallNode(ctx, src.sub.client.router, session.Node, src.group,
				queryRequest{Stale: true, Slots: session.Slots, Body: query, Hunt: hunt.Incarnation})
			return resp.Body, resp.Age, err
		}
	}

	src.handling.Lock()
	defer src.handling.Unlock()
	if !src.sub.handle(c) {
		return engine.ErrPanicked
	}
	return nil
}

// takeTopics removes up to maxFeedBatch topics from a set.
func takeTopics(from topicSet) (topics []engine.Topic) {
	for t := range from {
		if len(topics) == maxFeedBatch {
			break
		}
		topics = append(topics, t)
		delete(from, t)
	}
	return topics
}

func interests(topics []engine.Topic) []interest {
	out := make([]interest, len(topics))
	for i, t := range topics {
		out[i] = interest{Hunt: t.Hunt.Incarnation, Team: t.Team, Home: t.Home}
	}
	return out
}
