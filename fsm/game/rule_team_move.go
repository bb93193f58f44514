package game

import (
	"cmp"
	"slices"

	"cairn/fsm"
	"cairn/fsm/game/internal/state"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

// A division has a course: the rounds that its teams play, and their time limit. When a PatchTeam moves a team to
// another division, the clues that the new division lacks stop counting by themselves; see state.Team.Counts. That
// leaves the clues that both divisions have. For example, a runner who has finished the short course has solved the
// finish clue. The long course has that clue too, but the runner has not reached it by way of the long course.
//
// A move therefore goes through the team's solves on the new course, and suspends the solves that would not have been
// possible there. The team can solve such a clue again. A later move gives a suspended solve back, with its time, if
// the solve is possible on that move's course. Solves that were made on the new course are not questioned, so moving a
// team and moving it back changes nothing.
//
// A skip unlocks what a solve would, but cannot be suspended. If the team has skipped a clue that it could not have
// reached on the new course, the move is rejected. The same holds for a quiz question whose attempts the team has
// spent. It also holds for a clue that the team has bought, if the new course would not have offered the clue or not
// have given enough keys.
//
// A move matches no guess again. A team that has played the new course by mistake gets its solves there by a rejudge.

// movedSolve is the progress that a clue has after a move. Its Solved is false if the move only suspends a solve.
type movedSolve = state.Progress

// planMove returns the clues whose solves a move to another division changes, in the order of the rules. e is the event
// of the move, and t is not changed. It returns Conflict if the team has an irrevocableAction that would not have been
// possible on the new course, and TooLarge if the team's history is too long to check or to change.
func (h *hunt) planMove(t *state.Team, e *patched) ([]movedSolve, *fsm.Error) {
	moved := *t
	e.applyTo(h, &moved)

	courses := newCourseHistory(h, t, moved.Division)
	solves := ownSolves(h, &moved)
	r := newReconstruction(h, &moved)
	defer func() { h.scratch.steps += r.work + t.Journal.Len() }()

	photos := r.withholdPhotos(courses)
	kept := map[uint32]state.Progress{}
	for _, p := range solves {
		if kept[p.Clue].Solved {
			continue
		}
		photos = r.replayPhotos(photos, p.PlayedTime())
		timing := state.Timing{
			Received:    p.SolvedAt,
			Queued:      state.Queued{PlayedAt: p.PlayedTime()},
			GraceClaim:  p.PlayedAt,
			AfterFinish: p.AfterFinish,
		}
		if p.AcceptedLate {
			timing.Queued.ArrivedAt = p.SolvedAt
		}

		i := h.Index[h.ClueID(p.Clue)]
		unquestioned := !courses.onOtherCourse(p.Accepted.Last()) || r.decisions[p.Clue].grant != 0
		possible := func() bool { return r.wasPlaying(p.Clue, timing) && r.wasUnlocked(i, p.PlayedTime(), true) }
		if unquestioned || possible() {
			kept[p.Clue] = p
			r.solve(p.Clue, p.PlayedTime())
		}
		if r.tooMuchWork() {
			return nil, errMoveTooLarge(t)
		}
	}

	if r.replayPhotos(photos, fsm.Never); r.tooMuchWork() {
		return nil, errMoveTooLarge(t)
	}

	for _, action := range h.irrevocableActions(t) {
		i, exists := h.Index[h.ClueID(action.clue)]
		if !exists || !moved.Counts(action.clue) || !courses.onOtherCourse(action.seq) {
			continue
		}
		if !action.wasPossible(r, i) {
			return nil, fsm.Errorf(fsm.Conflict, "team %s has %s clue %s, which it could not have reached in "+
				"that division; to move it, first unlock that clue for it as of %v, or reset it",
				t.ID, action.verb, h.ClueID(action.clue), action.at)
		}
		if r.tooMuchWork() {
			return nil, errMoveTooLarge(t)
		}
	}

	var changes []movedSolve
	for _, n := range h.Numbers {
		was := t.Progress(n)
		after := kept[n]
		after.Clue = n
		if moved.Counts(n) && was.SolvedBy == 0 && (was.Solved || after.Solved) && !was.IsSameSolve(after) {
			changes = append(changes, after)
		}
	}

	// The changes must not fail halfway. Players cannot fill a journal this far; see rules.MaxHistory.
	nearlyFull := t.Journal.Len() > partition.MaxRecords/4*3 || t.Journal.Size() > partition.MaxJournal/4*3
	tooSlow := len(changes)*(h.unlockSteps(t)+cloneSteps(t)) > state.MaxWork // see completeRecord
	mayNotFit := len(changes) > 0 && nearlyFull
	if mayNotFit || tooSlow {
		return nil, errMoveTooLarge(t)
	}
	return changes, nil
}

// pendingPhoto is a team's first photo for the judges at a clue. A route does not wait for the judges, so such a photo
// opens the next stop, whatever becomes of it.
type pendingPhoto struct {
	clue uint32
	at   fsm.Time // the played time
}

// withholdPhotos removes from r the photos that the team has sent on other courses, and returns them in the order of
// play. Below feature level 6 it removes none, as version 2.0 does.
func (r *reconstruction) withholdPhotos(courses courseHistory) (photos []pendingPhoto) {
	if r.h.level() < 6 {
		return nil
	}

	seen := map[uint32]bool{}
	for i := range r.team.Items {
		it := &r.team.Items[i]
		if it.Kind != view.KindPhoto || it.Counted || seen[it.Clue] {
			continue
		}
		seen[it.Clue] = true

		if p := r.team.Progress(it.Clue); p.PendingAt != 0 && courses.onOtherCourse(it.Seq) {
			photos = append(photos, pendingPhoto{clue: it.Clue, at: p.PendingAt})
			p.PendingAt = 0
			r.team.Clues.Set(p)
		}
	}

	slices.SortStableFunc(photos, func(a, b pendingPhoto) int { return cmp.Compare(a.at, b.at) })
	return photos
}

// replayPhotos takes the withheld photos up to a played time, and gives r those whose clues the team had reached on the
// new course. It returns the photos that remain.
func (r *reconstruction) replayPhotos(photos []pendingPhoto, until fsm.Time) []pendingPhoto {
	for ; len(photos) > 0 && photos[0].at <= until && !r.tooMuchWork(); photos = photos[1:] {
		photo := photos[0]
		if i, exists := r.h.Index[r.h.ClueID(photo.clue)]; !exists || r.wasReached(i, photo.at) {
			p := r.team.Progress(photo.clue)
			p.PendingAt = photo.at
			r.team.Clues.Set(p)
			r.evaluated = false
		}
	}
	return photos
}

// irrevocableAction is something that a team has done at a clue, and that a move cannot suspend.
type irrevocableAction struct {
	clue, seq  uint32
	at         fsm.Time // the played time
	verb       string
	isPurchase bool
}

// wasPossible reports whether the team could have made the action on the new course, on which r has replayed its
// solves. i is the index of the action's clue in the rules. The caller rejects the move if the result is false.
func (a irrevocableAction) wasPossible(r *reconstruction, i int) bool {
	if a.isPurchase {
		return r.couldBuy(i)
	}
	return r.wasReached(i, a.at)
}

// irrevocableActions returns t's skips, the wrong answers with which it has spent quiz questions, and its purchases.
// Below feature level 6, it leaves out free skips, as version 2.0 does.
func (h *hunt) irrevocableActions(t *state.Team) (list []irrevocableAction) {
	listed := map[uint32]bool{} // a clue's second skip has only moved its first to an earlier time
	for i := range t.Journal.Len() {
		stored := t.Journal.At(i)
		if stored.Kind != kindOf((*SkipClue)(nil)).number {
			continue
		}
		if e := find[*skipped](mustDecode(stored)); e != nil && !listed[e.clue] && (!e.free || h.level() >= 6) {
			listed[e.clue] = true
			at := t.Progress(e.clue).SkippedAt
			list = append(list, irrevocableAction{clue: e.clue, seq: uint32(i + 1), at: at, verb: "skipped"})
		}
	}
	for p := range t.Clues.All() {
		if p.Spent != 0 {
			at := t.PlayedTime(p.Spent)
			list = append(list, irrevocableAction{clue: p.Clue, seq: p.Spent, at: at, verb: "used up its attempts at"})
		}
	}
	for _, n := range h.Numbers {
		if p, bought := t.Purchases()[n]; bought {
			list = append(list, irrevocableAction{clue: n, seq: p.Seq, at: p.At, verb: "bought", isPurchase: true})
		}
	}
	return list
}

func errMoveTooLarge(t *state.Team) *fsm.Error {
	return fsm.Errorf(fsm.TooLarge, "the history of team %s is too long to move it to another course; reset it first",
		t.ID)
}

// ownSolves returns the solves that t has earned by its own play and that count in its division, in the order of their
// played times. Solves that staff granted are left out. A solve that an earlier move has suspended is included, unless
// staff or a rejudge have taken away any of its guesses since.
func ownSolves(h *hunt, t *state.Team) (solves []state.Progress) {
	movable := func(p state.Progress) bool {
		_, exists := h.Index[h.ClueID(p.Clue)]
		return exists && t.Counts(p.Clue) && p.SolvedBy == 0
	}

	listed := map[uint32]bool{} // the clues whose present solve is also in t.Suspended
	for _, was := range t.Suspended() {
		p := t.Progress(was.Clue)
		lost := slices.ContainsFunc(was.Accepted.List(), func(a state.Acceptance) bool { return !p.HasAccepted(a.Seq) })
		if movable(p) && !lost {
			solves = append(solves, was)
			listed[p.Clue] = listed[p.Clue] || was.IsSameSolve(p)
		}
	}
	for p := range t.Clues.All() {
		if p.Solved && movable(p) && !listed[p.Clue] {
			solves = append(solves, p)
		}
	}

	slices.SortStableFunc(solves, func(a, b state.Progress) int {
		return cmp.Or(
			cmp.Compare(a.PlayedTime(), b.PlayedTime()),
			cmp.Compare(a.Accepted.Last(), b.Accepted.Last()),
			cmp.Compare(h.Index[h.ClueID(a.Clue)], h.Index[h.ClueID(b.Clue)]), // clue numbers differ between partitions
		)
	})
	return solves
}

// planFollowUp implements followedCommand. It returns the function that records the changes that planMove has found, or
// nil if the patch changes no solve. The function runs within the same command, once the patch's own record is folded.
func (*PatchTeam) planFollowUp(h *hunt, t *state.Team, rec *record, now fsm.Time) func(*partition.Tx) {
	if len(rec.moved) == 0 {
		return nil
	}
	return func(tx *partition.Tx) { h.recordMove(tx, t, rec.moved, now) }
}

// recordMove appends a record for each change that planMove has found. The move itself has been folded.
func (h *hunt) recordMove(tx *partition.Tx, t *state.Team, changes []movedSolve, now fsm.Time) {
	for _, after := range changes {
		rec := h.movedSolveRecord(t, after, now)
		h.completeRecord(t, &rec)

		tags := h.tags(&rec)
		tags |= inboxTag(t, &rec, tags)
		// planMove has checked that there is room.
		_ = tx.AppendUnkeyed(kindOf((*Rejudge)(nil)).number, h.scratch.encode(&rec), tags)
	}
}

// movedSolveRecord returns the record for one change that planMove has found. It has the form of a rejudge that keeps
// the accepted guesses: it revokes the clue's present solve, if any, and restores the solve in after, if any.
func (h *hunt) movedSolveRecord(t *state.Team, after movedSolve, now fsm.Time) record {
	rule := &h.Rules.Clues[h.Index[h.ClueID(after.Clue)]]
	was := t.Progress(after.Clue)
	e := &rejudged{
		clue:     was.Clue,
		before:   state.Completion(rule, was),
		after:    state.Completion(rule, state.Progress{Accepted: was.Accepted}),
		accepted: was.Accepted.List(),
		moved:    true,
	}

	effects := revocation(was)
	if after.Solved {
		e.after = view.CompletionSolved
		effects = append(effects, h.restoreSolve(t, after, now))
	}
	return h.rejudgeRecord(t, e, effects, now)
}
