//go:build full

package simulation

import (
	"context"

	"cairn/cluster/clustertest"
	"cairn/cluster/hunt/input"
	"cairn/cluster/hunt/teams"
	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

func (w *faultWorld) inForest(ctx context.Context, i int, call func(context.Context, *gameSession) error) error {
	return w.organize(ctx, i, clustertest.ForestID, clustertest.ForestTeam, call)
}

func (w *faultWorld) JoinForest(ctx context.Context, i int) error {
	r := teams.Registration{NewTeam: teams.NewTeam{ID: clustertest.ForestTeam, Name: "Owls"}, Key: "owls"}
	return w.organize(ctx, i, clustertest.ForestID, "", func(ctx context.Context, s *gameSession) error {
		return onlyErr(s.game.Teams.Register(ctx, s.Session, r))
	})
}

func (w *faultWorld) Checkpoint(ctx context.Context, i int) (pack, contact string, err error) {
	err = w.inForest(ctx, i, func(ctx context.Context, s *gameSession) error {
		checkpoint, err := s.game.Offline.Checkpoint(ctx, s.Session)
		if err != nil {
			return err
		}
		pack = checkpoint.Pack
		contact, err = s.game.Play.Contact(s.Session)
		return err
	})
	return pack, contact, err
}

func (w *faultWorld) ConfirmPack(ctx context.Context, i int, pack string) error {
	return w.inForest(ctx, i, func(ctx context.Context, s *gameSession) error {
		return s.game.Offline.Confirm(ctx, s.Session, pack)
	})
}

func queuedGuess(clue fsm.ClueID, answer string, q game.Offline) input.Guess {
	return input.Guess{Clue: clue, Answer: answer, ClaimedAt: q.ClaimedAt, Contact: q.Contact, Phone: q.Phone}
}

func (w *faultWorld) SendQueued(ctx context.Context, i int, a clustertest.QueuedAction, key string) error {
	defer w.inFlight()()
	q := game.Offline{ClaimedAt: &a.ClaimedAt, Contact: a.Contact, Phone: a.Phone}
	return w.inForest(ctx, i, func(ctx context.Context, s *gameSession) error {
		switch {
		case a.Answer != "":
			guess := queuedGuess(a.Clue, a.Answer, q)
			return onlyErr(s.game.Play.Submit(ctx, s.Session, key, guess))
		case a.Hint != "":
			hint := &game.TakeHint{Clue: a.Clue, Hint: a.Hint, Offline: q}
			return onlyErr(s.game.Play.TakeHint(ctx, s.Session, key, hint))
		}
		return s.game.Play.Move(ctx, s.Session, key, &game.SkipClue{Clue: a.Clue, Offline: q}, new(view.SkipResult))
	})
}

func (w *faultWorld) ForestTimeline(ctx context.Context, i int) (out []clustertest.ForestEntry, err error) {
	err = w.ask(ctx, i, func(ctx context.Context, n *Node) error {
		s, err := n.authorize(ctx, asOrganizer(clustertest.ForestID, ""))
		if err != nil {
			return err
		}
		entries, _, err := n.Timeline(ctx, s.Ref(), clustertest.ForestTeam, 0, partition.MaxRecords, Default)
		for _, e := range entries {
			out = append(out, clustertest.ForestEntry{
				Type: string(e.Type), Clue: e.Clue, Score: e.Score, Claimed: e.ClaimedAt != 0,
			})
		}
		return err
	})
	return out, err
}
