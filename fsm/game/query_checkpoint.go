package game

import (
	"cmp"
	"slices"

	"cairn/fsm"
	"cairn/fsm/feature"
	"cairn/fsm/game/internal/state"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
	"cairn/fsm/wire"
)

// MaxCheckpointJournal is the size in bytes of the largest journal that GetCheckpoint accepts. That is about 4,000
// typical guesses. The limit bounds the time for which the query delays a partition.
const MaxCheckpointJournal = 512 << 10

// maxCheckpointRules is the same kind of limit for the rules and their history, which the query copies. It is compared
// with Ruleset.RulesMemory, and amounts to about 40,000 conditions.
const maxCheckpointRules = 1 << 20

// GetCheckpoint is the query for the state from which a phone can apply the rules to its team. It returns TooLarge
// if the team's journal exceeds MaxCheckpointJournal, or the rules exceed maxCheckpointRules.
type GetCheckpoint struct {
	Team fsm.TeamID `cbor:"1,keyasint,omitempty"`
}

func (GetCheckpoint) Number() view.Number[*Checkpoint] { return 75 }

// Checkpoint is a team's state at one moment, from which a phone can continue without a signal. It has that state in
// two forms: Team to show, and State to play on.
type Checkpoint struct {
	// Team is the result of GetTeam.
	Team *view.Team `cbor:"1,keyasint,omitempty"`
	// State is the input of NewFork, and may be given to the team. Of locked clues it has the numbers of the rules,
	// such as points, times and conditions, but no ids.
	State []byte `cbor:"2,keyasint,omitempty"`
	// Parts has the ids of the parts that the team has found. They must not be given to the team. It has an entry,
	// which may be empty, for each clue at which the team has arrived, even if that clue is locked.
	Parts map[fsm.ClueID][]uint32 `cbor:"3,keyasint,omitempty"`
}

type checkpointState struct {
	Team    fsm.TeamID            `cbor:"1,keyasint,omitempty"`
	LogTime fsm.Time              `cbor:"2,keyasint,omitempty"`
	Rules   *state.AnonymousRules `cbor:"3,keyasint,omitempty"`
	Records []checkpointRecord    `cbor:"4,keyasint,omitempty"`
	Values  []view.ClueValue      `cbor:"5,keyasint,omitempty"` // of unlocked clues, with the team's own bonuses
	Level   feature.Level         `cbor:"6,keyasint,omitempty"` // of the partition
}

type checkpointRecord struct {
	Kind partition.Kind `cbor:"1,keyasint,omitempty"`
	Key  string         `cbor:"2,keyasint,omitempty"`
	Data []byte         `cbor:"3,keyasint,omitempty"`
}

func (r Reader) GetCheckpoint(q GetCheckpoint) (*Checkpoint, error) {
	h, t, err := r.lookup(q.Team, 0)
	if err != nil {
		return nil, err
	}
	if t.Journal.Size() > MaxCheckpointJournal {
		return nil, fsm.Errorf(fsm.TooLarge, "the team's history is too long for offline play; play with a connection")
	}
	if h.RulesMemory > maxCheckpointRules {
		return nil, fsm.Errorf(fsm.TooLarge, "the hunt's rules are too large for offline play; play with a connection")
	}

	// The checkpoint needs a time. The log time is that of the last write by any team, which a frozen leaderboard must
	// not reveal, so the present is used instead. But the time stays before the team's next timed change, such as an
	// unlock, because only the log time can bring that about.
	shown := viewTeam(h, t, r.valuer(), r.logTime(), r.now())
	at := max(r.logTime(), min(r.now(), cmp.Or(shown.NextChange, fsm.Never)-1))

	// Copy the journal without its secrets, and note which clue ids the team's timeline shows anyway.
	s := checkpointState{Team: t.ID, LogTime: at, Level: r.m.Level()}
	removed := removedParts{}
	inTimeline := map[fsm.ClueID]bool{}
	for i := range t.Journal.Len() {
		stored := t.Journal.At(i)
		rec := mustDecode(stored)
		entry := view.Entry{Seq: uint32(i + 1)}
		for _, e := range rec.events {
			e.describe(h, t, &entry)
			redactEvent(h, e, removed)
		}
		inTimeline[entry.Clue] = true
		out := checkpointRecord{Kind: stored.Kind, Data: marshal(rec)}
		if isMove(stored.Kind) { // the retry of another request may return a credential
			out.Key = string(stored.Key)
		}
		s.Records = append(s.Records, out)
	}

	if s.Rules, err = h.Anonymize(t, inTimeline); err != nil {
		return nil, err
	}

	unlocks := state.Unlocks{H: &h.Ruleset, T: t}
	for _, v := range deref(r.scope.Valuation).Clues {
		i, exists := h.Index[v.ID]
		switch {
		case exists && unlocks.At(i) <= s.LogTime:
			v.ID = s.Rules.Rules.Clues[i].ID
		case !exists && inTimeline[v.ID]: // a deleted clue that the team has played
		default:
			continue
		}
		v.Bonuses = slices.DeleteFunc(slices.Clone(v.Bonuses), func(b view.Bonus) bool { return b.Team != t.ID })
		s.Values = append(s.Values, v)
	}

	return &Checkpoint{Team: shown, State: wire.Marshal(&s), Parts: foundParts(h, t)}, nil
}

