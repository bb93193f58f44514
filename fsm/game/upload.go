package game

import (
	"crypto/sha256"
	"encoding/hex"

	"cairn/fsm"
	"cairn/fsm/partition"
)

// CheckAnyClueOpen returns nil if the team could now submit a photo for one of the clues that it has
// not solved. It ignores cooldowns, and assumes that a guess within a grace period was made in time.
// The error is that of such a submission. Locked clues give the same one as an empty list.
func (q Reader) CheckAnyClueOpen(ref fsm.HuntRef, id fsm.TeamID, generation uint32, clues []fsm.ClueID) error {
	h, t, err := q.lookup(ref.ID, ref.Incarnation, id, generation)
	if err != nil {
		return err
	}
	now := q.time(ref.ID)
	if err := h.checkOpen(t, now, now); err != nil {
		return err
	}
	rejection := fsm.Errorf(fsm.ClueLocked, "the team has no unlocked clue that asks for a photo")
	for _, clue := range clues {
		i, locked := h.playable(t, clue, generation, now)
		if locked != nil {
			continue
		}
		rejection = h.checkSolvable(t, i, now)
		if rejection == nil {
			return nil
		}
	}
	return rejection
}

func (h *hunt) checkSolvable(t *team, i int, now fsm.Time) *fsm.Error {
	const earliest = 1
	rule := &h.rules.Clues[i]
	claimed := h.acceptClaim(t, rule.ID, earliest, now, now)
	if err := h.checkAnswerTime(t, rule.ID, claimed, now, now); err != nil {
		return err
	}
	p := t.progress(h.numbers[i])
	if p.solved {
		return fsm.Errorf(fsm.ClueClosed, "the team has already solved clue %s", rule.ID)
	}
	if err := h.checkClueOpen(rule, p, claimed, now); err != nil {
		return err
	}
	return checkAttempt(rule, t, p, h.rules.Pauses, true, now)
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
