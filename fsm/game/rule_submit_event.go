package game

import (
	"cmp"
	"fmt"
	"math"

	"cairn/fsm"
	"cairn/fsm/game/field"
	"cairn/fsm/game/internal/state"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
	"cairn/fsm/wire"
)

// submitted is the event of a recorded guess. If the guess is correct, a solved event follows it. The event includes
// the counters of the response, because a retry must get the same response.
type submitted struct {
	number    uint32
	verdict   view.Verdict
	ranked    bool   // under the rules of that time
	practice  bool   // by a test team
	clue      uint32 // or state.NoClue
	version   uint64
	digest    uint64
	solves    uint32 // before this submission
	attempts  uint32 // including this submission
	limit     uint32
	strike    bool     // counts towards the cooldown
	wait      fsm.Time // microseconds of the cooldown that it started
	reply     string
	answer    string
	player    string
	claimedAt fsm.Time // see Submit
	details
	form view.Form

	queued      queued
	struckAt    fsm.Time // when the cooldown of a queued strike begins; see StrikeTime
	afterFinish bool     // it counts although it was received after the finish; see InFinishGrace

	provisional bool   // see state.Item
	address     uint64 // see state.Team.Address

	// withheld means that Submit.resolveClue did not let a code count for a clue that needed it. A rejudge must not
	// count the code for that clue either, or a team could scan the finish, play on, and have the finish moved back
	// later.
	withheld bool

	album  bool // see state.Item
	shared bool // likewise
	hidden bool `level:"6"` // the photo starts hidden; see replacesHiddenPhoto

	price    state.Terms // that was in force, for a wrong answer
	reopened bool        // the clue had a void solve; see state.Scoring.IsVoid

	// importedAt is the log time of the command, if an import has given the record an earlier time; see loggedAt.
	importedAt fsm.Time `level:"7"`
}

// details holds the fields of a submitted event that a text answer to a clue
// with one part does not use. They take one byte if all are zero.
type details struct {
	position view.Position
	media    string
	distance uint64 // see Submit.Distance
	part     uint32 // the part that the guess matched, or 0
	found    uint32 // parts found, including this submission
	needed   uint32 // 0 unless the clue has parts
	implicit bool   // the request named no clue

	graceClaim fsm.Time // the claimed time, if it made the guess meet a deadline other than the finish; or 0
	cost       int64    // of a wrong answer, as the response reported it

	erased      bool // Erase has removed a part of the guess, so it cannot be judged again
	photoErased bool // the erased part includes media
}

// isForStaff reports whether the guess is a photo, a video or an open answer, which only staff can judge.
func (e *submitted) isForStaff() bool {
	return e.media != "" || e.photoErased || e.form == view.FormText
}

// needsReview reports whether the guess becomes an item in the judges' inbox: it is a photo, a video or an open answer,
// and it either counts already or is pending.
func (e *submitted) needsReview() bool { return e.isForStaff() && e.advances() }

// advances reports whether the guess solves its clue, finds a part of it, or awaits a judge.
func (e *submitted) advances() bool {
	return e.verdict == view.VerdictPending || e.verdict == view.VerdictCorrect || e.verdict == view.VerdictPartial
}

// usesLastAttempt reports whether the clue has no attempt left after the guess.
func (e *submitted) usesLastAttempt() bool { return e.limit > 0 && e.attempts >= e.limit }

// replacesVoidSolve reports whether the guess takes the place of a void solve, which is a solve from before the hunt's
// start. A wrong answer does not, so the void solve counts again if the start is moved back.
func (e *submitted) replacesVoidSolve() bool { return e.reopened && e.advances() }

// isWrong reports whether the guess is an incorrect answer that a hunt can charge for, whether or not the installed
// rules do. An unknown code and a test team's guess are always free.
func (e *submitted) isWrong() bool {
	return e.verdict == view.VerdictIncorrect && e.clue != state.NoClue && !e.practice
}

// inGrace reports whether the guess meets a deadline only by its claimed time, which is when a phone without a signal
// says that it was made, while the time that ranks is later. That is the case in the grace period that follows a
// deadline, and for a guess that came even later and that staff have accepted, in a hunt that ranks by received times.
func (e *submitted) inGrace() bool { return e.graceClaim != 0 || e.queued.ArrivedAt != 0 }

func (e *submitted) missedLocation() bool {
	return e.verdict == view.VerdictPoorFix || e.verdict == view.VerdictNotThere
}

