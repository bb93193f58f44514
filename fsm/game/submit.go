package game

import (
	"bytes"
	"cmp"
	"fmt"
	"iter"
	"math"

	"cairn/fsm"
	"cairn/fsm/feature"
	"cairn/fsm/game/field"
	"cairn/fsm/game/internal/state"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
	"cairn/fsm/wire"
)

func init() {
	registerCommand[Submit](commandKind{number: kindSubmit, player: true})
	registerEvent[submitted](eventKind{number: eventSubmitted, name: "submitted", command: new(Submit)})
}

// WouldFinish rejects a code with Submit.NoFinish that would solve the finish clue.
var WouldFinish = fsm.DeclareKind(27, fsm.KindInfo{
	Code: "would_finish", Status: 409, Title: "The code would end the team's play",
	Help: "The code would end the team's play. Ask the player, then send it without `no_finish`.",
})

// The numbers of the kinds on the submission path.
const (
	kindSubmit partition.Kind = 19

	eventSubmitted = 7
	eventSolved    = 16
)

// Match is the outcome of comparing an answer with the hunt.
type Match uint8

const (
	Wrong Match = iota
	Correct
	Nudged
	Pending // a photo that a judge must review

	// The guess could not be judged, and Submit.Reply says why. The first two are not recorded.
	Malformed // the clue takes no guess of this form
	PoorFix   // the position is not accurate enough
	NotThere  // the position is missing or too far from the clue's location
	NearMiss  // the position is not at the place, but its accuracy reaches it

	Arrived // the code or the position that the clue's rules.Arrival asks for
	matchEnd
)

// FeatureLevel implements feature.Leveled.
func (m Match) FeatureLevel() feature.Level {
	switch m {
	case Arrived:
		return 2
	default:
		return 1
	}
}

func codeVerdict(c *wire.Codec, v *view.Verdict) {
	wire.Unsigned(c, v)
	c.Require(*v < view.Verdict(view.Verdicts), "unknown verdict")
}

func codeForm(c *wire.Codec, f *view.Form) {
	wire.Unsigned(c, f)
	c.Require(*f < view.Forms, "unknown form")
}

// Submit records a guess; its result is a Submission. Matching sets Match, Digest,
// Reply, Target, Part, Others, Distance and the envelope's Version. If another version is installed by
// the time it is applied, the command is Stale and the leader matches it again.
//
// A rejected submission is not recorded, and its key may be used again.
type Submit struct {
	partition.Envelope
	Clue   fsm.ClueID // empty for a code that identifies its clue
	Match  Match
	Digest uint64 // first 8 bytes of the SHA-256 of the normalized answer
	Answer string // as sent
	Reply  string // of the answer or nudge that matched
	Player string
	At     fsm.Time // event time of an import; 0 for the log time
	Import bool     // exempts an organizer's submission from cooldowns

	Position  view.Position
	Media     string   // the id of a photo
	ClaimedAt fsm.Time // when the client says that the guess was made; 0 if it does not
	NoFinish  bool     // reject the guess with WouldFinish if it would end the team's play

	Target   fsm.ClueID // without Clue: the clue that has this code, locked or not
	Part     uint32     // the part that the matching answer belongs to; see rules.Parts
	Distance uint64     // millimeters from a missed position to the clue's pin; 0 if undisclosed
	// Others are the further clues that have the code of Target, in the hunt's order.
	Others []Target
	// Form is FormVideo if the upload is a video. Matching sets FormText.
	Form view.Form `level:"2"`
	// Contact is ignored without ClaimedAt, and with At.
	Contact Contact `level:"2"`
}

// Target is a clue that a station's code solves, with the fields of Submit that depend on it.
type Target struct {
	Clue  fsm.ClueID
	Match Match
	Reply string
	Part  uint32
}

