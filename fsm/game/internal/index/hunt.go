// Package index holds what a partition derives from all teams of a hunt, so that queries need not
// visit them: leaderboards, statistics and the inbox.
package index

import (
	"iter"
	"reflect"
	"slices"
	"strings"

	"cairn/fsm"
	"cairn/fsm/game/internal/state"
	"cairn/fsm/game/joincode"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
	"cairn/fsm/ordered"
)

// Hunt holds the teams of a hunt under its installed rules.
//
// Invariants, checked by Compare:
//
//  1. The leaderboards hold exactly the listed teams, each at its current rank key,
//     and Unlisted holds the other teams that have a row.
//  2. The statistics equal a recount over the competing teams.
//  3. The inbox has one entry for each item of each team, under its current state.
//  4. Visitors has each visitor once, in its current group and order.
//  5. pending has exactly the teams for which IsPending holds.
type Hunt struct {
	state.Ruleset
	Teams     ordered.Map[fsm.TeamID, *state.Team]
	Boards    boards
	Unlisted  boards
	Tally     tally
	JoinCodes ordered.Set[*state.Team]
	Inbox     inbox
	Claims    Claims // judges' claims; not derived, but stored; some may no longer be in effect

	Visitors   visitors
	PastVisits view.Visits // of the visitors that were deleted; stored, like Claims

	pending []*pendingClaims // for each prize of the rules
	changes *changeLog
}

func (h *Hunt) SetJoinCode(t *state.Team, code joincode.Sealed) {
	h.JoinCodes.Delete(t)
	t.JoinCode = joincode.Sealed(strings.Clone(string(code)))
	if code != "" {
		h.JoinCodes.Set(t)
	}
}

// Rescore derives all scores, statistics and leaderboards from the installed rules.
func (h *Hunt) Rescore() {
	h.changes = new(changeLog)
	h.Tally = newTally(&h.Ruleset)
	h.Boards = newBoards(false)
	h.Unlisted = newBoards(true)
	for t := range h.AllTeams() {
		h.RescoreTeam(t, state.Standing{})
	}
}

// RescoreFrom is Rescore for after the installed rules have replaced previous. Most versions, such as a pause or a
// corrected text, move few rows. So it keeps the leaderboards and moves rows within them, unless the ranking keys have
// changed.
func (h *Hunt) RescoreFrom(previous *state.Ruleset) {
	defer h.rebuildPending()
	if previous.Rules == nil || !slices.Equal(previous.Rules.Ranking, h.Rules.Ranking) {
		h.Rescore()
		return
	}
	h.changes = new(changeLog)
	h.Tally = newTally(&h.Ruleset)
	for t := range h.AllTeams() {
		h.RescoreTeam(t, previous.Standing(t))
	}
}

// RescoreTeam scores t under the installed rules, adds it to the statistics, and moves its row from its old standing,
// was. The statistics must not include t yet. was is zero if t has no row yet.
func (h *Hunt) RescoreTeam(t *state.Team, was state.Standing) {
	h.SetCourse(t)
	h.ScoreSolves(t)
	t.Totals = h.Total(t, fsm.Never)
	h.count(t)
	h.Move(was, h.Standing(t))
}

// New returns a Hunt without rules or teams.
func New() Hunt {
	return Hunt{
		Ruleset:   state.Ruleset{Number: map[fsm.ClueID]uint32{}},
		Teams:     ordered.NewMap[fsm.TeamID, *state.Team](),
		Boards:    newBoards(false),
		Unlisted:  newBoards(true),
		JoinCodes: newJoinIndex(),
		Inbox:     newInbox(),
		Visitors:  newVisitors(),
		changes:   new(changeLog),
	}
}

// SetRules installs the rules of a hunt that has no rules yet, and scores its teams. It is ReplaceRules followed by
// RescoreFrom, and keeps all past revisions.
func (h *Hunt) SetRules(now fsm.Time, version uint64, compiled *rules.Hunt) *fsm.Error {
	previous := h.Ruleset
	if rejected := h.ReplaceRules(now, version, compiled, nil); rejected != nil {
		return rejected
	}
	h.RescoreFrom(&previous)
	return nil
}

// ReplaceRules installs a version of the rules, and updates the hunt's history. It changes no team, so RescoreFrom must
// follow. It rejects rules that would bring too many clue ids, and then changes nothing.
//
// The history keeps replaced unlock conditions as revisions, which take time to evaluate. Unless pastFits is nil, the
// oldest revisions are dropped until pastFits accepts the cost of the remaining revisions.
func (h *Hunt) ReplaceRules(
	now fsm.Time, version uint64, compiled *rules.Hunt, pastFits func(state.UnlockCost) bool,
) *fsm.Error {
	added, rejected := h.NewClues(compiled)
	if rejected != nil {
		return rejected
	}
	for _, id := range added {
		id = fsm.ClueID(strings.Clone(string(id)))
		h.Number[id] = uint32(len(h.Durable.Dict))
		h.Durable.Dict = append(h.Durable.Dict, id)
	}

	before := h.Ruleset
	if h.Rules != nil && compiled.Restarts(h.Rules) {
		h.Durable.Opened = now
	}
	if h.Rules != nil && compiled.StartsAt > now {
		h.Durable.Postponed = compiled.StartsAt
	}
	h.Durable.Postponed = min(h.Durable.Postponed, compiled.StartsAt)
	wasOpen := h.Durable.BackInDraft || (h.Rules != nil && h.Rules.State != rules.Draft)
	h.Durable.BackInDraft = wasOpen && compiled.State == rules.Draft
	if compiled.State != rules.Closed {
		h.Durable.Closed = 0
	} else if h.Durable.Closed == 0 {
		h.Durable.Closed = now
	}

	h.Version = version
	h.Rules = compiled
	h.IndexRules()
	h.RetainPrices(&before, now)
	h.InstallGates(before.Rules, now)
	if pastFits != nil {
		h.LimitRevisions(pastFits)
	}

	// Dropping a revision can lock clues, so an edit that does so needs the organizer's confirmation. A pause never
	// asks for that, and must therefore drop no revision. If the pause's own revision does not fit, that revision is
	// left out. A timer that ended while the pause was on its way to this partition then ends just after the pause.
	drops := len(h.Durable.Revisions) > 0 && h.Durable.DropsRevisionsOf(&before.Durable)
	if drops && before.Rules != nil && onlyPauses(before.Rules, compiled) {
		h.Durable.Revisions = before.Durable.Revisions
		h.Gates = h.IndexGates(h.Durable.Revisions, h.Gates.Current)
	}

	h.RulesMemory = state.EstimateRules(compiled, &h.Durable)
	return nil
}

