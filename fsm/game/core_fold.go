package game

import (
	"errors"

	"cairn/fsm"
	"cairn/fsm/game/internal/state"
	"cairn/fsm/partition"
)

// Fold implements partition.Hunt. It applies the last record of j to the state, and is the only function that changes a
// team. It decodes the stored bytes even for a command that has just been decided. If a field is missing from an
// event's encoding, the bug therefore shows at once, and not only after a restore.
func (h *hunt) Fold(now fsm.Time, id fsm.TeamID, j *partition.Journal) error {
	return h.fold(now, id, j, j.Incomplete())
}

// fold applies the last record of j to its team, and creates the team if that is the first record. It returns an error
// if the record is malformed, is later than now, or contradicts the earlier records.
//
// incomplete means that a whole journal is being folded, as in a restore, and that more records follow. The totals,
// statistics, leaderboards and inbox are then derived only once, after the last record. Updating them for each record
// would take quadratic time, and could scan the other teams each time.
func (h *hunt) fold(now fsm.Time, id fsm.TeamID, j *partition.Journal, incomplete bool) error {
	defer func() { h.foldScratch = foldScratch{} }()

	stored := j.At(j.Len() - 1)
	kind, err := commandByNumber(stored.Kind)
	if err != nil {
		return err
	}
	rec, err := h.foldScratch.decode(stored.Data)
	if err != nil {
		return err
	}

	if e, ok := rec.events[0].(teamlessEvent); ok {
		return e.foldJournal(h, id, j, rec)
	}

	t, exists := j.Derived.(*state.Team)
	switch _, registers := rec.events[0].(*registered); {
	case exists == registers || (!exists && j.Len() > 1):
		return errors.New("the first record, and no other, must register the team")
	case !exists && !isTeamID(id):
		return errors.New("the journal registers a team under an id that no team can have")
	case rec.at > now:
		return state.ErrTimeOrder
	case !exists:
		t = &state.Team{ID: id, Journal: j, Unindexed: incomplete}
		h.Teams.Set(id, t)
		j.Derived = t
	}

	// The indexes are ordered by what the events change, so the team's old position is needed to move it.
	before := h.Standing(t)
	h.Visitors.Remove(t)
	for _, e := range rec.events {
		if err := e.fold(h, t, rec.at); err != nil {
			return err
		}
	}

	if rec.changesScore() {
		t.MarkLast(state.MarkScore)
	}
	if kind.player {
		t.Stored += int32(len(stored.Key) + len(stored.Data) + state.BytesPerRecord)
	}
	h.indexEvent(t, rec)
	h.updateMemory(t)
	h.Visitors.Add(t)

	switch {
	case incomplete:
		return nil
	case t.Unindexed: // the end of a whole journal
		t.Unindexed = false
		h.RescoreTeam(t, state.Standing{})
	default:
		h.updateTotals(t, rec)
		h.Move(before, h.Standing(t))
	}
	h.Inbox.Update(t)
	h.UpdatePending(t)
	h.LogChange(t.ID)
	return nil
}

// updateTotals brings t's score and other totals up to date, once the events of rec are folded. An ordinary guess is
// added to the totals. Any other record needs a recount, and so does a guess that changes what earlier charges cost, or
// corrects when the team got a clue.
func (h *hunt) updateTotals(t *state.Team, rec *record) {
	changedAt := t.ChangedAt
	guess, _ := rec.events[0].(*submitted)
	switch solve := find[*solved](rec); {
	case guess == nil || h.repricedBy(t, rec) || find[*released](rec) != nil:
		if h.HasTimeDecay && movesRelease(rec) {
			h.UpdateAwards(t)
		}
		t.Totals = h.Total(t, fsm.Never)
	case solve != nil: // the usual case needs no recount
		p := t.Progress(solve.clue)
		h.AddSolve(&t.Totals, t, p.Row())
	case guess.isPriced(&h.Scoring):
		h.AddCharge(&t.Totals, t, guess.charge(uint32(t.Journal.Len()), rec.at))
	default: // a guess that neither solves nor costs anything
		return
	}
	h.ReplaceChange(t.ID, changedAt, t.ChangedAt)
}

// movesRelease reports whether rec can change the release of a solved clue, which is the time at which the team got the
// clue. Points that fall with time are counted from the release. A record can move it by correcting it, by an
// organizer's unlock, or by a change of the team's clock.
func movesRelease(rec *record) bool {
	return kindOfEvent(rec.events[0]).repair || find[*released](rec) != nil || find[*started](rec) != nil
}

// indexEvent notes the team's last record, once it is folded, for the clients that follow the hunt; see
// query_follow.go. A milestone is a new solve or a new inbox item. A record that only moves a solve in time is no
// milestone.
func (h *hunt) indexEvent(t *state.Team, rec *record) {
	t.LastRecord = max(t.LastRecord, rec.at, rec.importedAt())
	h.lastRecord = max(h.lastRecord, t.LastRecord)
	h.mayHaveVoided = h.mayHaveVoided || t.Epoch > 0

	seq := uint32(t.Journal.Len())
	replaced := find[*unsolved](rec)
	newSolve := find[*solved](rec) != nil && (replaced == nil || replaced.void)
	if newSolve || t.Item(seq) != nil {
		t.MarkLast(state.MarkMilestone)
	}
	if !t.IsSubmission(seq) && kindOfEvent(rec.events[0]).profile && !rec.missesPrize() {
		t.MarkLast(state.MarkKept)
	}
}
