package game

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"

	"cairn/fsm"
	"cairn/fsm/feature"
	"cairn/fsm/game/internal/state"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
	"cairn/fsm/wire"
)

// Submit is the largest rule, and has seven files:
//
//	rule_submit.go           the command, and decide, which calls everything else
//	rule_submit_code.go      codes that are sent without a clue
//	rule_submit_verdict.go   verdicts: duplicates, parts, strikes, and guesses that were played before a solve
//	rule_submit_arrival.go   scans and check-ins that reveal a clue's task
//	rule_submit_spent.go     wrong answers after which the team goes on, as in a quiz
//	rule_submit_event.go     the event submitted
//	rule_submit_result.go    the response, also to a retry

func init() {
	registerCommand[Submit](commandKind{number: kindSubmit, player: true, offline: true})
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

// Match is the outcome of comparing a guess with the answers in the hunt's document. It does not depend on the team's
// state. Submit.decide turns it into a verdict, or into a rejection.
type Match uint8

const (
	Wrong   Match = iota // no answer of the clue matches
	Correct              // an answer matches, which may be only one of several parts
	Nudged               // a wrong answer that the organizer has foreseen, with a reply that helps
	Pending              // a photo, a video or an open answer that a judge must review

	// The next four values mean that the guess could not be judged right or wrong, and Submit.Reply says why. Malformed
	// and PoorFix are rejected without a record, unless the clue is already solved, or the guess is a check-in at a
	// clue where the team has already arrived. NotThere and MaybeThere are recorded, normally with the verdicts
	// not_there and poor_fix.
	Malformed  // the clue takes no guess of this form
	PoorFix    // the position is not accurate enough
	NotThere   // the position is missing or too far from the clue's location
	MaybeThere // the position is not at the location, but its accuracy reaches it

	Arrived // the code or the position that the clue's rules.Arrival asks for

	// Typo and ExtraWords are near misses. They occur only at a clue where a team's first near miss gets a nudge, which
	// is a helpful reply that costs no attempt. At any other clue a near miss is Wrong.
	Typo       // an answer would match but for a typo
	ExtraWords // the guess has an answer among a few other words

	// These two are misses that never cost anything: no attempt, no price and no strike.
	FreeTypo // a Typo that gets its nudge also after earlier near misses
	OnTheWay // a position that misses a place which the team can see; its verdict is not_there
	matchEnd
)

// FeatureLevel implements feature.Leveled.
func (m Match) FeatureLevel() feature.Level {
	switch m {
	case FreeTypo, OnTheWay:
		return 7
	default:
		return 0
	}
}

// NearMissReply returns the text of the nudge for a near miss, or "" if m is not a near miss.
func (m Match) NearMissReply() string {
	switch m {
	case Typo, FreeTypo:
		return view.TypoReply
	case ExtraWords:
		return view.ExtraWordsReply
	default:
		return ""
	}
}

// Submit records a guess; its result is a Submission.
//
// Comparing an answer takes Unicode tables, which differ between Go releases, so replicas cannot do it. A node matches
// the answer before it proposes the command, and sets Match, Digest, Reply, Target, Part, Others, Distance and the
// envelope's Version. If another version of the hunt is installed by the time the command is applied, the command is
// rejected as Stale, and the leader matches the answer again.
//
// A rejected submission is not recorded, and its idempotency key may be used again.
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
	ClaimedAt fsm.Time // the claimed time: when the phone says that the guess was made; 0 if it does not
	NoFinish  bool     // reject the guess with WouldFinish if it would end the team's play

	Target   fsm.ClueID // without Clue: the clue that has this code, locked or not
	Part     uint32     // the part that the matching answer belongs to; see rules.Parts
	Distance uint64     // millimeters from a missed position to the clue's pin; 0 if undisclosed
	// Others are the further clues that have the same code as Target, in the hunt's order.
	Others []Target
	// Form is FormVideo if the upload is a video. Matching sets FormText.
	Form view.Form
	// Contact is the phone's last verified connection before it queued the guess. It is ignored if ClaimedAt is 0 or At
	// is set.
	Contact Contact
	// Accepted marks late play that staff have accepted: a guess that a phone sent only after the grace period. Such a
	// guess meets deadlines by ClaimedAt.
	Accepted bool
	// CountedFor, if it is set, is the only clue that a code without Clue can count for, or CountedForNone. A restore
	// from a backup can lose a scan, which the phone then sends again. The phone names the clue that the scan counted
	// for the first time, because other clues of the station may have been unlocked since.
	CountedFor fsm.ClueID
	// Address is a keyed hash of the sender's network address, or 0. Only a prize with a limit per address needs it.
	Address uint64
	// Album means that the player sent Media for the hunt's album; see state.Item.
	Album bool
	// Shared means that the player sent Media for the slideshow and the feed.
	Shared bool
}

