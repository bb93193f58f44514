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
)

// The commands of a prize's owner; see cluster/hunt/prizes/DESIGN.md. Their Team is a rules.PrizeOwner, and their
// result is a view.Ledger, except for ForgetAddresses. Each is idempotent without a key.

func init() {
	kind := func(number partition.Kind) commandKind {
		return commandKind{number: number, optionalKey: true, optionalTeam: true, essential: true}
	}
	registerCommand[ClaimPrize](kind(81))
	registerCommand[AckWinners](kind(82))
	registerCommand[MarkWinner](kind(83))
	registerCommand[FencePrize](kind(84))
	registerCommand[ReconcilePrize](kind(85))
	registerCommand[ResumePrize](kind(86))
	registerCommand[AwardPrize](kind(160))
	registerCommand[ForgetAddresses](kind(161))
}

// ownerCommand implements the methods that are the same in these commands.
type ownerCommand struct{}

// FeatureLevel implements feature.Leveled.
func (ownerCommand) FeatureLevel() feature.Level { return 2 }

func (ownerCommand) validate() *fsm.Error { return nil }

func (ownerCommand) matches(*hunt, *record) bool { return true }

// ownedPrize returns an owner's prize and ledger, once at least the given version is installed.
func (h *hunt) ownedPrize(owner fsm.TeamID, version uint64) (rules.Prize, *prizeLedger, *fsm.Error) {
	if err := h.requireVersion(version); err != nil {
		return rules.Prize{}, nil, err
	}
	for _, p := range h.Rules.Prizes {
		if rules.PrizeOwner(p.ID) == owner {
			return p, h.ledgerOf(owner), nil
		}
	}
	return rules.Prize{}, nil, fsm.Errorf(fsm.NotFound, "the prize was removed, or has neither a count nor codes")
}

var errPrizeBatch = fsm.Errorf(fsm.Invalid, "the list of teams is too long or out of range")

// ClaimPrize gives the next numbers to those of the teams that have none, in order, as long as some are left.
type ClaimPrize struct {
	partition.Envelope `cbor:"-"`
	ownerCommand       `cbor:"-"`
	Teams              []view.Claimant `cbor:"1,keyasint,omitempty"`
	PendingUnder       uint64          `cbor:"2,keyasint,omitempty"` // the version of the teams' partitions

	// These are empty, or parallel to Teams. Addresses is as in view.PendingClaim: a team whose address has reached the
	// prize's limit is held. Ahead counts the earlier turns that are undecided, for each of which one is kept back.
	Addresses []uint64 `cbor:"160,keyasint,omitempty" level:"3"`
	Ahead     []uint32 `cbor:"161,keyasint,omitempty" level:"3"`
}

// valueAt returns an element of a list that may have been left out because all are zero.
func valueAt[T any](list []T, i int) (v T) {
	if i < len(list) {
		v = list[i]
	}
	return v
}

// atLimit reports whether an address has used up its wins of a prize, given how many are about to be added.
func (l *prizeLedger) atLimit(p rules.Prize, address uint64, added uint32) bool {
	return p.PerAddress != 0 && address != 0 && l.byAddress[address]+added >= p.PerAddress
}

func (cmd *ClaimPrize) validate() *fsm.Error {
	invalid := func(c view.Claimant) bool { return !fsm.ValidID(string(c.Team)) }
	tooLong := len(cmd.Teams) > rules.MaxPrizeBatch || max(len(cmd.Addresses), len(cmd.Ahead)) > len(cmd.Teams)
	if tooLong || slices.ContainsFunc(cmd.Teams, invalid) {
		return errPrizeBatch
	}
	return nil
}

// decidable reports whether new claims win or miss. A claim from an earlier version does neither, because its
// team may have recorded a miss since.
func (cmd *ClaimPrize) decidable(h *hunt, l *prizeLedger) bool {
	return cmd.PendingUnder == h.Version && l.Fenced < h.Version && l.Resumed >= h.Rules.Recovered
}