// onlyPauses reports whether next differs from previous only by its state, and by pauses that have begun or ended.
func onlyPauses(previous, next *rules.Hunt) bool {
	paused := *previous
	paused.State, paused.Pauses = next.State, next.Pauses
	return next.Pauses.Continues(previous.Pauses) && reflect.DeepEqual(&paused, next)
}

// InstallGates compiles the gates of the installed rules, which decide when each clue unlocks. It keeps the gates that
// they replace as a past revision, so that teams keep the clues that they have already unlocked. previous is the
// replaced rules, or nil for a new or restored hunt. The cost does not depend on the number of teams.
func (h *Hunt) InstallGates(previous *rules.Hunt, now fsm.Time) {
	current := h.CompileGates()
	past := h.Durable.Revisions
	neverOpen := h.Rules.State == rules.Draft && !h.Durable.BackInDraft
	switch {
	case previous == nil:
	case neverOpen || h.Teams.Len() == 0: // no team has seen a clue
		past = nil
	case h.Rules.Restarts(previous): // no team has played
		past = nil
	default:
		// An organizer may have edited past pauses. A rewind also changes them, but has moved the past gates too.
		repaused := !h.Rules.Pauses.Continues(previous.Pauses) && h.Rules.Rewind.Number == previous.Rewind.Number
		replaced := h.Gates.Current.ReplacedBy(current, repaused, now)
		if repaused {
			replaced.Pauses = previous.Pauses
		}
		pastNeedsPauses := repaused && len(past) > 0
		if len(replaced.Gates) > 0 || pastNeedsPauses {
			past = state.NewestRevisions(append(slices.Clip(past), replaced))
		}
	}

	if previous != nil && h.Rules.StartsAt > now { // the hunt was postponed, so no past gate has opened
		past = slices.Clone(past)
		for i := range past {
			past[i].Starts = h.Rules.StartsAt
			past[i].Scoring.Starts = h.Rules.StartsAt
		}
	}

	h.Durable.Revisions = past
	h.Gates = h.IndexGates(past, current)
}

// AllTeams yields the teams in the order of their ids.
func (h *Hunt) AllTeams() iter.Seq[*state.Team] {
	return func(yield func(*state.Team) bool) {
		h.Teams.Scan(func(_ fsm.TeamID, t *state.Team) bool {
			state.CountSteps(1)
			return yield(t)
		})
	}
}

// Remove deletes a team from the hunt and from all of its indexes.
func (h *Hunt) Remove(t *state.Team) {
	h.Teams.Delete(t.ID)
	h.LogChange(t.ID)
	h.Move(h.Standing(t), state.Standing{})
	h.SetJoinCode(t, "")
	h.Inbox.remove(t)
	h.Visitors.Remove(t)
	for _, pending := range h.pending {
		pending.remove(t.ID)
	}
	if t.Competes() {
		h.CountTeam(t, -1)
	}
	h.ReplaceChange(t.ID, t.ChangedAt, 0)
}

// SetProgress stores p as t's progress on its clue, and updates the statistics. For state.NoClue, which stands for the
// codes of no unlocked clue, it stores only the strikes. Events call it when they are folded. It updates neither the
// team's totals nor its leaderboard row.
func (h *Hunt) SetProgress(t *state.Team, p state.Progress) {
	if p.Clue == state.NoClue {
		t.CodeStrikes = p.Strikes
		t.LastCodeStrike = p.LastStrike
		return
	}
	before := t.Clues.Get(p.Clue)
	size := t.Clues.Size()
	t.Clues.Set(p)
	if t.Clues.Size() != size { // the later entries have moved
		t.AddWork(size / state.BytesPerWork)
	}
	t.AddWork(p.Accepted.Len() / 4)
	if t.Competes() {
		h.countProgress(t, &before, &p)
	}
}

// RescoreSolves values t's solves again after a change of its start or its division, and updates the statistics. The
// caller must update the team's totals and row. It does nothing while t is Unindexed: its whole journal is then being
// folded, and the team is scored after the last record.
func (h *Hunt) RescoreSolves(t *state.Team) {
	if t.Unindexed || t.Clues.Len() == 0 {
		return
	}
	if !t.Competes() {
		h.ScoreSolves(t)
		return
	}
	t.Unindexed = true // so that the search for the first solves skips it
	h.CountTeam(t, -1)
	t.Unindexed = false
	h.ScoreSolves(t)
	h.CountTeam(t, 1)
}

// newJoinIndex returns an empty index of teams by join code. The team's id is part of the key, so that the index does
// not depend on the order of folding if two teams have the same code.
func newJoinIndex() ordered.Set[*state.Team] {
	less := func(a, b *state.Team) bool {
		return a.JoinCode < b.JoinCode || (a.JoinCode == b.JoinCode && a.ID < b.ID)
	}
	return ordered.NewSet(less)
}
