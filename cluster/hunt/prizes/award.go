package prizes

import (
	"context"
	"fmt"
	"slices"

	"cairn/cluster/engine"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/access/permission"
	"cairn/cluster/hunt/call"
	"cairn/cluster/hunt/input"
	"cairn/cluster/hunt/show"
	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
)

// This file has the wins that staff decide for single teams. rank.go has those by rank.

// Limits of the lists from which staff choose.
const (
	listedCandidates = 20
	listedHeldGroups = 100
)

// Give awards a prize that is left to a competing team, even one that has missed it or has not solved its clue. It has
// no effect if the team holds it. Only a prize by rank can go to a team that it was taken back from, because ranks can
// change back. It needs permission.Organize.
func (s *Service) Give(
	ctx context.Context, session *access.Session, prize string, team fsm.TeamID, waived Waivers,
) (*show.Winner, error) {
	o, err := s.authorize(ctx, session, permission.Organize, prize)
	if err != nil {
		return nil, err
	}
	p := session.Hunt().Document.Prize(prize)
	cmd := &game.AwardPrize{ChosenUnder: session.Version()}

	e, err := o.entrant(ctx, team)
	if err == nil && p.ByRank() {
		cmd.Replaces, err = o.revokedNumber(ctx, e.Claimant)
	}
	switch {
	case err != nil:
		return nil, err
	case e.WonUnder != 0 && cmd.Replaces == 0: // the owner only has to confirm it
	case !e.Competes:
		return nil, fsm.Errorf(fsm.Conflict,
			"team %s cannot win, because it is a test team, a guest, hidden or disqualified", team)
	case e.Unjudged:
		return nil, fsm.Errorf(fsm.Conflict, "team %s waits for a judge at the prize's clue; decide that first", team)
	case p.ByRank():
		if blocked, err := s.findObstacle(ctx, session, waived); err != nil || blocked != nil {
			return nil, blocked.or(err)
		}
		ranked, err := s.newRankings(session).of(ctx, p)
		if err != nil {
			return nil, err
		}
		cmd.Ranks = []uint32{uint32(ranked.rank(team))}
	}

	cmd.Teams = []view.Claimant{e.Claimant}
	cmd.Act = new(session.Act().Describe("prize.give", "team/"+string(team), "prize "+prize))
	l, err := o.propose(ctx, cmd)
	if err != nil {
		return nil, err
	}
	if l.Winners[0].Revoked && p.ByRank() {
		return nil, game.ErrPrizeChanging // the team has yet to learn of the revocation
	} else if l.Winners[0].Revoked {
		return nil, fsm.Errorf(fsm.Conflict, "the prize was taken back from team %s, which cannot win it again", team)
	}

	if err := s.deliver(ctx, o, l); err != nil {
		return nil, incomplete(err)
	}
	if p, err = s.lookup(ctx, session, prize, l.Version); err != nil {
		return nil, incomplete(err)
	}
	return &s.describe(ctx, session, p, l.Winners)[0], nil
}

// revokedNumber returns the number of a team's latest win if that was taken back, and otherwise 0. It reads all
// winners, of which a prize by rank has few.
func (o owner) revokedNumber(ctx context.Context, team view.Claimant) (uint32, error) {
	l, err := o.readAll(ctx)
	if err != nil {
		return 0, err
	}

	var latest view.Winner
	for _, w := range l.Winners {
		if w.Claimant == team {
			latest = w
		}
	}
	if !latest.Revoked {
		return 0, nil
	}
	return latest.Number, nil
}

// entrant returns a team that a request's body names, or NotFound.
func (o owner) entrant(ctx context.Context, team fsm.TeamID) (view.Entrant, error) {
	if !fsm.ValidID(string(team)) {
		return view.Entrant{}, input.Invalid("team", "must be the id of a team")
	}
	q := view.GetEntrants{Prize: o.prize, Teams: []fsm.TeamID{team}}
	if err := o.engine.Metadata().CheckLevel(ctx, q); err != nil {
		return view.Entrant{}, err
	}

	found, _, err := call.ReadTeam(ctx, o.engine, view.Scope{Hunt: o.hunt}, team, engine.Default, q)
	if err != nil {
		return view.Entrant{}, err
	}
	if len(found) == 0 {
		return view.Entrant{}, fsm.Errorf(fsm.NotFound, "hunt %s has no team %s", o.hunt.ID, team)
	}
	return found[0], nil
}

// Candidates returns the teams that are next in line for a prize: by their ranks, or by their solves of its clue. It
// needs permission.Organize.
func (s *Service) Candidates(ctx context.Context, session *access.Session, prize string) ([]show.Candidate, error) {
	if _, err := s.authorize(ctx, session, permission.Organize, prize); err != nil {
		return nil, err
	}
	if session.Hunt().Document.Prize(prize).ByRank() {
		return s.nextInRank(ctx, session, prize)
	}

	q := view.ListRunnersUp{Prize: prize, Limit: listedCandidates}
	parts, _, err := call.ReadAll(ctx, s.engine, session.Scope(), engine.Default, q)
	all := slices.Concat(parts...)
	slices.SortFunc(all, func(a, b view.Entrant) int { return a.Compare(b.PendingClaim) })
	return show.List(all[:min(len(all), listedCandidates)], solverOf), err
}

