package clustertest

import (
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
)

// connectWithin is how long a new connection may take to complete a copy.
const connectWithin = 10 * time.Second

// Screen is what a phone shows: the parts of its copy that the checks interpret, and the whole copy.
type Screen struct {
	Version  uint64 // of the hunt
	Score    int64
	Clues    []ShownClue
	Notices  []ShownNotice
	Timeline []ShownEntry
	Rows     []Row // of the leaderboard, if the phone watches it
	// Whole is compared as JSON with a fresh read. It must not be modified later.
	Whole any
}

// ShownClue is a clue on a Screen.
type ShownClue struct {
	ID     fsm.ClueID
	Prompt string
	Solved int // by this many teams
}

// ShownNotice is a notice on a Screen.
type ShownNotice struct {
	Clue fsm.ClueID
	Text string // unique in its hunt
}

// ShownEntry is an entry of the timeline on a Screen.
type ShownEntry struct {
	Type, Verdict, Player string
	Clue                  fsm.ClueID
	Score                 int64 // an edit or a dynamic value can change it
}

func (s *Screen) has(clue fsm.ClueID) bool {
	return slices.ContainsFunc(s.Clues, func(c ShownClue) bool { return c.ID == clue })
}

// Device holds a copy of one team's state.
type Device interface {
	// Follow connects to a node with the version of the copy, and calls show after each complete change, until
	// the connection or ctx ends.
	Follow(ctx context.Context, node int, show func(*Screen)) error
	// Fresh reads what the copy must equal, without a stream. It may run concurrently with Follow.
	Fresh(ctx context.Context, node int) (*Screen, error)
}

// Phone checks each state of a Device: it is not older than the one before, and has nothing of a locked clue or
// behind a freeze. It is safe for concurrent use, with one connection at a time.
type Phone struct {
	Name   string
	Device Device
	Trail  *Trail // nil for a team of the quiz
	// Skewed means that clocks may be wrong, so that the time of an unlock is not checked.
	Skewed bool

	mu         sync.Mutex
	shown      *Screen
	step       int   // the trail's latest step that a timeline has shown
	resets     int64 // how often the timeline was replaced, and not only extended
	violation  error // the first one
	disconnect context.CancelFunc
	connected  time.Time
}

// Connect follows the team through one node, until the connection or ctx ends.
func (p *Phone) Connect(ctx context.Context, node int) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	p.mu.Lock()
	p.disconnect = cancel
	p.connected = time.Now()
	p.mu.Unlock()

	return p.Device.Follow(ctx, node, func(s *Screen) {
		p.mu.Lock()
		defer p.mu.Unlock()
		if err := errors.Join(p.checkOrder(s), p.checkHidden(s)); err != nil && p.violation == nil {
			p.violation = fmt.Errorf("%s, on node %d: %w", p.Name, node, err)
		}
		p.shown = s
	})
}

// Roam connects to one random node after another until ctx ends. If stay is not 0, it leaves each within that time.
// Otherwise a node must deliver across faults, or end the connection.
func (p *Phone) Roam(ctx context.Context, nodes func() int, pause, stay time.Duration) {
	for delay.Sleep(ctx, pause) {
		connection := ctx
		cancel := func() {}
		if stay > 0 {
			connection, cancel = context.WithTimeout(ctx, rand.N(stay))
		}
		_ = p.Connect(connection, rand.IntN(nodes())) // every error leads to another node
		cancel()
	}
}

// checkOrder returns an error if s is older than the last screen. It does not use the copy's version, which is
// under test. The values of clues may go back, as the API documents.
func (p *Phone) checkOrder(s *Screen) error {
	old := p.shown
	if old == nil {
		old = new(Screen)
	}

	if s.Version < old.Version {
		return fmt.Errorf("the hunt went back from version %d to %d", old.Version, s.Version)
	}
	for _, n := range old.Notices {
		// A clue's notice disappears with the clue, as after a reset.
		stillVisible := n.Clue == "" || s.has(n.Clue)
		if stillVisible && !slices.Contains(s.Notices, n) {
			return fmt.Errorf("the notice %q has disappeared", n.Text)
		}
	}
	if old.has(timedClue) && !s.has(timedClue) && !p.Skewed {
		return errors.New("the timed clue is locked again")
	}
	if n := len(s.Timeline); n > 0 && s.Timeline[n-1].Score != s.Score {
		return fmt.Errorf("the score is %d, but %d in the timeline", s.Score, s.Timeline[n-1].Score)
	}

	// A timeline only grows, unless the team is reset. If it was replaced more often than the trail has sent
	// resets, the phone has gone back to an older one.
	kept := len(old.Timeline)
	extended := kept <= len(s.Timeline) && slices.EqualFunc(old.Timeline, s.Timeline[:kept], sameEvent)
	if !extended {
		kept = 0
		p.resets++
	}
	older := p.resets > 0 && (p.Trail == nil || p.resets > p.Trail.resets.Load())

	// The trail gives each guess the number of its step as the player's name, so new entries must have
	// higher numbers than all earlier ones, also across a reset.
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

func sameEvent(a, b ShownEntry) bool {
	return a.Type == b.Type && a.Clue == b.Clue && a.Player == b.Player
}

// checkHidden returns an error if s has something of a locked clue, or a solve behind the freeze.
func (p *Phone) checkHidden(s *Screen) error {
	if s.has(clueIDs[later]) && !slices.ContainsFunc(s.Timeline, unlocksLater) {
		return fmt.Errorf("a locked clue is shown with the timeline %v", s.Timeline)
	}
	for _, n := range s.Notices {
		if n.Text == secret || n.Clue != "" && !s.has(n.Clue) {
			return fmt.Errorf("a notice of the locked clue %s is shown", n.Clue)
		}
	}

	if p.Trail == nil {
		return nil
	}

	// Nodes only estimate the time, so the last second before the unlock is not checked.
	early := !p.Skewed && time.Now().Add(time.Second).Unix() < p.Trail.unlock.Load()
	hidden := !p.Trail.revealed.Load()
	for _, c := range s.Clues {
		if c.Prompt == secret || c.ID == timedClue && early {
			return fmt.Errorf("the locked clue %s is shown", c.ID)
		}
		if hidden && c.ID == frozenClue && c.Solved > 0 {
			return errors.New("a clue shows a solve behind the freeze")
		}
	}
	if hidden && slices.ContainsFunc(s.Rows, func(r Row) bool { return r.Score >= frozenPoints }) {
		return fmt.Errorf("the leaderboard shows a solve behind the freeze: %v", s.Rows)
	}
	return nil
}

// unlocksLater reports whether an entry can unlock the clue that both hunts lock at first.
func unlocksLater(e ShownEntry) bool {
	if e.Type == "submission" {
		return e.Clue == clueIDs[free] && e.Verdict == "correct"
	}
	return e.Type != TakeHint && (e.Clue == clueIDs[free] || e.Clue == clueIDs[later])
}

// Check returns the first violation, or else an error unless the copy equals a fresh read through a node within
// a time. It tries at least once.
func (p *Phone) Check(ctx context.Context, node int, within time.Duration) error {
	deadline := time.Now().Add(within)
	for {
		want, err := p.Device.Fresh(ctx, node)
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
func (p *Phone) compare(want *Screen) error {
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

	got, err := json.Marshal(p.shown)
	if err != nil {
		return err
	}
	fresh, err := json.Marshal(want)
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
