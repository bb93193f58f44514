package game

import (
	"errors"
	"fmt"
	"strings"

	"github.com/tidwall/btree"

	"cairn/fsm"
	"cairn/fsm/game/rules"
	"cairn/fsm/partition"
	"cairn/fsm/wire"
)

// hunt is the state of one incarnation of a hunt in one partition.
//
// Invariants, enforced by Fold and checked by Verify:
//
//  1. The times of a team's events of play never decrease or exceed the log time.
//  2. A team's score and its other totals equal a recount under the installed rules.
//  3. A clue that is solved is not solved again, and a hint is not taken twice.
//  4. Every clue of the rules has a number in the dictionary, which never changes.
//  5. The leaderboards hold exactly the listed teams, each at its current rank key,
//     and unlisted holds the other competing teams.
//  6. The statistics equal a recount over the competing teams.
//  7. The inbox has one entry for each item of each team, under its current state.
type hunt struct {
	ruleset
	encoded []byte // of durable

	teams    *btree.Map[fsm.TeamID, *team]
	deleted  *btree.Map[fsm.TeamID, *deleted] // the tombstones; these ids are not in teams
	boards   boards
	unlisted boards
	tally    tally

	joinCodes *btree.BTreeG[*team]
	inbox     inbox
	claims    claims // part of State; some may no longer be in effect

	teamsMemory int64 // bytes of the teams and tombstones

	// These are zero between commands, so that they do not keep an entry in memory.
	scratch     scratch
	foldScratch foldScratch
}

// ruleset is the installed version of a hunt. Its methods evaluate the rules for one
// team, and have no access to other teams, leaderboards or statistics.
type ruleset struct {
	durable huntState
	version uint64
	rules   *rules.Hunt
	number  map[fsm.ClueID]uint32 // inverse of the dictionary
	numbers []uint32              // numbers[i] is the number of rules.Clues[i]
	index   map[fsm.ClueID]int    // position in rules.Clues
	gates   gateIndex
	scoring scoring

	rulesMemory int64  // see estimateRules
	finishClue  uint32 // the number of rules.Finish, or noClue
}

// huntState is the part of a hunt that depends on earlier versions of its rules.
type huntState struct {
	// dict numbers every clue id that any version has used. Events store these
	// numbers, so a version can reorder, remove and restore clues without
	// changing any team.
	Dict []fsm.ClueID `cbor:"1,keyasint,omitempty"`
	// kept holds, by clue number, what a solve is worth once a version has removed the clue.
	Kept []int64 `cbor:"2,keyasint,omitempty"`
	// opened is the log time at which the hunt last stopped being a draft.
	Opened fsm.Time `cbor:"3,keyasint,omitempty"`
	// closed is the log time at which the hunt was closed, or 0 if it is in another state.
	Closed fsm.Time `cbor:"4,keyasint,omitempty"`
	// revisions are the gates that later versions replaced, oldest first. What a team
	// unlocked through them stays unlocked.
	Revisions []revision `cbor:"5,keyasint,omitempty"`
}

// NewHunt is the partition.Game that implements these rules.
func NewHunt(state []byte) (partition.Hunt, error) {
	h := emptyHunt()
	if state != nil {
		if err := h.decodeState(state); err != nil {
			return nil, err
		}
	}
	for n, id := range h.durable.Dict {
		if _, known := h.number[id]; known {
			return nil, fmt.Errorf("clue %.64q has two numbers", id)
		}
		h.number[id] = uint32(n)
	}
	for i := range h.durable.Revisions {
		if err := h.durable.Revisions[i].check(len(h.durable.Dict)); err != nil {
			return nil, err
		}
	}
	return h, nil
}

func emptyHunt() *hunt {
	h := &hunt{ruleset: ruleset{number: map[fsm.ClueID]uint32{}}, teams: btree.NewMap[fsm.TeamID, *team](0)}
	h.deleted = new(btree.Map[fsm.TeamID, *deleted])
	h.joinCodes = newJoinIndex()
	h.inbox = newInbox()
	return h
}

// State implements partition.Hunt.
func (h *hunt) State() []byte { return wire.Marshal(storedState{h.encoded, h.claims}) }

