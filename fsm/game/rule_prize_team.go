package game

import (
	"cmp"
	"slices"
	"strings"

	"cairn/fsm"
	"cairn/fsm/feature"
	"cairn/fsm/game/field"
	"cairn/fsm/game/internal/state"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
	"cairn/fsm/wire"
)

// This file is the team's side of the protocol in cluster/hunt/prizes/DESIGN.md.

const kindRecordPrize partition.Kind = 80

func init() {
	registerCommand[RecordPrize](commandKind{number: kindRecordPrize, optionalKey: true, essential: true})
	registerEvent[prizeRecorded](eventKind{number: 80, name: "prize", command: new(RecordPrize), profile: true})
}

// RecordPrize copies a decision of a prize's owner to a team's journal; its result is the team's []TeamPrize.
// Such commands may be repeated and reordered. It is NotFound if the team has been deleted, and Conflict if a
// recovery has happened since the decision.
type RecordPrize struct {
	partition.Envelope `cbor:"-"`
	Prize              string      `cbor:"1,keyasint,omitempty"`
	DecidedUnder       uint64      `cbor:"2,keyasint,omitempty"` // the owner's version of the hunt
	Winner             view.Winner `cbor:"3,keyasint,omitempty"` // without a Number if the team has missed it
	// HeldAt, unless it is 0, turns a miss into a wait for approval; see view.Ledger.
	HeldAt uint32 `cbor:"160,keyasint,omitempty" level:"3"`
}

// FeatureLevel implements feature.Leveled.
func (*RecordPrize) FeatureLevel() feature.Level { return 2 }

func (cmd *RecordPrize) validate() *fsm.Error {
	w := &cmd.Winner
	inRange := w.Number <= rules.MaxWinners && w.Undos <= rules.MaxCollectionUndos && cmd.HeldAt <= rules.MaxPrizeCount
	if !fsm.ValidID(cmd.Prize) || cmd.DecidedUnder == 0 || !inRange {
		return fsm.Errorf(fsm.Invalid, "the outcome of the prize is out of range")
	}
	return nil
}

var errRecovered = fsm.Errorf(fsm.Conflict, "the cluster was recovered during the request; repeat it")

// requireVersion makes the leader install a version that another partition already has.
func (h *hunt) requireVersion(version uint64) *fsm.Error {
	if h.Version < version {
		return fsm.Errorf(fsm.Stale, "needs version %d, but version %d is installed", version, h.Version)
	}
	return nil
}

func (cmd *RecordPrize) decide(h *hunt, t *state.Team, now fsm.Time) (record, *fsm.Error) {
	if err := h.requireVersion(cmd.DecidedUnder); err != nil {
		return record{}, err
	}

	w := &cmd.Winner
	switch {
	case w.Claimant != t.Claimant():
		return record{}, errNoTeam(t.ID)
	case cmd.DecidedUnder < h.Rules.Recovered:
		return record{}, errRecovered
	case w.Number == 0 && cmd.HeldAt != 0 && cmd.HeldAt == t.Outcome(cmd.Prize).HeldAt: // a repetition
		return newRecord(now), nil
	case w.Number == 0 && cmd.settlesMiss(h, t):
		return newRecord(now, &prizeRecorded{prize: cmd.Prize, heldAt: cmd.HeldAt}), nil
	case w.Number == 0:
		return newRecord(now), nil
	}

	e := &prizeRecorded{
		prize:     cmd.Prize,
		number:    w.Number,
		version:   cmd.DecidedUnder,
		collected: w.CollectedAt != 0,
		revoked:   w.Revoked,
		awarded:   w.Awarded,
		rank:      w.Rank,
		undos:     w.Undos,
	}

	// Staff can award a prize again that they have taken back. That win has a higher number, and replaces the other.
	old := t.Outcome(cmd.Prize)
	if old.IsFinal() && old.Revoked && w.Awarded && old.Number < w.Number {
		return newRecord(now, e), nil
	}
	if old.IsFinal() && old.Awarded && w.Number < old.Number {
		return newRecord(now), nil
	}

	// Copies may be repeated and reordered, so a recorded win keeps its number, and only gains flags. The exception
	// is a copy with more undos: it is newer, and may clear the collection.
	if old.IsFinal() && old.Number != 0 {
		collected := old.CollectedAt != 0
		e.number = old.Number
		e.version = old.Version
		e.revoked = old.Revoked || e.revoked
		if e.undos <= old.Undos {
			e.collected = collected || e.collected && e.undos == old.Undos
			e.undos = old.Undos
		}
		if e.collected == collected && e.revoked == old.Revoked && e.undos == old.Undos {
			return newRecord(now), nil
		}
	}
	return newRecord(now, e), nil
}

