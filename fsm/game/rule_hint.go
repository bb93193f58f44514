package game

import (
	"cmp"
	"errors"
	"strings"
	"time"

	"cairn/fsm"
	"cairn/fsm/game/field"
	"cairn/fsm/game/internal/state"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
	"cairn/fsm/wire"
)

// A phone without a signal can take a hint, and send the request later with a claimed time. The request's played time
// is that claim as far as it is believed, and otherwise the received time. A claim needs a contact, which proves when
// the phone was last connected. After a deadline, such requests are still accepted during a grace period.

func init() {
	registerCommand[TakeHint](commandKind{
		number:     20,
		player:     true,
		offline:    true,
		action:     "team.take_hint",
		result:     new(view.HintResult),
		rejections: []fsm.Kind{fsm.ClueLocked, HintNotAvailable, fsm.NotArrived, fsm.AttemptsExhausted},
	})
	registerEvent[hintTaken](eventKind{number: 8, name: "hint_taken", command: new(TakeHint)})
}

// MaxHintsTaken limits the hints that one team can take.
const MaxHintsTaken = 10_000

// HintNotAvailable rejects a request for a hint that the team cannot take yet.
var HintNotAvailable = fsm.DeclareKind(22, fsm.KindInfo{
	Code: "hint_not_available", Status: 409, Title: "The hint is not available yet",
	Help: "The hint cannot be taken before `available_at`, or before the hint that it `requires`.",
})

// TakeHint reveals a hint of an unlocked clue; its result is a HintResult. A team
// pays for a hint once, and its score may become negative. Before the hint is
// available, the command fails with HintNotAvailable. A second request under another key reports a cost of 0.
//
// Every hint of a clue is available and free once the clue is solved or skipped, and once the clue or the hunt has
// closed and the grace period is over. Hints also cost nothing while solves would earn nothing: for test teams, and in
// unranked play after the end. A later edit can lower what the team pays; see state.Scoring.Due.
type TakeHint struct {
	partition.Envelope `cbor:"-" json:"-"`

	Clue    fsm.ClueID `cbor:"1,keyasint,omitempty" json:"clue"`             // the clue's id
	Hint    string     `cbor:"2,keyasint,omitempty" json:"hint"`             // the hint's id
	Player  string     `cbor:"3,keyasint,omitempty" json:"player,omitempty"` // who asked; the default is the name given when joining
	Offline `cbor:"-"`

	VerifiedAt      fsm.Time `cbor:"4,keyasint,omitempty" json:"-"` // as Submit.ClaimedAt, but ignored without a contact
	VerifiedContact Contact  `cbor:"5,keyasint,omitempty" json:"-"`
	Accepted        bool     `cbor:"150,keyasint,omitempty" json:"-"` // as in Submit
}

// Inputs implements Move.
func (cmd *TakeHint) Inputs() Inputs {
	return Inputs{Clue: &cmd.Clue, Hint: &cmd.Hint, Player: &cmd.Player}
}

// SetVerified implements OfflineMove.
func (cmd *TakeHint) SetVerified(at fsm.Time, contact Contact) {
	cmd.VerifiedAt = at
	cmd.VerifiedContact = contact
}

func (cmd *TakeHint) validate() *fsm.Error {
	return checkLengths(textLimit{"player", cmd.Player, rules.MaxName})
}

// terms returns the availability and the price of the requested hint, as of the request's played time. i is the clue's
// index in the rules. The result is zero if the clue has no such hint.
func (cmd *TakeHint) terms(h *hunt, t *state.Team, i int, timing state.Timing) view.Hint {
	clue := &h.Rules.Clues[i]
	rule := rules.FindHint(clue.Hints, cmd.Hint)
	if rule == nil {
		return view.Hint{}
	}
	p := h.AsPlayed(t, h.EffectiveProgress(t, h.Numbers[i]), timing)
	return h.HintTerms(t, clue, p, rule, h.UnlockedAt(t, i), timing.Played())
}

