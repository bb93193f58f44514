package jepsen

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"sync"
	"time"

	"cairn/cluster/delay"
	"cairn/fsm"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

const (
	// connectWithin is how long a new connection may take to complete a phone's copy.
	connectWithin = 10 * time.Second
	// pollTimeout exceeds the time for which a node holds a request for changes.
	pollTimeout = 25 * time.Second
	// freshTimeout is the timeout of each request of a fresh read.
	freshTimeout = 30 * time.Second
	// watchedRows is the size of the leaderboard that a phone watches.
	watchedRows = 10
)

// screen is what a phone shows: its copy of a team's state, and the leaderboard if the phone watches it.
type screen struct {
	client.State
	Rows []rest.Row
}

func (s *screen) has(clue fsm.ClueID) bool {
	return slices.ContainsFunc(s.Clues, func(c rest.Clue) bool { return c.ID == clue })
}

// Phone keeps a copy of one team's state, as the player app does, and checks each state that it receives. A state must
// not be older than the previous state, and must show neither a locked clue nor a solve behind a freeze. These checks
// use the content of the states, and are not part of the history. A Phone is safe for concurrent use, with one
// connection at a time.
type Phone struct {
	Name   string
	Client *Client // must have the team's token
	Team   fsm.TeamID
	Live   *LiveUpdates // the workload that has the team, or nil for a team of the quiz
	// Polls makes the phone use long polling instead of a socket.
	Polls bool
	// Skewed means that clocks may be wrong, so that the time of an unlock is not checked.
	Skewed bool

	mu         sync.Mutex
	shown      *screen // nil until the first state is complete
	states     int     // the number of complete states so far
	step       int     // the latest step of Live that a timeline has shown
	resets     int64   // how often the timeline was replaced, and not only extended
	violation  error   // the first violation
	disconnect context.CancelFunc
	connected  time.Time
}

func (p *Phone) hunt() fsm.HuntID {
	if p.Live != nil {
		return LiveID
	}
	return HuntID
}

// watchesBoard reports whether the phone also follows the leaderboard, which needs a socket.
func (p *Phone) watchesBoard() bool { return p.Live != nil && !p.Polls }

// clientOf returns a client of one node with the team's token.
func (p *Phone) clientOf(node int) (*client.Client, error) {
	c := p.Client.asTeam(node, p.hunt(), p.Team)
	if c.Token == "" {
		return nil, errors.New("the team is not registered yet")
	}
	return c, nil
}

// Connect follows the team through one node, from the version of the phone's copy, until the connection or ctx ends.
func (p *Phone) Connect(ctx context.Context, node int) error {
	c, err := p.clientOf(node)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	p.mu.Lock()
	p.disconnect = cancel
	p.connected = time.Now()
	current := *cmp.Or(p.shown, new(screen))
	p.mu.Unlock()

	// A change can arrive in several messages. The phone shows a state only when that state is complete.
	next := current.State
	params := func() rest.StateParams { return rest.StateParams{Hunt: p.hunt(), Team: p.Team, Version: next.Version} }
	apply := func(changes *rest.Changes) {
		if next = next.Apply(changes); !changes.More {
			current.State = next
			p.show(node, current)
		}
	}

	for p.Polls {
		c.Timeout = pollTimeout
		changes, err := client.Call(ctx, c, rest.AwaitChanges, params(), nil)
		if err != nil {
			return err
		}
		apply(changes)
	}

	socket, err := c.OpenSocket(ctx, params())
	if err != nil {
		return err
	}
	defer socket.Close()
	if p.watchesBoard() {
		if err := socket.Send(ctx, rest.ClientMessage{Watch: &rest.Watch{Size: watchedRows}}); err != nil {
			return err
		}
	}
	for {
		switch m, err := socket.Receive(ctx); {
		case err != nil:
			return err
		case m.State != nil:
			apply(m.State)
		case m.Leaderboard != nil:
			current.Rows = client.ApplyRows(current.Rows, m.Leaderboard)
			p.show(node, current)
		}
	}
}