// settlesMiss reports whether a miss still applies. A later version may have more to win.
func (cmd *RecordPrize) settlesMiss(h *hunt, t *state.Team) bool {
	return cmd.DecidedUnder == h.Version &&
		slices.ContainsFunc(h.Rules.Prizes, func(p rules.Prize) bool { return p.ID == cmd.Prize && h.CanClaim(t, p) })
}

// gonePrizes are those of which the partition has learned that none is left under a version of the hunt.
type gonePrizes struct {
	Version uint64   `cbor:"1,keyasint,omitempty"`
	Prizes  []string `cbor:"2,keyasint,omitempty"`
}

func (cmd *RecordPrize) apply(h *hunt, t *state.Team, _ fsm.Time) partition.Tags {
	missed := cmd.Winner.Number == 0 && cmd.HeldAt == 0
	if missed && cmd.settlesMiss(h, t) && !slices.Contains(h.gone.Prizes, cmd.Prize) {
		h.gone = gonePrizes{h.Version, append(h.gone.Prizes, strings.Clone(cmd.Prize))}
	}
	return 0
}

func (*RecordPrize) matches(*hunt, *record) bool { return true }

func (*RecordPrize) result(h *hunt, t *state.Team, _ *record) any { return h.ViewPrizes(t, "") }

// pendingButGone returns a bit for each prize of the rules that is gone, and pending for t. t may be nil.
func (h *hunt) pendingButGone(t *state.Team) (prizes uint32) {
	for i, p := range h.Rules.Prizes {
		if slices.Contains(h.gone.Prizes, p.ID) && h.CanClaim(t, p) {
			prizes |= 1 << i
		}
	}
	return prizes
}

// recordMisses settles the prizes that are gone, and that the current submission has made pending. If one may
// have been pending before, the owner may have a win that has not been delivered, and must be asked.
func (h *hunt) recordMisses(tx *partition.Tx, t *state.Team, pendingBefore uint32, now fsm.Time) {
	if t.ResetAt != 0 || t.LostSolve {
		return
	}
	missed := h.pendingButGone(t) &^ pendingBefore
	for i, p := range h.Rules.Prizes {
		if missed&(1<<i) != 0 {
			rec := newRecord(now, &prizeRecorded{prize: p.ID})
			h.setScoreAfter(t, &rec)
			_ = tx.AppendUnkeyed(kindRecordPrize, h.scratch.encode(&rec), TagProgress) // or it remains pending
		}
	}
}

// prizeRecorded replaces the team's state.Outcome for a prize.
type prizeRecorded struct {
	prize     string
	number    uint32
	version   uint64
	collected bool
	revoked   bool

	awarded bool   `level:"3"`
	rank    uint32 `level:"3"`
	undos   uint32 `level:"3"`
	heldAt  uint32 `level:"3"`
}

func (*prizeRecorded) FeatureLevel() feature.Level { return 2 }