// CountedForNone is the Submit.CountedFor of a code that matched no open clue. It is not a valid id.
const CountedForNone fsm.ClueID = "-"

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
	wire.Added(c, 3, &cmd.Accepted, wire.Bool)
	wire.Added(c, 4, &cmd.CountedFor, wire.String)
	wire.Added(c, 5, &cmd.Address, wire.Fixed64)
	wire.Added(c, 6, &cmd.Album, wire.Bool)
	wire.Added(c, 7, &cmd.Shared, wire.Bool)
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

// time returns the time of the guess's record: the log time, unless an organizer imports past play.
func (cmd *Submit) time(now fsm.Time) fsm.Time { return cmp.Or(cmd.At, now) }

// imported reports whether the guess is past play that an organizer enters for the team. Such a guess neither waits for
// a cooldown nor starts a cooldown. Generation is 0 unless the request has a team's token.
func (cmd *Submit) imported() bool { return cmd.Generation == 0 && (cmd.Import || cmd.At != 0) }

// cooldownsEndBy returns the time by which the team's cooldowns must have ended for the guess to be allowed. That is
// normally now. For accepted late play it is no later than the team's deadline, so a team gets no more guesses than it
// had time for, however long staff take to accept them.
func (cmd *Submit) cooldownsEndBy(h *hunt, t *state.Team, clue fsm.ClueID, now fsm.Time) fsm.Time {
	if cmd.Accepted {
		return min(now, h.Deadline(t, clue, now))
	}
	return now
}

// timeClaim returns what the phone says about when the guess was made. For an import with its own time, it has only the
// claimed time, without a contact. A contact is the phone's last verified connection, before which the guess cannot
// have been made.
func (cmd *Submit) timeClaim() timeClaim {
	if cmd.At != 0 {
		return timeClaim{at: cmd.ClaimedAt}
	}
	return timeClaim{cmd.ClaimedAt, cmd.Contact, cmd.Accepted, cmd.Key}
}

// decide turns the outcome of matching, which knows nothing about the team, into a verdict for this team. It returns
// a rejection, which is not recorded and costs nothing, or a record with these events:
//
//	submitted   always, with the verdict
//	unsolved    if a queued guess moves an existing solve to an earlier time, or if the guess replaces a void solve
//	solved      if a solve moves, or if the verdict is correct
//	spent       if the guess is the last wrong answer that a quiz question allows; see rules.Clue.Continues
//	arrived     if the guess reveals the tasks of clues
//
// A solve is void if it precedes the hunt's start, as after an organizer has postponed the start. The team can then
// solve the clue again.
//
// A retry never gets here: the partition recognizes its idempotency key, and calls Replay.
func (cmd *Submit) decide(h *hunt, t *state.Team, now fsm.Time) (record, *fsm.Error) {
	at := cmd.time(now)
	clue, withheld := cmd.resolveClue(h, t, now) // "" for a code of no unlocked clue; cmd now has this clue's Match

	// A phone without a signal queues a guess, and later sends it with a claimed time. The timing says how far that
	// claim is believed. A guess without a claim has only its received time.
	claim := cmd.timeClaim()
	timing := claim.timing(h, t, clue, at, now)
	if err := cmd.checkTeam(h, t, clue, timing, now); err != nil {
		return record{}, err
	}

	e := cmd.newEvent(h, t, clue, timing)
	e.withheld = withheld
	if at < now && h.level() >= 7 {
		e.importedAt = now
	}
	if clue == "" {
		if err := cmd.decideUnknownCode(h, t, e, now); err != nil {
			return record{}, err
		}
		e.address = h.addressToKeep(cmd.Address, "")
		return newRecord(at, e), nil
	}

	// The clue must be unlocked, be neither skipped nor closed, and take a guess now. The lock comes first,
	// because the other errors describe the clue.
	i, err := claim.playable(h, t, clue, cmd.Generation, now)
	if err != nil {
		return record{}, err
	}
	rule := &h.Rules.Clues[i]
	p := h.EffectiveProgress(t, h.Numbers[i]) // before this guess
	if h.WithholdsVerdicts(t, now) {
		if err := cmd.prepareForTest(h, t, rule, &p, now); err != nil {
			return record{}, err
		}
	}
	if err := h.CheckClueOpen(rule, t, p, timing); err != nil {
		return record{}, err
	}
	if err := cmd.checkClue(h, t, rule, &p, now); err != nil {
		return record{}, err
	}

	e.reopened = !p.Solved && h.Rules.StartsAt != 0 && t.Progress(p.Clue).Solved
	cmd.setVerdict(h, t, rule, p, timing, e)
	e.provisional = e.needsReview()
	e.hidden = e.needsReview() && replacesHiddenPhoto(t, p.Clue, e.media)
	if !p.Solved {
		e.address = h.addressToKeep(cmd.Address, clue)
	}

	if e.isWrong() {
		e.setPrice(h, t, p.Solved, timing)
	}

	rec := newRecord(at, append(h.scratch.events[:0], e)...)
	if e.replacesVoidSolve() {
		rec.events = append(rec.events, &unsolved{clue: p.Clue, void: true})
	}

	if e.verdict == view.VerdictCorrect {
		// In a hunt with a clock, solving the finish clue ends the team's play. A client that wants to ask the player
		// first sets NoFinish. Unlike the rejections of checkClue, WouldFinish reveals a right answer.
		endsPlay := h.Rules.Clock.Enabled && clue == h.Rules.FinishClue
		if cmd.NoFinish && endsPlay {
			return record{}, fsm.Errorf(WouldFinish,
				"this code ends the team's play; to finish, send it without no_finish")
		}

		solve := e.solve(p.Clue, at, at)
		solve.followParts(t, p, at)
		rec.events = append(rec.events, h.completeSolve(t, solve, at, now))
		return cmd.withArrivals(h, t, rec, timing, now), nil
	}

	if p.Solved {
		// A teammate's solve was received first, but this guess may have been played before it.
		rec.events = append(rec.events, cmd.earlierSolve(h, t, p, e, timing)...)
		rec.isRight = cmd.solvesAlone(e)
	} else if e.verdict == view.VerdictIncorrect && p.Spent == 0 && state.SpendsAt(rule, e.attempts) {
		rec.events = append(rec.events, h.spend(t, p, e, timing, now))
	}
	return cmd.withArrivals(h, t, rec, timing, now), nil
}