// foundParts returns Checkpoint.Parts.
func foundParts(h *hunt, t *state.Team) map[fsm.ClueID][]uint32 {
	found := map[fsm.ClueID][]uint32{}
	for i := range h.Rules.Clues {
		c := &h.Rules.Clues[i]
		p := h.EffectiveProgress(t, h.Numbers[i])
		if c.Arrive != rules.NoArrival && !t.Away(c, &p) {
			found[c.ID] = nil
		}
		for _, id := range c.Parts.IDs {
			if p.HasPart(id) {
				found[c.ID] = append(found[c.ID], id)
			}
		}
	}
	return found
}

// isMove reports whether commands of a kind can be applied on a phone without a signal: guesses, hints and skips.
func isMove(kind partition.Kind) bool {
	return commands[kind] != nil && commands[kind].offline
}

// redactEvent removes from e what a team may not see, such as join codes and judges' names.
// TestEveryTextIsRedactedOrShown fails if it misses a text.
func redactEvent(h *hunt, e event, removed removedParts) {
	switch e := e.(type) {
	case *registered:
		e.joinCode = ""
		e.position = 0
		e.meta = ""
		if e.predecessor != nil {
			e.predecessor.Retired = nil
		}
	case *tokenRotated:
		e.joinCode = ""
	case *joinCodeReplaced:
		e.joinCode = ""
	case *patched:
		e.meta = nil
	case *prizeRecorded:
		e.number = min(e.number, 1)
	case *decided:
		e.judge = view.Judge{}
	case *reset:
		e.Retired = slices.DeleteFunc(e.Retired, func(r state.Request) bool { return !isMove(r.Kind()) })
	case *submitted:
		e.address = 0
		e.part = removed.number(h.partsOf(e.clue).IDs, e.part)
		e.position = e.shownPosition()
	case *lateRecorded: // the form and the position show what kind of clue it was sent for
		*e = lateRecorded{kind: e.kind, answer: e.answer, media: e.media, player: e.player, claimedAt: e.claimedAt}
	case *rejudged:
		for i := range e.accepted {
			e.accepted[i].Part = removed.number(h.partsOf(e.clue).IDs, e.accepted[i].Part)
		}
	}
}

// removedParts maps the ids of parts that an edit has removed to their numbers in a Fork. These numbers are above
// rules.MaxParts, so they differ from the numbers of all present parts. A part is one of several answers that a clue
// collects, and a Fork is the phone's copy of the team.
type removedParts map[uint32]uint32

// number returns the number that replaces a part's id in a Fork: its position, from 1, in ids, which lists the parts of
// its clue. A part that is missing from ids gets its number from removed. The id 0 means no part, and stays 0.
func (removed removedParts) number(ids []uint32, id uint32) uint32 {
	i := slices.Index(ids, id)
	if i < 0 && id != 0 {
		if removed[id] == 0 {
			removed[id] = uint32(rules.MaxParts + 1 + len(removed))
		}
		return removed[id]
	}
	return uint32(i + 1)
}
