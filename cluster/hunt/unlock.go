package hunt

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"cairn/cluster/admission"
	"cairn/cluster/engine"
	"cairn/cluster/hunt/document"
	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/fsm/game/view"
)

// tickTimeout bounds the time that a read waits for a partition's log time to advance.
const tickTimeout = time.Second

// applyDueChanges returns t, or a later state of the team if a timed change is due.
//
// A partition evaluates unlocks at its log time, which stands still without writes.
// Evaluating them at this node's time instead could show a clue that the next submission
// finds locked, because the leader's clock may be behind. So the log time is advanced and
// the team is read again. If that fails, t is still valid, and its NextChange, which has
// passed, makes the client ask again.
func (s *Session) applyDueChanges(ctx context.Context, t *view.Team) *view.Team {
	if t.NextChange == 0 || t.NextChange > s.service.meta.Now() {
		return t
	}
	ctx, cancel := context.WithTimeout(ctx, tickTimeout)
	defer cancel()
	if _, _, err := propose[game.Tick](ctx, s.store.engine, admission.Player,
		&game.Tick{Envelope: s.envelope("")}); err != nil {
		return t
	}
	// The tick has reached a quorum, so a linearizable read costs a stale reader no availability.
	if later, _, err := s.store.under(s.values.valuation).Team(ctx, s.ref, s.req.Team, engine.Default); err == nil {
		return later
	}
	return t
}

// warnKeptUnlocks returns a warning if an edit restricts clues that teams may have unlocked
// already. An organizer who is still preparing the hunt would expect them to be locked again.
func (s Hunts) warnKeptUnlocks(ctx context.Context, before, after *Hunt) document.Problems {
	if after.State == "draft" || max(before.Document.StartsAt, after.Document.StartsAt) > s.service.meta.Now() {
		return nil
	}
	ids := after.Document.RestrictedSince(before.Document)
	if len(ids) == 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, teamCountTimeout)
	defer cancel()
	if stats, _, err := s.store.Stats(ctx, s.ref, engine.Default); err == nil && stats.Teams == 0 {
		return nil
	}
	clues := "clue " + string(ids[0])
	if len(ids) > 1 {
		clues += fmt.Sprintf(" and %d more", len(ids)-1)
	}
	return document.Problems{
		{
			Path: "clues",
			Detail: fmt.Sprintf("the edit changes the unlock of %s, but teams keep the clues that they already have, "+
				"even if they have not played; to apply it to them, make the hunt a draft and open it again "+
				"(cairn hunt draft %s, cairn hunt open %[2]s), which can restart their clocks and timers",
				clues, after.ID),
		},
	}
}

// Skip gives up an unlocked clue, and charges the team for it once. Before the clue can be
// skipped the error is SkipNotAvailable. The player's name is optional. It needs AccessTeam.
func (s Play) Skip(ctx context.Context, key string, clue fsm.ClueID, player string) (*view.SkipResult, error) {
	if err := cmp.Or(checkClue(clue), s.resolvePlayer(&player), s.requireTeam(AccessTeam)); err != nil {
		return nil, err
	}
	return s.store.Skip(ctx, &game.SkipClue{Envelope: s.envelope(key), Clue: clue, Player: player})
}

// Skip records that a team skipped a clue.
func (s *Store) Skip(ctx context.Context, cmd *game.SkipClue) (*view.SkipResult, error) {
	res, _, err := propose[view.SkipResult](ctx, s.engine, admission.Player, cmd)
	return res, err
}

// RoundProgress is a round in which a team has unlocked a clue.
type RoundProgress struct {
	Round
	Description string
	Total       int // clues, locked ones too
	Solved      int // includes skipped clues, as unlock conditions do
	Needed      int // see hunt.RoundSize.Needed
}

// roundProgress returns the rounds of the given clues, in the document's order.
func roundProgress(d *document.Document, clues []ClueView) (rounds []RoundProgress) {
	solved := map[string]int{} // has an entry for each round of an unlocked clue
	for i := range clues {
		n := solved[clues[i].Round]
		if clues[i].SolvedAt != 0 || clues[i].Skipped {
			n++
		}
		solved[clues[i].Round] = n
	}
	for i := range d.Rounds {
		r := &d.Rounds[i]
		if n, unlocked := solved[r.ID]; unlocked {
			size := d.RoundSize(r.ID)
			rounds = append(rounds, RoundProgress{
				Round: Round{ID: r.ID, Title: r.DisplayTitle()}, Description: r.Description, Total: size.Clues,
				Solved: n, Needed: size.Needed(n),
			})
		}
	}
	return rounds
}
