package game

import (
	"cmp"
	"fmt"
	"iter"

	"cairn/fsm"
	"cairn/fsm/partition"
)

// Size limits in bytes.
const (
	MaxAnswer = 4_000 // of a raw answer
	MaxReply  = 2_000 // of the reply to a correct answer or a nudge
)

// Match is the outcome of the leader's comparison of an answer with the hunt.
type Match uint8

const (
	Wrong Match = iota
	Correct
	Nudged
)

// Verdict classifies a recorded submission. Values are stored: append only.
type Verdict uint8

const (
	VerdictIncorrect Verdict = iota // the only verdict that spends an attempt
	VerdictCorrect
	VerdictNudge
	VerdictDuplicate // equivalent to an earlier incorrect answer
	VerdictAlreadySolved
	verdictEnd
)

// Verdicts is the number of verdicts.
const Verdicts = int(verdictEnd)

// String returns the verdict's name in the API.
func (v Verdict) String() string {
	return [...]string{"incorrect", "correct", "nudge", "duplicate", "already_solved"}[v]
}

func (v *Verdict) code(c *codec) {
	unsigned(c, v)
	c.require(*v < verdictEnd, "unknown verdict")
}

// Submit records an answer; its result is a Submission. The leader sets Match,
// Digest, Reply and the envelope's Version. If another version is installed by
// the time it is applied, the command is Stale and the leader matches it again.
//
// A rejected submission is not recorded, and its key may be used again.
type Submit struct {
	partition.Envelope
	Clue   fsm.ClueID
	Match  Match
	Digest uint64 // first 8 bytes of the SHA-256 of the normalized answer
	Answer string // as sent
	Reply  string // of the answer or nudge that matched
	Player string
	At     fsm.Time // event time of an import; 0 for the log time
	Import bool     // exempts an organizer's submission from cooldowns
}

func (cmd *Submit) code(c *codec) {
	text(c, &cmd.Clue)
	unsigned(c, &cmd.Match)
	fixed64(c, &cmd.Digest)
	text(c, &cmd.Answer)
	text(c, &cmd.Reply)
	text(c, &cmd.Player)
	signed(c, &cmd.At)
	boolean(c, &cmd.Import)
}

func (cmd *Submit) validate() *fsm.Error {
	if cmd.Match > Nudged {
		return fsm.Errorf(fsm.Invalid, "unknown match %d", cmd.Match)
	}
	return checkLengths(field{"answer", cmd.Answer, MaxAnswer}, field{"reply", cmd.Reply, MaxReply},
		field{"player", cmd.Player, MaxName})
}

func (cmd *Submit) time(now fsm.Time) fsm.Time { return cmp.Or(cmd.At, now) }

func (cmd *Submit) imported() bool { return cmd.Generation == 0 && (cmd.Import || cmd.At != 0) }

func (cmd *Submit) decide(h *hunt, t *team, now fsm.Time) (record, *fsm.Error) {
	at := cmd.time(now)
	i, err := cmd.admit(h, t, at, now)
	if err != nil {
		return record{}, err
	}
	rule, p := &h.rules.Clues[i], t.progress(h.numbers[i])
	counts := rule.Cooldown.enabled() && !cmd.imported()
	e := &submitted{
		number: uint32(t.submissions() + 1), ranked: h.ranked(t, at), clue: p.clue, version: h.version, digest: cmd.Digest,
		solves: t.solves, attempts: p.attempts, limit: rule.limit(p), answer: cmd.Answer, player: cmd.Player,
	}
	switch {
	case p.solved:
		e.verdict = VerdictAlreadySolved
	case cmd.Match == Nudged:
		e.verdict, e.reply = VerdictNudge, cmd.Reply
	case cmd.Match == Correct:
		e.verdict, e.reply = VerdictCorrect, cmd.Reply
		return newRecord(at, e, h.solve(t, i, e.ranked)), nil
	case t.wasIncorrect(p.clue, cmd.Digest):
		e.verdict, e.strike = VerdictDuplicate, counts && !t.hasSent(p.clue, cmd.Digest, cmd.Answer)
	default:
		e.verdict, e.strike = VerdictIncorrect, counts
		e.attempts++
	}
	if e.strike {
		e.wait = rule.Cooldown.wait(p.strikes + 1)
	}
	return newRecord(at, e), nil
}

