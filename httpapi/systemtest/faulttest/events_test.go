//go:build full && linux

package faulttest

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

	"cairn/cluster/clustertest"
	"cairn/cluster/delay"
	"cairn/fsm"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

const (
	// maxSubscribers bounds the teams whose streams are followed.
	maxSubscribers = 32
	// maxConnection is the longest that an impatient subscriber stays on one node.
	maxConnection = 4 * time.Second
	// maxNotices stays below a hunt's limit, however long the run.
	maxNotices = 500
	// deliverWithin lets a client detect a connection that a fault left dead.
	deliverWithin = time.Minute
)

// streams follows event streams and sends notices during a run.
type streams struct {
	r           *rig
	teams       *remote // has the tokens
	subscribers []*subscriber
	recipients  []fsm.TeamID       // of notices for one team: the subscribers that exist from the start
	stop        context.CancelFunc // of the subscribers
	stopNotices context.CancelFunc
	sending     sync.WaitGroup
	acked       []rest.Notice // in the order of sending; the sender may have one more in doubt
}

// subscriber records what one team's stream has delivered, over all connections.
type subscriber struct {
	team fsm.TeamID

	mu       sync.Mutex
	timeline []rest.Event
	notices  []string // ids
	problems []string
}

// subscribe starts the subscribers and the sender.
func (r *rig) subscribe(w clustertest.Workload) *streams {
	s := &streams{r: r}
	ctx, stop := context.WithCancel(r.ctx)
	sending, stopNotices := context.WithCancel(r.ctx)
	s.stop, s.stopNotices = stop, stopNotices
	teams := &remote{clusterInfo: r.clusterInfo, http: r.http, timeout: nodeTimeout}
	s.teams = teams
	for i := 0; i < w.Teams(); i += (w.Teams() + maxSubscribers - 1) / maxSubscribers {
		sub, impatient := &subscriber{team: clustertest.TeamID(i)}, len(s.subscribers)%2 == 0
		s.subscribers = append(s.subscribers, sub)
		if !w.Late(i) {
			s.recipients = append(s.recipients, sub.team)
		}
		r.all.Go(func() {
			if w.AwaitTeam(ctx, teams, r.log, i) {
				s.follow(ctx, sub, teams.token(sub.team), impatient)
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

// follow reconnects until ctx ends. An impatient subscriber tests resumption. The others keep
// their connection, so their node must deliver across leader changes or end the stream.
func (s *streams) follow(ctx context.Context, sub *subscriber, token string, impatient bool) {
	for id := client.FromStart; delay.Sleep(ctx, movePause); {
		connection, cancel := context.WithCancel(ctx)
		timer := time.AfterFunc(rand.N(maxConnection), func() {
			if impatient {
				cancel()
			}
		})
		c := s.anyNode(token)
		c.Retrying = func(error) { cancel() }
		// every error leads to another node
		_ = c.StreamEvents(connection, clustertest.HuntID, id, func(e client.ServerEvent) error {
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

// send retries each notice with its key until it is acknowledged. Notices are in turn for all
// teams, for one, and for a clue that is locked at first.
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
			rest.HuntPath{Hunt: clustertest.HuntID}, in, client.WithKey(in.Text))
		if err == nil {
			s.acked = append(s.acked, *sent)
		}
	}
}

// check compares what was delivered with the final state, and stops the subscribers.
func (s *streams) check(within time.Duration) (findings []string) {
	defer s.stop()
	s.sending.Wait()
	if len(s.subscribers) == 0 {
		return nil
	}
	admin := s.r.admin(client.DefaultAttempts, s.r.wanted()...)
	admin.Timeout = auditTimeout
	stored, err := client.Call(s.r.ctx, admin, rest.ListNotices, rest.HuntPath{Hunt: clustertest.HuntID}, nil)
	if err != nil {
		return []string{"list the notices: " + err.Error()}
	}
	n := len(s.acked)
	if len(stored.Notices) < n || len(stored.Notices) > n+1 ||
		n > 0 && !reflect.DeepEqual(stored.Notices[:n], s.acked) {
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

func readTimeline(ctx context.Context, c *client.Client, team rest.TeamPath) (timeline []rest.Event, err error) {
	for page := (rest.TeamPage{Hunt: team.Hunt, Team: team.Team, PageSize: pageSize}); ; {
		part, err := client.Call(ctx, c, rest.GetTimeline, page, nil)
		if err != nil {
			return nil, err
		}
		if timeline, page.PageToken = append(timeline, part.Events...), part.NextPageToken; page.PageToken == "" {
			return timeline, nil
		}
	}
}

func (s *streams) compare(admin *client.Client, sub *subscriber, stored []rest.Notice) error {
	timeline, err := readTimeline(s.r.ctx, admin, rest.TeamPath{Hunt: clustertest.HuntID, Team: sub.team})
	if err != nil {
		return err
	}
	clues, err := client.Call(s.r.ctx, admin, rest.ListClues,
		rest.CluesParams{Hunt: clustertest.HuntID, Team: sub.team}, nil)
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
