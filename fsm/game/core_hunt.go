package game

import (
	"errors"
	"fmt"
	"reflect"
	"slices"

	"cairn/fsm"
	"cairn/fsm/game/internal/index"
	"cairn/fsm/game/internal/state"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
	"cairn/fsm/ordered"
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
//  5. The invariants of index.Hunt hold.
type hunt struct {
	index.Hunt
	encoded []byte                             // the encoding of Durable, the history of the rules
	deleted ordered.Map[fsm.TeamID, tombstone] // these ids are not in Teams

	lastRecord  fsm.Time // no record of a team or a tombstone is later
	rewrittenAt fsm.Time // when a journal last changed without an event that says so; see rewrite.unannounced

	mayHaveVoided bool // false if no team was reset or deleted, so that a search for voided events is needless

	ledgers ordered.Map[fsm.TeamID, *prizeLedger] // by rules.LedgerID; these ids are not in Teams either
	gone    gonePrizes                            // the prizes that have run out under the installed version

	teamsMemory int64 // bytes of the teams, tombstones and ledgers

	// These are zero between commands, so that they do not keep a log entry in memory.
	scratch     scratch
	foldScratch foldScratch
}

// NewHunt is the partition.Game that implements these rules. It returns a hunt without rules or teams. state is an
// earlier result of State, or nil for a new hunt. NewHunt fails if the state is corrupt, or has fields of a later
// release.
func NewHunt(state []byte) (partition.Hunt, error) {
	h := emptyHunt()
	if state != nil {
		if err := h.decodeState(state); err != nil {
			return nil, err
		}
	}

	for n, id := range h.Durable.Dict {
		if _, known := h.Number[id]; known {
			return nil, fmt.Errorf("clue %.64q has two numbers", id)
		}
		h.Number[id] = uint32(n)
	}
	for _, past := range h.Durable.Prices {
		if err := h.CheckClues(past.Key.Clue); err != nil {
			return nil, err
		}
	}
	for i := range h.Durable.Revisions {
		if err := h.Durable.Revisions[i].Check(len(h.Durable.Dict)); err != nil {
			return nil, err
		}
	}
	return h, nil
}

func emptyHunt() *hunt {
	return &hunt{
		Hunt:    index.New(),
		deleted: ordered.NewMap[fsm.TeamID, tombstone](),
		ledgers: ordered.NewMap[fsm.TeamID, *prizeLedger](),
	}
}

// ForQueries implements partition.Hunt.
func (h *hunt) ForQueries() partition.Hunt { return h }

// State implements partition.Hunt. It encodes what a snapshot must hold besides the rules and the journals.
func (h *hunt) State() []byte {
	return wire.Marshal(storedState{h.encoded, h.Claims, h.PastVisits, h.gone, h.rewrittenAt})
}

// storedState is the part of a snapshot that is neither rules nor a journal.
type storedState struct {
	Durable []byte       `cbor:"1,keyasint,omitempty"` // a state.History, which is encoded only when it changes
	Claims  index.Claims `cbor:"2,keyasint,omitempty"`

	PastVisits view.Visits `cbor:"50,keyasint,omitempty"`
	Gone       gonePrizes  `cbor:"80,keyasint,omitempty"`

	RewrittenAt fsm.Time `cbor:"200,keyasint,omitempty" level:"7"`
}

func (h *hunt) decodeState(data []byte) error {
	var stored storedState
	if err := wire.UnmarshalStrict(data, &stored); err != nil {
		return err
	}

	h.Claims = stored.Claims
	h.PastVisits = stored.PastVisits
	h.gone = stored.Gone
	h.rewrittenAt = stored.RewrittenAt
	s := &h.Durable
	if err := wire.UnmarshalStrict(stored.Durable, s); err != nil {
		return err
	}

	switch {
	case len(h.PastVisits.Submissions) > int(view.Verdicts):
		return errors.New("the visits have an unknown verdict")
	case len(s.Dict) > rules.MaxClueIDs || len(s.Revisions) > state.MaxRevisions || len(h.Claims) > MaxClaims:
		return errors.New("the hunt has too many clues, revisions or claims")
	case len(s.Prices) > state.MaxPastPrices:
		return errors.New("the hunt has too many past prices")
	}
	return nil
}

// Install implements partition.Hunt. It replaces the rules, and scores all teams again under the new rules.
//
// The first result is a rejection: Internal for malformed rules, and TooLarge for rules that would overflow the
// dictionary of clue numbers. The second result is for rules with a field of a later release, and stops the replica.
func (h *hunt) Install(now fsm.Time, version uint64, encoded []byte) (*fsm.Error, error) {
	previous := h.Ruleset
	if rejected, err := h.installRules(now, version, encoded); rejected != nil || err != nil {
		return rejected, err
	}
	h.RescoreFrom(&previous)
	return nil, nil
}

// installRules is the part of Install that changes no team. CompareResults relies on that.
func (h *hunt) installRules(now fsm.Time, version uint64, encoded []byte) (*fsm.Error, error) {
	compiled, err := rules.Decode(encoded)
	if errors.Is(err, wire.ErrUnknownField) {
		return nil, err
	}
	if err != nil {
		return fsm.Errorf(fsm.Internal, "invalid rules: %v", err), nil
	}

	if rejected := h.ReplaceRules(now, version, compiled, pastUnlocksFit); rejected != nil {
		return rejected, nil
	}
	h.encoded = wire.Marshal(&h.Durable)
	if h.gone.Version != version {
		h.gone = gonePrizes{}
	}
	return nil, nil
}

// checkToken checks that a team exists, and that a token of this generation is still valid for it. t is the team with
// this id, or nil. Each new token of a team has a higher generation, and revokes the earlier tokens. Generation 0
// stands for an organizer, and is always valid.
//
// It returns Unauthenticated for a revoked token and for the token of a deleted team, and otherwise NotFound if t is
// nil.
func (h *hunt) checkToken(t *state.Team, id fsm.TeamID, generation uint32) *fsm.Error {
	switch {
	case t == nil && generation != 0 && h.Deleted(id):
		return fsm.Errorf(fsm.Unauthenticated, "team %s was deleted", id)
	case t == nil:
		return errNoTeam(id)
	case generation != 0 && generation != t.Generation:
		return fsm.Errorf(fsm.Unauthenticated, "this token of team %s was revoked; use the latest one", id)
	}
	return nil
}

// isTeamID reports whether a team can have an id. A journal that never belongs to a team, such as the ledger of a
// prize, has an id that no team can have.
func isTeamID(id fsm.TeamID) bool { return fsm.ValidID(string(id)) }

func errNoTeam(id fsm.TeamID) *fsm.Error { return fsm.Errorf(fsm.NotFound, "there is no team %s", id) }

// LookupKeys implements partition.Hunt. It returns a hash of each team's join code. A player can type a code without
// naming a hunt, and the hashes find the hunt even while it is unloaded.
func (h *hunt) LookupKeys() []uint64 {
	keys := make([]uint64, 0, h.JoinCodes.Len())
	h.JoinCodes.Scan(func(t *state.Team) bool {
		keys = append(keys, t.JoinCode.Key())
		return true
	})
	return keys
}

// Deleted implements partition.Hunt. It reports whether id has a tombstone, or may be that of a visitor that was
// deleted without a tombstone. It is also true for a prize's ledger, which is no team either. The partition lets no
// such id own files.
func (h *hunt) Deleted(id fsm.TeamID) bool {
	_, found := h.deleted.Get(id)
	return found || h.wasVisitor(id) || rules.IsLedgerID(id)
}

// Forget implements partition.Hunt. It drops all that was derived from the journal with this id, whether that is a
// team, a tombstone or a ledger. The partition calls it when it removes the journal, and before it folds a replacement.
func (h *hunt) Forget(id fsm.TeamID) {
	if l, ok := h.ledgers.Delete(id); ok {
		h.teamsMemory -= l.estimateMemory()
	}
	if gone, ok := h.deleted.Delete(id); ok {
		h.teamsMemory -= gone.estimateMemory()
	}
	if t, ok := h.Teams.Get(id); ok {
		h.teamsMemory -= t.Memory
		h.Remove(t)
	}
}

// Split implements partition.Hunt. The teams for which moves is true go to the returned hunt as they are, without being
// folded again.
func (h *hunt) Split(moves func(fsm.TeamID) bool) partition.Hunt {
	child := h.withoutTeams()
	h.MoveTeams(&child.Hunt, moves)
	h.deleted, child.deleted = index.SplitMap(h.deleted, moves)
	h.ledgers, child.ledgers = index.SplitMap(h.ledgers, moves)
	child.teamsMemory = sumTeamsMemory(child)
	h.teamsMemory -= child.teamsMemory
	h.lastRecord, child.lastRecord = h.findLastRecord(), child.findLastRecord()
	child.mayHaveVoided = h.mayHaveVoided
	return child
}

// sumTeamsMemory returns what h.teamsMemory should be, by adding up the teams, tombstones and ledgers.
func sumTeamsMemory(h *hunt) (sum int64) {
	for t := range h.AllTeams() {
		sum += t.Memory
	}
	for _, gone := range h.deleted.Values() {
		sum += gone.estimateMemory()
	}
	for _, l := range h.ledgers.Values() {
		sum += l.estimateMemory()
	}
	return sum
}

// withoutTeams returns a hunt that has the rules of h, but no teams. It shares nothing that Install modifies, so either
// hunt can install a new version.
func (h *hunt) withoutTeams() *hunt {
	state, err := NewHunt(h.State())
	if err != nil {
		panic(fmt.Sprintf("game: the hunt's state does not decode: %v", err))
	}
	c := state.(*hunt)
	c.Version = h.Version
	c.Rules = h.Rules
	c.encoded = h.encoded
	c.RulesMemory = h.RulesMemory
	c.IndexRules()
	c.InstallGates(nil, 0)
	return c
}

// Verify implements partition.Hunt. It compares h with a copy that was restored from a snapshot of h, and returns an
// error for the first difference. It modifies the copy.
func (h *hunt) Verify(restored partition.Hunt) error {
	other := restored.(*hunt)
	if !slices.Equal(h.deleted.Keys(), other.deleted.Keys()) ||
		!reflect.DeepEqual(h.deleted.Values(), other.deleted.Values()) {
		return fmt.Errorf("the deleted teams are %v, restored %v", h.deleted.Keys(), other.deleted.Keys())
	}
	if !slices.EqualFunc(h.ledgers.Values(), other.ledgers.Values(), (*prizeLedger).equal) {
		return errors.New("the ledgers of the prizes differ from the restored ones")
	}
	used := h.teamsMemory + h.RulesMemory
	want := sumTeamsMemory(other) + other.RulesMemory
	if used != want {
		return fmt.Errorf("the memory is %d bytes, recounted %d", used, want)
	}
	return h.Compare(&other.Hunt)
}
