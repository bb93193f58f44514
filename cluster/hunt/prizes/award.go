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

// This file has the wins that staff decide.

// Limits of the lists from which staff choose.
const (
	listedCandidates = 20
	listedHeldGroups = 100
)

// Give awards a unit of a prize to a competing team, even if the team has missed the prize or has not solved its clue.
// It has no effect if the team already holds the prize.
//
// A team from which the prize of a clue was taken back cannot get it again. A prize without a clue can return to a
// team, for example if a correction has made that team the hunt's winner again. Give needs permission.Organize.
func (s *Service) Give(
	ctx context.Context, session *access.Session, prize string, team fsm.TeamID,
) (*show.Winner, error) {
	ledger, err := s.authorize(ctx, session, permission.Organize, prize)
	if err != nil {
		return nil, err
	}
	p := session.Hunt().Document.Prize(prize)
	e, err := ledger.entrant(ctx, team)
	if err != nil {
		return nil, err
	}

	cmd := &game.AwardPrize{Winner: e.Claimant, ChosenUnder: session.Version()}
	canReturn := p.Clue == ""
	if canReturn {
		cmd.Replaces = e.RevokedWin
	}

	// For a team that has won, this is a retry, and the ledger only confirms the win.
	if isNewWin := e.WonUnder == 0 || cmd.Replaces != 0; isNewWin {
		if err := checkEntrant(e); err != nil {
			return nil, err
		}
	}

	cmd.Act = new(session.Act().Describe("prize.give", "team/"+string(team), "prize "+prize))
	l, err := ledger.propose(ctx, cmd)
	if err != nil {
		return nil, err
	}

	// The ledger skips a team that has a number, so the win that it returns may be a revoked one.
	if l.Winners[0].Revoked && canReturn {
		return nil, game.ErrPrizeChanging // the revocation is not delivered yet, so a retry will succeed
	} else if l.Winners[0].Revoked {
		return nil, fsm.Errorf(fsm.Conflict,
			"the giveaway was taken back from team %s, which cannot win it again", team)
	}

	if err := s.deliver(ctx, ledger, l); err != nil {
		return nil, incomplete(err)
	}
	if p, err = s.lookup(ctx, session, prize, l.Version); err != nil {
		return nil, incomplete(err)
	}
	return &s.describe(ctx, session, p, l.Winners)[0], nil
}

// checkEntrant returns Conflict if staff cannot give a team any prize now.
func checkEntrant(e view.Entrant) error {
	switch {
	case !e.Competes:
		return fsm.Errorf(fsm.Conflict,
			"team %s cannot win, because it is a test team, a guest, hidden or disqualified", e.Team)
	case e.Unjudged:
		return fsm.Errorf(fsm.Conflict, "team %s waits for a judge at the giveaway's clue; decide that first", e.Team)
	}
	return nil
}

// entrant returns a team that a request's body names, or NotFound.
func (ledger ledgerClient) entrant(ctx context.Context, team fsm.TeamID) (view.Entrant, error) {
	if !fsm.ValidID(string(team)) {
		return view.Entrant{}, input.Invalid("team", "must be the id of a team")
	}
	q := view.GetEntrants{Prize: ledger.prize, Teams: []fsm.TeamID{team}}
	found, _, err := call.ReadTeam(ctx, ledger.engine, view.Scope{Hunt: ledger.hunt}, team, engine.Default, q)
	if err != nil {
		return view.Entrant{}, err
	}
	if len(found) == 0 {
		return view.Entrant{}, fsm.Errorf(fsm.NotFound, "hunt %s has no team %s", ledger.hunt.ID, team)
	}
	return found[0], nil
}

// Candidates returns the teams that are next in line for a prize by their solves of its clue. A prize without a clue
// has no candidates. Candidates needs permission.Organize.
func (s *Service) Candidates(ctx context.Context, session *access.Session, prize string) ([]show.Candidate, error) {
	if _, err := s.authorize(ctx, session, permission.Organize, prize); err != nil {
		return nil, err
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

	// The teams of one address may be in several partitions, each of which reports a group. Those groups are merged,
	// and shown under their earliest claim.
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

// Approve claims a prize again for the teams that are held for approval, now without the limit per address. They win in
// the order of their solves, and miss the prize once it runs out.
//
// If team is set, only the teams from that team's address are approved, and no team is approved unless that team is
// held. Approve needs permission.Organize.
func (s *Service) Approve(
	ctx context.Context, session *access.Session, prize string, team fsm.TeamID,
) (won, missed int, _ error) {
	ledger, err := s.authorize(ctx, session, permission.Organize, prize)
	if err != nil {
		return 0, 0, err
	}

	q := view.ListPendingClaims{Prize: prize, Version: session.Version(), Held: true}
	var target string
	if team != "" {
		e, err := ledger.entrant(ctx, team)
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
		l, err := ledger.propose(ctx, cmd)
		switch {
		case err != nil:
			return 0, 0, afterProgress(won+missed > 0, err)
		case l.Resumed < session.Hunt().Recovered:
			return 0, 0, game.ErrPrizeSuspended
		case !l.Gone && len(l.Winners) < len(cmd.Teams):
			return 0, 0, afterProgress(won+missed > 0, game.ErrPrizeChanging)
		}

		if outcomes := ledger.recordClaim(ctx, cmd.Teams, l); len(outcomes) < len(cmd.Teams) {
			return 0, 0, incomplete(game.ErrPrizeChanging)
		}
		won += len(l.Winners)
		missed += len(cmd.Teams) - len(l.Winners)
		if len(held) < rules.MaxPrizeBatch {
			return won, missed, nil
		}
	}
}

// afterProgress converts the error of a request that has several steps. If an earlier step has had an effect, the
// outcome of the request is unknown, even if the step that failed was not applied.
func afterProgress(progress bool, err error) error {
	if progress && call.Unconfirmed(err) {
		return fsm.Errorf(fsm.OutcomeUnknown, "only a part of the request is confirmed; repeat it to finish the rest")
	}
	return err
}