// isPriced reports whether the guess is a wrong answer that had a price when it was made, and whose clue still charges
// for wrong answers under s. s is the scoring of the installed rules, so an edit can make past wrong answers free, but
// cannot charge for answers that were free.
func (e *submitted) isPriced(s *state.Scoring) bool {
	return e.price.Price != state.Price{} && e.isWrong() && s.PricesWrong(e.clue)
}

func (e *submitted) recordedPrice() (state.PriceKey, *state.Price) {
	if !e.isWrong() {
		return state.PriceKey{}, nil
	}
	return state.PriceKey{Clue: e.clue, Kind: state.ChargeWrong}, &e.price.Price
}

func (e *submitted) charge(seq uint32, at fsm.Time) state.Charge {
	return state.Charge{
		Kind:     state.ChargeWrong,
		At:       e.queued.CountedTime(at),
		Clue:     e.clue,
		Seq:      seq,
		Paid:     e.price.Price,
		IfSolved: e.price.IfSolved,
		InGrace:  e.graceClaim != 0,
	}
}

func (e *submitted) points() int64 { return -e.cost }

func (e *submitted) rescore(l *scoreLedger, at fsm.Time) {
	if e.isPriced(&l.h.Scoring) {
		l.addQueued(e.queued)
		l.charge(e.charge(l.seq, at))
	}
}

func (e *submitted) fold(h *hunt, t *state.Team, at fsm.Time) error {
	t.Retention.Play(at)
	t.HasImportedGuess = t.HasImportedGuess || e.importedAt != 0
	if e.clue != state.NoClue || e.verdict != view.VerdictIncorrect {
		if err := h.CheckClues(e.clue); err != nil {
			return err
		}
	}
	if err := t.Advance(at); err != nil {
		return err
	}
	if err := e.queued.fold(t, e.struckAt, at); err != nil {
		return err
	}

	// Update the progress on the clue. A solve is left to the solved event that follows.
	p := t.Progress(e.clue)
	if e.replacesVoidSolve() {
		p.ClearGuesses()
		p.PendingAt = 0
	}
	seq := uint32(t.Journal.Len())
	changed := true
	switch {
	case e.verdict == view.VerdictIncorrect && e.clue != state.NoClue:
		p.Attempts++
	case e.verdict == view.VerdictCorrect || e.verdict == view.VerdictPartial:
		p.Accepted = p.Accepted.With(state.Acceptance{Seq: seq, Part: e.part})
	case e.verdict == view.VerdictPending:
		p.Pending = seq
		p.PendingAt = min(cmp.Or(p.PendingAt, at), e.queued.PlayedTime(at))
	default:
		changed = e.strike
	}
	if e.strike {
		p.Strikes++
		p.LastStrike = seq
	}
	if changed {
		h.SetProgress(t, p)
	}

	// Update the team's lists.
	if e.isWrong() {
		t.AddWrong(seq, e.clue, e.price, e.graceClaim != 0)
	}
	if e.shownPosition().Valid {
		t.Located = seq
	}
	if e.needsReview() {
		t.Items = append(t.Items, state.Item{
			Seq:         seq,
			Clue:        e.clue,
			At:          at,
			Kind:        view.KindPhoto,
			Counted:     e.verdict != view.VerdictPending,
			Provisional: e.provisional,
			Album:       e.album,
			Shared:      e.shared,
		})
		if e.hidden {
			t.Item(seq).HideChanges = 1
		}
	}
	if e.address != 0 {
		t.SetAddress(e.address)
	}

	t.Verdicts[e.verdict]++
	if t.Competes() {
		h.Tally.Verdicts[e.verdict]++
	}
	t.MarkLast(state.AnswerMark(e.clue, e.digest))

	if int(e.number) != t.Submissions() || e.attempts != p.Attempts {
		return fmt.Errorf("recorded number and attempts are %d, %d, but the events add up to %d, %d",
			e.number, e.attempts, t.Submissions(), p.Attempts)
	}
	return nil
}

func (e *submitted) describe(h *hunt, t *state.Team, entry *view.Entry) {
	if e.needsReview() {
		entry.Item = t.ItemID(entry.Seq)
	}
	entry.Type = view.EntrySubmission
	entry.Detail = e.verdict.String()
	entry.Clue = h.ClueID(e.clue)
	entry.Text = view.Abbreviate(e.answer)
	entry.Player = view.Abbreviate(e.player)
	entry.Media = e.media
	entry.Form = e.form
	entry.ClaimedAt = e.claimedAt
	entry.PlayedAt = e.queued.CountedTime(0)
	entry.AfterFinish = e.afterFinish
	entry.InGrace = e.inGrace()
}

