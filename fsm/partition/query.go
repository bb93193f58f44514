package partition

import (
	"crypto/sha256"

	"cairn/fsm"
)

// Queries change nothing, not even a cache: any number may run together, under
// a read lock that excludes Apply and Freeze. What they return shares nothing
// that changes later.
//
// Where a hunt is not installed here, or another incarnation is, a list, a
// board and statistics are empty, and one team is NotFound. A team of another
// partition is Unavailable, not NotFound: this partition cannot know.

// Info returns what the partition knows of itself.
func (m *Machine) Info() Info { return m.info }

// LogTime is the latest time a leader stamped on a command.
func (m *Machine) LogTime() fsm.Time { return m.now }

// Installed says which incarnation and version of a hunt is judged by here, or
// that its latest known incarnation is deleted; false: nothing is known of it.
func (m *Machine) Installed(id fsm.HuntID) (Installed, bool) {
	h, ok := m.hunts.Get(id)
	switch {
	case !ok:
		return Installed{}, false
	case h.game == nil:
		return Installed{Incarnation: h.deleted, Deleted: true}, true
	}
	return Installed{Incarnation: h.game.incarnation, Version: h.game.version}, true
}

// Team returns a team with its unlocked clues.
func (m *Machine) Team(hunt fsm.HuntID, inc fsm.Incarnation, id fsm.TeamID) (*Team, error) {
	g, t, err := m.lookup(hunt, inc, id)
	if err != nil {
		return nil, err
	}
	view := g.view(t)
	for i, n := range g.clues {
		if !g.accessible(t.solved, i) {
			continue
		}
		p, rule := t.progress(n), &g.rules.Clues[i]
		view.Clues = append(view.Clues, Clue{
			ID: rule.ID, Attempts: p.attempts, Limit: rule.Limit, SolvedAt: p.solvedAt, Ranked: p.ranked,
		})
	}
	return view, nil
}

// Teams returns at most limit teams after a team id (empty: from the first), by
// id, without their clues.
func (m *Machine) Teams(hunt fsm.HuntID, inc fsm.Incarnation, after fsm.TeamID, limit int) []Team {
	g := m.game(hunt, inc)
	if g == nil || limit <= 0 {
		return nil
	}
	var out []Team
	g.teams.Ascend(after, func(id fsm.TeamID, t *team) bool {
		if id != after {
			out = append(out, *g.view(t))
		}
		return len(out) < limit
	})
	return out
}

// pageTexts bounds a page of submissions, in bytes of what players wrote: JSON makes six of some, on
// every node that it passes, and whoever does not read the answer keeps it in memory.
const pageTexts = 64 << 10

// Submissions returns at most limit of a team's submissions whose number is
// below (0: any), newest first; fewer if their texts are long. Numbers have no gaps: there are more
// below unless the last one is 1.
func (m *Machine) Submissions(hunt fsm.HuntID, inc fsm.Incarnation, id fsm.TeamID, below uint32, limit int) ([]Submission, error) {
	g, t, err := m.lookup(hunt, inc, id)
	if err != nil {
		return nil, err
	}
	n := t.history.len()
	if below > 0 {
		n = min(n, int(below)-1)
	}
	var out []Submission
	for texts := 0; n > 0 && len(out) < limit && texts <= pageTexts; n-- {
		rec := t.history.at(n - 1)
		texts += len(rec.answer) + len(rec.player) + len(rec.reply)
		out = append(out, *g.submission(&rec, n))
	}
	return out, nil
}

// Board returns at most limit rows of a board after a place (nil: from the
// top); division "" is everybody.
func (m *Machine) Board(hunt fsm.HuntID, inc fsm.Incarnation, division string, after *Place, limit int) Page {
	if g := m.game(hunt, inc); g != nil {
		return g.page(division, after, limit)
	}
	return Page{}
}

// Better counts the listed teams other than the place's own whose key is strictly
// better. That team may have a better key than its place by now.
func (m *Machine) Better(hunt fsm.HuntID, inc fsm.Incarnation, p Place) int {
	g := m.game(hunt, inc)
	if g == nil {
		return 0
	}
	n := better(g.boards.all, p.Key)
	if t, ok := g.teams.Get(p.Team); ok {
		if s := g.standing(t); s.listed && s.place.Key.Less(p.Key) {
			n--
		}
	}
	return n
}

// Stats returns a hunt's counts.
func (m *Machine) Stats(hunt fsm.HuntID, inc fsm.Incarnation) Stats {
	if g := m.game(hunt, inc); g != nil {
		return g.stats()
	}
	return Stats{}
}

// Fits says whether rules could be installed as the next version of a hunt: TooLarge if, with
// the clues of earlier versions, they have too many.
func (m *Machine) Fits(hunt fsm.HuntID, inc fsm.Incarnation, rules *Rules) error {
	if g := m.game(hunt, inc); g != nil {
		if _, err := g.fresh(rules); err != nil {
			return err
		}
	}
	return nil
}

var errRepeats = fsm.Errorf(fsm.AttemptsExhausted, "the team has given this answer before, or solved the clue, "+
	"and has made so many submissions that no repetitions are taken any more")

// CheckRepeat returns AttemptsExhausted if a team that has used three quarters
// of its storage repeats an answer or answers a solved clue. This reserves the
// rest for new answers when a faulty client resends under new keys. It returns
// nil for a known key, and for a submission that Apply would reject anyway.
func (m *Machine) CheckRepeat(c *Submit) error {
	g, t, err := m.lookup(c.Hunt, c.Incarnation, c.Team)
	if err != nil || t.history.len() < MaxSubmissions/4*3 && t.size() < t.quota(c.Generation)/4*3 {
		return nil //nolint:nilerr // see above
	}
	if _, err := g.team(c.Team, c.Generation); err != nil {
		return nil //nolint:nilerr // see above
	}
	if _, err := m.admit(g, t, c); err != nil {
		return nil //nolint:nilerr // see above
	}
	n, known := g.number[c.Clue]
	if !known || t.history.find(c.Key) >= 0 {
		return nil
	}
	if t.progress(n).solved || c.Match != Correct && t.history.given(n, c.Digest) {
		return errRepeats
	}
	return nil
}

// CheckGeneration reports whether a token of this generation speaks for a team
// now: Unauthenticated if it is void. Generation 0 is an organizer's and only
// asks for the team.
func (m *Machine) CheckGeneration(hunt fsm.HuntID, inc fsm.Incarnation, id fsm.TeamID, generation uint32) error {
	g, _, err := m.lookup(hunt, inc, id)
	if err != nil {
		return err
	}
	if _, err := g.team(id, generation); err != nil {
		return err
	}
	return nil
}

// Hash is the SHA-256 of the canonical snapshot: equal states, equal hashes. It
// takes as long as writing the snapshot.
func (m *Machine) Hash() [sha256.Size]byte { return m.image().Hash() }

// game returns an installed game, or nil.
func (m *Machine) game(id fsm.HuntID, inc fsm.Incarnation) *game {
	if h, ok := m.hunts.Get(id); ok && h.game != nil && h.game.incarnation == inc {
		return h.game
	}
	return nil
}

func (m *Machine) lookup(hunt fsm.HuntID, inc fsm.Incarnation, id fsm.TeamID) (*game, *team, error) {
	if !m.holds(hunt, id) {
		return nil, nil, m.unavailable()
	}
	g := m.game(hunt, inc)
	if g == nil {
		return nil, nil, fsm.Errorf(fsm.NotFound, "there is no hunt %s", hunt)
	}
	t, err := g.team(id, 0)
	if err != nil {
		return nil, nil, err
	}
	return g, t, nil
}