// show checks a screen that has arrived from a node, and makes it the phone's copy.
func (p *Phone) show(node int, s screen) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if err := errors.Join(p.checkOrder(&s), p.checkHidden(&s)); err != nil && p.violation == nil {
		p.violation = fmt.Errorf("%s, on node %d: %w", p.Name, node, err)
	}
	p.shown = &s
	p.states++
}

// State returns the phone's copy.
func (p *Phone) State() client.State {
	p.mu.Lock()
	defer p.mu.Unlock()
	return cmp.Or(p.shown, new(screen)).State
}

// readFresh reads what the phone's copy must equal, with plain requests instead of a stream.
func (p *Phone) readFresh(ctx context.Context, node int) (*screen, error) {
	c, err := p.clientOf(node)
	if err != nil {
		return nil, err
	}
	c.Timeout = freshTimeout

	id := p.hunt()
	acknowledged := p.Live.acknowledgedNotices()
	hunt, huntErr := client.Call(ctx, c, rest.GetHunt, rest.HuntPath{Hunt: id}, nil)
	team, teamErr := client.Call(ctx, c, rest.GetTeam, rest.TeamParams{Hunt: id, Team: p.Team}, nil)
	clues, cluesErr := client.Call(ctx, c, rest.ListClues, rest.CluesParams{Hunt: id, Team: p.Team}, nil)
	notices, noticesErr := client.Call(ctx, c, rest.ListNotices, rest.HuntPath{Hunt: id}, nil)
	timeline, timelineErr := ReadTimeline(ctx, c, rest.TeamPath{Hunt: id, Team: p.Team})
	if err := errors.Join(huntErr, teamErr, cluesErr, noticesErr, timelineErr); err != nil {
		return nil, err
	}

	if err := checkNotices(acknowledged, notices.Notices); err != nil {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.violation = cmp.Or(p.violation, err)
		return nil, err
	}

	// A stream sends the clues only once, outside of the team. It counts their solves only if values depend on them.
	team.Clues = nil
	for i := range clues.Clues {
		if !hunt.Dynamic {
			clues.Clues[i].Solved = 0
		}
	}
	fresh := &screen{State: client.State{
		Hunt:     *hunt,
		Team:     *team,
		Sections: rest.Sections{Rounds: slices.Concat(clues.Rounds), Offers: clues.Offers}, // nil if empty
		Clues:    clues.Clues,
		Notices:  notices.Notices,
		Timeline: timeline,
	}}

	if p.watchesBoard() {
		params := rest.LeaderboardParams{Hunt: id, Include: "all", PageSize: watchedRows}
		board, err := client.Call(ctx, c, rest.GetLeaderboard, params, nil)
		if err != nil {
			return nil, err
		}
		fresh.Rows = board.Leaderboard
	}
	return fresh, nil
}

// encode returns the form in which a copy is compared with a fresh read.
func (p *Phone) encode(s screen) ([]byte, error) {
	s.Version = "" // a fresh read has no version
	return json.Marshal(s)
}

// Roam connects to one random node after another, with a pause between them, until ctx ends. If stay is not 0, the
// phone leaves each node within that time, which tests the resumption of its copy. Otherwise it stays connected, so
// the node must either deliver across faults or end the connection.
func (p *Phone) Roam(ctx context.Context, pause, stay time.Duration) {
	for delay.Sleep(ctx, pause) {
		connection := ctx
		cancel := func() {}
		if stay > 0 {
			connection, cancel = context.WithTimeout(ctx, rand.N(stay))
		}
		_ = p.Connect(connection, rand.IntN(p.Client.Nodes())) // every error leads to another node
		cancel()
	}
}

