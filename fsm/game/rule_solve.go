package game

import (
	"errors"

	"cairn/fsm"
	"cairn/fsm/game/field"
	"cairn/fsm/game/internal/state"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
	"cairn/fsm/wire"
)

// Solves have no command of their own. A guess, a judge's decision, an adjustment, an undo or a rejudge adds the events
// solved and unsolved to its record. To move a solve in time, a record has unsolved and then solved.
//
// A solve has two times, which differ only if a phone has queued its guess without a signal. The played time is when
// the guess is believed to have been made, and unlocks run from it. The counted time ranks; see
// fsm/game/DESIGN.md.

func init() {
	registerEvent[solved](eventKind{number: eventSolved, name: "solved"})
	registerEvent[unsolved](eventKind{number: 17, name: "unsolved"})
}

// solved is the event that marks a clue as solved. It follows the event that caused it.
type solved struct {
	clue       uint32
	practice   bool   // by a test team, so it is never ranked
	adjustment uint32 // the AdjustSolve that granted it; 0 for the team's own
	grant      state.Grant
	timed      bool     `level:"6"` // see state.Progress
	age        fsm.Time // microseconds from the solve's counted time to the time of its record
	claimedAt  fsm.Time // of the submission, if it met a deadline by its claim

	offline     bool // claimedAt is the played time, which precedes the received time; see state.Queued
	afterFinish bool // the guess was received after the team's finish, which therefore moves

	releasedAt     fsm.Time // see state.Release
	assumedRelease fsm.Time // see state.Progress

	acceptedLate bool // see state.Progress
	keepsFinish  bool // likewise

	// The outcome under the rules of that time. It is for the response, and Fold ignores it.
	ranked   bool
	award    int64
	unlocked []uint32
}

// completeSolve returns a copy of e, a solve of t, with the fields that follow from the rules and the team's state.
// These are the release, which is when the team got the clue, and the outcome: whether the solve is ranked, its points,
// and the clues that it unlocks. at is the time of the solve's record. now is the log time, which differs from at only
// for an import.
func (h *hunt) completeSolve(t *state.Team, e solved, at, now fsm.Time) *solved {
	unlocks := state.Unlocks{H: &h.Ruleset, T: t}
	e.releasedAt = unlocks.Release(e.clue, now)

	// Staff can date a solve to before the team got its clue. For example, a rejudge opens a clue, and then accepts a
	// code that was scanned while the clue was locked. Such a solve counts from when the team would have got the clue,
	// if the corrected past gives it the clue in time.
	if solvedAt := at - e.age; e.releasedAt > solvedAt && e.assumedRelease == state.AtStart {
		if assumed := unlocks.Evaluate(e.clue, now); assumed <= solvedAt {
			e.assumedRelease = assumed
		}
	}

	p := e.apply(t.Progress(e.clue), at)
	h.ScoreSolve(t, &p, e.releasedAt)
	e.ranked = p.Ranked
	e.award = p.Award
	e.unlocked = unlocks.UnlockedBy(p, now)
	return &e
}

// solveAtGuess returns the events that make t solve a clue at the time of an earlier guess, for
// a record of time now. seq is the guess's position in the journal, from 1. The solve is the
// team's own: it is ranked, timed and penalized as if the guess had been judged correct. If the
// clue is solved already, the events move that solve.
func solveAtGuess(h *hunt, t *state.Team, clue, seq uint32, now fsm.Time) []event {
	rec := mustDecode(t.Journal.At(int(seq - 1)))
	e := find[*submitted](rec).solve(clue, rec.at, now)
	return append(revocation(t.Progress(clue)), h.completeSolve(t, e, now, now))
}

// solve returns the solve of a clue by the guess e, still without its outcome; see completeSolve. received is the
// guess's received time, and now is the time of the solve's record, which is later if a judge or a rejudge accepts the
// guess. The solve has the guess's counted time and, if the guess was made offline, its played time.
func (e *submitted) solve(clue uint32, received, now fsm.Time) solved {
	solve := solved{
		clue:        clue,
		practice:    e.practice,
		age:         now - e.queued.CountedTime(received),
		claimedAt:   e.graceClaim,
		afterFinish: e.afterFinish,
	}
	if played := e.queued.PlayedTime(received); played < received {
		solve.offline = true
		solve.claimedAt = played
		solve.acceptedLate = e.queued.ArrivedAt != 0
	}
	return solve
}