func (cmd *ClaimPrize) decide(h *hunt, _ *state.Team, now fsm.Time) (record, *fsm.Error) {
	p, l, err := h.ownedPrize(cmd.Team, cmd.PendingUnder)
	if err != nil || !cmd.decidable(h, l) {
		return newRecord(now), err
	}

	e := l.unchanged()
	added := map[view.Claimant]bool{}
	addedFrom := map[uint64]uint32{} // by address
	for i, c := range cmd.Teams {
		if len(e.winners) == int(l.Left(p)) {
			break
		}

		_, won := l.find(c)
		address := valueAt(cmd.Addresses, i)
		ahead := valueAt(cmd.Ahead, i)
		waits := ahead > 0 && int(l.Left(p))-len(e.winners) <= int(ahead)
		if won || added[c] || waits || l.atLimit(p, address, addedFrom[address]) {
			continue
		}

		added[c] = true
		addedFrom[address]++
		e.issued++
		e.winners = append(e.winners, view.Winner{Claimant: c, Number: e.issued, At: now, Address: address})
	}
	return l.record(now, e), nil
}

func (cmd *ClaimPrize) result(h *hunt, _ *state.Team, _ *record) any {
	out := h.viewLedger(cmd.Team, cmd.Teams...)
	p, l, err := h.ownedPrize(cmd.Team, cmd.PendingUnder)
	if err != nil || !cmd.decidable(h, l) || len(out.Winners) == len(cmd.Teams) {
		return out
	}

	// While some are left, a team that has not won is held, or waits for an earlier turn.
	if out.Gone = l.Left(p) == 0; out.Gone {
		return out
	}
	for i, c := range cmd.Teams {
		if _, won := l.find(c); !won && l.atLimit(p, valueAt(cmd.Addresses, i), 0) {
			out.Held = append(out.Held, c)
			out.HeldAt = p.PerAddress
		}
	}
	return out
}

// AwardPrize gives the next numbers to teams that staff have chosen, by their ranks or otherwise. It ignores a team
// that has one. Unless enough is left for all others, it is a Conflict and has no effect.
type AwardPrize struct {
	partition.Envelope `cbor:"-"`
	ownerCommand       `cbor:"-"`
	Teams              []view.Claimant `cbor:"1,keyasint,omitempty"`
	Ranks              []uint32        `cbor:"2,keyasint,omitempty"` // empty, or parallel to Teams
	ChosenUnder        uint64          `cbor:"3,keyasint,omitempty"` // Unavailable unless it is the owner's version
	// Replaces is the number of a win that was taken back from one of the teams, which is to win again.
	Replaces uint32 `cbor:"4,keyasint,omitempty"`
}

// FeatureLevel implements feature.Leveled.
func (*AwardPrize) FeatureLevel() feature.Level { return 3 }

// The errors of a decision by staff that the owner cannot make now.
var (
	ErrPrizeSuspended = fsm.Errorf(fsm.Conflict, "the prize is suspended after a restore; resume it first")
	ErrPrizeChanging  = fsm.Errorf(fsm.Unavailable, "the hunt is being changed; the request was not applied, retry it")
)

func (cmd *AwardPrize) validate() *fsm.Error {
	return (&ClaimPrize{Teams: cmd.Teams, Ahead: cmd.Ranks}).validate()
}

func (cmd *AwardPrize) decide(h *hunt, _ *state.Team, now fsm.Time) (record, *fsm.Error) {
	p, l, err := h.ownedPrize(cmd.Team, cmd.ChosenUnder)
	if err != nil {
		return record{}, err
	}

	e := l.unchanged()
	for i, c := range cmd.Teams {
		earlier, won := l.find(c)
		again := earlier.Released && earlier.Number == cmd.Replaces
		if (!won || again) && !slices.Contains(cmd.Teams[:i], c) {
			e.issued++
			w := view.Winner{Claimant: c, Number: e.issued, At: now, Awarded: true, Rank: valueAt(cmd.Ranks, i)}
			e.winners = append(e.winners, w)
		}
	}

	switch {
	case len(e.winners) == 0: // a repetition
	case l.Resumed < h.Rules.Recovered:
		return record{}, ErrPrizeSuspended
	case cmd.ChosenUnder != h.Version || l.Fenced >= h.Version:
		return record{}, ErrPrizeChanging
	case len(e.winners) > int(l.Left(p)):
		return record{}, fsm.Errorf(fsm.Conflict,
			"prize %s has %d left; take it back from a winner, or add to its count, ranks or codes", p.ID, l.Left(p))
	}
	return l.record(now, e), nil
}