// prepareForTest handles a guess of a team whose verdicts are withheld. It rejects a second answer, and makes a near
// miss an ordinary wrong answer: a nudge, or a free second attempt, would tell the team that the answer is not right.
func (cmd *Submit) prepareForTest(
	h *hunt, t *state.Team, rule *rules.Clue, p *state.Progress, now fsm.Time,
) *fsm.Error {
	if rule.Staff { // the other checks would let a guess pass once staff have awarded the clue
		return cmd.checkJudgeable()
	}
	if cmd.Match == Nudged || cmd.Match.NearMissReply() != "" {
		cmd.Match = Wrong
	}
	return h.CheckNotSaved(t, rule, p, now)
}

// setPrice stores in e the price of an incorrect answer that is in force, and the points that the answer costs now. It
// changes nothing if wrong answers to the clue are free. solved says whether the clue is already solved. Wrong answers
// are priced even then if they were played before the solve, on a phone without a signal. timing has the guess's times.
func (e *submitted) setPrice(h *hunt, t *state.Team, solved bool, timing state.Timing) {
	terms := h.TermsInForce(t, state.PriceKey{Clue: e.clue, Kind: state.ChargeWrong}, timing)
	if terms.Price == (state.Price{}) {
		return
	}
	e.price = terms

	charge := e.charge(0, timing.Received) // without a position in the journal, so the charge is priced at charge.At
	if solved || timing.Accepted {
		// The mistake was played before the solve or the deadline, but received after it; see earlierMistake. A mistake
		// that follows the solve or the deadline is free, so this mistake is priced at its played time.
		charge.At = timing.Played()
	}
	e.cost = h.Scoring.Due(t, &charge, &t.Clues).Cost
}

// addressToKeep returns the hashed network address to record with a guess. That is the given address if the clue wins a
// prize with a limit per address, and otherwise 0. A wrong guess keeps its address too, because a rejudge may turn it
// into a solve. clue is empty for an unknown code, which a rejudge may count for any clue.
func (h *hunt) addressToKeep(address uint64, clue fsm.ClueID) uint64 {
	if address == 0 || !h.Rules.LimitsAddresses(clue) {
		return 0
	}
	return address
}

// newEvent returns the guess's event, still without a clue and a verdict. The event is in the hunt's scratch memory, so
// the next guess overwrites it.
func (cmd *Submit) newEvent(h *hunt, t *state.Team, clue fsm.ClueID, timing state.Timing) *submitted {
	// A phone without a signal may have solved this clue before the server received a teammate's finish. Such a
	// guess still counts during the grace period. If it counts later than the finish does, the finish moves to it
	// (see finishTime in package state), so that no team can stop its clock and go on scoring.
	afterFinish := timing.AfterFinish && clue != h.Rules.FinishClue

	e := &h.scratch.decided
	*e = submitted{
		number:    uint32(t.Submissions() + 1),
		ranked:    h.RankedByClaim(t, timing.GraceClaim, timing.DeadlineTime()),
		practice:  t.Kind == view.Test,
		version:   h.Version,
		digest:    cmd.Digest,
		solves:    t.Solves,
		answer:    cmd.Answer,
		player:    cmd.Player,
		claimedAt: min(max(cmd.ClaimedAt, 0), rules.MaxTime),
		details: details{
			position:   cmd.Position,
			media:      cmd.Media,
			implicit:   cmd.Clue == "",
			graceClaim: timing.GraceClaim,
		},
		form:        cmd.Form,
		album:       cmd.Album,
		shared:      cmd.Shared,
		queued:      queued{timing.Queued},
		afterFinish: afterFinish,
	}
	return e
}

