package live

import (
	"encoding/binary"
	"iter"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"github.com/cespare/xxhash/v2"

	"cairn/cluster/hunt/catalog"
	"cairn/cluster/hunt/document/content"
	"cairn/cluster/hunt/hunts"
	"cairn/cluster/hunt/notices"
	"cairn/cluster/hunt/standings"
	"cairn/fsm"
	"cairn/fsm/game/view"
	"cairn/fsm/wire"
)

// Changes turn one state of a team into a later one. A nil field has not changed. They must not be modified.
type Changes struct {
	// Version identifies the state afterwards, on every node.
	Version string
	// More means that only a part of the timeline has arrived, so the state must not be shown yet.
	More bool

	Hunt   *hunts.View
	Team   *view.Team
	Rounds []content.RoundProgress
	Offers []content.Offer
	Story  *content.Story
	// ClueIDs are all clues that the team has, in its order. Clues are those that are new or have changed,
	// except for Values, of which only Value and Solved have. Solved is 0 unless the hunt is dynamic.
	ClueIDs       []fsm.ClueID
	Clues, Values []*content.ClueView
	// NoticeIDs are all notices that the team may see, oldest first. Notices are the new ones, and never nil.
	// They are decoded one by one, so that a client that does not read cannot make a node hold them all.
	NoticeIDs []int
	Notices   iter.Seq[*notices.Notice]
	// Timeline replaces the entries from its first one on.
	Timeline []view.Entry
}

// version is what a client's copy of a state tells a node that has not sent it. It is not trusted: a forged
// one only affects what its sender gets.
type version struct {
	incarnation fsm.Incarnation
	hunt        uint64 // the hunt's version
	notice      int    // the highest id
	length      uint32 // of the timeline
	digest      view.Digest
	rest        uint64 // a hash of all but the timeline; 0 while that is incomplete
}

func (v version) String() string {
	b := make([]byte, 0, 48)
	for _, n := range []uint64{
		uint64(v.incarnation), v.hunt, uint64(v.notice), uint64(v.length), uint64(v.digest), v.rest,
	} {
		b = append(strconv.AppendUint(b, n, 36), '.')
	}
	return string(b[:len(b)-1])
}

// parseVersion returns the zero version for a text that is malformed or of another hunt.
func parseVersion(text string, hunt fsm.Incarnation) version {
	var n [6]uint64
	fields := strings.SplitN(text, ".", len(n))
	for i, field := range fields {
		n[i], _ = strconv.ParseUint(field, 36, 64) // a wrong number makes a hash differ
	}
	if len(fields) < len(n) || fsm.Incarnation(n[0]) != hunt {
		return version{}
	}
	return version{hunt, n[1], int(uint16(n[2])), uint32(n[3]), view.Digest(n[4]), n[5]}
}

// state is what a team may see, apart from its timeline. It is immutable, and refers to the texts of its
// hunt, so it is small.
type state struct {
	hunt    *catalog.Hunt
	view    *hunts.View
	team    *view.Team // from teams.Service
	values  *standings.Values
	notices []int    // the ids of those that are visible
	at      fsm.Time // it includes the changes by time up to this
}

// hash returns a hash of everything that clients are sent of s, whose clues are given. The build is included
// because another may show the same state differently.
func (s *state) hash(clues *content.ClueList, build string) uint64 {
	team := *s.team
	team.Rank = view.RankKey{} // not shown, and read under any valuation
	team.ChangedAt = 0
	team.Listed = false
	b := append(wire.Marshal(&team), build...)
	b = strconv.AppendBool(strconv.AppendBool(b, s.view.Frozen), s.view.Stable)
	b = binary.AppendUvarint(b, s.hunt.Version)
	b = append(b, s.view.Language...)
	for _, id := range s.notices {
		b = binary.AppendUvarint(b, uint64(id))
	}
	for i := range clues.Clues {
		c := &clues.Clues[i]
		b = binary.AppendVarint(binary.AppendUvarint(b, uint64(c.Solved)), c.Bonus)
	}
	return max(xxhash.Sum64(b), 1)
}

// nextChange returns when s may change without an event, or fsm.Never.
func (s *state) nextChange() fsm.Time {
	t := s.team
	next := s.hunt.FreezeInterval().Next(s.at)
	if t.NextChange != 0 { // it is in the past if the partition's log time could not be advanced
		next = min(next, t.NextChange)
	}
	times := []fsm.Time{s.view.StartsAt, s.view.EndsAt, t.StartsAt, t.Clock.Start, t.Clock.Deadline}
	if s.view.EndsAt != 0 { // hints become available once the grace period is over
		times = append(times, s.hunt.Pauses.Add(s.view.EndsAt, s.view.Clock.Grace))
	}
	for i := range t.Clues {
		times = append(times, t.Clues[i].NextAttemptAt)
	}
	for _, at := range times {
		if at > s.at {
			next = min(next, at)
		}
	}
	return next
}

// size estimates the bytes of s, without its hunt and its values, which are shared; see versions.
func (s *state) size() (bytes int) {
	const perClue, perHint, perGuess = 256, 96, 128
	for i := range s.team.Clues {
		c := &s.team.Clues[i]
		bytes += perClue + perHint*len(c.Hints)
		for _, g := range c.Accepted {
			bytes += perGuess + len(g.Answer) + len(g.Player)
		}
	}
	return bytes + perClue/4*len(s.team.Offers()) + 8*len(s.notices)
}

// diff sets the changes from old, which may be nil, to s. before and clues are their clues. It leaves out Notices.
func (s *state) diff(c *Changes, old *state, before, clues *content.ClueList) {
	c.Team = s.team
	if old == nil || !reflect.DeepEqual(old.view, s.view) {
		c.Hunt = s.view
	}
	if old == nil || !slices.Equal(before.Rounds, clues.Rounds) {
		c.Rounds = append([]content.RoundProgress{}, clues.Rounds...)
	}
	if old == nil || !slices.Equal(before.Offers, clues.Offers) {
		c.Offers = append([]content.Offer{}, clues.Offers...)
	}
	if old == nil || before.Story != clues.Story {
		c.Story = &clues.Story
	}
	if old == nil || !slices.Equal(old.notices, s.notices) {
		c.NoticeIDs = append([]int{}, s.notices...)
	}
	known := make(map[fsm.ClueID]*content.ClueView, len(before.Clues))
	for i := range before.Clues {
		known[before.Clues[i].ID] = &before.Clues[i]
	}
	ids := make([]fsm.ClueID, len(clues.Clues))
	reordered := old == nil || len(before.Clues) != len(ids)
	for i := range clues.Clues {
		clue := &clues.Clues[i]
		ids[i] = clue.ID
		reordered = reordered || before.Clues[i].ID != clue.ID
		was := known[clue.ID]
		if was == nil {
			c.Clues = append(c.Clues, clue)
			continue
		}
		revalued := was.Value != clue.Value || was.Solved != clue.Solved
		was.Value = clue.Value
		was.Solved = clue.Solved
		if !reflect.DeepEqual(was, clue) {
			c.Clues = append(c.Clues, clue)
		} else if revalued {
			c.Values = append(c.Values, clue)
		}
	}
	if reordered {
		c.ClueIDs = ids
	}
}