func solverOf(e *view.Entrant) show.Candidate {
	return show.Candidate{Team: e.Team, TeamName: e.Name, SolvedAt: show.Time(e.SolvedAt)}
}

// Held returns the largest groups of a prize's wins that wait for approval, and the number of teams in all groups. It
// needs permission.Organize.
func (s *Service) Held(
	ctx context.Context, session *access.Session, prize string,
) (list []show.HeldWins, teams int, _ error) {
	if _, err := s.authorize(ctx, session, permission.Organize, prize); err != nil {
		return nil, 0, err
	}
	parts, _, err := call.ReadAll(ctx, s.engine, session.Scope(), engine.Default, view.ListHeldGroups{Prize: prize})
	if err != nil {
		return nil, 0, err
	}

	// The teams of one address are in several partitions. The group with the earliest claim stands for all.
	groups := slices.Concat(parts...)
	slices.SortFunc(groups, func(a, b view.HeldGroup) int { return a.First.Compare(b.First.PendingClaim) })
	positions := map[uint64]int{} // in list, by address
	list = []show.HeldWins{}
	for _, g := range groups {
		if _, known := positions[g.First.Address]; !known {
			positions[g.First.Address] = len(list)
			list = append(list, show.HeldWins{First: solverOf(&g.First)})
		}
		list[positions[g.First.Address]].Teams += g.Teams
		teams += g.Teams
	}

	slices.SortStableFunc(list, func(a, b show.HeldWins) int { return b.Teams - a.Teams })
	return list[:min(len(list), listedHeldGroups)], teams, nil
}

// Approve lets the wins that are held compete for what is left of a prize, in the order of their solves. Unless team
// is empty, it approves only those from the address of that team, and none if it is not held. It needs
// permission.Organize.
func (s *Service) Approve(
	ctx context.Context, session *access.Session, prize string, team fsm.TeamID,
) (won, missed int, _ error) {
	o, err := s.authorize(ctx, session, permission.Organize, prize)
	if err != nil {
		return 0, 0, err
	}
	if err := s.engine.Metadata().CheckLevel(ctx, view.ListHeldGroups{}); err != nil {
		return 0, 0, err // an older node would return the claims that are not held
	}

	q := view.ListPendingClaims{Prize: prize, Version: session.Version(), Held: true}
	var target string
	if team != "" {
		e, err := o.entrant(ctx, team)
		if err != nil || e.Wait != view.WaitForApproval {
			return 0, 0, err
		}
		q.Address = &e.Address
		target = "team/" + string(team)
	}

	for {
		parts, _, err := call.ReadAll(ctx, s.engine, session.Scope(), engine.Default, q)
		held := slices.SortedFunc(slices.Values(slices.Concat(parts...)), view.PendingClaim.Compare)
		if err != nil || len(held) == 0 {
			return won, missed, afterProgress(won+missed > 0, err)
		}

		// A claim without addresses is subject to no limit, so approving is claiming once more.
		cmd := &game.ClaimPrize{PendingUnder: q.Version}
		for _, c := range held[:min(len(held), rules.MaxPrizeBatch)] {
			cmd.Teams = append(cmd.Teams, c.Claimant)
		}
		detail := fmt.Sprintf("prize %s, %d teams", prize, len(cmd.Teams))
		cmd.Act = new(session.Act().Describe("prize.approve", target, detail))
		l, err := o.propose(ctx, cmd)
		switch {
		case err != nil:
			return 0, 0, afterProgress(won+missed > 0, err)
		case l.Resumed < session.Hunt().Recovered:
			return 0, 0, game.ErrPrizeSuspended
		case !l.Gone && len(l.Winners) < len(cmd.Teams):
			return 0, 0, afterProgress(won+missed > 0, game.ErrPrizeChanging)
		}

		if outcomes := o.recordClaim(ctx, cmd.Teams, l); len(outcomes) < len(cmd.Teams) {
			return 0, 0, incomplete(game.ErrPrizeChanging)
		}
		won += len(l.Winners)
		missed += len(cmd.Teams) - len(l.Winners)
		if len(held) < rules.MaxPrizeBatch {
			return won, missed, nil
		}
	}
}

// afterProgress converts the error of a request that has several steps, if an earlier one has had an effect.
func afterProgress(progress bool, err error) error {
	if progress && call.Unconfirmed(err) {
		return fsm.Errorf(fsm.OutcomeUnknown, "only a part of the request is confirmed; repeat it to finish the rest")
	}
	return err
}