// admit returns the index of the clue if the team may answer it. No check depends
// on Match, so a rejection reveals nothing about the answer.
func (cmd *Submit) admit(h *hunt, t *team, at, now fsm.Time) (int, *fsm.Error) {
	if cmd.Version == 0 {
		return 0, fsm.Errorf(fsm.Stale, "the answer has not been matched")
	}
	if err := h.checkPlay(t, at, now); err != nil {
		return 0, err
	}
	i, err := h.playable(t, cmd.Clue, cmd.Generation)
	if err != nil {
		return 0, err
	}
	if t.submissions() >= MaxSubmissions {
		return 0, fsm.Errorf(fsm.AttemptsExhausted, "a team can make at most %d submissions", MaxSubmissions)
	}
	if err := t.checkQuota(cmd.Generation); err != nil {
		return 0, err
	}
	return i, h.rules.Clues[i].checkAttempt(t.progress(h.numbers[i]), cmd.imported(), now)
}

func (cmd *Submit) matches(h *hunt, rec *record) bool {
	e := find[*submitted](rec)
	return h.clueID(e.clue) == cmd.Clue && e.answer == cmd.Answer
}

func (cmd *Submit) result(h *hunt, _ *team, rec *record) Value { return h.submission(cmd.Key, rec) }

// submitted is the event of a recorded answer; a correct one is followed by
// solved. It includes the counters of the response, which a retry must repeat.
type submitted struct {
	number   uint32
	verdict  Verdict
	ranked   bool
	clue     uint32
	version  uint64
	digest   uint64
	solves   uint32 // before this submission
	attempts uint32 // including this submission
	limit    uint32
	strike   bool     // counts towards the cooldown
	wait     fsm.Time // microseconds of the cooldown that it started
	reply    string
	answer   string
	player   string
}

func (e *submitted) code(c *codec) {
	unsigned(c, &e.number)
	e.verdict.code(c)
	boolean(c, &e.ranked)
	unsigned(c, &e.clue)
	unsigned(c, &e.version)
	fixed64(c, &e.digest)
	unsigned(c, &e.solves)
	unsigned(c, &e.attempts)
	unsigned(c, &e.limit)
	boolean(c, &e.strike)
	signed(c, &e.wait)
	text(c, &e.reply)
	text(c, &e.answer)
	text(c, &e.player)
}

func (*submitted) points() int64 { return 0 }

func (e *submitted) fold(h *hunt, t *team, at fsm.Time) error {
	if err := cmp.Or(h.checkClues(e.clue), t.advance(at)); err != nil {
		return err
	}
	p := t.progress(e.clue)
	if e.verdict == VerdictIncorrect {
		p.attempts++
	}
	if e.strike {
		p.strikes, p.lastStrike = p.strikes+1, at
	}
	if e.verdict == VerdictIncorrect || e.strike {
		h.setProgress(t, p)
	}
	t.verdicts[e.verdict]++
	if t.competes() {
		h.tally.verdicts[e.verdict]++
	}
	for len(t.answers) < t.journal.Len() {
		t.answers = append(t.answers, 0)
	}
	t.answers[len(t.answers)-1] = hashAnswer(e.clue, e.digest)
	if int(e.number) != t.submissions() || e.solves != t.solves || e.attempts != p.attempts {
		return fmt.Errorf("recorded number, solves and attempts are %d, %d, %d, but the events add up to %d, %d, %d",
			e.number, e.solves, e.attempts, t.submissions(), t.solves, p.attempts)
	}
	return nil
}

