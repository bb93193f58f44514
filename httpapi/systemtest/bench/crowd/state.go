package crowd

import (
	"encoding/json/v2"
	"hash/maphash"
	"maps"
	"slices"
	"time"

	"cairn/fsm"
	"cairn/fsm/game/view"
)

var hashSeed = maphash.MakeSeed()

// hashed is a JSON value of which only the fields of T are decoded. The hash covers the others too.
type hashed[T any] struct {
	fields T
	hash   uint64
}

func (h *hashed[T]) UnmarshalJSON(value []byte) error {
	h.hash = maphash.Bytes(hashSeed, value)
	return json.Unmarshal(value, &h.fields)
}

// changes has the parts of a rest.Changes that play changes.
type changes struct {
	Version  string              `json:"version"`
	More     bool                `json:"more"`
	Team     *hashed[teamFields] `json:"team"`
	Clues    []hashed[clue]      `json:"clues"`
	Timeline []hashed[event]     `json:"timeline"`
}

type teamFields struct {
	Score int64 `json:"score"`
}

type clue struct {
	ID       fsm.ClueID `json:"id"`
	State    string     `json:"state"`
	Attempts int        `json:"attempts"`
	Hints    []struct {
		Text string `json:"text"`
	} `json:"hints"`
}

type event struct {
	Seq    int            `json:"seq"`
	Type   view.EntryType `json:"type"`
	Answer string         `json:"answer"`
}

// boardChanges has the fields of a rest.LeaderboardChanges that a phone needs.
type boardChanges struct {
	Teams []fsm.TeamID `json:"teams"`
	Rows  []struct {
		Team  fsm.TeamID `json:"team"`
		Score int64      `json:"score"`
	} `json:"rows"`
}

// progress is what a clue shows of a team's play.
type progress struct {
	state    string
	attempts int
	hinted   bool
}

type clueState struct {
	progress
	hash uint64
}

// state is a phone's copy of its team's state. It is small, but has enough to tell whether it is right. No hunt of a
// crowd removes a clue or an entry of the timeline.
type state struct {
	version  string
	complete bool // no further part of the last changes is to come
	team     hashed[teamFields]
	clues    map[fsm.ClueID]clueState
	lastSeq  int    // of the timeline
	timeline uint64 // the sum of the hashes of its entries
	moves    int    // its guesses, hints and skips

	ranking []fsm.TeamID // of the leaderboard
	scores  map[fsm.TeamID]int64
}

func newState() state {
	return state{clues: map[fsm.ClueID]clueState{}, scores: map[fsm.TeamID]int64{}}
}

// apply calls onEvent for each new entry of the timeline.
func (s *state) apply(c *changes, onEvent func(event)) {
	if c.Version != "" {
		s.version = c.Version
	}
	s.complete = !c.More
	if c.Team != nil {
		s.team = *c.Team
	}

	for _, changed := range c.Clues {
		f := changed.fields
		hinted := len(f.Hints) > 0 && f.Hints[0].Text != ""
		s.clues[f.ID] = clueState{progress{f.State, f.Attempts, hinted}, changed.hash}
	}

	for _, entry := range c.Timeline {
		e := entry.fields
		if e.Seq <= s.lastSeq {
			continue
		}
		s.lastSeq = e.Seq
		s.timeline += entry.hash
		if e.Type == view.EntrySubmission || e.Type == view.EntryHint || e.Type == view.EntrySkip {
			s.moves++
		}
		onEvent(e)
	}
}

// applyLeaderboard reports whether a row of the graph has changed.
func (s *state) applyLeaderboard(c *boardChanges) (graphChanged bool) {
	top := func() []fsm.TeamID { return s.ranking[:min(len(s.ranking), historyRows)] }
	before := top()
	if c.Teams != nil {
		s.ranking = c.Teams
		maps.DeleteFunc(s.scores, func(team fsm.TeamID, _ int64) bool { return !slices.Contains(c.Teams, team) })
	}

	graphChanged = !slices.Equal(before, top())
	for _, row := range c.Rows {
		s.scores[row.Team] = row.Score
		graphChanged = graphChanged || slices.Contains(top(), row.Team)
	}
	return graphChanged
}

// difference names a part in which two copies differ, or returns "".
func (s *state) difference(other *state, withLeaderboard bool) string {
	switch {
	case s.team != other.team:
		return "team"
	case !maps.Equal(s.clues, other.clues):
		return "clues"
	case s.timeline != other.timeline:
		return "timeline"
	case withLeaderboard && !(slices.Equal(s.ranking, other.ranking) && maps.Equal(s.scores, other.scores)):
		return "leaderboard"
	}
	return ""
}

func (p *Phone) version() string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.state.version
}

func (p *Phone) apply(c *changes) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.state.apply(c, func(e event) {
		if value, ok := p.team.guesses.Load(e.Answer); ok && value.(*guess).by != p {
			g := value.(*guess)
			g.phase.record(&g.phase.shown, g.due)
		}
	})

	if len(p.state.clues) > 0 && p.state.complete && p.cluesAt.Load() == nil {
		p.cluesAt.Store(new(time.Now()))
	}
	signal(p.changed)
}

func (p *Phone) applyLeaderboard(c *boardChanges) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.state.applyLeaderboard(c) {
		signal(p.topChanged)
	}
}

func signal(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default: // the last signal is still pending
	}
}