func (e *prizeRecorded) code(c *wire.Codec) {
	wire.String(c, &e.prize)
	wire.Unsigned(c, &e.number)
	wire.Unsigned(c, &e.version)
	wire.Bool(c, &e.collected)
	wire.Bool(c, &e.revoked)
	wire.Added(c, 1, &e.awarded, wire.Bool)
	wire.Added(c, 2, &e.rank, wire.Unsigned)
	wire.Added(c, 3, &e.undos, wire.Unsigned)
	wire.Added(c, 4, &e.heldAt, wire.Unsigned)
}

func (*prizeRecorded) points() int64 { return 0 }

func (e *prizeRecorded) fold(_ *hunt, t *state.Team, at fsm.Time) error {
	old := t.Outcome(e.prize)
	// A win that follows a miss, a hold or a revocation has its own time.
	if old.Number == 0 || old.Revoked && !e.revoked {
		old.At = at
	}

	o := state.Outcome{
		Prize:   e.prize,
		Number:  e.number,
		Version: e.version,
		At:      old.At,
		Revoked: e.revoked,
		Awarded: e.awarded,
		Rank:    e.rank,
		Undos:   e.undos,
		HeldAt:  e.heldAt,
	}
	if e.collected {
		o.CollectedAt = cmp.Or(old.CollectedAt, at)
	}
	t.SetOutcome(o)
	return nil
}

func (e *prizeRecorded) describe(_ *hunt, _ *state.Team, entry *view.Entry) {
	entry.Detail = e.prize
	switch {
	case e.heldAt != 0:
		entry.Type = view.EntryPrizeHeld
	case e.number == 0:
		entry.Type = view.EntryPrizeMissed
	case e.revoked:
		entry.Type = view.EntryPrizeRevoked
	case e.collected:
		entry.Type = view.EntryPrizeCollected
	case e.undos > 0:
		entry.Type = view.EntryPrizeUncollected
	default:
		entry.Type = view.EntryPrizeWon
	}
}

func (e *prizeRecorded) fields(f *field.Walker) {
	f.Label("prize", &e.prize, fsm.MaxID)
	f.Require("prize", fsm.ValidID(e.prize))
	field.Ranged(f, "number", &e.number, 0, rules.MaxWinners)
	f.Visit("collected", &e.collected)
	f.Visit("revoked", &e.revoked)
	f.Visit("awarded", &e.awarded)
	f.Count("rank", &e.rank)
	field.Ranged(f, "undos", &e.undos, 0, rules.MaxCollectionUndos)
	field.Ranged(f, "held_at_limit", &e.heldAt, 0, rules.MaxPrizeCount)
}

// detach clears the version, so that an imported win is shown only once the new hunt's owner has confirmed it.
func (e *prizeRecorded) detach(*hunt, *state.Team) { e.version = 0 }

func (e *prizeRecorded) attach(*hunt, *state.Team, *ImportTeam, fsm.Time) { e.version = 0 }

// missesPrize reports whether rec is a miss or a hold, which unlike a win does not outlast a reset.
func (rec *record) missesPrize() bool {
	e := find[*prizeRecorded](rec)
	return e != nil && e.number == 0
}

// codeTeamPrizes codes what a partition sets of the prizes of a clue, as added fields of a submission.
func codeTeamPrizes(c *wire.Codec, list *[]view.TeamPrize) {
	wire.AddedList(c, 80, list, rules.MaxPrizes, codeTeamPrize)
	waits := func(p view.TeamPrize) bool { return p.Wait != view.NoWait }
	codeAddedFields(c, 81, *list, waits, func(c *wire.Codec, p *view.TeamPrize) { wire.Unsigned(c, &p.Wait) })
}

func codeTeamPrize(c *wire.Codec, p *view.TeamPrize) {
	wire.String(c, &p.ID)
	wire.Unsigned(c, &p.State)
	wire.Unsigned(c, &p.Number)
	wire.Bool(c, &p.Revoked)
	wire.Bool(c, &p.Collected)
	wire.Unsigned(c, &p.Version)
	wire.Unsigned(c, &p.Generation)
}