// storedState is the part of a snapshot that is neither rules nor a journal.
type storedState struct {
	Durable []byte `cbor:"1,keyasint,omitempty"` // a huntState, which is encoded only when it changes
	Claims  claims `cbor:"2,keyasint,omitempty"`
}

func (h *hunt) decodeState(data []byte) error {
	var stored storedState
	if err := wire.UnmarshalStrict(data, &stored); err != nil {
		return err
	}
	h.claims = stored.Claims
	s := &h.durable
	if err := wire.UnmarshalStrict(stored.Durable, s); err != nil {
		return err
	}
	switch {
	case len(s.Kept) != len(s.Dict):
		return errors.New("the points do not match the dictionary")
	case len(s.Dict) > rules.MaxClueIDs || len(s.Revisions) > maxRevisions || len(h.claims) > rules.MaxClaims:
		return errors.New("the hunt has too many clues, revisions or claims")
	}
	return nil
}

// Install implements partition.Hunt. Malformed rules are Invalid, and rules that
// would overflow the dictionary are TooLarge.
func (h *hunt) Install(now fsm.Time, version uint64, encoded []byte) (*fsm.Error, error) {
	compiled, err := rules.Decode(encoded)
	if errors.Is(err, wire.ErrUnknownField) {
		return nil, err
	}
	if err != nil {
		return fsm.Errorf(fsm.Invalid, "invalid rules: %v", err), nil
	}
	added, rejected := h.newClues(compiled)
	if rejected != nil {
		return rejected, nil
	}
	for _, id := range added {
		id = fsm.ClueID(strings.Clone(string(id)))
		h.number[id] = uint32(len(h.durable.Dict))
		h.durable.Dict = append(h.durable.Dict, id)
		h.durable.Kept = append(h.durable.Kept, 0)
	}
	before := h.ruleset
	if h.rules != nil && h.rules.State == rules.Draft && compiled.State != rules.Draft {
		h.durable.Opened = now
	}
	if compiled.State != rules.Closed {
		h.durable.Closed = 0
	} else if h.durable.Closed == 0 {
		h.durable.Closed = now
	}
	h.version = version
	h.rules = compiled
	h.indexRules()
	h.installGates(before.rules, now)
	h.encoded = wire.Marshal(&h.durable)
	h.rulesMemory = estimateRules(compiled, &h.durable)
	h.rescoreFrom(&before)
	return nil, nil
}

// newClues returns the ids that are not in the dictionary, or TooLarge if they
// would not fit.
func (h *ruleset) newClues(compiled *rules.Hunt) (ids []fsm.ClueID, err *fsm.Error) {
	for i := range compiled.Clues {
		if _, known := h.number[compiled.Clues[i].ID]; !known {
			ids = append(ids, compiled.Clues[i].ID)
		}
	}
	if len(h.durable.Dict)+len(ids) > rules.MaxClueIDs {
		return nil, fsm.Errorf(fsm.TooLarge, "the hunt's versions use more than %d clue ids; "+
			"reuse earlier ids, or delete the hunt and create it again", rules.MaxClueIDs)
	}
	return ids, nil
}

func (h *ruleset) indexRules() {
	clues := h.rules.Clues
	h.numbers = make([]uint32, len(clues))
	h.index = make(map[fsm.ClueID]int, len(clues))
	for i := range clues {
		h.index[clues[i].ID] = i
		h.numbers[i] = h.number[clues[i].ID]
		h.durable.Kept[h.numbers[i]] = clues[i].Points - clues[i].MaxDecay
	}
	h.finishClue = noClue
	if i, exists := h.index[h.rules.Finish]; exists {
		h.finishClue = h.numbers[i]
	}
	h.scoring = newScoring(h.rules, h.numbers, h.durable.Kept)
}

// clueID returns the id of a clue number that checkClues has accepted, or "" for noClue.
func (h *ruleset) clueID(n uint32) fsm.ClueID {
	if n == noClue {
		return ""
	}
	return h.durable.Dict[n]
}

func (h *ruleset) checkClues(numbers ...uint32) error {
	for _, n := range numbers {
		if int64(n) >= int64(len(h.durable.Dict)) {
			return fmt.Errorf("unknown clue number %d", n)
		}
	}
	return nil
}
