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
// result is a view.Ledger. Each is idempotent without a key.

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
}

func (cmd *ClaimPrize) validate() *fsm.Error {
	invalid := func(c view.Claimant) bool { return !fsm.ValidID(string(c.Team)) }
	if len(cmd.Teams) > rules.MaxPrizeBatch || slices.ContainsFunc(cmd.Teams, invalid) {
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
	for _, c := range cmd.Teams {
		if len(e.winners) == int(l.Left(p)) {
			break
		}
		if _, won := l.find(c); !won && !added[c] {
			added[c] = true
			e.issued++
			e.winners = append(e.winners, view.Winner{Claimant: c, Number: e.issued, At: now})
		}
	}
	return l.record(now, e), nil
}

func (cmd *ClaimPrize) result(h *hunt, _ *state.Team, _ *record) any {
	out := h.viewLedger(cmd.Team, cmd.Teams...)
	out.Gone = cmd.decidable(h, h.ledgerOf(cmd.Team)) && len(out.Winners) < len(cmd.Teams)
	return out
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

// MarkWinner takes a prize back, or else marks it as collected. The first collector is kept. It is NotFound if the
// team has not won, and collecting a prize that was taken back is a Conflict.
type MarkWinner struct {
	partition.Envelope `cbor:"-"`
	ownerCommand       `cbor:"-"`
	Winner             fsm.TeamID `cbor:"1,keyasint,omitempty"`
	Number             uint32     `cbor:"2,keyasint,omitempty"` // 0 for the highest of the teams with that id
	Revoke             bool       `cbor:"3,keyasint,omitempty"`
	Collector          uint64     `cbor:"4,keyasint,omitempty"`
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
	case w.Revoked, w.CollectedAt != 0 && !cmd.Revoke:
		return newRecord(now), nil
	case cmd.Revoke:
		w.Revoked = true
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
		merged := cmp.Or(old, view.Winner{Claimant: w.Claimant, Number: w.Number, At: w.At})
		merged.CollectedAt = cmp.Or(old.CollectedAt, w.CollectedAt)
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