// followParts corrects the times of a solve that was played offline, at a clue that needs several answers, its parts. p
// is the progress before the completing guess, and at is the time of the record. Any other solve is left as it is.
//
// The part that is received last need not have been found last. For example, Ana finds one part offline at 10:00, Ben
// finds the other at 10:05, and Ana's guess is received at 10:10. The clue was not complete until 10:05, so the solve's
// played time moves to 10:05, and its counted time is no earlier than that.
func (e *solved) followParts(t *state.Team, p state.Progress, at fsm.Time) {
	if !e.offline {
		return
	}
	for _, a := range p.Accepted.List() {
		e.claimedAt = max(e.claimedAt, t.PlayedTime(a.Seq))
		if e.acceptedLate { // late play is recorded in the order of play, so another part may count later
			e.age = min(e.age, at-t.CountedTime(a.Seq))
		}
	}
	e.age = min(e.age, at-e.claimedAt)
}

// revocation returns the unsolved event that removes the solve of p, or nil if p is not solved.
func revocation(p state.Progress) []event {
	if !p.Solved {
		return nil
	}
	return []event{&unsolved{clue: p.Clue, award: p.Award}}
}

// restoreSolve returns the event that gives t an earlier solve back, for a record of time now. The solve keeps the
// times that it has in was, while its points and unlocks follow the installed rules. It serves the undo of an
// adjustment, and a move back to an earlier division. If the clue is solved now, the caller must put that solve's
// revocation first.
func (h *hunt) restoreSolve(t *state.Team, was state.Progress, now fsm.Time) *solved {
	return h.completeSolve(t, solved{
		clue:        was.Clue,
		practice:    was.Practice,
		adjustment:  was.SolvedBy,
		grant:       was.Grant,
		timed:       was.Timed,
		age:         now - was.SolvedAt,
		claimedAt:   was.PlayedAt,
		offline:     was.Offline,
		afterFinish: was.AfterFinish,
		keepsFinish: was.KeepsFinish,

		acceptedLate:   was.AcceptedLate,
		assumedRelease: was.AssumedRelease,
	}, now, now)
}

// apply returns p with the solve, which is part of a record of time at. It does not set Ranked and Award, which the
// caller computes with ScoreSolve.
func (e *solved) apply(p state.Progress, at fsm.Time) state.Progress {
	p.Solved = true
	p.Practice = e.practice
	p.SolvedAt = at - e.age
	p.SolvedBy = e.adjustment
	p.Grant = e.grant
	p.Timed = e.timed
	p.PlayedAt = e.claimedAt
	p.Offline = e.offline
	p.AfterFinish = e.afterFinish
	p.KeepsFinish = e.keepsFinish
	p.AcceptedLate = e.acceptedLate
	p.AssumedRelease = e.assumedRelease
	return p
}

func (e *solved) code(c *wire.Codec) {
	wire.Unsigned(c, &e.clue)
	wire.Signed(c, &e.award)
	b := c.Bitmap()
	b.Flag(&e.ranked)
	b.Flag(&e.practice)
	wire.Sparse(&b, &e.adjustment, wire.Unsigned)
	wire.Sparse(&b, &e.age, wire.Signed)
	wire.Sparse(&b, &e.claimedAt, wire.Signed)
	wire.Sparse(&b, &e.grant, wire.Unsigned)
	b.End()
	c.Require(e.grant < state.Grants, "unknown grant")
	wire.List(c, &e.unlocked, rules.MaxClues, wire.Unsigned)
	wire.Added(c, 1, &e.offline, wire.Bool)
	wire.Added(c, 2, &e.afterFinish, wire.Bool)
	wire.Added(c, 3, &e.releasedAt, wire.Signed)
	wire.Added(c, 4, &e.acceptedLate, wire.Bool)
	wire.Added(c, 5, &e.assumedRelease, wire.Signed)
	wire.Added(c, 6, &e.keepsFinish, wire.Bool)
	wire.Added(c, 7, &e.timed, wire.Bool)
}

func (e *solved) points() int64 { return e.award }

func (e *solved) fold(h *hunt, t *state.Team, at fsm.Time) error {
	if err := h.CheckClues(e.clue); err != nil {
		return err
	}
	if err := h.CheckClues(e.unlocked...); err != nil {
		return err
	}

	p := t.Progress(e.clue)
	switch {
	case p.Solved:
		return errors.New("the clue is already solved")
	case e.award != 0 && !e.ranked:
		return errors.New("an unranked solve has points")
	case e.offline && (e.claimedAt <= 0 || e.claimedAt > at-e.age):
		return errors.New("a solve that was made offline needs a played time that does not follow it")
	case e.acceptedLate && !e.offline:
		return errors.New("a solve that was accepted late needs a played time")
	}

	if e.releasedAt != t.SolveRelease(e.clue) {
		t.SetRelease(state.Release{Clue: e.clue, At: e.releasedAt})
	}
	p = e.apply(p, at)
	h.ScoreSolve(t, &p, e.releasedAt)
	h.SetProgress(t, p)
	return nil
}

