package game

import (
	"cairn/fsm"
	"cairn/fsm/game/internal/state"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

func (r Reader) CheckAnyClueOpen(q view.CheckAnyClueOpen) (none struct{}, _ error) {
	h, t, err := r.lookup(q.Team, q.Generation)
	if err != nil {
		return none, err
	}
	now := r.now()

	// A late guess is recorded whatever its clue, so its photo must be stored too.
	if len(q.Clues) > 0 && q.ClaimedAt != 0 {
		if h.isLate(t, "", q.ClaimedAt, false, now) || h.isLate(t, "", q.ClaimedAt, true, now) {
			return none, nil
		}
	}
	if err := h.CheckOpen(t, now, now); err != nil {
		return none, err
	}

	rejection := fsm.Errorf(fsm.ClueLocked, "the team has no unlocked clue that asks for a photo")
	for _, clue := range q.Clues {
		i, locked := h.Playable(t, clue, q.Generation, now)
		if locked != nil {
			continue
		}
		rejection = h.checkSolvable(t, i, now)
		if rejection == nil || h.isLate(t, clue, q.ClaimedAt, false, now) {
			return none, nil
		}
	}
	return none, rejection
}

// checkSolvable returns the rejection that a photo for clue i of the rules would get now, or nil. It runs before the
// photo is uploaded, and the caller has checked that the clue is unlocked. The guess that follows may claim to have
// been made earlier, without a signal. The check therefore assumes the claim that favors the team most.
func (h *hunt) checkSolvable(t *state.Team, i int, now fsm.Time) *fsm.Error {
	const earliest = 1
	rule := &h.Rules.Clues[i]
	timing := state.Timing{
		Received: now, GraceClaim: h.GraceClaim(t, rule.ID, earliest, now, now),
		AfterFinish: h.InFinishGrace(t, rule.ID, earliest, now, now),
	}
	if h.Rules.CountsClaims() {
		timing.Queued = h.BoundTimeClaim(t, rule.ID, 0, earliest, now)
	}
	if err := h.CheckAnswerTime(t, rule.ID, timing, now); err != nil {
		return err
	}

	p := h.EffectiveProgress(t, h.Numbers[i])
	if err := h.CheckNotSaved(t, rule, &p, now); err != nil {
		return err
	}
	if p.Solved {
		return fsm.Errorf(fsm.ClueClosed, "the team has already solved clue %s", rule.ID)
	}
	if err := h.CheckClueOpen(rule, t, p, timing); err != nil {
		return err
	}
	return state.CheckAttempt(rule, t, p, h.Rules.Pauses, true, now)
}

func (r Reader) GetBlob(q view.GetBlob) (found []partition.Blob, _ error) {
	if b, ok := r.m.Blob(r.scope.Hunt, q.Team, q.Hash); ok {
		found = append(found, b)
	}
	return found, r.m.CheckTeam(r.scope.Hunt, q.Team)
}

func (r Reader) GetHuntBlobs(q view.GetHuntBlobs) (found []partition.Blob, _ error) {
	for _, hash := range q.Hashes {
		if b, ok := r.m.Blob(r.scope.Hunt, "", hash); ok {
			found = append(found, b)
		}
	}
	return found, r.m.CheckTeam(r.scope.Hunt, "")
}

func (r Reader) FindBlobs(q view.FindBlobs) ([]partition.Blob, error) {
	return r.m.BlobsWithHash(r.scope.Hunt, q.Hash, q.Limit), nil
}

func (r Reader) GetPhotoUsage(view.GetPhotoUsage) (view.PhotoUsage, error) {
	temporary := r.m.TemporaryBlobBytes(r.scope.Hunt)
	usage := view.PhotoUsage{Kept: r.m.TeamBlobUsage(r.scope.Hunt).Bytes - temporary, Temporary: temporary}
	if r.hunt == nil {
		return usage, nil
	}

	for t := range r.hunt.AllTeams() {
		if t.Generation > 0 && t.Kind != view.Test && !t.Restricted(t.Generation) {
			usage.Invited++
		}
		if usage.Invited == view.MaxInvited {
			break
		}
	}
	return usage, nil
}

func (r Reader) CheckUploader(q view.CheckUploader) (restricted bool, err error) {
	_, t, err := r.lookup(q.Team, q.Generation)
	if err != nil {
		return false, err
	}
	if t.Status == view.Disqualified && q.Generation != 0 {
		return false, fsm.Errorf(fsm.Forbidden, "team %s is disqualified; ask the organizers", q.Team)
	}
	return t.Restricted(q.Generation), nil
}