func (cmd *AwardPrize) result(h *hunt, _ *state.Team, _ *record) any {
	return h.viewLedger(cmd.Team, cmd.Teams...)
}

// ForgetAddresses erases the addresses of some winners from the ledger's journal; its result is a Rewritten. They
// then count toward no limit. The prize need not exist any more.
type ForgetAddresses struct {
	partition.Envelope `cbor:"-"`
	rewriting          `cbor:"-"`
	Teams              []fsm.TeamID `cbor:"1,keyasint,omitempty"` // the winners with these ids
	Before             fsm.Time     `cbor:"2,keyasint,omitempty"` // and those that won up to this time
}

// FeatureLevel implements feature.Leveled.
func (*ForgetAddresses) FeatureLevel() feature.Level { return 3 }

func (cmd *ForgetAddresses) validate() *fsm.Error {
	if len(cmd.Teams) > rules.MaxPrizeBatch {
		return errPrizeBatch
	}
	return nil
}

func (cmd *ForgetAddresses) decide(h *hunt, _ *state.Team, now fsm.Time) (record, *fsm.Error) {
	l := h.ledgerOf(cmd.Team)
	if l.addressed.Len() == 0 {
		return record{}, nil
	}

	all := l.unchanged()
	all.winners = l.winners.Values()
	rewritten := new(rewrite)
	for i := range all.winners {
		w := &all.winners[i]
		if w.Address != 0 && (w.At <= cmd.Before || slices.Contains(cmd.Teams, w.Team)) {
			w.Address = 0
			rewritten.changed++
		}
	}
	if rewritten.changed == 0 {
		return record{}, nil
	}

	// Earlier records have the addresses too, so the journal is compacted into one.
	err := rewritten.journal.Append(kindOf(cmd).number, "", marshal(new(newRecord(now, all))))
	return record{rewrite: rewritten}, err
}

// AckWinners marks entries as delivered, unless they have changed since they were read.
type AckWinners struct {
	partition.Envelope `cbor:"-"`
	ownerCommand       `cbor:"-"`
	Winners            []view.Winner `cbor:"1,keyasint,omitempty"`
	ReadUnder          uint64        `cbor:"2,keyasint,omitempty"` // the owner's version
}

func (cmd *AckWinners) validate() *fsm.Error { return checkWinners(cmd.Winners) }

func checkWinners(list []view.Winner) *fsm.Error {
	invalid := func(w view.Winner) bool {
		return !fsm.ValidID(string(w.Team)) || w.Number == 0 || w.Number > rules.MaxWinners
	}
	if len(list) > rules.MaxPrizeBatch || slices.ContainsFunc(list, invalid) {
		return errPrizeBatch
	}
	return nil
}

func (cmd *AckWinners) decide(h *hunt, _ *state.Team, now fsm.Time) (record, *fsm.Error) {
	p, l, err := h.ownedPrize(cmd.Team, cmd.ReadUnder)
	if err != nil {
		return record{}, err
	}
	if cmd.ReadUnder < h.Rules.Recovered {
		return record{}, errRecovered
	}

	e := l.unchanged()
	for _, w := range cmd.Winners {
		if current, _ := l.winners.Get(w.Number); current != w || w.Delivered {
			continue
		}
		if w.Revoked && !w.Released && !p.Codes && l.Left(p) == 0 {
			e.fenced = h.Version // partitions rely on a prize remaining gone throughout a version
		}
		w.Delivered = true
		w.Released = w.Revoked
		e.winners = append(e.winners, w)
	}
	return l.record(now, e), nil
}

