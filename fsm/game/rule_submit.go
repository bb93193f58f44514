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

// rejection returns the error for a guess that could not be judged. It
// describes the clue, so the caller must have checked that the team has unlocked it.
func (cmd *Submit) rejection() *fsm.Error {
	switch cmd.Match {
	case Malformed:
		return fsm.Errorf(fsm.Invalid, "%s", cmd.Reply)
	case PoorFix:
		return fsm.Errorf(fsm.PoorFix, "%s", cmd.Reply)
	default:
		return nil
	}
}

// namedUpload returns the upload that a submission names, or the zero Blob. The node that received
// the submission has found the upload, but it may have expired since.
func namedUpload(tx *partition.Tx, cmd Command) (partition.Blob, *fsm.Error) {
	s, ok := cmd.(*Submit)
	if !ok || len(s.Media) != hex.EncodedLen(sha256.Size) {
		return partition.Blob{}, nil
	}
	if hash, err := hex.DecodeString(s.Media); err == nil {
		if b, found := tx.Blob([sha256.Size]byte(hash)); found {
			return b, nil
		}
	}
	return partition.Blob{}, fsm.Errorf(fsm.Invalid, "the photo has expired or was deleted; upload it again")
}
