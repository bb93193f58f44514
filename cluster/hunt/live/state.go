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
	"cairn/cluster/hunt/show"
	"cairn/cluster/hunt/standings"
	"cairn/fsm"
	"cairn/fsm/game/view"
)

// Changes turn one state of a team into a later one. A nil field has not changed. They must not be modified.
type Changes struct {
	// Version identifies the state afterwards, on every node that runs the same build. Others send it again.
	Version string
	// More means that only a part of the timeline has arrived, so the state must not be shown yet.
	More bool

	Hunt *hunts.View
	Team *show.Team
	show.Sections
	Story *content.Story

	// ClueIDs are all clues that the team has, in its order. Clues are those that are new or have changed, and
	// Values those of which only Value and Solved have. Solved is 0 unless the hunt is dynamic.
	ClueIDs []fsm.ClueID
	Clues   []show.Clue
	Values  []show.ClueValue

	// NoticeIDs are all notices that the team may see, oldest first. Notices are the new ones, and never nil.
	// They are decoded one by one, so that a client that does not read cannot make a node hold them all.
	NoticeIDs []int
	Notices   iter.Seq[*notices.Notice]
	// Timeline replaces the entries from its first one on.
	Timeline []view.Entry
}

// version identifies a client's copy of a state. The client presents it when it reconnects, so that any node can tell
// what the client lacks. It is not trusted: a forged one only affects what its sender gets.
type version struct {
	incarnation fsm.Incarnation
	huntVersion uint64      // the hunt's version
	lastNotice  int         // the highest id of a visible notice
	length      uint32      // of the timeline
	digest      view.Digest // of the timeline
	stateHash   uint64      // of everything but the timeline; 0 until the client has all pages of the timeline
}

func (v version) String() string {
	b := make([]byte, 0, 48)
	for _, n := range []uint64{
		uint64(v.incarnation), v.huntVersion, uint64(v.lastNotice), uint64(v.length), uint64(v.digest), v.stateHash,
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

	return version{
		incarnation: hunt,
		huntVersion: n[1],
		lastNotice:  int(uint16(n[2])),
		length:      uint32(n[3]),
		digest:      view.Digest(n[4]),
		stateHash:   n[5],
	}
}

// state is what a stream remembers of the copy that its client has, apart from the timeline. It has no texts, so it
// is small. It is immutable.
type state struct {
	// The input of show.Show, from which the state is shown again if only the notices change.
	hunt   *catalog.Hunt
	team   *view.Team
	values *standings.Values
	at     fsm.Time // the team includes the changes by time up to this

	view       *hunts.View
	notices    []int // the ids of those that are visible
	digests    digests
	nextChange fsm.Time // when the state may change without an event, or fsm.Never
}

// hash returns a hash of everything that clients are sent of s. It is never 0. The build is included because
// another may show the same state differently.
func (s *state) hash(build string) uint64 {
	b := binary.AppendUvarint([]byte(build), s.digests.all)
	b = binary.AppendUvarint(b, s.hunt.Version)
	b = strconv.AppendBool(strconv.AppendBool(b, s.view.Frozen), s.view.Stable)
	b = append(b, s.view.Language...)
	for _, id := range s.notices {
		b = binary.AppendUvarint(b, uint64(id))
	}
	return max(xxhash.Sum64(b), 1)
}

// findNextChange returns the first moment at which the passage of time alone may change the state.
func (s *state) findNextChange(shown *show.State) fsm.Time {
	next := s.hunt.FreezeInterval().Next(s.at)
	if shown.NextChange != 0 { // it is in the past if the partition's log time could not be advanced
		next = min(next, shown.NextChange)
	}

	t := s.team
	times := []fsm.Time{s.view.StartsAt, s.view.EndsAt, t.StartsAt, t.Clock.Start, t.Clock.Deadline}
	if s.view.EndsAt != 0 { // hints become available once the grace period is over
		times = append(times, s.hunt.Pauses.Add(s.view.EndsAt, s.hunt.Document.Grace()))
	}
	for i := range shown.Clues {
		if cooldownEnd := shown.Clues[i].NextAttemptAt; cooldownEnd != nil {
			times = append(times, *cooldownEnd)
		}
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
	const perClue, perHint, perGuess = 288, 112, 128
	for i := range s.team.Clues {
		c := &s.team.Clues[i]
		bytes += perClue + perHint*len(c.Hints)
		for _, g := range c.Accepted {
			bytes += perGuess + len(g.Answer) + len(g.Player)
		}
	}
	return bytes + perClue/4*len(s.team.Offers()) + 8*len(s.notices)
}

// diff sets the changes from old to s, whose content is shown. If old is nil, they have everything. They always have
// the Team, which is small. It leaves out Notices. It reuses the memory of shown, which is invalid afterwards.
func (s *state) diff(c *Changes, old *state, shown *show.State) {
	first := old == nil
	if first {
		old = new(state)
	}

	c.Team = &shown.Team
	if first || !reflect.DeepEqual(old.view, s.view) {
		c.Hunt = s.view
	}
	if first || old.digests.story != s.digests.story {
		c.Story = &shown.Story
	}
	if first || !slices.Equal(old.notices, s.notices) {
		c.NoticeIDs = append([]int{}, s.notices...) // never nil, which would mean no change
	}
	c.Sections = shown.Sections.Select(func(i int) bool {
		return first || old.digests.sections[i] != s.digests.sections[i]
	})

	sameID := func(a, b clueDigest) bool { return a.value.ID == b.value.ID }
	if reordered := first || !slices.EqualFunc(old.digests.clues, s.digests.clues, sameID); reordered {
		c.ClueIDs = show.List(shown.Clues, func(c *show.Clue) fsm.ClueID { return c.ID })
	}

	before := make(map[fsm.ClueID]clueDigest, len(old.digests.clues))
	for _, d := range old.digests.clues {
		before[d.value.ID] = d
	}

	// The changed clues are collected in place, because a client that does not read makes the node hold them.
	changed := shown.Clues[:0]
	for i, now := range s.digests.clues {
		// In a dynamic hunt, every solve of another team changes values, and the texts need not be sent again.
		switch was, known := before[now.value.ID]; {
		case !known || was.rest != now.rest:
			changed = append(changed, shown.Clues[i])
		case was.value != now.value:
			c.Values = append(c.Values, now.value)
		}
	}
	if len(changed) > 0 {
		c.Clues = changed
	}
}