func (cmd *Submit) code(c *wire.Codec) {
	wire.String(c, &cmd.Clue)
	wire.Unsigned(c, &cmd.Match)
	wire.Fixed64(c, &cmd.Digest)
	wire.String(c, &cmd.Answer)
	wire.String(c, &cmd.Reply)
	wire.String(c, &cmd.Player)
	wire.Signed(c, &cmd.At)
	wire.Bool(c, &cmd.Import)
	codePosition(c, &cmd.Position)
	wire.String(c, &cmd.Media)
	wire.Signed(c, &cmd.ClaimedAt)
	wire.Bool(c, &cmd.NoFinish)
	wire.String(c, &cmd.Target)
	wire.Unsigned(c, &cmd.Part)
	wire.Unsigned(c, &cmd.Distance)
	wire.List(c, &cmd.Others, anyLength, func(c *wire.Codec, t *Target) {
		wire.String(c, &t.Clue)
		wire.Unsigned(c, &t.Match)
		wire.String(c, &t.Reply)
		wire.Unsigned(c, &t.Part)
	})
	wire.Added(c, 1, &cmd.Form, codeForm)
	wire.Added(c, 2, &cmd.Contact, codeContact)
}

func (cmd *Submit) validate() *fsm.Error {
	if len(cmd.Others) >= rules.MaxTargets {
		return fsm.Errorf(fsm.TooLarge, "a code can belong to at most %d clues", rules.MaxTargets)
	}
	for n := range 1 + len(cmd.Others) {
		target := cmd.target(n)
		if target.Match >= matchEnd {
			return fsm.Errorf(fsm.Invalid, "unknown match %d", target.Match)
		}
		if err := checkLengths(textLimit{"reply", target.Reply, rules.MaxReply}); err != nil {
			return err
		}
	}
	return checkLengths(textLimit{"answer", cmd.Answer, rules.MaxAnswer},
		textLimit{"player", cmd.Player, rules.MaxName}, textLimit{"media", cmd.Media, rules.MaxMediaID})
}

func (cmd *Submit) time(now fsm.Time) fsm.Time { return cmp.Or(cmd.At, now) }

func (cmd *Submit) imported() bool { return cmd.Generation == 0 && (cmd.Import || cmd.At != 0) }

func (cmd *Submit) claim() timeClaim {
	if cmd.At != 0 {
		return timeClaim{at: cmd.ClaimedAt}
	}
	return timeClaim{cmd.ClaimedAt, cmd.Contact}
}

func (cmd *Submit) decide(h *hunt, t *state.Team, now fsm.Time) (record, *fsm.Error) {
	at := cmd.time(now)
	clue := cmd.resolve(h, t, now)
	tm := cmd.claim().timing(h, t, clue, at, now)
	if err := cmd.admit(h, t, clue, tm, now); err != nil {
		return record{}, err
	}
	e := &h.scratch.decided
	*e = submitted{
		number: uint32(t.Submissions() + 1), ranked: h.RankedByClaim(t, tm.GraceClaim, tm.Counted()),
		version: h.Version, digest: cmd.Digest,
		practice: t.Kind == view.Test, solves: t.Solves, answer: cmd.Answer, player: cmd.Player,
		claimedAt: min(max(cmd.ClaimedAt, 0), rules.MaxTime),
		details: details{
			position: cmd.Position, media: cmd.Media, implicit: cmd.Clue == "", graceClaim: tm.GraceClaim,
		},
		form: cmd.Form, queued: queued{tm.Queued}, afterFinish: tm.AfterFinish && clue != h.Rules.Finish,
	}
	if clue == "" {
		return newRecord(at, e), cmd.decideUnknownCode(h, t, e, now)
	}
	i, err := cmd.claim().playable(h, t, clue, cmd.Generation, now)
	if err != nil {
		return record{}, err
	}
	rule := &h.Rules.Clues[i]
	p := t.Progress(h.Numbers[i])
	if err := h.CheckClueOpen(rule, t, p, tm); err != nil {
		return record{}, err
	}
	if err := cmd.admitAtClue(h, t, rule, &p, now); err != nil {
		return record{}, err
	}
	cmd.judge(h, t, rule, p, tm, e)
	if e.isPriced(&h.Scoring) {
		charge := e.charge(0, at)
		if p.Solved { // see earlierMistake
			charge.At = tm.Played()
		}
		e.cost = h.Scoring.Due(t, &charge, &t.Clues).Cost
	}
	if e.verdict == view.VerdictCorrect {
		if cmd.NoFinish && h.Rules.Clock.Enabled && clue == h.Rules.Finish {
			return record{}, fsm.Errorf(WouldFinish,
				"this code ends the team's play; to finish, send it without no_finish")
		}
		solve := e.solve(p.Clue, at, at)
		solve.followParts(t, p, at)
		return cmd.withArrivals(h, t, newRecord(at, e, h.solve(t, solve, at, now)), tm, now), nil
	}
	rec := newRecord(at, e)
	if p.Solved {
		rec.events = append(rec.events, cmd.earlierSolve(h, t, p, e, tm)...)
	}
	return cmd.withArrivals(h, t, rec, tm, now), nil
}

