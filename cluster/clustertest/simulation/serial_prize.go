package simulation

import (
	"context"
	"fmt"

	"cairn/cluster/hunt/input"
	"cairn/cluster/hunt/organize"
	"cairn/fsm"
	"cairn/fsm/game/view"
)

// prizeHunt is a hunt with one prize, and the model of that prize.
type prizeHunt struct {
	*serialClient
	id          fsm.HuntID
	count, left int    // of the prize: in the document, and still available
	teams       int    // registered so far
	issued      uint32 // the number of the latest win
	winners     []prizeWinner
}

type prizeWinner struct {
	team               fsm.TeamID
	number             uint32
	collected, revoked bool
}

// playPrizes sends the requests that the Jepsen-style workload of prizes lacks: a collection and its undo, a lower
// count, an award by staff, the erasure of addresses, and an import after which some prize numbers are skipped.
func playPrizes(c *serialClient) {
	f := &prizeHunt{serialClient: c, id: "prize", count: 7, left: 7}
	c.create(f.document())
	f.solve()
	c.shuffled(f.compare, f.solve, f.solve, f.collect, f.collect, f.revoke, f.lower, f.give, f.erase, f.resumeCopy)
	for range f.left + 1 {
		f.solve()
	}
	f.compare()
}

func (f *prizeHunt) document() []byte {
	return fmt.Appendf(nil, `{"id":%q,"clues":[{"id":"a","answers":["x"]}],
		"prizes":[{"id":"mug","title":"Mug","clue":"a","count":%d,"per_address":20}]}`, f.id, f.count)
}

func (f *prizeHunt) compare() {
	want := []any{f.left, f.winners}
	f.expect("the prize", asOrganizer(f.id, ""), want, func(ctx context.Context, s *gameSession) (any, error) {
		list, err := s.game.Prizes.List(ctx, s.Session)
		if err != nil || len(list) == 0 {
			return nil, err
		}
		var winners []prizeWinner
		for _, w := range list[0].Winners {
			winners = append(winners, prizeWinner{w.Team, uint32(w.Number), w.CollectedAt != nil, w.Revoked})
		}
		return []any{*list[0].Left, winners}, nil
	})
}

// compareTeam waits until a decision has reached the team.
func (f *prizeHunt) compareTeam(want prizeWinner) {
	f.expect("the prize", asOrganizer(f.id, want.team), want, func(ctx context.Context, s *gameSession) (any, error) {
		t, _, err := s.node.Team(ctx, s.Ref(), want.team, Default)
		if err != nil || len(t.Prizes) == 0 {
			return nil, err
		}
		p := t.Prizes[0]
		if p.State == view.PrizePending || want.collected != p.Collected {
			return nil, errNotYet
		}
		return prizeWinner{t.ID, p.Number, p.Collected, p.Revoked}, nil
	})
}

func (f *prizeHunt) solve() {
	f.teams++
	w := prizeWinner{team: team(f.teams)}
	f.guess(f.register(f.id, w.team), input.Guess{Clue: "a", Answer: "x", Address: "school"})
	if f.left > 0 {
		f.left--
		f.issued++
		w.number = f.issued
		f.winners = append(f.winners, w)
	}
	f.compareTeam(w)
}

// collect requires that exactly one request is told to hand over the prize, however often it is retried.
func (f *prizeHunt) collect() {
	w := &f.winners[f.rng.IntN(len(f.winners))]
	as := asOrganizer(f.id, w.team)
	if w.revoked {
		f.rejected("collect a revoked prize", as, fsm.Conflict, func(ctx context.Context, s *gameSession) error {
			return onlyErr(s.game.Prizes.Collect(ctx, s.Session, "late", "mug", 0))
		})
		return
	}

	repeated := w.collected
	f.keyed("collect", as, func(ctx context.Context, s *gameSession, key string) error {
		got, err := s.game.Prizes.Collect(ctx, s.Session, key, "mug", 0)
		if err == nil && got.AlreadyCollected != repeated {
			return fmt.Errorf("got %+v, want AlreadyCollected %t", got, repeated)
		}
		return err
	})
	w.collected = true
	f.compareTeam(*w)
}

// give awards the prize to a new team, which has not solved its clue. It is collected by mistake, and that is undone.
func (f *prizeHunt) give() {
	f.teams++
	f.left--
	f.issued++
	w := prizeWinner{team: team(f.teams), number: f.issued}
	f.winners = append(f.winners, w)

	f.register(f.id, w.team)
	f.must("give", asOrganizer(f.id, ""), func(ctx context.Context, s *gameSession) error {
		return onlyErr(s.game.Prizes.Give(ctx, s.Session, "mug", w.team))
	})
	f.must("collect", asOrganizer(f.id, w.team), func(ctx context.Context, s *gameSession) error {
		return onlyErr(s.game.Prizes.Collect(ctx, s.Session, "mistake", "mug", 0))
	})
	f.must("undo", asOrganizer(f.id, w.team), func(ctx context.Context, s *gameSession) error {
		return onlyErr(s.game.Prizes.Uncollect(ctx, s.Session, "undo", "mug", 0))
	})
	f.compareTeam(w)
}

// erase rewrites the ledger without its addresses, which must change nothing else.
func (f *prizeHunt) erase() {
	f.must("erase", asOrganizer(f.id, ""), func(ctx context.Context, s *gameSession) error {
		return s.game.Privacy.Erase(ctx, s.Session, &organize.Erasure{Nicknames: true})
	})
}

func (f *prizeHunt) revoke() {
	w := &f.winners[f.rng.IntN(len(f.winners))]
	f.must("revoke", asOrganizer(f.id, w.team), func(ctx context.Context, s *gameSession) error {
		return onlyErr(s.game.Prizes.Revoke(ctx, s.Session, "mug", 0))
	})
	w.revoked = true
	f.left++
	f.compareTeam(prizeWinner{team: w.team, revoked: true})
}

func (f *prizeHunt) lower() {
	f.count--
	f.left--
	f.put(f.id, f.document())
}

// resumeCopy continues in an imported copy, whose prize is suspended as after a restore.
func (f *prizeHunt) resumeCopy() {
	f.copyHunt(f.id, "prize-copy")
	f.id = "prize-copy"
	f.awaitAbandoned() // each attempt of the import suspends the prize
	skip := 1 + f.rng.IntN(2)
	f.keyed("resume", asOrganizer(f.id, ""), func(ctx context.Context, s *gameSession, _ string) error {
		return onlyErr(s.game.Prizes.Resume(ctx, s.Session, "mug", skip))
	})
	f.left -= skip
	f.issued += uint32(skip)
}
