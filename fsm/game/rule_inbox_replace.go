package game

import (
	"cairn/fsm"
	"cairn/fsm/game/internal/state"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

// A Decide with Replaces stores the two records that a reversal and a new decision would store, or neither of them. The
// reversal is the command's own record and has its idempotency key. The new decision follows it directly.

// replaces reports whether cmd names the decision that is in effect for it.
func (cmd *Decide) replaces(it *state.Item) bool {
	return cmd.Replaces != 0 && cmd.Action != ActionReopen && it.DecidedAt == cmd.Replaces
}

// isReversal reports whether rec, which cmd has stored, is the first of two records.
func (cmd *Decide) isReversal(rec *record) bool {
	return cmd.Replaces != 0 && cmd.Action != ActionReopen && find[*decided](rec).outcome == view.ItemOpen
}

// decideReversal returns the record that reverses the item's decision. It returns an error unless the new decision is
// possible too, which it tries on a copy of t.
func (cmd *Decide) decideReversal(h *hunt, t *state.Team, now fsm.Time) (record, *fsm.Error) {
	reopen := Decide{Item: cmd.Item, Action: ActionReopen, Judge: cmd.Judge}
	reversal, err := reopen.decide(h, t, now)
	if err != nil {
		return record{}, err
	}

	reopened := h.teamAfter(t, &reversal)
	if reopened == nil {
		return record{}, partition.ErrJournalFull
	}
	if _, err := cmd.decide(h, reopened, now); err != nil {
		return record{}, err
	}
	return reversal, nil
}

// planFollowUp implements followedCommand. It appends the new decision after a reversal.
func (cmd *Decide) planFollowUp(h *hunt, t *state.Team, reversal *record, now fsm.Time) func(*partition.Tx) {
	if !cmd.isReversal(reversal) {
		return nil
	}
	return func(tx *partition.Tx) {
		// The copy's record is not reused, because a solve's award depends on the hunt's solves without the old solve.
		rec, err := cmd.decide(h, t, now)
		if err != nil {
			panic("game: a decision fails after its trial: " + err.Error())
		}
		h.completeRecord(t, &rec)

		tags := h.tags(&rec)
		tags |= inboxTag(t, &rec, tags)
		// CheckRoom has left a 64th of the journal free, which is far more than two decisions take.
		_ = tx.AppendUnkeyed(kindOf(cmd).number, h.scratch.encode(&rec), tags)
	}
}

// replacement returns the record that follows the reversal with cmd's key. It returns nil if the journal ends there.
func (cmd *Decide) replacement(h *hunt) *record {
	t, _ := h.Teams.Get(cmd.Team)
	for i := t.Journal.Len() - 2; i >= 0; i-- {
		if stored := t.Journal.At(i); stored.Kind == kindOf(cmd).number && string(stored.Key) == cmd.Key {
			return mustDecode(t.Journal.At(i + 1))
		}
	}
	return nil
}
