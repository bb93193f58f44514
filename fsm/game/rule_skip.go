package game

import (
	"errors"
	"time"

	"cairn/fsm"
	"cairn/fsm/game/field"
	"cairn/fsm/game/internal/state"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
	"cairn/fsm/wire"
)

func init() {
	registerCommand[SkipClue](commandKind{
		number:     25,
		player:     true,
		offline:    true,
		action:     "team.skip",
		result:     new(view.SkipResult),
		rejections: []fsm.Kind{fsm.ClueLocked, fsm.ClueClosed, SkipNotAvailable, fsm.AttemptsExhausted},
	})
	registerEvent[skipped](eventKind{number: 9, name: "skipped", command: new(SkipClue)})
}

// SkipNotAvailable rejects a skip that the clue does not allow, or not yet.
var SkipNotAvailable = fsm.DeclareKind(25, fsm.KindInfo{
	Code: "skip_not_available", Status: 409, Title: "The clue cannot be skipped now",
	Help: "The clue cannot be skipped, or not before `available_at`.",
})

// SkipClue gives up an unlocked clue; its result is a SkipResult. The clue earns no points
// and accepts no more answers, but counts as solved for unlock conditions and routes.
// Skipping a clue that is solved or skipped has no effect. As with hints, the score may
// become negative, and nothing is charged while solves would earn nothing.
//
// The command fails with SkipNotAvailable if the clue has no SkipTerms or it is too early,
// and with ClueClosed if the clue has closed.
type SkipClue struct {
	partition.Envelope `cbor:"-" json:"-"`

	Clue    fsm.ClueID `cbor:"1,keyasint,omitempty" json:"clue"`             // the clue's id
	Player  string     `cbor:"2,keyasint,omitempty" json:"player,omitempty"` // who asked; the default is the name given when joining
	Offline `cbor:"-"`

	VerifiedAt      fsm.Time `cbor:"3,keyasint,omitempty" json:"-"` // as Submit.ClaimedAt, but ignored without a contact
	VerifiedContact Contact  `cbor:"4,keyasint,omitempty" json:"-"`
	Accepted        bool     `cbor:"150,keyasint,omitempty" json:"-"` // as in Submit
}

// Inputs implements Move.
func (cmd *SkipClue) Inputs() Inputs { return Inputs{Clue: &cmd.Clue, Player: &cmd.Player} }

// SetVerified implements OfflineMove.
func (cmd *SkipClue) SetVerified(at fsm.Time, contact Contact) {
	cmd.VerifiedAt = at
	cmd.VerifiedContact = contact
}

func (cmd *SkipClue) validate() *fsm.Error {
	return checkLengths(textLimit{"player", cmd.Player, rules.MaxName})
}

func (cmd *SkipClue) decide(h *hunt, t *state.Team, now fsm.Time) (record, *fsm.Error) {
	claim := timeClaim{cmd.VerifiedAt, cmd.VerifiedContact, cmd.Accepted, cmd.Key}
	if err := claim.checkReset(t); err != nil {
		return record{}, err
	}
	timing := claim.timingOnceAvailable(h, t, cmd.Clue, now, func(i int, _ state.Timing) fsm.Time {
		terms := h.SkipTerms(&h.Rules.Clues[i], h.EffectiveProgress(t, h.Numbers[i]))
		return h.Estimate(t, h.UnlockedAt(t, i), deref(terms).After, now)
	})
	if err := h.CheckTiming(t, timing, now); err != nil {
		return record{}, err
	}

	i, err := claim.playable(h, t, cmd.Clue, cmd.Generation, now)
	if err != nil {
		return record{}, err
	}
	rule := &h.Rules.Clues[i]
	p := h.EffectiveProgress(t, h.Numbers[i])
	if err := h.CheckNotSaved(t, rule, &p, now); err != nil {
		return record{}, err
	}
	if rule.Staff && h.WithholdsVerdicts(t, now) { // the response must not reveal whether staff have awarded the clue
		return record{}, fsm.Errorf(SkipNotAvailable, "clue %s cannot be skipped", cmd.Clue)
	}

	// A restore from a backup can lose a skip, and a teammate may skip the clue again before the first phone resends
	// its request with a receipt. The teammate's skip then moves back to the time of the lost skip.
	if p.Skipped && timing.Proven && timing.Played() < p.SkippedAt {
		moved := &skipped{clue: p.Clue, player: cmd.Player, free: true, queued: queued{timing.Queued}}
		return newRecord(now, moved), nil
	}
	// Skipping a clue that is skipped or solved has no effect. But a queued skip that was played before a teammate's
	// solve still takes effect.
	if p.Skipped || h.AsPlayed(t, p, timing).Solved {
		return newRecord(now), nil
	}

	if err := h.CheckClueOpen(rule, t, p, timing); err != nil {
		return record{}, err
	}
	if err := t.CheckQuota(cmd.Generation); err != nil {
		return record{}, err
	}
	terms := h.SkipTerms(rule, p)
	if terms == nil {
		return record{}, fsm.Errorf(SkipNotAvailable, "clue %s cannot be skipped", cmd.Clue)
	}
	if at := h.Estimate(t, h.UnlockedAt(t, i), terms.After, now); now < at {
		return record{}, state.WaitUntil(SkipNotAvailable, "the clue cannot be skipped", at, now)
	}

	p.Skipped = true // in this copy, to find what the skip unlocks
	p.SkippedAt = timing.Played()
	e := &skipped{
		clue:      p.Clue,
		unlocked:  (&state.Unlocks{H: &h.Ruleset, T: t}).UnlockedBy(p, now),
		player:    cmd.Player,
		free:      t.Kind == view.Test || terms != rule.Skip, // see SkipTerms
		queued:    queued{timing.Queued},
		claimedAt: claim.unbelieved(timing),
	}
	if key, price := e.recordedPrice(); price != nil {
		*price = h.TermsInForce(t, key, timing).Price
	}
	if h.RankedByClaim(t, timing.GraceClaim, timing.DeadlineTime()) {
		e.cost, e.penalty = paidNow(e.price, terms.Cost, terms.Penalty)
	}
	return newRecord(now, e), nil
}

