package game

import (
	"cmp"
	"maps"
	"slices"

	"cairn/fsm"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
)

// The model of when a team got its clues.

// modelReleases are the times that a team's records state, and what the team was like before its next record.
type modelReleases struct {
	recorded map[fsm.ClueID]fsm.Time

	evaluated map[fsm.ClueID]fsm.Time
	solved    map[fsm.ClueID]*modelSolve
	started   bool
	inDraft   bool // and without any play
}

// observe is called before each command and after each record.
func (t *modelTeam) observe() {
	h, r := t.hunt, &t.releases
	if r.recorded == nil {
		r.recorded = map[fsm.ClueID]fsm.Time{}
	}
	r.evaluated = map[fsm.ClueID]fsm.Time{}
	for _, id := range h.seen {
		r.evaluated[id] = t.evaluateRelease(id)
	}
	r.solved = maps.Clone(t.solved)
	r.started = h.start(t) <= *h.now
	r.inDraft = h.stateFor(t) == rules.Draft && !t.hasPlayed()
}

func (t *modelTeam) evaluateRelease(id fsm.ClueID) fsm.Time {
	t.hunt.unlockedAt(t, 0) // conditions refer to the unlocks of other clues
	return min(t.hunt.gateRelease(t, id), t.purchase(id).At)
}

// recordedRelease returns never if there is none, or if the start has been postponed past that of an unsolved clue.
func (t *modelTeam) recordedRelease(id fsm.ClueID, solved bool) fsm.Time {
	at, recorded := t.releases.recorded[id]
	postponed := !solved && at != 0 && at < t.hunt.scheduled(t)
	if !recorded || postponed {
		return fsm.Never
	}
	return at
}

// releaseSolves records the releases of the solves that are new.
func (t *modelTeam) releaseSolves() {
	r := &t.releases
	for id, s := range t.solved {
		if r.solved[id] == s {
			continue
		}
		if (r.solved[id] == nil || t.isVoid(r.solved[id])) && t.recordedRelease(id, false) == fsm.Never {
			r.recorded[id] = r.evaluated[id]
		}
		if r.recorded[id] > s.At && r.evaluated[id] <= s.At {
			s.assumed = cmp.Or(s.assumed, r.evaluated[id])
		}
	}
}

// recordReleases is called once the team has changed by an entry.
func (t *modelTeam) recordReleases(e view.Entry) {
	t.releaseSolves()
	isDecision := e.Item != "" && e.Type != "question" && e.Type != "submission"
	if !isDecision && !slices.Contains([]view.EntryType{"adjustment", "undo", "rejudged", "updated"}, e.Type) {
		return
	}

	before := t.releases
	t.observe()
	for _, c := range t.hunt.rules.Clues {
		was, is := before.evaluated[c.ID], t.releases.evaluated[c.ID]
		switch recorded := t.recordedRelease(c.ID, false); {
		case before.inDraft || before.solved[c.ID] != nil || t.solved[c.ID] != nil:
		case recorded == e.At && is == fsm.Never:
			t.releases.recorded[c.ID] = fsm.Never
		case recorded != fsm.Never || was == is:
		case is == 0 && was == fsm.Never && !before.started:
			t.releases.recorded[c.ID] = 0
		default:
			t.releases.recorded[c.ID] = min(was, e.At)
		}
	}
}

// forcedAt returns when an organizer unlocked a clue, or never.
func (t *modelTeam) forcedAt(id fsm.ClueID) fsm.Time {
	at := fsm.Never
	for _, a := range t.inEffect(view.AdjustUnlock, id) {
		at = min(at, cmp.Or(a.PlayedAt, a.At))
	}
	return at
}

func (h *modelHunt) shownUnlock(t *modelTeam, i int) fsm.Time {
	id := h.rules.Clues[i].ID
	if at := t.recordedRelease(id, t.solve(id) != nil); at != fsm.Never {
		played := *t
		played.withVoid = true
		if t.isVoid(t.solved[id]) {
			played.solved = nil
		}
		return max(min(at, t.forcedAt(id), played.done(id)), t.Created, h.opened, h.start(t))
	}
	return h.unlockedAt(t, i)
}