func (cmd *TakeHint) decide(h *hunt, t *state.Team, now fsm.Time) (record, *fsm.Error) {
	claim := timeClaim{cmd.VerifiedAt, cmd.VerifiedContact, cmd.Accepted, cmd.Key}
	if err := claim.checkReset(t); err != nil {
		return record{}, err
	}
	timing := claim.timingOnceAvailable(h, t, cmd.Clue, now, func(i int, timing state.Timing) fsm.Time {
		return cmd.terms(h, t, i, timing).AvailableAt
	})

	// A team whose play is over may still read some hints, so HuntOver is held back for the switch below. Any other
	// error is returned at once, and so is HuntOver if the team has not started.
	over := h.CheckTiming(t, timing, now)
	if over != nil && (over.Kind != fsm.HuntOver || h.Start(t) == fsm.Never || now < t.StartsAt) {
		return record{}, over
	}

	i, err := claim.playable(h, t, cmd.Clue, cmd.Generation, now)
	if err != nil {
		return record{}, err
	}
	rule := rules.FindHint(h.Rules.Clues[i].Hints, cmd.Hint)
	p := h.EffectiveProgress(t, h.Numbers[i])
	if err := t.CheckArrived(&h.Rules.Clues[i], &p); err != nil {
		return record{}, err
	}

	if err := h.CheckNotSaved(t, &h.Rules.Clues[i], &p, now); err != nil {
		return record{}, err
	}
	p = h.AsPlayed(t, p, timing)
	free := p.Solved || p.Skipped || t.Kind == view.Test
	taken := t.HasHint(p.Clue, cmd.Hint)
	switch {
	case rule == nil:
		return record{}, fsm.Errorf(fsm.NotFound, "clue %s has no hint %.64q", cmd.Clue, cmd.Hint)
	case cmd.isLate(h, t, i, claim, timing, now):
		return record{}, cmp.Or(over, fsm.Errorf(fsm.ClueClosed, "clue %s has closed", cmd.Clue))
	case taken && (free || over != nil || !h.PrecedesHint(t, p.Clue, rule.ID, timing)):
		// Taking a hint again has no effect. The exception is a queued request that was played before the team
		// paid, whose event replaces that charge; see hintTaken.earlier.
		return newRecord(now), nil
	case over != nil && !p.Solved && !h.Rules.Over(timing.Played()): // other teams are still playing
		return record{}, over
	case len(t.Hints) >= MaxHintsTaken:
		return record{}, fsm.Errorf(fsm.AttemptsExhausted, "a team can take at most %d hints", MaxHintsTaken)
	}
	if err := t.CheckQuota(cmd.Generation); err != nil {
		return record{}, err
	}

	terms := cmd.terms(h, t, i, timing)
	if now < terms.AvailableAt {
		return record{}, state.WaitUntil(HintNotAvailable, "the hint is not available", terms.AvailableAt, now)
	}
	if terms.Requires != "" {
		return record{}, fsm.Errorf(HintNotAvailable,
			"the hint is not available until hint %s is taken", terms.Requires)
	}

	e := &hintTaken{
		clue:        p.Clue,
		hint:        rule.ID,
		player:      cmd.Player,
		free:        free,
		earlier:     taken,
		whileClosed: h.HintsAreFree(&h.Rules.Clues[i], timing.Played()),
		queued:      queued{timing.Queued},
		claimedAt:   claim.unbelieved(timing),
	}
	if key, price := e.recordedPrice(); price != nil {
		*price = h.TermsInForce(t, key, timing).Price
	}
	if h.RankedByClaim(t, timing.GraceClaim, timing.DeadlineTime()) {
		e.cost, e.penalty = paidNow(e.price, terms.Cost, time.Duration(terms.Penalty))
	}
	return newRecord(now, e), nil
}

// isLate reports whether the request must be rejected as late play: the phone took the hint offline, before the
// deadline and while the hint had a price, but the request is received after the grace period. i is the clue's index in
// the rules.
//
// By now the hint would be free, although staff may yet accept the guesses that the team made with its help. Once it is
// rejected, the hint waits for staff along with those guesses; see RecordLate.
func (cmd *TakeHint) isLate(h *hunt, t *state.Team, i int, claim timeClaim, timing state.Timing, now fsm.Time) bool {
	if !claim.hasContact() || t.Kind == view.Test || claim.earliest() >= h.Deadline(t, cmd.Clue, now) {
		return false
	}
	closed := h.Missed(h.Rules.Clues[i].ClosesAt, timing.GraceClaim, timing.DeadlineTime())
	if !closed && h.CheckTiming(t, timing, now) == nil {
		return false
	}

	timing.Queued.PlayedAt = claim.earliest()
	p := h.AsPlayed(t, h.EffectiveProgress(t, h.Numbers[i]), timing)
	return !p.Solved && !p.Skipped && (!t.HasHint(p.Clue, cmd.Hint) || h.PrecedesHint(t, p.Clue, cmd.Hint, timing))
}

func (cmd *TakeHint) matches(h *hunt, rec *record) bool {
	e := find[*hintTaken](rec)
	return h.ClueID(e.clue) == cmd.Clue && e.hint == cmd.Hint
}

func (cmd *TakeHint) result(h *hunt, t *state.Team, rec *record) any {
	r := &view.HintResult{Clue: cmd.Clue, Hint: cmd.Hint, Score: rec.score, At: rec.at, Replayed: rec.replayed}
	if h.hidesResult(cmd, t, rec) {
		r.Score = 0
	}
	if e := find[*hintTaken](rec); e != nil && !e.earlier {
		r.Cost = e.cost
		r.Penalty = fsm.Duration(e.penalty)
	}
	return r
}

// hintTaken is the event that gives a team a hint.
type hintTaken struct {
	clue    uint32
	hint    string
	cost    int64         // as the response reported it
	penalty time.Duration // likewise
	price   state.Price   // that was in force
	player  string

	free        bool // under any rules
	whileClosed bool // see state.Charge.IfSolved

	queued queued
	// earlier means that the team already has the hint, but this phone took it first, while it was offline. The event
	// replaces the charge of the other phone's request. If the clue was solved between the two requests, the hint would
	// otherwise be free.
	earlier bool

	claimedAt fsm.Time // see timeClaim.unbelieved
}