func (cmd *SkipClue) matches(h *hunt, rec *record) bool {
	return h.ClueID(find[*skipped](rec).clue) == cmd.Clue
}

func (cmd *SkipClue) result(h *hunt, t *state.Team, rec *record) any {
	r := &view.SkipResult{Clue: cmd.Clue, Score: rec.score, At: rec.at, Replayed: rec.replayed}
	if h.hidesResult(cmd, t, rec) {
		r.Score = 0
	}
	if e := find[*skipped](rec); e != nil {
		r.Cost = e.cost
		r.Penalty = fsm.Duration(e.penalty)
		for _, n := range e.unlocked {
			r.Unlocked = append(r.Unlocked, h.ClueID(n))
		}
	}
	return r
}

// skipped is the event of a team giving up a clue.
type skipped struct {
	clue     uint32
	cost     int64         // as the response reported it
	penalty  time.Duration // likewise
	price    state.Price   // that was in force
	unlocked []uint32      // clues that the skip unlocked under the rules of that time
	player   string
	free     bool // under any rules

	queued    queued
	claimedAt fsm.Time // see timeClaim.unbelieved
}

func (e *skipped) charge(seq uint32, at fsm.Time) state.Charge {
	return state.Charge{
		Kind: state.ChargeSkip, At: e.queued.CountedTime(at), Clue: e.clue, Seq: seq,
		Paid: e.price,
	}
}

func (e *skipped) recordedPrice() (state.PriceKey, *state.Price) {
	if e.free {
		return state.PriceKey{}, nil
	}
	return state.PriceKey{Clue: e.clue, Kind: state.ChargeSkip}, &e.price
}

func (e *skipped) rescore(l *scoreLedger, at fsm.Time) {
	if !e.free {
		l.addQueued(e.queued)
		l.charge(e.charge(l.seq, at))
	}
}

func (e *skipped) code(c *wire.Codec) {
	wire.Unsigned(c, &e.clue)
	wire.Signed(c, &e.cost)
	wire.Signed(c, &e.penalty)
	wire.List(c, &e.unlocked, rules.MaxClues, wire.Unsigned)
	wire.String(c, &e.player)
	wire.Bool(c, &e.free)
	wire.Added(c, 1, &e.queued, codeQueued)
	wire.Added(c, 2, &e.queued.ArrivedAt, wire.Signed)
	wire.Added(c, 3, &e.claimedAt, wire.Signed)
	wire.Added(c, 4, &e.price, codePrice)
}

func (e *skipped) retime(_ fsm.Time, move func(fsm.Time) fsm.Time) {
	e.queued.retime(move)
	retimeOptional(&e.claimedAt, move)
}

func (e *skipped) points() int64 { return -e.cost }

func (e *skipped) fold(h *hunt, t *state.Team, at fsm.Time) error {
	t.Retention.Play(at)
	if err := h.CheckClues(e.clue); err != nil {
		return err
	}
	if err := h.CheckClues(e.unlocked...); err != nil {
		return err
	}
	if err := e.queued.fold(t, 0, at); err != nil {
		return err
	}
	if err := t.Advance(at); err != nil {
		return err
	}

	// A solved clue is no contradiction: the solve may be void, or a queued skip may have been played before it.
	p := t.Progress(e.clue)
	if moves := e.free && e.queued.Phone == ReceiptPhone; p.Skipped && !moves {
		return errors.New("the clue is already skipped")
	}
	p.Skipped = true
	p.SkippedAt = e.queued.PlayedTime(at)
	h.SetProgress(t, p)
	if !e.free {
		t.Charges = append(t.Charges, e.charge(uint32(t.Journal.Len()), at))
	}
	return nil
}

func (e *skipped) describe(h *hunt, _ *state.Team, entry *view.Entry) {
	entry.Type = view.EntrySkip
	entry.Clue = h.ClueID(e.clue)
	entry.Player = view.Abbreviate(e.player)
	e.queued.describe(entry)
}

func (e *skipped) fields(f *field.Walker) {
	f.Clue("clue", &e.clue)
	f.Points("cost", &e.cost)
	f.Duration("penalty", &e.penalty)
	priceFields(f, &e.price)
	f.Clues("unlocked", &e.unlocked)
	f.Label("player", &e.player, rules.MaxName)
	f.Visit("free", &e.free)
	e.queued.fields(f)
	f.Time("claimed_at", &e.claimedAt)
}

func (e *skipped) erase(cmd *Erase, _ *hunt, _ *state.Team) { cmd.eraseNickname(&e.player) }