// checkOrder returns an error if s is older than the previous screen. It does not use the version of the copy, because
// that version is under test. The values of clues may go back, as the API documents.
func (p *Phone) checkOrder(s *screen) error {
	old := p.shown
	if old == nil {
		old = new(screen)
	}

	if s.Hunt.Version < old.Hunt.Version {
		return fmt.Errorf("the hunt went back from version %d to %d", old.Hunt.Version, s.Hunt.Version)
	}
	for _, n := range old.Notices {
		// A clue's notice disappears with the clue, as after a reset.
		stillVisible := n.Clue == "" || s.has(n.Clue)
		same := func(m rest.Notice) bool { return m.ID == n.ID && m.Clue == n.Clue && m.Text == n.Text }
		if stillVisible && !slices.ContainsFunc(s.Notices, same) {
			return fmt.Errorf("the notice %q has disappeared", n.Text)
		}
	}
	if old.has(timedClue) && !s.has(timedClue) && !p.Skewed {
		return errors.New("the timed clue is locked again")
	}
	if n := len(s.Timeline); n > 0 && s.Timeline[n-1].Score != s.Team.Score {
		return fmt.Errorf("the score is %d, but %d in the timeline", s.Team.Score, s.Timeline[n-1].Score)
	}

	// A timeline only grows, unless the team is reset. If it was replaced more often than LiveUpdates has sent
	// resets, the phone has gone back to an older timeline.
	kept := len(old.Timeline)
	extended := kept <= len(s.Timeline) && slices.EqualFunc(old.Timeline, s.Timeline[:kept], sameEvent)
	if !extended {
		kept = 0
		p.resets++
	}
	older := p.resets > 0 && (p.Live == nil || p.resets > p.Live.resets.Load())

	// LiveUpdates gives each guess the number of its step as the player's name. A new entry must therefore have a
	// higher number than all earlier entries, also across a reset.
	for _, e := range s.Timeline[kept:] {
		if step, err := strconv.Atoi(e.Player); err == nil {
			older = older || step <= p.step
			p.step = step
		}
	}
	if older {
		return fmt.Errorf("the timeline went back from %v to %v", old.Timeline, s.Timeline)
	}
	return nil
}

func sameEvent(a, b rest.Event) bool {
	return a.Type == b.Type && a.Clue == b.Clue && a.Player == b.Player
}

// checkHidden returns an error if s has something of a locked clue, or a solve behind the freeze.
func (p *Phone) checkHidden(s *screen) error {
	if s.has(clueIDs[later]) && !slices.ContainsFunc(s.Timeline, unlocksLater) {
		return fmt.Errorf("a locked clue is shown with the timeline %v", s.Timeline)
	}
	for _, n := range s.Notices {
		if n.Text == secret || (n.Clue != "" && !s.has(n.Clue)) {
			return fmt.Errorf("a notice of the locked clue %s is shown", n.Clue)
		}
	}

	if p.Live == nil {
		return nil
	}

	// Nodes only estimate the time, so the last second before the unlock is not checked.
	early := !p.Skewed && time.Now().Add(time.Second).Unix() < p.Live.unlock.Load()
	hidden := !p.Live.revealed.Load()
	for _, c := range s.Clues {
		if c.Prompt == secret || (c.ID == timedClue && early) {
			return fmt.Errorf("the locked clue %s is shown", c.ID)
		}
		if hidden && c.ID == frozenClue && c.Solved > 0 {
			return errors.New("a clue shows a solve behind the freeze")
		}
	}
	if hidden && slices.ContainsFunc(s.Rows, func(r rest.Row) bool { return r.Score >= frozenPoints }) {
		return fmt.Errorf("the leaderboard shows a solve behind the freeze: %v", s.Rows)
	}
	return nil
}

// unlocksLater reports whether an entry can unlock the clue that both hunts lock at first.
func unlocksLater(e rest.Event) bool {
	if e.Type == "submission" {
		return e.Clue == clueIDs[free] && e.Verdict == "correct"
	}
	return e.Type != TakeHint && (e.Clue == clueIDs[free] || e.Clue == clueIDs[later])
}