// checkClue returns an error unless a clue that is unlocked and open takes the submission now. The team must have
// arrived at the clue, have an attempt left and not be in a cooldown, and the guess must have a form that can be
// judged. Whether an answer is correct does not affect the error, which would otherwise reveal it.
func (cmd *Submit) checkClue(h *hunt, t *state.Team, rule *rules.Clue, p *state.Progress, now fsm.Time) *fsm.Error {
	// Once the team has arrived, each teammate may scan the station again, even during a cooldown. Only the team's
	// first arrival has to wait for a cooldown to end.
	if cmd.isArrival(rule) && !t.Away(rule, p) {
		return nil
	}

	// Some clues withhold their task until the team has arrived. A guess at the task before then is rejected
	// rather than recorded, so that no rejudge can count it.
	if !cmd.isArrival(rule) {
		if err := t.CheckArrived(rule, p); err != nil {
			return err
		}
	}

	waitedUntil := cmd.cooldownsEndBy(h, t, rule.ID, now)
	if err := state.CheckAttempt(rule, t, *p, h.Rules.Pauses, cmd.imported(), waitedUntil); err != nil {
		return err
	}
	if p.Solved { // any guess is then recorded, even if it is malformed
		return nil
	}
	return cmd.checkJudgeable()
}

// checkTeam returns an error unless the team may submit at all: its play must be running, and it must be within its
// limits. No check depends on Match, so a rejection reveals nothing about the answer.
func (cmd *Submit) checkTeam(h *hunt, t *state.Team, clue fsm.ClueID, timing state.Timing, now fsm.Time) *fsm.Error {
	if cmd.Version == 0 {
		return fsm.Errorf(fsm.Stale, "the answer has not been matched")
	}
	if cmd.At == 0 { // play from before a reset is rejected, unless an organizer imports it again
		if err := cmd.timeClaim().checkReset(t); err != nil {
			return err
		}
	}

	// The hunt must be open and the team's clock running. The team's deadlines are the hunt's end, its time limit and,
	// in a hunt with a clock, its finish. After a deadline, a guess passes if it claims to precede the deadline, and is
	// received within the grace period. Some hunts also allow play past the time limit, or unranked play after the end.
	if err := h.CheckAnswerTime(t, clue, timing, now); err != nil {
		return err
	}

	if t.Submissions() >= rules.MaxSubmissions {
		return fsm.Errorf(fsm.AttemptsExhausted, "a team can make at most %d submissions", rules.MaxSubmissions)
	}
	if err := t.CheckQuota(cmd.Generation); err != nil {
		return err
	}
	if cmd.Media != "" {
		if err := checkWithdrawals(t); err != nil {
			return err
		}
	}
	return cmd.checkCodeCooldown(h, t, now)
}

// checkJudgeable returns the rejection of a guess that is Malformed or a PoorFix, and nil for any other guess. The
// error describes the clue, so the caller must have checked that the team has unlocked the clue. The node that matched
// the guess can neither check that nor recognize a retry, which is why even a malformed guess goes through the log.
func (cmd *Submit) checkJudgeable() *fsm.Error {
	switch cmd.Match {
	case Malformed:
		return fsm.Errorf(fsm.Invalid, "%s", cmd.Reply)
	case PoorFix:
		return fsm.Errorf(fsm.PoorFix, "%s", cmd.Reply)
	default:
		return nil
	}
}

// namedUpload returns the uploaded file that a Submit or a RecordLate names. It returns the zero Blob and no error for
// any other command, and if Media does not have the length of a file's id. It returns Invalid if the file is missing:
// the node that received the guess has found the upload, but the upload may have expired since. It runs before the
// command is decided, and the caller keeps the file from expiring once the command is recorded.
func namedUpload(tx *partition.Tx, cmd Command) (partition.Blob, *fsm.Error) {
	var media string
	switch cmd := cmd.(type) {
	case *Submit:
		media = cmd.Media
	case *RecordLate:
		media = cmd.Media
	}

	if len(media) != hex.EncodedLen(sha256.Size) {
		return partition.Blob{}, nil
	}
	if hash, ok := mediaHash(media); ok {
		if b, found := tx.Blob(hash); found {
			return b, nil
		}
	}
	return partition.Blob{}, fsm.Errorf(fsm.Invalid, "the photo has expired or was deleted; upload it again")
}