func (cmd *AckWinners) result(h *hunt, _ *state.Team, _ *record) any { return h.viewLedger(cmd.Team) }

// MarkWinner takes a prize back, undoes its collection, or else marks it as collected. The first collector is kept. It
// is NotFound if the team has not won, and only Revoke is not a Conflict for a prize that was taken back.
type MarkWinner struct {
	partition.Envelope `cbor:"-"`
	ownerCommand       `cbor:"-"`
	Winner             fsm.TeamID `cbor:"1,keyasint,omitempty"`
	Number             uint32     `cbor:"2,keyasint,omitempty"` // 0 for the highest of the teams with that id
	Revoke             bool       `cbor:"3,keyasint,omitempty"`
	Collector          uint64     `cbor:"4,keyasint,omitempty"` // identifies the request, also that of an Undo
	Undo               bool       `cbor:"160,keyasint,omitempty" level:"3"`
}

func (cmd *MarkWinner) find(l *prizeLedger) (view.Winner, bool) {
	numbers := l.numbers[cmd.Winner]
	if len(numbers) == 0 {
		return view.Winner{}, false
	}
	w, _ := l.winners.Get(cmp.Or(cmd.Number, slices.Max(numbers)))
	return w, w.Team == cmd.Winner
}

func (cmd *MarkWinner) decide(h *hunt, _ *state.Team, now fsm.Time) (record, *fsm.Error) {
	l := h.ledgerOf(cmd.Team)
	w, won := cmd.find(l)
	switch {
	case l.Reconciled < h.Rules.Recovered:
		return record{}, ErrUnreconciled
	case !won:
		return record{}, fsm.Errorf(fsm.NotFound, "team %.64q has not won this prize", cmd.Winner)
	case w.Revoked && !cmd.Revoke:
		return record{}, fsm.Errorf(fsm.Conflict, "the prize was taken back from team %s", w.Team)
	case w.Revoked:
		return newRecord(now), nil
	case cmd.Revoke:
		w.Revoked = true

	// The repetition of an undo must not undo a later collection, nor that of a collection reverse its undo.
	case cmd.Undo && w.Undoer == cmd.Collector:
		return newRecord(now), nil
	case cmd.Undo && w.CollectedAt == 0: // nothing to undo, but its repetition may find something
		w.Undoer = cmd.Collector
	case cmd.Undo && w.Undos >= rules.MaxCollectionUndos:
		return record{}, fsm.Errorf(fsm.TooLarge, "a collection can be undone %d times", rules.MaxCollectionUndos)
	case cmd.Undo:
		w.CollectedAt = 0
		w.Undos++
		w.Undoer = cmd.Collector
	case w.CollectedAt != 0:
		return newRecord(now), nil
	case w.Undos > 0 && w.Collector == cmd.Collector:
		return record{}, fsm.Errorf(fsm.Conflict, "this collection was undone; to collect again, use a new key")
	default:
		w.CollectedAt = now
		w.Collector = cmd.Collector
	}

	w.Delivered = false
	e := l.unchanged()
	e.winners = []view.Winner{w}
	return l.record(now, e), nil
}

func (cmd *MarkWinner) result(h *hunt, _ *state.Team, _ *record) any {
	w, _ := cmd.find(h.ledgerOf(cmd.Team))
	return h.viewLedger(cmd.Team, w.Claimant)
}

// ErrUnreconciled rejects a request that depends on a complete list of winners.
var ErrUnreconciled = fsm.Errorf(fsm.Unavailable,
	"the prize's winners are being reconciled after a recovery; the request was not applied, retry it")

// FencePrize stops decisions until a version after Through is installed, so that an edit of that version can be
// checked against a ledger that no longer grows.
type FencePrize struct {
	partition.Envelope `cbor:"-"`
	ownerCommand       `cbor:"-"`
	Through            uint64 `cbor:"1,keyasint,omitempty"`
}

