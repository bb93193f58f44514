package game

import (
	"strings"

	"cairn/fsm"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

// Reader queries a partition. Queries modify nothing, so they may run
// concurrently under a read lock that excludes Apply and Freeze. Their results
// share no mutable memory with the partition.
//
// If the hunt's incarnation is not installed, lists, leaderboards and statistics
// are empty, and a team is NotFound. A team that belongs to another partition is
// Unavailable.
type Reader struct {
	m         *partition.Machine
	now       fsm.Time
	valuation *view.Valuation
}

// Query returns a Reader of m, which must have been created with NewHunt.
func Query(m *partition.Machine) Reader { return Reader{m: m} }

// At returns a Reader that shows clocks, cooldowns and hints as they are at the given
// time. By default that is the log time, which does not advance without writes.
func (q Reader) At(now fsm.Time) Reader { return Reader{q.m, now, q.valuation} }

func (q Reader) time(hunt fsm.HuntID) fsm.Time { return max(q.now, q.m.HuntTime(hunt)) }

// Machine returns the partition, for queries of state that is not the game's.
func (q Reader) Machine() *partition.Machine { return q.m }

func (q Reader) hunt(id fsm.HuntID, inc fsm.Incarnation) *hunt {
	h, _ := q.m.Hunt(id, inc).(*hunt)
	return h
}

func (q Reader) lookup(id fsm.HuntID, inc fsm.Incarnation, team fsm.TeamID, generation uint32) (*hunt, *team, error) {
	if err := q.m.CheckOwner(id, team); err != nil {
		return nil, nil, err
	}
	h := q.hunt(id, inc)
	if h == nil {
		return nil, nil, fsm.Errorf(fsm.NotFound, "there is no hunt %s", id)
	}
	t, _ := h.teams.Get(team)
	if err := h.checkToken(t, team, generation); err != nil {
		return nil, nil, err
	}
	return h, t, nil
}

// Team returns a team with the clues that it has unlocked by the log time; see Tick.
// The caller must hide the clues of a draft.
func (q Reader) Team(hunt fsm.HuntID, inc fsm.Incarnation, id fsm.TeamID) (*view.Team, error) {
	h, t, err := q.lookup(hunt, inc, id, 0)
	if err != nil {
		return nil, err
	}
	shown := h.viewAt(t, q.time(hunt))
	q.valuer(h).revise(shown, t)
	(&unlocks{h: &h.ruleset, t: t}).listClues(shown, q.m.HuntTime(hunt), q.time(hunt))
	return shown, nil
}

// Teams returns at most limit teams whose ids are greater than after, ordered by
// id and without their clues.
func (q Reader) Teams(hunt fsm.HuntID, inc fsm.Incarnation, after fsm.TeamID, limit int) []view.Team {
	return q.SearchTeams(hunt, inc, "", after, limit)
}

// SearchTeams is Teams for the teams whose id, name or division contains text, ignoring case.
// It may visit every team of the hunt.
func (q Reader) SearchTeams(
	hunt fsm.HuntID, inc fsm.Incarnation, text string, after fsm.TeamID, limit int,
) []view.Team {
	text = strings.ToLower(text)
	matches := func(field string) bool { return text == "" || strings.Contains(strings.ToLower(field), text) }
	h := q.hunt(hunt, inc)
	if h == nil || limit <= 0 {
		return nil
	}
	var out []view.Team
	v := q.valuer(h)
	h.teams.Ascend(after, func(id fsm.TeamID, t *team) bool {
		if id != after && (matches(string(id)) || matches(t.name) || matches(t.division)) {
			out = append(out, *h.view(t))
			v.revise(&out[len(out)-1], t)
		}
		return len(out) < limit
	})
	return out
}

// maxPageText bounds the bytes of players' text in a page of submissions. JSON
// escaping can expand it sixfold, and a slow client keeps the response in memory.
const maxPageText = 64 << 10

// Submissions returns at most limit submissions whose numbers are less than below
// (0 for no bound), newest first. It returns fewer if their texts are long; there
// are more unless the last number is 1.
func (q Reader) Submissions(
	hunt fsm.HuntID, inc fsm.Incarnation, id fsm.TeamID, below uint32, limit int,
) ([]view.Submission, error) {
	h, t, err := q.lookup(hunt, inc, id, 0)
	if err != nil {
		return nil, err
	}
	var out []view.Submission
	number := uint32(t.submissions())
	size := 0
	for i := t.journal.Len() - 1; i >= 0 && len(out) < limit && size <= maxPageText; i-- {
		if t.mark(i)&markSubmission == 0 {
			continue
		}
		if below == 0 || number < below {
			stored := t.journal.At(i)
			s := h.submission(string(stored.Key), mustDecode(stored))
			out = append(out, s)
			size = size + len(s.Answer) + len(s.Player) + len(s.Reply)
		}
		number--
	}
	return out, nil
}

// Board returns at most limit rows that follow after (nil for the top) on a
// division's leaderboard ("" for the overall one).
func (q Reader) Board(hunt fsm.HuntID, inc fsm.Incarnation, division string, after *view.Place, limit int) view.Page {
	return q.page(q.hunt(hunt, inc), false, division, after, limit)
}

// Unlisted is Board for the competing teams that are not listed. Merging both
// gives a leaderboard of all competing teams.
func (q Reader) Unlisted(
	hunt fsm.HuntID, inc fsm.Incarnation, division string, after *view.Place, limit int,
) view.Page {
	return q.page(q.hunt(hunt, inc), true, division, after, limit)
}

func (q Reader) page(h *hunt, unlisted bool, division string, after *view.Place, limit int) view.Page {
	switch {
	case h == nil:
		return view.Page{}
	case q.valuation != nil:
		return q.valuer(h).page(unlisted, division, after, limit)
	case unlisted:
		return h.page(&h.unlisted, division, after, limit)
	}
	return h.page(&h.boards, division, after, limit)
}

// Better counts the listed teams whose key is strictly better than p's. It
// excludes p's own team, whose key may have improved since p was read.
func (q Reader) Better(hunt fsm.HuntID, inc fsm.Incarnation, p view.Place) int {
	h := q.hunt(hunt, inc)
	if h == nil {
		return 0
	}
	if v := q.valuer(h); v != nil {
		return v.better(p)
	}
	n := better(h.boards.all, p.Key)
	if t, ok := h.teams.Get(p.Team); ok {
		if s := h.standing(t); s.listed && s.place.Key.Less(p.Key) {
			n--
		}
	}
	return n
}

// Stats returns a hunt's statistics.
func (q Reader) Stats(hunt fsm.HuntID, inc fsm.Incarnation) view.Stats {
	if h := q.hunt(hunt, inc); h != nil {
		return h.stats()
	}
	return view.Stats{}
}

// Fits returns TooLarge if installing rules as the hunt's next version would
// exceed MaxClueIDs.
func (q Reader) Fits(hunt fsm.HuntID, inc fsm.Incarnation, compiled *rules.Hunt) error {
	if h := q.hunt(hunt, inc); h != nil {
		if _, err := h.newClues(compiled); err != nil {
			return err
		}
	}
	return nil
}

// CheckGeneration returns Unauthenticated if the team's token of this generation
// was revoked. For generation 0 it only checks that the team exists.
func (q Reader) CheckGeneration(hunt fsm.HuntID, inc fsm.Incarnation, id fsm.TeamID, generation uint32) error {
	_, _, err := q.lookup(hunt, inc, id, generation)
	return err
}