// admitAtClue checks that an unlocked, open clue takes the submission. Whether an answer is correct does not affect
// the error, which would otherwise reveal it.
func (cmd *Submit) admitAtClue(h *hunt, t *state.Team, rule *rules.Clue, p *state.Progress, now fsm.Time) *fsm.Error {
	if !cmd.isArrival(rule) {
		if err := t.CheckArrived(rule, p); err != nil {
			return err
		}
	} else if !t.Away(rule, p) { // each teammate may scan the sheet, also during a cooldown
		return nil
	}
	if err := state.CheckAttempt(rule, t, *p, h.Rules.Pauses, cmd.imported(), now); err != nil || p.Solved {
		return err
	}
	return cmd.rejection()
}

// judge sets the verdict of e and its effect on the clue.
func (cmd *Submit) judge(h *hunt, t *state.Team, rule *rules.Clue, p state.Progress, tm state.Timing, e *submitted) {
	counts := rule.Cooldown.Enabled() && !cmd.imported() && !p.Solved
	e.clue = p.Clue
	e.attempts = p.Attempts
	e.limit = state.AttemptLimit(rule, p)
	e.found = state.PartsFound(&rule.Parts, p)
	e.needed = rule.Parts.Needed
	switch {
	case p.Solved && !cmd.earlierMistake(h, t, rule, p, tm):
		e.verdict = view.VerdictAlreadySolved
	case cmd.Match == Arrived, cmd.isArrival(rule) && !t.Away(rule, &p):
		e.verdict = view.VerdictArrived
	case cmd.Match == Nudged:
		e.verdict = view.VerdictNudge
		e.reply = cmd.Reply
	case cmd.Match == NearMiss:
		e.verdict = view.VerdictPoorFix
		e.reply = cmd.Reply
		e.distance = cmd.Distance
	case cmd.Match == NotThere:
		e.verdict = view.VerdictNotThere
		e.reply = cmd.Reply
		e.strike = counts && cmd.Position.Valid
	case cmd.Match == Correct || cmd.Match == Pending:
		e.verdict = cmd.accept(h, t, rule, p, e)
	default:
		if incorrect, verbatim := cmd.repeats(h, t, p.Clue); incorrect {
			e.verdict = view.VerdictDuplicate
			e.strike = counts && !verbatim
		} else {
			e.verdict = view.VerdictIncorrect
			e.strike = counts
			e.attempts++
		}
		e.distance = cmd.Distance
	}
	if e.strike {
		e.startCooldown(h, t, rule, p)
	}
}

// startCooldown completes a strike.
func (e *submitted) startCooldown(h *hunt, t *state.Team, rule *rules.Clue, p state.Progress) {
	e.wait = rule.Cooldown.Wait(p.Strikes + 1)
	if e.queued.Phone != 0 {
		e.struckAt = h.StrikeTime(rule, t, p, e.queued.PlayedAt)
	}
}