func (cmd *FencePrize) decide(h *hunt, _ *state.Team, now fsm.Time) (record, *fsm.Error) {
	_, l, err := h.ownedPrize(cmd.Team, cmd.Through)
	if err != nil {
		return record{}, err
	}
	e := l.unchanged()
	e.fenced = max(e.fenced, cmd.Through)
	return l.record(now, e), nil
}

func (cmd *FencePrize) result(h *hunt, _ *state.Team, _ *record) any { return h.viewLedger(cmd.Team) }

// ReconcilePrize adds what teams have recorded to the ledger, except for winners that contradict it. Done ends
// the reconciliation, after which every entry is delivered again.
type ReconcilePrize struct {
	partition.Envelope `cbor:"-"`
	ownerCommand       `cbor:"-"`
	Recovered          uint64        `cbor:"1,keyasint,omitempty"` // Conflict unless it is that of the rules
	Winners            []view.Winner `cbor:"2,keyasint,omitempty"`
	Done               bool          `cbor:"3,keyasint,omitempty"`
}

func (cmd *ReconcilePrize) validate() *fsm.Error { return checkWinners(cmd.Winners) }

func (cmd *ReconcilePrize) decide(h *hunt, _ *state.Team, now fsm.Time) (record, *fsm.Error) {
	_, l, err := h.ownedPrize(cmd.Team, cmd.Recovered)
	switch {
	case err != nil:
		return record{}, err
	case cmd.Recovered != h.Rules.Recovered:
		return record{}, errRecovered
	case l.Reconciled >= cmd.Recovered:
		return newRecord(now), nil
	}

	e := l.unchanged()
	for _, w := range cmd.Winners {
		repeats := func(other view.Winner) bool { return other.Number == w.Number || other.Claimant == w.Claimant }
		if l.contradicts(w) || slices.ContainsFunc(e.winners, repeats) {
			continue
		}

		old, _ := l.winners.Get(w.Number)
		merged := cmp.Or(old, view.Winner{
			Claimant: w.Claimant,
			Number:   w.Number,
			At:       w.At,
			Awarded:  w.Awarded,
			Rank:     w.Rank,
			Address:  w.Address,
		})
		if w.Undos > old.Undos || w.Undos == old.Undos && old.CollectedAt == 0 {
			merged.Undos = w.Undos
			merged.CollectedAt = w.CollectedAt
		}
		merged.Revoked = old.Revoked || w.Revoked
		merged.Released = old.Released || w.Revoked
		if merged != old {
			merged.Delivered = false
			e.issued = max(e.issued, w.Number)
			e.winners = append(e.winners, merged)
		}
	}

	if cmd.Done {
		e.reconciled = cmd.Recovered
	}
	return l.record(now, e), nil
}

func (cmd *ReconcilePrize) result(h *hunt, _ *state.Team, _ *record) any {
	return h.viewLedger(cmd.Team)
}

// ResumePrize ends the suspension of a reconciled prize, and writes off up to Skip of what is left.
type ResumePrize struct {
	partition.Envelope `cbor:"-"`
	ownerCommand       `cbor:"-"`
	Recovered          uint64 `cbor:"1,keyasint,omitempty"` // as in ReconcilePrize
	Skip               uint32 `cbor:"2,keyasint,omitempty"`
}

func (cmd *ResumePrize) decide(h *hunt, _ *state.Team, now fsm.Time) (record, *fsm.Error) {
	p, l, err := h.ownedPrize(cmd.Team, cmd.Recovered)
	switch {
	case err != nil:
		return record{}, err
	case cmd.Recovered != h.Rules.Recovered:
		return record{}, errRecovered
	case l.Reconciled < cmd.Recovered:
		return record{}, ErrUnreconciled
	case l.Resumed >= cmd.Recovered:
		return newRecord(now), nil
	}
	e := l.unchanged()
	e.resumed = cmd.Recovered
	e.issued += min(cmd.Skip, l.Left(p))
	return l.record(now, e), nil
}

func (cmd *ResumePrize) result(h *hunt, _ *state.Team, _ *record) any { return h.viewLedger(cmd.Team) }