// charge returns the hint's charge, which is the entry from which the team's score derives what the hint costs under
// the installed rules. seq and at are the journal position and the time of the event's record. The bool is false if the
// hint is free under any rules, because the clue was solved or skipped, or the team is a test team.
func (e *hintTaken) charge(seq uint32, at fsm.Time) (state.Charge, bool) {
	return state.Charge{
		Kind:     state.ChargeHint,
		At:       e.queued.CountedTime(at),
		Clue:     e.clue,
		Seq:      seq,
		Hint:     e.hint,
		Paid:     e.price,
		IfSolved: e.whileClosed,
	}, !e.free
}

// changedClue implements repricingEvent. It returns the hint's clue if the event replaces another phone's charge for
// the same hint, and otherwise NoClue, because no earlier charge changes. The result tells the scoring code which
// clue's earlier charges it must price again.
func (e *hintTaken) changedClue() uint32 {
	if !e.earlier {
		return state.NoClue
	}
	return e.clue
}

func (e *hintTaken) recordedPrice() (state.PriceKey, *state.Price) {
	if e.free {
		return state.PriceKey{}, nil
	}
	return state.PriceKey{Clue: e.clue, Kind: state.ChargeHint, Hint: e.hint}, &e.price
}

func (e *hintTaken) rescore(l *scoreLedger, at fsm.Time) {
	if c, due := e.charge(l.seq, at); due {
		l.addQueued(e.queued)
		if e.earlier {
			l.dropHint(&c)
		}
		l.charge(c)
	}
}

func (e *hintTaken) code(c *wire.Codec) {
	wire.Unsigned(c, &e.clue)
	wire.String(c, &e.hint)
	wire.Signed(c, &e.cost)
	wire.Signed(c, &e.penalty)
	wire.String(c, &e.player)
	wire.Bool(c, &e.free)
	wire.Bool(c, &e.whileClosed)
	wire.Added(c, 1, &e.queued, codeQueued)
	wire.Added(c, 2, &e.earlier, wire.Bool)
	wire.Added(c, 3, &e.queued.ArrivedAt, wire.Signed)
	wire.Added(c, 4, &e.claimedAt, wire.Signed)
	wire.Added(c, 5, &e.price, codePrice)
}

func (e *hintTaken) retime(_ fsm.Time, move func(fsm.Time) fsm.Time) {
	e.queued.retime(move)
	retimeOptional(&e.claimedAt, move)
}

func (e *hintTaken) points() int64 { return -e.cost }

func (e *hintTaken) fold(h *hunt, t *state.Team, at fsm.Time) error {
	t.Retention.Play(at)
	if err := h.CheckClues(e.clue); err != nil {
		return err
	}
	if err := e.queued.fold(t, 0, at); err != nil {
		return err
	}
	if err := t.Advance(at); err != nil {
		return err
	}
	if t.HasHint(e.clue, e.hint) != e.earlier {
		return errors.New("the hint is already taken, or there is none to replace")
	}

	if t.Hints == nil {
		t.Hints = map[state.HintKey]struct{}{}
	}
	e.hint = strings.Clone(e.hint)
	t.Hints[state.HintKey{Clue: e.clue, ID: e.hint}] = struct{}{}
	t.Retained += int32(len(e.hint))

	if c, due := e.charge(uint32(t.Journal.Len()), at); due {
		if e.earlier {
			t.AddWork(int(t.Progress(e.clue).Attempts) + len(t.Charges)) // see scoreLedger.reprice
			t.Charges = c.Replace(t.Charges)
		}
		t.Charges = append(t.Charges, c)
		t.ChargeNeedsSolve = t.ChargeNeedsSolve || c.IfSolved
	}
	return nil
}

func (e *hintTaken) describe(h *hunt, _ *state.Team, entry *view.Entry) {
	entry.Type = view.EntryHint
	entry.Detail = e.hint
	entry.Clue = h.ClueID(e.clue)
	entry.Player = view.Abbreviate(e.player)
	e.queued.describe(entry)
}

func (e *hintTaken) fields(f *field.Walker) {
	f.Clue("clue", &e.clue)
	field.Bounded(f, "hint", &e.hint, fsm.MaxID)
	f.Points("cost", &e.cost)
	f.Duration("penalty", &e.penalty)
	priceFields(f, &e.price)
	f.Label("player", &e.player, rules.MaxName)
	f.Visit("free", &e.free)
	f.Visit("while_closed", &e.whileClosed)
	e.queued.fields(f)
	f.Time("claimed_at", &e.claimedAt)
	f.Visit("earlier", &e.earlier)
}

func (e *hintTaken) erase(cmd *Erase, _ *hunt, _ *state.Team) { cmd.eraseNickname(&e.player) }

func (*hintTaken) checkImported(t *state.Team, c consequences) *fsm.Error {
	if len(t.Hints) >= MaxHintsTaken {
		return tooMany(MaxHintsTaken, "hints")
	}
	return c.requireNone()
}
