//go:build full && linux

package process

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"strconv"
	"sync"
	"time"

	"cairn/cluster/delay"
	"cairn/fsm"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
	"cairn/httpapi/systemtest/jepsen"
)

const (
	// maxSubscribers bounds the teams whose streams are followed.
	maxSubscribers = 32
	// maxConnection is the longest time for which a roaming subscriber or phone stays on one node.
	maxConnection = 4 * time.Second
	// maxNotices stays below a hunt's limit, however long the run.
	maxNotices = 500
	// deliverWithin bounds the delivery of the last events. It includes the time that a client needs to detect a
	// connection which a fault has left dead.
	deliverWithin = time.Minute
)

// streams follows event streams and sends notices during a run.
type streams struct {
	r    *rig
	stay time.Duration

	subscribers []*subscriber
	recipients  []fsm.TeamID       // the teams that get notices of their own: those that exist from the start
	stop        context.CancelFunc // of the subscribers
	stopNotices context.CancelFunc
	sending     sync.WaitGroup
	acked       []rest.Notice // in the order of sending; one further notice may have an unknown outcome
}

// subscriber records what one team's stream has delivered, over all connections.
type subscriber struct {
	team fsm.TeamID

	mu       sync.Mutex
	timeline []rest.Event
	notices  []string // ids
	problems []string
}

// subscribe starts the subscribers and the sender. A roaming subscriber leaves each node within stay.
func (r *rig) subscribe(w jepsen.Workload, stay time.Duration) *streams {
	s := &streams{r: r, stay: stay}
	ctx, stop := context.WithCancel(r.ctx)
	sending, stopNotices := context.WithCancel(r.ctx)
	s.stop, s.stopNotices = stop, stopNotices

	for i := 0; i < w.Teams(); i += (w.Teams() + maxSubscribers - 1) / maxSubscribers {
		sub, roams := &subscriber{team: jepsen.TeamID(i)}, len(s.subscribers)%2 == 0
		s.subscribers = append(s.subscribers, sub)
		if !w.Late(i) {
			s.recipients = append(s.recipients, sub.team)
		}
		r.all.Go(func() {
			if w.AwaitTeam(ctx, r.client, r.log, i) {
				s.follow(ctx, sub, r.client.Token(jepsen.HuntID, sub.team), roams)
			}
		})
	}

	s.sending.Go(func() { s.send(sending, max(time.Second/2, w.Duration()/maxNotices)) })
	return s
}

// anyNode returns a client of a random node, without retries.
func (s *streams) anyNode(token string) *client.Client {
	urls := s.r.clusterInfo.URLs
	return &client.Client{
		Addrs: []string{urls[rand.IntN(len(urls))]}, Token: token, HTTP: s.r.http, Timeout: nodeTimeout, Attempts: 1,
	}
}

// follow connects a subscriber to one random node after another, until ctx ends. A subscriber that roams leaves each
// node within s.stay, which tests the resumption of a stream. Any other subscriber keeps its connection, so its
// node must either deliver across changes of leader or end the stream.
func (s *streams) follow(ctx context.Context, sub *subscriber, token string, roams bool) {
	for id := client.FromStart; delay.Sleep(ctx, movePause); {
		connection, cancel := context.WithCancel(ctx)
		timer := time.AfterFunc(rand.N(s.stay), func() {
			if roams {
				cancel()
			}
		})

		// Every error leads to another node, instead of a retry on the same node.
		c := s.anyNode(token)
		c.Retrying = func(error) { cancel() }
		_ = c.StreamEvents(connection, jepsen.HuntID, id, func(e client.ServerEvent) error {
			id = e.ID
			sub.record(e)
			s.r.count.add(e.Type+" events", 1)
			return nil
		})
		timer.Stop()
		cancel()
	}
}

func (sub *subscriber) record(e client.ServerEvent) {
	sub.mu.Lock()
	defer sub.mu.Unlock()
	var err error
	switch e.Type {
	case rest.EventTeam:
		sub.timeline = append(sub.timeline, rest.Event{})
		err = json.Unmarshal(e.Data, &sub.timeline[len(sub.timeline)-1])
	case rest.EventNotice:
		var n rest.Notice
		err = json.Unmarshal(e.Data, &n)
		sub.notices = append(sub.notices, n.ID)
	case rest.EventReset:
		sub.problems = append(sub.problems, "a reset at "+e.ID)
	}
	if err != nil {
		sub.problems = append(sub.problems, err.Error())
	}
}