// admit checks that the team may submit at all. No check depends on Match, so a
// rejection reveals nothing about the answer.
func (cmd *Submit) admit(h *hunt, t *state.Team, clue fsm.ClueID, tm state.Timing, now fsm.Time) *fsm.Error {
	if cmd.Version == 0 {
		return fsm.Errorf(fsm.Stale, "the answer has not been matched")
	}
	if err := cmd.claim().checkReset(t); err != nil {
		return err
	}
	if err := h.CheckAnswerTime(t, clue, tm, now); err != nil {
		return err
	}
	if t.Submissions() >= rules.MaxSubmissions {
		return fsm.Errorf(fsm.AttemptsExhausted, "a team can make at most %d submissions", rules.MaxSubmissions)
	}
	if err := t.CheckQuota(cmd.Generation); err != nil {
		return err
	}
	return cmd.checkCodeCooldown(h, t, now)
}

func (cmd *Submit) matches(h *hunt, rec *record) bool {
	e := find[*submitted](rec)
	sameClue := e.implicit == (cmd.Clue == "") && (e.implicit || h.ClueID(e.clue) == cmd.Clue)
	// A position that the clue does not use is dropped, and an edit may come between two attempts.
	samePosition := e.position == cmd.Position || !e.position.Valid || !cmd.Position.Valid
	return sameClue && (e.erased || e.answer == cmd.Answer && samePosition && e.media == cmd.Media)
}

func (cmd *Submit) result(h *hunt, t *state.Team, rec *record) any {
	h.scratch.result = h.submission(cmd.Key, rec)
	if s := &h.scratch.result; s.Verdict == view.VerdictCorrect || s.Verdict == view.VerdictAlreadySolved {
		s.Prizes = h.ViewPrizes(t, s.Clue)
	}
	return &h.scratch.result
}

// submitted is the event of a recorded answer; a correct one is followed by
// solved. It includes the counters of the response, which a retry must repeat.
type submitted struct {
	number    uint32
	verdict   view.Verdict
	ranked    bool   // under the rules of that time
	practice  bool   // by a test team
	clue      uint32 // or noClue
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
	form view.Form `level:"2"`

	queued      queued   `level:"2"`
	struckAt    fsm.Time `level:"2"` // of a queued strike; see StrikeTime
	afterFinish bool     `level:"2"` // see InFinishGrace
}

// isWrong reports whether the submission is a wrong answer that some rules have a price for.
func (e *submitted) isWrong() bool {
	return e.verdict == view.VerdictIncorrect && e.clue != state.NoClue && !e.practice
}

func (e *submitted) missedPlace() bool {
	return e.verdict == view.VerdictPoorFix || e.verdict == view.VerdictNotThere
}

func (e *submitted) isPriced(s *state.Scoring) bool { return e.isWrong() && s.PricesWrong(e.clue) }

func (e *submitted) charge(seq uint32, at fsm.Time) state.Charge {
	at = e.queued.CountedTime(at)
	return state.Charge{Kind: state.ChargeWrong, At: at, Clue: e.clue, Seq: seq, InGrace: e.graceClaim != 0}
}

func (e *submitted) retime(_ fsm.Time, move func(fsm.Time) fsm.Time) {
	retimeOptional(&e.queued.PlayedAt, move)
	retimeOptional(&e.struckAt, move)
}

func (e *submitted) rescore(l *ledger, at fsm.Time) {
	if e.isPriced(&l.h.Scoring) {
		l.expect(e.queued)
		l.charge(e.charge(l.seq, at))
	}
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
}

func (e *submitted) points() int64 { return -e.cost }