func (e *submitted) describe(h *hunt, _ *team, entry *Entry) {
	entry.Type, entry.Detail, entry.Clue = "submission", e.verdict.String(), h.clueID(e.clue)
	entry.Text, entry.Player = abbreviate(e.answer), abbreviate(e.player)
}

func (t *team) submissions() (n int) {
	for _, count := range t.verdicts {
		n += count
	}
	return n
}

// hashAnswer is never 0, which marks records that are not submissions.
func hashAnswer(clue uint32, digest uint64) uint32 {
	return (uint32(digest>>32)^uint32(digest)^clue*0x9e3779b1)<<1 | 1
}

// sameAnswers yields the team's submissions with this clue and digest, oldest first.
func (t *team) sameAnswers(clue uint32, digest uint64) iter.Seq[*submitted] {
	return func(yield func(*submitted) bool) {
		hash := hashAnswer(clue, digest)
		for i, other := range t.answers {
			if other != hash {
				continue
			}
			if e := find[*submitted](mustDecode(t.journal.At(i))); e.clue == clue && e.digest == digest && !yield(e) {
				return
			}
		}
	}
}

func (t *team) wasIncorrect(clue uint32, digest uint64) bool {
	for e := range t.sameAnswers(clue, digest) {
		if e.verdict == VerdictIncorrect {
			return true
		}
	}
	return false
}

func (t *team) hasSent(clue uint32, digest uint64, answer string) bool {
	for e := range t.sameAnswers(clue, digest) {
		if e.answer == answer {
			return true
		}
	}
	return false
}

// Submission is a recorded answer.
type Submission struct {
	Number   uint32 // position among the team's submissions, from 1
	Key      string
	Verdict  Verdict
	Clue     fsm.ClueID
	At       fsm.Time
	Version  uint64 // of the rules that it was judged by
	Points   int64  // awarded by this submission
	Score    int64  // of the team afterwards
	Solves   uint32 // ranked solves of the team afterwards
	Attempts uint32 // spent on the clue afterwards
	Limit    uint32 // of Attempts; 0 means unlimited
	Reply    string
	Unlocked []fsm.ClueID // by this submission, in the hunt's order
	Ranked   bool
	Replayed bool // this is the response to a retry
	Answer   string
	Player   string

	NextAttemptAt fsm.Time // end of the cooldown that it started; zero if it started none
}

func (s *Submission) code(c *codec) {
	unsigned(c, &s.Number)
	text(c, &s.Key)
	s.Verdict.code(c)
	text(c, &s.Clue)
	signed(c, &s.At)
	unsigned(c, &s.Version)
	signed(c, &s.Points)
	signed(c, &s.Score)
	unsigned(c, &s.Solves)
	unsigned(c, &s.Attempts)
	unsigned(c, &s.Limit)
	text(c, &s.Reply)
	list(c, &s.Unlocked, MaxClues, text)
	boolean(c, &s.Ranked)
	boolean(c, &s.Replayed)
	text(c, &s.Answer)
	text(c, &s.Player)
	signed(c, &s.NextAttemptAt)
}

func (h *hunt) submission(key string, rec *record) *Submission {
	e := find[*submitted](rec)
	s := &Submission{
		Number: e.number, Key: key, Verdict: e.verdict, Clue: h.clueID(e.clue), At: rec.at, Version: e.version,
		Points: rec.points(), Score: rec.score, Solves: e.solves, Attempts: e.attempts, Limit: e.limit,
		Reply: e.reply, Ranked: e.ranked, Replayed: rec.replayed, Answer: e.answer, Player: e.player,
	}
	if e.wait > 0 {
		s.NextAttemptAt = rec.at + e.wait
	}
	if solve := find[*solved](rec); solve != nil {
		if solve.ranked {
			s.Solves++
		}
		for _, n := range solve.unlocked {
			s.Unlocked = append(s.Unlocked, h.clueID(n))
		}
	}
	return s
}