// send sends notices until ctx ends, and retries each notice with its key until it is acknowledged. In turn, a notice
// is for all teams, for one team, and for the teams that have unlocked a clue.
func (s *streams) send(ctx context.Context, interval time.Duration) {
	for len(s.acked) < maxNotices && delay.Sleep(ctx, interval) {
		n := len(s.acked)
		in := rest.NewNotice{Text: strconv.Itoa(n)}
		switch n % 3 {
		case 1:
			in.Teams = []fsm.TeamID{s.recipients[n%len(s.recipients)]}
		case 2:
			in.Clue = "later"
		}

		sent, err := client.Call(ctx, s.anyNode(s.r.clusterInfo.Admin), rest.SendNotice,
			rest.HuntPath{Hunt: jepsen.HuntID}, in, client.WithKey(in.Text))
		if err == nil {
			s.acked = append(s.acked, *sent)
		}
	}
}

// check compares what the subscribers have received with the final state, and stops them.
func (s *streams) check(within time.Duration) (findings []string) {
	defer s.stop()
	s.sending.Wait()
	if len(s.subscribers) == 0 {
		return nil
	}

	// The hunt must have the acknowledged notices in their order, and at most one more.
	admin := s.r.admin(client.DefaultAttempts, s.r.wanted()...)
	admin.Timeout = auditTimeout
	stored, err := client.Call(s.r.ctx, admin, rest.ListNotices, rest.HuntPath{Hunt: jepsen.HuntID}, nil)
	if err != nil {
		return []string{"list the notices: " + err.Error()}
	}
	n := len(s.acked)
	if len(stored.Notices) < n || len(stored.Notices) > n+1 ||
		(n > 0 && !reflect.DeepEqual(stored.Notices[:n], s.acked)) {
		findings = append(findings, fmt.Sprintf("the notices are %v, but %v were acknowledged",
			stored.Notices, s.acked))
	}
	if len(s.acked) == 0 {
		findings = append(findings, "no notice was acknowledged")
	}

	deadline := time.Now().Add(min(within, deliverWithin))
	for _, sub := range s.subscribers {
		err := s.r.poll(max(time.Until(deadline), time.Second), func() error {
			return s.compare(admin, sub, stored.Notices)
		})
		if err != nil {
			findings = append(findings, fmt.Sprintf("team %s: %v", sub.team, err))
		}
	}
	return findings
}

// compare returns an error unless a subscriber has received exactly its team's timeline, and each of its notices once.
func (s *streams) compare(admin *client.Client, sub *subscriber, stored []rest.Notice) error {
	timeline, err := jepsen.ReadTimeline(s.r.ctx, admin, rest.TeamPath{Hunt: jepsen.HuntID, Team: sub.team})
	if err != nil {
		return err
	}
	clues, err := client.Call(s.r.ctx, admin, rest.ListClues,
		rest.CluesParams{Hunt: jepsen.HuntID, Team: sub.team}, nil)
	if err != nil {
		return err
	}

	sub.mu.Lock()
	defer sub.mu.Unlock()
	if !reflect.DeepEqual(sub.timeline, timeline) {
		return fmt.Errorf("received %d events that are not its timeline of %d", len(sub.timeline), len(timeline))
	}

	received := map[string]int{}
	for _, id := range sub.notices {
		received[id]++
	}
	for _, n := range stored {
		most := 1
		if n.Teams != nil && !slices.Contains(n.Teams, sub.team) {
			most = 0
		}
		least := most
		if n.Clue != "" && !slices.ContainsFunc(clues.Clues, func(c rest.Clue) bool { return c.ID == n.Clue }) {
			least = 0 // an adjustment may have locked the clue again
		}
		if got := received[n.ID]; got < least || got > most {
			return fmt.Errorf("received the notice %+v %d times", n, got)
		}
	}
	if problem := cmp.Or(sub.problems...); problem != "" {
		return fmt.Errorf("received %s", problem)
	}
	return nil
}