func (*solved) describe(*hunt, *state.Team, *view.Entry) {}

func (e *solved) fields(f *field.Walker) {
	f.Clue("clue", &e.clue)
	f.Points("points", &e.award)
	f.Visit("ranked", &e.ranked)
	f.Visit("practice", &e.practice)
	f.Count("adjustment", &e.adjustment)
	grantNames.Field(f, "counts_as", &e.grant)
	f.Visit("timed", &e.timed)
	f.Micros("age_us", &e.age)
	f.Time("claimed_at", &e.claimedAt)
	f.Visit("offline", &e.offline)
	f.Visit("after_finish", &e.afterFinish)
	f.Visit("keeps_finish", &e.keepsFinish)
	f.Visit("accepted_late", &e.acceptedLate)

	releasedAt, locked := splitRelease(e.releasedAt)
	f.Time("released_at", &releasedAt)
	f.Visit("locked", &locked)
	e.releasedAt = joinRelease(releasedAt, locked)
	f.Time("assumed_release_at", &e.assumedRelease)
	f.Clues("unlocked", &e.unlocked)
}

func (e *solved) retime(at fsm.Time, move func(fsm.Time) fsm.Time) {
	e.age = move(at) - move(at-e.age)
	retimeOptional(&e.releasedAt, move)
	retimeOptional(&e.assumedRelease, move)
	if e.offline {
		e.claimedAt = move(e.claimedAt)
	}
}

func (e *solved) changedClue() uint32 { return e.clue }

func (e *solved) rescore(l *scoreLedger, at fsm.Time) {
	released := e.releasedAt
	if isFolded := int(l.seq) <= l.t.Journal.Len(); isFolded { // later play may have corrected the release
		released = l.t.SolveRelease(e.clue)
	}
	p := e.apply(state.Progress{Clue: e.clue}, at)
	if !l.ignoresJudges { // a finish that has awaited a judge follows later solves, and the late penalty with it
		p.PendingAt = l.t.Clues.Get(e.clue).PendingAt
	}
	l.h.ScoreSolve(&l.t, &p, released)

	if p.Grant == state.GrantCorrection || !l.hides(p.SolvedAt) {
		p.Award = l.valuer.Award(l.t.ID, &p)
		l.solves.Set(p)
		l.score += p.Award
		l.reprice(e.clue)
	}
}

// unsolved compensates for a solved event. Clues that depended on the solve are
// locked again, unless the team has solved or skipped them.
type unsolved struct {
	clue  uint32
	award int64 // of the solve at that time; for the response
	void  bool  // the solve preceded the hunt's start and is replaced, which is no correction
}

func (e *unsolved) code(c *wire.Codec) {
	wire.Unsigned(c, &e.clue)
	wire.Signed(c, &e.award)
	wire.Added(c, 1, &e.void, wire.Bool)
}

func (e *unsolved) points() int64 { return -e.award }

func (e *unsolved) fold(h *hunt, t *state.Team, at fsm.Time) error {
	t.LostSolve = true
	p := t.Progress(e.clue)
	if !p.Solved {
		return errors.New("the revocation matches no solve")
	}

	// If this record is a guess, the correction comes from earlierSolve, which moves a solve back to a claimed time.
	c := state.Correction{At: at, Clue: uint16(e.clue), ByClaim: t.IsSubmission(uint32(t.Journal.Len()))}
	if p.Grant != state.GrantCorrection {
		c.CountedAt = p.SolvedAt
	}

	p.ReplacedAt = 0
	if e.void {
		p.ReplacedAt = p.PlayedTime()
	}
	p.ClearSolve()
	h.SetProgress(t, p)
	t.SetRelease(state.Release{Clue: e.clue, At: t.SolveRelease(e.clue)}) // the release outlasts the solve

	t.AddWork(int(p.Attempts) + len(t.Charges)) // see scoreLedger.reprice
	if !e.void {
		t.SetCorrections(append(t.Corrections(), c))
	}
	return nil
}

func (*unsolved) describe(*hunt, *state.Team, *view.Entry) {}

func (e *unsolved) fields(f *field.Walker) {
	f.Clue("clue", &e.clue)
	f.Points("points", &e.award)
	f.Visit("void", &e.void)
}

func (e *unsolved) changedClue() uint32 { return e.clue }

func (e *unsolved) rescore(l *scoreLedger, _ fsm.Time) {
	l.score -= l.solves.Get(e.clue).Award
	l.solves.Set(state.Progress{Clue: e.clue})
	l.reprice(e.clue)
}