func (e *submitted) retime(_ fsm.Time, move func(fsm.Time) fsm.Time) {
	e.queued.retime(move)
	retimeOptional(&e.struckAt, move)
	retimeOptional(&e.importedAt, move)
}

func (e *submitted) code(c *wire.Codec) {
	wire.Unsigned(c, &e.number)
	codeVerdict(c, &e.verdict)
	wire.Unsigned(c, &e.clue)
	wire.Unsigned(c, &e.version)
	wire.Fixed64(c, &e.digest)
	wire.Unsigned(c, &e.solves)
	wire.Unsigned(c, &e.attempts)
	wire.String(c, &e.answer)
	b := c.Bitmap()
	b.Flag(&e.ranked)
	b.Flag(&e.practice)
	b.Flag(&e.strike)
	wire.Sparse(&b, &e.limit, wire.Unsigned)
	wire.Sparse(&b, &e.wait, wire.Signed)
	wire.Sparse(&b, &e.reply, wire.String)
	wire.Sparse(&b, &e.player, wire.String)
	wire.Sparse(&b, &e.claimedAt, wire.Signed)
	b.End()
	e.details.code(c)
	wire.Added(c, 1, &e.form, codeForm)
	wire.Added(c, 2, &e.queued, codeQueued)
	wire.Added(c, 3, &e.struckAt, wire.Signed)
	wire.Added(c, 4, &e.afterFinish, wire.Bool)
	wire.Added(c, 5, &e.provisional, wire.Bool)
	wire.Added(c, 6, &e.address, wire.Fixed64)
	wire.Added(c, 7, &e.withheld, wire.Bool)
	wire.Added(c, 8, &e.queued.ArrivedAt, wire.Signed)
	wire.Added(c, 9, &e.album, wire.Bool)
	wire.Added(c, 10, &e.price.Price, codePrice)
	wire.Added(c, 11, &e.price.IfSolved, wire.Bool)
	wire.Added(c, 12, &e.reopened, wire.Bool)
	wire.Added(c, 13, &e.shared, wire.Bool)
	wire.Added(c, 14, &e.hidden, wire.Bool)
	wire.Added(c, 15, &e.importedAt, wire.Signed)
}

func (d *details) code(c *wire.Codec) {
	present := *d != details{}
	wire.Bool(c, &present)
	if !present {
		return
	}
	codePosition(c, &d.position)
	wire.String(c, &d.media)
	wire.Unsigned(c, &d.distance)
	wire.Unsigned(c, &d.part)
	wire.Unsigned(c, &d.found)
	wire.Unsigned(c, &d.needed)
	wire.Bool(c, &d.implicit)
	wire.Bool(c, &d.erased)
	wire.Bool(c, &d.photoErased)
	wire.Signed(c, &d.graceClaim)
	wire.Signed(c, &d.cost)
	c.Require(*d != details{}, "empty details")
}

func codeVerdict(c *wire.Codec, v *view.Verdict) {
	wire.Unsigned(c, v)
	c.Require(*v < view.Verdict(view.Verdicts), "unknown verdict")
}

func codeForm(c *wire.Codec, f *view.Form) {
	wire.Unsigned(c, f)
	c.Require(*f < view.Forms, "unknown form")
}

func codePosition(c *wire.Codec, p *view.Position) {
	wire.Bool(c, &p.Valid)
	if p.Valid {
		wire.Signed(c, &p.Lat)
		wire.Signed(c, &p.Lon)
		wire.Unsigned(c, &p.Accuracy)
		c.Require(p.InRange(), "position out of range")
	}
}