// Check returns the phone's first violation, if it had one. Otherwise it compares the phone's copy with fresh reads
// through a node, at least once, and returns an error unless they are equal within the given time.
func (p *Phone) Check(ctx context.Context, node int, within time.Duration) error {
	deadline := time.Now().Add(within)
	for {
		want, err := p.readFresh(ctx, node)
		if err == nil {
			err = p.compare(want)
		}

		p.mu.Lock()
		violation := p.violation
		p.mu.Unlock()
		if violation != nil || err == nil {
			return violation
		}
		if time.Now().After(deadline) || !delay.Sleep(ctx, time.Second/2) {
			return fmt.Errorf("%s: %w", p.Name, err)
		}
	}
}

// compare returns an error unless the copy equals want.
func (p *Phone) compare(want *screen) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.shown == nil {
		return errors.New("it has received nothing")
	}

	// After a clock was corrected, a stream's timer for the timed clue can be off by minutes. A new
	// connection reads the state again.
	if p.Skewed && want.has(timedClue) != p.shown.has(timedClue) && time.Since(p.connected) > connectWithin {
		p.disconnect()
	}

	got, err := p.encode(*p.shown)
	if err != nil {
		return err
	}
	fresh, err := p.encode(*want)
	if err != nil || slices.Equal(got, fresh) {
		return err
	}

	// Report the first difference, with some context before it.
	at := 0
	for at < min(len(got), len(fresh)) && got[at] == fresh[at] {
		at++
	}
	at = max(0, at-100)
	return fmt.Errorf("the copy has %.300s, but a fresh read has %.300s", got[at:], fresh[at:])
}

// maxQuizPhones bounds the teams of the quiz that have a phone.
const maxQuizPhones = 12

// Phones are the phones of a run with random faults.
type Phones struct {
	list    []*Phone
	stop    context.CancelFunc
	roaming sync.WaitGroup
}

// StartPhones starts four phones that follow LiveTeam, and one phone each for up to twelve of the given teams of the
// quiz. Half of the phones poll. Half stay connected, and the others leave each node within stay; see Phone.Roam.
// The phones take Client, Live and Skewed from model.
func StartPhones(ctx context.Context, model *Phone, teams []fsm.TeamID, pause, stay time.Duration) *Phones {
	ps := new(Phones)
	ctx, ps.stop = context.WithCancel(ctx)
	add := func(live *LiveUpdates, team fsm.TeamID) {
		polls, roams := len(ps.list)%4 >= 2, len(ps.list)%2
		p := &Phone{
			Name:   fmt.Sprintf("a phone of %s (polls: %t, roams: %t)", team, polls, roams == 1),
			Client: model.Client,
			Team:   team,
			Live:   live,
			Polls:  polls,
			Skewed: model.Skewed,
		}
		ps.list = append(ps.list, p)
		ps.roaming.Go(func() { p.Roam(ctx, pause, stay*time.Duration(roams)) })
	}

	for range 4 {
		add(model.Live, LiveTeam)
	}
	for i := 0; i < len(teams); i += (len(teams) + maxQuizPhones - 1) / maxQuizPhones {
		add(nil, teams[i])
	}
	return ps
}

// Check calls Phone.Check on all phones concurrently, through the given nodes in turn.
func (ps *Phones) Check(ctx context.Context, nodes []int, within time.Duration) error {
	errs := make([]error, len(ps.list))
	var checking sync.WaitGroup
	for i, p := range ps.list {
		checking.Go(func() { errs[i] = p.Check(ctx, nodes[i%len(nodes)], within) })
	}
	checking.Wait()
	return errors.Join(errs...)
}

// Stop disconnects the phones. It returns how many screens they have received on sockets and by polling.
func (ps *Phones) Stop() (pushed, polled int) {
	ps.stop()
	ps.roaming.Wait()
	for _, p := range ps.list {
		if p.Polls {
			polled += p.states
		} else {
			pushed += p.states
		}
	}
	return pushed, polled
}