func (e *submitted) fold(h *hunt, t *state.Team, at fsm.Time) error {
	t.Retention.Play(at)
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
	p := t.Progress(e.clue)
	seq := uint32(t.Journal.Len())
	changed := true
	switch {
	case e.verdict == view.VerdictIncorrect && e.clue != state.NoClue:
		p.Attempts++
	case e.verdict == view.VerdictCorrect || e.verdict == view.VerdictPartial:
		p.Accepted = p.Accepted.With(state.Acceptance{Seq: seq, Part: e.part})
	case e.verdict == view.VerdictPending:
		p.Pending = seq
		p.PendingAt = min(cmp.Or(p.PendingAt, at), e.queued.PlayTime(at))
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
	if e.isWrong() {
		wrong := state.WrongAnswer{Seq: seq, Clue: uint16(e.clue), InGrace: e.graceClaim != 0}
		t.Wrong = append(partition.Grow(t.Wrong, 1), wrong)
	}
	if e.position.Valid {
		t.Located = seq
	}
	if e.needsReview() {
		t.Items = append(t.Items, state.Item{
			Seq: seq, Clue: e.clue, At: at, Kind: view.KindPhoto, Counted: e.verdict != view.VerdictPending,
		})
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
	entry.Text = abbreviate(e.answer)
	entry.Player = abbreviate(e.player)
	entry.Media = e.media
	entry.Form = e.form
	entry.ClaimedAt = e.claimedAt
	entry.PlayedAt = e.queued.CountedTime(0)
	entry.AfterFinish = e.afterFinish
	entry.InGrace = e.graceClaim != 0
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
	f.Label("player", &e.player, rules.MaxName)
	field.Bounded(f, "reply", &e.reply, rules.MaxReply)
	f.Time("claimed_at", &e.claimedAt)
	f.Time("grace_claim", &e.graceClaim)
	e.queued.fields(f)
	f.Time("cooldown_from", &e.struckAt)
	f.Visit("after_finish", &e.afterFinish)
	f.Points("cost", &e.cost)
	f.Visit("ranked", &e.ranked)
	f.Visit("practice", &e.practice)
	f.Visit("without_clue", &e.implicit)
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
	// See earlierMistake.
	queuedMistake := e.queued.Phone != 0 && (e.verdict == view.VerdictIncorrect || e.verdict == view.VerdictDuplicate)
	switch {
	case t.Submissions() >= rules.MaxSubmissions:
		return tooMany(rules.MaxSubmissions, "submissions")
	case t.Size() >= rules.MaxHistory+renumbering:
		return tooMany(rules.MaxHistory>>20, "MiB of submissions")
	case t.Progress(e.clue).Solved != (e.verdict == view.VerdictAlreadySolved) && !queuedMistake:
		return impossible("the verdict contradicts the earlier solves")
	case c.solve != nil && (c.solve.adjustment != 0 || c.solve.age != 0 && e.queued.Phone == 0):
		return impossible("the solve of a correct answer has no adjustment or age")
	}
	moves := e.verdict == view.VerdictAlreadySolved && e.queued.Phone != 0 && c.solve != nil // see earlierSolve
	return c.require(e.clue, moves, moves || e.verdict == view.VerdictCorrect)
}

func (e *submitted) erase(cmd *Erase, h *hunt, _ *state.Team) {
	cmd.eraseGuess(e, cmd.isTyped(h, h.ClueID(e.clue)))
	cmd.eraseNickname(&e.player)
}

// sameAnswers yields the team's submissions with this clue and digest, oldest first. It decodes
// them with d, so each is valid until the next.
//
// Unless text is empty, it may omit those with another answer. A team can have thousands of spellings of one answer,
// and searching a record for the text takes a fraction of the time of decoding it.
func sameAnswers(t *state.Team, d *guessDecoder, clue uint32, digest uint64, text string) iter.Seq[*submitted] {
	return func(yield func(*submitted) bool) {
		want := state.AnswerMark(clue, digest)
		for i := range t.Journal.Len() {
			if t.Mark(i).Answer() != want || !bytes.Contains(t.Journal.At(i).Data, []byte(text)) {
				continue
			}
			if e, _ := d.decode(t, uint32(i+1)); e.clue == clue && e.digest == digest && !yield(e) {
				return
			}
		}
	}
}

// repeats reports whether t has had an incorrect answer with cmd's digest for a clue. If so, it also reports
// whether it has sent the very same text.
func (cmd *Submit) repeats(h *hunt, t *state.Team, clue uint32) (incorrect, verbatim bool) {
	for e := range sameAnswers(t, &h.scratch.guesses, clue, cmd.Digest, "") {
		if incorrect = e.verdict == view.VerdictIncorrect; incorrect {
			break
		}
	}
	if !incorrect {
		return false, false
	}
	for e := range sameAnswers(t, &h.scratch.guesses, clue, cmd.Digest, cmd.Answer) {
		if e.answer == cmd.Answer {
			return true, true
		}
	}
	return true, false
}

func codeSubmission(c *wire.Codec, s *view.Submission) {
	wire.Unsigned(c, &s.Number)
	wire.String(c, &s.Key)
	codeVerdict(c, &s.Verdict)
	wire.String(c, &s.Clue)
	wire.Signed(c, &s.At)
	wire.Unsigned(c, &s.Version)
	wire.Signed(c, &s.Points)
	wire.Signed(c, &s.Score)
	wire.Unsigned(c, &s.Solves)
	wire.Unsigned(c, &s.Attempts)
	wire.Unsigned(c, &s.Limit)
	wire.String(c, &s.Reply)
	wire.List(c, &s.Unlocked, rules.MaxClues, wire.String)
	wire.Bool(c, &s.Ranked)
	wire.Bool(c, &s.Replayed)
	wire.String(c, &s.Answer)
	wire.String(c, &s.Player)
	wire.Signed(c, &s.NextAttemptAt)
	wire.Signed(c, &s.ClaimedAt)
	codePosition(c, &s.Position)
	wire.String(c, &s.Media)
	wire.Unsigned(c, &s.Distance)
	wire.Unsigned(c, &s.Found)
	wire.Unsigned(c, &s.Needed)
	wire.Bool(c, &s.InGrace)
	wire.Added(c, 1, &s.PlayedAt, wire.Signed)
	wire.AddedList(c, 80, &s.Prizes, rules.MaxPrizes, codeTeamPrize)
}

func (h *hunt) submission(key string, rec *record) view.Submission {
	e := find[*submitted](rec)
	s := view.Submission{
		Number: e.number, Key: key, Verdict: e.verdict, Clue: h.ClueID(e.clue), At: rec.at, Version: e.version,
		Points: rec.points(), Score: rec.score, Solves: e.solves, Attempts: e.attempts, Limit: e.limit,
		Reply: e.reply, Ranked: e.ranked, Replayed: rec.replayed, Answer: e.answer, Player: e.player,
		ClaimedAt: e.claimedAt, InGrace: e.graceClaim != 0, PlayedAt: e.queued.CountedTime(0),
		Position: e.position, Media: e.media, Distance: e.distance, Found: e.found, Needed: e.needed,
	}
	if e.wait > 0 {
		s.NextAttemptAt = cmp.Or(e.struckAt, rec.at) + e.wait
	}
	if solve := find[*solved](rec); solve != nil {
		if solve.ranked && e.verdict == view.VerdictCorrect {
			s.Solves++
		}
		for _, n := range solve.unlocked {
			s.Unlocked = append(s.Unlocked, h.ClueID(n))
		}
	}
	return s
}

// isJudged reports whether the guess is a photo, a video or an open answer, which only staff can judge.
func (e *submitted) isJudged() bool { return e.media != "" || e.photoErased || e.form == view.FormText }

// needsReview reports whether the submission is a photo for the inbox.
func (e *submitted) needsReview() bool {
	return e.isJudged() &&
		(e.verdict == view.VerdictPending || e.verdict == view.VerdictCorrect || e.verdict == view.VerdictPartial)
}

// eraseGuess removes the digest with what it was computed from, because there are few enough places
// near a hunt to try them all.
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
		if e.missedPlace() { // it may state a distance
			e.reply = ""
		}
		if typed && e.form != view.FormText {
			e.answer = ""
		}
	}
	if *e == before {
		return
	}
	if e.media != before.media || e.answer != before.answer || e.media == "" && e.answer == "" {
		e.digest = 0
	}
	e.erased = true
}