func (e *submitted) fields(f *field.Walker) {
	f.Count("number", &e.number)
	f.OptionalClue("clue", &e.clue)
	verdictNames.Field(f, "verdict", &e.verdict)
	field.Bounded(f, "answer", &e.answer, rules.MaxAnswer)
	f.Visit("position", &e.position)
	f.Require("position", e.position.InRange())
	field.Bounded(f, "media", (*field.MediaID)(&e.media), rules.MaxMediaID)
	formNames.Field(f, "form", &e.form)
	f.Visit("album", &e.album)
	f.Visit("shared", &e.shared)
	f.Visit("hidden", &e.hidden)
	f.Label("player", &e.player, rules.MaxName)
	field.Bounded(f, "reply", &e.reply, rules.MaxReply)
	f.Time("claimed_at", &e.claimedAt)
	f.Time("grace_claim", &e.graceClaim)
	e.queued.fields(f)
	f.Time("cooldown_from", &e.struckAt)
	f.Visit("after_finish", &e.afterFinish)
	f.Visit("provisional", &e.provisional)
	f.Points("cost", &e.cost)
	priceFields(f, &e.price.Price)
	f.Visit("price_if_solved", &e.price.IfSolved)
	f.Visit("ranked", &e.ranked)
	f.Visit("practice", &e.practice)
	f.Visit("without_clue", &e.implicit)
	f.Visit("withheld", &e.withheld)
	f.Visit("reopened", &e.reopened)
	f.Visit("erased", &e.erased)
	f.Visit("photo_erased", &e.photoErased)
	f.Visit("hunt_version", &e.version)
	f.Count("solves_before", &e.solves)
	f.Count("attempts", &e.attempts)
	f.Count("attempt_limit", &e.limit)
	f.Visit("strike", &e.strike)
	f.Micros("cooldown_us", &e.wait)
	field.Ranged(f, "distance_mm", &e.distance, 0, math.MaxInt64)
	f.Count("part", &e.part)
	f.Count("parts_found", &e.found)
	f.Count("parts_needed", &e.needed)
	digest := field.Digest(e.digest)
	f.Visit("digest", &digest)
	e.digest = uint64(digest)
}

func (e *submitted) checkImported(t *state.Team, c consequences) *fsm.Error {
	const renumbering = 1 << 20 // the same events can take more bytes in another hunt

	// A guess at a solved clue normally has the verdict already_solved. Only a queued guess can be incorrect or a
	// duplicate there; see earlierMistake.
	queuedMistake := e.queued.Phone != 0 && (e.verdict == view.VerdictIncorrect || e.verdict == view.VerdictDuplicate)
	unexpectedAge := c.solve != nil && c.solve.age != 0 && e.queued.Phone == 0
	switch {
	case t.Submissions() >= rules.MaxSubmissions:
		return tooMany(rules.MaxSubmissions, "submissions")
	case t.Size() >= rules.MaxHistory+renumbering:
		return tooMany(rules.MaxHistory>>20, "MiB of submissions")
	case t.Progress(e.clue).Solved != (e.verdict == view.VerdictAlreadySolved || e.reopened) && !queuedMistake:
		return impossible("the verdict contradicts the earlier solves")
	case c.solve != nil && (c.solve.adjustment != 0 || unexpectedAge):
		return impossible("the solve of a correct answer has no adjustment or age")
	}

	moves := e.verdict == view.VerdictAlreadySolved && e.queued.Phone != 0 && c.solve != nil // see earlierSolve
	return c.require(e.clue, moves || e.replacesVoidSolve(), moves || e.verdict == view.VerdictCorrect)
}

func (e *submitted) erase(cmd *Erase, h *hunt, _ *state.Team) {
	cmd.eraseGuess(e, cmd.isTyped(h, h.ClueID(e.clue)))
	cmd.eraseNickname(&e.player)
	if cmd.Nicknames {
		e.address = 0
	}
}

// detach prepares the event for an export to an archive. It clears the hash of the sender's network address, which is
// personal data, and means nothing in another hunt.
func (e *submitted) detach(*hunt, *state.Team) { e.address, e.importedAt = 0, 0 }

func (*submitted) attach(*hunt, *state.Team, *ImportTeam, fsm.Time) {}

// eraseGuess removes from e the photo, open answer or position that cmd selects, and marks e as erased if that changed
// anything. typed says that the typed answer may itself be a position.
//
// The digest is removed along with the content that it was computed from. There are few enough locations near a hunt to
// try them all, so a digest would give a position away.
func (cmd *Erase) eraseGuess(e *submitted, typed bool) {
	before := *e

	if cmd.Photos && e.media != "" {
		e.media = ""
		e.photoErased = true
	}
	if cmd.Photos && e.form == view.FormText {
		e.answer = ""
	}
	if cmd.Positions {
		e.position = view.Position{}
		e.distance = 0
		if e.missedLocation() { // the reply may state a distance
			e.reply = ""
		}
		if typed && e.form != view.FormText {
			e.answer = ""
		}
	}
	if *e == before {
		return
	}

	onlyPosition := e.media == "" && e.answer == ""
	lostContent := e.media != before.media || e.answer != before.answer || onlyPosition
	if lostContent && !e.isNudgedNearMiss() { // that digest is a constant, which the report needs
		e.digest = 0
	}
	e.erased = true
}
