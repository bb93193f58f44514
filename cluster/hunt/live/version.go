package live

import (
	"cmp"
	"encoding/base64"
	"encoding/binary"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"cairn/cluster/hunt/hunts"
	"cairn/cluster/hunt/show"
	"cairn/fsm"
	"cairn/fsm/game/view"
)

// version identifies a client's copy of a state. The client presents it when it reconnects, so that any node can tell
// what the client lacks. It is not trusted: a forged one only affects what its sender gets.
//
// It has a digest for each part of the state that can be sent separately. But every message carries it, so it cannot
// have one for each of hundreds of clues. The clues are therefore dealt into at most maxGroups groups, and a client
// that has missed the change of a clue gets that clue's group.
type version struct {
	incarnation fsm.Incarnation
	huntVersion uint64      // the hunt's version
	lastNotice  int         // the highest id of a visible notice
	length      uint32      // of the timeline
	digest      view.Digest // of the timeline
	parts       digests     // of everything else, or empty; streams share it, so it is replaced and not modified
}

// digests has the digests of a state's parts, at the indexes below.
type digests []uint32

const (
	partHunt = iota
	partTeam
	partStory
	partNotices // the ids and times of the visible notices; see StateStream.diffNotices
	partOrder   // the ids of the clues
	partValues  // of all clues, in a dynamic hunt
	firstSection

	maxGroups = 32
)

// The groups of clues follow the fields of show.Sections.
var firstGroup = firstSection + reflect.TypeFor[show.Sections]().NumField()

// assignGroups deals clues into groups in the order of their unlocking. A new clue then moves no other.
func assignGroups(clues []shownClue) {
	order := make([]int, len(clues))
	for i := range order {
		order[i] = i
	}
	slices.SortStableFunc(order, func(a, b int) int {
		return cmp.Compare(clues[a].progress.UnlockedAt, clues[b].progress.UnlockedAt)
	})
	for n, i := range order {
		clues[i].group = uint8(n % maxGroups)
	}
}

// digestsOf returns the digests of s, whose content is overview and shown, except for partNotices.
func digestsOf(s *state, overview *hunts.View, shown *show.State, h *hasher) digests {
	d := make(digests, firstGroup, firstGroup+min(len(s.clues), maxGroups))
	d.set(partHunt, []any{s.hunt.Version, overview.Frozen, overview.Stable}, h) // see hunts.View.Stable
	d.set(partStory, &shown.Story, h)
	d.set(partOrder, s.clueIDs(), h)
	if s.dynamic {
		d.set(partValues, s.clueValues(), h)
	}
	d.setTeam(shown, h)
	d.setGroups(s.clues)
	return d
}

func (d digests) set(part int, content any, h *hasher) { d[part] = uint32(h.sum(content)) }

// setTeam sets the digests of the team and of its sections.
func (d digests) setTeam(shown *show.State, h *hasher) {
	d.set(partTeam, &shown.Team, h)
	sections := reflect.ValueOf(&shown.Sections).Elem()
	for i := range sections.NumField() {
		d.set(firstSection+i, sections.Field(i).Interface(), h)
	}
}

// setGroups sets the digests of all groups of clues.
func (d *digests) setGroups(clues []shownClue) {
	*d = (*d)[:firstGroup]
	for i := range clues {
		d.toggle(&clues[i])
	}
}

// toggle adds a clue to the digest of its group, or removes it again.
func (d *digests) toggle(c *shownClue) {
	part := firstGroup + int(c.group)
	for len(*d) <= part {
		*d = append(*d, 0)
	}
	(*d)[part] ^= uint32(c.digest)
}

// extend records that the client gets entries, after which its timeline has a digest.
func (v *version) extend(entries []view.Entry, digest view.Digest) {
	v.digest = digest
	if n := len(entries); n > 0 {
		v.length = entries[n-1].Seq
	}
}

// hasNotices reports whether the client's notices are exactly these.
func (v *version) hasNotices(list []shownNotice, h *hasher) bool {
	return partNotices < len(v.parts) && v.parts[partNotices] == uint32(h.sum(list))
}

// equal reports whether both are versions of the same state.
func (v *version) equal(other *version) bool {
	sameTimeline := v.length == other.length && v.digest == other.digest
	return sameTimeline && v.lastNotice == other.lastNotice && slices.Equal(v.parts, other.parts)
}

func (v *version) String() string {
	b := make([]byte, 0, 320)
	for _, n := range [...]uint64{
		uint64(v.incarnation), v.huntVersion, uint64(v.lastNotice), uint64(v.length), uint64(v.digest),
	} {
		b = append(strconv.AppendUint(b, n, 36), '.')
	}

	parts := make([]byte, 0, 192)
	for _, part := range v.parts {
		parts = binary.LittleEndian.AppendUint32(parts, part)
	}
	return string(base64.RawURLEncoding.AppendEncode(b, parts))
}

// parseVersion returns the zero version for a text that is of another hunt, or lacks a field. A malformed field merely
// makes a digest differ.
func parseVersion(text string, hunt fsm.Incarnation) version {
	var n [5]uint64
	fields := strings.SplitN(text, ".", len(n)+1)
	if len(fields) <= len(n) {
		return version{}
	}
	for i := range n {
		n[i], _ = strconv.ParseUint(fields[i], 36, 64)
	}
	if fsm.Incarnation(n[0]) != hunt {
		return version{}
	}

	v := version{
		incarnation: hunt,
		huntVersion: n[1],
		lastNotice:  int(uint16(n[2])),
		length:      uint32(n[3]),
		digest:      view.Digest(n[4]),
	}
	parts, _ := base64.RawURLEncoding.DecodeString(fields[len(n)])
	for ; len(parts) >= 4 && len(v.parts) < firstGroup+maxGroups; parts = parts[4:] {
		v.parts = append(v.parts, binary.LittleEndian.Uint32(parts))
	}
	return v
}
